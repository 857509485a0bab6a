import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// The folder of one Kafka job or MQTT subscription, in `feeds/` of the data directory. The first write makes it.
///
/// The `SegmentedLog` in it has the bad messages. The manifest `state` has the first of them that was not sent again,
/// a message that the parser has taken, the columns that it has named, and the `PartitionRecord` of each partition. The
/// manifest `waiting` has the messages that were acknowledged before they were written. Any thread may use the store.
final class FeedStore: @unchecked Sendable {
  // Unchecked: the lock guards the variables.
  struct BadMessage {
    /// Its offset in the log.
    let number: Int64
    /// Nanoseconds of the local clock.
    let time: Int64
    let reason: String
    var message: MessageBatch = MessageBatch()
    /// The writer of its source, and its number there.
    fileprivate let origin: (writer: UInt64, number: Int64)
  }

  let name: String
  private let home: String
  private let disk: any Disk
  private let clock: any Clock
  private let lock: RecursiveLock = RecursiveLock()
  /// Nil before the first write.
  private var folder: (path: String, lock: any FileLock)?
  private var log: SegmentedLog?
  private var isClosed: Bool = false
  private var ownSource: MessageSource
  private var firstOpen: Int64 = 0
  private var ownSample: MessageBatch = MessageBatch()
  private var columns: (target: String, names: Set<String>) = ("", [])
  private var partitions: [String: PartitionRecord] = [:]
  /// By writer, the numbers of the bad messages that their source may give again, with their checksums.
  private var keptNumbers: [UInt64: [Int64: UInt32]] = [:]
  private var hasWaiting: Bool = false

  private static let stateMark: FormatMark = "weirfed1"
  private static let waitingMark: FormatMark = "weirfwt1"
  private static let messageMark: FormatMark = "weirbad1"
  private static let retentionNanoseconds: Int64 = 7 * 86_400 * 1_000_000_000
  private static let sampleBytesMax: Int = 1 << 16
  private static let batchBytes: Int = 4 << 20

  /// Reads what an earlier run with this name and user has left.
  /// - Parameter keepsRows: whether the target still has the rows of the messages that such a run has sent again.
  /// - Throws: `.io`
  init(_ name: String, keepsRows: Bool, for session: SessionContext) throws {
    self.name = name
    let key: UInt64 = WriteMark.key(session.user + "\n" + name)
    home = FilePath.join(session.site.settings.directory, "feeds/" + String(key, radix: 16))
    disk = session.site.settings.isReadOnly ? MemoryDisk() : session.site.host.disk
    clock = session.host.clock
    ownSource = MessageSource(writer: session.host.entropy.nextSeed(for: "bad messages"), isLog: true)
    try open(creates: false)
    try read(from: keepsRows ? 0 : firstOpen) { entry in
      keptNumbers[entry.origin.writer, default: [:]][entry.origin.number] = entry.message.checksum(0)
      return true
    }
  }

  /// Lets another job of this name have the folder.
  func close() {
    lock.withLock {
      isClosed = true
      log = nil
      folder = nil
    }
  }

  /// Another process may run a job of the same name, and then has the first folder.
  @discardableResult
  private func open(creates: Bool, number: Int = 1) throws -> String? {
    if let folder { return folder.path }
    guard !isClosed else { throw KernelError(.interrupted, "the job has ended") }
    let path: String = home + (number == 1 ? "" : "-\(number)")
    guard try creates || exists(path) else { return nil }
    try onDisk { try disk.makeDurableDirectories(path) }
    guard case .taken(let taken) = try onDisk({ try disk.lock(FilePath.join(path, "lock")) }) else {
      return try open(creates: creates, number: number + 1)
    }
    if try exists(FilePath.join(path, "state")) { try readState(in: path) } else { try writeState(in: path) }
    hasWaiting = try exists(FilePath.join(path, "waiting"))
    folder = (path, taken)
    return path
  }

  private func exists(_ path: String) throws -> Bool { try onDisk { try disk.exists(path) } }

  // MARK: The state

  private func readState(in path: String) throws {
    try ManifestFile.read(FilePath.join(path, "state"), kind: Self.stateMark, on: disk) { decoder in
      ownSource = MessageSource(writer: try decoder.number(), isLog: true)
      firstOpen = try decoder.number()
      for _ in 0..<(try decoder.number(UInt32.self)) {
        partitions[try decoder.text()] = try PartitionRecord(from: &decoder)
      }
      columns.target = try decoder.text()
      for _ in 0..<(try decoder.number(UInt32.self)) { columns.names.insert(try decoder.text()) }
      if !decoder.isAtEnd { try ownSample.add(from: &decoder) }
    }
  }

  private func writeState(in path: String) throws {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(ownSource.writer)
    encoder.add(firstOpen)
    encoder.add(UInt32(partitions.count))
    for (name, state) in partitions {
      encoder.add(name)
      state.encode(into: &encoder)
    }
    encoder.add(columns.target)
    encoder.add(UInt32(columns.names.count))
    for name in columns.names { encoder.add(name) }
    if ownSample.count > 0 { ownSample.encode(0, into: &encoder) }
    try ManifestFile.replace(FilePath.join(path, "state"), kind: Self.stateMark, with: encoder.bytes, on: disk)
  }

  @inline(never)
  private func changeState(_ change: () -> Void) throws {
    try lock.withLock {
      guard let path = try open(creates: true) else { return }
      change()
      try writeState(in: path)
    }
  }

  var sample: MessageBatch { lock.withLock { ownSample } }
  func save(sample: MessageBatch) throws {
    if sample.byteCount <= Self.sampleBytesMax { try changeState { ownSample = sample } }
  }

  func namedColumns(of target: FeedTarget) -> Set<String> {
    lock.withLock { target.isStored && columns.target == target.identity ? columns.names : [] }
  }

  func saveNamedColumns(of target: FeedTarget) throws {
    guard target.isStored, target.namedColumns != namedColumns(of: target) else { return }
    try changeState { columns = (target.identity, target.namedColumns) }
  }

  func state(ofPartition name: String) -> PartitionRecord? { lock.withLock { partitions[name] } }
  func save(_ states: [(String, PartitionRecord)]) throws {
    try changeState { for (name, state) in states { partitions[name] = state } }
  }

  // MARK: Bad messages

  /// The source of the messages that are sent again. Their numbers are their offsets in the log.
  var source: MessageSource { lock.withLock { ownSource } }
  var endNumber: Int64 { lock.withLock { Int64(log?.endOffset ?? 0) } }

  func checksums(from source: MessageSource) -> [Int64: UInt32] { lock.withLock { keptNumbers[source.writer] ?? [:] } }

  func forgetNumbers(through last: Int64, from source: MessageSource) {
    lock.withLock { keptNumbers[source.writer] = keptNumbers[source.writer]?.filter { $0.key > last } }
  }

  private func openLog(creates: Bool) throws -> SegmentedLog? {
    guard log == nil, let path = creates ? try open(creates: true) : folder?.path else { return log }
    guard try creates || SegmentedLog.hasFiles(in: path, on: disk) else { return nil }
    log = try SegmentedLog(path, on: disk, clock: clock, identity: 0, segmentBytes: Self.batchBytes)
    return log
  }

  /// Writes the messages that it does not have yet. They outlive a power failure after `sync`.
  func keep(
    _ bad: [(index: Int, number: Int64, reason: String)], of batch: MessageBatch, from source: MessageSource
  ) throws {
    try lock.withLock {
      guard let log = try openLog(creates: true) else { return }
      try log.dropFiles(endedBefore: clock.wallNanoseconds() - Self.retentionNanoseconds)
      for (index, number, reason) in bad where keptNumbers[source.writer]?[number] != batch.checksum(index) {
        var encoder: ByteEncoder = ByteEncoder()
        encoder.add(Self.messageMark.bytes)
        encoder.add(clock.localNanoseconds())
        encoder.add(reason)
        encoder.add(source.writer)
        encoder.add(number)
        batch.encode(index, into: &encoder)
        try log.append([(1, encoder.bytes)], syncs: false)
        keptNumbers[source.writer, default: [:]][number] = batch.checksum(index)
      }
    }
  }

  func sync() throws { try lock.withLock { if let log, log.syncedOffset < log.endOffset { try log.sync() } } }

  @inline(never)
  private func read(from first: Int64, _ body: (BadMessage) throws -> Bool) throws {
    guard let log = try openLog(creates: false) else { return }
    try log.read(from: max(Int(first), log.firstOffset)) { record in
      try Interruption.check()
      return try record.bytes.withUnsafeBytes { bytes in
        var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(log.directory))
        guard try Self.messageMark.matches(try decoder.run(Self.messageMark.bytes.count), in: log.directory) else {
          throw decoder.next.damaged("it is no bad message")
        }
        var entry: BadMessage = BadMessage(
          number: Int64(record.firstOffset), time: try decoder.number(), reason: try decoder.text(),
          origin: (try decoder.number(), try decoder.number()))
        try entry.message.add(from: &decoder)
        return try body(entry)
      }
    }
  }

  /// Calls `body` with the messages that were not sent again, oldest first, as long as it returns true.
  func readBadMessages(_ body: (BadMessage) throws -> Bool) throws {
    try lock.withLock { try read(from: firstOpen, body) }
  }

  /// The oldest such messages, all of one partition, and the number of the first.
  func nextMessages(before end: Int64) throws -> (Int64, MessageBatch) {
    var (first, batch): (Int64, MessageBatch) = (0, MessageBatch())
    try readBadMessages { entry in
      if batch.count == 0 { first = entry.number }
      let partition: Int32 = entry.message.position(0).partition
      guard entry.number < end,
        batch.count == 0
          || partition == batch.position(0).partition && (partition < 0 || entry.message.topic(0) == batch.topic(0))
      else { return false }
      batch.add(0, of: entry.message)
      return batch.byteCount < Self.batchBytes
    }
    return (first, batch)
  }

  func removeMessages(before end: Int64) throws { try changeState { firstOpen = end } }

  // MARK: Messages that wait

  /// The messages that an earlier run has acknowledged, and may not have written.
  func waitingMessages() throws -> MessageBatch {
    try lock.withLock {
      var batch: MessageBatch = MessageBatch()
      guard hasWaiting, let folder else { return batch }
      try ManifestFile.read(FilePath.join(folder.path, "waiting"), kind: Self.waitingMark, on: disk) { decoder in
        while !decoder.isAtEnd { try batch.add(from: &decoder) }
      }
      return batch
    }
  }

  /// Replaces the waiting messages, and returns when they are durable.
  func keepWaiting(_ batch: MessageBatch) throws {
    try lock.withLock {
      guard batch.count > 0 || hasWaiting, let folder = try open(creates: true) else { return }
      let path: String = FilePath.join(folder, "waiting")
      var encoder: ByteEncoder = ByteEncoder()
      for index in 0..<batch.count { batch.encode(index, into: &encoder) }
      if batch.count > 0 {
        try ManifestFile.replace(path, kind: Self.waitingMark, with: encoder.bytes, on: disk)
      } else {
        try onDisk { try disk.remove(path) }
      }
      hasWaiting = batch.count > 0
    }
  }
}
