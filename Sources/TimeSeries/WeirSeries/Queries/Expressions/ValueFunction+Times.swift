import WeirTables

extension ValueFunction {
  static let times: [String: ValueFunction] = [
    "now": ofStatement { now, _ in now }, "today": ofStatement { $1.midnight(before: $0) },
    "timezone": ValueFunction(0...0) { .constant(.text($1.zone.name), .text) },
    // 1 January 1970 was a Thursday.
    "weekday": ofDay { ($0 % 7 + 10) % 7 }, "dayofweek": ofDay { ($0 % 7 + 11) % 7 + 1 },
    "quarter": ofDay { (CivilDate(daysSinceEpoch: $0).month + 2) / 3 }, "weekofyear": ofDay(WeekRule(mode: 3).week),
    "week": ValueFunction(1...2, taking: [.timestamp, nil]) { operands, clock in
      let mode = try operands.count == 2 ? operands[1].scalar(now: 0).tick : 0
      guard (0...7).contains(mode) else { throw KernelError.range("the mode of `week` must be a number from 0 to 7") }
      return try ofDay(WeekRule(mode: mode).week).call([operands[0]], clock)
    },
    "timediff": ValueFunction(2...3, taking: [.timestamp, .timestamp, nil]) { operands, _ in
      let unit = try operands.count == 3 ? max(1, operands[2].scalar(now: 0).tick) : 1
      return .integers(Array(operands.prefix(2)), .bigint) { ($0[0] &- $0[1]) / unit }
    },
    "to_unixtimestamp": ValueFunction(1...2, taking: [.text, nil]) { operands, clock in
      let isTime = try option(operands.dropFirst().first, of: "to_unixtimestamp") ?? false
      return .integers([operands[0]], isTime ? .timestamp : .bigint) { clock.ticks(ofText: $0.text(0)) ?? .null }
    },
    "to_timestamp": ValueFunction(2...2, taking: [.text, nil]) { operands, clock in
      let format = TimeFormat(try operands[1].constantText("`to_timestamp` needs a string as its format"))
      return .integers([operands[0]], .timestamp) { try format.ticks($0.text(0), clock) }
    },
    "to_char": ValueFunction(2...2, taking: [.timestamp, nil]) { operands, clock in
      formatted(operands[0], try operands[1].constantText("`to_char` needs a string as its format"), clock)
    },
    "date": ValueFunction(1...1, taking: [.timestamp]) { formatted($0[0], "yyyy-mm-dd", $1) },
    "to_iso8601": isoText, "timetruncate": truncation,
  ]

  /// A function of the statement's time.
  private static func ofStatement(_ body: @escaping @Sendable (Int64, SeriesClock) -> Int64) -> ValueFunction {
    ValueFunction(0...0) { _, clock in
      VectorExpression(.timestamp, of: []) { try Vector.repeating(.long(body($0.now, clock)), count: $0.count) }
    }
  }

  /// A function of the day that the clocks of the zone show, in days since 1970.
  private static func ofDay(_ body: @escaping @Sendable (Int) -> Int) -> ValueFunction {
    ValueFunction(1...1, taking: [.timestamp]) { operands, clock in
      operands[0].byLocalDay(clock) { local in
        .integers([local], .bigint) {
          Int64(body(Int(TemporalConversion.floorDivide($0[0], clock.precision.ticksPerDay))))
        }
      }
    }
  }

  /// An argument that is 0 or 1; nil where it is not given.
  private static func option(_ argument: VectorExpression?, of name: String) throws -> Bool? {
    guard let argument else { return nil }
    guard argument.isConstant, case .integer(let value) = try argument.scalar(now: 0), value == 0 || value == 1 else {
      throw KernelError.value("the last argument of `\(name)` must be 0 or 1")
    }
    return value == 1
  }

  /// `timetruncate(time, unit, usesZone)`: days and weeks begin at midnight in the session's zone, or in UTC.
  private static let truncation = ValueFunction(2...3, taking: [.timestamp, nil]) { operands, clock in
    let usesZone = try option(operands.dropFirst(2).first, of: "timetruncate") ?? true
    let unit = try operands[1].scalar(now: 0).tick
    guard unit > 0 else { throw KernelError.value("`timetruncate` takes a unit of time such as 1h") }
    let isLocal = usesZone && unit % clock.precision.ticksPerDay == 0
    return .integers([operands[0]], .timestamp) { values in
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
    let zoned = SeriesClock(precision: clock.precision, zone: zone)
    let rule = try IntervalRule(length: unit, offset: nil, step: nil, zoned)
    return time.asTimestamp(clock).byLocalDay(zoned, upTo: clock.precision.ticksMax) { local in
      .integers([local], .timestamp) { rule.start(beforeLocal: $0[0]) }
    }
  }

  private static func formatted(_ time: VectorExpression, _ pattern: String, _ clock: SeriesClock) -> VectorExpression {
    let (format, precision) = (TimeFormat(pattern), clock.precision)
    guard format.showsOnlyDate else {
      return .texts([time], bytesMax: format.bytesMax) {
        format.write($0[0], offset: clock.offset(atTick: $0[0]), precision, to: &$1)
      }
    }
    return time.byLocalDay(clock) { local in
      .texts([local], bytesMax: format.bytesMax) { format.write($0[0], offset: 0, precision, to: &$1) }
    }
  }

  /// `to_iso8601(time, '+08:00')`; without a zone in that of the session, as `2022-04-26T15:15:01.000+0800`.
  private static let isoText = ValueFunction(1...2, taking: [.timestamp, .text]) { operands, clock in
    let precision = clock.precision
    let format = TimeFormat("yyyy-mm-dd\"T\"hh24:mi:ss.\(precision.rawValue)\(operands.count == 1 ? "tz" : "")")
    guard operands.count == 2 else {
      return .texts(operands, bytesMax: format.bytesMax) { row, end in
        format.write(row[0], offset: clock.offset(atTick: row[0]), precision, to: &end)
        // The zone has no colon.
        (end - 3).update(from: end - 2, count: 2)
        end -= 1
      }
    }
    let zoneBytesMax = "+08:00:00".utf8.count
    let offset = VectorExpression.integers([operands[1]], .bigint) { row in
      guard row.text(0).count <= zoneBytesMax, let seconds = SeriesClock.offsetSeconds(row.text(0)) else {
        throw KernelError.value("`\(row.text(0).string)` is not a zone: write Z, +08 or +08:00")
      }
      return seconds * precision.ticksPerSecond
    }
    return .texts(operands + [offset], bytesMax: format.bytesMax + zoneBytesMax) { row, end in
      format.write(row[0], offset: row[2], precision, to: &end)
      end.put(contentsOf: row.text(1))
    }
  }
}

extension VectorExpression {
  /// A function that depends only on the local day of these timestamps. It is computed once for each day of a batch.
  /// - Parameters:
  ///   - limit: timestamps of a greater magnitude give null.
  ///   - function: binds the function to timestamps in local time.
  fileprivate func byLocalDay(
    _ clock: SeriesClock, upTo limit: Int64 = .max, _ function: (VectorExpression) -> VectorExpression
  ) -> VectorExpression {
    let daily = function(.column(0, .timestamp))
    let compute = { (times: Vector) in try daily.values(RowBatch([times], count: times.count, now: 0)) }
    return Self.integers([self], .timestamp) { $0[0].magnitude <= limit ? $0[0] &+ clock.offset(atTick: $0[0]) : .null }
      .mapped(to: daily.type) { try $0.tabulated(step: clock.precision.ticksPerDay, compute) ?? compute($0) }
  }

  /// An argument as a timestamp. Strings must look like `2022-04-01`; others give null.
  func asTimestamp(_ clock: SeriesClock) -> VectorExpression {
    guard type.form == .text else { return converted(to: .timestamp, clock) }
    return .integers([self], .timestamp) { row in
      row.text(0).prefix(5).last == UInt8(ascii: "-") ? clock.ticks(ofText: row.text(0)) ?? .null : .null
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

  func week(of day: Int) -> Int {
    let year = CivilDate(daysSinceEpoch: day).year
    let first = firstDay(of: year)
    if day < first { return mode & 2 == 0 ? 0 : (day - firstDay(of: year - 1)) / 7 + 1 }
    return mode & 2 != 0 && day - first >= 364 && day >= firstDay(of: year + 1) ? 1 : (day - first) / 7 + 1
  }

  /// The day on which week 1 begins, in days since 1970.
  private func firstDay(of year: Int) -> Int {
    let newYear = CivilDate(year: year, month: 1, day: 1).daysSinceEpoch
    // 1 January 1970 was a Thursday.
    let weekday = (newYear % 7 + (beginsOnMonday ? 10 : 11)) % 7
    let isFirst = needsFourDays ? weekday <= 3 : weekday == 0
    return newYear - weekday + (isFirst ? 0 : 7)
  }
}
