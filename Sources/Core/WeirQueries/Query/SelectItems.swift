import WeirRuntime
import WeirSyntax
import WeirTables

/// An item of the select list after `*`, `t.*` and ranges of columns have been written out.
package struct PlannedItem {
  package let value: PlannedExpression
  /// The names of the columns that it makes.
  package let names: [String]
  /// The names were written, and not made of the expression.
  let isNamed: Bool
  /// The column that the item is, when `*` named it: several columns may have its name.
  let column: Int?
  /// `count(*)`
  let isRowCount: Bool

  fileprivate init(_ expression: Expression, aliases: [String], _ naming: ColumnNaming) {
    value = PlannedExpression(expression)
    names = aliases.isEmpty ? [naming.name(expression)] : aliases
    isNamed = !aliases.isEmpty
    column = nil
    isRowCount = PlainCall.isRowCount(expression)
  }

  fileprivate init(column: Int, name: String, span: SourceSpan) {
    value = PlannedExpression(Expression(.quotedColumn(name), span: span), column: column, name: name)
    names = [name]
    isNamed = true
    self.column = column
    isRowCount = false
  }
}

extension QueryExecution {
  package func items() throws -> [PlannedItem] {
    if let known = plan.items { return known }
    let made = try expand(statement.items)
    plan.items = made
    return made
  }

  func expand(_ items: [SelectItem]) throws -> [PlannedItem] {
    if items.allSatisfy(isColumnInBackquotes), let first = items.first {
      throw ScriptError(
        .syntax, "a word between backquotes is a string, and this query selects nothing else", at: first.span,
        hint: QueryExecution.quotedColumnHint)
    }
    var expanded: [PlannedItem] = []
    for item in items {
      switch item.expression.kind {
      case .star: expanded += source.visible.map { column($0, item.span) }
      case .starOf(let table):
        var taken = Set(expanded.flatMap(\.names))
        for (name, index) in try columns(of: table) {
          // The name that it has among all columns of a join tells it from one of the same name before it.
          let free = [name, source.names[index]].first { !taken.contains($0) } ?? "\(table.plainName ?? "")_\(name)"
          taken.insert(free)
          expanded.append(PlannedItem(column: index, name: free, span: item.span))
        }
      default:
        let plain = bareCall(item)
        expanded.append(PlannedItem(plain.expression, aliases: plain.aliases.map(\.text), binder.naming))
      }
    }
    guard !expanded.isEmpty else { throw ScriptError(.shape, "the query selects no columns", at: statement.span) }
    return expanded
  }

  /// `` `price` ``, which other databases write for the column.
  private func isColumnInBackquotes(_ item: SelectItem) -> Bool {
    guard case .constant(.string(let literal)) = item.expression.kind else { return false }
    return literal.style == .closedWord && item.aliases.isEmpty && source.index(of: literal.text) != nil
  }

  private func column(_ index: Int, _ span: SourceSpan) -> PlannedItem {
    PlannedItem(column: index, name: source.names[index], span: span)
  }

  private func columns(of table: Expression) throws -> [(name: String, index: Int)] {
    guard case .name(let name) = table.kind, let columns = binder.columns.qualifiers.columns(of: name.text) else {
      throw ScriptError(.name, "there is no such table in this query", at: table.span)
    }
    return columns.all
  }

  /// `last price`: a call, unless the first word is a column; then the second is its alias.
  func bareCall(_ item: SelectItem) -> SelectItem {
    guard item.isBareAlias, case .name(let name) = item.expression.kind, binder.columns.index(of: name.text) == nil,
      let alias = item.aliases.first, binder.lowerer.function(named: name.text) != nil
    else { return item }
    let operand = Expression(.name(Name(alias.text)), span: alias.span)
    return SelectItem(
      expression: Expression(.prefix(function: item.expression, operand), span: item.span), span: item.span)
  }
}
