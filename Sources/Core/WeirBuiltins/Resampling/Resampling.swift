import WeirHost
import WeirRuntime
import WeirTables

/// The regular moments that `transFreq`, `resample` and the interpolations lay under a series.
package enum Resampling {
  /// Where the rule and what goes with it stand among the arguments; a `label` that no parameter gives is nil.
  package struct Places {
    var rule: Int
    var closed: Int
    var label: Int?
    var origin: Int

    package init(rule: Int, closed: Int, label: Int?, origin: Int) {
      self.rule = rule
      self.closed = closed
      self.label = label
      self.origin = origin
    }

    /// All four, one behind the other.
    static func from(_ rule: Int) -> Places { Places(rule: rule, closed: rule + 1, label: rule + 2, origin: rule + 3) }
  }

  /// A sequence of more moments than this is a mistake of its rule.
  private static let momentsMax = 100_000_000

  static func bounds(_ values: Vector) -> (Int64, Int64)? {
    guard values.rowType.isTemporal else { return nil }
    var bounds: (Int64, Int64)?
    for row in 0..<values.count where !values.isNull(at: row) {
      let value = values.cell(at: row).rawInteger
      bounds = bounds.map { (min($0.0, value), max($0.1, value)) } ?? (value, value)
    }
    return bounds
  }

  /// The calendar days that stand for the elements of `X`.
  static func calendarDays(
    _ call: borrowing Call, _ places: Places, _ grid: CalendarGrid, _ step: Int, _ values: Vector, from first: Int64
  ) throws -> Vector {
    let windows = try CalendarWindows(call, places, grid, step, from: try day(first, values.type))
    guard !windows.isUsual else {
      return try grid.days(of: values, origin: nil, step: step, keepsWeekends: windows.keepsWeekends)
        .cast(to: values.type)
    }
    let result = try Vector.empty(.date, capacity: values.count)
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      try result.append(
        values.isNull(at: row)
          ? .null(.date)
          : .integer(
            Int64(try windows.label(windows.number(of: try day(values.cell(at: row).rawInteger, values.type)))), .date))
    }
    return try result.cast(to: values.type)
  }

  /// The windows between the days of a calendar, numbered from that of the first value on.
  struct CalendarWindows {
    private let grid: CalendarGrid
    private let step: Int
    /// On which side of a calendar day the day itself lies.
    private let shift: Int
    private let labelOffset: Int
    private let start: Int
    /// See `LegacyRules.keepsWeekendsInPeriod`. It does not apply to windows that are closed on the other side.
    let keepsWeekends: Bool
    /// Whether days are closed and labelled on the side of the calendar.
    var isUsual: Bool { shift == 0 && labelOffset == 0 }

    init(_ call: borrowing Call, _ places: Places, _ grid: CalendarGrid, _ step: Int, from first: Int) throws {
      try grid.require(first)
      (self.grid, self.step) = (grid, step)
      let closesRight = try side(call, places.closed) ?? grid.isEnd
      let labelsRight = try side(call, places.label) ?? grid.isEnd
      shift = closesRight == grid.isEnd ? 0 : grid.isEnd ? 1 : -1
      labelOffset = labelsRight == grid.isEnd ? 0 : grid.isEnd ? -step : step
      keepsWeekends = shift == 0 && call.session.legacy.keepsWeekendsInPeriod
      start = grid.index(of: first + shift, keepsWeekends: keepsWeekends)
    }

    /// - Throws: `.value` for a day outside a trading calendar, as `label` does.
    func number(of day: Int) throws -> Int {
      try grid.require(day)
      let distance = grid.index(of: day + shift, keepsWeekends: keepsWeekends) - start
      return grid.isEnd ? (distance + step - 1) / step : distance / step
    }

    func label(_ window: Int) throws -> Int { try grid.knownDay(start + window * step + labelOffset) }

    /// The labels of all windows up to that of a day, as DATE.
    func labels(through day: Int) throws -> Vector {
      let days: Vector = try Vector.empty(.date)
      for window in 0...(try number(of: day)) { try days.append(.integer(Int64(try label(window)), .date)) }
      return days
    }
  }

  /// Windows of one length, each shown by its start or its end.
  struct ClockWindows {
    let grid: TimeGrid
    let labelsRight: Bool
    var length: Int64 { grid.step }

    /// The label of the window that contains `value`.
    func label(_ value: Int64) -> Int64 { grid.start(before: value) &+ (labelsRight ? grid.step : 0) }
  }

  static func windows(
    _ call: borrowing Call, _ places: Places, _ rule: SamplingRule, _ nanoseconds: Int64, _ type: ElementType,
    _ first: Int64, _ last: Int64,
    labelFollowsOrigin: Bool
  ) throws -> ClockWindows {
    let unit = type.nanosecondsPerUnit
    let (total, overflow) = nanoseconds.multipliedReportingOverflow(by: Int64(rule.count))
    guard unit > 0, !overflow, total % unit == 0 else {
      throw KernelError.value("`rule` must be a whole number of \(type.name) units")
    }
    let place = try originPlace(call, places.origin, type, first, last)
    let closesRight = try side(call, places.closed) ?? place.isEnd
    let labelsRight = try side(call, places.label) ?? (place.isEnd && labelFollowsOrigin)
    return ClockWindows(
      grid: TimeGrid(origin: place.value, step: total / unit, closesRight: closesRight), labelsRight: labelsRight)
  }

  static func side(_ call: borrowing Call, _ index: Int?) throws -> Bool? {
    guard let index, call.has(index), !call[index].isVoid else { return nil }
    switch try call.string(index) {
    case "left": return false
    case "right": return true
    default: throw call.invalid(index, "must be \"left\" or \"right\"")
    }
  }

  private static func originPlace(
    _ call: borrowing Call, _ index: Int, _ type: ElementType, _ first: Int64, _ last: Int64
  ) throws -> (value: Int64, isEnd: Bool) {
    let unitsPerDay = max(TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit, 1)
    let midnight = { (value: Int64) in TemporalConversion.floorDivide(value, unitsPerDay).clampedProduct(unitsPerDay) }
    guard call.has(index), !call[index].isVoid else { return (midnight(first), false) }
    if let moment = call[index].moment(type), !call[index].isNull { return (moment, false) }
    switch try call.string(index) {
    case "epoch": return (0, false)
    case "start": return (first, false)
    case "start_day": return (midnight(first), false)
    case "end": return (last, true)
    case "end_day": return (midnight(last).clampedSum(unitsPerDay), true)
    default: throw call.invalid(index, "must be \"epoch\", \"start\", \"start_day\", \"end\", \"end_day\" or a moment")
    }
  }

  /// - Parameter endsInside: no calendar day behind the last value.
  package static func sequence(
    _ call: borrowing Call, _ type: ElementType, _ first: Int64, _ last: Int64, _ places: Places, endsInside: Bool
  ) throws -> Vector {
    let rule = try SamplingRule(try call.string(places.rule))
    switch rule.step {
    case .clock(let nanoseconds):
      let windows = try windows(call, places, rule, nanoseconds, type, first, last, labelFollowsOrigin: true)
      return try regular(type, from: windows.label(first), through: windows.label(last), by: windows.length)
    case .calendar(let grid):
      let days = try calendarSequence(
        grid, rule.count, try day(first, type), try day(last, type), endsInside: endsInside)
      return try days.cast(to: type)
    }
  }

  static func day(_ value: Int64, _ type: ElementType) throws -> Int {
    let day = try TemporalConversion.convert(value, from: type, to: .date)
    guard day != Int64(Int32.null) else { throw KernelError.value("a time lies outside of the calendar") }
    return Int(day)
  }

  static func regular(_ type: ElementType, from first: Int64, through last: Int64, by length: Int64) throws -> Vector {
    let steps = last.clampedDifference(first) / length
    guard steps < momentsMax else { throw KernelError.value("the rule gives more than \(momentsMax) moments") }
    let result = try Vector.empty(type, capacity: Int(steps) + 1)
    for index in 0...steps { try result.append(.integer(first + index * length, type)) }
    return result
  }

  private static func calendarSequence(
    _ grid: CalendarGrid, _ step: Int, _ first: Int, _ last: Int, endsInside: Bool
  ) throws -> Vector {
    let result = try Vector.empty(.date)
    try grid.require(first)
    try grid.require(last)
    var index = grid.index(of: first)
    let end = grid.index(of: last)
    // Where days end windows, the last one may lie behind the last value.
    while result.count < momentsMax, grid.isEnd ? index - step < end : index <= end {
      let day = try grid.knownDay(index)
      if endsInside, day > last { break }
      try result.append(.integer(Int64(day), .date))
      index += step
    }
    return result
  }

  /// The rows whose labels are `moments`; -1 where there is none.
  static func rows(_ labels: Vector, at moments: Vector) throws -> [Int] {
    var places: [Int64: Int] = [:]
    for row in 0..<labels.count { places[labels.cell(at: row).rawInteger] = row }
    return try (0..<moments.count).mapRows { places[moments.cell(at: $0).rawInteger] ?? -1 }
  }

  /// Some rows of a matrix under new labels; null for -1.
  static func rows(of matrix: MatrixObject, _ rows: [Int], labels moments: Vector) throws -> MatrixObject {
    let values = try matrix.values.emptyLike(capacity: rows.count * matrix.columns)
    for column in 0..<matrix.columns { try values.append(contentsOf: try matrix.column(column).gather(rows)) }
    let result = try MatrixObject(
      values: values, rows: rows.count, columns: matrix.columns, rowLabels: moments, columnLabels: matrix.columnLabels)
    result.isIndexed = matrix.isIndexed
    return result
  }
}
