import WeirTables

/// The parts of stream graphs that the language has to know.
package struct GraphHooks: Sendable {
  package typealias TableFinder = @Sendable (_ catalog: String, _ name: String, SessionContext) throws -> Cell?

  /// The schema of their tables. A table is shared as `catalog.orca_table.name`, or without a catalog.
  package static let tableSchema: String = "orca_table"

  /// Whether a `MethodReceiver` has a method of this name.
  let isMethod: @Sendable (String) -> Bool
  /// The methods among those that raise an error, because they are not implemented.
  let unbuiltMethods: Set<String>
  /// Opens a table; nil if there is none.
  let table: TableFinder
  /// Drops the graphs and tables of a catalog.
  package let dropCatalog: @Sendable (String, SessionContext) throws -> Void
  /// Drops the table of a full name with its record. It returns false for any other table.
  package let dropTable: @Sendable (String, SessionContext) throws -> Bool

  package init(
    unbuiltMethods: Set<String>, isMethod: @escaping @Sendable (String) -> Bool, table: @escaping TableFinder,
    dropCatalog: @escaping @Sendable (String, SessionContext) throws -> Void,
    dropTable: @escaping @Sendable (String, SessionContext) throws -> Bool
  ) {
    self.dropTable = dropTable
    self.dropCatalog = dropCatalog
    self.isMethod = isMethod
    self.unbuiltMethods = unbuiltMethods
    self.table = table
  }

  /// Whether a shared name is that of such a table.
  package static func isTableName(_ name: String) -> Bool {
    name.utf8.contains(UInt8(ascii: ".")) && name.split(separator: ".").dropLast().last == tableSchema[...]
  }
}

/// A resource with methods. Their names stay free for the functions and variables of scripts.
package protocol MethodReceiver: AnyObject {
  /// A function that takes the resource as its first argument; nil if there is no such method.
  func method(_ name: String) -> Function?
}
