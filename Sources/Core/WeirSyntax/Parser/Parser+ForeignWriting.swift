// Signs and blocks of other languages. Their errors say what to write instead.
extension Parser {
  /// What another language writes at or before token `place`, where a statement has an error.
  func foreignWriting(at place: Int) -> SyntaxError? {
    if let error = foreignBlock(at: place) ?? indentedBlock() ?? looseDate(at: place) ?? trailingIf() {
      return error
    }
    for sign in [place, place - 1] where sign > 0 {
      if let error = turnedSign(at: sign) { return error }
      if tokens[sign].kind == .doubleColon, [.number, .subtract].contains(tokens[sign + 1].kind) {
        return SyntaxError("`::` does not belong here", at: span(tokens[sign]), hint: SyntaxError.stepHint)
      }
    }
    return nil
  }

  /// `=>` and `=<`
  func turnedSign(at place: Int) -> SyntaxError? {
    guard tokens[place].kind == .assign, isAdjacent(tokens[place + 1]) else { return nil }
    let hint: String
    switch tokens[place + 1].kind {
    case .greater: hint = "write `>=` to compare, `->` for a function"
    case .less: hint = "write `<=`"
    default: return nil
    }
    let sign = span(tokens[place]).through(span(tokens[place + 1]))
    return SyntaxError("`\(text(tokens[place]))\(text(tokens[place + 1]))` is not supported", at: sign, hint: hint)
  }

  /// `1,000` and `"a", "b"`
  func strayComma(at place: Int) -> SyntaxError {
    SyntaxError(
      "`,` does not belong to this statement", at: span(tokens[place]),
      hint: groupedDigits(at: place).map { "write `\($0)`" } ?? "put several values in brackets: `[1, 2]`")
  }

  /// The number that is written with commas between groups of three digits; nil when others stand between commas.
  private func groupedDigits(at comma: Int) -> String? {
    var (number, place) = (text(tokens[comma - 1]), comma)
    guard tokens[comma - 1].kind == .number, number.utf8.count <= 3, number.allSatisfy(\.isNumber) else { return nil }
    while tokens[place].kind == .comma, tokens[place + 1].kind == .number, isAdjacent(tokens[place + 1]) {
      let digits = text(tokens[place + 1])
      guard digits.prefix(while: \.isNumber).count == 3 else { return nil }
      number += digits
      place += 2
    }
    return place > comma ? number : nil
  }

  /// `2024.1.1`
  private func looseDate(at place: Int) -> SyntaxError? {
    guard place > 0, tokens[place].kind == .number, tokens[place - 1].kind == .number, isAdjacent(tokens[place]) else {
      return nil
    }
    let parts = (text(tokens[place - 1]) + text(tokens[place])).split(separator: ".")
    guard parts.count == 3, parts[0].count == 4 else { return nil }
    let date = parts.map { $0.count == 1 ? "0\($0)" : String($0) }.joined(separator: ".")
    return SyntaxError(
      "a date has two digits for month and day", at: span(tokens[place - 1]).through(span(tokens[place])),
      hint: "write `\(date)`")
  }

  /// `x = 5 if c else 6`
  private func trailingIf() -> SyntaxError? {
    let word = tokens[firstOfStatement]
    guard word.keyword == .if, !word.hasNewlineBefore, firstOfStatement > 0,
      tokens[firstOfStatement + 1].kind != .leftParenthesis
    else { return nil }
    switch tokens[firstOfStatement - 1].kind {
    case .number, .temporal, .duration, .doubleQuoted, .singleQuoted, .rightBracket: break
    case .identifier where tokens[firstOfStatement - 1].keyword == .none: break
    default: return nil
    }
    return SyntaxError("`if` cannot follow a value", at: span(word), hint: "write `c ? x : y`")
  }

  /// `function(x) { … }`, `elif (c) { … }`; the error may be at the first word within the braces.
  private func foreignBlock(at place: Int) -> SyntaxError? {
    guard let brace = [place, place - 1].first(where: { $0 > firstOfStatement && tokens[$0].kind == .leftBrace }) else {
      return nil
    }
    for token in tokens[firstOfStatement..<brace].reversed() where token.kind == .identifier {
      let word = text(token)
      if word == "finally", isUnknown(word) {
        return SyntaxError(
          "`finally` is not supported", at: span(token),
          hint: "statements after the `catch` block run in both cases")
      }
      guard let form = Self.foreignBlocks[word], isUnknown(word) else { continue }
      return SyntaxError("`\(word)` is not supported", at: span(token), hint: "write `\(form)`")
    }
    return nil
  }

  private static let foreignBlocks = [
    "elif": "else if (…) { … }", "elsif": "else if (…) { … }", "elseif": "else if (…) { … }",
    "foreach": "for (i in …) { … }", "fn": "def f(x) { … }", "fun": "def f(x) { … }", "func": "def f(x) { … }",
    "function": "def f(x) { … }", "switch": "if (…) { … } else if (…) { … }",
    "match": "if (…) { … } else if (…) { … }",
  ]

  /// `def f(x):` with its statements behind it or on indented lines.
  private func indentedBlock() -> SyntaxError? {
    guard let form = Self.blocks[tokens[firstOfStatement].keyword] else { return nil }
    var (place, depth) = (firstOfStatement + 1, 0)
    while place < tokens.count - 1, !tokens[place].hasNewlineBefore {
      switch tokens[place].kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      case .colon
      where depth == 0
        && (place == firstOfStatement + 1 || tokens[place + 1].hasNewlineBefore
          || tokens[place + 1].keyword == .return):
        return SyntaxError("a block needs braces", at: span(tokens[place]), hint: "write `\(form)`")
      default: break
      }
      place += 1
    }
    return nil
  }

  private static let blocks: [Keyword: String] = [
    .def: "def f(x) { … }", .defg: "defg f(x) { … }", .class: "class C { … }", .if: "if (…) { … }",
    .for: "for (i in …) { … }", .try: "try { … } catch (ex) { … }",
  ]
}
