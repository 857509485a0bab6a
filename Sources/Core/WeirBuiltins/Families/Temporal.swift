import WeirHost
import WeirRuntime
import WeirTables

// Dates and times.
extension StandardCatalog {
  static let temporal: [Builtin] =
    temporalTypes + dateParts + clockParts + calendarDays + temporalArithmetic + temporalText + resampling + markets
    + clocks
}

// MARK: Conversions

extension StandardCatalog {
  private static let temporalTypes: [Builtin] = [
    conversion("date", .date),
    conversion("month", .month),
    conversion("minute", .minute),
    conversion("second", .second),
    conversion("time", .time),
    conversion("nanotime", .nanotime),
    conversion("datehour", .dateHour),
    conversion("datetime", .datetime),
    conversion("timestamp", .timestamp),
    conversion("nanotimestamp", .nanotimestamp),
  ]

  private static func conversion(_ name: String, _ type: ElementType) -> Builtin
  {
    Builtin("\(name)([X])", axis: .elementwise, ascendsOver: type.temporalLine) { call in
      guard call.has(0) else { return .null(type) }
      let result = try mapping(call) { try $0.cast(to: type) }
      try call.checkCast(to: type, scale: 0, result: result)
      return result
    }.joiningScalars.onScalars { ScalarForms.time($0, as: type) }
  }
}

// MARK: Parts

extension StandardCatalog {
  private static let dateParts: [Builtin] = [
    datePart("year", .year),
    datePart("quarterOfYear", .quarterOfYear),
    datePart("monthOfYear", .monthOfYear),
    datePart("weekOfYear", .weekOfYear),
    datePart("dayOfYear", .dayOfYear),
    datePart("dayOfMonth", .dayOfMonth),
    datePart("dayOfWeek", .dayOfWeek),
    datePart("daysInMonth", .daysInMonth),
    datePart("isLeapYear", .isLeapYear),
    datePart("isYearStart", .isYearStart, aliases: ["isYearBegin"]),
    datePart("isYearEnd", .isYearEnd),
    datePart("isQuarterStart", .isQuarterStart),
    datePart("isQuarterEnd", .isQuarterEnd),
    datePart("isMonthStart", .isMonthStart),
    datePart("isMonthEnd", .isMonthEnd),
    Builtin("weekday(X, [startFromSunday=true])", axis: .elementwise) { call in
      let part: DatePart = try call.bool(1, default: true) ? .weekday : .dayOfWeek
      return try mapping(call) { try $0.datePart(part) }
    }.onScalars { call in
      guard let startsFromSunday = call.count < 2 ? true : call.words(1).truth else { return nil }
      return ScalarForms.part(startsFromSunday ? .weekday : .dayOfWeek, call)
    },
  ]

  @inline(never)
  private static func datePart(_ name: String, _ part: DatePart, aliases: [String] = []) -> Builtin {
    Builtin("\(name)(X)", aliases: aliases, axis: .elementwise, ascendsOver: part == .year ? .calendar : nil) { call in
      try mapping(call) { try $0.datePart(part) }
    }.onScalars { ScalarForms.part(part, $0) }
  }

  private static let clockParts: [Builtin] = [
    clockPart("hour", .hour, aliases: ["hourOfDay"]),
    clockPart("minuteOfHour", .minuteOfHour),
    clockPart("secondOfMinute", .secondOfMinute),
    clockPart("millisecond", .millisecond),
    clockPart("microsecond", .microsecond),
    clockPart("nanosecond", .nanosecond),
  ]

  @inline(never)
  private static func clockPart(_ name: String, _ part: ClockPart, aliases: [String] = []) -> Builtin {
    Builtin("\(name)(X)", aliases: aliases, axis: .elementwise, ascendsOver: part == .hour ? .clock : nil) { call in
      try mapping(call) { try $0.clockPart(part) }
    }.onScalars { ScalarForms.part(part, $0) }
  }
}

// MARK: Clocks

extension StandardCatalog {
  private static let clocks: [Builtin] = [
    Builtin("now([nanoSecond=false])") { call in
      let nanoseconds = call.session.localTime
      if try call.bool(0, default: false) { return .integer(nanoseconds, .nanotimestamp) }
      return .integer(TemporalConversion.floorDivide(nanoseconds, 1_000_000), .timestamp)
    }.reading(.clock).with(.stable),
    Builtin("today()") { call in
      let nanoseconds = call.session.localTime
      return .integer(TemporalConversion.floorDivide(nanoseconds, TemporalConversion.nanosecondsPerDay), .date)
    }.reading(.clock).with(.stable),
    Builtin("gmtime(X)", axis: .elementwise) { call in
      let zone = call.session.localZone
      return try mapping(call) { try ZoneConversion.convert($0, from: zone, to: .utc) }
    },
    Builtin("localtime(X)", axis: .elementwise) { call in
      let zone = call.session.localZone
      return try mapping(call) { try ZoneConversion.convert($0, from: .utc, to: zone) }
    },
    Builtin("convertTZ(obj, srcTZ, destTZ)", axis: .elementwise) { call in
      let source = try zone(call, 1)
      let target = try zone(call, 2)
      return try mapping(call) { try inPieces($0, call) { try ZoneConversion.convert($0, from: source, to: target) } }
    }.takingWholeColumns,
  ]

  private static func zone(_ call: borrowing Call, _ index: Int) throws -> TimeZone {
    let name = try call.string(index)
    let disk = call.session.host.disk
    if let zone = try TimeZone.named(name, on: disk) { return zone }
    // Every database of zones has this one.
    let isDatabaseThere = try TimeZone.named("Etc/UTC", on: disk) != nil
    throw call.invalid(
      index,
      "is not a known time zone: '\(name)'\(isDatabaseThere ? "" : "; this machine has none but UTC, the package tzdata brings them")"
    )
  }
}
