import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesSite: TimeSeriesStatements {
  package var areHeldByThisTask: Bool { lock.isHeldByThisTask }

  package func hasDatabase(_ name: String, isModule: () -> Bool = { false }) -> Bool {
    let small = name.lowercased()
    return InformationSchema.names.contains(small) || isKnown(small, isModule: isModule)
      || small != name && isKnown(name, isModule: isModule)
  }

  package var databaseChanges: Int { databaseChangeCount.load(ordering: .relaxed) }

  package func hadDatabase(_ name: String) -> Bool { lock.withLock { droppedNames.contains(name.lowercased()) } }

  package func hasTable(_ name: String, in session: SessionContext) -> Bool {
    guard let database = session.timeSeriesDatabase else { return false }
    let small = name.lowercased()
    return hasTable(small, in: database) || small != name && hasTable(name, in: database)
  }

  package func understands(_ query: SelectStatement) -> Bool {
    func isAggregate(_ name: String) -> Bool {
      catalog.function(name).map { $0.declaration.isAggregate || SequenceFunction.names.contains(name) } ?? false
    }
    return QueryClauses.understands(query, isAggregate: isAggregate) { name in
      self.catalog.function(name).map { $0.declaration.isAggregate && $0.declaration.groupList != nil } ?? false
    }
  }

  package func hasOwnClause(_ query: SelectStatement) -> Bool { QueryClauses.isOwn(query) }

  package func divided(
    _ query: SelectStatement, in session: SessionContext, isVariable: @escaping (String) -> Bool
  ) throws -> SelectStatement {
    let context = lock.withLock { QueryContext(self, session, [:], .milliseconds) }
    return try QueryDivision(query, context, isVariable: isVariable).outer()
  }

  package func run(
    _ written: Statement, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> Cell {
    if written.changesStoredCode { try session.requireUnrestricted(to: "store, change or drop code in a database") }
    let statement = try ParameterLiterals(variables).replacing(in: written)
    if case .maintainDatabase(let maintenance) = statement.kind, maintenance.work != .alter {
      _ = try runAlone(statement, variables, in: session)
      try flush(maintenance.database.seriesText, compacts: maintenance.work == .compact)
      if maintenance.work == .compact { try session.site.services.didErase(nil) }
      return .missing
    }
    guard case .createStream(let create) = statement.kind, let mirror = try StreamMirror(for: create, self, session)
    else {
      return try runAlone(statement, variables, in: session)
    }
    return try mirror.attach { try runAlone(statement, variables, in: session) }
  }

  private func runAlone(
    _ statement: Statement, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> Cell {
    if statement.usesTable { session.adoptLocalZone() }
    guard !statement.setsTimeZone else {
      // It opens no database.
      return try lock.withLock {
        try requireNoCall(isChange: false)
        if session.isPortable { try requirePortable(statement, in: session) }
        return try StatementRun(self, session, variables).run(statement)
      }
    }
    let values: InsertValues? = if case .insert(let insert) = statement.kind { InsertValues(insert) } else { nil }
    let inserted = values.map { scope(of: $0.targets.compactMap(\.name), in: session) }
    let needed: SeriesLock.Scope = inserted ?? scope(of: statement, in: session)
    return try withLock(on: needed, reads: values == nil, locksHome: !statement.onlyReads) {
      if !statement.onlyReads { try requireNoCall() }
      if session.isPortable { try requirePortable(statement, in: session) }
      if let values {
        try InsertRun(StatementRun(self, session, variables).following(statement.legacy), values).run()
        return .missing
      }
      guard statement.changesDatabases else { return try StatementRun(self, session, variables).run(statement) }
      try journalForWriting()
      func run(_ variables: CapturedVariables) throws -> Cell {
        try StatementRun(self, session, variables).run(statement)
      }
      let result = try statement.isStored ? withStoredVariables(statement, variables, in: session, run) : run(variables)
      releaseStreams()
      try finishRecord(listedDatabases)
      try flushIfDue()
      if case .drop = statement.kind { releaseDroppedSegments() }
      return result
    }
  }

  package func select(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool, in session: SessionContext
  ) throws -> Cell {
    if let result = try query.resultOfLists(among: variables, in: session) { return result.cell.copy() }
    do { return try selectInDialect(query, variables, maySpill: maySpill, in: session) } catch {
      // Only running a query with `over` shows whether it needs values that no column of this dialect holds, such as
      // lists. The script language then runs it. If that fails too, the first error is the one that tells the cause.
      guard !session.isPortable, [.type, .name].contains(ScriptError(error, at: .none).kind) else { throw error }
      do {
        if let result = try ScriptFallback(self, variables, in: session).run(query) { return result }
      } catch let second {
        if [.interrupted, .memory, .io].contains(ScriptError(second, at: .none).kind) { throw second }
      }
      throw error
    }
  }

  func selectInDialect(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool, in session: SessionContext
  ) throws -> Cell {
    try sleep(for: query, variables, in: session)
    let (rows, clock) = try run(query, variables, maySpill: maySpill, in: session)
    var result = rows
    if query.hints.contains(SelectStatement.exportHint) {
      try result.keepRepeatedHoursApart(clock)
      result.hasISOTimes = query.hints.contains(SelectStatement.isoTimesHint)
      // A TINYINT is shown as CHAR, which a file would get as a character.
      for index in result.columns.indices where result.columns[index].type.kind == .integer(bytes: 1, isSigned: true) {
        result.columns[index].type = DataType(.integer(bytes: 2, isSigned: true))
      }
    }
    if result.spilled != nil { return try result.shownInParts(clock, PartBudget(session)) }
    let table = try result.table(clock)
    try result.reportOrigins(of: table, clock, in: session)
    if query.hints.contains(InstantColumn.hint) {
      return .table(Table(try result.addingInstants(to: table.snapshot, clock)))
    }
    guard query.isExec, table.snapshot.columns.count == 1 else { return .table(table) }
    let column = table.snapshot.columns[0]
    guard result.isSingle, column.count < 2 else { return .vector(column) }
    return column.count == 1 ? column.cell(at: 0) : .null(column.type, scale: column.scale)
  }

  /// The result of a query among values: a table with its only column, and then with the `ExactForm` of that if it has
  /// one; VOID for a `NULL` without a type.
  func subquery(_ query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext) throws -> Cell {
    let (result, clock) = try run(query, variables, in: session)
    if result.count == 1, result.columns.count == 1, result.untypedColumns.contains(0) { return .void }
    let table = try result.table(clock)
    guard result.columns.count == 1, result.columns[0].type != .jsonMember,
      let exact = try clock.exactForm(result.values[0], result.columns[0].type)
    else { return .table(table) }
    return .table(try Table(names: ExpressionBinder.exactResultNames, columns: [table.snapshot.columns[0], exact]))
  }

  /// Takes snapshots of the tables under the lock, and runs the query without it.
  /// - Parameter isInserted: whether the rows go into a table, whose precision may be finer than that of the query.
  private func run(
    _ query: SelectStatement, _ variables: CapturedVariables, maySpill: Bool = false, isInserted: Bool = false,
    in session: SessionContext
  ) throws -> (rows: SeriesResult, clock: SeriesClock) {
    let context = try open(query, variables, isInserted: isInserted, in: session)
    let run = { try QueryRun(context: context).run(query, maySpill: maySpill) }
    let result = try context.caller?.whileLearning(run) ?? run()
    return (result, SeriesClock(precision: result.precision, zone: context.clock.zone))
  }

  /// The context of a query, with the snapshots of its tables.
  private func open(
    _ query: SelectStatement, _ variables: CapturedVariables, isInserted: Bool = false, in session: SessionContext
  ) throws -> QueryContext {
    let origin = query.hints.contains(SelectStatement.commonTableHint) ? query.commonTables.first?.query : nil
    let inherited = try origin.map { try readPrecision(of: $0, in: session) }
    return try withLock(on: scope(of: query.sourceNames, in: session).forReading, locksHome: false) {
      try awaitSourcesOfVirtualTables()
      return try lock.reading {
        if session.isPortable { try requirePortable(query.statement, in: session) }
        let isFine = (isInserted || !query.setOperations.isEmpty) && query.selectsFineTime(among: variables)
        let own = max(precision(of: query, in: session), inherited ?? .milliseconds)
        var context = QueryContext(self, session, variables, isFine ? .nanoseconds : own)
        if query.sourceNames.contains(where: { context.ordinaryTable($0) == nil }) { session.adoptLocalZone() }
        context.sources = QuerySources(query, context, after: session.statement?.seriesVersions as? QuerySources)
        session.statement?.seriesVersions = context.sources
        context.spillingSession = session
        return context
      }
    }
  }

  /// `select sleep(0.5)`: other sessions go on meanwhile.
  private func sleep(
    for query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext
  ) throws {
    for item in query.items {
      guard case .call(let function, let arguments) = item.expression.kind,
        function.seriesName?.text.lowercased() == "sleep", let builtin = session.catalog.function("sleep")
      else { continue }
      guard arguments.count == 1, let length = arguments.operands.first else {
        throw ScriptError(.arguments, "`sleep` takes a number of seconds", at: item.span)
      }
      let context = lock.withLock { QueryContext(self, session, variables, .milliseconds) }
      let seconds = try context.constants.bind(length).scalar(now: context.now).number ?? 0
      if seconds > 0 { _ = try FunctionCall.apply(builtin, session, .double(seconds * 1000)) }
    }
  }

  package func insert(
    _ rows: TimeSeriesRows, into table: QualifiedName, columns: [String], in session: SessionContext
  ) throws {
    let scope = scope(of: [table], in: session)
    func target() throws -> Found { try insertTarget(table, in: session) }
    /// The rows of a query, with their timestamps in UTC, and its columns.
    func stored(_ query: SelectStatement, _ variables: CapturedVariables) throws -> (TableSnapshot, [SeriesColumn]) {
      _ = try withLock(on: scope, target)
      if let rows = try query.resultOfLists(among: variables, in: session)?.cell.table { return (rows.snapshot, []) }
      let cuts: CutTimes = CutTimes()
      let (rows, clock) = try CutTimes.ofTask.withValue(cuts) {
        try run(query, variables, isInserted: true, in: session)
      }
      if rows.count > 0 { try cuts.report(storedBy: query) }
      if let repeated = RepeatedTimes.ofTask, variables.values.contains(where: { $0.cell.form == .table }) {
        for times in try rows.table(clock).snapshot.columns { try repeated.requireFirstPass(times) }
      }
      return (try rows.table(SeriesClock(precision: clock.precision, zone: .utc)).snapshot, rows.columns)
    }
    let (new, results): (TableSnapshot, [SeriesColumn]) =
      switch rows {
      case .ordinary(let rows): (rows, [])
      case .query(let query, let variables): try stored(query, variables)
      case .table(let name): try stored(try everything(of: name, in: session), [:])
      }
    // The rows are read, and their snapshots would make the insert copy what it could change in place.
    session.statement?.seriesVersions = nil
    try withLock(on: scope, reads: false) {
      let found = try target()
      // Without a list of columns, a supertable takes them by their names.
      var filled: [String] = columns
      if columns.isEmpty, case .table(let own) = found { filled = own.columns.map(\.name) }
      try session.checkColumnOrder(new.names, into: filled, at: table.last.span, isListed: !columns.isEmpty)
      try BulkInsert(self, session).insert(new, of: results, into: found, columns: columns.isEmpty ? nil : columns)
    }
  }

  /// - Precondition: the task holds the lock.
  func insertTarget(_ table: QualifiedName, in session: SessionContext) throws -> Found {
    try awaitTable(table.last.seriesText, in: try database(of: table, in: session))
    return try tableOrFamily(table, in: session, for: .insert)
  }

  package func feed(_ name: String, _ hasRemoved: Bool, inUTC: Bool, in session: SessionContext) throws -> Table? {
    guard let written = QualifiedName(text: name), written.parts.count < 3 else { return nil }
    func source(_ name: QualifiedName) -> SeriesSource? {
      let database = database(name.qualifiers.first?.seriesText ?? session.timeSeriesDatabase ?? "")
      return database?.table(name.last.seriesText).map { SeriesSource($0, name: nil) }
        ?? database?.superTable(name.last.seriesText).map { SeriesSource($0, name: nil) }
    }
    let exists: Bool = try withLock(on: .all, locksHome: false) {
      topic(named: name) != nil || source(written.quoted) != nil || source(written) != nil
    }
    guard exists else { return nil }
    // A feed gets only the writes of its own process, so that has to be the writer.
    return try withLock(on: .all) {
      try requireNoCall(isChange: false)
      let zone: TimeZone? = inUTC ? nil : zone(of: session)
      // A table or topic that is spelled so comes before the table that SQL would mean.
      let exact = source(written.quoted)
      if exact == nil, let table = try feedTable(ofTopic: name, hasRemoved: hasRemoved, zone) {
        session.adoptLocalZone()
        return table
      }
      guard let source = exact ?? source(written), let found = source.found else { return nil }
      // The name of a mirror means its source.
      let isMirror = source.columns.dropFirst().first?.name == StreamMirror.keyName
      if isMirror || exact == nil, try session.catalog.wideFeed?(name, session) != nil { return nil }
      try require(.read, toAllOf: found)
      session.adoptLocalZone()
      let table = try feedTable(source, hasRemoved: hasRemoved, zone)
      table.secure(as: found.secured)
      return table
    }
  }

  /// The query for all columns of a table, and for the names of children.
  private func everything(of name: QualifiedName, in session: SessionContext) throws -> SelectStatement {
    var query = query(of: name)
    let scope = scope(of: [name], in: session).forReading
    let found: Found = try withLock(on: scope, locksHome: false) {
      try lock.reading { try tableOrFamily(name, in: session) }
    }
    if case .family = found {
      query.items.append(SelectItem(expression: Expression(.quotedColumn(SeriesSource.tableName))))
    }
    return query
  }

  package func query(of name: QualifiedName) -> SelectStatement {
    var query = SelectStatement()
    query.items = [SelectItem(expression: Expression(.star))]
    query.source = TableSource(.table(name.expression), span: name.span)
    return query
  }

  package func unreadRows(of name: QualifiedName, in session: SessionContext) throws -> (any UnreadRows)? {
    try unreadRows(of: try everything(of: name, in: session), [:], in: session) { $0 }
  }

  package func unreadRows(
    of query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext,
    naming: ([String]) throws -> [String]
  ) throws -> (any UnreadRows)? {
    guard Shortcut.pruning.isOn, TableProjection.hasForm(query) else { return nil }
    return try ProjectedRows(query, try open(query, variables, in: session), naming: naming)
  }

  /// The finest `precision(of:in:)` among the queries of a union, for a caller without the lock.
  func readPrecision(of query: SelectStatement, in session: SessionContext) throws -> TimePrecision {
    try withLock(on: scope(of: query.sourceNames, in: session).forReading, reads: false, locksHome: false) {
      lock.reading { query.unitedQueries.map { precision(of: $0, in: session) }.max() ?? TimePrecision.milliseconds }
    }
  }

  package func table(_ name: QualifiedName, in session: SessionContext) throws -> Table {
    let (rows, clock) = try run(try everything(of: name, in: session), [:], in: session)
    let table = try rows.table(clock)
    table.isReadOnly = true
    return table
  }

  /// The precision in which a query reads ordinary tables: that of its first time-series table.
  private func precision(of query: SelectStatement, in session: SessionContext) -> TimePrecision {
    query.source.flatMap { precision(of: $0, in: session.timeSeriesDatabase, OpenViews()) } ?? .milliseconds
  }

  /// Nil for ordinary tables.
  /// - Parameter views: those that the source is a part of.
  private func precision(of source: TableSource, in used: String?, _ views: OpenViews) -> TimePrecision? {
    switch source.kind {
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return precision(of: left, in: used, views) ?? precision(of: right, in: used, views)
    case .table(let expression):
      if case .select(let inner) = expression.kind {
        return inner.source.flatMap { precision(of: $0, in: used, views) }
      }
      guard let name = expression.tableName, let database = try? database(of: name, in: used) else { return nil }
      let wanted = name.last.seriesText
      guard let view = database.readView(wanted) else { return database.hasTable(wanted) ? database.precision : nil }
      // The query reports a view that cannot be read.
      return try? views.reading(view) {
        view.query.source.flatMap { precision(of: $0, in: database.name, views) } ?? .milliseconds
      }
    }
  }
}

extension Statement {
  /// Whether it changes databases in another way than by inserting rows.
  fileprivate var changesDatabases: Bool {
    switch kind {
    case .createStream(let create): !create.isExplained
    case .createNamed(let create): create.kind != "index" && create.table == nil
    case .update: true
    case .maintainDatabase(let statement): statement.work == .alter
    case .createDatabase, .createTable, .createSubtables, .alterTable, .drop, .delete, .pauseStream,
      .resumeStream, .recalculateStream:
      true
    default: false
    }
  }
}

extension Statement {
  fileprivate var onlyReads: Bool {
    switch kind {
    case .use, .describe, .show, .resetQueryCache: true
    case .createStream(let create): create.isExplained
    default: false
    }
  }

  /// Whether it creates, controls or drops a stream, a view, a topic or a TSMA.
  fileprivate var changesStoredCode: Bool {
    switch kind {
    case .createStream(let create): !create.isExplained
    case .createNamed(let create): create.kind != "index"
    case .pauseStream, .resumeStream, .recalculateStream: true
    case .drop(let drop): [.stream, .view, .topic, .tsma].contains(drop.kind)
    default: false
    }
  }

  fileprivate var usesTable: Bool {
    switch kind {
    case .insert, .update, .delete, .createTable, .createSubtables, .createStream: true
    default: false
    }
  }

  fileprivate var setsTimeZone: Bool { if case .setTimeZone = kind { true } else { false } }

  /// Whether the journal stores its text.
  fileprivate var isStored: Bool {
    switch kind {
    case .createStream, .createNamed: true
    default: false
    }
  }
}

extension QualifiedName {
  /// The same as it stands in a query.
  var expression: Expression {
    let last = Expression(.quotedColumn(self.last.seriesText), span: span)
    guard let database = qualifiers.first else { return last }
    return Expression(
      .member(Expression(.quotedColumn(database.seriesText), span: span), .string(self.last.seriesText)), span: span)
  }
}
