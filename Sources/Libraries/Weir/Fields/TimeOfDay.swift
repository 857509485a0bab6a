import WeirTables

/// A number of units since midnight.
///
/// ```swift
/// let bell = TimeOfDay(9 * 60 + 30, .minute)
/// let seconds = bell.converted(to: .second)?.count
/// ```
///
/// Times of different units are equal when they begin at the same instant.
public struct TimeOfDay: Sendable, Hashable, Comparable, Codable, CustomStringConvertible {
  /// The units of MINUTE, SECOND, TIME and NANOTIME.
  public enum Unit: String, Sendable, Codable, CaseIterable {
    case minute, second, millisecond, nanosecond

    var type: ElementType {
      switch self {
      case .minute: .minute
      case .second: .second
      case .millisecond: .time
      case .nanosecond: .nanotime
      }
    }

    init?(_ type: ElementType) {
      switch type {
      case .minute: self = .minute
      case .second: self = .second
      case .time: self = .millisecond
      case .nanotime: self = .nanosecond
      default: return nil
      }
    }
  }

  public var count: Int64
  public var unit: Unit

  public init(_ count: Int64, _ unit: Unit) {
    self.count = count
    self.unit = unit
  }

  /// Nanoseconds since midnight.
  public var nanoseconds: Int128 { Int128(count) * Int128(unit.type.nanosecondsPerUnit) }

  /// The time in another unit, rounded down; nil when its count needs more than 64 bits.
  public func converted(to other: Unit) -> TimeOfDay? {
    Int64(exactly: nanoseconds.roundedDown(by: other.type)).map { TimeOfDay($0, other) }
  }

  /// The scalar of the language; nil for a time outside of the day.
  var cell: Cell? {
    (0..<Int128(TemporalConversion.nanosecondsPerDay)).contains(nanoseconds) ? Cell.integer(count, unit.type) : nil
  }

  /// As scripts show it, such as `09:30m`.
  public var description: String {
    guard let cell else { return "\(count) \(unit)s since midnight" }
    return Value(cell).description
  }

  public static func == (left: TimeOfDay, right: TimeOfDay) -> Bool { left.nanoseconds == right.nanoseconds }
  public static func < (left: TimeOfDay, right: TimeOfDay) -> Bool { left.nanoseconds < right.nanoseconds }
  public func hash(into hasher: inout Hasher) { hasher.combine(nanoseconds) }
}
