import WeirHost

/// The key of a table: its columns, and for tables that keep the latest row of a key the columns that order rows in
/// time.
package struct TableKey: Sendable, Equatable {
  package var columns: [String]
  /// Empty when the row that was written last is kept.
  package var timeColumns: [String]

  /// - Precondition: `columns` is not empty.
  package init(_ columns: [String], timeColumns: [String] = []) {
    self.columns = columns
    self.timeColumns = timeColumns
  }

  package func contains(_ name: String) -> Bool { columns.contains(name) }

  mutating func rename(_ changes: [(old: String, new: String)]) {
    let renamed = { (name: String) in changes.first { $0.old == name }?.new ?? name }
    columns = columns.map(renamed)
    timeColumns = timeColumns.map(renamed)
  }

  /// The indices of the key columns.
  /// - Throws: `.name` when there is no such column.
  package func indices(in snapshot: TableSnapshot) throws -> [Int] {
    try columns.map { try Table.require($0, in: snapshot) }
  }
}

/// An immutable state of a table: columns of equal length.
package struct TableSnapshot: Sendable {
  package var names: [String]
  /// `names.count` vectors of `rowCount` elements.
  package var columns: [Vector]
  package var rowCount: Int
  /// The index of the key; nil until it is first needed. Valid only while the rows keep their positions: a change that
  /// moves rows has to reset it.
  var index: RowIndexes?
  /// The offset of the first row in a stream table. Rows keep their offsets when older rows are purged.
  package internal(set) var firstOffset = 0
  /// Grows when rows lose their positions. Between two versions of a table with equal counts, none has.
  var moveCount = 0
  /// Nil while they have their first values.
  private var rareTraits: RareTraits?

  /// - Throws: `.shape` when the columns differ in length, `.name` when a name occurs twice.
  package init(names: [String], columns: [Vector]) throws {
    guard names.count == columns.count else {
      throw KernelError.shape("\(names.count) names for \(columns.count) columns")
    }
    rowCount = columns.first?.count ?? 0
    for column in columns where column.count != rowCount {
      throw KernelError.shape("All columns must be of the same length. RefId:S02010")
        .hinting("got columns of \(rowCount) and \(column.count) values")
    }
    var seen: Set<String> = []
    for name in names where !seen.insert(name).inserted {
      throw KernelError(.name, "A table cannot contain columns with duplicate name: \(name).RefId: S05017")
    }
    self.names = names
    self.columns = columns
  }

  /// Skips the checks.
  /// - Precondition: the names are distinct, the columns have equal length.
  package init(differentNames names: [String], columns: [Vector]) {
    self.names = names
    self.columns = columns
    rowCount = columns.first?.count ?? 0
    checkInvariants()
  }

  /// One column for each name, no name twice, `rowCount` rows in each column, and the columns of the key exist.
  func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      precondition(names.count == columns.count, "\(names.count) names for \(columns.count) columns")
      precondition(Set(names).count == names.count, "a name twice in \(names)")
      for (name, column) in zip(names, columns) {
        precondition(column.count == rowCount, "\(name) has \(column.count) of \(rowCount) rows")
      }
      for name in key?.columns ?? [] { precondition(columnIndex(name) != nil, "no column for the key \(name)") }
    #endif
  }

  /// The index of a column: an exact match, else one that ignores case.
  package func columnIndex(_ name: String) -> Int? {
    ColumnFinder.scan(names, for: name)
  }

  /// The index of a column that has to exist; see `ColumnFinder.matrixColumn` and `aliases`.
  package func existingColumnIndex(_ name: String) -> Int? {
    columnIndex(name) ?? ColumnFinder.matrixColumn(name, among: names)
      ?? ColumnFinder.scan(aliases.map(\.name), for: name).flatMap { columnIndex(aliases[$0].column) }
  }

  /// The names with `C0` in place of `col0`, where that is the column's own name.
  package func ownNames(_ written: [String]) -> [String] {
    written.map { name in
      guard let index = ColumnFinder.matrixColumn(name, among: names), columnIndex(name) == nil else { return name }
      return names[index]
    }
  }

  /// Returns these rows for another table.
  func copied(_ copyOfColumn: (Vector) throws -> Vector) rethrows -> TableSnapshot {
    var copy = self
    copy.columns = try columns.map(copyOfColumn)
    copy.index = index?.borrowed()
    return copy
  }

  /// Keeps the rows with these numbers, in this order.
  package mutating func keep(_ positions: [Int]) throws {
    columns = try columns.map { try $0.gather(positions) }
    rowCount = positions.count
    moveCount += 1
    index = nil
  }

  /// Keeps the rows with these numbers for good, and so frees the strings of the others.
  mutating func removeRows(besides positions: [Int]) throws {
    try keep(positions)
    for column in columns { column.freeUnusedStrings() }
  }

  package mutating func removeAllRows() throws {
    columns = try columns.map { try $0.emptyLike(capacity: 0) }
    rowCount = 0
    moveCount += 1
    index = nil
  }
}

/// What few tables have beside their columns. One object holds it all, so that a copy of a snapshot counts one
/// reference to it.
private final class RareTraits: Sendable {
  struct Values: Sendable {
    var key: TableKey?
    var version: SnapshotVersion?
    var intake = RowIntake()
    var cachePurge: CachePurge?
    var isTimeSeries = false
    var aliases: [(name: String, column: String)] = []
  }

  let values: Values
  let firstKeyName: String?

  init(_ values: Values) { (self.values, firstKeyName) = (values, values.key?.columns.first) }
}

extension TableSnapshot {
  private mutating func changeTraits(_ change: (inout RareTraits.Values) -> Void) {
    var values = rareTraits?.values ?? RareTraits.Values()
    change(&values)
    rareTraits = RareTraits(values)
  }

  var hasRareTraits: Bool { rareTraits != nil }

  /// The key; nil for a table without one.
  package var key: TableKey? {
    get { rareTraits?.values.key }
    set { if newValue != key { changeTraits { $0.key = newValue } } }
  }

  /// The index of the first key column; nil for a table without a key.
  @inline(__always)
  var firstKeyIndex: Int? { rareTraits?.firstKeyName.flatMap(columnIndex) }

  /// The version of an MVCC table; nil for other kinds.
  package var version: SnapshotVersion? {
    get { rareTraits?.values.version }
    set { if newValue !== version { changeTraits { $0.version = newValue } } }
  }

  /// What rows that are added to a stream table may leave out.
  var intake: RowIntake {
    get { rareTraits?.values.intake ?? RowIntake() }
    set { changeTraits { $0.intake = newValue } }
  }

  /// Which rows a stream table drops from memory; nil for none.
  var cachePurge: CachePurge? {
    get { rareTraits?.values.cachePurge }
    set { if newValue !== cachePurge { changeTraits { $0.cachePurge = newValue } } }
  }
  package var dropsRows: Bool { cachePurge != nil }

  /// Further names by which columns can be read. The name of a column comes first.
  package var aliases: [(name: String, column: String)] {
    get { rareTraits?.values.aliases ?? [] }
    set { changeTraits { $0.aliases = newValue } }
  }

  /// Rows of time-series tables: a null text is shown as null, an empty one as a text, and a CHAR as a number.
  package var isTimeSeries: Bool {
    get { rareTraits?.values.isTimeSeries ?? false }
    set { if newValue != isTimeSeries { changeTraits { $0.isTimeSeries = newValue } } }
  }
}
