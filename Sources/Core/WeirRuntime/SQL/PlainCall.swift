import WeirSyntax

extension Expression {
  /// `f(x)` and `c` of `f(x) filter (where c)`.
  package var withoutFilter: (call: Expression, condition: Expression?) {
    if case .filtered(let call, let condition) = kind { (call, condition) } else { (self, nil) }
  }

  /// A constant, or a pair of two.
  package var isLiteral: Bool {
    switch kind {
    case .constant: true
    case .pair(let first, let second): first?.isLiteral ?? false && second?.isLiteral ?? false
    default: false
    }
  }
}

extension Expression {
  package var isStar: Bool { if case .star = kind { true } else { false } }
}

extension BinaryOperator {
  /// Computes each element of the result from the elements at its place.
  package var isElementwise: Bool {
    switch self {
    case .range, .at, .join, .cast, .matrixMultiply: false
    default: true
    }
  }
}

/// A call by name with positional arguments, however it is written: `f(x)`, `x.f()`, `f x`, `x f y`.
package struct PlainCall {
  package let name: String
  package let arguments: [Expression]

  package init?(_ expression: Expression) {
    guard let call = WrittenCall(expression), case .name(let name) = call.callee.kind, name.modulePath.isEmpty,
      let arguments = call.positional
    else { return nil }
    self.name = name.key
    self.arguments = arguments
  }

  /// Whether the expression is `count(*)`, which needs no column.
  package static func isRowCount(_ expression: Expression) -> Bool {
    guard let call = PlainCall(expression) else { return false }
    return call.name == "count" && call.arguments.count == 1 && call.arguments[0].isStar
  }

  /// Whether the expression is `grouping(a, b)`, which asks for the keys that a set lacks.
  package static func isGrouping(_ expression: Expression) -> Bool {
    guard let call = PlainCall(expression) else { return false }
    return call.name.lowercased() == "grouping" && !call.arguments.isEmpty
  }
}
