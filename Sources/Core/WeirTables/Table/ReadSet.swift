import WeirHost

/// The rows of one table that a transaction has read, followed from version to version.
///
///     var reads = ReadSet(of: first)
///     reads.add([3])
///     try reads.advance(to: newest)
///     if reads.outdated.contains(row) { throw conflict }
///
/// Writers keep no record for it. It compares the versions, so a write of the same values is no change.
struct ReadSet {
  /// The version that the row numbers belong to.
  private var snapshot: TableSnapshot
  /// All rows below this number were read.
  private var prefixCount = 0
  private var otherRows: Set<Int> = []
  /// The rows that have changed since they were read.
  private(set) var outdated: Set<Int> = []
  /// The key columns of the rows that were deleted since they were read; empty without such rows.
  private var deletedKeys: [Vector] = []

  /// Whether no write can conflict with the reads.
  var isCurrent: Bool { outdated.isEmpty && deletedKeys.isEmpty }

  init(of snapshot: TableSnapshot) { self.snapshot = snapshot }

  /// - Parameter rows: nil for all.
  mutating func add(_ rows: [Int]?) {
    if let rows { otherRows.formUnion(rows) } else { prefixCount = snapshot.rowCount }
  }

  /// Keeps only the outdated rows, so that the transaction's own changes add none.
  mutating func endReading() throws {
    if !deletedKeys.isEmpty { outdated.formUnion(try rowsWithDeletedKeys(among: try keyColumns())) }
    prefixCount = 0
    otherRows = outdated
  }

  /// The rows of some key columns that have the key of a row that was read and then deleted.
  func rowsWithDeletedKeys(among keys: [Vector]) throws -> [Int] {
    guard let count = deletedKeys.first?.count else { return [] }
    let batch = try BatchKeys(try afterDeletedKeys(keys))
    return (0..<batch.count - count).filter { batch.firstRow(equalTo: count + $0) < count }
  }

  private func afterDeletedKeys(_ keys: [Vector]) throws -> [Vector] {
    deletedKeys.isEmpty ? keys : try zip(deletedKeys, keys).map { try Vector.concatenated([$0, $1]) }
  }

  private func keyColumns() throws -> [Vector] {
    try snapshot.key?.indices(in: snapshot).map { snapshot.columns[$0] } ?? []
  }

  /// Finds the rows in another version of the table.
  /// - Throws: `.memory`, `.interrupted`; the set is then unchanged.
  mutating func advance(to next: TableSnapshot) throws {
    if next.moveCount == snapshot.moveCount, next.rowCount >= snapshot.rowCount {
      let isSame = next.names == snapshot.names && next.columns.elementsEqual(snapshot.columns, by: ===)
      let rows = isSame ? [] : Array(0..<prefixCount) + otherRows.filter { $0 >= prefixCount }
      outdated.formUnion(try differing(rows, from: rows, of: next))
    } else {
      try follow(try origins(of: next), to: next)
    }
    snapshot = next
  }

  /// - Parameter origins: for each row of `next` the row that it was; nil for a row that was not found.
  private mutating func follow(_ origins: [Int?], to next: TableSnapshot) throws {
    let kept = origins.indices.filter { row in origins[row].map { $0 < prefixCount || otherRows.contains($0) } == true }
    var changed = Set(try differing(kept.compactMap { origins[$0] }, from: kept, of: next))
    changed.formUnion(kept.filter { origins[$0].map(outdated.contains) == true })
    if kept.count < prefixCount + otherRows.count(where: { $0 >= prefixCount }) {
      if next.key == nil {
        // Any row that was not found may be the new form of one that was read.
        changed.formUnion(origins.indices.filter { origins[$0] == nil })
      } else {
        let deleted: [Int] = otherRows.union(0..<prefixCount).subtracting(kept.compactMap { origins[$0] }).sorted()
        deletedKeys = try afterDeletedKeys(try keyColumns().map { try $0.gather(deleted) })
      }
    }
    prefixCount = 0
    otherRows = changed.union(kept)
    outdated = changed
  }

  /// The column of `next` with the name and the type of an own one.
  private func column(_ index: Int, in next: TableSnapshot) -> Vector? {
    guard let place = next.names.firstIndex(of: snapshot.names[index]) else { return nil }
    let (own, other) = (snapshot.columns[index], next.columns[place])
    return own.type == other.type && own.storage == other.storage && own.scale == other.scale ? other : nil
  }

  /// Matches rows by their key, or else by their values. Equal rows are matched in their order.
  private func origins(of next: TableSnapshot) throws -> [Int?] {
    let columns = try snapshot.names.indices.compactMap { index -> Vector? in
      guard next.key?.contains(snapshot.names[index]) ?? true, let other = column(index, in: next),
        !other.storage.isNested
      else { return nil }
      return try Vector.concatenated([snapshot.columns[index], other])
    }
    guard !columns.isEmpty else { return Array(repeating: nil, count: next.rowCount) }
    let batch = try BatchKeys(columns)
    // The unmatched rows of each value form a list that begins at `heads[firstRow]`.
    var heads = [Int?](repeating: nil, count: batch.count)
    var links = [Int?](repeating: nil, count: snapshot.rowCount)
    for row in links.indices.reversed() { links[row] = exchange(&heads[batch.firstRow(equalTo: row)], with: row) }
    return (snapshot.rowCount..<batch.count).map { row in
      let first = batch.firstRow(equalTo: row)
      return heads[first].flatMap { exchange(&heads[first], with: links[$0]) }
    }
  }

  /// Those of `others`, which are rows of `next`, that differ from the own row at the same index of `rows`.
  private func differing(_ rows: [Int], from others: [Int], of next: TableSnapshot) throws -> [Int] {
    var found: [Int] = []
    for index in snapshot.columns.indices where !rows.isEmpty {
      guard let column = column(index, in: next) else { return others }
      let (before, after) = (try snapshot.columns[index].gather(rows), try column.gather(others))
      let places =
        try before.rows(differingFrom: after)
        ?? rows.indices.filterRows { try !ObjectEquality.equals(before.cell(at: $0), after.cell(at: $0), tolerance: 0) }
      found += places.map { others[$0] }
    }
    return found
  }
}
