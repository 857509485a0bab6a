import WeirRuntime
import WeirTables

/// A temporal scalar.
private struct ScalarTime {
  let type: ElementType
  /// Nil for null.
  let value: Int64?

  init?(_ words: RawCell) {
    guard let type = ElementType(rawValue: words.kindByte), type.isTemporal else { return nil }
    self.type = type
    value = words.integer == Cell.nullBits(type) ? nil : words.integer
  }

  /// The days since 1970.01.01.
  /// - Precondition: the type has a date.
  var day: Int64? {
    guard let value, type != .date else { return value }
    guard type != .month else { return TemporalConversion.firstDay(ofMonth: value) }
    return TemporalConversion.floorDivide(value, TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit)
  }
}

// Functions of times.
extension ScalarForms {
  /// A scalar of a type that is stored as an integer; nil where the type does not hold the value.
  private static func scalar(_ value: Int64, _ type: ElementType) -> RawCell? {
    value.magnitude < Cell.nullBits(type).magnitude ? Cell.integer(value, type).raw : nil
  }

  /// `date`, `minute` and the other conversions, of a time or an integer.
  static func time(_ call: borrowing Call, as type: ElementType) -> RawCell? {
    guard let time = ScalarTime(call.words(0)) else { return call.words(0).wholeNumber.flatMap { scalar($0, type) } }
    // A null needs a conversion between the types too.
    guard let converted = try? TemporalConversion.convert(time.value ?? 0, from: time.type, to: type) else {
      return nil
    }
    return time.value == nil ? Cell.null(type).raw : scalar(converted, type)
  }

  static func part(_ part: DatePart, _ call: borrowing Call) -> RawCell? {
    guard let time = ScalarTime(call.words(0)), time.type.hasDate else { return nil }
    let type: ElementType = part.isBoolean ? .bool : .int
    guard let day = time.day else { return Cell.null(type).raw }
    return Cell.integer(Int64(part.value(ofDay: day)), type).raw
  }

  static func part(_ part: ClockPart, _ call: borrowing Call) -> RawCell? {
    guard let time = ScalarTime(call.words(0)), time.type != .date, time.type != .month else { return nil }
    guard let value = time.value else { return Cell.null(.int).raw }
    return Cell.int(part.value(of: value, own: time.type.nanosecondsPerUnit)).raw
  }

  /// `monthEnd` and the other days of a calendar, for periods of one step.
  static func day(of grid: CalendarGrid, _ call: borrowing Call) -> RawCell? {
    guard let time = ScalarTime(call.words(0)), time.type.hasDate else { return nil }
    guard let day = time.day else { return Cell.null(.date).raw }
    guard scalar(day, .date) != nil else { return nil }
    let keepsWeekends: Bool = call.session.legacy.keepsWeekendsInPeriod
    return scalar(Int64(grid.day(of: Int(day), origin: Int(day), step: 1, keepsWeekends: keepsWeekends)), .date)
  }

  /// `bar` with bars that are closed on the left.
  static func bar(_ call: borrowing Call) -> RawCell? {
    let value: RawCell = call.words(0)
    guard call.count == 2, let type = ElementType(rawValue: value.kindByte),
      type.isTemporal || type == .int || type == .long
    else { return nil }
    let units: (count: Int64, isExact: Bool)? = call[1].durationValue?.units(of: type)
    guard let interval = units?.isExact == true ? units?.count : call.words(1).wholeNumber, interval > 0 else {
      return nil
    }
    // The body reports a number that probably does not mean nanoseconds.
    guard units != nil || NanosecondSpan(call[1], of: type) == nil else { return nil }
    return value.isNullScalar ? value : scalar(TimeGrid(step: interval).start(before: value.integer), type)
  }

  /// `temporalDiff` without a unit.
  static func difference(_ call: borrowing Call) -> RawCell? {
    guard call.count == 2, let end = ScalarTime(call.words(0)), let start = ScalarTime(call.words(1)),
      end.type == start.type
    else { return nil }
    let type: ElementType = end.type.storage == .int64 ? .long : .int
    guard let last = end.value, let first = start.value else { return Cell.null(type).raw }
    return scalar(last &- first, type)
  }

  /// `concatDateTime`.
  static func concatenated(_ call: borrowing Call) -> RawCell? {
    guard let date = ScalarTime(call.words(0)), let time = ScalarTime(call.words(1)), date.type == .date,
      time.type.isTimeOfDay
    else { return nil }
    let type: ElementType = time.type == .nanotime ? .nanotimestamp : time.type == .time ? .timestamp : .datetime
    guard let day = date.value, let clock = time.value else { return Cell.null(type).raw }
    let unitsPerDay: Int64 = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    return scalar(day &* unitsPerDay &+ clock &* (time.type.nanosecondsPerUnit / type.nanosecondsPerUnit), type)
  }
}
