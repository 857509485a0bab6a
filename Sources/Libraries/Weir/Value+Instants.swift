import WeirHost
import WeirRuntime
import WeirSeries
import WeirTables

// Instants become local times when they enter a session, and local times stand for instants when they leave it.
extension Value {
  /// The value with its instants as local times of a session, which adopts UTC if it has no zone.
  func local(in session: SessionContext) throws -> Value {
    let exact: Cell = exactForm
    guard ExactForm.hasInstants(exact) else { return try withLocalColumns(in: session) }
    let zone: TimeZone = session.zone.adopt(.utc)
    return Value(try SessionZone.ofTask.withValue(session.zone) { try ExactForm.local(content, exact, in: zone) })
  }

  /// Converts the instants in a table's columns to the session's zone. Any other value stays as it is.
  func withLocalColumns(in session: SessionContext) throws -> Value {
    guard let origins, let table = content.table?.snapshot else { return self }
    var (columns, hasInstants): ([Vector], Bool) = (table.columns, false)
    for case (let index, .instants(let utc)?) in zip(columns.indices, origins)
    where utc.type == columns[index].type && utc.count == columns[index].count {
      let zone: TimeZone = session.zone.adopt(.utc)
      columns[index] = try SessionZone.ofTask.withValue(session.zone) { try zone.imported(utc) }
      hasInstants = hasInstants || !zone.isUTC || utc.raw != table.columns[index].raw
    }
    return hasInstants ? Rows(TableSnapshot(differentNames: table.names, columns: columns)).value : self
  }

  /// The zone of the times in a part of the value; nil for UTC.
  var zoneOrigins: [ColumnOrigin?]? {
    for case .zone(let zone)? in origins ?? [] { return [.zone(zone)] }
    return nil
  }
}

extension ColumnOrigin {
  /// The origins of a value that leaves a session without a time-series query; nil if it needs none.
  static func ofTimes(in value: borrowing Cell, _ zone: SessionZone) -> [ColumnOrigin?]? {
    guard let origin = ofTimes(in: zone) else { return nil }
    let types: [ElementType] = value.table?.memorySnapshot.columns.map(\.type) ?? [value.elementType]
    return types.contains(where: \.hasDate) ? types.map { $0.hasDate ? origin : nil } : nil
  }
}

extension Field {
  /// An instant as a local time of a session, which adopts UTC if it has no zone. Any other field stays as it is.
  func local(in session: SessionZone?) -> Field {
    guard case .timestamp(let time) = self, var local = time.inUTC else { return self }
    guard let zone = session?.adopt(.utc), local.unit.type.isDateTime else { return .timestamp(local) }
    let units: Int64 = 1_000_000_000 / local.unit.type.nanosecondsPerUnit
    local.count = local.count.clampedSum(zone.importedOffset(at: local.count, unitsPerSecond: units) * units)
    return .timestamp(local)
  }
}
