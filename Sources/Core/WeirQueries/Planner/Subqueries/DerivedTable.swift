import WeirRuntime
import WeirSyntax
import WeirTables

/// A subquery after `from` that has not run yet. It takes over conditions of the query around it, and computes only the
/// columns that this query reads.
///
/// The query around applies its conditions again, so a subquery may leave out fewer rows than they do.
package final class DerivedTable {
  private let query: OpenQuery
  private var columns: [ResultColumns.Column]
  /// Whether the subquery was given up in memory.
  private var isLarge = false
  /// Nil unless the subquery has ranks, which a condition may limit.
  private var ranking: GroupOrder?
  /// The tables of `with` that the subquery sees.
  private let commonTables: [String: Node]

  private init(_ query: OpenQuery, _ columns: [ResultColumns.Column], _ commonTables: [String: Node]) {
    self.query = query
    self.columns = columns
    self.commonTables = commonTables
  }

  /// The source that a subquery is. One that cannot take over conditions is run at once, if it fits.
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
    if columns == nil, try !table.waitsForRankLimit(), let rows = try table.resultIfItFits() {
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
  var readsLargeRows: Bool { isLarge || query.source.hasLargeSubquery }

  /// Whether the subquery has ranks. It then knows the names of its columns.
  private func waitsForRankLimit() throws -> Bool {
    try query.node.running(seeing: commonTables) {
      guard query.shape.plan.grouping == nil, let order = try GroupOrder.of(query.shape) else { return false }
      ranking = order
      columns = try query.shape.items().map {
        ResultColumns.Column(name: $0.names[0], value: nil, item: nil, isRequired: true)
      }
      return true
    }
  }

  private func limitRanks(by implied: [Predicate]) throws {
    if let ranking { query.limitRanks(to: try ranking.limit(implied: implied, query.frame)) }
  }

  /// Nil for a subquery that has to hand on parts. It then knows the names of its columns.
  private func resultIfItFits() throws -> TableSnapshot? {
    var names: [String]?
    let canWait = { [self] () throws -> Bool in
      try query.node.running(seeing: commonTables) {
        names = try query.canGoInParts() ? query.frame.tolerating { try PartedQuery.names(query.shape) } ?? nil : nil
        return names != nil
      }
    }
    if try !query.source.hasLargeSubquery || !canWait(),
      let rows = try QueryAttempt.run(
        query.shape, rowCount: tableRowsMax, canGoInParts: canWait, body: { try result(implied: [], items: nil) })
    {
      return rows
    }
    columns = (names ?? []).map { ResultColumns.Column(name: $0, value: nil, item: nil, isRequired: true) }
    isLarge = true
    return nil
  }

  /// A column without rows. Only a column of the source has a type before it is computed.
  private func placeholder(_ column: ResultColumns.Column) -> SourceColumn {
    guard let index = column.value?.column else { return .uncomputed(column.name) }
    var copy = query.source.layout.columns[index]
    copy.part = 0
    copy.isFileName = false
    return copy
  }

  /// - Parameters:
  ///   - implied: conditions over the columns of the result.
  ///   - unread: the columns of the result that nobody reads.
  func rows(_ layout: SourceRows, implied: [Predicate], unread: Set<Int>) throws -> SourceRows {
    let (kept, items) = computed(without: unread)
    return rows(layout, try result(implied: implied, items: items).columns, at: kept)
  }

  /// Hands on the same rows in at least one part.
  func forEachPart(
    _ layout: SourceRows, implied: [Predicate], unread: Set<Int>, inOrder: Bool, _ budget: PartBudget,
    _ take: (SourceRows) throws -> Void
  ) throws {
    let (node, frame) = (query.node, query.frame)
    try limitRanks(by: implied)
    let operations = node.statement.setOperations
    let isDistinct = operations.last?.isAll == false
    guard operations.allSatisfy({ $0.kind == .union && ($0.isAll || isDistinct) }),
      !node.statement.takesTypeOfLaterMember,
      try node.running(seeing: commonTables, query.canGoInParts)
    else { return try take(try rows(layout, implied: implied, unread: unread)) }
    let (kept, items) = computed(without: unread)
    let distinct = isDistinct ? DistinctRows(columnCount: kept.count, isNumbered: inOrder, budget) : nil
    func hand(_ columns: [Vector]) throws {
      guard let distinct else { return try take(rows(layout, columns, at: kept)) }
      try distinct.add(columns)
    }
    try frame.session.step("select") {
      try node.running(seeing: commonTables) {
        var shape: TableSnapshot?
        try query.parted(implied.compactMap { $0.implied { columns[$0].value } }, items, budget).run(inOrder: inOrder) {
          if !node.others.isEmpty, shape == nil || $0.rowCount > 0 { shape = try $0.table().snapshot.withoutRows }
          try hand($0.columns)
        }
        for (operation, other) in zip(operations, node.others) {
          try DerivedTable.forEachPart(of: other, inOrder: inOrder, budget, frame) { part in
            guard let table = shape.map({ Table($0) }) else { return }
            try operation.requireWidth(table.snapshot.columns.count, part.columns.count)
            // The earlier parts have gone on with their types.
            for (own, later) in zip(table.snapshot.columns, part.columns) where try own.widened(toHold: later) !== own {
              throw KernelError(
                refusing: .firstType, "a union that does not fit in memory cannot widen a column of \(own.type.name)",
                spelling: "convert that column of its first query with `\(later.type.name.lowercased())`")
            }
            try table.append(part.columns)
            shape = table.snapshot.withoutRows
            try hand(table.snapshot.columns)
          }
        }
        let sorter = RowSorter(budget)
        try distinct?.finish { columns, numbers in
          guard let numbers else { return try take(rows(layout, columns, at: kept)) }
          try sorter.add(columns, keys: [SortKey(numbers)])
        }
        if isDistinct, inOrder { try sorter.finish { try take(rows(layout, $0, at: kept)) } }
      }
    }
  }

  /// Hands on the rows of a later branch of a union.
  private static func forEachPart(
    of node: Node, inOrder: Bool, _ budget: PartBudget, _ frame: Frame, _ take: (TableSnapshot) throws -> Void
  ) throws {
    guard let source = try open(node, name: nil, frame) else {
      return try take(try QuerySource.rows(of: try node.eval(frame), at: node.span))
    }
    let plan = try LogicalPlan(source, frame)
    try PlanParts(plan, reading: nil, budget, frame).scan(plan, inOrder: inOrder) { try take(try $0.table().snapshot) }
  }

  /// The columns that are computed, and their items; nil for all items.
  private func computed(without unread: Set<Int>) -> (columns: [Int], items: [Int]?) {
    let kept = columns.indices.filter { columns[$0].isRequired || !unread.contains($0) }
    return (kept, kept.count == columns.count ? nil : kept.compactMap { columns[$0].item })
  }

  private func rows(_ layout: SourceRows, _ vectors: [Vector], at kept: [Int]) -> SourceRows {
    precondition(vectors.count == kept.count, "a subquery gave other columns than it had planned")
    var rows = layout
    rows.columns = columns.map { .uncomputed($0.name) }
    for (index, vector) in zip(kept, vectors) { rows.columns[index] = SourceColumn(vector: vector, part: 0) }
    rows.parts = [nil]
    rows.rowCount = vectors.first?.count ?? 0
    return rows
  }

  private func result(implied: [Predicate], items: [Int]?) throws -> TableSnapshot {
    let (node, frame) = (query.node, query.frame)
    try limitRanks(by: implied)
    return try frame.session.step("select") {
      try node.running(seeing: commonTables) {
        let onSource = implied.compactMap { $0.implied { columns[$0].value } }
        var result =
          try isLarge
          ? query.parted(onSource, items, PartBudget(frame.session)).collected(for: .query)
          : query.result(implied: onSource, items: items, for: .query)
        result.names = ColumnNames.unique(result.names)
        try node.combine(&result, frame) { try implied.isEmpty ? nil : DerivedTable.branch($0, of: $1, implied, frame) }
        let table = try result.table()
        frame.session.profile?.add(rows: table.snapshot.rowCount)
        return table.snapshot
      }
    }
  }

  /// The rows of a later branch of a union; nil when it has not been evaluated.
  private static func branch(
    _ node: Node, of first: [Vector], _ implied: [Predicate], _ frame: Frame
  ) throws -> TableSnapshot? {
    guard let source = try open(node, name: nil, frame) else { return nil }
    switch source.kind {
    case .subquery(let table):
      // The union converts a column of another type, and a condition may say something else about the converted value.
      let types = source.layout.columns.map(\.type)
      let agrees = { (column: Int) in
        column < types.count && types[column] == first[column].type && !types[column].isDecimal
      }
      // Any row of the branch may widen a column of numbers or times, also one that the conditions leave out.
      let keepsTypes: Bool = first.indices.allSatisfy { column in
        let type: ElementType = first[column].type
        return agrees(column) || type == .double || !(type.isNumeric || type.isDecimal || type.isTemporal)
      }
      return try table.result(implied: implied.filter { keepsTypes && $0.columns.allSatisfy(agrees) }, items: nil)
    case .rows(let rows): return try rows.table().snapshot
    case .unread, .segments, .join: preconditionFailure("a query is none of these")
    }
  }
}

extension SelectStatement {
  /// Whether an item is `NULL` where a later query has values. The first rows then have no type until that query runs.
  fileprivate var takesTypeOfLaterMember: Bool {
    func nulls(_ query: SelectStatement) -> [Int] {
      query.items.indices.filter { if case .constant(.null) = query.items[$0].expression.kind { true } else { false } }
    }
    return setOperations.contains { !nulls(self).allSatisfy(nulls($0.query).contains) }
  }
}

extension SourceColumn {
  /// A column that the planner has not computed. Reading it is an error.
  static func uncomputed(_ name: String) -> SourceColumn {
    SourceColumn(DeferredColumn(uncomputed: name), .void, part: 0)
  }
}
