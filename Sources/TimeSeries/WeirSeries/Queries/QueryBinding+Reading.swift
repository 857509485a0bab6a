import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// Reading the rows that the conditions of a query leave.
extension QueryBinding {
  /// The columns that the items read.
  var rowColumns: Set<Int> { rows.named }

  /// Whether the expressions give the same for parts of the rows as for all at once. A function of the script language
  /// may look at a whole column, unless its properties show that it does not.
  /// - Precondition: the items have been bound.
  var isRowWise: Bool {
    context.caller?.needsWholeColumns != true && !statement.rowExpressions.contains(where: \.callsVolatile)
  }

  private var scannedTicks: ClosedRange<Int64> { Shortcut.pruning.isOn ? bounds.range : TimeBounds().range }

  /// The ordinals of the tables for which `tableFilter` holds.
  func tables() throws -> [Int] {
    guard let snapshot = source.snapshot, let tableFilter else { return source.snapshot?.tables ?? [] }
    return try tableFilter.trueRows(in: try snapshot.childRows(snapshot.tables, now: context.now)).map {
      snapshot.tables[$0]
    }
  }

  /// The partitions of some tables; nil unless the keys read only tags and `tbname`.
  func tablePartitions(_ tables: [Int]) throws -> TablePartitions? {
    guard let snapshot = source.snapshot, source.part == nil, source.areTags(keyColumns) else { return nil }
    var numbers = [Word](repeating: 0, count: (tables.last ?? 0) + 1)
    guard !keys.isEmpty else { return TablePartitions(numbers: numbers, count: 1, keyValues: []) }
    let children = try snapshot.childRows(tables, now: context.now)
    let values = try keys.map { try $0.expression.values(children) }
    let grouping = try RowGrouping.make(seriesKeys: values)
    for (row, table) in tables.enumerated() { numbers[table] = Word(grouping.ids.pointer(Int32.self)[row]) }
    return TablePartitions(
      numbers: numbers, count: grouping.groupCount, keyValues: try values.map { try $0.gather(grouping.firstRows) })
  }

  /// Below so many rows a second thread is not worth its start.
  private static let sharedRowsMin = 1 << 16

  /// The threads that may compute the expressions. Functions of this dialect share no state.
  func threads(forRows count: Int) -> any Threads {
    Shortcut.blocks.pays(count, from: Self.sharedRowsMin) && isRowWise && statement.rowExpressions.allSatisfy(\.isOwn)
      ? context.site.site.host.threads : SerialThreads()
  }

  /// Reads the rows of some tables that the conditions leave.
  /// - Parameter isInWorker: whether the caller is one of several threads already.
  /// - Precondition: `isRowWise`.
  func reader(
    _ used: Set<Int>, tables: [Int], ticks: ClosedRange<Int64>? = nil, first: FirstRows? = nil, isInWorker: Bool = false
  ) throws -> SourceReader {
    let threads: any Threads = isInWorker ? SerialThreads() : context.site.site.host.threads
    var parts = try source.parts(
      used.union(rowFilterColumns), ticks: ticks ?? scannedTicks, tables: tables, threads: threads)
    if rowFilter == nil, let first, let order = first.order, var scan = parts as? TableScan {
      scan.keepFirstRows(first.count, by: order)
      parts = scan
    }
    return try reader(of: parts, used)
  }

  /// Applies the conditions on rows to some parts of the source.
  func reader(of parts: any RowSource, _ used: Set<Int>) throws -> SourceReader {
    var parts: any RowSource = parts
    if let stretchTest, var scan = parts as? TableScan {
      try scan.removeStretches(failing: stretchTest, now: context.now)
      parts = scan
    }
    return SourceReader(parts, of: source, used, filter: rowFilter.map { ($0, rowFilterColumns) }, now: context.now)
  }

  /// About so many rows are in memory for each thread, unless one partition has more.
  private static var chunkRows: Int { Shortcut.blocks.threshold(1 << 17) }

  /// Computes a value for the rows of a few whole partitions at a time.
  /// - Returns: at least one value; nil unless partitions consist of whole tables.
  func mapPartitions<Value>(
    _ used: Set<Int>, _ compute: (SeriesSource.Rows, TablePartitions, any Threads) throws -> Value
  ) throws -> [Value]? {
    let tables = isRowWise ? try self.tables() : []
    guard isRowWise, let known = try tablePartitions(tables) else { return nil }
    let rowCount = try reader([], tables: tables).parts.rowCount
    let chunkCount = max(1, min(known.count, rowCount / Self.chunkRows))
    var chunks = [[Int]](repeating: [], count: chunkCount)
    for table in tables { chunks[Int(known.numbers[table]) * chunkCount / known.count].append(table) }
    let threads = threads(forRows: rowCount)
    let inner: any Threads = chunkCount > 2 ? SerialThreads() : threads
    var values: [Value] = []
    try threads.mapInWaves(chunkCount) { chunk in
      try compute(try reader(used, tables: chunks[chunk], isInWorker: true).rows(threads: inner), known, inner)
    } take: {
      values += $0
    }
    return values
  }

  /// The rows that a query with a limit shows.
  struct FirstRows {
    let count: Int
    let order: OrderClause.Key?
    /// Gives the rows of a batch that can be among them, ascending; nil for a query without `order by`.
    let choose: ((RowBatch) throws -> [Int])?
  }

  /// The rows that the conditions leave.
  /// - Parameter first: lets other rows be left out. It does not count where all rows are needed at once.
  func filteredRows(_ used: Set<Int>, first: FirstRows? = nil) throws -> SeriesSource.Rows {
    if let part = source.part { return part(self, used) }
    if isRowWise {
      let reader = try reader(used, tables: try tables(), first: first)
      return try reader.rows(threads: threads(forRows: reader.parts.rowCount), first: first)
    }
    var rows = try source.read(used, scannedTicks)
    guard let filter else { return rows }
    let kept = try filter.trueRows(in: rows.batch(now: context.now))
    if kept.count < rows.count { try rows.keep(kept) }
    return rows
  }
}

/// The partitions of a query in which each table belongs to one.
struct TablePartitions {
  /// By the ordinal of the table.
  let numbers: [Word]
  let count: Int
  fileprivate let keyValues: [Vector]

  /// The number of each row's partition.
  func numbers(of rows: SeriesSource.Rows) throws -> Vector {
    let result = try FixedVector(.long, count: rows.count)
    let target = result.pointer(Word.self)
    for (row, table) in rows.tables.enumerated() { target[row] = numbers[Int(table)] }
    return result
  }

  /// The keys of the partitions with some numbers.
  func keys(of numbers: Vector) throws -> [Vector] {
    let rows = numbers.words.map { Int($0) }
    return try keyValues.map { try $0.gather(rows) }
  }
}
