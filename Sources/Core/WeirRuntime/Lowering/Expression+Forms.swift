import WeirSyntax

extension Expression {
  /// `x notBetween a`, perhaps behind other conditions, as the condition that it is with the `and b` that follows: the
  /// function takes a pair, so that a single end is the beginning of a range.
  package func outsideRange(to high: Expression) -> Expression? {
    switch kind {
    case .infix(let operand, let function, let low):
      guard case .name(let name) = function.kind, name.text == "notBetween" else { return nil }
      if case .pair = low.kind { return nil }
      let range = Expression(.between(operand, low: low, high: high), span: span.through(high.span))
      return Expression(.unary(.not, range), span: range.span)
    case .binary(.and, let before, let last):
      return last.outsideRange(to: high).map { Expression(.binary(.and, before, $0), span: span.through(high.span)) }
    default: return nil
    }
  }

  /// The value of an integer literal without a sign.
  package var integerLiteral: Int? {
    guard case .constant(.number(let literal)) = kind, !literal.isNegative else { return nil }
    switch literal.value {
    case .int(let value?): return Int(value)
    case .long(let value?): return Int(value)
    default: return nil
    }
  }

  /// A list that is written out.
  package var isListLiteral: Bool {
    switch kind {
    case .constants, .vector, .tuple: true
    default: false
    }
  }

  /// Replaces the expressions directly within this one, except for the name of a called function.
  package func replacingOperands(by replace: (Expression) throws -> Expression) throws -> Expression {
    switch kind {
    case .call(let function, let arguments) where function.isCallee:
      let replaced = try arguments.map {
        Argument(keyword: $0.keyword, value: try $0.value.map(replace), aliases: $0.aliases)
      }
      return Expression(.call(function, replaced), span: span)
    case .prefix(let function, let operand) where function.isCallee:
      return Expression(.prefix(function: function, try replace(operand)), span: span)
    case .infix(let left, let function, let right) where function.isCallee:
      return Expression(.infix(try replace(left), function: function, try replace(right)), span: span)
    default: break
    }
    var isWhole = true
    return try withoutActuallyEscaping(replace) { replace in
      try TreeRewriter { part in
        defer { isWhole = false }
        return isWhole ? nil : try replace(part)
      }.rewrite(self)
    }
  }

  /// Whether it names or holds a function, and is no value to compute.
  var isCallee: Bool { if case .name = kind { true } else { embeddedFunction != nil } }
}
