import WeirHost
import WeirSyntax
import WeirTables

/// The aggregates of a query whose values for parts of the rows make those for all rows.
package struct MergePlan {
  struct Aggregation {
    let text: String
    let call: PlannedExpression
    /// None for `count(*)`.
    let arguments: [PlannedExpression]
    let form: MergeForm
  }

  package let keys: [PlannedExpression]
  private(set) var aggregations: [Aggregation] = []
  /// `count(1)`: an aggregate looks at no column, so that each partition gives the same value, and their number
  /// matters.
  package private(set) var hasConstants = false
  /// The aggregates that cannot be merged; only a `PartedQuery` without groups has any.
  package private(set) var wholes: [WholeAggregate.Plan] = []
  private let takesWholes: Bool
  /// Variables that have to hold scalars.
  private var scalars: [Node] = []
  /// What `having` and `order by` may name besides; empty for the items.
  private var resultNames: Set<String> = []

  /// The plan of the query; nil when some value needs all rows at once.
  /// - Parameter query: over the columns, with or without rows.
  static func of(_ query: QueryExecution) throws -> MergePlan? {
    let made = try query.plan.merging ?? MergePlan(query)
    query.plan.merging = .some(made)
    return try made?.scalars.allSatisfy { try $0.eval(query.frame).isScalar } == true ? made : nil
  }

  /// The plan of a `PartedQuery`, which also merges the cells of a pivot, and may have `wholes`.
  package static func ofParts(_ query: QueryExecution) throws -> MergePlan? {
    let made = try query.plan.mergingOfParts ?? MergePlan(query, isOfParts: true)
    query.plan.mergingOfParts = .some(made)
    guard try made?.scalars.allSatisfy({ try $0.eval(query.frame).isScalar }) == true,
      try made?.keys.allSatisfy({ try query.isColumnOfEachRow($0.expression) }) == true
    else { return nil }
    return made
  }

  /// Whether each aggregate takes its value from one row, or counts the rows.
  var picksRows: Bool { aggregations.allSatisfy { $0.form.pick != nil || $0.arguments.isEmpty } }

  /// Whether the first and the last row make the result.
  var readsEndsOnly: Bool {
    keys.isEmpty && aggregations.allSatisfy { $0.form.pick == .first || $0.form.pick == .last }
  }

  private init?(_ query: QueryExecution, isOfParts: Bool = false) throws {
    let statement = query.statement
    let clause = query.plan.grouping
    takesWholes = isOfParts && clause == nil
    let isPivot = isOfParts && clause?.kind == .pivot && statement.grouping.count == 1 && statement.having == nil
    guard clause == nil || clause?.kind == .group || isPivot, clause?.sets.isEmpty ?? true else { return nil }
    let named = clause.map { query.keys(of: $0) } ?? []
    keys = named.map(\.value)
    for key in keys where !query.binder.isRowwise(key.expression) {
      guard let operands = query.binder.scalarsOfRowwise(key.expression, where: query.binder.isStable) else {
        return nil
      }
      scalars += operands
    }
    if clause == nil, statement.having != nil { return nil }
    let items = try query.items()
    for item in items where try item.names.count > 1 || !admit(item.value.expression, query) { return nil }
    if isPivot {
      // `order by` sees the columns of the pivot.
      let texts = items.map { TreePrinter.metacode.text($0.value.expression) }
      guard Set(texts) == Set(aggregations.map(\.text)) else { return nil }
      return
    }
    resultNames = Set(items.flatMap(\.names) + named.map(\.name))
    if let having = statement.having, try !admit(having, query) { return nil }
    for item in statement.order where item.expression.integerLiteral == nil && !isResultColumn(item.expression) {
      if try clause == nil || !admit(item.expression, query) { return nil }
    }
    guard clause != nil || !aggregations.isEmpty || !wholes.isEmpty else { return nil }
  }

  /// Whether an expression is computed from keys and aggregates, which are noted.
  private mutating func admit(_ expression: Expression, _ query: QueryExecution) throws -> Bool {
    if try isKey(expression, query) || isResultColumn(expression) { return true }
    switch expression.kind {
    case .constant: return true
    case .name(let name):
      guard query.binder.columns.index(of: name.text) == nil, query.binder.lowerer.function(named: name.text) == nil
      else { return false }
      scalars.append(try query.binder.bind(expression).node)
      return true
    case .unary(_, let operand): return try admit(operand, query)
    case .binary(let operation, let left, let right):
      return try operation.isElementwise && admit(left, query) && admit(right, query)
    default: break
    }
    if PlainCall.isRowCount(expression) {
      add(expression, [], .size)
      return true
    }
    guard let call = PlainCall(expression),
      let builtin = query.binder.lowerer.function(named: call.name) as? BuiltinFunction
    else { return false }
    if builtin.declaration.isElementwise { return try call.arguments.allSatisfy { try admit($0, query) } }
    if takesWholes, let whole = try WholeAggregate.Plan(expression, call, name: builtin.declaration.name, query) {
      if !wholes.contains(where: { $0.text == whole.text }) { wholes.append(whole) }
      return true
    }
    guard builtin.isAggregate, let form = builtin.declaration.merge, call.arguments.count == form.columnCount,
      let operands = query.binder.scalarsOfRowwiseArguments(call)
    else { return false }
    scalars += operands
    add(expression, call.arguments, form)
    if try call.arguments.allSatisfy({ try query.binder.bind($0).columns.isEmpty }) {
      hasConstants = true
      query.binder.lowerer.reportHabits(in: expression, query.binder.columns)
    }
    return true
  }

  private mutating func add(_ call: Expression, _ arguments: [Expression], _ form: MergeForm) {
    let text = TreePrinter.metacode.text(call)
    guard !aggregations.contains(where: { $0.text == text }) else { return }
    aggregations.append(
      Aggregation(
        text: text, call: PlannedExpression(call), arguments: arguments.map { PlannedExpression($0) }, form: form))
  }

  /// Merges the groups of parts.
  /// - Parameters:
  ///   - columns: as `PartialAggregates.columns` gives them.
  ///   - otherwise: merges the values of an aggregate whose type the form does not take.
  /// - Returns: nil when the types of the columns have no merging.
  package func merged(
    _ columns: [Vector], rowCount: Int, _ session: SessionContext,
    otherwise: (MergeForm, [Vector]) throws -> Vector? = { _, _ in nil }
  ) throws -> MergedGroups? {
    let keys = Array(columns.prefix(keys.count))
    let grouping =
      try keys.isEmpty
      ? RowGrouping.single(rowCount: rowCount) : RowGrouping.make(keys: keys, threads: session.host.threads)
    var aggregates: [String: Vector] = [:]
    var rest = columns.dropFirst(keys.count)
    for aggregation in aggregations {
      let count = aggregation.form.parts.count
      let (form, values) = (aggregation.form, Array(rest.prefix(count)))
      guard let merged = try form.merged(values, grouping) ?? otherwise(form, values) else { return nil }
      aggregates[aggregation.text] = merged
      rest.removeFirst(count)
    }
    return MergedGroups(
      keys: try keys.map { try $0.gather(grouping.firstRows, session.host.threads) }, firstRows: grouping.firstRows,
      aggregates: aggregates)
  }

  private func isKey(_ expression: Expression, _ query: QueryExecution) throws -> Bool {
    guard !keys.isEmpty else { return false }
    let signature = try query.binder.signature(expression)
    return try keys.contains { try $0.signature(query) == signature }
  }

  private func isResultColumn(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .name(let name): resultNames.contains(name.text)
    case .quotedColumn(let name): resultNames.contains(name)
    default: false
    }
  }
}

/// Groups whose rows were read part by part.
package struct MergedGroups {
  /// One value per group.
  let keys: [Vector]
  /// For each group the first of the partial groups that it was merged from.
  let firstRows: [Int]
  /// One value per group, by the text of the call.
  var aggregates: [String: Vector]

  fileprivate init(keys: [Vector], firstRows: [Int], aggregates: [String: Vector]) {
    self.keys = keys
    self.firstRows = firstRows
    self.aggregates = aggregates
  }

  var groupCount: Int { firstRows.count }

  func values(of expression: Expression) -> Vector? { aggregates[TreePrinter.metacode.text(expression)] }
}

/// What parts of the rows gave, until it is merged.
package final class PartialAggregates {
  private let plan: MergePlan
  private var keys: [ColumnBuilder]
  /// For each aggregate of the plan a column for each that its parts compute.
  private var values: [[ColumnBuilder]]
  private(set) var rowCount = 0
  /// Whether means and spreads of decimals are merged too, which may change their last digits.
  private let takesDecimals: Bool

  package init(_ plan: MergePlan, takesDecimals: Bool = false, threads: (any Threads)? = nil) {
    self.plan = plan
    self.takesDecimals = takesDecimals
    keys = plan.keys.map { _ in ColumnBuilder(capacity: 0, threads: threads) }
    values = plan.aggregations.map { $0.form.parts.map { _ in ColumnBuilder(capacity: 0) } }
  }

  /// The groups of one part.
  /// - Parameter query: the rows that the conditions have left of it.
  /// - Returns: false when the types of the columns have no merging.
  package func add(_ query: QueryExecution) throws -> Bool {
    guard query.rows.rowCount > 0 else { return true }
    let columns = try plan.keys.map { try query.keyColumn($0) }
    let threads = query.session.host.threads
    let grouping = columns.isEmpty ? nil : try RowGrouping.make(keys: columns, threads: threads)
    let count = grouping?.groupCount ?? 1
    for (index, column) in columns.enumerated() {
      try keys[index].add(.vector(try column.gather(grouping?.firstRows ?? [], threads)), count: count)
    }
    if let grouping { try prepareSums(grouping, query) }
    for (index, aggregation) in plan.aggregations.enumerated() {
      let picked = try pickedValues(of: aggregation, grouping, query).map { [$0] }
      guard
        let parts = try picked ?? grouping.map({ try values(of: aggregation, $0, query) })
          ?? values(of: aggregation, query)
      else { return false }
      for (place, part) in parts.enumerated() { try values[index][place].add(.vector(part), count: count) }
    }
    rowCount += count
    query.session.profile?.add(rows: count)
    return true
  }

  /// Pieces of rows that are one group: for each part of each aggregate, in their order, a value of each piece.
  package func add(_ values: [[Vector]]) throws {
    var next = 0
    for index in self.values.indices {
      for place in self.values[index].indices {
        for value in values[next] { try self.values[index][place].add(.vector(value), count: 1) }
        next += 1
      }
    }
    rowCount += values[0].count
  }

  /// Nil when there were no rows, or the types of the columns have no merging.
  func merged(_ session: SessionContext) throws -> MergedGroups? {
    try rowCount > 0 ? plan.merged(columns(), rowCount: rowCount, session) : nil
  }

  /// The keys, and then the values of each aggregate.
  package func columns() throws -> [Vector] { try (keys + values.joined()).map { try $0.finish() } }

  // MARK: One part

  /// Makes the sums that several aggregates will ask for in one pass.
  private func prepareSums(_ grouping: RowGrouping, _ query: QueryExecution) throws {
    let summed = try plan.aggregations.filter { $0.form.readsSums }.compactMap { try columns($0, query)?.first }
    do { try grouping.prepareSums(summed) } catch { throw ScriptError(error, at: query.statement.span) }
  }

  /// The first, last, least or greatest value of a stored column in each group, from the blocks that have them.
  /// - Returns: nil when the whole column has to be read.
  private func pickedValues(
    of aggregation: MergePlan.Aggregation, _ grouping: RowGrouping?, _ query: QueryExecution
  ) throws -> Vector? {
    guard let pick = aggregation.form.pick,
      let index = (try aggregation.arguments[0].bound(query).node as? ColumnNode)?.index,
      let stored = query.source.columns[index].stored, !stored.rows.shape.columns[stored.index].storage.isNested,
      stored.rows.hasBlocks
    else { return nil }
    let (aggregate, rowCount) = (aggregation.form.parts[0], query.rows.rowCount)
    let values: Vector
    switch pick {
    case .first, .last:
      let rows = pick == .first ? grouping?.firstRows ?? [0] : grouping?.lastRows ?? [rowCount - 1]
      values = try query.rows.arranged(rows).column(index)
      if grouping != nil { return values }
    case .least, .greatest:
      guard grouping?.groupCount ?? 1 == 1, rowCount == query.source.rowCount,
        let candidates = try stored.rows.extremeCandidates(stored.index, isLargest: pick == .greatest)
      else { return nil }
      values = candidates
      if grouping != nil { return try aggregate.byGroup([values], try RowGrouping.single(rowCount: values.count)) }
    }
    return try Vector.repeating(try aggregate.whole([values], query.session.host.threads), count: 1)
  }

  /// One value per group.
  private func values(
    of aggregation: MergePlan.Aggregation, _ grouping: RowGrouping, _ query: QueryExecution
  ) throws -> [Vector]? {
    guard let columns = try columns(aggregation, query) else { return nil }
    var values: [Vector] = []
    for part in aggregation.form.parts {
      guard let column = try placed(aggregation, { try part.byGroup(columns, grouping) }) else { return nil }
      values.append(column)
    }
    return values
  }

  /// The value over all rows. An aggregate that is its own partial aggregate is evaluated directly: one pass over long
  /// columns.
  private func values(of aggregation: MergePlan.Aggregation, _ query: QueryExecution) throws -> [Vector]? {
    if aggregation.arguments.isEmpty {
      return [try Vector.repeating(.int(Int32(clamping: query.rows.rowCount)), count: 1)]
    }
    if aggregation.form.parts.count == 1 {
      let value = try query.value(of: aggregation.call)
      return value.isScalar ? [try Vector.repeating(value, count: 1)] : nil
    }
    guard let columns = try columns(aggregation, query) else { return nil }
    return try aggregation.form.parts.map { part in
      try Vector.repeating(try placed(aggregation) { try part.whole(columns, query.session.host.threads) }, count: 1)
    }
  }

  private func columns(_ aggregation: MergePlan.Aggregation, _ query: QueryExecution) throws -> [Vector]? {
    var columns: [Vector] = []
    for argument in aggregation.arguments {
      let value = try query.value(of: argument)
      guard let vector = value.vector, vector.count == query.rows.rowCount,
        aggregation.form.parts.count == 1 || vector.type.isNumeric || takesDecimals && vector.type.isDecimal
      else { return nil }
      columns.append(vector)
    }
    return columns
  }

  private func placed<Value: ~Copyable>(
    _ aggregation: MergePlan.Aggregation, _ body: () throws -> Value
  ) throws -> Value {
    do { return try body() } catch { throw ScriptError(error, at: aggregation.call.span) }
  }
}

/// The items of a query without groups, from aggregates that were read part by part: one row.
struct MergedValues {
  private let query: QueryExecution
  private let merged: MergedGroups

  init(_ query: QueryExecution, _ merged: MergedGroups) {
    self.query = query
    self.merged = merged
  }

  func run() throws -> QueryResult {
    let splitter = ExpressionSplitter<Vector>(query.binder) { merged.values(of: $0) }
    var result = QueryResult()
    for item in try query.items() {
      let span = item.value.span
      guard let value = try splitter.value(item.value.expression, query.frame) else {
        throw ScriptError(.type, "a column cannot be made of this", at: span)
      }
      switch try ItemValue.content(value, span) {
      case .vector(let column), .scalar(let column): result.append(item.names[0], column)
      }
    }
    result.isScalar = true
    return try query.finish(&result, alignedColumns: nil)
  }
}
