import WeirSyntax
import WeirTables

/// What the names in metacode over columns mean.
struct MetacodeNames {
  let home: ProgramSession
  let columns: QueryColumns

  /// The expression with values in the place of variables.
  func resolved(_ expression: Expression, _ variables: CapturedVariables) throws -> Expression {
    try TreeRewriter(replace: { try replacement($0, variables) }).rewrite(expression)
  }

  private func replacement(_ expression: Expression, _ variables: CapturedVariables) throws -> Expression? {
    switch expression.kind {
    case .name(let name) where name.isQualified || columns.index(of: name.text) == nil:
      return try home.value(of: name, variables, at: expression.span)
    // As it is: the table's name alone would be a variable.
    case .member where columns.index(of: expression) != nil: return expression
    // A variable may have the name of the function that is called.
    case .call(let callee, let arguments) where isFunction(callee):
      let resolved = try arguments.map { argument in
        Argument(
          keyword: argument.keyword, value: try argument.value.map { try self.resolved($0, variables) },
          aliases: argument.aliases)
      }
      return Expression(.call(callee, resolved), span: expression.span)
    case .prefix(let callee, let operand) where isFunction(callee):
      try columns.refuseMinus(after: callee)
      return Expression(.prefix(function: callee, try resolved(operand, variables)), span: expression.span)
    case .infix(let left, let callee, let right) where isFunction(callee):
      return Expression(
        .infix(try resolved(left, variables), function: callee, try resolved(right, variables)), span: expression.span)
    // Parameters hide variables.
    case .lambda: return expression
    default: return nil
    }
  }

  private func isFunction(_ callee: Expression) -> Bool {
    guard case .name(let name) = callee.kind else { return false }
    return home.session.function(named: name.text) != nil
  }
}
