import WeirHost
import WeirTables

extension IntervalRule {
  /// The first tick after all windows whose last tick is before a limit. Open windows may begin earlier.
  func endOfClosedWindows(_ limit: Int64) -> Int64 { end(of: previous(before: firstStart(reaching: limit))) }

  /// How many windows start between two moments; where they are months, a few less.
  func stepCount(from first: Int64, to last: Int64) -> Int64 {
    let longest = step.isCalendar ? step.months * 31 * clock.precision.ticksPerDay : step.ticks
    return last.clampedDifference(first) / longest
  }

  /// The start of the first window that ends after a moment.
  func firstStart(reaching tick: Int64) -> Int64 {
    guard isRegular else { return starts(over: tick).last ?? next(after: start(before: tick)) }
    return next(after: start(before: tick.clampedDifference(length.ticks)))
  }

  /// The starts of all windows that a moment is in, the latest first.
  /// - Parameter known: windows that start at it or earlier are left out.
  func starts(over tick: Int64, after known: Int64 = .min) -> [Int64] {
    var starts: [Int64] = []
    var start = start(before: tick)
    while start > known, end(of: start) > tick {
      starts.append(start)
      if isTumbling { break }
      start = previous(before: start)
    }
    return starts
  }
}
