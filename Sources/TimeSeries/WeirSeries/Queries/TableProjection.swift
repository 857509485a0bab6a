import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A query each of whose rows comes from one row of one table. A condition on a column that it passes on can enter its
/// `where`, so that fewer rows are read.
struct TableProjection {
  let source: SeriesSource
  /// For each column of the result its name, and its index in the source; nil for a computed one.
  let columns: [(name: String, index: Int?)]

  /// Nil for any other query.
  init?(_ query: SelectStatement, _ context: QueryContext) throws {
    guard Shortcut.pruning.isOn, context.sources != nil, context.moment == nil, Self.hasForm(query),
      let name = query.source?.expression?.tableName, context.ordinaryTable(name) == nil,
      Self.namesOnlyScalars(query.computedExpressions, context)
    else { return nil }
    let entry: QuerySources.Entry
    do { entry = try QuerySources.entry(name, context) } catch { throw ScriptError(error, at: name.span) }
    // The rows of a virtual table depend on the columns that a query names.
    guard case .rows(let source) = entry, let snapshot = source.snapshot, snapshot.virtual == nil,
      Self.namesOnlyScalars(query.conditions.flatMap(\.conjuncts).map(\.withoutList), context)
    else { return nil }
    self.source = source
    columns = query.items.flatMap { item -> [(name: String, index: Int?)] in
      guard !item.expression.isWildcard else {
        return source.columns.indices.filter { source.columns[$0].isListed }.map { (source.columns[$0].name, $0) }
      }
      let column: String? = item.expression.columnReference?.name
      return [(context.name(of: item), source.columns.firstIndex { $0.name == column })]
    }
  }

  private static let clauses: ClauseSet = [.conditions, .order]

  static func hasForm(_ query: SelectStatement) -> Bool {
    query.hasOnly(query.hints == [InstantColumn.hint] ? Self.clauses.union(.hints) : Self.clauses)
      && query.source?.expression?.tableName != nil && query.rowExpressions.allSatisfy(isOfOneRow)
  }

  private static func isOfOneRow(_ expression: Expression) -> Bool {
    expression.calledFunctions.allSatisfy { SeriesFunctions.knows($0) && $0 != "sleep" } && !expression.callsVolatile
      && !expression.contains { ["_qstart", "_qend", "_qduration"].contains($0.seriesName?.seriesText) }
  }

  /// A vector of the script may stand for a column, with an element for each row.
  private static func namesOnlyScalars(_ expressions: [Expression], _ context: QueryContext) -> Bool {
    var words = NameCollector()
    for expression in expressions { words.visit(expression) }
    return words.names.allSatisfy { context.variables[$0]?.cell.isScalar != false }
  }

  /// A subquery with those conditions of the query around it that test a column against constants.
  static func narrowing(
    _ subquery: SelectStatement, by outer: SelectStatement, _ conditions: [Expression], _ context: QueryContext
  ) throws -> SelectStatement {
    let conjuncts: [Expression] = conditions.flatMap(\.conjuncts)
    // `interp` also reads the rows around its range.
    guard !conjuncts.isEmpty, outer.range.isEmpty, conjuncts.allSatisfy(isOfOneRow),
      namesOnlyScalars(outer.computedExpressions + conjuncts.map(\.withoutList), context),
      let projection = try TableProjection(subquery, context),
      try context.precisionOfOperands(in: outer) <= projection.source.precision
    else { return subquery }
    var query = subquery
    query.conditions += try conjuncts.compactMap { try projection.onSource($0, context) }
    return query
  }

  /// A condition on the result as one on the source; nil where a name would mean something else there.
  private func onSource(_ condition: Expression, _ context: QueryContext) throws -> Expression? {
    var isMovable = true
    let functions: Set<String> = condition.calledFunctions.union(ExpressionBinder.words).union(["now", "today"])
    let moved = try TreeRewriter(replace: { part in
      if case .lambda = part.kind { isMovable = false }
      guard let name = part.columnReference?.name else { return nil }
      let matches = columns.filter { $0.name.lowercased() == name.lowercased() }
      if matches.count == 1, matches[0].name == name, let index = matches[0].index, !functions.contains(name) {
        return Expression(.quotedColumn(source.columns[index].name), span: part.span)
      }
      let isKnown: Bool = functions.contains(name) || part.seriesName.flatMap { context.variables[$0.text] } != nil
      if !isKnown || !matches.isEmpty || source.columns.contains(where: { $0.name.lowercased() == name }) {
        isMovable = false
      }
      return part
    }).rewrite(condition)
    return isMovable ? moved : nil
  }
}

extension Expression {
  /// `x` of `x in list`; any other expression itself.
  fileprivate var withoutList: Expression {
    guard case .infix(let operand, let word, _) = kind, word.seriesName?.seriesText == "in" else { return self }
    return operand
  }
}
