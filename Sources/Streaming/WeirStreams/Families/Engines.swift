import WeirQueries
import WeirRuntime
import WeirTables

// Engines that compute as rows come.
extension StreamCatalog {
  static let engines: [Builtin] = [
    Builtin(
      "createReactiveStateEngine(name, metrics, dummyTable, outputTable, [keyColumn], [filter], [snapshotDir], [snapshotIntervalInMsgCount], [keepOrder], "
        + "[keyPurgeFilter], [keyPurgeFreqInSecond=0], [raftGroup], [outputElapsedMicroseconds=false], [keyCapacity=1024], [parallelism=1], [outputHandler], "
        + "[msgAsTable=false])"
    ) { call in
      let shape = try call.shape("dummyTable")
      let keys = try call.columns("keyColumn", of: shape)
      let definition = KeyedStates.Definition(
        metrics: try call.metacode("metrics"), keyColumns: keys, purgeFilter: try call.condition("keyPurgeFilter"))
      return try call.makeEngine(.reactiveState, [shape], timing: .elapsedAndRows) { call in
        let core = try ReactiveStateCore(
          [definition], over: shape, filter: try call.condition("filter"), in: call.session)
        try purge(core, [definition], call)
        return core
      }
    },
    Builtin(
      "createDualOwnershipReactiveStateEngine(name, metrics1, metrics2, dummyTable, outputTable, keyColumn1, keyColumn2, [snapshotDir], "
        + "[snapshotIntervalInMsgCount], [keyPurgeFilter1], [keyPurgeFilter2], [keyPurgeFreqInSecond=0], [raftGroup], [outputHandler], [msgAsTable=false])"
    ) { call in
      let shape = try call.shape("dummyTable")
      let definitions = try ["1", "2"].map { part in
        KeyedStates.Definition(
          metrics: try call.metacode("metrics" + part), keyColumns: try call.columns("keyColumn" + part, of: shape),
          purgeFilter: try call.condition("keyPurgeFilter" + part))
      }
      return try call.makeEngine(.dualOwnership, [shape]) { call in
        let core = try ReactiveStateCore(definitions, over: shape, in: call.session)
        try purge(core, definitions, call)
        return core
      }
    },
    Builtin("warmupStreamEngine(engine, msgs)") { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      guard [.reactiveState, .timeSeries, .dailyTimeSeries].contains(engine.engineKind) else {
        throw KernelError.unsupported("a \(engine.engineKind.rawValue) cannot be warmed up")
      }
      try call.checkColumnOrder(of: 1, into: call[0])
      try engine.warmUp(try call.table(1).snapshot.columns)
      return .missing
    },
    Builtin(
      "addMetrics(engine, newMetrics, newMetricsSchema, [windowSize], [fill])", aliases: ["extendMetrics"]
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      try engine.requireNewCode(from: call.session)
      var new = AddedMetrics(codes: try call.metacode("newMetrics"), author: call.session)
      if call.isGiven("windowSize") {
        new.windowDuration = call[call.index(of: "windowSize")].durationValue
        if new.windowDuration == nil { new.windowSize = try call.positive("windowSize") }
      }
      new.fills = try call.windowFills()
      let columns = try call.shape("newMetricsSchema")
      try call.checkMetricOrder(["newMetrics"], into: columns.names, count: columns.names.count, at: call.span)
      try engine.add(new, text: try call.writtenText(call[1]), as: columns)
      return .missing
    },
    Builtin("appendMsg(engine, msgBody, msgId)") { call in
      guard let engine = call[0].engine else {
        guard let target = call[0].rowTarget as? any MessageTarget else { throw call.expected(0, "a stream engine") }
        return try target.takeMessage(call)
      }
      guard let columns = call[1].table?.snapshot.columns ?? call.columnTuple(1) else {
        throw call.expected(1, "a table or a tuple of columns")
      }
      try call.checkColumnOrder(of: 1, into: call[0])
      return .int(try engine.append(columns, message: MessageID(argument: try call.int(2))))
    },
    Builtin("peekAppend(engine, data)") { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      guard let columns = call[1].table?.snapshot.columns ?? call.columnTuple(1) else {
        throw call.expected(1, "a table or a tuple of columns")
      }
      return .table(try engine.peek(columns))
    },
    Builtin("getSnapshotMsgId(engine)") { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      return .integer(try engine.savedMessage(), .long)
    },
    Builtin("getStreamEngine(name)", aliases: ["getAggregator"]) { call in
      try EngineBoard.of(call.session).named(try call.string(0)).copiedForAssignment()
    },
    Builtin("dropStreamEngine(name)", aliases: ["dropAggregator"]) { call in
      let (board, name) = (EngineBoard.of(call.session), try call.string(0))
      let engine = (board.own(name) ?? board.own(name + "0")) as? StreamEngine
      let lease = engine.flatMap { engine in engine.pipelineNode.hub.monitor.withLock { engine.pipelineNode.lease } }
      try board.remove(name)
      if let engine { try lease?.forget(engine.name) }
      if let recipe = engine?.recipe { (call.session.site.network as? any PublishingNetwork)?.didDrop(recipe) }
      if let engine { try engine.pipelineNode.hub.awaitLanes(into: engine) }
      return .missing
    },
    Builtin("addAccessControl(table)") { call in
      let session: SessionContext = call.session
      let isName: Bool = call[0].isScalar && call[0].isTextual
      let name: String? = try isName ? call.string(0) : session.shared.name(of: call[0])
      let isTable: Bool = name.map(session.shared.isTable) ?? false
      let named = name.flatMap(EngineBoard.of(session).own) as? StreamEngine
      let engine: StreamEngine? = isTable ? nil : call[0].engine ?? named
      guard let object = isTable ? name.map(session.shared.secured) : engine?.secured else {
        throw call.invalid(0, "must be a shared table or a stream engine, or the name of one")
      }
      // A second name must not close the table of another user.
      let table: Table? = isTable ? name.flatMap { session.shared.value($0)?.tablesInMemory.first } : nil
      let first: String? = table?.securedObjects.first { $0.sharer != nil }?.sharer
      let caller: String = session.principal.identity.name
      guard object.sharer == caller && first ?? caller == caller || session.isAdministrator else {
        throw KernelError.noPrivilege("Only its creator and administrators add access control to \(object.name)")
      }
      if let engine { engine.protect() } else { try session.site.users.protect(object) }
      return .missing
    }.callable(by: .unrestricted),
    Builtin("getStreamEngineList()") { call in
      let engines = StreamViewer(call.session).engines
      return .table(
        try Table(
          names: ["engineType", "engineName", "user"],
          columns: [
            try StringVector(engines.map(\.kindName)), try StringVector(engines.map(\.name)),
            try StringVector(engines.map(\.user)),
          ]))
    },
    Builtin("getStreamEngineStat()", aliases: ["getAggregatorStat"]) { call in
      .dictionary(try EngineBoard.status(for: StreamViewer(call.session)))
    },
  ]
  /// Lets go of groups as the parameters `keyPurgeFilter…` and `keyPurgeFreqInSecond` say.
  private static func purge(
    _ core: ReactiveStateCore, _ definitions: [KeyedStates.Definition], _ call: borrowing Call
  ) throws {
    guard definitions.contains(where: { $0.purgeFilter != nil }) else { return }
    guard definitions.allSatisfy({ !$0.keyColumns.isEmpty }) else {
      throw KernelError.arguments("\(call.name): a purge filter needs key columns")
    }
    guard let output = call[call.index(of: "outputTable")].rowTarget else {
      throw KernelError.arguments("\(call.name): a purge filter needs `outputTable`, whose columns it names")
    }
    var names = try output.columnShape().names
    // Behind the keys there are the columns of times and rows, which no condition can name.
    let extra = names.count - core.resultColumns.count
    if extra > 0 { names.removeSubrange(core.leadingColumnCount..<core.leadingColumnCount + extra) }
    guard names.count == core.resultColumns.count else {
      throw KernelError.shape("The number of result columns must match the number of metrics. RefId: S03042")
    }
    let seconds = try call.int(call.index(of: "keyPurgeFreqInSecond"), default: 0)
    try core.purge(definitions, names: names, everySeconds: seconds, in: call.session)
  }
}
