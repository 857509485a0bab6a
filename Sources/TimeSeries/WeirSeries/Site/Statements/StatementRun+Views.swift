import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// `create view`, `create topic`, `create tsma` and `create index`.
  func create(_ create: CreateNamedStatement, at span: SourceSpan) throws {
    switch create.kind {
    case "view": try createView(create, text: session.text(of: span))
    case "topic": try createTopic(create, text: session.text(of: span))
    case "tsma", "recursive tsma": try createTSMA(create)
    default: if let indexed = create.indexed, !legacy.skipsIndexCheck { try checkIndex(on: indexed.table, indexed.tag) }
    }
  }

  private func createView(_ create: CreateNamedStatement, text: String) throws {
    let database = try site.database(of: create.name, in: session)
    let name = create.name.last.seriesText
    let old = database.view(name)
    if let old, create.ifNotExists {
      return try warnOfKeptDefinition(old.definition, of: "view", create.name.last, text: text)
    }
    guard old == nil || create.replaces else { throw KernelError(existing: .view, "View already exists: \(name)") }
    try site.require(.create, to: .series(database.name, name))
    try context(database.precision).warnOfWholeDays(inStored: create.query, to: session)
    let view = try view(create, try site.definition(text, create.reading, variables, session))
    database.setView(view, name)
    // A statement of format 2 was checked when it first ran.
    guard !site.isRepeating else { return }
    do {
      if old != nil { site.schemaVersion += 1 }
      view.shape = (try shape(of: view, database.precision), site.schemaVersion)
      try site.record([.setView(SeriesPath(database.name, name), view.definition)])
    } catch {
      database.setView(old, name)
      throw error
    }
  }

  /// Checks a view by running its query. The views that it reads are not run, unless it fails without their rows.
  private func shape(of view: SeriesView, _ precision: TimePrecision) throws -> SeriesSource {
    var context = context(precision)
    context.takesShapes = true
    let result: SeriesSource
    do { result = try QueryRun(context: context).rows(of: view, alias: nil) } catch {
      result = try QueryRun(context: self.context(precision)).rows(of: view, alias: nil)
    }
    return SeriesSource(
      result.columns, try result.columns.map { try $0.type.form.stored.empty() }, count: 0, result.precision)
  }

  /// Binds a view without running its query.
  func view(_ create: CreateNamedStatement, _ definition: JournalStatement) throws -> SeriesView {
    let database = try site.database(of: create.name, in: session)
    guard let query = create.query else { throw KernelError.arguments("a view needs `as` and a query") }
    var owner = QueryOwner(session, database: database.name)
    owner.legacy = legacy
    owner.principal.identity = session.identityOfStoredCode
    return SeriesView(
      name: create.name.last.seriesText, definition: definition, owner: owner,
      variables: variables, caller: ScriptCaller(streamOf: session, nil),
      query: query.withAliases(context(database.precision)))
  }

  func dropViews(_ drop: DropStatement) throws {
    let found = try drop.names.compactMap { name -> (SeriesDatabase, String)? in
      let database = try site.database(of: name, in: session)
      if database.view(name.last.seriesText) != nil { return (database, name.last.seriesText) }
      if drop.ifExists { return nil }
      throw KernelError(missing: .view, "View not exist: \(name.last.text)")
    }
    try site.commit(found.map { .setView(SeriesPath($0.name, $1), nil) })
  }
}
