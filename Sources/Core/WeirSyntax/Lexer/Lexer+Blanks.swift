extension Lexer {
  /// Skips blanks, newlines and comments, and notes them in `flags`.
  ///
  /// grammar: blank
  mutating func skipBlanks() {
    while position < bytes.count {
      let next = bytes[position]
      if isBlank(next) {
        flags.insert(.blankBefore)
        position += 1
      } else if next == UInt8(ascii: "\n") {
        flags.formUnion([.blankBefore, .newlineBefore])
        position += 1
      } else if next == UInt8(ascii: "/"), byte(1) == UInt8(ascii: "/") {
        skipLine()
      } else if next == UInt8(ascii: "/"), byte(1) == UInt8(ascii: "*") {
        skipBlockComment()
      } else if next == UInt8(ascii: "-") && startsDashComment() || next == UInt8(ascii: "#") && startsShellLine() {
        skipLine()
      } else if next == UInt8(ascii: "#") || next == UInt8(ascii: "\\"), skipShellMark() {
        continue
      } else if next == 0x0C, source.reading != .script {
        trial?.differsFromScript = true
        flags.insert(.blankBefore)
        position += 1
      } else if next >= 0xC2, let length = wideBlankLength() {
        flags.insert(.blankBefore)
        position += length
      } else {
        return
      }
    }
  }

  mutating func skipLine() {
    while position < bytes.count, bytes[position] != UInt8(ascii: "\n") { position += 1 }
    flags.insert(.blankBefore)
  }

  private mutating func skipBlockComment() {
    let start = position
    position += 2
    while position < bytes.count {
      if bytes[position] == UInt8(ascii: "*"), byte(1) == UInt8(ascii: "/") {
        position += 2
        flags.insert(.blankBefore)
        return
      }
      if bytes[position] == UInt8(ascii: "\n") { flags.insert(.newlineBefore) }
      position += 1
    }
    let opening = SourceSpan(start..<min(start + 2, bytes.count), file: source.file)
    errors.append(SyntaxError("this comment is not closed by `*/`", at: opening, isIncomplete: true))
  }

  /// `-- ` opens a comment where an operand cannot be negated twice: at the beginning of a line, and behind `;`, `,`
  /// and `(`. Elsewhere `a -- 1` stays `a - -1`, except in SQL.
  private mutating func startsDashComment() -> Bool {
    guard byte(1) == UInt8(ascii: "-") else { return false }
    if trial != nil {
      // Only after its table does a statement show whether it has the rules of scripts.
      if !tokens.isEmpty, tokens[0].keyword != .select { trial?.differsFromScript = true }
      return true
    }
    let after = byte(2)
    let hasBlankAfter = isBlank(after) || after == UInt8(ascii: "\n") || position + 2 >= bytes.count
    if let sql {
      // A comment at `set v = v--1 where …` would take the condition away.
      let isTight = !hasBlankAfter && !flags.contains(.blankBefore) && !flags.contains(.newlineBefore)
      if sql.kind != nil, sql.firstWord == .update, !isSQLFile, isTight, tokens.last?.kind != .comma { return false }
      if !isSQLFile, let isComment = isCommentInChange(sql, isBetweenBlanks: hasBlankAfter && flags == .blankBefore) {
        return isComment
      }
      if isSQLFile || (sql.kind != nil && sql.kind != .query) { return true }
      if sql.kind == .query, flags.contains(.blankBefore), hasBlankAfter { return true }
      if sql.isTimeSeries {
        if mayBeTwoMinuses(sql) { tightComments.append(UInt32(position)) }
        return true
      }
      let isBetweenStatements = tokens.last.map { last in
        last.kind == .semicolon
          || flags.contains(.newlineBefore) && !SQLTracker.needsOperand(last) && last.kind != .leftParenthesis
            && last.kind != .leftBracket
      }
      if isBetweenStatements ?? true, !isDigit(after) { return true }
    }
    let isBehindSign =
      switch tokens.last?.kind {
      case .semicolon, .comma, .leftParenthesis: true
      default: false
      }
    return hasBlankAfter && (isBehindSign || flags.contains(.newlineBefore))
  }

  /// Whether a `--` within a line of an `update` or `delete` opens a comment; nil where the general rules decide. The
  /// parser rejects two minuses that may be meant as a comment.
  private func isCommentInChange(_ sql: SQLTracker, isBetweenBlanks: Bool) -> Bool? {
    guard !legacy.lacksCommentsInChanges else { return nil }
    guard let part = sql.changePart, let last = tokens.last, !flags.contains(.newlineBefore) else { return nil }
    if SQLTracker.needsOperand(last) || last.kind == .leftParenthesis { return isBetweenBlanks ? true : nil }
    let text = DashText(bytes, after: position)
    // A comment at `set v = v -- 1 where …` would take the condition away.
    if part == .settings, text.hasLaterWhere, text.startsWithArithmetic || !sql.isTimeSeries { return false }
    return isBetweenBlanks && !sql.isTimeSeries && !text.startsWithArithmetic ? true : nil
  }

  /// Whether a `--` before a digit or after an operand could be meant as `a - -b`. After the table of a query,
  /// `a --note` is a usual comment.
  private func mayBeTwoMinuses(_ sql: SQLTracker) -> Bool {
    if isDigit(byte(2)) { return true }
    guard let last = tokens.last, !flags.contains(.newlineBefore), !SQLTracker.needsOperand(last),
      last.kind != .leftParenthesis
    else { return false }
    return !flags.contains(.blankBefore) || !isLetter(byte(2)) || ![.select, .exec, .into].contains(sql.firstWord)
      || !sql.hasTable
  }

  /// `#!` at the beginning of a text: the line that tells the shell which program runs the script.
  private func startsShellLine() -> Bool {
    byte(1) == UInt8(ascii: "!") && tokens.isEmpty && !bytes[..<position].contains(UInt8(ascii: "\n"))
  }
}
