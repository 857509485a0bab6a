import Synchronization
import WeirHost

/// Work in which `Table.snapshot` may load the rows that a stream table has on disk.
///
///     let total = try RetainedRowScope.run { try sum(table.snapshot) }
///
/// `snapshot` cannot throw. If a load fails, it returns no rows and stops the task as an interruption does, so that no
/// write commits the incomplete result. The innermost scope then throws the load's error. Each top-level statement and
/// each call from outside is a scope. So is a built-in or an operator with such a table, so that `try` catches it.
package final class RetainedRowScope {
  private static let current: TaskLocal<RetainedRowScope> = TaskLocal()
  private static let use: Atomic<Bool> = Atomic(false)

  /// Whether a table of this process has had rows only on disk. Until then, frequent work needs no scope.
  @inline(__always) package static var isInUse: Bool { use.load(ordering: .relaxed) }
  static func beginUse() { use.store(true, ordering: .relaxed) }

  private let keepsRows: Bool
  private var loaded: [(table: Table, rows: TableSnapshot)] = []
  private var failure: (any Error)?

  private init(keepsRows: Bool) { self.keepsRows = keepsRows }

  /// - Parameter keepsRows: whether loaded rows stay in memory until the end, for work that takes several snapshots.
  /// - Throws: the error of the first load that has failed, or else what `body` throws.
  @inline(__always)
  package static func run<Value: ~Copyable>(
    if isNeeded: Bool = isInUse, keepsRows: Bool = true, _ body: () throws -> Value
  ) throws -> Value {
    guard isNeeded else { return try body() }
    return try RetainedRowScope(keepsRows: keepsRows).run(body)
  }

  private func run<Value: ~Copyable>(_ body: () throws -> Value) throws -> Value {
    do {
      let value: Value = try Self.current.withValue(self) { try StopFlag.watching(StopFlag.ofThisTask, body) }
      if let failure { throw failure }
      return value
    } catch { throw failure ?? error }
  }

  /// Fails the scope of the calling task.
  static func fail(with error: any Error) {
    guard let scope = current.value else { return }
    scope.failure = scope.failure ?? error
    StopFlag.raiseUntilEndOfWatch()
  }

  /// `Table.allRows`. After a failure it returns the rows that the scope has loaded before, or none.
  static func rows(of table: Table, upTo memory: TableSnapshot) -> TableSnapshot {
    let scope: RetainedRowScope? = current.value
    let earlier: TableSnapshot? = scope?.loaded.first { $0.table === table }?.rows
    do {
      guard let rows = try table.retainedRows(upTo: memory)?.all(after: earlier) else { return memory }
      if let scope, scope.keepsRows { scope.loaded = scope.loaded.filter { $0.table !== table } + [(table, rows)] }
      return rows
    } catch {
      fail(with: error)
      return earlier ?? memory.ending(at: memory.firstOffset)
    }
  }
}
