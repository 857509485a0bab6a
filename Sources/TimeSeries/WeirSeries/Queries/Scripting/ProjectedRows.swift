import Synchronization
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The result of a `TableProjection` on a snapshot, which is computed for the bounds of each reader.
final class ProjectedRows: HeapObject, UnreadRows, @unchecked Sendable {
  // Unchecked: the query and its context do not change.
  private let query: SelectStatement
  private let projection: TableProjection
  private let context: QueryContext
  let shape: TableSnapshot
  let rowsMax: Int
  private let whole = Mutex<TableSnapshot?>(nil)
  private let scanCount = Atomic<Int>(0)

  /// Below this number of rows, reading them all costs no more than binding the query twice.
  private static let rowsMin: Int = 4_096
  /// The number of scans of the whole table after which its rows are kept.
  private static let scansMax: Int = 4

  /// Nil for a query of another form, and for a small table.
  init?(_ query: SelectStatement, _ context: QueryContext, naming: ([String]) throws -> [String]) throws {
    guard let projection = try TableProjection(query, context) else { return nil }
    let rowCount: Int = try projection.source.parts([], ticks: Int64.min...Int64.max).rowCount
    guard Shortcut.pruning.pays(rowCount, from: Self.rowsMin) else { return nil }
    var empty = query
    empty.conditions.append(Expression(.constant(.bool(false))))
    var shape = try Self.run(empty, context)
    shape.names = try naming(shape.names)
    self.shape = shape
    rowsMax = rowCount
    self.query = query
    self.projection = projection
    self.context = context
  }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func readableRows() throws -> TableSnapshot? { try rows(within: [], first: nil) }

  func rows(within bounds: [RowBound], first: Int?) throws -> TableSnapshot {
    if let rows = whole.withLock({ $0 }) { return rows }
    var conditions = BoundConditions(projection.source, try context.counting(in: projection.source.precision))
    for bound in bounds {
      if let column = projection.columns.dropFirst(bound.bound.column).first?.index {
        try conditions.add(bound, on: column)
      }
    }
    var narrowed = query
    narrowed.conditions += conditions.expressions
    narrowed.limit = first.map { LimitClause(count: conditions.constant(.integer(Int64($0), .long))) }
    if first != nil || conditions.skipsRows
      || !conditions.expressions.isEmpty && scanCount.wrappingAdd(1, ordering: .relaxed).newValue <= Self.scansMax
    {
      return try Self.run(narrowed, conditions.context, names: shape.names)
    }
    let rows = try Self.run(query, context, names: shape.names)
    whole.withLock { $0 = rows }
    return rows
  }

  private static func run(
    _ query: SelectStatement, _ context: QueryContext, names: [String]? = nil
  ) throws -> TableSnapshot {
    let result = try QueryRun(context: context).run(query)
    let clock = SeriesClock(precision: result.precision, zone: context.clock.zone)
    let table = try result.table(clock)
    if let session = context.caller?.statementSession { try result.reportOrigins(of: table, clock, in: session) }
    var rows =
      try query.hints.contains(InstantColumn.hint) ? result.addingInstants(to: table.snapshot, clock) : table.snapshot
    rows.names = names ?? rows.names
    return rows
  }
}

extension SeriesResult {
  /// The shown rows with an `InstantColumn` for each column of timestamps, if the zone needs them.
  func addingInstants(to shown: TableSnapshot, _ clock: SeriesClock) throws -> TableSnapshot {
    guard clock.zone.changesClocks else { return shown }
    var rows: TableSnapshot = shown
    for index in shown.names.indices where columns[index].type.form == .time {
      rows.names.append(InstantColumn.name(for: shown.names[index]))
      rows.columns.append(try clock.precision.stored(values[index]))
    }
    return rows
  }
}
