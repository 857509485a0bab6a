import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Reads a result of another database into a table. The driver fetches the next batch while the last one is stored.
///
///     let table = try ForeignImport(call).run("select * from trades", on: connection)
final class ForeignImport {
  /// The table that gets the rows. While it is void, the first batch makes one.
  var target: Cell = .void
  /// Makes an empty target for rows like these. Without it, the result is a table in memory.
  var create: ((Table) throws -> Cell)?
  /// The names and types to read; by default those of the target, or else those that the database declares.
  var schema: TableSnapshot?
  var transform: Function?
  var batchRows: Int = 262_144
  private(set) var storedCount: Int = 0
  private let session: SessionContext
  private let span: SourceSpan
  private let checkOrder: ([String], any RowTarget) throws -> Void
  /// Whether `target` is a table in memory that this import has made.
  private var ownsTarget: Bool = false

  init(_ call: borrowing Call) {
    session = call.session
    span = call.span
    checkOrder = { [session, span = call.span] in try session.checkColumnOrder($0, into: $1, at: span) }
  }

  func run(_ sql: String, on connection: ForeignConnection) throws -> Cell {
    let keepsRows: Bool = !target.isVoid || create != nil
    let needsTypes: Bool = target.isVoid || transform != nil
    var note: String { keepsRows ? "; \(storedCount) \(storedCount == 1 ? "row was" : "rows were") stored" : "" }
    let times: ImportedTimes = ImportedTimes(
      session: session, span: span, instants: transform == nil ? target.rowTarget as? any InstantTarget : nil)
    do {
      try connection.exclusively {
        defer { connection.finishResult() }
        let columns: [ForeignColumn] = try connection.perform {
          [link = connection.link, converts = times.zone != nil] in
          try link.start(sql, needsTypes: needsTypes, wantsInstants: converts)
        }
        try read(columns, times, connection)
      }
    } catch let error as KernelError where error.kind != .interrupted {
      throw KernelError(error.kind, error.text + note, hint: error.hint, cause: error.cause)
    } catch  where keepsRows && storedCount > 0 {
      session.notify("weir: the import has stopped" + note)
      throw error
    }
    return target.isVoid ? .missing : target.copy()
  }

  private func read(_ declared: [ForeignColumn], _ times: ImportedTimes, _ connection: ForeignConnection) throws {
    guard !declared.isEmpty else { return }
    let columns: [ForeignColumn] = try requested(declared)
    try times.check(columns)
    for column in columns where column.hasSixDigits {
      try session.warn(
        .lostFraction, at: span, "the database sends only six digits of the `float` column `\(column.name)`",
        hint: "read it with a plain `select`, or cast it to `double`", subject: column.name)
    }
    // A new table needs the final types, which may depend on the last row.
    let rowsMax: Int? = target.isVoid && columns.contains { $0.widens && $0.isGuess } ? nil : batchRows
    func prefetch() throws -> ForeignBatch {
      let batch: ForeignBatch = try ForeignBatch(columns, rowsMax: rowsMax)
      connection.begin { [link = connection.link] in
        try link.fetch(into: batch)
        return []
      }
      return batch
    }
    var next: ForeignBatch? = try prefetch()
    defer { next?.isCancelled.store(true, ordering: .relaxed) }
    while let batch = next {
      try connection.wait()
      next = batch.isLast ? nil : try prefetch()
      guard batch.skippedResults == 0 else {
        throw KernelError(
          refusing: .lostRows, "the statement has \(batch.skippedResults + 1) results, and only one can be read",
          spelling: "read each result with a query of its own")
      }
      guard batch.rowCount > 0 || target.isVoid else { continue }
      if batch.values.contains(where: \.hasEmptyString) {
        (session.timeSeries as? any ImportObserver)?.note(.emptyStrings)
      }
      let instants: (any InstantTarget)? = try times.convert(batch) ? times.instants : nil
      let vectors: [Vector] = try columns.map { try $0.vector(of: batch.values.removeFirst()) }
      try store(try transformed(try Table(names: columns.map(\.name), columns: vectors)), inUTC: instants)
    }
  }

  private func requested(_ declared: [ForeignColumn]) throws -> [ForeignColumn] {
    var columns: [ForeignColumn] = declared
    let shape: TableSnapshot? = try schema ?? (transform == nil ? target.rowTarget?.columnShape() : nil)
    if let shape, shape.columns.count != columns.count {
      throw KernelError.value(
        "the result has \(columns.count) columns, but \(schema == nil ? "the table" : "`schema`") has \(shape.columns.count)"
      )
    }
    let given: [String] = columns.indices.map { columns[$0].name.isEmpty ? "col\($0)" : columns[$0].name }
    let names: [String] = schema?.names ?? ColumnNames.unique(given, separator: "_")
    for index in columns.indices {
      columns[index].name = names[index]
      guard let model = shape?.columns[index] else { continue }
      try columns[index].request(model.type, scale: model.scale, isArray: model.storage == .array)
    }
    return columns
  }

  private func transformed(_ rows: Table) throws -> Table {
    guard let transform else { return rows }
    guard let table = try FunctionCall.apply(transform, session, .table(rows)).table else {
      throw KernelError.type("`transform` must return a table")
    }
    return table
  }

  /// - Parameter instants: the target, if the timestamps are in UTC.
  private func store(_ table: Table, inUTC instants: (any InstantTarget)?) throws {
    let rows: TableSnapshot = table.snapshot
    if target.isVoid, let create { target = try create(table) }
    guard let receiver = target.rowTarget else {
      target = .table(try Table(names: rows.names, columns: rows.columns))
      ownsTarget = true
      return storedCount = rows.rowCount
    }
    if ownsTarget, transform == nil, let earlier = target.table?.snapshot {
      // A later batch may have needed a wider type.
      let pairs: [(Vector, Vector)] = Array(zip(earlier.columns, rows.columns))
      if pairs.contains(where: { $1.type.storage.width > $0.type.storage.width }) {
        let wider: [Vector] = try pairs.map {
          $1.type.storage.width > $0.type.storage.width ? try $0.cast(to: $1.type) : $0
        }
        target = .table(try Table(names: earlier.names, columns: wider))
        return try store(table, inUTC: instants)
      }
    }
    if storedCount == 0 { try checkOrder(rows.names, receiver) }
    // An append of any other number of columns gives the error for that.
    guard let instants, case let names = try instants.shapeWithTags().names,
      try [names.count, instants.columnShape().names.count].contains(rows.columns.count)
    else { return storedCount += try receiver.append(rows.columns) }
    try instants.append(
      try TableSnapshot(names: Array(names.prefix(rows.columns.count)), columns: rows.columns),
      inUTC: rows.columns.indices.filter { rows.columns[$0].rowType.isDateTime })
    storedCount += rows.rowCount
  }
}
