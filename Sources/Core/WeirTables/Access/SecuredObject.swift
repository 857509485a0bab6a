/// An operation that needs a right.
package enum TableAccess: Sendable {
  /// Looking at the definition of a table. Any right to the table allows it.
  case describe
  case read, insert, update, delete
  /// Making a database or a table.
  case create
  /// Changing the definition of a database or a table.
  case alter
  /// Removing a database, a table or a column.
  case drop

  package init(_ operation: TableOperation) {
    switch operation {
    case .insert: self = .insert
    case .upsert, .update, .moveRows, .addColumnByUpdate, .sort: self = .update
    case .delete, .erase: self = .delete
    case .addColumn, .replace, .reorder, .rename: self = .alter
    case .drop: self = .drop
    }
  }
}

/// A database or a table that rights apply to.
package struct SecuredObject: Sendable, Equatable {
  package enum Kind: String, Sendable, CaseIterable {
    /// A partitioned database on disk, `dfs://` or local.
    case partitioned
    /// A catalog of partitioned databases.
    case catalog
    case series, wide, search, shared
  }

  package let kind: Kind
  /// Nil for search tables and shared tables. For a wide table it is the instance.
  package let database: String?
  /// Nil for a whole database.
  package let table: String?
  /// The super table of a child table, whose rights the child has.
  package var superTable: String?
  /// The user who has shared the table. The owners of stored objects are kept with the accounts.
  package var sharer: String?

  package init(_ kind: Kind, database: String? = nil, table: String? = nil) {
    self.kind = kind
    self.database = database
    self.table = table
  }

  /// The name in `grant` and in errors: `dfs://db/t`, `db.t`, `trades`.
  package var name: String { table.map(path) ?? database ?? "" }

  /// The full name of a table of the same database.
  package func path(_ table: String) -> String {
    database.map { $0 + (kind == .partitioned ? "/" : ".") + table } ?? table
  }
}
