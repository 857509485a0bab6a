import WeirRuntime
import WeirSyntax
import WeirTables

/// Makes a stream out of its statement. Everything is checked before anything is made.
struct StreamBuilder {
  private let run: StatementRun
  private let create: CreateStreamStatement
  private var query: SelectStatement
  private let site: SeriesSite

  init(_ run: StatementRun, _ create: CreateStreamStatement) {
    (self.run, self.create, site) = (run.following(create.legacy), create, run.site)
    query = create.query ?? SelectStatement()
  }

  /// What a stream computes: its output columns, the time first.
  private struct Computation {
    let core: any StreamCore
    let columns: [SeriesColumn]
    let used: Set<Int>
    let keys: [WindowScope.Key]
    /// For each output column the partition expression that it is; nil for other columns.
    var keyPlaces: [Int?] = []
    /// For a stream without windows: whether the partition of a row follows from its table.
    var keysAreTags = false
  }

  func build() throws -> SeriesStream { placed(try make()) }

  /// Makes a stream of an image again, which was checked when it was first made.
  func rebuild(_ saved: SavedStream) throws -> SeriesStream { placed(try make(saved)) }

  private func placed(_ stream: SeriesStream) -> SeriesStream {
    stream.database = run.database(of: create) ?? stream.sourceDatabase
    stream.hasLocalName = create.hasLocalName
    if !LegacyRules(format: stream.definition.rules).beginsWithFormerRowRules { stream.beginWithPresentRowRules() }
    return stream
  }

  private func make() throws -> SeriesStream {
    if let event = create.event { return try EventBuilder(run, create, event).build() }
    guard let name = create.target else { throw StreamTerms.unsupported("a stream needs a target") }
    try QueryClauses.check(query)
    try StreamChecks.checkClauses(query)
    let source = try source()
    return try expanded(source).build(from: source, into: name)
  }

  /// The builder of the same stream, with an item for each column that `last(*)` stands for.
  private func expanded(_ source: SeriesSource) -> StreamBuilder {
    var builder = self
    builder.query = source.expandingPicks(of: query)
    return builder
  }

  private func build(from source: SeriesSource, into name: QualifiedName) throws -> SeriesStream {
    let database = try site.database(of: name, in: run.session)
    let context = run.streamContext(source.precision)
    let options = try StreamOptions(create.options, source.precision)
    try StreamChecks(query: query, options: options, written: create.options, source: source).check()
    let computation = try computation(source, options, context)
    let order: [Int]? = database.superTable(name.last.seriesText).flatMap(serverOrder)
    let target = try TargetBuilder(
      order == nil ? namedInOrder() : create, name.last.seriesText, database, output: computation.columns,
      keys: computation.keys, context
    ).build(order: order)
    connect(computation, of: source, to: target)
    let streamSource = try StreamSource(source, used: computation.used)
    try site.requireFree(target, for: streamSource)
    let definition = try site.definition(run.session.text(of: create.span), create.reading, run.variables, run.session)
    return SeriesStream(
      create.name.seriesText, definition, options, streamSource, computation.core, target, created: site.now)
  }

  private func make(_ saved: SavedStream) throws -> SeriesStream {
    if let event = create.event { return try EventBuilder(run, create, event).rebuild(saved) }
    let source = try saved.source(in: site, alias: query.source?.alias?.seriesText)
    return try expanded(source).rebuild(saved, from: source)
  }

  private func rebuild(_ saved: SavedStream, from source: SeriesSource) throws -> SeriesStream {
    let destination = try saved.destination(in: site)
    let context = run.streamContext(source.precision)
    let options = try StreamOptions(create.options, source.precision)
    let computation = try computation(source, options, context)
    let target = try TargetBuilder(
      create, saved.targetName, destination.database, output: computation.columns, keys: computation.keys, context
    ).target(destination, saved.targetSources, saved.targetTags)
    connect(computation, of: source, to: target)
    return SeriesStream(
      create.name.seriesText, saved.definition, options, try StreamSource(source, used: computation.used),
      computation.core, target, created: saved.created)
  }

  /// Tells the target and the core which rows have the same key.
  private func connect(_ computation: Computation, of source: SeriesSource, to target: StreamTarget) {
    target.findSecondKey(computation.keyPlaces)
    if let core = computation.core as? RowStreamCore, keepsTime(source) {
      core.findSharedKeys(of: target, keysAreTags: computation.keysAreTags)
    }
  }

  private func source() throws -> SeriesSource {
    guard let written = query.source, case .table(let expression) = written.kind,
      let name = expression.tableName, !InformationSchema.names.contains(name.parts[0].seriesText)
    else { throw StreamTerms.unsupported("a stream reads one table") }
    let alias = written.alias?.seriesText
    return try site.streamSource(name, alias: alias, at: expression.span, in: run.session)
  }

  private func computation(
    _ source: SeriesSource, _ options: StreamOptions, _ context: QueryContext
  ) throws -> Computation {
    if query.window != nil { return try windows(source, options, context) }
    if query.every != nil { return try points(source, options, context) }
    return try rows(source, context)
  }

  // MARK: Kinds of streams

  private func windows(
    _ source: SeriesSource, _ options: StreamOptions, _ context: QueryContext
  ) throws -> Computation {
    let statement = timed(query, by: "_wstart")
    let binding = try QueryBinding(statement, source, context)
    var windows = try binding.windowed()
    if case .session(let tolerance) = windows.program.rule { windows.sessionTail = tolerance }
    windows.runsOnAnyThread = binding.isRowWise && statement.rowExpressions.allSatisfy(\.isOwn)
    windows.encoder.isRowWise = windows.runsOnAnyThread
    windows.program.readsPickedRows = windows.values.contains {
      switch $0.value {
      case .column, .tag: true
      default: false
      }
    }
    var options = options
    if windows.program.rule.isState || windows.program.rule.isCount, !windows.keys.isEmpty {
      options.writesPassedWindows = options.trigger != .atOnce && !context.owner.legacy.withholdsLastWindows
    }
    let columns = windows.items.map { SeriesColumn(name: $0.name, type: $0.expression.type) }
    let core = WindowStreamCore(
      windows, try StreamSource(source, used: windows.used), options, context.clock,
      readsClock: StreamChecks.readsClock(query), output: ResultOutput(), now: site.now)
    let keyPlaces = statement.items.map { item in
      windows.keys.firstIndex(where: { $0.isNamed(by: item.expression) })
    }
    return Computation(core: core, columns: columns, used: windows.used, keys: windows.keys, keyPlaces: keyPlaces)
  }

  private func points(
    _ source: SeriesSource, _ options: StreamOptions, _ context: QueryContext
  ) throws -> Computation {
    let statement = timed(query, by: "_irowts")
    let binding = try QueryBinding(statement, source, context)
    let items = try InterpolationItems(binding)
    guard let every = statement.every else { throw StreamTerms.unsupported("`interp` needs `every`") }
    let step = try TickSpan(every, source.precision).ticks
    guard step > 0 else { throw KernelError.value("`every` takes a length of time without months and years") }
    let core = PointStreamCore(
      items, filter: binding.filter, step: step, context.clock, isForced: options.trigger == .forceWindowClose,
      now: site.now)
    return Computation(
      core: core, columns: items.items.map { SeriesColumn(name: $0.name, type: $0.expression.type) },
      used: binding.used, keys: binding.keys)
  }

  /// The item that is the time of a window or point; nil where it is not selected, or rows are no windows.
  private var timePlace: Int? {
    guard query.window != nil || query.every != nil else { return nil }
    return query.items.firstIndex { item in
      guard case .name(let name) = item.expression.kind else { return false }
      return query.window == nil ? name.text.lowercased() == "_irowts" : WindowWord(name.text) == .start
    }
  }

  /// TDengine leaves a `_wstart` that is not the first item in its place, and adds another one before the items.
  /// - Returns: the output column for each of these values; nil unless an existing target expects as many.
  private func serverOrder(for target: SuperTable) -> [Int]? {
    let count: Int = create.columns.isEmpty ? target.columns.count : create.columns.count
    guard let place = timePlace, place > 0, count == query.items.count + 1 else { return nil }
    var order: [Int] = Array(query.items.indices)
    order.insert(0, at: place + 1)
    return order
  }

  /// The statement whose list of columns has the time first, as the output has.
  private func namedInOrder() -> CreateStreamStatement {
    var create = create
    if let place = timePlace, place < create.columns.count {
      create.columns.insert(create.columns.remove(at: place), at: 0)
    } else if query.window != nil || query.every != nil, var time = create.columns.first,
      create.columns.count == query.items.count
    {
      // The list names only the items of the query.
      time.name = Identifier(query.window == nil ? "_irowts" : "_wstart", span: time.name.span)
      time.isKey = false
      create.columns.insert(time, at: 0)
    }
    return create
  }

  /// The query with the time as its first item.
  private func timed(_ query: SelectStatement, by name: String) -> SelectStatement {
    var query = query
    let item = timePlace.map { query.items.remove(at: $0) } ?? SelectItem(expression: Expression(.name(Name(name))))
    query.items.insert(item, at: 0)
    return query
  }

  private func rows(_ source: SeriesSource, _ context: QueryContext) throws -> Computation {
    let binding = try QueryBinding(query, source, context)
    guard !binding.hasAggregates else { throw StreamTerms.unsupported("an aggregate needs a window") }
    let (columns, items) = try binding.rowItems(in: ItemScope(binding))
    guard columns.first?.type.form == .time else {
      throw StreamTerms.unsupported("without a window the first item is a timestamp")
    }
    let isStable: Bool = !StreamChecks.readsClock(query) && query.rowExpressions.allSatisfy(\.isOwnAndStable)
    let core = RowStreamCore(
      try StreamSource(source, used: binding.used), filter: binding.filter, keys: binding.keys.map(\.expression),
      items: items, context.clock, readsClock: StreamChecks.readsClock(query),
      isContested: isContested(source, binding),
      readsPlacesBack: keepsTime(source) && isStable,
      removalFilter: source.store?.isVirtual == false && hasSecondKey(source) ? try stableFilter(binding.binder) : nil)
    return Computation(
      core: core, columns: columns, used: binding.used, keys: binding.keys,
      keysAreTags: source.areTags(binding.keyColumns))
  }

  /// The conditions that depend only on a row and its tags; nil if there are none.
  private func stableFilter(_ binder: ExpressionBinder) throws -> VectorExpression? {
    let stable: [Expression] = query.conditions.flatMap(\.conjuncts).filter {
      $0.isOwnAndStable && !StreamChecks.readsClock([$0])
    }
    return stable.isEmpty ? nil : binder.joined(try stable.map { binder.condition(try binder.bind($0)) }, by: .and)
  }

  /// Whether the first item is the timestamp of the row.
  private func keepsTime(_ source: SeriesSource) -> Bool {
    let (first, time) = (query.items[0].expression, source.timeColumn.map { source.columns[$0].name })
    let word = first.seriesName?.seriesText
    return first.isStar || word == time || word == "_rowts" || word == "_c0"
  }

  /// Whether the source or the target has a composite key.
  private func hasSecondKey(_ source: SeriesSource) -> Bool {
    let isKeyed = create.columns.count > 1 && create.columns[1].isKey
    let target = create.target.flatMap { name in
      try? site.database(of: name, in: run.session).superTable(name.last.seriesText)
    }
    return source.hasSecondKey || isKeyed || target?.hasSecondKey == true
  }

  /// Whether several rows of the source may want one place in the output, or a row's place may change with a tag.
  private func isContested(_ source: SeriesSource, _ binding: QueryBinding) -> Bool {
    // With a second column in the key, places follow from the values of the row.
    guard !hasSecondKey(source) else { return false }
    let hasTag = binding.keyColumns.contains { index in
      index >= source.valueCount && source.columns[index].name != SeriesSource.tableName
    }
    guard keepsTime(source), !hasTag else { return true }
    guard case .family = source.kind else { return false }
    return !binding.keys.contains { $0.column == SeriesSource.tableName }
  }
}

extension SeriesSite {
  /// The table or super table that a stream reads.
  func streamSource(
    _ name: QualifiedName, alias: String?, at span: SourceSpan, in session: SessionContext
  ) throws -> SeriesSource {
    do {
      return switch try tableOrFamily(name, in: session) {
      case .table(let table): SeriesSource(table, name: alias)
      case .family(let family): SeriesSource(family, name: alias)
      }
    } catch { throw ScriptError(error, at: span) }
  }

  /// Streams with triggers of their own may share a super table, because they never remove rows from it.
  /// - Throws: `.value` for a target that another stream writes to, `.unsupported` for one that feeds the source.
  func requireFree(_ target: StreamTarget, for source: StreamSource, hasTrigger: Bool = false) throws {
    if target.store.isVirtual { throw KernelError.virtualTable(target.name, "stores no rows") }
    let mayShare = if case .family = target.destination { hasTrigger } else { false }
    guard !streams.contains(where: { $0.writes(to: target.store) && !(mayShare && $0.core is EventStreamCore) }) else {
      throw KernelError.value("Cannot write the same stable as other stream: \(target.name)")
    }
    guard !feeds(target.store, source) else {
      throw StreamTerms.unsupported("the stream would read what it writes")
    }
  }

  /// Whether what is written to a table comes to a source again, perhaps through other streams.
  func feeds(_ store: RowStore, _ source: StreamSource) -> Bool {
    var seen: [RowStore] = [store]
    var next = 0
    while next < seen.count {
      if source.takesRows(of: seen[next]) { return true }
      for stream in streams where stream.source.takesRows(of: seen[next]) {
        if !seen.contains(where: { $0 === stream.target.store }) { seen.append(stream.target.store) }
      }
      next += 1
    }
    return false
  }
}

extension QueryBinding {
  /// The items of a stream or topic that has one row for each row of its table.
  func rowItems(in scope: any ExpressionScope) throws -> (columns: [SeriesColumn], items: [VectorExpression]) {
    let binder = context.binder(scope)
    var columns: [SeriesColumn] = []
    var items: [VectorExpression] = []
    for item in statement.items {
      if let listed = try listedColumns(item) {
        for index in listed {
          columns.append(SeriesColumn(name: source.columns[index].name, type: source.columns[index].type))
          items.append(rows.use(index))
        }
      } else {
        let expression = try binder.bind(item.expression).storable(context.clock)
        columns.append(SeriesColumn(name: context.name(of: item), type: expression.type))
        items.append(expression)
      }
    }
    return (columns, items)
  }
}
