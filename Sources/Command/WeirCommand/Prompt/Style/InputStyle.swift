import WeirSyntax

/// The colours and the indentation of the text that is being typed.
enum InputStyle {
  /// The raw values are the SGR codes of the terminal.
  enum Colour: UInt8 {
    case plain = 0
    case keyword = 32
    case string = 33
    case constant = 35
    case function = 36
    case comment = 90
  }

  /// Keywords that keep their colour before a parenthesis, where any other name is a call.
  private static let clauseWords = Keyword.reserved.union([
    .while, .catch, .in, .and, .or, .from, .where, .values, .over, .on, .as, .by, .tags, .using,
  ])

  /// One colour for each byte of `text`.
  static func colours(of text: String) -> [Colour] {
    let source = SourceText(name: "", text: text)
    let firstLine = String(text.prefix { $0 != "\n" })
    if let command = DotCommand.split(firstLine), let known = DotCommand.named(command.name),
      known.operand != .expression
    {
      let nameEnd = firstLine.utf8.count - (command.rest?.utf8.count ?? 0)
      return (0..<text.utf8.count).map { $0 < nameEnd ? .keyword : .plain }
    }
    // The lexer skips only blanks and comments.
    var colours = [Colour](repeating: .comment, count: text.utf8.count)
    let tokens = tokenize(source, .withoutSession)
    for index in tokens.indices.dropLast() {
      let colour = colour(
        of: tokens[index], after: index > 0 ? tokens[index - 1] : nil, before: tokens[index + 1], source)
      for offset in Int(tokens[index].start)..<min(Int(tokens[index].end), colours.count) { colours[offset] = colour }
    }
    return zip(colours, text.utf8).map { $0 == .comment && $1 <= 0x20 ? .plain : $0 }
  }

  private static func colour(
    of token: Token, after previous: Token?, before next: Token, _ source: SourceText
  ) -> Colour {
    switch token.kind {
    case .number, .temporal, .duration: return .constant
    case .doubleQuoted, .singleQuoted, .word, .closedWord: return .string
    case .invalid:
      // A string or comment that is not closed yet.
      let first = source.bytes.dropFirst(Int(token.start)).first ?? 0
      return first == UInt8(ascii: "/") ? .comment : "\"'`".utf8.contains(first) ? .string : .plain
    case .identifier:
      if [.true, .false, .null].contains(token.keyword) { return .constant }
      let isKeyword = token.keyword != .none && previous?.kind != .dot && next.kind != .assign
      guard next.kind == .leftParenthesis, !next.hasBlankBefore else { return isKeyword ? .keyword : .plain }
      return isKeyword && clauseWords.contains(token.keyword) ? .keyword : .function
    default: return .plain
    }
  }

  /// The levels of indentation of the line after `text`: one for each line that has left a bracket open.
  /// - Returns: 0 within a string or comment, where spaces would become a part of the text.
  static func indentation(after text: String) -> Int {
    let words = ScriptWords(text)
    guard words.openString == nil, !words.endsInComment else { return 0 }
    let source = SourceText(name: "", text: text)
    var openLines: [Int] = []
    for item in words.items {
      switch item.text {
      case "(", "[", "{": openLines.append(source.startOfLine(at: UInt32(item.start)))
      case ")", "]", "}": _ = openLines.popLast()
      default: break
      }
    }
    return Set(openLines).count
  }
}
