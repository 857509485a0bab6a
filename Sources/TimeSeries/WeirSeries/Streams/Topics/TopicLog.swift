import WeirHost
import WeirLog
import WeirTables

/// The tables whose changes a topic has.
struct TopicScope {
  let database: String
  /// Empty for all tables of the database.
  let table: String
  /// `with meta` and `only meta`.
  var hasMeta = false
  var hasRows = true
}

/// The messages of one topic, and the offsets of its consumer groups, in a directory of the home.
///
/// The messages are a `SegmentedLog`, each with one offset. The manifest `groups` has the scope and the offsets.
/// Statements add messages under the lock of the site; consumers read and commit without it.
final class TopicLog: @unchecked Sendable {
  // Unchecked: `monitor` guards the messages and owners, and `committing` the offsets. It is taken first.
  let directory: String
  let scope: TopicScope
  private let disk: any Disk
  private let monitor = Monitor()
  private let committing = Monitor()
  private let log: SegmentedLog
  /// Messages that wait for the end of their statement and for the journal, each with its stamp.
  private var held: [(message: TopicMessage, stamp: Int64)] = []
  /// Messages that may be written, or that the disk has refused.
  private var pending: [(message: TopicMessage, stamp: Int64)] = []
  /// The time of the latest statement that has added messages, in nanoseconds since 1970.
  private var stamp: Int64
  /// The rows and meta messages with that stamp. A power failure can end the log among the messages of a statement.
  private var stampedCount = Int.max
  /// The stamp when the journal's replay began. Later records of the journal have no messages yet.
  private var replayedStamp: Int64
  /// The rows and meta messages with `replayedStamp` that the log has, and that replay has not passed yet.
  private var unreplayedCount = Int.max
  /// The time at which the log began.
  private let startTime: Int64
  private var offsets: [String: Int]
  /// The consumer that reads for each group, and until when it keeps that right without a poll.
  private var owners: [String: (consumer: Int, deadline: Deadline)] = [:]
  private var isRemoved = false

  private static let mark: FormatMark = "weirtop1"
  private static let manifestName = "groups"
  private static let identity: UInt64 = 0x746F_7069_6300_0000
  private static let segmentBytes = 64 << 20
  private static let retentionNanoseconds: Int64 = 7 * 86_400 * 1_000_000_000
  private static let groupsMax = 1000

  /// Opens the log in a directory that `create` has made.
  /// - Throws: `.io` for files that are missing or damaged.
  init(_ directory: String, on disk: any Disk, clock: any Clock) throws {
    self.directory = directory
    self.disk = disk
    (scope, startTime, offsets) = try Self.readManifest(in: directory, on: disk)
    try Self.requireFiles(in: directory, on: disk)
    log = try Self.messages(in: directory, on: disk, clock: clock)
    if let missing = log.missingOffsets.first {
      throw FilePlace(directory).damaged("the messages \(missing.lowerBound) to \(missing.upperBound) are missing")
    }
    stamp = startTime
    replayedStamp = startTime
    try findStamp()
  }

  /// Reads the messages of the last statement, from the end. The first messages of a log are written whole.
  private func findStamp() throws {
    var count = 0
    for offset in (log.firstOffset..<log.endOffset).reversed() {
      var found = startTime
      try log.read(from: offset) { entry in
        let (message, own) = try TopicMessage.decoded(entry.bytes, in: directory)
        if count == 0 { stamp = own }
        if own == stamp { count += message.weight }
        found = own
        return false
      }
      if stamp == startTime { return }
      if found != stamp { return stampedCount = count }
    }
    // Earlier messages of the statement may have been in a file that has expired.
    if log.firstOffset == 0, count > 0 { stampedCount = count }
  }

  private static func messages(in directory: String, on disk: any Disk, clock: any Clock) throws -> SegmentedLog {
    try SegmentedLog(
      directory, on: disk, clock: clock, identity: identity, segmentBytes: segmentBytes, hasExactIndex: true)
  }

  /// Makes the directory with its first messages, wholly or not at all.
  /// - Parameter history: is given a function that adds a message.
  static func create(
    _ directory: String, _ scope: TopicScope, now: Int64, on disk: any Disk, clock: any Clock,
    history: ((TopicMessage) throws -> Void) throws -> Void
  ) throws {
    let draft = directory + TopicLogs.draftSuffix
    try TopicLogs.removeIfPresent(draft, on: disk)
    do {
      let log = try messages(in: draft, on: disk, clock: clock)
      try history { try log.append([(1, $0.encoded(stamp: now))], syncs: false) }
      try log.sync()
      try writeManifest(scope, now, [:], in: draft, on: disk)
    } catch {
      try TopicLogs.removeIfPresent(draft, on: disk)
      throw error
    }
    try onDisk { try disk.rename(draft, to: directory) }
    try onDisk { try disk.syncDirectory(FilePath.parent(of: directory)) }
  }

  // MARK: The manifest

  private static func writeManifest(
    _ scope: TopicScope, _ startTime: Int64, _ offsets: [String: Int], in directory: String, on disk: any Disk
  ) throws {
    var encoder = ByteEncoder()
    encoder.add(scope.database)
    encoder.add(scope.table)
    for truth in [scope.hasMeta, scope.hasRows] { encoder.add(UInt8(truth ? 1 : 0)) }
    encoder.add(startTime)
    encoder.add(UInt32(offsets.count))
    for (group, offset) in offsets.sorted(by: { $0.key < $1.key }) {
      encoder.add(group)
      encoder.add(UInt64(offset))
    }
    try ManifestFile.replace(FilePath.join(directory, manifestName), kind: mark, with: encoder.bytes, on: disk)
  }

  static func readManifest(in directory: String, on disk: any Disk) throws -> (TopicScope, Int64, [String: Int]) {
    try ManifestFile.read(FilePath.join(directory, manifestName), kind: mark, on: disk) { decoder in
      let scope = TopicScope(
        database: try decoder.text(), table: try decoder.text(), hasMeta: try decoder.truth(),
        hasRows: try decoder.truth())
      let startTime = try decoder.number(Int64.self)
      var offsets: [String: Int] = [:]
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let group = try decoder.text()
        offsets[group] = try decoder.count()
      }
      return (scope, startTime, offsets)
    }
  }

  static func requireFiles(in directory: String, on disk: any Disk) throws {
    guard try SegmentedLog.hasFiles(in: directory, on: disk) else {
      throw KernelError(.io, "the messages in '\(directory)' are missing")
    }
    try SegmentedLog.requireFiles(in: directory, on: disk)
  }

  // MARK: Writing

  /// The names of its topic, once they have been looked up. The lock of the site guards them.
  var names: TopicNames?

  /// Whether the log may lack messages of a record of the journal. A process can end between the two writes.
  func mayLack(recordAt time: Int64) -> Bool { monitor.withLock { time >= replayedStamp } }

  func beginReplay() {
    monitor.withLock {
      replayedStamp = stamp
      unreplayedCount = stampedCount
    }
  }

  /// Adds messages, which wait for `release`.
  /// - Parameter isReplayed: leaves out the messages that the log has already.
  func add(_ messages: [TopicMessage], now: Int64, isReplayed: Bool) {
    monitor.withLock {
      for message in messages {
        if isReplayed, now == replayedStamp, unreplayedCount > 0 {
          unreplayedCount -= message.weight
          continue
        }
        if now > stamp {
          stamp = now
          stampedCount = 0
        }
        if stampedCount < .max { stampedCount += message.weight }
        held.append((message, stamp))
      }
    }
  }

  var isHolding: Bool { monitor.withLock { !held.isEmpty } }

  /// Lets `flush` write the messages that were added.
  func release() {
    monitor.withLock {
      pending += held
      held = []
    }
  }

  /// Writes the pending messages, and drops old files.
  /// - Throws: `.io`; the messages stay pending then.
  func flush(syncs: Bool = false) throws {
    try monitor.withLock {
      guard !isRemoved else { return }
      while !pending.isEmpty {
        let count = min(pending.count, RecordLog.recordsMax)
        // Old files go first, because a full disk refuses the append.
        try log.dropFiles(endedBefore: stamp - Self.retentionNanoseconds)
        try log.append(pending[..<count].map { (1, $0.message.encoded(stamp: $0.stamp)) }, syncs: false)
        pending.removeFirst(count)
      }
      if syncs { try log.sync() }
    }
  }

  /// - Precondition: the journal is synced.
  func close() throws {
    release()
    try flush(syncs: true)
    monitor.withLock { if !isRemoved { log.markEnd() } }
  }

  /// Makes all later reads and commits fail. The caller removes the directory.
  func markRemoved() { committing.withLock { monitor.withLock { isRemoved = true } } }

  // MARK: Reading

  private func requirePresent() throws {
    if isRemoved { throw KernelError(missing: .topic, "Topic not exist: it was dropped") }
  }

  /// From the oldest message that is kept to the offset of the next one.
  var range: ClosedRange<Int> { monitor.withLock { log.firstOffset...log.endOffset } }

  /// The messages from an offset on, or from the oldest that is kept: one of meta, or about a block of rows.
  func read(from offset: Int) throws -> (offset: Int, messages: [TopicMessage]) {
    try flush()
    return try monitor.withLock {
      try requirePresent()
      let first = max(offset, log.firstOffset)
      var (messages, rowCount, byteCount): ([TopicMessage], Int, Int) = ([], 0, 0)
      guard first < log.endOffset else { return (first, []) }
      try log.read(from: first) { entry in
        let message = try TopicMessage.decoded(entry.bytes, in: directory).message
        guard case .rows(let rows) = message else {
          if messages.isEmpty { messages.append(message) }
          return false
        }
        // Some clients read all blocks of an answer by the columns of the first.
        if case .rows(let earlier)? = messages.first, earlier.columns != rows.columns { return false }
        messages.append(message)
        rowCount += rows.count
        byteCount += entry.bytes.count
        return rowCount < TopicRows.rowsMax && byteCount < 1 << 20
      }
      return (first, messages)
    }
  }

  // MARK: Groups

  func committedOffset(of group: String) -> Int? { committing.withLock { offsets[group] } }

  /// Returns when the offset, and the messages before it, are on the disk.
  func commit(_ offset: Int, of group: String) throws {
    try committing.withLock {
      try monitor.withLock { try requirePresent() }
      guard offsets[group] != offset else { return }
      guard offsets[group] != nil || offsets.count < Self.groupsMax else {
        throw KernelError.range("a topic has \(Self.groupsMax) consumer groups at most")
      }
      try flush(syncs: true)
      var new = offsets
      new[group] = offset
      try Self.writeManifest(scope, startTime, new, in: directory, on: disk)
      offsets = new
    }
  }

  /// Removes a group, and returns when that is on the disk. A consumer that still reads begins the group again.
  /// - Returns: false if there is no such group.
  /// - Throws: `.value` while a consumer reads for it, unless the drop is forced.
  func drop(_ group: String, isForced: Bool) throws -> Bool {
    try committing.withLock {
      let owner = monitor.withLock { owners[group] }
      guard isForced || owner?.deadline.isOver != false else {
        throw KernelError.value("a consumer reads for the group `\(group)`: close it, or write `force`")
      }
      var new = offsets
      let hadOffset = new.removeValue(forKey: group) != nil
      if hadOffset { try Self.writeManifest(scope, startTime, new, in: directory, on: disk) }
      offsets = new
      monitor.withLock { owners[group] = nil }
      return hadOffset || owner != nil
    }
  }

  /// Lets a consumer read for its group, unless another one does.
  /// - Parameter deadline: after it, another consumer may take over.
  /// - Returns: nil if another one reads; true if the consumer has just taken over.
  func claim(_ group: String, for consumer: Int, until deadline: Deadline) -> Bool? {
    monitor.withLock {
      let owner = owners[group]
      guard owner == nil || owner?.consumer == consumer || owner?.deadline.isOver == true else { return nil }
      owners[group] = (consumer, deadline)
      return owner?.consumer != consumer
    }
  }

  func release(_ group: String, by consumer: Int) {
    monitor.withLock { if owners[group]?.consumer == consumer { owners[group] = nil } }
  }

  /// The groups in the order of their names, with their consumers and committed offsets.
  var groups: [(name: String, consumer: Int?, offset: Int?)] {
    committing.withLock {
      monitor.withLock { Set(offsets.keys).union(owners.keys).sorted().map { ($0, owners[$0]?.consumer, offsets[$0]) } }
    }
  }
}
