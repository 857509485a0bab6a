import Synchronization
import WeirHost
import WeirRuntime

/// The stored rows that are on their way to a join, to an inlet of a merger, or to a function that may reorder them.
/// Used under the monitor of the hub.
///
/// No queue waits for another one. The receiver takes all rows as they come, and `InputOrder` tells it which inputs are
/// behind, so that it acts as if the rows had come merged by time.
final class InputReplay {
  /// The stored rows of one subscription.
  final class Feed {
    /// Nil for the start of a graph, which has yet to subscribe.
    let source: Subscription?
    let inputs: InputOrder.Inputs
    /// Set until the source has queued its stored rows.
    var isOpening: Bool = true
    /// The subscriptions, lanes and joins that the rows have yet to pass, in their order.
    fileprivate var stages: ArraySlice<AnyObject>
    /// The first stage has got all stored rows before this arrival number; nil until that is known.
    fileprivate var mark: Int?
    /// The last offset of another node that was seen to arrive.
    fileprivate var seenOffset: Int = -1

    init(_ source: Subscription?, through stages: [AnyObject], to inputs: InputOrder.Inputs) {
      self.source = source
      self.inputs = inputs
      self.stages = ArraySlice((source.map { [$0] } ?? []) + stages)
    }
  }

  private enum Progress {
    case running
    /// The rows depend on another node, or on a new subscription.
    case stalled
    /// The graph stops. Its join holds its rows back for the next start.
    case cancelled
    case done
  }

  /// The longest wait for a subscription that does not exist, or for a node that sends nothing.
  private static let patienceNanoseconds: Int64 = 2_000_000_000

  let node: PipelineNode
  /// Nil for a merger and a function.
  let join: StreamEngine?
  let order: InputOrder
  var feeds: [Feed] = []
  /// The inputs without a subscription. A script subscribes them one after the other.
  var awaited: InputOrder.Inputs = []
  /// The lanes of the mergers that hold rows until this replay ends.
  var lanes: [DispatchLane] = []
  /// The number of parts up to these lanes. It tells the copies of the join from the other joins before a merger.
  var laterPartCount: Int = 0
  /// The origin whose next statement waits for the last results.
  var origin: RowOrigin?
  /// The time at which a task began to release the rows that the join has held back; nil before the end.
  private(set) var endTime: Int64?
  private var deadline: Int64?
  private(set) var isCancelled: Bool = false

  init(_ node: PipelineNode, _ order: InputOrder) {
    self.node = node
    join = node.engine?.engineKind.isJoin == true ? node.engine : nil
    self.order = order
    order.beginReplay()
  }

  /// A number that changes while the stored rows move.
  var progress: Int64 {
    let readers: [Subscription] = feeds.compactMap { $0.stages.first as? Subscription }
    return readers.reduce(order.newest(0) &+ order.newest(1)) { $0 &+ Int64($1.begunOffset) }
  }

  /// Whether a subscription feeds the input that is earlier in time.
  /// - Parameter all: the replays of the hub, which include those of the other inlets of a merger.
  func lags(_ subscription: Subscription, among all: [InputReplay]) -> Bool {
    guard join != nil else {
      return !lanes.isEmpty && feeds.contains { $0.source === subscription }
        && all.allSatisfy { $0.node !== node || $0.order.newest(0) >= order.newest(0) }
    }
    let earlier: InputOrder.Inputs = order.newest(0) < order.newest(1) ? .left : .right
    return order.newest(0) != order.newest(1) && feeds.contains { $0.source === subscription && $0.inputs == earlier }
  }

  /// Removes the feeds that have arrived, and tells the join.
  /// - Returns: whether that has ended the replay.
  func advance(in hub: StreamHub) -> Bool {
    guard endTime == nil else { return false }
    if let rounds = node.owner?.rounds, rounds.journal != nil, rounds.isRunning.load(ordering: .sequentiallyConsistent)
    {
      return false
    }
    var isRunning: Bool = false
    feeds.removeAll { feed in
      let progress: Progress = advance(feed, in: hub)
      if progress == .running { isRunning = true }
      if progress == .cancelled { isCancelled = true }
      return progress == .done
    }
    awaited.subtract(order.fedInputs)
    deadline = isRunning ? nil : deadline ?? hub.now + Self.patienceNanoseconds
    if let deadline, hub.now >= deadline {
      if isCancelled { lanes = [] } else { feeds = [] }
      awaited = []
    }
    if feeds.isEmpty, awaited.isEmpty, !endCopies(in: hub) { return false }
    order.set(replaying: feeds.reduce([]) { $0.union($1.inputs) }, awaited: awaited)
    if feeds.isEmpty, awaited.isEmpty { endTime = hub.now }
    return endTime != nil
  }

  /// Gives all parallel copies the same time. The timers of a copy with quiet keys would otherwise fire too late.
  /// - Returns: false while another copy gets stored rows.
  private func endCopies(in hub: StreamHub) -> Bool {
    guard join != nil, let lane = lanes.first else { return true }
    let copies: [InputReplay] = hub.replays.filter { $0.laterPartCount == laterPartCount && $0.lanes.first === lane }
    guard copies.allSatisfy(\.feeds.isEmpty) else { return false }
    let time: Int64 = copies.reduce(.min) { max($0, $1.order.newest(0), $1.order.newest(1)) }
    for copy in copies { copy.order.endCopies(at: time) }
    return true
  }

  private func advance(_ feed: Feed, in hub: StreamHub) -> Progress {
    guard !feed.isOpening else { return .running }
    if let source = feed.source, let end = source.remote?.storedEnd, source.begunOffset < end - 1 {
      let hasMoved: Bool = exchange(&feed.seenOffset, with: source.begunOffset) != source.begunOffset
      return hasMoved || source.isBusy ? .running : .stalled
    }
    while let stage = feed.stages.first {
      let isNew: Bool = feed.mark == nil
      let mark: Int = feed.mark ?? hub.nextArrival()
      feed.mark = mark
      if let subscription = stage as? Subscription {
        // No checkpoint has the rows that wait in a merger, so it has to wait for the end of the replay.
        if isNew, !lanes.isEmpty, subscription.remote == nil {
          subscription.pipelineNode.lastInnerArrival = mark
          hub.schedule.update(subscription)
          hub.monitor.wakeAll()
        }
        if subscription.hasRows(before: mark) { return .running }
        // The other subscriptions of a pipeline that stops end later.
        if subscription.hasDroppedRows { return isInSameGraph(subscription.pipelineNode) ? .cancelled : .stalled }
      } else if let lane = stage as? DispatchLane {
        if lane.firstUnfinished < mark { return .running }
      } else if let earlier = hub.replays.first(where: { $0.join === stage }) {
        guard earlier.isCancelled else { return .running }
        return isInSameGraph(earlier.node) ? .cancelled : .stalled
      }
      feed.stages.removeFirst()
      feed.mark = nil
    }
    return .done
  }

  private func isInSameGraph(_ other: PipelineNode) -> Bool { other.owner != nil && other.owner === node.owner }
}
