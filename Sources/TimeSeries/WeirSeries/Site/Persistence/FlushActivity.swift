import Synchronization
import WeirHost

/// The state of a site's flushes that is read and awaited without its lock. One flush runs at a time.
final class FlushActivity: Sendable {
  let heads = HeadMeter()
  /// About the bytes that the running flush writes, before compression.
  let backlogBytes = Atomic(0)
  /// The automatic flushes that have failed.
  let failureCount = Atomic(0)
  /// The statements that have waited for a flush, because the heads or the journal were full again.
  let stallCount = Atomic(0)

  private let threads: any Threads
  private let monitor = Monitor()
  private let running = Atomic(false)
  /// Whether the flush waits for the end of a claim, and not for the disk.
  private let heldUp = Atomic(false)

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

  /// Runs the flush that has begun on a thread of its own, and ends it.
  /// - Throws: when no thread can be started. The flush has not ended then.
  @inline(never)
  func runInBackground(_ work: @escaping @Sendable () -> Void) throws {
    _ = try threads.start(name: "weir flush", stackBytes: 1 << 20) { [self] in
      work()
      end()
    }
  }

  func setHeldUp(_ isHeldUp: Bool) {
    monitor.withLock {
      heldUp.store(isHeldUp, ordering: .relaxed)
      monitor.wakeAll()
    }
  }

  /// Slows a writer down. It does not wait for the long statement of another database that holds the flush up.
  /// - Precondition: the task does not hold the lock of the site.
  func waitForDisk() {
    func mustWait() -> Bool { isRunning && !heldUp.load(ordering: .relaxed) }
    guard mustWait() else { return }
    stallCount.add(1, ordering: .relaxed)
    threads.asTask { monitor.withLock { while mustWait() { monitor.wait(milliseconds: 1000) } } }
  }

  /// Returns when no flush is running.
  /// - Precondition: the task does not hold the lock of the site.
  func wait() {
    guard isRunning else { return }
    threads.asTask { monitor.withLock { while isRunning { monitor.wait(milliseconds: 1000) } } }
  }
}

extension SeriesSite {
  package struct StorageFigures: Sendable {
    /// The memory of the rows that are not in segments yet.
    package let unflushedBytes: Int
    /// The memory of the segment indexes of the process.
    package let indexBytes: Int
    /// The rows that the running flush has to write, in bytes before compression; 0 when none is running.
    package let backlogBytes: Int
    package let failedFlushCount: Int
    /// The statements that have waited for a flush.
    package let stallCount: Int
  }

  /// Takes no lock, so it never waits.
  package var storageFigures: StorageFigures {
    StorageFigures(
      unflushedBytes: flushes.heads.bytes, indexBytes: max(0, SegmentIndexCache.byteCount),
      backlogBytes: flushes.backlogBytes.load(ordering: .relaxed),
      failedFlushCount: flushes.failureCount.load(ordering: .relaxed),
      stallCount: flushes.stallCount.load(ordering: .relaxed))
  }
}
