import WeirHost

/// A thread that lets the journal reach the disk some time after a statement, so that statements need not wait.
package final class JournalSyncing: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let host: Host
  private let monitor = Monitor()
  /// When the journal has to be on the disk, by the monotonic clock; nil when it is.
  private var deadline: Int64?
  private var isRunning = false
  private var isStopped = false

  package init(_ host: Host) { self.host = host }

  private static let stackBytes = 1 << 20

  /// Lets `sync` be called after `delay` nanoseconds at most.
  package func sync(within delay: Int64, _ sync: @escaping @Sendable () -> Void) throws {
    let isNeeded = monitor.withLock {
      deadline = min(deadline ?? .max, host.clock.monotonicNanoseconds() + delay)
      isStopped = false
      monitor.wakeAll()
      defer { isRunning = true }
      return !isRunning
    }
    guard isNeeded else { return }
    do {
      _ = try host.threads.start(name: "weir journal", stackBytes: JournalSyncing.stackBytes) { [self] in work(sync) }
    } catch {
      monitor.withLock { isRunning = false }
      throw KernelError(.io, "no thread can be started that syncs the journal: \(error)")
    }
  }

  private func work(_ sync: @Sendable () -> Void) {
    while waitForWork() { sync() }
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
