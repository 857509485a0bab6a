import WeirRuntime
import WeirSyntax
import WeirTables

/// An expression of a query, lowered against the columns of its source.
package struct BoundExpression {
  package let node: Node
  /// The columns that it reads, and those that its subqueries may read.
  package let columns: [Int]
  /// The columns that it reads outside of its subqueries.
  var ownColumns: [Int] = []
  package var subqueries: [Subquery] = []
}

/// Lowers the expressions of one query against the columns of its source.
package final class QueryBinder {
  package let lowerer: Lowerer
  let scope: Scope
  package let columns: QueryColumns

  /// - Parameter scope: of the function that the query stands in; it is lent, with the query's columns on top, for the
  ///   life of the binder.
  package init(session: SessionContext, scope: Scope, columns: QueryColumns) {
    lowerer = Lowerer(session: session, module: scope.module)
    lowerer.allowsLateNames = false
    self.scope = scope
    self.columns = columns
  }

  /// - Throws: the first error that lowering found: a name that is no column, variable or function.
  package func bind(_ expression: Expression) throws -> BoundExpression {
    let outer = (scope.columns, scope.isSealed)
    scope.columns = columns
    scope.isSealed = true
    (columns.used, columns.usedBySubqueries, columns.subqueries) = ([], [], [])
    defer { (scope.columns, scope.isSealed) = outer }
    let hasKeys = !columns.folderKeys.isEmpty || !columns.keyLabels.isEmpty
    let expression = hasKeys ? try KeyComparisons(columns: columns).rewrite(expression) : expression
    // An earlier error belongs to an expression whose failure the caller has tolerated.
    let known = lowerer.errors.count
    let node = lowerer.lower(expression, scope)
    if lowerer.errors.count > known { throw lowerer.errors[known] }
    let own = columns.used.sorted()
    guard !columns.subqueries.isEmpty else { return BoundExpression(node: node, columns: own, ownColumns: own) }
    defer { columns.subqueries = [] }
    return BoundExpression(
      node: node, columns: columns.usedBySubqueries.union(own).sorted(), ownColumns: own,
      subqueries: columns.subqueries)
  }

  package func column(_ expression: Expression) -> Int? { columns.index(of: expression) }

  var naming: ColumnNaming {
    ColumnNaming(text: { TreePrinter.metacode.text($0) }, isColumn: { [columns] in columns.index(of: $0) != nil })
  }
}

extension QueryColumns {
  /// The column that an expression is: `price`, `t.price`, `_"price"`.
  package func index(of expression: Expression) -> Int? {
    switch expression.kind {
    case .name(let name) where !name.isQualified: return index(of: name.text)
    case .quotedColumn(let name): return index(of: name)
    case .embedded(let value as EmbeddedValue): return value.variable.flatMap { index(of: $0) }
    case .member(let table, let member):
      guard let qualifier = table.plainName, let name = member.columnName else { return nil }
      return qualifiers.index(of: name, in: qualifier)
    default: return nil
    }
  }
}

extension QueryBinder {
  /// A built-in that computes each element of its result from the elements at its place.
  func elementwiseFunction(_ name: String) -> BuiltinFunction? {
    guard let builtin = lowerer.function(named: name) as? BuiltinFunction, builtin.declaration.isElementwise else {
      return nil
    }
    return builtin
  }

  /// See `ExpressionProperties.isElementwise`.
  package func isElementwise(_ expression: Expression) -> Bool { ExpressionProperties(expression, self).isElementwise }

  /// Whether it is elementwise but for choices, which have a column in their first condition, and so give a column.
  package func isOfEachRow(_ expression: Expression) -> Bool {
    let plain: Expression? = try? TreeRewriter(replace: withoutChoice).rewrite(expression)
    return plain.map(isElementwise) ?? false
  }

  private func withoutChoice(_ part: Expression) throws -> Expression? {
    var operands: [Expression] = PlainCall(part).flatMap { $0.name == "iif" ? $0.arguments : nil } ?? []
    if case .caseWhen(let cases) = part.kind { operands = cases.expressions }
    guard let test = operands.first, ExpressionProperties(test, self).readsColumns else { return nil }
    let sum: Expression = .joining(operands[...], by: .add, at: part.span)
    return try TreeRewriter(replace: withoutChoice).rewrite(sum)
  }
}
