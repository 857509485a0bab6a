import WeirTables

/// A table or super table at one moment: its rows, columns, children and tags.
///
/// Taking it needs the lock of the site, and copies no rows. Reading it needs no lock.
struct SeriesSnapshot {
  /// Where the values of a source's column come from.
  enum Column {
    case stored(Int, SeriesColumn)
    /// The name of the child, or one of its tags: an index in `childColumns`.
    case tag(Int)
    /// The column was dropped.
    case missing(ValueForm)
  }

  var store: StoreSnapshot
  let columns: [Column]
  /// The names of the tables, then their tags, by ordinal.
  var childColumns: [Vector]
  /// The tables whose rows it has, ascending.
  var tables: [Int]
  let precision: TimePrecision
  /// The precision in which a query reads the times; no coarser than that of the database.
  var readPrecision: TimePrecision
  /// Rows before this stored time have expired.
  var firstTime: Int64
  /// The tables for which `firstTime` holds; nil for all.
  var retainedPartition: StoreScan.RetainedPartition?
  /// The sources of virtual tables, whose `store` is empty; nil for other tables.
  var virtual: VirtualSnapshot?

  /// - Parameters:
  ///   - tables: ascending ordinals of children; nil for all tables of the source.
  ///   - now: the instant at which rows expire, in nanoseconds since 1970; nil to keep all stored rows.
  /// - Precondition: the source is a table or super table.
  init(_ source: SeriesSource, tables: [Int]? = nil, now: Int64? = nil) throws {
    guard let rows = source.store, let database = source.database else { preconditionFailure("only tables are stored") }
    self.tables = tables ?? source.ordinals
    (store, columns, precision) = (try rows.snapshot(of: self.tables), source.findColumns(), source.precision)
    readPrecision = precision
    if case .table(let table) = source.kind, table.family == nil {
      let tags = try zip(table.tagColumns, table.tags).map { try Vector.of([$1], $0.type.form) }
      childColumns = [try StringVector([table.name]) as Vector] + tags
    } else {
      childColumns = try source.superTable?.childColumns() ?? []
    }
    firstTime = now.map(database.firstTime) ?? .min
    virtual = rows.isVirtual ? try VirtualSnapshot(source.members(tables ?? source.ordinals), now: now) : nil
  }

  /// One row for each of some tables, with its name and tags. The other columns are empty.
  func childRows(_ tables: [Int], now: Int64) throws -> RowBatch {
    let values = try columns.map { column -> Vector in
      if case .tag(let place) = column { try childColumns[place].gather(tables) } else { try Vector.empty(.long) }
    }
    return RowBatch(values, count: tables.count, now: now)
  }
}

extension SeriesSource {
  /// Nil for rows that another query has made.
  var store: RowStore? { if case .table(let table) = kind { table.store } else { superTable?.store } }
  var database: SeriesDatabase? { if case .table(let table) = kind { table.database } else { superTable?.database } }

  var superTable: SuperTable? {
    switch kind {
    case .table(let table): table.family
    case .family(let family): family
    case .rows: nil
    }
  }

  /// The tables whose rows these are now.
  var ordinals: [Int] {
    if case .table(let table) = kind { return [table.ordinal] }
    return superTable.map { family in family.members.indices.filter { family.members[$0] != nil } } ?? []
  }

  /// The tables with some ordinals, except dropped ones.
  fileprivate func members(_ ordinals: [Int]) -> [SeriesTable] {
    if case .table(let table) = kind { return [table] }
    return ordinals.compactMap { superTable?.members[$0] }
  }

  /// Finds the columns by their names: the table of a stream may have changed since the source was made.
  func findColumns() -> [SeriesSnapshot.Column] {
    let own = if case .table(let table) = kind { table.columns } else { superTable?.columns ?? [] }
    let tags = if case .table(let table) = kind { table.tagColumns } else { superTable?.tags ?? [] }
    return columns.map { column in
      // A column that was dropped and added again may have another type.
      let form = column.type.form
      if let place = own.index(of: column.name), own[place].type.form == form { return .stored(place, own[place]) }
      if column.name == SeriesSource.tableName { return .tag(0) }
      return tags.index(of: column.name).flatMap { tags[$0].type.form == form ? .tag($0 + 1) : nil } ?? .missing(form)
    }
  }

  /// This source as it is now. See `SeriesSnapshot.init` for the parameters.
  func frozen(tables: [Int]? = nil, now: Int64? = nil) throws -> SeriesSource {
    var source = self
    if store != nil { source.snapshot = try SeriesSnapshot(self, tables: tables, now: now) }
    return source
  }
}

extension SeriesSource {
  /// Estimates the work of reading a range of ticks table by table, as a number of rows.
  func work(reading ticks: ClosedRange<Int64>) throws -> Int {
    guard let store else { return 0 }
    let tableWork = 64 * (store.isFamily && !isChild ? store.lines.count : 1)
    guard store.rowCount >= SeriesLock.claimedRowsMin else { return store.rowCount + tableWork }
    let parts = try parts([0], ticks: ticks)
    return (0..<parts.count).reduce(tableWork) { $0 + parts.rowCount(of: $1) }
  }

  private var isChild: Bool { if case .table = kind { true } else { false } }
}
