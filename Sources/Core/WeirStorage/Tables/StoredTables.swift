import WeirHost
import WeirTables

/// The open tables on disk of a process: one object for each, shared by all sessions.
package final class StoredTables: Sendable {
  private struct Entry {
    weak var table: Table?
  }
  /// Guards `tables`, and is held while files are read or made.
  private let lock = Monitor()
  private nonisolated(unsafe) var tables: [String: Entry] = [:]

  package init() {}

  /// Creates a table's files. An open table of the same name whose files were deleted can no longer write.
  /// - Throws: `.value` when there are files already, and what `body` throws.
  func add(_ table: Table, key: String, _ body: () throws -> Void) throws {
    try lock.withLock {
      try body()
      tables[key]?.table?.store?.detach()
      tables[key] = Entry(table: table)
    }
  }

  /// The object of a table: the one that is there, or what `load` gives.
  /// - Parameter load: is told how to get at the others.
  func table(_ key: String, load: (_ others: (String) -> Table?) throws -> Table) throws -> Table {
    try lock.withLock {
      if let table = tables[key]?.table { return table }
      tables = tables.filter { $0.value.table != nil }
      let table = try load { tables[$0]?.table }
      tables[key] = Entry(table: table)
      return table
    }
  }
}
