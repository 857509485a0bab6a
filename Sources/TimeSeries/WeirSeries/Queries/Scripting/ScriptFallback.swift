import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a query with `over` that needs values which no time-series column holds, such as lists.
///
/// Each query with `over` inside it runs first, and an ordinary table takes its place. A query that has `over` itself
/// is then divided between the dialects.
final class ScriptFallback {
  private let site: any QuerySite
  private let session: SessionContext
  private var variables: CapturedVariables

  init(_ site: any QuerySite, _ variables: CapturedVariables, in session: SessionContext) {
    self.site = site
    self.session = session
    self.variables = variables
  }

  /// - Returns: nil if the script language can take no part of the query.
  func run(_ query: SelectStatement) throws -> Cell? {
    guard query.hasOverAnywhere else { return nil }
    if !query.setOperations.isEmpty { return try runSetOperations(query) }
    let known = variables.count
    var rest = query
    rest.source = try query.source.map(withTables)
    rest = try TreeRewriter { part in
      guard case .select(let inner) = part.kind else { return nil }
      return inner.hasOverAnywhere ? Expression(.select(try self.selectingAll(of: inner)), span: part.span) : part
    }.rewrite(rest)
    let canDivide = rest.hasOver && rest.source != nil && !QueryClauses.isOwn(rest)
    if variables.count > known {
      return try canDivide ? evaluate(rest) : site.select(rest, variables, maySpill: false, in: session)
    }
    guard canDivide else { return nil }
    let context = site.lock.withLock { QueryContext(site, session, variables, .milliseconds) }
    return try QueryDivision(rest, context).run(variables, in: session) {
      try site.selectInDialect($0, variables, maySpill: false, in: session)
    }
  }

  private func runSetOperations(_ query: SelectStatement) throws -> Cell {
    var first = query
    first.setOperations = []
    var combined = try selectingAll(of: first)
    combined.isExec = query.isExec
    combined.setOperations = try query.setOperations.map {
      SetOperation($0.kind, isAll: $0.isAll, query: try selectingAll(of: $0.query))
    }
    return try evaluate(combined)
  }

  private func evaluate(_ query: SelectStatement) throws -> Cell {
    try session.evaluate(CodeObject(.expression(Expression(.select(query), span: query.span)), variables: variables))
  }

  private func withTables(_ source: TableSource) throws -> TableSource {
    var source = source
    switch source.kind {
    case .join(let kind, let left, let right, let on, let names):
      source.kind = .join(kind, try withTables(left), try withTables(right), on: on, using: names)
    case .product(let left, let right): source.kind = .product(try withTables(left), try withTables(right))
    case .table(let expression):
      if case .select(let query) = expression.kind, query.hasOverAnywhere { source.kind = .table(try table(of: query)) }
    }
    return source
  }

  /// Runs a query, and returns `select *` on its rows.
  private func selectingAll(of query: SelectStatement) throws -> SelectStatement {
    var all = SelectStatement(span: query.span)
    all.items = [SelectItem(expression: Expression(.star, span: query.span))]
    all.source = TableSource(.table(try table(of: query)), span: query.span)
    return all
  }

  /// Runs a query, and returns the name of a new variable that holds its rows.
  private func table(of query: SelectStatement) throws -> Expression {
    var query = query
    query.isExec = false
    // The dialect does not take the lists of an ordinary table.
    let isOrdinary = query.source?.isOrdinaryTable(among: variables) == true && !QueryClauses.isOwn(query)
    let rows = try isOrdinary ? evaluate(query) : site.select(query, variables, maySpill: false, in: session)
    let name = "\(TimeSeriesRows.computedPrefix)table \(variables.count)"
    variables[name] = EmbeddedValue(rows)
    return Expression(.name(Name(name)), span: query.span)
  }
}

extension TableSource {
  fileprivate func isOrdinaryTable(among variables: CapturedVariables) -> Bool {
    guard case .table(let expression) = kind, case .name(let name) = expression.kind else { return false }
    return name.text.contains(" ") && variables[name.text] != nil
  }
}

extension SelectStatement {
  /// Whether the query or a query inside it has `over`.
  fileprivate var hasOverAnywhere: Bool {
    var isFound = false
    Expression(.select(self), span: span).forEachPart { part in
      if case .over = part.kind { isFound = true }
      return !isFound
    }
    return isFound
  }
}
