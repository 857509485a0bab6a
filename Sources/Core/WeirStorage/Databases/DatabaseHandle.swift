import WeirTables

/// The value that the function `database` gives to a script.
package final class DatabaseHandle: HeapObject, Sendable {
  package enum Content: Sendable {
    /// A database in memory, or a level for a composite (COMPO) database that is yet to be created.
    case memory(PartitionScheme)
    case stored(Database)
  }

  package let content: Content

  package init(_ scheme: PartitionScheme) { content = .memory(scheme) }
  package init(_ database: Database) { content = .stored(database) }

  /// The scheme of a database in memory; nil for one on disk.
  package var scheme: PartitionScheme? {
    if case .memory(let scheme) = content { scheme } else { nil }
  }

  /// The database on disk; nil for one in memory.
  package var database: Database? {
    if case .stored(let database) = content { database } else { nil }
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
}

extension Cell {
  /// The database handle in this cell; nil for other values.
  package var databaseHandle: DatabaseHandle? { heapKind == .resource ? object as? DatabaseHandle : nil }
  /// The table on disk in this cell; nil for other values.
  package var databaseTable: DatabaseTable? { heapKind == .resource ? object as? DatabaseTable : nil }
}
