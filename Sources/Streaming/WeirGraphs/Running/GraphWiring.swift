import WeirRunning
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// Creates the tables, engines and subscriptions of a plan, with the built-ins that a script would call.
///
///     let wiring = GraphWiring(plan, run, keptSteps: [], origin, in: session)
///     try wiring.openTables(growing: [], in: folder)
///     try wiring.createEngines(savingIn: directory)
///     try wiring.planSubscriptions(after: [], resumes: false, isChanged: false)
///     try wiring.subscribe()
///
/// An engine writes straight to the next one. A fork is a broadcast engine, `parallelize` a dispatch engine, and
/// `sync` a `CopyMerger` if later steps need the order of time. A table that several steps write to then gets a merger
/// too. A `TableWriter` writes each stored table without a queue, and the tables that get rows from no engine.
final class GraphWiring {
  let plan: GraphPlan
  let run: GraphRun
  /// The place of the snapshots; nil without checkpoints.
  private var directory: String?
  private var passedRoutes: [GraphLayout.Route] = []
  /// The indices of the steps that the last run had too. Their tables may have gained columns since.
  private let keptSteps: Set<Int>
  private let origin: WarningOrigin
  let session: SessionContext
  /// For each step and each of its sides, the receivers of its parallel copies.
  private var inlets: [Int: [[EmbeddedValue]]] = [:]
  /// For each parallel step, the mergers before the receivers of its rows.
  private var mergers: [Int: [ObjectIdentifier: CopyMerger]] = [:]
  /// The handlers of the subscriptions of the run.
  private(set) var handlers: [(route: GraphLayout.Route, value: EmbeddedValue)] = []
  /// The functions of the timers that are rounds, by their names.
  private(set) var timerRounds: [String: ([UInt8]) throws -> Void] = [:]
  /// The tables that did not exist before.
  private(set) var createdTables: [String] = []
  /// The tables that have more columns than the graph writes.
  private(set) var widerTables: Set<String> = []

  /// The outputs that lack the last columns of their rows.
  private var narrowTables: [(table: EmbeddedValue, step: GraphStep)] = []

  private var steps: [GraphStep] { plan.definition.steps }

  init(_ plan: GraphPlan, _ run: GraphRun, keptSteps: Set<Int>, _ origin: WarningOrigin, in session: SessionContext) {
    self.origin = origin
    self.plan = plan
    self.run = run
    self.keptSteps = keptSteps
    self.session = session
  }

  /// The beginning of the names of a graph's engines and subscriptions.
  static func prefix(ofGraph name: String) -> String {
    let words: [Substring] = name.split(separator: ".")
    return (words.dropLast(2) + words.suffix(1)).joined(separator: "_")
  }

  /// Whether a start of a graph may give one of its engines this name.
  static func mayName(engine: String, in definition: GraphDefinition) -> Bool {
    let start: String = (prefix(ofGraph: definition.name) + "_").asEngineName
    guard engine.hasPrefix(start) else { return false }
    return (definition.steps.map(ownName) + ["variables"]).contains { own in
      let stem: String = (start + own).asEngineName
      guard engine == stem || engine.hasPrefix(stem + "_") else { return false }
      return engine.dropFirst(stem.count).split(separator: "_").allSatisfy { Int($0) != nil || suffixes.contains($0) }
    }
  }

  /// The words that `name(of:copy:_:)` gets for the engines around a step.
  private static let suffixes: Set<Substring> = ["fork", "end"]

  private static func ownName(of step: GraphStep) -> String {
    step.table == nil ? GraphSchema.ownPart(of: step.label) : "table_\(step.number)"
  }

  /// The name of an engine or a subscription of a step.
  static func name(of step: GraphStep, in definition: GraphDefinition, copy: Int?, _ suffix: String = "") -> String {
    let own: String = ownName(of: step) + (copy.map { "_\($0)" } ?? "")
    return "\(prefix(ofGraph: definition.name))_\(own)\(suffix)".asEngineName
  }

  /// The name of the engine that saves the shared variables.
  static func anchorName(of definition: GraphDefinition) -> String {
    (prefix(ofGraph: definition.name) + "_variables").asEngineName
  }

  // MARK: Tables

  /// - Parameter formerOutputs: the names of the tables that may gain columns.
  func openTables(growing formerOutputs: Set<String>, in folder: GraphFolder) throws {
    let tables: GraphTables = GraphTables.of(session)
    for (index, step) in steps.enumerated() {
      try step.explaining(of: plan.definition.name) {
        let formerCount: Int? = try planGrowth(at: index, among: formerOutputs)
        guard let name = step.table else { return }
        let isWritten: Bool = !step.inputs.isEmpty
        guard let whole = isWritten ? try plan.inputs(of: step).first : plan.shapes[index] else { return }
        let shape: TableSnapshot = try whole.prefix(formerCount ?? .max)
        if step.method.role != .sourceByName, try tables.provide(step, shape, in: folder, session) {
          createdTables.append(name)
        }
        if step.isSubscribed { try session.shared.require(.read, to: name) }
        if isWritten { try session.shared.require(.insert, to: name) }
        let table: EmbeddedValue = try tables.table(name, in: session)
        if isWritten, try table.shape().columns.count > shape.columns.count { widerTables.insert(name) }
        inlets[index] = [[table]]
      }
    }
    run.deadLetters = try DeadLetterTable(of: plan.definition, in: folder, session) { createdTables.append($0) }
    run.owner?.deadLetters = run.deadLetters?.log
  }

  /// The table of a sink or a buffer; nil for a function, and for a stream table that does not exist yet.
  private func outputTable(at index: Int) throws -> EmbeddedValue? {
    if let name = steps[index].table { return try GraphTables.of(session).find(name, in: session) }
    guard let value = plan.values[index]["name"], value.cell.function == nil else { return nil }
    return try GraphTables.destination(value, in: session)
  }

  /// Whether it writes a table that all nodes share, and that has no key to drop a repeated row.
  func hasCommonOutput() throws -> Bool {
    try plan.layout().destinations.enumerated().contains { index, name in
      guard let name, !name.hasPrefix("dfs://") else { return name != nil }
      var table: Table?
      try steps[index].explaining(of: plan.definition.name) { table = try outputTable(at: index)?.cell.table }
      return table?.isReplicated == true && table?.key == nil
    }
  }

  /// - Returns: the number of columns of an output that has to gain some; nil for any other step.
  private func planGrowth(at index: Int, among formerOutputs: Set<String>) throws -> Int? {
    let step: GraphStep = steps[index]
    guard !formerOutputs.isEmpty, let name = try plan.layout().destinations[index], formerOutputs.contains(name),
      let table = try outputTable(at: index)
    else { return nil }
    let (count, rows): (Int, TableSnapshot) = (try table.shape().columns.count, try plan.inputs(of: step)[0])
    guard count < rows.columns.count else { return nil }
    try GraphTables.requireGrowth(of: table, to: rows)
    narrowTables.append((table, step))
    return count
  }

  /// Adds the new columns to the outputs. The former graph would write nulls to them.
  func growTables() throws {
    for (table, step) in narrowTables {
      try step.explaining(of: plan.definition.name) {
        try GraphTables.grow(table, to: try plan.inputs(of: step)[0], in: session)
      }
    }
  }

  private func addGate(of table: EmbeddedValue, named name: String) throws {
    guard run.owner?.gate(of: table) == nil, let gate = try OutputGate(of: table, named: name, run.deadLetters?.log)
    else { return }
    run.owner?.add(gate)
  }

  /// Whether a table that the graph writes has rows.
  var hasResults: Bool {
    steps.contains { !$0.inputs.isEmpty && $0.table.flatMap { session.shared.value($0)?.table?.endOffset } ?? 0 > 0 }
  }

  /// Returns the writer of a sink or a buffer in place of its table. Any other receiver stays.
  private func writer(for receiver: EmbeddedValue, of index: Int) throws -> EmbeddedValue {
    let step: GraphStep = steps[index]
    guard run.owner?.gate(of: receiver) != nil else { return receiver }
    let name: String = step.table ?? GraphTables.name(of: receiver, in: session)
    // Tables without a name cannot be told apart.
    if let known = run.writers.first(where: { $0.name == name && name != GraphTables.namelessTable }) {
      return EmbeddedValue(known.copiedForAssignment())
    }
    let writer: TableWriter = try TableWriter(of: receiver, named: name, columns: plan.inputs(of: step)[0], in: session)
    run.writers.append(writer)
    return EmbeddedValue(writer.copiedForAssignment())
  }

  // MARK: Engines

  /// Creates the engines from the last to the first, because each needs its output.
  /// - Parameters:
  ///   - directory: the place of the snapshots; nil without checkpoints.
  ///   - routes: those of a graph that only rebuilds states, to which a buffer passes its rows without a table.
  func createEngines(savingIn directory: String?, passing routes: [Int] = []) throws {
    self.directory = directory
    passedRoutes = try routes.map { try plan.layout().routes[$0] }
    try plan.declare(run.variables)
    if isMuted { try muteOutputs() } else { try connectOutputs() }
    try MetricSessions.collector.withValue(run.owner?.rounds.metricSessions ?? MetricSessions(), createSteps)
  }

  private var isMuted: Bool { run.owner?.rounds.isMuted == true }

  /// Gives the sinks and buffers of a graph that only rebuilds states receivers that drop their rows.
  private func muteOutputs() throws {
    for (index, step) in steps.enumerated() where [.sink, .buffer].contains(step.method.role) {
      let name: String = name(of: step, "_end")
      let shape: TableSnapshot = try plan.inputs(of: step)[0]
      inlets[index] = [
        [keep(try UnusedResults().makeEngine(name, input: shape, results: [], to: nil, in: session), name)]
      ]
    }
  }

  private func connectOutputs() throws {
    // Without checkpoints, these offsets are stored after each batch.
    let storesOffsets: Bool = try directory == nil && plan.layout().routes.contains(where: { $0.sourceOffset == -2 })
    for (index, step) in steps.enumerated() where step.table != nil && !step.inputs.isEmpty {
      if let table = inlets[index]?[0][0] { try addGate(of: table, named: step.name) }
      // A replicated table may be without a leader for a long time.
      guard storesOffsets || step.method.isReplicated else { continue }
      inlets[index] = try inlets[index].map { [[try writer(for: $0[0][0], of: index)]] }
    }
    for table in plan.definition.tables { try mergeWriters(of: table) }
  }

  private func createSteps() throws {
    run.resultTypes = plan.shapes.map { "[" + ($0?.columns ?? []).map(Table.typeName).joined(separator: ",") + "]" }
    try BuiltColumns().during {
      for (index, step) in steps.enumerated().reversed() {
        guard step.table == nil else {
          let readers: [GraphDefinition.Consumer] =
            passedRoutes.filter { $0.tableIndex == index && $0.copy == 0 }.map(\.consumer)
          if let output = try output(of: index, copy: nil, to: readers) { inlets[index] = [[output]] }
          continue
        }
        try step.explaining(of: plan.definition.name) { try create(step, at: index) }
        guard plan.ignoresColumns(step), let sides = inlets[index] else { continue }
        inlets[index] = zip(sides, step.inputs.compactMap { plan.shapes[$0] }).map { copies, shape in
          copies.map { StreamHub.receiver(of: shape, for: $0) }
        }
      }
    }
    for (index, step) in steps.enumerated() where step.method.role == .ruleChange {
      try step.explaining(of: plan.definition.name) {
        try Self.changeRule(step, plan.values[index], of: plan.definition, run, in: session)
      }
    }
    guard let directory else { return }
    let name: String = Self.anchorName(of: plan.definition)
    let shape: TableSnapshot = try TableSnapshot(names: ["unused"], columns: [try Vector.empty(.int)])
    let anchor: EmbeddedValue = try SavedVariables(of: run, session)
      .makeEngine(name, input: shape, results: [], to: nil, savingIn: directory, in: session)
    _ = keep(anchor, name)
    run.anchor = run.engines.last
    run.owner?.rounds.unite(run.engines.reversed().map(\.value), in: try StreamHub.of(session))
  }

  /// Puts a merger before a table that several steps write, if a step after the table needs the order of time.
  private func mergeWriters(of name: String) throws {
    let writers: [Int] = steps.indices.filter { steps[$0].table == name && !steps[$0].inputs.isEmpty }
    guard writers.count > 1, let table = inlets[writers[0]]?[0][0],
      try Set(writers.map { try plan.inputs(of: steps[$0])[0].columns.count }).count == 1
    else { return }
    let shape: TableSnapshot = try table.shape().prefix(try plan.inputs(of: steps[writers[0]])[0].columns.count)
    guard let times = try plan.timeColumns(in: shape, for: plan.edges.successors[writers[0]]) else { return }
    let merger: CopyMerger = try CopyMerger(
      .branches(hasSourceOrder: writers.map(plan.hasSourceOrder), isSaved: directory != nil), columns: shape,
      times: times, to: try writer(for: table, of: writers[0]), named: name, in: session)
    for (branch, index) in writers.enumerated() { inlets[index] = [[merger.inlet(of: branch)]] }
    run.mergers.append(merger)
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
    Self.name(of: step, in: plan.definition, copy: copy, suffix)
  }

  private func keep(_ engine: EmbeddedValue, _ name: String, of index: Int? = nil, copy: Int? = nil) -> EmbeddedValue {
    let label: String = index.map { Self.ownName(of: steps[$0]) + (copy.map { " (\($0 + 1))" } ?? "") } ?? ""
    let step: Int? = index.flatMap { steps[$0].method.role == .parallelize ? nil : $0 }
    let isJoin: Bool = step.map { steps[$0].inputs.count == 2 } == true
    run.engines.append(GraphRun.Engine(step: step, name: name, value: engine, label: label, isJoin: isJoin))
    return engine
  }

  /// Calls a built-in that creates an engine, and keeps the engine. An interrupted call may throw after it has created
  /// the engine. That engine is kept too, so that the failed start drops it.
  private func createAndKeep(
    _ name: String, of index: Int, copy: Int? = nil, _ call: () throws -> EmbeddedValue
  ) throws -> EmbeddedValue {
    let board: EngineBoard = EngineBoard.of(session)
    let wasFree: Bool = !board.contains(name)
    do { return keep(try call(), name, of: index, copy: copy) } catch {
      if wasFree, let engine = board.ownValue(name) { _ = keep(engine, name, of: index, copy: copy) }
      throw error
    }
  }

  private func create(_ step: GraphStep, at index: Int) throws {
    let values: StepValues = plan.values[index]
    let copies: [Int?] = plan.widths[index].map { Array(0..<$0) } ?? [nil]
    switch step.method.role {
    case .sink where isMuted, .timer where isMuted: break
    case .engine:
      var sides: [[EmbeddedValue]] = step.inputs.map { _ in [] }
      for copy in copies {
        let name: String = name(of: step, copy: copy)
        let request: EngineRequest = EngineRequest(for: name, savingIn: directory)
        let output: EmbeddedValue = try requiredOutput(of: index, copy: copy)
        let engine: EmbeddedValue = try createAndKeep(name, of: index, copy: copy) {
          try plan.createEngine(step, values, named: name, to: output, request)
        }
        sides[0].append(sides.count == 1 ? engine : try session.apply("getLeftStream", [engine]))
        if sides.count == 2 { sides[1].append(try session.apply("getRightStream", [engine])) }
      }
      inlets[index] = sides
    case .sink where values["name"]?.cell.function == nil:
      let table: EmbeddedValue = try storedTable(of: index, for: try plan.inputs(of: step)[0])
      try addGate(of: table, named: GraphTables.name(of: table, in: session))
      // Such a table would make each round wait for the disk.
      let hasQueue: Bool = table.cell.table?.kind.isStream == true
      let mayRefuse: Bool =
        table.cell.rowTarget?.positioned != nil && !hasQueue || table.cell.table?.isInRaftGroup == true
      inlets[index] = [[mayRefuse ? try writer(for: table, of: index) : table]]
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
    if !run.variables.isEmpty { function.undo = VariableUndo(run.variables) }
    if plan.values[index]["outputColumns"] == nil { function.resultNames = plan.shapes[index]?.names ?? [] }
    if output != nil {
      function.orderRepair = try plan.orderRepair(at: index)
      function.checks = try resultChecks(at: index)
      function.prepareJoining(of: try plan.inputs(of: step)[0])
    }
    let engine: EmbeddedValue = try function.makeEngine(
      name, input: try plan.inputs(of: step)[0], results: plan.shapes[index]?.columns ?? [], to: output, in: session)
    return keep(engine, name, of: index, copy: copy)
  }

  /// Compares the columns that a function passes on with those of each receiver, and returns the checks for its rows.
  private func resultChecks(at index: Int) throws -> [ResultCheck] {
    guard let own = plan.shapes[index] else { return [] }
    let consumers: [GraphDefinition.Consumer] = plan.edges.successors[index]
    let subject: String = "\(plan.definition.name), \(steps[index].title)"
    // A fork and a merger convert the rows to the columns of the plan.
    let isConverted: Bool = consumers.count > 1 || consumers.contains(where: \.isSynced)
    var checks: [ResultCheck] = isConverted ? [ResultCheck(of: subject, into: "its empty result", own, origin)] : []
    for consumer in consumers {
      guard let shape = try receivers(consumer, copy: nil).first?.shape() else { continue }
      let isAlike: Bool =
        shape.names == own.names && shape.columns.elementsEqual(own.columns) { $0.scalarTag == $1.scalarTag }
      if isConverted, isAlike { continue }
      checks.append(ResultCheck(of: subject, into: steps[consumer.index].title, shape, origin))
      try checks.last?.checkNames(own.names)
    }
    return checks
  }

  private func createDispatcher(_ step: GraphStep, at index: Int, copies: [Int?]) throws -> EmbeddedValue {
    let shape: TableSnapshot = try plan.inputs(of: step)[0]
    let key: String = try plan.values[index].strings("columnName")[0]
    let outputs: EmbeddedValue = .tuple(try copies.map { try requiredOutput(of: index, copy: $0) })
    let arguments: [EmbeddedValue] = [.text(name(of: step)), try .table(like: shape), .text(key), outputs]
    return try createAndKeep(name(of: step), of: index) { try session.apply("createStreamDispatchEngine", arguments) }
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
    let name: String = name(of: step)
    func call() throws {
      own.seedForRound()
      _ = try GraphVariables.current.withValue(variables) {
        try own.placingWrites(of: function) { try own.enterFromOutside { try own.apply(function, arguments) } }
      }
    }
    // Only through the variables can the function change what the graph computes.
    guard steps.contains(where: \.method.isVariable), let rounds = run.owner?.rounds else {
      return GraphTimer(name, every: seconds * 1000, cancellation: own.cancellation, call)
    }
    timerRounds[name] = { _ in try call() }
    return GraphTimer(name, every: seconds * 1000, cancellation: own.cancellation) {
      // A stop interrupts the function, which leaves no batch incomplete.
      var outcome: Result<Void, any Error> = .success(())
      try rounds.run(call: name) { outcome = Result(catching: call) }
      try outcome.get()
    }
  }

  private func storedTable(of index: Int, for shape: TableSnapshot) throws -> EmbeddedValue {
    guard let destination = plan.values[index]["name"] else { throw KernelError.arguments("it has no destination") }
    let table: EmbeddedValue = try GraphTables.destination(destination, in: session)
    let own: TableSnapshot = try table.shape()
    // A changed graph may have lost a column, which would move the later ones.
    let hasFirstNames: Bool = own.names.map { $0.lowercased() }.starts(with: shape.names.map { $0.lowercased() })
    let mayBeWider: Bool = keptSteps.contains(index) && (hasFirstNames || keptSteps.count == steps.count)
    try GraphTables.requireColumnCount(of: mayBeWider ? own.prefix(shape.columns.count) : own, for: shape)
    if own.columns.count > shape.columns.count { widerTables.insert(GraphTables.name(of: table, in: session)) }
    table.cell.allowConcurrentUse()
    return table
  }

  /// The receivers of the rows of one copy of a step. Rows that are not parallel go to all copies of a join.
  private func receivers(_ consumer: GraphDefinition.Consumer, copy: Int?) -> [EmbeddedValue] {
    let all: [EmbeddedValue] = inlets[consumer.index]?[consumer.side] ?? []
    guard let copy, !consumer.isSynced else { return all }
    return [all[copy]]
  }

  private func output(
    of index: Int, copy: Int?, to consumers: [GraphDefinition.Consumer]? = nil
  ) throws
    -> EmbeddedValue?
  {
    let all: [EmbeddedValue] = try (consumers ?? plan.definition.consumers(of: index)).flatMap { consumer in
      try receivers(consumer, copy: copy).map { (own: EmbeddedValue) -> EmbeddedValue in
        guard let copy, consumer.isSynced else { return own }
        let receiver: EmbeddedValue = try merger(of: index, before: own, consumer)?.inlet(of: copy) ?? own
        run.owner?.add(synced: receiver)
        return receiver
      }
    }
    guard all.count > 1, let shape = plan.shapes[index] else { return all.first }
    let name: String = name(of: steps[index], copy: copy, "_fork")
    let arguments: [EmbeddedValue] = [.text(name), try .table(like: shape), .tuple(all)]
    return keep(try session.apply("createStreamBroadcastEngine", arguments), name)
  }

  /// The merger of the copies of a step for one receiver; nil unless a step after `sync` needs the order of time.
  private func merger(
    of index: Int, before receiver: EmbeddedValue, _ consumer: GraphDefinition.Consumer
  ) throws -> CopyMerger? {
    guard consumer.isSynced, let width = plan.widths[index], width > 1, let shape = plan.shapes[index],
      let key = receiver.cell.rowTarget.map({ ObjectIdentifier($0) })
    else { return nil }
    if let known = mergers[index]?[key] { return known }
    guard let times = try plan.timeColumns(in: shape, for: [consumer], takesEpochs: false) else { return nil }
    let merger: CopyMerger = try CopyMerger(
      .copies(width), columns: shape, times: times, to: try writer(for: receiver, of: consumer.index),
      named: name(of: steps[index]), in: session)
    mergers[index, default: [:]][key] = merger
    run.mergers.append(merger)
    return merger
  }

  private func requiredOutput(of index: Int, copy: Int?) throws -> EmbeddedValue {
    if let output = try output(of: index, copy: copy) { return output }
    guard let shape = plan.shapes[index] else { preconditionFailure("an engine has no result columns") }
    let name: String = name(of: steps[index], copy: copy, "_end")
    return keep(try UnusedResults().makeEngine(name, input: shape, results: [], to: nil, in: session), name)
  }

  // MARK: Subscriptions

  /// Chooses the first offset of each subscription. No rows flow before all are chosen.
  /// - Parameters:
  ///   - former: the subscriptions that go on from an earlier run, if they store their offsets.
  ///   - resumes: whether the checkpoint of that run is restored.
  ///   - isChanged: whether `former` has the offsets at which they go on, in place of the stored ones.
  /// - Returns: the sources whose present rows will be read.
  func planSubscriptions(after former: [GraphSubscription], resumes: Bool, isChanged: Bool) throws -> [String] {
    var replayed: Set<String> = []
    for route in try plan.layout().routes {
      let table: Table? = session.shared.value(route.table.name)?.table
      let end: Int = table?.endOffset ?? 0
      let first: Int = route.firstOffset(before: end)
      if !route.isInner, first != -2, max(first, 0) < end { replayed.insert(route.table.name) }
      let known: Int? = resumes || first == -2 ? former.first { $0.isOf(route) }?.firstOffset : nil
      // A crash may have taken the last rows of the table.
      let start: Int = known.map { min($0, end) } ?? first
      let subscription: GraphSubscription = try GraphSubscription(
        table: route.table.name, action: route.action, firstOffset: start,
        formerNames: resumes ? former.first { $0.isOf(route) }?.formerNames ?? [] : [], isInner: route.isInner
      ).resolved(in: session)
      let stored: Int? =
        known == nil || isChanged ? nil : try subscription.storedOffset(on: run.owner?.disk, in: session)
      if let table {
        try route.checkStart(
          at: stored.map { $0 + 1 } ?? start, in: table, of: plan.definition, isNew: known == nil, origin)
      }
      run.subscriptions.append(subscription)
      let receiver: EmbeddedValue = receivers(route.consumer, copy: nil)[route.copy]
      handlers.append((route, try writer(for: receiver, of: route.consumer.index)))
    }
    return replayed.sorted()
  }

  /// Subscribes a graph that only rebuilds states.
  /// - Parameter ends: for some routes, the offset before which they get all rows.
  func subscribe(upTo ends: [Int: Int]) throws {
    for (index, route) in try plan.layout().routes.enumerated() where ends[index] != nil {
      run.subscriptions.append(
        try GraphSubscription(table: route.table.name, action: route.action, firstOffset: 0).resolved(in: session))
      handlers.append((route, receivers(route.consumer, copy: nil)[route.copy]))
    }
    try subscribe(at: handlers.map { _ in 0 }, before: ends.sorted { $0.key < $1.key }.map(\.value))
  }

  /// - Parameter offsets: that of each subscription; -2 for the stored one.
  func subscribe(at offsets: [Int], before ends: [Int]? = nil) throws {
    try StreamHub.of(session).subscribeTogether(run.engines.map(\.value), merging: run.mergers) {
      for index in handlers.indices.reversed() {
        try subscribe(index, at: offsets[index], before: ends?[index] ?? .max)
      }
    }
  }

  /// Whether a subscription stores its offset.
  func storesOffset(_ index: Int) -> Bool { !isMuted && (directory != nil || handlers[index].route.sourceOffset == -2) }

  /// The number of the columns that a subscription passes on.
  func columnCount(_ index: Int) throws -> Int {
    let consumer: GraphDefinition.Consumer = handlers[index].route.consumer
    return try plan.inputs(of: steps[consumer.index])[consumer.side].columns.count
  }

  private func subscribe(_ index: Int, at offset: Int, before end: Int) throws {
    let (subscription, (route, handler)) = (run.subscriptions[index], handlers[index])
    try route.table.explaining(of: plan.definition.name) {
      var values: StepValues = StepValues(list: [
        ("tableName", .text(subscription.table)), ("actionName", .text(subscription.action)),
        ("handler", handler), ("msgAsTable", EmbeddedValue(.bool(true))), ("offset", EmbeddedValue(.long(offset))),
        ("persistOffset", EmbeddedValue(.bool(storesOffset(index)))), ("reconnect", EmbeddedValue(.bool(true))),
      ])
      for name in ["batchSize", "throttle", "timeTrigger"] {
        values[name] = EmbeddedValue(.long(route.settings["subscription." + name]))
      }
      try BuiltColumns(of: subscription.action, count: try columnCount(index), endOffset: end).during {
        try session.forward(values, to: "subscribeTable")
      }
    }
  }
}
