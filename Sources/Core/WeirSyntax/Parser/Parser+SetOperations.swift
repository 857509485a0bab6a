// `union`, `except` and `intersect` between queries.
extension Parser {
  /// Whether one of these words stands `distance` ahead, and a query behind it; elsewhere they are names.
  func isSetOperation(_ distance: Int = 0) -> Bool {
    guard SetOperation.Kind(peek(distance).keyword) != nil else { return false }
    var next = distance + 1
    if [.all, .distinct].contains(peek(next).keyword) { next += 1 }
    while peek(next).kind == .leftParenthesis { next += 1 }
    return [.select, .exec, .with].contains(peek(next).keyword)
  }

  /// `(select …) union (select …)` where no query around could go on with the word.
  mutating func parseSetOperations(behind operand: Expression) throws(SyntaxError) -> Expression {
    guard case .select(let query) = operand.kind, !endsLine(current), isSetOperation() else { return operand }
    try enter()
    defer { nesting -= 1 }
    let saved = mode
    enterQuery()
    defer { mode = saved }
    let mark = beginSQL()
    let whole = try parseSetOperations(after: query, from: operand.span.start)
    let expression = Expression(.select(whole), span: whole.span)
    endSQL(mark, .expression(expression))
    return expression
  }

  /// The other queries behind the first one. `order by` and `limit` at the end sort and cut the rows of all.
  ///
  /// grammar: setOperation
  mutating func parseSetOperations(
    after first: SelectStatement, from start: UInt32
  ) throws(SyntaxError) -> SelectStatement {
    var members = first
    var whole = SelectStatement()
    while let kind = SetOperation.Kind(current.keyword) {
      advance()
      let isAll = take(.all)
      if !isAll { _ = take(.distinct) }
      let isOpen = !isAt(.leftParenthesis)
      var member = try parseSelect()
      if !isSetOperation() {
        if isOpen {
          member.giveOrder(to: &whole)
        } else {
          while [.order, .limit, .offset, .fetch].contains(current.keyword), try parseClause(&whole) {}
        }
      }
      members.add(SetOperation(kind, isAll: isAll, query: member), behind: first.setOperations.count)
      guard isAt(.union) || isSetOperation() else { break }
    }
    members.span = span(from: start)
    guard !whole.order.isEmpty || whole.limit != nil else { return members }
    whole.span = members.span
    (whole.isExec, members.isExec) = (members.isExec, false)
    whole.items = [SelectItem(expression: Expression(.star))]
    whole.source = TableSource(.table(Expression(.select(members), span: members.span)), span: members.span)
    return whole
  }
}

extension SetOperation.Kind {
  fileprivate init?(_ keyword: Keyword) { self.init(rawValue: keyword.rawValue) }
}

extension SelectStatement {
  /// The set operation, if the parser has made this query for the `order by` and `limit` at its end. Its `*` then has
  /// no source location.
  package var sortedMembers: SelectStatement? {
    guard items.count == 1, items[0].span == .none, span != .none, case .star = items[0].expression.kind,
      case .table(let table)? = source?.kind, table.span.end <= span.end, table.span.start >= span.start,
      case .select(let members) = table.kind, !members.setOperations.isEmpty
    else { return nil }
    return members
  }

  /// Moves `order by` and `limit` to a query around, unless they belong to something else here.
  fileprivate mutating func giveOrder(to whole: inout SelectStatement) {
    guard !grouping.contains(where: { $0.kind == .context }) else { return }
    (whole.order, whole.limit) = (order, limit)
    (order, limit) = ([], nil)
  }

  /// `intersect` binds tighter than the others: it belongs to the query before it.
  /// - Parameter count: of the operations in the parentheses of the first query.
  fileprivate mutating func add(_ operation: SetOperation, behind count: Int) {
    if operation.kind == .intersect, setOperations.count > count, let last = setOperations.indices.last,
      setOperations[last].kind != .intersect
    {
      setOperations[last].query.setOperations.append(operation)
    } else {
      setOperations.append(operation)
    }
  }
}
