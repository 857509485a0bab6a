/// Information for the parser from outside.
package struct ParserOptions: Sendable {
  /// Whether a name is a function at the start of the unit that no variable hides.
  ///
  /// The syntax decides nearly everything; this decides the few ambiguous texts: `abs -1` (a call, or a subtraction),
  /// and three words in a row, `avg abs x` (two calls) or `a wavg b` (infix). By default both are read the second way.
  /// The lowerer checks the answers: see `Ambiguity`.
  package var isFunction: (@Sendable (String) -> Bool)?
  /// The maximum depth of nested brackets, blocks and unary operators.
  ///
  /// A level takes up to 4 KiB of stack, 15 KiB in a debug build: a parsing thread needs 4 MiB.
  package var nestingMax: Int
  /// Asked now and then whether to stop, because a text of megabytes takes seconds.
  package var isStopped: (@Sendable () -> Bool)?
  /// Tells the lexer which statements are on time-series tables.
  package var timeSeries: TimeSeriesNames
  /// Reads stored code as it was read when it was stored.
  package var legacy = LegacyRules.current
  /// Goes on after an error within a block, and keeps the names that a statement with an error defines. The tree is
  /// then for tools only, and must not run.
  package var recoversInBlocks = false
  /// Reads `?` and `$name` as values that the host program binds.
  package var takesParameters = false

  package init(
    _ timeSeries: TimeSeriesNames, isFunction: (@Sendable (String) -> Bool)? = nil, nestingMax: Int = 160,
    isStopped: (@Sendable () -> Bool)? = nil
  ) {
    self.timeSeries = timeSeries
    self.isFunction = isFunction
    self.nestingMax = nestingMax
    self.isStopped = isStopped
  }
}

/// The names of a session that decide whether a statement is one on time-series tables.
package struct TimeSeriesNames: Sendable {
  package var isDatabaseInUse = false
  package var isDatabase: @Sendable (String) -> Bool = { _ in false }
  /// A variable or shared table hides a time-series table of its name.
  package var isVariable: @Sendable (String) -> Bool = { _ in false }
  /// A schema of the current catalog, whose tables are ordinary ones.
  package var isSchema: @Sendable (String) -> Bool = { _ in false }
  /// A table of the database in use.
  package var isTable: @Sendable (String) -> Bool = { _ in false }

  /// For a text that is only looked at, or that names no table before a `use`.
  package static let withoutSession = TimeSeriesNames()

  package init() {}
}
