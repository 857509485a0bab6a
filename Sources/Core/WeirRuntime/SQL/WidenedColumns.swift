import Synchronization
import WeirHost

/// The columns of files in which the running query has met a value that their type does not hold. The query then starts
/// again, and reads them with a wider type. Other queries are not affected.
///
///     session.widenedColumns.insert(key)
///     throw error.caused(by: .changedInput)
package final class WidenedColumns: Sendable {
  /// The reader of the files makes the keys.
  private let keys: Mutex<Set<String>> = Mutex([])
  private let count: Atomic<Int> = Atomic(0)

  package var all: Set<String> { keys.withLock { $0 } }

  /// Any thread may call this.
  package func insert(_ key: String) {
    keys.withLock { if $0.insert(key).inserted { count.add(1, ordering: .relaxed) } }
  }

  /// Runs a query, again for as long as it widens columns, and a few times if its input changes.
  package func rereading<Result>(_ read: () throws -> Result) throws -> Result {
    let outerCount: Int = count.load(ordering: .relaxed)
    // A query within a repeated one leaves the keys to that one.
    defer { if outerCount == 0, count.load(ordering: .relaxed) > 0 { removeAll() } }
    return try KernelError.rereading {
      while true {
        let before: Int = count.load(ordering: .relaxed)
        do { return try read() } catch {
          guard ErrorCause.of(error) == .changedInput, count.load(ordering: .relaxed) > before else { throw error }
        }
      }
    }
  }

  private func removeAll() {
    keys.withLock {
      $0 = []
      count.store(0, ordering: .relaxed)
    }
  }
}
