import WeirRuntime
import WeirSyntax
import WeirTables

/// The aggregates of a query whose values for parts of the rows make those for all rows: the combine step of a
/// `SplitPlan`.
package final class MergePlan {
  struct Aggregation {
    enum Method {
      case form(MergeForm)
      case formula(BoundFormula)
    }

    let key: ExpressionKey
    let call: PlannedExpression
    /// None for `count(*)`.
    let arguments: [PlannedExpression]
    let method: Method
    /// The condition of `filter (where …)`. The number of rows that pass is then the last partial aggregate.
    var condition: PlannedExpression?

    var form: MergeForm? { if case .form(let form) = method { form } else { nil } }

    /// The number of partial aggregates.
    var width: Int {
      switch method {
      case .form(let form): form.state.columnCount + (condition == nil ? 0 : 1)
      case .formula(let formula): formula.width + (condition == nil ? 0 : 1)
      }
    }
  }

  package private(set) var keys: [PlannedExpression] = []
  private(set) var aggregations: [Aggregation] = []
  /// `count(1)`: an aggregate looks at no column, so that each partition gives the same value, and their number
  /// matters.
  private(set) var hasConstants = false
  /// The aggregates that cannot be merged; only a plan `ofParts` without groups has any.
  private(set) var wholes: [WholeAggregate.Plan] = []
  /// Whether the rows do not fit into memory. The plan then also merges where that is slower than gathering them.
  let isOfParts: Bool
  /// Whether an item is more than an elementwise expression, so that `count(1)` sees all rows at once.
  private var hasCalls = false
  /// The arguments of the aggregates, and their conditions.
  private(set) var argumentChecks: [RowCheck] = []
  /// The keys, and the other expressions that are computed row by row.
  private var checks: [RowCheck] = []
  /// Variables that have to hold scalars.
  private var scalars: [Node] = []
  /// Subqueries beside the aggregates, which have to be uncorrelated.
  private var subqueries: [Subquery] = []
  /// The calls of the aggregates, which no variable may hide.
  private var calls: [AggregateCall] = []

  /// The plan for rows that fit into memory; nil when some value needs all rows at once.
  /// - Parameter query: over the columns, with or without rows.
  static func of(_ query: QueryExecution) throws -> MergePlan? {
    let made = try query.plan.merging ?? make(query, isOfParts: false)
    query.plan.merging = .some(made)
    // A constant is aggregated once for each partition, in every mode.
    guard let made, Shortcut.mergedAggregates.isOn || made.hasConstants else { return nil }
    return try made.holds(query, takesVectors: false) ? made : nil
  }

  /// The plan for rows that do not fit.
  /// - Parameter takesVectors: whether an argument may have a vector with a value for each row.
  static func ofParts(_ query: QueryExecution, takesVectors: Bool) throws -> MergePlan? {
    let made = try query.plan.mergingOfParts ?? make(query, isOfParts: true)
    query.plan.mergingOfParts = .some(made)
    return try made?.holds(query, takesVectors: takesVectors) == true ? made : nil
  }

  /// A query that cannot be bound reports that when it runs.
  private static func make(_ query: QueryExecution, isOfParts: Bool) throws -> MergePlan? {
    let plan = MergePlan(isOfParts: isOfParts)
    return try query.frame.tolerating { try plan.admit(query) } == true ? plan : nil
  }

  private init(isOfParts: Bool) { self.isOfParts = isOfParts }

  /// Whether the variables and subqueries of this run allow the plan.
  private func holds(_ query: QueryExecution, takesVectors: Bool) throws -> Bool {
    let frame = query.frame
    return try frame.tolerating {
      try scalars.allSatisfy { try $0.eval(frame).isScalar } && checks.allSatisfy { try $0.obstacle(frame) == nil }
        && argumentChecks.allSatisfy { try $0.obstacle(frame, takesVectors: takesVectors) == nil }
        && !calls.contains { try $0.isHidden(frame) } && subqueries.allSatisfy { try $0.outerColumns(frame).isEmpty }
        && (checks + argumentChecks).allSatisfy { try $0.givesColumn(query) }
    } == true
  }

  /// Whether the aggregates can be computed and merged for the first row of a query.
  func takesTypes(of query: QueryExecution) throws -> Bool {
    let profile = query.session.profile.take()
    defer { query.session.profile = profile }
    let trial = PartialAggregates(self)
    let row = QueryExecution(query.plan, query.source.keeping([0]), query.frame)
    return try query.frame.tolerating { try trial.add(row) && trial.merged(row.frame) != nil } == true
  }

  /// Whether each aggregate takes its value from one row, or counts the rows.
  var picksRows: Bool { aggregations.allSatisfy { $0.form?.pick != nil || $0.arguments.isEmpty } }

  /// Whether the first and the last row make the result.
  var readsEndsOnly: Bool {
    keys.isEmpty && aggregations.allSatisfy { $0.form?.pick == .first || $0.form?.pick == .last }
  }

  // MARK: Planning

  private static let clauses: ClauseSet = [
    .surrounding, .conditions, .distinct, .grouping, .having, .order, .top, .limit, .map,
  ]

  private func admit(_ query: QueryExecution) throws -> Bool {
    let statement = query.statement
    guard statement.hasOnly(Self.clauses) else { return false }
    let clause = query.plan.grouping
    let isPivot = isOfParts && clause?.kind == .pivot && statement.grouping.count == 1 && statement.having == nil
    guard clause == nil ? statement.having == nil : clause?.kind == .group || isPivot, clause?.sets.isEmpty ?? true
    else { return false }
    let named = clause.map { query.keys(of: $0) } ?? []
    keys = named.map(\.value)
    checks = try keys.map { try $0.check(query) }
    guard checks.allSatisfy({ $0.properties.readsColumns && takes($0) && (isOfParts || $0.properties.cost != .costly) })
    else { return false }
    let items = try query.items()
    guard isOfParts && clause == nil || items.allSatisfy({ $0.names.count == 1 }) else { return false }
    if let clause, !isPivot {
      let groups = try query.plan.groups ?? GroupPlan(query, clause)
      query.plan.groups = groups
      for item in groups.allItems where try !admit(item.step, groups.analysis, query) { return false }
    } else {
      let analysis = ItemAnalysis()
      let steps = try items.map { try analysis.split($0.value, query.binder) }
      for step in steps where try !admit(step, analysis, query) { return false }
      // `order by` sees the columns of the pivot.
      if isPivot { return steps.allSatisfy { $0.role != nil } && aggregations.count + wholes.count > 0 }
      let names = Set(items.flatMap(\.names))
      for key in statement.order.map(\.expression) where key.integerLiteral == nil {
        guard key.columnWord.map(names.contains) == true else { return false }
      }
    }
    guard isOfParts || !hasCalls || !hasConstants else { return false }
    return clause != nil || !aggregations.isEmpty || !wholes.isEmpty
  }

  private func takes(_ check: RowCheck) -> Bool {
    check.properties.isRowwise && (isOfParts || !check.properties.hasSubquery)
  }

  /// Whether an item is computed from keys and aggregates, which are noted.
  private func admit(_ item: GroupStep, _ analysis: ItemAnalysis, _ query: QueryExecution) throws -> Bool {
    for part in item.parts {
      switch part.role {
      case .aggregate(let call):
        guard try admitAggregate(part.value, query) else { return false }
        calls.append(call)
      case .ofKeys: return false
      case .key, .resultColumn, nil: break
      }
    }
    guard item.role == nil else { return true }
    let rest = try analysis.withoutParts(item)
    let properties = ExpressionProperties(rest, query.binder)
    guard !properties.readsColumns else { return false }
    if properties.isElementwise {
      scalars += try properties.variables.map { try query.binder.bind(Expression(.name(Name($0)))).node }
      return true
    }
    // Rows that fit are gathered for anything but built-in functions of aggregates, all of which are evaluated.
    guard isOfParts || !keys.isEmpty && !properties.hasOpenType && !properties.hasSubquery && !rest.skipsOperands
    else { return false }
    hasCalls = true
    subqueries += try query.binder.bind(rest).subqueries
    return true
  }

  private func admitAggregate(_ value: PlannedExpression, _ query: QueryExecution) throws -> Bool {
    let expression = value.expression
    let (function, filter) = expression.withoutFilter
    guard isOfParts || filter == nil, let call = PlainCall(function),
      let builtin = query.binder.lowerer.function(named: call.name) as? BuiltinFunction
    else { return false }
    let declaration = builtin.declaration
    let key = value.key(query.binder)
    if aggregations.contains(where: { $0.key == key }) || wholes.contains(where: { $0.key == key }) { return true }
    if isOfParts, query.plan.grouping == nil, filter == nil,
      let whole = try WholeAggregate.Plan(expression, call, builtin, query)
    {
      wholes.append(whole)
      checks += try whole.columns.map { try $0.check(query) }
      return true
    }
    var columns = call.arguments
    let method: Aggregation.Method
    if PlainCall.isRowCount(function) {
      columns = []
      method = .form(.size)
    } else if let form = declaration.merge, columns.count == form.columnCount {
      method = .form(form)
    } else if isOfParts, let formula = declaration.formula, formula.takes(columns.count) {
      let options = try columns.dropFirst(formula.columnCount).map { try RowCheck($0, query.binder) }
      guard options.allSatisfy(\.properties.isFixed) else { return false }
      checks += options
      method = .formula(BoundFormula(formula, options: try options.map { try query.binder.bind($0.expression).node }))
      columns = Array(columns.prefix(formula.columnCount))
    } else {
      return false
    }
    let arguments = columns.map { PlannedExpression($0) }
    let condition = filter.map { PlannedExpression($0) }
    let own = try (arguments + [condition].compactMap(\.self)).map { try $0.check(query) }
    guard own.allSatisfy(takes), !columns.contains(where: \.isStar) else { return false }
    if columns.isEmpty || own.prefix(columns.count).contains(where: \.properties.readsColumns) {
      argumentChecks += own
    } else {
      guard own.allSatisfy(\.properties.isElementwise) else { return false }
      // The aggregate of a vector does not depend on the partitions.
      checks += own
      hasConstants = true
    }
    aggregations.append(
      Aggregation(key: key, call: value, arguments: arguments, method: method, condition: condition))
    return true
  }

  // MARK: Merging

  /// Merges the groups of parts.
  /// - Parameter columns: as `PartialAggregates.columns` gives them.
  /// - Returns: nil when the types of the columns have no merging.
  package func merged(_ columns: [Vector], rowCount: Int, _ frame: Frame) throws -> MergedGroups? {
    let threads = frame.session.host.threads
    let keys = Array(columns.prefix(keys.count))
    let grouping =
      try keys.isEmpty ? RowGrouping.single(rowCount: rowCount) : RowGrouping.make(keys: keys, threads: threads)
    var aggregates: [ExpressionKey: Vector] = [:]
    var rest = columns.dropFirst(keys.count)
    for aggregation in aggregations {
      var (values, groups) = (Array(rest.prefix(aggregation.width)), grouping)
      rest.removeFirst(aggregation.width)
      if aggregation.condition != nil {
        let rows = try Self.countingParts(values.removeLast(), grouping)
        values = try values.map { try $0.gather(rows) }
        groups = try grouping.keeping(rows)
      }
      guard let merged = try merged(aggregation, values, groups, frame) else { return nil }
      // A sum of sums would take a wider decimal type again.
      let isWidened = merged.type.isDecimal && values[0].type.isDecimal && merged.type != values[0].type
      let isOwnType = aggregation.form != nil || values.count == 1
      aggregates[aggregation.key] =
        try isWidened && isOwnType ? merged.cast(to: values[0].type, scale: values[0].scale) : merged
    }
    return MergedGroups(
      keys: try keys.map { try $0.gather(grouping.firstRows, threads) }, firstRows: grouping.firstRows,
      aggregates: aggregates)
  }

  private func merged(
    _ aggregation: Aggregation, _ values: [Vector], _ groups: RowGrouping, _ frame: Frame
  ) throws -> Vector? {
    switch aggregation.method {
    case .formula(let formula): return try formula.merged(values, groups, frame)
    case .form(let form):
      if let merged = try form.merged(values, groups) { return merged }
      // Sums of decimals and the extremes of symbols have no kernel for groups.
      guard isOfParts, values.count == 1, form.pick != nil || form.readsSums else { return nil }
      return try form.state.aggregate?.groupByGroup(values, groups)
    }
  }

  /// The partial groups in which a condition has left rows. A group without any keeps its first one.
  private static func countingParts(_ counts: Vector, _ grouping: RowGrouping) throws -> [Int] {
    let ids = grouping.ids.pointer(Int32.self)
    let isFilled = try (0..<counts.count).map { try counts.cell(at: $0).asInt64() > 0 }
    var hasRows = [Bool](repeating: false, count: grouping.groupCount)
    for row in isFilled.indices where isFilled[row] { hasRows[Int(ids[row])] = true }
    return isFilled.indices.filter { isFilled[$0] || !hasRows[Int(ids[$0])] && grouping.firstRows[Int(ids[$0])] == $0 }
  }
}

extension Expression {
  /// The name of a column as it is written; nil for any other expression.
  fileprivate var columnWord: String? {
    switch kind {
    case .name(let name): name.text
    case .quotedColumn(let name): name
    default: nil
    }
  }

  /// Whether it has an operator that may leave an operand unevaluated.
  fileprivate var skipsOperands: Bool { hasPart { if case .conditional = $0.kind { true } else { false } } }
}

extension Aggregate {
  /// One value per group, for types without a kernel for groups; nil for lists and tuples.
  func groupByGroup(_ columns: [Vector], _ grouping: RowGrouping) throws -> Vector? {
    guard !columns.contains(where: \.storage.isNested) else { return nil }
    let (rows, offsets) = try grouping.sortedRows()
    let arranged = try columns.map { try $0.gather(rows) }
    let values = AnyVector(capacity: grouping.groupCount)
    for group in 0..<grouping.groupCount {
      try Interruption.check(atRow: group)
      let slices = arranged.map { $0.slice(offsets[group], offsets[group + 1] - offsets[group]) }
      values.push(try whole(slices, grouping.threads))
    }
    return try Vector.assembled(scalars: values)
  }
}
