import WeirRuntime
import WeirTables

// Engines that compute as rows come.
extension StreamCatalog {
  static let engines: [Builtin] = [
    Builtin(
      "createReactiveStateEngine(name, metrics, dummyTable, outputTable, [keyColumn], [filter], [snapshotDir], [snapshotIntervalInMsgCount], [keepOrder], "
        + "[keyPurgeFilter], [keyPurgeFreqInSecond=0], [raftGroup], [outputElapsedMicroseconds=false], [keyCapacity=1024], [parallelism=1], [outputHandler], "
        + "[msgAsTable=false])",
      summary:
        "Makes an engine that computes `metrics` for each row that is appended to it, with the rows before of the same key, and appends the results to `outputTable`.",
      example: Example(
        "trades = table(1:0, `sym`price, [SYMBOL, DOUBLE]); sums = table(1:0, `sym`total, [SYMBOL, DOUBLE])\n"
          + "engine = createReactiveStateEngine(`sumsOfTwo, <msum(price, 2)>, trades, sums, `sym)\n"
          + "insert into engine values(`a`a`b`a, 1 2 5 3)\ndropStreamEngine(`sumsOfTwo); exec total from sums",
        gives: "[,3,,5]")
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
        + "[snapshotIntervalInMsgCount], [keyPurgeFilter1], [keyPurgeFilter2], [keyPurgeFreqInSecond=0], [raftGroup], [outputHandler], [msgAsTable=false])",
      summary:
        "Makes an engine that groups the same rows in two ways: `metrics1` are computed along the rows of a key by `keyColumn1`, `metrics2` along those by `keyColumn2`.",
      example: Example(
        "trades = table(1:0, `sym`side`qty, [SYMBOL, SYMBOL, INT]); sums = table(1:0, `sym`side`bySym`bySide, [SYMBOL, SYMBOL, INT, INT])\n"
          + "engine = createDualOwnershipReactiveStateEngine(`twoWays, <cumsum(qty)>, <cumsum(qty)>, trades, sums, `sym, `side)\n"
          + "insert into engine values(`a`a`b, `buy`sell`buy, 1 2 4)\ndropStreamEngine(`twoWays); exec bySide from sums",
        gives: "[1,2,5]")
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
    Builtin(
      "warmupStreamEngine(engine, msgs)",
      summary: "Gives rows to a reactive state or time-series engine that writes no results for them.",
      example: Example(
        "t = table(1:0, [`x], [INT]); sums = table(1:0, [`total], [LONG]); engine = createReactiveStateEngine(`warm, <cumsum(x)>, t, sums)\n"
          + "warmupStreamEngine(engine, table(1 2 3 as x)); insert into engine values(4)\ndropStreamEngine(`warm); exec total from sums",
        gives: "[10]")
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      guard [.reactiveState, .timeSeries, .dailyTimeSeries].contains(engine.engineKind) else {
        throw KernelError.unsupported("a \(engine.engineKind.rawValue) cannot be warmed up")
      }
      try engine.warmUp(try call.table(1).snapshot.columns)
      return .missing
    },
    Builtin(
      "addMetrics(engine, newMetrics, newMetricsSchema, [windowSize], [fill])", aliases: ["extendMetrics"],
      summary:
        "Adds metrics to a time-series, session window or cross-sectional engine, and columns for them to its output table. They see the rows from now on.",
      example: Example(
        "t = table(1:0, `time`x, [SECOND, INT]); sums = table(1:0, `time`total, [SECOND, LONG])\n"
          + "engine = createTimeSeriesEngine(`grown, 10, 10, <sum(x)>, t, sums, `time)\n"
          + "addMetrics(engine, <avg(x)>, table(1:0, [`mean], [DOUBLE]))\n"
          + "insert into engine values(09:30:00 09:30:05 09:30:10, 1 2 4)\ndropStreamEngine(`grown); exec mean from sums",
        gives: "[1.5]")
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      var new = AddedMetrics(codes: try call.metacode("newMetrics"), author: call.session)
      if call.isGiven("windowSize") {
        new.windowDuration = call[call.index(of: "windowSize")].durationValue
        if new.windowDuration == nil { new.windowSize = try call.positive("windowSize") }
      }
      new.fills = try call.windowFills()
      try engine.add(new, text: call.codeText(call[1]), as: try call.shape("newMetricsSchema"))
      return .missing
    },
    Builtin(
      "appendMsg(engine, msgBody, msgId)",
      summary:
        "Appends rows of a subscription to an engine with snapshots, which remember the id of the last message: the handler for `handlerNeedMsgId=true`.",
      example: Example(
        "t = table(1:0, [`x], [INT]); sums = table(1:0, [`total], [LONG]); engine = createReactiveStateEngine(`numbered, <cumsum(x)>, t, sums)\n"
          + "appendMsg(engine, table(1 2 as x), 1)\ndropStreamEngine(`numbered); exec total from sums",
        gives: "[1,3]")
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      guard let columns = call[1].table?.snapshot.columns ?? call.columnTuple(1) else {
        throw call.expected(1, "a table or a tuple of columns")
      }
      return .int(try engine.append(columns, message: Int64(try call.int(2))))
    },
    Builtin(
      "peekAppend(engine, data)",
      summary:
        "What rows would give now, with open windows as they would be, as a table: the engine and its output stay as they are.",
      example: Example(
        "t = table(1:0, [`x], [INT]); engine = createReactiveStateEngine(`peeked, <cumsum(x)>, t, table(1:0, [`total], [LONG]))\n"
          + "engine.append!(table(1 2 as x)); seen = peekAppend(engine, table(10 as x)); dropStreamEngine(`peeked); seen.total",
        gives: "[13]")
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      guard let columns = call[1].table?.snapshot.columns ?? call.columnTuple(1) else {
        throw call.expected(1, "a table or a tuple of columns")
      }
      return .table(try engine.peek(columns))
    },
    Builtin(
      "getSnapshotMsgId(engine)",
      summary: "The id of the last message in the last snapshot of an engine; -1 when there is none.",
      example: Example(
        "t = table(1:0, [`x], [INT]); engine = createReactiveStateEngine(`unsaved, <cumsum(x)>, t, table(1:0, [`total], [LONG]))\n"
          + "id = getSnapshotMsgId(engine); dropStreamEngine(`unsaved); id",
        gives: "-1")
    ) { call in
      guard let engine = call[0].engine else { throw call.expected(0, "a stream engine") }
      let message = try engine.status().savedMessage
      return .integer(message.isNull ? -1 : message, .long)
    },
    Builtin(
      "getStreamEngine(name)", aliases: ["getAggregator"], summary: "The stream engine of that name.",
      example: Example(
        "t = table(1:0, [`x], [INT]); createReactiveStateEngine(`found, <cumsum(x)>, t, table(1:0, [`total], [LONG]))\n"
          + "engine = getStreamEngine(`found); dropStreamEngine(`found); typestr(engine)",
        gives: "RESOURCE")
    ) { call in try EngineBoard.of(call.session).named(try call.string(0)).copiedForAssignment() },
    Builtin(
      "dropStreamEngine(name)", aliases: ["dropAggregator"],
      summary: "Takes the name of a stream engine away and lets its states go.",
      example: Example(
        "t = table(1:0, [`x], [INT]); createReactiveStateEngine(`dropped, <cumsum(x)>, t, table(1:0, [`total], [LONG]))\n"
          + "dropStreamEngine(`dropped); exec count(*) from getStreamEngineList()",
        gives: "0")
    ) { call in
      try EngineBoard.of(call.session).remove(try call.string(0))
      return .missing
    },
    Builtin(
      "getStreamEngineList()", summary: "The stream engines: type, name and user.",
      example: Example("exec count(*) from getStreamEngineList()", gives: "0")
    ) { call in
      let engines = EngineBoard.of(call.session).allNamed
      return .table(
        try Table(
          names: ["engineType", "engineName", "user"],
          columns: [
            try StringVector(engines.map(\.kindName)), try StringVector(engines.map(\.name)),
            try StringVector(engines.map(\.user)),
          ]))
    },
    Builtin(
      "getStreamEngineStat()", aliases: ["getAggregatorStat"],
      summary:
        "How the stream engines are doing: a table for each kind of engine, in a dictionary by the name of the kind.",
      example: Example(
        "t = table(1:0, [`x], [INT]); engine = createReactiveStateEngine(`counted, <cumsum(x)>, t, table(1:0, [`total], [LONG]))\n"
          + "insert into engine values(1 2 3)\nstat = getStreamEngineStat().ReactiveStreamEngine; dropStreamEngine(`counted); exec numRows from stat",
        gives: "[3]")
    ) { call in .dictionary(try EngineBoard.of(call.session).status()) },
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
