import WeirHost
import WeirRuntime
import WeirTables

/// The argument `at` of a listener: second, minute, hour, weekday (0 and 7 are Sunday), day of the month, month.
struct ClockPattern {
  private static let parts: [(name: String, range: ClosedRange<Int>)] = [
    ("second", 0...59), ("minute", 0...59), ("hour", 0...23), ("weekday", 0...7), ("day", 1...31), ("month", 1...12),
  ]
  /// Weekdays and leap days repeat within 40 years.
  private static let searchedDaysMax = 40 * 366

  /// In the order of `parts`; nil for any value.
  private let values: [Int?]

  /// - Throws: `.value` for a pattern without a second, or one that no time has.
  init(_ call: borrowing Call, _ place: Int) throws {
    guard let given = call[place].vector, (1...ClockPattern.parts.count).contains(given.count), !given.isNull(at: 0)
    else { throw call.expected(place, "a tuple (second, [minute], [hour], [weekday], [day], [month])") }
    values = try ClockPattern.parts.enumerated().map { index, part in
      guard index < given.count, !given.isNull(at: index) else { return nil }
      let value = Int(try given.cell(at: index).asInt64())
      guard part.range.contains(value) else {
        throw call.invalid(place, "must have a \(part.name) from \(part.range.lowerBound) to \(part.range.upperBound)")
      }
      return value
    }
    guard next(after: 0) < .max else { throw call.invalid(place, "names a day that no year has") }
  }

  /// The first matching time after `time`, both in local nanoseconds; `Int64.max` for none.
  func next(after time: Int64) -> Int64 {
    let start = Int(time.flooredDivision(by: 1_000_000_000)) + 1
    let firstDay = Int(Int64(start).flooredDivision(by: 86_400))
    for day in firstDay...firstDay + ClockPattern.searchedDaysMax where matches(day: day) {
      for hour in values[2].map({ $0...$0 }) ?? 0...23 {
        for minute in values[1].map({ $0...$0 }) ?? 0...59 {
          let second = day * 86_400 + hour * 3600 + minute * 60 + (values[0] ?? 0)
          if second >= start { return Int64(second).clampedProduct(1_000_000_000) }
        }
      }
    }
    return .max
  }

  private func matches(day: Int) -> Bool {
    let date = CivilDate(daysSinceEpoch: day)
    // 1970.01.01 was a Thursday.
    let weekday = ((day + 4) % 7 + 7) % 7
    return (values[3] ?? weekday) % 7 == weekday && (values[4] ?? date.day) == date.day
      && (values[5] ?? date.month) == date.month
  }
}
