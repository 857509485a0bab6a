/// `& | ^ << >>` on integers.
enum BitwiseOperators {
  /// - Throws: `.type` when a side is no integer.
  static func apply(
    _ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand, _ count: Int
  ) throws -> Vector {
    guard left.type.isIntegerLike || left.type.isTemporal, right.type.isIntegerLike || right.type.isTemporal else {
      throw KernelError.type("`\(operation.spelling)` needs integers, got \(left.type.name) and \(right.type.name)")
    }
    let type = resultType(operation, left.type, right.type)
    let result = try FixedVector(type, count: count)
    return try withExtendedLifetime((left.vector, right.vector)) {
      try PairLoop.run(operation, NumericSide(left), NumericSide(right), count, as: type.storage, result)
      return result
    }
  }

  /// A shift keeps the type of what is shifted.
  private static func resultType(_ operation: BinaryOperation, _ left: ElementType, _ right: ElementType) -> ElementType
  {
    guard operation == .shiftLeft || operation == .shiftRight else { return NumericOperators.promoted(left, right) }
    return left == .bool ? .int : left
  }
}
