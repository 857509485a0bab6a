import WeirSyntax

/// Puts values in the place of the variables that metacode names, wherever they stand: as operands, as called
/// functions, and within lambdas.
///
///     try NameSubstitution { name, _, span in … }.rewriter.rewrite(content)
package struct NameSubstitution {
  /// The place in which a name stands.
  package enum Use { case operand, called, inLambda }

  /// Gives the value of a name; nil to keep the name. A name that is called takes only a function.
  let value: (Name, Use, SourceSpan) throws -> Expression?
  /// Selects from the names in a lambda those for which `value` is asked.
  package var captures: ([String], FunctionDefinition) -> [String] = { names, _ in names }
  /// Gives the final form of a lambda with values, from the call that makes it and from its definition.
  package var closing: (Expression, FunctionDefinition) throws -> Expression = { call, _ in call }

  package init(value: @escaping (Name, Use, SourceSpan) throws -> Expression?) { self.value = value }

  var rewriter: TreeRewriter { TreeRewriter { try replacement($0, operands: self.rewriter.rewrite) } }

  /// Nil for an expression whose parts are to be rewritten.
  /// - Parameter operands: rewrites the operands of a call.
  package func replacement(_ expression: Expression, operands: (Expression) throws -> Expression) throws -> Expression?
  {
    let span = expression.span
    func callee(_ name: Name) throws -> Expression? {
      try value(name, .called, span).flatMap { $0.embeddedFunction == nil ? nil : $0 }
    }
    switch expression.kind {
    case .name(let name): return try value(name, .operand, span)
    case .lambda(let definition): return try closure(expression, definition)
    case .methodPartial(let target, let method, let arguments):
      return try callee(method).map {
        try Expression(.partial($0, [Argument(value: target)] + arguments), span: span).replacingOperands(by: operands)
      }
    default:
      guard let call = WrittenCall(expression), case .name(let name) = call.callee.kind else { return nil }
      let called = try callee(name).map { Expression(.call($0, call.arguments), span: span) }
      return try (called ?? expression).replacingOperands(by: operands)
    }
  }

  /// A lambda as the result of a function that has the values as its parameters. It captures them as it would capture
  /// variables, so its own parameters and variables hide them.
  private func closure(_ lambda: Expression, _ definition: FunctionDefinition) throws -> Expression {
    var collector = NameCollector()
    collector.visit(lambda)
    let names = captures(collector.allNames.subtracting(definition.parameters.map(\.name.text)).sorted(), definition)
    let values = try names.compactMap { name in try value(Name(name), .inLambda, lambda.span).map { (name, $0) } }
    guard !values.isEmpty else { return lambda }
    let maker = FunctionDefinition(
      name: nil, parameters: values.map { Parameter(name: Identifier($0.0, span: lambda.span)) },
      body: .expression(lambda), span: lambda.span, source: definition.source)
    let callee = Expression(.lambda(maker), span: lambda.span)
    return try closing(Expression(.call(callee, values.map { Argument(value: $0.1) }), span: lambda.span), definition)
  }
}
