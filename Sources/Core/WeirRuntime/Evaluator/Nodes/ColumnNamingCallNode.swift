import WeirSyntax
import WeirTables

/// A call such as `groupby(avg, t[name], t[key])`, of a built-in that names its results after its arguments. The name
/// of `t[name]` is that of the column, which is known only when the call runs.
final class ColumnNamingCallNode: Node {
  private let function: Function
  private let arguments: [Node?]
  private let names: ArgumentNames

  /// Nil when no argument without a name can be a column of a table, and for a function that changes an argument.
  init?(_ function: Function, _ arguments: [Node?], names: ArgumentNames, span: SourceSpan) {
    let hasColumn = arguments.indices.contains {
      names.name($0) == nil && (arguments[$0] as? ElementNode)?.mayNameColumn == true
    }
    guard hasColumn, !function.parameters.list.contains(where: \.isMutable) else { return nil }
    self.function = function
    self.arguments = arguments
    self.names = names
    super.init(span: span)
  }

  override var isCall: Bool { true }

  override func eval(_ frame: Frame) throws -> Cell {
    let slab = ArgumentSlab(count: arguments.count)
    var found = arguments.indices.map(names.name)
    do {
      for (index, argument) in arguments.enumerated() {
        if found[index] == nil, let element = argument as? ElementNode, element.mayNameColumn {
          slab[index] = try element.eval(frame, columnName: &found[index])
        } else if let argument {
          slab[index] = try argument.eval(frame)
        }
      }
      try frame.session.checkArgumentCount(function, slab.cells, slab.count)
      let allNames = names.replacingNames(with: found)
      // A `Call` does not keep its names alive.
      defer { withExtendedLifetime(allNames) {} }
      return try function.invoke(
        Call(slab.cells, count: slab.count, state: frame.state, function: function, argumentNames: allNames))
    } catch { throw placed(error) }
  }
}
