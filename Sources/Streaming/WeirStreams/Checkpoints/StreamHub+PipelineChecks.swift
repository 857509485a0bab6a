import WeirRuntime
import WeirTables

// The warnings about pipelines that would not recover, or have not recovered, exactly.
extension StreamHub {
  /// Refuses the rows of a pipeline that would lose states by going on. A graph plans its changes itself.
  func requireMembers(around engine: StreamEngine) throws {
    let node: PipelineNode = engine.pipelineNode
    guard node.owner == nil else { return }
    let (absent, isOutside): ([CheckpointRecord.Member], Bool) = monitor.withLock {
      let names: [String] = pipelines.nodes.compactMap { $0.engine?.name }
      let absent = node.record?.members.filter { !names.contains($0.name) }
      let isOutside: Bool = engine.groupID.flatMap { node.pipeline?.hasSource(outside: $0) } == true
      return (node.status.count == 0 && node.lease == nil ? absent ?? [] : [], isOutside)
    }
    for member in absent where try SnapshotFile(member: member, disk: host.disk).read() != nil {
      throw KernelError(
        refusing: .partialCheckpoint,
        "the engine `\(engine.name)` cannot resume without the engine `\(member.name)` of its checkpoint",
        spelling: "create all engines before you subscribe, or remove \(member.name).* in \(member.directory)")
    }
    guard isOutside, let group = engine.groupID else { return }
    throw KernelError(
      refusing: .localEngine, "the engine `\(engine.name)` is fed by a subscription that is not in its raft group",
      spelling: "pass `raftGroup=\(group)` to `subscribeTable`, or create the engine without `raftGroup`")
  }

  /// Compares the pipeline of an engine with its checkpoint, before the engine's first rows in that pipeline.
  func checkMembers(around engine: StreamEngine) {
    var findings: [String] = []
    monitor.withLock {
      let node: PipelineNode = engine.pipelineNode
      guard let nodes: [PipelineNode] = node.pipeline?.nodes else { return }
      // Checkpoints of this process have members that were checked before.
      let restored: [CheckpointRecord] = nodes.compactMap { $0.status.count == 0 ? $0.record : nil }
      let generation: Int = node.record?.generation ?? 0
      if restored.contains(where: { $0.generation > generation && (generation == 0 || $0.hasMember(engine.name)) }) {
        if engine.isSaved { findings.append("has no state in the checkpoint from which its pipeline resumes") }
      }
      // A graph reports the steps that a change has removed.
      for member in node.owner == nil ? node.record?.members ?? [] : []
      where !nodes.contains(where: { $0.engine?.name == member.name }) {
        findings.append("resumes without the engine `\(member.name)` of its checkpoint")
      }
      for offset in node.record?.offsets ?? [] where engine.snapshots != nil {
        guard let source = topics[offset.topic], source.hasDurableSource else { continue }
        guard let first = source.progress.first, first != offset.handled + 1 else { continue }
        // The rows in between have reached no engine, as when a filter has removed them.
        if source.options.persistsOffset && first > offset.handled { continue }
        if first > 0, nodes.contains(where: { $0.status.message == first - 1 }) { continue }
        findings.append("resumes at offset \(offset.handled + 1), but \(offset.topic) began at \(first)")
      }
    }
    for finding in findings {
      engine.warn(
        .partialCheckpoint, finding,
        hint: "create all engines before you subscribe with `offset=-2`, or remove all their snapshots and offsets")
    }
    guard !engine.isSaved, engine.pipeline == nil else { return }
    engine.warn(
      .partialCheckpoint, "has no snapshots, so it starts empty when the rest of its pipeline resumes",
      hint: "give it `snapshotDir` and `snapshotIntervalInMsgCount`")
  }

  /// Checks that the tables which a pipeline has written since its last checkpoint would have dropped a replay.
  func checkOutputs(of pipeline: Pipeline) {
    guard let engine = monitor.withLock({ pipeline.nodes.compactMap { $0.engine }.first { $0.snapshots != nil } })
    else { return }
    let hasJournal: Bool = monitor.withLock { pipeline.nodes.contains { $0.journal != nil } }
    guard !(hasJournal && pipeline.isRepeatable) else { return }
    if pipeline.nodes.count(where: { $0.owner == nil && $0.outputs.checkKeys() }) > 0 {
      engine.warn(
        .repeatedResults, "has a keyed output that holds fewer rows in memory than a restart may repeat",
        hint: "raise the `cacheSize` and `preCache` of the table, or lower `snapshotIntervalInMsgCount`")
    }
    for (table, _) in pipeline.nodes.flatMap({ $0.owner == nil ? $0.outputs.writtenTables : [] }) where table.key == nil
    {
      guard let name = monitor.withLock({ nameAsSource(of: table) }) else { continue }
      engine.warn(
        .repeatedResults, "may repeat rows of `\(name)` after a restart, which the next pipeline would count twice",
        hint: "make it a `keyedStreamTable`, or do not persist it")
    }
  }

  private func nameAsSource(of table: Table) -> String? {
    topics.values.first { $0.table === table && $0.pipelineNode.pipeline != nil }?.tableName
  }
}

extension StreamEngine {
  /// Called when a subscription has resumed after earlier rows, which an engine outside a pipeline has forgotten.
  func warnIfUnsaved() {
    guard [.windowJoin, .sparseReactiveState].contains(engineKind), !pipelineNode.isMember.load(ordering: .relaxed)
    else { return }
    warn(
      .partialCheckpoint, "starts empty although its subscription resumes, because its pipeline has no snapshots",
      hint: "pass its results to an engine with `snapshotDir`, directly or through an unpersisted table")
  }
}
