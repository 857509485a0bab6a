extension Parser {
  /// A block in braces, or one statement.
  ///
  /// grammar: body
  private mutating func parseBody() throws(SyntaxError) -> [Statement] {
    if isAt(.leftBrace) { return try parseBlock() }
    // A `:` alone is an expression, and no body.
    if isAt(.colon) { throw expected("`{` or a statement") }
    let saved = mode
    mode = .script
    defer { mode = saved }
    while isAt(.semicolon), peek(1).keyword != .else { return [] }
    return [try parseStatement()]
  }

  /// `(e)` after `if`, `while` and `timer`.
  private mutating func parseParenthesized(_ word: String) throws(SyntaxError) -> Expression {
    guard isAt(.leftParenthesis) else { throw expected("`(` after `\(word)`") }
    let opening = advance()
    let saved = mode
    mode = .script
    mode.newlinesEnd = false
    defer { mode = saved }
    let value = try parseExpression()
    try expectClosing(.rightParenthesis, for: opening)
    return value
  }

  /// `if (c) s else if (c) s else s`
  ///
  /// grammar: if
  mutating func parseIf() throws(SyntaxError) -> Statement.Kind {
    var branches: [ConditionalBranch] = []
    repeat {
      advance()
      let condition = try parseParenthesized("if")
      branches.append(ConditionalBranch(condition: condition, body: try parseBody()))
      guard takeElse() else { return .ifElse(branches, otherwise: nil) }
    } while isAt(.if)
    return .ifElse(branches, otherwise: try parseBody())
  }

  /// `else` may stand on a later line, also behind a `;`.
  private mutating func takeElse() -> Bool {
    if isAt(.else) {
      advance()
      return true
    }
    guard isAt(.semicolon), isNext(.else) else { return false }
    advance()
    advance()
    return true
  }

  /// `for (i in X) s`
  ///
  /// grammar: for
  mutating func parseFor() throws(SyntaxError) -> Statement.Kind {
    advance()
    guard isAt(.leftParenthesis) else { throw expected("`(` after `for`") }
    let opening = advance()
    let saved = mode
    mode = .script
    mode.newlinesEnd = false
    let names: [Identifier]
    let values: Expression
    do {
      defer { mode = saved }
      names = try parseIdentifiers("a variable's name")
      guard take(.in) else {
        throw expected("`in` after the variable", hint: "`for (i in 0:n) { … }` counts from 0 to n - 1")
      }
      values = try parseExpression()
      try expectClosing(.rightParenthesis, for: opening)
    }
    for name in names { self.names.defineVariable(name.text) }
    return .forIn(names: names, values, body: try parseBody())
  }

  /// `do { … } while (c)`
  ///
  /// grammar: do
  mutating func parseDo() throws(SyntaxError) -> Statement.Kind {
    advance()
    guard isAt(.leftBrace) else { throw expected("`{` after `do`") }
    let body = try parseBlock()
    try expect(.while, "and a condition after the block of `do`")
    return .doWhile(body: body, try parseParenthesized("while"))
  }

  mutating func refuseWhile() throws(SyntaxError) -> Statement.Kind {
    guard startsOperand(1) else { return .expression(try parseExpression()) }
    throw SyntaxError(
      "no statement begins with `while`", at: span(current), hint: "write `do { … } while (condition)`")
  }

  /// `return`, `return a, b`, `return avg(x) as mean`
  ///
  /// grammar: return
  mutating func parseReturn() throws(SyntaxError) -> Statement.Kind {
    advance()
    guard !isAtStatementEnd else { return .returnValues([]) }
    var values = [try parseReturnedValue()]
    while isAt(.comma), !endsLine(current) {
      advance()
      values.append(try parseReturnedValue())
    }
    return .returnValues(values)
  }

  /// An expression. A name behind it, as in a query, is read and has no effect.
  private mutating func parseReturnedValue() throws(SyntaxError) -> Expression {
    let value = try parseExpression()
    if isAt(.as), !endsLine(current) {
      advance()
      _ = try parseAliases()
    }
    return value
  }

  /// `try { … } catch (ex) { … }`
  ///
  /// grammar: try
  mutating func parseTry() throws(SyntaxError) -> Statement.Kind {
    advance()
    let body = try parseBlock()
    while isAt(.semicolon), isNext(.catch) { advance() }
    try expect(.catch, "after the block of `try`")
    try expect(.leftParenthesis)
    let exception = try parseIdentifier("a name for the exception")
    try expect(.rightParenthesis)
    names.defineVariable(exception.text)
    return .tryCatch(body: body, exception: exception, handler: try parseBody())
  }

  /// grammar: throw
  mutating func parseThrow() throws(SyntaxError) -> Statement.Kind {
    advance()
    return .throwValue(try parseExpression())
  }

  /// `assert e`, `assert "label", e`
  ///
  /// grammar: assert
  mutating func parseAssert() throws(SyntaxError) -> Statement.Kind {
    advance()
    let first = try parseExpression()
    guard isAt(.comma), !endsLine(current) else { return .assertion(label: nil, first) }
    advance()
    return .assertion(label: first, try parseExpression())
  }

  func startsTimer() -> Bool {
    let next = peek(1)
    return next.kind == .leftBrace || next.kind == .leftParenthesis || startsOperand(1) || isReserved(next)
      || (next.kind == .identifier && !endsLine(next) && !isOperatorWord(1))
  }

  /// `timer s`, `timer(n) s`, `timer {…}`; `timer (e)` with nothing behind times the expression.
  ///
  /// grammar: timer
  mutating func parseTimer() throws(SyntaxError) -> Statement.Kind {
    advance()
    guard isAt(.leftParenthesis) else { return .timer(count: nil, body: try parseBody()) }
    let start = index
    let count = try parseParenthesized("timer")
    let next = current
    let hasBody = next.kind == .leftBrace || (next.kind == .identifier && !isOperatorWord()) || startsOperand(0)
    if hasBody, !endsLine(next) || next.kind == .leftBrace { return .timer(count: count, body: try parseBody()) }
    index = start
    return .timer(count: nil, body: try parseBody())
  }

  /// grammar: transaction
  mutating func parseTransaction() throws(SyntaxError) -> Statement.Kind {
    advance()
    let (statements, isCommitted) = try parseTransactionBlock()
    return .transaction(statements, isCommitted: isCommitted)
  }

  /// `{ … }`, at whose end `commit` or `rollback` may stand.
  ///
  /// grammar: transactionBlock
  private mutating func parseTransactionBlock() throws(SyntaxError) -> ([Statement], isCommitted: Bool) {
    let brace = index
    let opening = try expect(.leftBrace)
    let saved = mode
    mode = .script
    defer { mode = saved }
    var statements: [Statement] = []
    while true {
      while take(.semicolon) {}
      if endsWithoutBrace(brace) || take(.rightBrace) { return (statements, true) }
      if isAt(.endOfText) { try expectClosing(.rightBrace, for: opening) }
      if isTransactionEnd() {
        let isCommitted = advance().keyword == .commit
        while take(.semicolon) {}
        try expectClosing(.rightBrace, for: opening)
        return (statements, isCommitted)
      }
      try readStatement(into: &statements)
    }
  }

  private func isTransactionEnd() -> Bool {
    guard isAt(.commit) || isAt(.rollback) else { return false }
    return endsLine(peek(1)) || peek(1).kind == .rightBrace
  }

  func startsShare() -> Bool {
    guard startsOperand(1) else { return false }
    return peek(1).kind != .leftParenthesis || peek(1).hasBlankBefore
  }

  /// `share t as n`
  ///
  /// grammar: share
  mutating func parseShare() throws(SyntaxError) -> Statement.Kind {
    let word = advance()
    let value = try parseExpression()
    // `share (t, "n")` is a call with a blank in it.
    if case .tuple(let arguments) = value.kind, arguments.count > 1, !isAt(.as) {
      let function = Expression(.name(Name(text(word))), span: span(word))
      let call = Expression.Kind.call(function, arguments.map { Argument(value: $0) })
      return .expression(Expression(call, span: function.span.through(value.span)))
    }
    guard take(.as) else { return .share(ShareStatement(value: value, name: nil)) }
    let name = try parseIdentifier("the shared name")
    let columns = take(.on) ? try parseExpression() : nil
    return .share(ShareStatement(value: value, name: name, columns: columns))
  }

  /// ``undef x, y``, `undef all`, `undef all, VAR`, ``undef(`x, VAR)``, `undef(all)`
  ///
  /// grammar: undef
  mutating func parseUndef() throws(SyntaxError) -> Statement.Kind {
    advance()
    if isAt(.leftParenthesis) {
      return .undef(UndefStatement(arguments: try parseArguments(closing: .rightParenthesis)))
    }
    guard isAt(.all), endsLine(peek(1)) || peek(1).kind == .comma && isName(peek(2)) && endsLine(peek(3)) else {
      return .undef(.names(try parseIdentifiers("a variable's name")))
    }
    return .undef(UndefStatement(arguments: try parseExpressions().map { Argument(value: $0) }))
  }
}
