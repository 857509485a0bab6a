import WeirTables

extension SeriesFunctions {
  /// - Throws: `.value` for an option other than 0 and 1, or a format that is not known.
  static func timeFunction(
    _ name: String, _ arguments: [VectorExpression], _ clock: SeriesClock
  ) throws -> VectorExpression {
    switch name {
    case "to_iso8601": return isoText(arguments, clock)
    case "to_unixtimestamp":
      let isTime = try option(arguments.dropFirst().first, of: name) ?? false
      return .scalars([arguments[0].converted(to: .text, clock)], isTime ? .timestamp : .bigint) { values in
        guard case .text(let text) = values[0], let ticks = clock.ticks(ofText: text) else { return .null }
        return .integer(ticks)
      }
    case "timediff":
      let times = arguments.prefix(2).map { moment($0, clock) }
      let unit = try arguments.count == 3 ? max(1, arguments[2].scalar(now: 0).tick) : 1
      return .integers(Array(times), .bigint) { ($0[0] &- $0[1]) / unit }
    case "weekday", "dayofweek":
      let isFromSunday = name == "dayofweek"
      return .integers([moment(arguments[0], clock)], .bigint) { values in
        // 1 January 1970 was a Thursday.
        let day = clock.day(atTick: values[0])
        return TemporalConversion.floorModulo(day + (isFromSunday ? 4 : 3), 7) + (isFromSunday ? 1 : 0)
      }
    case "week", "weekofyear":
      let mode = try name == "weekofyear" ? 3 : arguments.count == 2 ? arguments[1].scalar(now: 0).tick : 0
      guard (0...7).contains(mode) else { throw KernelError.range("the mode of `week` is a number of 0 to 7") }
      return .integers([moment(arguments[0], clock)], .bigint) { values in
        WeekRule(mode: mode).week(of: CivilDate(daysSinceEpoch: Int(clock.day(atTick: values[0]))))
      }
    case "quarter":
      return .integers([moment(arguments[0], clock)], .bigint) { values in
        Int64(CivilDate(daysSinceEpoch: Int(clock.day(atTick: values[0]))).month + 2) / 3
      }
    case "date": return formatted(arguments[0], TimeFormat("yyyy-mm-dd"), clock)
    case "to_char", "to_timestamp":
      guard arguments[1].isConstant, let text = try arguments[1].scalar(now: 0).letters else {
        throw KernelError.type("`\(name)` takes a text as format")
      }
      let format = TimeFormat(text)
      guard name == "to_timestamp" else { return formatted(arguments[0], format, clock) }
      return .scalars([arguments[0].converted(to: .text, clock)], .timestamp) { values in
        guard let text = values[0].letters else { return .null }
        return .integer(try format.ticks(text, clock))
      }
    default: return try truncated(arguments, clock)
    }
  }

  /// An argument as a timestamp. Texts must look like `2022-04-01`; others give null.
  private static func moment(_ argument: VectorExpression, _ clock: SeriesClock) -> VectorExpression {
    guard argument.type.form == .text else { return argument.converted(to: .timestamp, clock) }
    return .scalars([argument], .timestamp) { values in
      guard let text = values[0].letters, text.prefix(5).last == "-" else { return .null }
      return clock.ticks(ofText: text).map { .integer($0) } ?? .null
    }
  }

  /// An argument that is 0 or 1; nil where it is not given.
  private static func option(_ argument: VectorExpression?, of name: String) throws -> Bool? {
    guard let argument else { return nil }
    guard argument.isConstant, case .integer(let value) = try argument.scalar(now: 0), value == 0 || value == 1 else {
      throw KernelError.value("the last argument of `\(name)` is 0 or 1")
    }
    return value == 1
  }

  /// `timetruncate(time, unit, usesZone)`: days and weeks begin at midnight in the session's zone, or in UTC.
  private static func truncated(_ arguments: [VectorExpression], _ clock: SeriesClock) throws -> VectorExpression {
    let usesZone = try option(arguments.dropFirst(2).first, of: "timetruncate") ?? true
    let unit = try arguments[1].scalar(now: 0).tick
    guard unit > 0 else { throw KernelError.value("`timetruncate` takes a unit of time such as 1h") }
    let isLocal = usesZone && unit % clock.precision.ticksPerDay == 0
    return .integers([moment(arguments[0], clock)], .timestamp) { values in
      guard isLocal else { return values[0] &- TemporalConversion.floorModulo(values[0], unit) }
      let local = values[0] &+ clock.offset(atTick: values[0])
      return clock.tick(ofLocal: local &- TemporalConversion.floorModulo(local, unit))
    }
  }

  /// `timetruncate(time, 1n)`: the start of the month, quarter or year.
  static func truncated(
    _ time: VectorExpression, toMonths unit: TickSpan, usesZone: VectorExpression?, _ clock: SeriesClock
  ) throws -> VectorExpression {
    guard unit.months > 0 else { throw KernelError.value("`timetruncate` takes a unit of time such as 1h") }
    let zone = try option(usesZone, of: "timetruncate") ?? true ? clock.zone : .utc
    let rule = try IntervalRule(
      length: unit, offset: nil, step: nil, SeriesClock(precision: clock.precision, zone: zone))
    let limit = clock.precision.ticksMax
    return .integers([moment(time, clock)], .timestamp) { $0[0].magnitude <= limit ? rule.start(before: $0[0]) : .null }
  }

  private static func formatted(
    _ time: VectorExpression, _ format: TimeFormat, _ clock: SeriesClock
  ) -> VectorExpression {
    .texts([moment(time, clock)]) { format.write($0[0], offset: clock.offset(atTick: $0[0]), clock.precision, to: &$1) }
  }

  /// `to_iso8601(time, '+08:00')`; without a zone in that of the session, as `2022-04-26T15:15:01.000+0800`.
  private static func isoText(_ arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    let precision = clock.precision
    let fraction = precision == .milliseconds ? "ms" : precision == .microseconds ? "us" : "ns"
    let format = TimeFormat("yyyy-mm-dd\"T\"hh24:mi:ss." + fraction + (arguments.count == 1 ? "tz" : ""))
    guard arguments.count == 2 else {
      return .texts([formatted(arguments[0], format, clock)]) { row, text in
        text += row.text(0)
        text.remove(at: text.count - ":00".utf8.count)
      }
    }
    let zone = arguments[1].converted(to: .text, clock)
    let offset = VectorExpression.scalars([zone], .bigint) { values in
      guard let zone = values[0].letters else { return .null }
      guard let seconds = SeriesClock.offsetSeconds(zone) else {
        throw KernelError.value("`\(zone)` is no zone: write Z, +08 or +08:00")
      }
      return .integer(seconds * precision.ticksPerSecond)
    }
    return .texts([moment(arguments[0], clock), offset, zone]) { row, text in
      format.write(row[0], offset: row[1], precision, to: &text)
      text += row.text(2)
    }
  }
}

/// How `week` counts the weeks of a year.
private struct WeekRule {
  /// Bit 0: weeks begin on Monday, not Sunday. Bit 1: days before week 1 belong to the last week of the year before,
  /// not to week 0. Bit 2 turns round which week is the first: the one with four days of the year, or the first whole
  /// one.
  let mode: Int64

  private var beginsOnMonday: Bool { mode & 1 == 1 }
  private var needsFourDays: Bool { (mode & 4 != 0) != beginsOnMonday }

  func week(of date: CivilDate) -> Int64 {
    let day = date.daysSinceEpoch
    let first = firstDay(of: date.year)
    if day < first { return mode & 2 == 0 ? 0 : Int64((day - firstDay(of: date.year - 1)) / 7 + 1) }
    if mode & 2 != 0, day >= firstDay(of: date.year + 1) { return 1 }
    return Int64((day - first) / 7 + 1)
  }

  /// The day on which week 1 begins, in days since 1970.
  private func firstDay(of year: Int) -> Int {
    let newYear = CivilDate(year: year, month: 1, day: 1).daysSinceEpoch
    // 1 January 1970 was a Thursday.
    let weekday = Int(TemporalConversion.floorModulo(Int64(newYear + (beginsOnMonday ? 3 : 4)), 7))
    let isFirst = needsFourDays ? weekday <= 3 : weekday == 0
    return newYear - weekday + (isFirst ? 0 : 7)
  }
}

extension SeriesClock {
  /// The day that the clocks of the zone show, in days since 1970.
  fileprivate func day(atTick tick: Int64) -> Int64 {
    TemporalConversion.floorDivide(tick &+ offset(atTick: tick), precision.ticksPerDay)
  }
}
