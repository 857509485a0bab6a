/// The sink of a stream table whose rows stay in the table when they leave its memory.
///
/// Such a table has one size. `Table.snapshot`, `rowCount` and `columns` include the rows on disk, so a caller that
/// knows nothing of them gets the rows of `select *`. A caller saves time and memory with `RetainedRows`, which reads
/// in parts, or with `memorySnapshot`, which has only the last rows.
package protocol RetainingSink: ChangeSink {
  /// Whether the table has been given no limit for its rows in memory. It never changes.
  var showsRetainedRows: Bool { get }
  /// Whether the table has the same first row after a restart, which `preCache` would move.
  var keepsFirstRow: Bool { get }
  /// The offset of the table's first row on disk. Retention moves it.
  var firstRetainedOffset: Int { get }
  /// The rows before this offset may leave the memory in the change that the calling task makes.
  var purgeLimit: Int { get }
  var retainedCache: RetainedCache { get }

  /// - Throws: `.value` for rows that are gone, `.io`, `.memory`
  func columns(at offsets: Range<Int>) throws -> [Vector]
}

extension Table {
  /// Nil for a table that has only its rows in memory.
  package var retainingSink: (any RetainingSink)? { participants.retainsRows ? sink as? any RetainingSink : nil }

  /// Whether rows that leave the memory stay rows of the table.
  package var retainsRows: Bool { participants.retainsRows }

  /// Whether some rows are only on disk.
  package var hasRowsOnDisk: Bool { participants.retainsRows && !offsetsOnDisk(before: unnotedSnapshot).isEmpty }

  private func offsetsOnDisk(before memory: TableSnapshot) -> Range<Int> {
    guard memory.firstOffset > 0, let sink = retainingSink else { return 0..<0 }
    return min(sink.firstRetainedOffset, memory.firstOffset)..<memory.firstOffset
  }

  /// The number of rows of a `memorySnapshot` and of those before it.
  func rowCount(upTo memory: TableSnapshot) -> Int { offsetsOnDisk(before: memory).count + memory.rowCount }

  /// The rows on disk before a `memorySnapshot`, and then its own; nil if there are none before it.
  package func retainedRows(upTo memory: TableSnapshot) throws -> RetainedRows? {
    let offsets: Range<Int> = offsetsOnDisk(before: memory)
    guard !offsets.isEmpty, let sink = retainingSink else { return nil }
    return try RetainedRows(offsets, in: sink, before: memory)
  }

  /// The present rows for a reader of parts; nil if all are in memory.
  /// - Throws: `<NoPrivilege>`
  package func retainedRows() throws -> RetainedRows? {
    guard participants.retainsRows else { return nil }
    try requireRightToRead()
    return try retainedRows(upTo: memorySnapshot)
  }

  /// A `memorySnapshot` with the rows on disk before its own.
  /// - Throws: as `RetainedRows.all`.
  package func allRows(upTo memory: TableSnapshot) throws -> TableSnapshot {
    try retainedRows(upTo: memory)?.all() ?? memory
  }
}
