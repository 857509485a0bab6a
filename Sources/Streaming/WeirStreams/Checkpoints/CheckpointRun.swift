import WeirHost
import WeirLog
import WeirRunning
import WeirRuntime
import WeirTables

/// One checkpoint of a pipeline: it holds the entries, waits for the inner queues, copies the states, lets the entries
/// go on, and writes the copy.
///
/// A handler is never made to wait. If one enters an engine during the copy, the copy is discarded and made again.
final class CheckpointRun: @unchecked Sendable {
  // Unchecked: one task performs it, and others read only the constants.
  let pipeline: Pipeline
  /// By the clock of the hub.
  let start: Int64
  /// The time at which it gives up if the pipeline has not come to rest.
  let deadline: Int64
  /// Whether a worker leaves it to another thread, because the states are large or brokers have yet to answer.
  let isLarge: Bool
  /// The origin whose next statement waits for the checkpoint.
  let origin: RowOrigin?

  private let hub: StreamHub
  private let lease: (any GroupLease)?
  private let engines: [StreamEngine]
  private let subscriptions: [Subscription]
  private var record = CheckpointRecord()
  private var copies: [EngineCopy] = []
  /// The subscriptions of `record.offsets`.
  private var sources: [Subscription] = []
  private var written: [PipelineOutputs.Written] = []
  /// The journals of graphs, with their last rounds.
  private var journals: [(journal: PipelineJournal, round: Int)] = []
  private var isCopied = false
  /// The last messages that functions had sent to brokers when the states were copied.
  private var sent: [PendingSends.Mark] = []

  private static let patienceNanoseconds: Int64 = 10_000_000_000
  private static let largeBytes = 1 << 20

  /// Holds the entries.
  /// - Precondition: called under the monitor.
  init(_ pipeline: Pipeline, for origin: RowOrigin?) {
    precondition(pipeline.hold == nil, "two checkpoints hold one pipeline")
    self.pipeline = pipeline
    hub = pipeline.nodes[0].hub
    // The first engine has the commit record, and a directory for those without one.
    let all: [StreamEngine] = pipeline.nodes.compactMap { $0.engine }
    engines = all.filter { $0.snapshots != nil } + all.filter { $0.snapshots == nil }
    subscriptions = pipeline.nodes.compactMap { $0.subscription }
    lease = pipeline.lease
    start = hub.now
    deadline = start + Self.patienceNanoseconds << Int64(min(pipeline.stallCount, 6))
    isLarge = pipeline.nodes.reduce(0) { $0 + $1.status.bytes } >= Self.largeBytes || !pipeline.sendMarks.isEmpty
    self.origin = isLarge ? nil : origin
    hub.pipelines.runs.append(self)
    setHold(self)
  }

  private func setHold(_ run: CheckpointRun?) {
    pipeline.hold = run
    for subscription in subscriptions { hub.schedule.update(subscription) }
    hub.monitor.wakeAll()
  }

  /// - Throws: the reason why the checkpoint has failed, which has been counted.
  func perform() throws {
    do {
      while !isCopied, let visitCount = try awaitRest() { try copy(at: visitCount) }
      if isCopied { try write() }
    } catch {
      end(ScriptError(error, at: .none))
      throw error
    }
    end(nil)
  }

  /// - Returns: the `visitCount` of the pipeline at rest; nil when another pipeline has replaced it.
  private func awaitRest() throws -> Int? {
    if let loss = hub.monitor.withLock({ pipeline.nodes.compactMap { $0.loss }.first }) {
      throw KernelError(.runtime, "a batch was not completed (\(loss)); restart the pipeline to compute it again")
    }
    for mark in hub.monitor.withLock({ pipeline.sendMarks }) { try mark.sends.requireNoOutage() }
    hub.deliverForCheckpoint()
    var visitCount: Int?
    var hasStalled = false
    try hub.wait(looksAtClock: true) {
      guard pipeline.hold === self else { return true }
      if pipeline.isAtRest {
        visitCount = pipeline.visitCount
        describe()
      } else if hub.now >= deadline {
        hasStalled = true
        pipeline.stallCount += 1
        pipeline.pausedUntil = hub.now + 2 * (deadline - start)
      }
      return visitCount != nil || hasStalled
    }
    guard hasStalled else { return visitCount }
    throw KernelError(.runtime, "its handlers have not finished in \((deadline - start) / 1_000_000_000) seconds")
  }

  private func describe() {
    record.generation = 1 + pipeline.nodes.reduce(0) { max($0, $1.record?.generation ?? 0) }
    journals = pipeline.rounds.compactMap(\.journal).map { ($0, $0.reach) }
    sources = subscriptions.filter { !$0.isBusy && ($0.hasDurableSource || $0.options.persistsOffset) }
    record.offsets = sources.map {
      CheckpointRecord.Offset(topic: $0.topic, handled: $0.progress.handled, stored: $0.progress.handled)
    }
  }

  private func copy(at visitCount: Int) throws {
    // The queues that the rows fill may be held by this checkpoint, so it does not wait for them.
    _ = try PostponedWaits().collecting {
      for node in pipeline.nodes { try PipelineNode.current.withValue(node) { try node.outputs.retry() } }
    }
    hub.checkOutputs(of: pipeline)
    let hasOneSource: Bool = sources.count == 1 && sources[0].hasDurableSource
    let position: Int? = hasOneSource ? record.offsets[0].handled : nil
    copies = try engines.compactMap { try $0.copyStates(beside: engines[0], at: position) }
    hub.monitor.withLock {
      guard pipeline.hold === self, pipeline.visitCount == visitCount else { return }
      guard pipeline.nodes.allSatisfy({ $0.loss == nil }) else { return }
      for (source, offset) in zip(sources, record.offsets) {
        assert(source.pipelineNode.lastInnerArrival != nil || !source.isBusy, "\(offset.topic) runs while it is held")
      }
      isCopied = true
      sent = pipeline.sendMarks
      for node in pipeline.nodes {
        assert(node.visitorCount == 0 && !node.isSaving, "a checkpoint has copied a pipeline that is at work")
        node.isSaving = true
        node.isSavingFiles = lease == nil
        if node.engine?.isSaved == true { node.lease = node.lease ?? lease }
        node.isDue.store(false, ordering: .relaxed)
        written += node.outputs.takeWritten()
      }
      pipeline.stallCount = 0
      setHold(nil)
    }
  }

  private func write() throws {
    for mark in sent { try mark.sends.wait(through: mark.number) }
    for table in subscriptions.map({ $0.table }) + written.map({ $0.table }) {
      try (table.sink as? TablePersistence)?.makeDurable()
    }
    for journal in journals.map(\.journal) + subscriptions.compactMap(\.journal) { try journal.settle() }
    for (index, source) in sources.enumerated() {
      if let stored = try source.progress.durableOffset() { record.offsets[index].stored = stored }
    }
    record.members = copies.map { $0.snapshots.file.member }
    if let lease {
      var header = ByteEncoder()
      record.encode(into: &header)
      try lease.commit(
        copies.map { ($0.snapshots.file.member.name, header.bytes + $0.states) },
        offsets: zip(sources, record.offsets).compactMap { source, offset in
          source.progress.store.map { ($0, offset.handled) }
        })
    } else {
      try SnapshotFile.commit(record, copies.map { ($0.snapshots.file, $0.states) })
    }
    for (source, offset) in zip(sources, record.offsets) { try source.progress.didCommit(offset.handled) }
    for (journal, round) in journals { journal.pass(round) }
  }

  /// Releases the pipeline, and counts the outcome.
  func end(_ failure: ScriptError?) {
    let first: PipelineNode = engines[0].pipelineNode
    let part: RetryScheduler.Part = RetryScheduler.Part(.checkpoint, engines[0].name, of: first)
    let isRetried: Bool =
      failure.map { $0.isShortage || $0.kind == .io && FailureClass(of: $0) == .stop(.storage) } ?? false
    var notice: String?
    var hasRecovered: Bool = false
    let next: [CheckpointRun] = hub.monitor.withLock {
      if pipeline.hold === self { setHold(nil) }
      hub.pipelines.runs.removeAll { $0 === self }
      hub.monitor.wakeAll()
      for node in pipeline.nodes where isCopied { (node.isSaving, node.isSavingFiles) = (false, false) }
      // A write that fails may have committed, so its generation is used up too.
      for copy in copies where isCopied && !record.members.isEmpty { copy.node.record = record }
      guard let failure else {
        guard isCopied else { return pipeline.nodes.compactMap { hub.beginCheckpoint(of: $0, for: origin) } }
        hasRecovered = !first.status.error.isEmpty
        for copy in copies { copy.node.status.note(copy) }
        hub.unreadFailures[-first.number] = nil
        return []
      }
      first.isDue.store(true, ordering: .relaxed)
      for (table, offset) in written { first.outputs.noteWrite(to: table, at: offset) }
      guard failure.kind != .interrupted, first.owner?.isFenced != true else { return [] }
      let text = "the checkpoint of the engine \(engines[0].name) failed: \(failure.text)"
      // A change of the leader is counted, but needs no notice.
      let isNew: Bool = first.status.error.isEmpty && (lease == nil || failure.kind == .io)
      if isNew || isRetried { notice = text }
      for engine in engines {
        engine.pipelineNode.status.failureCount += 1
        engine.pipelineNode.status.error = failure.text
      }
      if failure.kind == .io, !subscriptions.isEmpty {
        hub.unreadFailures[-first.number] = ScriptError(.io, text, at: .none, cause: failure.cause)
      }
      return []
    }
    if let notice, isRetried {
      hub.noteRefusedCheckpoint(part, of: first, notice, failure.flatMap(Shortage.of))
    } else if let notice {
      hub.notify("weir: " + notice)
    }
    if hasRecovered { hub.retries.noteSuccess(of: part) }
    for run in next { hub.performInBackground(run) }
    hub.deliverForCheckpoint()
  }
}

/// The states of one engine in a checkpoint.
struct EngineCopy {
  let node: PipelineNode
  let snapshots: EngineSnapshots
  let states: [UInt8]
  let message: Int64
  let time: Int64
}

extension CheckpointStatus {
  fileprivate mutating func note(_ copy: EngineCopy) {
    count += 1
    bytes = copy.states.count
    time = copy.time
    message = copy.message
    error = ""
  }
}
