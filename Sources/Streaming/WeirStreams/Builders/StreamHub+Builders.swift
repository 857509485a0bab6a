import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// The operations with which a builder of pipelines treats its engines and subscriptions as one object.
extension StreamHub {
  /// Whether the task runs a handler or an engine, and so cannot wait for a pipeline.
  package static var isInsidePipeline: Bool { isInsideNode }

  /// The topic of a subscription to a table of this site.
  package static func topic(of table: String, action: String, at site: Site) -> String {
    topic(table, action, publisher: publisher(site))
  }

  /// - Throws: `.value` if a subscription could not begin at an offset. The leader decides that for a replicated table.
  package static func requireOffset(_ offset: Int, in table: Table) throws {
    if offset >= 0, table.replicator == nil { _ = try firstOffset(offset, of: table, table.memorySnapshot) }
  }

  /// The offset of the oldest row that a table, or this node's replica of it, still has.
  package static func firstAvailableOffset(of table: Table) throws -> Int {
    let stored: Int? = (table.replicator as? any ReplicaHistory)?.firstStoredOffset
    return try firstOffset(MessageBlock.earliest, of: table, table.memorySnapshot, stored: stored)
  }

  /// Takes a checkpoint of the pipeline of an engine, and waits for it.
  /// - Returns: its generation.
  /// - Throws: the reason of its failure.
  package func takeCheckpoint(of engine: EmbeddedValue) throws -> Int {
    guard let node = engine.cell.engine?.pipelineNode else { throw KernelError.type("an engine was expected") }
    try awaitMergedReplays(around: node)
    let count: Int = monitor.withLock { node.status.count }
    node.isDue.store(true, ordering: .relaxed)
    try awaitCheckpoints(of: node)
    return try monitor.withLock {
      guard node.status.count > count, node.status.error.isEmpty, let record = node.record else {
        throw KernelError(.runtime, node.status.error.isEmpty ? "the pipeline did not come to rest" : node.status.error)
      }
      return record.generation
    }
  }

  /// Waits until the rows of the calling session have passed the queues of a graph. It does not wait for a worker that
  /// is busy with a slow handler of another subscription.
  /// - Throws: `.interrupted`
  package func awaitRows(in owner: PipelineOwner) throws {
    guard let origin = RowOrigin.current else { return }
    try wait(looksAtClock: true) {
      !lanes.contains { $0.pipelineNode.owner === owner && $0.hasRows(of: origin) }
        && !schedule.contains {
          $0.pipelineNode.owner === owner && $0.hasWork(for: origin)
            && ($0.isBusy || now - ($0.worker.busySince ?? now) < Self.patienceNanoseconds)
        }
    }
  }

  /// The last error of a subscription: empty if it has had none, and nil if there is no such subscription.
  package func lastError(ofTable table: String, action: String) -> String? {
    monitor.withLock { actions[table]?[action]?.first?.lastErrorText }
  }

  /// The last error of an engine: empty if it has had none, and nil if it was dropped. It waits for no batch.
  package func lastError(ofEngine value: EmbeddedValue) -> String? {
    guard let engine = value.cell.engine, engine.board.own(engine.name) === engine else { return nil }
    return engine.lastError.withLock { $0 }
  }

  /// Waits until a subscription has handled its rows.
  /// - Parameter end: the offset before which a replicated table has to bring them first.
  package func flush(topic: String, before end: Int) throws {
    try wait(looksAtClock: true) {
      guard let own = topics[topic], own.remote != nil, own.sourceFailure == nil else { return true }
      return own.table.endOffset >= end
    }
    try flush(topic)
  }

  /// Ends a subscription, if it exists, and keeps its offset.
  /// - Parameter isFlushed: whether its queued rows are handled first.
  package func endSubscription(_ topic: String, isFlushed: Bool) throws {
    if isFlushed { try flush(topic) }
    _ = try unsubscribe(topic, because: "its stream graph has stopped")
  }

  /// Removes the journal of a graph that does not run.
  package static func removeJournal(in directory: String, on disk: GroupDisk? = nil, at site: Site) throws {
    existing(at: site)?.journals.journal(in: directory)?.abandon()
    try JournalFiles(directory, on: site.host.using(disk)).remove()
  }

  /// The offsets on the disk of a Raft group, or on that of the site for nil.
  func offsets(on disk: GroupDisk?) -> OffsetFolder {
    guard let disk, let site else { return offsetFolder }
    return OffsetFolder(of: site, on: disk)
  }

  /// The last offset that a graph has stored for a topic; nil for none.
  package func storedOffset(of topic: String, on disk: GroupDisk?) throws -> Int? {
    try offsets(on: disk).stored(topic)
  }

  package func forgetOffset(of topic: String, on disk: GroupDisk?) throws {
    // A graph that has moved to its group has the same topics on the leader, and their offsets on the group's disk.
    let hasMoved: Bool = monitor.withLock { topics[topic]?.pipelineNode.owner?.disk != nil }
    guard disk != nil || hasMoved else { return _ = try removeOffset(of: topic) }
    _ = try offsets(on: disk).remove(topic)
  }

  /// Copies the offset of a graph that moves between a node and a Raft group.
  package static func copyOffset(
    of topic: String, from source: (Site, GroupDisk?), to target: (Site, GroupDisk?)
  ) throws {
    let folder: OffsetFolder = OffsetFolder(of: target.0, on: target.1)
    guard let offset = try OffsetFolder(of: source.0, on: source.1).stored(topic) else {
      return _ = try folder.remove(topic)
    }
    try folder.open(topic, syncs: true).store(offset)
  }

  /// Drops engines. No checkpoint has only a part of them.
  package func drop(_ values: [EmbeddedValue], from board: EngineBoard) throws {
    let engines: [StreamEngine] = values.compactMap { $0.cell.engine }
    // A timer may be in a round.
    try wait(looksAtClock: true) {
      engines.allSatisfy { $0.pipelineNode.visitorCount == 0 || $0.pipelineNode.isStopping }
    }
    monitor.withLock { for engine in engines { pipelines.remove(engine.pipelineNode) } }
    for engine in engines where board.own(engine.name) === engine { try board.remove(engine.name) }
  }
}
