import WeirHost

/// Marks a task that starts or runs a stored definition. A stored graph has to start, and a partition function has to
/// find its rows, even if a new definition with the same text would be refused.
package final class StoredWork: Sendable {
  private static let ofTask: TaskLocal<StoredWork> = TaskLocal(isInherited: true)
  private static let mark: StoredWork = StoredWork()

  package static var isUnderWay: Bool { ofTask.value != nil }

  package static func run<Value: ~Copyable>(if isStored: Bool = true, _ body: () throws -> Value) rethrows -> Value {
    guard isStored else { return try body() }
    return try ofTask.withValue(mark, body)
  }
}
