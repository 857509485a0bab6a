import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs one statement on time-series databases.
struct StatementRun {
  let site: SeriesSite
  let session: SessionContext
  let variables: CapturedVariables
  private var statementLegacy = LegacyRules.current
  /// Filled when the statement binds a stream.
  let bindings: BindingResults

  init(
    _ site: SeriesSite, _ session: SessionContext, _ variables: CapturedVariables,
    _ bindings: BindingResults = BindingResults()
  ) {
    (self.site, self.session, self.variables, self.bindings) = (site, session, variables, bindings)
  }

  /// The former meanings of the statement and of the stored code that it stands in.
  var legacy: LegacyRules { statementLegacy.combined(with: session.legacy) }

  func following(_ legacy: LegacyRules) -> StatementRun {
    var run = self
    run.statementLegacy = legacy
    return run
  }

  func context(_ precision: TimePrecision) -> QueryContext {
    var context = QueryContext(site, session, variables, precision)
    context.owner.legacy = legacy
    return context
  }

  /// The context of a stream, which outlives the session.
  func streamContext(_ precision: TimePrecision) -> QueryContext {
    var context = context(precision)
    context.owner.principal.identity = session.identityOfStoredCode
    context.caller = ScriptCaller(streamOf: session, bindings)
    return context
  }

  /// - Returns: what the statement shows; `.missing` for most.
  func run(_ statement: Statement) throws -> Cell {
    if legacy.combined(with: statement.legacy) != legacy { return try following(statement.legacy).run(statement) }
    switch statement.kind {
    case .createDatabase(let create): try createDatabase(create)
    case .use(let use): try self.use(use)
    case .createTable(let create): try createTable(create)
    case .createSubtables(let create): try createSubtables(create)
    case .alterTable(let alter): try alterTable(alter)
    case .drop(let drop): try self.drop(drop)
    case .insert(let insert): try InsertRun(self, InsertValues(insert)).run()
    case .delete(let delete): try self.delete(delete)
    case .createStream(let create) where create.isExplained: return try explain(create)
    case .createStream(let create): try createStream(create)
    case .pauseStream(let control): try pause(control)
    case .resumeStream(let control): try resume(control)
    case .recalculateStream(let again): try recalculate(again)
    case .maintainDatabase(let work): try maintain(work)
    // One process has no other nodes.
    case .placeNode: break
    case .setTimeZone(let name): session.zone.set(try zone(named: name))
    case .createNamed(let create): try self.create(create, at: statement.span)
    case .describe(let name): return try describe(name)
    case .show(let show): return try self.show(show)
    case .update(let update): try UpdateRun(self, update).run()
    // No results of queries are cached.
    case .resetQueryCache: break
    default: throw ScriptError(.unsupported, "this statement cannot be run on time-series tables", at: statement.span)
    }
    return .missing
  }

  // MARK: Databases

  private func createDatabase(_ create: CreateDatabaseStatement) throws {
    let name = create.name.last.seriesText
    guard !InformationSchema.names.contains(name), create.name.parts.count == 1 else {
      throw KernelError(.name, "a database cannot be called `\(name)`")
    }
    if site.isListed(name) {
      if create.ifNotExists { return }
      throw KernelError(existing: .database, "Database already exists: \(name)").hinting(session.memoryHint)
    }
    var precision = TimePrecision.milliseconds
    for option in create.options where option.keyword?.text.lowercased() == "precision" {
      guard let value = option.value, case .constant(.string(let literal)) = value.kind,
        let written = TimePrecision(rawValue: literal.text.lowercased())
      else {
        throw KernelError(.value, "the precision of a database must be 'ms', 'us' or 'ns'", rule: .databaseOption)
      }
      precision = written
    }
    try site.commit([
      .createDatabase(name, precision, syncDelay: try syncDelay(create.options)),
      .setRetention(database: name, try retention(Retention(), create.options)),
    ])
  }

  private func retention(_ old: Retention, _ options: [Argument]) throws -> Retention {
    var retention = old
    // A migration must not lose rows.
    if !LegacyRules(format: site.rules).ignoresRetention { try retention.read(options) }
    return retention
  }

  /// With `wal_level 2` statements reach the disk within `wal_fsync_period` milliseconds.
  /// - Returns: the value of `SeriesDatabase.syncDelay`.
  private func syncDelay(_ options: [Argument]) throws -> Int64? {
    func number(_ name: String, _ range: ClosedRange<Int64>) throws -> Int64? {
      guard let option = options.last(where: { $0.keyword?.text.lowercased() == name }) else { return nil }
      guard let number = option.value?.wholeNumber, range.contains(Int64(number)) else {
        throw KernelError(
          .value, "`\(name)` is a number from \(range.lowerBound) to \(range.upperBound)", rule: .databaseOption)
      }
      return Int64(number)
    }
    let (level, period) = (try number("wal_level", 1...2), try number("wal_fsync_period", 0...180_000))
    return level.map { $0 == 2 ? (period ?? 3000) * 1_000_000 : SeriesDatabase.neverSynced }
  }

  /// `alter`, `flush`, `trim` and `compact database`.
  private func maintain(_ statement: MaintenanceStatement) throws {
    guard let database = site.database(statement.database.seriesText) else {
      throw ScriptError(
        missing: .database, "Database not exist: \(statement.database.text)", at: statement.database.span)
    }
    try site.require(statement.work == .alter ? .alter : .describe, to: .series(database.name))
    switch statement.work {
    case .alter:
      guard !statement.options.isEmpty else { throw KernelError.arguments("`alter database` needs an option") }
      let names = statement.options.compactMap { $0.keyword?.text.lowercased() }
      guard !names.contains("precision") else {
        throw KernelError.value("the precision of a database cannot be changed")
      }
      let delay = try names.contains { $0.hasPrefix("wal_") } ? syncDelay(statement.options) : database.syncDelay
      try site.commit([
        .setSyncDelay(database: database.name, delay),
        .setRetention(database: database.name, try retention(database.retention, statement.options)),
      ])
    // The site runs these when the statement has released the lock.
    case .flush, .trim, .compact: return
    }
  }

  private func use(_ use: UseStatement) throws {
    guard case .moduleOrDatabase(let words) = use.target, let name = words.first?.seriesText else { return }
    guard site.isListed(name) || InformationSchema.names.contains(name) else {
      throw KernelError(missing: .database, "Database not exist: \(name)")
    }
    session.timeSeriesDatabase = name
  }

  // MARK: Tables

  private func createTable(_ create: CreateTableStatement) throws {
    let database = try site.database(of: create.name, in: session)
    let name = create.name.last.seriesText
    if create.ifNotExists, database.hasTable(name) { return try warnOfKeptTable(create, in: database) }
    if !create.tags.isEmpty, database.superTable(name) != nil {
      throw KernelError(existing: .superTable, "Table already exists: \(database.name).\(name)")
    }
    try database.requireNew(name)
    let columns = try self.columns(create.columns)
    guard let first = columns.first, first.type.form == .time else {
      throw KernelError(.type, "the first column of a time-series table must be a TIMESTAMP", rule: .firstColumn)
    }
    guard columns.count > 1 else {
      throw KernelError(.value, "a table needs at least one column besides the timestamp", rule: .columnCount)
    }
    if let json = columns.first(where: { $0.type.kind == .json }) {
      throw KernelError(.type, "`\(json.name)`: only a tag can be of the type JSON", rule: .jsonColumn)
    }
    let hasSecondKey = try self.hasSecondKey(create.columns, columns)
    let path = SeriesPath(database.name, name)
    let isFamily = create.kind == .superTable || create.kind == .table && !create.tags.isEmpty
    let options = try options(create.options, over: TableOptions(), isNewFamily: isFamily)
    if hasSecondKey, options.isVirtual || create.kind == .virtualTable {
      throw KernelError.virtualTable(name, "has no composite key")
    }
    let further =
      try create.kind == .virtualTable
      ? virtualEffects(of: create, columns, in: database, options) : options.effects(for: path)
    guard isFamily else {
      try site.commit([.createTable(path, columns: columns, tags: nil, hasSecondKey: hasSecondKey)] + further)
      return
    }
    let tags = try self.columns(create.tags)
    guard !tags.isEmpty else { throw KernelError.value("a super table needs at least one tag") }
    try requireDifferent(columns + tags)
    try site.commit([.createTable(path, columns: columns, tags: tags, hasSecondKey: hasSecondKey)] + further)
  }

  func columns(_ definitions: [ColumnDefinition]) throws -> [SeriesColumn] {
    let columns = try definitions.map { definition in
      do { return SeriesColumn(name: definition.name.seriesText, type: try DataType(definition.type)) } catch {
        throw ScriptError(error, at: definition.type.span)
      }
    }
    try requireDifferent(columns)
    return columns
  }

  /// - Parameter family: the super table that is altered, for whose columns and tags clients know other codes.
  func requireDifferent(_ columns: [SeriesColumn], in family: SuperTable? = nil) throws {
    var seen: Set<String> = [SeriesSource.tableName]
    for column in columns where !seen.insert(column.name).inserted {
      let cause = family.map { ErrorCause.existing($0.tags.contains { $0.name == column.name } ? .tag : .column) }
      throw KernelError(.name, "Column already exists: \(column.name)", cause: cause ?? .violated(.distinctColumns))
    }
  }

  private func hasSecondKey(_ definitions: [ColumnDefinition], _ columns: [SeriesColumn]) throws -> Bool {
    guard let place = definitions.firstIndex(where: \.isKey) else { return false }
    guard definitions.filter(\.isKey).count == 1, place <= 1 else {
      throw KernelError(.value, "only the second column can belong to the key", rule: .keyPosition)
    }
    guard place == 1 else { return false }
    guard columns[1].type.form.isInteger || columns[1].type.form == .text else {
      throw KernelError(.type, "the second column of a key must be an integer or a string", rule: .keyType)
    }
    return true
  }

  private func createSubtables(_ tables: [CreateSubtable]) throws {
    if let file = tables[0].file { return try createChildren(tables[0], from: file) }
    var planned: [(name: String, family: SuperTable, tags: [Scalar])] = []
    var further: [SeriesEffect] = []
    for table in tables {
      let database = try site.database(of: table.name, in: session)
      let name = table.name.last.seriesText
      if table.ifNotExists, database.hasTable(name) {
        // A JSON tag is checked all the same, as in TDengine. Other tags may have been altered since.
        let hasJSON = database.table(name)?.family?.tags.first?.type.kind == .json
        if hasJSON, table.columnSources == nil, !site.isRepeating { _ = try tags(table.clause, in: database) }
        if let known = database.table(name) {
          try reportIgnoredTags(table.clause, of: known, ValueReader(context(database.precision)))
        }
        continue
      }
      try database.requireNew(name)
      guard !planned.contains(where: { $0.name == name && $0.family.database === database }) else {
        throw KernelError(existing: .table, "Table already exists: \(name)")
      }
      let (family, tags, options) = try child(table, in: database)
      planned.append((name, family, tags))
      further += options.effects(for: SeriesPath(database.name, name))
    }
    let created: [SeriesEffect] = planned.map {
      .createChildren(SeriesPath($0.family), [InsertPart.NewChild(name: $0.name, tags: $0.tags)])
    }
    try site.commit(created + further)
  }

  private func child(
    _ table: CreateSubtable, in database: SeriesDatabase
  ) throws -> (family: SuperTable, tags: [Scalar], options: TableOptions) {
    if table.columnSources != nil { return try virtualChild(table, in: database) }
    let (family, tags) = try self.tags(table.clause, in: database)
    if family.options.isVirtual { throw KernelError.virtualTable(family.name, "gets children by `create vtable`") }
    return (family, tags, try options(table.clause.options, over: TableOptions()))
  }

  /// The super table of a `using` clause, and a value for each of its tags.
  func tags(_ clause: SubtableClause, in database: SeriesDatabase) throws -> (SuperTable, [Scalar]) {
    let owner = clause.superTable.parts.count == 2 ? try site.database(of: clause.superTable, in: session) : database
    guard let family = owner.superTable(clause.superTable.last.seriesText), owner === database else {
      throw KernelError(missing: .table, "Table does not exist: \(database.name).\(clause.superTable.last.text)")
    }
    let places =
      try clause.tagNames.isEmpty
      ? Array(family.tags.indices)
      : clause.tagNames.map { name in
        guard let place = family.tags.index(of: name) else {
          throw ScriptError(missing: .tag, "there is no tag `\(name.text)`", at: name.span)
        }
        return place
      }
    guard places.count == clause.tagValues.count, Set(places).count == places.count else {
      throw KernelError(.arguments, "\(places.count) tags get \(clause.tagValues.count) values", rule: .tagCount)
        .hinting("give one value for each tag")
    }
    var tags = [Scalar](repeating: .null, count: family.tags.count)
    let reader = ValueReader(context(database.precision))
    for (place, value) in zip(places, clause.tagValues) {
      tags[place] = try reader.value(value, for: family.tags[place])
    }
    return (family, tags)
  }
}
