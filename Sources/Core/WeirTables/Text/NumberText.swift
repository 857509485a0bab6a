import CKernels
import WeirHost

/// Formats numbers.
package enum NumberText {
  /// The shortest decimal that parses to the same value; whole numbers without a point. Used by `string` and
  /// machine-readable output.
  package static func shortest(_ value: Double) -> String {
    if value.isInfinite { return value < 0 ? "-inf" : "inf" }
    if value.isNaN { return "NaN" }
    let text = value.description
    return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
  }

  /// The maximum length of an integer: that of `-9223372036854775808`.
  package static let integerBytesMax = 20

  /// Writes an integer into a buffer of `integerBytesMax` bytes, and gives its length.
  package static func write(_ value: Int64, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    if value >= 0, value < 100_000_000, bytes.count >= 8 {
      let digits = eightDigits(UInt64(truncatingIfNeeded: value))
      let zeros = (digits | 1 << 56).trailingZeroBitCount >> 3
      UnsafeMutableRawBufferPointer(bytes).storeBytes(
        of: (digits | 0x3030_3030_3030_3030) &>> (8 &* zeros), as: UInt64.self)
      return 8 &- zeros
    }
    var rest = value.magnitude
    var count = value < 0 ? 2 : 1
    var limit: UInt64 = 10
    while rest >= limit {
      count += 1
      let (next, overflow) = limit.multipliedReportingOverflow(by: 10)
      if overflow { break }
      limit = next
    }
    if value < 0 { bytes[0] = UInt8(ascii: "-") }
    var place = count
    repeat {
      place -= 1
      bytes[place] = 48 + UInt8(truncatingIfNeeded: rest % 10)
      rest /= 10
    } while rest > 0
    return count
  }

  /// The digits of a number below 10^8 as the bytes of a word, the first digit lowest. Each step divides all its lanes
  /// by one multiplication.
  @inline(__always)
  private static func eightDigits(_ number: UInt64) -> UInt64 {
    let fours = number / 10_000 | (number % 10_000) << 32
    let hundreds = (fours &* 10_486) >> 20 & 0x7F_0000_007F
    let twos = hundreds | (fours &- 100 &* hundreds) << 16
    let tens = (twos &* 103) >> 10 & 0x000F_000F_000F_000F
    return tens | (twos &- 10 &* tens) << 8
  }

  /// The maximum length of a double: that of `-2.2250738585072014e-308`.
  package static let doubleBytesMax = 24

  /// Writes the text of `shortest` into a buffer of `doubleBytesMax` bytes, and gives its length.
  package static func write(_ value: Double, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    let magnitude = abs(value)
    // Most numbers have few digits. No two decimals of up to 15 digits are the same double, so one that reads back to
    // the value is the shortest.
    if magnitude >= 1e-3, magnitude < 1e9 {
      let millionths = Int64(magnitude * 1e6 + 0.5)
      if Double(millionths) / 1e6 == magnitude {
        return write(millionths: millionths, isNegative: value < 0, to: bytes)
      }
    }
    var output = BufferOutput(bytes: bytes)
    if value.isFinite { value.write(to: &output) } else { output.write(shortest(value)) }
    let end: Int = output.count
    return bytes[end - 2] == UInt8(ascii: ".") && bytes[end - 1] == UInt8(ascii: "0") ? end - 2 : end
  }

  /// Receives the digits of a number without the `String` of `description`, which is an object beyond 15 bytes.
  private struct BufferOutput: TextOutputStream {
    let bytes: UnsafeMutableBufferPointer<UInt8>
    var count: Int = 0

    mutating func write(_ text: String) {
      var text: String = text
      text.withUTF8 { _writeASCII($0) }
    }

    // The standard library prefers this requirement of `TextOutputStream` to `write`.
    mutating func _writeASCII(_ text: TextBytes) { count = bytes[count...].update(fromContentsOf: text) }
  }

  private static func write(millionths: Int64, isNegative: Bool, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    var count = 0
    if isNegative {
      bytes[0] = UInt8(ascii: "-")
      count = 1
    }
    let (whole, fraction) = millionths.quotientAndRemainder(dividingBy: 1_000_000)
    count += write(whole, to: UnsafeMutableBufferPointer(rebasing: bytes[count...]))
    guard fraction > 0 else { return count }
    // The word has the point, six digits and a zero.
    let digits = eightDigits(UInt64(truncatingIfNeeded: fraction &* 10))
    UnsafeMutableRawBufferPointer(bytes).storeBytes(
      of: digits | 0x3030_3030_3030_302E, toByteOffset: count, as: UInt64.self)
    return count &+ 8 &- digits.leadingZeroBitCount >> 3
  }

  /// The shortest decimal that parses to the same 32-bit value.
  package static func shortest(_ value: Float) -> String {
    if value.isInfinite || value.isNaN { return shortest(Double(value)) }
    let text = value.description
    return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
  }

  /// The console format: up to six digits after the point without trailing zeros; with an exponent for very small and
  /// very large numbers.
  package static func console(_ value: Double) -> String {
    if !value.isFinite { return shortest(value) }
    let magnitude = abs(value)
    if magnitude != 0, magnitude < 1e-4 || magnitude >= 1e15 { return exponent(value) }
    return trimmed(fixed(value, digits: 6))
  }

  /// The number with exactly `digits` digits after the point.
  package static func fixed(_ value: Double, digits: Int) -> String {
    NumberFormat.text(value, "%.*f", precision: Int32(digits))
  }

  /// The number with at most `digits` significant digits, as C's `%g` writes it.
  package static func significant(_ value: Double, digits: Int) -> String {
    NumberFormat.text(value, "%.*g", precision: Int32(digits))
  }

  private static func exponent(_ value: Double) -> String {
    let text = NumberFormat.text(value, "%.*E", precision: 6)
    guard let mark = text.firstIndex(of: "E") else { return text }
    let power = Int(text[text.index(after: mark)...].drop { $0 == "+" }) ?? 0
    return trimmed(String(text[..<mark])) + "E\(power)"
  }

  private static func trimmed(_ text: String) -> String {
    guard text.utf8.contains(UInt8(ascii: ".")) else { return text }
    var bytes = Array(text.utf8)
    while bytes.last == UInt8(ascii: "0") { bytes.removeLast() }
    if bytes.last == UInt8(ascii: ".") { bytes.removeLast() }
    let result = String(decoding: bytes, as: UTF8.self)
    return result == "-0" ? "0" : result
  }

  /// A decimal from its unscaled integer, with all digits of its scale.
  package static func decimal(_ unscaled: Int128, scale: Int) -> String {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: decimalBytesMax + max(0, scale)) { bytes in
      String(decoding: bytes[..<write(unscaled, scale: scale, to: bytes)], as: UTF8.self)
    }
  }

  /// A sign, 39 digits and a point.
  static var decimalBytesMax: Int { 41 }

  /// - Returns: the number of bytes.
  static func write(_ unscaled: Int128, scale: Int, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    var (rest, count) = (unscaled.magnitude, 0)
    var digits = 0
    repeat {
      if digits == scale, scale > 0 { (bytes[count], count) = (UInt8(ascii: "."), count + 1) }
      // A division of 128 bits is a call.
      let next = UInt64(exactly: rest).map { UInt128($0 / 10) } ?? rest / 10
      bytes[count] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest &- next &* 10)
      (rest, count, digits) = (next, count + 1, digits + 1)
    } while rest > 0 || digits <= scale
    if unscaled < 0 { (bytes[count], count) = (UInt8(ascii: "-"), count + 1) }
    for index in 0..<count / 2 { bytes.swapAt(index, count - 1 - index) }
    return count
  }
}
