import WeirTables

/// A date, or a date and time: a number of units since 1970. As in the language, it has no time zone.
///
/// ```swift
/// let open = Timestamp(1_710_495_000_000, .millisecond)
/// let day = open.converted(to: .day)
/// ```
///
/// Timestamps of different units are equal when they begin at the same instant.
public struct Timestamp: Sendable, Hashable, Comparable, Codable, CustomStringConvertible {
  /// The units of MONTH, DATE, DATEHOUR, DATETIME, TIMESTAMP and NANOTIMESTAMP.
  public enum Unit: String, Sendable, Codable, CaseIterable {
    case month, day, hour, second, millisecond, nanosecond

    var type: ElementType {
      switch self {
      case .month: .month
      case .day: .date
      case .hour: .dateHour
      case .second: .datetime
      case .millisecond: .timestamp
      case .nanosecond: .nanotimestamp
      }
    }

    init?(_ type: ElementType) {
      switch type {
      case .month: self = .month
      case .date: self = .day
      case .dateHour: self = .hour
      case .datetime: self = .second
      case .timestamp: self = .millisecond
      case .nanotimestamp: self = .nanosecond
      default: return nil
      }
    }
  }

  public var count: Int64
  public var unit: Unit
  /// Within a ``Field`` that stands for an instant: the seconds that this time is ahead of UTC.
  package var offsetSeconds: Int32?

  private enum CodingKeys: String, CodingKey {
    case count, unit
  }

  public init(_ count: Int64, _ unit: Unit) {
    self.count = count
    self.unit = unit
  }

  /// MONTH counts from the year 0.
  private static let epochMonth: Int64 = 1970 * 12
  /// The calendar repeats after 400 years.
  private static let cycle: (months: Int128, days: Int128) = (4800, 146_097)

  /// Nanoseconds since 1970.
  public var nanoseconds: Int128 {
    guard unit == .month else { return Int128(count) * Int128(unit.type.nanosecondsPerUnit) }
    let (cycles, rest) = Int128(count).quotientAndRemainder(dividingBy: Self.cycle.months)
    let days = cycles * Self.cycle.days + Int128(TemporalConversion.firstDay(ofMonth: Self.epochMonth + Int64(rest)))
    return days * Int128(TemporalConversion.nanosecondsPerDay)
  }

  /// The timestamp in another unit, rounded down; nil when its count needs more than 64 bits.
  public func converted(to other: Unit) -> Timestamp? {
    guard other != unit else { return self }
    var count = nanoseconds.roundedDown(by: other == .month ? .date : other.type)
    if other == .month {
      let (cycles, rest) = count.quotientAndRemainder(dividingBy: Self.cycle.days)
      count = cycles * Self.cycle.months + Int128(TemporalConversion.month(ofDay: Int64(rest)) - Self.epochMonth)
    }
    return Int64(exactly: count).map { Timestamp($0, other) }
  }

  /// The instant in UTC; nil for a time without an offset, and beyond the range of its unit.
  package var inUTC: Timestamp? {
    guard let offsetSeconds else { return nil }
    if offsetSeconds == 0 { return Timestamp(count, unit) }
    let shifted = (nanoseconds - Int128(offsetSeconds) * 1_000_000_000).roundedDown(by: unit.type)
    return Int64(exactly: shifted).map { Timestamp($0, unit) }
  }

  init(stored: Int64, _ unit: Unit) { self.init(unit == .month ? stored - Self.epochMonth : stored, unit) }

  /// The scalar of the language; nil when its type cannot hold the count.
  var cell: Cell? {
    let (stored, overflows) = count.addingReportingOverflow(unit == .month ? Self.epochMonth : 0)
    return overflows ? nil : Cell.checked(stored, unit.type)
  }

  /// As scripts show it, such as `2024.03.15T09:30:00.000`.
  public var description: String {
    guard let cell else { return "\(count) \(unit)s since 1970" }
    return Value(cell).description
  }

  public static func == (left: Timestamp, right: Timestamp) -> Bool { left.nanoseconds == right.nanoseconds }
  public static func < (left: Timestamp, right: Timestamp) -> Bool { left.nanoseconds < right.nanoseconds }
  public func hash(into hasher: inout Hasher) { hasher.combine(nanoseconds) }
}

extension Int128 {
  /// These nanoseconds in whole units of a temporal type other than MONTH.
  func roundedDown(by type: ElementType) -> Int128 {
    let (whole, rest) = quotientAndRemainder(dividingBy: Int128(type.nanosecondsPerUnit))
    return rest < 0 ? whole - 1 : whole
  }
}
