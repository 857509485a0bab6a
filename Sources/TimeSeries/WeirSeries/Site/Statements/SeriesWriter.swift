import Synchronization
import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// A table of a time-series database that programs, engines and handlers append rows to.
///
/// Rows have a value for each column; those for a super table have the name of their child first, and may have its
/// tags last. Times are those of the session's clocks.
package final class SeriesWriter: HeapObject, RowTarget, ReadableRows, TextRepresentable, @unchecked Sendable {
  // Unchecked: the lock of the site guards what changes.
  /// The first stored property, because `LeakCheck` wants a table to be released before its site.
  private var target: SeriesSite.Found
  private let site: SeriesSite
  private let session: SessionContext
  private let name: QualifiedName
  package let nodeID: String
  private let scope: SeriesLock.Scope
  /// The value of `SeriesSite.dropCount` at which `target` was looked up.
  private var dropCount = -1
  private var showsUTC = false
  private var record: SingleRowRecord?
  /// The version of the store that `record` belongs to.
  private var version = -1

  /// - Throws: `.name` when there is no such table.
  package init(_ name: QualifiedName, in session: SessionContext) throws {
    site = SeriesSite.of(session)
    session.adoptLocalZone()
    let own = SessionFactory.engineHelper(of: session, output: SilentOutput())
    (self.session, self.name, scope) = (own, name, site.scope(of: [name], in: own))
    let found = try site.withLock(on: scope, locksHome: false) { [site] in
      try site.tableOrFamily(name, in: own, for: .describe)
    }
    target = found
    nodeID = "table:\(found.database.name).\(found.name)"
  }

  /// Looks the table up again when it may have been dropped. Called under the lock of the site.
  /// - Throws: `.name` when it no longer exists.
  private func findTarget() throws {
    guard dropCount != site.dropCount else { return }
    target = try site.tableOrFamily(name, in: session, for: .describe)
    (dropCount, version) = (site.dropCount, -1)
    showsUTC = session.seriesZone.isUTC
  }

  private static func columns(of target: SeriesSite.Found) -> [SeriesColumn] {
    switch target {
    case .table(let table): table.columns
    case .family(let family): family.columns
    }
  }

  package var displayText: String { "<table \(name.parts.map(\.text).joined(separator: "."))>" }
  package var kind: TableKind { .regular }
  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  package func readableRows() throws -> TableSnapshot? { try site.table(name, in: session).snapshot }

  package func columnShape() throws -> TableSnapshot {
    let target = try site.lock.withLock(on: scope) {
      if site.journal == nil, site.depth == 0 { try site.openJournal(locksHome: false) }
      try findTarget()
      return self.target
    }
    let columns = SeriesWriter.columns(of: target)
    switch target {
    case .table(let table):
      return try TableSnapshot(
        names: columns.map(\.name),
        columns: try columns.map { try $0.type.storage(table.database.precision).empty() })
    case .family(let family):
      return try TableSnapshot(
        names: [SeriesSource.tableName] + columns.map(\.name),
        columns: [try Vector.empty(.string)]
          + (try columns.map { try $0.type.storage(family.database.precision).empty() }))
    }
  }

  package func append(_ columns: [Vector]) throws -> Int {
    if let added = try appendAsRow(columns) { return added }
    var names: [String] = try columnShape().names
    if columns.count != names.count {
      let tags: [String] = site.lock.withLock(on: scope) {
        target.ownStore == nil ? [] : target.altered.tags.map(\.name)
      }
      guard columns.count == names.count + tags.count else {
        let more: String = tags.isEmpty ? "" : ", which the tags (\(tags.joined(separator: ", "))) may follow"
        throw KernelError(
          .shape, "rows of \(columns.count) columns for (\(names.joined(separator: ", ")))\(more)", rule: .columnCount)
      }
      names += tags
    }
    let rows = try TableSnapshot(names: names, columns: columns)
    return try site.withLock(on: scope, reads: false) {
      try findTarget()
      return try BulkInsert(site, session).insert(rows, into: target, columns: rows.names)
    }
  }

  /// Gives columns of one row to `appendRow`.
  /// - Returns: nil, with nothing done, for other columns.
  private func appendAsRow(_ columns: [Vector]) throws -> Int? {
    // A cell does not tell an empty string from null, but the name of a child is never empty.
    guard let first = columns.first, first.count == 1, first.storage.isFixedWidth || first.type.isLiteral,
      !first.storage.isNested, columns.dropFirst().allSatisfy({ $0.count == 1 && $0.storage.isFixedWidth })
    else { return nil }
    let row = AnyVector(capacity: columns.count)
    for column in columns { row.push(column.cell(at: 0)) }
    return try row.withCells { try appendRow($0, count: columns.count) }
  }

  package func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    try site.withLock(on: scope, reads: false) {
      try findTarget()
      try site.require(.insert, to: target.secured)
      guard showsUTC else { return nil }
      switch target {
      case .table(let table):
        guard Self.holds(values, count: count, table.columns, table.database) else { return nil }
        prepare(table.store, table.database.name, table.family?.name ?? table.name)
        return try site.store(row: values, in: table.store, of: table.ordinal, table.database, &record) ? 1 : nil
      case .family(let family):
        guard Self.holds(values + 1, count: count - 1, family.columns, family.database),
          values[0].elementType == .string
        else { return nil }
        guard let child = try family.ordinal(of: values[0].text) else { return nil }
        if AccessGate.isActive, let table = family.members[child] {
          try site.require(.insert, to: SeriesSite.Found.table(table).secured)
        }
        prepare(family.store, family.database.name, family.name)
        return try site.store(row: values + 1, in: family.store, of: child, family.database, &record) ? 1 : nil
      }
    }
  }

  /// Whether a row needs no conversion and no check.
  private static func holds(
    _ values: UnsafePointer<Cell>, count: Int, _ columns: [SeriesColumn], _ database: SeriesDatabase
  ) -> Bool {
    let precision = database.precision
    return count == columns.count && columns.indices.allSatisfy { columns[$0].holdsUnchanged(values[$0], precision) }
  }

  private func prepare(_ store: RowStore, _ database: String, _ table: String) {
    guard site.hasHome, version != store.version else { return }
    (record, version) = (SingleRowRecord(store, database: database, table: table), store.version)
  }
}

extension SeriesWriter: StreamEndpoint {}

extension SeriesWriter: UnreadRowsSource {
  package func unreadRows() throws -> (any UnreadRows)? { try site.unreadRows(of: name, in: session) }
}

extension SeriesWriter: InstantTarget {
  package var zone: TimeZone { session.seriesZone }

  package func shapeWithTags() throws -> TableSnapshot {
    let shape: TableSnapshot = try columnShape()
    let (tags, precision): ([SeriesColumn], TimePrecision) = site.lock.withLock(on: scope) {
      (target.ownStore == nil ? [] : target.altered.tags, target.database.precision)
    }
    return try TableSnapshot(
      names: shape.names + tags.map(\.name),
      columns: shape.columns + tags.map { try $0.type.storage(precision).empty() })
  }

  package func append(_ given: TableSnapshot, inUTC: [Int]) throws {
    var (rows, insert): (TableSnapshot, BulkInsert) = (given, BulkInsert(site, session))
    if !inUTC.isEmpty, !zone.isUTC {
      let shape: TableSnapshot = try shapeWithTags()
      for index in inUTC {
        if let own = shape.columnIndex(rows.names[index]), shape.columns[own].type.isDateTime {
          insert.utcColumns.insert(rows.names[index].lowercased())
        } else {
          // A column of another type gets the time that a script would see.
          rows.columns[index] = try ZoneConversion.convert(rows.columns[index], from: .utc, to: zone)
        }
      }
    } else if rows.rowCount == 1, try rows.names == columnShape().names, try appendAsRow(rows.columns) != nil {
      return
    }
    try site.withLock(on: scope, reads: false) {
      try findTarget()
      _ = try insert.insert(rows, into: target, columns: rows.names)
    }
  }

  package func greatest(_ column: String, by first: String, _ second: String) throws -> Cell {
    var query: SelectStatement = site.query(of: name)
    let keys: [SelectItem] = [first, second].map { SelectItem(expression: Expression(.quotedColumn($0))) }
    let argument = Argument(value: Expression(.quotedColumn(column)))
    let greatest = Expression(.call(Expression(.name(Name("max"))), [argument]))
    query.items = keys + [SelectItem(expression: greatest)]
    query.grouping = [GroupingClause(kind: .group, keys: keys, span: .none)]
    return try site.select(query, [:], maySpill: false, in: session)
  }
}

extension SeriesWriter: PositionedTable {
  package func position(of writer: UInt64) throws -> WritePosition? {
    let key: UInt64 = try site.lock.withLock(on: scope) {
      // A pipeline decides by its position what it writes.
      if site.journal == nil, site.depth == 0 { try site.openJournal() }
      try findTarget()
      return site.writer(writer, of: target.path)
    }
    return site.positions.withLock { $0[key] }
  }
}

extension SeriesWriter: ReopenableObject {
  package var openingCall: [String] { ["seriesTable", name.parts.map(\.seriesText).joined(separator: ".")] }
}
