import WeirHost
import WeirSyntax
import WeirTables

/// `group by`: one row per group. Groups come in the order of their first rows, or of a temporal first key.
final class GroupExecution {
  private let query: QueryExecution
  private let clause: GroupingClause
  private let plan: GroupPlan
  /// For each key its value for every group.
  private var keys: [Vector] = []
  private var interval: (key: IntervalKey, name: String)?
  private var made: QueryGroups?
  /// The groups of rows that were read part by part; nil when the rows are at hand.
  private let merged: MergedGroups?
  private var result = QueryResult()
  /// The keys by which rows are grouped, by their places; the others are null. Nil for all.
  private let set: [Int]?
  /// The values of the plan's parts.
  private let cells: ArgumentList

  init(
    _ query: QueryExecution, _ clause: GroupingClause, set: [Int]? = nil, merged: MergedGroups? = nil
  ) throws {
    self.set = set
    self.query = query
    self.clause = clause
    self.merged = merged
    plan = try query.plan.groups ?? GroupPlan(query, clause)
    query.plan.groups = plan
    cells = ArgumentList(capacity: plan.parts.count)
    for _ in plan.parts { cells.push(.missing) }
  }

  func run() throws -> QueryResult {
    let sortColumns: [Int]
    if clause.sets.isEmpty {
      sortColumns = try compute()
    } else {
      let sets = try clause.sets.map { try GroupExecution(query, clause, set: $0) }
      sortColumns = try sets.map { try $0.compute() }[0]
      result = try QueryResult.joined(sets.map(\.result), query.session)
    }
    if let interval { try interval.key.fill(&result, keys: plan.keys.map(\.name), window: interval.name) }
    try query.finish(&result, sortedBy: sortColumns)
    let shown = plan.shownCount
    result.names.removeSubrange(shown...)
    result.columns.removeSubrange(shown...)
    return result
  }

  /// Makes the result: the columns that are shown, and behind them those that only `order by` needs.
  /// - Returns: the columns to sort by.
  private func compute() throws -> [Int] {
    try makeGroups()
    for (key, values) in zip(plan.keys, keys) where key.isShown { result.append(key.name, values) }
    try made?.prepareSums(plan.summed)
    for item in plan.items { try append(item) }
    let sortColumns = try plan.order.map { key -> Int in
      switch key {
      case .resultColumn(let index): return index
      case .value(let item):
        result.append("", try value(item))
        return result.names.count - 1
      }
    }
    var positions = try groupOrder()
    if let having = plan.having {
      let value = try value(having)
      let ordered = try positions.map { try value.gather($0) } ?? value
      if case .positions(let kept) = try SelectionVector(.vector(ordered), count: groupCount) {
        positions = SourceRows.compose(positions, kept)
      }
    }
    if let positions { try result.gather(positions, query.session.host.threads) }
    if query.partOrder?.tracesRows == true {
      let times = keys.prefix(1).filter(\.type.isTemporal)
      query.partOrder?.groupKeys = try times.map { key in try positions.map { try key.gather($0) } ?? key }
      query.partOrder?.rows = SourceRows.compose(merged?.firstRows ?? groups.grouping.firstRows, positions)
    }
    return sortColumns
  }

  /// The groups in the order of the result; nil for that of their numbers.
  private func groupOrder() throws -> [Int]? {
    guard interval == nil, groupCount > 1 else { return nil }
    let written = try query.source.writtenOrder.flatMap { try RowPositions.order(of: groups.grouping, by: $0) }
    guard let key = keys.first, key.type.isTemporal else { return written }
    let times = try written.map { try key.gather($0) } ?? key
    return SourceRows.compose(written, try RowPositions.order(byTime: times, query.session.host.threads))
  }

  // MARK: Groups

  /// - Precondition: `makeGroups` has run, and the rows are at hand.
  private var groups: QueryGroups {
    guard let made else { preconditionFailure("the groups are not made yet") }
    return made
  }

  private var groupCount: Int { merged?.groupCount ?? groups.groupCount }

  private func makeGroups() throws {
    if let merged {
      keys = merged.keys
      return
    }
    var columns = try plan.keys.map { key in
      guard let window = try IntervalKey(key.value.expression, query) else { return try query.keyColumn(key.value) }
      guard set == nil else {
        throw ScriptError(.unsupported, "`interval` does not go with sets of keys", at: key.value.span)
      }
      guard interval == nil else { throw ScriptError(.syntax, "a query can have one `interval`", at: key.value.span) }
      interval = (window, key.name)
      return window.windows
    }
    if let window = interval?.key, let rows = window.rows {
      // Windows that overlap: a row belongs to several.
      query.rows = query.rows.arranged(rows)
      for (index, key) in plan.keys.enumerated() where columns[index] !== window.windows {
        columns[index] = try query.keyColumn(key.value)
      }
    }
    if let set { try leaveOut(of: &columns, allBut: set) }
    let grouping: RowGrouping
    do {
      grouping =
        try set?.isEmpty == true
        ? groupOfAllRows() : RowGrouping.make(keys: columns, threads: query.session.host.threads)
    } catch {
      throw ScriptError(error, at: clause.span)
    }
    made = QueryGroups(query, grouping)
    keys = try columns.map { try $0.gather(grouping.firstRows, grouping.threads) }
  }

  /// Without keys there is one group, also of no rows.
  private func groupOfAllRows() throws -> RowGrouping {
    let count = query.rows.rowCount
    let ids = try FixedVector(.int, count: count)
    ids.pointer(Int32.self).update(repeating: 0, count: count)
    return RowGrouping(
      ids: ids, groupCount: 1, firstRows: [count > 0 ? 0 : -1], threads: query.session.host.threads)
  }

  private func leaveOut(of columns: inout [Vector], allBut set: [Int]) throws {
    let nowhere = [Int](repeating: -1, count: query.rows.rowCount)
    for index in columns.indices where !set.contains(index) { columns[index] = try columns[index].gather(nowhere) }
  }

  // MARK: Values

  private func append(_ item: GroupPlan.Item) throws {
    guard item.names.count > 1 else { return result.append(item.names[0], try value(item)) }
    for (name, column) in zip(item.names, try spread(item)) where !name.isEmpty { result.append(name, column) }
  }

  /// One value per group.
  private func value(_ item: GroupPlan.Item) throws -> Vector {
    guard let value = try item.split?.value(query.frame, over: cells.base, column) else {
      return try groupByGroup(item.value)
    }
    switch try ItemValue.content(value, item.value.span) {
    case .vector(let vector):
      guard vector.count == groupCount else {
        throw ScriptError(.shape, "the column has \(vector.count) values for \(groupCount) groups", at: item.value.span)
      }
      return vector
    case .scalar(let column): return try column.repeatedRuns([0, groupCount])
    }
  }

  /// The values of a part of the plan.
  private func column(_ part: Int) throws -> Vector {
    switch plan.parts[part] {
    case .key(let index): return keys[index]
    case .resultColumn(let index): return result.columns[index]
    case .aggregate(let call):
      if let merged { return try merged.values(of: call.call.expression) ?? groupByGroup(call.call) }
      return try groups.kernelValues(call) ?? groupByGroup(call.call)
    case .ofKeys(let expression, _) where set != nil: return try valuesOfSet(expression)
    case .ofKeys(let expression, let isRowwise):
      return try isRowwise && merged == nil ? valuesOfKeys(expression) : groupByGroup(expression, isOfKeys: true)
    }
  }

  /// - Parameter isOfKeys: all rows of a group have the same keys, and may give the same value for each.
  private func groupByGroup(_ expression: PlannedExpression, isOfKeys: Bool = false) throws -> Vector {
    if let merged {
      if case .scalars(let column)? = try GroupEvaluation(merged, query).values(of: expression) { return column }
      let values = AnyVector(capacity: merged.groupCount)
      try merged.forEachValue(of: expression.expression, query) { values.push(try Self.single($0)) }
      return try ResultAssembly.collapsed(values)
    }
    if let call = PlainCall(expression.expression),
      let function = query.binder.lowerer.function(named: call.name) as? BuiltinFunction,
      let make = function.declaration.groupList
    {
      return try lists(expression, make)
    }
    guard groups.groupCount > 0 else { return try query.columnOfNoGroups(expression) }
    if isOfKeys, let column = try valuesOfFirstRows(expression) { return column }
    let known = try GroupEvaluation(groups).values(of: expression)
    if case .scalars(let column)? = known { return column }
    let values = AnyVector(capacity: groups.groupCount)
    let bound = try expression.bound(query)
    // Only a run tells which words of a subquery are columns of this query, so it may read nothing but keys.
    let mayRepeat = isOfKeys || (set == nil && !bound.subqueries.isEmpty)
    try groups.forEachGroup(expression, known) { group, value in
      if let vector = value.vector, vector.storage != .array,
        try mayRepeat && isRepetition(vector, groups.range(group).count)
      {
        values.push(vector.cell(at: 0))
      } else {
        values.push(try Self.single(value))
      }
    }
    return try ResultAssembly.collapsed(values)
  }

  /// The value of a group: a scalar, or the element of a vector of one.
  private static func single(_ value: borrowing Cell) throws -> Cell {
    if let vector = value.vector, vector.storage != .array, vector.count == 1 { return vector.cell(at: 0) }
    guard value.isScalar else {
      throw KernelError.shape(
        "`group by` needs one value per group, got \(ValueDescription.short(value)); use an aggregate or `context by`")
    }
    return value.copy()
  }

  private func isRepetition(_ values: Vector, _ count: Int) throws -> Bool {
    try values.count == count && count > 1 && RowGrouping.make(keys: [values], threads: SerialThreads()).groupCount == 1
  }

  /// The values of an expression that looks at the keys of a row alone.
  private func valuesOfKeys(_ expression: PlannedExpression) throws -> Vector {
    let value = try query.value(of: expression)
    guard let vector = value.vector, vector.count == groups.rowCount else {
      return try groupByGroup(expression, isOfKeys: true)
    }
    return try vector.gather(groups.grouping.firstRows)
  }

  /// The values of a look-up by the keys, such as `sectors[sym]`; nil for an expression that is not row-wise.
  private func valuesOfFirstRows(_ expression: PlannedExpression) throws -> Vector? {
    _ = try expression.bound(query)
    let check = try expression.check(query)
    guard !check.properties.hasOpenType, !check.properties.hasSubquery, check.passes(query.frame) else { return nil }
    let first = QueryExecution(query.plan, query.source, query.frame)
    first.rows = query.rows.arranged(groups.grouping.firstRows)
    guard let column = try first.value(of: expression).vector, column.count == groupCount else { return nil }
    return try ValuesByGroup(elementsOf: column)?.vector
  }

  /// The values of an expression over the keys of each group, which are null where the set lacks them: the columns do
  /// not tell.
  private func valuesOfSet(_ expression: PlannedExpression) throws -> Vector {
    let names = keys.indices.map { "key\($0)" }
    let rewriter = TreeRewriter { [self] part in
      if let places = try groupingArguments(part) { return .integer(missingKeys(places), at: part.span) }
      return try place(ofKey: part).map { Expression(.quotedColumn(names[$0]), span: part.span) }
    }
    let sources = plan.keys.map { query.binder.column($0.value.expression) ?? -1 }
    let columns = QueryColumns(
      names: names, texts: keys.indices.filter { keys[$0].type.isLiteral },
      folderKeys: sources.indices.filter { query.plan.columns.folderKeys.contains(sources[$0]) },
      keyLabels: sources.indices.reduce(into: [:]) { $0[$1] = query.plan.columns.keyLabels[sources[$1]] })
    let binder = QueryBinder(session: query.session, scope: query.plan.scope, columns: columns)
    let bound = try binder.bind(try rewriter.rewrite(expression.expression))
    let cells = ArgumentList(capacity: keys.count)
    for key in keys { cells.push(.vector(key)) }
    let value = try query.frame.evaluate(bound.node, over: cells.base)
    guard let vector = value.vector, vector.count == groupCount else {
      return try Vector.repeating(value, count: groupCount)
    }
    return vector
  }

  private func place(ofKey expression: Expression) throws -> Int? {
    let name = expression.plainName
    let signature = try query.binder.signature(expression)
    return try plan.keys.firstIndex { try $0.name == name || $0.value.signature(query) == signature }
  }

  /// The keys that `grouping(a, b)` asks for; nil for any other expression.
  private func groupingArguments(_ expression: Expression) throws -> [Int]? {
    guard PlainCall.isGrouping(expression), let call = PlainCall(expression) else { return nil }
    return try call.arguments.map { argument in
      guard let place = try place(ofKey: argument) else {
        throw ScriptError(.syntax, "`grouping` takes keys of `group by`", at: argument.span)
      }
      return place
    }
  }

  /// A bit for each of these keys, the last one lowest: 1 where the set lacks it.
  private func missingKeys(_ places: [Int]) -> Int32 {
    places.reduce(0) { $0 << 1 | (set?.contains($1) == false ? 1 : 0) }
  }

  /// The values of each group as one.
  private func lists(_ expression: PlannedExpression, _ make: (Vector, [Int]) -> Vector) throws -> Vector {
    let known = try GroupEvaluation(groups).values(of: expression, widens: false)
    if case .rows(let column)? = known, column.hasScalarType { return make(column, groups.offsets) }
    var values: Vector?
    var offsets = [0]
    try groups.forEachGroup(expression, known) { _, value in
      let members = try value.vector ?? value.matrix?.values ?? Vector.repeating(value, count: 1)
      let all = try values ?? members.emptyLike(capacity: members.count)
      try all.append(contentsOf: members)
      values = all
      offsets.append(all.count)
    }
    return make(try values ?? query.columnOfNoGroups(expression), offsets)
  }

  /// The members of a value of several, each as a column of one value per group.
  private func spread(_ item: GroupPlan.Item) throws -> [Vector] {
    let columns = item.names.map { _ in AnyVector(capacity: groups.groupCount) }
    try groups.forEachGroup(item.value, try GroupEvaluation(groups).values(of: item.value, widens: false)) { _, value in
      let members = try ItemValue.members(value, count: columns.count, item.value.span)
      guard members.count == columns.count else {
        throw KernelError.shape("\(columns.count) names for \(members.count) columns")
      }
      for (column, member) in zip(columns, members) {
        switch member {
        case .vector(let vector) where vector.count != 1: column.push(.vector(vector))
        case .vector(let vector), .scalar(let vector): column.push(vector.cell(at: 0))
        }
      }
    }
    return try columns.map { try ResultAssembly.collapsed($0) }
  }
}
