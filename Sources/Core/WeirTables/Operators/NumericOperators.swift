/// Arithmetic, comparison, logic and bits on BOOL, integers and floats; temporal values come here as their raw
/// integers.
enum NumericOperators {
  /// The type that two numbers meet in: the wider one, BOOL < CHAR < SHORT < INT < LONG < FLOAT < DOUBLE.
  static func promoted(_ left: ElementType, _ right: ElementType) -> ElementType {
    left.rawValue >= right.rawValue ? left : right
  }

  /// - Precondition: both sides are numeric, with types as `promoted` orders them.
  static func apply(_ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand) throws -> Vector {
    if operation.propagatesNulls { return try NullPropagation.apply(operation, left, right) }
    let count = try FlatOperand.rowCount(operation, left, right)
    if operation.isLogical { return try LogicalOperators.apply(operation, left, right, count) }
    if operation.isBitwise { return try BitwiseOperators.apply(operation, left, right, count) }
    return try withExtendedLifetime((left.vector, right.vector)) {
      try apply(operation, NumericSide(left), NumericSide(right), count)
    }
  }

  /// The same for a vector of numbers and another or a number, without a vector made of the number; nil for other
  /// values.
  static func apply(_ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell) throws -> Vector? {
    guard left.heapKind == .vector || right.heapKind == .vector, !operation.isLogical, !operation.isBitwise,
      !operation.propagatesNulls
    else { return nil }
    return try withUnsafeTemporaryAllocation(of: Int64.self, capacity: 2) { slots in
      guard let slot = slots.baseAddress, let leftSide = NumericSide(left, slot),
        let rightSide = NumericSide(right, slot + 1)
      else { return nil }
      // Vectors that do not meet are an error that others word.
      guard leftSide.isScalar || rightSide.isScalar || leftSide.count == rightSide.count else { return nil }
      return try apply(operation, leftSide, rightSide, leftSide.isScalar ? rightSide.count : leftSide.count)
    }
  }

  private static func apply(
    _ operation: BinaryOperation, _ left: NumericSide, _ right: NumericSide, _ count: Int
  ) throws -> Vector {
    operation.isComparison ? try compare(operation, left, right, count) : try arithmetic(operation, left, right, count)
  }

  /// The type that `apply` answers for sides of these types; nil for what is no number.
  static func resultType(_ operation: BinaryOperation, _ left: ElementType, _ right: ElementType) -> ElementType? {
    guard left.isNumeric, right.isNumeric else { return nil }
    if operation.isComparison || operation.isLogical { return .bool }
    // Bits are defined for some of the numbers only.
    return operation.isBitwise ? nil : arithmeticType(operation.base, left, right)
  }

  /// BOOL counts as INT in arithmetic; `\` and powers leave the integers.
  private static func arithmeticType(
    _ operation: BinaryOperation, _ left: ElementType, _ right: ElementType
  ) -> ElementType {
    if operation == .ratio || operation == .power { return .double }
    let type = promoted(left, right)
    guard type == .bool else { return type }
    return operation == .minimum || operation == .maximum ? .bool : .int
  }

  private static func arithmetic(
    _ operation: BinaryOperation, _ left: NumericSide, _ right: NumericSide, _ count: Int
  ) throws -> Vector {
    let type = arithmeticType(operation, left.type, right.type)
    let result = try FixedVector(type, count: count)
    try PairLoop.run(operation, left, right, count, as: type.storage, result)
    return result
  }

  /// Nulls are the smallest values by their bits, and equal to each other.
  private static func compare(
    _ operation: BinaryOperation, _ left: NumericSide, _ right: NumericSide, _ count: Int
  ) throws -> Vector {
    let (left, right) = (left.narrowed(like: right), right.narrowed(like: left))
    let result = try FixedVector(.bool, count: count)
    try PairLoop.run(operation, left, right, count, as: promoted(left.type, right.type).storage, result)
    return result
  }
}
