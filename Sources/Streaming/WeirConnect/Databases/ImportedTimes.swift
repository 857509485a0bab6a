import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Converts the times with a zone that an import reads: to the session's zone, or to the instants of a time-series
/// table. Times without a zone keep their wall clock.
struct ImportedTimes {
  let session: SessionContext
  let span: SourceSpan
  /// The table that gets the rows without a `transform`, if it stores instants.
  let instants: (any InstantTarget)?

  /// Nil when nothing is converted.
  var zone: TimeZone? { session.timeSeriesZone ?? instants?.zone }

  /// The zone from which the values of a column are converted; nil for none.
  private func source(of column: ForeignColumn) -> TimeZone? {
    column.zone.flatMap { $0.isSetByScript ? nil : $0.rules }
  }

  /// Warns of the columns whose instants cannot be kept.
  func check(_ columns: [ForeignColumn]) throws {
    for column in columns {
      guard let own = column.zone else { continue }
      var hint: String = "after `set timezone 'NAME'`, all times with a zone are converted to that one"
      if let zone {
        guard source(of: column) == nil, !own.agrees(with: zone), !own.isSetByScript || own.rules != nil else {
          continue
        }
        hint =
          own.isSetByScript
          ? "the script has set that zone, so nothing is converted to \(zone.name)"
          : "its offset is unknown, so give the database a zone by name or offset"
      } else if own.isSetByScript || own.agrees(with: .utc) {
        if !own.isSetByScript { (session.timeSeries as? any ImportObserver)?.note(.utcZone) }
        continue
      }
      try session.warn(
        .lostZone, at: span, "the column `\(column.name)` keeps the wall clock of the connection's zone '\(own.name)'",
        hint: hint, subject: column.name)
    }
  }

  /// - Returns: whether all timestamps of the batch are in UTC, for `instants`.
  func convert(_ batch: ForeignBatch) throws -> Bool {
    guard let zone else { return false }
    let isZoned: [Bool] = zip(batch.columns, batch.values).map { column, values in
      source(of: column) != nil
        || column.layout == .text && column.type.isTemporal
          && (0..<values.count).contains { ZoneShift.hasOffset(values[$0]) }
    }
    let givesUTC: Bool = instants != nil && isZoned.contains(true)
    for (index, column) in batch.columns.enumerated() {
      let isInstant: Bool = givesUTC && column.type.isDateTime
      guard isZoned[index] || isInstant else { continue }
      var shift: ZoneShift = ZoneShift(
        from: source(of: column) ?? (isInstant ? zone : nil), to: isInstant ? .utc : zone)
      if shift.source == .utc, shift.target == .utc { continue }
      batch.values[index] = try shift.shifted(batch.values[index], areFields: column.layout == .timestamp)
      try shift.warn(of: column.name, session, at: span)
    }
    return givesUTC
  }
}
