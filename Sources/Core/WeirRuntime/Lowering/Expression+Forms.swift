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
    let callee: Int? =
      switch kind {
      case .call(let function, _), .prefix(let function, _): function.isCallee ? 0 : nil
      case .infix(_, let function, _): function.isCallee ? 1 : nil
      default: nil
      }
    var index: Int = -1
    return try mapChildren { child in
      index += 1
      return index == callee ? child : try replace(child)
    }
  }

  /// Whether it names or holds a function, and is no value to compute.
  var isCallee: Bool { if case .name = kind { true } else { embeddedFunction != nil } }
}
