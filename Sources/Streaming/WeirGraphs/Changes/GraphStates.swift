import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The states in the checkpoint of a graph that does not run, by its steps.
final class GraphStates {
  private let layout: GraphLayout
  /// The snapshot of each copy of the engines that have a state.
  private var engines: [Int: [StoredState?]] = [:]
  private var variables: StoredState?
  private var variableNames: [String] = []

  /// - Parameter directory: nil for a graph without checkpoints.
  init(of layout: GraphLayout, in directory: String?, on disk: any Disk, for session: SessionContext) throws {
    self.layout = layout
    guard let directory else { return }
    let anchor: String = GraphWiring.anchorName(of: layout.definition)
    variables = try StoredState(of: anchor, in: directory, on: disk, for: session)
    variableNames = try variables?.columns.first?.literals() ?? []
    for index in layout.steps.indices where layout.steps[index].method.isBuiltinEngine {
      let copies: [StoredState?] = try layout.engineNames(of: index).map {
        try StoredState(of: $0, in: directory, on: disk, for: session)
      }
      if copies.contains(where: { $0?.columns.isEmpty == false }) { engines[index] = copies }
    }
  }

  /// The snapshot of one copy of an engine; nil for any other step.
  func sample(of step: Int) -> StoredState? { engines[step]?.compactMap(\.self).first }

  /// Whether it has the state of an engine, the own variables of a function, or a shared variable.
  func has(_ step: Int) -> Bool {
    switch layout.steps[step].method.role {
    case .engine: return engines[step] != nil
    case .variable: return variableNames.contains(layout.steps[step].name)
    case .udf:
      let start: String = ScriptStep.key(of: "", in: layout.engineNames(of: step)[0])
      return variableNames.contains { $0.hasPrefix(start) }
    default: return false
    }
  }

  /// The `GraphMarks` of the checkpoint.
  var marks: [Vector] { Array(variables?.columns.dropFirst(1 + variableNames.count) ?? []) }

  /// Writes the checkpoint that another graph starts from. It has no offsets.
  /// - Parameters:
  ///   - formerSteps: for each step of that graph that keeps a state, its index in this one.
  ///   - rebuilt: states of that graph itself, and the steps that get them.
  func write(
    for new: GraphLayout, keeping formerSteps: [Int: Int], adding rebuilt: (states: GraphStates, steps: [Int])?,
    in directory: String
  ) throws {
    var kept: [(String, Vector)] = try writeEngines(for: new, keeping: formerSteps, in: directory)
    if let (states, steps) = rebuilt {
      kept += try states.writeEngines(
        for: new, keeping: Dictionary(uniqueKeysWithValues: zip(steps, steps)), in: directory)
    }
    guard let variables else { return }
    variables.columns = [try StringVector(kept.map(\.0))] + kept.map(\.1) + marks
    try variables.write(as: GraphWiring.anchorName(of: new.definition), in: directory)
  }

  /// - Returns: the variables of these steps, under their new names.
  private func writeEngines(
    for new: GraphLayout, keeping formerSteps: [Int: Int], in directory: String
  ) throws
    -> [(String, Vector)]
  {
    var newNames: [String: String] = [:]
    for (step, former) in formerSteps.sorted(by: { $0.key < $1.key }) where has(former) {
      if case .variable = layout.steps[former].method.role {
        newNames[new.steps[step].name] = new.steps[step].name
        continue
      }
      for (state, name) in zip(engines[former] ?? [], new.engineNames(of: step)) {
        try state?.write(as: name, in: directory)
      }
      for (formerName, name) in zip(layout.engineNames(of: former), new.engineNames(of: step)) {
        let start: String = ScriptStep.key(of: "", in: formerName)
        for key in variableNames where key.hasPrefix(start) {
          newNames[key] = ScriptStep.key(of: String(key.dropFirst(start.count)), in: name)
        }
      }
    }
    return zip(variableNames, variables?.columns.dropFirst() ?? []).compactMap { name, value in
      newNames[name].map { ($0, value) }
    }
  }
}
