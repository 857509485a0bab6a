import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  // MARK: Drop

  func drop(_ drop: DropStatement) throws {
    switch drop.kind {
    case .database:
      let databases = try drop.names.compactMap { name -> SeriesDatabase? in
        if let database = site.database(name.last.seriesText) { return database }
        if drop.ifExists { return nil }
        throw KernelError(missing: .database, "Database not exist: \(name.last.text)")
      }
      let topics = site.topics.filter { topic in databases.contains { $0.name == topic.database } }
      try site.commit(databases.map { .dropDatabase($0.name) })
      if !topics.isEmpty, !site.isRepeating {
        site.tell("`drop database` has also dropped its topics: " + topics.map(\.name).joined(separator: ", "))
      }
      if databases.contains(where: { $0.name == session.timeSeriesDatabase }) { session.timeSeriesDatabase = nil }
    case .stream: try dropStreams(drop)
    case .index: break
    case .tsma: site.tell("`drop tsma` changes nothing: Weir keeps no TSMAs")
    case .view: try dropViews(drop)
    case .topic: try dropTopics(drop)
    case .consumerGroup: try dropConsumerGroup(drop)
    default: try dropTables(drop)
    }
  }

  /// All of them, or none.
  private func dropTables(_ drop: DropStatement) throws {
    var found: [SeriesSite.Found] = []
    for name in drop.names {
      do {
        let one = try site.tableOrFamily(name, in: session, for: .drop)
        if let store = one.ownStore, let stream = site.network.streams.first(where: { $0.writes(to: store) }) {
          throw KernelError(
            .value, "Stream must be dropped first: `\(stream.name)` writes to \(name.last.text)", rule: .unusedByStreams)
        }
        if case .table = one, drop.kind == .superTable {
          throw KernelError(missing: .superTable, "STable not exist: \(name.last.text)")
        }
        if drop.kind == .virtualTable {
          guard case .table(let table) = one, table.isVirtual else { throw Self.notVirtual(name) }
        }
        found.append(one)
      } catch let error as KernelError where error.kind == .name {
        if drop.ifExists { continue }
        let isSuperTable = drop.kind == .superTable && error.cause == .missing(.table)
        throw isSuperTable ? error.caused(by: .missing(.superTable)) : error
      }
    }
    try self.drop(found)
  }

  /// Drops tables in one commit, with the output tables that go with them.
  func drop(_ found: [SeriesSite.Found]) throws {
    // Children go before their super tables, and each table once.
    var (tables, families): ([SeriesTable], [SuperTable]) = ([], [])
    var seen: Set<ObjectIdentifier> = []
    func add(_ table: SeriesTable) throws {
      guard seen.insert(ObjectIdentifier(table)).inserted else { return }
      tables.append(table)
      for output in try outputs(droppedWith: table) { try add(output) }
    }
    for one in found {
      switch one {
      case .table(let table): try add(table)
      case .family(let family): if seen.insert(ObjectIdentifier(family)).inserted { families.append(family) }
      }
    }
    try site.commit((tables.map(SeriesPath.init) + families.map(SeriesPath.init)).map { .dropTable($0) })
  }

  /// The tables that streams with `delete_output_table` have made for a child.
  private func outputs(droppedWith table: SeriesTable) throws -> [SeriesTable] {
    try site.network.streams.flatMap { stream -> [SeriesTable] in
      guard stream.source.reads(table), let core = stream.core as? EventStreamCore else { return [] }
      if core.plan.options.dropsOutput { stream.catchUp() }
      return try core.keysToDrop(with: table).compactMap(stream.target.knownChild)
    }
  }

  // MARK: Describe

  /// The columns of a table, then the tags.
  func describe(_ name: QualifiedName) throws -> Cell {
    if let columns = try InformationSchema(site, context(.milliseconds)).columns(of: name) {
      return try described(columns, tags: [], hasSecondKey: false)
    }
    if let view = try site.database(of: name, in: session).readView(name.last.seriesText) {
      try site.require(.read, to: view.secured)
      let columns = try QueryRun(context: context(.milliseconds)).rows(of: view, alias: nil).columns
      return try described(
        columns.map { SeriesColumn(name: $0.name, type: $0.type) }, tags: [], hasSecondKey: false)
    }
    switch try site.tableOrFamily(name, in: session, for: .describe) {
    case .table(let table):
      let sources: [ColumnPath?] =
        table.columns.map { table.options.columnSources[$0.name] }
        + table.tagColumns.map { table.options.tagSources[$0.name] }
      return try described(
        table.columns, tags: table.tagColumns, hasSecondKey: table.hasSecondKey,
        sources: table.isVirtual ? sources : nil)
    case .family(let family):
      return try described(family.columns, tags: family.tags, hasSecondKey: family.hasSecondKey)
    }
  }

  private func described(
    _ columns: [SeriesColumn], tags: [SeriesColumn], hasSecondKey: Bool, sources: [ColumnPath?]? = nil
  ) throws -> Cell {
    let all = columns + tags
    let notes = all.indices.map { $0 >= columns.count ? "TAG" : $0 == 1 && hasSecondKey ? "COMPOSITE KEY" : "" }
    var shown: [Vector] = [
      try StringVector(all.map(\.name)), try StringVector(all.map(\.type.name)),
      try ValueForm.integer.vector(all.map { Word($0.type.size) }, TextPool()).cast(to: .int),
      try StringVector(notes),
    ]
    if let sources { shown.append(try StringVector(sources.map { $0?.description ?? "" })) }
    return .table(try Table(names: Array(["field", "type", "length", "note", "ref"][..<shown.count]), columns: shown))
  }

  // MARK: Show

  func show(_ show: ShowStatement) throws -> Cell {
    if let shown = try showInSystemDatabase(show) { return shown }
    if let shown = try showVirtual(show) { return shown }
    switch show.words {
    case ["databases"]: return try list("name", InformationSchema.names.sorted() + site.databases.map(\.name), show)
    case ["user", "databases"]: return try list("name", site.databases.map(\.name), show)
    case ["system", "databases"]: return try list("name", InformationSchema.names.sorted(), show)
    case ["create", "database"]:
      guard !show.names.isEmpty else { break }
      let database = try shownDatabase(show)
      return try declared(
        database.name,
        "CREATE DATABASE `\(database.name)`\(database.retention.options) PRECISION '\(database.precision.rawValue)'"
          + (database.syncDelay == nil ? "" : " WAL_LEVEL \(database.walLevel)")
          + (database.fsyncPeriod.map { " WAL_FSYNC_PERIOD \($0)" } ?? ""))
    case ["alive"], ["cluster", "alive"]:
      let status = try ValueForm.integer.vector([1], TextPool())
      return .table(try Table(names: ["status"], columns: [session.prefersTimeSeries ? status.cast(to: .int) : status]))
    case ["table", "tags"]:
      guard let name = show.table else { break }
      return try tagTable(of: name, columns: show.columns)
    case ["streams"]:
      let database = show.names.isEmpty ? nil : try shownDatabase(show).name
      return try list(
        "stream_name", site.streams.filter { database == nil || $0.database == database }.map(\.name), show)
    case ["create", "stream"]:
      guard let name = show.names.first, let stream = try stream(name, ifExists: false) else { break }
      return .table(
        try Table(
          names: ["stream", "create_stream"],
          columns: [try StringVector([stream.name]), try StringVector([stream.text])]))
    case ["tables"], ["child", "tables"], ["normal", "tables"]:
      let tables = try shownDatabase(show).tables.filter { table in
        !table.isVirtual && (show.words[0] == "tables" || (table.family == nil) == (show.words[0] == "normal"))
      }
      return try list("table_name", tables.map(\.name), show)
    case ["stables"]: return try list("stable_name", try shownDatabase(show).superTables.map(\.name), show)
    case ["create", "table"], ["create", "stable"]:
      guard let name = show.names.first else { break }
      return try declaration(name)
    case ["views"]: return try views(try shownDatabase(show).views, show)
    case ["create", "view"]:
      guard let name = show.names.first else { break }
      guard let view = try site.database(of: name, in: session).view(name.last.seriesText) else {
        throw KernelError(missing: .view, "View not exist: \(name.last.text)")
      }
      try site.require(.read, to: view.secured)
      return try declared(view.name, view.definition.text, isView: true)
    case ["tags"]:
      guard let name = show.table else { break }
      return try tags(of: name)
    default:
      if let table = StatementRun.systemTables[show.words.joined(separator: " ")] { return try system(table) }
      throw KernelError.unsupported("Weir does not have TDengine's `show \(show.words.joined(separator: " "))`")
    }
    throw KernelError.unsupported("`show \(show.words.joined(separator: " "))` has nothing to show here")
  }

  /// The tables, super tables or views of `information_schema` or `performance_schema`; nil for any other statement.
  private func showInSystemDatabase(_ show: ShowStatement) throws -> Cell? {
    guard let database = show.names.first?.last.seriesText ?? session.timeSeriesDatabase,
      InformationSchema.names.contains(database)
    else { return nil }
    switch show.words {
    case ["tables"]: return try list("table_name", InformationSchema.tableNames(in: database), show)
    case ["stables"]: return try list("stable_name", [], show)
    case ["views"]: return try views([], show)
    default: return nil
    }
  }

  /// What `show` gives from the tables of `information_schema`.
  private static let systemTables = [
    "dnodes": "ins_dnodes", "mnodes": "ins_mnodes", "snodes": "ins_snodes", "cluster": "ins_cluster",
    "vgroups": "ins_vgroups", "users": "ins_users", "functions": "ins_functions", "topics": "ins_topics",
    "user privileges": "ins_user_privileges",
    "indexes": "ins_indexes", "queries": "perf_queries", "connections": "perf_connections",
    "apps": "perf_apps", "consumers": "perf_consumers", "qnodes": "ins_qnodes", "subscriptions": "ins_subscriptions",
    "transactions": "perf_trans", "tsmas": "ins_tsmas",
    "variables": "ins_configs", "local variables": "ins_configs", "cluster variables": "ins_configs",
  ]

  private func system(_ table: String) throws -> Cell {
    let context = context(.milliseconds)
    var query = SelectStatement()
    query.items = [SelectItem(expression: Expression(.star))]
    let name = QualifiedName(parts: [InformationSchema.name, table].map { Identifier($0, span: .none) })
    query.source = TableSource(.table(name.expression), span: .none)
    return .table(try QueryRun(context: context).run(query).table(context.clock))
  }

  /// The name and tags of a child table, or of all children of a super table.
  /// - Parameter columns: those to show; empty for all.
  private func tagTable(of name: QualifiedName, columns: [Identifier]) throws -> Cell {
    let (tags, database): ([SeriesColumn], SeriesDatabase) =
      switch try site.tableOrFamily(name, in: session) {
      case .family(let family): (family.tags, family.database)
      case .table(let table): (table.tagColumns, table.database)
      }
    guard !tags.isEmpty else { throw KernelError.value("only super tables and child tables have tags") }
    let context = context(database.precision)
    var query = SelectStatement()
    query.readsTags = true
    let all: [String] = [SeriesSource.tableName] + tags.map(\.name)
    if let unknown = columns.first(where: { !all.contains($0.seriesText) }) {
      throw ScriptError(missing: .tag, "there is no tag `\(unknown.text)`", at: unknown.span)
    }
    query.items = (columns.isEmpty ? all : columns.map(\.seriesText)).map {
      SelectItem(expression: Expression(.quotedColumn($0)))
    }
    query.source = TableSource(.table(name.expression), span: .none)
    return .table(try QueryRun(context: context).run(query).table(context.clock))
  }

  func shownDatabase(_ show: ShowStatement) throws -> SeriesDatabase {
    guard let name = show.names.first else { return try site.databaseInUse(session.timeSeriesDatabase) }
    guard let database = site.database(name.last.seriesText) else {
      throw KernelError(missing: .database, "Database not exist: \(name.last.text)")
    }
    return database
  }

  func list(_ column: String, _ names: [String], _ show: ShowStatement) throws -> Cell {
    .table(try Table(names: [column], columns: [try StringVector(names.filter(try matcher(of: show)))]))
  }

  /// Whether a name fits the `like` of a statement.
  private func matcher(of show: ShowStatement) throws -> (String) throws -> Bool {
    guard let pattern = show.pattern,
      case .text(let text) = try context(.milliseconds).constants.bind(pattern).scalar(now: 0)
    else { return { _ in true } }
    return WildcardPattern(like: text).matches(lowering:)
  }

  private func views(_ views: [SeriesView], _ show: ShowStatement) throws -> Cell {
    let (schema, matches) = (InformationSchema(site, context(.milliseconds)), try matcher(of: show))
    let content = schema.views(try views.filter { try matches($0.name) })
    return .table(try schema.shown(InformationSchema.arranged(content, as: "ins_views")))
  }

  private func tags(of name: QualifiedName) throws -> Cell {
    guard case .table(let table) = try site.tableOrFamily(name, in: session), !table.tagColumns.isEmpty else {
      throw KernelError.value("only a child table has values of tags")
    }
    let schema = InformationSchema(site, context(table.database.precision))
    return .table(try schema.shown(schema.tags(of: [table])))
  }

  private func declaration(_ name: QualifiedName) throws -> Cell {
    func list(_ columns: [SeriesColumn], _ hasSecondKey: Bool = false) -> String {
      columns.enumerated().map { index, column in
        "`\(column.name)` \(column.type.declaration)" + (index == 1 && hasSecondKey ? " COMPOSITE KEY" : "")
      }.joined(separator: ", ")
    }
    let text: String
    let found = try site.tableOrFamily(name, in: session)
    switch found {
    case .table(let table) where table.isVirtual: return try declared(table.name, declaration(ofVirtual: table))
    case .family(let family):
      text = "CREATE STABLE `\(family.name)` (\(list(family.columns, family.hasSecondKey))) TAGS (\(list(family.tags)))"
    case .table(let table):
      guard let family = table.family else {
        text = "CREATE TABLE `\(table.name)` (\(list(table.columns, table.hasSecondKey)))"
        break
      }
      let values = table.tags.map(\.literal)
      text = "CREATE TABLE `\(table.name)` USING `\(family.name)` TAGS (\(values.joined(separator: ", ")))"
    }
    return try declared(found.name, text + found.options.declaration + (found.isVirtual ? " VIRTUAL 1" : ""))
  }

  func declared(_ name: String, _ statement: String, isView: Bool = false) throws -> Cell {
    let isDatabase = statement.hasPrefix("CREATE DATABASE")
    let kind = isDatabase ? "Database" : isView ? "View" : "Table"
    let own = isDatabase ? ["database", "create_database"] : ["table", "create_table"]
    return .table(
      try Table(
        names: session.prefersTimeSeries ? [kind, "Create " + kind] : own,
        columns: [try StringVector([name]), try StringVector([statement])]))
  }
}

extension ShowStatement {
  /// The table of `from t`, `from db.t` or `from t from db`.
  fileprivate var table: QualifiedName? {
    names.count == 2 ? QualifiedName(parts: [names[1].last, names[0].last]) : names.first
  }
}
