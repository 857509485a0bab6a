import WeirRuntime
import WeirSyntax
import WeirTables

// `create vtable` and `alter vtable`. The table itself is made and altered as any other; these add its sources.
extension StatementRun {
  /// The effects that make a new table a virtual one, with the sources and tags of its statement.
  func virtualEffects(
    of create: CreateTableStatement, _ columns: [SeriesColumn], in database: SeriesDatabase, _ written: TableOptions
  ) throws -> [SeriesEffect] {
    var options = written
    options.isVirtual = true
    options.ownTags = try self.columns(create.tags)
    try requireDifferent(columns + options.ownTags)
    guard options.ownTags.count == 1 || !options.ownTags.contains(where: { $0.type.kind == .json }) else {
      throw KernelError(.type, "a JSON tag is the only tag of its table", rule: .singleJSONTag)
    }
    if let source = create.columns[0].source { throw Self.timeHasNoSource(at: source.span) }
    try addSources(of: create.columns, to: &options, of: nil, in: database)
    let values = try zip(create.tags, options.ownTags).map { definition, tag -> Scalar in
      guard definition.source != nil || definition.value != nil else {
        throw ScriptError(.value, "the tag `\(tag.name)` needs `=` or `from`", at: definition.name.span)
      }
      return try setTag(tag, to: definition.value, from: definition.source, in: &options, of: nil, database)
    }
    let path = SeriesPath(database.name, create.name.last.seriesText)
    return [.setOptions(path, options)] + (values.isEmpty ? [] : [.setTags(path, values)])
  }

  /// The super table, tags and options of a new virtual child table.
  @_optimize(size)
  func virtualChild(
    _ create: CreateSubtable, in database: SeriesDatabase
  ) throws -> (family: SuperTable, tags: [Scalar], options: TableOptions) {
    var clause = create.clause
    if let family = database.superTable(clause.superTable.last.seriesText) {
      clause.tagNames = tagNames(of: create, family)
    }
    let sources = clause.tagValues.enumerated().map { create.tagSources[$0]?.source ?? $1.sourceName }
    for index in sources.indices where sources[index] != nil { clause.tagValues[index].kind = .constant(.null) }
    let (family, written) = try tags(clause, in: database)
    var values = written
    guard family.options.isVirtual else {
      throw ScriptError(.type, "`\(family.name)` was not made with `virtual 1`", at: clause.superTable.span)
    }
    var options = TableOptions(isVirtual: true)
    for (index, definition) in (create.columnSources ?? []).enumerated() {
      let place = try definition.name.map { try self.place($0, in: family.columns) } ?? index + 1
      let span = definition.source.span
      guard place > 0 else { throw Self.timeHasNoSource(at: span) }
      guard place < family.columns.count, options.columnSources[family.columns[place].name] == nil else {
        throw ScriptError(.value, "`\(family.name)` has no column left for this source", at: span)
      }
      let column = family.columns[place]
      options.columnSources[column.name] = try checked(definition.source, for: column, of: nil, in: database).path
    }
    for case let (name, source?) in zip(clause.tagNames, sources) {
      let place = try place(name, in: family.tags)
      values[place] = try setTag(family.tags[place], to: nil, from: source, in: &options, of: nil, database)
    }
    return (family, values, options)
  }

  /// The tag that each value is for: the one before `from`, else the one called like its source, else by position.
  private func tagNames(of create: CreateSubtable, _ family: SuperTable) -> [Identifier] {
    let clause = create.clause
    let listed =
      clause.tagNames.isEmpty
      ? family.tags.map { Identifier($0.name, span: clause.superTable.span, isQuoted: true) } : clause.tagNames
    let indices = clause.tagValues.indices
    let named = indices.compactMap { create.tagSources[$0]?.name }
    guard listed.count == indices.count else { return named.count == indices.count ? named : listed }
    let alike = indices.map { create.tagSources[$0].map { $0.name ?? $0.source.last } ?? listed[$0] }
    if Set(alike.map(\.seriesText)) == Set(listed.map(\.seriesText)) { return alike }
    return indices.map { create.tagSources[$0]?.name ?? listed[$0] }
  }

  /// The effects of a change that only a virtual table has, or that concerns its sources; nil for any other change.
  func virtualEffects(of change: AlterTableStatement.Change, on found: SeriesSite.Found) throws -> [SeriesEffect]? {
    guard case .table(let table) = found, table.isVirtual else {
      guard change.namesSource else { return nil }
      throw KernelError.type("only the columns and tags of a virtual table or child table have sources")
    }
    var options = table.options
    let (path, database) = (found.path, table.database)
    switch change {
    case .setSource(let name, let source):
      let index = try place(name, in: table.columns)
      guard index > 0 else { throw Self.timeHasNoSource(at: name.span) }
      let column = table.columns[index]
      options.columnSources[column.name] = try source.map { try checked($0, for: column, of: table, in: database).path }
      return [.setOptions(path, options)]
    case .setTags(let settings):
      var values = table.tags
      for setting in settings {
        guard let index = setting.column.seriesName.flatMap({ table.tagColumns.index(of: $0) }) else {
          throw ScriptError(missing: .tag, "there is no such tag", at: setting.column.span)
        }
        values[index] = try setTag(
          table.tagColumns[index], to: setting.value, from: setting.value.sourceName, in: &options, of: table, database)
      }
      return [.setOptions(path, options), .setTags(path, values)]
    default: return table.family == nil ? try schemaEffects(of: change, on: table) : nil
    }
  }

  /// The same for the columns and tags of a virtual table without a super table.
  private func schemaEffects(of change: AlterTableStatement.Change, on table: SeriesTable) throws -> [SeriesEffect]? {
    var options = table.options
    let path = SeriesPath(table)
    switch change {
    case .addColumns(let definitions):
      try requireDifferent(table.columns + options.ownTags + columns(definitions))
      try addSources(of: definitions, to: &options, of: table, in: table.database)
      let added = try changes(change, of: SeriesSite.Found.table(table).altered)
      return added.map { SeriesEffect.alter(path, $0) } + [.setOptions(path, options)]
    case .renameColumn(_, let new):
      try requireDifferent(options.ownTags + [SeriesColumn(name: new.seriesText, type: .int)])
      return nil
    case .modifyColumn(let definition)
    where options.columnSources[definition.name.seriesText] != nil || change.namesSource:
      throw KernelError.type("a column has the type of its source: write `alter column … set null` first")
    case .addTag(let definition):
      let tag = try columns([definition])[0]
      options.ownTags.append(tag)
      try requireDifferent(table.columns + options.ownTags)
      guard !options.ownTags.contains(where: { $0.type.kind == .json }) else {
        throw KernelError(.type, "a JSON tag is the only tag of its table, and is made with it", rule: .singleJSONTag)
      }
      let value = try setTag(
        tag, to: definition.value, from: definition.source, in: &options, of: table, table.database)
      return [.setOptions(path, options), .setTags(path, table.tags + [value])]
    case .dropTag(let name):
      let tag = options.ownTags.remove(at: try place(name, in: table.tagColumns))
      options.tagSources[tag.name] = nil
      return [.setOptions(path, options)]
    case .renameTag, .modifyTag:
      throw KernelError.virtualTable(table.name, "takes `add tag`, `set tag` and `drop tag` for its tags")
    default: return nil
    }
  }

  // MARK: Sources

  private static func timeHasNoSource(at span: SourceSpan) -> ScriptError {
    ScriptError(.value, "the timestamps of a virtual table are those of its sources, and take no `from`", at: span)
  }

  private func addSources(
    of definitions: [ColumnDefinition], to options: inout TableOptions, of owner: SeriesTable?,
    in database: SeriesDatabase
  ) throws {
    for (definition, column) in zip(definitions, try columns(definitions)) {
      if let value = definition.value { throw ScriptError(.value, "only a tag takes `=`", at: value.span) }
      guard let source = definition.source else { continue }
      options.columnSources[column.name] = try checked(source, for: column, of: owner, in: database).path
    }
  }

  /// Gives a tag a source, or else takes its source away.
  /// - Returns: the value that the tag has then.
  private func setTag(
    _ tag: SeriesColumn, to value: Expression?, from source: QualifiedName?, in options: inout TableOptions,
    of owner: SeriesTable?, _ database: SeriesDatabase
  ) throws -> Scalar {
    guard let source else {
      options.tagSources[tag.name] = nil
      return try value.map { try ValueReader(context(database.precision)).value($0, for: tag) } ?? .null
    }
    let (path, found) = try checked(source, for: tag, of: owner, in: database, isTag: true)
    options.tagSources[tag.name] = path
    return try site.value(ofTag: found)
  }

  private func checked(
    _ name: QualifiedName, for target: SeriesColumn, of owner: SeriesTable?, in database: SeriesDatabase,
    isTag: Bool = false
  ) throws -> (path: ColumnPath, source: TableColumn) {
    do {
      let table = QualifiedName(parts: Array(name.qualifiers))
      // Readers of the virtual table need no right on its sources, so its author has to have it.
      let home = try site.tableOrFamily(table, in: session, for: .read).database
      let path = ColumnPath(database: home.name, table: table.last.seriesText, column: name.last.seriesText)
      return (path, try site.checkSource(path, for: target, of: owner, in: database, isTag: isTag))
    } catch { throw ScriptError(error, at: name.span) }
  }
}

extension AlterTableStatement.Change {
  fileprivate var namesSource: Bool {
    let definitions: [ColumnDefinition]
    switch self {
    case .setSource: return true
    case .addColumns(let columns): definitions = columns
    case .modifyColumn(let column), .addTag(let column), .modifyTag(let column): definitions = [column]
    default: return false
    }
    return definitions.contains { $0.source != nil || $0.value != nil }
  }
}

extension Expression {
  /// `t.g` or `db.t.g` in the place of a tag's value; nil for any other expression.
  fileprivate var sourceName: QualifiedName? {
    guard case .member(let table, let member) = kind, let name = table.tableName, let last = member.identifier(at: span)
    else { return nil }
    return QualifiedName(parts: name.parts + [last])
  }
}
