import WeirRuntime
import WeirSeries
import WeirStreams
import WeirSyntax
import WeirTables

/// Watches a script run, and translates the streams, engines and grouped queries that read an input. It discards the
/// output of the script.
package final class FlinkCollector: PlanObserver, EngineObserver {
  private struct Engine {
    let outline: EngineOutline
    let span: SourceSpan
    /// Nil for other engines than the time-series engine.
    let job: FlinkJob?
    /// They count only if the engine turns out to read an input.
    let refusals: FlinkRefusals
  }

  /// The names of the input tables.
  private let inputs: [String]
  let refusals = FlinkRefusals()
  private(set) var jobs: [FlinkJob] = []
  private(set) var notes: [ScriptError] = []
  /// The inputs that some definition reads.
  private(set) var readInputs: Set<Int> = []
  private var engines: [Engine] = []
  private var subscriptions: [SubscriptionOutline] = []
  /// For each input the ordinary tables that have had its name.
  private var tables: [[any RowTarget]]
  private var streamNames: Set<String> = []
  private var queryCount = 0
  /// The session of the script. Handlers and jobs on other threads are not watched.
  private weak var session: SessionContext?

  package init(_ request: FlinkRequest) {
    inputs = request.inputs.map(\.table)
    tables = inputs.map { _ in [] }
  }

  package func show(_ value: borrowing Cell, in session: SessionContext) {}
  package func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}

  package func willRun(_ statement: Statement, in session: SessionContext) {
    self.session = session
    noteTablesAndStages(in: session)
    refusals.statement = statement.span
    refusals.scriptFunctions = Set(session.functions.keys.map { $0.lowercased() })
    switch statement.kind {
    case .expression(let value): add(value, named: nil, in: session)
    case .assignment(let assignment): add(assignment.value, named: assignment.targets[0].word?.text, in: session)
    case .share(let share): add(share.value, named: share.name?.text, in: session)
    default: break
    }
  }

  /// Called after the last statement: decides which engines read an input, and makes the names of the jobs unique.
  func finish(in session: SessionContext) {
    noteTablesAndStages(in: session)
    for engine in engines { add(engine) }
    jobs.sort { ($0.span.file, $0.span.start) < ($1.span.file, $1.span.start) }
    for (index, name) in ColumnNames.unique(jobs.map(\.name), separator: "_").enumerated() { jobs[index].name = name }
  }

  private func note(_ text: String, at span: SourceSpan) { notes.append(ScriptError(.unsupported, text, at: span)) }

  // MARK: Queries

  private func add(_ value: Expression, named name: String?, in session: SessionContext) {
    guard case .select(let query) = value.kind, query.isJobForFlink,
      let input = query.tableNames.lazy.compactMap({ self.input($0, in: session) }).first
    else { return }
    readInputs.insert(input)
    refusals.addClauses(of: query)
    guard let source = query.source, let table = source.tableName else {
      let subject = query.source?.isJoin == true ? "a join" : "a subquery"
      return refusals.add(subject, at: query.source?.span ?? query.span)
    }
    guard query.grouping.allSatisfy({ $0.kind == .group }), query.commonTables.isEmpty else { return }
    if name == nil { queryCount += 1 }
    do {
      let variables = session.variables(namedIn: query)
      var single = query
      (single.setOperations, single.isExec) = ([], false)
      let plan =
        session.readsTimeSeries(single)
        ? try SeriesSite.of(session).plan(of: single, over: table, variables, in: session)
        : try AggregationPlan(grouping: single, variables, in: session)
      add(name ?? "query\(queryCount)", single, plan, input: input, hasGroups: true)
    } catch { refusals.add(error, at: query.span) }
  }

  private func add(_ name: String, _ query: SelectStatement, _ plan: AggregationPlan, input: Int, hasGroups: Bool) {
    var job = FlinkJob(name, query, plan, hasGroups: hasGroups, refusals)
    job.input = input
    if job.isStreaming, let key = query.order.first {
      refusals.add("`order by` after sessions", at: key.expression.span)
    }
    jobs.append(job)
  }

  /// The input that a table is. Names of time-series tables have no case unless they are quoted.
  private func input(_ table: QualifiedName, in session: SessionContext) -> Int? {
    let words = table.parts.map { $0.isQuoted ? $0.text : $0.text.lowercased() }
    if table.parts.count == 1, let exact = inputs.firstIndex(of: table.last.text) { return exact }
    guard let database = words.count > 1 ? words.first : session.timeSeriesDatabase, let name = words.last,
      words.count > 1 || !session.globals.isDefined(table.last.text)
    else { return nil }
    return ["\(database).\(name)", name].lazy.compactMap { wanted in
      self.inputs.firstIndex { $0 == wanted || $0.lowercased() == wanted }
    }.first
  }

  // MARK: Streams

  package func didCreate(_ stream: CreateStreamStatement, _ variables: CapturedVariables, in session: SessionContext) {
    let name = stream.name.isQuoted ? stream.name.text : stream.name.text.lowercased()
    guard !stream.isExplained, streamNames.insert(name).inserted || !stream.ifNotExists else { return }
    let trigger = stream.event?.table ?? stream.query?.source?.tableName
    let names = [trigger].compactMap { $0 } + (stream.query?.tableNames ?? [])
    guard let table = trigger ?? names.first, let input = names.lazy.compactMap({ self.input($0, in: session) }).first
    else { return note("the stream `\(name)` reads no input, and is left out", at: stream.name.span) }
    readInputs.insert(input)
    do {
      let batch = try FlinkStreamQuery(stream, refusals)
      refusals.addClauses(of: batch.query)
      let plan = try SeriesSite.of(session).plan(of: batch.query, over: table, variables, in: session)
      for column in batch.boundedColumns {
        if case .column(0) = try plan.meaning(column, false) { continue }
        refusals.add("a bound of the window on another column than the time", at: column.span)
      }
      add(name, batch.query, plan, input: input, hasGroups: batch.query.window != nil)
    } catch { refusals.add(error, at: stream.name.span) }
    if stream.event != nil || !stream.options.isEmpty {
      note(
        "the trigger, watermark and options of `\(name)` are dropped: the job gives the final result of each window "
          + "with rows, as the batch query does", at: stream.options.first?.span ?? stream.name.span)
    }
  }

  // MARK: Engines

  /// Metrics are translated at once, because their variables may change.
  package func didCreate(_ engine: EngineOutline, in session: SessionContext) {
    guard session === self.session else { return }
    let (own, span) = (FlinkRefusals(), refusals.statement)
    (own.statement, own.scriptFunctions) = (span, refusals.scriptFunctions)
    for option in engine.options { own.add("`\(option)`", at: span) }
    if engine.plan == nil {
      own.add("`\(engine.function)`", at: span, hint: "of the engines only `createTimeSeriesEngine` has one")
    }
    let job = engine.plan.map { FlinkJob(engine, $0, at: span, own) }
    engines.append(Engine(outline: engine, span: span, job: job, refusals: own))
  }

  package func didSubscribe(_ subscription: SubscriptionOutline, in session: SessionContext) {
    if session === self.session { subscriptions.append(subscription) }
  }

  private func noteTablesAndStages(in session: SessionContext) {
    for (index, name) in inputs.enumerated() {
      guard let table = session.globals.value(name)?.rowTarget ?? session.shared.value(name)?.rowTarget else {
        continue
      }
      if tables[index].last !== table { tables[index].append(table) }
    }
    for stage in EngineOutline.stages(in: session) where !engines.contains(where: { $0.outline.name == stage.name }) {
      didCreate(stage, in: session)
    }
  }

  private func add(_ engine: Engine) {
    let (outline, span) = (engine.outline, engine.span)
    let feeds = subscriptions.filter { $0.engineName == outline.name }
    if feeds.contains(where: \.isRemote) { refusals.add("live input from another node", at: span) }
    guard let input = input(of: outline, feeds) else {
      return note("the engine `\(outline.name)` reads no input, and is left out", at: span)
    }
    readInputs.insert(input)
    for error in engine.refusals.errors { refusals.add(error, at: span) }
    guard var job = engine.job else { return }
    if feeds.count > 1 { refusals.add("an engine with several subscriptions", at: span) }
    if feeds.contains(where: \.hasFilter) { refusals.add("the `filter` of a subscription", at: span) }
    if !feeds.allSatisfy(\.isDirect) { refusals.add("a function of the script as the engine's handler", at: span) }
    if outline.hasGrown { refusals.add("`addMetrics`", at: span) }
    job.input = input
    jobs.append(job)
  }

  /// The input that an engine subscribes to; without a subscription its dummy table, or else one with the same columns.
  private func input(of engine: EngineOutline, _ feeds: [SubscriptionOutline]) -> Int? {
    let sources: [AnyObject] = feeds.isEmpty ? engine.dummyTables : feeds.map { $0.table }
    let known = tables.firstIndex { $0.contains { table in sources.contains { $0 === table } } }
    guard known == nil, feeds.isEmpty else { return known }
    return tables.firstIndex { tables in
      // A table whose columns cannot be read feeds no engine.
      guard let shape = try? tables.last?.columnShape() else { return false }
      return engine.inputs.contains { $0.hasColumns(of: shape) }
    }
  }
}

extension TableSnapshot {
  /// Whether both have the same names and types. SYMBOL counts as STRING.
  func hasColumns(of other: TableSnapshot) -> Bool {
    names == other.names
      && zip(columns, other.columns).allSatisfy { $0.type == $1.type || $0.type.isLiteral && $1.type.isLiteral }
  }
}

extension SelectStatement {
  /// Whether it or a query in it groups or joins rows, so that it is either translated or refused.
  fileprivate var isJobForFlink: Bool {
    window != nil || !grouping.isEmpty || !partition.isEmpty && hasCalls || source?.isJoin == true
      || innerQueries.contains(where: \.isJobForFlink)
  }

  /// Whether an item calls a function. Only then can `partition by` alone reduce rows.
  private var hasCalls: Bool { items.contains { $0.expression.metacodeText.contains("(") } }

  fileprivate var tableNames: [QualifiedName] {
    (source?.leaves ?? []).compactMap(\.tableName) + innerQueries.flatMap(\.tableNames)
  }

  private var innerQueries: [SelectStatement] {
    var queries = commonTables.map(\.query) + setOperations.map(\.query)
    for leaf in source?.leaves ?? [] {
      if case .table(let expression) = leaf.kind, case .select(let query) = expression.kind { queries.append(query) }
    }
    return queries
  }
}

extension TableSource {
  fileprivate var isJoin: Bool { leaves.count > 1 }

  /// The operands of joins, also of calls such as `aj(t, q, …)`.
  fileprivate var leaves: [TableSource] {
    switch kind {
    case .join(_, let left, let right, _, _), .product(let left, let right): return left.leaves + right.leaves
    case .table(let expression):
      guard tableName == nil, case .call(_, let arguments) = expression.kind else { return [self] }
      return arguments.compactMap(\.value).flatMap { TableSource(.table($0), span: $0.span).leaves }
    }
  }
}
