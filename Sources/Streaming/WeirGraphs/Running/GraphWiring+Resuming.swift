import WeirHost
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

// The steps of a start between reading the graph's record and taking its first new row.
extension GraphWiring {
  private static let replicaWaitMilliseconds: Int = 30_000
  private static let replicaPauseNanoseconds: Int64 = 10_000_000

  /// The offset at which each subscription begins, unless the journal has further rounds.
  func firstOffsets() throws -> [Int] {
    try run.subscriptions.indices.map { index in
      let own: GraphSubscription = run.subscriptions[index]
      let stored: Int? = storesOffset(index) ? try own.storedOffset(on: run.owner?.disk, in: session) : nil
      return stored.map { $0 + 1 } ?? own.firstOffset
    }
  }

  private func key(of subscription: GraphSubscription, in record: GraphRecord) -> UInt64 {
    WriteMark.key(PipelineOwner.journalName(subscription.table, subscription.action, revision: record.revision))
  }

  /// Repeats the rounds since the checkpoint.
  /// - Parameter isStrict: whether a function has to take the rows that it has taken before.
  /// - Returns: the offsets at which the subscriptions go on.
  func repeatJournal(of record: GraphRecord, from offsets: [Int], isStrict: Bool) throws -> [Int] {
    guard let rounds = run.owner?.rounds, rounds.journal != nil else { return offsets }
    var sources: [JournalSource] = try run.subscriptions.enumerated().map { index, own in
      guard let table = try GraphTables.of(session).table(own.table, in: session).cell.table else {
        throw KernelError.noPrivilege("Not granted to read \(own.table)")
      }
      return JournalSource(
        keys: [key(of: own, in: record)] + own.formerNames.map(WriteMark.key), table: table,
        handler: handlers[index].value, columnCount: try columnCount(index), isInner: own.isInner, next: offsets[index])
    }
    var calls: [String: ([UInt8]) throws -> Void] = timerRounds
    calls[DeadLetters.resendingRound] = { [run, session] bytes in
      try run.deadLetters?.log.repeatResending(bytes) { step, columns in
        try run.receiver(named: step, in: session)?.append(columns)
      }
    }
    try rounds.repeatJournal(
      from: &sources, through: run.engines.map(\.value), calls: calls, isStrict: isStrict, in: session,
      awaitRows: awaitRows)
    return sources.map(\.next)
  }

  /// Waits for the rows that the writers of the graph, or a Raft group, have yet to bring to a table.
  private func awaitRows(of table: Table, before end: Int) throws {
    for writer in run.writers where !writer.isInDatabase { try writer.drain() }
    let deadline: Deadline = Deadline(milliseconds: Self.replicaWaitMilliseconds)
    while table.isReplicated, table.endOffset < end {
      guard !deadline.isOver else {
        throw KernelError(
          .runtime, "this node has not got the replicated rows that \(plan.definition.name) has read before",
          hint: "start the graph again when most members of the raft group are running")
      }
      if try session.site.network?.sleep(nanoseconds: Self.replicaPauseNanoseconds, in: session) != true {
        session.host.clock.sleep(nanoseconds: Self.replicaPauseNanoseconds)
      }
      try session.checkCancellation()
    }
  }

  // MARK: Earlier formats

  /// The offset of the next row of each stream table of the graph.
  func tableEnds() -> [String: Int] {
    var ends: [String: Int] = [:]
    for name in plan.definition.tables + run.gates.map(\.name) {
      ends[name] = session.shared.value(name)?.table?.endOffset
    }
    return ends
  }

  /// Has the outputs drop the results that a graph without positions has stored since its checkpoint. Only their keys
  /// tell which ones these are, unless the graph has had no checkpoints.
  func dropFormerResults(of record: GraphRecord, from offsets: [Int]) throws {
    guard let rounds = run.owner?.rounds, run.marks.round == nil, !record.formerEnds.isEmpty else { return }
    var ends: [UInt64: Int] = [:]
    for (own, offset) in zip(run.subscriptions, offsets) {
      if let end = record.formerEnds[own.table], max(offset, 0) < end { ends[key(of: own, in: record)] = end }
    }
    var all: [FormerResults] = []
    for gate in run.gates where !ends.isEmpty {
      guard let table = gate.target.cell.table, table.kind.isStream, let end = record.formerEnds[gate.name],
        table.key != nil || record.hadNoCheckpoints
      else { continue }
      let first: Int = min(run.marks[gate.name]?.first ?? 0, end)
      let results: FormerResults = try FormerResults(at: first..<end, of: table, before: gate, in: session)
      for index in handlers.indices where table.key == nil && run.subscriptions[index].table == gate.name {
        if handlers[index].route.isInner { results.readers.append((handlers[index].value, try columnCount(index))) }
      }
      all.append(results)
    }
    rounds.drop(all, until: ends)
  }
}
