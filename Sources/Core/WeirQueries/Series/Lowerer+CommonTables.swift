import WeirRuntime
import WeirSyntax
import WeirTables

// `with` over time-series tables. A query with a clause of their dialect, such as `interval`, runs in that dialect. Any
// other query stays one of the script language, and gets `SeriesOperators`.
extension Lowerer {
  /// Lowers the tables of `with`, and adds them to the scope.
  func lowerCommonTables(of statement: SelectStatement, _ scope: Scope) -> [CommonTableNode] {
    var definitions: [CommonTable] = scope.commonDefinitions
    return statement.commonTables.map { table in
      let query = lowerSelect(table.query, scope, outer: nil, at: table.query.span).read(as: .rows)
      let node = CommonTableNode(table.name.text, query, columns: table.columns.map(\.text), span: table.name.span)
      node.mustRunOnce = mayBeVolatile(table.query) && statement.mentions(of: node.name) != 1
      definitions.append(node.mustRunOnce ? FilledTable(node).definition(as: table.name) : table)
      node.definitions = definitions
      if keepsRulesOfTables(statement) { node.seriesOrigin = query.seriesOrigin(isInWith: true) }
      scope.commonTables[table.name.text] = node
      return node
    }
  }

  /// Whether a query calls a volatile built-in, or a function of a script.
  private func mayBeVolatile(_ query: SelectStatement) -> Bool {
    var words = NameCollector()
    words.visit(query)
    return words.calledNames.contains { name in
      guard let function = function(named: name) ?? function(named: name.lowercased()) else { return false }
      return (function as? BuiltinFunction).map { $0.declaration.stability == .volatile } ?? true
    }
  }

  private func keepsRulesOfTables(_ statement: SelectStatement) -> Bool {
    !session.legacy.combined(with: session.sources[statement.span]?.legacy ?? .current).readsCommonTablesAsOrdinary
  }

  /// Gives a query the operators of time-series tables, if it reads one through `with`.
  func chooseOperators(of query: QueryNode) {
    let isInWith: Bool = !query.commonTables.isEmpty && keepsRulesOfTables(query.statement)
    guard let source = query.source, let origin = source.seriesOrigin(isInWith: isInWith),
      let series = session.timeSeries
    else { return }
    let operators = SeriesOperators(of: origin, series)
    query.plans.operators = operators
    source.keepInstants()
    source.filters.forEach { $0.use(operators) }
  }

  /// Lowers a query that has clauses of time-series tables, and names a table of `with`; nil for any other query.
  func lowerWindowsOfCommonTables(_ written: SelectStatement, _ scope: Scope, at span: SourceSpan) -> Node? {
    guard !written.commonTables.isEmpty || !scope.commonTables.isEmpty, let series = session.timeSeries,
      series.hasOwnClause(written), keepsRulesOfTables(written)
    else { return nil }
    var query = written
    query.commonTables = []
    var words = NameCollector()
    words.visit(query)
    guard written.commonTables.isEmpty else {
      guard written.commonTables.contains(where: { words.names.contains($0.name.text) }) else { return nil }
      let (columns, around) = (scope.columns, scope.commonTables)
      defer { (scope.columns, scope.commonTables) = (columns, around) }
      scope.columns = nil
      let tables = lowerCommonTables(of: written, scope)
      let body = lowerSelect(query, scope, outer: nil, at: span)
      written.inline(tables)
      return WithNode(tables, body, scope)
    }
    guard let origin = words.names.sorted().compactMap({ scope.commonTable($0)?.seriesOrigin }).first else {
      return nil
    }
    do { query = try withDefinitionsInOperands(query, scope) } catch { return failed(ScriptError(error, at: span)) }
    query.hints.append(SelectStatement.commonTableHint)
    query.commonTables = [CommonTable(name: Identifier("", span: span), columns: [], query: origin)]
    return lowerInDialect(query, series, scope, at: span)
  }

  /// The dialect lowers the subqueries among its values in a scope of their own, so they repeat the `with`.
  private func withDefinitionsInOperands(_ written: SelectStatement, _ scope: Scope) throws -> SelectStatement {
    func defining(_ subquery: SelectStatement) -> SelectStatement {
      var (subquery, words) = (subquery, NameCollector())
      words.visit(subquery)
      if words.names.contains(where: { scope.commonTable($0) != nil }) {
        subquery.commonTables = scope.commonDefinitions + subquery.commonTables
      }
      return subquery
    }
    var query = written
    query.source = nil
    query.setOperations = []
    query = try TreeRewriter { part in
      switch part.kind {
      case .select(let inner): Expression(.select(defining(inner)), span: part.span)
      case .exists(let inner): Expression(.exists(defining(inner)), span: part.span)
      case .quantified(let quantifier, let inner): Expression(.quantified(quantifier, defining(inner)), span: part.span)
      default: nil
      }
    }.rewrite(query)
    query.source = written.source
    query.setOperations = try written.setOperations.map {
      SetOperation($0.kind, isAll: $0.isAll, query: try withDefinitionsInOperands($0.query, scope))
    }
    return query
  }
}

extension SelectStatement {
  /// The hint of a query whose time-series rows come through `with`. No script can write it. The only common table
  /// of such a query does not run: it is the origin of the rows, and tells the precision of their timestamps.
  package static let commonTableHint: String = "common tables"

  /// The single queries that its set operations combine.
  package var unitedQueries: [SelectStatement] {
    var first = self
    first.setOperations = []
    return [first] + setOperations.flatMap { $0.query.unitedQueries }
  }
}

extension Scope {
  /// The definitions of all tables of `with` in this scope, in their order.
  fileprivate var commonDefinitions: [CommonTable] {
    commonTables.values.compactMap { ($0 as? CommonTableNode)?.definitions }.max { $0.count < $1.count } ?? []
  }
}

extension Node {
  /// The first query on time-series tables whose rows reach this table through `with`; nil for none.
  /// - Parameter isInWith: whether the table is a part of a statement with `with`.
  fileprivate func seriesOrigin(isInWith: Bool) -> SelectStatement? {
    switch self {
    case let node as CommonTableNode:
      return node.definitions.isEmpty ? node.query.seriesOrigin(isInWith: isInWith) : node.seriesOrigin
    case let node as TimeSeriesQueryNode:
      if node.query.hints.contains(SelectStatement.commonTableHint) { return node.query.commonTables.first?.query }
      return isInWith && node.query.source != nil ? node.query : nil
    case let node as TimeSeriesTableNode: return isInWith ? node.series.query(of: node.name) : nil
    case let node as ComputedColumnsNode: return node.query.seriesOrigin(isInWith: isInWith)
    case let node as WithNode: return node.body.seriesOrigin(isInWith: true)
    case let node as QueryNode:
      return node.plans.operators?.origin ?? node.source?.seriesOrigin(isInWith: isInWith)
        ?? node.others.compactMap { $0.seriesOrigin(isInWith: isInWith) }.first
    default: return nil
    }
  }
}

extension QuerySource {
  fileprivate func seriesOrigin(isInWith: Bool) -> SelectStatement? {
    switch self {
    case .table(let node, _): return node.seriesOrigin(isInWith: isInWith)
    case .join(let join):
      // The origin of a join is the union of those of its tables, each of them once.
      let right: SelectStatement? = join.right.seriesOrigin(isInWith: isInWith)
      guard var origin = join.left.seriesOrigin(isInWith: isInWith) else { return right }
      for added in right?.unitedQueries ?? [] {
        if origin.unitedQueries.contains(where: { $0.source?.span == added.source?.span }) { continue }
        origin.setOperations.append(SetOperation(.union, isAll: true, query: added))
      }
      return origin
    }
  }

  /// The conditions of its joins.
  fileprivate var filters: [JoinFilter] {
    guard case .join(let join) = self else { return [] }
    let own: [JoinFilter] = if case .on(let filters) = join.condition { filters } else { [] }
    return own + join.left.filters + join.right.filters
  }
}

/// A table of `with` in a syntax tree. A subquery that repeats the `with` reads its rows, and does not run its query.
final class FilledTable: @unchecked Sendable {
  // Unchecked: the tree belongs to one session. The node holds the tree among its definitions.
  unowned let node: CommonTableNode

  fileprivate init(_ node: CommonTableNode) { self.node = node }

  fileprivate func definition(as name: Identifier) -> CommonTable {
    var query = SelectStatement(span: name.span)
    query.items = [SelectItem(expression: Expression(.star, span: name.span), span: name.span)]
    query.source = TableSource(.table(Expression(.embedded(self), span: name.span)), span: name.span)
    return CommonTable(name: name, columns: [], query: query)
  }
}

/// `with` before a query on time-series tables.
private final class WithNode: Node {
  private let tables: [CommonTableNode]
  let body: Node
  private let scope: Scope

  init(_ tables: [CommonTableNode], _ body: Node, _ scope: Scope) {
    self.tables = tables
    self.body = body
    self.scope = scope
    super.init(span: body.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let around = scope.commonTables
    defer { scope.commonTables = around }
    return try frame.inStatement { try CommonTableNode.filling(tables, scope, frame) { try body.eval(frame) } }
  }
}
