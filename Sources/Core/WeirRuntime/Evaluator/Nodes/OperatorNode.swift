import WeirSyntax
import WeirTables

/// `a < b <= c`: the element-wise `and` of neighbouring comparisons; each operand is evaluated once.
final class ComparisonChainNode: Node {
  let first: Node
  let links: [(operation: BinaryOperation, operand: Node)]

  init(first: Node, links: [(operation: BinaryOperation, operand: Node)], span: SourceSpan) {
    self.first = first
    self.links = links
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    var left = try first.eval(frame)
    var leftNode = first
    var result: Cell? = nil
    for link in links {
      let right = try link.operand.eval(frame)
      try DateComparison.check(link.operation, left, leftNode, right, link.operand, frame)
      leftNode = link.operand
      do {
        let comparison = try frame.combine(link.operation, left, right)
        if let previous = result.take() {
          result = try OperatorKernel.apply(.and, previous, comparison)
        } else {
          result = consume comparison
        }
      } catch { throw placed(error) }
      left = consume right
    }
    return result ?? .void
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .elementwise, operands: [first] + links.map(\.operand)) { [self] in
      ComparisonChainNode(first: $0[0], links: zip(links, $0.dropFirst()).map { ($0.operation, $1) }, span: span)
    }
  }
}

/// `&&`, `||` and `or`: a scalar left side that decides alone leaves the right side out. In a query the right side then
/// says no more than whether there is a value for each row.
final class LogicalNode: Node {
  private let operation: BinaryOperation
  let isAnd: Bool
  let left: Node
  let right: Node
  /// Neither null nor a vector.
  private let leftIsComparison: Bool

  /// - Precondition: the operation is `and`, `or` or `orSign`.
  init(_ operation: BinaryOperation, left: Node, right: Node, span: SourceSpan) {
    self.operation = operation
    isAnd = operation == .and
    self.left = left
    self.right = right
    leftIsComparison = left is ComparisonNode
    super.init(span: span)
    left.feedChain()
    right.feedChain()
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let leftValue = try left.eval(frame)
    if leftValue.tag == Cell.boolTag, leftValue.rawInteger == (isAnd ? 0 : 1) { return try decided(leftValue, frame) }
    let rightValue = try right.eval(frame)
    do { return try ChainEvaluation.apply(operation, leftValue, rightValue, frame, feedsChain) } catch {
      throw placed(error)
    }
  }

  /// The value where the left side has decided alone.
  private func decided(_ value: borrowing Cell, _ frame: Frame) throws -> Cell {
    guard frame.columns != nil else { return value.copy() }
    do {
      let other = try right.eval(frame)
      guard let count = try other.vector?.count ?? ElementChain.ofValues(other)?.count else { return value.copy() }
      return .vector(try Vector.repeating(value, count: count))
    } catch let error as ScriptError where error.kind != .interrupted && error.kind != .memory {
      // The left side was to keep it from being computed.
      return value.copy()
    }
  }

  override func evalCondition(_ frame: Frame) throws -> Bool {
    if leftIsComparison { return try left.evalCondition(frame) == isAnd ? right.evalCondition(frame) : !isAnd }
    let leftValue = try left.eval(frame)
    guard leftValue.tag == Cell.boolTag, !leftValue.isNull else {
      let rightValue = try right.eval(frame)
      do {
        return try Node.isTrue(
          try ChainEvaluation.apply(operation, leftValue, rightValue, frame, false), at: span)
      } catch { throw placed(error) }
    }
    if (leftValue.rawInteger == 1) != isAnd { return !isAnd }
    return try right.evalCondition(frame)
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .binary(operation), operands: [left, right]) { [isAnd] value in
      value.tag == Cell.boolTag && value.rawInteger == (isAnd ? 0 : 1)
    } make: { [self] in
      LogicalNode(operation, left: $0[0], right: $0[1], span: span)
    }
  }
}

/// Any other operator of `OperatorKernel` between two operands.
package final class KernelOperatorNode: Node {
  let operation: BinaryOperation
  let left: Node
  let right: Node

  package init(_ operation: BinaryOperation, left: Node, right: Node, span: SourceSpan) {
    self.operation = operation
    self.left = left
    self.right = right
    super.init(span: span)
    left.feedChain()
    right.feedChain()
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let leftValue = try left.eval(frame)
    let rightValue = try right.eval(frame)
    try OperandCheck.check(operation, leftValue, left, rightValue, right, at: span, frame)
    do { return try ChainEvaluation.apply(operation, leftValue, rightValue, frame, feedsChain, at: span) } catch {
      throw placed(error)
    }
  }

  package override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .binary(operation), operands: [left, right]) { [self] in
      KernelOperatorNode(operation, left: $0[0], right: $0[1], span: span)
    }
  }
}

final class NegateNode: Node {
  let operand: Operand

  init(_ operand: Node, span: SourceSpan) {
    self.operand = Operand(operand)
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let loaded = try operand.load(frame)
    let scalar = NegateOperation.apply(loaded.raw)
    if scalar.tag != noFastPath { return Cell(owning: scalar) }
    do { return try OperatorKernel.negate(frame.operand(loaded.cell())) } catch { throw placed(error) }
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .elementwise, operands: [operand.node]) { [span] in NegateNode($0[0], span: span) }
  }
}

final class NotNode: Node {
  let operand: Node

  init(_ operand: Node, span: SourceSpan) {
    self.operand = operand
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try operand.eval(frame)
    if value.raw.isTrueOrFalse { return .bool(value.bits == 0) }
    do { return try OperatorKernel.not(frame.operand(value)) } catch { throw placed(error) }
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .elementwise, operands: [operand]) { [span] in NotNode($0[0], span: span) }
  }
}

final class RangeNode: Node {
  let first: Node
  let last: Node

  init(first: Node, last: Node, span: SourceSpan) {
    self.first = first
    self.last = last
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let firstValue = try first.eval(frame)
    let lastValue = try last.eval(frame)
    do { return try OperatorKernel.range(firstValue, lastValue) } catch { throw placed(error) }
  }
}
