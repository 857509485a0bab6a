import WeirQueries
import WeirRuntime
import WeirStreams
import WeirTables

/// A step whose results may differ in a replay, so that a keyed output does not recognise them.
struct UnrepeatableStep {
  let step: GraphStep
  /// Continues the title of the step.
  let reason: String

  /// The steps of a definition whose results reach an output. It calls none of their functions.
  static func all(in definition: GraphDefinition, session: SessionContext) throws -> [UnrepeatableStep] {
    let edges: StepEdges = StepEdges(definition)
    var found: [UnrepeatableStep] = []
    for (index, step) in definition.steps.enumerated() where step.method.isEngine {
      guard let reason = try reason(at: index, of: definition, edges, in: session) else { continue }
      let hasOutput: Bool = edges.reached(from: edges.successors[index]).contains {
        [.sink, .buffer].contains(definition.steps[$0.index].method.role)
      }
      if hasOutput || step.method.role == .timer { found.append(UnrepeatableStep(step: step, reason: reason)) }
    }
    return found
  }

  private static func reason(
    at index: Int, of definition: GraphDefinition, _ edges: StepEdges, in session: SessionContext
  ) throws -> String? {
    let steps: [GraphStep] = definition.steps
    let method: StepMethod = steps[index].method
    if ["lookupJoinEngine", "snapshotJoinEngine"].contains(method.name) {
      return "depends on the order between its two streams"
    }
    let values: StepValues = try steps[index].values(in: session)
    let usesClock: Bool =
      try values.integer("useSystemTime").map { $0 != 0 } ?? method.parameters.contains("useSystemTime=true")
    if try usesClock || values.strings("triggeringPattern") == ["interval"] { return "uses the system clock" }
    let survey: CodeSurvey = CodeSurvey(in: session)
    var result: CodeSurvey.Traits = try survey.call(functionOf: values)
    if method.role == .timer {
      return survey.builtins.contains("orcaObj") && survey.mutates ? "changes a shared variable by the clock" : nil
    }
    // Purging and callbacks write no results.
    for (name, value) in values.list where method.isBuiltinEngine && !name.hasPrefix("keyPurge") && name != "callback" {
      result.formUnion(survey.add(value.cell).intersection(.volatile))
    }
    if result.contains(.volatile) { return "reads the clock or draws random numbers" }
    let isAggregated: Bool = !result.isDisjoint(with: [.aggregated, .counted, .numbered])
    guard isAggregated || result.contains(.reordered) else { return nil }
    let hasVariables: Bool = steps.contains { $0.method.isVariable }
    func hasState(_ step: GraphStep) -> Bool {
      guard step.method.role == .udf else { return step.method.isBuiltinEngine && step.method.name != "ruleEngine" }
      return hasVariables || step.arguments.contains { $0.name == "variableNames" }
    }
    // A replay restores the order of time for an engine with a time column.
    let later: [GraphStep] = edges.reached(from: edges.successors[index]) { !hasState(steps[$0]) }.map {
      steps[$0.index]
    }
    guard
      let next = later.first(where: {
        hasState($0) && (isAggregated || !$0.arguments.contains { $0.name == "timeColumn" })
      })
    else { return nil }
    return "\(isAggregated ? "aggregates" : "reorders") its batch before \(next.title)"
  }

  /// The outputs that the same graph writes on another member of their Raft group.
  static func sharedOutputs(of definition: GraphDefinition, at site: Site) -> [UnrepeatableStep] {
    guard let writers = (site.network as? any PublishingNetwork)?.replicaWriters else { return [] }
    return definition.replicatedOutputs.filter {
      writers.hasTwin(of: definition.name, on: site.alias, writing: $0.name)
    }
    .map { UnrepeatableStep(step: $0, reason: "is written by this graph on another node too") }
  }

  func warn(in graph: String, _ origin: WarningOrigin) throws {
    try origin.warn(
      .unrepeatableStep, "\(graph) is at-least-once, because \(step.title), \(reason)",
      hint: "after a crash or a pause, its outputs may get other results for the same rows")
  }
}
