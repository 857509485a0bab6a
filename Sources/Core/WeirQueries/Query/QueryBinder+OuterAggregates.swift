import WeirRuntime
import WeirSyntax

extension QueryBinder {
  /// The calls of aggregates in expressions of the query, without those of its subqueries, windows and functions.
  func aggregates(in expressions: [Expression]) -> [Expression] {
    var found: [Expression] = []
    for expression in expressions {
      expression.forEachPart { part in
        if isAggregate(part) { found.append(part) }
        return !part.hasOwnRows
      }
    }
    return found
  }

  /// Refuses an aggregate in a subquery that reads only outer columns. Standard SQL computes it over the rows of the
  /// outer query, and the subquery would get one of them at a time.
  func checkOuterAggregates(in statement: SelectStatement) throws {
    var own: SelectStatement = statement
    own.commonTables = []
    own.setOperations = []
    for call in aggregates(in: own.children) where readsOnlyOuterColumns(call) {
      try lowerer.session.refuse(
        .outerAggregate, at: call.span,
        "this aggregate reads only columns of the outer query, and gets one of its rows at a time",
        spelling: "compute it in a subquery of its own, as in `(select min(x) from t)`")
    }
  }

  private func readsOnlyOuterColumns(_ call: Expression) -> Bool {
    var readsOuter: Bool = false
    var readsOwn: Bool = false
    var callees: Set<SourceSpan> = []
    call.forEachPart { part in
      if let callee = WrittenCall(part)?.callee {
        callees.insert(callee.span)
      } else if !callees.contains(part.span) {
        // A subquery with a table may give many values.
        if case .select(let query) = part.kind, query.source != nil { readsOwn = true }
        if part.isStar || column(part) != nil { readsOwn = true } else if isOuterScalar(part) { readsOuter = true }
      }
      return true
    }
    return readsOuter && !readsOwn
  }

  /// Whether an expression names a column of a query around. The list in one row is a valid argument of an aggregate.
  private func isOuterScalar(_ expression: Expression) -> Bool {
    if let name = expression.plainName, lowerer.isVariable(name, scope) { return false }
    var around: QueryColumns? = columns.outer?.columns
    while let outer = around {
      if let index = outer.index(of: expression) { return !outer.lists.contains(index) }
      around = outer.outer?.columns
    }
    return false
  }
}
