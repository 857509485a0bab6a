/// The keys of the rows that a keyed stream table has only on disk, so that it rejects them too.
///
/// Rows are added as they leave the memory. After a restart, the first append reads them from the disk. They are all
/// committed, so a rollback or a failed append takes none back. The lock of the table guards the object.
final class RetainedKeys: @unchecked Sendable {
  // Unchecked: only the writer that holds the table's lock uses it.
  /// The key columns of the rows, and the columns that order the rows of a key in time.
  private var keys: [Vector] = []
  private var times: [Vector] = []
  /// The offset of each row, ascending.
  private var offsets: [Int] = []
  private var index: RowIndexes?
  /// The offset after the last row that was added.
  private var end: Int = 0
  /// The number of rows after the last `compact`.
  private var compactedCount: Int = 0

  /// Adds the rows before an offset.
  /// - Parameter memory: the table's rows in memory. Those before them are read from the sink.
  /// - Throws: `.memory`, `.interrupted`, and as `RetainingSink.columns`. The next call goes on from there.
  func extend(to offset: Int, from memory: TableSnapshot, _ sink: any RetainingSink) throws {
    guard end < offset, let key = memory.key else { return }
    let keyPlaces: [Int] = try key.indices(in: memory)
    let timePlaces: [Int] = try key.timeColumns.map { try Table.require($0, in: memory) }
    if end < memory.firstOffset { end = min(max(end, sink.firstRetainedOffset), memory.firstOffset) }
    while end < offset {
      let isOnDisk: Bool = end < memory.firstOffset
      let part: Range<Int> = end..<(isOnDisk ? min(end + RetainedRows.partRows, memory.firstOffset) : offset)
      let rows: [Vector] =
        isOnDisk ? try sink.columns(at: part) : memory.columns.map { $0.slice(end - memory.firstOffset, part.count) }
      if offsets.count > 2 * compactedCount { try compact(from: sink.firstRetainedOffset) }
      try add(keyPlaces.map { rows[$0] }, timePlaces.map { rows[$0] }, at: part)
    }
  }

  private func add(_ newKeys: [Vector], _ newTimes: [Vector], at part: Range<Int>) throws {
    func grown(_ columns: [Vector], by rows: [Vector]) throws -> [Vector] {
      try Table.grown(index == nil ? rows.map { try $0.emptyLike(capacity: 0) } : columns, by: rows)
    }
    let count: Int = offsets.count + part.count
    guard count <= Table.rowsMax else { throw Table.tooManyRows }
    if count > offsets.capacity { try BufferPool.checkRoom(rowNumbers: 2 * count) }
    let allKeys: [Vector] = try grown(keys, by: newKeys)
    let allTimes: [Vector] = try grown(times, by: newTimes)
    index = try index?.adding(allKeys, from: offsets.count, to: count) ?? Self.index(of: allKeys)
    keys = allKeys
    times = allTimes
    offsets += part
    end = part.upperBound
  }

  private static func index(of keys: [Vector]) throws -> RowIndexes {
    let count: Int = keys[0].count
    let made = try RowIndex.make(RowKeys(keys), rowCount: count, capacity: 2 * count + 8, isUnique: false)
    return RowIndexes(unique: made.index, isUnique: false)
  }

  /// Drops the rows that retention has removed, and those with a later row of their key.
  private func compact(from first: Int) throws {
    // Without times, a key comes again only after retention has removed its row.
    if !times.isEmpty || offsets[0] < first {
      let known: RowKeys = RowKeys(keys)
      let kept: [Int] = try offsets.indices.filterRows {
        offsets[$0] >= first && lastRow(known.hash($0), in: known, equal: known, $0) == $0
      }
      let keptKeys: [Vector] = try keys.map { try $0.gather(kept) }
      let keptTimes: [Vector] = try times.map { try $0.gather(kept) }
      index = try Self.index(of: keptKeys)
      keys = keptKeys
      times = keptTimes
      offsets = kept.map { offsets[$0] }
    }
    compactedCount = offsets.count
  }

  private func lastRow(_ hash: UInt64, in known: RowKeys, equal others: RowKeys, _ row: Int) -> Int? {
    index?.unique.lastRow(hash, in: known, rowCount: offsets.count, equal: others, row)
  }

  /// Returns a function that finds the last retained row with the key of a row of a batch. It gives the times of that
  /// row, which are empty for a key without time columns, or nil if there is no such row.
  func finder(for batch: BatchKeys, _ sink: any RetainingSink) -> (Int) -> [Int64]? {
    let known: RowKeys = RowKeys(keys)
    // The sink may be writing, and would make the caller wait. So it is asked only when a key is found.
    var first: Int?
    return { [self] row in
      guard let last = lastRow(batch.hash(row), in: known, equal: batch.keys, row) else { return nil }
      let retainedFrom: Int = first ?? sink.firstRetainedOffset
      first = retainedFrom
      return offsets[last] >= retainedFrom ? times.map { $0.cell(at: last).rawInteger } : nil
    }
  }
}
