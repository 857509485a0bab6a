import WeirRuntime
import WeirSyntax
import WeirTables

/// Divides a query with clauses of the script language, such as `context by`: a query on time-series tables filters
/// the rows and computes what follows from single rows, and the script language arranges and aggregates them.
final class QueryDivision {
  private let query: SelectStatement
  private let isVariable: (String) -> Bool
  private let name: (SelectItem) -> String
  private let computed = ComputedColumns()

  /// - Parameters:
  ///   - columns: the names of the columns of the source, in small letters; nil to look them up.
  ///   - isVariable: whether the script has a variable of a name; nil for those of the context. A column of the name
  ///     hides it.
  init(
    _ query: SelectStatement, _ context: QueryContext, columns: Set<String>? = nil,
    isVariable: ((String) -> Bool)? = nil
  ) {
    let columns = columns ?? context.columnNames(of: query.source)
    let isVariable = isVariable ?? { context.variables[$0] != nil }
    (self.query, name) = (query, context.name)
    self.isVariable = { !columns.contains($0.lowercased()) && isVariable($0) }
  }

  /// The query of the script language, whose source is one on time-series tables.
  func outer() throws -> SelectStatement {
    guard let source = query.source else { return query }
    var outer = query
    outer.conditions = []
    outer.items = outer.items.map { item in
      var item = item
      if item.aliases.isEmpty, isOfRows(item.expression) {
        item.aliases = [Identifier(name(item), span: item.span, isQuoted: true)]
      }
      return item
    }
    // The first key of a pivot is a column of its result.
    for (place, clause) in query.grouping.enumerated() where clause.kind == .pivot {
      for (index, key) in clause.keys.enumerated().dropLast() where key.aliases.isEmpty && isOfRows(key.expression) {
        outer.grouping[place].keys[index].aliases = [Identifier(name(key), span: key.span, isQuoted: true)]
      }
    }
    outer.source = nil
    outer = try rewritten(outer)
    outer.source = replacing(source, by: .select(inner(source)))
    return outer
  }

  /// The undivided query, with the names that the script language gives to the items that it would compute.
  func withAliases() throws -> SelectStatement {
    var named = query
    var names: [String] = []
    for (index, item) in query.items.enumerated() where !item.expression.isWildcard {
      guard item.aliases.isEmpty, item.columnName == nil, !isOfRows(item.expression) else {
        names.append(name(item))
        continue
      }
      let expression = try TreeRewriter(replace: replacement).rewrite(item.expression)
      names = ColumnNames.unique(names + [CodeNaming.columnName(expression)])
      named.items[index].aliases = [Identifier(names[names.count - 1], span: item.span, isQuoted: true)]
    }
    return named
  }

  /// Runs both queries.
  /// - Parameter select: runs the one on time-series tables.
  func run(
    _ variables: CapturedVariables, in session: SessionContext, select: (SelectStatement) throws -> Cell
  ) throws -> Cell {
    var (outer, variables) = (try outer(), variables)
    guard let source = query.source else { return try select(query) }
    let table = TimeSeriesRows.computedPrefix + "rows"
    variables[table] = EmbeddedValue(try select(inner(source)))
    outer.source = replacing(source, by: .name(Name(table)))
    let value = try session.evaluate(
      CodeObject(.expression(Expression(.select(outer), span: query.span)), variables: variables))
    guard let rows = value.table?.snapshot else { return value }
    let kept = rows.names.indices.filter { !rows.names[$0].hasPrefix(TimeSeriesRows.computedPrefix) }
    return .table(try Table(names: kept.map { rows.names[$0] }, columns: kept.map { rows.columns[$0] }))
  }

  /// The rows keep the name of their table, by which a correlated subquery finds its columns.
  private func replacing(_ source: TableSource, by rows: Expression.Kind) -> TableSource {
    var alias: Identifier? = source.alias
    if alias == nil, case .table(let table) = source.kind { alias = table.tableName?.last }
    return TableSource(.table(Expression(rows, span: source.span)), alias: alias, span: source.span)
  }

  private func inner(_ source: TableSource) -> SelectStatement {
    var inner = SelectStatement(span: query.span)
    inner.source = source
    inner.conditions = query.conditions
    inner.items = [SelectItem(expression: Expression(.star))]
    var names = NameCollector()
    names.visit(Expression(.select(query)))
    if names.names.contains(where: { $0.lowercased() == SeriesSource.tableName }) {
      inner.items.append(SelectItem(expression: Expression(.quotedColumn(SeriesSource.tableName))))
    }
    inner.items += computed.items
    return inner
  }

  private func rewritten(_ query: SelectStatement) throws -> SelectStatement {
    try TreeRewriter(replace: replacement).rewrite(query)
  }

  private func replacement(_ part: Expression) throws -> Expression? {
    if isOfRows(part) { return computed.column(part, SeriesNames(isVariable: isVariable)) }
    let rewriter = TreeRewriter(replace: replacement)
    switch part.kind {
    case .select, .exists, .quantified: return part
    // Its parameters are no columns.
    case .lambda(let function) where function.jsonMember == nil && !function.parameters.isEmpty: return part
    // The script language computes this division, and its `/` cuts integers.
    case .binary(.divide, let left, let right):
      return Expression(.binary(.ratio, try rewriter.rewrite(left), try rewriter.rewrite(right)), span: part.span)
    case .call(let function, let arguments):
      guard let name = function.seriesName?.text.lowercased(), let own = SeriesFunctionDeclaration.scriptNames[name]
      else { return nil }
      let arguments = try arguments.map { argument in
        Argument(
          keyword: argument.keyword, value: try argument.value.map(rewriter.rewrite), aliases: argument.aliases)
      }
      return Expression(.call(Expression(.name(Name(own)), span: function.span), arguments), span: part.span)
    default: return nil
    }
  }

  /// Whether an expression is computed from single rows, by operations of this dialect.
  private func isOfRows(_ expression: Expression) -> Bool {
    if case .member(let table, _) = expression.kind { return table.seriesName.map { !isVariable($0.text) } ?? false }
    guard expression.isOwnOperation, let own = try? TreeRewriter(replace: withoutLists).rewrite(expression),
      own.calledFunctions.allSatisfy(SeriesFunctions.knows)
    else { return false }
    var names = NameCollector()
    names.visit(own)
    return names.names.contains { !isVariable($0) && !SeriesFunctions.knows($0.lowercased()) }
  }

  /// A plain comparison for one with a written list or a variable.
  private func withoutLists(_ part: Expression) throws -> Expression? {
    guard case .binary = part.kind, let test = QuantifiedComparison(part), !test.list.hasPart(where: \.isQuery),
      !test.mayBeFunction || test.list.plainName.map(isVariable) == true
    else { return nil }
    let plain: Expression = Expression(.binary(test.comparison, test.operands[0], test.list), span: part.span)
    return try plain.replacingOperands { try TreeRewriter(replace: withoutLists).rewrite($0) }
  }
}

/// What the inner query computes for the outer one.
private final class ComputedColumns {
  private(set) var items: [SelectItem] = []

  /// The column that has the values of an expression.
  func column(_ expression: Expression, _ names: SeriesNames) -> Expression {
    let key = names.key(of: expression)
    let known = items.firstIndex(where: { names.key(of: $0.expression) == key })
    let alias = "\(TimeSeriesRows.computedPrefix)\(known ?? items.count)"
    if known == nil {
      items.append(
        SelectItem(expression: expression, aliases: [Identifier(alias, span: expression.span, isQuoted: true)]))
    }
    return Expression(.quotedColumn(alias), span: expression.span)
  }
}

extension QueryContext {
  /// The names of the columns that a source has, in small letters, without running its queries.
  fileprivate func columnNames(of source: TableSource?) -> Set<String> {
    switch source?.kind {
    case .table(let expression):
      if case .select(let query) = expression.kind { return columnNames(of: query) }
      return expression.tableName.map { columnNames($0) } ?? []
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return columnNames(of: left).union(columnNames(of: right))
    case nil: return []
    }
  }

  private func columnNames(of query: SelectStatement) -> Set<String> {
    query.items.reduce(into: []) { names, item in
      switch item.expression.kind {
      case .star, .starOf: names.formUnion(columnNames(of: query.source))
      default: names.insert(name(of: item).lowercased())
      }
    }
  }

  private func columnNames(_ table: QualifiedName) -> Set<String> {
    let home = table.parts.count == 2 ? table.parts[0].seriesText : owner.database
    return site.lock.reading([home ?? ""]) {
      let name = table.last.seriesText
      guard let database = home.flatMap({ site.database($0) }) else { return [] }
      // The query reports views that are nested too deeply, or read themselves.
      if let view = database.readView(name) { return NestingLimit.isNearStackEnd ? [] : columnNames(of: view.query) }
      let source =
        database.table(name).map { SeriesSource($0, name: nil) }
        ?? database.superTable(name).map { SeriesSource($0, name: nil) }
      return Set(source?.columns.map { $0.name.lowercased() } ?? [])
    }
  }
}
