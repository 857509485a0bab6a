import WeirQueries
import WeirRuntime
import WeirStreams
import WeirTables

// The places where a graph restores the order of time.
extension GraphPlan {
  /// The columns by which the rows for some consumers are ordered: those that a later engine names as its
  /// `timeColumn`, the one from which a function computes that column, or else the first one with times. A date is
  /// combined with a column that has the time of day.
  /// - Parameters:
  ///   - takesEpochs: whether a column may have integers, which a later step converts.
  ///   - function: the index of a function that gets these rows before the consumers do.
  /// - Returns: nil if no later engine has a time column, or the rows have no times.
  func timeColumns(
    in shape: TableSnapshot, for consumers: [GraphDefinition.Consumer], takesEpochs: Bool = true,
    through function: Int? = nil
  ) throws -> [Int]? {
    var wanted: [[String]] = []
    let later: [GraphDefinition.Consumer] = edges.reached(from: consumers)
    for next in later {
      let step: GraphStep = definition.steps[next.index]
      var names: [String] = step.method.isBuiltinEngine ? try values[next.index].strings("timeColumn") : []
      if step.inputs.count == 2, names.count == 2 { names = [names[next.side]] }
      if !names.isEmpty { wanted.append(names) }
    }
    guard !wanted.isEmpty else { return nil }
    func orders(_ columns: [Int]) -> Bool {
      CopyMerger.areTimes(columns, of: shape) || takesEpochs && columns.map { shape.columns[$0].holdsEpochs } == [true]
    }
    var named: [Int]? = wanted.map { $0.compactMap { shape.columnIndex($0) } }.first(where: orders)
    if named == nil, takesEpochs {
      let survey: CodeSurvey = CodeSurvey(in: session)
      for index in (function.map { [$0] } ?? []) + later.map(\.index) { _ = try survey.call(functionOf: values[index]) }
      named = wanted.map { Self.columns(in: shape, behind: $0[0], survey.origins) }.first(where: orders)
    }
    let temporal: [Int] = shape.columns.indices.filter { CopyMerger.areTimes([$0], of: shape) }
    guard named == nil, let first = temporal.first else { return named }
    let days: [ElementType] = [.date, .month]
    guard days.contains(shape.columns[first].type),
      let finer = temporal.first(where: { !days.contains(shape.columns[$0].type) })
    else { return [first] }
    return CopyMerger.areTimes([first, finer], of: shape) ? [first, finer] : [finer]
  }

  /// The columns from which code computes a name, also through variables and inner queries. They ascend.
  private static func columns(in shape: TableSnapshot, behind name: String, _ origins: [String: Set<String>]) -> [Int] {
    var seen: Set<String> = []
    var open: [String] = Array(origins[name.lowercased()] ?? [])
    while let next = open.popLast() {
      if seen.insert(next).inserted, shape.columnIndex(next) == nil { open += origins[next] ?? [] }
    }
    return seen.compactMap { shape.columnIndex($0) }.sorted()
  }

  /// Whether a step gets its rows in the order of their sources. A window or a join releases the rows of a quiet key
  /// after later ones, and these are not late in a source.
  func hasSourceOrder(at index: Int) -> Bool {
    !edges.ancestors(of: index).contains { definition.steps[$0].method.holdsRows }
  }

  /// Nil for a function that keeps the order of its rows, or whose order no later step needs.
  func orderRepair(at index: Int) throws -> OrderRepair? {
    guard let shape = shapes[index], let resultTimes = try timeColumns(in: shape, for: edges.successors[index]) else {
      return nil
    }
    let survey: CodeSurvey = CodeSurvey(in: session)
    let result: CodeSurvey.Traits = try survey.call(functionOf: values[index])
    guard result.contains(.rearranged) else { return nil }
    guard hasSourceOrder(at: index) else {
      return OrderRepair(inputTimes: nil, resultTimes: resultTimes, splitsRuns: false)
    }
    let input: TableSnapshot = try inputs(of: definition.steps[index])[0]
    let inputTimes: [Int]? = try timeColumns(in: input, for: edges.successors[index], through: index)
    // Without times in the input, late rows cannot be told from reordered ones.
    guard inputTimes != nil || !result.isDisjoint(with: [.reordered, .aggregated]) else { return nil }
    let sortsByTime: Bool = resultTimes.contains { survey.sortKeys.contains(shape.names[$0].lowercased()) }
    return OrderRepair(inputTimes: inputTimes, resultTimes: resultTimes, splitsRuns: !sortsByTime)
  }
}

extension CodeSurvey {
  /// Visits the function of a `map` or `udfEngine`, which gets its own variables before the rows.
  func call(functionOf values: StepValues) throws -> Traits {
    guard let function = values["func"]?.cell.function else { return [] }
    return call(function, with: try values.strings("variableNames").map { _ in .computed } + [.rows])
  }
}
