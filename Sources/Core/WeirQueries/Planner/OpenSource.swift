import WeirRuntime
import WeirSyntax
import WeirTables

/// The source of a query after its tables were looked up, and before a partition is read or a join runs.
package final class OpenSource {
  package enum Kind {
    case rows(SourceRows)
    case unread(any UnreadRows)
    case segments(any PartitionView)
    case subquery(DerivedTable)
    case join(JoinSource, JoinTerms, OpenSource, OpenSource)
  }

  package let kind: Kind
  /// The columns, without rows.
  package let layout: SourceRows
  /// The alias of a table, or the name of its variable.
  package let name: String?
  package let span: SourceSpan

  package init(_ kind: Kind, layout: SourceRows, name: String?, span: SourceSpan) {
    self.kind = kind
    self.layout = layout
    self.name = name
    self.span = span
  }

  package convenience init(_ rows: SourceRows, name: String?, span: SourceSpan) {
    self.init(.rows(rows), layout: rows.withoutRows, name: name, span: span)
  }

  /// - Parameters:
  ///   - first: the rows of the first table, where the caller has them already.
  ///   - defersSubqueries: whether a subquery may wait for the conditions of the query around it.
  package static func open(
    _ source: QuerySource, first: SourceRows? = nil, defersSubqueries: Bool = true, _ frame: Frame
  ) throws -> OpenSource {
    try open(source, first: first, defersSubqueries: defersSubqueries, for: nil, frame)
  }

  /// - Parameter plans: of a query on only this table, whose conditions may leave files unopened.
  static func open(
    _ source: QuerySource, first: SourceRows?, defersSubqueries: Bool, for plans: QueryPlans?, _ frame: Frame
  ) throws -> OpenSource {
    try NestingLimit.checkStack("the joins are nested too deeply")
    switch source {
    case .table(let node, let name):
      if var rows = first {
        rows.rename(to: name)
        return OpenSource(rows, name: name, span: node.span)
      }
      do {
        if defersSubqueries, frame.session.plansQueries, let table = try DerivedTable.open(node, name: name, frame) {
          return table
        }
        return try open(try frame.unreadTable(node), name: name, for: plans, at: node.span, frame)
      } catch { throw ScriptError(error, at: node.span) }
    case .join(let join):
      // The columns of these joins are found by running them without rows, which needs the types of both sides.
      let defers = defersSubqueries && join.window == nil && !join.mergesKeys
      let left = try open(join.left, first: first, defersSubqueries: defers, frame)
      let right = try open(join.right, defersSubqueries: defers, frame)
      do {
        let terms = try JoinTerms(join, left.layout, right.layout, frame)
        let layout = try join.layout(left.layout, right.layout, terms, frame)
        return OpenSource(.join(join, terms, left, right), layout: layout, name: join.alias, span: join.span)
      } catch { throw ScriptError(error, at: join.span) }
    }
  }

  private static func open(
    _ value: borrowing Cell, name: String?, for plans: QueryPlans?, at span: SourceSpan, _ frame: Frame
  ) throws -> OpenSource {
    if let files = try TextAsTable.table(of: value, name: name, for: plans, frame) {
      return try open(files, name: name, for: nil, at: span, frame)
    }
    guard let view = try frame.partitions(of: value) else {
      if let table = try frame.unreadRows(of: value) {
        return OpenSource(.unread(table), layout: SourceRows(table.shape, name: name), name: name, span: span)
      }
      return OpenSource(try QuerySource.rows(value, name, at: span, frame), name: name, span: span)
    }
    return OpenSource(.segments(view), layout: SourceRows(view.shape, name: name), name: name, span: span)
  }

  /// The rows of its largest table.
  var tableRowsMax: Int {
    switch kind {
    case .rows(let rows): rows.rowCount
    case .unread(let table): table.rowsMax
    case .segments(let view): view.rowCount
    case .subquery(let table): table.tableRowsMax
    case .join(_, _, let left, let right): max(left.tableRowsMax, right.tableRowsMax)
    }
  }
}

extension SourceRows {
  var withoutRows: SourceRows {
    var rows = self
    rows.parts = parts.map { _ in [] }
    rows.rowCount = 0
    rows.keyed = nil
    return rows
  }
}
