import WeirSyntax
import WeirTables

/// A subquery after `from` that has not run yet. It takes over conditions of the query around it, and computes only the
/// columns that this query reads.
///
/// The query around applies its conditions again, so a subquery may leave out fewer rows than they do.
final class DerivedTable {
  private let query: OpenQuery
  private let columns: [ResultColumns.Column]
  /// The tables of `with` that the subquery sees.
  private let commonTables: [String: CommonTableNode]

  private init(_ query: OpenQuery, _ columns: [ResultColumns.Column], _ commonTables: [String: CommonTableNode]) {
    self.query = query
    self.columns = columns
    self.commonTables = commonTables
  }

  /// The source that a subquery is. One that cannot take over conditions is run at once.
  /// - Returns: nil when the node is no such query; it has not been evaluated then.
  static func open(_ node: Node, name: String?, _ frame: Frame) throws -> OpenSource? {
    let common = (node as? CommonTableNode).flatMap { $0.isInline ? $0 : nil }
    guard let select = (common?.query ?? node) as? QueryNode, select.isPlainTable, let source = select.source else {
      return nil
    }
    let tables = common?.visibleTables ?? select.scope.commonTables
    let (query, columns) = try select.running(seeing: tables) {
      let query = try OpenQuery(select, source, frame)
      // A query that cannot be bound reports that when it runs.
      return (query, try frame.tolerating { try ResultColumns.of(query.shape) } ?? nil)
    }
    let table = DerivedTable(query, columns?.columns ?? [], tables)
    guard columns != nil else {
      let rows = try table.result(implied: [], items: nil)
      let snapshot = try TableSnapshot(names: try common?.names(for: rows.names) ?? rows.names, columns: rows.columns)
      return OpenSource(SourceRows(snapshot, name: name), name: name, span: node.span)
    }
    let names = ColumnNames.unique(table.columns.map(\.name))
    var layout = SourceRows(
      names: try common?.names(for: names) ?? names, columns: table.columns.map(table.placeholder), parts: [[]],
      rowCount: 0)
    if let name { layout.qualify(name) }
    return OpenSource(.subquery(table), layout: layout, name: name, span: node.span)
  }

  var tableRowsMax: Int { query.source.tableRowsMax }

  /// A column without rows. Only a column of the source has a type before it is computed.
  private func placeholder(_ column: ResultColumns.Column) -> SourceColumn {
    guard let index = column.value?.column else { return .uncomputed(column.name) }
    var copy = query.source.layout.columns[index]
    copy.part = 0
    return copy
  }

  /// - Parameters:
  ///   - implied: conditions over the columns of the result.
  ///   - unread: the columns of the result that nobody reads.
  func rows(_ layout: SourceRows, implied: [Predicate], unread: Set<Int>) throws -> SourceRows {
    let kept = columns.indices.filter { columns[$0].isRequired || !unread.contains($0) }
    let items = kept.count == columns.count ? nil : kept.compactMap { columns[$0].item }
    let result = try result(implied: implied, items: items)
    precondition(result.columns.count == kept.count, "a subquery gave other columns than it had planned")
    var rows = layout
    rows.columns = columns.map { .uncomputed($0.name) }
    for (index, vector) in zip(kept, result.columns) { rows.columns[index] = SourceColumn(vector: vector, part: 0) }
    rows.parts = [nil]
    rows.rowCount = result.rowCount
    return rows
  }

  private func result(implied: [Predicate], items: [Int]?) throws -> TableSnapshot {
    let (node, frame) = (query.node, query.frame)
    return try frame.session.step("select") {
      try node.running(seeing: commonTables) {
        let onSource = implied.compactMap { $0.implied { columns[$0].value } }
        let table = try query.result(implied: onSource, items: items).table()
        try node.combine(table, frame) { operation, other in
          guard operation.kind == .union, !implied.isEmpty else { return nil }
          return try DerivedTable.branch(other, of: table.snapshot, implied, frame)
        }
        frame.session.profile?.add(rows: table.snapshot.rowCount)
        return table.snapshot
      }
    }
  }

  /// The rows of a later branch of a union; nil when it has not been evaluated.
  private static func branch(
    _ node: Node, of first: TableSnapshot, _ implied: [Predicate], _ frame: Frame
  ) throws -> TableSnapshot? {
    guard let source = try open(node, name: nil, frame) else { return nil }
    switch source.kind {
    case .subquery(let table):
      // The union converts a column of another type, and a condition may say something else about the converted value.
      let types = source.layout.columns.map(\.type)
      let agrees = { (column: Int) in
        column < types.count && types[column] == first.columns[column].type && !types[column].isDecimal
      }
      return try table.result(implied: implied.filter { $0.columns.allSatisfy(agrees) }, items: nil)
    case .rows(let rows): return try rows.table().snapshot
    case .segments, .join: preconditionFailure("a query is neither")
    }
  }
}

extension SourceColumn {
  /// A column that the planner has not computed. Reading it is an error.
  static func uncomputed(_ name: String) -> SourceColumn {
    let column = DeferredColumn { throw KernelError(.name, "the column `\(name)` is not computed here") }
    return SourceColumn(column, .void, part: 0)
  }
}
