import WeirRunning
import WeirRuntime
import WeirTables

/// The rows that an engine drops in one call, on their way to the `DeadLetters` of its graph.
///
///     try results.rejected?.addLate(rows.columns, at: late, input: 0)
///     try results.rejected?.addFailures(rows.columns, as: .result)
///
/// Nothing is recorded before `write`, because a core that throws takes its batch back.
final class RejectedRows {
  private struct Group {
    let rows: TableSnapshot
    let input: Int
    let kind: DeadLetters.Kind
    let reason: String
  }

  private let letters: DeadLetters
  private let engine: String
  private let inputs: [TableSnapshot]
  private let failures: MetricFailures
  private var groups: [Group] = []

  var seeksRows: Bool { letters.seeksRows(of: engine) }

  init(of engine: String, inputs: [TableSnapshot], _ failures: MetricFailures, to letters: DeadLetters) {
    self.letters = letters
    self.engine = engine
    self.inputs = inputs
    self.failures = failures
    failures.dropped = []
  }

  func withoutHeldRows(_ rows: TableSnapshot) throws -> TableSnapshot { try letters.withoutHeldRows(rows, of: engine) }

  /// Forgets the rows of a batch that was taken back.
  func takeBack() {
    groups = []
    failures.dropped = []
  }

  func add(_ columns: [Vector], input: Int, failedBy error: any Error) throws {
    guard FailureClass(of: error).needsDeadLetters else { return }
    let all: [Int] = Array(0..<(columns.first?.count ?? 0))
    try add(columns, at: all, input: input, .failed, ScriptError(error, at: .none).text)
  }

  func addLate(
    _ columns: [Vector], at rows: [Int], input: Int = 0, reason: String = "the row is late, or has no time"
  ) throws {
    if !rows.isEmpty { try add(columns, at: rows, input: input, .late, reason) }
  }

  /// Adds the rows of the failures since the last call.
  /// - Parameters:
  ///   - places: the row of each item that was computed; nil for all rows in order.
  ///   - kind: `.result` if states have counted the rows, so that they must not be sent again.
  func addFailures(_ columns: [Vector], at places: [Int]? = nil, as kind: DeadLetters.Kind) throws {
    var seen: Set<Int> = []
    try addFailures(columns, at: places, as: kind) { seen.insert($0).inserted }
  }

  /// - Parameter isNew: whether an item needs an entry. A row has at most one.
  func addFailures(_ columns: [Vector], at places: [Int]?, as kind: DeadLetters.Kind, isNew: (Int) -> Bool) throws {
    for (item, reason) in takeFailures() {
      guard let item, isNew(item) else { continue }
      try add(columns, at: [places?[item] ?? item], input: 0, kind, reason)
    }
  }

  /// Adds the failures since the last call as results.
  /// - Parameter columns: those that identify each item that was computed, such as the time and the keys of a window.
  func addFailedResults(names: [String] = [], _ columns: [Vector] = []) throws {
    for (item, reason) in takeFailures() {
      let own: [Vector] = try columns.map { try $0.gather([item ?? -1]) }
      groups.append(
        Group(rows: TableSnapshot(differentNames: names, columns: own), input: 0, kind: .result, reason: reason))
    }
  }

  var hasFailures: Bool { failures.dropped?.isEmpty == false }

  private func takeFailures() -> [MetricFailures.Dropped] {
    hasFailures ? exchange(&failures.dropped, with: []) ?? [] : []
  }

  private func add(_ columns: [Vector], at rows: [Int], input: Int, _ kind: DeadLetters.Kind, _ reason: String) throws {
    let own: [Vector] = try columns.map { column in try column.gather(rows.map { $0 < column.count ? $0 : -1 }) }
    groups.append(Group(rows: inputs[input].naming(own), input: input, kind: kind, reason: reason))
  }

  /// Records the rows. A failure that no core has claimed is a result without columns.
  func write() throws {
    try addFailedResults()
    guard !groups.isEmpty else { return }
    try Self.write(exchange(&groups, with: []), of: engine, to: letters)
  }

  /// As `write`, but the other rows of the batch go on if the table refuses the entries.
  func writeOrNoteFailure() throws {
    do { try write() } catch {
      try failures.noteAny(error)
      failures.dropped = []
    }
  }

  /// Records rows that do not fit the input. It changes nothing of this object, and so needs no lock.
  func writeMisfits(_ columns: [Vector], input: Int, _ error: any Error) throws {
    guard FailureClass(of: error).needsDeadLetters else { return }
    let reason: String = ScriptError(error, at: .none).text
    try Self.write(
      [Group(rows: inputs[input].naming(columns), input: input, kind: .failed, reason: reason)], of: engine, to: letters
    )
  }

  private static func write(_ groups: [Group], of engine: String, to letters: DeadLetters) throws {
    let all: EngineResults = EngineResults()
    for group in groups {
      let step: String = engine + (group.input == 0 ? "" : "_right")
      try all.add(try letters.entries(for: group.rows, of: step, group.kind, reason: group.reason))
    }
    try letters.write(all.columns)
  }
}

extension FailureClass {
  /// Whether the rows that the calling task has failed on are lost without an entry.
  var needsDeadLetters: Bool { losesRows(inPipeline: PipelineOutputs.member != nil) }
}

extension TableSnapshot {
  /// Columns under the names of this shape. Further ones are named by their position.
  func naming(_ columns: [Vector]) -> TableSnapshot {
    TableSnapshot(differentNames: columns.indices.map { $0 < names.count ? names[$0] : "col\($0)" }, columns: columns)
  }
}
