import WeirHost
import WeirSyntax
import WeirTables

// The operators as this dialect has them: null is neither equal nor unequal to anything, and arithmetic gives DOUBLE.
extension ExpressionBinder {
  /// A timestamp takes texts as timestamps, a number takes them as numbers.
  func comparison(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression {
    if let result = try sessionComparison(operation, left, right) { return result }
    let forms = [left.isNull ? right.type.form : left.type.form, right.isNull ? left.type.form : right.type.form]
    if forms == [.text, .text] {
      // `v = '\x7f'` compares bytes, however they are written.
      let type = [left.type, right.type].first(where: \.hasNormalForm)
      let operands = [left, right].map { operand in
        type.map { SeriesFunctions.cast(operand, to: DataType($0.kind, length: DataType.lengthMax), clock) } ?? operand
      }
      return texts(operation, operands[0], operands[1])
    }
    if forms.contains(where: \.isDecimal), forms.allSatisfy({ $0.isDecimal || $0 == .integer || $0 == .boolean }) {
      return decimals(operation, left, right)
    }
    let type: DataType =
      forms.contains(.time) ? .timestamp : forms.contains { $0.isFractional || $0 == .text } ? .double : .bigint
    let (first, second) =
      type == .timestamp
      ? (try moment(left), try moment(right))
      : (compared(left, as: type), compared(right, as: type))
    let isConstant = left.isConstant && right.isConstant
    let isFloat = comparesAsFloat(left) || comparesAsFloat(right)
    return VectorExpression(.bool, isConstant: isConstant) { batch in
      let (lefts, rights) = (try first.values(batch), try second.values(batch))
      guard type == .double else { return try Self.compare(operation, lefts, rights) { (number: Int64) in number } }
      return isFloat
        ? try Self.compare(operation, lefts, rights) { (number: Double) in Float(number) }
        : try Self.compare(operation, lefts, rights) { (number: Double) in number }
    }
  }

  /// Whether numbers are rounded to FLOAT before they are compared with an operand, so that `current = 10.3` finds the
  /// rows into which 10.3 was inserted.
  func comparesAsFloat(_ operand: VectorExpression) -> Bool { comparesFloatsAsStored && operand.type.kind == .float }

  /// An operand in the type in which it is compared. A text counts as 0 unless all of it is a number.
  func compared(_ operand: VectorExpression, as type: DataType) -> VectorExpression {
    guard operand.type.form == .text, type.form == .real else { return operand.converted(to: type, clock) }
    return .scalars([operand], type) { values in values[0].letters.map { .real(TextNumber.exact($0) ?? 0) } ?? .null }
  }

  /// A comparison with a value of a type that only the script language has; nil for others.
  private func sessionComparison(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression? {
    guard left.type.sessionElement != nil || right.type.sessionElement != nil, !left.isNull, !right.isNull else {
      return nil
    }
    let isOfMoments = left.type.hasDate && right.type.hasDate && left.type != right.type
    if isOfMoments || (left.type.hasDate && right.type == .text) || (right.type.hasDate && left.type == .text) {
      return try comparison(operation, moment(left), moment(right))
    }
    let result = try scripted(operation, left, right)
    return .scalars([left, right, result], .bool) { $0[0].isNull || $0[1].isNull ? .null : $0[2] }
  }

  /// An operation as the script language has it.
  private func scripted(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression {
    guard let caller else { throw KernelError.type("\(left.type.name) \(operation.rawValue) \(right.type.name)") }
    let names = ["left", "right"].map { Expression(.name(Name($0))) }
    return try ScriptCall(
      "\(left.type.name) \(operation.rawValue) \(right.type.name)",
      caller.session.function(of: ["left", "right"], giving: Expression(.binary(operation, names[0], names[1]))),
      [left, right], isAggregate: false, caller, clock
    ).expression
  }

  /// An operand as a timestamp.
  /// - Throws: `.value` for a written text that is none.
  func moment(_ operand: VectorExpression) throws -> VectorExpression {
    if operand.isConstant, operand.type.form == .text, case .text(let text) = try operand.scalar(now: 0),
      clock.ticks(ofMoment: text) == nil
    {
      throw KernelError.value("`\(text)` is no timestamp")
    }
    return operand.converted(to: .timestamp, clock)
  }

  @inline(__always)
  private static func compare<Element: VectorElement, Key: Comparable>(
    _ operation: BinaryOperator, _ left: Vector, _ right: Vector, by key: (Element) -> Key
  ) throws -> Vector {
    let result = try FixedVector(.long, count: left.count)
    let output = result.pointer(Int64.self)
    let (lefts, rights) = (left.pointer(Element.self), right.pointer(Element.self))
    @inline(__always) func fill(_ holds: (Key, Key) -> Bool) {
      for row in 0..<left.count {
        let (first, second) = (lefts[row], rights[row])
        output[row] = first.isNull || second.isNull ? .null : holds(key(first), key(second)) ? 1 : 0
      }
    }
    switch operation {
    case .less: fill { $0 < $1 }
    case .lessOrEqual: fill { $0 <= $1 }
    case .greater: fill { $0 > $1 }
    case .greaterOrEqual: fill { $0 >= $1 }
    case .notEqual: fill { $0 != $1 }
    default: fill { $0 == $1 }
    }
    return result
  }

  /// Decimals and integers, with all their digits.
  private func decimals(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) -> VectorExpression {
    .scalars([left, right], .bool) { values in
      guard let first = DecimalArithmetic.operand(values[0]), let second = DecimalArithmetic.operand(values[1]) else {
        return .null
      }
      let holds =
        switch operation {
        case .less: first < second
        case .lessOrEqual: !(second < first)
        case .greater: second < first
        case .greaterOrEqual: !(first < second)
        case .notEqual: first < second || second < first
        default: !(first < second) && !(second < first)
        }
      return .integer(holds ? 1 : 0)
    }
  }

  private func texts(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) -> VectorExpression {
    .scalars([left, right], .bool) { values in
      guard case .text(let one) = values[0], case .text(let other) = values[1] else { return .null }
      let (first, second) = (ByteKey(one), ByteKey(other))
      let holds =
        switch operation {
        case .less: first < second
        case .lessOrEqual: first <= second
        case .greater: first > second
        case .greaterOrEqual: first >= second
        case .notEqual: first != second
        default: first == second
        }
      return .integer(holds ? 1 : 0)
    }
  }

  /// `and`, `or` of truth values, where null is neither true nor false.
  func logical(_ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression) -> VectorExpression {
    VectorExpression(.bool, isConstant: left.isConstant && right.isConstant) { batch in
      try Self.logical(operation, try left.values(batch), try right.values(batch))
    }
  }

  private static func logical(_ operation: BinaryOperator, _ left: Vector, _ right: Vector) throws -> Vector {
    let decisive: Int64 = operation == .and ? 0 : 1
    let result = try FixedVector(.long, count: left.count)
    let output = result.pointer(Int64.self)
    let (first, second) = (left.pointer(Int64.self), right.pointer(Int64.self))
    for row in 0..<left.count {
      if first[row] == decisive || second[row] == decisive {
        output[row] = decisive
      } else {
        output[row] = first[row].isNull || second[row].isNull ? .null : 1 - decisive
      }
    }
    return result
  }

  /// Conditions with `and` or `or` between them, of which there may be very many.
  func joined(_ conditions: [VectorExpression], by operation: BinaryOperator) -> VectorExpression {
    guard let first = conditions.first else { return .constant(.integer(operation == .and ? 1 : 0), .bool) }
    return VectorExpression(.bool, isConstant: conditions.allSatisfy(\.isConstant)) { batch in
      try conditions.dropFirst().reduce(try first.values(batch)) { holds, condition in
        try Interruption.check()
        return try Self.logical(operation, holds, try condition.values(batch))
      }
    }
  }

  /// Two texts are put together. Times plus and minus ticks stay times, two times differ by ticks, decimals stay exact;
  /// everything else is calculated in DOUBLE.
  func arithmetic(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression {
    if left.type.sessionElement != nil || right.type.sessionElement != nil {
      return try scripted(operation, left, right)
    }
    if operation == .add, left.type.form == .text, right.type.form == .text, !left.isNull, !right.isNull {
      return try SeriesFunctions.call("concat", [left, right], clock)
    }
    let times = [left, right].filter { $0.type.form == .time }.count
    if times > 0, operation == .add || operation == .subtract {
      let operands = [left.converted(to: .bigint, clock), right.converted(to: .bigint, clock)]
      let isSum = operation == .add
      return .integers(operands, times == 1 ? .timestamp : .bigint) { isSum ? $0[0] &+ $0[1] : $0[0] &- $0[1] }
    }
    if let decimals = DecimalArithmetic(operation, left.type, right.type) { return decimals.expression(left, right) }
    let (first, second) = (left.converted(to: .double, clock), right.converted(to: .double, clock))
    let isConstant = left.isConstant && right.isConstant
    if operation == .modulo || operation == .divide || operation == .ratio {
      return VectorExpression(.double, isConstant: isConstant) { batch in
        try Self.quotients(try first.values(batch), try second.values(batch), isRest: operation == .modulo)
      }
    }
    let kernel: BinaryOperation = operation == .add ? .add : operation == .subtract ? .subtract : .multiply
    return VectorExpression(.double, isConstant: isConstant) { batch in
      let result = try OperatorKernel.apply(
        kernel, .vector(try first.values(batch)), .vector(try second.values(batch)))
      return try (result.vector ?? Vector.nulls(.double, count: batch.count)).cast(to: .double)
    }
  }

  /// Null where the divisor is 0.
  private static func quotients(_ left: Vector, _ right: Vector, isRest: Bool) throws -> Vector {
    let result = try FixedVector(.double, count: left.count)
    let output = result.pointer(Double.self)
    let (lefts, rights) = (left.pointer(Double.self), right.pointer(Double.self))
    for row in 0..<left.count {
      let (first, second) = (lefts[row], rights[row])
      if first.isNull || second.isNull || second == 0 {
        output[row] = .null
      } else {
        output[row] = isRest ? first.truncatingRemainder(dividingBy: second) : first / second
      }
    }
    return result
  }
}
