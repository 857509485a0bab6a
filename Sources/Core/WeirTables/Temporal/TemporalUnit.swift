/// How a temporal type counts.
extension ElementType {
  /// Nanoseconds per unit; 0 for MONTH, whose length varies, and for types that are not temporal.
  package var nanosecondsPerUnit: Int64 {
    switch self {
    case .date: 86_400_000_000_000
    case .dateHour: 3_600_000_000_000
    case .minute: 60_000_000_000
    case .second, .datetime: 1_000_000_000
    case .time, .timestamp: 1_000_000
    case .nanotime, .nanotimestamp: 1
    default: 0
    }
  }

  /// Counts from the epoch: DATE, MONTH, DATETIME, TIMESTAMP, NANOTIMESTAMP, DATEHOUR.
  package var hasDate: Bool {
    switch self {
    case .date, .month, .datetime, .timestamp, .nanotimestamp, .dateHour: true
    default: false
    }
  }

  /// Counts from midnight: TIME, MINUTE, SECOND, NANOTIME.
  package var isTimeOfDay: Bool {
    switch self {
    case .time, .minute, .second, .nanotime: true
    default: false
    }
  }
}

extension Duration {
  /// How many units of `type` the duration lasts, rounded down; the end of the range of LONG for more of them.
  /// - Parameter sign: -1 for the length backwards.
  /// - Returns: nil where the length of the duration varies in units of `type`.
  package func units(of type: ElementType, sign: Int64 = 1) -> (count: Int64, isExact: Bool)? {
    let count = Int64(count) * sign
    if type == .month, unit == .month || unit == .year { return (count * (unit == .year ? 12 : 1), true) }
    guard let length = unit.nanoseconds, type.nanosecondsPerUnit > 0 else { return nil }
    let nanoseconds = Int128(length) * Int128(count)
    let (units, rest) = nanoseconds.quotientAndRemainder(dividingBy: Int128(type.nanosecondsPerUnit))
    return (Int64(clamping: rest < 0 ? units - 1 : units), rest == 0)
  }
}

/// Conversions of raw temporal values between types.
@usableFromInline
package enum TemporalConversion {
  package static let nanosecondsPerDay: Int64 = 86_400_000_000_000

  /// Integer division that rounds towards minus infinity, so that times before 1970 get the right unit.
  @inlinable
  package static func floorDivide(_ value: Int64, _ divisor: Int64) -> Int64 {
    let quotient = value / divisor
    return value % divisor < 0 ? quotient - 1 : quotient
  }

  @inlinable
  package static func floorModulo(_ value: Int64, _ divisor: Int64) -> Int64 {
    let remainder = value % divisor
    return remainder < 0 ? remainder + divisor : remainder
  }

  /// The first day of a MONTH (`year * 12 + month - 1`), in days since 1970.01.01.
  package static func firstDay(ofMonth month: Int64) -> Int64 {
    let year = floorDivide(month, 12)
    return Int64(CivilDate(year: Int(year), month: Int(month - year * 12) + 1, day: 1).daysSinceEpoch)
  }

  package static func month(ofDay day: Int64) -> Int64 {
    let civil = CivilDate(daysSinceEpoch: Int(day))
    return Int64(civil.year * 12 + civil.month - 1)
  }

  /// The value, or the null of `type` when that counts in 32 bits and cannot hold it: DATETIME ends in January 2038.
  package static func inRange(_ value: Int64, _ type: ElementType) -> Int64 {
    type.storage == .int32 && Int32(exactly: value) == nil ? Int64(Int32.null) : value
  }

  /// Converts a raw value that is not null. Coarser types truncate; a value with a date converts to a time of day, but
  /// not the reverse. What `to` cannot hold becomes null.
  /// - Throws: `.type` when there is no such conversion.
  package static func convert(_ value: Int64, from: ElementType, to: ElementType) throws -> Int64 {
    if from == to { return value }
    if from == .month { return try convert(firstDay(ofMonth: value), from: .date, to: to) }
    if to == .month {
      guard from.hasDate else { throw unsupported(from, to) }
      return month(ofDay: floorDivide(value, nanosecondsPerDay / from.nanosecondsPerUnit))
    }
    let sourceUnit = from.nanosecondsPerUnit
    let targetUnit = to.nanosecondsPerUnit
    guard sourceUnit > 0, targetUnit > 0, !(from.isTimeOfDay && to.hasDate), !(from == .date && to.isTimeOfDay) else {
      throw unsupported(from, to)
    }
    var value = value
    if from.hasDate, to.isTimeOfDay { value = floorModulo(value, nanosecondsPerDay / sourceUnit) }
    if sourceUnit >= targetUnit {
      let (scaled, overflow) = value.multipliedReportingOverflow(by: sourceUnit / targetUnit)
      return overflow ? .null : inRange(scaled, to)
    }
    return inRange(floorDivide(value, targetUnit / sourceUnit), to)
  }

  private static func unsupported(_ from: ElementType, _ to: ElementType) -> KernelError {
    .type("a \(from.name) cannot be converted to \(to.name)")
  }
}
