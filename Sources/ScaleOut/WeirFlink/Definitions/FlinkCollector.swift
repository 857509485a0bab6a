import WeirQueries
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
    /// The inputs that were changed before the engine was made.
    let changes: [Int: SourceSpan]
  }

  private struct Stream {
    enum State {
      case running
      /// Removed with its database, as a script does when it tidies up. It stays a job unless another takes its name.
      case orphaned
      case dropped
    }

    let identity: AnyObject
    let name: String
    let span: SourceSpan
    /// They count only if the stream is not dropped.
    let refusals: FlinkRefusals
    var state = State.running
    var input: Int?
    var job: FlinkJob?
    /// The location of the trigger or the options, which the job does not have.
    var optionSpan: SourceSpan?
  }

  let refusals = FlinkRefusals()
  private(set) var jobs: [FlinkJob] = []
  private(set) var notes: [ScriptError] = []
  /// The inputs that some definition reads.
  private(set) var readInputs: Set<Int> = []
  private var engines: [Engine] = []
  private var subscriptions: [SubscriptionOutline] = []
  private var streams: [Stream] = []
  /// The state before and after the present statement, and the names that it uses.
  private var flow: FlinkInputFlow
  private var nextFlow: FlinkInputFlow
  private var uses: FlinkNameUses?
  private var queryCount = 0
  /// The session of the script. Handlers and jobs on other threads are not watched.
  private weak var session: SessionContext?

  package init(_ request: FlinkRequest) {
    flow = FlinkInputFlow(request.inputs.map(\.table))
    nextFlow = flow
  }

  package func show(_ value: borrowing Cell, in session: SessionContext) {}
  package func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}

  package func willRun(_ statement: Statement, in session: SessionContext) {
    self.session = session
    endStatement(in: session)
    refusals.statement = statement.span
    refusals.scriptFunctions = Set(session.functions.keys.map { $0.lowercased() })
    let uses = FlinkNameUses(statement, in: session)
    self.uses = uses
    nextFlow = flow.after(statement, uses, in: session)
    if let (value, name) = statement.definedValue, add(value, named: name, in: session) { return }
    for (subject, span) in flow.omissions(uses, in: session) {
      // The query of a function is also named where the function is called.
      let isInside = span.file == statement.span.file && statement.span.range.contains(Int(span.start))
      note("\(subject) becomes no job, and is left out", at: isInside ? span : statement.span)
    }
  }

  private func endStatement(in session: SessionContext) {
    for stage in EngineOutline.stages(in: session) where !engines.contains(where: { $0.outline.name == stage.name }) {
      didCreate(stage, in: session)
    }
    noteEndedStreams(in: session)
    nextFlow.noteTables(in: session)
    flow = nextFlow
  }

  /// Called after the last statement: decides which engines read an input, and makes the names of the jobs unique.
  func finish(in session: SessionContext) {
    endStatement(in: session)
    for stream in streams { add(stream) }
    for engine in engines { add(engine) }
    notes.sort { ($0.span.file, $0.span.start) < ($1.span.file, $1.span.start) }
    jobs.sort { ($0.span.file, $0.span.start) < ($1.span.file, $1.span.start) }
    for (index, name) in ColumnNames.unique(jobs.map(\.name), separator: "_").enumerated() { jobs[index].name = name }
  }

  private func note(_ text: String, at span: SourceSpan) {
    guard !notes.contains(where: { $0.span == span && $0.text == text }) else { return }
    notes.append(ScriptError(.unsupported, text, at: span))
  }

  // MARK: Queries

  /// - Returns: whether the value is a query that is translated or refused.
  private func add(_ value: Expression, named name: String?, in session: SessionContext) -> Bool {
    guard case .select(let query) = value.kind, query.isJobForFlink,
      let input = query.tableNames.lazy.compactMap({ self.flow.input(named: $0, in: session) }).first
    else { return false }
    add(query, named: name, input: input, in: session)
    return true
  }

  private func add(_ query: SelectStatement, named name: String?, input: Int, in session: SessionContext) {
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
      jobs.append(job(name ?? "query\(queryCount)", single, plan, input: input, hasGroups: true, refusals, session))
    } catch { refusals.add(error, at: query.span) }
  }

  private func job(
    _ name: String, _ query: SelectStatement, _ plan: AggregationPlan, input: Int, hasGroups: Bool,
    _ refusals: FlinkRefusals, _ session: SessionContext
  ) -> FlinkJob {
    flow.noteColumns(of: plan.shape)
    nextFlow.noteColumns(of: plan.shape)
    refuseChange(of: input, among: checkFlow(refusals, in: session), refusals)
    var job = FlinkJob(name, query, plan, hasGroups: hasGroups, refusals)
    job.input = input
    if job.isStreaming, let key = query.order.first {
      refusals.add("`order by` after sessions", at: key.expression.span)
    }
    return job
  }

  /// Refuses the values that a definition of the present statement takes from inputs.
  /// - Returns: the location of the change of each input that the script has changed before.
  private func checkFlow(_ refusals: FlinkRefusals, in session: SessionContext) -> [Int: SourceSpan] {
    guard let uses else { return [:] }
    let obstacles = flow.obstacles(uses, in: session)
    for (subject, span) in obstacles.values {
      refusals.add(subject, at: span, hint: "the script runs without the rows of its inputs; write the value itself")
    }
    return obstacles.changes
  }

  private func refuseChange(of input: Int, among changes: [Int: SourceSpan], _ refusals: FlinkRefusals) {
    guard let span = changes[input] else { return }
    refusals.add(
      "a change of the input `\(flow.inputs[input])` before a job", at: span,
      hint: "jobs read the file as it is; put the condition or the new value into the job")
  }

  // MARK: Streams

  package func didCreate(_ stream: CreateStreamStatement, _ variables: CapturedVariables, in session: SessionContext) {
    noteEndedStreams(in: session)
    // `explain` and `if not exists` may make no stream.
    guard let identity = SeriesSite.of(session).streamIdentities.last,
      !streams.contains(where: { $0.identity === identity })
    else { return }
    let name = stream.name.isQuoted ? stream.name.text : stream.name.text.lowercased()
    for index in streams.indices where streams[index].name == name && streams[index].state == .orphaned {
      streams[index].state = .dropped
    }
    var entry = Stream(identity: identity, name: name, span: stream.name.span, refusals: refusals.forDefinition())
    let trigger = stream.event?.table ?? stream.query?.source?.tableName
    let names = [trigger].compactMap { $0 } + (stream.query?.tableNames ?? [])
    entry.input = names.lazy.compactMap { self.flow.input(named: $0, in: session) }.first
    if let table = names.first, let input = entry.input {
      do { entry.job = try job(stream, entry, over: table, input: input, variables, in: session) } catch {
        entry.refusals.add(error, at: entry.span)
      }
    }
    if stream.event != nil || !stream.options.isEmpty { entry.optionSpan = stream.options.first?.span ?? entry.span }
    streams.append(entry)
  }

  private func job(
    _ stream: CreateStreamStatement, _ entry: Stream, over table: QualifiedName, input: Int,
    _ variables: CapturedVariables, in session: SessionContext
  ) throws -> FlinkJob {
    let batch = try FlinkStreamQuery(stream, entry.refusals)
    entry.refusals.addClauses(of: batch.query)
    let plan = try SeriesSite.of(session).plan(of: batch.query, over: table, variables, in: session)
    for column in batch.boundedColumns {
      if case .column(0) = try plan.meaning(column, false) { continue }
      entry.refusals.add("a bound of the window on another column than the time", at: column.span)
    }
    return job(
      entry.name, batch.query, plan, input: input, hasGroups: batch.query.window != nil, entry.refusals, session)
  }

  /// Finds the streams that the present statement has removed.
  private func noteEndedStreams(in session: SessionContext) {
    guard streams.contains(where: { $0.state == .running }) else { return }
    let existing = SeriesSite.of(session).streamIdentities
    for index in streams.indices where streams[index].state == .running {
      if existing.contains(where: { $0 === streams[index].identity }) { continue }
      streams[index].state = uses?.dropsStreams == true ? .dropped : .orphaned
    }
  }

  private func add(_ stream: Stream) {
    guard let input = stream.input, stream.state != .dropped else {
      let reason = stream.input == nil ? "reads no input" : "is dropped later"
      return note("the stream `\(stream.name)` \(reason), and is left out", at: stream.span)
    }
    readInputs.insert(input)
    for error in stream.refusals.errors { refusals.add(error, at: stream.span) }
    if let job = stream.job { jobs.append(job) }
    guard let span = stream.optionSpan else { return }
    note(
      "the trigger, watermark and options of `\(stream.name)` are dropped: the job gives the final result of each "
        + "window with rows, as the batch query does", at: span)
  }

  // MARK: Engines

  /// Metrics are translated at once, because their variables may change.
  package func didCreate(_ engine: EngineOutline, in session: SessionContext) {
    guard session === self.session else { return }
    let (own, span) = (refusals.forDefinition(), refusals.statement)
    // The name is free only after `dropStreamEngine`.
    if let index = engines.firstIndex(where: { $0.outline.name == engine.name }) {
      note("the engine `\(engine.name)` is replaced later, and is left out", at: engines.remove(at: index).span)
      subscriptions.removeAll { $0.engineName == engine.name }
    }
    for shape in engine.inputs { flow.noteColumns(of: shape) }
    let changes = checkFlow(own, in: session)
    if let uses, let input = input(of: engine, []) {
      nextFlow.addOutputs(uses, besides: engine.dummyTables, of: input, at: span, in: session)
    }
    for option in engine.options { own.add("`\(option)`", at: span) }
    if engine.plan == nil {
      own.add("`\(engine.function)`", at: span, hint: "of the engines only `createTimeSeriesEngine` has one")
    }
    let job = engine.plan.map { FlinkJob(engine, $0, at: span, own) }
    engines.append(Engine(outline: engine, span: span, job: job, refusals: own, changes: changes))
  }

  package func didSubscribe(_ subscription: SubscriptionOutline, in session: SessionContext) {
    if session === self.session { subscriptions.append(subscription) }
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
    refuseChange(of: input, among: engine.changes, refusals)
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
    let known = flow.tables.firstIndex { $0.contains { table in sources.contains { $0 === table } } }
    guard known == nil, feeds.isEmpty else { return known }
    return flow.tables.firstIndex { tables in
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
  var isJobForFlink: Bool {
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
  var leaves: [TableSource] {
    switch kind {
    case .join(_, let left, let right, _, _), .product(let left, let right): return left.leaves + right.leaves
    case .table(let expression):
      guard tableName == nil, case .call(_, let arguments) = expression.kind else { return [self] }
      return arguments.compactMap(\.value).flatMap { TableSource(.table($0), span: $0.span).leaves }
    }
  }
}
