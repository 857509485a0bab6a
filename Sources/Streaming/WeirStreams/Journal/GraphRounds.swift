import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// Lets a stream graph do one round at a time: a batch of one subscription, a timer, or a call from outside.
///
///     try rounds.run(call: key, with: { [] }, as: node) { try core.wake() }
///
/// The graph's parallel copies and mergers run within the round, so a checkpoint falls between two rounds.
package final class GraphRounds: @unchecked Sendable {
  // Unchecked: a start sets the variables before the first round, and the turn guards those that change later.
  private static let current: TaskLocal<GraphRounds> = TaskLocal<GraphRounds>(isInherited: true)
  /// So many rounds cause a checkpoint, which bounds the journal whatever the interval is.
  private static let roundsPerCheckpoint: Int = 1 << 22

  /// Nil for a graph without checkpoints.
  package var journal: PipelineJournal?
  /// The mergers of earlier steps come first.
  package var mergers: [CopyMerger] = []
  /// Called when a merger holds rows after a round.
  package var didHoldRows: (() -> Void)?
  /// Each round seeds their random numbers.
  package let metricSessions: MetricSessions = MetricSessions()
  /// The node that checkpoints are asked of.
  var anchor: PipelineNode?
  /// Guarded by the hub's monitor.
  var worker: StreamWorker?
  /// The sources that have yet to reach an offset, until which the outputs drop the results of an earlier format.
  var formerBacklogs: [UInt64: Int] = [:]
  var formerResults: [FormerResults] = []
  /// The first failure of a function on a row that it has taken in the round which is being repeated.
  let divergence: Mutex<String?> = Mutex(nil)
  var repeatsStrictly: Bool = false

  /// Set until the journal is repeated and the subscriptions exist. No checkpoint is taken, and no timer fires.
  let isStarting: Atomic<Bool> = Atomic(true)
  /// Set before the last checkpoint. No timer fires.
  package let isEnding: Atomic<Bool> = Atomic(false)
  /// Set when results are missing. The positions of later ones would make a restart skip them, so no round follows.
  let isBroken: Atomic<Bool> = Atomic(false)
  /// See `PipelineOwner.isFenced`.
  let isFenced: Atomic<Bool> = Atomic(false)
  let isRunning: Atomic<Bool> = Atomic(false)
  /// Whether the running step has written dead letters.
  let hasEntries: Atomic<Bool> = Atomic(false)
  /// Whether the outputs drop former results. A checkpoint would forget how many they have dropped.
  package let dropsFormerResults: Atomic<Bool> = Atomic(false)
  /// Whether the graph only rebuilds states. Its functions then change no stored table.
  package var isMuted: Bool = false

  private let turn: EngineLock = EngineLock()
  private var roundCount: Int = 0

  var isOfTask: Bool { Self.current.value === self }

  /// Whether the start has let new rounds begin.
  package var hasOpened: Bool { journal != nil && !isStarting.load(ordering: .relaxed) }

  package var mayCheckpoint: Bool {
    !isStarting.load(ordering: .relaxed) && !dropsFormerResults.load(ordering: .relaxed)
      && !isFenced.load(ordering: .relaxed)
  }

  /// Whether its subscriptions wait for the end of the start.
  var holdsSubscriptions: Bool { journal != nil && isStarting.load(ordering: .relaxed) }

  /// Runs the round of a subscription.
  /// - Parameter step: the joined step that begins with these rows.
  func run(
    rows offsets: Range<Int>, of subscription: Subscription, in step: JoinedStep?, _ body: () throws -> Void
  ) throws {
    let partner: JoinedStep.Part? = step?.parts.dropFirst().first
    try run {
      var turns: JournalEntry?
      if let step, journal != nil, subscription.joining.route?.engine?.reachesJoin == true {
        turns = JournalEntry(
          kind: .turns, round: 0, key: partner?.subscription.pipelineNode.key ?? 0, offsets: partner?.offsets ?? 0..<0,
          bytes: step.turns)
      }
      return journal?.begin(rows: offsets, of: subscription.pipelineNode.key, runsScript: true, turns: turns) {
        subscription.upcomingOffsets(atMost: $0)
      }
    } _: {
      note(offsets, of: subscription)
      if let partner { note(partner.offsets, of: partner.subscription) }
      try body()
    }
  }

  private func note(_ offsets: Range<Int>, of subscription: Subscription) {
    subscription.roundOffset = offsets.upperBound - 1
    noteOffset(offsets.upperBound, of: subscription.pipelineNode.key)
  }

  /// Runs a round that no subscription has begun, as a visit of a node.
  /// - Parameters:
  ///   - bytes: what a replay needs besides the key.
  ///   - waits: false for a round that a checkpoint may be waiting for.
  func run(
    call key: UInt64, with bytes: () throws -> [UInt8], as node: PipelineNode?, waits: Bool = true,
    _ body: () throws -> Void
  ) throws {
    guard !isOfTask else { return try body() }
    let input: [UInt8] = journal == nil ? [] : try bytes()
    func perform() throws { try run({ journal?.begin(call: key, with: input) }, body) }
    guard let node else { return try perform() }
    try node.hub.visit(node, waits: waits) { try node.hub.outlastingShortBreaks(perform) }
  }

  /// Runs a round of the builder of the graph.
  package func run(call name: String, with bytes: () throws -> [UInt8] = { [] }, _ body: () throws -> Void) throws {
    try run(call: WriteMark.key(name), with: bytes, as: anchor, body)
  }

  func run(_ begin: () -> WriteRound?, _ body: () throws -> Void) throws {
    var failure: (any Error)?
    try turn.hold {
      isRunning.store(true, ordering: .sequentiallyConsistent)
      defer { isRunning.store(false, ordering: .releasing) }
      guard !isBroken.load(ordering: .sequentiallyConsistent) else {
        throw KernelError(.interrupted, "results of the stream graph are missing until it starts again")
      }
      let round: WriteRound? = isMuted ? WriteRound.muted() : begin()
      if let round { for (index, session) in metricSessions.all.enumerated() { session.seed(round, UInt64(index)) } }
      do { try Self.current.withValue(self) { try WriteRound.acting(in: round) { try perform(body) } } } catch {
        failure = error
      }
      let interruption: (any Error)? = failure.flatMap { FailureClass(of: $0) == .stop(.interruption) ? $0 : nil }
      if let round { journal?.end(round, isComplete: interruption == nil) }
      if let interruption, let anchor { anchor.hub.noteLoss(interruption, at: anchor) }
      roundCount += 1
      if roundCount % Self.roundsPerCheckpoint == 0 || journal?.wantsCheckpoint.load(ordering: .relaxed) == true {
        journal?.wantsCheckpoint.store(false, ordering: .relaxed)
        anchor?.isDue.store(true, ordering: .relaxed)
      }
    }
    if let failure { throw failure }
  }

  private func perform(_ body: () throws -> Void) throws {
    var branches: Branches = Branches()
    try branches.serve(body)
    for merger in mergers { try branches.serve(merger.passRows) }
    let isHolding: Bool = mergers.contains(where: \.holdsRows)
    if isHolding { didHoldRows?() }
    if !formerResults.isEmpty, formerBacklogs.isEmpty, !isHolding { endFormerResults() }
    try branches.throwFailure()
  }

  func noteOffset(_ next: Int, of source: UInt64) {
    if !formerBacklogs.isEmpty, formerBacklogs[source] ?? .max <= next { formerBacklogs[source] = nil }
  }

  func endFormerResults() {
    for results in exchange(&formerResults, with: []) { results.end() }
    dropsFormerResults.store(false, ordering: .relaxed)
  }

  /// Lets the mergers pass on the rows that need not wait any more.
  /// - Returns: whether some rows still wait.
  @discardableResult
  package func passHeldRows() -> Bool {
    guard !isOfTask, let node = mergers.first?.lane.pipelineNode else { return false }
    func isHolding() -> Bool { node.hub.monitor.withLock { mergers.contains { !$0.lane.isIdle } } }
    guard isHolding() else { return false }
    do { try run(call: 0, with: { [] }, as: node, waits: false) {} } catch {
      let failure: ScriptError = ScriptError(error, at: .none)
      if isBroken.load(ordering: .relaxed) {
        // No round follows, so nothing else uses the mergers.
        try? turn.hold { for merger in mergers { merger.dropRows() } }
      } else {
        node.hub.monitor.withLock { node.hub.noteFailure(failure, as: -node.number) }
      }
    }
    return isHolding()
  }

  /// Ends the rounds, and the reference cycles of the graph.
  /// - Returns: false, with the cycles left, while a function that was told to stop has not returned.
  func release() -> Bool {
    isBroken.store(true, ordering: .sequentiallyConsistent)
    guard !isRunning.load(ordering: .sequentiallyConsistent) else { return false }
    for merger in exchange(&mergers, with: []) { merger.close() }
    didHoldRows = nil
    anchor = nil
    metricSessions.all = []
    endFormerResults()
    return true
  }
}
