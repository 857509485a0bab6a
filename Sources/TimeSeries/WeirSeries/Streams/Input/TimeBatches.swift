import WeirHost
import WeirTables

/// The stored rows of a source in consecutive ranges of time, each with a bounded number of rows.
struct TimeBatches {
  private let source: StreamSource
  private var first: Int64
  private let last: Int64
  /// Ascending ordinals of children; nil for all that the stream reads.
  private let tables: [Int]?
  private let rowsMax: Int
  /// The ticks of the next range, less one.
  private var span: Int64

  /// - Precondition: `first` is not negative.
  init(_ source: StreamSource, from first: Int64, through last: Int64, of tables: [Int]? = nil, rowsMax: Int = 1 << 16)
  {
    self.tables = tables
    self.source = source
    self.first = first
    self.last = last
    self.rowsMax = rowsMax
    span = first <= last ? last - first : 0
  }

  mutating func next() throws -> (first: Int64, rows: SeriesSource.Rows)? {
    try nextTicks().map { ($0.lowerBound, try source.storedRows($0, of: tables)) }
  }

  /// The next range that has rows.
  mutating func nextTicks() throws -> ClosedRange<Int64>? {
    while first <= last {
      try Interruption.check()
      span = min(span, last - first)
      let ticks = first...first + span
      let count = try source.rowCount(ticks, of: tables)
      if count > rowsMax, span > 0 {
        span /= 2
        continue
      }
      first = ticks.upperBound + 1
      if count < rowsMax / 2, span < last / 2 { span = 2 * span + 1 }
      if count > 0 { return ticks }
    }
    return nil
  }
}
