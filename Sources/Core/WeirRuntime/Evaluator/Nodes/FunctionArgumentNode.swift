import WeirSyntax
import WeirTables

/// A name given for a parameter that takes a function: the variable's value when it is a function, else the function
/// with this name.
final class FunctionArgumentNode: Node {
  let variable: Node
  let function: Node

  init(_ variable: Node, _ function: Node, span: SourceSpan) {
    self.variable = variable
    self.function = function
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    if (variable as? GlobalNode)?.isUndefined(in: frame) == true { return try function.eval(frame) }
    let value = try variable.eval(frame)
    return value.heapKind == .function ? value : try function.eval(frame)
  }
}
