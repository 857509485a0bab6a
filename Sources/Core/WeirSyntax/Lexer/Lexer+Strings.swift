extension Lexer {
  /// A string in quotes; it may go on over newlines. A backslash keeps the quote behind it from closing.
  ///
  /// grammar: string
  mutating func scanString(quote: UInt8, kind: TokenKind) {
    let start = position
    position += 1
    var isClosed = skipToClosing(quote)
    // In a statement on time-series tables a doubled quote is one quote; elsewhere it begins the next string.
    while isClosed, byte() == quote, trial != nil || sql?.isTimeSeries == true {
      trial?.differsFromScript = true
      position += 1
      isClosed = skipToClosing(quote)
    }
    if isClosed {
      append(kind, from: start)
    } else {
      recoverFromOpenString(start, kind: kind)
    }
  }

  /// `_"any text"`.
  ///
  /// grammar: quotedColumn
  mutating func scanQuotedColumn() {
    let start = position
    position += 2
    if skipToClosing(UInt8(ascii: "\"")) {
      append(.quotedColumn, from: start)
    } else {
      recoverFromOpenString(start, kind: .quotedColumn)
    }
  }

  private mutating func skipToClosing(_ quote: UInt8) -> Bool {
    while position < bytes.count {
      let next = bytes[position]
      position += 1
      if next == quote { return true }
      if next == UInt8(ascii: "\\") { position += 1 }
    }
    position = bytes.count
    return false
  }

  /// Ends an unclosed string at its line's end, so that the rest of the text is still looked at.
  private mutating func recoverFromOpenString(_ start: Int, kind: TokenKind) {
    position = start
    while position < bytes.count, bytes[position] != UInt8(ascii: "\n") { position += 1 }
    let quote = kind == .singleQuoted ? "'" : "\""
    let opening = SourceSpan(start..<start + 1, file: source.file)
    var error = SyntaxError("this string is not closed by `\(quote)`", at: opening, isIncomplete: true)
    error.notes = Array(tokens.reversed().lazy.compactMap(source.beginning).prefix(1))
    errors.append(error)
    append(.invalid, from: start)
  }

  /// A backquote: one name of any characters up to a closing one, or a word.
  ///
  /// It encloses one name if the next backquote of the line is followed by neither a letter, digit, `_` nor a
  /// backquote, and between both the brackets are balanced, with commas and strings only inside of them; else it is a
  /// word, or alone the empty string.
  ///
  /// grammar: backquoted
  mutating func scanBackquote() {
    let start = position
    var closing = closingBackquote()
    if closing == nil, trial != nil {
      closing = closingSeriesBackquote()
      trial?.differsFromScript = true
    }
    if let closing {
      position = closing + 1
      append(.closedWord, from: start)
      return
    }
    position += 1
    scanWordCharacters()
    append(.word, from: start)
  }

  /// Letters, digits, `_`, and a `.` before them (`` `600000.SH ``, `` `.SH ``) unless what follows it is called
  /// (`` `a.upper() ``).
  private mutating func scanWordCharacters() {
    while isWordPart(0) { position += 1 }
    while byte() == UInt8(ascii: "."), isWordPart(1) {
      var length = 1
      while isWordPart(length) { length += 1 }
      if byte(length) == UInt8(ascii: "(") || byte(length) == UInt8(ascii: "!") { return }
      position += length
    }
  }

  /// Whether the byte at a distance continues a word after a backquote.
  private func isWordPart(_ distance: Int) -> Bool {
    let next: UInt8 = byte(distance)
    return isNamePart(next) && (next < 0xC2 || wideBlankLength(distance) == nil || legacy.keepsWideBlanksInWords)
  }

  /// The offset of the backquote that encloses one name with the one at `position`; nil where the word rule holds.
  private func closingBackquote() -> Int? {
    guard isWordPart(1) else { return nil }
    var depth = 0
    var index = position + 1
    var looseQuote: UInt8?
    while index < bytes.count {
      let next = bytes[index]
      switch next {
      case UInt8(ascii: "`"):
        guard depth == 0, closes(at: index) else { return nil }
        // Else the quotes belong to strings that begin or end outside.
        if let looseQuote { return isBalanced(looseQuote, from: index + 1) ? index : nil }
        return index
      case UInt8(ascii: "\n"): return nil
      case UInt8(ascii: "\""), UInt8(ascii: "'"):
        if depth > 0 {
          guard let end = stringEnd(from: index) else { return nil }
          index = end
        } else {
          guard looseQuote == nil else { return nil }
          looseQuote = next
        }
      // `concat(a,'x')` is the name of a column.
      case UInt8(ascii: ","): if depth == 0 { return nil }
      case UInt8(ascii: "("), UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
      case UInt8(ascii: ")"), UInt8(ascii: "]"), UInt8(ascii: "}"):
        depth -= 1
        if depth < 0 { return nil }
      default: break
      }
      index += 1
    }
    return nil
  }

  /// Longer texts are not looked through for quotes that belong together.
  private static let quotedNameLengthMax = 1024

  /// Where a string that begins at `start` is closed in the same line.
  private func stringEnd(from start: Int) -> Int? {
    var index = start + 1
    while index < bytes.count, index - position < Self.quotedNameLengthMax, bytes[index] != UInt8(ascii: "\n") {
      if bytes[index] == bytes[start] { return index }
      index += bytes[index] == UInt8(ascii: "\\") ? 2 : 1
    }
    return nil
  }

  /// Whether the rest of the line has an even number of quotes.
  private func isBalanced(_ quote: UInt8, from start: Int) -> Bool {
    var (index, count) = (start, 0)
    while index < bytes.count, bytes[index] != UInt8(ascii: "\n") {
      guard index - position < Self.quotedNameLengthMax else { return false }
      if bytes[index] == quote { count += 1 }
      index += 1
    }
    return count % 2 == 0
  }

  private func closes(at index: Int) -> Bool {
    if isBlank(bytes[index - 1]) { return false }
    let after = index + 1 < bytes.count ? bytes[index + 1] : 0
    return !isWordPart(index + 1 - position) && after != UInt8(ascii: "`")
  }
}

extension SourceText {
  /// Where a string over several lines begins; nil for other tokens. Before an error its closing quote is probably the
  /// opening one of the next string.
  func beginning(of token: Token) -> SyntaxError.Note? {
    guard token.kind == .doubleQuoted || token.kind == .singleQuoted,
      bytes[Int(token.start)..<Int(token.end)].contains(UInt8(ascii: "\n"))
    else { return nil }
    return SyntaxError.Note(
      message: "this string begins here", span: SourceSpan(start: token.start, end: token.start + 1, file: file))
  }
}
