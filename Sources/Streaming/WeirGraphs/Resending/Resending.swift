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
    let receiver: StepReceiver
    let columns: [Vector]
    /// An edited row has no entry.
    let entries: [DeadLetters.Entry]
  }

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
    try perform {
      guard let letters else { return }
      try requireWrittenRows()
      try letters.read(from: letters.ledger.firstOpen, in: session) { part in
        var owed: [DeadLetters.Entry] = part.filter(\.isOwed)
        while let step = owed.first?.presentStep {
          try send(owed.filter { $0.presentStep == step }, to: step)
          owed.removeAll { $0.presentStep == step }
        }
      }
    }
    let values: Vector = try Vector.empty(.long)
    for count in [counts.taken, counts.late, counts.skipped, counts.failed] { try values.append(.long(count)) }
    let keys: Vector = try StringVector(["taken", "late", "skipped", "failed"])
    return try DictionaryObject(keys: keys, values: values, isOrdered: true)
  }

  private func send(_ entries: [DeadLetters.Entry], to step: String) throws {
    guard let receiver = try run.receiver(named: step, in: session) else { return counts.skipped += entries.count }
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
      guard let receiver = try run.receiver(named: step, in: session) else {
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

  /// Runs `body` when the table has all entries.
  private func perform(_ body: () throws -> Void) throws {
    try commit()
    try body()
    try commit()
    try run.saveLedger()
  }

  private func send(_ batch: Batch) throws {
    guard let letters, let owner = run.owner else { return }
    let (tally, error) = try letters.resend(batch.columns, of: batch.entries, to: batch.step, of: owner, in: hub) {
      try batch.receiver.append(batch.columns)
    }
    failure = failure ?? error
    // A row may get entries in several branches.
    let failed: Int = min(tally.failedCount, batch.entries.count)
    let late: Int = min(tally.lateCount, batch.entries.count - failed)
    counts.failed += failed
    counts.late += late
    counts.taken += batch.entries.count - failed - late
  }

  /// Writes all results and entries that wait, and stores the ledger.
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
}

/// A step of a run, as the entries of its dead-letter table name it.
struct StepReceiver {
  let shape: TableSnapshot
  /// Whether it is a table, which gets nulls in the columns that it has gained.
  let isTable: Bool
  let append: ([Vector]) throws -> Void
}

extension GraphRun {
  func receiver(named step: String, in session: SessionContext) throws -> StepReceiver? {
    if let writer = writers.first(where: { $0.name == step }) {
      return StepReceiver(shape: writer.columnShape(), isTable: true) { try writer.append($0) }
    }
    if let gate = gates.first(where: { $0.name == step }) {
      return StepReceiver(shape: try gate.target.shape(), isTable: true, append: gate.append)
    }
    // Before format 11, the rows without a key had entries of a step before `parallelize`.
    let names: (Engine) -> [String] = { [$0.name, $0.name + ($0.isJoin ? "_right" : "_keys")] }
    guard let engine = engines.first(where: { $0.name == step }) ?? engines.first(where: { names($0).contains(step) })
    else { return nil }
    let side: String = engine.name == step ? "getLeftStream" : "getRightStream"
    let input: EmbeddedValue = engine.isJoin ? try session.apply(side, [engine.value]) : engine.value
    return StepReceiver(shape: try input.shape(), isTable: false) { _ = try input.cell.rowTarget?.append($0) }
  }
}
