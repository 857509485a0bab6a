import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

// The events at which checkpoints begin, and the waits for them.
extension StreamHub {
  /// Holds the pipeline of a node if its checkpoint is due. The caller has to perform the result.
  /// - Precondition: called under the monitor.
  func beginCheckpoint(of node: PipelineNode, for origin: RowOrigin?) -> CheckpointRun? {
    guard let pipeline = node.pipeline, pipeline.hold == nil, pipeline.isDue else { return nil }
    guard pipeline.rounds.allSatisfy(\.mayCheckpoint) else { return nil }
    return now >= pipeline.pausedUntil || pipeline.isAtRest ? CheckpointRun(pipeline, for: origin) : nil
  }

  /// Performs a checkpoint on this task if that needs no wait, and on a thread of its own otherwise.
  /// - Parameter isShared: whether the task is a worker or a lane, for which other rows wait.
  /// - Returns: the failure of a checkpoint on this task. It has been counted and reported.
  @discardableResult
  func perform(_ run: CheckpointRun, isShared: Bool) -> ScriptError? {
    let isHere: Bool = monitor.withLock {
      guard run.pipeline.lease == nil else { return false }
      return run.pipeline.isAtRest ? !(isShared && run.isLarge) : isSynchronous && !isShared && !Self.isInsideNode
    }
    do { if isHere { try run.perform() } else { performInBackground(run) } } catch {
      return ScriptError(error, at: .none)
    }
    return nil
  }

  func performInBackground(_ run: CheckpointRun) {
    do {
      // The run counts and reports its own failure.
      _ = try host.threads.start(name: "weir checkpoint", stackBytes: sessionStackBytes) { try? run.perform() }
    } catch { run.end(ScriptError(.io, "no thread can be started: \(error)", at: .none, cause: error.cause)) }
  }

  /// Whether the task runs a handler or an engine, for which a checkpoint may be waiting.
  static var isInsideNode: Bool { PipelineNode.current.value != nil || TaskID.heldEngine.pointee != nil }

  /// In the synchronous mode, delivers the rows that a checkpoint waits for, or has held back.
  func deliverForCheckpoint() {
    guard !Self.isInsideNode, monitor.withLock({ isSynchronous }) else { return }
    let worker: StreamWorker? = StreamWorker.current.value
    // The loop of an appender goes on by itself, and a nested loop for each batch would exhaust the stack.
    if let worker, worker.number < 0, monitor.withLock({ pipelines.runs.allSatisfy { $0.pipeline.isAtRest } }) {
      return
    }
    StreamWorker.current.value = nil
    defer { StreamWorker.current.value = worker }
    deliverHere()
  }

  /// A handler may be waiting for the calling one, or for a table that its transaction has locked.
  private static var mayAwaitHandlers: Bool { !isInsideNode && !TableTransaction.isRunning }

  /// Waits for the checkpoints that are due or under way. A handler or a transaction only starts them.
  /// - Parameters:
  ///   - node: nil for all pipelines.
  ///   - storesOffsets: whether an offset that is not stored yet makes a checkpoint due.
  /// - Throws: `.interrupted`
  func awaitCheckpoints(of node: PipelineNode? = nil, storesOffsets: Bool = false) throws {
    let settles: Bool = storesOffsets && Self.mayAwaitHandlers
    if settles { try settleJournals(of: node) }
    try takeCheckpoints(of: node, storesOffsets: storesOffsets)
    guard settles else { return }
    let chosen: [PipelineJournal?] = node.map { node in monitor.withLock { [node.journal] } } ?? journals.all
    for journal in chosen { try journal?.eraseAnswers() }
  }

  private func takeCheckpoints(of node: PipelineNode?, storesOffsets: Bool) throws {
    guard pipelines.isInUse.load(ordering: .relaxed) else { return }
    releaseOffsets()
    if Self.mayAwaitHandlers { try wait(looksAtClock: false) { pipelines.releaserCount == 0 } }
    let runs: [CheckpointRun] = monitor.withLock {
      (node.map { [$0] } ?? pipelines.nodes).compactMap { member in
        guard let pipeline = member.pipeline, node != nil || pipeline.nodes[0] === member else { return nil }
        // The site ends, and a timer would come after its last checkpoint.
        for rounds in pipeline.rounds where storesOffsets && node == nil {
          rounds.isEnding.store(true, ordering: .relaxed)
        }
        if storesOffsets, pipeline.hasUnstoredOffsets {
          for other in pipeline.nodes { other.isDue.store(true, ordering: .relaxed) }
        }
        return beginCheckpoint(of: member, for: nil)
      }
    }
    for run in runs { performInBackground(run) }
    guard Self.mayAwaitHandlers else { return }
    // A pipeline at work begins ever new checkpoints. The second round is for one that had to begin again.
    for _ in 0..<2 {
      let awaited: [CheckpointRun] = monitor.withLock {
        pipelines.runs.filter { run in node == nil || run.pipeline.nodes.contains { $0 === node } }
      }
      try wait(looksAtClock: false) { !pipelines.runs.contains { run in awaited.contains { $0 === run } } }
    }
  }

  /// Makes the rounds so far final. A replay could not read the rows of a removed source, and would write its results
  /// again into the successor of a removed output, which has no positions.
  package func willRemove(_ target: StoredTarget) throws { try finishRounds { $0.uses(target) } }

  /// A handler or a transaction leaves the answers to the next checkpoint.
  package func didErase(_ target: StoredTarget?) throws {
    guard Self.mayAwaitHandlers, WriteRound.ofTask == nil,
      journals.all.contains(where: { $0.holdsAnswers(of: target) })
    else { return }
    try finishRounds { $0.holdsAnswers(of: target) }
  }

  private func finishRounds(of isChosen: (PipelineJournal) -> Bool) throws {
    for journal in journals.all where Self.mayAwaitHandlers && journal.isOfSubscription && isChosen(journal) {
      try journal.settleIfPossible(syncsOffset: true)
      try journal.eraseAnswers()
    }
    var seen: Set<ObjectIdentifier> = []
    for (node, journal) in monitor.withLock({ pipelines.nodes.filter { $0.pipeline != nil }.map { ($0, $0.journal) } })
    {
      guard let journal, seen.insert(ObjectIdentifier(journal)).inserted, isChosen(journal) else { continue }
      try awaitCheckpoints(of: node, storesOffsets: true)
    }
  }

  /// Has subscriptions store the offsets that wait for the sync of their results.
  /// - Parameter node: nil for all.
  /// - Throws: `.interrupted`
  func settleJournals(of node: PipelineNode?) throws {
    let all: [Subscription?] = monitor.withLock { node.map { [$0.subscription] } ?? subscriptions }
    for journal in all.compactMap({ $0?.journal }) { try journal.settleIfPossible() }
  }

  /// Stops the checkpoints of a pipeline whose results are lost. A graph then does no more rounds. A subscription
  /// marks no more results, because their positions would make a restart skip the lost ones.
  func noteLoss(_ error: any Error, at node: PipelineNode) {
    let text: String = ScriptError(error, at: .none).text
    let isInterrupted: Bool = FailureClass(of: error) == .stop(.interruption)
    let sources: [Subscription] = monitor.withLock {
      for member in node.pipeline?.nodes ?? [] where member.engine != nil { member.loss = text }
      for rounds in node.pipeline?.rounds ?? []
      where rounds === node.owner?.rounds || node.owner == nil && isInterrupted {
        rounds.isBroken.store(true, ordering: .relaxed)
      }
      return node.pipeline?.nodes.compactMap(\.subscription) ?? []
    }
    // An interrupted batch is the last one.
    for journal in sources.compactMap(\.journal) where !isInterrupted {
      journal.isDisabled.store(true, ordering: .relaxed)
    }
  }

  /// Keeps the last checkpoint, if a restart can replay the batch. Otherwise that would only lose the later states.
  func noteIncompleteBatch(_ error: any Error, at node: PipelineNode) {
    if monitor.withLock({ node.pipeline?.mayReplay == true }) { noteLoss(error, at: node) }
  }

  // MARK: Engines

  /// Runs a call of an engine as a part of its pipeline, and then a checkpoint that has become due.
  @inline(never)
  func visit(_ node: PipelineNode, waits: Bool = true, _ body: () throws -> Void) throws {
    let feeder: PipelineNode? = PipelineNode.current.value
    let isEntry: Bool = waits && !Self.isInsideNode
    var isRepeatable: Bool = true
    if let feeder, node.lastFeeder.load(ordering: .relaxed) == feeder.address, !node.isMember.load(ordering: .relaxed) {
      return try PipelineNode.current.withValue(node, body)
    }
    try wait(looksAtClock: true) {
      if let feeder { pipelines.link(feeder, to: node) }
      if isEntry, let hold = node.pipeline?.hold, now < hold.deadline { return false }
      isRepeatable = node.owner != nil || node.pipeline?.isRepeatable != false
      node.visitorCount += 1
      node.pipeline?.visitCount += 1
      return true
    }
    var failure: (any Error)?
    do {
      try PipelineNode.current.withValue(node) { try isRepeatable ? body() : WriteRound.acting(in: nil, body) }
    } catch {
      failure = error
      if FailureClass(of: error) == .stop(.storage), node.owner == nil { noteIncompleteBatch(error, at: node) }
    }
    var checked: Pipeline?
    let run: CheckpointRun? = monitor.withLock {
      node.visitorCount -= 1
      guard let pipeline = node.pipeline else { return nil }
      if pipeline.hold != nil { monitor.wakeAll() }
      if node.owner == nil, pipeline.visitCount <= 64 || pipeline.visitCount % 256 == 0 { checked = pipeline }
      guard feeder == nil || failure == nil && pipeline.isDue && pipeline.isAtRest else { return nil }
      return beginCheckpoint(of: node, for: RowOrigin.current)
    }
    if let checked { checkOutputs(of: checked) }
    let isShared: Bool = (StreamWorker.current.value?.number ?? -1) >= 0
    if let run, let error = perform(run, isShared: isShared), feeder == nil, error.kind != .runtime {
      failure = error
    }
    if let refusal = node.outputs.takeFailure() {
      if let feeder { feeder.outputs.postpone(refusal) } else { failure = failure ?? refusal }
    }
    if let failure { throw failure }
  }

  /// Stores the offsets of a restored checkpoint, if a crash came between its commit and that step.
  /// - Returns: the record with the names that its topics have in this process.
  func completeOffsets(of record: CheckpointRecord, on disk: any Disk) throws -> CheckpointRecord {
    var present: CheckpointRecord = record
    for (index, offset) in record.offsets.enumerated() {
      present.offsets[index].topic = offsetFolder.presentName(of: offset.topic)
      if !hasSubscription(present.offsets[index].topic) { try offsets(on: disk as? GroupDisk).complete(offset) }
    }
    return present
  }

  func add(_ engine: StreamEngine) {
    monitor.withLock {
      for lane in engine.lanes {
        lane.pipelineNode.lane = lane
        pipelines.add(lane.pipelineNode)
      }
      engine.pipelineNode.engine = engine
      pipelines.add(engine.pipelineNode)
    }
  }

  /// Removes an engine from the graph. When this returns, no checkpoint writes its files any more.
  func remove(_ engine: StreamEngine) {
    monitor.withLock {
      pipelines.remove(engine.pipelineNode)
      for lane in engine.lanes { pipelines.remove(lane.pipelineNode) }
      replays.removeAll { $0.node === engine.pipelineNode }
      while engine.pipelineNode.mayWriteFiles { monitor.wait() }
    }
    removeEndedSubscriptions { $0.pipelineNode.pipeline == nil }
  }

  // MARK: Subscriptions

  /// An ended subscription with `persistOffset` stays in its pipeline, so that the next checkpoint stores the offset of
  /// the rows that the engines have got from it.
  /// - Precondition: called under the monitor.
  var endedSubscriptions: [Subscription] { pipelines.nodes.compactMap { $0.subscription }.filter { !$0.isActive } }

  func removeEndedSubscriptions(where isRemoved: (Subscription) -> Bool) {
    // They are released after the monitor.
    _ = monitor.withLock { () -> [Subscription] in
      let ended: [Subscription] = endedSubscriptions.filter(isRemoved)
      for subscription in ended { pipelines.remove(subscription.pipelineNode) }
      return ended
    }
  }

  /// Stores the offsets that have waited for the first call of a handler, unless checkpoints have taken them over.
  func releaseOffsets() {
    let decided = monitor.withLock {
      let all = pipelines.undecided
      pipelines.undecided = all.filter { pipelines.mayJoin($0.node) }
      pipelines.releaserCount += all.count - pipelines.undecided.count
      return all.filter { !pipelines.mayJoin($0.node) }
    }
    for (node, progress) in decided {
      do { try progress.releaseWithheld(as: node) } catch {
        let failure = ScriptError(error, at: .none)
        monitor.withLock { noteFailure(failure, as: -node.number) }
        notify("weir: the offset of a subscription is not stored: \(failure.text)")
      }
      monitor.withLock {
        pipelines.releaserCount -= 1
        monitor.wakeAll()
      }
    }
  }

  /// Before a subscription ends, has the first calls made for which offsets around it are withheld.
  /// - Throws: `.interrupted`
  func awaitFirstCalls(around node: PipelineNode) throws {
    guard pipelines.isInUse.load(ordering: .relaxed), !Self.isInsideNode else { return }
    // Only the end of its own first call shows whether its offset is withheld.
    let start: Int64 = now
    try wait(looksAtClock: true) {
      guard node.pipeline == nil, let own = node.subscription, own.progress.hasFile else { return true }
      return !own.isBusy || own.counts.processed > 0 || now >= start + Self.patienceNanoseconds
    }
    let deadline: Int64 = now + 10 * Self.patienceNanoseconds
    while now < deadline {
      let awaited: [PipelineNode] = monitor.withLock {
        let all: [PipelineNode] = pipelines.loose(around: node)
        guard pipelines.undecided.contains(where: { entry in all.contains { $0 === entry.node } }) else { return [] }
        let awaited: [PipelineNode] = all.filter { $0.awaitsFirstCall }
        for other in awaited {
          other.isFirstCallDue = true
          if let subscription = other.subscription { schedule.update(subscription) }
        }
        monitor.wakeAll()
        return awaited
      }
      guard !awaited.isEmpty else { return }
      if isSynchronous { deliverHere() }
      try wait(looksAtClock: true) { now >= deadline || !awaited.contains { $0.awaitsFirstCall } }
    }
  }

  /// Ends all checkpoints, before the handlers are stopped in the middle of their batches.
  func closePipelines() {
    _ = monitor.withLock { () -> [AnyObject?] in
      let saving: [PipelineNode] = pipelines.nodes
      var released: [AnyObject?] = pipelines.removeAll() + pipelines.undecided.map { $0.progress }
      for replay in exchange(&replays, with: []) { released.append(replay) }
      for waiting in exchange(&waitingNodes, with: []) { released.append(waiting.node) }
      pipelines.undecided = []
      while saving.contains(where: { $0.mayWriteFiles }) { monitor.wait() }
      return released
    }
  }

  package func release(_ check: LeakCheck) {
    closePipelines()
    journals.abandonAll()
  }
}
