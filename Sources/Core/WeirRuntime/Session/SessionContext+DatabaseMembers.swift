import WeirStorage
import WeirTables

extension SessionContext {
  /// The table that `db.name` means; nil unless the value is the handle of a database on disk.
  /// - Throws: the errors of `loadTable`.
  @inline(never)
  package func table(_ name: String, ofDatabase value: borrowing Cell) throws -> Cell? {
    guard let known: Database = value.databaseHandle?.database else { return nil }
    let database: Database = known.isDropped ? try databases.database(known.directory) : known
    return Cell(object: try databases.table(name, in: database), kind: .resource)
  }
}
