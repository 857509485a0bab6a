import WeirHost
import WeirTables

/// Reads the columns that a query needs of any source, part by part, and applies its conditions.
struct SourceReader {
  /// The rows of one part that the conditions have left.
  struct Batch {
    /// One for each column of the source; those that were not asked for are empty.
    var columns: [Vector]
    /// The tables of the rows. A part without an order is one run of table 0.
    var runs: [RowRun]
    /// Whether each run is in the order of its keys.
    let isOrdered: Bool

    var count: Int { runs.last?.rows.upperBound ?? 0 }

    var rows: SeriesSource.Rows {
      let tables = [Word].build(count) { tables in
        for run in runs { for row in run.rows { tables[row] = Word(run.table) } }
      }
      return SeriesSource.Rows(columns: columns, tables: tables)
    }

    /// - Parameter rows: ascending.
    mutating func keep(_ rows: [Int]) throws {
      let count = count
      guard rows.count < count else { return }
      columns = try columns.map { $0.count == count ? try $0.gather(rows) : $0 }
      var first = 0
      runs = runs.compactMap { run in
        let end = rows.firstIndex(sortedBy: { $0 < run.rows.upperBound })
        defer { first = end }
        return first < end ? RowRun(table: run.table, rows: first..<end) : nil
      }
    }
  }

  let parts: any RowSource
  private let source: SeriesSource
  /// Indices of the source's columns, with those of the key.
  private let used: Set<Int>
  private let filter: VectorExpression?
  private let now: Int64

  /// - Parameter filter: a condition on single rows.
  init(
    _ parts: any RowSource, of source: SeriesSource, _ used: Set<Int>, filter: VectorExpression? = nil, now: Int64 = 0
  ) {
    (self.parts, self.source, self.filter, self.now) = (parts, source, filter, now)
    self.used = used.union(source.orderingColumns)
  }

  func batch(_ part: Int) throws -> Batch {
    let rows = try parts.open(part)
    var batch = Batch(
      columns: [Vector](repeating: try Vector.empty(.long), count: source.columns.count),
      runs: rows.runs ?? [RowRun(table: 0, rows: 0..<rows.rowCount)], isOrdered: rows.runs != nil)
    for index in used { batch.columns[index] = try rows.column(index) }
    if let filter { try batch.keep(try filter.trueRows(in: RowBatch(batch.columns, count: batch.count, now: now))) }
    return batch
  }

  /// All rows that the conditions leave. Those of tables come table by table, in the order of their keys.
  /// - Parameter choose: the rows of a batch that can be among those that the query shows, ascending.
  func rows(
    threads: any Threads = SerialThreads(), choose: ((RowBatch) throws -> [Int])? = nil
  ) throws -> SeriesSource.Rows {
    var all: SeriesSource.Rows?
    let capacity = filter == nil && choose == nil ? parts.rowCount : 0
    try threads.mapInWaves(parts.count) { part in
      var batch = try batch(part)
      if let choose { try batch.keep(try choose(RowBatch(batch.columns, count: batch.count, now: now))) }
      return batch.rows
    } take: { batches in
      if parts.count == 1 { return all = batches[0] }
      for batch in batches {
        if all == nil { all = try emptyRows { try batch.columns[$0].emptyLike(capacity: capacity) } }
        for index in used { try all?.columns[index].append(contentsOf: batch.columns[index]) }
        try BufferPool.checkRoom(elements: batch.count)
        all?.tables += batch.tables
      }
    }
    guard var rows = all else { return try emptyRows { try source.columns[$0].type.form.stored.empty() } }
    if (parts as? TableScan)?.store.isOrdered == false { try order(&rows, threads) }
    return rows
  }

  private func emptyRows(_ column: (Int) throws -> Vector) throws -> SeriesSource.Rows {
    SeriesSource.Rows(
      columns: try source.columns.indices.map { try used.contains($0) ? column($0) : Vector.empty(.long) }, tables: [])
  }

  private func order(_ rows: inout SeriesSource.Rows, _ threads: any Threads) throws {
    let keys = [try FixedVector(words: rows.tables)] + source.orderingColumns.map { rows.columns[$0] }
    if let order = try PartitionOrder.sorting(by: keys, threads) { try rows.keep(order) }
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

extension Vector {
  /// The elements of a LONG vector.
  var words: [Word] { Array(UnsafeBufferPointer(start: pointer(Word.self), count: count)) }
}
