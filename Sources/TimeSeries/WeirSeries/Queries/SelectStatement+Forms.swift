import WeirQueries
import WeirRuntime
import WeirSyntax

// Other ways in which dashboards write a query.
extension SelectStatement {
  /// The query in the form that binding expects.
  func inPlainForm(_ context: QueryContext) throws -> SelectStatement {
    try ParameterLiterals(context.variables).replacing(in: try NamedWindows.resolved(self)).inOneSpelling(context)
  }

  private func inOneSpelling(_ context: QueryContext) throws -> SelectStatement {
    var query = self
    // `select distinct(a), b` is `select distinct a, b`.
    if source != nil, let plain = items.first?.expression.withoutDistinct {
      query.items[0].expression = plain
      query.isDistinct = true
    }
    // TDengine 2 has `group by tbname` for the functions that look at the rows of one table in their order.
    if partition.isEmpty, window == nil, having == nil, grouping.count == 1, grouping[0].keys.count == 1,
      grouping[0].keys[0].expression.seriesName?.seriesText == SeriesSource.tableName, callsSequenceFunction
    {
      query.partition = grouping[0].keys
      query.grouping = []
    }
    // Without aggregates `having` after `partition by` is a condition on single rows.
    if let having, !partition.isEmpty, grouping.isEmpty, window == nil, range.isEmpty, !callsSequenceFunction,
      try !computedExpressions.contains(where: context.namesAggregate)
    {
      let aliases = query.aliases
      let rewriter = TreeRewriter(replace: { $0.isQuery ? $0 : $0.seriesName.flatMap { aliases[$0.seriesText] } })
      query.conditions.append(try rewriter.rewrite(having))
      query.having = nil
    }
    return query
  }

  package var callsSequenceFunction: Bool {
    items.contains { !$0.expression.calledFunctions.isDisjoint(with: SequenceFunction.names) }
  }
}

extension Expression {
  /// The expression without the `distinct(…)` that it begins with; nil for one that begins otherwise.
  var withoutDistinct: Expression? {
    switch kind {
    case .call(let function, let arguments) where function.seriesName?.seriesText == "distinct":
      arguments.count == 1 ? arguments[0].value : nil
    case .binary(let operation, let left, let right):
      left.withoutDistinct.map { Expression(.binary(operation, $0, right), span: span) }
    default: nil
    }
  }
}

extension QueryRun {
  /// The rows of a subquery for a function such as `derivative`. Windows without a timestamp among their items get
  /// `_wstart` as a column that `*` leaves out, as TDengine 2 has it.
  func timedRows(of query: SelectStatement, _ alias: String?) throws -> SeriesSource {
    let source = try derived(query, alias)
    guard source.timeColumn == nil, query.window != nil, !query.isDistinct, query.setOperations.isEmpty else {
      return source
    }
    var timed = query
    timed.items.append(SelectItem(expression: Expression(.name(Name("_wstart")), span: query.span), span: query.span))
    var rows = try derived(timed, alias)
    rows.columns[rows.columns.count - 1].isListed = false
    return rows
  }
}

extension SelectStatement {
  /// The tables and views that the query reads directly.
  var sourceNames: [QualifiedName] {
    func names(of source: TableSource) -> [QualifiedName] {
      switch source.kind {
      case .join(_, let left, let right, _, _), .product(let left, let right): names(of: left) + names(of: right)
      case .table(let expression):
        if case .select(let query) = expression.kind {
          query.sourceNames
        } else {
          expression.tableName.map { [$0] } ?? []
        }
      }
    }
    var all = (source.map(names) ?? []) + setOperations.flatMap { $0.query.sourceNames }
    if case .external(let windows, _) = window { all += windows.sourceNames }
    return all
  }
}
