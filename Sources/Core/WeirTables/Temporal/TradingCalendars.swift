import Synchronization
import WeirHost

/// The trading calendars of a site by name: built-in exchanges, and the users' own in `HolidayFiles`. Each is loaded at
/// its first use.
///
/// A file with the name of a built-in exchange replaces the years in which it has dates; the other years stay.
///
/// Operators such as `date + 2XNYS` have no access to the session, so the session stores its calendars in the task
/// context.
package final class TradingCalendars: Sendable {
  private struct Entry {
    /// The calendar in effect; nil after its deletion.
    var calendar: TradingCalendar?
    /// The user's part of it.
    var own: TradingCalendar?
    /// Whether this process has changed it.
    var isChanged = false
  }

  private let entries = Mutex<[String: Entry]>([:])
  private let files: HolidayFiles?
  /// Shows the notice about days after the last year of a calendar; nil makes such days an error.
  let notifyOfEnd: (@Sendable (String) -> Void)?

  package init(_ files: HolidayFiles? = nil, notifyOfEnd: (@Sendable (String) -> Void)? = nil) {
    (self.files, self.notifyOfEnd) = (files, notifyOfEnd)
  }

  package static let ofTask = TaskLocal<TradingCalendars>(isInherited: true)
  /// For kernels that run outside of any session.
  private static let standard = TradingCalendars()
  private static var current: TradingCalendars { ofTask.value ?? standard }

  /// Exchanges whose own names do not have four letters, as a DURATION needs them.
  private static let codes = ["SSE": "XSHG", "CFFEX": "CCFX", "DCE": "XDCE", "INE": "XINE"]
  /// Second codes of exchanges. A user's calendar with such a name hides the alias.
  private static let aliases = ["XSGE": "SHFE", "XZCE": "CZCE"]
  private static let american = ["XNYS", "XNAS"]
  private static let chinese = ["XSHG", "XSHE", "SZSE", "CCFX", "SHFE", "XDCE", "CZCE", "XINE"]

  /// The four-letter code under which a calendar is stored.
  package static func code(of name: String) -> String { codes[name] ?? name }

  package static func isCode(_ name: String) -> Bool {
    name.utf8.count == 4 && name.utf8.allSatisfy { (65...90).contains($0) }
  }

  /// Whether a name is that of a built-in exchange, or an alias of one.
  package static func isBuiltIn(_ name: String) -> Bool { builtIn(code(of: name)) != nil }

  /// - Throws: when the calendar's file cannot be read.
  package static func find(_ name: String) throws -> TradingCalendar? {
    let (site, code) = (current, code(of: name))
    return try site.entries.withLock { entries in
      // An alias is looked up for every row of a vector: its missing file is sought only once.
      let entry = try site.entry(code, &entries)
      guard entry.calendar == nil, let target = aliases[code] else { return entry.calendar }
      entries[code] = entry
      return try site.entry(target, &entries).calendar
    }
  }

  /// - Throws: `.name` for an unknown calendar.
  package static func named(_ name: String) throws -> TradingCalendar {
    guard let calendar = try find(name) else {
      throw KernelError(.name, "the trading calendar '\(name)' is not known: make it with `addMarketHoliday`")
    }
    return calendar
  }

  package static func names() throws -> [String] {
    let site = current
    let stored = try site.files?.names().map(code).filter(isCode) ?? []
    var names = Set(american + chinese + ExchangeHolidays.names + stored)
    for (name, entry) in site.entries.withLock({ $0 }) {
      if entry.calendar == nil { names.remove(name) } else { names.insert(name) }
    }
    for (alias, code) in Array(codes) + Array(aliases) where names.contains(code) { names.insert(alias) }
    return names.sorted()
  }

  /// Stores a new calendar. Scripts that were written before a calendar was stored or built in keep running: they may
  /// repeat the calendar of an earlier process, and use the names of `ExchangeHolidays` and the aliases.
  /// - Throws: `.value` when the name is taken, `.io`.
  package static func add(_ own: TradingCalendar) throws {
    try current.change(own.name) { entry in
      let isRepeated = !entry.isChanged && entry.own?.kind == own.kind && entry.own?.days == own.days
      let isFree = entry.calendar == nil || (entry.own == nil && !(american + chinese).contains(own.name))
      guard isFree || isRepeated else {
        throw KernelError.value("The added market '\(own.name)' already exists.")
      }
      return own
    }
  }

  /// Replaces the days of a calendar; for a built-in exchange only those of the years in `days`.
  package static func update(_ calendar: TradingCalendar, days: [Int]) throws {
    let given = TradingCalendar(calendar.name, calendar.kind, days: days)
    try current.change(calendar.name) { entry in
      guard let own = entry.own, calendar.years != nil else { return given }
      let years = given.listedYears
      let kept = own.listedYears.subtracting(years).flatMap { TradingCalendar.days(of: $0...$0) }
        .filter { own.isOpen(on: $0) == (calendar.kind == .tradingDate) }
      return TradingCalendar(calendar.name, calendar.kind, days: kept + days)
    }
  }

  /// Removes a calendar and its file. A built-in exchange is back in the next process.
  package static func remove(_ calendar: TradingCalendar) throws { try current.change(calendar.name) { _ in nil } }

  /// Makes the next use of a calendar read its file again, which another process may have written.
  package func reload() { entries.withLock { $0 = $0.filter(\.value.isChanged) } }

  /// - Parameter body: gives the user's new part of the calendar, or nil to delete the calendar.
  private func change(_ code: String, _ body: (Entry) throws -> TradingCalendar?) throws {
    try entries.withLock { entries in
      let own = try body(try entry(code, &entries))
      if let own { try files?.write(own, Self.fileNames(code)) } else { try files?.remove(Self.fileNames(code)) }
      entries[code] = Entry(calendar: own.flatMap { Self.combined(code, $0) }, own: own, isChanged: true)
    }
  }

  private func entry(_ code: String, _ entries: inout [String: Entry]) throws -> Entry {
    if let known = entries[code] { return known }
    guard Self.isCode(code) else { return Entry() }
    let own = try files?.read(Self.fileNames(code))
    let entry = Entry(calendar: Self.combined(code, own), own: own)
    if entry.calendar != nil { entries[code] = entry }
    return entry
  }

  /// The file in which users extend a calendar, for messages.
  static func path(of code: String) -> String {
    FilePath.join(current.files?.directory ?? "marketHoliday", code + ".csv")
  }

  private static func fileNames(_ code: String) -> [String] { [code] + codes.filter { $0.value == code }.keys }

  private static func combined(_ code: String, _ own: TradingCalendar?) -> TradingCalendar? {
    guard let own else { return aliases[code] == nil ? builtIn(code) : nil }
    return builtIn(code)?.extended(by: own) ?? own
  }

  private static func builtIn(_ code: String) -> TradingCalendar? {
    if american.contains(code) {
      let days = AmericanHolidays.years.flatMap(AmericanHolidays.days)
      return TradingCalendar(code, .holidayDate, days: days, years: AmericanHolidays.years)
    }
    guard chinese.contains(aliases[code] ?? code) else { return ExchangeHolidays.calendar(code) }
    return TradingCalendar(code, .holidayDate, days: ChineseHolidays.days, years: ChineseHolidays.years)
  }
}

/// When the New York Stock Exchange is closed, by its rule 7.2.
private enum AmericanHolidays {
  static let years = 2000...2030

  static func days(of year: Int) -> [Int] {
    let floating = [
      weekday(0, 3, year, 1), weekday(0, 3, year, 2), easterSunday(year) - 2, lastMonday(year, 5),
      weekday(0, 1, year, 9), weekday(3, 4, year, 11),
    ]
    // The first of January is not made up for on a Friday, which ends the year before.
    let newYear = day(year, 1, 1)
    let fixed = [(7, 4), (12, 25)] + (year >= 2022 ? [(6, 19)] : [])
    return floating + fixed.map { observed(day(year, $0.0, $0.1)) }
      + (weekday(of: newYear) == 5 ? [] : [observed(newYear)]) + (single[year] ?? []).map { day(year, $0.0, $0.1) }
  }

  /// Days of mourning, of attacks and of storms.
  private static let single: [Int: [(Int, Int)]] = [
    2001: [(9, 11), (9, 12), (9, 13), (9, 14)], 2004: [(6, 11)], 2007: [(1, 2)], 2012: [(10, 29), (10, 30)],
    2018: [(12, 5)], 2025: [(1, 9)],
  ]

  private static func day(_ year: Int, _ month: Int, _ day: Int) -> Int {
    CivilDate(year: year, month: month, day: day).daysSinceEpoch
  }

  /// 0 is Monday.
  private static func weekday(of day: Int) -> Int { Int(TemporalConversion.floorModulo(Int64(day) + 3, 7)) }

  /// The `nth` such weekday of a month.
  private static func weekday(_ weekday: Int, _ nth: Int, _ year: Int, _ month: Int) -> Int {
    let first = day(year, month, 1)
    return first + Int(TemporalConversion.floorModulo(Int64(weekday - self.weekday(of: first)), 7)) + (nth - 1) * 7
  }

  private static func lastMonday(_ year: Int, _ month: Int) -> Int {
    let last = day(year, month, CivilDate.daysInMonth(year, month))
    return last - weekday(of: last)
  }

  /// The Friday before a Saturday, the Monday behind a Sunday.
  private static func observed(_ day: Int) -> Int {
    switch weekday(of: day) {
    case 5: day - 1
    case 6: day + 1
    default: day
    }
  }

  /// - Source: the algorithm of Meeus, Jones and Butcher for the Gregorian Easter.
  private static func easterSunday(_ year: Int) -> Int {
    let (a, b, c) = (year % 19, year / 100, year % 100)
    let d = (19 * a + b - b / 4 - (b - (b + 8) / 25 + 1) / 3 + 15) % 30
    let e = (32 + 2 * (b % 4) + 2 * (c / 4) - d - c % 4) % 7
    let f = d + e - 7 * ((a + 11 * d + 22 * e) / 451) + 114
    return day(year, f / 31, f % 31 + 1)
  }
}

/// When the exchanges of mainland China are closed from Monday to Friday, as their yearly notices say.
private enum ChineseHolidays {
  static let years = 1991...2027

  static var days: [Int] {
    text.split(whereSeparator: { $0 == " " || $0 == "\n" }).flatMap { word -> [Int] in
      let ends = word.split(separator: "-").map { Int($0) ?? 0 }
      guard let first = ends.first, let last = ends.last else { return [] }
      return Array(day(first)...day(last))
    }
  }

  private static func day(_ number: Int) -> Int {
    CivilDate(year: number / 10000, month: number / 100 % 100, day: number % 100).daysSinceEpoch
  }

  private static let text = """
    19910101 19910215-19910218 19910501 19911001-19911002
    19920101 19920204-19920206 19920501 19921001-19921002
    19930101 19930125-19930126 19931001
    19940207-19940211 19940502 19941003-19941004
    19950102 19950130-19950203 19950501 19951002-19951003
    19960101 19960219-19960301 19960501 19960930-19961002
    19970101 19970203-19970214 19970501-19970502 19970630-19970701 19971001-19971003
    19980101-19980102 19980126-19980206 19980501 19981001-19981002
    19990101 19990210-19990226 19990503 19991001-19991007 19991220 19991231
    20000103 20000131-20000211 20000501-20000505 20001002-20001006
    20010101 20010122-20010202 20010501-20010507 20011001-20011005
    20020101-20020103 20020211-20020222 20020501-20020507 20020930-20021007
    20030101 20030130-20030207 20030501-20030509 20031001-20031007
    20040101 20040119-20040128 20040503-20040507 20041001-20041007
    20050103 20050207-20050215 20050502-20050506 20051003-20051007
    20060102-20060103 20060126-20060203 20060501-20060505 20061002-20061006
    20070101-20070103 20070219-20070223 20070501-20070507 20071001-20071005 20071231
    20080101 20080206-20080212 20080404 20080501-20080502 20080609 20080915 20080929-20081003
    20090101-20090102 20090126-20090130 20090406 20090501 20090528-20090529 20091001-20091008
    20100101 20100215-20100219 20100405 20100503 20100614-20100616 20100922-20100924 20101001-20101007
    20110103 20110202-20110208 20110404-20110405 20110502 20110606 20110912 20111003-20111007
    20120102-20120103 20120123-20120127 20120402-20120404 20120430-20120501 20120622 20121001-20121005
    20130101-20130103 20130211-20130215 20130404-20130405 20130429-20130501 20130610-20130612 20130919-20130920 20131001-20131007
    20140101 20140131-20140206 20140407 20140501-20140502 20140602 20140908 20141001-20141007
    20150101-20150102 20150218-20150224 20150406 20150501 20150622 20150903-20150904 20151001-20151007
    20160101 20160208-20160212 20160404 20160502 20160609-20160610 20160915-20160916 20161003-20161007
    20170102 20170127-20170202 20170403-20170404 20170501 20170529-20170530 20171002-20171006
    20180101 20180215-20180221 20180405-20180406 20180430-20180501 20180618 20180924 20181001-20181005 20181231
    20190101 20190204-20190208 20190405 20190501-20190503 20190607 20190913 20191001-20191007
    20200101 20200124-20200131 20200406 20200501-20200505 20200625-20200626 20201001-20201008
    20210101 20210211-20210217 20210405 20210503-20210505 20210614 20210920-20210921 20211001-20211007
    20220103 20220131-20220204 20220404-20220405 20220502-20220504 20220603 20220912 20221003-20221007
    20230102 20230123-20230127 20230405 20230501-20230503 20230622-20230623 20230929-20231006
    20240101 20240209-20240216 20240404-20240405 20240501-20240503 20240610 20240916-20240917 20241001-20241007
    20250101 20250128-20250204 20250404 20250501-20250505 20250602 20251001-20251008
    20260101-20260102 20260216-20260223 20260406 20260501-20260505 20260619 20260925 20261001-20261007
    20270101 20270205-20270212 20270405 20270503-20270505 20270609 20270915 20271001-20271007
    """
}
