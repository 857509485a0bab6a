import WeirRuntime
import WeirTables

// Trading calendars.
extension StandardCatalog {
  static let markets: [Builtin] = [
    Builtin("getMarketCalendar(marketName, [startDate], [endDate])") { call in
      let calendar = try naming(call.name) { try TradingCalendars.named(try call.string(0)) }
      let first = try marketDate(call, 1) ?? calendar.extent?.lowerBound ?? 0
      var end = calendar.extent?.upperBound ?? -1
      if calendar.years != nil, first > end {
        end = CivilDate(year: CivilDate(daysSinceEpoch: first).year, month: 12, day: 31).daysSinceEpoch
      }
      let last = try marketDate(call, 2) ?? end
      let result = try Vector.empty(.date)
      guard first <= last else { return .vector(result) }
      if calendar.years != nil {
        try naming(call.name) {
          try calendar.require(first)
          try calendar.require(last)
        }
      }
      for (count, day) in (first...last).enumerated() {
        try Interruption.check(atRow: count)
        if calendar.isOpen(on: day) { try result.append(.integer(Int64(day), .date)) }
      }
      return .vector(result)
    },
    Builtin("addMarketHoliday(marketName, holiday, [dateType='holidayDate'])") { call in
      let name = try call.string(0)
      guard TradingCalendars.isCode(name) else { throw call.invalid(0, "must be four capitals") }
      guard let kind = TradingCalendar.Kind(rawValue: try call.string(2, default: "holidayDate")) else {
        throw call.invalid(2, "must be 'holidayDate' or 'tradingDate'")
      }
      try call.session.site.lockHome()
      try TradingCalendars.add(TradingCalendar(name, kind, days: try marketDates(call, 1)))
      return .missing
    }.callable(by: .operators.when { TradingCalendars.isBuiltIn(try $0.string(0)) }),
    Builtin("updateMarketHoliday(marketName, holiday)") { call in
      try call.session.site.lockHome()
      let calendar = try naming(call.name) { try TradingCalendars.named(try call.string(0)) }
      try TradingCalendars.update(calendar, days: try marketDates(call, 1))
      return .missing
    }.callable(by: .operators),
    Builtin("deleteMarketHoliday(marketName)") { call in
      try call.session.site.lockHome()
      try naming(call.name) { try TradingCalendars.remove(try TradingCalendars.named(try call.string(0))) }
      return .missing
    }.callable(by: .operators),
    Builtin("listAllMarkets()") { _ in
      .vector(try StringVector(TradingCalendars.names()))
    },
    Builtin("getTradingCalendarType(marketName)") { call in
      .string(try naming(call.name) { try TradingCalendars.named(try call.string(0)) }.kind.rawValue)
    },
  ]

  private static func marketDate(_ call: borrowing Call, _ index: Int) throws -> Int? {
    guard call.has(index), !call[index].isNull else { return nil }
    guard call[index].elementType == .date, call[index].isScalar else { throw call.expected(index, "a DATE") }
    return Int(call[index].rawInteger)
  }

  private static func marketDates(_ call: borrowing Call, _ index: Int) throws -> [Int] {
    let dates = try call.vectorOrScalar(index)
    guard dates.rowType == .date, !dates.hasNull else { throw call.expected(index, "DATEs without nulls") }
    return (0..<dates.count).map { Int(dates.cell(at: $0).rawInteger) }
  }
}
