// The comments and continuation lines of TDengine's shell, in `.sql` files.
extension Lexer {
  /// Skips a line that begins with `#`, or a backslash with the line break after it.
  /// - Returns: false, with nothing done, for any other text.
  mutating func skipShellMark() -> Bool {
    // The text of a function may be stored, and is then read as a script.
    guard source.reading.hasShellLines, seriesScope?.braceDepth ?? 0 == 0 else { return false }
    if byte() == UInt8(ascii: "#") {
      guard startsHashComment() else { return false }
      skipLine()
      return true
    }
    let end: Int = bytes[(position + 1)...].firstIndex { !isBlank($0) } ?? bytes.count
    guard end == bytes.count || bytes[end] == UInt8(ascii: "\n") else { return false }
    let mayDivide: Bool = standsBetweenOperands(before: end)
    guard trial != nil || sql?.kind != nil && !mayDivide else { return false }
    trial?.differsFromScript = true
    if mayDivide { trial?.mayDivide = true }
    position = min(end + 1, bytes.count)
    flags.formUnion([.blankBefore, .joinedLine])
    return true
  }

  private func startsHashComment() -> Bool {
    guard bytes[..<position].last(where: { !isBlank($0) }) ?? 0x0A == 0x0A else { return false }
    let text = bytes[(position + 1)...].drop(while: isBlank)
    guard text.starts(with: "include".utf8) else { return true }
    return !"\"'".utf8.contains(text.dropFirst("include".utf8.count).first { !isBlank($0) } ?? 0)
  }

  /// Whether a backslash could be the division of scripts.
  private func standsBetweenOperands(before end: Int) -> Bool {
    guard let last = tokens.last, !SQLTracker.needsOperand(last), last.kind != .leftParenthesis,
      !Self.isNoOperand(last.keyword) || last.keyword == .end,
      !Parser.seriesOperators.contains(word(last).lowercased()),
      let start = bytes[end...].firstIndex(where: { $0 > UInt8(ascii: " ") }),
      !",)=<>!*+%|&;#'\"".utf8.contains(bytes[start])
    else { return false }
    let next: String = String(decoding: bytes[start...].prefix(while: isNamePart), as: UTF8.self).lowercased()
    return !Self.isNoOperand(Keyword(rawValue: next) ?? .none) && !Parser.seriesOperators.contains(next)
  }

  private static func isNoOperand(_ keyword: Keyword) -> Bool {
    SQLTracker.continuingWords.contains(keyword) && ![.case, .start, .period].contains(keyword)
  }
}
