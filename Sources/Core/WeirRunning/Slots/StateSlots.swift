import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Metrics made of incremental aggregates. `sum(price * qty) / sum(qty)` has two; the division is computed from their
/// results.
///
/// Each slot adds its rows in order of arrival, as `group by` does, so the results have the same bits. Several slots
/// are merged as the partial aggregates of partitions are.
final class StateSlots: SlotMetrics {
  /// An argument of aggregates.
  private enum Argument {
    case column(Int)
    case expression(Node, like: Vector, SourceSpan)
  }

  private struct Aggregation {
    let states: AggregateSlots
    /// Indices in `arguments`; equal for an aggregate of one column.
    let first: Int
    let second: Int
  }

  /// A metric as an expression over aggregations.
  private struct Item {
    /// Nil for a metric that is its only aggregation.
    let node: Node?
    /// Indices in `aggregations`: the columns of `node`.
    let operands: [Int]
  }

  let samples: [Vector]
  let formerCollisions: [String]
  let canTakeBack = false
  let plainColumns: [Int]?
  /// The columns that are the arguments; nil if one is an expression.
  private let argumentColumns: [Int]?
  private let session: SessionContext
  private let arguments: [Argument]
  private let aggregations: [Aggregation]
  private let items: [Item]
  /// The aggregations whose states release 0.5.0 saved. The others had collided with one of these.
  private let formerAggregations: [Aggregation]
  /// The values of `arguments` for the current batch.
  private var values: [Vector] = []
  private var layout = StateLayout()

  /// - Returns: nil when an item has an aggregate without an incremental state.
  init?(_ split: MetricAggregates, over shape: TableSnapshot) throws {
    session = split.binder.lowerer.session
    let collector = AggregationCollector(shape, split.binder)
    var keys: [StateKey] = []
    var aggregations: [Aggregation] = []
    var indices: [ObjectIdentifier: Int] = [:]
    for (part, key) in zip(split.analysis.parts, split.keys) {
      if !keys.contains(key) {
        guard let found = try collector.aggregate(part.value.expression) else { return nil }
        keys.append(key)
        let call = PlainCall.isRowCount(part.value.expression) ? nil : PlainCall(part.value.expression)
        let places = [found.first, found.second].prefix(call?.arguments.count ?? 0)
        layout.add(call?.name ?? "count", over: places.map { collector.arguments[$0].sample })
        aggregations.append(Aggregation(states: found.states, first: found.first, second: found.second))
      }
      indices[ObjectIdentifier(part)] = keys.firstIndex(of: key)
    }
    var items: [Item] = []
    for (written, item) in split.items {
      let combination = try split.analysis.combination(of: item, split.binder)
      let operands = combination?.operands ?? [item]
      guard written.aliases.count < 2, operands.allSatisfy({ $0.role != nil }) else { return nil }
      items.append(Item(node: combination?.node, operands: operands.compactMap { indices[ObjectIdentifier($0)] }))
    }
    formerCollisions = split.formerCollisions
    formerAggregations = keys.indices.filter { index in
      keys.firstIndex { $0.spelling == keys[index].spelling } == index
    }.map { aggregations[$0] }
    arguments = collector.arguments.map { argument in
      argument.column.map { .column($0) } ?? .expression(argument.node, like: argument.sample, argument.span)
    }
    argumentColumns = collector.arguments.contains { $0.column == nil } ? nil : collector.arguments.compactMap(\.column)
    plainColumns = collector.arguments.allSatisfy(\.isPlain) ? collector.arguments.flatMap(\.operands) : nil
    self.aggregations = aggregations
    self.items = items
    samples = try StateSlots.values(of: items, aggregations, SlotRuns(), session)
  }

  func reserve(_ count: Int) { for aggregation in aggregations { aggregation.states.reserve(count) } }

  func clear(_ slots: [Int32]) { for aggregation in aggregations { aggregation.states.clear(slots) } }

  // MARK: Rows

  func begin(_ rows: TableSnapshot) throws {
    if let argumentColumns {
      for index in argumentColumns { values.append(rows.columns[index]) }
      return
    }
    session.measureStack()
    let cells = ArgumentList(capacity: rows.columns.count)
    for column in rows.columns {
      cells.push(.vector(column.count > rows.rowCount ? column.slice(0, rows.rowCount) : column))
    }
    values = try session.withFrame { frame in
      try arguments.map { argument in
        switch argument {
        case .column(let index): rows.columns[index]
        case .expression(let node, let sample, let span):
          try StateSlots.column(try frame.evaluate(node, over: cells.base), like: sample, rows.rowCount, span)
        }
      }
    }
  }

  private static func column(
    _ value: borrowing Cell, like sample: Vector, _ rowCount: Int, _ span: SourceSpan
  ) throws -> Vector {
    let column = try value.vector ?? Vector.repeating(value, count: rowCount)
    guard column.count == rowCount else {
      throw ScriptError(.shape, "the expression has \(column.count) values for \(rowCount) rows", at: span)
    }
    if column.type == sample.type, column.storage == sample.storage, column.scale == sample.scale { return column }
    let converted = try sample.emptyLike(capacity: rowCount)
    try converted.append(contentsOf: column)
    return converted
  }

  func add(_ rows: Range<Int>, to slots: UnsafePointer<Int32>) throws {
    for aggregation in aggregations {
      let (first, second) = (values[aggregation.first], values[aggregation.second])
      if first.count == rows.count {
        try aggregation.states.add(first, second, to: slots)
      } else {
        try aggregation.states.add(
          first.slice(rows.lowerBound, rows.count), second.slice(rows.lowerBound, rows.count), to: slots)
      }
    }
  }

  func takeBack() { preconditionFailure("states cannot be taken back") }

  func end() { values.removeAll(keepingCapacity: true) }

  func encode(slotCount: Int) throws -> [Vector] {
    reserve(slotCount)
    return try layout.marking(try aggregations.map { try $0.states.encode(slotCount: slotCount) })
  }

  func decode(_ columns: [Vector], slotCount: Int) throws {
    let columns = try layout.states(in: columns)
    let saved = columns.count == aggregations.count || formerCollisions.isEmpty ? aggregations : formerAggregations
    guard columns.count == saved.count else { throw RunningFunction.damaged }
    reserve(slotCount)
    for (aggregation, column) in zip(saved, columns) {
      try aggregation.states.decode(column, slotCount: slotCount)
    }
  }

  // MARK: Values

  func values(_ runs: SlotRuns) throws -> [Vector] {
    session.measureStack()
    return try StateSlots.values(of: items, aggregations, runs, session)
  }

  private static func values(
    of items: [Item], _ aggregations: [Aggregation], _ runs: SlotRuns, _ session: SessionContext
  ) throws -> [Vector] {
    let columns = try aggregations.map { try $0.states.values(runs) }
    return try session.withFrame { frame in
      try items.map { item in
        guard let node = item.node else { return columns[item.operands[0]] }
        let cells = ArgumentList(capacity: item.operands.count)
        defer { withExtendedLifetime(cells) {} }
        for operand in item.operands { cells.push(.vector(columns[operand])) }
        let value = try frame.evaluate(node, over: cells.base)
        guard let vector = value.vector else { return try Vector.repeating(value, count: runs.count) }
        guard vector.count == runs.count else {
          throw ScriptError(
            .shape, "the metric has \(vector.count) values for \(runs.count) groups of rows", at: node.span)
        }
        return vector
      }
    }
  }
}

/// Finds the aggregates in metrics and the arguments that they have, each once.
private final class AggregationCollector {
  struct Argument {
    let column: Int?
    let node: Node
    let sample: Vector
    let span: SourceSpan
    let operands: [Int]
    /// Whether no row can make it fail.
    let isPlain: Bool
  }

  private(set) var arguments: [Argument] = []
  private var known: [ExpressionKey: Int] = [:]
  private let shape: TableSnapshot
  private let binder: QueryBinder
  private let cells: ArgumentList

  init(_ shape: TableSnapshot, _ binder: QueryBinder) {
    self.shape = shape
    self.binder = binder
    cells = ArgumentList(capacity: shape.columns.count)
    for column in shape.columns { cells.push(.vector(column.slice(0, 0))) }
  }

  /// The states of an aggregate, and its columns among `arguments`; nil for anything else, and for an aggregate without
  /// states for such columns.
  func aggregate(_ expression: Expression) throws -> (states: AggregateSlots, first: Int, second: Int)? {
    if PlainCall.isRowCount(expression) {
      let any = try argument(Expression(.quotedColumn(shape.names[0]), span: expression.span))
      return MergeForm.size.slots([shape.columns[0]]).map { ($0, any ?? 0, any ?? 0) }
    }
    guard let call = PlainCall(expression),
      let form = (binder.lowerer.function(named: call.name) as? BuiltinFunction)?.declaration.merge,
      call.arguments.count == form.columnCount, call.arguments.allSatisfy(isOfEachRow)
    else { return nil }
    var places: [Int] = []
    for value in call.arguments {
      guard let place = try argument(value) else { return nil }
      places.append(place)
    }
    return form.slots(places.map { arguments[$0].sample }).map { ($0, places[0], places[places.count - 1]) }
  }

  /// Snapshots up to release 0.6.0 have the rows of an aggregate over `iif`, and no state.
  private func isOfEachRow(_ expression: Expression) -> Bool {
    binder.lowerer.session.legacy.keepsRowsOfChoices ? binder.isElementwise(expression) : binder.isOfEachRow(expression)
  }

  /// Nil for an argument that reads no column: aggregates of a constant do not depend on the number of rows.
  private func argument(_ expression: Expression) throws -> Int? {
    let key = binder.key(of: expression)
    if let place = known[key] { return place }
    let bound = try binder.bind(expression)
    guard !bound.columns.isEmpty,
      let sample = try binder.lowerer.session.withFrame({ try $0.evaluate(bound.node, over: cells.base) }).vector
    else { return nil }
    let column = binder.column(expression)
    arguments.append(
      Argument(
        column: column, node: bound.node, sample: sample, span: expression.span, operands: bound.columns,
        isPlain: column != nil || cannotFail(expression)))
    known[key] = arguments.count - 1
    return arguments.count - 1
  }

  /// Whether it is arithmetic of numbers. Strings may be unreadable, integers and decimals overflow, and notes may be
  /// errors.
  private func cannotFail(_ expression: Expression) -> Bool {
    let session: SessionContext = binder.lowerer.session
    guard Shortcut.singleRows.isOn, !session.failsOnWarnings, expression.isArithmetic else { return false }
    return !expression.hasPart { part in
      guard let bound = try? binder.bind(part),
        let value = try? session.withFrame({ EmbeddedValue(try $0.evaluate(bound.node, over: cells.base)) })
      else { return true }
      let type: ElementType = value.cell.elementType
      if part.overflow == .fails, !type.isFloating, !bound.columns.isEmpty { return true }
      return !(type.isNumeric || type == .bool) || type.isDecimal || bound.columns.isEmpty && !value.cell.isScalar
    }
  }
}
