import WeirTables

/// The full name of a table, super table or view.
struct SeriesPath: CustomStringConvertible, Equatable {
  let database: String
  let name: String

  init(_ database: String, _ name: String) { (self.database, self.name) = (database, name) }

  init(_ table: SeriesTable) { self.init(table.database.name, table.name) }

  init(_ family: SuperTable) { self.init(family.database.name, family.name) }

  var description: String { "\(database).\(name)" }
}

extension SecuredObject {
  static func series(_ database: String, _ table: String? = nil) -> SecuredObject {
    SecuredObject(.series, database: database, table: table)
  }
}
