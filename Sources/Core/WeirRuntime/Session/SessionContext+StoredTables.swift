import WeirStorage
import WeirTables

// The tables of a client that expects `create table t (…)` to outlive it, as one of Python's DB-API does. They are
// dimension tables of one database, and are shared under their names.
extension SessionContext {
  private static let tableDirectory: String = "dfs://dbapi"

  /// Makes the stored tables known by their names, and has `create table` store new ones.
  package func storeTables() throws {
    if let database = try databases.existing(Self.tableDirectory) {
      for name in database.tableNames where shared.value(name) == nil {
        do { try share(Cell(object: try databases.table(name, in: database), kind: .resource), as: name) } catch
          where !error.isShortage
        {
          // A damaged table does not keep the others from being used.
          notify("weir: the table `\(name)` cannot be opened: \(ScriptError(error, at: .none).text)")
        }
      }
    }
    storesTables = true
  }

  func makeStoredTable(_ name: String, like shape: TableSnapshot, ifNotExists: Bool) throws {
    // A database needs a scheme, although these tables do not use it.
    let scheme: PartitionScheme = try PartitionScheme(.value, try Vector.repeating(.int(0), count: 1))
    let database: Database = try databases.make(Self.tableDirectory, levels: [scheme])
    let table: DatabaseTable = try databases.makeTable(
      name, try TableDefinition(shape: shape, partitionColumns: []), in: database, ifNotExists: ifNotExists)
    globals.remove(name)
    try share(Cell(object: table, kind: .resource), as: name)
  }

  /// - Returns: false, with nothing done, if the name is not that of such a table.
  func dropStoredTable(_ name: String) throws -> Bool {
    guard storesTables, let table = shared.value(name)?.databaseTable, table.name == name,
      table.database.directory == Self.tableDirectory
    else { return false }
    try databases.dropTable(name, in: table.database) { try site.services.willRemove($0) }
    try removeShared(name)
    return true
  }
}
