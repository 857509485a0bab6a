import WeirRuntime
import WeirTables

/// Finds graphs that feed each other. A filter may end the way of each row, so they still run.
enum GraphCycle {
  /// Warns if rows that a graph writes come back to one of its sources.
  static func warn(of entry: GraphEntry, among all: [GraphEntry], _ origin: WarningOrigin) throws {
    let own: [(from: String, to: String)] = flows(in: entry.record.definition)
    let others: [GraphEntry] = all.filter { $0.name != entry.name && $0.record.wish == .running }
    let known: [(from: String, to: String)] = own + others.flatMap { flows(in: $0.record.definition) }
    for (source, target) in own {
      var pending: [String] = [target]
      var reached: Set<String> = []
      while let table = pending.popLast() {
        if reached.insert(table).inserted { pending += known.filter { $0.from == table }.map(\.to) }
      }
      guard reached.contains(source) else { continue }
      return try origin.warn(
        .graphCycle, "the rows that \(entry.name) writes to \(target) come back to \(source) through another graph",
        hint: "a row circulates without end, unless a step drops it")
    }
  }

  /// The pairs of tables between which the steps of a graph move rows.
  private static func flows(in definition: GraphDefinition) -> [(from: String, to: String)] {
    definition.flows(StepEdges(definition)).map { (definition.steps[$0.source].name, definition.steps[$0.target].name) }
  }
}
