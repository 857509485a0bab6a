import WeirHost
import WeirTables

/// Pairs the rows of two tables that have the same columns.
///
/// Equality within a tolerance is not transitive, so rows cannot be hashed. The numbers of each floating-point column
/// are sorted into clusters of close neighbours; the rows are then grouped by exact values and clusters, and merged
/// within each group.
struct RowMatcher {
  /// The rows without an equal partner, ascending.
  struct Unmatched {
    var missing: [Int] = []
    var extra: [Int] = []
    var different: [(expected: Int, actual: Int)] = []
  }

  let expected: TableSnapshot
  let actual: TableSnapshot

  func matchByPosition() throws -> Unmatched {
    let common = min(expected.rowCount, actual.rowCount)
    var rows = Unmatched(missing: Array(common..<expected.rowCount), extra: Array(common..<actual.rowCount))
    for row in 0..<common where try !areEqual(row, row, in: expected.columns.indices) {
      rows.different.append((row, row))
    }
    return rows
  }

  func matchAsMultisets(keyColumns: [Int]?) throws -> Unmatched {
    // Most results have the same order on both sides.
    if expected.rowCount == actual.rowCount,
      try (0..<actual.rowCount).allSatisfy({ try areEqual($0, $0, in: expected.columns.indices) })
    {
      return Unmatched()
    }
    // Each of these vectors has the rows of `expected`, then those of `actual`.
    let columns = try zip(expected.columns, actual.columns).map(Self.joined)
    let keys = try columns.map { $0.type == .double ? try Self.clusters($0) : $0 }
    let inexact = columns.indices.filter { columns[$0].type == .double }
    var rows = try merge(keys: keys, numbers: inexact.map { columns[$0] }, inexact: inexact)
    guard !rows.missing.isEmpty, !rows.extra.isEmpty else { return rows }
    let chosen = try keyColumns ?? uniquePrefix(keys) ?? columns.indices.filter { !inexact.contains($0) }
    if !chosen.isEmpty { try pair(&rows, by: chosen.map { keys[$0] }) }
    return rows
  }

  private func areEqual(_ own: Int, _ other: Int, in columns: some Sequence<Int>) throws -> Bool {
    try Interruption.check(atRow: own)
    return try columns.allSatisfy {
      try ResultComparison.areEqual(expected.columns[$0].cell(at: own), actual.columns[$0].cell(at: other))
    }
  }

  private func merge(keys: [Vector], numbers: [Vector], inexact: [Int]) throws -> Unmatched {
    let groups = try RowGrouping.make(keys: keys, threads: SerialThreads()).ids
    let order = try SortKernel.order(keys: ([groups] + numbers).map { SortKey($0) })
    var rows = Unmatched()
    // The rows of one group and one side that wait for a partner, in sorted order.
    var waiting: ArraySlice<Int> = []
    func giveUp(_ row: Int) {
      if row < expected.rowCount { rows.missing.append(row) } else { rows.extra.append(row - expected.rowCount) }
    }
    sweep: for row in order {
      while let first = waiting.first {
        if groups.pointer(Int32.self)[first] == groups.pointer(Int32.self)[row] {
          if (first < expected.rowCount) == (row < expected.rowCount) { break }
          if try areEqual(min(first, row), max(first, row) - expected.rowCount, in: inexact) {
            waiting.removeFirst()
            continue sweep
          }
        }
        giveUp(waiting.removeFirst())
      }
      waiting.append(row)
    }
    waiting.forEach(giveUp)
    return Unmatched(missing: rows.missing.sorted(), extra: rows.extra.sorted())
  }

  /// Turns a missing and an extra row with the same key into a different one.
  private func pair(_ rows: inout Unmatched, by keys: [Vector]) throws {
    let groups = try RowGrouping.make(keys: keys, threads: SerialThreads()).ids
    let group = { (row: Int) in groups.pointer(Int32.self)[row] }
    var extra = Dictionary(grouping: rows.extra.reversed()) { group($0 + expected.rowCount) }
    var missing: [Int] = []
    for row in rows.missing {
      if let other = extra[group(row)]?.popLast() { rows.different.append((row, other)) } else { missing.append(row) }
    }
    (rows.missing, rows.extra) = (missing, extra.values.joined().sorted())
  }

  /// The fewest leading columns that identify the rows of `expected`; nil when that takes all columns.
  private func uniquePrefix(_ keys: [Vector]) throws -> [Int]? {
    var prefix: [Vector] = []
    for (index, key) in keys.dropLast().enumerated() {
      let groups = try RowGrouping.make(keys: prefix + [key.slice(0, expected.rowCount)], threads: SerialThreads())
      if groups.groupCount == expected.rowCount { return Array(0...index) }
      prefix = [groups.ids]
    }
    return nil
  }

  /// Both columns as one; of DOUBLE when its elements are compared with a tolerance.
  private static func joined(_ own: Vector, _ other: Vector) throws -> Vector {
    if own.rowType == .any {
      return try FixedVector.ofDoubles(
        [own, other].flatMap { column in try (0..<column.count).map { try digest(column.cell(at: $0)) } })
    }
    let type = own.type.isFloating ? .double : own.type == .symbol ? .string : own.type
    let both = try Vector.empty(type, capacity: own.count + other.count, scale: own.scale)
    for column in [own, other] { try both.append(contentsOf: column) }
    return both
  }

  /// A sort key for a nested value. It is a sum of positive terms, so the digests of equal values are close.
  private static func digest(_ value: borrowing Cell) throws -> Double {
    try ValueWalk.check()
    if let vector = value.vector {
      return try (0..<vector.count).reduce(1) { try $0 + Double($1 + 2).squareRoot() * digest(vector.cell(at: $1)) }
    }
    guard value.isScalar, value.elementType.isFloating, !value.isNull, value.rawDouble.isFinite else {
      let hash = value.text.utf8.reduce(UInt32(0x811C_9DC5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
      return Double(hash) / Double(UInt32.max)
    }
    return value.rawDouble < 0 ? -0.7 * value.rawDouble : value.rawDouble
  }

  /// An INT for each number; close numbers have the same.
  private static func clusters(_ numbers: Vector) throws -> Vector {
    let clusters = try FixedVector(.int, count: numbers.count)
    var (cluster, previous) = (Int32(0), 0.0)
    for row in try SortKernel.order(keys: [SortKey(numbers)]) {
      let number = numbers.pointer(Double.self)[row]
      if !ResultComparison.areClose(previous, number) { cluster += 1 }
      (clusters.pointer(Int32.self)[row], previous) = (cluster, number)
    }
    return clusters
  }
}
