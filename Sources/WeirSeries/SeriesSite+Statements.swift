import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesSite: TimeSeriesStatements {
  package var areHeldByThisTask: Bool { lock.isHeldByThisTask }

  package func hasDatabase(_ name: String) -> Bool {
    let name = name.lowercased()
    return InformationSchema.names.contains(name) || isKnown(name)
  }

  package func hasTable(_ name: String, in session: SessionContext) -> Bool {
    session.timeSeriesDatabase.map { hasTable(name.lowercased(), in: $0) } ?? false
  }

  package func understands(_ query: SelectStatement) -> Bool {
    QueryClauses.understands(query) { name in
      self.catalog.function(name).map { $0.declaration.isAggregate && $0.declaration.groupList != nil } ?? false
    }
  }

  package func divided(
    _ query: SelectStatement, in session: SessionContext, isVariable: @escaping (String) -> Bool
  ) throws -> SelectStatement {
    let context = QueryContext(self, session, [:], .milliseconds)
    return try QueryDivision(query, context, isVariable: isVariable).outer()
  }

  package func run(
    _ statement: Statement, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> Cell {
    let isInsert = if case .insert = statement.kind { true } else { false }
    return try withLock(reads: !isInsert) {
      if !statement.onlyReads { try requireNoCall() }
      guard statement.changesDatabases else { return try StatementRun(self, session, variables).run(statement) }
      try journalForWriting()
      func run(_ variables: CapturedVariables) throws -> Cell {
        try StatementRun(self, session, variables).run(statement)
      }
      let result = try statement.isStored ? withStoredVariables(statement, variables, in: session, run) : run(variables)
      releaseStreams()
      try finishRecord(databases)
      try flushIfDue([])
      if case .drop = statement.kind { releaseDroppedSegments() }
      return result
    }
  }

  package func select(
    _ query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> Cell {
    try sleep(for: query, variables, in: session)
    return try withLock {
      var context = QueryContext(self, session, variables, precision(of: query, in: session))
      context.readsOneSnapshot = query.readsOneTable
      let result = try whileLearning(context) { try QueryRun(context: context).run(query) }
      let table = try result.table(context.clock)
      guard query.isExec, table.snapshot.columns.count == 1 else { return .table(table) }
      let column = table.snapshot.columns[0]
      guard result.isSingle, column.count < 2 else { return .vector(column) }
      return column.count == 1 ? column.cell(at: 0) : .null(column.type, scale: column.scale)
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
      let context = QueryContext(self, session, variables, .milliseconds)
      let seconds = try context.constants.bind(length).scalar(now: context.now).number ?? 0
      if seconds > 0 { _ = try FunctionCall.apply(builtin, session, .double(seconds * 1000)) }
    }
  }

  private func whileLearning<Value>(_ context: QueryContext, _ body: () throws -> Value) throws -> Value {
    guard let caller = context.caller else { return try body() }
    return try caller.whileLearning(body)
  }

  package func insert(
    _ rows: TimeSeriesRows, into table: QualifiedName, columns: [String], in session: SessionContext
  ) throws {
    let isOrdinary = if case .ordinary = rows { true } else { false }
    try withLock(reads: !isOrdinary) {
      try awaitTable(table.last.seriesText, in: try database(of: table, in: session))
      let target = try tableOrFamily(table, in: session)
      let names = columns.isEmpty ? nil : columns
      switch rows {
      case .ordinary(let rows): try BulkInsert(self, session).insert(rows, into: target, columns: names)
      case .query(let query, let variables):
        try BulkInsert(self, session, zone: .utc).insert(
          try storedRows(of: query, variables, in: session), into: target, columns: names)
      case .table(let name):
        try BulkInsert(self, session, zone: .utc).insert(
          try storedRows(of: try everything(of: name, in: session), [:], in: session), into: target, columns: names)
      }
    }
  }

  package func feed(_ name: String, _ hasRemoved: Bool, in session: SessionContext) throws -> Table? {
    let parts = name.split(separator: ".").map { Identifier(String($0), span: .none, isQuoted: true) }
    guard let last = parts.last, parts.count < 3 else { return nil }
    return try withLock {
      try requireNoCall()
      let database = database(parts.count == 2 ? parts[0].text : session.timeSeriesDatabase ?? "")
      let source =
        database?.table(last.text).map { SeriesSource($0, name: nil) }
        ?? database?.superTable(last.text).map { SeriesSource($0, name: nil) }
      return try source.map { try feedTable($0, hasRemoved: hasRemoved, zone(of: session)) }
        ?? feedTable(ofTopic: name, hasRemoved: hasRemoved, zone(of: session))
    }
  }

  /// What a query gives, with its times in UTC.
  private func storedRows(
    of query: SelectStatement, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> TableSnapshot {
    let context = QueryContext(self, session, variables, precision(of: query, in: session))
    return try whileLearning(context) { try QueryRun(context: context).run(query) }.table(
      SeriesClock(precision: context.clock.precision, zone: .utc)
    ).snapshot
  }

  /// The query for all columns of a table, and for the names of children.
  private func everything(of name: QualifiedName, in session: SessionContext) throws -> SelectStatement {
    var query = SelectStatement()
    query.items = [SelectItem(expression: Expression(.star))]
    if case .family = try tableOrFamily(name, in: session) {
      query.items.append(SelectItem(expression: Expression(.quotedColumn(SeriesSource.tableName))))
    }
    query.source = TableSource(.table(name.expression), span: name.span)
    return query
  }

  package func table(_ name: QualifiedName, in session: SessionContext) throws -> Table {
    try withLock {
      let query = try everything(of: name, in: session)
      let context = QueryContext(self, session, [:], precision(of: query, in: session))
      let table = try QueryRun(context: context).run(query).table(context.clock)
      table.isReadOnly = true
      return table
    }
  }

  /// The precision of the first table of a query; that of the database in use for one without tables.
  private func precision(of query: SelectStatement, in session: SessionContext) -> TimePrecision {
    precision(of: query, in: session.timeSeriesDatabase)
  }

  private func precision(of query: SelectStatement, in used: String?) -> TimePrecision {
    query.source.flatMap { precision(of: $0, in: used) } ?? .milliseconds
  }

  /// Nil for ordinary tables.
  private func precision(of source: TableSource, in used: String?) -> TimePrecision? {
    switch source.kind {
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return precision(of: left, in: used) ?? precision(of: right, in: used)
    case .table(let expression):
      if case .select(let inner) = expression.kind { return inner.source.flatMap { precision(of: $0, in: used) } }
      guard let name = expression.tableName, let database = try? database(of: name, in: used) else { return nil }
      let wanted = name.last.seriesText
      guard let view = database.readView(wanted), !isOpen(view) else {
        return database.hasTable(wanted) ? database.precision : nil
      }
      openViews.append(view)
      defer { openViews.removeLast() }
      return precision(of: view.query, in: database.name)
    }
  }
}

extension Statement {
  /// Whether it changes databases in another way than by inserting rows.
  fileprivate var changesDatabases: Bool {
    switch kind {
    case .createStream(let create): !create.isExplained
    case .createNamed(let create): create.kind != "index"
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
    case .use, .describe, .show: true
    case .createStream(let create): create.isExplained
    default: false
    }
  }

  /// Whether the journal stores its text.
  fileprivate var isStored: Bool {
    switch kind {
    case .createStream, .createNamed: true
    default: false
    }
  }
}

extension SelectStatement {
  fileprivate var readsOneTable: Bool {
    if case .external = window { return false }
    guard setOperations.isEmpty, case .table(let table) = source?.kind else { return false }
    return table.tableName != nil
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
