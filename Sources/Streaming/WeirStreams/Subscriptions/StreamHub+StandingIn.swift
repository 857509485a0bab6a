import Synchronization
import WeirHost
import WeirTables

// A row takes less time than waking a thread. The writer of a slow feed therefore does the steps of a sleeping worker,
// in a task of that worker, so that neither its stop nor its locks and rights reach the handler.
extension StreamHub {
  /// A larger batch is worth another thread.
  static let standInRowsMax: Int = 64
  /// After so many messages without a pause, the feed is a fast one, whose rows the worker can join.
  private static let quickCountMax: Int = 8
  /// The steps that a writer does for one append, also for further subscriptions that its rows reach.
  private static let standInStepsMax: Int = 16
  private static let standInStackBytes: UInt = 4 << 20

  /// Sees to it that new rows get their step. Called under the monitor.
  /// - Parameter mayStandIn: whether the calling task calls `standInForWorkers` next.
  func wakeWorker(of subscription: Subscription, mayStandIn: Bool) {
    let worker: StreamWorker = subscription.worker
    if let start = worker.idleSince, !worker.isReplaced { worker.noteMessage(afterNanoseconds: now - start) }
    guard !schedule.isShared, !isSimulated, subscription.options.batchRows == 0 else { return monitor.wakeAll() }
    if worker.isResting || worker.isReplaced { return }
    guard mayStandIn, worker.idleSince != nil, worker.quickCount < Self.quickCountMax,
      subscription.joining.route != nil, Shortcut.writerDelivery.isOn
    else { return monitor.wakeAll() }
    guard !unwokenWorkers.contains(where: { $0 === worker }) else { return }
    worker.seenWaitCount = monitor.waitCount
    unwokenWorkers.append(worker)
    owesWakeUp.store(true, ordering: .relaxed)
  }

  /// Does the steps for which `wakeWorker` has woken nobody, and wakes the workers for those that may take long.
  @inline(never)
  func standInForWorkers() {
    let isFit: Bool =
      StreamWorker.current.value == nil && TaskID.heldEngine.pointee == nil
      && NestingLimit.hasStack(bytes: Self.standInStackBytes)
    var replaced: StreamWorker?
    var stepsLeft: Int = isFit ? Self.standInStepsMax : 0
    while let (subscription, step) = monitor.withLock({ nextStep(inPlaceOf: &replaced, mayStep: stepsLeft > 0) }),
      let worker = replaced
    {
      stepsLeft -= 1
      worker.guest.run { StreamWorker.current.withValue(worker) { perform(step, of: subscription, worker) } }
    }
  }

  /// - Parameter replaced: the worker whose steps the calling thread does.
  private func nextStep(inPlaceOf replaced: inout StreamWorker?, mayStep: Bool) -> (Subscription, Subscription.Step)? {
    while let worker = replaced ?? unwokenWorkers.popLast() {
      if unwokenWorkers.isEmpty { owesWakeUp.store(false, ordering: .relaxed) }
      // Its own thread has found the rows.
      guard worker.idleSince != nil else { continue }
      worker.isReplaced = true
      let time: Int64 = now
      if mayStep, !schedule.isShared, replays.isEmpty, let next = schedule.takeStep(for: worker, at: time) {
        replaced = worker
        return next
      }
      if replaced.take() != nil { worker.idleSince = time }
      worker.isReplaced = false
      worker.mayRest = false
      // A task that has begun to wait meanwhile has seen the rows or the step.
      if !schedule.due(for: worker).isEmpty || monitor.waitCount != worker.seenWaitCount { monitor.wakeAll() }
    }
    return nil
  }
}
