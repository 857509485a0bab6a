import WeirRuntime
import WeirSyntax

// `size -1` is parsed as a call, before the columns are known. A subtraction would group the expression differently.
extension QueryColumns {
  /// - Throws: `.syntax` where the function of a call such as `size -1` is also a column.
  package func refuseMinus(after callee: Expression, aliases: [String] = []) throws {
    guard case .name(let name) = callee.kind, name.isCalledWithMinus,
      index(of: callee) != nil || aliases.contains(where: { $0.lowercased() == name.text.lowercased() })
    else { return }
    throw ScriptError.ambiguousMinus(after: name.text, "a column", at: callee.span)
  }

  /// Checks the clauses of a query with their subqueries, which see its columns. Items also see the aliases of the
  /// keys; `having` and `order by` see those of the items too.
  func refuseMinuses(in query: SelectStatement) throws {
    let keys = query.grouping.flatMap { $0.keys.map(\.expression) + $0.sort.map(\.expression) }
    let keyNames = query.grouping.filter { $0.kind == .group }.flatMap(\.keys).flatMap { $0.aliases.map(\.text) }
    try refuseMinuses(in: query.conditions + keys)
    try refuseMinuses(in: query.items.map(\.expression), aliases: keyNames)
    try refuseMinuses(in: query.order.map(\.expression) + [query.having], aliases: results + keyNames)
  }

  func refuseMinuses(in expressions: [Expression?], aliases: [String] = []) throws {
    var words = NameCollector()
    for expression in expressions { words.visit(expression) }
    for callee in words.calledWithMinus { try refuseMinus(after: callee, aliases: aliases) }
  }
}
