import WeirSyntax
import WeirTables

/// `x between low and high`. It evaluates each operand once, from left to right.
final class BetweenNode: Node {
  let operand: Node
  let low: ComparisonWithValue
  let high: ComparisonWithValue

  init(_ operand: Node, low: ComparisonWithValue, high: ComparisonWithValue, span: SourceSpan) {
    self.operand = operand
    self.low = low
    self.high = high
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try operand.eval(frame)
    let isAbove = try low.test(value, of: operand, at: span, frame, feedsChain: true)
    let isBelow = try high.test(value, of: operand, at: span, frame, feedsChain: true)
    do { return try ChainEvaluation.apply(.and, isAbove, isBelow, frame, feedsChain) } catch { throw placed(error) }
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .elementwise, operands: [operand, low.right, high.right]) { [self] in
      BetweenNode($0[0], low: .init(low.operation, $0[1]), high: .init(high.operation, $0[2]), span: span)
    }
  }
}

/// A comparison whose left side has been evaluated, because other comparisons share it.
package struct ComparisonWithValue {
  let operation: BinaryOperation
  let right: Node

  package init(_ operation: BinaryOperation, _ right: Node) {
    self.operation = operation
    self.right = right
  }

  @inline(never)
  package func test(
    _ value: borrowing Cell, of left: Node, at span: SourceSpan, _ frame: Frame, feedsChain: Bool = false
  ) throws -> Cell {
    let other = try right.eval(frame)
    try OperandCheck.check(operation, value, left, other, right, at: span, frame)
    do { return try ChainEvaluation.apply(operation, value.copy(), other, frame, feedsChain) } catch {
      throw ScriptError(error, at: span)
    }
  }
}
