extension Lexer {
  /// Scans a file path without quotes, after `source` or after the `>>` of a query.
  ///
  /// The path is the rest of the statement and has no blanks. It has a `/` and an extension, or one of the usual
  /// extensions: `source /2` and `a >> t.b` stay expressions.
  /// - Returns: false, with nothing done, for any other text.
  ///
  /// grammar: path
  mutating func scanPath() -> Bool {
    guard let last = tokens.last, last.keyword == .source || last.kind == .shiftRight, let sql,
      !flags.contains(.newlineBefore)
    else { return false }
    let beginsStatement = last.hasNewlineBefore || tokens.dropLast().last?.kind == .semicolon
    let isInSQL = sql.kind != nil || trial != nil
    guard last.kind == .shiftRight ? isInSQL : beginsStatement && flags.contains(.blankBefore) else {
      return false
    }
    let path = bytes[position...].prefix { isNamePart($0) || "/.-~+@".utf8.contains($0) }
    let next = bytes[path.endIndex...].first { !isBlank($0) }
    guard next == nil || next == UInt8(ascii: ";") || next == UInt8(ascii: "\n"),
      let dot = path.lastIndex(of: UInt8(ascii: "."))
    else { return false }
    let suffix = String(decoding: path[(dot + 1)...], as: UTF8.self).lowercased()
    let hasFolder = path.contains(UInt8(ascii: "/")) && suffix.first?.isLetter == true
    let isAbsolute = path.first == UInt8(ascii: "/") || path.first == UInt8(ascii: ".")
    guard ["sql", "csv", "txt", "dos"].contains(suffix) || (hasFolder && isAbsolute) else { return false }
    let start = position
    position = path.endIndex
    flags.insert(.path)
    append(.identifier, from: start)
    return true
  }
}
