import WeirRuntime
import WeirTables

// An engine whose metrics stand below each other, and can be added.
extension StreamCatalog {
  static let narrowEngine: [Builtin] = [
    Builtin(
      "createNarrowReactiveStateEngine(name, metrics, metricNames, dummyTable, outputTable, keyColumn, [filter], [snapshotDir], "
        + "[snapshotIntervalInMsgCount], [keepOrder], [keyPurgeFilter], [keyPurgeFreqInSecond=0], [raftGroup], [outputElapsedMicroseconds=false], "
        + "[keyCapacity=1024], [parallelism=1])"
    ) { call in
      try call.refuseUnbuilt(["keyPurgeFilter"])
      let shape = try call.shape("dummyTable")
      let codes = try call.metacode("metrics").flatMap { code in
        code.items.map { CodeObject(.item($0), variables: code.variables) }
      }
      let names = try call.strings(call.index(of: "metricNames"))
      guard !names.isEmpty, names.count <= codes.count, Set(names).count == names.count else {
        throw call.invalid(call.index(of: "metricNames"), "must have a name of its own for each metric")
      }
      let metrics = zip(names, codes.suffix(names.count)).map { NarrowStateCore.Metric(name: $0, code: $1) }
      return try call.makeEngine(.narrowReactiveState, [shape], timing: .elapsedAndRows) { call in
        try NarrowStateCore(
          metrics, plain: codes.dropLast(names.count), over: shape,
          keyColumns: try call.columns("keyColumn", of: shape), filter: try call.condition("filter"), in: call.session)
      }
    },
    Builtin("addReactiveMetrics(name, metricNames, metrics)") { call in
      try EngineBoard.of(call.session).engine(try call.string(0)).requireNewCode(from: call.session)
      let (names, codes) = (try call.strings(1), try call.metacode("metrics"))
      guard names.count == codes.count else { throw call.invalid(1, "must have a name for each of the metrics") }
      try call.withNarrowCore { core in
        try core.add(zip(names, codes).map { NarrowStateCore.Metric(name: $0, code: $1) })
      }
      return .missing
    },
    Builtin("getReactiveMetrics(name)") { call in
      let metrics = try call.withNarrowCore { $0.metrics }
      let texts: [String] = try metrics.map { try $0.code.asWritten().plainText }
      return .table(
        try Table(
          names: ["metricName", "metricCode"],
          columns: [try StringVector(metrics.map(\.name)), try StringVector(texts)]))
    },
  ]
}

extension Call {
  fileprivate func withNarrowCore<Result>(_ body: (NarrowStateCore) throws -> Result) throws -> Result {
    let engine = try EngineBoard.of(session).engine(try string(0))
    return try engine.withCore { core in
      guard let core = core as? NarrowStateCore else {
        throw KernelError.type("'\(engine.name)' was not made by createNarrowReactiveStateEngine")
      }
      return try body(core)
    }
  }
}
