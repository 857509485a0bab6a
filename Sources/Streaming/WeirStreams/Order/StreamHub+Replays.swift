import WeirHost
import WeirRuntime
import WeirTables

/// An input that has to know when it gets stored rows: of a join, of a merger, or of a function that may reorder them.
private struct OrderedInput {
  let node: PipelineNode
  let order: InputOrder
  let sides: InputOrder.Inputs
  var senders: [PipelineNode] = []

  init(_ node: PipelineNode, _ order: InputOrder, sides: InputOrder.Inputs) {
    self.node = node
    self.order = order
    self.sides = sides
  }

  init?(at edge: DataflowGraph.Edge) {
    let (node, port): (PipelineNode, Int?) = (edge.receiver, edge.target.port)
    guard !node.inputOrders.isEmpty else { return nil }
    // A name in another user's function must not make a join wait.
    if let engine = node.engine, port == nil, engine.user != edge.sender.targets.user { return nil }
    guard let index = node.engine == nil ? port : 0 else { return nil }
    self.init(node, node.inputOrders[index], sides: node.isJoin ? .at(port) : .left)
  }
}

extension PipelineNode {
  fileprivate var isJoin: Bool { engine?.engineKind.isJoin == true }
  /// Whether it holds rows back until its replay ends.
  fileprivate var holdsRows: Bool { !inputOrders.isEmpty && (isJoin || isQueue) }
  fileprivate var part: AnyObject? { subscription ?? lane ?? engine }
}

// The beginning and the end of each `InputReplay`.
extension StreamHub {
  /// Runs the calls that make all subscriptions of some engines. Their joins and mergers wait for the last call.
  package func subscribeTogether(
    _ values: [EmbeddedValue], merging mergers: [CopyMerger], _ subscribe: () throws -> Void
  ) throws {
    let nodes: [PipelineNode] = values.compactMap { $0.cell.engine?.pipelineNode } + mergers.map(\.lane.pipelineNode)
    var feeds: [InputReplay.Feed] = []
    monitor.withLock {
      for merger in mergers { merger.findQueues() }
      for node in nodes where node.holdsRows {
        for order in node.inputOrders {
          feeds.append(InputReplay.Feed(nil, through: [], to: .both))
          add(feeds[feeds.count - 1], to: OrderedInput(node, order, sides: .both), awaiting: [])
        }
      }
    }
    defer {
      monitor.withLock {
        for replay in replays where nodes.contains(where: { $0 === replay.node }) { replay.awaited = [] }
      }
      didOpen(feeds)
    }
    try subscribe()
    monitor.withLock { for merger in mergers { merger.findQueues() } }
  }

  /// Tells the ordered inputs after a new subscription about it, before it has rows.
  /// - Returns: the feeds of its stored rows, for `didOpen`.
  func willOpen(_ subscription: Subscription, hasStoredRows: Bool) -> [InputReplay.Feed] {
    monitor.withLock {
      let source: PipelineNode = subscription.pipelineNode
      // The feed of a subscription without stored rows ends at once, and with it the wait of a join for it.
      guard hasStoredRows || !replays.isEmpty && dataflow.isRoot(source) else { return [] }
      let reached: [PipelineNode] = dataflow.reached(from: [source])
      let inputs: [OrderedInput] = orderedInputs(after: [source] + reached).filter { hasStoredRows || $0.node.isJoin }
      // A function may write to either input, so only another subscription can stand for the second one.
      let served: [OrderedInput] =
        inputs.contains(where: \.node.isJoin) ? servedInputs() + inputs.filter { $0.sides != .both } : []
      return inputs.map { input in
        let stages: [AnyObject] = hasStoredRows ? stages(before: input, among: reached) : []
        let feed: InputReplay.Feed = InputReplay.Feed(subscription, through: stages, to: input.sides)
        let missing: InputOrder.Inputs = served.reduce(.both) { $1.node === input.node ? $0.subtracting($1.sides) : $0 }
        add(feed, to: input, awaiting: hasStoredRows && input.node.isJoin ? missing : [])
        return feed
      }
    }
  }

  private func orderedInputs(after senders: [PipelineNode], isCertain: Bool = false) -> [OrderedInput] {
    var inputs: [OrderedInput] = []
    for edge in senders.flatMap(dataflow.edges(from:)) where !isCertain || edge.target.certainty != .computed {
      guard let input = OrderedInput(at: edge) else { continue }
      let known: Int? = inputs.firstIndex { $0.order === input.order && $0.sides == input.sides }
      if known == nil { inputs.append(input) }
      inputs[known ?? inputs.count - 1].senders.append(edge.sender)
    }
    return inputs
  }

  /// The inputs that get the rows of a subscription. A handler that computes names may be that of another join.
  private func servedInputs() -> [OrderedInput] {
    let roots: [PipelineNode] = dataflow.nodes.filter { $0.subscription?.isActive == true && dataflow.isRoot($0) }
    return orderedInputs(after: roots + dataflow.reached(from: roots), isCertain: true)
  }

  /// The queues, joins and mergers on the way to an input. Those in a cycle would wait for each other.
  private func stages(before input: OrderedInput, among reached: [PipelineNode]) -> [AnyObject] {
    let before: Set<Int> = Set((input.senders + dataflow.ancestors(of: input.senders)).map(\.number))
    let isInCycle: Bool = before.contains(input.node.number)
    return reached.filter { before.contains($0.number) && ($0.holdsRows ? !isInCycle : $0.isQueue) }.compactMap(\.part)
  }

  /// - Precondition: called under the monitor.
  private func add(_ feed: InputReplay.Feed, to input: OrderedInput, awaiting missing: InputOrder.Inputs) {
    let known: InputReplay? = replays.first { $0.order === input.order && $0.endTime == nil }
    let replay: InputReplay = known ?? InputReplay(input.node, input.order)
    if known == nil { replays.append(replay) }
    replay.feeds.append(feed)
    replay.awaited = replay.awaited.subtracting(feed.inputs).union(missing)
    replay.origin = RowOrigin.current
    replay.lanes = input.node.lane.map { [$0] } ?? []
    if input.node.isJoin {
      let later: [PipelineNode] = dataflow.reached(from: [input.node])
      input.order.feedsWindows.store(later.contains { $0.engine?.engineKind.dropsLateRows == true }, ordering: .relaxed)
      let next: [PipelineNode] = dataflow.reached(from: [input.node], passesQueues: false)
      replay.lanes = next.filter(\.inputOrders.isEmpty).compactMap(\.lane).filter(\.isOfMerger)
      replay.laterPartCount = next.count
    }
    _ = replay.advance(in: self)
  }

  /// Called when the subscriptions of some feeds have queued their stored rows, or have failed.
  func didOpen(_ feeds: [InputReplay.Feed]) {
    guard !feeds.isEmpty else { return }
    monitor.withLock {
      for feed in feeds { feed.isOpening = false }
      monitor.wakeAll()
    }
    advanceReplays()
  }

  /// Waits while a merger of a graph holds the results of a replay, unless no stored row is taken for ten seconds.
  /// - Throws: `.interrupted`
  func awaitMergedReplays(around node: PipelineNode) throws {
    guard !Self.isInsideNode else { return }
    var progress: Int64 = 0
    var deadline: Int64 = now + 10 * Self.patienceNanoseconds
    try wait(looksAtClock: true) {
      let own: [InputReplay] = replays.filter { !$0.lanes.isEmpty && $0.node.owner === node.owner }
      let sum: Int64 = own.reduce(0) { $0 &+ $1.progress }
      if exchange(&progress, with: sum) != sum { deadline = now + 10 * Self.patienceNanoseconds }
      return own.isEmpty || now >= deadline
    }
  }

  /// - Parameter isFlushing: whether joins stop waiting for subscriptions that do not exist.
  package func advanceReplays(isFlushing: Bool = false) {
    release(
      monitor.withLock {
        for replay in replays where isFlushing { replay.awaited = [] }
        return endedReplays()
      })
  }

  /// The replays that have ended since the last call. The caller has to pass them to `release`.
  /// - Precondition: called under the monitor.
  func endedReplays() -> [InputReplay] { replays.isEmpty ? [] : replays.filter { $0.advance(in: self) } }

  /// Lets joins release the rows that they have held back.
  func release(_ ended: [InputReplay]) {
    var pending: [InputReplay] = ended
    while let replay = pending.popLast() {
      var failure: ScriptError?
      // As a part of the pipeline, the task does not wait for a checkpoint that may be waiting for it.
      do {
        try PipelineNode.current.withValue(replay.node) {
          guard let join = replay.join, join.usesClock else { return }
          try outlastingShortBreaks { try replay.origin.acting { try join.wakeIfDue() } }
        }
      } catch { failure = ScriptError(error, at: .none) }
      pending += monitor.withLock {
        replays.removeAll { $0 === replay }
        monitor.wakeAll()
        return endedReplays()
      }
      if !replay.lanes.isEmpty || replay.node.lane != nil {
        replay.origin.acting { _ = replay.node.owner?.rounds.passHeldRows() }
      }
      if let failure, let join = replay.join { notify("weir: the engine \(join.name) failed: \(failure.text)") }
    }
  }
}
