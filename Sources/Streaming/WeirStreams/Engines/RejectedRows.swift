import Synchronization
import WeirLog
import WeirRunning
import WeirRuntime
import WeirStorage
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
    /// Whether the journal has its failure already.
    var isNoted: Bool = false
  }

  /// How an earlier run has failed on a batch.
  struct Failures {
    /// Whether it has passed the rows one by one.
    var isSplit: Bool = false
    /// By the indices of the rows.
    var reasons: [Int: String] = [:]
  }

  private let letters: DeadLetters
  private let engine: String
  private let inputs: [TableSnapshot]
  private let failures: MetricFailures
  private var groups: [Group] = []

  /// Whether no step needs the engine's results, so that a replay can do without them.
  var isOfSink: Bool = false
  /// The round of the running call; nil without a journal.
  private var round: WriteRound?
  /// The key of the next note of that call.
  private var noteKey: UInt64 = 0
  private var callCount: UInt64 = 0

  init(of engine: String, inputs: [TableSnapshot], _ failures: MetricFailures, to letters: DeadLetters) {
    self.letters = letters
    self.engine = engine
    self.inputs = inputs
    self.failures = failures
    failures.dropped = []
  }

  // MARK: The journal

  /// - Returns: the failures that this call has to repeat; nil for none.
  func beginCall(with rows: TableSnapshot, of node: PipelineNode) throws -> Failures? {
    let present: WriteRound? = WriteRound.ofTask
    callCount = present === round ? callCount + 1 : 0
    round = present
    noteKey = node.key &+ WriteRound.Topic.failure.rawValue << 56 &+ callCount << 28
    guard let present, present.history != .none else { return nil }
    guard !present.isMuted else {
      return letters.state.withLock { own in
        guard var owed = own.owed?.removeValue(forKey: engine) else { return nil }
        defer { own.owed?[engine] = owed }
        return Failures(reasons: Self.take(rows, from: &owed))
      }
    }
    guard present.note(noteKey) != nil else { return nil }
    var known: Failures = Failures()
    var reasons: [UInt64: [String]] = [:]
    while let note = present.note(noteKey) {
      noteKey &+= 1
      if note.isEmpty { known.isSplit = true }
      try note.withUnsafeBytes { bytes in
        var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace("the journal of \(engine)"))
        let reason: String = decoder.isAtEnd ? "" : try decoder.text()
        while !decoder.isAtEnd { reasons[try decoder.number(), default: []].append(reason) }
      }
    }
    known.reasons = Self.take(rows, from: &reasons)
    return known
  }

  /// Finds rows by their checksums, each at most as often as it is listed.
  private static func take(_ rows: TableSnapshot, from listed: inout [UInt64: [String]]) -> [Int: String] {
    var found: [Int: String] = [:]
    for row in 0..<rows.rowCount { found[row] = listed[WriteMark.key(RowJSON.object(row, of: rows))]?.popLast() }
    return found
  }

  func repeatFailure(_ row: Int, of rows: TableSnapshot, _ reason: String) throws {
    try add(rows.columns, at: [row], input: 0, .failed, reason)
    groups[groups.count - 1].isNoted = true
  }

  func noteSplit() { if round?.history != .finished { note([]) } }

  private func note(_ bytes: [UInt8]) {
    round?.add(note: bytes, as: noteKey)
    noteKey &+= 1
  }

  /// Notes the new failures of rows. In a round that has finished before, these rows have passed the step.
  private func noteFailures() {
    guard let round, round === WriteRound.ofTask, !round.isMuted else { return }
    let rounds: GraphRounds? = PipelineOwner.ofTask?.rounds
    for group in groups where group.kind == .failed && !group.isNoted {
      var encoder: ByteEncoder = ByteEncoder()
      encoder.add(group.reason)
      for row in 0..<group.rows.rowCount { encoder.add(WriteMark.key(RowJSON.object(row, of: group.rows))) }
      guard round.history == .finished, isOfSink || rounds?.repeatsStrictly == true else {
        note(encoder.bytes)
        continue
      }
      if !isOfSink {
        rounds?.divergence.withLock { $0 = $0 ?? "\(engine) fails on rows that it has taken: \(group.reason)" }
      }
      groups.removeAll { $0.kind == .failed && !$0.isNoted }
      return
    }
  }

  // MARK: Rows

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
    noteFailures()
    try Self.write(exchange(&groups, with: []), of: engine, to: letters)
  }

  /// As `write`, but the other rows of the batch go on if the table refuses the entries.
  func writeOrNoteFailure() throws {
    do { try write() } catch {
      try failures.noteAny(error)
      failures.dropped = []
    }
  }

  /// Records a row of scalars on which the core has failed. Some states may have counted it.
  func writeResult(of values: UnsafePointer<Cell>, failedBy error: any Error) throws {
    guard FailureClass(of: error).needsDeadLetters else { return }
    let columns: [Vector] = try inputs[0].columns.indices.map { try Vector.repeating(values[$0], count: 1) }
    try add(columns, at: [0], input: 0, .result, ScriptError(error, at: .none).text)
    try write()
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
  var needsDeadLetters: Bool { losesRows(inPipeline: PipelineNode.current.value?.replaysFailures == true) }
}

extension TableSnapshot {
  /// Columns under the names of this shape. Further ones are named by their position.
  func naming(_ columns: [Vector]) -> TableSnapshot {
    TableSnapshot(differentNames: columns.indices.map { $0 < names.count ? names[$0] : "col\($0)" }, columns: columns)
  }
}
