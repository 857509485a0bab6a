import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

/// The engines that compute the stages of some metrics, one behind the other.
struct EnginePipeline {
  private struct Part {
    let input: TableSnapshot
    let kind: EngineKind
    let core: any SavedCore
    let metrics: String
  }

  private let name: String
  private let keys: [String]
  private let times: [String]
  /// Columns whose values are groups of keys for the engines across keys.
  private let contexts: [String]
  /// Those of them that came with the rows and go from engine to engine.
  private var carried: [String]
  private var parts: [Part] = []
  /// Whether a reactive state engine took `keyPurgeFilter`, and else the error why it did not.
  private var isPurged = false
  private var purgeError: (any Error)?

  init(_ call: borrowing Call) throws {
    name = try call.engineName()
    var input = try call.shape("dummyTable")
    keys = try call.columns("keyColumn", of: input).map { input.names[$0] }
    times = try call.flag("useSystemTime") ? [] : call.columns("timeColumn", of: input).map { input.names[$0] }
    contexts = call.isGiven("contextByColumn") ? try call.strings(call.index(of: "contextByColumn")) : []
    // The others are results of a stage.
    carried = contexts.filter { [fixed = times + keys] in input.columnIndex($0) != nil && !fixed.contains($0) }
    var metrics: [CodeObject]? = try call.metacode("metrics")
    while let codes = metrics {
      guard
        let stage = try WindowStage(
          codes, over: input, fixed: times + keys, author: call.session, direction: EnginePipeline.direction)
      else {
        _ = try addStages(codes, over: input, isLast: true, call)
        break
      }
      if stage.needsStageBefore { input = try addStages(stage.inputs, over: input, isLast: false, call) }
      input = try addWindows(stage, over: input, call)
      metrics = stage.rest
    }
    guard try parts.count == 1 || times.count == 1 || call.flag("useSystemTime") else {
      throw KernelError.unsupported(
        "\(call.name): metrics for several engines need `timeColumn` with one column, so far")
    }
    guard !call.isGiven("filter") || parts.last?.kind == .reactiveState else {
      throw KernelError.unsupported("\(call.name): `filter` needs metrics that end along the rows of each key")
    }
    if call.isGiven("keyPurgeFilter"), !isPurged {
      throw purgeError ?? KernelError.arguments("\(call.name): `keyPurgeFilter` needs metrics along rows")
    }
  }

  private static func direction(_ function: BuiltinFunction) throws -> StagePlanner.Direction {
    let name = function.name
    if name == "byRow" || name.hasPrefix("row") && name != "rowNo" { return .acrossKeys }
    return function.declaration.running == nil ? .either : .alongRows
  }

  /// The input of the next engine. Results of user functions whose types are unknown are passed on as DOUBLE.
  private static func input(_ names: [String], behind core: any EngineCore) throws -> TableSnapshot {
    try TableSnapshot(names: names, columns: core.resultColumns.map { try $0.type == .void ? .empty(.double) : $0 })
  }

  // MARK: Along rows and across keys

  /// - Parameter isLast: whether nothing comes behind these metrics.
  /// - Returns: the columns that come out, without rows.
  private mutating func addStages(
    _ metrics: [CodeObject], over shape: TableSnapshot, isLast: Bool, _ call: borrowing Call
  ) throws -> TableSnapshot {
    let planner = try StagePlanner(
      shape, fixed: times + keys + carried, author: call.session, direction: EnginePipeline.direction)
    for code in metrics { try planner.add(code) }
    let stages = try isLast ? lastStages(planner, call) : planner.plan()
    var input = shape
    for (index, stage) in stages.enumerated() {
      let isEnd = index == stages.count - 1
      // Each engine puts its own leading columns first; what else the next stage needs of them goes with the items.
      let leading = stage.isAcrossKeys ? timeNames + contexts : keys
      let handedOn =
        !(isLast && isEnd)
        ? (times + keys + carried).filter { !leading.contains($0) } : try showsTimes(stage, call) ? times : []
      let items = handedOn.map { StagePlanner.column($0) } + stage.items
      let names = leading + handedOn + (isEnd ? stage.items.indices.map { WindowStage.name($0) } : stage.names)
      let core: any SavedCore =
        stage.isAcrossKeys
        ? try crossSection(items, over: input, call)
        : try states(items, over: input, isLast: isLast && isEnd, names: names, call)
      add(core, stage.isAcrossKeys ? .crossSectional : .reactiveState, over: input, items)
      guard !(isLast && isEnd) else { break }
      input = try EnginePipeline.input(names, behind: core)
    }
    return input
  }

  /// The stages whose results the output table takes: its first column is a time for those across keys, and a key for
  /// those along rows. Several engines can end with functions of single rows, such as `pow(rowRank(price), 2)`.
  private func lastStages(_ planner: StagePlanner, _ call: borrowing Call) throws -> [StagePlanner.Stage] {
    guard call.isGiven("outputTable"), !keys.isEmpty else { return try planner.plan() }
    let output = try call.target(call.index(of: "outputTable")).columnShape().columns
    let stages = try planner.plan(endingAlongRows: output.first?.type.isTemporal == false)
    guard stages.last?.isAcrossKeys == false, output.count > keys.count else { return stages }
    // The keys stand in front of the metrics: one that names a key again may have no column of its own.
    let hasTime = output[keys.count].type.isTemporal
    guard output.count < keys.count + planner.metricCount + (hasTime ? 1 : 0) else { return stages }
    planner.leaveOut(keys)
    return try planner.plan(endingAlongRows: true)
  }

  /// The names of the time columns that engines over windows and across keys give.
  private var timeNames: [String] { times.isEmpty ? ["datatime"] : times }

  /// Whether results along rows go with their times, because the output table has a column for them.
  private func showsTimes(_ stage: StagePlanner.Stage, _ call: borrowing Call) throws -> Bool {
    guard !stage.isAcrossKeys, times.count == 1, call.isGiven("outputTable") else { return false }
    let columns = try call.target(call.index(of: "outputTable")).columnShape().columns
    return columns.count == keys.count + stage.items.count + 1 && columns[keys.count].type.isTemporal
  }

  private func keyColumns(of input: TableSnapshot) throws -> [Int] {
    try keys.map { try Table.require($0, in: input) }
  }

  private func crossSection(
    _ items: [CodeObject], over input: TableSnapshot, _ call: borrowing Call
  ) throws -> CrossSectionalCore {
    let time = times.isEmpty ? nil : try WindowTimes(try times.map { try Table.require($0, in: input) }, of: input)
    var definition = CrossSectionalCore.Definition(trigger: try StreamCatalog.trigger(call, time), times: time)
    definition.keepsLatestTimeOnly = try call.flag("lastBatchOnly")
    definition.contextColumns = try contexts.map { try Table.require($0, in: input) }
    let query = try RowQuery(
      items, over: input, groupedBy: contexts, asContext: !contexts.isEmpty, author: call.session)
    return try CrossSectionalCore(query, over: input, keyColumns: try keyColumns(of: input), definition)
  }

  /// - Parameter names: of the columns that come out.
  private mutating func states(
    _ items: [CodeObject], over input: TableSnapshot, isLast: Bool, names: [String], _ call: borrowing Call
  ) throws -> ReactiveStateCore {
    let definition = KeyedStates.Definition(
      metrics: items, keyColumns: try keyColumns(of: input), purgeFilter: try call.condition("keyPurgeFilter"))
    let core = try ReactiveStateCore(
      [definition], over: input, filter: isLast ? try call.condition("filter") : nil, in: call.session)
    guard definition.purgeFilter != nil else { return core }
    let seconds = try call.int(call.index(of: "keyPurgeFreqInSecond"), default: 0)
    // The filter is for the engines that have its columns.
    do {
      let own = isLast ? try call.target(call.index(of: "outputTable")).columnShape().names : names
      try core.purge([definition], names: own, everySeconds: seconds, in: call.session)
      isPurged = true
    } catch { purgeError = error }
    return core
  }

  // MARK: Over windows

  private mutating func addWindows(
    _ stage: WindowStage, over input: TableSnapshot, _ call: borrowing Call
  ) throws -> TableSnapshot {
    let isDaily = call.isGiven("sessionBegin") || call.isGiven("sessionEnd")
    var definition = try WindowDefinition(call, over: input, stage.windows)
    if isDaily { try definition.readSessions(call) }
    let metrics = try SlotMetricsMaker.make(
      stage.items, over: input, spareRowsMax: try call.spareRowsMax(default: 50_000), author: call.session)
    let core = try WindowCore(
      [metrics], over: input, keyColumns: try keys.map { try Table.require($0, in: input) }, definition.core
    ) { [rules = definition.rules] in StepWindows(rules, canTakeBack: $0) }
    add(core, isDaily ? .dailyTimeSeries : .timeSeries, over: input, stage.items)
    let names = stage.items.indices.map { WindowStage.name($0) }
    carried = []
    return try EnginePipeline.input(timeNames + keys + names, behind: core)
  }

  private mutating func add(_ core: any SavedCore, _ kind: EngineKind, over input: TableSnapshot, _ items: [CodeObject])
  {
    let metrics = items.map(\.plainText).joined(separator: ", ")
    parts.append(Part(input: input, kind: kind, core: core, metrics: metrics))
  }

  // MARK: Engines

  /// Makes the engines from the last to the first, because each writes to the one behind it.
  /// - Parameter snapshots: of the first engine, which saves the states of all.
  func make(_ call: borrowing Call, snapshots: EngineSnapshots?) throws -> Cell {
    let board = EngineBoard.of(call.session)
    let recipe = try EngineRecipe.of(call, name: name + "0", inputs: [parts[0].input])
    let signature = parts.flatMap { call.signature($0.kind, [$0.input], metrics: $0.metrics) }
    if let recipe, let first = board.own(recipe.name) as? StreamEngine,
      first.isClaimed(by: recipe, signature: signature)
    {
      return .engine(first)
    }
    for index in parts.indices { try call.session.requireFree(engineName: "\(name)\(index)") }
    let span: SourceSpan = call.span
    var output = try call.output(.none)
    let (origin, names) = (WarningOrigin(call), try call.shape("outputTable").names)
    try call.checkMetricOrder(["metrics"], into: names, count: nil, at: call.span)
    var engines: [StreamEngine] = []
    for (index, part) in parts.enumerated().reversed() {
      var definition = StreamEngine.Definition(
        name: "\(name)\(index)", kind: part.kind, inputs: [part.input], output: output, origin: origin)
      (definition.metrics, definition.pipeline) = (part.metrics, name)
      definition.hasPureCode = call.hasPureCode(over: [parts[0].input])
      if part.kind == .crossSectional {
        definition.checks = try call.checks(of: part.core, part.kind, over: parts[0].input, at: span)
      }
      if index == 0 {
        definition.snapshots = snapshots
        try snapshots?.noteValues(of: call, over: [part.input])
        definition.fingerprint = try StateFingerprint(
          of: call, part.kind, [part.input], signature: signature, stages: parts.map { "\($0.kind) \($0.metrics)" })
        definition.recipe = recipe
        if recipe == nil { definition.callTexts = EngineRecipe.definition(of: call, with: snapshots) }
        definition.statesBehind = parts.dropFirst().map(\.core)
      }
      let engine = try StreamEngine(definition, part.core, in: call.session)
      engines.append(engine)
      output = try EngineOutput(to: EmbeddedValue(.engine(engine)))
    }
    if snapshots != nil { for engine in engines { engine.resumeTimers() } }
    for engine in engines { try board.add(engine) }
    try recipe?.register(as: name, in: call.session)
    return .engine(engines[engines.count - 1])
  }
}
