import WeirSyntax

/// The part of the lowerer that knows SQL. `WeirQueries` adds it, so that the language does not import the queries.
package protocol QueryLowering: AnyObject {
  func lowerQueryExpression(_ expression: Expression, _ scope: Scope) -> Node
  func lowerTableChange(_ written: Statement, _ scope: Scope) -> Action
  func lowerChangedTable(_ expression: Expression, _ scope: Scope) -> Node

  // Each of these returns nil for a text of another kind.
  func lowerQuantified(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node?
  func lowerMembership(
    _ left: Expression, _ callee: Expression, _ right: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node?
  func lowerJoinedTable(_ call: Expression, _ scope: Scope) -> Node?
  func lowerTimeSeries(_ statement: Statement, _ scope: Scope) -> Action?
  func lowerTimeSeriesTable(_ expression: Expression, _ scope: Scope) -> Node?
  func lowerKnownTimeSeriesTable(_ name: String, _ scope: Scope, at span: SourceSpan) -> Node?
  func tableName(_ expression: Expression) -> String?

  func isQuery(_ node: Node) -> Bool
  func isTimeSeries(_ action: Action) -> Bool
  /// The node as the operand of an operator, where a subquery without rows is a null.
  func operand(_ node: Node) -> Node
  /// Lets a query leave a large result on disk. The rows of an exported one go straight into a text file.
  func allowSpilledResult(of node: Node, isExported: Bool)
  /// Lets an exported time-series query write the times that need an offset as in ISO 8601.
  /// - Returns: false for any other node.
  func useISOTimes(in node: Node) -> Bool
  /// Lets a time-series table evaluate to `UnreadRows`.
  func allowUnreadRows(of node: Node)
}

extension Lowerer {
  var queries: any QueryLowering { session.catalog.queries(self) }
}
