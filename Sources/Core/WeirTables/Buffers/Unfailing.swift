import WeirHost

/// Work that must not stop half way, such as a rollback, or a write in memory whose record is on disk already.
///
///     if Unfailing.isPossible { Unfailing.run { try patch.apply(to: &snapshot) } }
///
/// It ignores Ctrl-C and `maxMemSize`. The `MemoryWatch` still ends a statement afterwards if memory is short.
final class Unfailing {
  private static let current: TaskLocal<Unfailing> = TaskLocal()

  /// False under a limit of the address space, where the system refuses memory that the machine has.
  static var isPossible: Bool { AddressSpace.bytesMax == .max }
  static var isRunning: Bool { current.value != nil }

  /// - Precondition: `body` can fail only for memory or for an interruption.
  static func run(_ body: () throws -> Void) {
    do { try current.withValue(Unfailing()) { try StopFlag.watching(nil, body) } } catch {
      preconditionFailure("a change of a table cannot be completed: \(error)")
    }
  }
}
