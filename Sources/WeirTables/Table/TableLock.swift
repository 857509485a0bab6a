import Synchronization
import WeirHost

/// A lock for writers, owned by a task, not by a thread.
package final class TableLock: @unchecked Sendable {
  // Unchecked: the lock guards itself; `isAtWork` is touched by the task that holds it.
  private let lock = TaskLock()
  /// The task that holds the lock keeps it between its statements.
  private let isKept = Atomic(false)
  /// Whether a statement of that task is at work.
  private var isAtWork = false

  package init() {}

  static let conflict = KernelError.value(
    "Concurrent access to an unshared table is not allowed. Share the table first.")

  var isHeldByAnother: Bool { lock.isHeldByAnother }
  package var isHeldByThisTask: Bool { lock.isHeldByThisTask }
  var isFree: Bool { lock.owner == nil }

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
    if !lock.tryTake() { try takeHeld(waits: waits) }
    isAtWork = true
  }

  private func takeHeld(waits: Bool) throws {
    if lock.isHeldByThisTask {
      guard !isAtWork else { throw KernelError.value("a table cannot be changed by the statement that is changing it") }
    } else {
      guard waits else { throw TableLock.conflict }
      try wait()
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
      guard !isHeld(for: task, waiting) else {
        throw KernelError.value("two statements wait for each other: each changes a table that the other is changing")
      }
      waiting[task] = self
    }
  }

  /// So long a task waits for a lock that is kept: a transaction that waits for a job that waits for its table would
  /// not end.
  private static let keptMillisecondsMax = 180_000

  /// Which lock each task waits for.
  private static let waiting = Mutex<[TaskID: TableLock]>([:])

  private func wait() throws {
    let task = TaskID.current
    try beginWaiting(task)
    defer { TableLock.waiting.withLock { $0[task] = nil } }
    while true {
      let deadline = Deadline(milliseconds: TableLock.keptMillisecondsMax)
      if try Interruption.explaining({ () throws(WaitFailure) in
        try lock.take(for: "a table that is being changed", until: deadline)
      }) {
        return
      }
      guard !isKept.load(ordering: .relaxed) else {
        throw KernelError.value("the table is being changed by a transaction that does not end")
      }
    }
  }
}
