import WeirTables

/// The rows that a statement has added to the table of a trigger, filtered and encoded once for all partitions.
final class TriggerRows {
  /// The rows of one partition.
  struct Part {
    /// Indices of rows; at least one.
    let rows: UnsafeBufferPointer<Int>
    let ticks: ClosedRange<Int64>
  }

  let ticks: [Int64]
  /// The rows that pass `pre_filter`.
  private let encoded: RowEncoder.Rows
  /// For each row its index in `encoded`, or -1; nil without a filter.
  private let indices: [Int]?

  /// Larger statements are encoded partition by partition, which bounds the memory.
  private static let rowsMax = 1 << 20

  /// - Parameter now: nanoseconds since 1970.
  /// - Returns: nil where each partition has to compute the expressions of the trigger for its own rows.
  init?(_ rows: SeriesSource.Rows, _ plan: EventPlan, now: Int64) throws {
    guard let query = plan.trigger.windows, plan.layers.isEmpty, plan.isTriggerRowWise, rows.count <= Self.rowsMax
    else { return nil }
    let tick = plan.clock.precision.ticks(ofNanoseconds: now)
    var counted = rows
    if let filter = query.filter, rows.count > 0 {
      let kept = try filter.trueRows(in: rows.batch(now: tick))
      var indices = [Int](repeating: -1, count: rows.count)
      for (index, row) in kept.enumerated() { indices[row] = index }
      self.indices = indices
      try counted.keep(kept)
    } else {
      indices = nil
    }
    ticks = rows.ticks
    encoded = try query.encoder.encode(counted.batch(now: tick), tables: counted.tables)
  }

  /// - Returns: nil without rows. A part lives no longer than their indices.
  func part(_ rows: UnsafeBufferPointer<Int>) -> Part? {
    var (first, last) = (Int64.max, Int64.min)
    for row in rows {
      first = min(first, ticks[row])
      last = max(last, ticks[row])
    }
    return first <= last ? Part(rows: rows, ticks: first...last) : nil
  }

  func isCounted(_ row: Int) -> Bool { indices?[row] != -1 }

  /// - Precondition: the row is counted.
  func withWords(of row: Int, _ body: (UnsafePointer<Word>) -> Void) {
    let first = (indices?[row] ?? row) * encoded.width
    encoded.words.withUnsafeBufferPointer { if let start = $0.baseAddress { body(start + first) } }
  }

  /// The counted rows of a partition.
  func words(of part: Part) -> [Word] {
    var words: [Word] = []
    words.reserveCapacity(part.rows.count * encoded.width)
    for row in part.rows where isCounted(row) {
      withWords(of: row) { words += UnsafeBufferPointer(start: $0, count: encoded.width) }
    }
    return words
  }
}
