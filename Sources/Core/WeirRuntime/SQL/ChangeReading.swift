import WeirSyntax

/// Checks the text of an `update` or `delete` for forms that the script language reads otherwise than SQL does.
///
/// Conditions that come as metacode were parsed outside of a query, where `in` and `not` bind more tightly. The tree
/// has no node for parentheses, but its spans include them.
///
///     let checked = try ChangeReading(isVariable: { … }, isElementwise: { … }).checked(statement)
struct ChangeReading {
  /// Whether a variable has the name.
  let isVariable: (String) -> Bool
  /// Whether the built-in function of that name goes element by element.
  let isElementwise: (String) -> Bool

  /// Returns the statement with the precedence that `not` has in SQL. Other statements are returned unchanged.
  /// - Throws: `.syntax` for an expression with two readings.
  func checked(_ statement: Statement) throws -> Statement {
    var statement = statement
    switch statement.kind {
    case .update(var update):
      update.conditions = try update.conditions.map(checked(condition:))
      update.having = try update.having.map(checked(condition:))
      for index in update.settings.indices {
        let value = update.settings[index].value
        // `set sign = 1 -1` gives one value to each row of the table.
        if case .constants = value.kind, update.conditions.isEmpty { continue }
        update.settings[index].value = try checked(value)
      }
      try check(update.source)
      statement.kind = .update(update)
    case .delete(var delete):
      delete.conditions = try delete.conditions.map(checked(condition:))
      delete.having = try delete.having.map(checked(condition:))
      try check(delete.source)
      statement.kind = .delete(delete)
    default: break
    }
    return statement
  }

  private func check(_ source: TableSource?) throws {
    guard case .join(_, let left, let right, let condition, _)? = source?.kind else { return }
    try check(left)
    try check(right)
    if let condition { _ = try checked(condition: condition) }
  }

  private func checked(condition: Expression) throws -> Expression {
    try refuseNumberAlternative(in: condition)
    return try checked(condition)
  }

  /// Rejects `id = 2 or 1`, which holds for all rows.
  private func refuseNumberAlternative(in condition: Expression) throws {
    guard case .binary(let operation, let left, let right) = condition.kind, operation.level <= .and else { return }
    if operation.level == .or, let number = right.integerLiteral, number != 0 {
      throw ScriptError(
        .syntax, "a number after `or` holds for all rows", at: right.span,
        hint: "for several values write `x in [1, 2]`")
    }
    try refuseNumberAlternative(in: left)
    try refuseNumberAlternative(in: right)
  }

  private func checked(_ expression: Expression) throws -> Expression {
    var lists: Set<SourceSpan> = []
    let rewriter = TreeRewriter { part in
      switch part.kind {
      case .lambda, .metacode: return part
      case .constants(let constants): if !lists.contains(part.span) { try refuseRow(constants, at: part.span) }
      case .binary(let operation, let left, let right): try check(operation, left, right, at: part.span)
      default: lists.formUnion(listOperands(of: part).map(\.span))
      }
      return try Self.negatingWhole(part).map { try checked($0) }
    }
    return try rewriter.rewrite(expression)
  }

  // MARK: Rows of constants

  /// The operands in whose position a row of constants is a list.
  private func listOperands(of expression: Expression) -> [Expression] {
    switch expression.kind {
    case .vector(let elements) where elements.count == 1: elements.compactMap(\.self)
    case .index(let target, _): [target]
    // `size -5 -1` is a call, which the query rejects with a better message if `size` is a column.
    case .prefix(_, let operand): [Self.firstOperand(of: operand)]
    case .infix(_, let function, let list) where Self.tests.contains(function.plainName ?? ""): [list]
    case .infix(let left, _, let right): [left, right]
    case .call(let function, let arguments) where !isElementwise(function.plainName ?? ""):
      arguments.compactMap(\.value)
    case .methodCall(let target, let method, let arguments) where !isElementwise(method.text):
      [target] + arguments.compactMap(\.value)
    default: []
    }
  }

  private static func firstOperand(of expression: Expression) -> Expression {
    if case .binary(_, let left, _) = expression.kind { firstOperand(of: left) } else { expression }
  }

  /// Rejects `2 -1`, which is a vector in the script language and a difference in SQL.
  private func refuseRow(_ constants: [Constant], at span: SourceSpan) throws {
    let subtracts = constants.dropFirst().allSatisfy { constant in
      switch constant {
      case .number(let literal): literal.isNegative
      case .duration(let literal): literal.count < 0
      default: false
      }
    }
    guard subtracts, span != .none else { return }
    throw ScriptError(
      .syntax, "a minus between constants is ambiguous here: with a space only before it, it makes a vector", at: span,
      hint: "write `2 - 1` to subtract, or `[2, -1]` for a vector")
  }

  // MARK: Precedence

  private static let tests: Set<String> = ["in", "like", "between"]

  private func check(_ operation: BinaryOperator, _ left: Expression, _ right: Expression, at span: SourceSpan) throws {
    guard operation.level > .predicate, left.span != .none, left.span.end <= right.span.start,
      span.start <= left.span.start, right.span.end <= span.end
    else { return }
    // `a in x | b in y` joins two tests, while `a & 1 in x` tests a constant.
    let joinsTests = operation.level < .shift
    let leftIsWrong = Self.testedValue(left) != nil && (!joinsTests || isSameForAllRows(right))
    let rightIsWrong = Self.testedValue(right).map { !joinsTests || isSameForAllRows($0) } ?? false
    guard leftIsWrong || rightIsWrong else { return }
    throw ScriptError(
      .syntax,
      "this condition is ambiguous: outside of queries `in`, `like` and `between` bind before `\(operation.rawValue)`",
      at: span, hint: "write parentheses, as in `(a + 1) in b`")
  }

  private func isSameForAllRows(_ operand: Expression) -> Bool {
    switch operand.kind {
    case .constant, .constants, .embedded: true
    case .name(let name): isVariable(name.text)
    default: false
    }
  }

  /// The left side of an `in`, `like` or `between` that has no parentheses around it; nil for other expressions.
  private static func testedValue(_ expression: Expression) -> Expression? {
    let value: Expression
    switch expression.kind {
    case .infix(let left, let function, _) where tests.contains(function.plainName ?? ""): value = left
    case .between(let left, _, _): value = left
    case .unary(.not, let test) where test.span.end == expression.span.end: return testedValue(test)
    default: return nil
    }
    return value.span.start == expression.span.start ? value : nil
  }

  /// `not (a < b)` for a `not a < b` that was parsed outside of a query; nil for other expressions. Both readings agree
  /// where `a` and `b` are truth values.
  private static func negatingWhole(_ test: Expression) -> Expression? {
    let kind: Expression.Kind? =
      switch test.kind {
      case .binary(let operation, let left, let right) where operation.level == .comparison:
        withoutLeadingNot(left).map { .binary(operation, $0, right) }
      case .comparisons(let first, let links): withoutLeadingNot(first).map { .comparisons($0, links) }
      case .isNull(let value, let isNegated): withoutLeadingNot(value).map { .isNull($0, isNegated: isNegated) }
      default: nil
      }
    return kind.map { Expression(.unary(.not, Expression($0, span: test.span)), span: test.span) }
  }

  /// The operand without the word `not` that begins it outside of parentheses; nil if there is no such word.
  private static func withoutLeadingNot(_ operand: Expression) -> Expression? {
    switch operand.kind {
    case .unary(.not, let value):
      let isWord = value.span.start >= operand.span.start + UInt32("not ".utf8.count)
      return isWord && value.span.end == operand.span.end ? value : nil
    case .binary(let operation, let left, let right) where left.span.start == operand.span.start:
      return withoutLeadingNot(left).map { Expression(.binary(operation, $0, right), span: operand.span) }
    default: return nil
    }
  }
}
