import Synchronization

/// A lock owned by a task. The task may hold it over several steps, and wait for other things meanwhile.
package struct TaskLock: ~Copyable {
  /// The address of the holder's `TaskContext`; 0 when the lock is free.
  private let holder = Atomic<UInt>(0)
  private let waiterCount = Atomic(0)
  /// Made by the first task that has to wait.
  private let waiters = AtomicLazyReference<Monitor>()
  private let guardsData: Bool

  /// - Parameter guardsData: false for a lock that only orders the steps of a pipeline. See `TaskID.holdsLock`.
  package init(guardsData: Bool = true) { self.guardsData = guardsData }

  /// The task that holds the lock; nil when it is free.
  package var owner: TaskID? {
    let address = holder.load(ordering: .relaxed)
    return address == 0 ? nil : TaskID(address: address)
  }

  package var isHeldByThisTask: Bool {
    let address = holder.load(ordering: .relaxed)
    return address != 0 && address == TaskID.current.address
  }

  package var isHeldByAnother: Bool {
    let address = holder.load(ordering: .relaxed)
    return address != 0 && address != TaskID.current.address
  }

  /// - Returns: false when the lock is held, by this task or another.
  package func tryTake() -> Bool {
    let context = TaskContext.current
    if context.pointee.simulated != nil { Simulation.offerTurn() }
    return tryTake(for: context)
  }

  /// Offers no turn. A waiter holds the monitor, which `release` may need while its caller holds a `Mutex`.
  private func tryTake(for context: UnsafeMutablePointer<TaskContext>) -> Bool {
    let isTaken: Bool =
      holder.compareExchange(expected: 0, desired: UInt(bitPattern: context), ordering: .sequentiallyConsistent)
      .exchanged
    if isTaken, guardsData { context.pointee.lockCount &+= 1 }
    return isTaken
  }

  /// Takes the lock; waits also when the task is asked to stop.
  /// - Precondition: this task does not hold it.
  package func take() {
    if tryTake() { return }
    whileWaiting { monitor in
      while !tryTake(for: TaskContext.current) { monitor.wait() }
    }
  }

  /// Takes the lock, and waits until `deadline` at most.
  /// - Parameter purpose: names the lock, for the error of a deadlock in a simulation.
  /// - Returns: false after the deadline.
  /// - Precondition: this task does not hold it.
  package func take(for purpose: @autoclosure () -> String, until deadline: Deadline) throws(WaitFailure) -> Bool {
    if tryTake() { return true }
    return try whileWaiting { monitor throws(WaitFailure) in
      while !tryTake(for: TaskContext.current) {
        if deadline.isOver { return false }
        try monitor.waitInterruptibly(for: purpose(), until: deadline)
      }
      return true
    }
  }

  private func whileWaiting<Value>(_ body: (Monitor) throws(WaitFailure) -> Value) throws(WaitFailure) -> Value {
    let monitor = waiters.load() ?? waiters.storeIfNil(Monitor())
    waiterCount.add(1, ordering: .sequentiallyConsistent)
    defer { waiterCount.subtract(1, ordering: .sequentiallyConsistent) }
    return try monitor.withLock { () throws(WaitFailure) in try body(monitor) }
  }

  private func whileWaiting(_ body: (Monitor) -> Void) {
    let monitor = waiters.load() ?? waiters.storeIfNil(Monitor())
    waiterCount.add(1, ordering: .sequentiallyConsistent)
    defer { waiterCount.subtract(1, ordering: .sequentiallyConsistent) }
    monitor.withLock { body(monitor) }
  }

  /// - Precondition: this task holds the lock.
  package func release() {
    if guardsData { TaskContext.current.pointee.lockCount &-= 1 }
    holder.store(0, ordering: .sequentiallyConsistent)
    // In this order, and the other way round in the task that waits: one of the two sees the other.
    guard waiterCount.load(ordering: .sequentiallyConsistent) > 0, let monitor = waiters.load() else { return }
    monitor.withLock { monitor.wakeOne() }
  }
}
