import Synchronization
import WeirHost

/// The trading days of an exchange. They are numbered: `index(of:)` gives the number of the last trading day on or
/// before a day, `day(_:)` the day with a number. After the last of its `years`, every weekday is a trading day,
/// except for the holidays with a fixed date.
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
  /// The last year that has all its holidays; `Int.max` without `years`. Later days come with a notice.
  private let lastCompleteYear: Int
  private let lastCompleteDay: Int
  /// The built-in calendar that this one extends.
  private let base: TradingCalendar?
  private let estimate = AtomicLazyReference<Estimate>()
  /// The days by which the week of the exchange begins before Monday: 1 if it trades from Sunday to Thursday.
  private let weekShift: Int
  /// The number of the last `NoticeChannel` that has had the notice about days after `years`; 0 for none.
  private let announcedChannel = Atomic(0)

  private final class Estimate: Sendable {
    /// The weekdays after `years` that are holidays with a fixed date, ascending.
    let holidays: [Int]

    init(holidays: [Int]) { self.holidays = holidays }
  }

  /// A date is a fixed holiday if it was no trading weekday in so many years.
  private static let fixedYearsMin = 8
  /// Dates have four digits for the year.
  private static let dayMax = days(of: 9999...9999).upperBound

  package init(
    _ name: String, _ kind: Kind, days: [Int], years: ClosedRange<Int>? = nil, completeThrough: Int? = nil,
    extending base: TradingCalendar? = nil
  ) {
    self.name = name
    self.base = base
    lastCompleteYear = completeThrough ?? years?.upperBound ?? .max
    lastCompleteDay =
      (completeThrough ?? years?.upperBound).map { TradingCalendar.days(of: $0...$0).upperBound } ?? .max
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
    var complete = lastCompleteYear
    while listed.contains(complete + 1) { complete += 1 }
    return TradingCalendar(name, kind, days: days, years: first...last, completeThrough: complete, extending: self)
  }

  /// The days of the last year whose dates are holidays in every year.
  private var fixedDates: [CivilDate] {
    guard let last = years?.upperBound else { return [] }
    let dates = TradingCalendar.days(of: last...last).map { CivilDate(daysSinceEpoch: $0) }
    return dates.filter { date in
      (date.month, date.day) != (2, 29)
        && (0..<TradingCalendar.fixedYearsMin).allSatisfy { age in
          let day = CivilDate(year: last - age, month: date.month, day: date.day).daysSinceEpoch
          return !isWeekday(day) || !isOpen(on: day)
        }
    }
  }

  private var laterHolidays: [Int] {
    if let known = estimate.load() { return known.holidays }
    let dates = (base ?? self).fixedDates
    let holidays = stride(from: (years?.upperBound ?? 9999) + 1, through: 9999, by: 1).flatMap { year in
      dates.map { CivilDate(year: year, month: $0.month, day: $0.day).daysSinceEpoch }.filter(isWeekday)
    }
    return estimate.storeIfNil(Estimate(holidays: holidays)).holidays
  }

  /// Gives each session one notice for days after the last complete year.
  /// - Throws: `.value` for other days outside the calendar; with `strictTradingCalendars` for those too.
  package func require(_ day: Int) throws {
    if day > lastCompleteDay {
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
    notify("weir: \(error.text), so holidays without a fixed date may count as trading days; \(error.hint ?? "")")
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
    let year = isAfter ? lastCompleteYear + 1 : years.lowerBound - 1
    let missing = (kind == .holidayDate ? "holidays" : "trading days") + " of \(year)"
    return KernelError(
      .value, "the trading calendar \(name) knows the years \(years.lowerBound) to \(lastCompleteYear) only",
      hint: "add the \(missing) with `updateMarketHoliday(\"\(name)\", dates)`, or list them under the header "
        + "`\(kind.rawValue)` in \(TradingCalendars.path(of: name)) and start again")
  }

  /// How many of `days` are not behind `day`.
  private func count(upTo day: Int) -> Int { days.partitionPoint(where: { $0 <= day }) }

  package func index(of day: Int) -> Int {
    guard day <= lastKnownDay else {
      let holidays = laterHolidays.partitionPoint(where: { $0 <= day })
      return index(of: lastKnownDay) + weekdayIndex(day) - weekdayIndex(lastKnownDay) - holidays
    }
    return kind == .tradingDate ? count(upTo: day) - 1 : weekdayIndex(day) - count(upTo: day)
  }

  /// The number of the last weekday on or before a day.
  private func weekdayIndex(_ day: Int) -> Int { CalendarGrid.businessDay.index(of: day + weekShift) }

  private func isWeekday(_ day: Int) -> Bool { weekdayIndex(day) > weekdayIndex(day - 1) }

  /// The trading day with this number; for a complete list, clamped to its first day, and without `years` to its last.
  package func day(_ index: Int) -> Int {
    if index > lastKnownIndex {
      let later = min(index - lastKnownIndex, TradingCalendar.dayMax)
      return weekday(weekdayIndex(lastKnownDay) + later, skipping: laterHolidays)
    }
    guard kind == .tradingDate else { return weekday(index, skipping: days) }
    return days.isEmpty ? 0 : days[min(max(index, 0), days.count - 1)]
  }

  /// The number of the last trading day of `years`; `Int.max` without them.
  private var lastKnownIndex: Int {
    years == nil ? .max : kind == .tradingDate ? days.count - 1 : weekdayIndex(lastKnownDay) - days.count
  }

  /// The weekday with this number, where holidays have no number.
  private func weekday(_ index: Int, skipping holidays: [Int]) -> Int {
    // Each holiday before it moves the day on, perhaps beyond another holiday.
    var passed = 0
    while true {
      let day = CalendarGrid.businessDay.day(index + passed) - weekShift
      let count = holidays.partitionPoint(where: { $0 <= day })
      if count == passed { return day }
      passed = count
    }
  }

  package func isOpen(on day: Int) -> Bool {
    if day > lastKnownDay { return index(of: day) > index(of: day - 1) }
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
