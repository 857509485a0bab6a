/// The aggregates of evicted intervals that a stream has computed from its table, without their rows.
///
/// Further late rows are merged into them, so a table that is loaded after others does not read these again. They are
/// not saved, and the core discards them at any change that is not an addition of rows.
final class IntervalSummaries {
  let book: IntervalBook
  /// By partition: the times whose counted rows are in `book`.
  private(set) var covered: [Int: RangeSet<Int64>] = [:]
  /// No later time is covered.
  private(set) var end: Int64 = .min

  /// Summaries with more slices are discarded after the output that has needed them.
  static let sliceCountMax: Int = 1 << 17

  /// Nil for a query with a value that needs the rows of its window.
  init?(_ query: WindowedQuery, like intervals: IntervalBook, _ source: SeriesSource) {
    guard query.program.allowsFolds, query.calls.isEmpty, !query.program.readsPickedRows else { return nil }
    book = intervals.emptied(source)
    book.keepsRows = false
  }

  func cover(_ ticks: Range<Int64>, in partition: Int) {
    covered[partition, default: RangeSet()].insert(contentsOf: ticks)
    end = max(end, ticks.upperBound)
  }
}

extension IntervalBook {
  /// Adds the rows whose time is wanted in their partition. That counts as no change.
  /// - Parameter now: in ticks.
  func add(_ rows: SeriesSource.Rows, in partitions: [Int], at wanted: [Int: RangeSet<Int64>], now: Int64) throws {
    var (partition, ticks): (Int, Range<Int64>) = (-1, 0..<0)
    let times: [Int64] = rows.ticks
    let kept: [Int] = times.indices.filter { row in
      if partitions[row] == partition, ticks.contains(times[row]) { return true }
      guard let ranges = wanted[partitions[row]]?.ranges else { return false }
      let index: Int = ranges.partitionPoint(where: { $0.upperBound <= times[row] })
      guard index < ranges.count else { return false }
      (partition, ticks) = (partitions[row], ranges[index])
      return ticks.contains(times[row])
    }
    guard !kept.isEmpty else { return }
    var rows: SeriesSource.Rows = rows
    if kept.count < rows.count { try rows.keep(kept) }
    try add(rows, to: kept.map { Int32(partitions[$0]) }, now: now)
    ignoreChanges()
  }
}
