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
  package static var isRaised: Bool {
    StopFault.noteCheck()
    return isSet && !hasGrace
  }

  /// Whether this task was asked to stop, and goes on because it is inside an `EngineScope`.
  package static var isDeferred: Bool { isSet && hasGrace }

  private static var isSet: Bool { ofThisTask?.pointee.load(ordering: .relaxed) ?? false }

  enum Grace {
    case none
    /// It begins when the task first sees its flag raised.
    case unused
    case until(Deadline)
  }

  private static let graceMilliseconds: Int = 2000

  private static var hasGrace: Bool {
    let context = TaskContext.current
    if case .unused = context.pointee.stopGrace {
      context.pointee.stopGrace = .until(Deadline(milliseconds: graceMilliseconds))
    }
    if case .until(let end) = context.pointee.stopGrace { return !end.isOver }
    return false
  }

  private nonisolated(unsafe) static let raised: Flag = {
    let flag = Flag.allocate(capacity: 1)
    flag.initialize(to: Atomic(true))
    return flag
  }()

  /// Asks this task to stop until its innermost `watching` ends. The flag that it has watched is not raised.
  package static func raiseUntilEndOfWatch() { TaskContext.current.pointee.stopFlag = raised }

  /// Runs `body` with `flag` as the stop flag of this task.
  package static func watching<Value: ~Copyable>(_ flag: Flag?, _ body: () throws -> Value) rethrows -> Value {
    let context = TaskContext.current
    let outer = context.pointee.stopFlag
    context.pointee.stopFlag = flag
    defer { context.pointee.stopFlag = outer }
    return try body()
  }
}
