import WeirRuntime
import WeirTables

// Arguments that many functions share which make engines. Each is asked for by the name of its parameter.
extension Call {
  /// Makes an engine and gives it its name. Reads the parameters `name`, `outputTable`, and where the function has them
  /// `outputHandler`, `msgAsTable` and `outputElapsedMicroseconds`.
  /// - Parameters:
  ///   - inputs: the columns of the rows that come by each input.
  ///   - timing: the columns that `outputElapsedMicroseconds` adds.
  ///   - handsOn: whether the core hands on its rows itself. Then `outputTable` is not read.
  func makeEngine(
    _ kind: EngineKind, _ inputs: [TableSnapshot], timing: EngineOutput.Timing = .none, handsOn: Bool = false,
    _ core: (borrowing Call) throws -> any EngineCore
  ) throws -> Cell {
    let (name, span, origin) = (try engineName(), self.span, WarningOrigin(self))
    let board = EngineBoard.of(session)
    let texts = ["metrics", "metrics1", "metrics2"].filter { hasParameter($0) && isGiven($0) }
    let metrics = texts.map { codeText(self[index(of: $0)]) }.joined(separator: ", ")
    if let request = EngineRequest.of(name), request.isTrial {
      let trial = try session.following(request.state?.rules ?? session.legacy) {
        try TrialRun.silently { try core(self) }
      }
      try request.examine(trial, try fingerprint(kind, inputs, metrics: metrics))
      return .void
    }
    let recipe = try EngineRecipe.of(self, name: name, inputs: inputs)
    if let recipe, let engine = board.own(name) as? StreamEngine,
      engine.isClaimed(by: recipe, signature: signature(kind, inputs, metrics: metrics))
    {
      return .engine(engine)
    }
    try session.requireFree(engineName: name)
    let isTimed = timing != .none ? try flag("outputElapsedMicroseconds") : false
    let output = handsOn ? EngineOutput() : try output(isTimed ? timing : .none)
    var definition = StreamEngine.Definition(name: name, kind: kind, inputs: inputs, output: output, origin: origin)
    definition.metrics = try texts.map { try writtenText(self[index(of: $0)]) }.joined(separator: ", ")
    definition.recipe = recipe
    for setting in kind.settings where hasParameter(setting.parameter) {
      var shown = value(of: setting)
      if ["windowSize", "step", "sessionGap", "delayedTime"].contains(setting.parameter), shown.durationValue != nil {
        let type = try (kind.isJoin ? spanType(of: inputs[0], kind) : windowTimes(of: inputs[0])?.type) ?? .timestamp
        if let count = try units(shown, index(of: setting.parameter), of: type) { shown = .long(count) }
      }
      definition.settings[setting.column] = EmbeddedValue(shown)
    }
    definition.snapshots = try snapshots(of: name)
    try definition.snapshots?.noteValues(of: self, over: inputs)
    if recipe == nil { definition.callTexts = EngineRecipe.definition(of: self, with: definition.snapshots) }
    if definition.snapshots != nil || kind.isSavedWithPipeline {
      definition.fingerprint = try aligned(like: definition.snapshots) {
        try $0.fingerprint(kind, inputs, metrics: metrics)
      }
    }
    let made = try session.following(definition.snapshots?.rules ?? session.legacy) {
      try TrialRun.silently { try aligned(like: definition.snapshots, core) }
    }
    definition.checks = try inputs.first.flatMap { try checks(of: made, kind, over: $0, at: span) }
    if isGiven("dummyTable") { definition.dummyTable = self[index(of: "dummyTable")].table.map(DummyTable.init) }
    definition.hasPureCode = kind != .reactiveStateless && hasPureCode(over: inputs)
    let engine = try StreamEngine(definition, made, in: session)
    if !handsOn { try checkOutputOrder(of: engine.core, metrics: texts, timing: isTimed ? timing : .none, at: span) }
    if isGiven("updateTime"), EngineRequest.of(name) == nil, let table = output.target?.cell.table,
      table.kind.isStream, table.key != nil
    {
      throw KernelError.unfinishedWindows(of: "the engine `\(name)`", in: "its keyed stream table")
    }
    try board.add(engine)
    try recipe?.register(as: name, in: session)
    try (session.output as? any EngineObserver)?.didCreate(outline(of: engine, core), in: session)
    return .engine(engine)
  }

  /// The value of an argument as a column of `type` shows it: of several numbers the first, of others their text.
  private func value(of setting: EngineSetting) -> Cell {
    let place = index(of: setting.parameter)
    guard isGiven(setting.parameter) else { return setting.fallback() }
    if setting.type == .string { return .string(self[place].text) }
    guard let values = self[place].vector else { return self[place].copy() }
    return values.count > 0 ? values.cell(at: 0) : setting.fallback()
  }

  func snapshots(of name: String) throws -> EngineSnapshots? {
    if let request = EngineRequest.of(name) { return try request.snapshots(in: session) }
    let parameters = ["snapshotDir", "snapshotIntervalInMsgCount"]
    guard parameters.allSatisfy({ hasParameter($0) }), parameters.contains(where: { isGiven($0) }) else { return nil }
    for parameter in parameters where !isGiven(parameter) {
      throw KernelError.arguments("\(self.name): snapshots need `\(parameter)` too")
    }
    let interval = try int(index(of: parameters[1]))
    guard interval > 0 else { throw invalid(index(of: parameters[1]), "must be greater than 0") }
    let snapshots = try EngineSnapshots(
      of: name, in: try string(index(of: parameters[0])), every: interval, rules: session.legacy, on: session.host)
    try snapshots.requireAccess(for: StreamOwner(of: session))
    return snapshots
  }

  private func fingerprint(_ kind: EngineKind, _ inputs: [TableSnapshot], metrics: String) throws -> StateFingerprint {
    try StateFingerprint(of: self, kind, inputs, signature: signature(kind, inputs, metrics: metrics))
  }

  /// See `StateFingerprint.signature`.
  func signature(_ kind: EngineKind, _ inputs: [TableSnapshot], metrics: String) -> [String] {
    let columns = inputs.flatMap { zip($0.names, $0.columns).map { "\($0) \($1.type.name)" } }
    let common = ["keyColumn", "keyColumn1", "keyColumn2", "filter", "timeColumn", "windowSize", "step", "closed"]
    let own = kind == .windowJoin ? ["window", "matchingColumn", "sortByTime"] : []
    let options = (kind == .filter ? [] : common + own)
      .filter { hasParameter($0) && isGiven($0) }.map { "\($0)=\(codeText(self[index(of: $0)]))" }
    // A sparse engine saves the formula of each rule with its states.
    let text = kind == .sparseReactiveState ? "" : metrics
    // The saved windows are numbered from their origin, so another alignment would move them.
    let alignment: [String] = (try? flag("alignToClock")) == true ? ["alignToClock"] : []
    return ["\(kind.rawValue), layout \(StateWriter.layout)", text] + columns + options + alignment
  }

  /// The text of a value; that of metacode is as it was written, without its brackets.
  func codeText(_ value: borrowing Cell) -> String { codeText(value) { $0 } }

  /// The text of a value, in which stored metacode reads like its original.
  func writtenText(_ value: borrowing Cell) throws -> String { try codeText(value) { try $0.asWritten() } }

  private func codeText(_ value: borrowing Cell, _ form: (CodeObject) throws -> CodeObject) rethrows -> String {
    if let code = value.code { return try form(code).plainText }
    guard let tuple = value.tuple, (try? ValueWalk.check()) != nil else { return value.text }
    return try (0..<tuple.count).map { try codeText(tuple.cell(at: $0), form) }.joined(separator: ", ")
  }

  package func engineName() throws -> String {
    let place = index(of: "name")
    let name = try string(place)
    let isLetter = { (byte: UInt8) in UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20 }
    guard name.utf8.first.map(isLetter) == true,
      name.utf8.allSatisfy({ $0 == UInt8(ascii: "_") || UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 || isLetter($0) })
    else { throw invalid(place, "must begin with a letter and have letters, digits and `_` only, got '\(name)'") }
    return name
  }

  func output(_ timing: EngineOutput.Timing) throws -> EngineOutput {
    let place = index(of: "outputTable")
    if hasParameter("outputHandler"), isGiven("outputHandler") {
      let names = isGiven("outputTable") ? try target(place).columnShape().names : []
      return try output(
        to: try function(index(of: "outputHandler")), asTable: try flag("msgAsTable"), names: names, timing: timing)
    }
    guard has(place) else { return EngineOutput() }
    _ = try target(place)
    return try EngineOutput(to: EmbeddedValue(self[place].copy()), timing: timing)
  }

  /// - Parameter names: of the columns that the handler sees.
  func output(
    to handler: Function, asTable: Bool, names: [String], timing: EngineOutput.Timing = .none
  ) throws -> EngineOutput {
    try session.checkArgumentCount(handler, 1)
    let handler = session.scope?.confined(handler) ?? handler
    let home = SessionFactory.engineHelper(of: session, output: session.output)
    return EngineOutput(
      to: try PortableCall(sharing: handler, of: session).makeFunction(in: home), in: home, asTable: asTable,
      names: names, timing: timing)
  }

  /// - Throws: `.type` for what takes no rows.
  package func target(_ place: Int) throws -> any RowTarget {
    guard let target = self[place].rowTarget else { throw expected(place, "a table") }
    return target
  }

  // MARK: Arguments by name

  /// Whether the function has the parameter and the call a value for it.
  package func isGiven(_ parameter: String) -> Bool {
    hasParameter(parameter) && has(index(of: parameter)) && !self[index(of: parameter)].isVoid
  }

  package func flag(_ parameter: String, default fallback: Bool = false) throws -> Bool {
    hasParameter(parameter) ? try bool(index(of: parameter), default: fallback) : fallback
  }

  /// Nil for a number that is left out, or null.
  package func number(_ parameter: String) throws -> Int? {
    let place = index(of: parameter)
    return isGiven(parameter) && !self[place].isNull ? try int(place) : nil
  }

  /// The columns of a table of any kind, without rows.
  package func shape(_ parameter: String) throws -> TableSnapshot {
    let shape = try target(index(of: parameter)).columnShape()
    return try TableSnapshot(names: shape.names, columns: shape.columns.map { $0.slice(0, 0) })
  }

  /// The indices of the columns that an argument names; none where it is left out.
  package func columns(_ parameter: String, of shape: TableSnapshot) throws -> [Int] {
    isGiven(parameter) ? try strings(index(of: parameter)).map { try Table.require($0, in: shape) } : []
  }

  /// Metacode, or a tuple of it.
  package func metacode(_ parameter: String) throws -> [CodeObject] {
    let place = index(of: parameter)
    return try metacode(self[place], place)
  }

  /// - Parameter place: the index of the argument that has the value.
  func metacode(_ value: borrowing Cell, _ place: Int) throws -> [CodeObject] {
    if let code = value.code { return [code.withConstantsAsVector] }
    let expectation = "metacode such as <sum(price)>, or a tuple of it"
    guard let tuple = value.tuple, tuple.count > 0 else { throw expected(place, expectation) }
    return try (0..<tuple.count).map { row in
      guard let code = tuple.cell(at: row).code else { throw expected(place, expectation) }
      return code.withConstantsAsVector
    }
  }

  /// Metacode of one condition; nil where it is left out.
  package func condition(_ parameter: String) throws -> CodeObject? {
    guard isGiven(parameter) else { return nil }
    let codes = try metacode(parameter)
    guard codes.count == 1 else { throw expected(index(of: parameter), "metacode of one condition") }
    return codes[0]
  }

  /// - Throws: `.unsupported` when one of the arguments is given.
  func refuseUnbuilt(_ parameters: [String]) throws {
    guard let parameter = parameters.first(where: { isGiven($0) }) else { return }
    throw KernelError.unsupported("\(name): `\(parameter)` is not built yet")
  }
}

extension KernelError {
  /// A keyed stream table would drop all results of a window but the first, which `updateTime` writes early.
  package static func unfinishedWindows(of engine: String, in table: String) -> KernelError {
    KernelError(
      refusing: .unfinishedWindow,
      "\(engine) has `updateTime`, but \(table) would keep only the first, unfinished result of a window",
      spelling: "leave out `updateTime`, or write to a table without a key, or to one that replaces rows by their key")
  }
}
