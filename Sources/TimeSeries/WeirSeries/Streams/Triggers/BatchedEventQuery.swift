import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The query of a stream, bound once to run for many events at a time.
///
///     guard case .together(let query) = try BatchedEventQuery.way(of: plan) else { … }
///     let result = try query.run(batch)
///
/// Each event is a range of the rows, and each placeholder a column. The result for an event is that of `EventQuery`.
final class BatchedEventQuery {
  enum Way {
    case together(BatchedEventQuery)
    case separately(reason: String)
  }

  /// The results of a batch of events.
  struct Results {
    /// `partitions` has the offset of each row's event, ascending.
    var rows: SeriesResult
    /// By offset: whether the event has no rows here, and needs a run of its own.
    var isLeftOut: [Bool]
  }

  private enum Items {
    case aggregates(AggregateStates)
    case rowWise([VectorExpression])
  }

  /// The indices of the source's columns that it reads.
  let used: Set<Int>
  private let columns: [SeriesColumn]
  private let items: Items
  private let filter: VectorExpression?
  private let placeholders: [EventPlan.Placeholder]
  /// The index of the first placeholder among the columns of a batch.
  private let firstPlaceholder: Int
  private let clock: SeriesClock
  private let legacy: LegacyRules

  // MARK: Binding

  /// - Throws: `.memory` and `.interrupted`.
  static func way(of plan: EventPlan) throws -> Way {
    guard let query = plan.query else { return .separately(reason: "there is no query") }
    guard Shortcut.groupedEvaluation.isOn else { return .separately(reason: "`groupedEvaluation` is off") }
    if let reason = obstacle(in: query.statement, plan) { return .separately(reason: reason) }
    let named = query.statement.operandNames
    let placeholders = plan.placeholders.filter { named.contains($0.key) }.sorted { $0.key < $1.key }
    // Such a constant is converted by other rules than a column.
    if let name = placeholders.first(where: { $0.value.type.form.isFractional || $0.value.type.kind == .json })?.key {
      return .separately(reason: "`\(name)` is no integer, time or string")
    }
    do {
      // This finds a string that is used as a timestamp, which is an error for some events only.
      let constants = placeholders.map { _, placeholder in
        VectorExpression.constant(placeholder.type.form == .text ? .text("?") : .integer(1), placeholder.type)
      }
      var first = plan.source.source.columns.count
      if case .aggregates(let states) = try Self(query, plan, placeholders, constants, at: first).items {
        first = max(first, states.query.values.count)
      }
      let columns = placeholders.enumerated().map { VectorExpression.column(first + $0, $1.value.type) }
      return .together(try Self(query, plan, placeholders, columns, at: first))
    } catch {
      let cause = ScriptError(error, at: .none)
      if cause.kind == .memory || cause.kind == .interrupted { throw error }
      return .separately(reason: "it cannot be bound for all events at once (\(cause.text))")
    }
  }

  private static let clauses: ClauseSet = [.conditions, .exec, .hints]

  /// Why the text of a query or trigger rules batches out; nil if it does not.
  private static func obstacle(in query: SelectStatement, _ plan: EventPlan) -> String? {
    guard case .table(let table)? = query.source?.kind, table.tableName?.last.seriesText == "%%trows",
      query.setOperations.isEmpty, query.commonTables.isEmpty
    else { return "its only source is not `%%trows`" }
    if plan.source.store.isVirtual { return "the table is virtual" }
    if let clause = query.clauses.first(where: { $0.word != .where }) { return "it has `\(clause.word.rawValue)`" }
    guard query.hasOnly(Self.clauses), query.items.first?.expression.withoutDistinct == nil
    else { return "it chooses or arranges the rows of an event" }
    let expressions = query.rowExpressions + [plan.options.filter].compactMap { $0 }
    guard expressions.allSatisfy(\.isOwn) else { return "it has a subquery or script code" }
    let functions = SequenceFunction.names.union(["rand", "top", "bottom", "histogram", "interp"])
    if let name = expressions.flatMap(\.calledFunctions).filter(functions.contains).min() {
      return "it calls `\(name)`"
    }
    return query.operandNames.filter { $0.hasPrefix("_qstart") || $0.hasPrefix("_qend") }.min().map {
      "it names `\($0)`"
    }
  }

  /// - Parameter values: an expression for each placeholder.
  private init(
    _ query: EventQuery, _ plan: EventPlan, _ placeholders: [(key: String, value: EventPlan.Placeholder)],
    _ values: [VectorExpression], at firstPlaceholder: Int
  ) throws {
    let source = plan.asSource(try plan.noRows())
    var moment = StreamMoment { source }
    moment.values = Dictionary(uniqueKeysWithValues: zip(placeholders.map(\.key), values))
    let context = query.context(moment, now: 0)
    var statement = try source.naming(source.expandingPicks(of: source.countingRows(of: query.statement)))
    // `QueryBinding` would take the placeholders of a condition for constant bounds of the time.
    let conditions = statement.conditions.flatMap(\.conjuncts)
    statement.conditions = []
    let binding = try QueryBinding(statement, source, context)
    let tests = try conditions.map { binding.binder.condition(try binding.binder.bind($0)) }
    filter = tests.isEmpty ? nil : binding.binder.joined(tests, by: .and)
    if binding.hasAggregates {
      let windowed = try binding.windowed()
      items = .aggregates(AggregateStates(windowed))
      columns = windowed.items.map { SeriesColumn(name: $0.name, type: $0.expression.type) }
    } else {
      let projection = try ProjectionQuery(binding)
      items = .rowWise(projection.expressions)
      columns = projection.columns
    }
    guard context.caller?.isUsed != true else { throw KernelError.unsupported("a value needs script code") }
    used = binding.used
    self.placeholders = placeholders.map(\.value)
    self.firstPlaceholder = firstPlaceholder
    clock = context.clock
    legacy = context.owner.legacy
  }

  // MARK: Running

  /// - Precondition: the events have the same `now`.
  func run(_ batch: EventRowReader.Batch) throws -> Results {
    let now = clock.precision.ticks(ofNanoseconds: batch.events.first?.now ?? 0)
    let values = try placeholders.map { try Vector.of(batch.events.lazy.map($0.value), $0.type.form) }
    var isLeftOut = [Bool](repeating: false, count: batch.events.count)
    for offset in batch.leftOut { isLeftOut[offset] = true }
    // A constant null takes any type.
    for column in values where column.hasNull {
      for offset in isLeftOut.indices where column.isNull(at: offset) { isLeftOut[offset] = true }
    }
    var rows = batch.rows
    rows.columns = try adding(values, of: rows.tables.map { Int($0) }, to: rows.columns)
    if let filter, rows.count > 0 { try rows.keep(try filter.trueRows(in: rows.batch(now: now))) }
    var result: SeriesResult
    switch items {
    case .rowWise(let expressions):
      result = SeriesResult(
        columns: columns, values: try expressions.map { try $0.values(rows.batch(now: now)) }, count: rows.count,
        partitions: rows.tables.map { Int($0) })
    case .aggregates(let states):
      result = try aggregate(rows, states, placeholders: values, eventCount: isLeftOut.count, now: now)
    }
    if isLeftOut.contains(true) { try result.keep((0..<result.count).filter { !isLeftOut[result.partitions[$0]] }) }
    result.precision = clock.precision
    return Results(rows: try result.storable(clock), isLeftOut: isLeftOut)
  }

  /// Some columns, and after them the placeholders.
  /// - Parameter offsets: the event of each row.
  private func adding(_ placeholders: [Vector], of offsets: [Int], to columns: [Vector]) throws -> [Vector] {
    try columns + repeatElement(Vector.empty(.long), count: firstPlaceholder - columns.count)
      + placeholders.map { try $0.gather(offsets) }
  }

  private func aggregate(
    _ rows: SeriesSource.Rows, _ states: AggregateStates, placeholders: [Vector], eventCount: Int, now: Int64
  ) throws -> SeriesResult {
    let query = states.query
    var rows = rows
    if states.needOrder,
      let order = try PartitionOrder.sorting(by: [FixedVector(words: rows.tables), rows.columns[0]], SerialThreads())
    {
      try rows.keep(order)
    }
    var (offsets, ranges): ([Int], [Range<Int>]) = ([], [])
    var end = 0
    let countsRows = query.countsNothing(legacy)
    for offset in 0..<eventCount {
      let first = end
      while end < rows.count, rows.tables[end] == offset { end += 1 }
      // A count over no rows is one row.
      guard first < end || countsRows else { continue }
      offsets.append(offset)
      ranges.append(first..<end)
    }
    var inputs = try query.values(of: rows.columns, times: rows.columns[0], inputCount: rows.count, now: now)
    inputs.isOrdered = states.needOrder
    let table = try SortedAggregation(states: states, now: now, legacy: legacy)
      .windows(of: SortedRows(inputs, partitions: ranges))
    let values = table.values.compactMap { $0 }
    precondition(values.count == table.values.count, "a query without windows and keys has only values of rows")
    let batch = RowBatch(try adding(placeholders, of: offsets, to: values), count: offsets.count, now: now)
    var result = SeriesResult(
      columns: columns, values: try query.items.map { try $0.expression.values(batch) }, count: offsets.count,
      partitions: offsets)
    if !legacy.settlesEmptyInputByCounts, values.contains(where: \.hasNull) {
      try result.keep(offsets.indices.filter { !query.findsNoValue(in: table, at: $0) })
    }
    return result
  }
}

extension SelectStatement {
  /// The names among the items and conditions in small letters, also those of the form `a.b`.
  fileprivate var operandNames: Set<String> {
    var names: Set<String> = []
    for expression in rowExpressions {
      expression.forEachPart { part in
        if let name = part.tableName { names.insert(name.parts.map { $0.text.lowercased() }.joined(separator: ".")) }
        return true
      }
    }
    return names
  }
}
