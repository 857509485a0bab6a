import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A `StreamGraph` of a script: a definition that its methods extend.
final class GraphObject: HeapObject, MethodReceiver, TextRepresentable {
  var definition: GraphDefinition

  init(_ definition: GraphDefinition) { self.definition = definition }

  var displayText: String { "<Instance of Class '::StreamGraph'>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func method(_ name: String) -> Function? { GraphMethods.ofGraphs[name] }
}

/// A `DStream` of a script: the rows that one step of a graph passes on.
final class StreamObject: HeapObject, MethodReceiver, TextRepresentable {
  let graph: GraphObject
  let index: Int

  init(_ graph: GraphObject, _ index: Int) {
    self.graph = graph
    self.index = index
  }

  var displayText: String { "<Instance of Class '::DStream'>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func method(_ name: String) -> Function? { GraphMethods.ofStreams[name] }
}

/// The methods of graphs and streams. They are in no catalog, so scripts can use their names.
enum GraphMethods {
  /// Bounds the depth of the recursion along a chain, and the number of engines.
  private static let stepsMax: Int = 2000

  /// The names of all methods. The lowerer asks for each method call, so this parses no signature.
  static let names: Set<String> = Set(StepMethod.all.keys).union(StepMethod.unbuilt)
    .union((graphMethods + streamMethods).map(\.name))

  static let ofGraphs: [String: Function] = functions(graphMethods, adding: \.isOfGraph)
  static let ofStreams: [String: Function] = functions(streamMethods) { method in
    if case .variable = method.role { true } else { !method.isOfGraph }
  }

  private static func functions(_ own: [Builtin], adding isIncluded: (StepMethod) -> Bool) -> [String: Function] {
    var all: [Builtin] = own
    for method in StepMethod.all.values where isIncluded(method) {
      let parameters: String = method.parameters.isEmpty ? "" : ", " + method.parameters
      all.append(
        Builtin("\(method.name)(self\(parameters))") { call in
          method.role == .ruleChange ? try changeRule(method, call) : try add(method, call)
        })
    }
    var functions: [String: Function] = [:]
    for builtin in all { functions[builtin.name] = BuiltinFunction(builtin.callable(by: .unrestricted)) }
    for name in StepMethod.unbuilt {
      functions[name] = UnbuiltFunction(name: name, advice: "Weir has no such table or engine")
    }
    return functions
  }

  private static let graphMethods: [Builtin] = [
    Builtin("name(self)") { call in .string(try call.graph().definition.name) },
    Builtin("str(self)") { call in .string(try call.graph().definition.outline) },
    Builtin("toGraphviz(self)") { call in .string(try call.graph().definition.graphviz) },
    Builtin("submit(self, [checkpointConfig])") { call in
      var settings: GraphSettings = GraphSettings()
      if call.has(1), !call[1].isVoid {
        let options: [GraphSettings.Key] = [GraphSettings.lossKey, GraphSettings.gapKey, GraphSettings.groupKey]
        try settings.read(call[1], keys: GraphSettings.checkpointKeys + options)
      }
      var definition: GraphDefinition = try call.graph().definition
      try definition.captureVariables(of: call.session)
      try GraphBoard.of(call.session).place(definition, settings, call)
      return .missing
    },
    Builtin("dropGraph(self, [includeTables|includesTables=false])") { call in
      try GraphCatalog.drop(try call.graph().definition.name, call)
    },
  ]

  private static let streamMethods: [Builtin] = [
    Builtin("fork(self, count)") { call in
      let count: Int = try call.int(1)
      guard (1...stepsMax).contains(count) else { throw call.invalid(1, "must be from 1 to \(stepsMax)") }
      return EmbeddedValue.tuple(Array(repeating: EmbeddedValue(call[0].copy()), count: count)).cell.copy()
    },
    Builtin("setEngineName(self, name)") { call in
      let stream: StreamObject = try call.stream(0)
      let name: String = try call.fullName(1, .engine, isNew: true)
      guard stream.graph.definition.steps[stream.index].method.isEngine else {
        throw KernelError.value("setEngineName: the step before it is no engine")
      }
      guard !stream.graph.definition.engineNames.contains(name) else {
        throw KernelError(.name, "setEngineName: the engine \(name) already exists")
      }
      stream.graph.definition.steps[stream.index].name = name
      return call[0].copy()
    },
    Builtin("getOutputSchema(self)") { call in
      let stream: StreamObject = try call.stream(0)
      var definition: GraphDefinition = stream.graph.definition
      try definition.captureVariables(of: call.session)
      let session: SessionContext = SessionFactory.helper(of: call.session, output: SilentOutput())
      try session.receive(Definitions(of: call.session))
      let plan: GraphPlan = try session.enterFromOutside { try GraphPlan(definition, upTo: stream.index, in: session) }
      guard let shape = plan.shapes[stream.index] else { return .void }
      return try EmbeddedValue.table(like: shape).cell.copy()
    },
  ]

  /// Reads the arguments of a call that begin at an index.
  static func step(_ method: StepMethod, _ call: borrowing Call, from first: Int) throws -> GraphStep {
    var step: GraphStep = GraphStep(method: method)
    if case .variable(let function) = method.role {
      let value: EmbeddedValue = try call.session.forward(restOf: call, to: function)
      return GraphStep(
        method: method, name: try call.string(1), arguments: [try GraphArgument("value", value.cell, in: call.session)])
    }
    // Earlier releases of DolphinDB have `capacity:size` before the columns of a source.
    var shift: Int = 0
    for index in first..<call.count where call.has(index) {
      let parameter: String = call.parameterName(index - shift)
      switch (parameter, method.role) {
      case ("rightStream", _): break
      case ("colNames", .source) where shift == 0 && call[index].pair != nil:
        // A further option may have been given by its name, and so would not be shifted.
        let end: Int = index + (method.isReplicated ? 5 : 3)
        guard (index..<end).allSatisfy({ call.has($0) }),
          !(end..<max(end, call.count)).contains(where: { call.has($0) })
        else { throw call.invalid(index, "must be the names of the columns; leave out `capacity:size`") }
        shift = 1
      case ("engineName", _): step.name = try call.fullName(index, .engine)
      case ("name", _) where try method.name != "sink" || isStreamTable(call[index], in: call.session):
        step.name = try call.fullName(index, .table, isNew: true)
      case ("func", _):
        step.arguments.append(try GraphArgument(parameter, .function(try call.function(index)), in: call.session))
      default:
        var settings: GraphSettings = GraphSettings()
        if parameter == "dict" { try settings.read(call[index], keys: GraphSettings.subscriptionKeys) }
        // A null stands for an argument that is left out.
        guard !call[index].isVoid || ["args", "key"].contains(parameter) else { break }
        step.arguments.append(try GraphArgument(parameter, call[index], in: call.session))
      }
    }
    return step
  }

  /// Whether the destination of `sink` is a table of stream graphs, and not a function or another table.
  private static func isStreamTable(_ destination: borrowing Cell, in session: SessionContext) throws -> Bool {
    guard let text = destination.stringValue, !text.contains("/") else { return false }
    let words: [String] = text.split(separator: ".").map(String.init)
    guard let schema = words.dropLast().last else { return true }
    guard schema == GraphSchema.table.rawValue else { return false }
    // A user's own schema of that name comes first, as in a query.
    let catalog: String = words.count > 2 ? words[0] : session.schemaCatalog
    guard try session.databases.schemas.exists(catalog),
      let own = try session.databases.schemas.schemas(of: catalog).first(where: { $0.name == schema })
    else { return true }
    return try session.apply("existsTable", [.text(own.directory), .text(words[words.count - 1])]).cell.asInt64() == 0
  }

  private static func add(_ method: StepMethod, _ call: borrowing Call) throws -> Cell {
    let graph: GraphObject = try call.graph()
    var step: GraphStep = try step(method, call, from: 1)
    if !method.isOfGraph { step.inputs = [try call.stream(0).index] }
    if call.hasParameter("rightStream") {
      let right: StreamObject = try call.stream(1)
      guard right.graph === graph else { throw call.invalid(1, "must be a stream of the same graph") }
      step.inputs.append(right.index)
    }
    let steps: [GraphStep] = graph.definition.steps
    guard steps.count < stepsMax else { throw KernelError.range("a stream graph has at most \(stepsMax) steps") }
    if case .variable = method.role, steps.contains(where: { $0.name == step.name && !$0.method.isNode }) {
      throw call.invalid(1, "is the name of another shared variable")
    }
    if method.role == .deadLetters, steps.contains(where: { $0.method.role == .deadLetters }) {
      throw KernelError.value("setDeadLetterTable: the graph has such a table already")
    }
    step.number = steps.count(where: \.method.isNode)
    graph.definition.steps.append(step)
    guard method.isNode || !step.inputs.isEmpty else { return call[0].copy() }
    return StreamObject(graph, steps.count).copiedForAssignment()
  }

  /// Changes a rule of the submitted graph, and stores the change in place of earlier ones for its key.
  private static func changeRule(_ method: StepMethod, _ call: borrowing Call) throws -> Cell {
    let author: SessionContext = call.session
    let name: String = try call.graph().definition.name
    let given: GraphStep = try step(method, call, from: 1)
    try GraphBoard.changing(name, in: author) { board, session in
      var change: GraphStep = given
      var entry: GraphEntry = try board.entry(name, for: session)
      let definition: GraphDefinition = entry.record.definition
      let run: GraphRun = try entry.running()
      let index: Int? = definition.steps.firstIndex { $0.name == change.name && $0.method.name == "ruleEngine" }
      guard let index, let engine = run.engines.first(where: { $0.step == index }) else {
        throw KernelError(.name, "\(name) has no rule engine \(change.name)")
      }
      change.arguments = try change.arguments.map { try $0.closed(over: engine.value.shape(), in: author) }
      // A replay has the rules of the record, so no round with the former rules stays in the journal.
      let (hub, clock): (StreamHub, any Clock) = (try StreamHub.of(session), session.host.clock)
      if run.owner?.rounds.journal?.isAheadOfCheckpoint == true { _ = try run.takeCheckpoint(hub, clock) }
      try GraphWiring.changeRule(change, try change.values(in: session), of: definition, run, in: session)
      let earlier: Int? = definition.steps.firstIndex {
        $0.method.role == .ruleChange && $0.name == change.name && $0.arguments[0].stored == change.arguments[0].stored
      }
      if let earlier {
        entry.record.definition.steps[earlier] = change
      } else {
        entry.record.definition.steps.append(change)
      }
      try board.save(entry)
    }
    return .bool(true)
  }
}

extension Call {
  /// The graph of the receiver.
  fileprivate func graph() throws -> GraphObject {
    if self[0].heapKind == .resource, let graph = self[0].object as? GraphObject { return graph }
    return try stream(0).graph
  }

  fileprivate func stream(_ index: Int) throws -> StreamObject {
    guard self[index].heapKind == .resource, let stream = self[index].object as? StreamObject else {
      throw expected(index, "a stream of a graph")
    }
    return stream
  }
}
