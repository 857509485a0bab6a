import Synchronization

/// A lock with a condition variable.
///
/// Use it, or a `TaskLock`, when a task waits while it holds the lock. A `Mutex` has no condition, and a task that
/// waits for a `Mutex` blocks the whole simulation.
@usableFromInline
package final class Monitor: Sendable {
  private let lock = SystemLock()
  /// Tasks of simulations that wait for `wakeAll`, in the order in which they came.
  private let sleepers = Mutex<[SimulatedTask]>([])
  private let sleeperCount = Atomic(0)
  /// How often `wakeAll` was called.
  private let wakeCount = Atomic(0)
  /// The address of the `TaskID` that took the lock; 0 once that task has left it.
  private let holder = Atomic<UInt>(0)
  /// The number of waits that have begun. While it stays the same, no task has looked at the guarded state and then
  /// waited for a change. Guarded by the lock.
  package private(set) nonisolated(unsafe) var waitCount: Int = 0

  /// Short against the tenth of a second in which a task that waits has to notice that it is to stop.
  static let stepMilliseconds = 20

  package init() {}

  deinit { lock.deallocate() }

  @inlinable @inline(__always)
  package func withLock<Value, Failure: Error>(_ body: () throws(Failure) -> Value) throws(Failure) -> Value {
    enter()
    defer { release() }
    return try body()
  }

  /// Runs `body` with a lock that tasks of `threads` can hold while they wait. A simulation stands still without a
  /// thread from outside, so the caller takes part in it until the lock is free.
  package func withLock<Value>(amongTasksOf threads: any Threads, _ body: () throws -> Value) rethrows -> Value {
    if !lock.tryLock() { threads.asTask(waitForLock) }
    noteHolder()
    defer { release() }
    return try body()
  }

  @usableFromInline
  func enter() {
    Simulation.offerTurn()
    take()
  }

  private func take() {
    if !lock.tryLock() { waitForLock() }
    noteHolder()
  }

  private func noteHolder() {
    let context = TaskContext.current
    context.pointee.lockCount &+= 1
    holder.store(UInt(bitPattern: context), ordering: .relaxed)
  }

  @usableFromInline
  func release() {
    TaskContext.current.pointee.lockCount &-= 1
    holder.store(0, ordering: .relaxed)
    lock.unlock()
  }

  /// A task of a simulation gives its turn away only to another task. For a thread from outside it waits in real time,
  /// so that the speed of that thread does not decide the run.
  private func waitForLock() {
    guard let task = SimulatedTask.current else { return lock.lockSoon() }
    var attempts = 0
    while !lock.tryLock() {
      attempts += 1
      let other = TaskID(address: holder.load(ordering: .relaxed))
      if task.simulation.hasTask(other) || attempts > Monitor.outsideAttempts {
        task.wait(Wait(purpose: "a lock", lock: lock))
      } else {
        SystemClock.pause(nanoseconds: 50_000)
      }
    }
  }

  /// Five seconds or more: after them the holder probably waits for the simulation.
  private static let outsideAttempts = 100_000

  /// Waits for `wakeAll`; spurious returns are possible.
  /// - Precondition: the lock is held.
  package func wait() {
    waitCount &+= 1
    guard let task = SimulatedTask.current else { return lock.wait() }
    sleep(task, Wait())
  }

  /// The same, for at most `milliseconds`.
  package func wait(milliseconds: Int) {
    waitCount &+= 1
    guard let task = SimulatedTask.current else { return lock.wait(milliseconds: milliseconds) }
    sleep(task, Wait(until: Deadline(milliseconds: milliseconds).nanoseconds))
  }

  /// The same, for less than a millisecond.
  /// - Precondition: the task is not simulated.
  package func wait(nanoseconds: Int) {
    waitCount &+= 1
    lock.wait(nanoseconds: nanoseconds)
  }

  /// The same for what may come within microseconds: looks for `wakeAll` for a moment before the thread sleeps, because
  /// waking it holds up both threads for longer.
  /// - Parameters:
  ///   - deadline: of the wait; `never` to wait without an end.
  ///   - attention: how many nanoseconds it looks; 50,000 are about what it takes to wake a thread that sleeps.
  /// - Precondition: `wakeAll` is called with the lock held.
  package func waitAttentively(until deadline: Deadline, attention: Int64) {
    if attention > 0, spin(nanoseconds: attention) { return }
    if deadline == .never { wait() } else { wait(until: deadline) }
  }

  /// Leaves the lock and looks for `wakeAll`, without sleeping. Does nothing in a simulation or on one processor.
  /// - Returns: whether it came in time.
  package func spin(nanoseconds: Int64) -> Bool {
    guard SimulatedTask.current == nil, SystemLock.hasSeveralProcessors else { return false }
    waitCount &+= 1
    let seen = wakeCount.load(ordering: .relaxed)
    lock.unlock()
    let end = SystemClock.monotonicNanoseconds() + nanoseconds
    while wakeCount.load(ordering: .relaxed) == seen, SystemClock.monotonicNanoseconds() < end {}
    // The thread that calls `wakeAll` is about to leave the lock: to sleep for that would take longest of all.
    lock.lockSoon()
    return wakeCount.load(ordering: .relaxed) != seen
  }

  /// The same, until a time.
  package func wait(until deadline: Deadline) {
    waitCount &+= 1
    guard let task = SimulatedTask.current else { return lock.wait(milliseconds: deadline.millisecondsLeft) }
    sleep(task, Wait(until: deadline.nanoseconds))
  }

  /// The same for waits of a script: also ends when the task is asked to stop.
  /// - Parameter purpose: names the awaited event, for the error of a deadlock in a simulation.
  package func waitInterruptibly(
    for purpose: @autoclosure () -> String, until deadline: Deadline = .never
  ) throws(WaitFailure) {
    if StopFlag.isRaised { throw .stopped }
    waitCount &+= 1
    guard let task = SimulatedTask.current else {
      return lock.wait(milliseconds: min(Monitor.stepMilliseconds, deadline.millisecondsLeft))
    }
    sleep(task, Wait(until: deadline.nanoseconds, purpose: purpose(), isInterruptible: true))
    if let deadlock = task.takeDeadlock() { throw .deadlock(deadlock) }
    if StopFlag.isRaised { throw .stopped }
  }

  private func sleep(_ task: SimulatedTask, _ wait: Wait) {
    task.prepare(wait)
    sleepers.withLock { $0.append(task) }
    sleeperCount.add(1, ordering: .sequentiallyConsistent)
    release()
    task.pause()
    sleepers.withLock { $0.removeAll { $0 === task } }
    sleeperCount.subtract(1, ordering: .sequentiallyConsistent)
    take()
  }

  package func wakeAll() {
    wakeCount.add(1, ordering: .relaxed)
    lock.wakeAll()
    wakeSleepers()
  }

  /// Wakes one of the threads that wait. Of tasks of a simulation it wakes all, and the seed decides which of them is
  /// first.
  func wakeOne() {
    lock.wakeOne()
    wakeSleepers()
  }

  private func wakeSleepers() {
    guard sleeperCount.load(ordering: .sequentiallyConsistent) > 0 else { return }
    for task in sleepers.withLock({ $0 }) { task.wake() }
  }
}
