import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The rows of one persisted stream table on disk. Threads take turns.
final class StreamFiles: @unchecked Sendable {
  // Unchecked: what changes is read and written under the monitor.
  let directory: String
  /// The offset of the first row that this process has added, or will add.
  let firstNewOffset: Int
  /// The time of the opening, in nanoseconds since 1970.
  let openingTime: Int
  private let host: Host
  private let options: PersistenceOptions
  private let monitor = Monitor()
  /// Keeps other processes away; nil when the table has let go of its files.
  private var lock: (any FileLock)?
  private let log: SegmentedLog
  private var positions: StreamPositions
  /// The columns of the table, without rows.
  private var shape: TableSnapshot
  /// Called when the schema has been replaced. It is set before the table is shared.
  var didWiden: () -> Void = {}
  /// Called without the lock when rows have been added. It is set before the table is shared.
  var didAppend: () -> Void = {}

  /// The limits of one entry of the log, which is written and read as a whole. A single row may have more bytes.
  private static let entryRowsMax: Int = 1 << 16
  private static let entryBytesMax: Int = 16 << 20

  /// Opens the files of a table, or makes them.
  /// - Parameters:
  ///   - table: has the columns that are expected.
  ///   - preservesDamage: false where other nodes have the rows that a damaged log has lost.
  /// - Throws: `.io`, also where another process has the table; `.value`, `.shape` and `.type` when there are other
  ///   columns on disk.
  init(
    _ directory: String, of name: String, _ table: TableSnapshot, _ options: PersistenceOptions, fileBytes: Int,
    preservesDamage: Bool, on host: Host
  ) throws {
    (self.directory, self.options, self.host) = (directory, options, host)
    shape = try TableSnapshot(names: table.names, columns: table.columns.map { try $0.emptyLike(capacity: 0) })
    let disk = host.disk
    try onDisk { try disk.makeDurableDirectories(directory) }
    lock = try StreamFiles.lock(directory, name, on: disk)
    log = try StreamFiles.changing(directory, on: disk) { hasTable in
      if hasTable {
        try StreamSchema.requireSame(table, as: name, in: directory, on: disk)
      } else {
        // Somebody began to remove a table, or to make one.
        try StreamFiles.removeContents(directory, on: disk)
        try StreamSchema(table).write(to: directory, on: disk)
      }
      let open: () throws -> SegmentedLog = {
        try SegmentedLog(
          directory, on: disk, clock: host.clock, identity: 0, segmentBytes: fileBytes, hasExactIndex: true)
      }
      return try hasTable && preservesDamage ? DamagedLogCopy.preserving(directory, on: disk, by: open) : open()
    }
    firstNewOffset = log.endOffset
    openingTime = Int(host.clock.wallNanoseconds())
    positions = try StreamPositions(of: log, on: disk)
  }

  /// Runs steps that may make or remove a table. An error after the table has come or gone has an unknown outcome.
  private static func changing<Value>(
    _ directory: String, on disk: any Disk, _ steps: (_ hasTable: Bool) throws -> Value
  ) throws -> Value {
    let hadTable = try hasTable(directory, on: disk)
    do { return try steps(hadTable) } catch {
      throw try hasTable(directory, on: disk) == hadTable ? error : KernelError.unknownOutcome(of: error)
    }
  }

  /// Whether a directory has a schema, or rows that have lost theirs.
  static func hasTable(_ directory: String, on disk: any Disk) throws -> Bool {
    try onDisk {
      if try disk.exists(FilePath.join(directory, StreamSchema.fileName)) { return true }
      return try disk.status(of: directory)?.kind == .directory
        && !disk.exists(FilePath.join(directory, droppedName)) && SegmentedLog.hasFiles(in: directory, on: disk)
    }
  }

  /// A notice for each run of rows that the index lists and the files do not have.
  var losses: [String] {
    monitor.withLock {
      log.missingOffsets.map {
        let last = $0.upperBound < log.firstOffset ? "\($0.upperBound)" : "at least \($0.upperBound)"
        return "the rows from offset \($0.lowerBound) to \(last) are missing: "
          + "index.log lists them, but a data file in '\(directory)' is gone or cut short"
      }
    }
  }

  // MARK: Rows

  /// Offsets of the rows that are there.
  var offsets: Range<Int> { monitor.withLock { log.firstOffset..<log.endOffset } }

  var writtenPositions: WritePositions { monitor.withLock { positions.all } }

  /// Adds rows behind the others. A crash leaves all of them, or none.
  /// - Parameter added: the positions that the rows bring. The last entry has them.
  /// - Throws: `.io`; then none was added, unless the error says that the outcome is unknown.
  func append(_ block: MessageBlock, with added: WritePositions = WritePositions()) throws {
    try monitor.withLock {
      try dropOldEntries()
      if !added.isEmpty { try positions.prepare(log) }
      var byteCount: Int = 0
      // The index lists only synced rows, and needs one of each file to notice the loss of that file.
      try log.appendAtomically(count: block.rowCount, syncs: options.syncsWrites || log.isAtStartOfFile) { first in
        let count: Int = Self.entryRowCount(of: block, from: first)
        let isLast: Bool = first + count == block.rowCount
        let bytes: [UInt8] = try encode(block.columns.map { $0.slice(first, count) }, isLast ? added : WritePositions())
        byteCount += bytes.count
        return (count, bytes)
      }
      positions.add(added, byteCount: byteCount, to: log)
      WrittenRows.persistedStreams.add(block.rowCount)
    }
    didAppend()
  }

  private static func entryRowCount(of block: MessageBlock, from first: Int) -> Int {
    var count: Int = min(entryRowsMax, block.rowCount - first)
    while count > 1, block.columns.reduce(0, { $0 + byteCount(of: $1, first..<first + count) }) > entryBytesMax {
      count /= 2
    }
    return count
  }

  /// About the bytes of some rows before compression.
  private static func byteCount(of column: Vector, _ rows: Range<Int>) -> Int {
    if let lists = column as? ArrayVector {
      return byteCount(of: lists.values, lists.offsets[rows.lowerBound]..<lists.offsets[rows.upperBound])
    }
    guard let strings = column as? StringVector else { return rows.count * column.storage.width }
    return rows.reduce(0) { $0 + MemoryLayout<UInt64>.size + strings.bytes(at: $1).count }
  }

  /// The rows from an offset on: at least one, and no more than needed for `rowsWanted`.
  /// - Returns: nil behind the last row.
  /// - Throws: `.value` for rows that are gone, `.io`.
  func rows(from offset: Int, rowsWanted: Int) throws -> MessageBlock? {
    try monitor.withLock {
      guard offset >= log.firstOffset else { throw MessageBlock.gone(offset, first: log.firstOffset) }
      var (blocks, rowCount) = ([MessageBlock](), 0)
      try log.read(from: offset) { entry in
        try Interruption.check()
        let block = try decode(entry).clamped(to: offset..<Int.max)
        blocks.append(block)
        rowCount += block.rowCount
        return rowCount < rowsWanted
      }
      return blocks.isEmpty ? nil : try MessageBlock.joined(blocks)
    }
  }

  /// The table has got more columns, or will have.
  /// - Throws: `.io`; then the columns on disk are the old ones or the new ones.
  func widen(to table: TableSnapshot) throws {
    try monitor.withLock {
      try StreamSchema(table).write(to: directory, on: host.disk)
      didWiden()
      shape = try TableSnapshot(names: table.names, columns: table.columns.map { try $0.emptyLike(capacity: 0) })
    }
  }

  /// The rows before this offset have reached the disk.
  var syncedOffset: Int { monitor.withLock { log.syncedOffset } }

  /// Returns when the written rows before an offset have reached the disk. Appends and reads go on meanwhile, and
  /// concurrent callers share a sync.
  /// - Throws: `.io`; the rows stay, and the next sync or append tries again.
  func sync(before offset: Int = .max) throws {
    let pending: (file: FileSync, end: Int)? = monitor.withLock {
      lock != nil && log.syncedOffset < min(offset, log.endOffset) ? (log.fileSync, log.endOffset) : nil
    }
    guard let pending else { return }
    try onDisk { try pending.file.sync() }
    monitor.withLock { if lock != nil { log.noteSync(upTo: pending.end) } }
  }

  /// Syncs a log that will soon have too many unsynced records. It would sync itself within an append, under its locks.
  /// - Throws: as `sync`.
  func makeRoom() throws {
    if monitor.withLock({ log.fileSync.unsyncedCount > RecordLog.recordsMax / 8 * 7 }) { try sync() }
  }

  /// Syncs the rows and records their end, so that a check notices a file that was cut.
  /// - Throws: `.io`
  func markEnd() throws {
    try monitor.withLock {
      guard lock != nil else { return }
      try log.sync()
      log.markEnd()
    }
  }

  /// Drops full files that nobody has written to for long.
  /// - Throws: `.io`
  func dropOldFiles() throws { try monitor.withLock { try dropOldEntries() } }

  private func dropOldEntries() throws {
    // On a full disk, retention has to go on. The entries that stay have the positions of their writers.
    do { if positions.isDue, lock != nil { try positions.save(log) } } catch  where ErrorCause.of(error) == .diskFull {}
    let now = Expiry.removalTime(at: host.clock.wallNanoseconds())
    try log.dropFiles(endedBefore: now - options.retentionNanoseconds)
  }

  /// Lets another process, or another table, have the files.
  func close() {
    monitor.withLock {
      log.fileSync.close()
      lock = nil
    }
  }

  /// Removes the files.
  /// - Throws: `.io`; then some of them may be there, and no table.
  func remove() throws { try monitor.withLock { try StreamFiles.removeDirectory(directory, on: host.disk) } }

  // MARK: Entries: a byte that says how the columns are written, and the columns

  private static let plain: UInt8 = 0
  private static let compressed: UInt8 = 1

  private func encode(_ columns: [Vector], _ added: WritePositions) throws -> [UInt8] {
    var body = ByteEncoder()
    let encoded = try columns.map { try EncodedColumn($0) }
    body.reserveCapacity(encoded.reduce(0) { $0 + $1.byteCount + 64 })
    body.add(UInt32(columns.count))
    for column in encoded { column.encode(into: &body) }
    var encoder = ByteEncoder()
    if !added.isEmpty {
      encoder.add(StreamPositions.entryKind)
      added.encode(into: &encoder)
    }
    if options.isCompressed, body.bytes.count < Int32.max,
      let block = body.bytes.withUnsafeBytes({ LZ4Block.compress($0) })
    {
      encoder.add(StreamFiles.compressed)
      encoder.add(UInt32(body.bytes.count))
      encoder.add(block)
    } else {
      encoder.add(StreamFiles.plain)
      encoder.add(body.bytes)
    }
    return encoder.bytes
  }

  private func decode(_ entry: SegmentedLog.Entry) throws -> MessageBlock {
    let place = FilePlace(directory)
    let columns = try entry.bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: place)
      var encoding = try decoder.number(UInt8.self)
      if encoding == StreamPositions.entryKind {
        _ = try WritePositions(from: &decoder)
        encoding = try decoder.number(UInt8.self)
      }
      if encoding == StreamFiles.plain { return try decodeColumns(decoder.rest(), place) }
      guard encoding == StreamFiles.compressed else { throw place.newer("the unknown compression \(encoding)") }
      let count = Int(try decoder.number(UInt32.self))
      let body = try LZ4Block.decompress(try decoder.rest(), count: count, at: place)
      return try body.withUnsafeBytes { try decodeColumns($0, place) }
    }
    guard columns.count <= shape.columns.count, columns.allSatisfy({ $0.count == entry.count }) else {
      throw place.damaged("the rows from \(entry.firstOffset) on are not those of the table")
    }
    // Columns that the table has got since.
    let newer = try shape.columns[columns.count...].map { try $0.nulls(entry.count) }
    return MessageBlock(names: shape.names, columns: columns + newer, offsets: entry.firstOffset..<entry.endOffset)
  }

  private func decodeColumns(_ bytes: UnsafeRawBufferPointer, _ place: FilePlace) throws -> [Vector] {
    var decoder = ByteDecoder(bytes, at: place)
    var columns: [Vector] = []
    for _ in 0..<(try decoder.number(UInt32.self)) { columns.append(try ColumnLayout.decodeColumn(&decoder)) }
    return columns
  }

  // MARK: Directories

  private static let lockName = "lock"
  /// The name of the schema while a table is being removed. Without either, rows have lost their schema.
  private static let droppedName = "schema.dropped"

  /// - Precondition: the directory is there.
  /// - Throws: `.io` when another process has the table.
  private static func lock(_ directory: String, _ name: String, on disk: any Disk) throws -> any FileLock {
    switch try onDisk({ try disk.lock(FilePath.join(directory, lockName)) }) {
    case .taken(let lock): return lock
    case .refused(let holder):
      let user =
        holder == SystemProcess.id ? "another site of this process" : "the process \(holder.map(String.init) ?? "")"
      throw KernelError(.io, "The persisted table \(name) in \(directory) is in use by \(user).")
    }
  }

  /// Removes a table that nobody has open.
  /// - Throws: `.io`
  static func remove(_ directory: String, of name: String, from inventory: Inventory, on disk: any Disk) throws {
    let lock = try lock(directory, name, on: disk)
    try inventory.remove(StreamCheck.schema(in: directory))
    try withExtendedLifetime(lock) { try removeDirectory(directory, on: disk) }
  }

  private static func removeDirectory(_ directory: String, on disk: any Disk) throws {
    try changing(directory, on: disk) { _ in
      try removeContents(directory, on: disk)
      try onDisk { try disk.removeTree(directory) }
    }
  }

  /// The schema is renamed first and removed last: what a crash leaves beside it is no table.
  private static func removeContents(_ directory: String, on disk: any Disk) throws {
    let (schema, dropped) = (FilePath.join(directory, StreamSchema.fileName), FilePath.join(directory, droppedName))
    try onDisk {
      guard try disk.list(directory).contains(where: { $0 != lockName }) else { return }
      if try disk.exists(schema) { try disk.rename(schema, to: dropped) } else { try disk.write([], to: dropped) }
      try disk.syncDirectory(directory)
      for name in try disk.list(directory) where name != lockName && name != droppedName {
        try disk.removeTree(FilePath.join(directory, name))
      }
      try disk.syncDirectory(directory)
      try disk.remove(dropped)
      try disk.syncDirectory(directory)
    }
  }
}
