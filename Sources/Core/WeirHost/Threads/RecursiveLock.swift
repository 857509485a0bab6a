/// A recursive lock: its holder may lock it again.
package final class RecursiveLock: @unchecked Sendable {
  // `@unchecked`: the holder alone touches the depth.
  private let lock = TaskLock()
  private var depth = 0

  package init() {}

  package var isHeldByThisTask: Bool { lock.isHeldByThisTask }

  package func withLock<Result: ~Copyable>(_ body: () throws -> Result) rethrows -> Result {
    if !lock.isHeldByThisTask { lock.take() }
    depth += 1
    defer {
      depth -= 1
      if depth == 0 { lock.release() }
    }
    return try body()
  }
}
