import WeirTables

extension ExpressionBinder {
  /// A sum of values of a type. One of BIGINT UNSIGNED that has passed 2^63 - 1 becomes null, with a notice.
  func checkedSum(_ sum: VectorExpression, of input: DataType) -> VectorExpression {
    guard input.kind == .integer(bytes: 8, isSigned: false) else { return sum }
    return .integers([sum], sum.type) { [notify] row in
      if row[0] >= 0 { return row[0] }
      notify?("a sum of BIGINT UNSIGNED is beyond 2^63 - 1, and becomes null; cast the values to DECIMAL or DOUBLE")
      return .null
    }
  }
}
