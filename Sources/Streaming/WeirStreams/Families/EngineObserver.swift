import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// An output that is also told of the engines and subscriptions that a script makes.
package protocol EngineObserver: OutputSink {
  func didCreate(_ engine: EngineOutline, in session: SessionContext)
  func didSubscribe(_ subscription: SubscriptionOutline, in session: SessionContext)
}

/// An engine as a translator to another system sees it.
package struct EngineOutline {
  /// The windows of a time-series engine, in units of `type`.
  package struct Windows {
    /// One column, or a date and a time of day.
    package let timeColumns: [Int]
    package let type: ElementType
    package let sizes: [Int64]
    package let step: Int64
    package let closesRight: Bool
    /// The distance from the label of a window to its end.
    package let labelShift: Int64
    /// The start of some window, for the time of the first row.
    package let origin: (Int64) -> Int64
  }

  package let name: String
  /// The function that made the engine.
  package var function: String
  /// The columns of each input, without rows.
  package let inputs: [TableSnapshot]
  /// The tables that gave these columns.
  package var dummyTables: [AnyObject] = []
  /// The optional arguments that change the result, and are not described here.
  package var options: [String] = []
  /// Nil for other engines, and for one that follows the clock.
  package var windows: Windows?
  /// The keys and metrics of a time-series engine. Its result has the time before them.
  package var plan: AggregationPlan?
  /// The columns of the output table, without rows.
  package var output: TableSnapshot?
  private let engine: StreamEngine
  private let metrics: String

  /// Whether `addMetrics` has changed the engine since.
  package var hasGrown: Bool { engine.metrics != metrics }

  fileprivate init(_ engine: StreamEngine) {
    (self.engine, name, function, metrics) = (engine, engine.name, "streamEngineParser", engine.metrics)
    inputs = (engine.engineKind.isJoin ? [0, 1] : [0]).map(engine.shape(ofInput:))
  }

  /// The engines of the site that are stages of a pipeline. `didCreate` is not called for them.
  package static func stages(in session: SessionContext) -> [EngineOutline] {
    EngineBoard.of(session).all.filter { $0.pipeline != nil }.map(EngineOutline.init)
  }
}

/// A subscription as a translator to another system sees it.
package struct SubscriptionOutline {
  package let table: Table
  /// The engine that gets the rows, or that the handler has as its first argument.
  package private(set) var engineName: String?
  /// Whether the handler is the engine itself, or only appends to it.
  package private(set) var isDirect = true
  package let hasFilter: Bool
  /// Whether the rows come from another node.
  package let isRemote: Bool

  init(_ request: SubscriptionRequest, in session: SessionContext) throws {
    (table, hasFilter, isRemote) = (request.table, request.filter != nil, request.remote != nil)
    switch request.handler {
    case .reader: engineName = nil
    case .target(let value): engineName = value.cell.engine?.name
    case .function(let call):
      let helper = SessionFactory(inheriting: session).makeSession(at: session.site)
      let partial = try call.makeFunction(in: helper) as? PartialFunction
      engineName = partial?.firstArgument?.cell.engine?.name
      isDirect = ["append!", "tableInsert", "push!"].contains(partial?.target.name)
    }
  }
}

extension Call {
  /// - Parameter core: makes another core like that of the engine.
  func outline(of engine: StreamEngine, _ core: (borrowing Call) throws -> any EngineCore) throws -> EngineOutline {
    var outline = EngineOutline(engine)
    outline.function = name
    for parameter in ["dummyTable", "leftTable", "rightTable"] where isGiven(parameter) {
      if let table = self[index(of: parameter)].rowTarget { outline.dummyTables.append(table) }
    }
    guard engine.engineKind == .timeSeries else { return outline }
    let shape = outline.inputs[0]
    let definition = try WindowDefinition(self, over: shape)
    outline.options = try ["useSystemTime", "outputElapsedMicroseconds"].filter { try flag($0) }
    outline.options += ["updateTime", "forceTriggerTime", "subWindow"].filter { isGiven($0) }
    if definition.rules.fills { outline.options.append("fill") }
    if definition.rules.acceptedDelay > 0 { outline.options.append("acceptedDelay") }
    if definition.times != nil {
      outline.windows = EngineOutline.Windows(
        timeColumns: try columns("timeColumn", of: shape), type: definition.type, sizes: definition.sizes,
        step: definition.step, closesRight: definition.core.closesRight, labelShift: definition.rules.shownBefore
      ) { definition.rules.grid($0).start(of: 0) }
    }
    if isGiven("outputTable") { outline.output = try self.shape("outputTable") }
    outline.plan = try plan(over: shape, unused: try TrialRun.silently { try core(self) })
    return outline
  }

  private func plan(over shape: TableSnapshot, unused core: any EngineCore) throws -> AggregationPlan {
    let codes = try metacode("metrics")
    var assembly = CodeAssembly(session)
    let items = try codes.flatMap { try assembly.items(.code($0)) }
    var plan = AggregationPlan(shape: shape, assembly.variables, in: session)
    let keys = try columns("keyColumn", of: shape)
    plan.keys = keys.map { Expression(.quotedColumn(shape.names[$0])) }
    plan.items = zip(keys, plan.keys).map { (shape.names[$0], $1) }
    plan.items += items.map {
      ($0.aliases.first?.text ?? CodeObject(.expression($0.expression)).plainText, $0.expression)
    }
    plan.meaning = { [ofRow = plan.meaning] expression, isOfGroup in
      let meaning = try ofRow(expression, false)
      guard isOfGroup, case .column(let column) = meaning, let key = keys.firstIndex(of: column) else { return meaning }
      return .key(key)
    }
    plan.run = { [clock = session.host.clock] rows in
      let results = EngineResults()
      if rows.rowCount > 0 { try core.take(rows, input: 0, at: clock, results) }
      try results.failures.throwFirst()
      return results.rowCount > 0 ? results.columns : core.resultColumns
    }
    return plan
  }
}
