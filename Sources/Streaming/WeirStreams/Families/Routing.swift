import WeirRuntime
import WeirTables

// Engines that deal out rows, and engines that test and combine single rows.
extension StreamCatalog {
  static let routing: [Builtin] = [
    Builtin(
      "createStreamDispatchEngine(name, dummyTable, keyColumn, outputTable, [dispatchType='hash'], [hashByBatch=false], [outputLock=true], "
        + "[queueDepth=4096], [outputElapsedTime=false], [mode='buffer'])"
    ) { call in
      let shape = try call.shape("dummyTable")
      let text = try call.string(call.index(of: "dispatchType"), default: "hash")
      guard let rule = DispatchCore.Rule(rawValue: text) else {
        throw call.invalid(
          call.index(of: "dispatchType"), "must be \"hash\", \"uniform\" or \"saltedHash\", got \"\(text)\"")
      }
      let mode = try call.string(call.index(of: "mode"), default: "buffer")
      guard mode == "buffer" || mode == "queue" else {
        throw call.invalid(call.index(of: "mode"), "must be \"buffer\" or \"queue\", got \"\(mode)\"")
      }
      let name = try call.string(0)
      let options = DispatchCore.Options(rule: rule, keepsBatches: try call.flag("hashByBatch"), salt: name)
      guard !options.keepsBatches || rule == .hash else {
        throw call.invalid(call.index(of: "hashByBatch"), "needs `dispatchType='hash'`")
      }
      let key = try call.columns("keyColumn", of: shape)
      guard key.count == 1 else { throw call.expected(call.index(of: "keyColumn"), "the name of a column") }
      let hub = try StreamHub.of(call.session)
      if PipelineOwner.builder != nil, let copies = call[call.index(of: "outputTable")].tuple {
        let outputs = try (0..<copies.count).map { try EngineOutput(to: EmbeddedValue(copies.cell(at: $0))) }
        return try call.makeEngine(.dispatch, [shape], handsOn: true) { _ in
          CopiesCore(outputs, by: try DispatchCore([], of: shape, by: key[0], options, hub), on: hub.host.threads)
        }
      }
      let lanes = try call.lanes(of: name, shape)
      return try call.makeEngine(.dispatch, [shape], handsOn: true) { _ in
        let core = try DispatchCore(lanes, of: shape, by: key[0], options, hub)
        for lane in lanes.joined() { try hub.start(lane) }
        return core
      }
    },
    Builtin("createStreamBroadcastEngine(name, dummyTable, outputTables)") { call in
      let shape = try call.shape("dummyTable")
      let place = call.index(of: "outputTables")
      guard let tuple = call[place].tuple, tuple.count >= 2 else { throw call.expected(place, "two tables or more") }
      let outputs = try (0..<tuple.count).map { row in
        guard tuple.cell(at: row).rowTarget != nil else { throw call.expected(place, "two tables or more") }
        return try EngineOutput(to: EmbeddedValue(tuple.cell(at: row)))
      }
      return try call.makeEngine(.broadcast, [shape], handsOn: true) { _ in try BroadcastCore(outputs, of: shape) }
    },
  ]
}

extension Call {
  /// The receivers of a dispatch engine: each list of them gets all rows.
  fileprivate func lanes(of engine: String, _ shape: TableSnapshot) throws -> [[DispatchLane]] {
    let place = index(of: "outputTable")
    let isTimed = try flag("outputElapsedTime")
    let rowsMax = try positiveIfGiven("queueDepth") ?? 4096
    let columnCount = shape.columns.count + (isTimed ? 2 : 0)
    let hub = try StreamHub.of(session)
    let lane = { (value: borrowing Cell) throws -> DispatchLane in
      guard let target = value.rowTarget else { throw KernelError.type("\(engine): `outputTable` must have tables") }
      guard try target.outputShape().columns.count == columnCount else {
        throw KernelError.shape("\(engine): a table of `outputTable` must have \(columnCount) columns")
      }
      value.allowConcurrentUse()
      return DispatchLane(
        EmbeddedValue(value.copy()), as: .dispatch(engine: engine), isTimed: isTimed, rowsMax: rowsMax, in: hub)
    }
    guard let tuple = self[place].tuple else { return [[try lane(self[place])]] }
    guard (1...100).contains(tuple.count) else { throw invalid(place, "must have 1 to 100 tables") }
    guard tuple.cell(at: 0).tuple != nil else { return [try (0..<tuple.count).map { try lane(tuple.cell(at: $0)) }] }
    return try (0..<tuple.count).map { row in
      guard let inner = tuple.cell(at: row).tuple, inner.count > 0 else {
        throw expected(place, "tables, or a tuple of tuples of tables")
      }
      return try (0..<inner.count).map { try lane(inner.cell(at: $0)) }
    }
  }
}
