import WeirSyntax

/// A call, however it is written: `f(x)`, `x.f()`, `f x`, `x f y`.
package struct WrittenCall {
  package let callee: Expression
  package let arguments: [Argument]

  package init?(_ expression: Expression) {
    switch expression.kind {
    case .call(let function, let given): (callee, arguments) = (function, given)
    case .methodCall(let target, let method, let given):
      callee = Expression(.name(method), span: expression.span)
      arguments = [Argument(value: target)] + given
    case .prefix(let function, let operand): (callee, arguments) = (function, [Argument(value: operand)])
    case .infix(let left, let function, let right):
      callee = function
      arguments = [Argument(value: left), Argument(value: right)]
    default: return nil
    }
  }

  /// The arguments; nil when one has a keyword or is left out.
  package var positional: [Expression]? {
    let values = arguments.compactMap { $0.keyword == nil ? $0.value : nil }
    return values.count == arguments.count ? values : nil
  }
}
