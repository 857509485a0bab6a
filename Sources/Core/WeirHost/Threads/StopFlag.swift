import Synchronization

/// The flag that asks a task to stop.
///
/// Kernels have no access to the session, so the session stores its flag in the task context. Parallel loops pass it on
/// to their helpers.
package enum StopFlag {
  package typealias Flag = UnsafeMutablePointer<Atomic<Bool>>

  /// Nil when the task cannot be stopped.
  package static var ofThisTask: Flag? { TaskContext.current.pointee.stopFlag }

  /// Whether this task was asked to stop.
  package static var isRaised: Bool { ofThisTask?.pointee.load(ordering: .relaxed) ?? false }

  /// Runs `body` with `flag` as the stop flag of this task.
  package static func watching<Value: ~Copyable>(_ flag: Flag?, _ body: () throws -> Value) rethrows -> Value {
    let context = TaskContext.current
    let outer = context.pointee.stopFlag
    context.pointee.stopFlag = flag
    defer { context.pointee.stopFlag = outer }
    return try body()
  }
}
