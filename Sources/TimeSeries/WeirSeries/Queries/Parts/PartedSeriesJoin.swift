import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a `SeriesJoin` in parts, and spills the joined rows. If the side that does not drive the join fits, the other
/// passes it part by part. Otherwise both are dealt into buckets, and the joined rows are sorted back into their order.
struct PartedSeriesJoin {
  let kind: JoinKind
  /// The left side, then the right one.
  let sides: [PartedScan]
  /// For each side the values that have to be equal.
  let keys: [[VectorExpression]]
  /// The joined columns that are read, ascending.
  let wanted: [Int]
  let budget: PartBudget

  func rows(_ join: (RowBatch, RowBatch) throws -> (rows: RowBatch, pairs: JoinedRows)) throws -> any RowSource {
    // These joins list the right rows without a partner last.
    let hasTail = kind == .right || kind == .full
    let driver = kind.keepsRight && !hasTail ? 1 : 0
    let width = sides.reduce(0) { $0 + $1.binding.source.columns.count }
    /// The number of the driving row, the wanted columns, and the number of a right row without a partner.
    func joined(_ driving: SeriesSource.Rows, _ other: SeriesSource.Rows) throws -> [Vector] {
      let (left, right) = driver == 0 ? (driving, other) : (other, driving)
      let now = sides[0].binding.context.now
      let (rows, pairs) = try join(left.batch(now: now), right.batch(now: now))
      let leftRows = pairs.left ?? Array(pairs.right.indices)
      guard let numbers = try driving.numbers?.gather(driver == 0 ? leftRows : pairs.right) else {
        preconditionFailure("the rows of a part have numbers")
      }
      let tail = try hasTail ? right.numbers?.gather(zip(leftRows, pairs.right).map { $0 < 0 ? $1 : -1 }) : nil
      return [numbers] + wanted.map { $0 < width ? rows.columns[$0] : numbers } + (tail.map { [$0] } ?? [])
    }
    let (driving, other) = (sides[driver], sides[1 - driver])
    let result = SpilledRows(budget)
    let others = try other.dealt(by: keys[1 - driver], budget)
    if others.isWhole, !hasTail {
      try HashBuckets.forEach([others]) { buckets in
        let small = try other.rows(of: buckets[0])
        try driving.forEachPart(budget) { try result.append(try joined($0, small)) }
      }
    } else {
      let sorter = RowSorter(budget)
      try HashBuckets.forEach([try driving.dealt(by: keys[driver], budget), others]) { buckets in
        let columns = try joined(try driving.rows(of: buckets[0]), try other.rows(of: buckets[1]))
        let order = [SortKey(columns[0], nullsFirst: false)] + columns.dropFirst(wanted.count + 1).map { SortKey($0) }
        try sorter.add(Array(columns.prefix(wanted.count + 1)), keys: order)
      }
      try sorter.finish(result.append)
    }
    return try result.source { [wanted] column in 1 + wanted.partitionPoint(where: { $0 < column }) }
  }
}
