/// The files of a stream table, a database, or one table of a database, as a journal remembers what it has used.
package struct StoredTarget: Hashable, Sendable {
  package let owner: ObjectIdentifier
  private let table: Int?

  /// - Parameter table: the number of a table of the database; nil for all of `owner`.
  package init(_ owner: AnyObject, table: Int? = nil) {
    self.owner = ObjectIdentifier(owner)
    self.table = table
  }

  package func includes(_ other: StoredTarget) -> Bool {
    owner == other.owner && (table == nil || table == other.table)
  }
}
