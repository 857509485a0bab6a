import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// What the names in metacode over columns mean.
struct MetacodeNames {
  let home: ProgramSession
  let columns: QueryColumns

  /// The expression with values in the place of variables, and with the rules for overflow.
  /// - Parameter keepsOperands: replaces only called functions, and the variables of lambdas.
  func resolved(
    _ expression: Expression, _ variables: CapturedVariables, keepsOperands: Bool = false
  ) throws -> Expression {
    try substituted(expression.markingOverflow(), variables, keepsOperands: keepsOperands)
  }

  private func substituted(
    _ expression: Expression, _ variables: CapturedVariables, keepsOperands: Bool
  ) throws -> Expression {
    var substitution = NameSubstitution { name, use, span in
      // A variable hides the function of its name only while it holds another function.
      let own = home.variable(name, variables).function
      guard own == nil ? use != .called : use == .operand || own !== home.session.function(named: name.text) else {
        return nil
      }
      guard use != .operand || !keepsOperands, use == .called || name.isQualified || columns.index(of: name.text) == nil
      else { return nil }
      return try home.value(of: name, variables, at: span)
    }
    substitution.closing = closed
    substitution.captures = { names, definition in
      captures(of: definition, among: names.filter { !home.variable(Name($0), variables).isMissing })
    }
    return try TreeRewriter { part in
      switch part.kind {
      // As it is: the table's name alone would be a variable.
      case .member where columns.index(of: part) != nil: return part
      case .embedded(let value as EmbeddedValue):
        guard let name = value.variable else { return nil }
        return Expression(
          columns.index(of: name) == nil ? .embedded(EmbeddedValue(value.cell.copy())) : .name(Name(name)),
          span: part.span)
      case .prefix(let callee, _): try columns.refuseMinus(after: callee)
      default: break
      }
      return try substitution.replacement(part) { try substituted($0, variables, keepsOperands: keepsOperands) }
    }.rewrite(expression)
  }

  /// The variables that a lambda reads. Its own variables hide the others, which need not be able to leave their
  /// session.
  private func captures(of definition: FunctionDefinition, among variables: [String]) -> [String] {
    guard !variables.isEmpty else { return [] }
    let around = Scope(enclosing: nil, isTopLevel: false)
    for name in variables { _ = around.makeSlot(name) }
    let own = Scope(enclosing: around, isTopLevel: false)
    let lowerer = Lowerer(session: home.session)
    lowerer.probing { lowerer.lowerBody(definition, into: FunctionCode(definition, module: nil), own) }
    return variables.filter(own.isCaptured)
  }

  /// The function that an expression makes, unless it reads a column.
  private func closed(_ closure: Expression, _ definition: FunctionDefinition) throws -> Expression {
    var collector = NameCollector()
    collector.visit(Expression(.lambda(definition)))
    let free = collector.operandNames.subtracting(definition.parameters.map(\.name.text))
    guard free.allSatisfy({ columns.index(of: $0) == nil }) else { return closure }
    let function = try home.session.evaluate(CodeObject(.expression(closure)))
    return Expression(.embedded(EmbeddedValue(function)), span: closure.span)
  }
}
