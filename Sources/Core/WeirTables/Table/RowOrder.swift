/// Row numbers in ascending order.
package enum RowOrder {
  /// Rows of the table for each that is to be sorted, up to which a bit per row of the table is looked at sooner than
  /// rows are compared.
  private static let rowsPerNumberMax = 256

  /// - Precondition: all are in `0..<bound`.
  static func sort(_ rows: inout [Int], below bound: Int) {
    // An index gives the rows of a key from the last one on.
    if zip(rows, rows.dropFirst()).allSatisfy({ $0 > $1 }) { return rows.reverse() }
    guard rows.count > bound / rowsPerNumberMax, sortDifferent(&rows, below: bound) else { return rows.sort() }
  }

  /// The different ones of some rows that are in `0..<bound`, ascending.
  static func distinct(_ rows: [Int], below bound: Int) -> [Int] {
    let isAscending = zip(rows, rows.dropFirst()).allSatisfy { $0 < $1 }
    if isAscending, rows.first ?? 0 >= 0, rows.last ?? -1 < bound { return rows }
    var isThere = [Bool](repeating: false, count: bound)
    for row in rows where row >= 0 && row < bound { isThere[row] = true }
    return isThere.indices.filter { isThere[$0] }
  }

  /// The rows of `0..<bound` that are not among `rows`, ascending. -1 stands for none.
  package static func others(than rows: [Int], below bound: Int) -> [Int] {
    var isThere = [Bool](repeating: false, count: bound)
    for row in rows where row >= 0 { isThere[row] = true }
    return isThere.indices.filter { !isThere[$0] }
  }

  /// Takes the rows of a range from the front of ascending rows.
  /// - Returns: their offsets within the range.
  /// - Precondition: no row is before the range.
  package static func take(_ range: Range<Int>, from rows: inout ArraySlice<Int>) -> [Int] {
    let taken = rows.prefix { $0 < range.upperBound }
    rows = rows[taken.endIndex...]
    return taken.map { $0 - range.lowerBound }
  }

  /// By a bit for each row that is there.
  /// - Returns: false, with the rows as they were, when one comes twice.
  private static func sortDifferent(_ rows: inout [Int], below bound: Int) -> Bool {
    var isThere = [UInt64](repeating: 0, count: (bound + 63) / 64)
    for row in rows {
      let bit: UInt64 = 1 << UInt64(row & 63)
      guard isThere[row >> 6] & bit == 0 else { return false }
      isThere[row >> 6] |= bit
    }
    var next = 0
    for (word, bits) in isThere.enumerated() {
      var bits = bits
      while bits != 0 {
        rows[next] = word << 6 | bits.trailingZeroBitCount
        next += 1
        bits &= bits - 1
      }
    }
    return true
  }
}
