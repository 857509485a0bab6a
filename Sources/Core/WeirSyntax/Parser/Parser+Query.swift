extension Parser {
  /// A query as an expression.
  mutating func parseQueryExpression() throws(SyntaxError) -> Expression {
    let start = current.start
    let query = try parseQuery()
    return Expression(.select(query), span: span(from: start))
  }

  /// `[with …] select … [union [all] select …]…`
  ///
  /// grammar: query
  mutating func parseQuery() throws(SyntaxError) -> SelectStatement {
    try enter()
    defer { nesting -= 1 }
    let start = current.start
    let saved = mode
    enterQuery()
    defer { mode = saved }
    let mark = beginSQL()
    let tables = isAt(.with) ? try parseCommonTables() : []
    var query = try parseSelect()
    query.commonTables = tables
    if isAt(.union) || isSetOperation() { query = try parseSetOperations(after: query, from: start) }
    query.span = span(from: start)
    endSQL(mark, .expression(Expression(.select(query), span: query.span)))
    return query
  }

  /// Sets the mode for the clauses of a query.
  mutating func enterQuery() {
    mode.isQuery = true
    mode.joinsTables = true
    mode.equalsCompares = true
    mode.bareAliases = false
    mode.isCase = false
  }

  func startsCommonTables() -> Bool {
    guard isName(peek(1)) else { return false }
    return peek(2).keyword == .as || peek(2).kind == .leftParenthesis
  }

  /// `with n [(columns)] as (select …), …`
  ///
  /// grammar: commonTables
  private mutating func parseCommonTables() throws(SyntaxError) -> [CommonTable] {
    advance()
    var tables: [CommonTable] = []
    repeat {
      let name = try parseIdentifier("a table's name")
      let columns = isAt(.leftParenthesis) ? try parseIdentifierList("a column's name") : []
      try expect(.as, "and a query")
      tables.append(CommonTable(name: name, columns: columns, query: try parseSubquery()))
    } while take(.comma)
    return tables
  }

  /// One `select` or `exec` with its clauses, or a query in parentheses.
  ///
  /// grammar: select
  mutating func parseSelect() throws(SyntaxError) -> SelectStatement {
    if isAt(.leftParenthesis) { return try parseSubquery() }
    guard isAt(.select) || isAt(.exec) else { throw expected("`select`") }
    let start = current.start
    var query = SelectStatement()
    query.isExec = advance().keyword == .exec
    try parseSelectHead(&query)
    let isArgument = mode.isArgument
    // Among the items `a = 1` is a comparison.
    mode.isArgument = false
    let firstItem = index
    query.items = try parseSelectItems()
    markQualifiedItems(&query.items)
    mode.isArgument = isArgument
    if take(.from) {
      query.source = try parseTableSource()
    } else if let error = misspeltFrom(behind: firstItem) {
      throw error
    } else {
      noteOpenEnd(.source(query.items))
    }
    while try parseClause(&query) {}
    query.span = span(from: start)
    return query
  }

  /// What stands before the items: hints, `distinct`, `top`.
  ///
  /// grammar: selectHead
  private mutating func parseSelectHead(_ query: inout SelectStatement) throws(SyntaxError) {
    while isHint() { query.hints.append(contentsOf: parseHint()) }
    if !query.isExec, isAllQuantifier() { advance() }
    if isAt(.distinct), !isNextCall() {
      advance()
      query.isDistinct = true
    }
    if isAt(.tags), isName(peek(1)), !isClauseWord(1), !isOperatorWord(1), peek(1).keyword != .as {
      advance()
      query.readsTags = true
    }
    if isTop() { query.top = try parseTop() }
    if isAt(.distinct), !isNextCall(), !query.isDistinct {
      advance()
      query.isDistinct = true
    }
  }

  /// Whether `all` is the opposite of `distinct` here. `all(x)` and `all` alone are a function and a column, and so is
  /// `all - x` unless it is written in capitals.
  func isAllQuantifier() -> Bool {
    guard isAt(.all), !options.legacy.readsAllAsName, !endsItem(1) else { return false }
    switch peek(1).kind {
    case .leftParenthesis, .leftBracket, .leftBrace: return false
    case .multiply: return endsItem(2)
    case .add, .subtract: return text(current) == "ALL"
    default: return startsOperand(1)
    }
  }

  /// `distinct(x)` and `distinct` alone are a function and a column.
  private func isNextCall() -> Bool {
    let next = peek(1)
    return next.kind == .comma || isClauseWord(1) || (next.kind == .leftParenthesis && isAdjacent(next))
  }

  /// `[HINT_KEEPORDER]`, `[128]` behind `select`.
  private func isHint() -> Bool {
    guard isAt(.leftBracket) else { return false }
    if peek(1).kind == .identifier, text(peek(1)).hasPrefix("HINT_") { return true }
    guard peek(1).kind == .number, peek(2).kind == .rightBracket else { return false }
    return startsOperand(3) || peek(3).kind == .multiply
  }

  private mutating func parseHint() -> [String] {
    advance()
    var words: [String] = []
    while !isAt(.rightBracket), !isAt(.endOfText) {
      let token = advance()
      if token.kind != .comma { words.append(text(token)) }
    }
    _ = take(.rightBracket)
    return words
  }

  private func isTop() -> Bool {
    guard isAt(.top) else { return false }
    switch peek(1).kind {
    case .number, .macro: return true
    case .leftParenthesis: return false
    case .identifier: return !isClauseWord(1) && isName(peek(1)) && peek(2).kind != .comma && !isClauseWord(2)
    default: return false
    }
  }

  /// `top n`, `top a:b`
  ///
  /// grammar: top
  private mutating func parseTop() throws(SyntaxError) -> TopClause {
    advance()
    let start = current.start
    let first = try parseTopCount()
    guard take(.colon) else { return TopClause(count: first) }
    let second = try parseTopCount()
    return TopClause(count: Expression(.pair(first, second), span: span(from: start)))
  }

  /// A single constant or name: what follows is the first item.
  private mutating func parseTopCount() throws(SyntaxError) -> Expression {
    let start = current.start
    if startsConstant() { return Expression(.constant(try parseConstant()), span: span(from: start)) }
    return try parsePrimary()
  }
}
