/// Selects the kernel of a binary operation by the element types of both operands.
package enum FlatOperators {
  /// - Returns: one element per row; a single one for two scalars.
  /// - Throws: `.type` when the types do not support the operation, `.shape` for vectors of different lengths.
  package static func apply(_ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand) throws -> Vector {
    if operation.propagatesNulls { return try NullPropagation.apply(operation, left, right) }
    if left.type.isNumeric, right.type.isNumeric { return try NumericOperators.apply(operation, left, right) }
    if left.type == .void || right.type == .void { return try applyToNull(operation, left, right) }
    switch (left.type.category, right.type.category) {
    case (.literal, _), (_, .literal): return try LiteralOperators.apply(operation, left, right)
    case (.duration, _), (_, .duration): return try DurationOperators.apply(operation, left, right)
    case (.temporal, _), (_, .temporal): return try TemporalOperators.apply(operation, left, right)
    case (.decimal, _), (_, .decimal): return try DecimalOperators.apply(operation, left, right)
    case (.wide, .wide): return try WideOperators.apply(operation, left, right)
    case (.wide, _), (_, .wide): return try WideOperators.applyToNumber(operation, left, right)
    default: throw unsupported(operation, left.type, right.type)
    }
  }

  static func unsupported(_ operation: BinaryOperation, _ left: ElementType, _ right: ElementType) -> KernelError {
    if left.isLiteral || right.isLiteral {
      return KernelError(
        .operation, "Arguments for \(operation.functionName) method can not be string.",
        hint: textHint(operation, left, right))
    }
    return .operation("`\(operation.spelling)` is not defined for \(left.name) and \(right.name)")
  }

  package static let quoteHint: String = "only strings are written in quotes"

  /// What to write instead of an operation that texts do not have.
  private static func textHint(_ operation: BinaryOperation, _ left: ElementType, _ right: ElementType) -> String {
    switch operation {
    case .orSign where left != .bool && right != .bool: return "`+` concatenates strings"
    case .and, .or, .orSign: return "each side of `\(operation.spelling)` is a condition: `x = 1 or x = 2`"
    case .bitAnd, .bitOr: return bitSignHint(operation)
    case .multiply where left.isLiteral != right.isLiteral:
      return "`repeat(text, n)` repeats a string, `double(text)` reads a number"
    case _ where operation.isComparison && left.isLiteral != right.isLiteral:
      return "the left side is \(left.name), the right side \(right.name): \(quoteHint)"
    default: return "`\(operation.spelling)` is not defined for \(left.name) and \(right.name)"
    }
  }

  /// - Parameter operation: `bitAnd` or `bitOr`.
  package static func bitSignHint(_ operation: BinaryOperation) -> String {
    let word = operation == .bitAnd ? "and" : "or"
    return "`\(operation.spelling)` is for the bits of integers: write `\(word)` between conditions"
  }

  /// The untyped null takes the type of the other side.
  private static func applyToNull(
    _ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand
  ) throws -> Vector {
    if left.type == .void, right.type == .void {
      let count = try FlatOperand.rowCount(operation, left, right)
      guard operation.isComparison else { return try Vector.repeating(.void, count: count) }
      return try Vector.repeating(.bool(operation.holds(0)), count: count)
    }
    if left.type == .void { return try apply(operation, try nulls(left, like: right, operation), right) }
    return try apply(operation, left, try nulls(right, like: left, operation))
  }

  private static func nulls(
    _ side: FlatOperand, like other: FlatOperand, _ operation: BinaryOperation
  ) throws -> FlatOperand {
    let type = other.type == .duration && !operation.isComparison ? ElementType.int : other.type
    return try side.mapped { try Vector.nulls(type, count: $0.count, scale: other.vector.scale) }
  }
}
