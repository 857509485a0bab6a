import WeirHost

/// The runs of missing rows in some series, and the rows from which they are filled.
package struct GapFiller {
  /// Consecutive missing rows.
  package struct Gap {
    package let rows: Range<Int>
    /// The neighbours in the same series; nil at its ends.
    package let before: Int?
    package let after: Int?
  }

  package enum Source: Sendable {
    case previous, next
    /// The neighbour at the smaller distance; the previous one at equal distances.
    case nearest
  }

  /// In ascending order.
  package private(set) var gaps: [Gap] = []
  private let count: Int

  /// - Parameter series: ascending ranges of rows that fill each other; nil for one series of all rows.
  package init(count: Int, series: [Range<Int>]? = nil, isMissing: (Int) -> Bool) throws {
    self.count = count
    for rows in series ?? [0..<count] {
      var start = rows.lowerBound
      for row in rows.lowerBound...rows.upperBound {
        try Interruption.check(atRow: row)
        guard row == rows.upperBound || !isMissing(row) else { continue }
        if start < row {
          let (before, after) = (start > rows.lowerBound ? start - 1 : nil, row < rows.upperBound ? row : nil)
          gaps.append(Gap(rows: start..<row, before: before, after: after))
        }
        start = row + 1
      }
    }
  }

  /// For each row the row whose value it shows: itself, a neighbour of its gap, or -1 without one.
  ///
  /// - Parameters:
  ///   - times: the position of each row on the line; nil for the numbers of the rows.
  ///   - reach: the greatest distance to a neighbour. Rows that lie further away get `beyond`.
  package func rows(from source: Source, times: [Int64]? = nil, reach: Int64 = .max, beyond: Int = -1) -> [Int] {
    func distance(_ first: Int, _ second: Int) -> Int64 {
      times.map { $0[max(first, second)].clampedDifference($0[min(first, second)]) } ?? Int64(abs(first - second))
    }
    return rows { gap, row in
      var chosen = source == .next ? gap.after : gap.before
      if source == .nearest, let after = gap.after, chosen.map({ distance(row, after) < distance(row, $0) }) ?? true {
        chosen = after
      }
      return chosen.map { distance(row, $0) <= reach ? $0 : beyond } ?? -1
    }
  }

  /// For each row itself, and for a missing row the one that `choose` gives.
  package func rows(_ choose: (Gap, _ row: Int) -> Int) -> [Int] {
    var rows = Array(0..<count)
    for gap in gaps { for row in gap.rows { rows[row] = choose(gap, row) } }
    return rows
  }

  /// Visits the missing rows that have a neighbour on each side, as interpolation needs them.
  package func forEachEnclosed(_ body: (_ row: Int, _ before: Int, _ after: Int) throws -> Void) rethrows {
    for gap in gaps {
      guard let before = gap.before, let after = gap.after else { continue }
      for row in gap.rows { try body(row, before, after) }
    }
  }
}
