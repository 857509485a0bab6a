import CLibrary
import Synchronization

extension Host {
  /// Calls `action` after `nanoseconds`, unless the timer is cancelled before. All timers of the process share one
  /// thread, which ends when it has been idle for a second.
  ///
  ///     let timer = try host.startTimer(after: 1_000_000_000) { cancellation.request() }
  ///     defer { timer.cancel() }
  ///
  /// - Parameter action: runs under the lock of all timers, so it must not wait, nor start or cancel a timer.
  /// - Throws: when the thread cannot be started.
  package func startTimer(
    after nanoseconds: Int64, _ action: @escaping @Sendable () -> Void
  ) throws(HostError) -> PendingTimer {
    // A simulation has its own clock, and an idle task there would delay the report of a deadlock.
    let queue: DeadlineQueue = threads is SystemThreads ? .ofProcess : DeadlineQueue(idleMilliseconds: nil)
    let timer: PendingTimer = PendingTimer(Deadline(after: nanoseconds), in: queue, action)
    try queue.add(timer, on: threads)
    return timer
  }
}

/// A timer of `Host.startTimer`. Releasing it does not cancel it.
package final class PendingTimer: MinHeapElement, @unchecked Sendable {
  // Unchecked: the lock of the queue guards the variables.
  fileprivate let deadline: Deadline
  fileprivate let action: @Sendable () -> Void
  private let queue: DeadlineQueue
  /// The index in the heap of the queue; nil after the timer has fired or was cancelled.
  fileprivate var index: Int?
  fileprivate var hasFired: Bool = false

  fileprivate init(_ deadline: Deadline, in queue: DeadlineQueue, _ action: @escaping @Sendable () -> Void) {
    self.deadline = deadline
    self.queue = queue
    self.action = action
  }

  /// Cancels the timer. Its action does not run after this call has returned.
  /// - Returns: whether the action has run.
  @discardableResult
  package func cancel() -> Bool { queue.remove(self) }

  package func precedes(_ other: PendingTimer) -> Bool { deadline < other.deadline }
  package func didMove(to index: Int) { self.index = index }
}

/// A heap of timers, and the task that fires them.
private final class DeadlineQueue: Sendable {
  private struct State {
    var timers: MinHeap<PendingTimer> = MinHeap()
    /// Nil while no task runs.
    var task: (any SteppedTask)?
    /// The time of the task's next step. Only an earlier timer has to wake it.
    var nextStep: Deadline = .never
    var wasUsedSinceStep: Bool = false
  }

  private let state: Mutex<State> = Mutex(State())
  /// The time for which the task outlives its last timer; nil to end it at once.
  private let idleMilliseconds: Int?

  init(idleMilliseconds: Int?) { self.idleMilliseconds = idleMilliseconds }

  private static let shared: Atomic<Unmanaged<DeadlineQueue>?> = Atomic(nil)
  /// A forked child has neither the thread of its parent's queue nor a usable lock, so it makes a new queue.
  private static let forkHandler: Int32 = pthread_atfork(nil, nil) {
    DeadlineQueue.shared.store(nil, ordering: .relaxed)
  }

  static var ofProcess: DeadlineQueue {
    if let known = shared.load(ordering: .acquiring) { return known.takeUnretainedValue() }
    _ = forkHandler
    let made: Unmanaged<DeadlineQueue> = .passRetained(DeadlineQueue(idleMilliseconds: 1000))
    if !shared.compareExchange(expected: nil, desired: made, ordering: .acquiringAndReleasing).exchanged {
      made.release()
    }
    return DeadlineQueue.ofProcess
  }

  func add(_ timer: PendingTimer, on threads: any Threads) throws(HostError) {
    let sleeper = try state.withLock { (state: inout State) throws(HostError) -> (any SteppedTask)? in
      let running = state.task
      if running == nil { state.task = try threads.startSteps(name: "weir timer", stackBytes: 256 << 10, step) }
      state.timers.insert(timer)
      state.wasUsedSinceStep = true
      guard timer.deadline < state.nextStep else { return nil }
      state.nextStep = timer.deadline
      return running
    }
    sleeper?.wake()
  }

  /// - Returns: whether the timer has fired.
  func remove(_ timer: PendingTimer) -> Bool {
    let (hasFired, sleeper) = state.withLock { state in
      if let index = timer.index.take() { state.timers.remove(at: index) }
      return (timer.hasFired, idleMilliseconds == nil ? state.task : nil)
    }
    sleeper?.wake()
    return hasFired
  }

  /// Fires the timers that are due.
  /// - Returns: the time of the next step; nil ends the task.
  @Sendable private func step() -> Deadline? {
    state.withLock { state in
      while let timer = state.timers.first, timer.deadline.isOver {
        state.timers.remove(at: 0)
        timer.index = nil
        timer.hasFired = true
        timer.action()
      }
      let first = state.timers.first?.deadline
      let idleEnd = idleMilliseconds.map(Deadline.init(milliseconds:))
      let next = first.map { min($0, idleEnd ?? .never) } ?? (state.wasUsedSinceStep ? idleEnd : nil)
      state.wasUsedSinceStep = false
      state.nextStep = next ?? .never
      if next == nil { state.task = nil }
      return next
    }
  }
}
