/// The form in which VARBINARY values are stored and shown: `\x`, and two capital hexadecimal digits for each byte.
package enum BinaryText {
  private static let prefix = Array("\\x".utf8)
  private static let digits = Array("0123456789ABCDEF".utf8)

  package static func text(of bytes: [UInt8]) -> String {
    var text = prefix
    text.reserveCapacity(prefix.count + 2 * bytes.count)
    for byte in bytes {
      text.append(digits[Int(byte >> 4)])
      text.append(digits[Int(byte & 15)])
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// Nil for a string in another form.
  package static func bytes(of text: String) -> [UInt8]? {
    guard text.utf8.starts(with: prefix), text.utf8.count % 2 == 0 else { return nil }
    let values = text.utf8.dropFirst(prefix.count).compactMap { digits.firstIndex(of: $0) }
    guard values.count == text.utf8.count - prefix.count else { return nil }
    return stride(from: 0, to: values.count, by: 2).map { (index: Int) -> UInt8 in
      let high: Int = 16 * values[index]
      return UInt8(high + values[index + 1])
    }
  }
}
