import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// A sparse index of a snapshot and the log files after it, which scans fill as they read. The partition keeps those
/// files while the index exists.
final class ShardIndex: Sendable {
  fileprivate typealias Block = (firstKey: [UInt8], start: LogPosition)
  fileprivate typealias KeyBounds = (low: [UInt8], high: [UInt8])

  let snapshotTime: Int64
  /// The records of the snapshot; nil until one scan has read them all.
  fileprivate let blocks = Mutex<[Block]?>(nil)
  /// The least and the greatest key of each complete log file, by the time in its name.
  fileprivate let logBounds = Mutex<[Int64: KeyBounds]>([:])

  init(snapshotTime: Int64) { self.snapshotTime = snapshotTime }
}

/// Computes rows of a partition from its files, in batches of bounded size. It needs no lock.
///
/// Each batch reads its part of the snapshot, and replays the records of its keys. A batch that grows too large leaves
/// its last rows to the next one.
final class ShardScan: Sendable {
  let files: ShardFiles
  private let index: ShardIndex
  private let schema: WideSchema
  private let options: WideOptions

  private struct Batch {
    var keys: KeySelection
    let isBackward: Bool
    var bytesMax: Int
    var cells = SortedCells()
    /// The place where the next batch begins; nil for the last one.
    var rest: SortedCells.Cut?
    var room = GrowthCheck()
  }

  init(_ files: ShardFiles, _ index: ShardIndex, _ schema: WideSchema, _ options: WideOptions) {
    self.files = files
    self.index = index
    self.schema = schema
    self.options = options
  }

  /// See `ShardRows.forEachBatch`.
  func forEachBatch(of keys: KeySelection, isBackward: Bool, bytesMax: Int, _ body: (SortedCells) throws -> Bool) throws
  {
    var keys: KeySelection = keys
    let share: Int = max(MemoryPressure.freeBytes / 3, SystemMemory.usedBytes / 16)
    while true {
      var batch = Batch(keys: keys, isBackward: isBackward, bytesMax: min(bytesMax, share))
      try onDisk {
        try readSnapshot(into: &batch)
        try replayLog(into: &batch)
      }
      guard try body(batch.cells), let rest = batch.rest else { return }
      if isBackward { keys.end = rest } else { keys.start = rest }
    }
  }

  private func readSnapshot(into batch: inout Batch) throws {
    guard files.snapshotTime > 0 else { return }
    let cursor = try SnapshotCursor(files)
    let blocks: [ShardIndex.Block] = try index.blocks.withLock { $0 } ?? indexBlocks(cursor)
    for (number, block) in blocks.enumerated() {
      let nextKey: [UInt8]? = number + 1 < blocks.count ? blocks[number + 1].firstKey : nil
      guard batch.keys.overlaps(from: block.firstKey, through: nextKey) else { continue }
      cursor.seek(to: block.start)
      repeat {
        guard let entry = try cursor.next() else { throw FieldReader.malformed }
        guard batch.keys.contains(try entry.key(schema.keyTypes)) else { continue }
        batch.cells.append(entry)
        try limit(&batch)
      } while cursor.recordStart == nil
    }
    if options.hasLoweredVersions { try batch.cells.prune(schema, versionsMax: options.versionsMax) }
  }

  private func indexBlocks(_ cursor: SnapshotCursor) throws -> [ShardIndex.Block] {
    var blocks: [ShardIndex.Block] = []
    var start: LogPosition? = cursor.recordStart
    while let entry = try cursor.next() {
      if let start { blocks.append((try entry.key(schema.keyTypes), start)) }
      start = cursor.recordStart
    }
    index.blocks.withLock { [blocks] in $0 = blocks }
    return blocks
  }

  private func replayLog(into batch: inout Batch) throws {
    var key: [UInt8] = []
    for (number, time) in files.logTimes.enumerated() where time >= files.snapshotTime {
      var bounds: ShardIndex.KeyBounds? = index.logBounds.withLock { $0[time] }
      if let bounds, !batch.keys.overlaps(from: bounds.low, through: bounds.high) { continue }
      try Interruption.check()
      let isComplete: Bool = number + 1 < files.logTimes.count
      let end: Int64 = isComplete ? files.logTimes[number + 1] : files.lastTime
      let cursor = ChangeCursor(files, after: ChangePosition(time: time))
      while cursor.position.time < end, let record = try cursor.next() {
        var fields: FieldReader = record.fields
        key.removeAll(keepingCapacity: true)
        for _ in schema.keyTypes { key.add(ordered: try fields.value()) }
        let (low, high) = bounds ?? (key, key)
        bounds = (KeySelection.precedes(key, low) ? key : low, KeySelection.precedes(high, key) ? key : high)
        guard batch.keys.contains(key) else { continue }
        try batch.cells.apply(record, schema, options)
        try limit(&batch)
      }
      if isComplete { index.logBounds.withLock { [bounds] in $0[time] = bounds } }
    }
  }

  /// - Throws: `.memory` when the process has no room for the batch.
  private func limit(_ batch: inout Batch) throws {
    try batch.room.note(bytes: batch.cells.byteCount)
    guard batch.cells.byteCount > batch.bytesMax,
      let cut = try batch.cells.shrink(to: batch.bytesMax / 4 * 3, schema.keyTypes, isBackward: batch.isBackward)
    else { return }
    batch.rest = cut
    if batch.isBackward { batch.keys.start = cut } else { batch.keys.end = cut }
    // One row may be larger than a batch, and must not be measured again for each of its cells.
    if batch.cells.byteCount > batch.bytesMax { batch.bytesMax = batch.cells.byteCount / 8 * 9 }
  }
}
