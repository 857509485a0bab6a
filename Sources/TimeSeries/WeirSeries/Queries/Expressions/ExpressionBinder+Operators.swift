import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// The operators as this dialect has them: null is neither equal nor unequal to anything, and arithmetic gives DOUBLE.
extension ExpressionBinder {
  /// A timestamp takes texts as timestamps, a number takes them as numbers.
  func comparison(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression {
    if !legacy.losesExtremeLiterals, [left.known, right.known].contains(.integer(.min)) {
      return try comparisonWithSmallest(operation, left, right)
    }
    if left.type == .jsonMember || right.type == .jsonMember { return .jsonComparison(operation, left, right) }
    if left.type == .bytes, right.type.isStoredText {
      return try comparison(operation, left.converted(to: right.type, clock), right)
    }
    if right.type == .bytes, left.type.isStoredText {
      return try comparison(operation, left, right.converted(to: left.type, clock))
    }
    if let result = try sessionComparison(operation, left, right) { return result }
    if needsAllDigits(left, beside: right) {
      return try testingNumber(of: left) { try comparison(operation, $0, right) }
    }
    if needsAllDigits(right, beside: left) {
      return try testingNumber(of: right) { try comparison(operation, left, $0) }
    }
    let forms = [left.isNull ? right.type.form : left.type.form, right.isNull ? left.type.form : right.type.form]
    if forms == [.text, .text] {
      // `v = '\x7f'` compares bytes, however they are written.
      let type = [left.type, right.type].first(where: \.hasNormalForm)
      let operands = [left, right].map { operand in
        type.map { SeriesFunctions.cast(operand, to: DataType($0.kind, length: DataType.lengthMax), clock) } ?? operand
      }
      return .condition(
        operation.kernel, operands[0].converted(to: .text, clock), operands[1].converted(to: .text, clock))
    }
    if forms.contains(where: \.isWide), forms.allSatisfy({ $0.isWide || $0 == .integer || $0 == .boolean }) {
      guard forms.contains(where: \.isDecimal) else {
        let operands = [left, right].map { $0.converted(to: .bigintUnsigned, clock) }
        return .comparingWholes(operation.kernel, operands[0], operands[1])
      }
      return .decimals(left, right, .bool) { .integer(operation.holds($0, $1) ? 1 : 0) }
    }
    let type: DataType =
      forms.contains(.time) ? .timestamp : forms.contains { $0.isFractional || $0 == .text } ? .double : .bigint
    let (first, second) =
      type == .timestamp
      ? (try moment(left), try moment(right))
      : (compared(left, as: type), compared(right, as: type))
    guard type == .double, comparesAsFloat(left) || comparesAsFloat(right) else {
      return .condition(operation.kernel, first, second)
    }
    return .condition(operation.kernel, first.roundedToFloat, second.roundedToFloat)
  }

  /// A comparison with the literal -2^63, which a vector of integers can hold only as null.
  private func comparisonWithSmallest(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) throws -> VectorExpression {
    let operands = [left, right].map { operand -> VectorExpression in
      if operand.known == .integer(.min) { return .constant(.real(-0x1p63), .double) }
      guard !operand.isNull, operand.type.form.isInteger || operand.type.form == .time else { return operand }
      // Every other integer is greater, also one that a DOUBLE would round to -2^63.
      return .reals([operand.converted(to: .double, clock)], .double) { _ in 0 }
    }
    return try comparison(operation, operands[0], operands[1])
  }

  /// Whether numbers are rounded to FLOAT before they are compared with an operand, so that `current = 10.3` finds the
  /// rows into which 10.3 was inserted.
  func comparesAsFloat(_ operand: VectorExpression) -> Bool {
    !legacy.comparesFloatsAsDoubles && operand.type.kind == .float
  }

  /// An operand in the type in which it is compared. A text counts as 0 unless all of it is a number.
  func compared(_ operand: VectorExpression, as type: DataType) -> VectorExpression {
    guard operand.type.form == .text, type.form == .real else { return operand.converted(to: type, clock) }
    return .reals([operand], type) { TextNumber.exact($0.text(0)) ?? 0 }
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
    if let tick = operand.farTick { return .constant(.integer(tick), .timestamp) }
    if operand.isConstant, operand.type.form == .text, case .text(let text) = try operand.scalar(now: 0),
      clock.ticks(ofMoment: text) == nil
    {
      throw KernelError.value("`\(text)` is not a timestamp").hinting(KernelError.timestampHint)
    }
    if !operand.isNull { try requireNoTicks(between: [operand.type, .timestamp]) }
    return operand.converted(to: .timestamp, clock)
  }

  /// Conditions with `and` or `or` between them, of which there may be very many. Null is neither true nor false.
  func joined(_ conditions: [VectorExpression], by operation: BinaryOperator) -> VectorExpression {
    let decisive: Int8 = operation == .and ? 0 : 1
    guard let first = conditions.first else { return .constant(.integer(Int64(1 - decisive)), .bool) }
    return .condition(of: conditions) { batch in
      try conditions.dropFirst().reduce(try first.flags(batch)) { holds, condition in
        try Interruption.check()
        let (other, result) = (try condition.flags(batch), try FixedVector(.bool, count: batch.count))
        let (lefts, rights, target) = (holds.pointer(Int8.self), other.pointer(Int8.self), result.pointer(Int8.self))
        for row in 0..<batch.count {
          let (left, right) = (lefts[row], rights[row])
          // Null is the least flag.
          target[row] = left == decisive || right == decisive ? decisive : min(left, right)
        }
        return withExtendedLifetime((holds, other)) { result }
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
    let times = [left, right].filter { $0.type.form == .time }.count
    if times > 0, operation == .add || operation == .subtract {
      let (first, second) = (left.converted(to: .bigint, clock), right.converted(to: .bigint, clock))
      return .arithmetic(operation.kernel, first, second, times == 1 ? .timestamp : .bigint)
    }
    if let decimals = DecimalArithmetic(operation, left.type, right.type) { return decimals.expression(left, right) }
    if operation == .modulo { return try SeriesFunctions.call("mod", [left, right], clock) }
    return .arithmetic(
      operation.kernel, left.converted(to: .double, clock), right.converted(to: .double, clock), .double)
  }
}

extension VectorExpression {
  /// DOUBLE values with the digits of a FLOAT.
  var roundedToFloat: VectorExpression {
    if let number = known?.number { return .constant(.real(Double(Float(number).apartFromNull)), .double) }
    return mapped(to: .double) { values in
      try values.transformed(to: .double) { (value: Double) -> Double in value.isNull ? .null : Double(Float(value)) }
    }
  }
}

extension BinaryFloatingPoint {
  /// The number itself, or its neighbour for the most negative finite number, which vectors use as null.
  var apartFromNull: Self { self == -.greatestFiniteMagnitude ? nextUp : self }
}

extension DataType {
  /// A number as a FLOAT or DOUBLE column takes it from any writer. The most negative one would be null.
  static func storable(_ number: Double, isFloat: Bool) -> Double {
    isFloat && Float(number) == -.greatestFiniteMagnitude ? Double(Float(number).apartFromNull) : number.apartFromNull
  }
}

extension BinaryOperator {
  /// The kernel of an operator that this dialect has. Its `/` never rounds.
  var kernel: BinaryOperation { self == .divide ? .ratio : OperatorFunctions.kernel(self) ?? .ratio }

  /// Whether a comparison holds for two values.
  func holds<Value: Comparable>(_ left: Value, _ right: Value) -> Bool {
    kernel.holds(left < right ? -1 : right < left ? 1 : 0)
  }
}
