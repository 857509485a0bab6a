import WeirRuntime
import WeirSyntax

// The rules for claims and scopes of `SeriesLock`.
extension SeriesSite {
  /// Runs `body` with a claim on a database where that is safe, and otherwise under the lock.
  /// - Parameters:
  ///   - isLong: whether `body` would hold up queries for long without a claim.
  ///   - body: touches no other database. After it, other statements may have changed this one.
  func claiming<Value>(
    _ database: SeriesDatabase, isLong: @autoclosure () throws -> Bool = false, _ body: () throws -> Value
  ) throws -> Value {
    // The query of a stream may reach another database through a virtual table.
    if database.readsOtherDatabases, !network.streams.isEmpty { return try body() }
    // A record may need the journal converted, and an image needs all databases.
    if journal?.hasEarlierFormat == true { return try body() }
    // A steady flow of overlapping claims would put off a flush, or a statement on all databases, for ever.
    let delaysOthers = lock.isAwaitedAsWhole || isFlushDue && lock.hasClaims
    guard lock.mayUnlock, !isRepeating, journal?.isWritable != false, network.isIsolated(database.name),
      !network.runsQueries(database.name) || !database.mayReadOthers, try !delaysOthers || isLong()
    else { return try body() }
    return try lock.claiming(database.name) {
      let result = Result { try body() }
      // The statement that lent the lock has skipped these streams.
      if lock.isLent { try SeriesSite.whole { try network.publish(now: now) } }
      return try result.get()
    }
  }

  /// Lets queries read the present state of a claimed database while long work changes it. Without a claim, and for
  /// work that takes hardly longer than copying the list of tables, it does nothing.
  /// - Parameters:
  ///   - newTable: the name of a table that the statement has created, which queries do not see yet.
  ///   - rowCount: estimates the work. It is called without the lock.
  /// - Precondition: the streams of the database have written their output.
  func admitReaders(to database: SeriesDatabase, without newTable: String? = nil, rowCount: () throws -> Int) throws {
    guard lock.holder.claim == database.name else { return }
    let directory = segments
    let version = try lock.released { () -> DatabaseVersion? in
      guard database.isWorthVersion(rowCount: try rowCount()) else { return nil }
      return DatabaseVersion(of: database, without: newTable, directory)
    }
    if let version { lock.offer(version) }
  }

  /// Lets the streams write whose output a statement can see, each database under a claim where that is safe.
  func publish(for scope: SeriesLock.Scope) throws {
    let visible = visibleDatabases(in: scope)
    func owing() -> [String] { network.owingDatabases.filter { visible?.contains($0) != false }.sorted() }
    for name in owing() where lock.mayTouch(name) {
      guard let database = listedDatabases.first(where: { $0.name == name }) else { continue }
      try claiming(database) { try network.publish(now: now) }
    }
    // Rows may have come while the lock was released.
    if !owing().isEmpty { try network.publish(now: now) }
  }

  /// The databases of a scope; nil where their views, virtual tables or streams may bring rows of others.
  private func visibleDatabases(in scope: SeriesLock.Scope) -> [String]? {
    guard !scope.isAll else { return nil }
    let names = scope.names
    let isClosed = listedDatabases.allSatisfy { database in
      !names.contains(database.name) || (!database.mayReadOthers && network.isIsolated(database.name))
    }
    return isClosed ? names : nil
  }

  /// The databases of some tables.
  func scope(of tables: [QualifiedName], in session: SessionContext) -> SeriesLock.Scope {
    let used = session.timeSeriesDatabase
    // An insert names thousands of tables, and waiting statements compare their scopes name by name.
    var names: [String] = []
    for table in tables {
      guard let name = table.parts.count == 2 ? table.parts[0].seriesText : used else { continue }
      if !names.contains(name) { names.append(name) }
    }
    return names.contains(where: InformationSchema.names.contains) ? .all : .databases(names)
  }

  func scope(of statement: Statement, in session: SessionContext) -> SeriesLock.Scope {
    let tables: [QualifiedName]? =
      switch statement.kind {
      case .insert(let insert): insert.targets.compactMap { $0.table.tableName }
      case .delete(let delete): delete.table.tableName.map { [$0] }
      case .update(let update): update.table.tableName.map { [$0] }
      // The sources of a virtual table may be in any database.
      case .createTable(let create) where create.kind != .virtualTable: [create.name]
      case .createSubtables(let tables) where tables[0].columnSources == nil: tables.map { $0.name }
      case .alterTable(let alter) where !alter.isVirtual: [alter.table] + alter.furtherTags.map(\.table)
      case .describe(let name): [name]
      case .drop(let drop) where ![.database, .stream, .topic, .consumerGroup].contains(drop.kind): drop.names
      case .show(let show) where show.words == ["queries"]: []
      case .use, .createDatabase, .setTimeZone: []
      default: nil
      }
    return tables.map { scope(of: $0, in: session) } ?? .all
  }
}
