extension Parser {
  /// Sets the mode within brackets.
  mutating func enterBracket() {
    mode.newlinesEnd = false
    mode.pairsAllowed = true
    mode.isMetacode = false
    mode.bareAliases = false
    mode.isCase = false
    mode.isArgument = false
    mode.isTable = false
  }

  /// `(e)`, a tuple, or a query in parentheses.
  ///
  /// grammar: parentheses
  mutating func parseParentheses() throws(SyntaxError) -> Expression {
    let opening = current
    let elements = try parseElements(closing: .rightParenthesis)
    let span = span(from: opening.start)
    guard elements.count == 1, let only = elements[0] else { return Expression(.tuple(elements), span: span) }
    return Expression(only.kind, span: span)
  }

  /// grammar: vector
  mutating func parseVector() throws(SyntaxError) -> Expression {
    let opening = current
    let elements = try parseElements(closing: .rightBracket, canHaveNames: true)
    return Expression(.vector(elements), span: span(from: opening.start))
  }

  private mutating func parseElement(canHaveName: Bool) throws(SyntaxError) -> Expression {
    if isLoneConstant() {
      try enter()
      defer { nesting -= 1 }
      let start = current.start
      return Expression(.constant(try parseConstant()), span: span(from: start))
    }
    let element = try parseSetOperations(behind: try parseExpression())
    guard canHaveName, take(.as) else { return element }
    let name = try parseAlias()
    return Expression(.named(element, name), span: element.span.through(name.span))
  }

  /// Whether a constant is the whole element, as most values of an `insert` are. It needs no search for operators.
  private func isLoneConstant() -> Bool {
    let next = peek(isAt(.subtract) ? 2 : 1).kind
    return (next == .comma || next == .rightParenthesis) && startsConstant()
  }

  /// Expressions between commas, each of which may be left out; the bracket pair around them is taken.
  ///
  /// grammar: elements
  mutating func parseElements(closing: TokenKind, canHaveNames: Bool = false) throws(SyntaxError) -> [Expression?] {
    let opening = advance()
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var elements: [Expression?] = []
    if take(closing) { return elements }
    while true {
      elements.append(isAt(.comma) || isAt(closing) ? nil : try parseElement(canHaveName: canHaveNames))
      if take(.comma) { continue }
      try expectClosing(closing, for: opening)
      return elements
    }
  }

  /// What a `{` is where an operand is expected: a lambda or a dictionary.
  mutating func parseBraces() throws(SyntaxError) -> Expression {
    isLambdaBrace() ? try parseLambdaBraces() : try parseDictionary()
  }

  /// Whether `{` at the current token, or `distance` ahead, encloses a lambda: names and an arrow, or `def`.
  func isLambdaBrace(_ distance: Int = 0) -> Bool {
    guard peek(distance).kind == .leftBrace else { return false }
    var next = distance + 1
    if peek(next).keyword == .def || peek(next).keyword == .defg { return peek(next + 1).kind == .leftParenthesis }
    while isName(peek(next)) || peek(next).keyword == .mutable {
      if peek(next).keyword == .mutable, isName(peek(next + 1)) { next += 1 }
      switch peek(next + 1).kind {
      case .arrow: return true
      case .comma: next += 2
      default: return false
      }
    }
    return false
  }

  /// Whether `{` encloses a dictionary: a key and a colon.
  func isDictionaryBrace() -> Bool {
    switch peek(1).kind {
    case .identifier, .doubleQuoted, .singleQuoted, .word, .closedWord, .number: return peek(2).kind == .colon
    default: return false
    }
  }

  /// `{k: v, "k": v}`
  ///
  /// grammar: dictionary
  private mutating func parseDictionary() throws(SyntaxError) -> Expression {
    let opening = advance()
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var entries: [DictionaryEntry] = []
    if !isAt(.rightBrace) {
      repeat { entries.append(try parseDictionaryEntry()) } while take(.comma)
    }
    try expectClosing(.rightBrace, for: opening)
    return Expression(.dictionary(entries), span: span(from: opening.start))
  }

  /// grammar: dictionaryEntry
  private mutating func parseDictionaryEntry() throws(SyntaxError) -> DictionaryEntry {
    let key: Expression
    if isAt(.identifier), peek(1).kind == .colon {
      let token = advance()
      key = Expression(.constant(.string(StringLiteral(text(token), style: .word))), span: span(token))
    } else {
      mode.pairsAllowed = false
      key = try parseExpression()
      mode.pairsAllowed = true
    }
    guard isAt(.colon) else { throw expected("`:` and the key's value") }
    advance()
    return DictionaryEntry(key: key, value: try parseExpression())
  }
}
