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
    /// offset of its next entry, and then those that were still expected. Its ledger has a mark of its own.
    var marks: [String: [Int]] = [:]
    var gates: [OutputGate] = []
    var letters: (name: String, log: DeadLetters)?
    /// The subscriptions that have not caught up, each after those that feed it.
    var backlogs: [Backlog] = []
    /// The outputs whose keys were read.
    var recalled: Set<String> = []
    var hub: StreamHub?
    /// For a keyed output, the first offset and the end of the rows that each crash has left after a checkpoint. They
    /// may be results of rows that are owed now, because the replay has failed on them, or a call was sending them.
    var leftovers: [String: [Int]] = [:]
    /// Whether the gates have the keys of these rows.
    var isResending: Bool = false

    func isFirstBacklogHandled(_ hub: StreamHub) -> Bool {
      backlogs.first.map { hub.nextOffset(ofTable: $0.table, action: $0.action) ?? -1 >= $0.end } ?? false
    }

    mutating func removeFirstBacklog() {
      backlogs.removeFirst()
      // The steps before the next subscription have now repeated all their rows.
      if let end = backlogs.first?.buffer?.endOffset { backlogs[0].end = end }
    }
  }

  /// No table has a name with a space.
  private static let leftoverMark: String = "leftovers of "
  private static let ledgerMark: String = "weirled1 of "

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
    var leftovers: [String: [Int]] = [:]
    for gate in run.gates {
      guard let table = gate.keyedTable else { continue }
      leftovers[gate.name] = marks[Self.leftoverMark + gate.name]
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
      let isComplete: Bool = try gate.recall(first..<end, in: session)
      if !isComplete, marks[gate.name] != nil { hasLostKeys.store(true, ordering: .relaxed) }
      marks[gate.name] = [first, -1]
      recalled.insert(gate.name)
      var bounds: [Int] = leftovers[gate.name] ?? []
      if bounds.last ?? -1 >= first { bounds.removeLast() } else { bounds.append(first) }
      if run.deadLetters != nil { leftovers[gate.name] = bounds + [end] }
    }
    let readsRows: Bool = rereads || backlogs.contains { $0.rowCount > 0 }
    if let letters = run.deadLetters, readsRows || marks[letters.name] != nil {
      var replay: DeadLetters.Replay = DeadLetters.Replay()
      replay.mark = marks[letters.name] ?? []
      replay.firstCurrent = firstHeld
      replay.isComplete = !resumes
      for backlog in backlogs {
        let oldest: Int = try session.shared.value(backlog.table)?.table.map(StreamHub.firstAvailableOffset) ?? 0
        if oldest > 0 || backlog.rowCount < backlog.end { replay.isComplete = false }
        if oldest > 0, backlog.end - backlog.rowCount <= oldest { replay.mayHaveGap = true }
      }
      replay.straightOutputs = Set(straightCounts.keys)
      replay.limits = straightCounts.filter { !sharedOutputs.contains($0.key) }
      try letters.log.expect(replay, in: session)
    }
    let next: State = State(
      marks: marks, gates: run.gates, letters: run.deadLetters, backlogs: backlogs, recalled: recalled,
      hub: try StreamHub.of(session), leftovers: leftovers)
    state.withLock { $0 = next }
  }

  /// The ledger in the restored checkpoint.
  func savedLedger(of table: String) -> DeadLetterLedger? {
    state.withLock { $0.marks[Self.ledgerMark + table] }.flatMap(DeadLetterLedger.init(numbers:))
  }

  /// Runs a call of `resendOrcaFailedRows`, while the keyed outputs drop the results that they had before a crash.
  /// - Parameter body: returns whether no row is owed any more.
  func resending(in session: SessionContext, _ body: () throws -> Bool) throws {
    let own: State = state.withLock { shared in
      shared.isResending = true
      return shared
    }
    defer { state.withLock { $0.isResending = false } }
    for gate in own.gates {
      let bounds: [Int] = own.leftovers[gate.name] ?? []
      for index in stride(from: 1, to: bounds.count, by: 2) where bounds[index - 1] < bounds[index] {
        _ = try gate.recall(bounds[index - 1]..<bounds[index], in: session)
      }
    }
    if try body(), own.backlogs.isEmpty { state.withLock { $0.leftovers = [:] } }
  }

  /// Ends the replay of a run without checkpoints, if its subscriptions have caught up.
  /// - Parameter lanes: waits for the rows on their way to the next buffer, and returns whether they have arrived.
  /// - Returns: whether the replay has ended.
  func advance(awaiting lanes: () throws -> Bool) throws -> Bool {
    var own: State = state.withLock { $0 }
    while let hub = own.hub, own.isFirstBacklogHandled(hub), try lanes() { own.removeFirstBacklog() }
    state.withLock { [backlogs = own.backlogs] in $0.backlogs = backlogs }
    if own.backlogs.isEmpty { own.letters?.log.endReplay() }
    return own.backlogs.isEmpty
  }

  /// The names of the tables, and then the mark of each. Called while the pipeline is at rest.
  func encode() throws -> [Vector] {
    if let hub = state.withLock({ $0.hub }) { advanceMarks(hub) }
    let own: State = state.withLock { $0 }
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

  private func advanceMarks(_ hub: StreamHub) {
    var own: State = state.withLock { $0 }
    while own.isFirstBacklogHandled(hub) { own.removeFirstBacklog() }
    var owesRows: Bool = true
    if own.backlogs.isEmpty, let letters = own.letters?.log {
      letters.endReplay()
      owesRows = letters.ledger.firstOpen < letters.offsets.upperBound
    }
    own = state.withLock { [backlogs = own.backlogs] shared in
      shared.backlogs = backlogs
      if !owesRows { shared.leftovers = [:] }
      if backlogs.isEmpty, !shared.isResending {
        for gate in shared.gates { gate.endReplay() }
        shared.recalled = []
      }
      return shared
    }
    var marks: [String: [Int]] = [:]
    for (name, bounds) in own.leftovers { marks[Self.leftoverMark + name] = bounds }
    for gate in own.gates {
      guard let table = gate.keyedTable else { continue }
      let rows: TableSnapshot = table.snapshot
      let present: [Int] = [rows.firstOffset, rows.firstOffset + rows.rowCount]
      marks[gate.name] = own.recalled.contains(gate.name) ? own.marks[gate.name] : present
    }
    if let letters = own.letters, let end = letters.log.table.cell.table?.endOffset {
      marks[letters.name] = [end] + letters.log.expectedOffsets.sorted()
      marks[Self.ledgerMark + letters.name] = letters.log.ledger.numbers
    }
    state.withLock { [marks] in $0.marks = marks }
  }
}
