import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// Writes the failed and late rows of a stream graph to a persisted stream table, one entry for each row.
///
///     let letters = DeadLetters(of: "orca_graph.bars", to: nil, in: session) { try createTable() }
///     try letters.write(try letters.entries(for: rows, of: "bars_map_1", .failed, reason: "no zero"))
///
/// A checkpoint syncs the table like any other output, and has the `DeadLetterLedger`. The graph *owes* the row of each
/// open entry of the kind `failed`.
package final class DeadLetters: @unchecked Sendable {
  // Unchecked: `writing` guards `marks`, and a table is safe for concurrent readers.
  package enum Kind: String, Sendable {
    /// An input row that a step has failed on, or that a table has rejected. No metric has counted it.
    case failed
    case late
    /// A result that could not be computed, such as that of a window. States have counted its rows.
    case result
  }

  package struct Entry: Sendable {
    package let offset: Int
    /// Local milliseconds.
    package let time: Int64
    /// The name in the table.
    package let step: String
    /// The name that this step has now; empty if it is gone.
    package let presentStep: String
    package let kind: Kind?
    let reason: String
    package let row: String
    package let state: DeadLetterLedger.State

    package var isOwed: Bool { kind == .failed && state == .open }
  }

  struct State {
    var ledger: DeadLetterLedger = DeadLetterLedger(unknownBefore: 0)
    var renames: StepRenames = StepRenames()
    var table: EmbeddedValue?
    /// For a graph that only rebuilds states: the checksums of the rows that each step has to leave out.
    var owed: [String: [UInt64: [String]]]?
    /// The entries of an earlier format whose rows come again, by the checksums of their steps and rows.
    var former: [UInt64: [Int]] = [:]
    /// Nil unless entries are being sent again.
    var tally: Tally?
  }

  package static let columnNames: [String] = ["time", "graph", "step", "kind", "reason", "row"]
  private static let columnTypes: [ElementType] = [.timestamp, .symbol, .symbol, .symbol, .string, .string]

  let marks: ResultMarks = ResultMarks(1)
  private let writing: EngineLock = EngineLock()
  private let creating: RecursiveLock = RecursiveLock()
  private let create: () throws -> EmbeddedValue
  let state: Mutex<State> = Mutex(State())
  let isMuted: Atomic<Bool> = Atomic(false)
  private let graph: String
  private let clock: any Clock

  /// - Parameter table: nil if `create` makes it at the first entry.
  package init(
    of graph: String, to table: EmbeddedValue?, in session: SessionContext,
    create: @escaping () throws -> EmbeddedValue
  ) {
    self.graph = graph
    self.create = create
    clock = session.host.clock
    state.withLock { $0.table = table }
  }

  /// Nil before the first entry of a graph without `setDeadLetterTable`.
  package var table: EmbeddedValue? { state.withLock { $0.table } }

  func tableForEntries() throws -> EmbeddedValue {
    if let table { return table }
    return try creating.withLock {
      let own: EmbeddedValue = try table ?? WriteRound.acting(in: nil, create)
      state.withLock { $0.table = own }
      return own
    }
  }

  package static func shape() throws -> TableSnapshot {
    try TableSnapshot(names: columnNames, columns: columnTypes.map { try Vector.empty($0) })
  }

  /// The offsets of the entries that the table has, in memory or on disk.
  package var offsets: Range<Int> {
    guard let stream = table?.cell.table else { return 0..<0 }
    let stored: Int? = stream.firstOffsetOnDisk ?? (stream.replicator as? any ReplicaHistory)?.firstStoredOffset
    let first: Int = min(stored ?? .max, stream.memorySnapshot.firstOffset)
    return first..<stream.endOffset
  }

  package var ledger: DeadLetterLedger { state.withLock { $0.ledger } }

  /// Called before the graph gets rows.
  package func resume(_ ledger: DeadLetterLedger, _ renames: StepRenames) {
    let retained: Range<Int> = offsets
    state.withLock { own in
      own.ledger = ledger
      own.ledger.keep(retained)
      own.renames = renames
    }
  }

  /// Settles the open entries from an offset on, and some earlier ones, because their rows come again.
  package func replaceEntries(from first: Int, and earlier: [Int] = []) {
    let all: Range<Int> = offsets
    state.withLock { own in
      for offset in earlier + Array(all.clamped(to: first..<Int.max)) where own.ledger[offset] == .open {
        own.ledger[offset] = .replaced
      }
    }
  }

  /// As `replaceEntries`, but until `replaceFormerEntries` such an entry stands for a new failure of its row.
  package func expectEntries(from first: Int, and earlier: [Int], in session: SessionContext) throws {
    var former: [UInt64: [Int]] = [:]
    let listed: Set<Int> = Set(earlier)
    try read(from: min(first, earlier.min() ?? first), in: session) { part in
      for entry in part where (entry.offset >= first || listed.contains(entry.offset)) && !entry.state.isSettled {
        former[WriteMark.key(entry.presentStep + entry.row), default: []].append(entry.offset)
      }
    }
    state.withLock { [former] in $0.former = former }
  }

  package func replaceFormerEntries() {
    state.withLock { own in
      for offset in exchange(&own.former, with: [:]).values.joined() { own.ledger[offset] = .replaced }
    }
  }

  /// Makes it record nothing, and makes the steps leave out the rows that another log owes.
  package func mute(leavingOut other: DeadLetters, in session: SessionContext) throws {
    var owed: [String: [UInt64: [String]]] = [:]
    try other.read(from: other.ledger.firstOpen, in: session) { part in
      for entry in part where entry.isOwed {
        owed[entry.presentStep, default: [:]][WriteMark.key(entry.row), default: []].append(entry.reason)
      }
    }
    state.withLock { [owed] in $0.owed = owed }
    isMuted.store(true, ordering: .relaxed)
  }

  // MARK: Writing

  /// Returns the columns of the entries for some rows.
  package func entries(for rows: TableSnapshot, of step: String, _ kind: Kind, reason: String) throws -> [Vector] {
    if kind != .late { PipelineNode.current.value?.owner?.rounds.hasEntries.store(true, ordering: .relaxed) }
    // A result without columns has one entry.
    var texts: [String] = (0..<(rows.columns.first?.count ?? 1)).map { RowJSON.object($0, of: rows) }
    let origin: RowOrigin? = RowOrigin.current
    state.withLock { own in
      if !own.former.isEmpty { texts = texts.filter { own.former[WriteMark.key(step + $0)]?.popLast() == nil } }
      own.tally?.count(texts, of: step, kind, from: origin)
    }
    let now: Int64 = clock.localNanoseconds() / 1_000_000
    do {
      var columns: [Vector] = [try Vector.repeating(.integer(now, .timestamp), count: texts.count)]
      for value in [graph, step, kind.rawValue, reason] {
        columns.append(try Vector.repeating(.string(value), count: texts.count))
      }
      return columns + [try StringVector(texts)]
    } catch {
      noteMissingEntries(error)
      throw error
    }
  }

  /// In a pipeline, entries that the disk refuses wait like results, and hold the next checkpoint back.
  package func write(_ entries: [Vector]) throws {
    guard entries.first?.count ?? 0 > 0, !isMuted.load(ordering: .relaxed) else { return }
    do {
      let table: EmbeddedValue = try tableForEntries()
      guard let target = table.cell.rowTarget else { return }
      try writing.hold {
        try PipelineOutputs.write(entries, to: table, marks: marks) {
          do { try target.append(entries) } catch { try target.appendWithNulls(entries, after: error) }
        }
      }
    } catch {
      noteMissingEntries(error)
      throw error
    }
  }

  /// Notes that rows have got no entries. Only a restart can bring them back.
  func noteMissingEntries(_ error: any Error) {
    state.withLock { $0.tally?.lacksEntries = true }
    guard FailureClass(of: error) == .stop(.storage), let node = PipelineNode.current.value else { return }
    node.owner?.rounds.hasEntries.store(false, ordering: .relaxed)
    node.hub.noteLoss(error, at: node)
  }

  /// Syncs the table, for an offset or a ledger that is stored without a checkpoint.
  package func makeDurable() throws {
    try (table?.cell.table?.sink as? TablePersistence)?.makeDurable()
  }

  // MARK: Reading

  /// Reads the entries of this graph in parts of a bounded size, up to the present end of the table.
  package func read(from offset: Int, in session: SessionContext, _ body: ([Entry]) throws -> Void) throws {
    let (ledger, renames): (DeadLetterLedger, StepRenames) = state.withLock { ($0.ledger, $0.renames) }
    _ = try table?.cell.table?.readRetainedRows(at: offset..<Int.max, in: session) { first, columns in
      for start in stride(from: 0, to: columns[0].count, by: Self.batchRowsMax) {
        try session.checkCancellation()
        var part: [Entry] = []
        for index in start..<min(start + Self.batchRowsMax, columns[0].count) {
          guard columns[1].text(at: index) == graph else { continue }
          let step: String = columns[2].text(at: index)
          part.append(
            Entry(
              offset: first + index, time: columns[0].cell(at: index).rawInteger, step: step,
              presentStep: renames.presentName(of: step, at: first + index),
              kind: Kind(rawValue: columns[3].text(at: index)), reason: columns[4].text(at: index),
              row: columns[5].text(at: index), state: ledger[first + index]))
        }
        try body(part)
      }
    }
  }
}
