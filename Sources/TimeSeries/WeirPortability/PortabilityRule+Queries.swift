import WeirRuntime
import WeirSeries
import WeirSyntax

// The limits on the clauses of a query.
extension PortabilityRule {
  static let queries: [PortabilityRule] = [
    Self(
      "script-clause", "a query has no `top`, `context by`, `cgroup by`, `pivot by`, `rollup` or `cube`",
      .query { query in
        query.select.top?.count.span ?? query.select.grouping.first { $0.kind != .group || !$0.sets.isEmpty }?.span
      }),
    Self(
      "key-number", "a whole number in `group by` or `partition by` is the position of an item",
      .query { query in
        guard !query.select.items.contains(where: \.expression.isWildcard) else { return nil }
        return query.keys.first { key in
          key.expression.wholeNumber.map { $0 < 1 || $0 > query.select.items.count } ?? false
        }?.expression.span
      }),
    Self(
      "distinct-order", "after `select distinct`, `order by` names only items",
      .query { query in
        let items = query.select.items.map(\.expression)
        guard query.select.isDistinct, !items.contains(where: \.isWildcard) else { return nil }
        let names = items.flatMap(\.sqlParts).compactMap { $0.columnReference?.name }
        return query.select.order.map(\.expression).first { key in
          query.column(key).map { !names.contains($0.name) } ?? false
        }?.span
      }),
    Self(
      "ambiguous-order", "`order by` does not use a name that two different items have",
      .query { query in
        query.select.order.map(\.expression).first { key in
          guard let name = key.seriesName?.seriesText else { return false }
          let items = query.select.items.filter { ($0.aliases.first ?? $0.columnName)?.seriesText == name }
          let bare = items.map(\.expression).map { $0.columnReference.map { Expression(.quotedColumn($0.name)) } ?? $0 }
          return Set(bare.map(SeriesNames().key)).count > 1
        }?.span
      }),
    Self(
      "query-bounds", "`_qstart`, `_qend` and `_qduration` stand after `where`, not in it",
      .query { query in
        query.select.conditions.flatMap(\.sqlParts).first { part in
          ["_qstart", "_qend", "_qduration"].contains(part.seriesName?.seriesText) && query.column(part) == nil
            && query.table != nil
        }?.span
      }),
    Self(
      "fill-range", "a query with `interval` and `fill` limits its time in `where`",
      .query { query in
        guard case .interval = query.select.window, let fill = query.select.fill, fill.mode != FillClause.Mode.none,
          !query.isOfStream, case .table(let table) = query.select.source?.kind, table.subquery == nil
        else { return nil }
        let named = query.select.conditions.flatMap(\.sqlParts).filter { $0.columnReference != nil }
        guard named.allSatisfy({ query.column($0)?.mayBeKey == false }) else { return nil }
        return query.select.clauses.first { $0.word == .fill }?.span
      }),
    Self(
      "interp-fill", "`interp` needs `fill`",
      .query { query in query.select.fill == nil ? query.parts.first { $0.call?.name == "interp" }?.span : nil }),
    Self(
      "row-function-mix", "functions such as `diff` and `csum` are not mixed, and `tail` and `unique` stand alone",
      .query { query in
        let kinds: Set = ["diff", "csum", "mavg", "derivative", "statecount", "stateduration", "tail", "unique"]
        let calls = query.select.items.flatMap(\.expression.sqlParts).filter { $0.isCall(among: kinds) }
        return calls.dropFirst().first {
          $0.call?.name != calls[0].call?.name || $0.isCall(among: ["tail", "unique"])
        }?
        .span
      }),
    Self(.equalTimestamps, .binding),
    Self(
      "percentile", "`percentile` reads one table; `apercentile` also reads a super table",
      .expression { part, query in query.isOnSuperTable && part.call?.name == "percentile" }),
    Self(
      "system-table-function", "functions that follow the time of rows do not read `information_schema`",
      .expression { part, query in
        guard case .table(let table) = query.select.source?.kind,
          let database = table.tableName?.qualifiers.first, InformationSchema.names.contains(database.seriesText)
        else { return false }
        return part.isCall(among: FunctionSignature.alongTime)
      }),
    Self(
      "ambiguous-column", "a column of a subquery that has its name twice cannot be named",
      .expression { part, query in query.joins.isEmpty && query.columns(named: part).count > 1 }),
    Self(
      "ungrouped-column", "a column beside aggregates is a key, unless the only aggregate chooses a row, as `max`",
      .query(ungroupedColumn)),
    Self(
      "multi-row-function", "`top`, `bottom`, `sample` and `histogram` stand among the items, without other aggregates",
      .query { query in
        let inHaving = query.select.having?.sqlParts ?? []
        let calls = (query.select.items.flatMap(\.expression.sqlParts) + inHaving).filter(\.isAggregateCall)
        let misplaced = inHaving.first { $0.isCall(among: FunctionSignature.multiRow) }
        return (misplaced ?? (calls.count > 1 ? calls.first { $0.isCall(among: FunctionSignature.multiRow) } : nil))?
          .span
      }),
    Self(
      "row-function-group", "functions such as `diff` and `csum` go with `partition by`, not with `group by`",
      .expression { part, query in
        !query.select.grouping.isEmpty && part.isCall(among: SequenceFunction.names) && !part.isAggregateCall
      }),
    Self(
      "sliding", "`sliding` is at least a hundredth of its interval, and has no months or years",
      .query { query in
        guard case .interval(let length, _, let sliding?) = query.select.window, let unit = sliding.duration?.unit
        else { return nil }
        if ["n", "y"].contains(unit.lowercased()) { return sliding.span }
        guard length.isDuration, let whole = length.ticks(.nanoseconds), let step = sliding.ticks(.nanoseconds),
          step > 0
        else { return nil }
        return whole / step > 100 ? sliding.span : nil
      }),
  ]

  private static func ungroupedColumn(_ query: CheckedQuery) -> SourceSpan? {
    let select = query.select
    let computed = select.computedExpressions
    let calls = computed.flatMap(\.sqlParts).filter(\.isAggregateCall)
    let choosesRow =
      Set(calls.map(SeriesNames().key)).count == 1
      && calls.allSatisfy { $0.isCall(among: FunctionSignature.selectors) }
    guard !calls.isEmpty || !select.grouping.isEmpty, !choosesRow, query.joins.isEmpty, !select.calls("cols"),
      !select.callsSequenceFunction
    else { return nil }
    // A key may stand for an item, by its number or alias.
    let keys =
      query.keys.map { key in
        let item = key.expression.wholeNumber.flatMap { select.items.dropFirst(max($0, 1) - 1).first?.expression }
        return item ?? key.expression.seriesName.flatMap { select.aliases[$0.seriesText] } ?? key.expression
      } + query.keys.map(\.expression) + (select.window?.expressions ?? [])
    let names = Set(keys.flatMap(\.sqlParts).compactMap { $0.columnReference?.name })
    let hasOneTable = (!query.isOnSuperTable && select.grouping.isEmpty) || names.contains(SeriesSource.tableName)
    // A column within a key does not stand as an item by itself.
    let plainNames = Set(keys.compactMap { $0.columnReference?.name })
    for item in select.items where select.window == nil {
      if let column = query.column(item.expression), !plainNames.contains(column.name), !(column.isTag && hasOneTable) {
        return item.span
      }
    }
    var pending = computed
    while let part = pending.popLast() {
      if let column = query.column(part), !names.contains(column.name), !(column.isTag && hasOneTable) {
        return part.span
      }
      if !part.isAggregateCall { pending += part.sqlOperands }
    }
    return nil
  }
}

extension Expression {
  fileprivate var isAggregateCall: Bool { isCall(among: AggregateFunction.names) || call?.name == "sample" }
}
