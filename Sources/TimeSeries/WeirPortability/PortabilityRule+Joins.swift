import WeirQueries
import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on joins.
// Source: TDengine 3.4, docs/en/05-tdengine-sql/04-data-query/05-join.md.
extension PortabilityRule {
  static let joins: [PortabilityRule] = [
    Self(
      "join-form", "time-series tables are joined with each other, and without `natural`, `using` or `cross`",
      .join { join, _ in
        if case .join(_, _, _, _, let names) = join.source.kind, !names.isEmpty { return true }
        // See `QueryContext.ordinaryTable`.
        let hasOrdinary = join.sides.contains { $0.expression?.seriesName.map(\.isOrdinaryTable) == true }
        return hasOrdinary || join.source.isNatural || join.kind == .cross
      }),
    Self(
      "join-key", "a join compares the first timestamps of both sides with `=`, beside other conditions only by `and`",
      .join { join, query in
        guard !join.kind.isByNearness, query.joins.count == 1 else { return false }
        let conditions = [join.on].compactMap(\.self) + (join.kind == .inner ? query.select.conditions : [])
        return !conditions.flatMap(\.conjuncts).contains { query.comparison(ofKeys: $0) == .equal }
      }),
    Self(
      "join-nesting", "only an inner join has a side that is a join, or a subquery with one",
      .join { join, _ in join.kind != .inner && join.sides.contains(where: \.hasJoin) }),
    Self(
      "join-order", "a subquery with `union`, `partition by` or `order by` is ordered by time before it is joined",
      .join { join, _ in join.subqueries.contains(where: \.isOutOfTimeOrder) }),
    Self(
      "near-join-source", "an `asof` or `window` join reads tables, not subqueries",
      .join { join, _ in join.kind.isByNearness && !join.subqueries.isEmpty }),
    Self(
      "near-join-condition",
      "`on` of an `asof` or `window` join equates columns of both sides; `asof` also compares their timestamps once",
      .join { join, query in
        guard join.kind.isByNearness, let conditions = join.on?.conjuncts else { return false }
        let others = conditions.filter { !query.equatesColumns($0) }
        guard !join.kind.isByWindow, others.count == 1 else { return !others.isEmpty }
        return [nil, .notEqual].contains(query.comparison(ofKeys: others[0]))
      }),
    Self(
      "window-join-clause", "a `window` join goes with no `group by`, `partition by`, window or `interp`",
      .join { join, query in
        join.kind.isByWindow && (!query.keys.isEmpty || query.select.window != nil || query.select.calls("interp"))
      }),
    Self(
      "jlimit", "`jlimit` belongs to `asof` and `window` joins, and is at most 1,024",
      .join { join, _ in
        join.source.reach.limit.map { !join.kind.isByNearness || $0.wholeNumber ?? 0 > 1024 } ?? false
      }),
    Self(
      "window-offset", "`window_offset` belongs to `window` joins of one precision, and has no finer unit",
      .join { join, _ in
        let offsets = join.source.reach.offsets
        guard join.kind.isByWindow else { return !offsets.isEmpty }
        guard let precision = join.precisions.first else { return false }
        let finer = precision == .milliseconds ? ["b", "u"] : precision == .microseconds ? ["b"] : []
        return join.precisions.contains { $0 != precision }
          || offsets.flatMap(\.sqlParts).contains { finer.contains($0.duration?.unit.lowercased() ?? "") }
      }),
  ]
}

extension Identifier {
  fileprivate var isOrdinaryTable: Bool { !isQuoted && text.contains(" ") }
}

extension TableSource {
  fileprivate var hasJoin: Bool { expression.map { $0.subquery?.hasJoin == true } ?? true }
}

extension SelectStatement {
  fileprivate var hasJoin: Bool { source?.hasJoin == true || setOperations.contains(where: \.query.hasJoin) }
}

extension CheckedQuery {
  /// Whether its rows are known not to be in the order of time.
  fileprivate var isOutOfTimeOrder: Bool {
    guard select.setOperations.isEmpty else { return true }
    guard let first = select.order.first else { return !select.partition.isEmpty && table != nil }
    return table != nil && column(first.expression)?.mayBeKey == false
  }

  /// The operator of a condition that may compare the keys of two tables, perhaps truncated.
  fileprivate func comparison(ofKeys condition: Expression) -> BinaryOperator? {
    guard case .binary(let operation, let left, let right) = condition.kind, operation.level == .comparison else {
      return nil
    }
    let sides = [left, right].map { $0.call?.name == "timetruncate" ? $0.sqlOperands.first ?? $0 : $0 }
    return areOfTwoTables(sides) && sides.allSatisfy { column($0)?.mayBeKey != false } ? operation : nil
  }

  /// Whether a condition may be an equality of two columns that are no keys.
  fileprivate func equatesColumns(_ condition: Expression) -> Bool {
    guard case .binary(.equal, let left, let right) = condition.kind else { return false }
    if case .lambda = left.kind { return true }  // A member of a JSON tag.
    if case .lambda = right.kind { return true }
    return areOfTwoTables([left, right]) && [left, right].allSatisfy { column($0)?.mayBeKey != true }
  }

  private func areOfTwoTables(_ sides: [Expression]) -> Bool {
    let references = sides.compactMap(\.columnReference)
    return references.count == 2 && (references[0].table == nil || references[0].table != references[1].table)
  }
}
