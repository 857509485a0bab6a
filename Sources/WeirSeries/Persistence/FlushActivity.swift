import Synchronization
import WeirHost

/// The bytes of the heads of all tables of a site together.
final class HeadMeter: Sendable {
  private let total = Atomic(0)

  var bytes: Int { total.load(ordering: .relaxed) }

  func add(_ bytes: Int) { total.add(bytes, ordering: .relaxed) }
}

/// The state of a site's flushes that is read and awaited without its lock. One flush runs at a time.
final class FlushActivity: Sendable {
  let heads = HeadMeter()
  /// About the bytes that the running flush writes, before compression.
  let backlogBytes = Atomic(0)
  /// The automatic flushes that have failed.
  let failureCount = Atomic(0)

  private let threads: any Threads
  private let monitor = Monitor()
  private let running = Atomic(false)

  init(_ host: Host) { threads = host.threads }

  var isRunning: Bool { running.load(ordering: .acquiring) }

  /// - Precondition: the task holds the lock of the site, and no flush is running.
  func begin() {
    let wasRunning = running.exchange(true, ordering: .acquiringAndReleasing)
    precondition(!wasRunning, "one flush runs at a time")
  }

  func end() {
    monitor.withLock {
      backlogBytes.store(0, ordering: .relaxed)
      running.store(false, ordering: .releasing)
      monitor.wakeAll()
    }
  }

  /// Returns when no flush is running.
  /// - Precondition: the task does not hold the lock of the site.
  func wait() {
    guard isRunning else { return }
    threads.asTask { monitor.withLock { while isRunning { monitor.wait(milliseconds: 1000) } } }
  }
}
