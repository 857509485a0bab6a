import WeirHost
import WeirRuntime
import WeirTables

// The steps that wait for memory or descriptors, and those for which no wait is enough.
extension StreamHub {
  /// - Parameter subject: the part that waits, such as `the handler of ticks`.
  func makeShortageWait(for subject: String, _ cancellation: Cancellation?) -> ShortageWait {
    // A flush looks at each attempt whether the wait is overdue.
    let wake: @Sendable () -> Void = { [monitor] in monitor.withLock { monitor.wakeAll() } }
    return retries.makeShortageWait(for: subject, cancellation, attempt: wake)
  }

  /// Runs work of a pipeline that may be outside of its steps, and then has no patience: a script or a stop may be
  /// waiting for it.
  func outlastingShortBreaks(_ work: () throws -> Void) rethrows {
    guard ShortageWait.ofTask == nil else { return try work() }
    try makeShortageWait(for: "a pipeline", nil).covering(isPatient: false, work)
  }

  /// The error for a script that has waited too long for a step. The script may itself hold what is missing.
  /// - Precondition: called under the monitor.
  var overdueShortage: KernelError? {
    guard retries.shortage != nil else { return nil }
    let waits: [(subject: String, wait: ShortageWait)] =
      subscriptions.map { ("the handler of \($0.topic)", $0.shortageWait) }
      + lanes.map { ($0.role.receiver, $0.shortageWait) }
    guard let overdue = waits.first(where: \.wait.isOverdue), let shortage = overdue.wait.shortage else { return nil }
    return KernelError(
      shortage == .memory ? .memory : .io, "\(overdue.subject) waits with its rows: \(shortage.rawValue)",
      cause: .shortage(shortage))
  }

  /// Keeps all offsets and checkpoints before rows that have failed for memory or descriptors without a dead letter.
  /// They are not at fault, so a restart with more of that resource computes them again.
  func holdProgress(after error: ScriptError, at node: PipelineNode, _ progress: SubscriptionProgress?) {
    guard error.kind == .memory || error.isShortage, node.owner?.rounds.hasEntries.load(ordering: .relaxed) != true
    else { return }
    progress?.holdUntilRestart()
    noteIncompleteBatch(error, at: node)
  }
}

extension RetryScheduler {
  /// A wait that is in the log and among the waiting parts while it lasts.
  /// - Parameters:
  ///   - didChange: as for `ShortageWait`.
  ///   - attempt: called at growing intervals during the wait, which itself asks for the resource more often.
  package func makeShortageWait(
    for subject: String, _ cancellation: Cancellation?, didChange: @escaping @Sendable (Shortage?) -> Void = { _ in },
    attempt: @escaping @Sendable () -> Void = {}
  ) -> ShortageWait {
    ShortageWait(isStopped: { cancellation?.isRequested == true }) { shortage in
      let part: Part = Part(.step, subject, of: ShortageWait.ofTask)
      if let shortage {
        self.noteFailure(of: part, "\(subject) waits: \(shortage.rawValue)", shortage: shortage, attempt: attempt)
      } else if ShortageWait.ofTask?.hasGivenUp == true {
        self.cancel(part)
      } else {
        self.noteSuccess(of: part)
      }
      didChange(shortage)
    }
  }
}

extension ShortageWait {
  /// Runs work that waits for another thread, such as the writer of a journal. A step repeats it for as long as that
  /// thread meets a shortage.
  /// - Precondition: work that fails has changed nothing.
  static func repeating(_ work: () throws -> Void) throws {
    do { try work() } catch {
      guard let shortage = Shortage.of(error), let wait = ofTask else { throw error }
      var outcome: Result<Void, any Error> = .failure(error)
      _ = try wait.wait(for: shortage) {
        outcome = Result(catching: work)
        if case .failure(let error) = outcome { return !error.isShortage }
        return true
      }
      try outcome.get()
    }
  }
}
