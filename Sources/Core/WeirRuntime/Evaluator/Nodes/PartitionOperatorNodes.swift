import WeirSyntax
import WeirTables

// The operators of a partition function under `LegacyRules.partitionsByFormerScalars`. Its rows lie where these have
// put them.

/// `-x`, which gives the negative zero for the scalar 0.
final class PartitionNegateNode: Node {
  private let operand: Node

  init(_ operand: Node, span: SourceSpan) {
    self.operand = operand
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value: Cell = try operand.eval(frame)
    guard value.raw.isFloating, value.rawDouble == 0 else { return try OperatorKernel.negate(value) }
    return Cell(owning: value.tag == Cell.floatTag ? .float(rounding: -value.rawDouble) : .double(-value.rawDouble))
  }
}

final class PartitionModuloNode: Node {
  private let left: Node
  private let right: Node

  init(_ left: Node, _ right: Node, span: SourceSpan) {
    self.left = left
    self.right = right
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let first: Cell = try left.eval(frame)
    let second: Cell = try right.eval(frame)
    let scalar: RawCell = ScalarDispatch<RoundedModulo>.apply(first.raw, second.raw)
    guard scalar.tag == noFastPath else { return Cell(owning: scalar) }
    return try ChainEvaluation.apply(.modulo, first, second, frame, false, at: span)
  }
}

private enum RoundedModulo: ScalarOperation {
  static func ints(_ left: Int32, _ right: Int32) -> RawCell { ModuloOperation.ints(left, right) }
  static func longs(_ left: Int64, _ right: Int64) -> RawCell { ModuloOperation.longs(left, right) }

  static func doubles(_ left: Double, _ right: Double) -> RawCell {
    guard !left.isNull, !right.isNull, right != 0, left.magnitude < 0x1p53 else {
      return ModuloOperation.doubles(left, right)
    }
    // The product may be rounded beyond the dividend, as in 1.7 % 0.1.
    let rest: Double = left - (left / right).rounded(.down) * right
    return .double(rest != 0 && (rest < 0) != (right < 0) ? 0 : rest)
  }
}
