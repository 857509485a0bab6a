import WeirRuntime
import WeirTables

// The days that begin and end weeks, months, quarters and years.
extension StandardCatalog {
  static let calendarDays: [Builtin] = calendarMonths + calendarYears + calendarWeeks + fiscalYears

  private static let calendarMonths: [Builtin] = [
    grid("monthBegin(X", aliases: ["monthStart"]) { _ in
      .periodBegin(months: 1, startingMonth: 0, isBusiness: false)
    },
    grid("monthEnd(X") { _ in
      .periodEnd(months: 1, endingMonth: 0, isBusiness: false)
    },
    grid("businessMonthBegin(X") { _ in
      .periodBegin(months: 1, startingMonth: 0, isBusiness: true)
    },
    grid("businessMonthEnd(X") { _ in
      .periodEnd(months: 1, endingMonth: 0, isBusiness: true)
    },
    grid("semiMonthBegin(X, [dayOfMonth=15]") { call in
      .semiMonthBegin(dayOfMonth: try number(call, 1, in: 2...27, default: 15))
    },
    grid("semiMonthEnd(X, [dayOfMonth=15]") { call in
      .semiMonthEnd(dayOfMonth: try number(call, 1, in: 2...27, default: 15))
    },
  ]

  private static let calendarYears: [Builtin] = [
    begin("quarterBegin", months: 3),
    end("quarterEnd", months: 3),
    begin("businessQuarterBegin", months: 3, isBusiness: true),
    end("businessQuarterEnd", months: 3, isBusiness: true),
    begin("semiannualBegin", months: 6),
    end("semiannualEnd", months: 6),
    begin("yearBegin", months: 12),
    end("yearEnd", months: 12),
    begin("businessYearBegin", months: 12, isBusiness: true),
    end("businessYearEnd", months: 12, isBusiness: true),
  ]

  private static let calendarWeeks: [Builtin] = [
    grid("businessDay(X") { _ in .businessDay },
    grid("weekBegin(X, [weekday=0]") { call in .weekBegin(weekday: try number(call, 1, in: 0...6, default: 0)) },
    grid("weekEnd(X, [weekday=0]", aliases: ["week"]) { call in
      .weekEnd(weekday: try number(call, 1, in: 0...6, default: 0))
    },
    grid("weekOfMonth(X, [week=0], [weekday=0]") { call in
      .weekOfMonth(
        week: try number(call, 1, in: 0...3, default: 0), weekday: try number(call, 2, in: 0...6, default: 0))
    },
    grid("lastWeekOfMonth(X, [weekday=0]") { call in
      .lastWeekOfMonth(weekday: try number(call, 1, in: 0...6, default: 0))
    },
  ]

  private static let fiscalYears: [Builtin] = [
    grid("fy5253(X, [weekday=0], [startingMonth=1], [nearest=true]") { call in
      .fiscalYear(
        weekday: try number(call, 1, in: 0...6, default: 0), startingMonth: try number(call, 2, in: 1...12, default: 1),
        isNearest: try call.bool(3, default: true))
    },
    grid("fy5253Quarter(X, [weekday=0], [startingMonth=1], [qtrWithExtraWeek=1], [nearest=true]") { call in
      .fiscalQuarter(
        weekday: try number(call, 1, in: 0...6, default: 0), startingMonth: try number(call, 2, in: 1...12, default: 1),
        longQuarter: try number(call, 3, in: 1...4, default: 1), isNearest: try call.bool(4, default: true))
    },
  ]

  @inline(never)
  private static func begin(_ name: String, months: Int, isBusiness: Bool = false) -> Builtin {
    grid("\(name)(X, [startingMonth=1]") { call in
      .periodBegin(
        months: months, startingMonth: try number(call, 1, in: 1...12, default: 1) - 1, isBusiness: isBusiness)
    }
  }

  @inline(never)
  private static func end(_ name: String, months: Int, isBusiness: Bool = false) -> Builtin {
    grid("\(name)(X, [endingMonth=12]") { call in
      .periodEnd(months: months, endingMonth: try number(call, 1, in: 1...12, default: 12) - 1, isBusiness: isBusiness)
    }
  }

  /// A function whose signature ends with `[offset], [n=1]`.
  @inline(never)
  private static func grid(
    _ signature: String, aliases: [String] = [], _ make: @escaping @Sendable (borrowing Call) throws -> CalendarGrid
  ) -> Builtin {
    let offset = signature.count { $0 == "," } + 1
    return Builtin("\(signature), [offset], [n=1])", aliases: aliases, axis: .elementwise) { call in
      let grid = try make(call)
      let step = try call.int(offset + 1, default: 1)
      guard step >= 1 else { throw call.invalid(offset + 1, "must be positive, got \(step)") }
      var origin: Int?
      if call.has(offset), !call[offset].isNull { origin = Int(try call[offset].castScalar(to: .date).rawInteger) }
      let keepsWeekends = call.session.legacy.keepsWeekendsInPeriod
      return try mapping(call) { try grid.days(of: $0, origin: origin, step: step, keepsWeekends: keepsWeekends) }
    }.anchored { argument in
      // Periods of several steps count from `offset`, or else from the first day.
      argument(offset) == .time || [.omitted, .integer(1)].contains(argument(offset + 1))
    }.onScalars { call in
      // The body reports an invalid parameter.
      guard call.count <= offset, call.words(0).isPlain, let grid = try? make(call) else { return nil }
      return ScalarForms.day(of: grid, call)
    }
  }

  private static func number(
    _ call: borrowing Call, _ index: Int, in range: ClosedRange<Int>, default fallback: Int
  ) throws -> Int {
    let value = try call.int(index, default: fallback)
    guard range.contains(value) else {
      throw call.invalid(index, "must be \(range.lowerBound) to \(range.upperBound), got \(value)")
    }
    return value
  }
}
