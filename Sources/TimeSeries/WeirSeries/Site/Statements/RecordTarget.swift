import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A time-series table for the records of a host program, which knows instants and bytes.
///
///     let target = try RecordTarget(name, in: session)
///     try target.insert(rows, utcColumns: ["ts"])
package struct RecordTarget {
  private let site: SeriesSite
  private let session: SessionContext
  private let name: QualifiedName
  /// The names of the columns and tags, and `tbname`.
  package let names: [String]
  /// The names of the VARBINARY columns and tags, in small letters. Their values are `BinaryText`.
  package let binaryColumns: Set<String>
  /// The names of the TIMESTAMP columns and tags, in small letters.
  package let timeColumns: Set<String>
  /// Whether times without a zone are in UTC.
  package let showsUTC: Bool

  /// - Throws: `.name` when there is no such table.
  package init(_ name: QualifiedName, in session: SessionContext) throws {
    let site = SeriesSite.of(session)
    let columns = try site.withLock(on: site.scope(of: [name], in: session)) { () throws -> [SeriesSource.Column] in
      switch try site.tableOrFamily(name, in: session, for: .describe) {
      case .table(let table): return SeriesSource(table, name: nil).columns
      case .family(let family): return SeriesSource(family, name: nil).columns
      }
    }
    self.site = site
    self.session = session
    self.name = name
    names = columns.map(\.name) + ["tbname"]
    binaryColumns = Set(columns.filter { $0.type.kind == .varbinary }.map { $0.name.lowercased() })
    timeColumns = Set(columns.filter { $0.type.form == .time }.map { $0.name.lowercased() })
    showsUTC = site.zone(of: session).isUTC
  }

  /// Converts times of the session's clocks to UTC, or back.
  package func converting(_ times: Vector, toUTC: Bool) throws -> Vector {
    let zone: TimeZone = site.zone(of: session)
    guard toUTC else { return try ZoneConversion.convert(times, from: .utc, to: zone) }
    if !zone.showsOnce(times) {
      try RepeatedTimes.ofTask?.requireFirstPass(times)
      site.site.notifyOnce([zone.ambiguityNotice])
    }
    return try ZoneConversion.convert(times, from: zone, to: .utc)
  }

  /// Adds rows. Their columns are found by name.
  /// - Parameter utcColumns: the names of the columns with instants, in small letters.
  package func insert(_ rows: TableSnapshot, utcColumns: Set<String>) throws {
    var insert = BulkInsert(site, session)
    insert.utcColumns = utcColumns
    _ = try site.withLock(on: site.scope(of: [name], in: session), reads: false) {
      try insert.insert(rows, into: try site.insertTarget(name, in: session), columns: rows.names)
    }
  }
}
