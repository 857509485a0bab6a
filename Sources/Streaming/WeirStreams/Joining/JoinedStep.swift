import WeirHost
import WeirRuntime
import WeirTables

/// The small messages that a worker handles in one step: those of one subscription, or of the two that feed a join.
///
/// No row overtakes one of another subscription, unless their order changes no result.
final class JoinedStep {
  struct Part {
    let subscription: Subscription
    /// Runs and single messages, with consecutive offsets.
    let rows: [WaitingRows]
    let input: Int

    var offsets: Range<Int> { rows[0].offsets.lowerBound..<rows[rows.count - 1].offsets.upperBound }
    var handledRows: Subscription.HandledRows {
      Subscription.HandledRows(count: offsets.count, lastOffset: offsets.upperBound - 1)
    }

    /// All its rows as one message.
    func wholeRows() throws -> WaitingRows {
      var whole: BlockQueue<WaitingRows> = BlockQueue()
      for var run in rows {
        run.isMerged = true
        whole.append(run, joins: true)
      }
      guard whole.waiting.count > 1 else { return whole.takeFirst() }
      return WaitingRows(try MessageBlock.joined(whole.waiting.map { $0.block(of: subscription.table) }))
    }
  }

  private(set) var parts: [Part] = []
  let failures: JoinedFailures
  /// Set by a handler that has changed nothing, and has to get each message by itself.
  var isLeftToSingleCalls: Bool = false

  /// Begins a step. Called under the monitor of the hub.
  /// - Parameter due: the subscriptions that wait for the worker.
  /// - Returns: nil, with nothing done, unless several messages can go together.
  @inline(never)
  init?(beginningWith first: Subscription, among due: [Subscription], _ worker: StreamWorker, at now: Int64) {
    let join: StreamEngine? = first.joining.route?.engine.flatMap { $0.engineKind.isJoin ? $0 : nil }
    guard first.joinableCount() > (join != nil && due.count > 1 ? 0 : 1), first.mayJoinRows else { return nil }
    var partner: Subscription?
    var end: Int = .max
    for other in due where other !== first {
      if let join, partner == nil, let route = other.joining.route, route.engine === join,
        route.input != first.joining.route?.input, other.joinableCount() > 0, other.mayJoinRows,
        other.progress.store == nil || other.pipelineNode.owner?.rounds.journal != nil
      {
        partner = other
      } else if other.firstArrival < end, !first.isIndependent(of: other) {
        end = other.firstArrival
        if join == nil, first.joinableMessages(before: end).count < 2 { return nil }
      }
    }
    end = first.joinableMessages(before: partner?.joinableMessages(before: end).end ?? end).end
    let counts: (own: Int, other: Int) = (
      first.joinableMessages(before: end).count, partner?.joinableMessages(before: end).count ?? 0
    )
    guard counts.own > 0, counts.own + counts.other > 1 else { return nil }
    failures = JoinedFailures(collecting: first.misfits)
    for case let (subscription?, count) in [(first, counts.own), (partner, counts.other)] where count > 0 {
      let rows: [WaitingRows] = subscription.takeJoinedMessages(count, for: worker, at: now)
      parts.append(Part(subscription: subscription, rows: rows, input: subscription.joining.route?.input ?? 0))
      first.shareOrigin(of: subscription)
    }
    worker.mayRest = first.stepRowCount < first.joining.rowsMax
  }

  /// Its messages in the order of their arrival. The cause of each is its index here.
  private(set) lazy var order: [JoinedMessages.Message] = makeOrder()

  @inline(never)
  private func makeOrder() -> [JoinedMessages.Message] {
    var sides: [[(arrival: Int, rows: Range<Int>)]] = [[], []]
    for part in parts {
      var own: [(arrival: Int, rows: Range<Int>)] = []
      own.reserveCapacity(part.rows.reduce(0) { $0 + $1.messageCount })
      var first: Int = 0
      for run in part.rows {
        let size: Int = run.stride > 0 ? 1 : run.rowCount
        for index in 0..<run.messageCount {
          own.append((run.arrival + index * run.stride, first..<first + size))
          first += size
        }
      }
      sides[part.input] = own
    }
    let (left, right) = (sides[0], sides[1])
    var next: (left: Int, right: Int) = (0, 0)
    return (0..<left.count + right.count).map { cause in
      let isLeft: Bool =
        next.right == right.count || next.left < left.count && left[next.left].arrival < right[next.right].arrival
      let rows: Range<Int> = isLeft ? left[next.left].rows : right[next.right].rows
      if isLeft { next.left += 1 } else { next.right += 1 }
      return JoinedMessages.Message(input: isLeft ? 0 : 1, rows: rows, cause: cause)
    }
  }

  /// The order as the bytes of a `JournalEntry`.
  var turns: [UInt8] {
    var bytes: [UInt8] = []
    for message in order {
      bytes.append(message.input == parts[0].input ? 0 : 1)
      for _ in message.rows.dropFirst() { bytes.append(2) }
    }
    return bytes
  }

  func messages() throws -> JoinedMessages {
    var inputs: [[Vector]] = [[], []]
    for part in parts { inputs[part.input] = try part.wholeRows().block(of: part.subscription.table).columns }
    return JoinedMessages(order, of: inputs, failures)
  }
}

extension StreamHub {
  /// Does a joined step, and ends it with the outcomes that single calls would have had.
  @inline(never) @_optimize(size)
  func perform(_ step: JoinedStep, _ worker: StreamWorker) {
    let isAdmitted: Bool = step.parts.allSatisfy { $0.subscription.runner.admitsJoinedRows() }
    let whole: Subscription.Outcome? = isAdmitted ? carryOut(.joined(step), for: step.parts[0].subscription) : nil
    var outcomes: [[Subscription.Outcome]] = [[], []]
    if case .failed(let rows, let error, let time)? = whole {
      for part in step.parts {
        var own: Subscription.HandledRows = part.handledRows
        own.failedCount = rows.failedCount
        outcomes[part.input] = [.failed(own, error, at: time)]
      }
    } else if !isAdmitted || step.isLeftToSingleCalls || !step.failures.isEmpty {
      let calls: Bool = !isAdmitted || step.isLeftToSingleCalls
      var runs: [[WaitingRows]] = [[], []]
      for part in step.parts {
        for run in part.rows {
          for row in 0..<run.messageCount { runs[part.input].append(run.stride > 0 ? run.part(row..<row + 1) : run) }
        }
      }
      for message in step.order {
        let subscription: Subscription = step.parts[step.parts[0].input == message.input ? 0 : 1].subscription
        let row: WaitingRows = runs[message.input][outcomes[message.input].count]
        outcomes[message.input].append(
          calls
            ? carryOut(.message(row), for: subscription)
            : outcome(of: row, step.failures[message.cause], of: subscription))
      }
    } else {
      for part in step.parts { outcomes[part.input] = [.handled(part.handledRows)] }
    }
    for part in step.parts.dropFirst() { part.subscription.progress.skip(to: part.offsets.upperBound - 1) }
    for part in step.parts { end(step: .several(outcomes[part.input]), of: part.subscription, worker) }
  }

  private func outcome(
    of row: WaitingRows, _ failure: JoinedFailures.Failure?, of subscription: Subscription
  )
    -> Subscription.Outcome
  {
    let rows: Subscription.HandledRows = Subscription.HandledRows(row)
    guard let failure else { return .handled(rows) }
    guard let count = failure.misfitCount else { return self.failure(of: rows, by: failure.error, of: subscription) }
    return countingMisfits(count, ScriptError(failure.error, at: .none), in: .handled(rows), of: subscription)
  }

  /// Learns from a step how long a row takes, and what the handler does. Called under the monitor.
  func noteEndOfStep(of subscription: Subscription, _ worker: StreamWorker) {
    let (joining, route): (RowJoining, HandlerRoute?) = (subscription.joining, subscription.runner.route)
    if joining.route !== route {
      joining.route = route
      dataflow.version += 1
    }
    if route != nil { joining.noteStep(rowCount: subscription.stepRowCount, endingAt: now) }
  }

  /// Lets messages gather after a joined step, once all rows from before its last rest are handled. Called under
  /// the monitor.
  func rest(_ worker: StreamWorker) {
    guard schedule.due(for: worker).first?.firstArrival ?? .max > worker.restedArrival else { return }
    worker.mayRest = false
    guard !isSimulated, waiterCount == 0 else { return }
    worker.isResting = true
    monitor.wait(nanoseconds: Int(StreamHub.restNanoseconds))
    worker.isResting = false
    worker.restedArrival = nextArrival()
  }
}
