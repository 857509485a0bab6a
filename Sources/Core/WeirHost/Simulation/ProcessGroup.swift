import Synchronization

/// Tasks of a simulation that can be suspended together, as SIGSTOP suspends the processes of a machine.
///
/// Real threads cannot be suspended: there it has no effect.
package final class ProcessGroup: Sendable {
  private let suspended = Atomic(false)

  package init() {}

  /// While it is true, waits of these tasks do not end.
  package var isSuspended: Bool {
    get { suspended.load(ordering: .relaxed) }
    set { suspended.store(newValue, ordering: .relaxed) }
  }

  /// Runs `body` as a part of the group. Tasks that it starts belong to the group, too.
  package func run<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    guard let task = SimulatedTask.current else { return try body() }
    let outer = task.group
    task.join(self)
    defer { task.join(outer) }
    return try body()
  }
}
