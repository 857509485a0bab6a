import WeirTables

/// The incremental form of the functions that look for one row of a window.
package enum WindowScan: Sendable {
  case first, last, firstNot, lastNot
  /// The row before a window of time.
  case before
  case firstNotIndex, lastNotIndex
  /// The number of rows directly before the last one whose values are less, or greater.
  case reach(ofLess: Bool)

  /// - Parameter columns: vectors of the types that are to come; with a window of time, the first has the times.
  /// - Returns: nil for values that do not fit into a word.
  func running(_ columns: [Vector], _ extent: RunningExtent) throws -> RunningFunction? {
    let type: ElementType = columns[columns.count - 1].rowType
    guard type.isNumeric || type.isTemporal, !type.isDecimal, !extent.isCumulative else { return nil }
    var (isFloating, result): (Bool, ElementType) = (type.isFloating, type)
    switch self {
    case .firstNotIndex, .lastNotIndex: result = .int
    case .reach: (isFloating, result) = (true, .int)
    default: break
    }
    let common = ScannedWindow.Common(
      scan: self, extent: extent, isFloating: isFloating, givesFloats: result.isFloating)
    let length: TimeLength? = if case .time(let length) = extent.kind { length } else { nil }
    let function: RunningFunction = try .states(
      of: ScannedWindow(), common: common, like: columns, type: result.isFloating ? .double : .long,
      convert: { [isFloating] columns in
        let values: Vector = try isFloating ? columns[columns.count - 1].doubles() : columns[columns.count - 1].longs()
        return try length.map { [try columns[0].longs(), try TimeSpan.bounds(columns[0], $0), values] } ?? [values]
      },
      rows: { TimedRows<WindowIntegers>($0, isTimed: length != nil) },
      check: length == nil
        ? nil
        : { states, columns, groups in try RunningFunction.checkTimes(columns[0], groups, last: states.lastTime) },
      finish: { [result] in try $0.cast(to: result) })
    return try function.replacingReplay(like: columns)
  }

  /// - Parameter whole: the same function of whole columns.
  package func function(_ whole: @escaping WindowFunction.Whole) -> WindowFunction {
    WindowFunction(whole: whole) { columns, extent in
      try running(columns, extent) ?? .replaying(extent) { try whole($0[0], $1) }
    }
  }
}

/// The rows of a window and the one before it, as the bits of a LONG or a DOUBLE.
private struct ScannedWindow: TimedState, ~Copyable {
  struct Common {
    let scan: WindowScan
    let extent: RunningExtent
    let isFloating: Bool
    let givesFloats: Bool
  }

  private var start: WindowStart = WindowStart()
  private var rows: RecentRows<Int64> = RecentRows()

  var lastTime: Int64 { start.lastTime }

  mutating func step(_ row: TimedRow<Int64>, _ common: Common) -> Int64 {
    let last: Int = start.advance(common.extent.kind, time: row.time, bound: row.bound)
    let first: Int = start.row
    rows.forget(before: max(first - 1, rows.numbers.lowerBound))
    rows.append(row.value)
    let words: NumberedRows<Int64> = rows.numbered
    let null: Int64 = common.givesFloats ? Int64(bitPattern: Double.null.bitPattern) : .null
    func number(_ row: Int) -> Double { Double(bitPattern: UInt64(bitPattern: words.row(row))) }
    func isPresent(_ row: Int) -> Bool { common.isFloating ? number(row).hasValue : !words.row(row).isNull }
    guard last >= common.extent.firstRow, last - first + 1 >= common.extent.least else { return null }
    switch common.scan {
    case .first: return words.row(first)
    case .last: return row.value
    case .before: return first > 0 ? words.row(first - 1) : null
    case .firstNot: return (first...last).first(where: isPresent).map(words.row) ?? null
    case .lastNot: return (first...last).last(where: isPresent).map(words.row) ?? null
    case .firstNotIndex: return Int64((first...last).first(where: isPresent).map { $0 - first } ?? -1)
    case .lastNotIndex: return Int64((first...last).last(where: isPresent).map { $0 - first } ?? -1)
    case .reach(let ofLess):
      var missing: Int = common.extent.least
      for row in first...last where missing > 0 && isPresent(row) { missing -= 1 }
      guard missing <= 0 else { return null }
      let key: Double = number(last).comparable
      let stop: Int? = (first..<last).last { ofLess ? number($0).comparable >= key : number($0).comparable <= key }
      return Int64(last - (stop ?? first - 1) - 1)
    }
  }

  func fits(_ common: Common) -> Bool {
    start.fits(common.extent) && rows.numbers.lowerBound <= max(start.row - 1, 0)
      && rows.numbers.upperBound == start.count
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
