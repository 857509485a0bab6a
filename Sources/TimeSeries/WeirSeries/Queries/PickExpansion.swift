import WeirRuntime
import WeirSyntax

extension SeriesSource {
  /// `last(*)` stands for the last value of each column, tags excluded, and `last(a, b)` for those of two;
  /// `cols(f(x), a, b)` for one item for each of the expressions; `*` beside a function that picks a row for the
  /// columns of that row.
  func expandingPicks(of statement: SelectStatement) -> SelectStatement {
    var statement = statement
    let picksRow = statement.computedExpressions.contains {
      $0.calledFunctions.contains { AggregateFunction.plain[$0]?.picksRow == true }
    }
    statement.items = statement.items.flatMap { item -> [SelectItem] in
      if let members = item.pickedColumns { return members }
      if picksRow, item.expression.isStar {
        return columns.filter(\.isListed).map { SelectItem(expression: reference(to: $0, item.span), span: item.span) }
      }
      guard case .call(let function, let arguments) = item.expression.kind,
        let name = function.seriesName?.text.lowercased(), ["first", "last", "last_row"].contains(name),
        arguments.count > 1 || arguments.first?.value.flatMap(valueColumns) != nil
      else { return [item] }
      let picked = arguments.operands.flatMap { argument -> [(name: String, value: Expression)] in
        valueColumns(of: argument)?.map { ($0.name, reference(to: $0, item.span)) }
          ?? [(argument.seriesLabel, argument)]
      }
      return picked.map { column, value in
        SelectItem(
          expression: Expression(.call(function, [Argument(value: value)]), span: item.span),
          aliases: [Identifier("\(name)(\(column))", span: item.span, isQuoted: true)], span: item.span)
      }
    }
    return statement
  }

  /// The columns of `*` or `t.*` without the tags; nil for any other expression, and where there are none.
  private func valueColumns(of expression: Expression) -> [Column]? {
    var found = columns.filter { $0.isListed && !$0.isTag }
    if case .starOf(let table) = expression.kind {
      found = found.filter { $0.table == table.seriesName?.seriesText }
    } else if !expression.isStar {
      return nil
    }
    return found.isEmpty ? nil : found
  }

  /// The name of a column, after its table where another table has that name too.
  private func reference(to column: Column, _ span: SourceSpan) -> Expression {
    guard let table = column.table, columns.contains(where: { $0.name == column.name && $0.table != table }) else {
      return Expression(.quotedColumn(column.name), span: span)
    }
    return Expression(.member(Expression(.name(Name(table)), span: span), .string(column.name)), span: span)
  }

  /// `count(t.*)` as the count of the rows of one table, which are those with a value in its first column.
  func countingRows(of statement: SelectStatement) throws -> SelectStatement {
    try TreeRewriter(replace: { part in
      guard case .call(let function, let arguments) = part.kind, function.seriesName?.text.lowercased() == "count",
        arguments.count == 1, let argument = arguments[0].value, case .starOf(let table) = argument.kind,
        let first = self.columns.first(where: { $0.table == table.seriesName?.seriesText })
      else { return part.isQuery ? part : nil }
      let column = Expression(.member(table, .string(first.name)), span: argument.span)
      return Expression(.call(function, [Argument(value: column)]), span: part.span)
    }).rewrite(statement)
  }

  /// Columns of ordinary tables keep their capital letters, however a query writes them.
  func naming(_ statement: SelectStatement) -> SelectStatement {
    var statement = statement
    for (index, item) in statement.items.enumerated() where item.aliases.isEmpty {
      guard let name = item.columnName, !name.isQuoted, !columns.contains(where: { $0.name == name.seriesText }),
        let column = columns.first(where: { $0.name.lowercased() == name.seriesText })
      else { continue }
      statement.items[index].aliases = [Identifier(column.name, span: item.span, isQuoted: true)]
    }
    return statement
  }
}

extension SelectItem {
  /// `cols(max(a), b, c as d)` as `cols(max(a), b)` and `cols(max(a), c)`; nil for any other item.
  fileprivate var pickedColumns: [SelectItem]? {
    guard case .call(let function, let written) = expression.kind, function.seriesName?.text.lowercased() == "cols"
    else { return nil }
    let arguments = written.map(\.withBareAlias)
    guard arguments.count > 1 else { return nil }
    return arguments.dropFirst().map { argument in
      let span = argument.value?.span ?? span
      let call = Expression(.call(function, [arguments[0], Argument(value: argument.value)]), span: span)
      let name = argument.aliases.first ?? (arguments.count == 2 ? aliases.first : nil) ?? argument.value?.seriesName
      return SelectItem(expression: call, aliases: name.map { [$0] } ?? [], span: span)
    }
  }
}

extension Argument {
  /// `b c`, which the parser reads as a call of `b`, as `b as c`.
  fileprivate var withBareAlias: Argument {
    guard aliases.isEmpty, let value, case .prefix(let column, let alias) = value.kind, column.seriesName != nil,
      let name = alias.seriesName
    else { return self }
    return Argument(value: column, aliases: [name])
  }
}
