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
      SeriesSource.Rows(
        columns: columns, tables: runs.reduce(into: []) { $0 += repeatElement(Word($1.table), count: $1.rows.count) })
    }

    /// - Parameter rows: ascending.
    mutating func keep(_ rows: [Int]) throws {
      let count = count
      guard rows.count < count else { return }
      columns = try columns.map { $0.count == count ? try $0.gather(rows) : $0 }
      var first = 0
      runs = runs.compactMap { run in
        let end = rows.partitionPoint(where: { $0 < run.rows.upperBound })
        defer { first = end }
        return first < end ? RowRun(table: run.table, rows: first..<end) : nil
      }
    }
  }

  /// A condition on single rows, and the columns that it reads.
  typealias Filter = (condition: VectorExpression, columns: Set<Int>)

  var parts: any RowSource
  private let source: SeriesSource
  /// Indices of the source's columns, with those of the key.
  private let used: Set<Int>
  private let filter: Filter?
  private let now: Int64

  init(_ parts: any RowSource, of source: SeriesSource, _ used: Set<Int>, filter: Filter? = nil, now: Int64 = 0) {
    (self.parts, self.source, self.filter, self.now) = (parts, source, filter, now)
    self.used = used.union(source.orderingColumns)
  }

  func batch(_ part: Int) throws -> Batch {
    let rows = try parts.open(part)
    var batch = Batch(
      columns: [Vector](repeating: try Vector.empty(.long), count: source.columns.count),
      runs: rows.runs ?? [RowRun(table: 0, rows: 0..<rows.rowCount)], isOrdered: rows.runs != nil)
    let tested = filter?.columns ?? []
    for index in tested { batch.columns[index] = try rows.column(index) }
    let kept = try filter?.condition.trueRows(in: RowBatch(batch.columns, count: batch.count, now: now))
    for index in tested where !used.contains(index) { batch.columns[index] = try empty(index) }
    for index in used where !tested.contains(index) {
      batch.columns[index] = try kept?.isEmpty == true ? empty(index) : rows.column(index)
    }
    if let kept { try batch.keep(kept) }
    return batch
  }

  /// The rows that the conditions leave. Those of tables come table by table, in the order of their keys.
  /// - Parameter first: lets rows be left out that the query does not show.
  func rows(threads: any Threads = SerialThreads(), first: QueryBinding.FirstRows? = nil) throws -> SeriesSource.Rows {
    var (pieces, tables) = (source.columns.map { _ in [Vector]() }, [Word]())
    let capacity = filter == nil && first == nil ? parts.rowCount : 0
    func take(_ batches: [Batch]) throws {
      for batch in batches where batch.count > 0 {
        for index in used {
          // Strings are joined at the end, where those of one arena need no copy.
          let values = batch.columns[index]
          if values.storage == .string || parts.count == 1 {
            pieces[index].append(values)
          } else {
            if pieces[index].isEmpty { pieces[index] = [try values.emptyLike(capacity: capacity)] }
            try pieces[index][0].append(contentsOf: values)
          }
        }
        try BufferPool.checkRoom(elements: batch.count)
        for run in batch.runs { tables += repeatElement(Word(run.table), count: run.rows.count) }
      }
    }
    try BufferPool.checkRoom(rowNumbers: capacity)
    tables.reserveCapacity(capacity)
    if let first, first.choose == nil {
      try take(firstBatches(first.count, threads))
    } else {
      try threads.mapInWaves(parts.count) { part in
        var batch = try batch(part)
        if let choose = first?.choose {
          try batch.keep(try choose(RowBatch(batch.columns, count: batch.count, now: now)))
        }
        return batch
      } take: {
        try take($0)
      }
    }
    var rows = SeriesSource.Rows(
      columns: try pieces.indices.map { index in
        try !used.contains(index)
          ? Vector.empty(.long) : tables.isEmpty ? empty(index) : Vector.concatenated(pieces[index])
      }, tables: tables)
    guard (parts as? TableScan)?.store.isOrdered == false else { return rows }
    // The segments of a table mostly follow each other in time, so that the second sort has nothing to do.
    for keys in [[], source.orderingColumns] {
      let columns = [try FixedVector(words: rows.tables)] + keys.map { rows.columns[$0] }
      if let order = try PartitionOrder.sorting(by: columns, threads) { try rows.keep(order) }
    }
    return rows
  }

  private func empty(_ column: Int) throws -> Vector { try source.columns[column].type.form.stored.empty() }

  /// Reads the first rows of each segment and of the head, which are in the order of tables and times.
  private func firstBatches(_ count: Int, _ threads: any Threads) throws -> [Batch] {
    let origins = (parts as? TableScan)?.store.parts.map(\.origin) ?? [Int](repeating: 0, count: parts.count)
    var (batches, next) = ([Batch](), 0)
    // The table and the time that `count` rows do not exceed.
    var bound = (Int.max, Int64.max)
    while next < parts.count {
      let end = origins.partitionPoint(where: { $0 <= origins[next] })
      let head = next > 0 ? try parts.open(next) : nil
      var missing = count
      if let head, let table = head.runs?.first?.table, (table, try head.column(0).integer(at: 0)) > bound {
        missing = 0
      }
      var size = 1
      while missing > 0, next < end {
        try threads.mapInWaves(min(size, end - next)) {
          try batch(next + $0)
        } take: { wave in
          for var batch in wave where missing > 0 && batch.count > 0 {
            try batch.keep(Array(0..<min(missing, batch.count)))
            missing -= batch.count
            batches.append(batch)
          }
        }
        (next, size) = (next + size, min(size * 2, 64))
        guard missing == 0, end < parts.count, let last = batches.last, let table = last.runs.last?.table else {
          continue
        }
        let key = (table, last.columns[0].integer(at: last.count - 1))
        if key < bound { bound = key }
      }
      next = end
    }
    return batches
  }
}

extension FixedVector {
  /// A LONG vector.
  convenience init(words: [Word]) throws {
    try self.init(.long, count: words.count)
    pointer(Word.self).update(from: words, count: words.count)
  }
}

extension [Vector] {
  /// The columns of several tables, one below the other.
  /// - Precondition: there is at least one table.
  static func stacked(_ tables: [[Vector]]) throws -> [Vector] {
    try tables[0].indices.map { index in try Vector.concatenated(tables.map { $0[index] }) }
  }
}

extension Vector {
  func integer(at row: Int) -> Int64 { pointer(Int64.self)[row] }
  /// The elements of a LONG vector.
  var words: [Word] { Array(UnsafeBufferPointer(start: pointer(Word.self), count: count)) }
}
