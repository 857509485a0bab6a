import WeirRuntime
import WeirStreams
import WeirTables

/// The subscriptions, the parallel copies and the outputs of a definition. It calls none of the graph's functions, so a
/// former definition has a layout too.
final class GraphLayout {
  /// One side of a step.
  struct Inlet: Hashable {
    let step: Int
    let side: Int
  }

  /// A subscription: the way from a table to one copy of the step after it.
  struct Route {
    let table: GraphStep
    let tableIndex: Int
    let consumer: GraphDefinition.Consumer
    let copy: Int
    let copyCount: Int
    let action: String
    let settings: GraphSettings

    var isInner: Bool { table.method.role == .buffer }
    var sourceOffset: Int { settings["subscription.sourceOffset"] }

    /// The offset at which it begins without a checkpoint. A keyed buffer drops the results of a replay, so the steps
    /// after it read its own rows again.
    /// - Parameter end: the offset of the table's next row.
    func firstOffset(before end: Int) -> Int {
      sourceOffset == -1 || isInner && !(table.isKeyed && sourceOffset == -3) ? end : sourceOffset
    }
  }

  let definition: GraphDefinition
  private(set) var routes: [Route] = []
  /// For each step, the number of copies that pass on its rows; nil outside of `parallelize` and `sync`.
  private(set) var widths: [Int?] = []
  /// For each step, the column that divides its rows among several copies; empty for none.
  private var dividers: [String] = []
  /// For each sink and buffer, the name of its table. All functions have one name, because a function may be edited.
  private(set) var destinations: [String?] = []

  static let function: String = "function"

  var steps: [GraphStep] { definition.steps }
  /// DolphinDB promises that such an offset holds at each start, so the graph has no checkpoints by default.
  var hasGivenOffset: Bool { routes.contains { $0.settings.given["subscription.sourceOffset"] != nil } }

  init(_ definition: GraphDefinition, in session: SessionContext) throws {
    self.definition = definition
    for step in steps {
      let input: Int? = step.method.role == .sync ? nil : step.inputs.first
      let values: StepValues? = step.method.role == .parallelize ? try step.values(in: session) : nil
      widths.append(try values?.integer("count") ?? input.flatMap { widths[$0] })
      dividers.append(try values?.strings("columnName").first?.lowercased() ?? input.map { dividers[$0] } ?? "")
      destinations.append(Self.destination(of: step, in: session))
    }
    for index in steps.indices where steps[index].isSubscribed {
      for consumer in definition.consumers(of: index) { try addRoutes(from: index, to: consumer, in: session) }
    }
  }

  static func destination(of step: GraphStep, in session: SessionContext) -> String? {
    guard [.sink, .buffer].contains(step.method.role) else { return nil }
    guard step.table == nil else { return step.table }
    // The table or the function of a former definition may be gone. `GraphWiring` reports that for a new one.
    guard let value = try? step.values(in: session)["name"], value.cell.function == nil else { return function }
    return (try? GraphTables.name(of: GraphTables.destination(value, in: session), in: session)) ?? "missing table"
  }

  private func addRoutes(from table: Int, to consumer: GraphDefinition.Consumer, in session: SessionContext) throws {
    var settings: GraphSettings = GraphSettings()
    for other in steps.indices.filter({ steps[$0].method.role == .graphSettings }) + consumer.settings {
      try steps[other].values(in: session)["dict"].map {
        try settings.read($0.cell, keys: GraphSettings.subscriptionKeys)
      }
    }
    let step: GraphStep = steps[consumer.index]
    let count: Int = step.method.role == .parallelize ? 1 : widths[consumer.index] ?? 1
    for copy in 0..<count {
      let action: String = GraphWiring.name(of: step, in: definition, copy: copy, consumer.side == 0 ? "" : "_right")
      routes.append(
        Route(
          table: steps[table], tableIndex: table, consumer: consumer, copy: copy, copyCount: count, action: action,
          settings: settings))
    }
  }

  /// For each step that writes a table, whether a subscription feeds it directly. Several writers may have a merger,
  /// which depends on all later steps.
  func ways(to table: String) -> [Int] {
    let writers: [Int] = steps.indices.filter { destinations[$0] == table }
    let ways: [Int] = writers.map { writer in routes.contains { $0.consumer.index == writer } ? 0 : 1 }
    return writers.count > 1 ? ways + [steps.count] : ways
  }

  /// The names of the engines of a step, one for each copy.
  func engineNames(of index: Int) -> [String] {
    let copies: [Int?] = widths[index].map { Array(0..<$0) } ?? [nil]
    return copies.map { GraphWiring.name(of: steps[index], in: definition, copy: $0) }
  }

  /// Decides which rows each copy of a step gets; empty for a single copy.
  func division(of index: Int) -> [String] {
    guard let width = widths[index], width > 1 else { return [] }
    return [String(width)] + steps[index].inputs.map { dividers[$0] }
  }

  /// The sides of the steps that get the rows of a consumer, before another subscription does.
  func inlets(from consumer: GraphDefinition.Consumer) -> Set<Inlet> {
    var found: Set<Inlet> = []
    var pending: [GraphDefinition.Consumer] = [consumer]
    while let next = pending.popLast() {
      guard found.insert(Inlet(step: next.index, side: next.side)).inserted else { continue }
      if destinations[next.index] == nil { pending += definition.consumers(of: next.index) }
    }
    return found
  }

  /// The indices of the routes from the buffers among some inlets. They come after any route that leads to these.
  func bufferRoutes(after inlets: Set<Inlet>) -> [Int] {
    routes.indices.filter { routes[$0].isInner && inlets.contains(Inlet(step: routes[$0].tableIndex, side: 0)) }
  }

  /// For each route, the sides of the steps that get its rows, also through buffers.
  func reachedInlets() -> [Set<Inlet>] {
    var all: [Set<Inlet>] = routes.map { inlets(from: $0.consumer) }
    for index in all.indices.reversed() {
      for later in bufferRoutes(after: all[index]) {
        let further: Set<Inlet> = all[later]
        all[index].formUnion(further)
      }
    }
    return all
  }

  /// The steps with functions between a step and its origins.
  func functions(before index: Int) -> [GraphStep] {
    var found: [GraphStep] = []
    for (input, origin) in zip(steps[index].inputs, origins(of: index)) {
      var current: Int = input
      while current != origin {
        if [.map, .udf].contains(steps[current].method.role) { found.append(steps[current]) }
        current = steps[current].inputs[0]
      }
    }
    return found
  }

  /// The nearest engine or subscribed table before each side of a step.
  func origins(of index: Int) -> [Int] {
    steps[index].inputs.map { input in
      var origin: Int = input
      while !steps[origin].isSubscribed, !steps[origin].method.isBuiltinEngine { origin = steps[origin].inputs[0] }
      return origin
    }
  }

  /// For each step, all steps before it.
  func ancestors() -> [Set<Int>] {
    var all: [Set<Int>] = []
    for step in steps { all.append(step.inputs.reduce(into: Set(step.inputs)) { $0.formUnion(all[$1]) }) }
    return all
  }
}
