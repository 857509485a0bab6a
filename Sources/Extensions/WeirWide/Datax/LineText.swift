import WeirAnalytics
import WeirTables

/// Formats values as DataX writes them.
final class ValueFormatter {
  /// Room for the longest DOUBLE without an exponent.
  private let scratch = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: 400)

  deinit { scratch.deallocate() }

  /// The bytes of a value, valid until the next call; nil for a null.
  func bytes(of value: ColumnValue) -> TextBytes? {
    switch value {
    case .null: nil
    case .text(let bytes), .binary(let bytes): bytes
    case .bool(let flag): bytes(of: ColumnValue(flag ? "true" : "false"))
    case .integer(let number): TextBytes(rebasing: scratch[..<NumberText.write(number, to: scratch)])
    case .double(let number): bytes(of: number)
    }
  }

  /// Java's `new BigDecimal(String.valueOf(number)).toPlainString()`.
  private func bytes(of number: Double) -> TextBytes {
    guard number == 0 || (1e-3..<1e15).contains(abs(number)) else {
      return TextBytes(rebasing: scratch[..<scratch.update(fromContentsOf: Array(Self.extreme(number).utf8))])
    }
    var count = NumberText.write(number, to: scratch)
    if abs(number) < 1e7, number == number.rounded() {
      (scratch[count], scratch[count + 1]) = (UInt8(ascii: "."), UInt8(ascii: "0"))
      count += 2
    }
    return TextBytes(rebasing: scratch[..<count])
  }

  /// A very small or very large number, with its exponent written out.
  private static func extreme(_ number: Double) -> String {
    let sign = number < 0 ? "-" : ""
    guard number.isFinite else { return sign + "Infinity" }
    let parts = NumberText.shortest(abs(number)).split(separator: "e")
    let all = parts[0].filter { $0 != "." }
    let digits = String(all.drop { $0 == "0" })
    // The number of digits before the point; negative for zeros after it.
    let point =
      parts[0].prefix { $0 != "." }.count + (Int(parts.dropFirst().joined()) ?? 0) - (all.count - digits.count)
    let zeros = { (count: Int) in String(repeating: "0", count: count) }
    if point <= 0 { return sign + "0." + zeros(-point) + digits + (digits.count == 1 ? "0" : "") }
    if point >= digits.count { return sign + digits + zeros(point - digits.count) }
    return sign + String(digits.prefix(point)) + "." + String(digits.dropFirst(point))
  }
}

/// Collects lines as text.
final class LineText {
  private var buffer = ByteBuffer()
  private let formatter = ValueFormatter()
  private let delimiter: [UInt8]
  private let null: [UInt8]
  private let lineEnd: [UInt8]
  private let isCSV: Bool

  /// - Precondition: with `isCSV` the delimiter is not empty.
  init(delimiter: String, null: String = "null", lineEnd: String = "\n", isCSV: Bool = false) {
    (self.delimiter, self.null) = (ForeignBytes.bytes(of: delimiter), ForeignBytes.bytes(of: null))
    self.lineEnd = ForeignBytes.bytes(of: lineEnd)
    self.isCSV = isCSV
  }

  deinit { buffer.deallocate() }

  var byteCount: Int { buffer.count }

  func add(_ line: ChangeLine) {
    let start = buffer.count
    for index in line.indices {
      if index > 0 { delimiter.withUnsafeBufferPointer { buffer.append($0) } }
      guard let bytes = formatter.bytes(of: line[index]) else {
        null.withUnsafeBufferPointer { buffer.append($0) }
        continue
      }
      if isCSV { buffer.appendField(bytes, delimiter: delimiter[0]) } else { buffer.append(bytes) }
    }
    // A line of only delimiters would be no record.
    if isCSV, buffer.count - start == (line.indices.count - 1) * delimiter.count { buffer.append("\"\"") }
    lineEnd.withUnsafeBufferPointer { buffer.append($0) }
  }

  /// Hands the collected lines to `write`, unless there are none, and forgets them.
  func flush(to write: (TextBytes) throws -> Void) throws {
    guard buffer.count > 0 else { return }
    try write(TextBytes(start: buffer.base, count: buffer.count))
    buffer.removeAll()
  }
}
