/// Calls a function on a thread of its own at a deadline: to sync a journal, or to cancel late queries.
///
///     let alarm = AlarmThread(host, name: "weir journal")
///     try alarm.ring(within: 1_000_000_000) { journal.sync() }
package final class AlarmThread: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let host: Host
  private let threadName: String
  private let stackBytes: Int
  private let monitor = Monitor()
  /// The time of the next call, by the monotonic clock; nil when none is due.
  private var deadline: Int64?
  private var isRunning = false
  private var isStopped = false

  package init(_ host: Host, name threadName: String, stackBytes: Int = 1 << 20) {
    self.host = host
    self.threadName = threadName
    self.stackBytes = stackBytes
  }

  /// Calls `action` after `delay` nanoseconds at most. An earlier deadline stays, and one call serves both.
  /// - Precondition: all calls pass the same action, because a running thread keeps the first.
  package func ring(within delay: Int64, _ action: @escaping @Sendable () -> Void) throws {
    let isNeeded = monitor.withLock {
      deadline = min(deadline ?? .max, host.clock.monotonicNanoseconds() + delay)
      isStopped = false
      monitor.wakeAll()
      defer { isRunning = true }
      return !isRunning
    }
    guard isNeeded else { return }
    do {
      _ = try host.threads.start(name: threadName, stackBytes: stackBytes) { [self] in work(action) }
    } catch {
      monitor.withLock { isRunning = false }
      throw KernelError(.io, "the thread '\(threadName)' cannot be started: \(error)")
    }
  }

  private func work(_ action: @Sendable () -> Void) {
    while waitForWork() { action() }
  }

  /// - Returns: false when there is nothing to do any more.
  private func waitForWork() -> Bool {
    monitor.withLock {
      while let time = deadline, !isStopped {
        let rest = time - host.clock.monotonicNanoseconds()
        guard rest > 0 else {
          deadline = nil
          return true
        }
        monitor.wait(milliseconds: Int(rest / 1_000_000) + 1)
      }
      isRunning = false
      return false
    }
  }

  package func stop() {
    monitor.withLock {
      isStopped = true
      monitor.wakeAll()
    }
  }
}
