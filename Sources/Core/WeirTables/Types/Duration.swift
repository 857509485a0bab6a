/// The units of a DURATION. Raw values order them from the longest calendar unit to the shortest clock unit.
package enum DurationUnit: UInt8, Sendable, CaseIterable {
  case year, month, week, day, businessDay, hour, minute, second, millisecond, microsecond, nanosecond
  /// A trading calendar with a four-letter code, stored in `Duration.calendar`.
  case calendar

  /// The unit as scripts write it.
  package var spelling: String {
    switch self {
    case .year: "y"
    case .month: "M"
    case .week: "w"
    case .day: "d"
    case .businessDay: "B"
    case .hour: "H"
    case .minute: "m"
    case .second: "s"
    case .millisecond: "ms"
    case .microsecond: "us"
    case .nanosecond: "ns"
    case .calendar: ""
    }
  }

  /// Accepts `h` for hours, too, though in a script a number with `h` is a SHORT.
  package init?(spelling: String) {
    guard let unit = DurationUnit.bySpelling.first(where: { $0.spelling == spelling })?.unit else { return nil }
    self = unit
  }

  private static let bySpelling: [(spelling: String, unit: DurationUnit)] =
    allCases.filter { $0 != .calendar }.map { ($0.spelling, $0) } + [("h", .hour)]

  /// The length in nanoseconds; nil when it varies (years, months, business days, calendars).
  package var nanoseconds: Int64? {
    switch self {
    case .week: 7 * 86_400_000_000_000
    case .day: 86_400_000_000_000
    case .hour: 3_600_000_000_000
    case .minute: 60_000_000_000
    case .second: 1_000_000_000
    case .millisecond: 1_000_000
    case .microsecond: 1_000
    case .nanosecond: 1
    case .year, .month, .businessDay, .calendar: nil
    }
  }
}

/// A duration: a number of units, as in `3d` or `2XNYS`.
package struct Duration: Sendable, Hashable {
  package var count: Int32
  package var unit: DurationUnit
  /// For `.calendar` the four letters, five bits each; else 0.
  package var calendar: UInt32

  package init(_ count: Int32, _ unit: DurationUnit, calendar: UInt32 = 0) {
    self.count = count
    self.unit = unit
    self.calendar = calendar
  }

  /// The 64-bit form in vectors: count in the upper half, then calendar (24 bits) and unit (8 bits). `Int64.min` is
  /// null.
  package var packed: Int64 { Int64(count) << 32 | Int64(calendar) << 8 | Int64(unit.rawValue) }

  package init(packed: Int64) {
    count = Int32(truncatingIfNeeded: packed >> 32)
    calendar = UInt32(truncatingIfNeeded: packed >> 8) & 0xFF_FFFF
    unit = DurationUnit(rawValue: UInt8(truncatingIfNeeded: packed)) ?? .nanosecond
  }

  /// Parses the unit; nil when it is neither a unit nor a code of four capitals.
  package init?(count: Int32, unitText: String) {
    if let unit = DurationUnit(spelling: unitText) {
      self.init(count, unit)
      return
    }
    let letters = Array(unitText.utf8)
    guard letters.count == 4, letters.allSatisfy({ $0 >= 65 && $0 <= 90 }) else { return nil }
    let code = letters.reduce(UInt32(0)) { (code: UInt32, letter: UInt8) -> UInt32 in code << 5 | UInt32(letter - 64) }
    self.init(count, .calendar, calendar: code)
  }

  package var description: String {
    guard unit == .calendar else { return "\(count)\(unit.spelling)" }
    let shifts: [UInt32] = [15, 10, 5, 0]
    let letters = shifts.map { (shift: UInt32) -> Unicode.Scalar in Unicode.Scalar(UInt8(64 + (calendar >> shift) & 31))
    }
    return "\(count)" + String(String.UnicodeScalarView(letters))
  }
}
