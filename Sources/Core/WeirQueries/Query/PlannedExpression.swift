import WeirRuntime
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
    let numbered: [SelectItem] = numberedItems(for: clause)
    let made = clause.keys.map { item in
      let plain = clause.kind == .group ? itemMeant(by: bareCall(item), among: numbered) : bareCall(item)
      return PlannedKey(
        value: PlannedExpression(plain.expression),
        name: plain.aliases.first?.text ?? naming.name(plain.expression))
    }
    plan.keys[clause.kind] = made
    return made
  }

  /// The items that positions in `group by` count. `*` counts as its columns, unless all positions name other items.
  private func numberedItems(for clause: GroupingClause) -> [SelectItem] {
    let written: [SelectItem] = statement.items
    let positions: [Int] = clause.keys.compactMap(\.expression.integerLiteral)
    // The query reports an error in its items when it plans them.
    guard positions.contains(where: { $0 > written.count || $0 > 0 && written[$0 - 1].isStar }),
      let expanded = try? expand(written)
    else { return written }
    return expanded.map { item in
      let span: SourceSpan = item.value.span
      let value: Expression =
        item.column.map { Expression(.quotedColumn(source.names[$0]), span: span) } ?? item.value.expression
      return SelectItem(expression: value, aliases: [Identifier(item.names[0], span: span)], span: span)
    }
  }

  /// `group by 2` is by the second item, `group by k` by the one called `k` where no column and no variable is.
  private func itemMeant(by key: SelectItem, among numbered: [SelectItem]) -> SelectItem {
    switch key.expression.kind {
    case .constant(.number(let number)):
      guard case .int(let place?) = number.value, numbered.indices.contains(Int(place) - 1) else { return key }
      return numbered[Int(place) - 1]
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
  private var key: ExpressionKey?
  private var properties: ExpressionProperties?
  private var check: RowCheck?

  package init(_ expression: Expression) { self.expression = expression }

  /// The column at `index`, whichever other columns have its name.
  init(_ expression: Expression, column index: Int, name: String) {
    self.expression = expression
    bound = BoundExpression(node: ColumnNode(index: index, name: name, span: expression.span), columns: [index])
    key = ExpressionKey(column: index)
  }

  package var span: SourceSpan { expression.span }

  /// - Throws: the first error that lowering found.
  func bound(_ query: QueryExecution) throws -> BoundExpression {
    if let bound { return bound }
    let made = try query.binder.bind(expression)
    bound = made
    return made
  }

  func key(_ binder: @autoclosure () -> QueryBinder) -> ExpressionKey {
    let made = key ?? binder().key(of: expression)
    key = made
    return made
  }

  func properties(_ query: QueryExecution) -> ExpressionProperties {
    check?.properties ?? properties ?? properties(query.binder)
  }

  func properties(_ binder: QueryBinder) -> ExpressionProperties {
    let made = check?.properties ?? properties ?? ExpressionProperties(expression, binder)
    properties = made
    return made
  }

  /// - Throws: the first error that binding finds.
  func check(_ query: QueryExecution) throws -> RowCheck {
    if let check { return check }
    let made = try RowCheck(expression, query.binder, bound: bound)
    check = made
    return made
  }

  /// Whether it is an elementwise expression of columns and scalars.
  func isElementwise(_ query: QueryExecution) throws -> Bool {
    let check = try check(query)
    return try check.properties.isElementwise && check.obstacle(query.frame) == nil
  }

  /// Whether it reads a column, and is computed row by row.
  package func isColumnOfEachRow(_ query: QueryExecution) throws -> Bool {
    let check = try check(query)
    return try check.properties.readsColumns && !check.properties.hasSubquery && check.obstacle(query.frame) == nil
      && check.givesColumn(query)
  }

  /// The expressions with commas between them.
  package static func text(_ list: [PlannedExpression]) -> String {
    list.map { TreePrinter.metacode.text($0.expression) }.joined(separator: ", ")
  }
}
