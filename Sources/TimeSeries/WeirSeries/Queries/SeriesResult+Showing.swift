import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The part of a column of a time-series query that its form in the script language does not show.
package enum ColumnOrigin: @unchecked Sendable {
  // Unchecked: nobody writes to the vector.
  /// The times of the column in UTC.
  case instants(Vector)
  /// The times are those of this zone. In an hour that occurs twice, they count as the first one.
  case zone(TimeZone)
  /// The strings are `BinaryText`.
  case bytes
  /// The only element is the empty string, which a scalar takes for null.
  case emptyText

  /// The origin of the local times of a session; nil where its clocks show UTC.
  package static func ofTimes(in zone: SessionZone) -> ColumnOrigin? {
    zone.current.flatMap { $0.isUTC ? nil : .zone($0) }
  }

  /// The seconds that a time of the column is ahead of UTC; nil for other elements.
  package func offsetSeconds(in column: Vector, at row: Int) -> Int32? {
    guard column.type == .timestamp || column.type == .nanotimestamp, column.storage == .int64, !column.isNull(at: row)
    else { return nil }
    let (time, unitsPerSecond) = (column.integer(at: row), 1_000_000_000 / column.type.nanosecondsPerUnit)
    switch self {
    case .instants(let utc): return Int32(clamping: (time &- utc.integer(at: row)) / unitsPerSecond)
    case .zone(let zone):
      let seconds = TemporalConversion.floorDivide(time, unitsPerSecond)
      return Int32(clamping: seconds - zone.utcSeconds(ofLocal: seconds))
    case .bytes, .emptyText: return nil
    }
  }

  /// Converts instants to the times of the zone of this origin.
  /// - Returns: nil for a column without instants, and for another kind of origin.
  package func showing(_ utc: Vector) throws -> (times: Vector, origin: ColumnOrigin)? {
    guard case .zone(let zone) = self, utc.storage == .int64, utc.type == .timestamp || utc.type == .nanotimestamp
    else { return nil }
    return (try ZoneConversion.convert(utc, from: .utc, to: zone), .instants(utc))
  }
}

/// An `OutputSink` that passes results to a program which knows instants and bytes.
package protocol OriginObserver: AnyObject {
  /// Gets the columns of a time-series query that have an origin, if there are any.
  func didSelect(_ columns: [(shown: Vector, origin: ColumnOrigin)])
}

// The way of a result into the script language.
extension SeriesResult {
  /// A column as the session has it.
  func shownColumn(_ index: Int, _ clock: SeriesClock) throws -> Vector {
    let shown = try clock.shown(values[index], columns[index].type)
    return columnsWithOffsets.contains(index) ? try texts(shown, of: values[index], clock) : shown
  }

  /// Tells an `OriginObserver` of the session what the table of this result has lost.
  func reportOrigins(of table: Table, _ clock: SeriesClock, in session: SessionContext) throws {
    let isUTC = clock.zone.isUTC
    func isEmptyText(_ index: Int) -> Bool {
      guard count == 1, columns.count == 1, columns[0].type.form == .text, let strings = values[index] as? StringVector
      else { return false }
      return strings.bytes(at: 0).isEmpty && !strings.isNull(at: 0)
    }
    let indices = columns.indices.filter { index in
      columns[index].type.kind == .varbinary || (columns[index].type.form == .time && !isUTC) || isEmptyText(index)
    }
    guard !indices.isEmpty, let observer = session.output as? any OriginObserver else { return }
    let shown = table.snapshot.columns
    observer.didSelect(
      try indices.map { index -> (shown: Vector, origin: ColumnOrigin) in
        if isEmptyText(index) { return (shown[index], .emptyText) }
        guard columns[index].type.form == .time else { return (shown[index], .bytes) }
        return (shown[index], .instants(try clock.precision.stored(values[index])))
      })
  }

  /// Prepares the result for a text file. A time in the second pass of an hour would be read as one in the first, so it
  /// gets its offset.
  mutating func keepRepeatedHoursApart(_ clock: SeriesClock) throws {
    guard !clock.zone.isUTC else { return }
    let times = columns.indices.filter { columns[$0].type.form == .time }
    var found: Set<Int> = []
    try forEachPart { part in
      for index in times where part.values[index].words.contains(where: { clock.isInSecondPass($0) }) {
        found.insert(index)
      }
    }
    columnsWithOffsets = found
  }

  private func texts(_ shown: Vector, of ticks: Vector, _ clock: SeriesClock) throws -> Vector {
    func twoDigits(_ number: Int64) -> String { (number < 10 ? "0" : "") + String(number) }
    return try StringVector(
      (0..<shown.count).map { row -> String in
        let tick = ticks.integer(at: row)
        let text = (hasISOTimes ? ISOTimes.text(shown.cell(at: row)) : nil) ?? shown.text(at: row)
        guard clock.isInSecondPass(tick) else { return tick.isNull ? "" : text }
        let minutes = clock.offset(atTick: tick) / clock.precision.ticksPerSecond / 60
        let offset = "\(minutes < 0 ? "-" : "+")\(twoDigits(abs(minutes) / 60)):\(twoDigits(abs(minutes) % 60))"
        return text + offset
      })
  }
}

extension SeriesClock {
  /// Whether the clocks of the zone have shown the same time before.
  fileprivate func isInSecondPass(_ tick: Int64) -> Bool {
    !tick.isNull && self.tick(ofLocal: tick &+ offset(atTick: tick)) != tick
  }
}
