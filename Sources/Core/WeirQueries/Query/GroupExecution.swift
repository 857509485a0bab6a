import WeirHost
import WeirRuntime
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
  /// For `interval`: the name of the key that a column of the result is, by the column's index.
  private var keyNames: [Int: String] = [:]
  private var made: QueryGroups?
  /// The groups of rows that were read part by part; nil when the rows are at hand.
  private let merged: MergedGroups?
  private var result = QueryResult()
  /// The keys by which rows are grouped, by their places; the others are null. Nil for all.
  private let set: [Int]?
  private lazy var evaluation = makeEvaluation()

  init(
    _ query: QueryExecution, _ clause: GroupingClause, set: [Int]? = nil, merged: MergedGroups? = nil
  ) throws {
    self.set = set
    self.query = query
    self.clause = clause
    self.merged = merged
    plan = try query.plan.groups ?? GroupPlan(query, clause)
    query.plan.groups = plan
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
    if let interval {
      try interval.key.fill(
        &result, keys: plan.keys.map(\.name), window: interval.name, renamed: keyNames)
    }
    result.comparedColumns = plan.comparedColumns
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
    if Shortcut.groupedEvaluation.isOn { try made?.prepareSums(plan.summed) }
    for item in plan.items {
      try append(item)
      noteKey(of: item)
    }
    let sortColumns = try plan.order.map { key -> Int in
      switch key {
      case .resultColumn(let index): return index
      case .value(let item):
        result.append("", try value(item))
        noteKey(of: item)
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

  /// - Precondition: the item has made the last column of the result.
  private func noteKey(of item: GroupPlan.Item) {
    guard interval != nil, item.names.count == 1, let key = item.key else { return }
    keyNames[result.names.count - 1] = plan.keys[key].name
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

  private func makeEvaluation() -> GroupEvaluation {
    let own: GroupEvaluation.OwnValues = { [unowned self] in try column(ofPart: $0) }
    return merged.map { GroupEvaluation($0, query, plan.analysis, ownValues: own) }
      ?? GroupEvaluation(groups, plan.analysis, ownValues: own)
  }

  /// One value per group.
  private func value(_ item: GroupPlan.Item) throws -> Vector {
    try lists(item.step) ?? column(of: item.step, try evaluation.values(of: item.step), mayRepeat: item.mayRepeat)
  }

  /// - Parameter mayRepeat: whether the step reads keys, and so may give the same value for each row of a group.
  private func column(of step: GroupStep, _ values: ValuesByGroup?, mayRepeat: Bool) throws -> Vector {
    // Only a run tells which words of a subquery are columns of this query, so it may read nothing but keys.
    let mayRepeat = merged == nil && (mayRepeat || set == nil && step.value.properties(query).hasSubquery)
    return try evaluation.column(of: step, values) { group, value in
      if let vector = value.vector, vector.storage != .array,
        try mayRepeat && isRepetition(vector, groups.range(group).count)
      {
        return vector.cell(at: 0)
      }
      return try Self.single(value)
    }
  }

  /// The values of a key, of an expression of keys, of a result column, or of a call that makes lists.
  private func column(ofPart part: GroupStep) throws -> Vector? {
    switch part.role {
    case .key(let index): return keys[index]
    case .resultColumn(let index): return result.columns[index]
    case .ofKeys: return try set == nil ? valuesOfKeys(part) : valuesOfSet(part.value)
    case .aggregate(let call) where call.makesLists: return try lists(part)
    case .aggregate, nil: return nil
    }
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

  /// The values of an expression that reads only keys.
  private func valuesOfKeys(_ part: GroupStep) throws -> Vector {
    let properties = part.value.properties(query)
    // A script function or a look-up costs less for each group than for each row.
    if properties.blocker == nil, properties.scriptUse == .none, properties.lookups.isEmpty,
      let vector = try query.value(of: part.value).vector, vector.count == groups.rowCount
    {
      return try vector.gather(groups.grouping.firstRows)
    }
    if groupCount > 0, let column = try valuesOfFirstRows(part.value) { return column }
    let step = try plan.analysis.withoutRole(part, query.binder)
    return try column(of: step, try evaluation.values(of: step), mayRepeat: true)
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
      return place(ofKey: part).map { Expression(.quotedColumn(names[$0]), span: part.span) }
    }
    let sources = plan.keys.map { query.binder.column($0.value.expression) }
    let columns = query.plan.columns.replaced(by: names, like: sources)
    let binder = QueryBinder(session: query.session, scope: query.plan.scope, columns: columns)
    let ofKeys = try rewriter.rewrite(expression.expression)
    let bound = try binder.bind(ofKeys)
    func value(over keys: [Vector]) throws -> Cell {
      let cells = ArgumentList(capacity: keys.count)
      for key in keys { cells.push(.vector(key)) }
      return try query.frame.evaluate(bound.node, over: cells.base)
    }
    guard groupCount <= 1 || bound.columns.isEmpty || ExpressionProperties(ofKeys, binder).isRowwise else {
      // `k[0]` must not see the keys of other groups.
      let values = AnyVector(capacity: groupCount)
      var symbols: Vector?
      for group in 0..<groupCount {
        let own = try value(over: keys.map { try $0.gather([group]) })
        if group == 0, own.vector?.type == .symbol { symbols = try Vector.empty(.symbol) }
        values.push(try Self.single(own))
      }
      let column = try Vector.assembled(scalars: values)
      guard let symbols, column.type == .string else { return column }
      try symbols.append(contentsOf: column)
      return symbols
    }
    let all = try value(over: keys)
    guard let vector = all.vector, vector.count == groupCount else {
      return try Vector.repeating(all, count: groupCount)
    }
    return vector
  }

  private func place(ofKey expression: Expression) -> Int? {
    let name = expression.plainName
    let key = query.binder.key(of: expression)
    return plan.keys.firstIndex { $0.name == name || $0.value.key(query.binder) == key }
  }

  /// The keys that `grouping(a, b)` asks for; nil for any other expression.
  private func groupingArguments(_ expression: Expression) throws -> [Int]? {
    guard PlainCall.isGrouping(expression), let call = PlainCall(expression) else { return nil }
    return try call.arguments.map { argument in
      guard let place = place(ofKey: argument) else {
        throw ScriptError(.syntax, "`grouping` takes keys of `group by`", at: argument.span)
      }
      return place
    }
  }

  /// A bit for each of these keys, the last one lowest: 1 where the set lacks it.
  private func missingKeys(_ places: [Int]) -> Int32 {
    places.reduce(0) { $0 << 1 | (set?.contains($1) == false ? 1 : 0) }
  }

  /// The values of each group as one; nil unless the step calls a function such as `toArray`.
  private func lists(_ part: GroupStep) throws -> Vector? {
    let expression = part.value
    guard merged == nil, let name = PlainCall(expression.expression)?.name,
      let make = (query.binder.lowerer.function(named: name) as? BuiltinFunction)?.declaration.groupList
    else { return nil }
    let step = try plan.analysis.withoutRole(part, query.binder)
    let known = try evaluation.values(of: step, widens: false)
    if case .rows(let column)? = known, column.hasScalarType { return make(column, groups.offsets) }
    var values: Vector?
    var offsets = [0]
    try evaluation.forEachGroup(step, known) { _, value in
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
    let step = try plan.analysis.withoutRole(item.step, query.binder)
    try evaluation.forEachGroup(step, try evaluation.values(of: step, widens: false)) { _, value in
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
    return try columns.map { try Vector.assembled(scalars: $0) }
  }
}
