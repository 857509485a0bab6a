import WeirTables

/// A table with a time line: a normal table, or a child of a super table. Its rows lie in the order of their key, which
/// is the first column, or the first two.
///
/// Used under the lock of the site only.
package final class SeriesTable {
  let name: String
  let database: SeriesDatabase
  /// Nanoseconds since 1970.
  let created: Int64
  /// Nil for a normal table.
  let family: SuperTable?
  /// The index among the children of its super table, in the order of their creation; 0 for a normal table.
  let ordinal: Int
  /// One for each of `tagColumns`.
  var tags: [Scalar]
  var options = TableOptions()
  /// The time from which `ttl` counts; nil for a table of an earlier release, until a process writes the journal.
  var lifetimeStart: Int64?
  /// Whether the `ttl` drops nothing until it is set again: see `RetentionUpgrade`.
  var isLifetimeInactive = false
  /// The children of a super table share theirs.
  let store: RowStore
  private var ownColumns: [SeriesColumn]

  /// A normal table.
  init(
    _ name: String, in database: SeriesDatabase, columns: [SeriesColumn], hasSecondKey: Bool, created: Int64
  ) throws {
    (self.name, self.database, self.created) = (name, database, created)
    (family, ordinal, tags) = (nil, 0, [])
    ownColumns = columns
    store = try RowStore(columns, in: database, isFamily: false, hasSecondKey: hasSecondKey)
  }

  /// A child, which its super table has to take in.
  init(_ name: String, of family: SuperTable, ordinal: Int, tags: [Scalar], created: Int64) {
    (self.name, database, self.created) = (name, family.database, created)
    (self.family, self.ordinal, self.tags) = (family, ordinal, tags)
    (ownColumns, store) = ([], family.store)
  }

  /// A copy of a normal table for a `DatabaseVersion`.
  init(copying other: SeriesTable, in database: SeriesDatabase) {
    (name, self.database, created) = (other.name, database, other.created)
    (family, ordinal, tags) = (nil, 0, other.tags)
    (options, ownColumns) = (other.options, other.ownColumns)
    store = RowStore(copying: other.store)
  }

  /// A table that no statement can name, for streams without a source or target.
  static func hidden(in database: SeriesDatabase) throws -> SeriesTable {
    try SeriesTable(
      "", in: database, columns: [SeriesColumn(name: "ts", type: .timestamp)], hasSecondKey: false, created: 0)
  }

  var columns: [SeriesColumn] { family?.columns ?? ownColumns }
  /// Whether the second column belongs to the key.
  var hasSecondKey: Bool { store.hasSecondKey }

  // MARK: Rows

  /// Adds rows; one whose key is there replaces the row that has it.
  /// - Precondition: the values are of the types of the columns, and no timestamp is null.
  func write(_ new: NewRows) throws -> SeriesChange { try store.write(new, to: [Int32(ordinal)]) }

  /// All rows, by their numbers in the store.
  func rowNumbers() -> RowNumbers {
    var rows = RowNumbers()
    store.select(ordinal, into: &rows)
    return rows
  }

  /// - Parameter rows: row numbers of the store.
  func remove(_ rows: [Int]) -> SeriesChange { store.remove(rows, of: ordinal) }

  /// The time of the last row in ticks; nil without rows.
  var lastTick: Int64? {
    if isVirtual { return originTables.compactMap(\.lastTick).max() }
    let time = store.lines[ordinal].lastTime
    return time == .min ? nil : TemporalConversion.floorDivide(time, database.precision.stored(1))
  }

  // MARK: Columns of a normal table

  func addColumn(_ column: SeriesColumn) throws {
    try store.addColumn(column.type.storage(database.precision))
    ownColumns.append(column)
  }

  func dropColumn(_ index: Int) {
    store.dropColumn(index)
    ownColumns.remove(at: index)
  }

  func renameColumn(_ index: Int, to name: String) {
    store.noteNames()
    ownColumns[index].name = name
  }

  func changeType(_ index: Int, to type: DataType) { ownColumns[index].type = type }
}

/// What tells a row from the others of its table.
struct RowKey: Comparable, Hashable {
  /// In units of the stored column.
  var time: Int64
  /// `.null` where the time alone is the key.
  var second: Scalar = .null

  static func < (left: RowKey, right: RowKey) -> Bool {
    left.time != right.time ? left.time < right.time : ScalarOrder.precedes(left.second, right.second)
  }
}

/// The keys of stored columns.
struct SeriesKeys {
  let times: FixedVector
  /// LONG, DECIMAL128 or STRING.
  let second: Vector?

  init(times: FixedVector, second: Vector?) throws {
    self.times = times
    self.second = second?.type.isLiteral == true ? second : try second?.widened(to: .long)
  }

  subscript(row: Int) -> RowKey {
    RowKey(time: times.pointer(Int64.self)[row], second: second.map { Scalar($0, at: row) } ?? .null)
  }
}
