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
  var zone: TimeZone? { session.zone.current ?? instants?.zone }

  /// Gives a session without a zone that of the connection. Warns of the columns whose offset is unknown.
  func check(_ columns: [ForeignColumn]) throws {
    for column in columns {
      guard let own = column.zone else { continue }
      if let rules = own.rules {
        session.zone.adopt(zone ?? rules)
      } else if !own.isSetByScript {
        try session.warn(
          .lostZone, at: span,
          "the column `\(column.name)` keeps the wall clock of the connection's zone '\(own.name)'",
          hint: "its offset is unknown, so give the database a zone by name or offset", subject: column.name)
      }
    }
  }

  /// - Returns: whether all timestamps of the batch are in UTC, for `instants`.
  func convert(_ batch: ForeignBatch) throws -> Bool {
    guard let zone else { return false }
    let isZoned: [Bool] = zip(batch.columns, batch.values).map { column, values in
      column.zone?.rules != nil
        || column.layout == .text && column.type.isTemporal
          && (0..<values.count).contains { ZoneShift.hasOffset(values[$0]) }
    }
    let givesUTC: Bool = instants != nil && isZoned.contains(true)
    for (index, column) in batch.columns.enumerated() {
      let isInstant: Bool = givesUTC && column.type.isDateTime
      guard isZoned[index] || isInstant else { continue }
      var shift: ZoneShift = ZoneShift(
        from: column.zone?.rules ?? (isInstant ? zone : nil), to: isInstant ? .utc : zone)
      if shift.source?.isUTC == true, shift.target.isUTC { continue }
      batch.values[index] = try shift.shifted(batch.values[index], areFields: column.layout == .timestamp)
      try shift.warn(of: column.name, session, at: span)
    }
    return givesUTC
  }
}
