import WeirHost
import WeirLog

/// A log on disk for each partition, and its `LogEndMark`.
///
/// The documents that a full table was built from are kept in the same form.
final class SearchTopic: @unchecked Sendable {
  // Unchecked: `logs` and `counts` are used under the lock.
  let directory: String
  /// The column whose hash has chosen the partitions.
  let keyName: String
  let partitionCount: Int
  /// Held by a writer until its messages are in the shards, so that these see the order of the log.
  let lock = RecursiveLock()
  private let disk: any Disk
  private var logs: [RecordLog] = []
  private var counts: [Int]
  /// The end marks that this process has found or written, by partition.
  private var marks: [Int: LogEndMark] = [:]

  private static let mark: FormatMark = "weirtpc1"
  static let manifestName = "manifest"

  private init(_ directory: String, keyName: String, partitions: Int, on disk: any Disk) {
    (self.directory, self.keyName, partitionCount, self.disk) = (directory, keyName, partitions, disk)
    counts = Array(repeating: 0, count: partitions)
  }

  private func path(_ partition: Int) -> String { "\(directory)/partition-\(partition).log" }
  private func markPath(_ partition: Int) -> String { "\(directory)/partition-\(partition).end" }

  static func create(_ directory: String, keyName: String, partitions: Int, on disk: any Disk) throws -> SearchTopic {
    let topic = SearchTopic(directory, keyName: keyName, partitions: partitions, on: disk)
    try ManifestDirectory(directory, manifestName: manifestName, on: disk).remove()
    try disk.makeDurableDirectories(directory)
    topic.logs = try (0..<partitions).map { try RecordLog.create(topic.path($0), on: disk, identity: UInt64($0)) }
    var encoder = ByteEncoder()
    encoder.add(UInt16(partitions))
    encoder.add(keyName)
    try ManifestFile.replace("\(directory)/\(manifestName)", kind: mark, with: encoder.bytes, on: disk)
    return topic
  }

  /// A topic without open logs.
  private static func readManifest(in directory: String, on disk: any Disk) throws -> SearchTopic {
    try ManifestFile.read("\(directory)/\(manifestName)", kind: mark, on: disk) { decoder in
      let partitions = Int(try decoder.number(UInt16.self))
      return SearchTopic(directory, keyName: try decoder.text(), partitions: partitions, on: disk)
    }
  }

  /// Checks that the manifest and the log of each partition are there, and changes nothing.
  /// - Throws: `.io` that names the missing file.
  static func requireFiles(in directory: String, on disk: any Disk) throws {
    let files = ManifestDirectory(directory, manifestName: manifestName, on: disk)
    // A crash while a topic is made leaves logs without records.
    let isLost = try files.hasLostManifest { name in
      try name.hasSuffix(".log") && RecordLog.hasRecords("\(directory)/\(name)", on: disk)
    }
    if isLost { throw files.lostManifestError }
    guard try disk.exists("\(directory)/\(manifestName)") else { return }
    let topic = try readManifest(in: directory, on: disk)
    for path in (0..<topic.partitionCount).map(topic.path) where try !disk.exists(path) {
      throw KernelError(.io, "the file '\(path)' is missing")
    }
  }

  static func open(_ directory: String, on disk: any Disk) throws -> SearchTopic {
    let topic = try readManifest(in: directory, on: disk)
    topic.logs = try (0..<topic.partitionCount).map { partition in
      let mark = try onDisk { try LogEndMark.read(topic.markPath(partition), on: disk) }
      topic.marks[partition] = mark
      return try RecordLog.open(topic.path(partition), on: disk, identity: UInt64(partition), mark: mark) {
        topic.counts[partition] += try SearchBatch.messageCount(of: $0, at: $1)
      }
    }
    return topic
  }

  var messageCounts: [Int] { lock.withLock { counts } }

  /// Adds all messages, or none. They outlive the process at once, and the machine after `sync`.
  func append(_ batch: SearchBatch) throws {
    try lock.withLock {
      let (ends, countsBefore) = (logs.map(\.position), counts)
      do {
        for (partition, records) in batch.records.enumerated() {
          for record in records {
            try logs[partition].append([record], syncs: false)
            counts[partition] += try record.withUnsafeBytes {
              try SearchBatch.messageCount(of: $0, at: FilePlace(directory))
            }
          }
        }
      } catch let failure {
        counts = countsBefore
        do {
          for (log, end) in zip(logs, ends) where log.position != end { try log.removeRecords(behind: end) }
        } catch { throw KernelError.unknownOutcome(of: failure) }
        throw failure
      }
    }
  }

  func sync() throws {
    try lock.withLock {
      for (partition, log) in logs.enumerated() {
        try log.sync()
        let end = LogEndMark(markPath(partition), byteCount: log.byteCount)
        guard !log.isBroken, end != marks[partition] else { continue }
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
      seen += try SearchBatch.messageCount(of: record, at: place)
      guard seen > skipped else { return }
      do { try body(record.bindMemory(to: UInt8.self)) } catch let failure as SearchFailure {
        throw place.damaged(failure.description)
      }
    }
  }
}
