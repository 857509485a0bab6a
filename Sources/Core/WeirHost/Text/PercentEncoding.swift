/// The escapes of URLs, such as `%2F`.
package enum PercentEncoding {
  /// A `%` without two hexadecimal digits stays.
  /// - Parameter plusIsBlank: true for a query string, false for a path.
  package static func decoded(_ text: some StringProtocol, plusIsBlank: Bool = false) -> [UInt8] {
    var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "%"), let high = digit(rest.first), let low = digit(rest.dropFirst().first) {
        bytes.append(UInt8(high * 16 + low))
        rest = rest.dropFirst(2)
      } else {
        bytes.append(plusIsBlank && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
      }
    }
    return bytes
  }

  private static func digit(_ byte: UInt8?) -> Int? { byte.flatMap { Character(Unicode.Scalar($0)).hexDigitValue } }
}
