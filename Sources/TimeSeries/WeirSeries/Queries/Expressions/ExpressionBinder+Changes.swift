import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// Expressions that `update` and `delete` compute exactly or refuse, because a table keeps the result.
extension ExpressionBinder {
  /// The first integer that a DOUBLE cannot tell from the next.
  private static let roundedMin: Int64 = 1 << 53

  /// `+ - * %` of two integers with all their digits; nil for other operations, and unless the binder `isExact`.
  func exactArithmetic(
    _ operation: BinaryOperator, _ left: VectorExpression, _ right: VectorExpression
  ) -> VectorExpression? {
    guard isExact, [.add, .subtract, .multiply, .modulo].contains(operation),
      [left, right].allSatisfy({ $0.type.form.isInteger && $0.type.sessionElement == nil })
    else { return nil }
    if left.type.form == .unsigned || right.type.form == .unsigned {
      return .wholes(left.converted(to: .bigintUnsigned, clock), right.converted(to: .bigintUnsigned, clock)) {
        if operation == .modulo { return $1 == 0 ? .null : $0 % $1 }
        let value =
          operation == .multiply
          ? DecimalValue.scaled($0, by: $1, over: 1) : DecimalValue.sum($0, operation == .add ? $1 : -$1)
        guard value.magnitude <= UInt64.max else {
          throw KernelError.range("a result is out of the range of BIGINT UNSIGNED")
        }
        return value
      }
    }
    return .integers([left, right], .bigint) { row in
      if operation == .modulo { return row[1] == 0 ? .null : row[0] % row[1] }
      let (value, isOver) =
        switch operation {
        case .add: row[0].addingReportingOverflow(row[1])
        case .subtract: row[0].subtractingReportingOverflow(row[1])
        default: row[0].multipliedReportingOverflow(by: row[1])
        }
      guard !isOver, !value.isNull else { throw KernelError.range("a result is out of the range of BIGINT") }
      return value
    }
  }

  /// A result that fails where the binder `isExact` and DOUBLE may have rounded it or an integer among its operands.
  func exact(_ result: VectorExpression, of operands: [VectorExpression]) -> VectorExpression {
    guard isExact, result.type.form == .real else { return result }
    let integers = operands.filter { $0.type.form.isInteger }
    return VectorExpression(result.type, isConstant: result.isConstant) { batch in
      let values = try result.values(batch)
      for numbers in try integers.map({ try $0.values(batch) }) + [values] {
        for row in 0..<numbers.count where !values.isNull(at: row) {
          guard let number = Scalar(numbers, at: row).number, number.magnitude >= Double(Self.roundedMin) else {
            continue
          }
          throw KernelError.range("DOUBLE would round an integer of 2^53 or more: compute it with + - * % of integers")
        }
      }
      return values
    }
  }

  /// A condition that fails for a number other than 0 and 1.
  func requiringFlags(_ condition: VectorExpression, at span: SourceSpan) throws -> VectorExpression {
    guard condition.type.form != .boolean else { return condition }
    return condition.mapped(to: condition.type) { values in
      try NumericCondition.requireFlags(values, at: span)
      return values
    }
  }

  /// - Throws: `.value` where the binder `refusesTicks`, and there are a time and a number among the types.
  func requireNoTicks(between types: [DataType]) throws {
    guard refusesTicks, types.contains(where: { $0.form == .time }),
      types.contains(where: { $0.isNumeric && $0.sessionElement == nil })
    else { return }
    try requireNoTicks()
  }

  /// - Throws: `.value` where the binder `refusesTicks`.
  func requireNoTicks() throws {
    guard refusesTicks else { return }
    throw KernelError.value(
      "a subquery has a finer precision than the table: write times as strings, and durations with units")
  }
}
