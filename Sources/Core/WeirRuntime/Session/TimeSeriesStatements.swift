import WeirSyntax
import WeirTables

/// The statements on time-series databases. The runtime tells them from others by the names of databases and tables;
/// a module above it runs them.
package protocol TimeSeriesStatements: AnyObject, Sendable {
  /// Whether a statement of the present task has the databases to itself. It must not wait for tasks that may need
  /// them, too.
  var areHeldByThisTask: Bool { get }

  /// Whether there is a time-series database of this name, as it is or in small letters. A name without backquotes
  /// has to be passed in small letters.
  /// - Parameter isModule: whether the name may mean a module. Damaged databases then count as none.
  func hasDatabase(_ name: String, isModule: () -> Bool) -> Bool

  /// Changes whenever a database is created or dropped.
  var databaseChanges: Int { get }

  /// Whether a database of this name was dropped while the process ran. Case does not count.
  func hadDatabase(_ name: String) -> Bool

  /// Whether the database in use has a table of this name, which is read as by `hasDatabase`.
  func hasTable(_ name: String, in session: SessionContext) -> Bool

  /// The names of the databases that have a table or view of this name. It opens no database.
  func databases(withTable name: String) -> [String]

  /// Whether a query has no clauses that only ordinary queries know. Any other query reads the tables as ordinary ones.
  func understands(_ query: SelectStatement) -> Bool

  /// Whether a query has a clause that only time-series tables have, such as `interval`.
  func hasOwnClause(_ query: SelectStatement) -> Bool

  /// A query that is not understood as two: its source is a query on time-series tables, which filters the rows and
  /// computes with single ones.
  /// - Parameter isVariable: whether the script has a variable of a name.
  func divided(
    _ query: SelectStatement, in session: SessionContext, isVariable: @escaping (String) -> Bool
  ) throws -> SelectStatement

  /// The limits of TDengine that the text of a statement exceeds, whatever its tables are.
  func refusals(of statement: Statement, in session: SessionContext) -> [ScriptError]

  /// - Parameter variables: of the script, as far as the statement names them. A column hides a variable.
  /// - Returns: what the statement shows; `.missing` for most.
  func run(_ statement: Statement, _ variables: CapturedVariables, in session: SessionContext) throws -> Cell

  /// - Parameter variables: also the ordinary tables that the query names by `TimeSeriesRows.tableName`.
  /// - Returns: a table; for `exec` also a vector or scalar; with `maySpill` also a `SpilledResult`.
  func select(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool, in session: SessionContext
  ) throws -> Cell

  /// Adds rows to a table of a time-series database.
  /// - Parameter columns: names of columns for those of `rows`, in their order; empty for all columns of the target.
  func insert(
    _ rows: TimeSeriesRows, into table: QualifiedName, columns: [String], in session: SessionContext) throws

  /// A stream table that gets the rows that come to a table, `t` or `d.t`, from now on.
  /// - Parameter hasRemoved: whether it also gets those that are no more, and a column `weight` of 1 or -1.
  /// - Parameter inUTC: whether its times are in UTC, and not in the session's zone.
  /// - Returns: nil when there is no such table.
  func feed(_ name: String, _ hasRemoved: Bool, inUTC: Bool, in session: SessionContext) throws -> Table?

  /// The log of a topic, as a consumer group reads it.
  /// - Returns: nil when the name is that of no topic, or there is no data directory for its log.
  func log(ofTopic name: String, group: String, in session: SessionContext) throws -> (any TopicSource)?

  /// The rows of a table for an ordinary query, in a table that cannot be changed.
  func table(_ name: QualifiedName, in session: SessionContext) throws -> Table

  /// The rows of `table`, before they are read; nil where reading them all costs no more.
  func unreadRows(of name: QualifiedName, in session: SessionContext) throws -> (any UnreadRows)?

  /// The result of a query, before it is computed; nil where conditions on it would save nothing.
  /// - Parameter naming: gives the names of the columns for those of the query.
  func unreadRows(
    of query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext,
    naming: ([String]) throws -> [String]
  ) throws -> (any UnreadRows)?

  /// `select * from name`
  func query(of name: QualifiedName) -> SelectStatement

  /// Applies an operator of time-series tables to values of the script language.
  /// - Parameter origin: the query from whose tables the values come.
  func compute(
    _ operation: SeriesOperation, _ left: borrowing Cell, _ right: borrowing Cell, from origin: SelectStatement,
    in session: SessionContext
  ) throws -> Cell

  /// All databases with their tables, in the order of their creation.
  func outlines() throws -> [TimeSeriesOutline]
}

/// A time-series database as a list shows it.
package struct TimeSeriesOutline: Sendable {
  package var name: String
  package var tables: [TimeSeriesTableOutline]

  package init(name: String, tables: [TimeSeriesTableOutline]) { (self.name, self.tables) = (name, tables) }
}

package struct TimeSeriesTableOutline: Sendable {
  package var name: String
  /// As in `super table`.
  package var kind: String
  package var rowCount: Int
  /// With the tags.
  package var columns: [(name: String, type: String)]
  /// The super table of a child table.
  package var parent: String?

  package init(name: String, kind: String, rowCount: Int, columns: [(name: String, type: String)]) {
    (self.name, self.kind, self.rowCount, self.columns) = (name, kind, rowCount, columns)
  }
}

/// Rows for a table of a time-series database.
package enum TimeSeriesRows {
  /// Their times are those of the session's clocks.
  case ordinary(TableSnapshot)
  /// What a query on time-series tables gives.
  case query(SelectStatement, CapturedVariables)
  /// All rows of another time-series table.
  case table(QualifiedName)

  /// What a query calls an ordinary table that it reads: a name that no script can write.
  package static func tableName(_ number: Int) -> String { "ordinary table \(number)" }

  /// How the names of columns begin that a query has only for the one around it.
  package static let computedPrefix = "computed "
}

extension SessionContext {
  /// Nil where the catalog has no such statements.
  package var timeSeries: (any TimeSeriesStatements)? { catalog.timeSeries?(self) }

  func isTimeSeriesDatabase(_ name: String) -> Bool {
    timeSeries?.hasDatabase(name) { modules.mayHave(name, in: self) } == true
  }
}
