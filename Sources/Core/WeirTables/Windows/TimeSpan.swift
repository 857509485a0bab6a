import WeirHost

/// Windows of time along a column of temporal values.
package enum TimeSpan {
  /// Each time moved by `duration`, as an integer; months, years, business and trading days follow the calendar. A sum
  /// outside the range of LONG is its end, so that a window that is too long for the type has all rows.
  /// - Parameter sign: 1 to add, -1 to subtract.
  /// - Throws: `.type` or `.value` when the type does not support the duration.
  package static func moved(_ times: Vector, by duration: Duration, sign: Int64 = 1) throws -> FixedVector {
    // Whole units bound the same whole values as a length that is finer.
    if let step = duration.units(of: times.type, sign: sign)?.count { return try moved(times, by: step) }
    let longs = try times.longs()
    let (input, result) = (longs.pointer(Int64.self), try FixedVector(.long, count: longs.count))
    let months = try monthCount(duration, times.type).map { $0 * sign }
    for row in 0..<longs.count {
      try Interruption.check(atRow: row)
      result.pointer(Int64.self)[row] =
        if input[row].isNull { .null } else if let months { addMonths(input[row], months, times.type) } else {
          try TemporalShift.move(input[row], times.type, by: duration, sign: sign)
        }
    }
    return result
  }

  /// The same for a number of units.
  package static func moved(_ times: Vector, by step: Int64) throws -> FixedVector {
    let longs = try times.longs()
    let result = try FixedVector(.long, count: longs.count)
    let (input, output) = (longs.pointer(Int64.self), result.pointer(Int64.self))
    // From these times on a sum is the end of the range.
    let (lowest, highest) = (Int64.min - min(step, 0), Int64.max - max(step, 0))
    for row in 0..<longs.count {
      output[row] = input[row].isNull ? .null : min(max(input[row], lowest), highest) &+ step
    }
    return result
  }

  /// Nil for business and trading days.
  private static func monthCount(_ duration: Duration, _ type: ElementType) throws -> Int64? {
    switch duration.unit {
    case .businessDay, .calendar: return nil
    case .month where type.hasDate: return Int64(duration.count)
    case .year where type.hasDate: return Int64(duration.count) * 12
    default: throw KernelError.value("a duration of \(duration.description) cannot be taken from \(type.name) values")
    }
  }

  /// The same day of the month and time of day `months` later; the last day of a month that is too short.
  private static func addMonths(_ value: Int64, _ months: Int64, _ type: ElementType) -> Int64 {
    let perDay = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    return TemporalShift.addMonths(TemporalConversion.floorDivide(value, perDay), months).clampedProduct(perDay)
      .clampedSum(TemporalConversion.floorModulo(value, perDay))
  }

  /// The first row of each row's window: the first whose time is later than the row's time less the length; with
  /// `leftClosed`, not earlier.
  /// - Throws: `.value` when the times do not ascend or one is null.
  package static func windowStarts(_ times: Vector, _ length: TimeLength, leftClosed: Bool = false) throws -> [Int] {
    let own = try times.longs()
    let now = own.pointer(Int64.self)
    let from = try bounds(times, length)
    let bounds = from.pointer(Int64.self)
    var starts = [Int](repeating: 0, count: own.count)
    var start = 0
    for row in 0..<own.count {
      try Interruption.check(atRow: row)
      try requireOrder(now[row], after: row > 0 ? now[row - 1] : .null)
      while start < row, leftClosed ? now[start] < bounds[row] : now[start] <= bounds[row] { start += 1 }
      starts[row] = start
    }
    return starts
  }

  /// - Parameter span: a DURATION, or a number of units of the times.
  package static func windowStarts(_ times: Vector, span: borrowing Cell, leftClosed: Bool = false) throws -> [Int] {
    try windowStarts(times, try TimeLength(span), leftClosed: leftClosed)
  }

  /// Each time less the length, as an integer.
  package static func bounds(_ times: Vector, _ length: TimeLength) throws -> FixedVector {
    switch length {
    case .duration(let duration): try moved(times, by: duration, sign: -1)
    case .units(let step): try moved(times, by: -step)
    }
  }

  /// - Parameter before: the time of the previous row; null for the first.
  /// - Throws: `.value` for a time that is null or earlier.
  package static func requireOrder(_ time: Int64, after before: Int64) throws {
    guard !time.isNull else { throw KernelError.value("the times of a window must not be null") }
    guard time >= before else { throw KernelError.value("the times of a window must ascend") }
  }

  /// For each row the value of the last row that is not later than the row's time less the length; null where there is
  /// none.
  package static func valuesBefore(_ values: Vector, _ times: Vector, _ length: TimeLength) throws -> Vector {
    let starts = try windowStarts(times, length)
    return try values.gather(starts.map { $0 - 1 })
  }
}

/// The length of a time window, which is positive.
package enum TimeLength: Sendable {
  case duration(Duration)
  /// In units of the time column.
  case units(Int64)

  /// - Throws: `.type` unless it is a DURATION or a number, `.value` for null and for a length that is not positive.
  package init(_ length: borrowing Cell) throws {
    if let duration = length.durationValue {
      guard !length.isNull else { throw KernelError.value("`window` must not be null") }
      self = .duration(duration)
      guard duration.count > 0 else { throw TimeLength.notPositive }
    } else {
      let units = try length.asInt64()
      self = .units(units)
      guard units > 0 else { throw TimeLength.notPositive }
    }
  }

  private static let notPositive = KernelError.value("`window` must be greater than 0")
}
