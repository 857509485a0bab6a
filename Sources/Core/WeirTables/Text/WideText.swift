/// Formats values of 16 bytes (`Wide`).
package enum WideText {
  package static func format(_ value: Wide, _ type: ElementType) -> String {
    switch type {
    case .ipAddress: ipAddress(value)
    case .complex: complex(value)
    case .point: "(\(NumberText.console(first(value))), \(NumberText.console(second(value))))"
    default: String(unsafeUninitializedCapacity: digitBytesMax) { writeDigits(value, isUUID: type == .uuid, to: $0) }
    }
  }

  /// The real part of a COMPLEX, the x of a POINT.
  package static func first(_ value: Wide) -> Double { Double(bitPattern: value.low) }
  /// The imaginary part of a COMPLEX, the y of a POINT.
  package static func second(_ value: Wide) -> Double { Double(bitPattern: value.high) }

  static func hexadecimal(_ value: UInt64, _ width: Int) -> String {
    let digits = String(value, radix: 16)
    return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
  }

  static let digitBytesMax: Int = 36

  /// Writes 32 hexadecimal digits, with the hyphens of a UUID.
  /// - Returns: the number of bytes.
  static func writeDigits(_ value: Wide, isUUID: Bool, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    var count: Int = 0
    for place in 0..<32 {
      if isUUID, place >= 8, place <= 20, place % 4 == 0 {
        bytes[count] = UInt8(ascii: "-")
        count += 1
      }
      let digit = UInt8(truncatingIfNeeded: (place < 16 ? value.high : value.low) >> (60 - 4 * (place % 16))) & 15
      bytes[count] = digit < 10 ? 48 + digit : 87 + digit
      count += 1
    }
    return count
  }

  private static func complex(_ value: Wide) -> String {
    let imaginary = second(value)
    return NumberText.console(first(value)) + (imaginary < 0 ? "-" : "+") + NumberText.console(abs(imaginary)) + "i"
  }

  private static func ipAddress(_ value: Wide) -> String {
    guard value.high == 0 else { return ipv6(value) }
    return [24, 16, 8, 0].map { String(value.low >> UInt64($0) & 255) }.joined(separator: ".")
  }

  /// Groups of 16 bits, the longest run of zeros shortened to `::`.
  private static func ipv6(_ value: Wide) -> String {
    let groups = [value.high, value.low].flatMap { word in [48, 32, 16, 0].map { word >> UInt64($0) & 0xFFFF } }
    var longest = 0..<0
    var start = 0
    for index in 0...groups.count {
      if index < groups.count, groups[index] == 0 { continue }
      if index - start > max(longest.count, 1) { longest = start..<index }
      start = index + 1
    }
    func text(_ part: ArraySlice<UInt64>) -> String { part.map { String($0, radix: 16) }.joined(separator: ":") }
    guard !longest.isEmpty else { return text(groups[...]) }
    return text(groups[..<longest.lowerBound]) + "::" + text(groups[longest.upperBound...])
  }
}
