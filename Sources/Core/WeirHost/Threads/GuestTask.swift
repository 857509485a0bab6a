/// A task without a thread. It runs on the thread of its caller, and sees none of the caller's task-local values, locks
/// and requests to stop.
///
///     guest.run { handle(row) }
package final class GuestTask {
  private let context: UnsafeMutablePointer<TaskContext> = .allocate(capacity: 1)

  package init() { context.initialize(to: TaskContext()) }

  deinit {
    context.deinitialize(count: 1)
    context.deallocate()
  }

  /// - Precondition: the caller is not simulated, and no other thread runs this task.
  package func run(_ body: () -> Void) {
    precondition(TaskContext.current.pointee.simulated == nil, "a simulation cannot schedule a guest task")
    TaskContext.use(context, body)
  }
}
