import WeirHost
import WeirLog

/// The disk of a server: a log of records, and its latest snapshot in a file of its own.
///
/// A write is a snapshot, if there is a new one, and then one sync of the log for everything else: entries, term and
/// vote. An entry replaces the one of its index and all later ones, so only the oldest files are ever removed. A crash
/// during a write leaves a prefix of its records.
///
/// One thread at a time uses it.
package final class RaftStorage {
  private static let snapshotKind: FormatMark = "weirsnap"
  private static let identity: UInt64 = 0x5241_4654

  private let disk: any Disk
  private let directory: String
  private let log: SegmentedLog
  /// For each write the first entry that it replaced, and its first record.
  private var starts: [(index: LogIndex, record: Int)] = []
  /// A write has failed, and its effect is unknown. The server has to restart, as after a crash.
  package private(set) var hasFailed = false

  private init(_ directory: String, _ disk: any Disk, _ log: SegmentedLog) {
    (self.directory, self.disk, self.log) = (directory, disk, log)
  }

  /// Opens the storage of a server, or makes it. A log that is damaged takes `acceptLoss` first.
  /// - Parameter membership: for a server that starts for the first time: see `PersistentState.init(membership:)`.
  /// - Parameter segmentBytes: the size of the log's files. Opening also reads the obsolete entries in the first one.
  /// - Throws: `.io` for files that are damaged. Nothing is cut off: acknowledged entries may be in them.
  package static func open(
    _ directory: String, on disk: any Disk, clock: any Clock, membership: RaftMembership, segmentBytes: Int = 4 << 20
  ) throws -> (storage: RaftStorage, state: PersistentState) {
    let loss = try LogLoss.read(directory, on: disk)
    let log = try SegmentedLog(
      LogLoss.logDirectory(directory, loss), on: disk, clock: clock, identity: identity, segmentBytes: segmentBytes)
    let storage = RaftStorage(directory, disk, log)
    var recovery = LogRecovery(snapshot: try storage.readSnapshot(), hardState: loss?.hardState ?? HardState())
    try log.read(from: log.firstOffset) { entry in
      try recovery.take(RaftRecord(entry.bytes, at: FilePlace(log.directory)))
      return true
    }
    var state = try recovery.state(membership: membership, at: FilePlace(log.directory))
    state.votesFrom = loss?.votesFrom ?? 0
    storage.starts = [(state.log.baseIndex + 1, log.firstOffset)]
    return (storage, state)
  }

  /// Checks that a storage has all of its log files, without opening it.
  /// - Throws: `.io` with the name of a missing file.
  package static func requireFiles(in directory: String, on disk: any Disk) throws {
    let folder = LogLoss.logDirectory(directory, try LogLoss.read(directory, on: disk))
    guard try onDisk({ try disk.exists(folder) }), try SegmentedLog.hasFiles(in: folder, on: disk) else {
      throw KernelError(.io, "the Raft log '\(folder)' is missing")
    }
    try SegmentedLog.requireFiles(in: folder, on: disk)
  }

  /// Also checks the checksums, and that the log begins where the snapshot ends.
  package static func verify(in directory: String, on disk: any Disk) throws {
    try requireFiles(in: directory, on: disk)
    let folder = LogLoss.logDirectory(directory, try LogLoss.read(directory, on: disk))
    for path in try disk.paths(in: folder, of: .file) where FilePath.name(of: path).hasPrefix("data") {
      try FramedFile.verify(path, as: .log, on: disk)
    }
    var recovery = LogRecovery(snapshot: try readSnapshot(directory, on: disk), hardState: HardState())
    _ = try SegmentedLog.salvage(folder, on: disk) { recovery.take(try RaftRecord($0.bytes, at: FilePlace(folder))) }
    guard !recovery.lacksSnapshot else { throw FilePlace(snapshotPath(directory)).missing }
    _ = try recovery.state(membership: RaftMembership(voters: []), at: FilePlace(folder))
  }

  /// Returns when everything is on the disk.
  /// - Throws: `.io`. The server then has to restart. A failed sync is never repeated, because the system may have
  ///   dropped the unwritten bytes.
  package func write(_ write: RaftWrite) throws {
    guard !hasFailed else { throw KernelError(.io, "the log in '\(directory)' has failed before") }
    hasFailed = true
    if let snapshot = write.snapshot { try replaceSnapshot(snapshot) }
    starts.append((write.firstIndex, log.endOffset))
    var records = write.resetsLog ? [RaftRecord.reset(firstIndex: write.firstIndex).bytes] : []
    for (place, entry) in write.entries.enumerated() {
      records.append(RaftRecord.entry(entry, index: write.firstIndex + place).bytes)
    }
    records.append(RaftRecord.hardState(write.hardState).bytes)
    for start in stride(from: 0, to: records.count, by: RecordLog.recordsMax) {
      try log.append(records[start..<min(start + RecordLog.recordsMax, records.count)].map { (count: 1, bytes: $0) })
    }
    try dropEntries(through: write.baseIndex)
    hasFailed = false
  }

  /// Drops the files of which nothing is needed any more.
  private func dropEntries(through index: LogIndex) throws {
    // The last write that replaced the first needed entry. All later entries came with it or after it.
    guard let needed = starts.lastIndex(where: { $0.index <= index + 1 }), needed > 0 else { return }
    starts.removeFirst(needed)
    try log.dropFiles(below: starts[0].record)
  }

  // MARK: Snapshots

  private var snapshotPath: String { Self.snapshotPath(directory) }
  static func snapshotPath(_ directory: String) -> String { FilePath.join(directory, "snapshot") }

  private func replaceSnapshot(_ snapshot: Snapshot) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt64(snapshot.lastIndex))
    encoder.add(UInt64(snapshot.lastTerm))
    snapshot.membership.encode(into: &encoder)
    encoder.add(snapshot.state)
    try ManifestFile.replace(snapshotPath, kind: Self.snapshotKind, with: encoder.bytes, on: disk)
  }

  private func readSnapshot() throws -> Snapshot? {
    try Self.readSnapshot(directory, on: disk)
  }

  static func readSnapshot(_ directory: String, on disk: any Disk) throws -> Snapshot? {
    let path = snapshotPath(directory)
    guard try onDisk({ try disk.exists(path) }) else { return nil }
    return try ManifestFile.read(path, kind: snapshotKind, on: disk) { decoder in
      let (index, term) = (try decoder.count(), try decoder.count())
      let membership = try RaftMembership(from: &decoder)
      return Snapshot(lastIndex: index, lastTerm: term, membership: membership, state: Array(try decoder.rest()))
    }
  }
}
