import WeirRuntime
import WeirTables

/// The first of all equal rows, among rows that come in parts.
///
///     let distinct = DistinctRows(columnCount: 2, isNumbered: false, budget)
///     for part in parts { try distinct.add(part) }
///     try distinct.finish { columns, _ in … }
final class DistinctRows {
  private let buckets: HashBuckets
  private let columnCount: Int
  private let isNumbered: Bool
  private var rowCount = 0

  /// - Parameters:
  ///   - compared: the columns that tell rows apart; nil for all.
  ///   - isNumbered: whether `finish` gives numbers by which the rows sort into their first order.
  init(columnCount: Int, compared: Range<Int>? = nil, isNumbered: Bool, _ budget: PartBudget) {
    buckets = HashBuckets(keys: Array(compared ?? 0..<columnCount), dropsRepetitions: true, budget)
    self.columnCount = columnCount
    self.isNumbered = isNumbered
  }

  func add(_ columns: [Vector]) throws {
    precondition(columns.count == columnCount, "a part has other columns")
    let numbers = rowCount..<rowCount + columns[0].count
    rowCount = numbers.upperBound
    try buckets.add(try columns + (isNumbered ? [Vector.rowNumbers(numbers)] : []))
  }

  /// Hands on the rows in at least one part.
  /// - Precondition: a part was added.
  func finish(_ take: (_ columns: [Vector], _ numbers: Vector?) throws -> Void) throws {
    try HashBuckets.forEach([buckets]) { sides in
      let columns = try buckets.firstOfEach(sides[0])
      try take(Array(columns.prefix(columnCount)), isNumbered ? columns.last : nil)
    }
  }
}
