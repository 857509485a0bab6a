import Synchronization
import WeirHost
import WeirTables

/// A time zone that imported times have lost, while they kept its wall clock.
package final class DroppedZone: Sendable {
  fileprivate let name: String
  /// Nil for a fixed offset.
  private let rules: TimeZone?
  private let offsetSeconds: Int
  /// The time of a single value, in seconds of UTC; nil for a column. A value tells only its offset at that time.
  fileprivate let instant: Int64?

  /// The middle of January and of July 2024, which tell zones with different daylight saving rules apart.
  private static let seasons: [Int64] = [1_705_276_800, 1_721_001_600]

  /// - Parameter rules: nil for a fixed offset.
  package init(_ name: String, rules: TimeZone? = nil, offsetSeconds: Int = 0, instant: Int64? = nil) {
    self.name = name
    self.rules = rules
    self.offsetSeconds = offsetSeconds
    self.instant = instant
  }

  /// The zone of a value, or of its first time. Nil for a value that has had none.
  /// - Parameter exact: its `ExactForm`.
  package static func of(_ value: borrowing Cell, exact: borrowing Cell) -> DroppedZone? {
    if let times = value.vector, let instants = exact.vector {
      let row: Int? = (0..<min(times.count, instants.count)).first { !instants.isNull(at: $0) }
      return row.flatMap { of(times.cell(at: $0), exact: instants.cell(at: $0)) }
    }
    func isTimestamp(_ time: borrowing Cell) -> Bool {
      time.isScalar && !time.isNull && [.datetime, .timestamp, .nanotimestamp].contains(time.elementType)
    }
    guard !exact.isVoid, isTimestamp(value), isTimestamp(exact) else { return nil }
    func seconds(_ time: borrowing Cell) -> Int64 {
      TemporalConversion.floorDivide(time.rawInteger, 1_000_000_000 / time.elementType.nanosecondsPerUnit)
    }
    let offset: Int = Int(seconds(value).clampedDifference(seconds(exact)))
    let digits: [String] = [offset.magnitude / 3600, offset.magnitude / 60 % 60].map { ($0 < 10 ? "0" : "") + "\($0)" }
    let name: String = offset == 0 ? "UTC" : (offset < 0 ? "-" : "+") + digits.joined(separator: ":")
    return DroppedZone(name, offsetSeconds: offset, instant: seconds(exact))
  }

  private func offset(at time: Int64) -> Int { rules?.offsetSeconds(atUTC: time) ?? offsetSeconds }

  /// Whether both may show the same wall clock.
  fileprivate func agrees(with other: DroppedZone) -> Bool {
    // Two values of one zone differ by an hour if only one of them is in daylight saving time.
    if instant != nil, other.instant != nil { return (offsetSeconds - other.offsetSeconds).magnitude <= 3600 }
    if let time = instant ?? other.instant { return offset(at: time) == other.offset(at: time) }
    let matchCount: Int = Self.seasons.count { offset(at: $0) == other.offset(at: $0) }
    // A fixed offset other than UTC usually comes from the times of one season.
    let isSeasonal: Bool = rules == nil && offsetSeconds != 0 || other.rules == nil && other.offsetSeconds != 0
    return matchCount >= (isSeasonal ? 1 : Self.seasons.count)
  }
}

/// Finds times of one session that cannot be compared, because they have kept the wall clocks of different zones.
package final class DroppedZones: Sendable {
  package static let hint: String =
    "run `set timezone 'NAME'` before you import them, which converts all times with a zone to that one"

  /// The zone of the first column, or else that of the first value.
  private let reference: Mutex<DroppedZone?> = Mutex(nil)
  /// Counts the lowered statements that take the instants of their parameters, and so drop no zone.
  package let exactStatementCount: Atomic<Int> = Atomic(0)

  /// Records a zone.
  /// - Returns: the text of a warning; nil if the zone agrees with the earlier ones.
  package func add(_ zone: DroppedZone) -> String? {
    let earlier: DroppedZone? = reference.withLock { reference in
      defer { if reference == nil || reference?.instant != nil && zone.instant == nil { reference = zone } }
      return reference
    }
    guard let earlier, !earlier.agrees(with: zone) else { return nil }
    let subject: String = zone.instant == nil ? "a column" : "a parameter or variable"
    return "\(subject) keeps the wall clock of '\(zone.name)', but earlier times of this session have kept that of "
      + "'\(earlier.name)', so equal instants differ"
  }
}

extension SessionContext {
  package var droppedZones: DroppedZones { givenWarnings.droppedZones }

  /// Warns if this session has dropped another zone before.
  /// - Throws: `.value` when warnings are errors.
  package func note(_ zone: DroppedZone) throws {
    guard let text = droppedZones.add(zone) else { return }
    try warn(.differentZones, at: .none, text, hint: DroppedZones.hint)
  }

  /// Notes the zone of a value that is used without its `ExactForm`.
  /// - Throws: `.value` when warnings are errors.
  package func noteZone(of value: borrowing Cell, exact: borrowing Cell) throws {
    guard timeSeriesZone == nil, let zone = DroppedZone.of(value, exact: exact) else { return }
    try note(zone)
  }
}
