import WeirRuntime
import WeirSeries
import WeirSyntax

/// Applies every `PortabilityRule` to a statement, before it runs.
struct PortabilityCheck {
  let session: SessionContext
  /// Nil where only the text is checked. Otherwise the task holds the lock of the site.
  let site: SeriesSite?

  init(_ session: SessionContext, tablesOf site: SeriesSite?) {
    self.session = session
    self.site = site
  }

  /// At most one refusal for each rule.
  func refusals(of statement: Statement) -> [ScriptError] {
    var queries = statement.queries.flatMap(checked)
    if case .createStream = statement.kind { for index in queries.indices { queries[index].isOfStream = true } }
    let aliases = queries.flatMap(\.select.items).flatMap(\.aliases).map { CheckedName($0, bytesMax: nil, session) }
    let names = CheckedName.all(in: statement, session) + aliases
    let values = values(of: statement)
    return PortabilityRule.all.compactMap { rule in
      let span: SourceSpan? =
        switch rule.check {
        case .statement(let find): find(statement, self)
        case .name(let isRefused): names.first(where: isRefused)?.identifier.span
        case .value(let isRefused): values.first { isRefused($0.value, $0.type) }?.value.span
        case .query(let find): queries.compactMap(find).first
        case .expression(let isRefused):
          queries.compactMap { query in query.parts.first { isRefused($0, query) }?.span }.first
        case .join(let isRefused):
          queries.compactMap { query in query.joins.first { isRefused($0, query) }?.source.span }.first
        case .stream(let find): statement.olderStream.flatMap { stream in queries.first.flatMap { find(stream, $0) } }
        case .binding: nil
        }
      return span.map(rule.limit.refusal)
    }
  }

  /// Nil for a view and for a missing table, which the statement reports when it runs.
  func table(_ name: QualifiedName) -> SeriesSite.Found? {
    guard let database = database(of: name) else { return nil }
    let wanted = name.last.seriesText
    return database.table(wanted).map { .table($0) } ?? database.superTable(wanted).map { .family($0) }
  }

  func database(of table: QualifiedName) -> SeriesDatabase? {
    database(table.qualifiers.first?.seriesText ?? session.timeSeriesDatabase)
  }

  func database(_ name: String?) -> SeriesDatabase? { name.flatMap { site?.database($0) } }

  /// A query, then the queries within it.
  private func checked(_ select: SelectStatement) -> [CheckedQuery] {
    let query = CheckedQuery(select, self)
    let operands = query.parts + (select.source?.tables ?? [])
    return [query] + (select.setOperations.map(\.query) + operands.compactMap(\.subquery)).flatMap(checked)
  }

  // MARK: Values

  private typealias TypedValue = (value: Expression, type: DataType?)

  /// The values that a statement gives to columns and tags.
  private func values(of statement: Statement) -> [TypedValue] {
    switch statement.kind {
    case .insert(let insert): return insert.targets.flatMap { ($0.subtable.map(tags) ?? []) + rows(of: $0) }
    case .createSubtables(let tables): return tables.flatMap { tags($0.clause) }
    case .alterTable(let alter):
      let tags = table(alter.table)?.tagColumns ?? []
      return alter.tagSettings.map { setting in
        (setting.value, setting.column.seriesName.flatMap { tags.index(of: $0) }.map { tags[$0].type })
      }
    default: return []
    }
  }

  private func tags(_ clause: SubtableClause) -> [TypedValue] {
    typed(clause.tagValues, clause.tagNames, among: table(clause.superTable)?.tagColumns ?? [])
  }

  private func rows(of target: InsertStatement.Target) -> [TypedValue] {
    guard case .values(let rows) = target.rows else { return [] }
    let found = (target.subtable?.superTable ?? target.table.tableName).flatMap(table)
    let columns = found.map { $0.shape.columns + $0.shape.tags } ?? []
    return rows.flatMap { typed($0, target.columns, among: columns) }
  }

  private func typed(_ values: [Expression?], _ names: [Identifier], among columns: [SeriesColumn]) -> [TypedValue] {
    let types: [DataType?] =
      names.isEmpty ? columns.map(\.type) : names.map { columns.index(of: $0).map { columns[$0].type } }
    return values.enumerated().compactMap { index, value in
      value.map { ($0, index < types.count ? types[index] : nil) }
    }
  }
}

extension SeriesSite.Found {
  /// The tags of a super table or of a child.
  fileprivate var tagColumns: [SeriesColumn] {
    switch self {
    case .table(let table): table.tagColumns
    case .family(let family): family.tags
    }
  }
}

extension Statement {
  fileprivate var queries: [SelectStatement] {
    switch kind {
    case .expression(let expression): [expression.subquery].compactMap(\.self)
    case .createStream(let create): [create.query].compactMap(\.self)
    case .createNamed(let create): [create.query].compactMap(\.self)
    default: []
    }
  }

  fileprivate var olderStream: CreateStreamStatement? {
    if case .createStream(let create) = kind, create.event == nil { create } else { nil }
  }
}

extension TableSource {
  fileprivate var tables: [Expression] {
    switch kind {
    case .table(let table): [table]
    case .join(_, let left, let right, _, _), .product(let left, let right): left.tables + right.tables
    }
  }
}
