import WeirRuntime
import WeirSyntax
import WeirTables

/// Makes a stream whose trigger is apart from its query. Everything is checked before anything is made.
final class EventBuilder {
  private let run: StatementRun
  private let create: CreateStreamStatement
  private let event: StreamEvent
  private let site: SeriesSite

  init(_ run: StatementRun, _ create: CreateStreamStatement, _ event: StreamEvent) {
    (self.run, self.create, self.event, site) = (run, create, event, run.site)
  }

  private var legacy: LegacyRules { create.legacy.combined(with: run.session.legacy) }

  func build() throws -> SeriesStream {
    let source = try source()
    let format = NoticeFormat.tdengine
    let plan = try plan(source, format)
    try checkNotice(of: plan)
    if plan.query != nil, create.target == nil, !plan.options.notifiesOnly {
      throw ScriptError(.value, "a query needs `into` and a table for its rows", at: create.name.span)
    }
    let core = EventStreamCore(plan, now: site.now)
    let target = try target(plan)
    if !target.name.isEmpty {
      try site.requireFree(target, for: plan.source, hasTrigger: true)
      try requireOthers(target)
    }
    var definition = try site.definition(run.session.text(of: create.span), create.reading, run.variables, run.session)
    if plan.notice != nil { try format.store(in: &definition) }
    return SeriesStream(
      create.name.seriesText, definition, options(plan), plan.source, core, target, created: site.now)
  }

  /// Makes a stream of an image again, which was checked when it was first made.
  func rebuild(_ saved: SavedStream) throws -> SeriesStream {
    let plan = try plan(try saved.source(in: site, alias: nil), try NoticeFormat(storedIn: saved.definition))
    let destination = try saved.destination(in: site)
    let target =
      saved.targetName.isEmpty
      ? StreamTarget(destination, sources: [], types: [], from: plan.clock)
      : try builder(plan, saved.targetName, destination.database).target(
        destination, saved.targetSources, saved.targetTags)
    return SeriesStream(
      create.name.seriesText, saved.definition, options(plan), plan.source, EventStreamCore(plan, now: saved.created),
      target, created: saved.created)
  }

  private func options(_ plan: EventPlan) -> StreamOptions {
    var options = plan.options.windows
    options.fillsHistory = plan.options.fillsHistory
    return options
  }

  /// Rejects a `notify` that could never send. Stored streams are not checked, so that they still open.
  private func checkNotice(of plan: EventPlan) throws {
    guard let notice = plan.notice else { return }
    try notice.filter?.requireValid()
    guard !plan.trigger.isTimed else { return }
    if notice.events == [.time], let written = event.notice?.events {
      throw ScriptError(
        .value, "only `sliding` and `period` have the event `on_time`", at: written.span,
        hint: "the events of a window are `window_open` and `window_close`")
    }
    guard notice.filter != nil, notice.events.isDisjoint(with: plan.options.events) else { return }
    site.site.notifyOnce(["the `where` of `notify` gets no result to test: `event_type` lists none of its events"])
  }

  // MARK: The trigger

  private func source() throws -> SeriesSource {
    guard let name = event.table else {
      guard case .period = event.kind else { throw StreamTerms.unsupported("this trigger needs `from` and a table") }
      let database = try site.databaseInUse(run.session.timeSeriesDatabase)
      return SeriesSource(try SeriesTable.hidden(in: database), name: nil)
    }
    return try site.streamSource(name, alias: nil, at: name.span, in: run.session)
  }

  private func plan(_ source: SeriesSource, _ format: NoticeFormat) throws -> EventPlan {
    let context = run.streamContext(source.precision)
    let options = try EventOptions(event.options, context)
    let (keys, keyColumns) = try keys(source, context)
    for kind in [event.kind] + event.layers.map(\.kind) { try checkPartitions(of: kind, source, keys) }
    try Self.check(event.layers, over: source)
    guard !options.flushesInner || !event.layers.isEmpty else {
      throw KernelError.value("Invalid stream option: `flush_on_outer_close` needs nested windows")
    }
    guard !options.dropsOutput || keys.contains(where: { $0.column == SeriesSource.tableName }) else {
      throw KernelError.value("Invalid stream option: `delete_output_table` needs `partition by tbname`")
    }
    var windows = options.windows
    let trigger = try trigger(event.kind, source, options, context)
    let layers = try layers(source, options, context)
    if case .steps = trigger {
      windows.ignoresExpired = true
      // `max_delay` is for windows.
      if !legacy.delaysSlidingEvents { windows.trigger = .windowClose }
    }
    // A late row would move the borders of all later count windows, unless each row begins one.
    if case .windows(let query) = trigger, case .count(_, let step) = query.program.rule,
      step > 1 || legacy.ignoresLateCountRows
    {
      windows.ignoresExpired = true
    }
    var settled = options
    settled.windows = windows
    if trigger.isTimed { settled.events = [.close] }
    let targetNames = create.columns.map(\.name.seriesText)
    let notice = try event.notice.map { written in
      let details = try TriggerDetails(event.kind, over: source, format, context)
      return try EventNotice(written, trigger, details, format, targetNames: targetNames, context)
    }
    let rows = RowScope(source, hasWindow: false)
    let filter = try options.filter.map { expression in
      let binder = context.binder(rows)
      return binder.condition(try binder.bind(expression))
    }
    let triggerColumns = layers.reduce(rows.used.union(trigger.windows?.used ?? []).union(keyColumns)) {
      $0.union($1.windows.used)
    }
    // A virtual table has a row wherever one of the columns that are read has one. A source that the trigger does not
    // use must not make the rows of the others late.
    let isNarrow =
      source.store?.isVirtual == true && options.windows.ignoresExpired && !legacy.watchesAllVirtualSources
      && trigger.windows != nil
      && triggerColumns.contains { $0 > 0 && $0 < source.valueCount }
    let all = try StreamSource(
      source, used: Set(source.columns.indices.filter { !isNarrow || $0 >= source.valueCount }).union(triggerColumns))
    var expressions = [options.filter].compactMap { $0 }
    if case .window(let window, _) = event.kind { expressions += window.expressions }
    func plan(_ query: EventQuery?, _ columns: [SeriesColumn]) throws -> EventPlan {
      let names = query.map { $0.columnNames(of: all.name) } ?? []
      let named = source.columns.indices.filter { names?.contains(source.columns[$0].name.lowercased()) != false }
      var notice = notice
      notice?.filter = event.notice?.condition.map {
        NoticeFilter($0, of: query, columns: columns, targetNames: targetNames, variables: context.variables)
      }
      return EventPlan(
        trigger: trigger, source: all, namedColumns: triggerColumns.union(named), partitionColumns: keyColumns,
        keys: keys, filter: filter, options: settled,
        clock: context.clock, query: query, columns: columns, notice: notice,
        readsRows: query?.names("%%trows") == true,
        readsPrevious: query?.names("_tpre_wstart") == true || query?.names("_tpre_wend") == true, layers: layers,
        createsChildren: create.createsChildren && query != nil && !keys.isEmpty, legacy: legacy,
        isTriggerRowWise: expressions.allSatisfy(\.isOwnAndStable),
        includesWindowEnd: trigger.windows?.program.rule.isInterval == false)
    }
    guard let statement = create.query else {
      guard event.notice != nil else { throw StreamTerms.unsupported("a stream has `as` and a query, or `notify`") }
      return try plan(nil, [])
    }
    try QueryClauses.check(statement)
    let query = EventQuery(statement, run.streamContext(max(precision(of: statement), source.precision)))
    let columns = try run.bindings.columns ?? columns(of: query, try plan(query, []), statement)
    run.bindings.columns = columns
    return try plan(query, columns)
  }

  /// The finest precision among the databases that a query names.
  private func precision(of query: SelectStatement) -> TimePrecision {
    let names = query.sourceNames.filter { !$0.last.text.hasPrefix("%%") }
    return names.compactMap { try? site.database(of: $0, in: run.session).precision }.max() ?? .milliseconds
  }

  /// The expressions of `partition by`, and the indices of the columns that they read.
  private func keys(_ source: SeriesSource, _ context: QueryContext) throws -> ([WindowScope.Key], Set<Int>) {
    var columns: Set<Int> = []
    let keys = try event.partition.map { written in
      func refusal(_ text: String) -> ScriptError {
        ScriptError(.name, "events are parted by tags and `tbname`, not by `\(text)`", at: written.span)
      }
      let (name, scope) = (written.seriesName, RowScope(source, hasWindow: false))
      if let name, !source.columns.contains(where: { $0.name == name.seriesText }) { throw refusal(name.text) }
      let expression = try context.binder(scope).bind(
        name.map { Expression(.quotedColumn($0.seriesText), span: written.span) } ?? written)
      if let value = scope.named.min(), value < source.valueCount { throw refusal(source.columns[value].name) }
      guard !scope.named.isEmpty, written.isOwnAndStable, !StreamChecks.readsClock([written]) else {
        throw refusal(written.seriesLabel)
      }
      columns.formUnion(scope.named)
      return WindowScope.Key(written, alias: nil, expression, SeriesNames(source, context))
    }
    return (keys, columns)
  }

  private func checkPartitions(of kind: StreamEvent.Kind, _ source: SeriesSource, _ keys: [WindowScope.Key]) throws {
    guard case .family = source.kind, case .window(let window, _) = kind,
      !keys.contains(where: { $0.column == SeriesSource.tableName })
    else { return }
    switch window {
    case .interval, .session: return
    default: throw StreamTerms.unsupported("this window over a super table needs `partition by tbname`")
    }
  }

  private func layers(
    _ source: SeriesSource, _ options: EventOptions, _ context: QueryContext
  ) throws -> [EventPlan.Layer] {
    try event.layers.enumerated().compactMap { index, layer in
      let trigger = try trigger(layer.kind, source, options, context)
      guard let windows = trigger.windows else { return nil }
      if index < event.layers.count - 1 { try Self.check(outer: windows.program.rule, of: layer) }
      return EventPlan.Layer(name: layer.name?.text.lowercased() ?? "", trigger: trigger, windows: windows)
    }
  }

  private func trigger(
    _ kind: StreamEvent.Kind, _ source: SeriesSource, _ options: EventOptions, _ context: QueryContext
  ) throws -> EventPlan.Trigger {
    switch kind {
    case .period(let length, let offset):
      return .period(
        try PeriodRule(
          length: try TickSpan(length, .nanoseconds), offset: try offset.map { try TickSpan($0, .nanoseconds) },
          zone: context.clock, created: site.now, legacy: legacy))
    case .sliding(let length, let offset):
      var steps = try windows(.interval(length: length, offset: offset, sliding: nil), nil, source, options, context)
      // A row at the moment itself belongs to its event, and starts it.
      if case .interval(let rule) = steps.program.rule, !legacy.excludesSlidingEnd {
        (steps.program.rule, steps.program.closesWithLastRow) = (.interval(rule.includingEnds), true)
      }
      return .steps(steps)
    case .window(let window, let trueFor): return .windows(try windows(window, trueFor, source, options, context))
    }
  }

  /// The query whose windows are the events.
  private func windows(
    _ window: WindowClause, _ trueFor: TrueForClause?, _ source: SeriesSource, _ options: EventOptions,
    _ context: QueryContext
  ) throws -> WindowedQuery {
    func name(_ text: String) -> Expression { Expression(.name(Name(text)), span: create.name.span) }
    let count = Expression(.call(name("count"), [Argument(value: Expression(.star))]), span: create.name.span)
    var query = SelectStatement()
    query.items = [name("_wstart"), name("_wend"), count].map { SelectItem(expression: $0) }
    query.window = window
    query.trueFor = trueFor
    if let filter = options.filter { query.conditions = [filter] }
    if case .interval = window, !options.ignoresEmpty { query.fill = FillClause(mode: .null) }
    var context = context
    context.findsEvents = true
    var bound = try QueryBinding(query, source, context).windowed()
    bound.program.closesWithLastRow =
      switch window {
      case .event, .count: true
      // The row with the next state may have the timestamp of the last row.
      case .state: options.windows.watermark == 0 && !legacy.closesWithLaterRow
      case .interval: !legacy.closesWithLaterRow
      default: false
      }
    bound.program.outputsEqualStarts = !bound.program.rule.isInterval && !legacy.mergesEqualStarts
    bound.program.hasManyBooks = !event.layers.isEmpty
    return bound
  }

  // MARK: The target

  /// The columns that the query gives, found out by running it for an event without rows.
  private func columns(
    of query: EventQuery, _ plan: EventPlan, _ statement: SelectStatement
  ) throws -> [SeriesColumn] {
    let nothing = StreamOccurrence(
      occasion: StreamOccasion(event: .close, start: 0, end: 0), number: 0, key: plan.keys.map { _ in .null },
      now: site.now)
    let columns = try query.run(plan.moment(nothing), now: site.now).columns
    guard plan.options.notifiesOnly || columns.first?.type.form == .time else {
      throw ScriptError(
        .type, "the first selected column of a stream must be a timestamp, such as `_twstart`",
        at: statement.items.first?.span ?? statement.span)
    }
    return columns
  }

  private func builder(_ plan: EventPlan, _ name: String, _ database: SeriesDatabase) -> TargetBuilder {
    TargetBuilder(
      create, name, database, output: plan.columns, keys: plan.keys, run.streamContext(plan.resultClock.precision))
  }

  private func target(_ plan: EventPlan) throws -> StreamTarget {
    guard let name = create.target, plan.query != nil else {
      let database = (plan.source.family?.database ?? plan.source.table?.database).map { $0 }
      let hidden = try SeriesTable.hidden(in: try database ?? site.databaseInUse(run.session.timeSeriesDatabase))
      return StreamTarget(.table(hidden), sources: [], types: [], from: plan.clock)
    }
    return try builder(plan, name.last.seriesText, try site.database(of: name, in: run.session)).build()
  }

  /// - Throws: `.unsupported` where the query reads what the stream writes.
  private func requireOthers(_ target: StreamTarget) throws {
    for name in create.query?.tables ?? [] where !name.last.text.hasPrefix("%%") {
      guard case .some(let found) = try? site.tableOrFamily(name, in: run.session.timeSeriesDatabase) else { continue }
      let store =
        switch found {
        case .table(let table): table.store
        case .family(let family): family.store
        }
      if store === target.store { throw StreamTerms.unsupported("the stream would read what it writes") }
    }
  }
}

extension SelectStatement {
  /// The tables that it and its subqueries read.
  fileprivate var tables: [QualifiedName] { source.map(SelectStatement.tables) ?? [] }

  private static func tables(_ source: TableSource) -> [QualifiedName] {
    switch source.kind {
    case .table(let expression):
      if case .select(let query) = expression.kind { return query.tables }
      return [expression.tableName].compactMap { $0 }
    case .join(_, let left, let right, _, _), .product(let left, let right): return tables(left) + tables(right)
    }
  }
}
