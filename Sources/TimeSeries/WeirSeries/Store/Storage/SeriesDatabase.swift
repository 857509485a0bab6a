import WeirSyntax
import WeirTables

/// A time-series database: tables and super tables, whose names differ.
package final class SeriesDatabase {
  let name: String
  package let precision: TimePrecision
  let created: Int64
  /// The `wal_fsync_period` of `wal_level 2` in nanoseconds, or `neverSynced`. Without a `wal_level` it is nil, and a
  /// statement is synced before it is acknowledged.
  var syncDelay: Int64?
  /// The `syncDelay` of a given `wal_level 1`, whose statements only have to outlive the process.
  static let neverSynced: Int64 = -1
  /// In milliseconds; nil without `wal_level 2`.
  var fsyncPeriod: Int64? { syncDelay.flatMap { $0 == Self.neverSynced ? nil : $0 / 1_000_000 } }
  var walLevel: Int64 { fsyncPeriod == nil ? 1 : 2 }
  package var retention = Retention()
  /// The site in which its virtual tables find their sources.
  weak var site: (any StoreSite)?
  /// Whether one of its virtual tables has had a source in another database.
  var readsOtherDatabases = false
  /// Whether a query that names only its tables may read those of other databases.
  var mayReadOthers: Bool { readsOtherDatabases || !viewsByName.isEmpty }
  /// Why the database is refused: see `SeriesSite+Damage`.
  var failure: (any Error)?
  /// Whether the user has been told of rows that had expired when they were inserted. `flush database` resets it.
  var hasReportedExpiredRows = false
  /// The stored time before which the last flush of this process has removed the rows that no stream needs.
  var removedBefore = Int64.min
  /// Tables and super tables in the order of their creation. Dropped ones leave gaps until these are half of all.
  private var order: [SeriesMember?] = []
  private var gapCount = 0
  /// The index in `order` for each name.
  private var slots = HashSlots()
  /// The indices of the tables that are no children.
  private var normalIndices: Set<Int> = []
  /// In the order of their creation.
  private(set) var superTables: [SuperTable] = []

  private(set) var viewsByName: [String: any StoredView] = [:]

  init(_ name: String, precision: TimePrecision, created: Int64, syncDelay: Int64?) {
    (self.name, self.precision, self.created, self.syncDelay) = (name, precision, created, syncDelay)
  }

  /// Tables and super tables in the order of their creation.
  var members: [SeriesMember] { order.compactMap { $0 } }

  var memberCount: Int { order.count - gapCount }
  var tables: [SeriesTable] { order.indices.compactMap(table(at:)) }
  var normalTables: [SeriesTable] { normalIndices.sorted().compactMap(table(at:)) }

  private func table(at index: Int) -> SeriesTable? { if case .table(let table)? = order[index] { table } else { nil } }

  private static let twins: [Unicode.Scalar: Unicode.Scalar] = ["\u{212A}": "K", "\u{37E}": ";", "\u{1FEF}": "`"]

  private static func hash(_ name: String) -> UInt64 {
    var text = name
    if text.withUTF8({ $0.reduce(0, |) < 0x80 }) { return text.withUTF8(KeyHash.hash) }
    // Equal strings beyond ASCII may have different bytes, and three such characters equal one of ASCII.
    guard name.unicodeScalars.allSatisfy({ $0.isASCII || twins[$0] != nil }) else {
      return UInt64(truncatingIfNeeded: name.hashValue)
    }
    return hash(String(String.UnicodeScalarView(name.unicodeScalars.map { twins[$0] ?? $0 })))
  }

  private func index(of name: String) -> Int? { slots.number(Self.hash(name)) { order[$0]?.name == name } }

  package func table(_ name: String) -> SeriesTable? { index(of: name).flatMap(table(at:)) }

  package func superTable(_ name: String) -> SuperTable? {
    if let index = index(of: name), case .family(let family)? = order[index] { family } else { nil }
  }

  func hasTable(_ name: String) -> Bool { index(of: name) != nil }

  func noTable(_ name: String) -> KernelError {
    let names = members.map(\.name) + viewsByName.keys.sorted()
    return KernelError(
      missing: .table, "Table does not exist: \(self.name).\(name)",
      hint: Suggestion.nearest(to: name, among: names).map { "did you mean `\($0)`?" })
  }

  /// - Parameter view: nil to remove it.
  func setView(_ view: (any StoredView)?, _ name: String) { viewsByName[name] = view }

  /// - Throws: `.name` when the name is taken.
  func requireNew(_ name: String) throws {
    guard !hasTable(name) else { throw KernelError(existing: .table, "Table already exists: \(self.name).\(name)") }
    guard !name.isEmpty, name.utf8.count <= SeriesDatabase.nameLengthMax else {
      throw KernelError(.name, "a table's name has 1 to \(SeriesDatabase.nameLengthMax) letters", rule: .nameLength)
    }
  }

  static let nameLengthMax = 192

  /// - Precondition: the name is new.
  func add(_ table: SeriesTable) {
    if site?.lifetimes.rule ?? .off != .off { table.lifetimeStart = table.created }
    add(.table(table))
  }

  func add(_ table: SuperTable) {
    add(.family(table))
    superTables.append(table)
  }

  private func add(_ member: SeriesMember) {
    assert(!hasTable(member.name), "the name of a table is taken")
    if case .table(let table) = member, table.family == nil { normalIndices.insert(order.count) }
    slots.insert(order.count, Self.hash(member.name))
    order.append(member)
  }

  func remove(_ table: SeriesTable) {
    table.family?.removeChild(table)
    forget([table.name])
  }

  /// Removes a super table and its children.
  func remove(_ family: SuperTable) {
    forget(family.children.map(\.name) + [family.name])
    family.forgetChildren()
  }

  /// Lets all tables go when the database is dropped or closed: they refer to it, and would keep each other.
  func removeAll() {
    for store in stores { store.detach() }
    for family in superTables { family.forgetChildren() }
    (superTables, viewsByName) = ([], [:])
    (order, gapCount, slots, normalIndices) = ([], 0, HashSlots(), [])
  }

  private func forget(_ names: [String]) {
    for name in names {
      guard let index = index(of: name) else { continue }
      slots.remove(index, Self.hash(name))
      if case .family(let family)? = order[index] { superTables.removeAll { $0 === family } }
      order[index] = nil
      normalIndices.remove(index)
      gapCount += 1
    }
    guard gapCount > max(32, order.count / 2) else { return }
    let kept = members
    (order, gapCount, slots, normalIndices) = ([], 0, HashSlots(), [])
    for member in kept { add(member) }
  }
}

/// A view, which a database only keeps under its name. Queries know it as a `SeriesView`.
protocol StoredView: AnyObject {}
