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

  /// Since when it has had nothing to do; nil from its next step on.
  var idleSince: Int64?
  /// Whether it lets rows gather after a joined step. New rows do not wake it then, but a waiting task does.
  var isResting = false
  /// Whether its last step has joined rows, and could have taken more.
  var mayRest = false
  /// It handles the rows up to this arrival number before it rests again.
  var restedArrival = 0
  /// Whether the thread of a writer does its steps. Its own thread takes none meanwhile.
  var isReplaced = false
  /// The `waitCount` of the monitor when it was left asleep with rows.
  var seenWaitCount = 0
  /// The task in which a writer does its steps.
  let guest = GuestTask()
  /// The number of consecutive messages that have found it idle for less than a pause.
  var quickCount = 0
  /// Whether a task has waited for its last step. Such a task often appends the next rows at once.
  var isAwaited = false
  /// Whether its last rows came sooner than a thread wakes.
  private var isFedBriskly = false

  /// For how many nanoseconds it looks for rows before its thread sleeps. A slower feed would keep a core busy.
  var attention: Int64 { isAwaited ? 100_000 : isFedBriskly ? 50_000 : 0 }

  /// A writer that pauses so long has the time to compute a row. Debug builds are as much slower, and tests have to
  /// run both ways.
  private static var pauseNanoseconds: Int64 {
    #if DEBUG
      500_000
    #else
      5_000
    #endif
  }

  /// Notes a message that has found it idle.
  func noteMessage(afterNanoseconds idle: Int64) {
    quickCount = idle < StreamWorker.pauseNanoseconds ? quickCount + 1 : 0
    isFedBriskly = idle < 30_000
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
