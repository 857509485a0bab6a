extension Parser {
  /// The clause that begins here, if one does, whichever flavour has it; order is checked at binding.
  ///
  /// grammar: clause
  mutating func parseClause(_ query: inout SelectStatement) throws(SyntaxError) -> Bool {
    guard startsClause() else { return false }
    query.clauses.append(WrittenClause(word: current.keyword, span: span(current)))
    switch current.keyword {
    case .where: query.conditions += try parseConditions()
    case .group, .context, .cgroup, .pivot: query.grouping.append(try parseGrouping())
    case .csort: try parseStrayCsort(&query)
    case .having: query.having = try parseAfterWord()
    case .order: query.order = try parseOrder()
    case .window: query.namedWindows = try parseNamedWindows()
    case .limit, .offset, .fetch: try parseLimit(&query)
    case .slimit, .soffset: try parsePartitionLimit(&query)
    case .map: query.isMap = take(.map)
    case .partition: query.partition = try parsePartition()
    default: try parseWindowClause(&query)
    }
    return true
  }

  /// On a line of its own, a clause word in front of a `=` is a variable.
  private func startsClause() -> Bool {
    guard isClauseWord() else { return false }
    if mode.newlinesEnd, current.hasNewlineBefore, peek(1).kind == .assign { return false }
    switch current.keyword {
    case .where, .group, .context, .cgroup, .pivot, .csort, .having, .window, .order, .limit, .offset, .fetch,
      .slimit, .soffset, .map, .partition,
      .interval, .session, .stateWindow, .eventWindow, .countWindow, .externalWindow, .fill, .range, .every, .sliding,
      .extend, .zerothState, .trueFor, .surround:
      return true
    default: return false
    }
  }

  /// grammar: having
  private mutating func parseAfterWord() throws(SyntaxError) -> Expression {
    advance()
    return try parseExpression()
  }

  /// `where a, b and c`
  ///
  /// grammar: where
  mutating func parseConditions() throws(SyntaxError) -> [Expression] {
    advance()
    let conditions = try parseExpressions()
    for (before, condition) in zip(conditions, conditions.dropFirst()) {
      guard case .constant(.number) = condition.kind, case .infix(_, let function, _) = before.kind,
        case .name(let name) = function.kind, name.text == "in"
      else { continue }
      throw SyntaxError(
        "a number is not a condition", at: condition.span,
        hint: "several values are `in [1, 2]`, and a query that is an argument needs parentheses")
    }
    return conditions
  }

  /// grammar: grouping
  mutating func parseGrouping() throws(SyntaxError) -> GroupingClause {
    let word = advance()
    try expect(.by)
    let kind: GroupingKind =
      switch word.keyword {
      case .context: .context
      case .cgroup: .cumulativeGroup
      case .pivot: .pivot
      default: .group
      }
    let (keys, sets) = kind == .group ? try parseGroupingKeys() : (try parseSelectItems(), [])
    var clause = GroupingClause(kind: kind, keys: keys, span: span(from: word.start))
    clause.sets = sets
    if take(.csort) { clause.sort = try parseOrderItems() }
    clause.span = span(from: word.start)
    return clause
  }

  /// `csort` behind another clause still belongs to the last grouping.
  private mutating func parseStrayCsort(_ query: inout SelectStatement) throws(SyntaxError) {
    guard !query.grouping.isEmpty else {
      throw SyntaxError("`csort` needs a `context by` before it", at: span(current))
    }
    advance()
    query.grouping[query.grouping.count - 1].sort = try parseOrderItems()
  }

  /// grammar: order
  private mutating func parseOrder() throws(SyntaxError) -> [OrderItem] {
    advance()
    try expect(.by)
    return try parseOrderItems()
  }

  /// `a [asc | desc] [nulls first | last], …`
  ///
  /// grammar: orderItems
  mutating func parseOrderItems() throws(SyntaxError) -> [OrderItem] {
    var items: [OrderItem] = []
    repeat { items.append(try parseOrderItem()) } while takeListComma()
    return items
  }

  /// grammar: orderItem
  private mutating func parseOrderItem() throws(SyntaxError) -> OrderItem {
    let saved = mode.bareAliases
    mode.bareAliases = false
    defer { mode.bareAliases = saved }
    var item = OrderItem(expression: try parseExpression())
    if isAt(.asc) || isAt(.desc) {
      item.isDescending = advance().keyword == .desc
      item.hasDirection = true
    }
    if take(.nulls) {
      guard isAt(.first) || isAt(.last) else { throw expected("`first` or `last` after `nulls`") }
      item.nulls = advance().keyword == .first ? .first : .last
    }
    return item
  }

  /// `limit n`, `limit offset, n`, `limit n offset m`, `offset m [rows]`, `fetch first n rows only`
  ///
  /// grammar: limit
  private mutating func parseLimit(_ query: inout SelectStatement) throws(SyntaxError) {
    let before = query.limit
    switch advance().keyword {
    case .offset: query.limit = LimitClause(count: before?.count, offset: try parseOffset())
    case .fetch: query.limit = LimitClause(count: try parseFetchedCount(), offset: before?.offset)
    default:
      let limit = try parseLimitNumbers()
      query.limit = LimitClause(count: limit.count, offset: limit.offset ?? before?.offset)
    }
  }

  private mutating func parseOffset() throws(SyntaxError) -> Expression {
    let start = index
    let offset = try parsePostfix(try parsePrimary())
    // In the next line it is a variable.
    if !endsLine(current), take(.rows) || take(.row) { return offset }
    index = start
    return try parseExpression()
  }

  /// `first n rows only`, `next row only`
  private mutating func parseFetchedCount() throws(SyntaxError) -> Expression {
    let word = advance()
    let count = isAt(.row) || isAt(.rows) ? .integer(1, at: span(word)) : try parsePostfix(try parsePrimary())
    guard take(.rows) || take(.row) else { throw expected("`rows only`") }
    try expect(.only)
    return count
  }

  /// `slimit n [soffset m]`
  ///
  /// grammar: partitionLimit
  private mutating func parsePartitionLimit(_ query: inout SelectStatement) throws(SyntaxError) {
    if isAt(.soffset) {
      advance()
      let offset = try parseExpression()
      guard query.partitionLimit != nil else {
        throw SyntaxError("`soffset` needs a `slimit` before it", at: offset.span)
      }
      query.partitionLimit?.offset = offset
      return
    }
    advance()
    query.partitionLimit = try parseLimitNumbers()
  }

  private mutating func parseLimitNumbers() throws(SyntaxError) -> LimitClause {
    let first = try parseExpression()
    guard isAt(.comma), !endsItem(1), !startsKeywordArgument(1) else { return LimitClause(count: first) }
    advance()
    return LimitClause(count: try parseExpression(), offset: first)
  }
}
