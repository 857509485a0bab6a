import WeirRuntime
import WeirStreams
import WeirTables

/// The steps of a graph, each after its inputs, and the variables that their metacode names.
struct GraphDefinition {
  /// A step that gets the rows of another one.
  struct Consumer {
    let index: Int
    /// 1 for the right side of a join.
    let side: Int
    /// Whether the rows pass a `sync` on their way.
    var isSynced: Bool = false
    /// The steps of `setLocalConfigOnce` on that way.
    var settings: [Int] = []
  }

  let name: String
  var steps: [GraphStep] = []
  var variables: [GraphArgument] = []

  /// The stream tables of its steps and its dead-letter table, each once.
  var tables: [String] { Set(steps.compactMap(\.declaredTable)).sorted() }
  var engineNames: [String] { steps.filter { $0.method.isEngine && !$0.name.isEmpty }.map(\.name) }
  /// Whether a later process can read all of its values.
  var isStored: Bool { !(steps.flatMap(\.arguments) + variables).contains { $0.stored.isEmpty } }
  /// The table of `setDeadLetterTable`.
  var declaredDeadLetters: String? { steps.first { $0.method.role == .deadLetters }?.name }

  /// The keyed stream tables that get the results of a step without another engine in between.
  @inline(never)
  func keyedTables(after producer: Int) -> [GraphStep] {
    consumers(of: producer).flatMap { consumer -> [GraphStep] in
      let step: GraphStep = steps[consumer.index]
      if [.map, .parallelize].contains(step.method.role) { return keyedTables(after: consumer.index) }
      return step.table != nil && step.isKeyed ? [step] : []
    }
  }

  /// The steps that take the rows of a step. Sinks, timers and settings pass their rows on as they got them.
  @inline(never)
  func consumers(of producer: Int) -> [Consumer] {
    var found: [Consumer] = []
    for index in steps.indices.dropFirst(producer + 1) {
      for (side, input) in steps[index].inputs.enumerated() where input == producer {
        let role: StepMethod.Role = steps[index].method.role
        if ![.sync, .timer, .localSettings].contains(role) { found.append(Consumer(index: index, side: side)) }
        guard [.sync, .timer, .localSettings, .sink].contains(role) else { continue }
        for var later in consumers(of: index) {
          if role == .sync { later.isSynced = true }
          if role == .localSettings { later.settings.insert(index, at: 0) }
          found.append(later)
        }
      }
    }
    return found
  }

  /// The nearest step that is a node, at or before a step.
  func node(atOrBefore index: Int) -> GraphStep {
    var step: GraphStep = steps[index]
    while !step.method.isNode, let input = step.inputs.first { step = steps[input] }
    return step
  }

  /// The pairs of nodes between which rows flow.
  var edges: [(from: GraphStep, to: GraphStep)] {
    steps.filter(\.method.isNode).flatMap { step in step.inputs.map { (node(atOrBefore: $0), step) } }
  }

  /// Copies the variables of a session that the metacode of the steps names.
  mutating func captureVariables(of session: SessionContext) throws {
    var names: Set<String> = []
    for argument in steps.flatMap(\.arguments) { names.formUnion(try argument.names()) }
    for name in names.sorted() where !variables.contains(where: { $0.name == name }) {
      guard let value = session.globals.value(name) else { continue }
      // A value that cannot leave its session may only share its name with a column. Otherwise the metric fails.
      do { variables.append(try GraphArgument(name, value, in: session)) } catch { try session.checkCancellation() }
    }
  }

  /// Removes the captured variables that only have the names of columns, because they may be large.
  mutating func dropVariables(unusedIn plan: GraphPlan) throws {
    var needed: Set<String> = []
    for step in plan.definition.steps {
      let inputs: [TableSnapshot] = step.inputs.compactMap { plan.shapes[$0] }
      for argument in step.arguments {
        needed.formUnion(try argument.names().filter { name in inputs.allSatisfy { $0.columnIndex(name) == nil } })
      }
    }
    variables.removeAll { $0.stored.isEmpty && !needed.contains($0.name) }
  }

  /// Writes the default of `alignToClock` into the steps, so that a stored graph keeps its alignment. A step that
  /// replaces one of the same length keeps the alignment of that one.
  mutating func alignWindows(like former: GraphDefinition?, in session: SessionContext) throws {
    let parameter: String = ClockAlignment.parameter
    func argument(_ name: String, of step: GraphStep) throws -> EmbeddedValue? {
      try step.arguments.first { $0.name == name }?.value(in: session)
    }
    for (index, step) in steps.enumerated() where step.method.parameters.contains(parameter) {
      guard try argument(parameter, of: step) == nil,
        let length = try ClockAlignment.defaultStep({ try argument($0, of: step) })
      else { continue }
      let alike: [GraphStep] = try (former?.steps ?? []).filter { other in
        try other.method === step.method && ClockAlignment.defaultStep { try argument($0, of: other) } == length
      }
      let replaced: GraphStep? = alike.first { $0.number == step.number } ?? alike.first
      guard try replaced.map({ try argument(parameter, of: $0)?.cell.isTrue == true }) != false else { continue }
      steps[index].arguments.append(try GraphArgument(parameter, .bool(true), in: session))
    }
  }

  /// Encodes all values.
  /// - Returns: the reason why one of them ends with the process.
  mutating func store(in session: SessionContext) throws -> String? {
    var reason: String?
    func store(_ arguments: inout [GraphArgument]) throws {
      for index in arguments.indices {
        do { try arguments[index].store(in: session) } catch {
          try session.checkCancellation()
          reason = reason ?? ScriptError(error, at: .none).text
        }
      }
    }
    for index in steps.indices { try store(&steps[index].arguments) }
    try store(&variables)
    return reason
  }

  /// - Throws: `.value` if rows would come back to a table from which they were read.
  func requireNoCycle(_ edges: StepEdges) throws {
    for (source, target) in flows(edges) where steps[source].table == steps[target].table {
      try steps[target].explaining(of: name) { throw KernelError.value("it writes to a table that feeds it") }
    }
  }

  /// The pairs of a step that reads a table, and a step that writes these rows to a table.
  func flows(_ edges: StepEdges) -> [(source: Int, target: Int)] {
    steps.indices.filter { steps[$0].isSubscribed }.flatMap { source in
      edges.reached(from: consumers(of: source)).filter { steps[$0.index].table != nil }.map { (source, $0.index) }
    }
  }

  // MARK: Pictures

  var graphviz: String {
    func quoted(_ step: GraphStep) -> String { "\"\(step.number): \(step.label)\"" }
    let nodes: [String] = steps.filter(\.method.isNode).map {
      "  \(quoted($0)) [shape=\($0.table == nil ? "ellipse" : "box")];"
    }
    let arrows: [String] = edges.map { "  \(quoted($0.from)) -> \(quoted($0.to));" }
    return (["digraph G {"] + nodes + arrows + ["}"]).joined(separator: "\n")
  }

  /// One line for each edge.
  var outline: String {
    func text(_ step: GraphStep) -> String { "{name=\(step.label), id=\(step.number), type=\(step.typeName)}" }
    return edges.map { "\(text($0.from)) ---> \(text($0.to))" }.joined(separator: "\n")
  }
}

extension GraphStep {
  /// `TABLE`, or the method in capitals, such as `TIME_SERIES_ENGINE`.
  var typeName: String {
    table != nil ? "TABLE" : method.name.map { ($0.isUppercase ? "_" : "") + $0.uppercased() }.joined()
  }
}
