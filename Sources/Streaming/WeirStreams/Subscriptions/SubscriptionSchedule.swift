import WeirHost

/// Decides which subscription has the next step, without looking at the idle ones. Used under the monitor of the hub.
///
/// A subscription with something to do is either busy or in one heap. Each worker has a heap of due subscriptions, by
/// the arrival of their oldest rows, and one of those that wait for a time. The pool of workers has two more, and the
/// threads that append have a heap of due ones in the synchronous mode.
final class SubscriptionSchedule {
  /// The position of a subscription in the schedule.
  struct Entry {
    /// The index in `heaps`; nil for none.
    fileprivate var heap: Int?
    fileprivate var index = 0
    fileprivate var rank: (first: Int64, lastTurn: Int) = (0, 0)
  }

  /// Statements that want the workers to hand over all rows now, also those that wait for others.
  var flusherCount = 0 { didSet { if oldValue == 0 { updateAll() } } }
  /// Statements that want all rows handed over, and call the handlers themselves.
  var synchronousFlusherCount = 0 { didSet { updateAll() } }
  /// Whether threads that append rows call the handlers themselves.
  var isSynchronous = false { didSet { updateAll() } }

  private let isPooling: Bool
  /// The number that stands for the pool among those of the workers.
  private let pool: Int
  private var heaps: [MinHeap<Subscription>]
  /// One at most for each thread that calls handlers.
  private var busy: [Subscription] = []
  /// The subscriptions that a checkpoint holds, by their numbers.
  private var held: [Int: Subscription] = [:]
  private var turnCount = 0

  init(_ limits: StreamLimits) {
    (isPooling, pool) = (limits.isPooling, limits.workerCount)
    heaps = Array(repeating: MinHeap(), count: 2 * pool + 3)
  }

  private func dueHeap(_ worker: Int) -> Int { 2 * worker }
  private func timedHeap(_ worker: Int) -> Int { 2 * worker + 1 }
  private var appendersHeap: Int { dueHeap(pool + 1) }
  private var dueHeaps: StrideThrough<Int> { stride(from: 0, through: appendersHeap, by: 2) }

  /// Whether another thread may take the next step of a subscription.
  var isShared: Bool { isPooling || isSynchronous }

  /// Whether any worker may serve a subscription.
  func isPooled(_ subscription: Subscription) -> Bool {
    isPooling && subscription.options.hash == nil && !subscription.hasReader
  }

  /// Moves a subscription to where it belongs. Called after each change of its queues.
  func update(_ subscription: Subscription) {
    let isWanted = subscription.isActive && !subscription.isParked
    let isHeld = subscription.pipelineNode.isHeld && isWanted
    if isHeld || !held.isEmpty { held[subscription.number] = isHeld ? subscription : nil }
    guard isWanted, !subscription.isBusy, !subscription.hasReader, !isHeld else {
      return move(subscription, to: nil)
    }
    let worker = isPooled(subscription) ? pool : subscription.worker.number
    // The rows of other sites come by threads that call no handlers.
    if isSynchronous, subscription.remote == nil, subscription.hasWork(isFlushing: synchronousFlusherCount > 0) {
      move(subscription, to: appendersHeap)
    } else if subscription.hasWork(isFlushing: flusherCount > 0) {
      move(subscription, to: dueHeap(worker))
    } else {
      let time = subscription.nextTime
      move(subscription, to: time == nil ? nil : timedHeap(worker), at: time)
    }
  }

  private func updateAll() {
    guard heaps.contains(where: { $0.first != nil }) else { return }
    for subscription in heaps.flatMap(\.elements) { update(subscription) }
  }

  private func move(_ subscription: Subscription, to heap: Int?, at time: Int64? = nil) {
    let (old, rank) = (subscription.entry, (time ?? Int64(subscription.firstArrival), subscription.lastTurn))
    guard old.heap != heap || old.rank != rank else { return }
    if let former = old.heap { heaps[former].remove(at: old.index) }
    subscription.entry = Entry(heap: heap, rank: rank)
    if let heap { heaps[heap].insert(subscription) }
  }

  /// Whether a subscription that is busy, due or held passes a test.
  func contains(where passes: (Subscription) -> Bool) -> Bool {
    busy.contains { $0.isActive && passes($0) } || dueHeaps.contains { heaps[$0].elements.contains(where: passes) }
      || held.values.contains(where: passes)
  }

  // MARK: Steps

  /// The earliest time at which a worker has something to do though no rows come.
  func nextTime(of worker: StreamWorker) -> Int64? {
    first(heaps[timedHeap(worker.number)].first, heaps[timedHeap(pool)].first)?.entry.rank.first
  }

  /// The next step of the subscription whose rows have waited longest: a worker handles the rows of several tables in
  /// the order in which they came.
  func takeStep(for worker: StreamWorker, at now: Int64) -> (Subscription, Subscription.Step)? {
    makeDue(worker.number, at: now)
    makeDue(pool, at: now)
    while let next = first(heaps[dueHeap(worker.number)].first, heaps[dueHeap(pool)].first) {
      guard !worker.isReplaced || next.mayRunOnWriter else { return nil }
      if !isShared, let joined = JoinedStep(beginningWith: next, among: due(for: worker), worker, at: now) {
        for part in joined.parts {
          noteStep(of: part.subscription, worker, at: now)
          update(part.subscription)
        }
        return (next, .joined(joined))
      }
      worker.mayRest = false
      if let step = begin(next, worker, at: now, isFlushing: flusherCount > 0) { return (next, step) }
    }
    return nil
  }

  /// The subscriptions that wait for a worker, apart from pooled ones. The one with the oldest rows comes first.
  func due(for worker: StreamWorker) -> [Subscription] { heaps[dueHeap(worker.number)].elements }

  /// The next step for a thread that appends rows; it leaves those to the workers that are due by the clock.
  func takeStep(forAppender worker: StreamWorker, at now: Int64) -> (Subscription, Subscription.Step)? {
    let isFlushing = synchronousFlusherCount > 0
    let next = dueHeaps.reduce(nil) { best, heap in
      heaps[heap].first?.hasWork(isFlushing: isFlushing) == true ? first(best, heaps[heap].first) : best
    }
    guard let next, let step = begin(next, worker, at: now, isFlushing: isFlushing) else { return nil }
    return (next, step)
  }

  /// Whether a subscription that another thread serves has further rows for the threads that append.
  var hasBusyBacklog: Bool { busy.contains { $0.hasWork(isFlushing: synchronousFlusherCount > 0) } }

  var hasBusyStandIn: Bool { busy.contains { $0.server?.isStandIn == true } }

  /// Makes the threads of the busy subscriptions deliver these rows after their steps.
  func leaveBacklogToServers() {
    for subscription in busy { subscription.server?.owesDelivery.store(true, ordering: .relaxed) }
  }

  func endStep(of subscription: Subscription, with outcome: Subscription.Outcome) {
    subscription.endStep(with: outcome)
    busy.removeAll { $0 === subscription }
    update(subscription)
  }

  private func begin(
    _ subscription: Subscription, _ worker: StreamWorker, at now: Int64, isFlushing: Bool
  ) -> Subscription.Step? {
    defer { update(subscription) }
    guard let step = subscription.nextStep(for: worker, at: now, isFlushing: isFlushing) else { return nil }
    noteStep(of: subscription, worker, at: now)
    return step
  }

  private func noteStep(of subscription: Subscription, _ worker: StreamWorker, at now: Int64) {
    turnCount += 1
    (subscription.lastTurn, worker.busySince, subscription.joining.stepStart) = (turnCount, now, now)
    busy.append(subscription)
  }

  private func makeDue(_ worker: Int, at now: Int64) {
    while let next = heaps[timedHeap(worker)].first, next.entry.rank.first <= now { move(next, to: dueHeap(worker)) }
  }

  private func first(_ one: Subscription?, _ other: Subscription?) -> Subscription? {
    guard let one, let other else { return one ?? other }
    return other.precedes(one) ? other : one
  }
}

extension Subscription: MinHeapElement {
  func precedes(_ other: Subscription) -> Bool {
    entry.rank == other.entry.rank ? number < other.number : entry.rank < other.entry.rank
  }

  func didMove(to index: Int) { entry.index = index }
}
