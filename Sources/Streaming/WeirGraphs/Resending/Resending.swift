import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// One call of `resendOrcaFailedRows`. It sends rows to their steps in batches, and commits the ledger in between.
///
///     let counts: DictionaryObject = try Resending(run, of: name, in: session).sendOwedRows()
final class Resending {
  /// Rows for one step.
  private struct Batch {
    let step: String
    let receiver: Receiver
    let columns: [Vector]
    /// An edited row has no entry.
    let entries: [DeadLetters.Entry]
  }

  private struct Receiver {
    let shape: TableSnapshot
    /// Whether it is a table, which gets nulls in the columns that it has gained.
    let isTable: Bool
    let append: ([Vector]) throws -> Void
  }

  private static let replayPauseNanoseconds: Int64 = 200_000_000

  private let run: GraphRun
  private let graph: String
  private let session: SessionContext
  private let hub: StreamHub
  private var letters: DeadLetters? { run.deadLetters?.log }
  private var counts: (taken: Int, late: Int, skipped: Int, failed: Int) = (0, 0, 0, 0)
  /// The first error of a step.
  private var failure: (any Error)?

  init(_ run: GraphRun, of graph: String, in session: SessionContext) throws {
    self.run = run
    self.graph = graph
    self.session = session
    hub = try StreamHub.of(session)
  }

  // MARK: Owed rows

  /// Sends the rows of all entries that are owed. An entry that fits no step is skipped, and stays owed.
  /// - Returns: the counts by their names.
  func sendOwedRows() throws -> DictionaryObject {
    guard let letters else {
      throw KernelError(.value, "\(graph) has no dead-letter table", hint: "`setDeadLetterTable` gives it one")
    }
    try perform {
      try requireWrittenRows()
      try letters.read(from: letters.ledger.firstOpen, in: session) { part in
        var owed: [DeadLetters.Entry] = part.filter(\.isOwed)
        while let step = owed.first?.presentStep {
          try send(owed.filter { $0.presentStep == step }, to: step)
          owed.removeAll { $0.presentStep == step }
        }
      }
      return counts.failed + counts.skipped == 0
    }
    let values: Vector = try Vector.empty(.long)
    for count in [counts.taken, counts.late, counts.skipped, counts.failed] { try values.append(.long(count)) }
    let keys: Vector = try StringVector(["taken", "late", "skipped", "failed"])
    return try DictionaryObject(keys: keys, values: values, isOrdered: true)
  }

  private func send(_ entries: [DeadLetters.Entry], to step: String) throws {
    guard let receiver = try receiver(named: step) else { return counts.skipped += entries.count }
    let rows: EntryRows = try TrialRun.silently { try EntryRows(entries.map(\.row), like: receiver.shape, in: session) }
    let misfits: Set<Int> = Set(rows.gaps.filter { !$0.isMissing || !receiver.isTable }.map(\.row))
    let fitting: [Int] = entries.indices.filter { !misfits.contains($0) }
    counts.skipped += misfits.count
    guard !fitting.isEmpty else { return }
    try requireWrittenRows()
    let columns: [Vector] = try rows.columns.map { try $0.gather(fitting) }
    try send(Batch(step: step, receiver: receiver, columns: columns, entries: fitting.map { entries[$0] }))
    try commit()
  }

  // MARK: A selection

  /// Sends the selected rows, unless their entries were taken. It converts all of them before it sends the first.
  /// - Throws: `.value` for an entry that has no row for a step of this run; the first error of a step, at the end.
  func send(_ table: TableSnapshot, _ warn: (Warning, _ text: String, _ hint: String) throws -> Void) throws {
    let selection: EntrySelection = try EntrySelection(table, of: graph)
    try perform {
      if let letters { try selection.match(with: letters, in: session) }
      let batches: [Batch] = try batches(of: selection.rows, warn)
      try selection.warnings(warn)
      var rowCount: Int = 0
      for batch in batches {
        if rowCount + batch.columns[0].count > DeadLetters.batchRowsMax {
          try commit()
          rowCount = 0
        }
        try send(batch)
        rowCount += batch.columns[0].count
      }
      return false
    }
    guard var error = failure.map({ ScriptError($0, at: .none) }) else { return }
    error.hint = "all entries were sent, and the rows that have failed again have new entries"
    throw error
  }

  private func batches(of all: [EntrySelection.Row], _ warn: (Warning, String, String) throws -> Void) throws -> [Batch]
  {
    var batches: [Batch] = []
    var rest: ArraySlice<EntrySelection.Row> = all[...]
    while let step = rest.first?.step {
      let own: ArraySlice<EntrySelection.Row> = rest.prefix(DeadLetters.batchRowsMax).prefix { $0.step == step }
      rest = rest.dropFirst(own.count)
      guard let receiver = try receiver(named: step) else {
        throw KernelError(
          .name, "\(graph) has no step \(step)",
          hint: "`getOrcaStreamEngineMeta` lists the present names of its engines"
        )
      }
      let rows: EntryRows = try EntryRows(own.map(\.text), like: receiver.shape, in: session)
      if let gap = rows.gaps.first(where: { !$0.isMissing && rows.columns[$0.column].storage == .any }) {
        throw KernelError.type(
          "the member `\(receiver.shape.names[gap.column])` of a row has no type that JSON can have")
      }
      if let gap = rows.gaps.first(where: \.isMissing) {
        let text: String = "a row for \(step) has no member `\(receiver.shape.names[gap.column])`, which becomes null"
        try warn(.missingMember, text, "check the names in the column `row`")
      }
      batches.append(Batch(step: step, receiver: receiver, columns: rows.columns, entries: own.compactMap(\.entry)))
    }
    return batches
  }

  // MARK: Sending

  /// Runs `body` when the table has all entries, and no replay can take their rows.
  /// - Parameter body: returns whether no row is owed any more.
  private func perform(_ body: () throws -> Bool) throws {
    try awaitReplay()
    try commit()
    try run.replay.resending(in: session) {
      let isComplete: Bool = try body()
      try awaitRows()
      return isComplete
    }
    try commit()
    try run.saveLedger()
  }

  private func awaitReplay() throws {
    while letters?.expectsEntries == true {
      if let defect = run.defect { throw KernelError.value("\(graph) cannot end its replay: \(defect)") }
      try run.advanceReplay(hub, session.host.clock)
      guard letters?.expectsEntries == true else { return }
      if try session.site.network?.sleep(nanoseconds: Self.replayPauseNanoseconds, in: session) != true {
        session.host.clock.sleep(nanoseconds: Self.replayPauseNanoseconds)
      }
      try session.checkCancellation()
    }
  }

  private func send(_ batch: Batch) throws {
    guard let letters, let owner = run.owner else {
      do { try batch.receiver.append(batch.columns) } catch {
        try session.checkCancellation()
        failure = failure ?? error
      }
      return
    }
    let (tally, error) = try letters.resend(
      batch.entries, to: batch.step, of: owner, beside: run.anchor?.value, in: hub
    ) { try batch.receiver.append(batch.columns) }
    failure = failure ?? error
    // A row may get entries in several branches.
    let failed: Int = min(tally.failedCount, batch.entries.count)
    let late: Int = min(tally.lateCount, batch.entries.count - failed)
    counts.failed += failed
    counts.late += late
    counts.taken += batch.entries.count - failed - late
  }

  /// Writes all results and entries that wait, and stores the ledger. No source has the rows that were sent, so no
  /// replay would bring them back.
  private func commit() throws {
    try awaitRows()
    if run.blockedPart != nil { hub.retryWaitingRows() }
    guard try run.takeCheckpoint(hub, session.host.clock) == nil else { return }
    try run.saveLedger()
    for reader in run.subscriptions where run.blockedPart == nil {
      try letters?.storeOffset(ofTable: reader.table, action: reader.action, in: hub)
    }
  }

  private func awaitRows() throws {
    if let owner = run.owner { try hub.awaitRows(in: owner) }
    for writer in run.writers { try writer.drain() }
  }

  private func requireWrittenRows() throws {
    guard let part = run.blockedPart else { return }
    throw KernelError(.runtime, "rows wait in \(part)", hint: "call it again when `health` has no `blocked writes`")
  }

  private func receiver(named step: String) throws -> Receiver? {
    if let writer = run.writers.first(where: { $0.name == step }) {
      return Receiver(shape: writer.columnShape(), isTable: true) { try writer.append($0) }
    }
    if let gate = run.gates.first(where: { $0.name == step }) {
      return Receiver(shape: try gate.target.shape(), isTable: true, append: gate.append)
    }
    guard let engine = run.engines.first(where: { $0.name == step || $0.isJoin && $0.name + "_right" == step }) else {
      return nil
    }
    let side: String = engine.name == step ? "getLeftStream" : "getRightStream"
    let input: EmbeddedValue = engine.isJoin ? try session.apply(side, [engine.value]) : engine.value
    return Receiver(shape: try input.shape(), isTable: false) { _ = try input.cell.rowTarget?.append($0) }
  }
}
