import Synchronization
import WeirHost

/// A lock for writers, owned by a task, not by a thread.
///
/// Whoever comes when it is free takes it, which is fast. Tasks that have waited long form a queue, and while there is
/// one, nobody passes it.
package final class TableLock: @unchecked Sendable {
  // Unchecked: the lock guards itself; `isAtWork` is touched by the task that holds it.
  private let lock: TaskLock
  /// The task that holds the lock keeps it between its statements.
  private let isKept = Atomic(false)
  /// Whether a statement of that task is at work.
  private var isAtWork = false

  /// The number of tasks in the queue.
  private let starvingCount = Atomic(0)
  /// Made by the first task that has to wait.
  private let queue = MadeOnce<Queue>()

  private final class Queue: @unchecked Sendable {
    // Unchecked: the monitor guards the tasks.
    let monitor = Monitor()
    var tasks: [TaskID] = []
  }

  /// - Parameter guardsData: as for `TaskLock`.
  package init(guardsData: Bool = true) { lock = TaskLock(guardsData: guardsData) }

  static let conflict = KernelError.value(
    "Concurrent access to an unshared table is not allowed. Share the table first.")

  package static let reentered = KernelError.value("a table cannot be changed by the statement that is changing it")

  package static let deadlock = KernelError.value(
    "two statements wait for each other: each changes a table that the other is changing")

  var isHeldByAnother: Bool { lock.isHeldByAnother }
  package var isHeldByThisTask: Bool { lock.isHeldByThisTask }
  package var isFree: Bool { lock.owner == nil }

  /// Runs `body` with the lock held.
  ///
  /// - Parameter waits: whether to wait for another task's writer; otherwise that is an error.
  /// - Throws: `.value` when another task holds the lock and `waits` is false, or when this task holds it already;
  ///   `.interrupted` while waiting.
  package func hold<Result>(waits: Bool, _ body: () throws -> Result) throws -> Result {
    try take(waits: waits)
    defer { release() }
    return try body()
  }

  /// Takes the lock until `release`.
  /// - Throws: as `hold`.
  package func take(waits: Bool) throws {
    if starvingCount.load(ordering: .relaxed) > 0 || !lock.tryTake() { try takeHeld(waits: waits) }
    isAtWork = true
  }

  private func takeHeld(waits: Bool) throws {
    if lock.isHeldByThisTask {
      guard !isAtWork else { throw TableLock.reentered }
    } else {
      if waits { return try wait() }
      guard lock.tryTake() else { throw TableLock.conflict }
    }
  }

  /// Takes the lock from a holder that is about to release it, also when this task was asked to stop.
  func takeWithoutLooking() {
    lock.take()
    isAtWork = true
  }

  package func release() {
    isAtWork = false
    if !isKept.load(ordering: .relaxed) { lock.release() }
  }

  /// Whether `keep` was called since the lock was taken.
  /// - Precondition: this task holds it.
  var isKeptByHolder: Bool { isKept.load(ordering: .relaxed) }

  /// Keeps the lock for this task: its statements take and release it without effect, until `endKeeping`.
  /// - Precondition: this task holds it.
  func keep() { isKept.store(true, ordering: .relaxed) }

  /// Makes the next `release` effective.
  /// - Precondition: this task keeps the lock, and no statement is running.
  func endKeeping() { isKept.store(false, ordering: .relaxed) }

  /// Whether the holder waits for another holder, and so on, up to `task`.
  /// - Parameter waiting: which lock each task waits for.
  private func isHeld(for task: TaskID, _ waiting: [TaskID: TableLock]) -> Bool {
    var next = self
    // As many steps as tasks wait.
    for _ in 0...waiting.count {
      guard let owner = next.lock.owner else { return false }
      if owner == task { return true }
      guard let other = waiting[owner] else { return false }
      next = other
    }
    return false
  }

  /// Notes that a task is going to wait. Only the one that would close a circle of waiting tasks gets an error: the
  /// others go on.
  private func beginWaiting(_ task: TaskID) throws {
    try TableLock.waiting.withLock { waiting in
      guard !isHeld(for: task, waiting) else { throw TableLock.deadlock }
      waiting[task] = self
    }
  }

  /// So long a task waits for a lock that is kept: a transaction that waits for a job that waits for its table would
  /// not end.
  private static let keptMillisecondsMax = 180_000

  /// Which lock each task waits for.
  private static let waiting = Mutex<[TaskID: TableLock]>([:])

  /// Longer than a write with its sync takes, so that ordinary contention forms no queue.
  private static let patienceMilliseconds = 50

  private func wait() throws {
    let (task, queue) = (TaskID.current, queue.value { Queue() })
    try beginWaiting(task)
    defer { TableLock.waiting.withLock { $0[task] = nil } }
    var deadline = Deadline(milliseconds: TableLock.keptMillisecondsMax)
    if try take(after: queue, until: Deadline(milliseconds: TableLock.patienceMilliseconds)) { return }
    change(queue) { $0.append(task) }
    defer { change(queue) { $0.removeAll { $0 == task } } }
    while try !take(after: queue, until: deadline) {
      guard !isKept.load(ordering: .relaxed) else {
        throw KernelError.value("the table is being changed by a transaction that does not end")
      }
      deadline = Deadline(milliseconds: TableLock.keptMillisecondsMax)
    }
  }

  private func change(_ queue: Queue, _ body: (inout [TaskID]) -> Void) {
    queue.monitor.withLock {
      body(&queue.tasks)
      starvingCount.store(queue.tasks.count, ordering: .relaxed)
      queue.monitor.wakeAll()
    }
  }

  /// Takes the lock when no other task is ahead in the queue.
  /// - Returns: false after the deadline.
  private func take(after queue: Queue, until deadline: Deadline) throws -> Bool {
    let purpose = "a table that is being changed"
    return try Interruption.explaining { () throws(WaitFailure) in
      if starvingCount.load(ordering: .relaxed) > 0 {
        let isFirst = try queue.monitor.withLock { () throws(WaitFailure) in
          while let first = queue.tasks.first, first != .current {
            if deadline.isOver { return false }
            try queue.monitor.waitInterruptibly(for: purpose, until: deadline)
          }
          return true
        }
        guard isFirst else { return false }
      }
      return try lock.take(for: purpose, until: deadline)
    }
  }
}
