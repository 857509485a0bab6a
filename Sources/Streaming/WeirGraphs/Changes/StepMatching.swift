/// Finds the steps of a former graph in a new one.
///
///     let matching = StepMatching(from: old, to: new) { step, former in hasEqualFingerprints(step, former) }
///     let former: Int? = matching.formerSteps[step]
///
/// A named step is found by its name. Any other is found by its fingerprint, and by the engines and tables before it.
/// Ties go by the tables and functions after it, by the functions before it, and then by order. A step that is left
/// over replaces one with the same output. Two steps with different names are never the same.
final class StepMatching {
  /// The index in the former graph of each step that remains, also if it has changed.
  private(set) var formerSteps: [Int: Int] = [:]
  /// The steps that replace one with other steps before it, or of another kind.
  private(set) var replacements: Set<Int> = []
  private var taken: Set<Int> = []
  private let old: GraphLayout
  private let new: GraphLayout
  private let oldOutputs: Outputs
  private let newOutputs: Outputs

  /// The tables and functions to which the steps of one of the two graphs write.
  private struct Outputs {
    /// The destinations of sinks and buffers. A function of both graphs is told from the others, which may be edited.
    var own: [String?]
    /// For each step, the destinations at and after it.
    var reached: [Set<String>] = []

    init(of layout: GraphLayout, _ old: GraphLayout, _ new: GraphLayout) {
      own = layout.destinations
      for (index, step) in layout.steps.enumerated() where layout.destinations[index] == GraphLayout.function {
        guard new.steps.contains(where: step.isCopy), let first = old.steps.firstIndex(where: step.isCopy) else {
          continue
        }
        own[index] = "\(GraphLayout.function) \(first)"
      }
      for destination in own { reached.append(destination.map { [$0] } ?? []) }
      for (index, step) in layout.steps.enumerated().reversed() {
        let later: Set<String> = reached[index]
        for input in step.inputs { reached[input].formUnion(later) }
      }
    }
  }

  /// - Parameter fits: whether a new step could resume the state of a former one.
  init(from old: GraphLayout, to new: GraphLayout, fits: (Int, Int) -> Bool) {
    self.old = old
    self.new = new
    oldOutputs = Outputs(of: old, old, new)
    newOutputs = Outputs(of: new, old, new)
    let steps: [Int] = Self.candidates(in: new)
    let formers: [Int] = Self.candidates(in: old)
    for step in steps where new.steps[step].method.isEngine && !new.steps[step].name.isEmpty {
      if let former = formers.first(where: { old.steps[$0].name == new.steps[step].name }) { pair(step, former) }
    }
    var depths: [Int] = []
    for index in new.steps.indices { depths.append(new.origins(of: index).reduce(0) { max($0, depths[$1] + 1) }) }
    let origins: [[String]] = old.steps.indices.map { old.origins(of: $0).map { old.steps[$0].table ?? String($0) } }
    for depth in Set(depths).sorted() {
      choose(among: steps.filter { depths[$0] == depth }, formers) { step, former in
        guard isAlike(step, former), formerOrigins(of: step) == origins[former] else { return nil }
        return rank(step, former, fits: fits(step, former))
      }
    }
    let found: Set<Int> = Set(formerSteps.keys)
    choose(among: steps, formers) { step, former in
      guard !newOutputs.reached[step].isDisjoint(with: oldOutputs.reached[former]) else { return nil }
      if isAlike(step, former) { return 0 }
      return new.steps[step].method.isBuiltinEngine && old.steps[former].method.isBuiltinEngine ? 1 : nil
    }
    replacements = Set(formerSteps.keys).subtracting(found)
  }

  /// The steps that compute or write rows.
  static func candidates(in layout: GraphLayout) -> [Int] {
    layout.steps.indices.filter {
      layout.destinations[$0] != nil || layout.steps[$0].method.isEngine && layout.steps[$0].method.role != .timer
    }
  }

  /// The steps of the former graph that the new one lacks.
  var removedSteps: [Int] { Self.candidates(in: old).filter { !taken.contains($0) } }

  private func pair(_ step: Int, _ former: Int) {
    formerSteps[step] = former
    taken.insert(former)
  }

  private func isAlike(_ step: Int, _ former: Int) -> Bool {
    guard newOutputs.own[step] == nil else { return newOutputs.own[step] == oldOutputs.own[former] }
    return new.steps[step].method === old.steps[former].method
  }

  /// The tables and engines before a new step, as the former graph has them.
  private func formerOrigins(of step: Int) -> [String] {
    new.origins(of: step).map { new.steps[$0].table ?? formerSteps[$0].map { String($0) } ?? "" }
  }

  /// - Returns: nil for two steps that have nothing to do with each other.
  private func rank(_ step: Int, _ former: Int, fits: Bool) -> Int? {
    if newOutputs.reached[step] == oldOutputs.reached[former] { return fits ? 0 : 2 }
    if !newOutputs.reached[step].isDisjoint(with: oldOutputs.reached[former]) { return fits ? 1 : 3 }
    // With other outputs, it is the same step only if it computes the same, and no function before it is gone.
    guard fits, changedFunctions(step, former)[0] == 0 else { return nil }
    return new.steps[step].method.isBuiltinEngine || new.steps[step].isCopy(of: old.steps[former]) ? 4 : nil
  }

  /// The numbers of the functions before a step that were removed, and that were added. An edited one counts as both.
  private func changedFunctions(_ step: Int, _ former: Int) -> [Int] {
    let now: [GraphStep] = new.functions(before: step)
    let before: [GraphStep] = old.functions(before: former)
    let removedCount: Int = before.filter { !now.contains(where: $0.isCopy) }.count
    let addedCount: Int = now.filter { !before.contains(where: $0.isCopy) }.count
    return [removedCount, addedCount]
  }

  /// Pairs the free steps, those of the lowest rank first. Among these, equal arguments come first.
  private func choose(among steps: [Int], _ formers: [Int], rank: (Int, Int) -> Int?) {
    var pairs: [(keys: [Int], step: Int, former: Int)] = []
    for step in steps where formerSteps[step] == nil {
      for former in formers where !taken.contains(former) {
        let names: Set<String> = Set([new.steps[step].name, old.steps[former].name]).subtracting([""])
        guard names.count < 2, let rank = rank(step, former) else { continue }
        var keys: [Int] = [rank, new.steps[step].isCopy(of: old.steps[former]) ? 0 : 1]
        keys += changedFunctions(step, former)
        keys += [step, former]
        pairs.append((keys, step, former))
      }
    }
    for next in pairs.sorted(by: { $0.keys.lexicographicallyPrecedes($1.keys) }) {
      if formerSteps[next.step] == nil, !taken.contains(next.former) { pair(next.step, next.former) }
    }
  }
}
