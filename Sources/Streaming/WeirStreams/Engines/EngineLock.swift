import WeirHost
import WeirRuntime
import WeirTables

/// The lock of an engine whose scripts may call it again. Waits for full queues come after its release.
///
///     try lock.hold { try output.append(columns) }
package final class EngineLock: @unchecked Sendable {
  // Unchecked: `lock` guards `waits`.
  /// Set on the task of the `EngineClock`, which has no session.
  static let cancellationOfClock = TaskLocal<Cancellation>()

  private let lock = TableLock(guardsData: false)
  private let waits = PostponedWaits()

  package init() {}

  package var isHeldByThisTask: Bool { lock.isHeldByThisTask }

  /// - Throws: `.interrupted`, and `.value` where waiting would close a cycle of tasks.
  package func hold(_ body: () throws -> Void) throws {
    guard !lock.isHeldByThisTask else { return try body() }
    guard let full = try lock.hold(waits: true, { try waits.collecting(body) }) else { return }
    for subscription in full.subscriptions { subscription.catchUp() }
    for wait in full.others { wait() }
  }

  /// As `hold`, with a result.
  package func value<Value: ~Copyable>(_ body: () throws -> Value) throws -> Value {
    var result: Value?
    try hold { result = try body() }
    guard let value = result.take() else { preconditionFailure("the body of a lock has not run") }
    return value
  }
}
