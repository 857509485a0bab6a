import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// A column that a query can name: a vector of a table, and which list of rows picks from it.
struct SourceColumn {
  private enum Content {
    case vector(Vector)
    case deferred(DeferredColumn)
  }

  private let content: Content
  let type: ElementType
  /// Whether each row is known to have a list.
  let hasLists: Bool
  /// See `KeyComparisons`.
  let isFolderKey: Bool
  let keyLabel: ColumnLabel?
  /// See `FileNaming`.
  var isFileName: Bool
  /// Index into the lists of rows; all columns of one table share theirs, however often tables are joined.
  var part: Int

  init(vector: Vector, part: Int) {
    content = .vector(vector)
    type = vector.type
    hasLists = vector.storage == .array
    isFolderKey = KeyComparisons.isKey(vector)
    keyLabel = KeyComparisons.spelledLabel(of: vector)
    isFileName = vector.label === ColumnLabel.fileName
    self.part = part
  }

  init(_ column: DeferredColumn, _ type: ElementType, part: Int) {
    content = .deferred(column)
    self.type = type
    hasLists = false
    isFolderKey = column.stored.map { KeyComparisons.isKey($0.rows.shape.columns[$0.index]) } ?? false
    keyLabel = column.stored.flatMap { KeyComparisons.spelledLabel(of: $0.rows.shape.columns[$0.index]) }
    isFileName = column.stored.map { $0.rows.shape.columns[$0.index].label === ColumnLabel.fileName } ?? false
    self.part = part
  }

  private init(_ other: SourceColumn, like own: SourceColumn) {
    content = other.content
    type = other.isUncomputed ? own.type : other.type
    hasLists = own.hasLists
    isFolderKey = own.isFolderKey
    keyLabel = own.keyLabel
    isFileName = own.isFileName
    part = other.part
  }

  /// A column with the elements of `other`, which expressions treat as they treat this one.
  func replaced(by other: SourceColumn) -> SourceColumn { SourceColumn(other, like: self) }

  /// Whether reading the column is an error; see `uncomputed`.
  var isUncomputed: Bool {
    if case .deferred(let column) = content { column.isUncomputed } else { false }
  }

  /// All elements, which the lists of rows pick from.
  func vector(_ threads: any Threads = SerialThreads()) throws -> Vector {
    switch content {
    case .vector(let vector): vector
    case .deferred(let column): try column.vector(threads)
    }
  }

  /// The elements at some positions; null for -1.
  func vector(at positions: [Int], _ threads: any Threads) throws -> Vector {
    if case .deferred(let column) = content, let few = try column.few(at: positions, threads) { return few }
    return try vector(threads).gather(positions, threads).withoutLargeDictionary()
  }

  /// The elements at some positions, or all of them for nil, under a header of their own.
  func rows(at positions: [Int]?, _ threads: any Threads) throws -> Vector {
    try positions.map { try vector(at: $0, threads) } ?? vector(threads).sharingHeader()
  }

  /// The partitions that this is a column of; nil for any other source.
  var stored: (rows: SegmentRows, index: Int)? {
    if case .deferred(let column) = content { column.stored } else { nil }
  }

  /// Whether asking for the elements takes time.
  var isDeferred: Bool {
    if case .deferred = content { true } else { false }
  }
}

/// A column that is computed when it is first read.
final class DeferredColumn: Sendable {
  private let make: @Sendable (any Threads) throws -> Vector
  private let known = Mutex<Vector?>(nil)
  let stored: (rows: SegmentRows, index: Int)?
  private let partialReadCount = Atomic(0)

  /// The number of partial reads after which the whole column is read and kept.
  private static let partialReadsMax = 4

  init(uncomputed name: String) {
    make = { _ in throw KernelError(.name, "the column `\(name)` is not computed here") }
    stored = nil
  }

  var isUncomputed: Bool { stored == nil }

  init(_ index: Int, of rows: SegmentRows) {
    make = { try rows.column(index, $0) }
    stored = (rows, index)
  }

  /// The elements at some positions, read without the others; nil when that saves nothing.
  func few(at positions: [Int], _ threads: any Threads) throws -> Vector? {
    guard let stored, known.withLock({ $0 == nil }),
      partialReadCount.wrappingAdd(1, ordering: .relaxed).newValue <= DeferredColumn.partialReadsMax
    else { return nil }
    return try stored.rows.column(stored.index, at: positions, threads)
  }

  func vector(_ threads: any Threads) throws -> Vector {
    if let vector = known.withLock({ $0 }) { return vector }
    let vector = try make(threads)
    known.withLock { $0 = vector }
    return vector
  }
}

/// The rows that a query starts from. Columns of joined tables are not put together before an expression needs them.
package struct SourceRows {
  /// In the order of the columns; a name can occur twice, and then means the first.
  package var names: [String]
  var columns: [SourceColumn]
  /// For each part the rows of its table, -1 for a row of nulls; nil for all rows in order.
  package var parts: [[Int]?]
  package var rowCount: Int
  /// Columns that `*` leaves out: keys that a join shows once.
  var hidden: Set<Int> = []
  /// The index of the `InstantColumn` of each column that has one. Those columns are hidden.
  var instants: [Int: Int] = [:]
  var qualifiers = TableQualifiers()
  /// The table with a key that these are all rows of.
  var keyed: KeyedRows?
  /// Row numbers by which the rows would have to be sorted to be in their written order; nil when they are in it. Only
  /// a `group by` whose aggregates do not depend on the order gets such rows.
  var writtenOrder: [[Int]]?
  /// The key of the one table that these columns are.
  var key: TableKey?
  /// What columns are prefixed with when this is the right side of a join and the left one has their names.
  var name: String?

  /// One row without columns: a query without `from`.
  static let none = SourceRows(names: [], columns: [], parts: [nil], rowCount: 1)

  init(names: [String], columns: [SourceColumn], parts: [[Int]?], rowCount: Int) {
    self.names = names
    self.columns = columns
    self.parts = parts
    self.rowCount = rowCount
    if columns.last?.isFileName == true { hidden = [columns.count - 1] }
    guard names.contains(where: InstantColumn.isName) else { return }
    instants = InstantColumn.pairs(among: names)
    hidden = Set(names.indices.filter { InstantColumn.isName(names[$0]) })
  }

  /// All rows of a table.
  package init(_ snapshot: TableSnapshot, name: String?) {
    self.init(
      names: snapshot.names, columns: snapshot.columns.map { SourceColumn(vector: $0, part: 0) }, parts: [nil],
      rowCount: snapshot.rowCount)
    key = snapshot.key
    if let name { qualify(name) }
  }

  /// All rows of a snapshot of `table`, which can be found by its key.
  init(_ snapshot: TableSnapshot, of table: Table, name: String?) {
    self.init(snapshot, name: name)
    if table.kind.overwrites { keyed = KeyedRows(table: table, snapshot: snapshot) }
  }

  /// Adds a hidden column for each of the `aliases` of the snapshot that these rows are.
  mutating func addAliases(of snapshot: TableSnapshot) {
    guard !snapshot.aliases.isEmpty else { return }
    for (alias, column) in snapshot.aliases {
      guard index(of: alias) == nil, let place = snapshot.columnIndex(column) else { continue }
      hidden.insert(names.count)
      names.append(alias)
      columns.append(columns[place])
    }
  }

  /// Makes the visible columns known under `name`, too.
  mutating func qualify(_ name: String) {
    self.name = name
    guard !hidden.isEmpty else { return qualifiers.add(name, .init(names)) }
    let shown = visible
    qualifiers.add(name, .init(shown.map { names[$0] }, at: shown))
  }

  /// Gives the rows of one table another name, or none.
  mutating func rename(to name: String?) {
    self.name = nil
    qualifiers = TableQualifiers()
    if let name { qualify(name) }
  }

  /// The place of a column by its name: exactly, or else without regard to case.
  func index(of name: String) -> Int? {
    if let exact = names.firstIndex(of: name) { return exact }
    let lowered = name.lowercased()
    return names.firstIndex { $0.lowercased() == lowered }
  }

  var visible: [Int] { names.indices.filter { !hidden.contains($0) } }

  /// One column with all its rows.
  package func column(_ index: Int, _ threads: any Threads = SerialThreads()) throws -> Vector {
    try columns[index].rows(at: parts[columns[index].part], threads)
  }

  var queryColumns: QueryColumns {
    let made = QueryColumns(
      names: names, qualifiers: qualifiers, texts: columns.indices.filter { columns[$0].type.isLiteral },
      lists: columns.indices.filter { columns[$0].hasLists },
      folderKeys: columns.indices.filter { columns[$0].isFolderKey },
      keyLabels: columns.indices.reduce(into: [:]) { $0[$1] = columns[$1].keyLabel })
    made.types = columns.map(\.type)
    return made
  }

  /// The visible columns as a table.
  func table() throws -> Table {
    var result = QueryResult()
    for index in visible { result.append(names[index], try column(index)) }
    return try result.table()
  }
}

extension SourceRows {
  /// Both sides beside each other, row for row as `pairs` has it.
  ///
  /// - Parameters:
  ///   - hiddenLeft: columns of `left` that `*` leaves out.
  ///   - hiddenRight: likewise.
  package static func joined(
    _ left: SourceRows, _ right: SourceRows, _ pairs: JoinedRows, hiddenLeft: Set<Int> = [], hiddenRight: Set<Int> = []
  ) -> SourceRows {
    let shift = left.columns.count
    let parts = left.parts.map { compose($0, pairs.left) } + right.parts.map { compose($0, pairs.right) }
    var moved = right.columns
    for index in moved.indices { moved[index].part += left.parts.count }
    var result = SourceRows(names: left.names, columns: left.columns + moved, parts: parts, rowCount: pairs.right.count)
    result.hidden = left.hidden.union(hiddenLeft).union(right.hidden.union(hiddenRight).map { $0 + shift })
    var taken = Set(left.names.indices.filter { !result.hidden.contains($0) }.map { left.names[$0] })
    for (index, name) in right.names.enumerated() {
      guard !result.hidden.contains(index + shift), taken.contains(name) else {
        // Expressions find such a column by its name alone.
        result.names.append(InstantColumn.isName(name) ? "\(name) \(index + shift)" : name)
        continue
      }
      let prefixed = "\(right.name ?? "right")_\(name)"
      taken.insert(prefixed)
      result.names.append(prefixed)
    }
    result.instants = left.instants
    for (column, own) in right.instants { result.instants[column + shift] = own + shift }
    result.qualifiers = left.qualifiers
    result.qualifiers.add(right.qualifiers, shiftedBy: shift)
    return result
  }

  /// Shows the keys of a join once, with the values of the side that has them. With a table's name in front, they are
  /// what they are in that table.
  mutating func mergeKeys(_ keys: [(left: Int, right: Int)]) throws {
    var moved: [Int: Int] = [:]
    for key in keys {
      let (left, right) = (try column(key.left), try column(key.right))
      let rows = (0..<rowCount).map { left.isNull(at: $0) ? rowCount + $0 : $0 }
      let merged = try JoinKeys.stacked(left, right).gather(rows)
      moved[key.left] = columns.count
      hidden.formUnion([key.right, columns.count])
      if !InstantColumn.isName(names[key.left]) { hidden.remove(key.left) }
      names.append(names[key.left])
      columns.append(columns[key.left])
      parts.append(nil)
      columns[key.left] = SourceColumn(vector: merged, part: parts.count - 1)
    }
    qualifiers = qualifiers.moving(moved)
  }

  /// Adds a column of as many values as there are rows.
  mutating func append(_ name: String, _ vector: Vector) {
    parts.append(nil)
    columns.append(SourceColumn(vector: vector, part: parts.count - 1))
    names.append(name)
  }

  /// The rows of a table behind a choice of rows; -1 stays.
  static func compose(_ part: [Int]?, _ rows: [Int]?) -> [Int]? {
    guard let rows else { return part }
    guard let part else { return rows }
    return part.withUnsafeBufferPointer { part in rows.map { $0 < 0 ? -1 : part[$0] } }
  }
}
