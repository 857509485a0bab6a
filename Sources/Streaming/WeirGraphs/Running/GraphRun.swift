import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The engines, subscriptions and timers of a graph, from its start to its stop.
final class GraphRun: @unchecked Sendable {
  // Unchecked: only a start changes the variables, before other tasks see the object.

  struct Engine {
    /// The index of its step; nil for an engine that only connects steps.
    let step: Int?
    let name: String
    let value: EmbeddedValue
    /// Its name in a drawing of the graph; empty for an engine that is not drawn.
    let label: String
    let isJoin: Bool
  }

  struct Checkpoint {
    /// Nil for one that has failed.
    let generation: Int?
    /// Local milliseconds.
    let started: Int
    let ended: Int
    let error: String
  }

  let variables: GraphVariables = GraphVariables()
  /// The marks of the restored checkpoint.
  let marks: GraphMarks = GraphMarks()
  var deadLetters: DeadLetterTable?
  /// Whether the file of the ledger belongs to this run.
  var isLedgerOpen: Bool = false
  var gates: [OutputGate] { owner?.gates ?? [] }
  /// Stops the functions of the graph.
  let cancellation: Cancellation = Cancellation(isLasting: true)
  var engines: [Engine] = []
  var subscriptions: [GraphSubscription] = []
  var writers: [TableWriter] = []
  /// The full names of the stream tables that it reads or writes.
  var tables: Set<String> = []
  /// Those of later steps come first.
  var mergers: [CopyMerger] = []
  /// The timers by the indices of their steps.
  var timers: [Int: GraphTimer] = [:]
  /// The types of the results of each step, such as `[TIMESTAMP,DOUBLE]`.
  var resultTypes: [String] = []
  /// The engine of `SavedVariables`; nil for a run without checkpoints.
  var anchor: Engine?
  private(set) var checkpointTimer: GraphTimer?
  /// Looks at the rows that mergers hold, for which no further round may come.
  private var mergerTimer: GraphTimer?
  private let history: Mutex<[Checkpoint]> = Mutex([])
  /// The hub of its subscriptions; nil before they exist.
  var hub: StreamHub?
  var owner: PipelineOwner?
  /// The number of written checkpoints when the last one of `checkpoints` ended.
  private let countAtLastCheckpoint: Atomic<Int> = Atomic(0)
  /// Whether its checkpoints keep their interval, also while it is idle or they are slow.
  let isIntervalGiven: Atomic<Bool> = Atomic(false)
  private let isOwnerDeleted: Atomic<Bool> = Atomic(false)

  private static let checkpointsMax: Int = 1000
  private static let mergerPauseMilliseconds: Int = 100
  /// By default, checkpoints take at most this part of the time.
  private static let pausePerCheckpointTime: Int = 20
  private static let patienceMilliseconds: Int = 3000

  /// The latest checkpoints of the timer and of `takeOrcaCheckpoint`, oldest first.
  var checkpoints: [Checkpoint] { history.withLock { $0 } }

  /// The failed ones at the end of `checkpoints`; none if a retry, or any other checkpoint, has succeeded since.
  var failedCheckpoints: [Checkpoint] {
    guard let anchor, hub?.checkpointCount(of: anchor.value) == countAtLastCheckpoint.load(ordering: .relaxed) else {
      return []
    }
    return checkpoints.reversed().prefix { $0.generation == nil }.reversed()
  }

  /// Notes that the account of its owner is gone.
  func disown() { isOwnerDeleted.store(true, ordering: .relaxed) }

  /// The reason why the run cannot work as it was declared; nil if it can.
  var defect: String? {
    guard let hub else { return nil }
    if isOwnerDeleted.load(ordering: .relaxed) { return "its owner was deleted" }
    if let ended = subscriptions.first(where: { hub.lastError(ofTable: $0.table, action: $0.action) == nil }) {
      return "its subscription \(ended.action) to \(ended.table) was ended; drop and resubmit the graph"
    }
    let dropped: Engine? = engines.first { hub.lastError(ofEngine: $0.value) == nil }
    return dropped.map { "its engine \($0.name) was dropped; drop and resubmit the graph" }
  }

  /// The last error of a step. Later engines come first, because their errors reach the engines before them.
  var stepError: String? {
    for writer in writers { if let text = hub?.lastError(of: writer), !text.isEmpty { return text } }
    for engine in engines {
      if let text = hub?.lastError(ofEngine: engine.value), !text.isEmpty { return "\(engine.name): \(text)" }
    }
    for reader in subscriptions {
      guard let text = hub?.lastError(ofTable: reader.table, action: reader.action), !text.isEmpty else { continue }
      return "\(reader.action): \(text)"
    }
    return timers.sorted { $0.key < $1.key }.compactMap(\.value.lastError).first
  }

  func startTimers(of graph: String, _ settings: GraphSettings, in session: SessionContext) throws {
    for timer in timers.values { try timer.start(at: session.site) }
    let hub: StreamHub = try StreamHub.of(session)
    let clock: any Clock = session.host.clock
    guard anchor != nil, let pause = settings.checkpointPause, let rounds = owner?.rounds else { return }
    isIntervalGiven.store(settings.given["interval"] != nil, ordering: .relaxed)
    checkpointTimer = GraphTimer(graph, every: pause, cancellation: Cancellation()) { [weak self] in
      guard let self, rounds.mayCheckpoint else { return }
      let isGiven: Bool = self.isIntervalGiven.load(ordering: .relaxed)
      guard isGiven || rounds.journal?.isAheadOfCheckpoint == true else { return }
      // The hub and the history report a failure.
      guard (try? self.takeCheckpoint(hub, clock)) != nil, !isGiven, let last = self.checkpoints.last else { return }
      self.checkpointTimer?.delay(to: max(pause, Self.pausePerCheckpointTime * (last.ended - last.started)))
    }
    try checkpointTimer?.start(at: session.site)
  }

  /// Makes the mergers a part of each round. Called before the first one.
  func startMergers(of graph: String, in session: SessionContext) throws {
    guard let rounds = owner?.rounds, !mergers.isEmpty else { return }
    let hub: StreamHub = try StreamHub.of(session)
    let timer: GraphTimer = GraphTimer(graph, every: Self.mergerPauseMilliseconds, cancellation: Cancellation()) {
      [weak self] in
      self?.mergerTimer?.pause()
      hub.advanceReplays()
      if rounds.passHeldRows() { self?.mergerTimer?.resume() }
    }
    mergerTimer = timer
    rounds.mergers = mergers.reversed()
    rounds.didHoldRows = { timer.resume() }
    try timer.start(at: session.site)
  }

  /// Takes a checkpoint, waits until it is durable, and adds it to `checkpoints`.
  /// - Returns: its generation; nil for a run without checkpoints.
  func takeCheckpoint(_ hub: StreamHub, _ clock: any Clock) throws -> Int? {
    guard let anchor else { return nil }
    let started: Int = Int(clock.localNanoseconds() / 1_000_000)
    func note(_ generation: Int?, _ error: String) {
      countAtLastCheckpoint.store(hub.checkpointCount(of: anchor.value), ordering: .relaxed)
      let ended: Int = Int(clock.localNanoseconds() / 1_000_000)
      history.withLock { history in
        history.append(Checkpoint(generation: generation, started: started, ended: ended, error: error))
        if history.count > Self.checkpointsMax { history.removeFirst() }
      }
    }
    do {
      let generation: Int = try hub.takeCheckpoint(of: anchor.value)
      note(generation, "")
      return generation
    } catch {
      let failure: ScriptError = ScriptError(error, at: .none)
      if failure.kind != .interrupted { note(nil, failure.text) }
      throw error
    }
  }

  func endTimers(waits: Bool = true) {
    for timer in timers.values { timer.end(waits: waits) }
    checkpointTimer?.end(waits: waits)
  }

  /// Called when its parts have ended.
  func release(waits: Bool = true) {
    mergerTimer?.end(waits: waits)
    owner?.release()
  }

  /// Waits until the rows of its sources have passed all steps.
  func flush(in session: SessionContext) throws {
    let hub: StreamHub = try StreamHub.of(session)
    // A pass brings the rows through at least one buffer.
    for _ in 0...subscriptions.count(where: \.isInner) {
      for own in subscriptions {
        let end: Int = session.shared.value(own.table)?.table?.endOffset ?? 0
        try hub.flush(topic: own.topic(at: session.site), before: end)
      }
      for merger in mergers.reversed() { merger.drain() }
      for writer in writers { try writer.drain() }
    }
  }

  /// Takes a checkpoint. It waits longer for a slow batch than `end`, which cannot save after it has interrupted one.
  func saveBeforeStop(in session: SessionContext) throws {
    guard let anchor else { return }
    let hub: StreamHub = try StreamHub.of(session)
    // The hub reports a failure, and the next start then resumes the checkpoint before.
    do { _ = try hub.takeCheckpoint(of: anchor.value) } catch { try session.checkCancellation() }
  }

  /// Ends the subscriptions, takes a last checkpoint if there are any, and drops the engines. The tables stay.
  func end(in session: SessionContext) throws {
    let site: Site = session.site
    let hub: StreamHub = try StreamHub.of(session)
    owner?.rounds.isEnding.store(true, ordering: .relaxed)
    endTimers()
    // A function that does not return would keep its subscription from ending.
    let watch: GraphTimer = GraphTimer("stop", every: Self.patienceMilliseconds, cancellation: Cancellation()) {
      self.cancellation.request()
    }
    try watch.start(at: site)
    defer { watch.end() }
    for subscription in subscriptions {
      // Without a checkpoint, no start would deliver the rows that wait behind a buffer.
      let isFlushed: Bool = subscription.isInner && anchor == nil
      watch.resume(every: Self.patienceMilliseconds * (isFlushed ? 20 : 1))
      for merger in mergers.reversed() where isFlushed { merger.drain() }
      for writer in writers where isFlushed && writer.name == subscription.table { try writer.drain() }
      try hub.endSubscription(subscription.topic(at: site), isFlushed: isFlushed)
    }
    for merger in mergers.reversed() { merger.drain() }
    try hub.drop(engines.map(\.value), from: EngineBoard.of(session))
    // This has to see the rows that still wait, which the next line discards.
    saveLastLedger(session.notify)
    if let owner { try hub.endWaitingRows(of: owner) }
    for merger in mergers { merger.close() }
    for writer in writers { try writer.close() }
    release()
    do { try owner?.rounds.journal?.close() } catch  where ScriptError(error, at: .none).kind == .io {
      // The journal has reported that, and goes on trying.
    }
  }
}

/// A subscription of a graph to one of its tables.
struct GraphSubscription {
  let table: String
  let action: String
  /// The offset at which it begins while it has stored none.
  var firstOffset: Int
  /// The names in the journal of the subscriptions that it has replaced, latest first.
  var formerNames: [String] = []
  /// Whether its table is a buffer.
  var isInner: Bool = false
  /// The topic that a Raft group publishes; nil before `resolved`, and for a table of this site alone.
  var groupTopic: String?

  func topic(at site: Site) -> String { groupTopic ?? StreamHub.topic(of: table, action: action, at: site) }

  /// This subscription with the topic of its replicated table, which a graph's file does not have.
  func resolved(in session: SessionContext) throws -> GraphSubscription {
    guard session.shared.value(table)?.table?.replicator != nil,
      let network = session.site.network as? any PublishingNetwork,
      let stream = try network.stream(table, at: nil, for: action, reconnects: true, in: session)
    else { return self }
    var own: GraphSubscription = self
    own.groupTopic = "\(stream.publisher)/\(table)/\(action)"
    return own
  }
}
