import WeirSyntax
import WeirTables

/// The moments of `period(length, offset)`. Those of a length below one day begin anew at each midnight; longer ones
/// are counted from 1970 in the stream's zone, weeks from a Monday.
struct PeriodRule {
  /// In nanoseconds.
  private let length: Int64
  private let offset: Int64
  private let clock: SeriesClock
  /// A longer period of format 2 is counted from the midnight before the stream was made.
  private let origin: Int64
  /// The moments of any other period of a day or more.
  private var grid: IntervalRule?

  private static let day: Int64 = 86_400_000_000_000

  /// - Throws: `.value` for lengths that the statement does not take.
  init(length: TickSpan, offset: TickSpan?, zone: SeriesClock, created: Int64, legacy: LegacyRules) throws {
    clock = SeriesClock(precision: .nanoseconds, zone: zone.zone)
    guard (1...120).contains(length.months) || (10_000_000...3650 * PeriodRule.day).contains(length.ticks) else {
      throw KernelError.value("a period has 10 ms to 3650 days")
    }
    let shift = offset?.ticks ?? 0
    let shortest = max(PeriodRule.day, length.ticks, length.months * 28 * PeriodRule.day)
    let hasMonthOffset = offset?.isCalendar == true
    guard (0..<shortest).contains(shift), !hasMonthOffset || (1..<max(1, length.months)).contains(offset?.months ?? 0)
    else {
      throw KernelError.value("the offset of a period is shorter than the period, or than a day")
    }
    if length.isCalendar {
      grid = try IntervalRule(length: length, offset: offset, step: nil, clock, legacy: legacy)
    } else if length.ticks >= PeriodRule.day, !legacy.countsPeriodsFromCreation {
      // 1 January 1970 was a Thursday.
      let monday = length.ticks % (7 * PeriodRule.day) == 0 ? 4 * PeriodRule.day : 0
      grid = try IntervalRule(
        length: length.inWholeDays(.nanoseconds), offset: TickSpan(ticks: (shift + monday) % length.ticks), step: nil,
        clock, legacy: legacy)
    }
    (self.length, self.offset) = (length.ticks, shift)
    origin = clock.midnight(before: created) + shift
  }

  /// The first moment behind another one, in nanoseconds since 1970.
  func next(after time: Int64) -> Int64 {
    if let grid {
      let next = grid.next(after: grid.start(before: time))
      // A moment that daylight saving has moved must not move the next one.
      let aligned = grid.start(before: next)
      return aligned > time ? aligned : max(next, time + 1)
    }
    guard length < PeriodRule.day else { return time < origin ? origin : step(from: origin, behind: time) }
    let base = clock.midnight(before: time) + offset
    // Before the first moment of its day the one before still counts.
    guard time >= base else { return min(base, step(from: base - PeriodRule.day, behind: time)) }
    let tomorrow = clock.midnight(before: base - offset + PeriodRule.day + PeriodRule.day / 2) + offset
    return min(tomorrow, step(from: base, behind: time))
  }

  private func step(from base: Int64, behind time: Int64) -> Int64 { base + ((time - base) / length + 1) * length }
}
