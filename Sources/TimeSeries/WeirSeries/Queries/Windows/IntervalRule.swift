import WeirHost
import WeirSyntax
import WeirTables

/// The windows of `interval(length, offset) sliding(step)`: each begins at a multiple of the step behind the offset,
/// and ends before its start plus the length.
struct IntervalRule {
  let length: TickSpan
  let step: TickSpan
  /// In ticks.
  private(set) var offset: Int64
  let clock: SeriesClock
  /// Lengths in days, weeks or months begin at midnight in the session's zone.
  private let isLocal: Bool

  /// - Parameter allowsGaps: whether the step may be longer than the windows, as in the trigger of a stream.
  /// - Throws: `.value` for lengths that do not go together.
  init(
    length: TickSpan, offset: TickSpan?, step: TickSpan?, allowsGaps: Bool = false, _ clock: SeriesClock,
    legacy: LegacyRules = .current
  ) throws {
    shiftsAfterSkippedHour = legacy.shiftsWindowsAfterSkippedHour
    let step = step ?? length
    let isCalendar = length.isCalendar
    guard isCalendar ? length.months > 0 : length.ticks > 0 else {
      throw KernelError.value("an interval has 1 \(clock.precision.rawValue) at least")
    }
    let day = clock.precision.ticksPerDay
    if isCalendar, !step.isCalendar, !allowsGaps {
      // With a shorter step, a later window could end before an earlier one.
      guard step.ticks > 0, step.ticks % day == 0, step.ticks / day <= length.months * 28 else {
        throw KernelError.value("an interval of months slides by months, or by up to 28 whole days for each month")
      }
    } else {
      guard step.isCalendar == isCalendar, isCalendar ? step.months > 0 : step.ticks > 0,
        allowsGaps || (step.months <= length.months && step.ticks <= length.ticks)
      else { throw KernelError.value("`sliding` must not be longer than `interval`, and can be in months only if `interval` is") }
    }
    guard isCalendar || length.ticks / step.ticks <= IntervalRule.windowsPerRowMax else {
      throw KernelError.value("a row can be in \(IntervalRule.windowsPerRowMax) windows at most")
    }
    var shift = offset?.ticks ?? 0
    if let offset, offset.isCalendar {
      guard step.isCalendar, offset.months < length.months else { throw IntervalRule.tooFar }
      shift = 0
    }
    let shortest = isCalendar ? length.months * 28 * clock.precision.ticksPerDay : max(length.ticks, step.ticks)
    guard shift >= 0, shift < shortest else { throw IntervalRule.tooFar }
    self.length = length
    self.step = step
    self.offset = shift
    self.clock = clock
    monthOffset = offset?.months ?? 0
    isLocal = isCalendar || length.isInDays
    hasLocalTime = isLocal && !clock.zone.isUTC
  }

  private let monthOffset: Int64
  private let hasLocalTime: Bool
  private let shiftsAfterSkippedHour: Bool

  /// These windows one tick later: each includes its end and excludes its start.
  var includingEnds: IntervalRule {
    var rule = self
    rule.offset += 1
    return rule
  }

  /// The parts between the borders of windows that overlap.
  var slices: IntervalRule { IntervalRule(slicesOf: self) }

  private init(slicesOf rule: IntervalRule) {
    var length = TickSpan(ticks: greatestDivisor(rule.length.ticks, rule.step.ticks))
    length.months = greatestDivisor(rule.length.months, rule.step.months)
    if rule.length.isCalendar, !rule.step.isCalendar { length = TickSpan(ticks: rule.clock.precision.ticksPerDay) }
    (self.length, step, offset, clock) = (length, length, rule.offset, rule.clock)
    shiftsAfterSkippedHour = rule.shiftsAfterSkippedHour
    (isLocal, monthOffset, hasLocalTime) = (rule.isLocal, rule.monthOffset, rule.hasLocalTime)
  }

  private static let windowsPerRowMax: Int64 = 100_000
  private static let tooFar = KernelError.value("the offset of an interval must be shorter than the interval")

  var isTumbling: Bool { length == step }
  /// Whether all windows have the same number of ticks, and so have the steps between them.
  var isRegular: Bool { !hasLocalTime && !length.isCalendar && !step.isCalendar }

  /// The start of the last window that begins at a moment or before it.
  @inline(__always)
  func start(before tick: Int64) -> Int64 {
    if !hasLocalTime, !step.isCalendar { return grid.start(before: tick) }
    let local = tick &+ clock.offset(atTick: tick)
    let start = start(beforeLocal: local)
    // A start within a skipped hour is delayed by that hour.
    guard start > tick, !step.isCalendar, !shiftsAfterSkippedHour else { return start }
    return self.start(beforeLocal: grid.start(before: local) &- 1)
  }

  /// The starts of the windows in UTC or in local time, where the step is no number of months.
  private var grid: TimeGrid { TimeGrid(origin: offset, step: step.ticks) }

  /// As `start(before:)` for a local time, where windows follow the zone or the calendar.
  func start(beforeLocal local: Int64) -> Int64 {
    guard step.isCalendar else { return clock.tick(ofLocal: grid.start(before: local)) }
    let day = TemporalConversion.floorDivide(local &- offset, clock.precision.ticksPerDay)
    let month = TemporalConversion.month(ofDay: day) - IntervalRule.firstMonth - monthOffset
    return moment(ofMonth: TimeGrid(step: step.months).start(before: month))
  }

  /// January 1970.
  private static let firstMonth: Int64 = 1970 * 12

  private func moment(ofMonth month: Int64) -> Int64 {
    let day = TemporalConversion.firstDay(ofMonth: month + IntervalRule.firstMonth + monthOffset)
    return clock.tick(ofLocal: day * clock.precision.ticksPerDay + offset)
  }

  /// The first tick behind the window that begins at `start`.
  @inline(__always)
  func end(of start: Int64) -> Int64 { moved(start, by: length) }

  func next(after start: Int64) -> Int64 { moved(start, by: step) }

  func previous(before start: Int64) -> Int64 { self.start(before: start &- 1) }

  private func moved(_ start: Int64, by span: TickSpan) -> Int64 {
    guard hasLocalTime || span.isCalendar else {
      let (moved, isOver) = start.addingReportingOverflow(span.ticks)
      return isOver ? .max : moved
    }
    var local = start &+ clock.offset(atTick: start)
    // A start that the clocks have skipped is shown later than it lies on the grid.
    if !step.isCalendar, !shiftsAfterSkippedHour, case let planned = grid.start(before: local), planned != local,
      clock.tick(ofLocal: planned) == start
    {
      local = planned
    }
    guard span.isCalendar else { return clock.tick(ofLocal: local &+ span.ticks) }
    guard step.isCalendar else {
      let perDay = clock.precision.ticksPerDay
      let day = TemporalShift.addMonths(TemporalConversion.floorDivide(local &- offset % perDay, perDay), span.months)
      return clock.tick(ofLocal: day.clampedProduct(perDay).clampedSum(offset % perDay))
    }
    let day = TemporalConversion.floorDivide(local &- offset, clock.precision.ticksPerDay)
    let month = TemporalConversion.month(ofDay: day) - IntervalRule.firstMonth - monthOffset
    return moment(ofMonth: month + span.months)
  }
}

private func greatestDivisor(_ first: Int64, _ second: Int64) -> Int64 {
  var (first, second) = (first, second)
  while second != 0 { (first, second) = (second, first % second) }
  return first
}
