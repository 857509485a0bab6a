import WeirHost
import WeirRuntime
import WeirTables

// The beginning and the end of each `JoinReplay`.
extension StreamHub {
  /// Runs the calls that make all subscriptions of some engines. Their joins wait for the last of these calls.
  package func subscribeTogether(
    _ values: [EmbeddedValue], merging mergers: [CopyMerger], in session: SessionContext, _ subscribe: () throws -> Void
  ) throws {
    let engines: [StreamEngine] = values.compactMap { $0.cell.engine }
    if !mergers.isEmpty { CopyMerger.connect(engines.flatMap(\.lanes), in: StreamFlow(self, session)) }
    let flow: StreamFlow = StreamFlow(self, session)
    var feeds: [JoinReplay.Feed] = []
    for join in engines where join.joinOrder != nil {
      let feed: JoinReplay.Feed = JoinReplay.Feed(nil, through: [], to: .both)
      add(feed, to: join, awaiting: [], in: flow)
      feeds.append(feed)
    }
    defer {
      monitor.withLock {
        for replay in replays where engines.contains(where: { $0 === replay.engine }) { replay.awaited = [] }
      }
      didOpen(feeds)
    }
    try subscribe()
    if !mergers.isEmpty { CopyMerger.connect(monitor.withLock { subscriptions }, in: StreamFlow(self, session)) }
  }

  /// Tells the joins after a new subscription about it, before it has rows.
  /// - Returns: the feeds of its stored rows, for `didOpen`.
  func willOpen(_ subscription: Subscription, hasStoredRows: Bool, in session: SessionContext) -> [JoinReplay.Feed] {
    guard !subscription.options.targets.isEmpty, hasStoredRows || monitor.withLock({ !replays.isEmpty }) else {
      return []
    }
    let flow: StreamFlow = StreamFlow(self, session)
    let source: StreamFlow.Part = flow.part(subscription)
    let reached: [StreamFlow.Part] = flow.reached(from: [source])
    guard reached.contains(where: { $0.join != nil }) else { return [] }
    let roots: [StreamFlow.Part] = flow.roots()
    // A function may write to either input, so only another subscription can stand for the second one.
    let served: [StreamFlow.Part] =
      flow.reached(from: roots.filter { $0 !== source }) + reached.filter { $0.inputs != .both }
    var feeds: [JoinReplay.Feed] = []
    for input in reached {
      guard let join = input.join else { continue }
      if hasStoredRows || roots.contains(where: { $0 === source }) {
        // The feed of a subscription without stored rows ends at once.
        let before: [StreamFlow.Part] = hasStoredRows ? flow.feeders(of: input, among: reached) : []
        let isInCycle: Bool = flow.reached(from: [flow.part(join)]).contains { $0.object === join }
        let stages: [StreamFlow.Part] = before.filter { $0.isQueue || $0.join != nil && !isInCycle }
        let feed: JoinReplay.Feed = JoinReplay.Feed(subscription, through: stages.map(\.object), to: input.inputs)
        let missing: JoinOrder.Inputs = served.reduce(.both) { $1.object === join ? $0.subtracting($1.inputs) : $0 }
        add(feed, to: join, awaiting: hasStoredRows ? missing : [], in: flow)
        feeds.append(feed)
      }
    }
    return feeds
  }

  private func add(
    _ feed: JoinReplay.Feed, to join: StreamEngine, awaiting missing: JoinOrder.Inputs, in flow: StreamFlow
  ) {
    guard let order = join.joinOrder else { return }
    let later: [StreamFlow.Part] = flow.reached(from: [flow.part(join)])
    order.feedsWindows.store(later.contains { $0.engine?.engineKind.dropsLateRows == true }, ordering: .relaxed)
    let next: [StreamFlow.Part] = flow.reached(from: [flow.part(join)], passesQueues: false)
    monitor.withLock {
      let known: JoinReplay? = replays.first { $0.engine === join && $0.endTime == nil }
      let replay: JoinReplay = known ?? JoinReplay(join, order)
      if known == nil { replays.append(replay) }
      replay.feeds.append(feed)
      replay.awaited = replay.awaited.subtracting(feed.inputs).union(missing)
      replay.lanes = next.compactMap { $0.object as? DispatchLane }.filter(\.isOfMerger)
      replay.laterPartCount = next.count
      replay.origin = RowOrigin.current
      _ = replay.advance(in: self)
    }
  }

  /// Called when the subscriptions of some feeds have queued their stored rows, or have failed.
  func didOpen(_ feeds: [JoinReplay.Feed]) {
    guard !feeds.isEmpty else { return }
    monitor.withLock {
      for feed in feeds {
        feed.isOpening = false
        guard let source = feed.source, source.remote == nil else { continue }
        // No checkpoint has the rows that wait in a merger, so it has to wait for the end of the replay.
        guard replays.contains(where: { !$0.lanes.isEmpty && $0.feeds.contains { $0 === feed } }) else { continue }
        source.pipelineNode.lastInnerArrival = nextArrival()
        schedule.update(source)
      }
      monitor.wakeAll()
    }
    advanceReplays()
  }

  /// Waits while a merger of a pipeline holds the results of a replay, unless its joins get no rows for ten seconds.
  /// - Throws: `.interrupted`
  func awaitMergedReplays(around node: PipelineNode) throws {
    guard !Self.isInsideNode else { return }
    var progress: Int64 = 0
    var deadline: Int64 = now + 10 * Self.patienceNanoseconds
    try wait(looksAtClock: true) {
      let own: [JoinReplay] = replays.filter { !$0.lanes.isEmpty && $0.engine.pipelineNode.pipeline === node.pipeline }
      let sum: Int64 = own.reduce(0) { $0 &+ $1.order.newest(0) &+ $1.order.newest(1) }
      if exchange(&progress, with: sum) != sum { deadline = now + 10 * Self.patienceNanoseconds }
      return own.isEmpty || now >= deadline
    }
  }

  /// - Parameter isFlushing: whether joins stop waiting for subscriptions that do not exist.
  func advanceReplays(isFlushing: Bool = false) {
    release(
      monitor.withLock {
        for replay in replays where isFlushing { replay.awaited = [] }
        return endedReplays()
      })
  }

  /// The replays that have ended since the last call. The caller has to pass them to `release`.
  /// - Precondition: called under the monitor.
  func endedReplays() -> [JoinReplay] { replays.isEmpty ? [] : replays.filter { $0.advance(in: self) } }

  /// Lets joins release the rows that they have held back.
  func release(_ ended: [JoinReplay]) {
    var pending: [JoinReplay] = ended
    while let replay = pending.popLast() {
      let engine: StreamEngine = replay.engine
      var failure: ScriptError?
      // As a part of the pipeline, the task does not wait for a checkpoint that may be waiting for it.
      do {
        try PipelineNode.current.withValue(engine.pipelineNode) {
          try replay.origin.acting { if engine.usesClock { try engine.wakeIfDue() } }
        }
      } catch { failure = ScriptError(error, at: .none) }
      pending += monitor.withLock {
        replays.removeAll { $0 === replay }
        monitor.wakeAll()
        return endedReplays()
      }
      if let failure { notify("weir: the engine \(engine.name) failed: \(failure.text)") }
    }
  }
}
