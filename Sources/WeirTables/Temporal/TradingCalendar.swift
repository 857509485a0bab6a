import Synchronization
import WeirHost

/// The trading days of an exchange. They are numbered: `index(of:)` gives the number of the last trading day on or
/// before a day, `day(_:)` the day with a number. After the last of its `years`, every weekday is a trading day.
package final class TradingCalendar: Sendable {
  /// The meaning of the days in a user-defined calendar.
  package enum Kind: String, Sendable, CaseIterable {
    /// Holidays: weekdays without trading.
    case holidayDate
    /// Trading days: the complete list.
    case tradingDate
  }

  package let name: String
  package let kind: Kind
  /// Days since 1970.01.01, ascending; `kind` tells their meaning.
  package let days: [Int]
  /// The years that the calendar covers; nil for a user-defined calendar.
  package let years: ClosedRange<Int>?
  /// The last day of `years`; `Int.max` without them.
  private let lastKnownDay: Int
  /// The days by which the week of the exchange begins before Monday: 1 if it trades from Sunday to Thursday.
  private let weekShift: Int
  /// The number of the last `NoticeChannel` that has had the notice about days after `years`; 0 for none.
  private let announcedChannel = Atomic(0)

  /// Dates have four digits for the year.
  private static let dayMax = days(of: 9999...9999).upperBound

  package init(_ name: String, _ kind: Kind, days: [Int], years: ClosedRange<Int>? = nil) {
    self.name = name
    self.kind = kind
    self.years = years
    let isBusinessDay = { (day: Int) in CalendarGrid.businessDay(notBefore: day) == day }
    self.days = Set(kind == .holidayDate ? days.filter(isBusinessDay) : days).sorted()
    lastKnownDay = years.map { TradingCalendar.days(of: $0).upperBound } ?? .max
    let lastWeekdays = kind == .tradingDate ? self.days.suffix(20).map { DatePart.dayOfWeek(Int64($0)) } : []
    weekShift = lastWeekdays.contains(6) && !lastWeekdays.contains(4) ? 1 : 0
  }

  /// The first day of the first year and the last day of the last year with an entry; nil without entries.
  package var extent: ClosedRange<Int>? {
    if let years { return TradingCalendar.days(of: years) }
    guard let first = days.first, let last = days.last else { return nil }
    return TradingCalendar.days(of: CivilDate(daysSinceEpoch: first).year...CivilDate(daysSinceEpoch: last).year)
  }

  static func days(of years: ClosedRange<Int>) -> ClosedRange<Int> {
    let first = CivilDate(year: years.lowerBound, month: 1, day: 1)
    return first.daysSinceEpoch...CivilDate(year: years.upperBound, month: 12, day: 31).daysSinceEpoch
  }

  var listedYears: Set<Int> { Set(days.map { CivilDate(daysSinceEpoch: $0).year }) }

  /// A built-in calendar with the years of `own` replaced or added. Years after a gap stay unknown.
  func extended(by own: TradingCalendar) -> TradingCalendar {
    guard let years else { return own }
    let listed = own.listedYears
    var (first, last) = (years.lowerBound, years.upperBound)
    while listed.contains(first - 1) { first -= 1 }
    while listed.contains(last + 1) { last += 1 }
    let isOpen = { (day: Int) in (listed.contains(CivilDate(daysSinceEpoch: day).year) ? own : self).isOpen(on: day) }
    // A list of holidays cannot express trading on a weekend.
    let kind = own.kind == .tradingDate ? own.kind : kind
    let days = TradingCalendar.days(of: first...last).filter { isOpen($0) == (kind == .tradingDate) }
    return TradingCalendar(name, kind, days: days, years: first...last)
  }

  /// Gives each session one notice for days after the last year.
  /// - Throws: `.value` for other days outside the calendar; with `strictTradingCalendars` for those too.
  package func require(_ day: Int) throws {
    if day > lastKnownDay {
      guard day <= TradingCalendar.dayMax else { throw outside(isAfter: true) }
      let announced = announcedChannel.load(ordering: .relaxed)
      if announced == 0 || announced != NoticeChannel.current?.number ?? announced { try announceEnd() }
    } else if let years {
      if CivilDate(daysSinceEpoch: day).year < years.lowerBound { throw outside(isAfter: false) }
    } else if kind == .tradingDate, day < days.first ?? .max || day > days.last ?? .min {
      throw outside(isAfter: day > days.last ?? .min)
    }
  }

  private func announceEnd() throws {
    guard let notify = TradingCalendars.ofTask.value?.notifyOfEnd, let channel = NoticeChannel.current else {
      throw outside(isAfter: true)
    }
    announcedChannel.store(channel.number, ordering: .relaxed)
    // Sessions that run at the same time come here often, so the text is made only once.
    guard channel.isFirst(name) else { return }
    let error = outside(isAfter: true)
    notify("weir: \(error.text), so all later weekdays count as trading days; \(error.hint ?? "")")
  }

  /// The trading day with this number.
  /// - Throws: as `require`.
  package func knownDay(_ index: Int) throws -> Int {
    if kind == .tradingDate, index < 0 || index >= days.count && years == nil { throw outside(isAfter: index >= 0) }
    let day = day(index)
    try require(day)
    return day
  }

  private func outside(isAfter: Bool) -> KernelError {
    guard let years else { return .value("The returned date does not exist in trading calendar [\(name)].") }
    let year = isAfter ? years.upperBound + 1 : years.lowerBound - 1
    let missing = (kind == .holidayDate ? "holidays" : "trading days") + " of \(year)"
    return KernelError(
      .value, "the trading calendar \(name) knows the years \(years.lowerBound) to \(years.upperBound) only",
      hint: "add the \(missing) with `updateMarketHoliday(\"\(name)\", dates)`, or list them under the header "
        + "`\(kind.rawValue)` in \(TradingCalendars.path(of: name)) and start again")
  }

  /// How many of `days` are not behind `day`.
  private func count(upTo day: Int) -> Int { days.partitionPoint(where: { $0 <= day }) }

  package func index(of day: Int) -> Int {
    let count = count(upTo: day)
    guard kind == .tradingDate else { return CalendarGrid.businessDay.index(of: day) - count }
    return count - 1 + (day > lastKnownDay ? weekdayIndex(day) - weekdayIndex(lastKnownDay) : 0)
  }

  /// The number of the last weekday on or before a day.
  private func weekdayIndex(_ day: Int) -> Int { CalendarGrid.businessDay.index(of: day + weekShift) }

  /// The trading day with this number; for a complete list, clamped to its first day, and without `years` to its last.
  package func day(_ index: Int) -> Int {
    if kind == .tradingDate, years != nil, index >= days.count {
      let weekdays = min(index - days.count, TradingCalendar.dayMax) + 1
      return CalendarGrid.businessDay.day(weekdayIndex(lastKnownDay) + weekdays) - weekShift
    }
    if kind == .tradingDate { return days.isEmpty ? 0 : days[min(max(index, 0), days.count - 1)] }
    // Each holiday before it moves the day on, perhaps beyond another holiday.
    var passed = 0
    while true {
      let day = CalendarGrid.businessDay.day(index + passed)
      let count = count(upTo: day)
      if count == passed { return day }
      passed = count
    }
  }

  package func isOpen(on day: Int) -> Bool {
    if day > lastKnownDay { return weekdayIndex(day) > weekdayIndex(day - 1) }
    let isListed = count(upTo: day) > count(upTo: day - 1)
    return kind == .tradingDate ? isListed : !isListed && CalendarGrid.businessDay(notBefore: day) == day
  }

  /// Moves by `count` trading days, forward or back. Days without trading are not counted: a move forward starts from
  /// the trading day before, a move back from the one after.
  /// - Throws: `.value` when the result lies outside the calendar.
  package func moved(_ day: Int, by count: Int) throws -> Int {
    if years != nil { try require(day) }
    return try knownDay(index(of: day) + (count > 0 || isOpen(on: day) ? 0 : 1) + count)
  }
}
