/// Parses integers in bases up to 16.
package enum IntegerText {
  /// Parses the integer at the start of `text`, after blanks and a sign; nil for blank text or a number beyond LONG.
  /// - Throws: `.value` when the first character is not a digit of the base.
  package static func leading(_ text: TextBytes, radix: Int) throws -> Int64? {
    guard var start = text.firstIndex(where: { $0 != 32 }) else { return nil }
    let isNegative = text[start] == UInt8(ascii: "-")
    if isNegative || text[start] == UInt8(ascii: "+") { start += 1 }
    if radix == 16, text.count - start > 2, text[start] == UInt8(ascii: "0"), text[start + 1] | 32 == UInt8(ascii: "x")
    {
      start += 2
    }
    var value: Int64 = 0
    var digits = 0
    for byte in text.bytes(start..<text.count) {
      let digit = byte &- 48 <= 9 ? Int(byte &- 48) : Int((byte | 32) &- 97) + 10
      guard digit < radix else { break }
      let (shifted, isLong) = value.multipliedReportingOverflow(by: Int64(radix))
      let (next, isLonger) = shifted.addingReportingOverflow(Int64(digit))
      guard !isLong, !isLonger else { return nil }
      value = next
      digits += 1
    }
    guard digits > 0 else { throw KernelError.value("Invalid string to parse.") }
    return isNegative ? -value : value
  }
}
