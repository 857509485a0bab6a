import WeirSyntax
import WeirTables

/// Exact arithmetic with decimals. An integer counts as a decimal without digits behind the point.
struct DecimalArithmetic {
  private let operation: BinaryOperator
  private let scale: Int
  let type: DataType

  /// The digits of a result follow from those of the operands. A quotient gets at least 6 behind the point; where 38
  /// are not enough, those behind the point give way.
  ///
  /// - Returns: nil where an operand is no decimal and no integer: then both are DOUBLE.
  init?(_ operation: BinaryOperator, _ left: DataType, _ right: DataType) {
    guard left.isDecimal || right.isDecimal, let first = left.decimalDigits, let second = right.decimalDigits else {
      return nil
    }
    self.operation = operation
    let digitsMax = DecimalValue.digitsMax
    var scale = max(first.scale, second.scale)
    let digits: Int
    switch operation {
    case .multiply:
      (scale, digits) = (first.scale + second.scale, first.all + second.all + 1)
    case .divide, .ratio:
      scale = max(6, first.scale + second.all - second.scale + 1)
      digits = first.all - first.scale + second.scale + scale
    default: digits = min(max(first.all - first.scale, second.all - second.scale) + scale + 1, digitsMax)
    }
    if digits > digitsMax { scale = max(scale - (digits - digitsMax), min(scale, 6), first.scale - second.scale) }
    self.scale = scale
    type = DataType(.decimal(scale: scale), length: min(digits, digitsMax))
  }

  func expression(_ left: VectorExpression, _ right: VectorExpression) -> VectorExpression {
    .decimals(left, right, type) { try result($0, $1).map { .decimal(DecimalValue(units: $0, scale: scale)) } ?? .null }
  }

  /// In units of the result; nil for a division by zero.
  private func result(_ left: DecimalValue, _ right: DecimalValue) throws -> Int128? {
    let (first, second) = (left.units, right.units)
    switch operation {
    case .multiply:
      return DecimalValue.scaled(first, by: second, over: DecimalValue.power(left.scale + right.scale - scale))
    case .divide, .ratio:
      guard second != 0 else { return nil }
      let shift = scale + right.scale - left.scale
      guard shift <= DecimalValue.digitsMax else { throw KernelError(.overflow, "Decimal math overflow") }
      return DecimalValue.scaled(first, by: DecimalValue.power(shift), over: second)
    default: break
    }
    let (whole, other) = (left.rescaled(to: scale).units, right.rescaled(to: scale).units)
    switch operation {
    case .add: return DecimalValue.sum(whole, other)
    case .subtract: return DecimalValue.sum(whole, -other)
    default: return other == 0 ? nil : whole % other
    }
  }
}

extension DataType {
  /// The digits that the values of a decimal or integer type have, and those of them behind the point.
  fileprivate var decimalDigits: (all: Int, scale: Int)? {
    switch kind {
    case .decimal(let scale): (length, scale)
    case .integer(let bytes, _): ([1: 3, 2: 5, 4: 10][bytes] ?? 19, 0)
    case .bool: (1, 0)
    default: nil
    }
  }

  /// The decimal type that holds the values of several types; nil where one of them is no decimal and no integer.
  static func commonDecimal(_ types: [DataType]) -> DataType? {
    let digits = types.compactMap(\.decimalDigits)
    guard digits.count == types.count, types.contains(where: \.isDecimal) else { return nil }
    let (scale, whole) = (digits.map(\.scale).max() ?? 0, digits.map { $0.all - $0.scale }.max() ?? 0)
    return DataType(.decimal(scale: scale), length: min(whole + scale, DecimalValue.digitsMax))
  }
}
