import WeirSyntax
import WeirTables

/// `typestr(x) == INT`: the constant of a type is a number, but beside texts it stands for the type's name.
final class TypeComparisonNode: Node {
  private let operation: BinaryOperation
  let operand: Node
  private let constant: Cell
  let name: Cell

  /// - Parameter constant: a word such as `INT`, on either side of `==` or `!=`.
  /// - Returns: nil for other comparisons.
  static func make(
    _ operation: BinaryOperator, _ left: (expression: Expression, node: Node),
    _ right: (expression: Expression, node: Node), span: SourceSpan
  ) -> Node? {
    guard operation == .equal || operation == .notEqual, let kernel = OperatorFunctions.kernel(operation) else {
      return nil
    }
    for (side, other) in [(right, left), (left, right)] {
      guard let name = side.expression.plainName, ElementType(named: name) != nil,
        let constant = side.node as? ConstantNode
      else { continue }
      return TypeComparisonNode(kernel, other.node, constant.value.copy(), name: name, span: span)
    }
    return nil
  }

  private init(
    _ operation: BinaryOperation, _ operand: Node, _ constant: consuming Cell, name: String, span: SourceSpan
  ) {
    self.operation = operation
    self.operand = operand
    self.constant = constant
    self.name = .string(name)
    super.init(span: span)
  }

  /// A copy of this comparison with another operand, for assertions.
  func comparing(_ other: Node) -> Node {
    TypeComparisonNode(operation, other, constant.copy(), name: name.text, span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try operand.eval(frame)
    let isText = value.stringValue != nil || value.vector?.type.isLiteral == true
    do { return try OperatorKernel.apply(operation, value, isText ? name.copy() : constant.copy()) } catch {
      throw placed(error)
    }
  }
}
