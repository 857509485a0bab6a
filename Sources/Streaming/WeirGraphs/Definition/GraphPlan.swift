import WeirRuntime
import WeirStreams
import WeirTables

/// The columns and the number of parallel copies of each step. They are found with empty tables and with copies of the
/// shared variables, so making a plan changes nothing.
final class GraphPlan {
  let definition: GraphDefinition
  let edges: StepEdges
  private(set) var values: [StepValues] = []
  /// The columns that each step passes on; nil for one without results.
  private(set) var shapes: [TableSnapshot?] = []
  /// The copies that pass on the rows of each step; nil outside of `parallelize` and `sync`.
  private(set) var widths: [Int?] = []
  /// The fingerprints of the engines, by the indices of their steps.
  private(set) var fingerprints: [Int: StateFingerprint] = [:]
  private let columnCounts: [String: Int]
  /// The input columns of the steps of the last run, as `readColumnCounts` has named them.
  private let formerInputs: [String: Int]
  /// For each side of the steps that ignore their last input columns, the number that they get. By step numbers.
  private var inputCounts: [Int: [Int]] = [:]
  private var knownLayout: GraphLayout?
  let session: SessionContext
  private let variables: GraphVariables = GraphVariables()

  private static let widthMax: Int = 100

  /// - Parameters:
  ///   - last: the last step to plan; nil for a whole graph, which has to be complete.
  ///   - columnCounts: the numbers of columns to read of tables that may have gained others.
  ///   - formerInputs: the `readColumnCounts` of the last run. A step that fails on further columns ignores them.
  ///   - keepsInputs: whether that run had this definition, so that each step gets the columns that it got then.
  ///   - session: has the functions of the graph's author, and gets its variables.
  init(
    _ definition: GraphDefinition, upTo last: Int? = nil, columnCounts: [String: Int] = [:],
    formerInputs: [String: Int] = [:], keepsInputs: Bool = false, in session: SessionContext
  ) throws {
    self.formerInputs = formerInputs
    self.definition = definition
    edges = StepEdges(definition)
    self.columnCounts = columnCounts
    self.session = session
    for variable in definition.variables {
      session.globals.set(variable.name, try variable.value(in: session).cell.copy())
    }
    for step in definition.steps {
      try step.explaining(of: definition.name) { values.append(try step.values(in: session)) }
    }
    try declare(variables)
    for (index, step) in definition.steps.enumerated() where index <= last ?? .max {
      try step.explaining(of: definition.name) {
        widths.append(try width(of: step, values[index]))
        if keepsInputs, let counts = narrowerInputs(of: step, like: step) { inputCounts[step.number] = counts }
        do { shapes.append(try shape(of: step, at: index)) } catch {
          guard let shape = try narrowedShape(at: index) else { throw advised(error, at: index) }
          shapes.append(shape)
        }
      }
    }
    guard last == nil else { return }
    let tables: [String] = definition.steps.compactMap(\.table)
    guard !tables.isEmpty else { throw KernelError.value("\(definition.name) has no source") }
    for step in definition.steps where step.method.role == .deadLetters && tables.contains(step.name) {
      try step.explaining(of: definition.name) { throw KernelError.value("a step of the graph uses this table too") }
    }
    try definition.requireNoCycle(edges)
    for (index, step) in definition.steps.enumerated() where widths[index] != nil {
      guard !definition.steps.contains(where: { $0.inputs.contains(index) }) else { continue }
      try step.explaining(of: definition.name) { throw Self.missingSync }
    }
  }

  private static let missingSync: KernelError = .value("the steps after `parallelize` must end with `sync()`")

  /// Adds a hint to the error for an unknown name, if the step gets the time of the system from an engine.
  private func advised(_ error: any Error, at index: Int) -> any Error {
    var failure: ScriptError = ScriptError(error, at: .none)
    guard failure.kind == .name else { return error }
    for input in definition.steps[index].inputs where shapes[input]?.columnIndex("time") != nil {
      var origin: Int = input
      while !definition.steps[origin].method.isBuiltinEngine, let next = definition.steps[origin].inputs.first {
        origin = next
      }
      guard EngineColumnNames(values[origin], inputs: []).hasSystemTime(definition.steps[origin].method) else {
        continue
      }
      let advice: String = "the engine before it names its time column `time`, where DolphinDB has `system_timestamp`"
      failure.hint = failure.hint.map { $0 + "; " + advice } ?? advice
      return failure
    }
    return error
  }

  func layout() throws -> GraphLayout {
    let layout: GraphLayout = try knownLayout ?? GraphLayout(definition, in: session)
    knownLayout = layout
    return layout
  }

  /// The number of columns that the graph reads of each table for which it declares none, and that each side of its
  /// engines and functions gets.
  var readColumnCounts: [String: Int] {
    var counts: [String: Int] = [:]
    for (step, shape) in zip(definition.steps, shapes) where [.sourceByName, .buffer].contains(step.method.role) {
      counts[step.name] = shape?.columns.count
    }
    for (step, values) in zip(definition.steps, values)
    where step.method.isEngine || values["name"]?.cell.function != nil {
      for (side, input) in step.inputs.enumerated() {
        guard let names = shapes[input]?.names.prefix(inputCounts[step.number]?[side] ?? .max) else { continue }
        counts[Self.inputKey(step, side)] = names.count
        counts[Self.inputKey(step, side) + " names"] = Self.checksum(of: names)
      }
      if ignoresColumns(step) { counts[Self.inputKey(step, -1)] = 1 }
    }
    return counts
  }

  // MARK: Ignored columns

  /// No table has such a name. The side -1 marks a step that ignores columns.
  private static func inputKey(_ step: GraphStep, _ side: Int) -> String {
    "\(step.method.name) \(step.number) \(side)"
  }

  private static func checksum(of names: ArraySlice<String>) -> Int {
    names.joined(separator: "\n").lowercased().utf8.reduce(0) { $0 &* 1_000_003 &+ Int($1) }
  }

  func ignoresColumns(_ step: GraphStep) -> Bool { step.method.isNode && inputCounts[step.number] != nil }
  func hasIgnoredColumns(_ former: GraphStep) -> Bool { formerInputs[Self.inputKey(former, -1)] != nil }

  /// The numbers of the input columns of a former step; nil unless a step would get these and further ones now.
  private func narrowerInputs(of step: GraphStep, like former: GraphStep) -> [Int]? {
    let counts: [Int] = step.inputs.indices.compactMap { formerInputs[Self.inputKey(former, $0)] }
    let offered: [Int] = step.inputs.compactMap { shapes[$0]?.columns.count }
    guard counts.count == step.inputs.count, counts != offered, counts.elementsEqual(offered, by: <=) else {
      return nil
    }
    for (side, input) in step.inputs.enumerated() {
      let checksum: Int? = shapes[input].map { Self.checksum(of: $0.names.prefix(counts[side])) }
      guard checksum == formerInputs[Self.inputKey(former, side) + " names"] else { return nil }
    }
    return counts
  }

  /// Tries a step that has failed with the input columns of each former step of its kind.
  /// - Returns: its shape; nil if it fails with those too. The caller then reports the first error.
  private func narrowedShape(at index: Int) throws -> TableSnapshot?? {
    let step: GraphStep = definition.steps[index]
    guard step.method.isEngine, !ignoresColumns(step) else { return nil }
    var candidates: [[Int]] = []
    for key in formerInputs.keys.sorted() where key.hasPrefix(step.method.name + " ") {
      guard let number = Int(key.split(separator: " ")[1]),
        let counts = narrowerInputs(of: step, like: GraphStep(method: step.method, number: number)),
        !candidates.contains(counts)
      else { continue }
      candidates.append(counts)
    }
    for counts in candidates.sorted(by: { $1.lexicographicallyPrecedes($0) }) {
      inputCounts[step.number] = counts
      do { return .some(try shape(of: step, at: index)) } catch { try session.checkCancellation() }
    }
    inputCounts[step.number] = nil
    return nil
  }

  /// Gives a step only the input columns of a former one, if it has the same results then, and `fits`.
  /// - Returns: whether it has done so.
  func ignoreNewColumns(at index: Int, since former: GraphStep, if fits: () throws -> Bool) throws -> Bool {
    let step: GraphStep = definition.steps[index]
    guard let counts = narrowerInputs(of: step, like: former) else { return false }
    let before: ([Int]?, StateFingerprint?) = (inputCounts[step.number], fingerprints[index])
    inputCounts[step.number] = counts
    // A step that needs the new columns fails here, and keeps them.
    do { if try shape(of: step, at: index)?.names == shapes[index]?.names, try fits() { return true } } catch {
      try session.checkCancellation()
    }
    (inputCounts[step.number], fingerprints[index]) = before
    return false
  }

  // MARK: Steps

  /// Refuses windows whose first, unfinished results would stay in a keyed table.
  func checkUpdates() throws {
    for (index, step) in definition.steps.enumerated() where values[index]["updateTime"]?.cell.isNull == false {
      guard let table = definition.keyedTables(after: index).first else { continue }
      throw KernelError.unfinishedWindows(of: "\(definition.name), \(step.title),", in: table.name)
    }
  }

  /// Creates the shared variables with their first values.
  func declare(_ variables: GraphVariables) throws {
    for (index, step) in definition.steps.enumerated() {
      guard case .variable = step.method.role, let value = values[index]["value"] else { continue }
      try step.explaining(of: definition.name) { try variables.declare(step.name, value, in: session) }
    }
  }

  /// The columns that a step gets on each of its sides.
  func inputs(of step: GraphStep) throws -> [TableSnapshot] {
    try step.inputs.enumerated().map { side, input in
      guard let shape = shapes[input] else {
        throw KernelError(
          .value, "the function before it returns no table",
          hint: "`submit` calls it with an empty table, and takes the columns from its result")
      }
      return ignoresColumns(step) ? try shape.prefix(inputCounts[step.number]?[side] ?? .max) : shape
    }
  }

  private func width(of step: GraphStep, _ values: StepValues) throws -> Int? {
    let own: Int? = step.inputs.first.flatMap { widths[$0] }
    if step.inputs.count == 2, let right = widths[step.inputs[1]], right != own {
      throw KernelError.value("its right stream has \(right) parallel parts, and its left one \(own ?? 1)")
    }
    let keys: [ElementType] = try step.inputs.filter { widths[$0] != nil }.map(keyType)
    if keys.count == 2, keys[0] != keys[1] {
      throw KernelError(
        .type, "its streams are divided by columns of different types, so equal keys may not meet",
        hint: "convert one of the columns with `map` before `parallelize`")
    }
    switch step.method.role {
    case .parallelize:
      guard own == nil else { throw Self.missingSync }
      guard let count = try values.integer("count"), (1...Self.widthMax).contains(count) else {
        throw KernelError.value("`count` must be from 1 to \(Self.widthMax)")
      }
      return count
    case .sync:
      guard own != nil else { throw KernelError.value("there is no `parallelize` before it") }
      return nil
    case .buffer where own != nil, .sink where own != nil: throw Self.missingSync
    default: return own
    }
  }

  /// The type of the column by which the rows of a parallel step were divided. A symbol counts as its string.
  private func keyType(of step: Int) throws -> ElementType {
    var index: Int = step
    while definition.steps[index].method.role != .parallelize { index = definition.steps[index].inputs[0] }
    let input: TableSnapshot = try inputs(of: definition.steps[index])[0]
    let type: ElementType = input.columns[try Table.require(try values[index].strings("columnName")[0], in: input)].type
    return type == .symbol ? .string : type
  }

  private func shape(of step: GraphStep, at index: Int) throws -> TableSnapshot? {
    let values: StepValues = values[index]
    if step.table != nil, step.method.name.lowercased().contains("keyed"), try values.strings("keyColumn").isEmpty {
      throw KernelError.value("`keyColumn` must name a column")
    }
    switch step.method.role {
    case .variable, .graphSettings, .ruleChange, .deadLetters: return nil
    case .timer, .sync, .localSettings: return shapes[step.inputs[0]]
    case .source: return try GraphTables.declaredShape(values, in: session)
    case .sourceByName: return try readColumns(of: GraphTables.of(session).table(step.name, in: session), step)
    case .buffer:
      guard let table = try GraphTables.of(session).find(step.name, in: session) else { return try newBuffer(step) }
      let (own, input): (TableSnapshot, TableSnapshot) = (try table.shape(), try inputs(of: step)[0])
      guard input.names.count > own.names.count else { return try readColumns(of: table, step) }
      // The table has to gain the further columns.
      return TableSnapshot(differentNames: input.names, columns: own.columns + input.columns.dropFirst(own.names.count))
    case .sink: return try shapes[step.inputs[0]] ?? inputs(of: step)[0]
    case .parallelize:
      let input: TableSnapshot = try inputs(of: step)[0]
      _ = try Table.require(try values.strings("columnName").joined(separator: ","), in: input)
      return input
    case .map, .udf:
      let function: ScriptStep = try ScriptStep("trial\(index)", values, variables, in: session)
      let input: TableSnapshot = try EmbeddedValue.table(like: try inputs(of: step)[0]).shape()
      guard let result = try TrialRun.silently({ try function.call(input) }) else {
        guard step.method.role == .udf else { throw KernelError.type("`func` must return a table") }
        return nil
      }
      let names: [String] = try values.strings("outputColumns")
      return try Self.shape(names.count == result.names.count ? names : result.names, result.columns)
    case .engine:
      let request: EngineRequest = try tryEngine(at: index)
      fingerprints[index] = request.fingerprint
      let names: EngineColumnNames = EngineColumnNames(values, inputs: try inputs(of: step))
      var columns: [Vector] = request.resultColumns
      let metrics: [CodeObject?] = step.inputs.count == 1 && values["metricNames"] == nil ? names.metricOfColumns : []
      for case (let index, let metric?) in zip(columns.indices.reversed(), metrics.reversed())
      where columns[index].type == .void {
        columns[index] = try column(of: metric, over: try inputs(of: step)[0]) ?? columns[index]
      }
      return try Self.shape(try names.all(of: step.method, count: columns.count), columns)
    }
  }

  /// The columns of a buffer that does not exist yet. An earlier step may create it, and a later start finds its types.
  private func newBuffer(_ step: GraphStep) throws -> TableSnapshot {
    let own: TableSnapshot = try inputs(of: step)[0]
    let creator: Int? = shapes.indices.first { definition.steps[$0].table == step.table }
    guard let types = creator.flatMap({ shapes[$0]?.columns }), types.count == own.columns.count else { return own }
    return TableSnapshot(differentNames: own.names, columns: types)
  }

  private func readColumns(of table: EmbeddedValue, _ step: GraphStep) throws -> TableSnapshot {
    try table.shape().prefix(columnCounts[step.name] ?? .max)
  }

  /// Calls the built-in of an engine without creating it.
  /// - Parameter state: a state that the engine tries to read.
  private func tryEngine(at index: Int, with state: StoredState? = nil) throws -> EngineRequest {
    let request: EngineRequest = EngineRequest(for: "trial", isTrial: true)
    request.state = state
    var output: TableSnapshot = try TableSnapshot(names: ["value"], columns: [try Vector.empty(.double)])
    var trial: StepValues = values[index]
    if state != nil, let results = shapes[index] {
      output = results
    } else {
      // These conditions name the columns of the output.
      for name in ["keyPurgeFilter", "keyPurgeFilter1", "keyPurgeFilter2"] { trial[name] = nil }
    }
    _ = try createEngine(definition.steps[index], trial, named: "trial", to: try .table(like: output), request)
    return request
  }

  /// Whether a stored state has the layout of the engine of a step.
  func canRead(_ state: StoredState, at index: Int) throws -> Bool {
    try tryEngine(at: index, with: state).isStateReadable
  }

  /// The result of a metric in a query of an empty table; nil if it needs rows. An engine cannot tell the type of
  /// some functions of scripts, because it calls them with real rows only.
  private func column(of metric: CodeObject, over input: TableSnapshot) throws -> Vector? {
    do {
      let query: EmbeddedValue = try session.apply("sql", [EmbeddedValue(.code(metric)), try .table(like: input)])
      let result: Vector? = try TrialRun.silently { try session.apply("eval", [query]) }.shape().columns.first
      return result?.storage == .any ? nil : result
    } catch {
      try session.checkCancellation()
      return nil
    }
  }

  /// Results of an unknown type are passed on as DOUBLE.
  private static func shape(_ names: [String], _ columns: [Vector]) throws -> TableSnapshot {
    try TableSnapshot(
      names: names, columns: columns.map { try $0.type == .void ? .empty(.double) : $0.emptyLike(capacity: 0) })
  }

  /// Calls the built-in that creates the engine of a step.
  func createEngine(
    _ step: GraphStep, _ values: StepValues, named name: String, to output: EmbeddedValue, _ request: EngineRequest
  ) throws -> EmbeddedValue {
    guard case .engine(let function) = step.method.role else { preconditionFailure("\(step.label) is no engine") }
    var all: StepValues = values
    var tableNames: [String: String] = [:]
    let parameters: [String] = step.inputs.count == 2 ? ["leftTable", "rightTable"] : ["dummyTable"]
    for (side, shape) in try inputs(of: step).enumerated() {
      all[parameters[side]] = try .table(like: shape)
      tableNames[parameters[side]] = GraphSchema.ownPart(of: definition.node(atOrBefore: step.inputs[side]).label)
    }
    all["name"] = .text(name)
    all["outputTable"] = output
    // The right stream arrives by itself, so there is no table to read again.
    all["checkTimes"] = nil
    return EmbeddedValue(
      try request.during { try session.forward(all, to: function, tableNames: tableNames).cell.copy() })
  }
}

extension TableSnapshot {
  /// The first columns of a table without rows.
  func prefix(_ count: Int) throws -> TableSnapshot {
    try TableSnapshot(names: Array(names.prefix(count)), columns: Array(columns.prefix(count)))
  }
}
