import Synchronization
import WeirRuntime
import WeirStreams
import WeirTables

/// Keeps a replay from repeating the rows of a graph's keyed outputs, and the entries of its dead-letter table.
///
/// Each checkpoint has a mark for each of these tables. A start reads the rows after the mark, and recognises them
/// until a checkpoint finds that the subscriptions have caught up. Earlier checkpoints keep the former marks.
final class GraphReplay: Sendable {
  /// The rows that wait for a subscription at the start.
  struct Backlog: Sendable {
    let table: String
    let action: String
    let rowCount: Int
    /// The table of a buffer, which the replay may write further rows to.
    let buffer: Table?
    /// The offset after the last row of the replay.
    var end: Int
    /// The table that it writes without an engine, and so with an offset outside the checkpoint.
    let straightOutput: String?
  }

  private struct State {
    /// For a keyed output, the offsets of its first row in memory and of its next row. For the dead-letter table, the
    /// offset of its next entry, and then those that were still expected.
    var marks: [String: [Int]] = [:]
    var gates: [OutputGate] = []
    var letters: (name: String, log: DeadLetters)?
    /// The subscriptions that have not caught up, each after those that feed it.
    var backlogs: [Backlog] = []
    /// The outputs whose keys were read.
    var recalled: Set<String> = []
    var hub: StreamHub?
  }

  private let state: Mutex<State> = Mutex(State())
  private let hasLostKeys: Atomic<Bool> = Atomic(false)

  /// Whether retention has removed results that the replay writes again.
  var mayRepeatKeys: Bool { hasLostKeys.load(ordering: .relaxed) }

  /// Reads the rows that the subscriptions may cause again. Called before they begin.
  /// - Parameter sharedOutputs: the tables that an engine writes, and not only subscriptions.
  func begin(
    _ backlogs: [Backlog], of run: GraphRun, resumes: Bool, rereads: Bool, sharedOutputs: Set<String>, firstHeld: Int,
    in session: SessionContext
  ) throws {
    var marks: [String: [Int]] = state.withLock { $0.marks }
    let hasBacklog: Bool = resumes && backlogs.contains { $0.rowCount > 0 }
    var straightCounts: [String: Int] = [:]
    for backlog in backlogs {
      if let output = backlog.straightOutput { straightCounts[output, default: 0] += backlog.rowCount }
    }
    var recalled: Set<String> = []
    for gate in run.gates {
      guard let table = gate.keyedTable else { continue }
      let end: Int = table.endOffset
      var first: Int?
      if let mark = marks[gate.name], mark.count == 2 {
        first = mark[1] == end ? nil : mark[0]
      } else if hasBacklog {
        first = 0
      }
      if let count = straightCounts[gate.name], resumes {
        // Without a backlog, such a subscription has stored the offset of each row that it has written.
        if count > 0 { first = max(0, min(first ?? end, end - count)) }
        if count == 0, !sharedOutputs.contains(gate.name) { first = nil }
      }
      guard let first, first < end else { continue }
      let isComplete: Bool = try gate.recall(from: first, in: session)
      if !isComplete, marks[gate.name] != nil { hasLostKeys.store(true, ordering: .relaxed) }
      marks[gate.name] = [first, -1]
      recalled.insert(gate.name)
    }
    if let letters = run.deadLetters, hasBacklog || rereads || marks[letters.name] != nil {
      let mark: [Int] = marks[letters.name] ?? []
      try letters.log.expect(
        from: mark.first ?? 0, and: Array(mark.dropFirst()),
        limits: straightCounts.filter { !sharedOutputs.contains($0.key) }, firstHeld: firstHeld, in: session)
    }
    let next: State = State(
      marks: marks, gates: run.gates, letters: run.deadLetters, backlogs: backlogs, recalled: recalled,
      hub: try StreamHub.of(session))
    state.withLock { $0 = next }
  }

  /// The names of the tables, and then the mark of each. Called while the pipeline is at rest.
  func encode() throws -> [Vector] {
    var own: State = state.withLock { $0 }
    if let hub = own.hub {
      Self.advance(&own, hub)
      state.withLock { [own] in $0 = own }
    }
    let names: [String] = own.marks.keys.sorted()
    var columns: [Vector] = [try StringVector(names)]
    for offsets in names.compactMap({ own.marks[$0] }) {
      let column: FixedVector = try FixedVector(.long, count: offsets.count, scale: 0)
      for (index, offset) in offsets.enumerated() { column.pointer(Int64.self)[index] = Int64(offset) }
      columns.append(column)
    }
    return columns
  }

  /// - Parameter columns: none in a checkpoint of release 0.7.0.
  func decode(_ columns: [Vector]) throws {
    var marks: [String: [Int]] = [:]
    for (name, column) in zip(try columns.first?.literals() ?? [], columns.dropFirst()) {
      marks[name] = (0..<column.count).map { Int(column.cell(at: $0).rawInteger) }
    }
    state.withLock { [marks] in $0.marks = marks }
  }

  private static func advance(_ state: inout State, _ hub: StreamHub) {
    while let first = state.backlogs.first,
      hub.nextOffset(ofTable: first.table, action: first.action) ?? -1 >= first.end
    {
      state.backlogs.removeFirst()
      // The steps before the next subscription have now repeated all their rows.
      if let end = state.backlogs.first?.buffer?.endOffset { state.backlogs[0].end = end }
    }
    if state.backlogs.isEmpty {
      for gate in state.gates { gate.endReplay() }
      state.letters?.log.endReplay()
      state.recalled = []
    }
    let kept: [String: [Int]] = state.marks
    state.marks = [:]
    for gate in state.gates {
      guard let table = gate.keyedTable else { continue }
      let rows: TableSnapshot = table.snapshot
      let present: [Int] = [rows.firstOffset, rows.firstOffset + rows.rowCount]
      state.marks[gate.name] = state.recalled.contains(gate.name) ? kept[gate.name] : present
    }
    if let letters = state.letters, let end = letters.log.table.cell.table?.endOffset {
      state.marks[letters.name] = [end] + letters.log.expectedOffsets.sorted()
    }
  }
}
