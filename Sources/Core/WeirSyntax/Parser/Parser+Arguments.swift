extension Parser {
  /// The arguments of a call or partial application, brackets included.
  ///
  /// grammar: arguments
  mutating func parseArguments(closing: TokenKind) throws(SyntaxError) -> [Argument] {
    let isAggregate = mode.isQuery && index > 0 && isNext(.all) && Self.isStandardAggregate(text(tokens[index - 1]))
    let opening = advance()
    let saved = mode
    enterBracket()
    mode.isArgument = true
    mode.joinsTables = false
    defer { mode = saved }
    var arguments: [Argument] = []
    if take(closing) { return arguments }
    if isAggregate, isAllQuantifier() { advance() }
    while true {
      arguments.append(isAt(.comma) || isAt(closing) ? Argument(value: nil) : try parseArgument())
      if take(.comma) { continue }
      try expectClosing(closing, for: opening)
      return settleKeywords(arguments)
    }
  }

  /// The aggregates whose argument may begin with the `all` of standard SQL.
  private static func isStandardAggregate(_ name: String) -> Bool {
    ["count", "sum", "avg", "min", "max"].contains(name.lowercased())
  }

  /// Whether `distinct` stands before an operand that begins with a sign or a name: `count(distinct - a)`.
  private func startsDistinctOperand() -> Bool {
    guard mode.isQuery, isAt(.distinct), !options.legacy.readsDistinctAsName, peek(1).hasBlankBefore else {
      return false
    }
    return [.add, .subtract].contains(peek(1).kind) || isName(peek(1)) && startsOperand(1)
  }

  /// grammar: distinctOperand
  @_optimize(size)
  private mutating func parseDistinctOperand() throws(SyntaxError) -> Expression {
    let word = advance()
    var name = Name(text(word))
    // Beside a column or variable of this name, the sign may be an operator.
    name.isCalledWithMinus = current.kind == .add || current.kind == .subtract
    let function = Expression(.name(name), span: span(word))
    return Expression(.prefix(function: function, try parseNested(.or)), span: span(from: word.start))
  }

  /// grammar: argument
  private mutating func parseArgument() throws(SyntaxError) -> Argument {
    if isAt(.multiply), mode.isQuery, peek(1).kind == .rightParenthesis {
      let token = advance()
      return Argument(value: Expression(.star, span: span(token)))
    }
    if startsKeywordArgument(0), !mode.equalsCompares || isReserved(current) || isClauseWord() {
      return try parseKeywordArgument()
    }
    var argument = mode.equalsCompares ? try parseQueryArgument() : Argument(value: try parseExpression())
    if isAt(.as) {
      advance()
      argument.aliases = try parseAliases().aliases
    } else if isName(current), let alias = identifierHere(), peek(1).kind == .comma || peek(1).kind == .rightParenthesis
    {
      // `table(f(x) y)`, as in a query.
      advance()
      argument.aliases = [alias]
    }
    return argument
  }

  func startsKeywordArgument(_ distance: Int) -> Bool {
    peek(distance).kind == .identifier && peek(distance + 1).kind == .assign
  }

  /// The comma that goes on a list of a clause. In `f(select a from t order by a, n=2)` the comma is the call's; behind
  /// `where` it joins conditions.
  mutating func takeListComma() -> Bool { mode.isArgument && startsKeywordArgument(1) ? false : take(.comma) }

  private mutating func parseKeywordArgument() throws(SyntaxError) -> Argument {
    let name = advance()
    advance()
    return Argument(keyword: Identifier(text(name), span: span(name)), value: try parseExpression())
  }

  /// Inside a query `a = 1` as an argument is read as a comparison, and is a keyword when nothing else is around it.
  private mutating func parseQueryArgument() throws(SyntaxError) -> Argument {
    let isCandidate = isName(current) && peek(1).kind == .assign
    let name = current
    if startsDistinctOperand() { return Argument(value: try parseDistinctOperand()) }
    let value = try parseSetOperations(behind: try parseExpression())
    guard isCandidate, case .binary(.equal, _, let right) = value.kind, right.span.start > peekStart(after: name) else {
      return Argument(value: value)
    }
    return Argument(keyword: Identifier(text(name), span: span(name)), value: right)
  }

  private func peekStart(after token: Token) -> UInt32 { token.end }

  /// Inside a query, a "keyword" in front of an argument by position was a comparison: `iif(a = 1, 2, 3)`.
  private func settleKeywords(_ arguments: [Argument]) -> [Argument] {
    guard mode.equalsCompares, let last = arguments.lastIndex(where: { $0.keyword == nil }) else { return arguments }
    var result = arguments
    for index in 0..<last { result[index] = comparison(from: arguments[index]) }
    return result
  }

  private func comparison(from argument: Argument) -> Argument {
    guard let name = argument.keyword, let value = argument.value else { return argument }
    let left = Expression(.name(Name(name.text)), span: name.span)
    let whole = Expression(.binary(.equal, left, value), span: name.span.through(value.span))
    return Argument(value: whole, aliases: argument.aliases)
  }
}
