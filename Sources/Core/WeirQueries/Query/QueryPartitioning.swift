import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// Splits a query into data sources, one for each partition that it reads: `sqlDS`.
package final class QueryPartitioning {
  private let code: CodeObject
  private let query: SelectStatement
  private let session: SessionContext

  /// - Throws: `.type` for metacode that is not a query.
  package init(_ code: CodeObject, _ session: SessionContext) throws {
    guard case .select(var query)? = code.expression?.kind else {
      throw KernelError.type("metacode of a query is expected, got \(code.displayText)")
    }
    if query.commonTables.isEmpty, query.setOperations.isEmpty {
      query.source = try query.source.map { try QueryPartitioning.embeddingTables($0, code, session) }
    }
    self.code = code
    self.query = query
    self.session = session
  }

  /// Replaces the names of tables by the tables, so that other sessions read the same ones.
  private static func embeddingTables(
    _ source: TableSource, _ code: CodeObject, _ session: SessionContext
  ) throws -> TableSource {
    var result = source
    switch source.kind {
    case .table(let expression):
      guard case .name(let name) = expression.kind else { return source }
      let value = try QueryPartitioning.value(of: expression, code, session)
      guard value.isAnyTable else { return source }
      result.kind = .table(Expression(.embedded(EmbeddedValue(value, name: name.text)), span: expression.span))
    case .join(let kind, let left, let right, let on, let using):
      let (left, right) = (try embeddingTables(left, code, session), try embeddingTables(right, code, session))
      result.kind = .join(kind, left, right, on: on, using: using)
    case .product(let left, let right):
      result.kind = .product(try embeddingTables(left, code, session), try embeddingTables(right, code, session))
    }
    return result
  }

  private static func value(of table: Expression, _ code: CodeObject, _ session: SessionContext) throws -> Cell {
    try session.run(code, lowered: { $0.lowerTable(table, $1) }) { node, frame, _ in try node.eval(frame) }
  }

  /// Whether a table of the query has a column. That of a subquery is known only when it runs, so that it may have any.
  package func hasColumn(_ name: String) throws -> Bool {
    guard query.commonTables.isEmpty, query.setOperations.isEmpty, let source = query.source else { return true }
    return try hasColumn(name, source)
  }

  private func hasColumn(_ name: String, _ source: TableSource) throws -> Bool {
    switch source.kind {
    case .table(let expression):
      if case .select = expression.kind { return true }
      guard let table = try QueryPartitioning.value(of: expression, code, session).rowTarget else { return true }
      return try table.columnShape().columnIndex(name) != nil
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return try hasColumn(name, left) || hasColumn(name, right)
    }
  }

  /// Whether the query gives one result row per selected row, so that partial results can be concatenated.
  package var keepsRows: Bool {
    query.order.isEmpty && query.grouping.isEmpty && query.top == nil && query.limit == nil && !query.isExec
  }

  package var hasConditions: Bool { !query.conditions.isEmpty }

  /// The partition levels of the table that the query reads; empty when it is not partitioned.
  package func levels() throws -> [PartitionLevel] {
    var levels: [PartitionLevel] = []
    _ = try split { _, view, _ in
      levels = view.levels
      return []
    }
    return levels
  }

  /// The type of a column of the partitioned table that the query reads; nil where there is no such column.
  package func type(of column: String) throws -> ElementType? {
    var type: ElementType?
    _ = try split { table, _, _ in
      let shape = try table.columnShape()
      type = shape.columnIndex(column).map { shape.columns[$0].type }
      return []
    }
    return type
  }

  /// The table on disk that the query reads; nil for other tables and joins.
  package func databaseTable() throws -> DatabaseTable? {
    guard !isJoin else { return nil }
    var found: DatabaseTable?
    _ = try split { table, _, _ in
      found = table as? DatabaseTable
      return []
    }
    return found
  }

  /// The whole query as one data source.
  package var whole: DataSource { DataSource(code(of: query)) }

  /// One data source per partition.
  /// - Parameter forced: also splits queries whose result is not the concatenation of the partial results.
  /// - Throws: `.value` for such a query unless `forced`.
  package func byPartition(forced: Bool) throws -> [DataSource] {
    try split { table, view, chosen in
      guard forced || !needsAllRows(view) else {
        throw KernelError.value(
          "a query with `order by`, or `group by` without a partitioning column, gives something else for each "
            + "partition; `forcePartition=true` splits it"
        )
      }
      let prefix = (table as? DatabaseTable).map { $0.database.chunkPath + "/" } ?? ""
      return try recorded(chosen.map { ($0, view.path(of: $0)) }, of: table).map { (.path($0.path), prefix + $0.path) }
    }
  }

  /// One data source for each partition of the level that is partitioned by `column`.
  package func byLevel(of column: String) throws -> [DataSource] {
    try split { table, view, chosen in
      guard let level = view.levels.firstIndex(where: { $0.column.lowercased() == column.lowercased() }) else {
        throw KernelError.value(
          "the table is not partitioned by `\(column)`: `partitionType` and `partitionScheme` are needed")
      }
      var seen: Set<Int> = []
      var firsts = chosen.filter { seen.insert(view.place(of: $0, at: level)).inserted }
      // The first partition of an outer level may lack the earliest days of an inner one.
      let scheme = view.levels[level].scheme
      if level > 0, scheme.kind == .value || scheme.kind == .range {
        let byPlace = Dictionary(uniqueKeysWithValues: firsts.map { (view.place(of: $0, at: level), $0) })
        firsts = try scheme.placesInReadingOrder().compactMap { byPlace[$0] }
      }
      let parts: [Part] = firsts.map { partition in
        let labels = view.path(of: partition).split(separator: "/")
        let path = labels.indices.map { $0 == level ? String(labels[$0]) : "*" }.joined(separator: "/")
        return (view.place(of: partition, at: level), path)
      }
      return try recorded(parts, of: table).map { (.place($0.place, level: level), $0.path) }
    }
  }

  /// One source for each partition by time, and in it for each of `conditions`, with the rows in the order of their
  /// times.
  /// - Parameters:
  ///   - column: by which the table is partitioned.
  ///   - times: the columns to order by.
  package func byTime(
    _ column: String, orderedBy times: [Expression], splitBy conditions: [[Expression]]
  ) throws -> [DataSource] {
    var ordered = query
    if ordered.order.isEmpty { ordered.order = times.map { OrderItem(expression: $0) } }
    let partitions = try QueryPartitioning(code(of: ordered), session).byLevel(of: column)
    guard !conditions.isEmpty else { return partitions }
    return try partitions.flatMap { try QueryPartitioning($0.code, session).byConditions(conditions) }
  }

  /// One data source for each list of conditions, which are added to those of the query.
  package func byConditions(_ conditions: [[Expression]]) -> [DataSource] {
    conditions.map { added in
      var part = query
      part.conditions += added
      return DataSource(code(of: part))
    }
  }

  private typealias Part = (place: Int, path: String)

  /// The parts that the earlier run has found, if this is a replay.
  private func recorded(_ parts: [Part], of table: any SegmentedTable) throws -> [Part] {
    guard let stored = table as? DatabaseTable else { return parts }
    return try session.recordedParts(parts, of: stored, for: code)
  }

  /// The partitions of a source, and how it shows them.
  private typealias Choice = (criterion: PartitionChoice.Criterion, shown: String)

  private func split(_ choose: (any SegmentedTable, any PartitionView, [Int]) throws -> [Choice]) throws -> [DataSource]
  {
    guard query.commonTables.isEmpty, query.setOperations.isEmpty,
      let first = query.source.flatMap(QueryPartitioning.firstTable)
    else { return [whole] }
    var sources = [whole]
    _ = try session.run(code, lowered: { $0.lowerSource(first, $1) }) { source, frame, scope in
      guard case .table(let node, let name) = source, let table = try node.eval(frame).segmentedTable else {
        return .void
      }
      let view = try table.partitions()
      var pruning = SelectStatement()
      // Conditions of a join may be about the other table.
      pruning.conditions = isJoin ? [] : query.conditions
      let chosen = try QueryPlans(pruning, scope, names: []).partitions(of: view, name: name, frame)
      let shownName = name ?? (table as? DatabaseTable)?.name
      sources = try choose(table, view, chosen).map { choice in
        let part = Cell(object: PartitionChoice(table, choice.criterion), kind: .resource)
        return DataSource(
          code(reading: Expression(.embedded(EmbeddedValue(part, name: shownName)), span: first.span)),
          partition: choice.shown, of: table as? DatabaseTable)
      }
      return .void
    }
    return sources
  }

  private var isJoin: Bool {
    if case .table? = query.source?.kind { return false }
    return true
  }

  private func needsAllRows(_ view: any PartitionView) -> Bool {
    if !query.order.isEmpty { return true }
    let columns = Set(view.levels.map { $0.column.lowercased() })
    return query.grouping.contains { clause in
      clause.kind == .group && !clause.keys.contains { columns.contains(($0.expression.plainName ?? "").lowercased()) }
    }
  }

  // MARK: The table that is split

  /// The table whose rows come first: of a join only that one can be read piece by piece.
  private static func firstTable(_ source: TableSource) -> TableSource? {
    switch source.kind {
    case .table(let expression):
      if case .select = expression.kind { return nil }
      return source
    case .join(let kind, let left, _, _, _): return kind == .right || kind == .full ? nil : firstTable(left)
    case .product(let left, _): return firstTable(left)
    }
  }

  private func code(reading table: Expression) -> CodeObject {
    var part = query
    part.source = query.source.map { QueryPartitioning.replaceFirst($0, by: table) }
    return code(of: part)
  }

  private static func replaceFirst(_ source: TableSource, by table: Expression) -> TableSource {
    var result = source
    switch source.kind {
    case .table: result.kind = .table(table)
    case .join(let kind, let left, let right, let on, let using):
      result.kind = .join(kind, replaceFirst(left, by: table), right, on: on, using: using)
    case .product(let left, let right): result.kind = .product(replaceFirst(left, by: table), right)
    }
    return result
  }

  private func code(of part: SelectStatement) -> CodeObject {
    CodeObject(.expression(Expression(.select(part), span: part.span)), variables: code.variables)
  }
}
