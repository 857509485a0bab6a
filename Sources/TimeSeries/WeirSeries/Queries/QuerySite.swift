import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The services that a query needs from its site. `SeriesSite` implements and documents them.
///
/// A query uses them while it binds and takes snapshots, or to run script code. No kernel calls them.
protocol QuerySite: StoreSite {
  var site: Site { get }
  var lock: SeriesLock { get }
  var segments: SegmentDirectory { get }
  var now: Int64 { get }
  var schemaVersion: Int { get }

  func zone(of session: SessionContext) -> TimeZone
  func database(of name: QualifiedName, in used: String?) throws -> SeriesDatabase
  func tableOrFamily(_ name: QualifiedName, in used: String?) throws -> SeriesMember
  /// The rows of a table in a database such as `information_schema`; nil for a database of the user.
  func systemTable(_ name: String, in database: String, _ context: QueryContext) throws -> SeriesSource?

  func require(_ access: TableAccess, to object: @autoclosure () -> SecuredObject, for principal: Principal?) throws
  func require(_ access: TableAccess, toAllOf found: SeriesMember, for principal: Principal?) throws

  func select(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool, in session: SessionContext
  ) throws -> Cell
  func selectInDialect(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool, in session: SessionContext
  ) throws -> Cell
  func subquery(_ query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext) throws -> Cell
  func whileCalling(_ body: () throws -> Cell) throws -> Cell
}

extension SessionContext {
  /// - Precondition: the session's catalog has the time-series extension, as in every session that runs its statements.
  var querySite: any QuerySite {
    guard let site = timeSeries as? any QuerySite else { preconditionFailure("the session has no time-series tables") }
    return site
  }
}
