import WeirSyntax
import WeirTables

/// A length of time, as `10s` or `1n` write it.
package struct TickSpan: Sendable, Hashable {
  /// 0 where the length is one of the calendar.
  package var ticks: Int64 = 0
  /// Calendar months; 0 for a length that is always the same.
  var months: Int64 = 0

  /// Whether the length was written in days or weeks. An interval of such a length follows the time zone.
  var isInDays = false

  /// The unit does not count.
  package static func == (left: TickSpan, right: TickSpan) -> Bool {
    left.ticks == right.ticks && left.months == right.months
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(ticks)
    hasher.combine(months)
  }

  /// This length, counted in days if it is a whole number of them.
  func inWholeDays(_ precision: TimePrecision) -> TickSpan {
    var span: TickSpan = self
    span.isInDays = ticks % precision.ticksPerDay == 0
    return span
  }

  package var isCalendar: Bool { months != 0 }

  init(ticks: Int64) { self.ticks = ticks }

  /// - Throws: `.value` for what is no length of time or longer than the clock reaches.
  package init(_ expression: Expression, _ precision: TimePrecision) throws {
    guard case .constant(let constant) = expression.kind, let span = try TickSpan(constant, precision) else {
      throw KernelError.value("a length of time is expected, such as 10s")
    }
    guard span.ticks.magnitude <= precision.spanMax, span.months.magnitude <= precision.monthsMax else {
      throw KernelError.value("the length of time is longer than the range of timestamps")
    }
    self = span
  }

  /// The ticks of a unit that something is counted in.
  /// - Throws: `.value` for months, and for a unit that is finer than the tick.
  static func unit(_ expression: Expression, _ precision: TimePrecision) throws -> Int64 {
    let span = try TickSpan(expression, precision)
    guard span.ticks > 0 else {
      throw KernelError.value(
        "the unit must be a duration without months or years, and at least 1 \(precision.rawValue) here")
    }
    return span.ticks
  }

  private init?(_ constant: Constant, _ precision: TimePrecision) throws {
    switch constant {
    case .duration(let literal): try self.init(count: literal.count, unit: literal.unit, precision)
    case .number(let literal):
      if let duration = literal.duration {
        try self.init(count: duration.count, unit: duration.unit, precision)
      } else if let ticks = literal.bigint {
        self.init(ticks: ticks)
      } else {
        return nil
      }
    case .string(let literal): try self.init(text: literal.text, precision)
    default: return nil
    }
  }

  /// `'10s'`, or a number of ticks; nil for any other string.
  init?(text: String, _ precision: TimePrecision) throws {
    let digits = text.prefix { $0 == "-" || ($0.isASCII && $0.isNumber) }
    guard let count = Int64(digits) else { return nil }
    let unit = text.dropFirst(digits.count)
    if unit.isEmpty { self.init(ticks: count) } else { try self.init(count: count, unit: String(unit), precision) }
  }

  /// - Parameter unit: in small letters or capitals.
  private init?(count: Int64, unit: String, _ precision: TimePrecision) throws {
    let unit = unit.lowercased()
    switch unit {
    case "n": months = count
    case "q", "y":
      let (months, isOver) = count.multipliedReportingOverflow(by: unit == "q" ? 3 : 12)
      guard !isOver else { throw TickSpan.tooLong(count, unit) }
      self.months = months
    default:
      guard let nanoseconds = TickSpan.nanoseconds[unit] else { return nil }
      // A length that is finer than the tick is cut.
      let (whole, isOver) =
        nanoseconds >= precision.nanosecondsPerTick
        ? count.multipliedReportingOverflow(by: nanoseconds / precision.nanosecondsPerTick)
        : (count / (precision.nanosecondsPerTick / nanoseconds), false)
      guard !isOver else { throw TickSpan.tooLong(count, unit) }
      ticks = whole
      isInDays = unit == "d" || unit == "w"
    }
  }

  private static func tooLong(_ count: Int64, _ unit: String) -> KernelError {
    .value("\(count)\(unit) is longer than the range of timestamps")
  }

  private static let nanoseconds: [String: Int64] = [
    "b": 1, "ns": 1, "u": 1_000, "us": 1_000, "a": 1_000_000, "ms": 1_000_000, "s": 1_000_000_000,
    "m": 60_000_000_000, "h": 3_600_000_000_000, "d": 86_400_000_000_000,
    "w": 604_800_000_000_000,
  ]
}
