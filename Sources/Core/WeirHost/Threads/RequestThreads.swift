/// Runs each piece of work at once, on a thread with a session's stack. Threads are reused, and end when they are idle.
package final class RequestThreads: @unchecked Sendable {
  // `@unchecked`: `idle` and `busyCount` are accessed under `monitor`.
  package typealias Work = @Sendable () -> Void

  private let threads: any Threads
  private let monitor = Monitor()
  /// The thread that finished last is at the end. It is taken first, because its caches are warm.
  private var idle: [Mailbox] = []
  private var busyCount = 0

  private static let idleMilliseconds = 10_000
  /// The time for which a thread polls before it sleeps, if its last request has come about that quickly.
  private static let attentionNanoseconds: Int64 = 50_000

  private final class Mailbox: @unchecked Sendable {
    // `@unchecked`: `work` is accessed under `monitor`.
    let monitor = Monitor()
    var work: Work?
    /// Only its thread uses it. Polling for a slower client would take more processor time than its requests.
    var isPolled: Bool = true
  }

  package init(on threads: any Threads) { self.threads = threads }

  /// - Throws: when no thread is idle and the system refuses a new one.
  package func run(_ work: @escaping Work) throws(HostError) {
    let reused = monitor.withLock {
      busyCount += 1
      return idle.popLast()
    }
    let mailbox = reused ?? Mailbox()
    mailbox.monitor.withLock {
      mailbox.work = work
      mailbox.monitor.wakeAll()
    }
    guard reused == nil else { return }
    do {
      _ = try threads.start(name: "weir request", stackBytes: sessionStackBytes) { [self] in serve(mailbox) }
    } catch {
      monitor.withLock { busyCount -= 1 }
      throw error
    }
  }

  /// Waits until no work runs.
  /// - Returns: false when some still runs at the deadline.
  @discardableResult
  package func waitUntilIdle(until deadline: Deadline) -> Bool {
    monitor.withLock {
      while busyCount > 0, !deadline.isOver { monitor.wait(until: deadline) }
      return busyCount == 0
    }
  }

  private func serve(_ mailbox: Mailbox) {
    while runNext(from: mailbox) || !retire(mailbox) {}
  }

  /// - Returns: false when no work came in time.
  private func runNext(from mailbox: Mailbox) -> Bool {
    let deadline = Deadline(milliseconds: Self.idleMilliseconds)
    let start: Int64 = SystemClock.monotonicNanoseconds()
    var work = mailbox.monitor.withLock {
      while mailbox.work == nil, !deadline.isOver {
        mailbox.monitor.waitAttentively(until: deadline, attention: mailbox.isPolled ? Self.attentionNanoseconds : 0)
      }
      return mailbox.work.take()
    }
    // After a sleep, the time includes the wake-up.
    mailbox.isPolled = SystemClock.monotonicNanoseconds() - start < Self.attentionNanoseconds * 3 / 2
    guard work != nil else { return false }
    work?()
    // The captured objects are released before the thread counts as idle.
    work = nil
    monitor.withLock {
      idle.append(mailbox)
      busyCount -= 1
      if busyCount == 0 { monitor.wakeAll() }
    }
    return true
  }

  /// - Returns: false when `run` has just taken the mailbox, so that work is on its way.
  private func retire(_ mailbox: Mailbox) -> Bool {
    monitor.withLock {
      guard let index = idle.firstIndex(where: { $0 === mailbox }) else { return false }
      idle.remove(at: index)
      return true
    }
  }
}
