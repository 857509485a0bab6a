import WeirRuntime
import WeirSyntax
import WeirTables

extension QueryRun {
  func source(_ written: TableSource, _ statement: SelectStatement) throws -> SeriesSource {
    let alias = written.alias?.seriesText
    switch written.kind {
    case .table(let expression):
      if case .select(let query) = expression.kind { return try derived(query, alias) }
      guard let name = expression.tableName else {
        throw ScriptError(.type, "a query on time-series tables reads tables", at: written.span)
      }
      do { return try named(name, alias) } catch { throw ScriptError(error, at: written.span) }
    case .join(let kind, let left, let right, let on, let names):
      let (left, right) = (try source(left, statement), try source(right, statement))
      if !names.isEmpty || written.isNatural {
        let names = written.isNatural ? try left.namesShared(with: right, at: written.span) : names
        return try JoinedSource(kind, left, right, using: names, context).source
      }
      if let nearest = try NearestJoin(kind, left, right, on: on, written.reach, context) { return nearest.source }
      guard kind != .cross || left.isOfSession || right.isOfSession, on != nil || kind == .inner || kind == .cross
      else {
        throw ScriptError(.unsupported, "time-series tables are joined by `join … on`", at: written.span)
      }
      return try JoinedSource(
        kind, left, right, conditions: on.map { [$0] } ?? [], isWhere: false, context
      ).source
    case .product(let left, let right):
      return try JoinedSource(
        .inner, source(left, statement), source(right, statement), conditions: statement.conditions, isWhere: true,
        context
      ).source
    }
  }

  private func named(_ name: QualifiedName, _ alias: String?) throws -> SeriesSource {
    if let table = context.variables[name.last.text]?.cell.table, name.last.text.contains(" ") {
      return try SeriesSource(ofSession: table.snapshot, name: alias, context.clock)
    }
    let database = name.parts.count == 2 ? name.parts[0].seriesText : context.owner.database
    if let database, InformationSchema.names.contains(database) {
      return try InformationSchema(context).source(name.last.seriesText, alias)
    }
    if let moment = context.moment, let source = try moment.source(name.last.seriesText, alias) { return source }
    let owner = try context.site.database(of: name, in: context.owner.database)
    if let view = owner.readView(name.last.seriesText) { return try rows(of: view, alias: alias) }
    var source =
      switch try context.site.tableOrFamily(name, in: context.owner.database) {
      case .table(let table): SeriesSource(table, name: alias)
      case .family(let family): SeriesSource(family, name: alias)
      }
    source.expiryInstant = context.site.now
    return source
  }

  /// The rows of a subquery.
  func derived(_ query: SelectStatement, _ alias: String?) throws -> SeriesSource {
    let result = try run(query)
    let columns = result.columns.map { SeriesSource.Column(name: $0.name, table: alias, type: $0.type) }
    var source = SeriesSource(columns, result.values, count: result.count, context.clock.precision)
    if query.order.first?.isDescending == true, let time = source.timeColumn {
      let times = result.values[time]
      let ticks = times.pointer(Int64.self)
      source.isDescending = (0..<result.count).dropFirst().allSatisfy { ticks[$0] <= ticks[$0 - 1] }
    }
    return source
  }
}

extension Expression {
  /// `t`, `db.t`
  var tableName: QualifiedName? {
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
