import Synchronization
import WeirRuntime
import WeirStreams
import WeirTables

// The functions that create, stop, start and drop graphs, and those that reach their tables and engines.
extension GraphCatalog {
  static let control: [Builtin] = [
    Builtin("createStreamGraph(name)") { call in
      GraphObject(GraphDefinition(name: try call.fullName(0, .graph, isNew: true))).copiedForAssignment()
    },
    Builtin("getStreamGraph(name)") { call in GraphObject(try call.entry().record.definition).copiedForAssignment() },
    Builtin("stopStreamGraph(name)") { call in
      try change(call) { board, entry, session in
        guard !entry.isDestroyed else { throw entry.isNot("running") }
        try board.stop(entry, as: .stopped, in: session)
      }
    },
    Builtin("startStreamGraph(name)") { call in
      try start(call) { $0.run != nil || $0.isDestroyed ? "stopped" : nil }
    },
    Builtin("resubmitStreamGraph(name)") { call in
      try start(call) { $0.run != nil ? "failed or destroyed" : nil }
    },
    Builtin("dropStreamGraph(name, [includeTables|includesTables=false])") { call in
      try drop(try call.fullName(0, .graph), call)
    },
    Builtin("purgeStreamGraphRecords(name)") { call in
      try change(call) { board, entry, session in
        guard entry.isDestroyed, entry.run == nil else { throw entry.isNot("destroyed") }
        try board.purge(entry.name, at: session.site)
      }
    },
    Builtin("takeOrcaCheckpoint(name)") { call in
      var generation: Int?
      _ = try change(call) { _, entry, session in
        generation = try entry.running().takeCheckpoint(try StreamHub.of(session), session.host.clock)
        guard generation == nil else { return }
        throw KernelError(
          .value, "the stream graph \(entry.name) has no checkpoints", hint: "submit it with `{\"enable\": true}`")
      }
      return .long(generation ?? 0)
    },
    Builtin("resendOrcaFailedRows(name, [entries])") { call in
      let selection: TableSnapshot? = call.count > 1 ? try call.table(1).snapshotForQuery() : nil
      var counts: DictionaryObject?
      var hasBegun: Bool = false
      _ = try change(call) { [span = call.span, caller = call.session] _, entry, session in
        // An edited row has no entry that could tell whether the former leader has taken it.
        guard !exchange(&hasBegun, with: true) || selection == nil else {
          throw KernelError.value("the leader of \(entry.name) has changed, and may have taken some of the rows")
        }
        let resending: Resending = try Resending(try entry.running(), of: entry.name, in: session)
        guard let selection else { return counts = try resending.sendOwedRows() }
        try resending.send(selection) { try caller.warn($0, at: span, $1, hint: $2) }
      }
      guard let counts else { return .missing }
      return .dictionary(counts)
    },
    Builtin("setOrcaCheckpointConfig(name, configMap)") { call in
      try change(call) { [values = EmbeddedValue(call[1].copy())] board, known, session in
        var entry: GraphEntry = known
        try entry.record.settings.read(values.cell, keys: GraphSettings.checkpointKeys)
        guard entry.group == nil || entry.record.settings.hasCheckpoints else {
          throw KernelError(
            .value, "\(entry.name) needs checkpoints to follow its raft group",
            hint: "stop it, and submit it with `{\"enable\": false}`")
        }
        try board.save(entry)
        guard let run = entry.run else { return }
        guard let pause = entry.record.settings.checkpointPause else { return run.checkpointTimer?.pause() ?? () }
        run.isIntervalGiven.store(entry.record.settings.given["interval"] != nil, ordering: .relaxed)
        run.checkpointTimer?.resume(every: pause)
        if run.anchor == nil { session.notify("weir: the checkpoints of \(entry.name) begin with its next start") }
      }
    },
  ]

  static let tables: [Builtin] =
    [
      ("", "source"), ("Keyed", "keyedSource"), ("LatestKeyed", "latestKeyedSource"), ("Ha", "haSource"),
      ("HaKeyed", "haKeyedSource"),
    ]
    .compactMap { kind, name in StepMethod.all[name].map { creator(of: kind, like: $0) } } + [
      Builtin("appendOrcaStreamTable(name, data)") { call in
        try call.session.apply("append!", [try call.graphTable(), EmbeddedValue(call[1].copy())])
        return .missing
      },
      Builtin("useOrcaStreamTable(name, func, args...)") { call in try use([try call.graphTable()], call) },
      Builtin("dropOrcaStreamTable(name)") { call in
        let session: SessionContext = call.session
        let name: String = try call.fullName(0, .table)
        if try !GraphTables.of(session).checkDrop(of: name, in: session) { _ = try call.graphTable() }
        try GraphBoard.of(session).dropTable(name, in: session)
        return .missing
      },
    ]

  static let engines: [Builtin] = [
    Builtin("useOrcaStreamEngine(name, func, args...)") { call in
      try call.atEngine { try use(try $0.graphEngines().values, $0) }
    },
    Builtin("warmupOrcaStreamEngine(name, data)") { call in
      try call.atEngine { call in
        let engines: [EmbeddedValue] = try call.graphEngines().values
        guard engines.count == 1 else {
          throw KernelError.unsupported("an engine after `parallelize` cannot be warmed up")
        }
        try call.session.apply("warmupStreamEngine", [engines[0], EmbeddedValue(call[1].copy())])
        return .missing
      }
    },
    Builtin("stopTimerEngine(engine)") { call in
      try call.atEngine { call in
        try call.timer().pause()
        return .missing
      }
    },
    Builtin("resumeTimerEngine(engine)") { call in
      try call.atEngine { call in
        try call.timer().resume()
        return .missing
      }
    },
    Builtin("orcaObj(name)") { call in
      guard let variables = GraphVariables.current.value else {
        throw KernelError.value("orcaObj: only the functions of a stream graph have shared variables")
      }
      let name: String = try call.string(0)
      try VariableUndo.willUse(name, of: variables, isShared: true)
      return try variables.value(name).cell.copy()
    },
    Builtin("getUdfEngineVariable(engine, name)") { call in
      try call.atEngine { call in
        let name: String = try call.string(1)
        let found: GraphEngines = try call.graphEngines()
        let variables: GraphVariables = found.run.variables
        let own: String = ScriptStep.key(of: name, in: found.names.first ?? "")
        return try variables.copy(of: variables.has(own) ? own : name, in: call.session)
      }
    },
  ]

  static func drop(_ name: String, _ call: borrowing Call) throws -> Cell {
    let withTables: Bool = try call.bool(1, default: false)
    try GraphBoard.changing(name, in: call.session) { try $0.drop(name, withTables: withTables, in: $1) }
    return .missing
  }

  /// - Parameter lacks: returns the status that the graph needs, unless it has it.
  private static func start(_ call: borrowing Call, _ lacks: (GraphEntry) -> String?) throws -> Cell {
    var hasBegun: Bool = false
    return try change(call) { [origin = WarningOrigin(call)] board, entry, session in
      // The next leader has started a graph whose start the former one has committed.
      if exchange(&hasBegun, with: true), entry.run != nil { return }
      if let wanted = lacks(entry) { throw entry.isNot(wanted) }
      // The definition from before a move may need its node.
      guard entry.group == nil || entry.record.obstacle.isEmpty else {
        throw KernelError(.value, "\(entry.name) still has its definition for a node", hint: "submit it again")
      }
      try board.start(entry, for: session, origin)
    }
  }

  /// Changes the graph that the first argument names.
  @inline(never)
  private static func change(
    _ call: borrowing Call, _ body: (GraphBoard, GraphEntry, SessionContext) throws -> Void
  ) throws -> Cell {
    let name: String = try call.fullName(0, .graph)
    try GraphBoard.changing(name, in: call.session) { try body($0, try $0.entry(name, for: $1), $1) }
    return .missing
  }

  private static func creator(of kind: String, like method: StepMethod) -> Builtin {
    Builtin("createOrca\(kind)StreamTable(\(method.parameters))") { call in
      let session: SessionContext = call.session
      let step: GraphStep = try GraphMethods.step(method, call, from: 0)
      let shape: TableSnapshot = try GraphTables.declaredShape(try step.values(in: session), in: session)
      _ = try GraphTables.of(session).provide(step, shape, in: GraphFolder(of: session.site), session)
      return try call.graphTable().cell.copy()
    }
  }

  /// Calls the second argument with each object and the further arguments. Several results are a tuple.
  private static func use(_ objects: [EmbeddedValue], _ call: borrowing Call) throws -> Cell {
    let function: Function = try call.function(1)
    var rest: [EmbeddedValue] = []
    for index in 2..<max(2, call.count) { rest.append(EmbeddedValue(call[index].copy())) }
    let results: [EmbeddedValue] = try objects.map { [session = call.session] in
      try session.apply(function, [$0] + rest)
    }
    return (results.count == 1 ? results[0] : .tuple(results)).cell.copy()
  }
}

/// The parallel copies of a named engine, or its timer.
private struct GraphEngines {
  let run: GraphRun
  let names: [String]
  let values: [EmbeddedValue]
}

extension GraphEntry {
  func isNot(_ wanted: String) -> KernelError { .value("the stream graph \(name) is \(status), and not \(wanted)") }

  func running() throws -> GraphRun {
    guard let run else { throw isNot("running") }
    return run
  }
}

extension Call {
  /// The graph that the first argument names.
  func entry() throws -> GraphEntry { try GraphBoard.of(session).visibleEntry(try fullName(0, .graph), for: session) }

  fileprivate func graphTable() throws -> EmbeddedValue {
    try GraphTables.of(session).table(try fullName(0, .table), in: session)
  }

  /// Runs `body`, or else the whole call on the node whose graph has the engine that the first argument names.
  @inline(never)
  fileprivate func atEngine(_ body: (borrowing Call) throws -> Cell) throws -> Cell {
    guard self[0].stringValue != nil else { return try body(self) }
    let engine: String = try fullName(0, .engine)
    let entry: GraphEntry? = try GraphBoard.of(session).visible(at: session.site).first {
      !$0.isDestroyed && $0.record.definition.engineNames.contains(engine)
    }
    guard let entry, entry.node != session.site.alias else { return try body(self) }
    _ = try session.controlled(entry).running()
    var arguments: [EmbeddedValue] = [.text(name), .text(engine)]
    for index in 1..<max(1, count) { arguments.append(EmbeddedValue(self[index].copy())) }
    return try session.apply(try Connection(to: entry.node, from: session), arguments).cell.copy()
  }

  /// The engine that the first argument is, or all copies of the one that it names.
  fileprivate func graphEngines() throws -> GraphEngines {
    let board: GraphBoard = try GraphBoard.of(session)
    if self[0].heapKind == .resource {
      let bits: UInt64 = self[0].bits
      for entry in board.neighbours {
        guard let engine = entry.run?.engines.first(where: { $0.value.cell.bits == bits }) else { continue }
        let run: GraphRun = try session.controlled(entry).running()
        return GraphEngines(run: run, names: [engine.name], values: [engine.value])
      }
      throw expected(0, "an engine of a running stream graph, or its name")
    }
    let name: String = try fullName(0, .engine)
    for entry in board.neighbours where !entry.isDestroyed {
      guard let index = entry.record.definition.steps.firstIndex(where: { $0.name == name && $0.method.isEngine })
      else { continue }
      let run: GraphRun = try session.controlled(entry).running()
      let engines: [GraphRun.Engine] = run.engines.filter { $0.step == index }
      let timer: [EmbeddedValue]? = run.timers[index].map { [EmbeddedValue($0.copiedForAssignment())] }
      return GraphEngines(run: run, names: engines.map(\.name), values: timer ?? engines.map(\.value))
    }
    throw KernelError(.name, "there is no engine \(name)", hint: "`setEngineName` names an engine of a graph")
  }

  /// The timer that the first argument is, or names.
  fileprivate func timer() throws -> GraphTimer {
    let value: EmbeddedValue = self[0].stringValue == nil ? EmbeddedValue(self[0].copy()) : try graphEngines().values[0]
    guard value.cell.heapKind == .resource, let timer = value.cell.object as? GraphTimer else {
      throw expected(0, "an engine of `timerEngine`")
    }
    return timer
  }
}
