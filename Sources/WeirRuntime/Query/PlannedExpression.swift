import WeirSyntax
import WeirTables

/// A key of a grouping clause.
package struct PlannedKey {
  package let value: PlannedExpression
  package let name: String
}

extension QueryExecution {
  package func keys(of clause: GroupingClause) -> [PlannedKey] {
    if let known = plan.keys[clause.kind] { return known }
    let naming = binder.naming
    let made = clause.keys.map { item in
      let plain = clause.kind == .group ? itemMeant(by: bareCall(item)) : bareCall(item)
      return PlannedKey(
        value: PlannedExpression(plain.expression),
        name: plain.aliases.first?.text ?? naming.name(plain.expression))
    }
    plan.keys[clause.kind] = made
    return made
  }

  /// `group by 2` is by the second item, `group by k` by the one called `k` where no column and no variable is.
  private func itemMeant(by key: SelectItem) -> SelectItem {
    switch key.expression.kind {
    case .constant(.number(let number)):
      guard case .int(let place?) = number.value, statement.items.indices.contains(Int(place) - 1) else { return key }
      return statement.items[Int(place) - 1]
    case .name(let name) where !name.isQualified && binder.columns.index(of: name.text) == nil:
      guard binder.lowerer.variable(name.text, binder.scope, at: key.span) == nil else { return key }
      return statement.items.first { $0.aliases.first?.text == name.text } ?? key
    default: return key
    }
  }
}

/// An expression of a query, with what follows from the columns of its source and the meaning of its words. Each part
/// is found once, by the first run that needs it.
package final class PlannedExpression {
  package let expression: Expression
  private var bound: BoundExpression?
  private var signature: String?
  private var rowDependence: RowDependence?

  /// Which rows the value of a row depends on.
  private enum RowDependence {
    /// On that row, provided that these variables hold scalars.
    case one([Node])
    case others
  }

  init(_ expression: Expression) { self.expression = expression }

  /// The column at `index`, whichever other columns have its name.
  init(_ expression: Expression, column index: Int, name: String) {
    self.expression = expression
    bound = BoundExpression(node: ColumnNode(index: index, name: name, span: expression.span), columns: [index])
    signature = QueryBinder.signature(index)
  }

  var span: SourceSpan { expression.span }

  /// - Throws: the first error that lowering found.
  func bound(_ query: QueryExecution) throws -> BoundExpression {
    if let bound { return bound }
    let made = try query.binder.bind(expression)
    bound = made
    return made
  }

  /// See `QueryBinder.signature`.
  func signature(_ query: QueryExecution) throws -> String {
    if let signature { return signature }
    let made = try query.binder.signature(expression)
    signature = made
    return made
  }

  /// Whether the value is computed row by row, from columns and scalars.
  func isOfEachRow(_ query: QueryExecution) throws -> Bool {
    let dependence = try rowDependence ?? findRowDependence(query.binder)
    rowDependence = dependence
    guard case .one(let variables) = dependence else { return false }
    return try variables.allSatisfy { try $0.eval(query.frame).isScalar }
  }

  private func findRowDependence(_ binder: QueryBinder) throws -> RowDependence {
    guard binder.isRowwise(expression) else { return .others }
    var collector = NameCollector()
    collector.visit(expression)
    let columns = binder.columns
    let variables = collector.names.sorted().filter { name in
      columns.index(of: name) == nil && columns.qualifiers.columns(of: name) == nil
        && binder.lowerer.function(named: name) == nil
    }
    return .one(try variables.map { try binder.bind(Expression(.name(Name($0)), span: span)).node })
  }
}
