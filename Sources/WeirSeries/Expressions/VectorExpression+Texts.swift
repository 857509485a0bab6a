import WeirAnalytics
import WeirSyntax
import WeirTables

extension VectorExpression {
  /// `x match '^a.*'`: whether a regular expression matches anywhere in a text.
  static func matches(_ operand: VectorExpression, _ pattern: String, isNegated: Bool) throws -> VectorExpression {
    try RegexMatcher.validate(pattern)
    return VectorExpression(.bool, isConstant: operand.isConstant) { batch in
      let texts = try operand.values(batch)
      let matcher = try RegexMatcher.take(pattern)
      defer { matcher.giveBack() }
      return try Vector.of(
        try (0..<batch.count).map { row -> Scalar in
          guard case .text(let text) = Scalar(texts, at: row) else { return .null }
          return .integer(try matcher.occurs(in: text) != isNegated ? 1 : 0)
        }, .boolean)
    }
  }

  // MARK: JSON

  /// `k->'b'`: a member of a JSON tag as text; null where there is none.
  static func jsonMember(_ name: String, of operand: VectorExpression) -> VectorExpression {
    .scalars([operand], .text) { values in
      switch try member(name, of: values[0]) {
      case nil, .null: .null
      case .string(let text): .text(text)
      case .number(let digits): .text(digits)
      case .bool(let value): .text(value ? "true" : "false")
      case .array, .object: throw KernelError.unsupported("`\(name)` is a list or object: only plain members are read")
      }
    }
  }

  /// `k contains 'b'`
  static func hasJSONMember(_ name: String, _ operand: VectorExpression) -> VectorExpression {
    .scalars([operand], .bool) { values in
      values[0].isNull ? .null : .integer(try member(name, of: values[0]) == nil ? 0 : 1)
    }
  }

  private static func member(_ name: String, of value: Scalar) throws -> JSONValue? {
    guard case .text(let text) = value, !text.isEmpty else { return nil }
    return try JSONParser.document(text).member(name)
  }
}

extension FunctionDefinition {
  /// `k->'b'`, which the parser reads as a function of `k`.
  var jsonMember: (column: Identifier, member: String)? {
    guard parameters.count == 1, case .expression(let body) = body, case .constant(.string(let literal)) = body.kind
    else { return nil }
    return (parameters[0].name, literal.text)
  }
}
