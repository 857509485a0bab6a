import WeirRuntime
import WeirTables

// The checks on the timestamps of new rows. A journal and an `update` have only rows that were accepted before.
extension SeriesSite {
  /// The Unix seconds of the years 2010 to 2039.
  private static let recentSeconds: Range<Int64> = 1_262_304_000..<2_208_988_800

  /// - Throws: for a Unix time in too coarse a unit, and for a row that is older than `keep` and has no stream to
  ///   count it.
  func requirePlausibleTimes(_ part: InsertPart) throws {
    guard !isRepeating, !part.rows.isUpdate else { return }
    let (column, database) = (part.rows.columns[0], part.database)
    defer { withExtendedLifetime(column) {} }
    let times = UnsafeBufferPointer(start: column.pointer(Int64.self), count: column.count)
    var least: Int64 = .max
    for time in times { least = min(least, time) }
    let isExpired: Bool = least < database.firstTime(now: now)
    if isExpired, site.settings.configuration.isPortable { throw ServerLimit.expiredRow.refusal(at: .none) }
    // A `keep` that reaches back to 1970 says that such times are meant.
    if isExpired || database.retention.keepMilliseconds == nil, Self.isEarly(least, database.precision) {
      try Self.requireUnit(of: times, in: part)
    }
    guard isExpired, !network.hasStreams(part.store) else { return }
    let keep: String = Retention.text(database.retention.keepMilliseconds ?? 0)
    throw KernelError(
      .range, "Timestamp data out of range: a row is older than the `keep \(keep)` of the database `\(database.name)`",
      hint: "leave it out, or raise `keep`, as in `alter database \(database.name) keep 36500d`",
      cause: .refused("expired-row"))
  }

  /// Whether a stored time lies before the year 2010.
  private static func isEarly(_ time: Int64, _ precision: TimePrecision) -> Bool {
    time < precision.stored(recentSeconds.lowerBound * precision.ticksPerSecond)
  }

  /// The factor by which a stored time is too small, if it reads as a recent Unix time in a coarser unit.
  static func missingFactor(of time: Int64, _ precision: TimePrecision) -> Int64? {
    // A series that counts whole seconds from 0 passes 2,000,000,000 nanoseconds.
    let second: Int64 = precision.stored(precision.ticksPerSecond)
    if time < 60 * second, time % second == 0 { return nil }
    var perSecond: Int64 = 1
    while perSecond < precision.ticksPerSecond {
      if recentSeconds.contains(time / precision.unitsPerTick / perSecond) {
        return precision.ticksPerSecond / perSecond
      }
      perSecond *= 1000
    }
    return nil
  }

  /// Other early times among the rows show that a series really passes through January 1970.
  private static func requireUnit(of times: UnsafeBufferPointer<Int64>, in part: InsertPart) throws {
    let precision: TimePrecision = part.database.precision
    var found: (time: Int64, factor: Int64)?
    for time in times where isEarly(time, precision) {
      guard let factor = missingFactor(of: time, precision) else { return }
      found = found ?? (time, factor)
    }
    guard let found else { return }
    throw KernelError(
      refusing: .unixSeconds,
      "the time \(found.time / precision.unitsPerTick) for the column `\(part.columns[0].name)` lies in January 1970",
      spelling: "the database counts in \(precision.rawValue), so multiply Unix times by \(found.factor); "
        + "a database with `keep 36500d` accepts them as they are")
  }
}
