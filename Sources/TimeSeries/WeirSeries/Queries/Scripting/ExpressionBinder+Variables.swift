import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// Values of the script and parameters. The `ExactForm` of a value takes precedence over the value itself.
extension ExpressionBinder {
  /// The value of a variable; nil when there is none of this name.
  func variable(_ name: String) throws -> VectorExpression? {
    guard let variable = variables[name] else { return nil }
    if let values = variable.cell.vector, let column = try scope.column(ofVariable: values) { return column }
    guard variable.cell.isScalar, variable.cell.function == nil else {
      throw KernelError.type("`\(name)` is not a single value")
    }
    guard let exact = variables[ExactForm.variable(of: name)] else { return try constant(variable.cell) }
    return try constant(variable.cell, exact: exact.cell)
  }

  /// The members of a vector, set or single value of the script.
  /// - Parameter exact: the exact form of a vector.
  func constants(_ value: borrowing Cell, exact: Vector? = nil) throws -> [VectorExpression] {
    guard let values = value.vector ?? value.set?.elements else { return [try constant(value)] }
    guard let exact, exact.count == values.count else {
      return try (0..<values.count).map { try constant(values.cell(at: $0)) }
    }
    return try (0..<values.count).map { try constant(values.cell(at: $0), exact: exact.cell(at: $0)) }
  }

  private func constant(_ value: borrowing Cell, exact: borrowing Cell) throws -> VectorExpression {
    if exact.isScalar, exact.elementType == .decimal128 {
      return .constant(Scalar(try Vector.repeating(exact, count: 1), at: 0, .unsigned), .bigintUnsigned)
    }
    if exact.isVoid || !exact.isScalar || exact.isNull { return try constant(value) }
    switch exact.elementType {
    case .timestamp, .nanotimestamp: return time(exact.rawInteger, exact.elementType, in: nil)
    case .long: return .constant(.integer(exact.rawInteger / clock.precision.nanosecondsPerTick), .bigint)
    case .bool where exact.rawInteger == 1: return .constant(.text(""), value.elementType == .blob ? .bytes : .text)
    default: return try constant(value)
    }
  }

  /// A single value of the script. Its times are those of the session's clocks.
  func constant(_ value: borrowing Cell) throws -> VectorExpression {
    let element = value.elementType
    if value.isScalar, element.hasDate, element != .month {
      if value.isNull { return .constant(.null, .timestamp) }
      if let repeated = RepeatedTimes.ofTask { try repeated.requireFirstPass(try Vector.repeating(value, count: 1)) }
      return time(value.rawInteger, element, in: clock.zone)
    }
    if let length = value.durationValue {
      let span = try TickSpan(Expression(.constant(.duration(try length.seriesLiteral()))), clock.precision)
      guard !span.isCalendar else {
        throw KernelError.value("months and years can only be the length of a window, or be added to a timestamp")
      }
      return .constant(.integer(span.ticks), .bigint)
    }
    let one = try Vector.repeating(value, count: 1)
    guard let type = DataType(one.type, scale: one.scale, clock.precision) else {
      if value.isNull { return .untypedNull }
      throw KernelError.type("\(ValueDescription.short(value)) is not a value for a query on time-series tables")
    }
    // Numbers have their widest type here.
    let plain: DataType =
      switch type.kind {
      case .integer: .bigint
      case .float: .double
      default: type
      }
    return .constant(Scalar(try clock.received(one, type), at: 0), plain)
  }

  /// A time in ticks. Finer digits are cut off.
  /// - Parameter zone: that of a wall clock; nil for an instant.
  private func time(_ units: Int64, _ type: ElementType, in zone: TimeZone?) -> VectorExpression {
    func divided(_ number: Int128, by divisor: Int64) -> Int128 {
      let (whole, rest) = number.quotientAndRemainder(dividingBy: Int128(divisor))
      return rest < 0 ? whole - 1 : whole
    }
    var nanoseconds = Int128(units) * Int128(type.nanosecondsPerUnit)
    if let zone, !zone.isUTC {
      let seconds = Int64(divided(nanoseconds, by: 1_000_000_000))
      if !zone.showsOnce(seconds) { notify?(zone.ambiguityNotice) }
      nanoseconds += Int128(zone.utcSeconds(ofLocal: seconds) - seconds) * 1_000_000_000
    }
    let ticks = divided(nanoseconds, by: clock.precision.nanosecondsPerTick)
    if units % clock.precision.nanosecondsPerTick != 0, type == .nanotimestamp {
      CutTimes.ofTask.value?.note(Cell.integer(units, type).text)
    }
    guard ticks.magnitude <= Int128(Int64.max / clock.precision.unitsPerTick).magnitude else {
      return .farTime(ticks < 0 ? -.max : .max)
    }
    return .constant(.integer(Int64(ticks)), .timestamp)
  }
}

extension WeirTables.Duration {
  /// The literal of this length in time-series SQL.
  /// - Throws: `.value` for business days and trading calendars.
  func seriesLiteral() throws -> DurationLiteral {
    guard unit != .businessDay, unit != .calendar else {
      throw KernelError.value("\(description) is not a length of time for a query on time-series tables")
    }
    return DurationLiteral(count: Int64(count), unit: unit == .month ? "n" : unit.spelling)
  }
}

extension TimeZone {
  /// Whether the clocks show a time exactly once: it is neither skipped nor repeated when they change.
  /// - Parameter seconds: of the wall clock, since 1970.
  func showsOnce(_ seconds: Int64) -> Bool {
    let (before, after) = (offsetSeconds(atUTC: seconds - 86_400), offsetSeconds(atUTC: seconds + 86_400))
    guard before != after else { return true }
    return (offsetSeconds(atUTC: seconds - Int64(before)) == before)
      != (offsetSeconds(atUTC: seconds - Int64(after)) == after)
  }

  /// Whether `showsOnce` holds for all times of a column.
  func showsOnce(_ times: Vector) -> Bool {
    guard !isUTC, times.type == .timestamp || times.type == .nanotimestamp || times.type == .datetime else {
      return true
    }
    let unitsPerSecond = 1_000_000_000 / times.type.nanosecondsPerUnit
    // Seconds far from any change of the clocks.
    var plain: ClosedRange<Int64> = Int64.min...Int64.min
    for row in 0..<times.count where !times.isNull(at: row) {
      let units = times.storage == .int32 ? Int64(times.pointer(Int32.self)[row]) : times.integer(at: row)
      let seconds = TemporalConversion.floorDivide(units, unitsPerSecond)
      if plain.contains(seconds) { continue }
      if offsetSeconds(atUTC: seconds - 3 * 86_400) == offsetSeconds(atUTC: seconds + 3 * 86_400) {
        plain = (seconds - 86_400)...(seconds + 86_400)
      } else if !showsOnce(seconds) {
        return false
      }
    }
    return true
  }

  var ambiguityNotice: String {
    "a time without a zone is in an hour that the clocks of \(name) repeat or skip, so it may stand for the wrong "
      + "instant, and replace another row; write its offset, or work with `set timezone 'UTC'`"
  }
}
