import WeirSyntax
import WeirTables

/// A time-series database: tables and super tables, whose names differ.
final class SeriesDatabase {
  let name: String
  let precision: TimePrecision
  let created: Int64
  /// Nanoseconds after which a statement has to be on the disk, whatever happens to the machine; nil where it only has
  /// to outlive the process.
  var syncDelay: Int64?
  var retention = Retention()
  /// The site in which its virtual tables find their sources.
  weak var site: SeriesSite?
  /// Whether one of its virtual tables has had a source in another database.
  var readsOtherDatabases = false
  /// Whether a query that names only its tables may read those of other databases.
  var mayReadOthers: Bool { readsOtherDatabases || !viewsByName.isEmpty }
  /// Why the database is refused: see `SeriesSite+Damage`.
  var failure: (any Error)?
  /// Whether rows were inserted that had expired already. Queries then see the whole head until `flush database`, so
  /// that a script with fixed timestamps finds the rows that it has just written.
  var showsExpiredRows = false
  /// Each with its number in `order`.
  private var tablesByName: [String: (table: SeriesTable, number: Int)] = [:]
  /// The tables that are no children.
  private var normalNames: Set<String> = []
  private var superTablesByName: [String: (table: SuperTable, number: Int)] = [:]
  /// Tables and super tables in the order of their creation. Those that were dropped stay until they are half of all.
  private var order: [(name: String, number: Int)] = []
  private var nextNumber = 0

  private var viewsByName: [String: SeriesView] = [:]
  /// In the order of their names.
  var views: [SeriesView] { viewsByName.values.sorted { $0.name < $1.name } }

  init(_ name: String, precision: TimePrecision, created: Int64, syncDelay: Int64?) {
    (self.name, self.precision, self.created, self.syncDelay) = (name, precision, created, syncDelay)
  }

  /// Tables and super tables in the order of their creation.
  var members: [SeriesSite.Found] {
    names.compactMap { name in
      table(name).map { .table($0) } ?? superTable(name).map { .family($0) }
    }
  }

  private var names: [String] { order.filter { number(of: $0.name) == $0.number }.map(\.name) }

  private func number(of name: String) -> Int? { tablesByName[name]?.number ?? superTablesByName[name]?.number }

  var tables: [SeriesTable] { names.compactMap(table) }
  var normalTables: [SeriesTable] {
    normalNames.compactMap { tablesByName[$0] }.sorted { $0.number < $1.number }.map { $0.table }
  }
  var superTables: [SuperTable] {
    superTablesByName.values.sorted { $0.number < $1.number }.map { $0.table }
  }

  func table(_ name: String) -> SeriesTable? { tablesByName[name]?.table }
  func superTable(_ name: String) -> SuperTable? { superTablesByName[name]?.table }

  func hasTable(_ name: String) -> Bool { tablesByName[name] != nil || superTablesByName[name] != nil }

  func view(_ name: String) -> SeriesView? { viewsByName[name] }

  func noTable(_ name: String) -> KernelError {
    KernelError(
      missing: .table, "Table does not exist: \(self.name).\(name)",
      hint: Suggestion.nearest(to: name, among: names + views.map(\.name)).map { "did you mean `\($0)`?" })
  }

  /// The view that a query means: a table of the same name comes first.
  func readView(_ name: String) -> SeriesView? { hasTable(name) ? nil : view(name) }

  /// - Parameter view: nil to remove it.
  func setView(_ view: SeriesView?, _ name: String) { viewsByName[name] = view }

  /// - Throws: `.name` when the name is taken.
  func requireNew(_ name: String) throws {
    guard !hasTable(name) else { throw KernelError(.name, "Table already exists: \(self.name).\(name)") }
    guard !name.isEmpty, name.utf8.count <= SeriesDatabase.nameLengthMax else {
      throw KernelError(.name, "a table's name has 1 to \(SeriesDatabase.nameLengthMax) letters")
    }
  }

  static let nameLengthMax = 192

  /// - Precondition: the name is new.
  func add(_ table: SeriesTable) {
    assert(tablesByName[table.name] == nil, "the name of a table is taken")
    tablesByName[table.name] = (table, nextNumber)
    if table.family == nil { normalNames.insert(table.name) }
    note(table.name)
  }

  func add(_ table: SuperTable) {
    superTablesByName[table.name] = (table, nextNumber)
    note(table.name)
  }

  private func note(_ name: String) {
    order.append((name, nextNumber))
    nextNumber += 1
  }

  func remove(_ table: SeriesTable) {
    table.family?.removeChild(table)
    forget([table.name])
  }

  /// Removes a super table and its children.
  func remove(_ family: SuperTable) {
    forget(Set(family.children.map(\.name) + [family.name]))
    family.forgetChildren()
  }

  /// Lets all tables go when the database is dropped: they refer to it, and would keep each other.
  func removeAll() {
    for family in superTables { family.forgetChildren() }
    forget(Set(names))
  }

  private func forget(_ names: Set<String>) {
    for name in names {
      tablesByName[name] = nil
      normalNames.remove(name)
      superTablesByName[name] = nil
    }
    guard order.count > max(64, 2 * (tablesByName.count + superTablesByName.count)) else { return }
    order.removeAll { number(of: $0.name) != $0.number }
  }
}
