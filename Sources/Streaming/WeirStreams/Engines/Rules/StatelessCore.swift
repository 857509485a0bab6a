import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Computes values from the latest values of others. Each batch gives every value anew that depends on it, directly or
/// through others.
final class StatelessCore: SavedCore {
  /// How one value is computed.
  struct Formula {
    /// The words of the key, one for each key column.
    let name: [String]
    let code: CodeObject
    /// The names in `code`, and the keys of the values that they stand for.
    let variables: [(name: String, key: [String])]
    /// The value whose coming makes this one be computed; nil for any that it depends on.
    var trigger: [String]?
    /// Values outside are not given; nil for all.
    var range: ClosedRange<Double>?

    /// The formula with the keys of values as quoted texts: `"a:price" * "a:quantity"`.
    var text: String {
      get throws {
        try FormulaText.text(
          code, keys: Dictionary(variables.map { ($0.name, $0.key.joined(separator: ":")) }) { first, _ in first })
      }
    }
  }

  /// The columns of the rows that come.
  struct Columns {
    let keys: [Int]
    let times: [Int]
    let value: Int
  }

  private struct Step {
    let formula: Formula
    let program: RowProgram
  }

  private struct DueStep: MinHeapElement {
    let index: Int

    func precedes(_ other: DueStep) -> Bool { index < other.index }
  }

  let resultColumns: [Vector]
  let leadingColumnCount: Int
  var metricCount: Int { steps.count }
  private let columns: Columns
  /// As the engine was given them.
  private(set) var formulas: [Formula] = []
  private var steps: [Step] = []
  /// For each key the indices of the steps that its change makes due.
  private var dependents: [[String]: [Int]] = [:]
  private let session: SessionContext
  private var latest: [[String]: Double] = [:]

  /// - Throws: `.value` for formulas that depend on each other in a circle, `ScriptError` for what they cannot compute.
  init(_ formulas: [Formula], of shape: TableSnapshot, _ columns: Columns, in session: SessionContext) throws {
    self.columns = columns
    self.session = session
    let leading = columns.keys + columns.times
    resultColumns = leading.map { shape.columns[$0] } + [try Vector.empty(.double)]
    leadingColumnCount = leading.count
    try add(formulas)
  }

  /// Adds formulas, which are computed from the next batch on.
  /// - Throws: `.value` for formulas that depend on each other in a circle, `ScriptError` for what they cannot compute.
  func add(_ new: [Formula]) throws {
    let all = formulas + new
    steps = try StatelessCore.ordered(all).map { formula in
      let names = formula.variables.map(\.name)
      let values = try TableSnapshot(names: names, columns: try names.map { _ in try Vector.empty(.double) })
      let builder = try RowProgramBuilder(values, author: session)
      guard try builder.add(formula.code).count == 1 else { throw KernelError.value("a formula must have one value") }
      return Step(formula: formula, program: builder.program())
    }
    formulas = all
    dependents = [:]
    for (index, step) in steps.enumerated() {
      for key in step.formula.trigger.map({ [$0] }) ?? step.formula.variables.map(\.key) {
        dependents[key, default: []].append(index)
      }
    }
  }

  /// Each formula behind those whose values it needs, else in their order.
  private static func ordered(_ formulas: [Formula]) throws -> [Formula] {
    var (waiting, ordered) = (formulas, [Formula]())
    var waitingCounts: [[String]: Int] = [:]
    for formula in formulas { waitingCounts[formula.name, default: 0] += 1 }
    while !waiting.isEmpty {
      guard let next = waiting.firstIndex(where: { $0.variables.allSatisfy { waitingCounts[$0.key] ?? 0 == 0 } }) else {
        throw KernelError.value(
          "the metrics depend on each other in a circle: \(waiting[0].name.joined(separator: ":"))")
      }
      waitingCounts[waiting[next].name]? -= 1
      ordered.append(waiting.remove(at: next))
    }
    return ordered
  }

  var groupCount: Int { latest.count }
  var keyCount: Int { columns.keys.count }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    // They join `latest` when the batch has succeeded.
    var values: [[String]: Double] = [:]
    for row in 0..<rows.rowCount {
      let key = columns.keys.map { rows.columns[$0].cell(at: row).text }
      values[key] = try rows.columns[columns.value].cell(at: row).asDouble()
    }
    var due = MinHeap<DueStep>()
    for key in values.keys { for index in dependents[key] ?? [] { due.insert(DueStep(index: index)) } }
    let times = try columns.times.map { column in
      let order = try SortKernel.order(keys: [SortKey(rows.columns[column])])
      return rows.columns[column].slice(order[order.count - 1], 1)
    }
    let output = try resultColumns.map { try $0.emptyLike(capacity: 16) }
    var last = -1
    while let index = due.first?.index {
      due.remove(at: 0)
      // A step is computed once, and a trigger that comes after it is too late.
      guard index > last else { continue }
      last = index
      let step = steps[index]
      let value = try value(of: step, values)
      values[step.formula.name] = value
      for later in dependents[step.formula.name] ?? [] { due.insert(DueStep(index: later)) }
      if let range = step.formula.range, value.isNull || !range.contains(value) { continue }
      for (column, word) in zip(output, step.formula.name) { try column.append(.string(word)) }
      for (column, time) in zip(output.dropFirst(columns.keys.count), times) { try column.append(contentsOf: time) }
      try output[output.count - 1].append(.double(value))
    }
    try results.add(output)
    for (key, value) in values { latest[key] = value }
  }

  // MARK: Snapshots

  /// The latest values, and the words of their keys.
  func encode() throws -> [Vector] {
    let values = latest.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let column = try FixedVector(.double, count: values.count)
    for (row, value) in values.enumerated() { column.pointer(Double.self)[row] = value.value }
    return [column] + (try columns.keys.indices.map { word in try StringVector(values.map { $0.key[word] }) })
  }

  func decode(_ columns: [Vector]) throws {
    guard let values = columns.first, values.type == .double, columns.count == self.columns.keys.count + 1,
      columns.dropFirst().allSatisfy({ $0.type == .string && $0.count == values.count })
    else { throw RunningFunction.damaged }
    let words = try columns.dropFirst().map { try $0.literals() ?? [] }
    latest = [:]
    for row in 0..<values.count { latest[words.map { $0[row] }] = values.pointer(Double.self)[row] }
  }

  private func value(of step: Step, _ values: [[String]: Double]) throws -> Double {
    let columns = try step.formula.variables.map { variable in
      try Vector.repeating(.double(values[variable.key] ?? latest[variable.key] ?? .null), count: 1)
    }
    return try step.program.run(columns, BatchGroups(rowCount: 1))[0].cell(at: 0).asDouble()
  }
}
