import WeirRuntime
import WeirSyntax

extension Lowerer: QueryLowering {
  package func lowerJoinedTable(_ call: Expression, _ scope: Scope) -> Node? {
    lowerJoinCall(call, alias: nil, scope).map(JoinCallNode.init)
  }

  package func isQuery(_ node: Node) -> Bool { node is QueryNode || node is TimeSeriesQueryNode }

  package func isTimeSeries(_ action: Action) -> Bool { action is TimeSeriesAction || action is TimeSeriesInsertAction }

  package func operand(_ node: Node) -> Node { (node as? SubqueryValueNode)?.as(.single) ?? node }

  package func allowSpilledResult(of node: Node, isExported: Bool) {
    (node as? any SpillingNode)?.allowSpilledResult()
    if isExported { (node as? TimeSeriesQueryNode)?.noteExport() }
  }

  package func useISOTimes(in node: Node) -> Bool {
    (node as? TimeSeriesQueryNode)?.noteISOTimes()
    return node is TimeSeriesQueryNode
  }

  package func allowUnreadRows(of node: Node) { (node as? TimeSeriesTableNode)?.mayStayUnread = true }
}

extension Lowerer {
  /// The argument `queries` of a `FunctionCatalog`.
  @Sendable package static func withSQL(_ lowerer: Lowerer) -> any QueryLowering { lowerer }
}
