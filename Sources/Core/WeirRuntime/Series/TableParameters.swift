import WeirSyntax
import WeirTables

/// The parameters that a function names only as tables after `from`, or passes on to such parameters. A time-series
/// table reaches them as `UnreadRows`, which no other code then sees.
struct TableParameters {
  var sources: Set<String> = []
  /// The variables that the function reads in any other way.
  var values: Set<String> = []
  /// The parameters that may hold `UnreadRows`; empty until the whole function is lowered.
  var unread: Set<String> = []

  func contains(_ name: String) -> Bool { sources.contains(name) && !values.contains(name) }
}

extension Lowerer {
  /// Lowers an expression whose reader takes `UnreadRows`.
  package func takingUnreadRows(_ expression: Expression, _ scope: Scope, _ lower: () -> Node) -> Node {
    guard case .name = expression.kind else { return lower() }
    let node = withoutReading(scope, lower)
    if !scope.isSealed, let local = node as? LocalNode { scope.tableParameters.sources.insert(local.name) }
    if !scope.isSealed, !(node is LocalNode), let name = expression.plainName {
      scope.tableParameters.values.insert(name)
    }
    return (node as? WholeTableNode)?.parameter ?? node
  }

  /// Runs `body`, which looks variables up and does not evaluate them.
  package func withoutReading<Value>(_ scope: Scope, _ body: () throws -> Value) rethrows -> Value {
    let values = scope.tableParameters.values
    defer { scope.tableParameters.values = values }
    return try body()
  }

  /// The arguments of a function that has `TableParameters`.
  func argumentNodes(_ arguments: [Argument], forTablesOf function: ScriptFunction, _ scope: Scope) -> [ArgumentNode] {
    arguments.enumerated().map { index, argument in
      let name: String? = argument.keyword?.text ?? function.parameters.list.dropFirst(index).first?.name
      guard let name, function.code.tableParameters.contains(name), let table = argument.value else {
        return argumentNode(argument, at: index, scope)
      }
      let node = takingUnreadRows(table, scope) { lower(table, scope) }
      queries.allowUnreadRows(of: node)
      return ArgumentNode(keyword: argument.keyword?.text, node: node)
    }
  }
}

/// One of the `TableParameters` as a value in the clauses of a query, which are lowered after their function.
package final class WholeTableNode: Node {
  let parameter: LocalNode

  init(_ parameter: LocalNode) {
    self.parameter = parameter
    super.init(span: parameter.span)
  }

  package override func eval(_ frame: Frame) throws -> Cell { try Self.whole(try parameter.eval(frame)) }

  /// The value of a local variable, with a table in memory for `UnreadRows`.
  package static func whole(_ value: borrowing Cell) throws -> Cell {
    guard value.heapKind == .resource, value.object is any UnreadRows, let table = try value.readableTable() else {
      return value.copy()
    }
    return .table(table)
  }
}
