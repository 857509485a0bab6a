import WeirTables

/// Writes values as the literals that TDengine reads in `insert`, and in the lines of `insert … file`.
package enum SQLValues {
  /// A string in double quotes. One that needs escapes gets single quotes, in which `ValueRecords` resolves them too.
  package static func quoted(_ text: String) -> String {
    var literal: [UInt8] = []
    var text: String = text
    text.withUTF8 { append($0, to: &literal) }
    return String(decoding: literal, as: UTF8.self)
  }

  private static func append(_ text: TextBytes, to literal: inout [UInt8]) {
    let backslash = UInt8(ascii: "\\")
    // TDengine keeps `\x` as it is, and takes only that for the start of a VARBINARY.
    func needsEscape(_ index: Int) -> Bool {
      guard text[index] == backslash else { return text[index] == 10 || text[index] == 13 }
      return index + 1 == text.count || text[index + 1] != UInt8(ascii: "x")
    }
    let quote = UInt8(ascii: text.indices.contains(where: needsEscape) ? "'" : "\"")
    literal.append(quote)
    for (index, byte) in text.enumerated() {
      if byte == quote { literal.append(quote) } else if needsEscape(index) { literal.append(backslash) }
      literal.append(byte == 10 ? UInt8(ascii: "n") : byte == 13 ? UInt8(ascii: "r") : byte)
    }
    literal.append(quote)
  }
}
