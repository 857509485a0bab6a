import WeirQueries
import WeirRuntime
import WeirTables

/// The rows of one partition of a `DistributedStep`, sorted by `order`.
struct PartitionTable {
  var columns: [Vector]
  /// The keys that sort the rows of all partitions as one process has them. Empty where that order is the order of the
  /// partitions, or where no later step needs it.
  var order: [SortKey] = []
  /// After a step that deals rows: the first row for each target, and then the number of rows.
  var offsets: [Int] = []
  /// The names of the columns, after a query that has run as a whole. Those of a pivot depend on the rows.
  var names: [String]?
  /// Whether such a query has only aggregates over all rows.
  var isScalar = false

  /// The bits of a row number that count the rows of one partition.
  private static let rowBits = 40

  var rowCount: Int { columns[0].count }

  /// The keys of the order; row numbers for the rows of an ordered partition.
  func keys(partition: Int) throws -> [SortKey] {
    guard order.isEmpty else { return order }
    let first = partition << Self.rowBits
    return [SortKey(try Vector.rowNumbers(first..<first + rowCount))]
  }

  /// - Parameter rows: nil for all.
  func keeping(_ rows: [Int]?) throws -> PartitionTable {
    guard let rows else { return self }
    return PartitionTable(columns: try columns.map { try $0.gather(rows) }, order: try order.gathered(rows))
  }

  func sorted() throws -> PartitionTable { try order.isEmpty ? self : keeping(SortKernel.order(keys: order)) }

  /// The rows by the hashes of their keys, with `offsets` for `count` targets.
  func dealt(by keys: [Vector], into count: Int) throws -> PartitionTable {
    var targets = [UInt64](repeating: 0, count: rowCount + 1)
    for key in keys { HashBuckets.mix(key, rows: 0..<rowCount, into: &targets) }
    targets.removeLast()
    var offsets = [Int](repeating: 0, count: count + 1)
    for row in targets.indices {
      targets[row] = ((targets[row] >> 32) &* UInt64(count)) >> 32
      offsets[Int(targets[row]) + 1] += 1
    }
    for target in 0..<count { offsets[target + 1] += offsets[target] }
    var next = offsets
    var rows = [Int](repeating: 0, count: targets.count)
    for (row, target) in targets.enumerated() {
      rows[next[Int(target)]] = row
      next[Int(target)] += 1
    }
    var result = try keeping(rows)
    result.offsets = offsets
    return result
  }

  /// A table of these rows, with `offsets` for `count` ranges of the order.
  /// - Parameter samples: sorted rows of all partitions, which give the limits of the ranges.
  func cut(at samples: PartitionTable, into count: Int) throws -> PartitionTable {
    var result = self
    result.offsets = [Int](repeating: 0, count: count) + [rowCount]
    guard rowCount > 0, samples.rowCount > 0 else { return result }
    let limits = try samples.keeping((1..<count).map { $0 * samples.rowCount / count })
    let both = try PartitionTable(
      [self, limits].map { PartitionTable(columns: [$0.order[0].vector], order: $0.order) })
    var target = 1
    for (position, row) in try SortKernel.order(keys: both.order).enumerated() where row >= rowCount {
      result.offsets[target] = position - (target - 1)
      target += 1
    }
    return result
  }
}

// The names of a table that travels tell the types that Arrow lacks, and the directions of the keys.
extension PartitionTable {
  /// A scalar is a SYMBOL only if it is null, and the type must not depend on the rows.
  init(_ result: QueryResult) throws {
    let columns = try result.columns.map { try result.isScalar && $0.type == .symbol ? $0.cast(to: .string) : $0 }
    self.init(columns: columns, names: ColumnNames.unique(result.names), isScalar: result.isScalar)
  }

  /// The rows of several tables. Those without rows may have guessed their types, and do not count.
  init(_ pieces: [PartitionTable]) throws {
    let filled = pieces.filter { $0.rowCount > 0 }
    self = filled.first ?? pieces[0]
    guard filled.count > 1 else { return }
    func joined(_ column: (PartitionTable) -> Vector) throws -> Vector {
      var all = ColumnBuilder(capacity: filled.reduce(0) { $0 + $1.rowCount })
      for piece in filled { try all.add(.vector(column(piece)), count: piece.rowCount) }
      return try all.finish()
    }
    columns = try columns.indices.map { index in try joined { $0.columns[index] } }
    order = try order.enumerated().map { index, key in key.with(try joined { $0.order[index].vector }) }
  }

  init(decoding table: TableSnapshot) throws {
    columns = []
    for (name, stored) in zip(table.names, table.columns) {
      let words = name.split(separator: "_")
      guard words.count == 4, let type = UInt8(words[1]).flatMap(ElementType.init) else {
        throw KernelError.value("the column `\(name)` does not come from a step")
      }
      let column =
        try stored.type == type
        ? stored : type == .void ? .repeating(.void, count: stored.count) : stored.cast(to: type)
      if words[2] == "column" {
        columns.append(column)
      } else {
        order.append(SortKey(column, descending: words[2] == "down", nullsFirst: Bool(String(words[3]))))
      }
    }
  }

  func encoded() throws -> TableSnapshot {
    let roles =
      columns.map { _ in "column_nil" }
      + order.map { "\($0.descending ? "down" : "up")_\($0.nullsFirst?.description ?? "nil")" }
    let all = try (columns + order.map(\.vector)).map { try $0.isEmpty && $0.type == .any ? .empty(.double) : $0 }
    return try TableSnapshot(names: all.indices.map { "c\($0)_\(all[$0].type.rawValue)_\(roles[$0])" }, columns: all)
  }
}

extension SortKey {
  fileprivate func with(_ vector: Vector) -> SortKey { SortKey(vector, descending: descending, nullsFirst: nullsFirst) }
}

extension [SortKey] {
  /// - Parameter rows: nil for all.
  func gathered(_ rows: [Int]?) throws -> [SortKey] {
    try map { key in try rows.map { key.with(try key.vector.gather($0)) } ?? key }
  }
}
