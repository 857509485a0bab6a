import WeirRuntime
import WeirSyntax

// The conditions whose parts mean nothing alone. Both dialects recognise them here.

extension QuantifiedComparison {
  /// Recognises `x > all (select …)` and `x > all(limits)`; nil for any other comparison, and for `flag = all(x > 0)`.
  package init?(_ left: Expression, _ comparison: BinaryOperator, _ right: Expression) {
    guard comparison.level == .comparison else { return nil }
    if case .quantified(let quantifier, let query) = right.kind {
      self.init([left], comparison, quantifier, Expression(.select(query), span: right.span))
      return
    }
    if case .methodCall = right.kind { return nil }
    guard let call = PlainCall(right), call.arguments.count == 1,
      let quantifier = ["any": Quantifier.any, "all": .all][call.name.lowercased()],
      case let list = call.arguments[0], list.isListLiteral || !(list.isTest || left.isTest)
    else { return nil }
    self.init([left], comparison, quantifier, list, mayBeFunction: !list.isListLiteral)
  }

  /// Recognises a comparison as above, and `in` and `notIn` of two arguments.
  package init?(_ expression: Expression) {
    if case .binary(let comparison, let left, let right) = expression.kind {
      self.init(left, comparison, right)
      return
    }
    guard let call = PlainCall(expression), call.arguments.count == 2, call.name == "in" || call.name == "notIn" else {
      return nil
    }
    let isIn: Bool = call.name == "in"
    self.init([call.arguments[0]], isIn ? .equal : .notEqual, isIn ? .any : .all, call.arguments[1])
  }

  /// Whether it is `= any` or `!= all`.
  package var isMembership: Bool { comparison == (quantifier == .any ? .equal : .notEqual) }

  /// The comparisons with the members of a written list, joined by `or` or `and`.
  package func expanded(_ members: [Expression], at span: SourceSpan) throws -> Expression {
    let tests: [Expression] = try members.map { member in
      guard let row = operands[0].rowMembers else {
        return Expression(.binary(comparison, operands[0], member), span: span)
      }
      return try .comparing(row, comparison, member, at: span)
    }
    return .joining(tests[...], by: quantifier == .any ? .or : .and, at: span)
  }
}

extension Expression {
  /// The values of a row such as `(a, b)`; nil for any other expression.
  package var rowMembers: [Expression]? {
    guard case .tuple = kind, let members = writtenMembers, members.count > 1 else { return nil }
    return members
  }

  /// The members of a list in brackets; nil for any other expression, and for a list that is empty or has a gap.
  package var writtenMembers: [Expression]? {
    switch kind {
    case .tuple(let elements), .vector(let elements):
      let members: [Expression] = elements.compactMap(\.self)
      return members.count == elements.count && !members.isEmpty ? members : nil
    default: return nil
    }
  }

  /// The rows of the list in `(a, b) in …`. The parser drops the outer brackets of a single row, as in `((1, 2))`.
  package var writtenRows: [Expression]? {
    writtenMembers.map { members in members.contains { $0.writtenMembers != nil } ? members : [self] }
  }

  /// Compares two rows member by member.
  /// - Throws: `.unsupported` for an order between rows, and `.shape` unless `other` is a row of the same length.
  package static func comparing(
    _ row: [Expression], _ comparison: BinaryOperator, _ other: Expression, at span: SourceSpan
  ) throws -> Expression {
    guard comparison == .equal || comparison == .notEqual else { throw unorderedRows(comparison, at: span) }
    guard let members = other.writtenMembers, members.count == row.count else {
      throw ScriptError(.shape, "a list of \(row.count) values is expected here", at: other.span)
    }
    let tests: [Expression] = zip(row, members).map { Expression(.binary(comparison, $0, $1), span: span) }
    return joining(tests[...], by: comparison == .equal ? .and : .or, at: span)
  }

  static func unorderedRows(_ comparison: BinaryOperator, at span: SourceSpan) -> ScriptError {
    ScriptError(
      .unsupported, "`\(comparison.rawValue)` does not compare lists in this way", at: span,
      hint: "write a condition for each value, as in `a > 1 or a = 1 and b > 2`")
  }

  /// Joins conditions in a balanced tree, so that a long list needs little stack.
  /// - Precondition: there is at least one.
  @inline(never)
  static func joining(_ tests: ArraySlice<Expression>, by operation: BinaryOperator, at span: SourceSpan) -> Expression
  {
    guard tests.count > 1 else { return tests[tests.startIndex] }
    let middle: Int = tests.startIndex + (tests.count + 1) / 2
    let first: Expression = joining(tests[..<middle], by: operation, at: span)
    return Expression(.binary(operation, first, joining(tests[middle...], by: operation, at: span)), span: span)
  }

  package var isSubquery: Bool { if case .select = kind { true } else { false } }

  /// Whether the text alone shows that the value is BOOL.
  fileprivate var isTest: Bool {
    switch kind {
    case .constant(.bool), .comparisons, .between, .isNull, .exists, .unary(.not, _): true
    case .binary(let operation, _, _): operation.level <= .comparison
    case .infix(_, let function, _): ["in", "like", "between"].contains(function.plainName)
    default: false
    }
  }
}

extension Expression {
  /// Whether it is the subquery after `in`, `any` or `all`.
  var isListQuery: Bool { if case .select(let query) = kind { query.form == .list } else { false } }
}
