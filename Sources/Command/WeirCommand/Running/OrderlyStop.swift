import WeirHost
import WeirRuntime
import WeirStreams

/// Watches the end of a process after a signal. It lets queues drain while they make progress, and then stops the rest.
///
///     let stop = OrderlyStop(of: engine, report: streams.report)
///     let failures = stop.watching(from: { true }, status: .success) { engine.finish(isWanted: true) }
///     return stop.exitCode(.success)
final class OrderlyStop: @unchecked Sendable {
  // Unchecked: the monitor guards `hasEnded`.
  private let site: Site
  private let interrupt: @Sendable () -> Void
  private let report: @Sendable (String) -> Void
  private let monitor: Monitor = Monitor()
  private var hasEnded: Bool = false

  /// The time in which subscriptions also get the rows that the next process would replay.
  private static let replayMilliseconds: Int = 1500
  /// The time for running calls and checkpoints, after the last row that is owed.
  private static let quietMilliseconds: Int = 1000
  /// After the interruption, the process ends within this time, whatever still runs.
  private static let endingMilliseconds: Int = 2000
  private static let stepMilliseconds: Int = 50

  init(of engine: SessionEngine, report: @escaping @Sendable (String) -> Void) {
    site = engine.site
    interrupt = { engine.interrupt() }
    self.report = report
  }

  /// The status 3 if acknowledged rows are lost, or would be if the process ended now.
  func exitCode(_ usual: ExitCode) -> ExitCode { StreamHub.hasUnwrittenRows(at: site) ? .inputOutput : usual }

  /// Runs `body`, which ends the engine.
  /// - Parameters:
  ///   - hasBegun: whether the signal has come, which may be during `body`.
  ///   - status: the exit status if `body` does not return in time.
  func watching<Value>(from hasBegun: @escaping @Sendable () -> Bool, status: ExitCode, _ body: () -> Value) -> Value {
    if hasBegun() { site.services.willStop() }
    var thread: (any RunningThread)?
    do {
      thread = try Host.system.threads.start(name: "weir ending", stackBytes: 1 << 20) { [self] in
        while !hasBegun() { guard pause(Self.stepMilliseconds) else { return } }
        watch(status)
      }
    } catch { report("weir: \(error)") }
    let value: Value = body()
    monitor.withLock {
      hasEnded = true
      monitor.wakeAll()
    }
    thread?.join()
    return value
  }

  /// - Returns: false if the engine has ended.
  private func pause(_ milliseconds: Int) -> Bool {
    let end: Deadline = Deadline(milliseconds: milliseconds)
    return monitor.withLock {
      while !hasEnded, !end.isOver { monitor.wait(until: end) }
      return !hasEnded
    }
  }

  private func watch(_ status: ExitCode) {
    site.services.willStop()
    site.jobs.cancelAll()
    guard pause(Self.replayMilliseconds), awaitOwedRows() else { return }
    interrupt()
    guard pause(Self.endingMilliseconds) else { return }
    report("weir: some work did not stop in time")
    let isOwing: Bool = !site.services.limitToOwedRows().isEmpty
    SystemProcess.endAtOnce((isOwing ? .inputOutput : exitCode(status)).rawValue)
  }

  /// Waits until no queue has rows, or none has got shorter in `closeWaitSeconds`.
  /// - Returns: false if the engine has ended.
  private func awaitOwedRows() -> Bool {
    let patience: Int = site.settings.configuration.closeWaitMilliseconds
    var (earlier, comparison): ([ObjectIdentifier: Int], Deadline) = ([:], .never)
    var quietEnd: Deadline = Deadline(milliseconds: Self.quietMilliseconds)
    while !quietEnd.isOver {
      let owed: [ObjectIdentifier: Int] = site.services.limitToOwedRows()
      if !owed.isEmpty { quietEnd = Deadline(milliseconds: Self.quietMilliseconds) }
      if earlier.isEmpty || comparison.isOver {
        // Progress is a shorter queue, not a handled row: a handler that feeds itself would never end.
        guard earlier.isEmpty || earlier.contains(where: { owed[$0.key, default: 0] < $0.value }) else { break }
        earlier = owed
        comparison = Deadline(milliseconds: patience)
      }
      InterruptSignal.extendGrace()
      guard pause(Self.stepMilliseconds) else { return false }
    }
    return true
  }
}
