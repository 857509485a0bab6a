import Synchronization
import WeirHost
import WeirRuntime

/// A thread that calls the handlers of some subscriptions, one after the other.
final class StreamWorker: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor of the hub.

  /// Who calls a handler now, also where the handler calls functions on several threads, or has submitted a job.
  static let current = TaskLocal<StreamWorker>(isInherited: true)

  /// Below 0 for a thread that appends rows, and calls the handlers itself; also for a `StreamReader`.
  let number: Int
  /// The session whose rows these are, for a thread that appends them.
  let appender: SessionContext?
  /// Whether a worker acts as an appender. It may take the rows of a script, which then waits for it.
  var isStandIn = false
  var isStarted = false
  /// The number of subscriptions that it was chosen for.
  var subscriptionCount = 0
  /// Since when a handler or a filter runs; nil while none does.
  var busySince: Int64?
  /// The worker whose queue has no room for rows that a handler here has appended.
  var awaited: StreamWorker?
  /// Whether it has to deliver rows of the synchronous mode after its step, such as those that its handler appends.
  let owesDelivery = Atomic<Bool>(false)

  /// For how many nanoseconds the worker looks for rows before its thread sleeps.
  private(set) var attention = StreamWorker.usualAttention

  private static let usualAttention: Int64 = 50_000
  /// Rows that come in shorter intervals than this would wait mostly for the thread to wake.
  private static let shortWait: Int64 = 250_000

  func noteWait(nanoseconds: Int64) {
    attention = nanoseconds < StreamWorker.shortWait ? StreamWorker.shortWait : StreamWorker.usualAttention
  }

  init(number: Int) { (self.number, appender) = (number, nil) }
  init(appending session: SessionContext?) { (number, appender) = (-1, session) }

  /// Whether following the workers that wait for each other leads from this one to `other`.
  func waits(for other: StreamWorker) -> Bool {
    var next: StreamWorker? = self
    while let worker = next {
      if worker === other { return true }
      next = worker.awaited
    }
    return false
  }
}
