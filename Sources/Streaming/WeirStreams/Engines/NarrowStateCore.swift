import WeirHost
import WeirRuntime
import WeirTables

/// Computes metrics row by row, and gives one row of results for each metric of each row that comes: its name and its
/// value. Metrics may be added while rows come.
final class NarrowStateCore: SavedCore {
  struct Metric {
    let name: String
    let code: CodeObject
  }

  private(set) var metrics: [Metric]
  let resultColumns: [Vector]
  let leadingColumnCount: Int
  private let shape: TableSnapshot
  private let keyColumns: [Int]
  private let session: SessionContext
  private let hasFilter: Bool
  /// The metrics that the engine was made with, then those that were added at one time, with states of their own.
  private var parts: [KeyedStates]
  /// States of a snapshot whose metrics have yet to be added again.
  private var restored: [[Vector]] = []

  /// - Parameters:
  ///   - plain: columns and other values that stand beside each metric.
  ///   - shape: the columns of the rows that are to come, without rows.
  ///   - filter: which rows go out.
  /// - Throws: `ScriptError` for metrics that cannot be computed row by row.
  init(
    _ metrics: [Metric], plain: [CodeObject], over shape: TableSnapshot, keyColumns: [Int], filter: CodeObject?,
    in session: SessionContext
  ) throws {
    (self.metrics, self.shape, self.keyColumns, self.session) = (metrics, shape, keyColumns, session)
    hasFilter = filter != nil
    let definition = KeyedStates.Definition(metrics: plain + metrics.map(\.code), keyColumns: keyColumns)
    let states = try KeyedStates(definition, over: shape, filter: filter, in: session)
    parts = [states]
    let values = states.samples.suffix(metrics.count)
    let first = states.samples[states.samples.count - metrics.count]
    // Numbers of several types stand in one column.
    let isUnknown = values.contains { $0.type == .void }
    let value = try values.allSatisfy { $0.type == first.type } ? first : Vector.empty(isUnknown ? .void : .double)
    resultColumns =
      keyColumns.map { shape.columns[$0] } + states.samples.dropLast(metrics.count) + [
        try Vector.empty(.string), value,
      ]
    leadingColumnCount = keyColumns.count
  }

  var metricCount: Int { metrics.count }
  var groupCount: Int { parts[0].groupCount }

  /// Adds metrics, whose states begin with the next row.
  /// - Throws: `.name` when there is a metric of that name, `ScriptError` for what cannot be computed row by row.
  func add(_ new: [Metric]) throws {
    if let taken = new.first(where: { metric in metrics.contains { $0.name == metric.name } }) {
      throw KernelError(.name, "The engine has a metric '\(taken.name)' already.")
    }
    let states = try KeyedStates(
      KeyedStates.Definition(metrics: new.map(\.code), keyColumns: keyColumns), over: shape, in: session)
    guard states.samples.count == new.count else {
      throw KernelError.shape("a metric must have one value for each row")
    }
    if let known = restored.first {
      try states.decode(known)
      restored.removeFirst()
    }
    parts.append(states)
    metrics += new
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let prepared = try parts.map { try $0.prepare(rows) }
    var values: [Vector] = []
    var kept: [Int]?
    for (part, rows) in zip(parts, prepared) {
      values += try part.run(rows, results.failures)
      if hasFilter, part === parts[0] { kept = try RowConditions.rows(values.removeLast()) }
      kept = rows.withoutFailures(kept)
    }
    try results.rejected?.addFailures(rows.columns, as: .result)
    try results.add(try narrowed(keyColumns.map { rows.columns[$0] } + values, kept ?? Array(0..<rows.rowCount)))
  }

  /// A row for each metric of each of `rows`.
  private func narrowed(_ columns: [Vector], _ rows: [Int]) throws -> [Vector] {
    let count = metrics.count
    let repeated = rows.flatMap { [Int](repeating: $0, count: count) }
    let plain = try columns.dropLast(count).map { try $0.gather(repeated) }
    let values = columns.suffix(count)
    var model = resultColumns[resultColumns.count - 1]
    if model.type == .void { for value in values { model = try model.widened(for: value) } }
    let column = try model.emptyLike(capacity: repeated.count)
    for row in rows { for value in values { try column.append(value.cell(at: row)) } }
    return plain + [try StringVector(rows.flatMap { _ in metrics.map(\.name) }), column]
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    let states = try parts.map { try $0.encode() } + restored
    return [try FixedVector.moments([Int64(states.count)], .long)] + (try RunningFunction.joined(states))
  }

  func decode(_ columns: [Vector]) throws {
    guard let count = columns.first, count.type == .long, count.count == 1 else { throw RunningFunction.damaged }
    var states = try RunningFunction.split(Array(columns.dropFirst()), into: Int(count.pointer(Int64.self)[0]))[...]
    for part in parts {
      guard let own = states.popFirst() else { throw RunningFunction.damaged }
      try part.decode(own)
    }
    restored = Array(states)
  }
}
