import WeirTables

/// A window function of one column in two forms: for whole columns, and incremental.
package struct WindowFunction: Sendable {
  package typealias Whole = @Sendable (_ values: Vector, _ extent: WindowExtent) throws -> Vector
  /// - Parameter columns: vectors of the columns' types; with a window of time, the first has the times.
  package typealias Running = @Sendable (_ columns: [Vector], _ extent: RunningExtent) throws -> RunningFunction

  package let whole: Whole
  package let running: Running

  package init(whole: @escaping Whole, running: @escaping Running) {
    self.whole = whole
    self.running = running
  }

  /// For a function that depends only on the rows of the window: its incremental form keeps these rows and calls
  /// `whole`.
  package init(ofWindow whole: @escaping Whole) {
    self.whole = whole
    running = { columns, extent in try .replaying(extent) { try whole($0[0], $1) } }
  }

  /// A function of the numbers of the window that are not null.
  init(ofValues value: @escaping @Sendable (_ values: UnsafeBufferPointer<Double>) -> Double) {
    whole = { values, extent in
      let present = NumbersBesideNulls(try values.doubles())
      let result = try FixedVector(.double, count: values.count)
      let output = result.pointer(Double.self)
      for row in 0..<values.count {
        let range = present.range(extent.start(row)...row)
        try Interruption.check(atRow: row, steps: range.count)
        let isComplete = row >= extent.firstRow && range.count >= extent.least
        output[row] = isComplete ? present.withValues(range, value) : .null
      }
      return result
    }
    running = { columns, extent in
      try .timed(
        PresentValues(extent, value), common: (), over: WindowDoubles.self, extent, like: columns, type: .double)
    }
  }

  @inline(__always)
  package func callAsFunction(_ values: Vector, _ extent: WindowExtent) throws -> Vector { try whole(values, extent) }
}

/// The numbers of a column without its nulls, so that those of each window are neighbours.
private struct NumbersBesideNulls {
  private var values: [Double] = []
  /// How many numbers stand before each row, and at the end how many there are.
  private var counts: [Int] = [0]

  init(_ column: FixedVector) {
    let input = column.pointer(Double.self)
    counts.reserveCapacity(column.count + 1)
    for row in 0..<column.count {
      if input[row].hasValue { values.append(input[row]) }
      counts.append(values.count)
    }
  }

  func range(_ rows: ClosedRange<Int>) -> Range<Int> { counts[rows.lowerBound]..<counts[rows.upperBound + 1] }

  func withValues(_ range: Range<Int>, _ body: (UnsafeBufferPointer<Double>) -> Double) -> Double {
    values.withUnsafeBufferPointer { body(UnsafeBufferPointer(rebasing: $0[range])) }
  }
}

/// The state of a function of the numbers of a window.
private struct PresentValues: TimedState, WholeState, ~Copyable {
  private let extent: RunningExtent
  private let value: @Sendable (UnsafeBufferPointer<Double>) -> Double
  private var start = WindowStart()
  private var rows = RecentRows<Double>()

  init(_ extent: RunningExtent, _ value: @escaping @Sendable (UnsafeBufferPointer<Double>) -> Double) {
    self.extent = extent
    self.value = value
  }

  var lastTime: Int64 { start.lastTime }

  func fits(_ common: Void) -> Bool { start.fits(extent) }

  mutating func step(_ row: TimedRow<Double>) -> Double {
    let number = start.advance(extent.kind, time: row.time, bound: row.bound)
    rows.forget(before: start.row)
    rows.append(row.value)
    let window = rows.numbered
    let present = (start.row...number).compactMap { window.row($0).hasValue ? window.row($0) : nil }
    let isComplete = number >= extent.firstRow && present.count >= extent.least
    return isComplete ? present.withUnsafeBufferPointer(value) : .null
  }

  func encode(into encoder: inout StateEncoder) {
    start.encode(into: &encoder)
    rows.encode(into: &encoder)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    start = try WindowStart(from: &decoder)
    rows = try RecentRows(from: &decoder)
  }
}

/// The same for two columns.
package struct WindowPairFunction: Sendable {
  package typealias Whole = @Sendable (_ x: Vector, _ y: Vector, _ extent: WindowExtent) throws -> Vector

  package let whole: Whole
  package let running: WindowFunction.Running

  @inline(__always)
  package func callAsFunction(_ x: Vector, _ y: Vector, _ extent: WindowExtent) throws -> Vector {
    try whole(x, y, extent)
  }
}
