import WeirRuntime
import WeirSyntax
import WeirTables

extension QueryRun {
  /// - Parameter conditions: those that hold for all rows that the query takes of this source.
  func source(
    _ written: TableSource, _ statement: SelectStatement, where conditions: [Expression] = []
  ) throws -> SeriesSource {
    let alias = written.alias?.seriesText
    switch written.kind {
    case .table(let expression):
      if case .select(let subquery) = expression.kind {
        let query = try TableProjection.narrowing(subquery, by: statement, conditions, context)
        return try statement.callsSequenceFunction ? timedRows(of: query, alias) : derived(query, alias)
      }
      if case .inlineTable(let table) = expression.kind {
        do { return try InlineSource.read(table, alias: alias, context) } catch {
          throw ScriptError(error, at: expression.span)
        }
      }
      guard let name = expression.tableName else {
        throw ScriptError(.type, "a query on time-series tables reads tables", at: written.span)
      }
      do { return try named(name, alias) } catch { throw ScriptError(error, at: written.span) }
    case .join(let kind, let left, let right, let on, let names):
      let (left, right, context) = try sides(left, right, statement)
      if !names.isEmpty || written.isNatural {
        let names = written.isNatural ? try left.namesShared(with: right, at: written.span) : names
        return try SeriesJoin(kind, left, right, using: names, context).source(where: conditions)
      }
      guard kind != .cross || left.isOfSession || right.isOfSession,
        on != nil || kind == .inner || kind == .cross || kind.isByNearness
      else {
        throw ScriptError(.unsupported, "time-series tables are joined by `join … on`", at: written.span)
      }
      return try SeriesJoin(kind, left, right, on: on.map { [$0] } ?? [], filters: conditions, written.reach, context)
        .source(where: conditions)
    case .product(let left, let right):
      let (left, right, context) = try sides(left, right, statement)
      return try SeriesJoin(.inner, left, right, on: statement.conditions, isWhere: true, nil, context)
        .source(where: conditions)
    }
  }

  /// The sources of a join and its context, all in the finer precision.
  private func sides(
    _ left: TableSource, _ right: TableSource, _ statement: SelectStatement
  ) throws -> (SeriesSource, SeriesSource, QueryContext) {
    let (left, right) = (try source(left, statement), try source(right, statement))
    let operands = try context.precisionOfOperands(in: statement)
    let own = try context.counting(in: max(left.precision, right.precision, operands))
    return (try left.counting(in: own.clock.precision), try right.counting(in: own.clock.precision), own)
  }

  private func named(_ name: QualifiedName, _ alias: String?) throws -> SeriesSource {
    if let value = context.ordinaryTable(name) {
      if let view = try value.cell.segmentedTable?.partitions().counted() {
        return try SeriesSource(ofSession: view.shape, view, name: alias, context.clock)
      }
      if let table = value.cell.table?.snapshot {
        let parts = ColumnSlices(table.columns, rowCount: table.rowCount)
        return try SeriesSource(ofSession: table, parts, name: alias, context.clock)
      }
    }
    if let moment = context.moment, let source = try moment.source(name.last.seriesText, alias) {
      return try moment.showingWindow(try source.frozen(now: context.nowNanoseconds))
    }
    switch try QuerySources.entry(name, context) {
    case .view(let view): return try rows(of: view, alias: alias)
    case .rows(var source):
      if let alias { for index in source.columns.indices { source.columns[index].table = alias } }
      return try context.moment?.showingWindow(source) ?? source
    }
  }

  /// The rows of a subquery.
  func derived(_ query: SelectStatement, _ alias: String?) throws -> SeriesSource {
    let result = try run(query, maySpill: true)
    let columns = result.columns.enumerated().map { index, column in
      SeriesSource.Column(
        name: column.name, table: alias, type: column.type, isUntyped: result.untypedColumns.contains(index))
    }
    let parts = try result.spilled?.source() ?? ColumnSlices(result.values, rowCount: result.count)
    var source = SeriesSource(columns, result.precision) { _ in parts }
    if !context.owner.legacy.ignoresDrivingTime {
      source.drivingTimeColumn = try drivingTimeColumn(of: query, columns)
    }
    if query.order.first?.isDescending == true, let time = source.timeColumn {
      var previous = Int64.max
      source.isDescending = try (0..<parts.count).allSatisfy { part in
        try parts.open(part).column(time).words.allSatisfy { tick in
          defer { previous = tick }
          return tick <= previous
        }
      }
    }
    return source
  }
}

extension QueryRun {
  /// The index of the result column with the timestamps of an outer join's driving table; nil for other queries, and
  /// for one that is ordered by something else.
  fileprivate func drivingTimeColumn(of query: SelectStatement, _ columns: [SeriesSource.Column]) throws -> Int? {
    guard case .join(let kind, let left, let right, _, _) = query.source?.kind,
      ![.inner, .cross, .full].contains(kind),
      query.window == nil, query.setOperations.isEmpty, case let driving = kind.keepsRight ? right : left,
      driving.expression?.tableName != nil, case let table = try source(driving, query), table.store != nil
    else { return nil }
    let time = table.columns[0]
    func isTime(_ expression: Expression) -> Bool {
      if case .starOf(let name) = expression.kind { return name.seriesName?.seriesText == time.table }
      return expression.columnReference.map { $0.table == time.table && $0.name == time.name } ?? false
    }
    let items = query.items.map(\.expression)
    guard query.order.first.map({ isTime($0.expression) }) != false, let item = items.firstIndex(where: isTime)
    else { return nil }
    let followsWildcard = items[..<item].contains(where: \.isWildcard)
    if followsWildcard, items[item...].contains(where: \.isWildcard) { return nil }
    let index = followsWildcard ? columns.count - items.count + item : item
    return columns.indices.contains(index) && columns[index].type.form == .time ? index : nil
  }
}

extension Expression {
  /// `t`, `db.t`
  package var tableName: QualifiedName? {
    if let name = seriesName { return QualifiedName(parts: [name]) }
    guard case .member(let database, let member) = kind, let first = database.seriesName,
      let last = member.identifier(at: span)
    else { return nil }
    return QualifiedName(parts: [first, last])
  }
}

extension SeriesSource {
  /// What `natural join` joins by.
  fileprivate func namesShared(with other: SeriesSource, at span: SourceSpan) throws -> [Identifier] {
    let others = Set(other.columns.filter(\.isListed).map(\.name))
    let names = columns.filter { $0.isListed && others.contains($0.name) }
    guard !names.isEmpty else {
      throw ScriptError(.name, "the tables of the natural join have no column in common", at: span)
    }
    return names.map { Identifier($0.name, span: span) }
  }
}
