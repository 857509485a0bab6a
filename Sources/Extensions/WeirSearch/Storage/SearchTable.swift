import Synchronization
import WeirHost

/// A loaded table: its shards in memory, and the logs that they are made from.
final class SearchTable: Sendable {
  let name: String
  let directory: String
  let schema: SearchSchema
  let topic: SearchTopic
  let shards: [SearchShard]
  private let host: Host
  private let state: Mutex<SearchTableManifest>
  private let builder = Mutex<(any RunningThread)?>(nil)
  private let isClosed = Atomic(false)
  /// By shard, the size of the log when its snapshot failed. The next attempt waits until it has grown again.
  private let failedSnapshots = Mutex<[Int: (size: SearchLogSize, reason: String)]>([:])

  /// The folder with the documents of a full table.
  static let documentsName = "full"

  /// A build gives the shards so many documents at a time.
  private static let batchDocuments = 1 << 15

  init(_ name: String, _ manifest: SearchTableManifest, in directory: String, topic: SearchTopic, host: Host) throws {
    (self.name, self.directory, self.topic, self.host) = (name, directory, topic, host)
    let schema = try SearchSchemaReader.schema(
      manifest.schemaText, path: directory, analyzers: manifest.analyzerText, on: host.disk)
    guard topic.partitionCount == manifest.shardCount else {
      throw SearchFailure("the topic in '\(topic.directory)' does not belong to the table \(name.cited)")
    }
    self.schema = schema
    shards = try (0..<manifest.shardCount).map { _ in try SearchShard(schema) }
    state = Mutex(manifest)
  }

  var manifest: SearchTableManifest { state.withLock { $0 } }
  var isLoaded: Bool { state.withLock { $0.buildState == .finished } }
  private var documentsDirectory: String { "\(directory)/\(Self.documentsName)" }

  func requireLoaded() throws {
    guard !isLoaded else { return }
    let reason = manifest.buildState == .running ? "it is being built" : manifest.message
    throw SearchFailure("the table \(name.cited) is NOT_READY: \(reason)")
  }

  /// Fills the shards from the logs, or starts the build that has not ended yet.
  func load(_ paths: SearchPaths, buildsInBackground: Bool) throws {
    switch manifest.buildState {
    case .failed: break
    case .finished:
      if manifest.isFull {
        // A snapshot has the rows of the build too.
        let skipped = manifest.skippedMessages.enumerated().map { topic.hasSnapshot(of: $0, after: $1) ? Int.max : 0 }
        try replay(try SearchTopic.open(documentsDirectory, on: host.disk), skipping: skipped)
      }
      try replay(topic, skipping: manifest.skippedMessages)
    case .running:
      guard buildsInBackground else {
        build(paths)
        return try Interruption.check()
      }
      let thread = try host.threads.start(name: "weir build", stackBytes: 8 << 20) { [self] in build(paths) }
      builder.withLock { $0 = thread }
    }
  }

  /// Ends a build. The next `load` begins it again.
  func close() {
    isClosed.store(true, ordering: .relaxed)
    builder.withLock { $0.take() }?.join()
  }

  /// Writes messages to the topic, and then to the shards. A table that is being built reads them afterwards.
  func write(_ batch: SearchBatch) throws {
    try topic.lock.withLock {
      guard !isClosed.load(ordering: .relaxed) else { throw SearchFailure("the table \(name.cited) is unloaded") }
      try topic.append(batch)
      guard isLoaded else { return }
      do { try StopFlag.watching(nil) { try apply(batch) } } catch {
        // The shards lack messages of the log, so they must not answer until a restart has replayed it.
        state.withLock { ($0.buildState, $0.message) = (.failed, "\(error); restart havenask") }
        throw KernelError.unknownOutcome(of: error)
      }
      for shard in shards.indices where !batch.records[shard].isEmpty { shortenLog(of: shard) }
    }
  }

  /// Writes a snapshot when the log has grown well beyond the rows. The write before it is safe whatever happens here.
  private func shortenLog(of shard: Int) {
    let size = topic.size(of: shard)
    guard size.exceeds(shards[shard].size),
      failedSnapshots.withLock({ $0[shard].map { size.exceeds($0.size) } ?? true })
    else { return }
    do {
      guard shards[shard].isComplete else {
        throw SearchFailure("the topic has messages for another schema, which a snapshot would lose")
      }
      try StopFlag.watching(nil) { try topic.replaceLog(of: shard, by: shards[shard].documents(threads: host.threads)) }
      failedSnapshots.withLock { $0[shard] = nil }
    } catch { failedSnapshots.withLock { $0[shard] = (size, "\(error)") } }
  }

  /// The reason why a log stays long, for `gs table`; nil when all snapshots were written.
  var snapshotFault: String? { failedSnapshots.withLock { $0.min { $0.key < $1.key }?.value.reason } }

  private func apply(_ batch: SearchBatch) throws {
    func apply(_ shard: Int) throws {
      for record in batch.records[shard] { try record.withUnsafeBufferPointer { try shards[shard].apply($0) } }
      shards[shard].flush()
    }
    guard batch.count < 1000 else { return try host.threads.forEachParallel(shards.count, apply) }
    for shard in shards.indices { try apply(shard) }
  }

  private func replay(_ source: SearchTopic, skipping skipped: [Int]) throws {
    try host.threads.forEachParallel(shards.count) { shard in
      try source.replay(shard, skipping: skipped[shard]) { try shards[shard].apply($0) }
      shards[shard].flush()
    }
  }

  // MARK: Building

  private func build(_ paths: SearchPaths) {
    var reader = SearchDataFile(schema)
    func finish(_ buildState: SearchTableManifest.BuildState, _ message: String) throws {
      var result = manifest
      (result.documentCount, result.badDocumentCount) = (reader.documentCount, reader.badCount)
      (result.buildState, result.message) = (buildState, message)
      if buildState == .failed { state.withLock { $0 = result } }
      try result.write(in: directory, on: host.disk)
      state.withLock { $0 = result }
    }
    do {
      try readDocuments(paths, &reader)
      try topic.lock.withLock {
        try replay(topic, skipping: manifest.skippedMessages)
        try finish(.finished, reader.warnings.joined(separator: "; "))
      }
    } catch {
      guard !isClosed.load(ordering: .relaxed), !StopFlag.isRaised else { return }
      do {
        try finish(.failed, "\(error)")
        for shard in shards { try shard.removeAll() }
        try host.disk.removeTree(documentsDirectory)
      } catch { state.withLock { $0.message += "; \(error)" } }
    }
  }

  private func readDocuments(_ paths: SearchPaths, _ reader: inout SearchDataFile) throws {
    let log = try SearchTopic.create(
      documentsDirectory, keyName: schema.key.name, partitions: shards.count, on: host.disk)
    var batch = SearchBatch(partitions: shards.count)
    func flush() throws {
      guard !isClosed.load(ordering: .relaxed), !StopFlag.isRaised else { throw Interruption.error }
      try log.append(batch)
      try apply(batch)
      state.withLock { $0.documentCount += batch.count }
      batch = SearchBatch(partitions: shards.count)
    }
    for path in try paths.dataFiles(manifest.dataPath) {
      try reader.read(try paths.map(path), path: path) { message in
        batch.add(message)
        if batch.count == Self.batchDocuments { try flush() }
      }
    }
    try flush()
    try log.sync()
  }
}
