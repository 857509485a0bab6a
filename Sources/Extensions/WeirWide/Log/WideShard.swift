import WeirHost
import WeirLog
import WeirTables

/// One partition of a wide table. The table's lock guards it.
///
/// A write only appends to the log. The rows are computed from the snapshot and the log when a query or the next
/// snapshot needs them, so a job loads no rows.
final class WideShard {
  private var known: ShardFiles
  /// Whether `known` describes the files on the disk.
  private var isCurrent = false
  /// The last log file, from the first write on.
  private var log: SharedLog?
  /// The end mark that this process has written last.
  private var mark: LogEndMark?
  private let cache = RowCache()
  /// The index of the last scan.
  private var index: ShardIndex?
  /// The indexes that scans may still use.
  private var pins: [Pin] = []

  private struct Pin { weak var index: ShardIndex? }

  /// A read of one key from the files takes one record of the snapshot, which ends after this size.
  private static let snapshotRecordBytes = 256 << 10
  /// A snapshot is written after at least this many log files.
  private static let filesPerSnapshotMin = 4

  init(_ directory: String, on disk: any Disk) { known = ShardFiles(directory: directory, disk: disk) }

  /// The present files.
  @discardableResult
  func files() throws -> ShardFiles {
    if !isCurrent {
      try known.refresh()
      isCurrent = true
    }
    return known
  }

  /// Makes the next access list the files again, because another process writes them.
  /// - Parameter isForWriting: also forgets the records, because the other process may have taken one back.
  func invalidate(isForWriting: Bool) {
    isCurrent = false
    guard isForWriting else { return }
    known.scanned = nil
    forgetRows()
  }

  /// Releases the file and the rows of a dropped table.
  func discard() {
    log = nil
    forgetRows()
  }

  /// Makes the next access compute the rows again, because the options for versions have changed.
  func forgetRows() { cache.giveWay() }

  // MARK: Writing

  /// Whether a later write has taken the lock first. Its versions would hide those of the record, although its
  /// condition has missed them, so the record must be encoded again.
  func hasOvertaken(_ record: WriteBuilder) throws -> Bool { try files().lastTime / 1000 > record.now / 1000 }

  /// Appends a record, and sets its time: `earliest`, but later than that of the last record.
  /// - Throws: `.io`; then nothing was appended, unless the error says that the outcome is unknown.
  func append(_ record: inout [UInt8], earliest: Int64) throws {
    let log = try log ?? openLog()
    let time = max(earliest, known.lastTime + 1)
    do {
      try record.withUnsafeMutableBytes { bytes in
        bytes.storeBytes(of: time.littleEndian, as: Int64.self)
        try log.append(UnsafeRawBufferPointer(bytes))
      }
    } catch {
      // Other files may need the room of the reserved zeros. The first error is the one to report.
      try? log.trim()
      throw error
    }
    known.lastTime = time
  }

  private func openLog() throws -> SharedLog {
    guard let time = try files().logTimes.last else { return try startFile() }
    try onDisk { try known.disk.makeDurableDirectories(known.directory) }
    let opened: SharedLog = try recoverLog(time)
    log = opened
    return opened
  }

  /// Opens the last file, and makes the records of earlier processes durable.
  private func recoverLog(_ time: Int64) throws -> SharedLog {
    let synced: Int = try onDisk { try LogEndMark.read(known.markPath, on: known.disk) }?.byteCount(ofFile: time) ?? 0
    return try SharedLog.open(known.path(.log, time), on: known.disk, identity: UInt64(time), syncedBytes: synced) {
      _, _ in
    }
  }

  /// Whether the last log file has reached a size.
  func isFull(fileBytes: Int) throws -> Bool {
    try (log ?? openLog()).byteCount >= fileBytes && known.logTimes.last != known.lastTime
  }

  /// Ends the last log file, and begins the next one.
  @discardableResult
  func startFile() throws -> SharedLog {
    try closeLog()
    // After an error the new file may exist all the same.
    isCurrent = false
    let next = try known.create(.log, known.lastTime)
    known.logTimes.append(known.lastTime)
    (log, isCurrent) = (next, true)
    return next
  }

  /// Makes all records durable, also those that an earlier process has left unsynced.
  func sync() throws {
    if let log {
      try log.sync()
      return write(endMark(of: log))
    }
    guard !known.logTimes.isEmpty, try !files().logTimes.isEmpty else { return }
    _ = try openLog()
    try sync()
  }

  var hasUnsyncedRecords: Bool { log?.fileSync.unsyncedCount ?? 0 > 0 }

  /// The file that the caller syncs without the table's lock, and the end of its records before that sync.
  typealias PendingSync = (file: FileSync, end: LogEndMark)

  /// - Returns: nil if no file is open. The records are then synced already.
  func beginSync() -> PendingSync? { log.map { ($0.fileSync, endMark(of: $0)) } }

  /// Called after a successful sync.
  /// - Returns: whether no record has been added meanwhile.
  func endSync(_ pending: PendingSync) -> Bool {
    guard log?.fileSync === pending.file else { return false }
    write(pending.end)
    return pending.file.unsyncedCount == 0
  }

  private func endMark(of log: SharedLog) -> LogEndMark {
    LogEndMark(known.markPath, fileNumber: known.logTimes.last ?? 0, byteCount: log.byteCount)
  }

  private func write(_ end: LogEndMark) {
    guard end != mark else { return }
    end.write(on: known.disk)
    mark = end
  }

  /// Syncs and closes the log file. The next write opens it again.
  func closeLog() throws {
    guard let log else { return }
    try sync()
    self.log = nil
    try known.trim(log)
  }

  // MARK: Rows

  /// The rows after the last write.
  /// - Throws: `.io`, `.interrupted`
  func rows(_ schema: WideSchema, _ options: WideOptions) throws -> ShardRows {
    let files = try files()
    if let cells = try cache.rows(of: files, schema, options) { return .loaded(cells) }
    if let index, index.snapshotTime == files.snapshotTime { return .stored(ShardScan(files, index, schema, options)) }
    let fresh = ShardIndex(snapshotTime: files.snapshotTime)
    index = fresh
    pins = pins.filter { $0.index != nil } + [Pin(index: fresh)]
    return .stored(ShardScan(files, fresh, schema, options))
  }

  /// The time of the oldest snapshot that a present or later read begins with.
  private var oldestNeededTime: Int64 { pins.reduce(known.snapshotTime) { min($0, $1.index?.snapshotTime ?? .max) } }

  /// Whether the log after the snapshot has outgrown the snapshot. So snapshots cost a constant share of each write.
  func needsSnapshot(fileBytes: Int) throws -> Bool {
    let count = known.logTimes.count { $0 > known.snapshotTime }
    guard count >= Self.filesPerSnapshotMin else { return false }
    return try count * fileBytes >= known.disk.status(of: known.path(.rows, known.snapshotTime))?.size ?? 0
  }

  /// Writes the rows to a new snapshot, and removes older snapshots.
  /// - Parameter removalTime: cells that have expired by then are left out; microseconds since 1970 UTC.
  func writeSnapshot(_ schema: WideSchema, _ options: WideOptions, removalTime: Int64) throws {
    guard try files().lastTime > known.snapshotTime else { return }
    if try isFull(fileBytes: 0) { try startFile() }
    let file = try createSnapshot(schema, options, oldestVersion: options.oldestVersion(at: removalTime))
    index = nil
    known.snapshotTime = known.lastTime
    try known.trim(file)
    for time in ShardFiles.times(of: .rows, in: try known.disk.list(known.directory)).dropLast()
    where time < oldestNeededTime {
      try known.remove(.rows, time)
    }
  }

  /// Not inlined, so that its scan no longer pins the former files when it returns.
  @inline(never)
  private func createSnapshot(_ schema: WideSchema, _ options: WideOptions, oldestVersion: Int64?) throws -> SharedLog {
    let rows: ShardRows = try rows(schema, options)
    return try known.create(.rows, known.lastTime) { file in
      var record: [UInt8] = []
      func endRecord() throws {
        try record.withUnsafeBytes { try file.append($0) }
        record.removeAll(keepingCapacity: true)
        try Interruption.check()
      }
      try rows.forEachBatch(of: KeySelection()) { batch in
        var cells: SortedCells = batch
        if let oldestVersion {
          try cells.prune(schema, oldestVersion: oldestVersion)
          if case .loaded = rows { cache.adopt(cells, at: known.lastTime) }
        }
        for entry in cells.chunks.joined() {
          entry.withUnsafeBufferPointer { record.add(run: $0) }
          if record.count >= Self.snapshotRecordBytes { try endRecord() }
        }
        return true
      }
      if !record.isEmpty { try endRecord() }
      try endRecord()
    }
  }

  /// Removes the log files whose records are all in the snapshot and older than a time.
  func dropFiles(before time: Int64) throws {
    try files()
    while known.logTimes.count > 1, known.logTimes[1] <= oldestNeededTime, known.logTimes[1] < time {
      try known.remove(.log, known.logTimes.removeFirst())
    }
  }
}
