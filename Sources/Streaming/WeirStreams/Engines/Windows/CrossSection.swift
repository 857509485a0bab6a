import WeirTables

/// The latest row of each key.
struct CrossSection {
  private(set) var rows: TableSnapshot
  private let keyColumns: [Int]
  private var keys: GroupNumbers
  /// For each key its row; -1 for one that has none.
  private var places: [Int] = []
  /// The key of each row.
  private var owners: [Int] = []
  /// The changes since `commit`. Undoing them costs less than a copy of all rows for each batch.
  private var journal: [Change] = []
  /// Elements that were written over others since the texts were put together.
  private var overwrittenCount = 0

  private enum Change {
    /// The number of rows before an update, and the old values of those that it overwrote.
    case updated(rowCount: Int, places: [Int], values: [Vector])
    case cleared(TableSnapshot, owners: [Int])
  }

  init(_ shape: TableSnapshot, keyColumns: [Int]) throws {
    self.keyColumns = keyColumns
    keys = try GroupNumbers(keyColumns.map { shape.columns[$0] })
    rows = shape
    rows.columns = try shape.columns.map { try $0.emptyLike(capacity: 16) }
  }

  func encode(into writer: inout StateWriter) throws {
    for column in rows.columns { writer.add(column) }
    try writer.add([rows.rowCount])
    for key in keys.keys { writer.add(key) }
    try writer.add(places)
  }

  mutating func decode(_ reader: inout StateReader) throws {
    rows.columns = try reader.columns(like: rows.columns)
    rows.rowCount = try reader.integers(1)[0]
    try keys.restore(try reader.columns(like: keys.keys))
    places = try reader.integers(keys.keys.isEmpty ? nil : keys.count)
    guard rows.columns.allSatisfy({ $0.count == rows.rowCount }), places.allSatisfy({ $0 < rows.rowCount }) else {
      throw RunningFunction.damaged
    }
    owners = Array(repeating: -1, count: rows.rowCount)
    for (key, place) in places.enumerated() where place >= 0 { owners[place] = key }
    guard !owners.contains(-1) else { throw RunningFunction.damaged }
  }

  /// Keeps the changes so far for good.
  mutating func commit() { journal.removeAll(keepingCapacity: true) }

  /// Undoes the changes since the last `commit`.
  /// - Throws: `.memory`
  mutating func takeBack() throws {
    while let change = journal.popLast() {
      switch change {
      case .updated(let count, let overwritten, let values):
        while owners.count > count { places[owners.removeLast()] = -1 }
        (rows.columns, rows.rowCount) = (rows.columns.map { $0.slice(0, count) }, count)
        for (own, old) in zip(rows.columns, values) {
          for (index, place) in overwritten.enumerated() { try own.set(place, old.cell(at: index)) }
        }
      case .cleared(let former, let keys):
        (rows, owners) = (former, keys)
        for (place, key) in keys.enumerated() { places[key] = place }
      }
    }
  }

  /// Takes rows in.
  /// - Returns: for each its row here.
  @discardableResult
  mutating func update(_ batch: TableSnapshot, _ range: Range<Int>) throws -> [Int] {
    let isWhole = range.count == batch.rowCount
    let columns = isWhole ? batch.columns : batch.columns.map { $0.slice(range.lowerBound, range.count) }
    let ids = try keys.ids(of: keyColumns.map { columns[$0] }, rowCount: range.count)
    while places.count < keys.count { places.append(-1) }
    let overwritten = ids.map { places[$0] }.filter { $0 >= 0 }
    let old = overwritten.isEmpty ? [] : try rows.columns.map { try $0.gather(overwritten) }
    journal.append(.updated(rowCount: rows.rowCount, places: overwritten, values: old))
    var (added, overwrite) = ([Int](), RowOverwrite())
    for (row, id) in ids.enumerated() {
      guard places[id] < 0 else {
        overwrite.pairs.append((places[id], row))
        continue
      }
      places[id] = owners.count
      owners.append(id)
      added.append(row)
    }
    for index in columns.indices {
      if !added.isEmpty { try rows.columns[index].append(contentsOf: try columns[index].gather(added)) }
      guard !overwrite.pairs.isEmpty, !keyColumns.contains(index) else { continue }
      try RowOverwrite.prepare(&rows.columns[index])
      try overwrite.write(columns[index], to: rows.columns[index])
    }
    rows.rowCount = owners.count
    overwrittenCount += overwrite.pairs.count
    if overwrittenCount > 4 * rows.rowCount + 1000 { try packTexts() }
    return ids.map { places[$0] }
  }

  /// Overwrites the row of a key for good.
  /// - Parameter values: scalars of the types of the columns.
  /// - Returns: false, with nothing done, for a key without a row.
  mutating func overwrite(_ values: UnsafePointer<Cell>) throws -> Bool {
    guard let key = keys.known(values, at: keyColumns), key < places.count, places[key] >= 0 else { return false }
    for index in rows.columns.indices { try RowOverwrite.prepare(&rows.columns[index]) }
    for index in rows.columns.indices where !keyColumns.contains(index) {
      try rows.columns[index].set(places[key], values[index])
    }
    overwrittenCount += 1
    if overwrittenCount > 4 * rows.rowCount + 1000 { try packTexts() }
    return true
  }

  /// Texts that were overwritten stay in the memory of their column.
  private mutating func packTexts() throws {
    overwrittenCount = 0
    for place in rows.columns.indices where rows.columns[place].storage == .string {
      let packed = try rows.columns[place].emptyLike(capacity: rows.rowCount)
      for row in 0..<rows.rowCount { try packed.append(rows.columns[place].cell(at: row)) }
      rows.columns[place] = packed
    }
  }

  mutating func removeAll() throws {
    let empty = try rows.columns.map { try $0.emptyLike(capacity: $0.count) }
    journal.append(.cleared(rows, owners: owners))
    for key in owners { places[key] = -1 }
    (rows.columns, rows.rowCount, owners) = (empty, 0, [])
  }
}
