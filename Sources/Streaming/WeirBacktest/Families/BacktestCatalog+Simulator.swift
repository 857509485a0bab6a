import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// The functions of the module `MatchingEngineSimulator`.
extension BacktestCatalog {
  static let simulator: [Builtin] = [
    Builtin(
      "MatchingEngineSimulator::createMatchEngine(name, exchange, config, dummyQuoteTable, quoteColMap, "
        + "dummyUserOrderTable, userOrderColMap, [orderDetailsOutput], [orderDetailsAndSnapshotOutput], "
        + "[snapshotOutput])"
    ) { call in
      let engine = try MatchEngine(call)
      try engine.board.add(engine)
      return engine.copiedForAssignment()
    },
    Builtin("MatchingEngineSimulator::insertMsg(engine, msgBody, msgType)") { call in
      try call.matchEngine().takeMessage(call)
    },
    Builtin("MatchingEngineSimulator::getEngineList()") { call in
      let list = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
      for case let engine as MatchEngine in MatchEngine.board(of: call.session).allNamed
      where engine.user == call.session.user || call.session.isAdministrator {
        try list.set(.string(engine.name), engine.copiedForAssignment())
      }
      return .dictionary(list)
    },
    simulated("getOpenOrders(engine, [symbolList])") { engine, call in
      let symbols: [String]? = call.isGiven("symbolList") ? try call.strings(1) : nil
      let layout = try RecordLayout(ReportLayouts.openOrderFields(engine.exchange.rules))
      return try layout.table(engine.exchange.openOrders.filter { symbols?.contains($0.request.symbol) != false })
    },
    simulated("getSymbolList(engine)") { engine, _ in
      .vector(try StringVector(engine.exchange.instruments.map(\.symbol).filter { !$0.isEmpty }))
    },
    simulated("resetMatchEngine(engine, [cancelOrder=false])") { engine, call in
      try engine.reset(cancellingOrders: try call.bool(1, default: false))
      return .missing
    },
    simulated("dropMatchEngine(engine)") { engine, _ in
      try engine.board.remove(engine.name)
      return .missing
    },
    simulated("stopMatchEngine(engine, [symbolList])") { engine, call in
      guard call.isGiven("symbolList") else {
        try engine.board.remove(engine.name)
        return .missing
      }
      for symbol in try call.strings(1) {
        for order in engine.exchange.knownInstrument(symbol)?.openOrders ?? [] { engine.exchange.cancelNow(order) }
        engine.stoppedSymbols.append(symbol)
      }
      return .missing
    },
    simulated("setLimitPrice(engine, data)") { engine, call in
      let rows: TableSnapshot = try call.table(1).snapshot
      guard rows.columns.count == 3, rows.columns[0].type.isLiteral else {
        throw call.invalid(1, "must have the columns symbol, upLimitPrice and downLimitPrice")
      }
      let upper = try DoubleColumn("upLimitPrice", values: rows.columns[rows.columnIndex("upLimitPrice") ?? 1])
      let lower = try DoubleColumn("downLimitPrice", values: rows.columns[rows.columnIndex("downLimitPrice") ?? 2])
      for row in 0..<rows.rowCount {
        let instrument: Instrument = engine.exchange.instrument(rows.columns[0].text(at: row))
        instrument.fixedLimits = PriceLimits(upper: upper[row], lower: lower[row])
      }
      return .bool(true)
    },
    simulated("setPrevClose(engine, prevClose)") { _, call in
      // Only ticks need these prices.
      _ = try call.dictionary(1)
      return .bool(true)
    },
    simulated("getOrderDetailsOutputSchema(engine)") { engine, _ in
      let fields = engine.details.layout.fields
      let columns: [Vector] = [try StringVector(fields.map(\.name)), try StringVector(fields.map(\.type.name))]
      return .table(try Table(names: ["name", "typeString"], columns: columns))
    },
    simulated("setOrderDetailsOutput(engine, orderDetailsOutput)") { engine, call in
      try engine.details.setTarget(1, of: call)
      return .missing
    },
  ]

  /// A function whose first argument is a simulator, which `body` gets under its lock.
  @inline(never)
  private static func simulated(
    _ signature: String, body: @escaping @Sendable (MatchEngine, borrowing Call) throws -> Cell
  ) -> Builtin {
    Builtin("MatchingEngineSimulator::" + signature) { call in
      let engine: MatchEngine = try call.matchEngine()
      var result: EmbeddedValue?
      try engine.perform { result = EmbeddedValue(try body(engine, call)) }
      return result?.cell.copy() ?? .missing
    }
  }
}

extension Call {
  /// The simulator of the first argument: its handle or its name.
  /// - Throws: for the name of another user's simulator, the error of functions for administrators.
  fileprivate func matchEngine() throws -> MatchEngine {
    let named: (any NamedEngine)? = try self[0].stringValue.map(EngineBoard.of(session).named)
    guard let engine = named as? MatchEngine ?? self[0].rowTarget as? MatchEngine else {
      throw expected(0, "an engine of `createMatchEngine`")
    }
    if named != nil, engine.user != session.user { try session.requireAdministrator(name) }
    return engine
  }
}
