import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// The logs of the topics that have had a consumer, in `topics/` of the home. Other topics cost an insert nothing.
///
/// It is used under the lock of the site, except for `waitForMessages`.
final class TopicLogs {
  /// By the name of the directory, or with the error of opening it.
  private var entries: [String: Result<TopicLog, any Error>] = [:]
  private(set) var logs: [TopicLog] = []
  private let arrivals = Monitor()
  /// The number of writes of messages. `arrivals` guards it.
  private var writeCount = 0
  /// The tables of stores, as of a `SeriesSite.dropCount`.
  var targets: (dropCount: Int, byStore: [ObjectIdentifier: InsertPart.Target]) = (0, [:])
  var lastConsumerID = 0
  /// Whether messages wait for a sync of the journal.
  private(set) var isHolding = false

  static let draftSuffix = ".new"

  var isEmpty: Bool { logs.isEmpty }
  var hasMeta: Bool { logs.contains { $0.scope.hasMeta } }

  func reads(_ store: RowStore) -> Bool { logs.contains { $0.scope.database == store.database } }

  static func directory(in home: DatabaseHome) -> String { FilePath.join(home.directory, "topics") }

  /// A topic that is dropped and made again has another directory.
  static func name(of topic: SeriesTopic) -> String {
    "\(topic.definition.now)-\(String(Checksum.of(Array(topic.name.utf8)), radix: 16))"
  }

  static func removeIfPresent(_ path: String, on disk: any Disk) throws {
    try onDisk { if try disk.exists(path) { try disk.removeTree(path) } }
  }

  private static func names(in home: DatabaseHome) throws -> [String] {
    try onDisk { try home.disk.exists(directory(in: home)) ? home.disk.list(directory(in: home)).sorted() : [] }
  }

  /// Opens all logs before the journal is replayed. A damaged one fails only the consumers of its topic.
  func open(in home: DatabaseHome, clock: any Clock, tell: (String) -> Void) throws {
    for name in try Self.names(in: home) where entries[name] == nil {
      let path = FilePath.join(Self.directory(in: home), name)
      guard !name.hasSuffix(Self.draftSuffix) else {
        try Self.removeIfPresent(path, on: home.disk)
        continue
      }
      do { add(try TopicLog(path, on: home.disk, clock: clock), named: name) } catch {
        if ScriptError(error, at: .none).kind == .memory { throw error }
        entries[name] = .failure(error)
        tell("a topic cannot be consumed until it is dropped and made again: \(ScriptError(error, at: .none).text)")
      }
    }
    for log in logs { log.beginReplay() }
  }

  func add(_ log: TopicLog, named name: String) {
    entries[name] = .success(log)
    logs.append(log)
  }

  /// Nil for a topic that has had no consumer.
  func log(of topic: SeriesTopic) throws -> TopicLog? { try entries[Self.name(of: topic)]?.get() }

  /// Removes the log of a topic that was dropped.
  /// - Parameter syncJournal: puts the record of the drop on the disk first; nil during replay.
  func remove(of topic: SeriesTopic, in home: DatabaseHome, after syncJournal: (() throws -> Void)?) throws {
    let path = FilePath.join(Self.directory(in: home), Self.name(of: topic))
    // The entry of a lost log goes too.
    if syncJournal != nil, entries[Self.name(of: topic)] == nil { try home.inventory.remove(path) }
    guard let entry = entries.removeValue(forKey: Self.name(of: topic)) else { return }
    if case .success(let log) = entry {
      log.markRemoved()
      logs.removeAll { $0 === log }
    }
    targets.byStore = [:]
    // After a crash, a draft is removed, and a part of a log would be damage.
    try syncJournal?()
    try home.inventory.remove(path)
    try onDisk {
      try home.disk.rename(path, to: path + Self.draftSuffix)
      try home.disk.syncDirectory(Self.directory(in: home))
    }
    try Self.removeIfPresent(path + Self.draftSuffix, on: home.disk)
  }

  /// Writes the messages of a statement, and wakes the consumers.
  /// - Parameter waits: whether the messages for a database have to wait for a sync of the journal.
  func flush(waits: (_ database: String) -> Bool = { _ in false }) {
    isHolding = false
    guard !logs.isEmpty else { return }
    for log in logs {
      if !waits(log.scope.database) { log.release() } else if log.isHolding { isHolding = true }
      do { try log.flush() } catch {
        // The messages stay pending. The next poll or image tries again and reports the error.
      }
    }
    arrivals.withLock {
      writeCount += 1
      arrivals.wakeAll()
    }
  }

  var version: Int { arrivals.withLock { writeCount } }

  /// Returns when messages may have come since `version` was read, or at the deadline.
  func waitForMessages(since version: Int, until deadline: Deadline) {
    arrivals.withLock { if writeCount == version { arrivals.wait(until: deadline) } }
  }

  /// Checks that each log has its manifest and all its messages.
  static func verify(in home: DatabaseHome, _ check: HomeCheck) throws {
    for name in try names(in: home) where !name.hasSuffix(draftSuffix) {
      let path = FilePath.join(directory(in: home), name)
      check.cover(path)
      let owner = try home.inventory.entry(of: path)?.owner
      try check.attempt(of: owner ?? "the topic in '\(path)'") {
        guard try home.disk.exists(path) else { return }
        _ = try TopicLog.readManifest(in: path, on: home.disk)
        try TopicLog.requireFiles(in: path, on: home.disk)
        try SegmentedLog.verify(in: path, on: home.disk)
      } rescue: { rescue in
        try home.inventory.remove(path)
        try rescue.leaveOut(path, consequence: "lost its messages and offsets, and begins again with the stored rows")
      }
    }
  }
}
