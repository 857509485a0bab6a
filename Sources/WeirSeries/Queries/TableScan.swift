import WeirHost
import WeirTables

/// Reads a table or super table part by part, with the columns of a source in the form in which values are computed
/// with. It is a snapshot: later statements do not change it, and it needs no lock.
struct TableScan {
  /// Where the values of a source's column come from.
  enum Column {
    case stored(Int, SeriesColumn)
    /// The name of the child, or one of its tags: an index in `SuperTable.childColumns`.
    case tag(Int)
    /// The column was dropped.
    case missing(ValueForm)
  }

  /// The first key of `order by`, where it is a column of the source.
  struct ColumnOrder {
    let column: Int
    let isDescending: Bool
    let nullsFirst: Bool
  }

  /// The rows of one part that a condition has left.
  struct Batch {
    /// One for each column of the source; those that were not asked for are empty.
    var columns: [Vector]
    /// With rows of the batch. Those of one piece are in the order of their keys.
    var pieces: [StoreScan.Piece]

    var count: Int { pieces.last?.rows.upperBound ?? 0 }

    /// For each row the ordinal of its table.
    var tables: [Word] {
      .build(count) { tables in
        for piece in pieces { for row in piece.rows { tables[row] = Word(piece.table) } }
      }
    }

    /// - Parameter rows: ascending.
    mutating func keep(_ rows: [Int]) throws {
      let count = count
      guard rows.count < count else { return }
      columns = try columns.map { $0.count == count ? try $0.gather(rows) : $0 }
      var first = 0
      pieces = pieces.compactMap { piece in
        let end = rows.firstIndex(sortedBy: { $0 < piece.rows.upperBound })
        defer { first = end }
        return first < end ? StoreScan.Piece(table: piece.table, rows: first..<end) : nil
      }
    }
  }

  private(set) var store: StoreScan
  private let columns: [Column]
  private let childColumns: [Vector]
  private let precision: TimePrecision
  private let keyCount: Int

  /// - Parameters:
  ///   - tables: ascending ordinals of children; nil for all tables of the source.
  ///   - endsOnly: see `StoreScan.init(endsOf:)`.
  /// - Precondition: the source is a table or super table.
  init(_ source: SeriesSource, ticks: ClosedRange<Int64>, tables: [Int]? = nil, endsOnly: Bool = false) throws {
    guard let rows = source.store else { preconditionFailure("only tables have a store") }
    (columns, precision, keyCount) = (source.findColumns(), source.precision, source.hasSecondKey ? 2 : 1)
    childColumns = try source.childColumns()
    let first = ticks.lowerBound
    let low = first == .min ? .min : precision.stored(min(first, precision.ticksMax))
    // After a tick there may be finer units.
    let high = ticks.upperBound >= precision.ticksMax ? .max : precision.stored(ticks.upperBound + 1) - 1
    let wanted = low <= high && first <= precision.ticksMax ? tables ?? source.ordinals : []
    let expiry = source.expiryInstant.flatMap { source.database?.firstTime(now: $0) } ?? .min
    let times = StoreScan.Times(
      low...max(low, high), expiredBefore: expiry, showsHead: source.database?.showsExpiredRows == true)
    store =
      try endsOnly
      ? StoreScan(endsOf: rows, tables: wanted, times: times) : StoreScan(rows, tables: wanted, times: times)
  }

  /// Leaves out the blocks of segments that have none of the first rows in the order of a column.
  mutating func keepFirstRows(_ count: Int, by order: ColumnOrder) {
    guard case .stored(let place, _) = columns[order.column] else { return }
    store.keepFirstRows(count, by: place, isDescending: order.isDescending, nullsFirst: order.nullsFirst)
  }

  /// - Parameters:
  ///   - used: indices of the source's columns. Those of the key are always read.
  ///   - filter: a condition on single rows.
  func batch(_ part: StoreScan.Part, _ used: Set<Int>, filter: VectorExpression?, now: Int64) throws -> Batch {
    var first = 0
    var batch = Batch(
      columns: [Vector](repeating: try Vector.empty(.long), count: columns.count),
      pieces: part.pieces.map { piece in
        defer { first += piece.rows.count }
        return StoreScan.Piece(table: piece.table, rows: first..<first + piece.rows.count)
      })
    lazy var owners = batch.tables.map { Int($0) }
    for index in used.union(0..<keyCount) {
      let values =
        switch columns[index] {
        case .stored(let place, let column): try column.values(of: try store.column(place, of: part), precision)
        case .tag(let place): try childColumns[place].gather(owners)
        case .missing(let form): try Vector.repeating(.null, form, count: first)
        }
      batch.columns[index] = values
    }
    if let filter { try batch.keep(try filter.trueRows(in: RowBatch(batch.columns, count: first, now: now))) }
    return batch
  }

  /// Parts that are read before their results are handed on, which bounds the memory of a reduction.
  private static let wavePartCount = 64

  /// Computes a value for each part, and hands the values on in the order of the parts.
  func forEachWave<Value>(
    threads: any Threads, _ compute: (StoreScan.Part) throws -> Value, _ take: ([Value]) throws -> Void
  ) throws {
    let parts = store.parts
    for first in stride(from: 0, to: parts.count, by: Self.wavePartCount) {
      try Interruption.check()
      var values = [Value?](repeating: nil, count: min(Self.wavePartCount, parts.count - first))
      try values.withUnsafeMutableBufferPointer { values in
        let (results, count) = (values.baseAddress, values.count)
        try (count > 2 ? threads : SerialThreads()).forEachParallel(count) { index in
          try Interruption.check()
          results?[index] = try compute(parts[first + index])
        }
      }
      try take(values.compactMap { $0 })
    }
  }

  /// All rows that a condition leaves, table by table in the order of their keys.
  /// - Parameter choose: the rows of a batch that can be among those that the query shows, ascending.
  func rows(
    _ used: Set<Int>, filter: VectorExpression? = nil, now: Int64 = 0, threads: any Threads = SerialThreads(),
    choose: ((RowBatch) throws -> [Int])? = nil
  ) throws -> SeriesSource.Rows {
    let read = used.union(0..<keyCount)
    var rows = SeriesSource.Rows(
      columns: try columns.indices.map { try read.contains($0) ? empty(columns[$0]) : Vector.empty(.long) }, tables: [])
    if filter == nil, choose == nil {
      for index in read { try rows.columns[index].reserve(store.rowCount) }
    }
    try forEachWave(threads: threads) { part in
      var batch = try batch(part, used, filter: filter, now: now)
      if let choose { try batch.keep(try choose(RowBatch(batch.columns, count: batch.count, now: now))) }
      return batch
    } _: { batches in
      for batch in batches {
        for index in read { try rows.columns[index].append(contentsOf: batch.columns[index]) }
        try BufferPool.checkRoom(elements: batch.count)
        rows.tables += batch.tables
      }
    }
    if !store.isOrdered { try order(&rows, threads) }
    return rows
  }

  private func empty(_ column: Column) throws -> Vector {
    switch column {
    case .stored(_, let column): try column.values(of: column.type.storage(precision).empty(), precision)
    case .tag(let place): try childColumns[place].emptyLike(capacity: 0)
    case .missing(let form): try form.stored.empty()
    }
  }

  private func order(_ rows: inout SeriesSource.Rows, _ threads: any Threads) throws {
    let (column, tables) = (rows.columns[0], rows.tables)
    let times = column.pointer(Int64.self)
    guard !tables.indices.dropFirst().allSatisfy({ (tables[$0 - 1], times[$0 - 1]) < (tables[$0], times[$0]) })
    else { return }
    let keys = [try FixedVector(words: tables)] + rows.columns[..<keyCount]
    try rows.keep(try SortKernel.order(keys: keys.map { SortKey($0) }, threads: threads))
  }
}

extension SeriesSource {
  /// Nil for rows that another query has made.
  var store: RowStore? {
    switch kind {
    case .table(let table): table.store
    case .family(let family): family.store
    case .rows: nil
    }
  }

  var database: SeriesDatabase? { if case .table(let table) = kind { table.database } else { superTable?.database } }

  var superTable: SuperTable? {
    switch kind {
    case .table(let table): table.family
    case .family(let family): family
    case .rows: nil
    }
  }

  /// The tables whose rows these are.
  var ordinals: [Int] {
    if case .table(let table) = kind { return [table.ordinal] }
    return superTable.map { family in family.members.indices.filter { family.members[$0] != nil } } ?? []
  }

  /// The names of the tables, then their tags, by ordinal.
  func childColumns() throws -> [Vector] {
    guard case .table(let table) = kind, table.family == nil else { return try superTable?.childColumns() ?? [] }
    return [try StringVector([table.name])]
  }

  /// Finds the columns by their names: the table of a stream may have changed since the source was made.
  func findColumns() -> [TableScan.Column] {
    let own = if case .table(let table) = kind { table.columns } else { superTable?.columns ?? [] }
    let tags = superTable?.tags ?? []
    return columns.map { column in
      if let place = own.index(of: column.name) { return .stored(place, own[place]) }
      if column.name == SeriesSource.tableName { return .tag(0) }
      return tags.index(of: column.name).map { .tag($0 + 1) } ?? .missing(column.type.form)
    }
  }

  /// One row for each of some tables, with its name and tags. The other columns are empty.
  func childRows(_ tables: [Int], now: Int64) throws -> RowBatch {
    let values = try childColumns()
    let columns = try findColumns().map { column -> Vector in
      if case .tag(let place) = column { try values[place].gather(tables) } else { try Vector.empty(.long) }
    }
    return RowBatch(columns, count: tables.count, now: now)
  }
}

extension VectorExpression {
  /// The rows for which a condition holds.
  func trueRows(in batch: RowBatch) throws -> [Int] {
    let mask = try values(batch)
    let holds = mask.pointer(Int64.self)
    var rows: [Int] = []
    for row in 0..<batch.count where holds[row] == 1 { rows.append(row) }
    return withExtendedLifetime(mask) { rows }
  }
}

extension FixedVector {
  /// A LONG vector.
  convenience init(words: [Word]) throws {
    try self.init(.long, count: words.count)
    pointer(Word.self).update(from: words, count: words.count)
  }
}
