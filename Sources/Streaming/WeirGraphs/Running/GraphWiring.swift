import WeirRuntime
import WeirStreams
import WeirTables

/// Creates the tables, engines and subscriptions of a plan, with the built-ins that a script would call.
///
///     let wiring = GraphWiring(plan, run, savingIn: directory, in: session)
///     try wiring.openTables()
///     try wiring.createEngines()
///     try wiring.planSubscriptions(resuming: [])
///     try wiring.subscribe()
///
/// An engine writes straight to the next one. A fork is a broadcast engine, and `parallelize` a dispatch engine.
final class GraphWiring {
  private let plan: GraphPlan
  private let run: GraphRun
  /// The place of the snapshots; nil without checkpoints.
  private let directory: String?
  private let session: SessionContext
  private let prefix: String
  /// For each step and each of its sides, the receivers of its parallel copies.
  private var inlets: [Int: [[EmbeddedValue]]] = [:]
  /// The handlers and settings of the subscriptions of the run.
  private var handlers: [(step: GraphStep, value: EmbeddedValue, settings: GraphSettings)] = []
  /// The tables that did not exist before.
  private(set) var createdTables: [String] = []

  private var steps: [GraphStep] { plan.definition.steps }

  init(_ plan: GraphPlan, _ run: GraphRun, savingIn directory: String?, in session: SessionContext) {
    self.plan = plan
    self.run = run
    self.directory = directory
    self.session = session
    prefix = Self.prefix(of: plan.definition)
  }

  private static func prefix(of definition: GraphDefinition) -> String {
    let words: [Substring] = definition.name.split(separator: ".")
    return (words.dropLast(2) + words.suffix(1)).joined(separator: "_")
  }

  /// Whether a start of a graph may give one of its engines this name.
  static func mayName(engine: String, in definition: GraphDefinition) -> Bool {
    let start: String = (prefix(of: definition) + "_").asEngineName
    guard engine.hasPrefix(start) else { return false }
    return (definition.steps.map(ownName) + ["variables"]).contains { own in
      let stem: String = (start + own).asEngineName
      guard engine == stem || engine.hasPrefix(stem + "_") else { return false }
      return engine.dropFirst(stem.count).split(separator: "_").allSatisfy { Int($0) != nil || suffixes.contains($0) }
    }
  }

  /// The words that `name(of:copy:_:)` gets for the engines around a step.
  private static let suffixes: Set<Substring> = ["keys", "fork", "end"]

  private static func ownName(of step: GraphStep) -> String {
    step.table == nil ? GraphSchema.ownPart(of: step.label) : "table_\(step.number)"
  }

  // MARK: Tables

  func openTables() throws {
    let tables: GraphTables = GraphTables.of(session)
    for (index, step) in steps.enumerated() {
      guard let name = step.table else { continue }
      try step.explaining(of: plan.definition.name) {
        let isWritten: Bool = !step.inputs.isEmpty
        guard let shape = isWritten ? try plan.inputs(of: step).first : plan.shapes[index] else { return }
        if step.method.role != .sourceByName, try tables.provide(step, shape, in: session) {
          createdTables.append(name)
        }
        if step.isSubscribed { try session.shared.require(.read, to: name) }
        if isWritten { try session.shared.require(.insert, to: name) }
        inlets[index] = [[try tables.table(name, in: session)]]
      }
    }
  }

  /// Whether a table that the graph writes has rows.
  var hasResults: Bool {
    steps.contains { !$0.inputs.isEmpty && $0.table.flatMap { session.shared.value($0)?.table?.endOffset } ?? 0 > 0 }
  }

  // MARK: Engines

  /// Creates the engines from the last to the first, because each needs its output.
  func createEngines() throws {
    try plan.declare(run.variables)
    run.resultTypes = plan.shapes.map { "[" + ($0?.columns ?? []).map(Table.typeName).joined(separator: ",") + "]" }
    for (index, step) in steps.enumerated().reversed() where step.table == nil {
      try step.explaining(of: plan.definition.name) { try create(step, at: index) }
    }
    for (index, step) in steps.enumerated() where step.method.role == .ruleChange {
      try step.explaining(of: plan.definition.name) {
        try Self.changeRule(step, plan.values[index], of: plan.definition, run, in: session)
      }
    }
    guard let directory else { return }
    let name: String = (prefix + "_variables").asEngineName
    let shape: TableSnapshot = try TableSnapshot(names: ["unused"], columns: [try Vector.empty(.int)])
    let anchor: EmbeddedValue = try SavedVariables(run.variables, of: session)
      .makeEngine(name, input: shape, results: [], to: nil, savingIn: directory, in: session)
    _ = keep(anchor, name)
    run.anchor = run.engines.last
    try StreamHub.of(session).unite(run.engines.reversed().map(\.value))
  }

  static func changeRule(
    _ change: GraphStep, _ values: StepValues, of definition: GraphDefinition, _ run: GraphRun,
    in session: SessionContext
  ) throws {
    for engine in run.engines where engine.step.map({ definition.steps[$0].name }) == change.name {
      try session.apply(change.method.name, [.text(engine.name)] + values.list.map(\.value))
    }
  }

  private func name(of step: GraphStep, copy: Int? = nil, _ suffix: String = "") -> String {
    (prefix + "_" + Self.ownName(of: step) + (copy.map { "_\($0)" } ?? "") + suffix).asEngineName
  }

  private func keep(_ engine: EmbeddedValue, _ name: String, of step: Int? = nil) -> EmbeddedValue {
    run.engines.append(GraphRun.Engine(step: step, name: name, value: engine))
    return engine
  }

  private func create(_ step: GraphStep, at index: Int) throws {
    let values: StepValues = plan.values[index]
    let copies: [Int?] = plan.widths[index].map { Array(0..<$0) } ?? [nil]
    switch step.method.role {
    case .engine:
      var sides: [[EmbeddedValue]] = step.inputs.map { _ in [] }
      for copy in copies {
        let name: String = name(of: step, copy: copy)
        let request: EngineRequest = EngineRequest(for: name, savingIn: directory)
        let output: EmbeddedValue = try requiredOutput(of: index, copy: copy)
        let engine: EmbeddedValue = keep(
          try plan.createEngine(step, values, named: name, to: output, request), name, of: index)
        sides[0].append(sides.count == 1 ? engine : try session.apply("getLeftStream", [engine]))
        if sides.count == 2 { sides[1].append(try session.apply("getRightStream", [engine])) }
      }
      inlets[index] = sides
    case .sink where values["name"]?.cell.function == nil:
      inlets[index] = [[try storedTable(values["name"], for: try plan.inputs(of: step)[0])]]
    case .map, .udf, .sink: inlets[index] = [try copies.map { try createFunction(step, at: index, copy: $0) }]
    case .parallelize: inlets[index] = [[try createDispatcher(step, at: index, copies: copies)]]
    case .timer: run.timers[index] = try createTimer(step, values)
    default: break
    }
  }

  private func createFunction(_ step: GraphStep, at index: Int, copy: Int?) throws -> EmbeddedValue {
    let name: String = name(of: step, copy: copy)
    let output: EmbeddedValue? = step.method.role == .sink ? nil : try output(of: index, copy: copy)
    let function: ScriptStep = try ScriptStep(name, plan.values[index], run.variables, in: session)
    function.isResultUsed = output != nil
    if plan.values[index]["outputColumns"] == nil { function.resultNames = plan.shapes[index]?.names ?? [] }
    let engine: EmbeddedValue = try function.makeEngine(
      name, input: try plan.inputs(of: step)[0], results: plan.shapes[index]?.columns ?? [], to: output, in: session)
    return keep(engine, name, of: index)
  }

  private func createDispatcher(_ step: GraphStep, at index: Int, copies: [Int?]) throws -> EmbeddedValue {
    let shape: TableSnapshot = try plan.inputs(of: step)[0]
    let key: String = try plan.values[index].strings("columnName")[0]
    let outputs: EmbeddedValue = .tuple(try copies.map { try requiredOutput(of: index, copy: $0) })
    let arguments: [EmbeddedValue] = [.text(name(of: step)), try .table(like: shape), .text(key), outputs]
    let dispatcher: EmbeddedValue = keep(try session.apply("createStreamDispatchEngine", arguments), name(of: step))
    let filter: EmbeddedValue = try NullKeyFilter(column: try Table.require(key, in: shape))
      .makeEngine(name(of: step, "_keys"), input: shape, results: shape.columns, to: dispatcher, in: session)
    return keep(filter, name(of: step, "_keys"))
  }

  private func createTimer(_ step: GraphStep, _ values: StepValues) throws -> GraphTimer {
    guard let seconds = try values.integer("interval"), (1...100_000_000).contains(seconds) else {
      throw KernelError.value("`interval` must be a positive number of seconds")
    }
    guard let given = values["func"]?.cell.function else { throw KernelError.type("`func` must be a function") }
    let own: SessionContext = SessionFactory(inheriting: session).makeSession(at: session.site, output: session.output)
    let function: Function = try PortableCall(sharing: given, of: session).makeFunction(in: own)
    let arguments: [EmbeddedValue] = try step.arguments.filter { $0.name == "args" }.map { try $0.value(in: own) }
    try session.checkArgumentCount(function, arguments.count)
    for argument in arguments { argument.cell.allowConcurrentUse() }
    let variables: GraphVariables = run.variables
    return GraphTimer(name(of: step), every: seconds * 1000, cancellation: own.cancellation) {
      _ = try GraphVariables.current.withValue(variables) {
        try own.enterFromOutside { try own.apply(function, arguments) }
      }
    }
  }

  /// The table of `sink("dfs://db/t")`, of `sink("catalog.schema.t")`, or of `sink(t)`.
  private func storedTable(_ destination: EmbeddedValue?, for shape: TableSnapshot) throws -> EmbeddedValue {
    guard var table = destination else { throw KernelError.arguments("it has no destination") }
    if let path = table.cell.stringValue {
      let words: [String] = path.split(separator: ".").map(String.init)
      let own: String = String(path.split(separator: "/").last ?? "")
      var parts: [String] = [String(path.dropLast(own.count + 1)), own]
      if !path.contains("/"), words.count > 1 {
        let catalog: String = words.count > 2 ? words[0] : session.schemaCatalog
        parts = [
          try session.databases.schemas.directory(of: words[words.count - 2], in: catalog), words[words.count - 1],
        ]
      }
      table = try session.apply("loadTable", parts.map(EmbeddedValue.text))
    }
    try GraphTables.requireColumnCount(of: try table.shape(), for: shape)
    table.cell.allowConcurrentUse()
    return table
  }

  /// The receivers of the rows of one copy of a step. Rows that are not parallel go to all copies of a join.
  private func receivers(_ consumer: GraphDefinition.Consumer, copy: Int?) -> [EmbeddedValue] {
    let all: [EmbeddedValue] = inlets[consumer.index]?[consumer.side] ?? []
    guard let copy, !consumer.isSynced else { return all }
    return [all[copy]]
  }

  private func output(of index: Int, copy: Int?) throws -> EmbeddedValue? {
    let all: [EmbeddedValue] = plan.definition.consumers(of: index).flatMap { receivers($0, copy: copy) }
    guard all.count > 1, let shape = plan.shapes[index] else { return all.first }
    let name: String = name(of: steps[index], copy: copy, "_fork")
    let arguments: [EmbeddedValue] = [.text(name), try .table(like: shape), .tuple(all)]
    return keep(try session.apply("createStreamBroadcastEngine", arguments), name)
  }

  private func requiredOutput(of index: Int, copy: Int?) throws -> EmbeddedValue {
    if let output = try output(of: index, copy: copy) { return output }
    guard let shape = plan.shapes[index] else { preconditionFailure("an engine has no result columns") }
    let name: String = name(of: steps[index], copy: copy, "_end")
    return keep(try UnusedResults().makeEngine(name, input: shape, results: [], to: nil, in: session), name)
  }

  // MARK: Subscriptions

  /// Chooses the first offset of each subscription. No rows flow before all are chosen.
  /// - Parameter former: the subscriptions of the run whose checkpoint is restored.
  /// - Returns: the sources whose present rows will be read.
  func planSubscriptions(resuming former: [GraphSubscription]) throws -> [String] {
    var replayed: Set<String> = []
    for (index, step) in steps.enumerated() where step.isSubscribed {
      let end: Int = session.shared.value(step.name)?.table?.endOffset ?? 0
      for consumer in plan.definition.consumers(of: index) {
        var settings: GraphSettings = GraphSettings()
        for other in steps.indices.filter({ steps[$0].method.role == .graphSettings }) + consumer.settings {
          try plan.values[other]["dict"].map { try settings.read($0.cell, keys: GraphSettings.subscriptionKeys) }
        }
        let isInner: Bool = step.method.role == .buffer
        let offset: Int = settings["subscription.sourceOffset"]
        // A keyed buffer drops the results of a replay, so the steps after it read its own rows again.
        let first: Int = offset == -1 || isInner && !(step.isKeyed && offset == -3) ? end : offset
        if !isInner, first != -2, max(first, 0) < end { replayed.insert(step.name) }
        for (copy, handler) in receivers(consumer, copy: nil).enumerated() {
          let action: String = name(of: steps[consumer.index], copy: copy, consumer.side == 0 ? "" : "_right")
          let known: Int? = former.first { $0.table == step.name && $0.action == action }?.firstOffset
          // A crash may have taken the last rows of the table.
          let start: Int = known.map { min($0, end) } ?? first
          if known == nil, !isInner, let table = session.shared.value(step.name)?.table {
            try step.explaining(of: plan.definition.name) { try StreamHub.requireOffset(start, in: table) }
          }
          run.subscriptions.append(
            try GraphSubscription(table: step.name, action: action, firstOffset: start, isInner: isInner)
              .resolved(in: session))
          handlers.append((step, handler, settings))
        }
      }
    }
    try requireSameReaders(as: former)
    return replayed.sorted()
  }

  /// A subscription that replaces another one has no offset, so it would pass the restored engines their rows again.
  private func requireSameReaders(as former: [GraphSubscription]) throws {
    let before: Set<String> = Set(former.map { $0.topic(at: session.site) })
    let after: Set<String> = Set(run.subscriptions.map { $0.topic(at: session.site) })
    let left: Set<String> = Set(former.filter { !after.contains($0.topic(at: session.site)) }.map(\.table))
    for (subscription, handler) in zip(run.subscriptions, handlers) where left.contains(subscription.table) {
      guard !before.contains(subscription.topic(at: session.site)) else { continue }
      try handler.step.explaining(of: plan.definition.name) {
        throw KernelError(
          .value, "the checkpoint has the offset of another step after this table",
          hint: "keep the name or the number of that step, or drop the graph to start afresh")
      }
    }
  }

  func subscribe() throws {
    for (subscription, handler) in zip(run.subscriptions, handlers).reversed() {
      try handler.step.explaining(of: plan.definition.name) {
        let isStored: Bool = directory != nil || handler.settings["subscription.sourceOffset"] == -2
        let topic: EmbeddedValue = .text(subscription.topic(at: session.site))
        let hasOffset: Bool = try isStored && session.apply("getTopicProcessedOffset", [topic]).cell.asInt64() >= 0
        var values: StepValues = StepValues(list: [
          ("tableName", .text(subscription.table)), ("actionName", .text(subscription.action)),
          ("handler", handler.value), ("msgAsTable", EmbeddedValue(.bool(true))),
          ("offset", EmbeddedValue(.long(hasOffset ? -2 : subscription.firstOffset))),
          ("persistOffset", EmbeddedValue(.bool(isStored))), ("reconnect", EmbeddedValue(.bool(true))),
        ])
        for name in ["batchSize", "throttle", "timeTrigger"] {
          values[name] = EmbeddedValue(.long(handler.settings["subscription." + name]))
        }
        try session.forward(values, to: "subscribeTable")
      }
    }
  }
}
