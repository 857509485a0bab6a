/// The ways of rows between the steps of a definition, also through the tables that it both writes and reads.
struct StepEdges {
  typealias Consumer = GraphDefinition.Consumer

  /// For each step, those that get its rows next.
  private(set) var successors: [[Consumer]] = []
  private var predecessors: [[Int]]

  init(_ definition: GraphDefinition) {
    let steps: [GraphStep] = definition.steps
    predecessors = steps.map { _ in [] }
    for (index, step) in steps.enumerated() {
      // The steps after a sink are consumers of the step before it.
      var senders: [Int] = step.method.isNode && ![.sink, .timer].contains(step.method.role) ? [index] : []
      if let table = step.table, !step.inputs.isEmpty {
        senders = steps.indices.filter { steps[$0].isSubscribed && steps[$0].table == table }
      }
      successors.append(senders.flatMap(definition.consumers(of:)))
      for consumer in successors[index] { predecessors[consumer.index].append(index) }
    }
  }

  /// Some consumers, and then all that get rows from them, each side once.
  /// - Parameter passes: whether the search goes on after a step.
  func reached(from starts: [Consumer], passing passes: (Int) -> Bool = { _ in true }) -> [Consumer] {
    var found: [Consumer] = []
    var pending: [Consumer] = starts
    var seen: Set<Int> = []
    while let next = pending.popLast() {
      guard seen.insert(2 * next.index + next.side).inserted else { continue }
      found.append(next)
      if passes(next.index) { pending += successors[next.index] }
    }
    return found
  }

  func ancestors(of index: Int) -> Set<Int> {
    var found: Set<Int> = []
    var pending: [Int] = predecessors[index]
    while let next = pending.popLast() { if found.insert(next).inserted { pending += predecessors[next] } }
    return found
  }
}
