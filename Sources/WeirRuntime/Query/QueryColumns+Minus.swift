import WeirSyntax

// `size -1` is parsed as a call, before the columns are known. A subtraction would group the expression differently.
extension QueryColumns {
  /// - Throws: `.syntax` where the function of a call such as `size -1` is also a column.
  func refuseMinus(after callee: Expression, aliases: [String] = []) throws {
    guard case .name(let name) = callee.kind, name.isCalledWithMinus,
      index(of: callee) != nil || aliases.contains(name.text)
    else { return }
    throw ScriptError(
      .syntax, "`\(name.text)` is a column and a function, so the minus behind it has two meanings", at: callee.span,
      hint: "write `\(name.text) - x` to subtract, or `\(name.text)(-x)` to call")
  }

  /// Checks the clauses of a query with their subqueries, which see its columns. `having` and `order by` also see the
  /// aliases of its items.
  func refuseMinuses(in query: SelectStatement) throws {
    let keys = query.grouping.flatMap { $0.keys.map(\.expression) + $0.sort.map(\.expression) }
    try refuseMinuses(in: query.items.map(\.expression) + query.conditions + keys, aliases: [])
    try refuseMinuses(in: query.order.map(\.expression) + [query.having], aliases: results)
  }

  private func refuseMinuses(in expressions: [Expression?], aliases: [String]) throws {
    var words = NameCollector()
    for expression in expressions { words.visit(expression) }
    for callee in words.calledWithMinus { try refuseMinus(after: callee, aliases: aliases) }
  }
}
