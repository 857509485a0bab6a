import WeirSyntax

/// Whether a call may be evaluated again. The stability of an expression is the greatest of its calls.
package enum Stability: Comparable, Sendable {
  /// The result depends only on the arguments, and the call has no side effects.
  case immutable
  /// The call has no side effects, and has one result in one run of a query: `now()`.
  case stable
  /// The call may have side effects, or another result each time.
  case volatile
}

/// An argument as far as the text of a call shows it.
package enum WrittenArgument: Equatable {
  /// Left out, or NULL.
  case omitted
  case integer(Int)
  case text(String)
  /// A date or time that is not null.
  case time
  /// Any expression but these constants.
  case unknown

  package init(_ expression: Expression?) {
    switch expression?.kind {
    case nil, .constant(.null): self = .omitted
    case .constant(.string(let literal)): self = .text(literal.text)
    case .constant(.temporal(let literal)) where literal.value != nil: self = .time
    default: self = expression?.integerLiteral.map { .integer($0) } ?? .unknown
    }
  }
}
