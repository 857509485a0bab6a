import WeirTables

/// What a stream reads: a table, or the children of a super table.
final class StreamSource {
  /// The columns as they were when the stream was made. Rows are brought into this order, whatever the table has
  /// become.
  private(set) var source: SeriesSource
  /// Indices of the columns that the stream needs of each row.
  let used: Set<Int>
  private(set) var family: SuperTable?
  private(set) var table: SeriesTable?
  private(set) var store: RowStore
  /// The step that the core is taking, and later ones, whose changes the table has already.
  var pendingSteps: ArraySlice<StreamStep> = []
  let ledger = RowLedger()
  /// Rows before this tick may have been removed, whatever the clock and `keep` say now.
  var expiredBefore = Int64.min
  /// While the query of a trigger runs: `keys` returns the rows that the windows of a partition have in a range of
  /// ticks, as `encoder` numbers them. Nil for nested windows.
  var countedRows: (encoder: RowEncoder, keys: (_ partition: [Scalar], ClosedRange<Int64>) throws -> [RowLedger.Key])?
  /// For a virtual table: the databases that store its columns.
  var originDatabases: [SeriesDatabase] = []
  /// For a topic: the names that some of these columns have now.
  var presentNames: [String: String] = [:]
  private var columns: [SeriesSnapshot.Column] = []
  /// The version of the store that `columns` belongs to.
  private var version = -1
  /// Stands for the columns that the stream does not need.
  private let empty: Vector

  init(_ source: SeriesSource, used: Set<Int>) throws {
    (self.source, self.used, empty) = (source, used, try Vector.empty(.long))
    switch source.kind {
    case .table(let table): (self.table, family, store) = (table, nil, table.store)
    case .family(let family): (table, self.family, store) = (nil, family, family.store)
    case .rows: preconditionFailure("a stream reads a table")
    }
    for table in store.isVirtual ? tables : [] {
      for origin in table.originTables where !originDatabases.contains(where: { $0 === origin.database }) {
        originDatabases.append(origin.database)
      }
    }
  }

  /// Goes on with a copy of the table in a `DatabaseVersion`, or with the original.
  func redirect(to other: SeriesSource) {
    source = other
    if case .table(let own) = other.kind { table = own } else { family = other.superTable }
    store = other.store ?? store
    version = -1
  }

  /// The super table that it reads, or whose child.
  var superTable: SuperTable? { family ?? table?.family }

  func reads(_ other: SuperTable) -> Bool { superTable === other }

  /// Whether it reads a table, perhaps as one of several children.
  func reads(_ other: SeriesTable) -> Bool { table.map { $0 === other } ?? (family === other.family) }

  var name: String { table?.name ?? family?.name ?? "" }
  /// Whether the table is still one of its database.
  var isAttached: Bool {
    if let table { return table.database.table(table.name) === table }
    return family.map { $0.database.superTable($0.name) === $0 } ?? false
  }

  var database: String { table?.database.name ?? family?.database.name ?? "" }

  /// The time of the last stored row in ticks; nil without rows.
  var lastTime: Int64? { tables.compactMap(\.lastTick).max() }

  // MARK: Rows

  private func findColumns() -> [SeriesSnapshot.Column] {
    var present: SeriesSource = source
    for (index, column) in source.columns.enumerated() {
      present.columns[index].name = presentNames[column.name] ?? column.name
    }
    return present.findColumns()
  }

  /// Rows of the head. Columns that the stream does not need are empty.
  /// - Parameter shared: keeps the columns of these rows for other streams.
  func read(_ rows: RowNumbers, sharing shared: SharedRows? = nil) throws -> SeriesSource.Rows {
    if version != store.version { (columns, version) = (findColumns(), store.version) }
    var values = [Vector](repeating: empty, count: columns.count)
    let tables =
      table.map { [Word](repeating: Word($0.ordinal), count: rows.count) }
      ?? shared?.tables ?? rows.owners(store.owners)
    if table == nil { shared?.tables = tables }
    for index in used {
      switch columns[index] {
      case .stored(let place, let column):
        let read = try shared?.columns[place] ?? self.values(of: column, at: place, in: rows)
        shared?.columns[place] = read
        values[index] = shared == nil ? read : read.sharingHeader()
      case .tag(let place): values[index] = try tag(place, of: tables)
      case .missing(let form): values[index] = try Vector.repeating(.null, form, count: rows.count)
      }
    }
    return SeriesSource.Rows(columns: values, tables: tables)
  }

  /// The rows of a change of the head.
  /// - Parameter asWritten: see `SeriesStream.takesWrittenValues`.
  func input(of change: StreamChange, asWritten: Bool, sharing shared: SharedRows? = nil) throws -> StreamInput {
    let inserted = try read(change.inserted, sharing: shared)
    guard !change.replaced.isEmpty || !change.deleted.isEmpty else {
      return StreamInput(deleted: nil, replaced: nil, inserted: inserted, stored: inserted)
    }
    // Rows that came and went within the change have no effect.
    let new = change.inserted.isEmpty ? Int.max : change.inserted[0]
    let gone = Set(change.replaced + change.deleted)
    let stored = RowNumbers(change.inserted.map { $0 }.filter { !gone.contains($0) })
    func old(_ rows: [Int]) throws -> SeriesSource.Rows? {
      let rows = rows.filter { $0 < new }
      return rows.isEmpty ? nil : try read(RowNumbers(rows))
    }
    var last = stored.count == change.inserted.count ? inserted : try read(stored)
    if asWritten, !stored.isEmpty { last = try written(stored, by: change, last) }
    return StreamInput(
      deleted: try old(change.deleted), replaced: try old(change.replaced), inserted: asWritten ? last : inserted,
      stored: last)
  }

  private func values(of column: SeriesColumn, at place: Int, in rows: RowNumbers) throws -> Vector {
    let values = try column.values(of: rows.elements(of: store.columns[place]), source.precision)
    // A book keeps a large batch, and a slice of the head would keep the whole column as it is now.
    if rows.count >= IntervalBook.batchRowsMin, values.storage == .int64 { try (values as? FixedVector)?.makeUnique() }
    return values
  }

  private func tag(_ place: Int, of tables: [Word]) throws -> Vector {
    if let table, table.family == nil, place > 0 {
      return try Vector.repeating(table.tags[place - 1], table.tagColumns[place - 1].type.form, count: tables.count)
    }
    guard let superTable else { return try StringVector([String](repeating: table?.name ?? "", count: tables.count)) }
    return try superTable.childColumns()[place].gather(tables.map { Int($0) })
  }

  /// Rows with the present values of some tags, as far as they lack these. Formats before 6 have BIGINT UNSIGNED as
  /// LONG, which gets its form of today.
  /// - Parameter indices: of columns. Those that are no tags are left as they are.
  func adding(_ indices: Set<Int>, to rows: SeriesSource.Rows) throws -> SeriesSource.Rows {
    if version != store.version { (columns, version) = (findColumns(), store.version) }
    var rows = rows
    for index in indices where rows.columns[index].count < rows.count {
      if case .tag(let place) = columns[index] { rows.columns[index] = try tag(place, of: rows.tables) }
    }
    for index in indices where source.columns[index].type.form == .unsigned {
      rows.columns[index] = try rows.columns[index].widened(to: .decimal128)
    }
    return rows
  }

  /// The rows that are stored now, in a range of ticks.
  /// - Parameter tables: ascending ordinals of children; nil for all that the stream reads.
  func storedRows(_ range: ClosedRange<Int64>, of tables: [Int]? = nil) throws -> SeriesSource.Rows {
    try source.read(used, range, tables: tables)
  }

  /// The number of rows that `storedRows` would return.
  func rowCount(_ range: ClosedRange<Int64>, of tables: [Int]?) throws -> Int {
    try source.parts(used, ticks: range, tables: try readable(tables)).rowCount
  }

  /// Visits `rowsBeforePendingSteps` in batches, which have whole tables where these are small enough.
  func forEachBatchBeforePendingSteps(
    _ range: ClosedRange<Int64>, of tables: [Int]?, rowsMax: Int, _ body: (SeriesSource.Rows) throws -> Void
  ) throws {
    var open: [(ticks: ClosedRange<Int64>, tables: [Int])] = [(range, tables ?? source.ordinals)]
    while let (ticks, tables) = open.popLast(), let first = tables.first, let last = tables.last {
      try Interruption.check()
      if first < last || ticks.lowerBound < ticks.upperBound, try rowCount(ticks, of: tables) > rowsMax {
        let (half, middle) = (tables.count / 2, ticks.lowerBound + (ticks.upperBound - ticks.lowerBound) / 2)
        open +=
          half > 0
          ? [(ticks, Array(tables[half...])), (ticks, Array(tables[..<half]))]
          : [(middle + 1...ticks.upperBound, tables), (ticks.lowerBound...middle, tables)]
        continue
      }
      for (index, rows) in try rowsBeforePendingSteps(ticks, of: tables).enumerated() where rows.count > 0 {
        try body(index == 0 ? rows : try rows.selecting { (first...last).contains(Int($1)) })
      }
    }
  }

  /// Runs some work for which the core has taken the first of the pending steps.
  func afterPresentStep<Result>(_ work: () throws -> Result) rethrows -> Result {
    let steps = pendingSteps
    pendingSteps = steps.dropFirst()
    defer { pendingSteps = steps }
    return try work()
  }

  /// The rows in a range of ticks as the core knows them: without the changes that it has not taken yet.
  /// - Parameter tables: as for `storedRows`. The result may also have rows of other tables.
  func rowsBeforePendingSteps(_ range: ClosedRange<Int64>, of tables: [Int]?) throws -> [SeriesSource.Rows] {
    var changed: Set<RowID> = []
    // The core knows no row that a virtual table has from a later source.
    var relinked: Set<Word> = []
    var batches: [SeriesSource.Rows] = []
    /// The rows in the range that no earlier step has changed.
    func firstChanged(_ rows: SeriesSource.Rows) -> [Int] {
      (0..<rows.count).filter { row in
        range.contains(rows.tick(at: row)) && !relinked.contains(rows.tables[row])
          && changed.insert(id(of: row, in: rows)).inserted
      }
    }
    for step in pendingSteps {
      let input: StreamInput
      switch step.work {
      case .input(let own): input = own
      case .relink(_, let rows): input = try StreamInput(deleting: rows)
      default: continue
      }
      for case var old? in [input.deleted, input.replaced] {
        try old.keep(firstChanged(old))
        batches.append(old)
      }
      _ = firstChanged(input.inserted)
      if case .relink(let table, _) = step.work { relinked.insert(Word(table.ordinal)) }
    }
    let unannounced = (store.announcedCount..<store.count).filter { row in
      table?.family == nil || Int(store.owners[row]) == table?.ordinal
    }
    if !unannounced.isEmpty { _ = firstChanged(try read(RowNumbers(unannounced))) }
    var stored = try storedRows(range, of: try readable(tables))
    if !relinked.isEmpty { stored = try stored.selecting { !relinked.contains($1) } }
    if !changed.isEmpty { try stored.keep((0..<stored.count).filter { !changed.contains(id(of: $0, in: stored)) }) }
    return [stored] + batches
  }

  /// False if `rowsBeforePendingSteps` returns `rowCount` rows for a range of ticks.
  func mayDiffer(at ticks: Range<Int64>) -> Bool {
    store.isVirtual || store.announcedCount < store.count
      || pendingSteps.contains { step in
        guard case .input(let input) = step.work else { return true }
        return input.allRows.contains { $0.ticks.contains(where: ticks.contains) }
      }
  }

  private struct RowID: Hashable {
    let table: Word
    let key: RowKey
  }

  private func id(of row: Int, in rows: SeriesSource.Rows) -> RowID {
    let second = store.hasSecondKey ? Scalar(rows.columns[1], at: row) : .null
    return RowID(table: rows.tables[row], key: RowKey(time: rows.tick(at: row), second: second))
  }

  /// The time of the earliest row that a change touches, in ticks.
  func earliestTick(of change: StreamChange) -> Int64 {
    let column = store.columns[0]
    let times = column.pointer(Int64.self)
    var earliest = Int64.max
    for index in 0..<change.inserted.count { earliest = min(earliest, times[change.inserted[index]]) }
    for row in change.deleted { earliest = min(earliest, times[row]) }
    return earliest == .max ? .max : earliest / source.precision.stored(Int64(1))
  }

  /// All rows that a query would see.
  func history(now: Int64) throws -> SeriesSource.Rows {
    try source.frozen(now: now).read(used, .min ... .max)
  }

  /// The first tick that has not expired for the stream, under the present `keep` or an earlier one.
  func expiry(now: Int64) -> Int64 { max(expiredBefore, firstTick(now: now)) }

  /// The first tick that has not expired.
  func firstTick(now: Int64) -> Int64 {
    guard originDatabases.isEmpty else { return originDatabases.reduce(.min) { max($0, $1.firstTick(now: now)) } }
    return source.database?.firstTick(now: now) ?? .min
  }
}

// The first column of a stored table is its timestamp.
extension SeriesSource.Rows {
  fileprivate func tick(at row: Int) -> Int64 {
    let times = columns[0]
    return times.pointer(Int64.self)[row]
  }

  /// `Int64.max` without rows, and `Int64.min` where the timestamps were not read.
  var earliestTick: Int64 {
    let column = columns[0]
    guard column.count == count else { return .min }
    return withExtendedLifetime(column) {
      UnsafeBufferPointer(start: column.pointer(Int64.self), count: count).min() ?? .max
    }
  }
}
