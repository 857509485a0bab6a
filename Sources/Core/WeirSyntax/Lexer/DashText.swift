/// The rest of a line after `--`, which is either a comment or an operand that is negated and subtracted.
struct DashText {
  private let text: [UInt8]

  /// Bounds the work for a long generated line with many `--`.
  private static let bytesMax = 1_000

  /// - Parameter offset: the offset of the first dash.
  init(_ bytes: some Collection<UInt8>, after offset: Int) {
    let line = bytes.dropFirst(offset + 2).prefix(Self.bytesMax).prefix { $0 != UInt8(ascii: "\n") }
    text = Array(line.drop(while: isBlank))
  }

  /// Whether it begins with a date such as `2024-03-15`, `2024.03.15` or `3/15/2024`.
  var startsWithDate: Bool {
    "-/.".utf8.contains { separator in
      let parts = text.prefix { isDigit($0) || $0 == separator }.split(separator: separator).map(\.count)
      return parts.count == 3 && parts[1] <= 2 && (parts[0] == 4 && parts[2] <= 2 || parts[0] <= 2 && parts[2] == 4)
    }
  }

  /// Whether it begins with a number or a parenthesis, as arithmetic does.
  var startsWithArithmetic: Bool {
    guard let first = text.first else { return false }
    return (isDigit(first) || first == UInt8(ascii: "(")) && !startsWithDate
  }

  /// Whether `where` follows another word. A comment that begins with `where` turns a condition off on purpose.
  var hasLaterWhere: Bool {
    text.split { !isNamePart($0) }.dropFirst().contains { $0.lazy.map(lowered).elementsEqual("where".utf8) }
  }
}
