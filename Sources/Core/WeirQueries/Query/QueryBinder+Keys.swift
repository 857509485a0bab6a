import WeirRuntime
import WeirSyntax

extension QueryBinder {
  /// The identity of an expression of the query.
  package func key(of expression: Expression) -> ExpressionKey {
    ExpressionKey(expression) { [self] part, isCalled in
      if !isCalled, let index = column(part) { return .column(index) }
      guard case .name(let name) = part.kind, !name.isQualified, isCalled || name.isFunction else { return nil }
      return knownFunction(named: name.text).map { .function($0) }
    }
  }

  func areSame(_ one: Expression, _ other: Expression) -> Bool { key(of: one) == key(of: other) }

  /// The function that a call of this name means in every run; nil when a variable or a method may hide it.
  private func knownFunction(named name: String) -> Function? {
    guard !lowerer.isVariable(name, scope), !lowerer.methodNames.contains(name) else { return nil }
    var around: Scope? = scope
    while let present = around {
      if present.functions[name] != nil { return nil }
      around = present.enclosing
    }
    return lowerer.function(named: name)
  }
}
