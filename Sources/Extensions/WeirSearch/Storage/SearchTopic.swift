import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage

/// A log on disk for each partition, and its `LogEndMark`.
///
/// A log may begin with a `SearchLogSnapshot`, in place of its earlier messages.
/// The documents that a full table was built from are kept in the same form.
final class SearchTopic: @unchecked Sendable {
  // Unchecked: the variables are used under the lock.
  let directory: String
  /// The column whose hash has chosen the partitions.
  let keyName: String
  let partitionCount: Int
  /// Held by a writer until its messages are in the shards, so that these see the order of the log.
  let lock = RecursiveLock()
  private let disk: any Disk
  private var logs: [RecordLog] = []
  /// For each partition the contents of its file, and the snapshot among them.
  private var sizes: [SearchLogSize]
  private var snapshots: [Int: SearchLogSnapshot] = [:]
  /// The partitions whose open logs may not be the files of the directory. The next write opens them again.
  private var replaced: Set<Int> = []
  private var isDiscarded: Bool = false
  /// The end marks that this process has found or written, by partition.
  private var marks: [Int: LogEndMark] = [:]
  private lazy var syncing: LogFlush = LogFlush { [weak self] in try self?.sync() }

  private static let mark: FormatMark = "weirtpc1"
  /// The mark from the first snapshot on, which earlier versions would take for messages. The fields are the same.
  private static let snapshotMark: FormatMark = "weirtpc2"
  static let manifestName = "manifest"

  private init(_ directory: String, keyName: String, partitions: Int, on disk: any Disk) {
    (self.directory, self.keyName, partitionCount, self.disk) = (directory, keyName, partitions, disk)
    sizes = Array(repeating: SearchLogSize(), count: partitions)
  }

  private func path(_ partition: Int) -> String { "\(directory)/partition-\(partition).log" }
  private func markPath(_ partition: Int) -> String { "\(directory)/partition-\(partition).end" }

  static func create(_ directory: String, keyName: String, partitions: Int, on disk: any Disk) throws -> SearchTopic {
    let topic = SearchTopic(directory, keyName: keyName, partitions: partitions, on: disk)
    try ManifestDirectory(directory, manifestName: manifestName, on: disk).remove()
    try disk.makeDurableDirectories(directory)
    topic.logs = try (0..<partitions).map { try RecordLog.create(topic.path($0), on: disk, identity: UInt64($0)) }
    try topic.writeManifest(kind: mark)
    return topic
  }

  private func writeManifest(kind: FormatMark) throws {
    var encoder = ByteEncoder()
    encoder.add(UInt16(partitionCount))
    encoder.add(keyName)
    try ManifestFile.replace("\(directory)/\(Self.manifestName)", kind: kind, with: encoder.bytes, on: disk)
  }

  /// A topic without open logs.
  private static func readManifest(in directory: String, on disk: any Disk) throws -> SearchTopic {
    let path = "\(directory)/\(manifestName)"
    guard try onDisk({ try disk.exists(path) }) else { throw FilePlace(path).missing }
    let isFirstFormat = try onDisk { try disk.contents(of: path) }.starts(with: mark.bytes)
    return try ManifestFile.read(path, kind: isFirstFormat ? mark : snapshotMark, on: disk) { decoder in
      let partitions = Int(try decoder.number(UInt16.self))
      return SearchTopic(directory, keyName: try decoder.text(), partitions: partitions, on: disk)
    }
  }

  /// A topic whose logs are not open; nil for the remains of one that was being made or removed.
  /// - Throws: `.io` for a manifest that is damaged or lost.
  static func unopened(in directory: String, on disk: any Disk) throws -> SearchTopic? {
    let files = ManifestDirectory(directory, manifestName: manifestName, on: disk)
    // A crash while a topic is made leaves logs without records.
    let isLost = try files.hasLostManifest { name in
      try name.hasSuffix(".log") && RecordLog.hasRecords("\(directory)/\(name)", on: disk)
    }
    if isLost { throw files.lostManifestError }
    return try disk.exists("\(directory)/\(manifestName)") ? try readManifest(in: directory, on: disk) : nil
  }

  /// Checks the log of a partition of an unopened topic, and changes nothing.
  func verify(_ partition: Int) throws {
    try FramedFile.verify(log: path(partition), upTo: try LogEndMark.read(markPath(partition), on: disk), on: disk)
    sizes[partition] = SearchLogSize()
    try RecordLog.look(path(partition), on: disk, identity: UInt64(partition)) { try count($0, at: $1, in: partition) }
    try requireWholeSnapshot(partition)
  }

  /// Replaces the log of a partition of an unopened topic by its readable records.
  func rewrite(_ partition: Int, _ rescue: HomeRescue) throws {
    let log = rescue.makeLogRescue()
    let length = try log.mark(markPath(partition))?.byteCount ?? 0
    var records: [[UInt8]] = []
    sizes[partition] = SearchLogSize()
    snapshots[partition] = nil
    try log.read(path(partition), length: length) { record, place in
      guard log.isKeeping else { return }
      try record.withUnsafeBytes { try count($0, at: place, in: partition) }
      records.append(record)
    }
    let kept = sizes[partition].messages
    if let snapshot = snapshots[partition], kept < snapshot.documentCount {
      records[0] = SearchLogSnapshot(coveredCount: snapshot.coveredCount, documentCount: kept).record
    }
    try RecordLog.rewrite(path(partition), on: disk, identity: UInt64(partition)) { try records.forEach($0) }
    try disk.removeTree(markPath(partition))
    guard !log.gaps.isEmpty || kept < snapshots[partition]?.documentCount ?? 0 else {
      return rescue.report("its log is written anew, with all documents")
    }
    rescue.report("lost all but \(kept) writes: \(log.gaps.isEmpty ? rescue.reason : log.summary)")
  }

  static func open(_ directory: String, on disk: any Disk) throws -> SearchTopic {
    let topic = try readManifest(in: directory, on: disk)
    try disk.makeDurableDirectories(directory)
    topic.logs = try (0..<topic.partitionCount).map(topic.openLog)
    return topic
  }

  private func openLog(_ partition: Int) throws -> RecordLog {
    guard try onDisk({ try disk.exists(path(partition)) }) else { throw FilePlace(path(partition)).missing }
    marks[partition] = try onDisk { try LogEndMark.read(markPath(partition), on: disk) }
    sizes[partition] = SearchLogSize()
    let log = try RecordLog.open(path(partition), on: disk, identity: UInt64(partition), mark: marks[partition]) {
      try count($0, at: $1, in: partition)
    }
    try requireWholeSnapshot(partition)
    return log
  }

  private func count(_ record: UnsafeRawBufferPointer, at place: FilePlace, in partition: Int) throws {
    if let snapshot = try SearchLogSnapshot(record, at: place) { return snapshots[partition] = snapshot }
    sizes[partition].messages += try SearchBatch.messageCount(of: record, at: place)
    sizes[partition].bytes += record.count - SearchBatch.headerBytes
  }

  private func requireWholeSnapshot(_ partition: Int) throws {
    guard sizes[partition].messages < snapshots[partition]?.documentCount ?? 0 else { return }
    throw FilePlace(path(partition)).damaged("it ends within its snapshot")
  }

  /// The messages that each partition has ever got.
  var messageCounts: [Int] {
    lock.withLock {
      sizes.indices.map { sizes[$0].messages + (snapshots[$0].map { $0.coveredCount - $0.documentCount } ?? 0) }
    }
  }

  func size(of partition: Int) -> SearchLogSize { lock.withLock { sizes[partition] } }

  /// Whether a table that ignores the first `skipped` messages gets all its rows of this partition from a snapshot.
  func hasSnapshot(of partition: Int, after skipped: Int) -> Bool {
    lock.withLock { snapshots[partition]?.coveredCount ?? 0 > skipped }
  }

  /// Adds all messages, or none. They outlive the process at once, and the machine after `sync`.
  func append(_ batch: SearchBatch) throws {
    try lock.withLock {
      guard !isDiscarded else { throw SearchFailure("the topic is deleted") }
      try openReplacedLogs()
      let (ends, sizesBefore) = (logs.map(\.savepoint), sizes)
      do {
        for (partition, records) in batch.records.enumerated() {
          for record in records {
            try logs[partition].append([record], syncs: false)
            try record.withUnsafeBytes { try count($0, at: FilePlace(directory), in: partition) }
          }
        }
      } catch let failure {
        sizes = sizesBefore
        let removals: [Result<Void, any Error>] = zip(logs, ends).map { log, end in
          Result { try log.removeRecords(after: end) }
        }
        do { for removal in removals { try removal.get() } } catch { throw KernelError.unknownOutcome(of: failure) }
        throw failure
      }
    }
  }

  /// Keeps a sync in the background from writing an end mark while the directory is removed.
  func discard() { lock.withLock { isDiscarded = true } }

  /// Has the topic synced before the next acknowledgement, and else in the background.
  func syncSoon(by timer: SyncTimer) {
    let sync: LogFlush = lock.withLock { syncing }
    SessionWrites.current?.note(sync: sync)
    timer.add(sync)
  }

  /// Makes the messages so far durable, while reads and writes go on.
  func sync() throws {
    let pending: [(Int, FileSync, Int)] = try lock.withLock {
      if !isDiscarded { try openReplacedLogs() }
      return logs.indices.map { ($0, logs[$0].fileSync, logs[$0].byteCount) }
    }
    for (partition, file, byteCount) in pending {
      try onDisk { try file.sync() }
      let end = LogEndMark(markPath(partition), byteCount: byteCount)
      lock.withLock {
        guard !isDiscarded, !replaced.contains(partition), file === logs[partition].fileSync, end != marks[partition]
        else { return }
        end.write(on: disk)
        marks[partition] = end
      }
    }
  }

  /// Calls `body` with the records of a partition, after its first `skipped` messages.
  /// - Precondition: nothing is appended meanwhile.
  func replay(_ partition: Int, skipping skipped: Int, _ body: (UnsafeBufferPointer<UInt8>) throws -> Void) throws {
    var seen = 0
    try RecordLog.look(path(partition), on: disk, identity: UInt64(partition)) { record, place in
      if let snapshot = try SearchLogSnapshot(record, at: place) {
        // Its documents count as the last messages that it covers. It is taken whole or not at all.
        seen = snapshot.coveredCount > skipped ? skipped : snapshot.coveredCount - snapshot.documentCount
        return
      }
      seen += try SearchBatch.messageCount(of: record, at: place)
      guard seen > skipped else { return }
      do { try body(record.bindMemory(to: UInt8.self)) } catch let failure as SearchFailure {
        throw place.damaged(failure.description)
      }
    }
  }

  // MARK: Snapshots

  /// Replaces the log of a partition by one that only adds these documents. A crash leaves the old log or the new one.
  /// - Precondition: the caller holds the lock, and the documents are the outcome of all messages.
  func replaceLog(of partition: Int, by documents: SearchDocuments) throws {
    let draft = path(partition) + ".new"
    do {
      // The old log stays if the rename fails.
      try logs[partition].sync()
      try writeDraft(draft, of: partition, documents)
      if snapshots.isEmpty { try writeManifest(kind: Self.snapshotMark) }
      // The end mark is about the old log, and would call the new one cut.
      marks[partition] = nil
      try disk.removeTree(markPath(partition))
      try disk.syncDirectory(directory)
    } catch {
      // The next snapshot overwrites a draft that stays.
      try? disk.removeTree(draft)
      throw error
    }
    let isRenamed = Result { try disk.rename(draft, to: path(partition)) }
    replaced.insert(partition)
    try openReplacedLogs()
    try isRenamed.get()
  }

  private func openReplacedLogs() throws {
    for partition in replaced.sorted() {
      logs[partition].fileSync.close()
      try onDisk { try disk.syncDirectory(directory) }
      logs[partition] = try openLog(partition)
      replaced.remove(partition)
    }
  }

  private func writeDraft(_ path: String, of partition: Int, _ documents: SearchDocuments) throws {
    let log = try RecordLog.create(path, on: disk, identity: UInt64(partition))
    let snapshot = SearchLogSnapshot(coveredCount: messageCounts[partition], documentCount: documents.count)
    try log.append([snapshot.record], syncs: false)
    var (messages, count) = ([UInt8](), UInt32(0))
    func flush() throws {
      try log.append([withUnsafeBytes(of: count.littleEndian) { Array($0) } + messages], syncs: false)
      messages.removeAll(keepingCapacity: true)
      count = 0
    }
    try documents.forEach { message in
      messages.append(contentsOf: message)
      count += 1
      if messages.count >= SearchBatch.recordBytes { try flush() }
    }
    if count > 0 { try flush() }
    try log.sync()
  }

  /// Ends the repairs of its logs, which would otherwise cut off the records of the next owner of the files.
  func close() { lock.withLock { for log in logs { log.fileSync.close() } } }
}
