extension Parser {
  /// What stands behind `from`.
  ///
  /// grammar: tableSource
  mutating func parseTableSource() throws(SyntaxError) -> TableSource {
    var source = try parseJoinedSource()
    var length: Int = 0
    while isAt(.comma), startsSourceBehindComma(), !mode.isArgument || hasClauseBehindComma() {
      length += 1
      try checkChain(length)
      advance()
      let right = try parseJoinedSource()
      source = TableSource(.product(source, right), span: source.span.through(right.span))
    }
    return source
  }

  /// In a bracket without parentheses of its own, `[select * from t, 5]`, the comma is the bracket's. At the end of the
  /// text another table is still to come.
  private func startsSourceBehindComma() -> Bool {
    if startsKeywordArgument(1) { return false }
    let next = peek(1)
    return isName(next) || next.kind == .leftParenthesis || next.kind == .doubleColon || next.kind == .closedWord
      || next.kind == .endOfText
  }

  /// In `f(select * from t, u)` the comma is the call's, in `f(select * from t, u where t.id = u.id)` the query's.
  private func hasClauseBehindComma() -> Bool {
    var (distance, depth) = (1, 0)
    while depth >= 0, peek(distance).kind != .endOfText {
      switch peek(distance).kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      default:
        guard depth == 0 else { break }
        if [.select, .exec].contains(peek(distance).keyword) { return false }
        let isArgument = [.comma, .rightParenthesis].contains(peek(distance + 1).kind)
        if isClauseWord(distance), !isArgument { return true }
      }
      distance += 1
    }
    return false
  }

  private mutating func parseJoinedSource() throws(SyntaxError) -> TableSource {
    var source = try parseSingleSource()
    var length = 0
    while true {
      let isNatural = isAt(.natural) && isClauseWord() && take(.natural)
      if let error = foreignJoin() { throw error }
      guard let kind = takeJoin() else { return source }
      length += 1
      try checkChain(length)
      source = try parseJoin(kind, isNatural: isNatural, after: source)
    }
  }

  /// grammar: singleSource
  private mutating func parseSingleSource() throws(SyntaxError) -> TableSource {
    if isJoinInParentheses(0) { return try parseJoinInParentheses() }
    let start = current.start
    let table = if let inline = try parseInlineTable() { inline } else { try parseTableReference() }
    let alias = try parseSourceAlias()
    var names: [Identifier] = []
    if alias != nil, case .select = table.kind, !endsLine(current), isAt(.leftParenthesis) {
      names = try parseColumnNames()
    }
    var source = TableSource(.table(table), alias: alias, span: span(from: start))
    source.columnNames = names
    return source
  }

  /// Whether the parentheses `distance` ahead enclose a join, and no query.
  private func isJoinInParentheses(_ distance: Int) -> Bool {
    var first = distance
    while peek(first).kind == .leftParenthesis { first += 1 }
    guard first > distance, mode.joinsTables else { return false }
    // `open` counts the opening parentheses that are not closed yet, `depth` those that came after them.
    var (open, depth) = (first - distance, 0)
    var isQuery = false
    for next in first..<tokens.count - index {
      switch peek(next).kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace:
        if depth > 0 { depth -= 1 } else { (open, isQuery) = (open - 1, false) }
        if open == 0 { return false }
      case .identifier where depth == 0:
        isQuery = isQuery || isNext(.select, next) || isNext(.exec, next)
        if isQuery, open == 1 { return false }
        let isJoin = isNext(.join, next) || isNext(.semijoin, next)
        if isJoin, !isQuery, peek(next - 1).kind != .dot, next > first { return true }
      default: break
      }
    }
    return false
  }

  /// grammar: joinInParentheses
  private mutating func parseJoinInParentheses() throws(SyntaxError) -> TableSource {
    try enter()
    defer { nesting -= 1 }
    let opening = advance()
    let saved = mode
    enterBracket()
    var source = try parseTableSource()
    mode = saved
    try expectClosing(.rightParenthesis, for: opening)
    source.alias = try parseSourceAlias() ?? source.alias
    source.span = span(from: opening.start)
    return source
  }

  /// grammar: columnNames
  private mutating func parseColumnNames() throws(SyntaxError) -> [Identifier] {
    let opening = advance()
    var names: [Identifier] = []
    repeat { names.append(try parseIdentifier("a column")) } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
    return names
  }

  /// A name, a call, a query in parentheses: what gives a table, without operators.
  ///
  /// grammar: tableReference
  mutating func parseTableReference() throws(SyntaxError) -> Expression {
    try enter()
    defer { nesting -= 1 }
    let saved = mode
    defer { mode = saved }
    mode.isTable = true
    if !mode.isStored { mode.reading = nil }
    let first = index
    let isQuoted = isAt(.closedWord) || isAt(.doubleQuoted) || isAt(.word)
    let table = try isQuoted ? parseQuotedTable() : parsePostfix(try parsePrimary())
    try requireSQL(namesSeriesTable(from: first))
    return table
  }

  /// A single quoted word, so that constants in a row do not swallow what follows it.
  private mutating func parseQuotedTable() throws(SyntaxError) -> Expression {
    let start = current.start
    let constant = try parseConstant()
    return try parsePostfix(Expression(.constant(constant), span: span(from: start)))
  }

  mutating func parseSourceAlias() throws(SyntaxError) -> Identifier? {
    if isAt(.as) {
      advance()
      return try parseIdentifier("an alias")
    }
    guard !endsLine(current), !isClauseWord(), !isOperatorWord(), isName(current) || isAt(.closedWord) else {
      return nil
    }
    if mode.isMetacode, isAt(.greater) { return nil }
    if text(current).lowercased() == "minus", isNext(.select) {
      throw SyntaxError("`minus` is not supported", at: span(current), hint: "write `except`")
    }
    return try parseIdentifier("an alias")
  }

  private mutating func takeJoin() -> JoinKind? {
    if take(.join) || take(.inner, .join) { return .inner }
    if take(.left, .semi, .join) || take(.left, .semijoin) { return .leftSemi }
    if take(.left, .join) || take(.left, .outer, .join) { return .left }
    if take(.right, .join) || take(.right, .outer, .join) { return .right }
    if take(.full, .join) || take(.full, .outer, .join) { return .full }
    if take(.cross, .join) { return .cross }
    return takeTimeJoin()
  }

  /// The joins of time-series tables.
  private mutating func takeTimeJoin() -> JoinKind? {
    if take(.left, .anti, .join) { return .leftAnti }
    if take(.right, .semi, .join) { return .rightSemi }
    if take(.right, .anti, .join) { return .rightAnti }
    if take(.left, .asof, .join) { return .leftAsof }
    if take(.right, .asof, .join) { return .rightAsof }
    if take(.left, .window, .join) { return .leftWindow }
    if take(.right, .window, .join) { return .rightWindow }
    return nil
  }

  /// grammar: join
  private mutating func parseJoin(
    _ kind: JoinKind, isNatural: Bool, after left: TableSource
  ) throws(SyntaxError) -> TableSource {
    let right = try parseSingleSource()
    var condition: Expression?
    var columns: [Identifier] = []
    if !isNatural, take(.on) {
      condition = try parseExpression()
    } else if !isNatural, isAt(.using), peek(1).kind == .leftParenthesis {
      advance()
      columns = try parseIdentifierList("a column's name")
    }
    let reach = try parseJoinReach()
    var source = TableSource(
      .join(kind, left, right, on: condition, using: columns), span: span(from: left.span.start))
    (source.isNatural, source.reach) = (isNatural, reach)
    return source
  }

  /// `window_offset(-1s, 1s)`, `jlimit 5`
  ///
  /// grammar: joinReach
  private mutating func parseJoinReach() throws(SyntaxError) -> JoinReach {
    var reach = JoinReach()
    while true {
      if isAt(.windowOffset) {
        reach.offsets = try parseClauseArguments(2...2)
      } else if take(.jlimit) {
        reach.limit = try parseOperand()
      } else {
        return reach
      }
    }
  }
}
