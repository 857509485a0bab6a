import WeirHost

/// Work that must not stop half way, such as a rollback, or a write in memory whose record is on disk already.
///
///     if Unfailing.isPossible { Unfailing.run { try patch.apply(to: &snapshot) } }
///
/// It ignores Ctrl-C and `maxMemSize`. The `MemoryWatch` still ends a statement afterwards if memory is short.
package final class Unfailing {
  private static let current: TaskLocal<Unfailing> = TaskLocal(isInherited: true)

  /// False under a limit of the address space, where the system refuses memory that the machine has.
  static var isPossible: Bool { AddressSpace.bytesMax == .max }
  static var isRunning: Bool { current.value != nil }

  /// Runs work that has other errors too, such as the entry of a Raft log, which all replicas have to apply alike.
  package static func ignoringMemoryLimit<Value>(_ body: () throws -> Value) rethrows -> Value {
    try current.withValue(Unfailing(), body)
  }

  /// - Precondition: `body` can fail only for memory or for an interruption.
  static func run(_ body: () throws -> Void) {
    do { try current.withValue(Unfailing()) { try StopFlag.watching(nil, body) } } catch {
      preconditionFailure("a change of a table cannot be completed: \(error)")
    }
  }
}
