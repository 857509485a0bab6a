import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

// The way of the rows: from the thread that appends them into the queue of each subscription, and from there to the
// handler, on the thread of a worker.
extension StreamHub {
  /// - Parameter isBeforeCatchUp: whether the calling task calls `catchUp` next.
  func deliver(_ rows: WaitingRows, to subscription: Subscription, isBeforeCatchUp: Bool = false) {
    let scope = RowOrigin.scope
    let messages = rows.rowCount > 1 ? MessageCuts.messages(in: rows, of: subscription.table) : nil
    monitor.withLock {
      let isFirst = subscription.queueDepth() == 0
      let hadWork = subscription.hasWork(isFlushing: schedule.flusherCount > 0)
      for message in messages ?? [] { subscription.add(rows.part(message), from: scope?.origin) }
      if messages == nil { subscription.add(rows, from: scope?.origin) }
      schedule.update(subscription)
      if subscription.queueDepth() >= subscription.queueRowsMax {
        subscription.isCrowded.store(true, ordering: .relaxed)
      }
      // The first rows begin a time in which others may come. A subscription that had work before has woken its worker.
      if isFirst || !hadWork && subscription.hasWork(isFlushing: schedule.flusherCount > 0) {
        wakeWorker(of: subscription, mayStandIn: isBeforeCatchUp && rows.rowCount <= StreamHub.standInRowsMax)
      }
      if let scope, scope.isCurrent { subscription.openQueue(upTo: subscription.queueRowsMax, for: scope) }
    }
  }

  func hasRoom(for subscription: Subscription) -> Bool {
    monitor.withLock { subscription.queueDepth() < subscription.queueRowsMax }
  }

  /// Lets the thread that has appended rows wait while the queue is full. A handler does not wait for a queue whose
  /// worker it is, or whose worker waits for it: there the queue grows.
  func waitForRoom(of subscription: Subscription) {
    guard subscription.isCrowded.load(ordering: .relaxed) else { return }
    let isFirstOverflow = monitor.withLock { () -> Bool in
      guard subscription.queueDepth() >= subscription.queueRowsMax else {
        subscription.isCrowded.store(false, ordering: .relaxed)
        return false
      }
      let own = StreamWorker.current.value
      own?.awaited = subscription.worker
      defer { own?.awaited = nil }
      while subscription.queueDepth() >= subscription.queueRowsMax {
        // A writer that stands in for a worker cannot be stopped here.
        if let own, own.isReplaced || subscription.worker.waits(for: own) { break }
        // The checkpoint may be waiting for this task, or for another subscription of its worker.
        if subscription.pipelineNode.isHeld, StreamHub.isInsideNode { break }
        // The writer may hold the memory for which the handler waits.
        if overdueShortage?.kind == .memory { break }
        var deadline = Deadline.never
        if let origin = RowOrigin.current {
          if subscription.reader.awaitedOrigins.contains(where: origin.belongs) { break }
          if let time = subscription.reader.deadline(for: origin, now: now) {
            guard time > now else { return !exchange(&subscription.reader.hasReportedOverflow, with: true) }
            deadline = Deadline(after: max(0, time - now))
          }
        }
        // The rows are there already: a statement that is to stop hears of it at its next step.
        do { try monitor.waitInterruptibly(for: "the handler of \(subscription.topic)", until: deadline) } catch {
          break
        }
      }
      return false
    }
    guard isFirstOverflow else { return }
    notify(
      "weir: the subscription to `\(subscription.tableName)` exceeds its capacity, because its loop may be waiting for "
        + "the session that writes; write with another session, from a task outside of the loop")
  }

  // MARK: Workers

  /// - Throws: `.io` when the system refuses the thread.
  func start(_ worker: StreamWorker) throws {
    let isNeeded = monitor.withLock {
      defer { worker.isStarted = true }
      return !worker.isStarted
    }
    guard isNeeded else { return }
    do {
      _ = try host.threads.start(name: "weir stream", stackBytes: sessionStackBytes) { [self] in
        StreamWorker.current.withValue(worker) { work(worker) }
      }
    } catch {
      monitor.withLock { worker.isStarted = false }
      throw KernelError(.io, "a subscription cannot be started: \(error)")
    }
  }

  private func work(_ worker: StreamWorker) {
    var flushedSteps = 0
    while let (subscription, step) = nextStep(of: worker) {
      perform(step, of: subscription, worker)
      if worker.owesDelivery.load(ordering: .relaxed) { deliverOwedRows(of: worker) }
      if subscription.options.batchRows > 0, case .handle(let blocks) = step { rest(behind: blocks) }
      if isSimulated { passSimulatedTime(&flushedSteps) }
    }
  }

  func perform(_ step: Subscription.Step, of subscription: Subscription, _ worker: StreamWorker) {
    if case .joined(let joined) = step { return perform(joined, worker) }
    end(step: carryOut(step, for: subscription), of: subscription, worker)
  }

  /// Handlers take no time on a simulated clock, so a flush could never give up on one that feeds itself. A second
  /// therefore passes after many steps of one flush.
  private func passSimulatedTime(_ flushedSteps: inout Int) {
    let isFlushing = monitor.withLock { schedule.flusherCount + schedule.synchronousFlusherCount > 0 }
    flushedSteps = isFlushing ? flushedSteps + 1 : 0
    guard flushedSteps == StreamHub.stepsPerSimulatedSecond else { return }
    flushedSteps = 0
    host.clock.sleep(nanoseconds: 1_000_000_000)
  }

  private static let stepsPerSimulatedSecond = 10_000

  /// Lets some rows come together where they come one by one: to hand over each of them alone holds up who appends
  /// them, too.
  private func rest(behind blocks: [MessageBlock]) {
    guard !host.isSimulated, blocks.reduce(0, { $0 + $1.rowCount }) < StreamHub.fewRows,
      monitor.withLock({ schedule.flusherCount == 0 })
    else { return }
    host.clock.sleep(nanoseconds: StreamHub.restNanoseconds)
  }

  private static let fewRows = 1 << 13
  static let restNanoseconds: Int64 = 50_000

  func end(step outcome: Subscription.Outcome, of subscription: Subscription, _ worker: StreamWorker) {
    var withholdsOffsets = false
    var ended: [InputReplay] = []
    let (hasEnded, checkpoint) = monitor.withLock {
      withholdsOffsets = !pipelines.undecided.isEmpty
      let (failedCalls, origin) = (subscription.counts.failedCalls, subscription.stepOrigin)
      // A task that waits for the last of many messages would be woken for each.
      let isQuiet =
        worker.isReplaced || worker.number >= 0 && !schedule.isShared && !isSimulated && subscription.goesOnQuietly
      noteEndOfStep(of: subscription, worker)
      // Stored rows are read first for the input of a join that is earlier in time, so that few of them wait in it.
      if replays.contains(where: { $0.lags(subscription, among: replays) }) { subscription.lastTurn = 0 }
      schedule.endStep(of: subscription, with: outcome)
      ended = endedReplays()
      if subscription.counts.failedCalls > failedCalls {
        noteFailure(subscription.failureSummary, as: subscription.number)
        if let error = subscription.counts.lastError {
          warnReaders(ofFailed: "the handler of \(subscription.topic)", error, for: origin, reading: subscription.table)
        }
      }
      (worker.busySince, worker.isAwaited) = (nil, waiterCount > 0)
      if !isQuiet { monitor.wakeAll() }
      return (subscription.sourceFailure != nil, beginCheckpoint(of: subscription.pipelineNode, for: origin))
    }
    if !ended.isEmpty { release(ended) }
    if withholdsOffsets { releaseOffsets() }
    if let checkpoint { perform(checkpoint, isShared: worker.number >= 0 || StreamHub.isInsideNode) }
    if hasEnded { announceEnd(of: subscription) }
  }

  /// A server that runs for months keeps no more failures of subscriptions that have ended.
  private static let unreadFailuresMax = 4096

  /// - Precondition: called under the monitor.
  func noteFailure(_ failure: ScriptError?, as number: Int) {
    guard unreadFailures.count < StreamHub.unreadFailuresMax || unreadFailures[number] != nil else { return }
    unreadFailures[number] = failure
  }

  /// Waits until a subscription of the worker has something to do.
  /// - Returns: nil when the worker has no subscription any more, which ends its thread.
  private func nextStep(of worker: StreamWorker) -> (Subscription, Subscription.Step)? {
    monitor.withLock {
      while true {
        guard worker.subscriptionCount + pooledCount > 0 else {
          worker.isStarted = false
          return nil
        }
        if worker.isReplaced {
          monitor.wait()
          continue
        }
        if worker.mayRest { rest(worker) }
        let start = now
        if let next = schedule.takeStep(for: worker, at: start) {
          worker.idleSince = nil
          return next
        }
        let next = schedule.nextTime(of: worker)
        // A wake-up for another task is no reason to look again.
        let attention = worker.idleSince == nil ? worker.attention : 0
        worker.idleSince = worker.idleSince ?? start
        monitor.waitAttentively(until: next.map { Deadline(after: max(0, $0 - start)) } ?? .never, attention: attention)
      }
    }
  }

  // MARK: The synchronous mode

  /// Calls the handlers of all rows that are due, on this thread. Inside of a handler nothing happens: its rows are
  /// delivered when it has returned.
  /// - Parameters:
  ///   - isFlushing: also for rows that wait for others.
  ///   - givesUp: ends the delivery early. Called under the monitor, before each step.
  ///   - isStandIn: whether the thread is a worker's.
  func deliverHere(isFlushing: Bool = false, isStandIn: Bool = false, givesUp: (() -> Bool)? = nil) {
    if let current = StreamWorker.current.value { return current.owesDelivery.store(true, ordering: .relaxed) }
    if isFlushing { monitor.withLock { schedule.synchronousFlusherCount += 1 } }
    defer { if isFlushing { endSynchronousFlush() } }
    let worker = StreamWorker(appending: SessionContext.ofTask.value)
    worker.isStandIn = isStandIn
    StreamWorker.current.withValue(worker) {
      var flushedSteps = 0
      while let (subscription, step) = nextStepHere(worker, givesUp) {
        let outcome = follow(worker.appender?.cancellation, subscription) { carryOut(step, for: subscription) }
        end(step: outcome, of: subscription, worker)
        if host.isSimulated { passSimulatedTime(&flushedSteps) }
      }
    }
  }

  /// A worker calls a handler whose rows come by the clock or from another site. It is the appender of that handler's
  /// rows, which no other thread would deliver.
  private func deliverOwedRows(of worker: StreamWorker) {
    worker.owesDelivery.store(false, ordering: .relaxed)
    StreamWorker.current.value = nil
    defer { StreamWorker.current.value = worker }
    deliverHere(isStandIn: true)
  }

  private func endSynchronousFlush() {
    monitor.withLock {
      schedule.synchronousFlusherCount -= 1
      monitor.wakeAll()
    }
  }

  /// Who stops the script stops the handler that runs on its thread.
  private func follow<Value>(_ script: Cancellation?, _ subscription: Subscription, _ body: () -> Value) -> Value {
    guard let script else { return body() }
    let handler = subscription.runner.cancellation
    defer { if monitor.withLock({ subscription.isActive }) { handler.reset() } }
    return script.whileFollowed(by: handler, body)
  }

  private func nextStepHere(_ worker: StreamWorker, _ givesUp: (() -> Bool)?) -> (Subscription, Subscription.Step)? {
    monitor.withLock {
      while true {
        guard worker.appender?.cancellation.isRequested != true, givesUp?() != true else { return nil }
        if let next = schedule.takeStep(forAppender: worker, at: now) { return next }
        guard schedule.hasBusyBacklog || schedule.hasBusyStandIn && !worker.isStandIn else { return nil }
        // A busy handler may be waiting for room in this lane.
        if lanes.contains(where: \.isThisTask) {
          schedule.leaveBacklogToServers()
          return nil
        }
        monitor.wait()
      }
    }
  }

  // MARK: Steps

  /// Rows that the handler appends have the origin of the rows that it gets.
  func carryOut(_ step: Subscription.Step, for subscription: Subscription) -> Subscription.Outcome {
    subscription.pipelineNode.owner?.rounds.hasEntries.store(false, ordering: .relaxed)
    // Only the task of the running step changes the server.
    let isOnOwnThread: Bool = subscription.server.map { $0.number >= 0 && !$0.isReplaced } ?? false
    return PipelineNode.current.withValue(subscription.pipelineNode) {
      subscription.stepOrigin.acting {
        let outcome = subscription.shortageWait.covering(isPatient: isOnOwnThread) {
          WriteRound.acting(in: nil) { subscription.misfits.collecting { run(step, for: subscription) } }
        }
        guard let (count, refusal) = subscription.misfits.take() else { return outcome }
        return countingMisfits(count, ScriptError(refusal, at: .none), in: outcome, of: subscription)
      }
    }
  }

  /// The outcome of a step whose writes have left out some rows.
  @inline(never)
  func countingMisfits(
    _ count: Int, _ error: ScriptError, in outcome: Subscription.Outcome, of subscription: Subscription
  ) -> Subscription.Outcome {
    subscription.pipelineNode.noteFailedRows(error)
    guard case .handled(var rows) = outcome else { return outcome }
    rows.failedCount = count
    report(error, of: subscription)
    return .failed(rows, error, at: host.clock.localNanoseconds())
  }

  private func run(_ step: Subscription.Step, for subscription: Subscription) -> Subscription.Outcome {
    if case .load(let history) = step { return load(history, for: subscription) }
    var rows = Subscription.HandledRows()
    let (node, progress) = (subscription.pipelineNode, subscription.progress)
    do {
      switch step {
      case .load: break
      case .filter(let block):
        rows = Subscription.HandledRows(block)
        var wanted = try subscription.runner.filtered(block)
        wanted.arrival = block.arrival
        // Rows that nobody wants count as handled when no others wait before them.
        if wanted.rowCount == 0, monitor.withLock({ subscription.hasNoFilteredRows }) {
          try progress.handle(upTo: block.lastOffset, as: node) {}
        }
        return .filtered(wanted)
      case .handle(let blocks):
        let block = try MessageBlock.joined(blocks)
        rows = Subscription.HandledRows(block)
        try progress.handle(upTo: block.lastOffset, as: node) {
          try subscription.runRound(block.offsets) { try subscription.runner.handle(WaitingRows(block)) }
        }
      case .message(let message):
        rows = Subscription.HandledRows(message)
        try progress.handle(upTo: message.lastOffset, as: node) {
          try subscription.runRound(message.offsets) { try subscription.runner.handle(message) }
        }
      case .joined(let joined):
        rows = joined.parts[0].handledRows
        try progress.handle(upTo: joined.parts[0].offsets.upperBound - 1, as: node) {
          try subscription.runRound(joined.parts[0].offsets, in: joined) { try subscription.runner.handle(joined) }
        }
      case .tick(let offset):
        try subscription.runner.handle(WaitingRows(try MessageBlock(without: subscription.table, offset: offset)))
      }
      guard node.isMember.load(ordering: .relaxed) || node.owner != nil, let refusal = node.outputs.takeFailure(),
        node.owner?.isFenced != true
      else { return .handled(rows) }
      // The scheduler of retries reports rows that wait.
      if monitor.withLock({ waitingNodes.isEmpty }) || refusal.kind != .io { report(refusal, of: subscription) }
      return .failed(rows, refusal, at: host.clock.localNanoseconds())
    } catch { return failure(of: rows, by: error, of: subscription) }
  }

  /// The outcome of a call that has thrown an error.
  @inline(never)
  func failure(
    of rows: Subscription.HandledRows, by error: any Error, of subscription: Subscription
  ) -> Subscription.Outcome {
    let (error, node) = (ScriptError(error, at: .none), subscription.pipelineNode)
    if node.owner?.isFenced == true || subscription.journal?.isFenced == true { return .handled(rows) }
    // Such a batch has reached only a part of the pipeline, and would pass in a replay.
    if case .stop(let reason) = FailureClass(of: error), node.owner == nil,
      reason == .storage || subscription.hasDurableSource
    {
      noteIncompleteBatch(error, at: node)
    }
    holdProgress(after: error, at: node, subscription.progress)
    node.noteFailedRows(error)
    report(error, of: subscription)
    return .failed(rows, error, at: host.clock.localNanoseconds())
  }

  private func load(_ history: RowHistory, for subscription: Subscription) -> Subscription.Outcome {
    do { return .loaded(try history.nextRows()) } catch {
      let error = ScriptError(error, at: .none)
      holdProgress(after: error, at: subscription.pipelineNode, subscription.progress)
      report(error, of: subscription)
      return .lost(error, at: host.clock.localNanoseconds())
    }
  }

  /// The first error of a subscription is shown at once.
  private func report(_ error: ScriptError, of subscription: Subscription) {
    let isFirst = monitor.withLock {
      !subscription.isStopped && subscription.counts.failedCalls == 0
        && !exchange(&subscription.hasReportedFailure, with: true)
    }
    if isFirst { subscription.runner.report(error) }
  }
}
