import WeirRuntime
import WeirSyntax
import WeirTables

extension ValueUse {
  /// A query without clauses over the columns of a table, for finding the names and types of expressions.
  package func trial(of items: [SelectItem], over shape: TableSnapshot, alias: String?) throws -> QueryExecution? {
    var query = SelectStatement(span: statement.span)
    query.items = items
    return try frame.tolerating { try QueryExecution(query, SourceRows(shape, name: alias ?? qualifier), frame, scope) }
  }
}

extension QueryExecution {
  /// The type of an expression; nil if evaluating it fails or may have effects.
  package func trialType(of expression: Expression) throws -> ElementType? {
    var names = NameCollector()
    names.visit(expression)
    guard !names.hasSubquery else { return nil }
    let properties = ExpressionProperties(expression, binder)
    guard !properties.hasOpenType, properties.callees.isEmpty else { return nil }
    return try frame.tolerating {
      let value = try evaluate(try binder.bind(expression))
      return value.vector?.type ?? value.elementType
    }
  }
}
