import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

// An engine as the receiver of `JoinedMessages`.
extension StreamEngine {
  /// Whether its code has no effect and never waits, and its results go straight to a table or an engine.
  var isSelfContained: Bool { hasPureCode.load(ordering: .relaxed) && output.isPlain }

  /// Whether no script can tell when it takes its rows, apart from reading its output.
  private var isUnwatched: Bool {
    isSelfContained && !origin.isFatal && confinement == nil && !isRetired.load(ordering: .relaxed)
  }

  private var isOutsidePipelines: Bool {
    rounds == nil && snapshots == nil && !pipelineNode.isMember.load(ordering: .relaxed)
  }

  /// Whether it, and the engines after it, may get `JoinedMessages`.
  var takesJoinedRows: Bool {
    isUnwatched && isOutsidePipelines && !checksWindows.load(ordering: .relaxed)
      && output.nextEngine?.takesJoinedRows ?? (output.table != nil)
  }

  /// The same in a graph, where a replay of the round has to make the same writes.
  var takesJoinedRounds: Bool {
    isUnwatched && rejected != nil && (core.ignoresBatches || core.turnTaker != nil)
      && !checksWindows.load(ordering: .relaxed)
      && output.nextEngine?.takesJoinedRounds ?? output.takesJoinedRounds(of: core)
  }

  /// Whether it or an engine after it is a join. A replay then gets the turns of a round, and otherwise one batch.
  var reachesJoin: Bool { engineKind.isJoin || output.nextEngine?.reachesJoin == true }

  /// Whether an append would wait for nothing at present.
  var isFreeToAppend: Bool {
    isUnwatched && isOutsidePipelines && lock.isFree
      && output.nextEngine?.isFreeToAppend ?? (output.table?.isFreeForWriter == true)
  }

  /// Checks the right of the calling task to append rows, and notes their source.
  func admitRows() throws {
    try require(.insert)
    lineage.absorbCurrent()
  }

  /// Takes messages together as far as the core allows, and the others one by one.
  /// - Throws: an interruption. In a graph, also an error that does not come from the values.
  @inline(never) @_optimize(size)
  func append(_ joined: JoinedMessages) throws {
    var inputs: [TableSnapshot?] = [nil, nil]
    var singlesEnd: Int = 0
    do {
      try admitRows()
      try Misfits.refusing {
        for input in 0...1 where !joined.inputs[input].isEmpty {
          let shape: TableSnapshot = self.shape(ofInput: input)
          let receiver: LossReceiver = LossReceiver { throw KernelError.value($0.text) }
          inputs[input] = try LossReceiver.ofTask.withValue(receiver) { try rows(joined.inputs[input], of: shape) }
        }
      }
    } catch {
      guard rounds == nil || reachesJoin else { return _ = try append(joined.inputs[0], input: 0) }
      singlesEnd = joined.all.count
    }
    var next: Int = 0
    while next < joined.all.count {
      if next >= singlesEnd, joined.all.count - next > 1 {
        let (end, isTaken): (Int, Bool) = try takeTogether(joined, from: next, inputs)
        if isTaken {
          next = end
          continue
        }
        singlesEnd = end
      }
      let message: JoinedMessages.Message = joined.all[next]
      try joined.attempt(message) { _ = try append($0, input: message.input) }
      next += 1
    }
  }

  /// - Returns: the end of the messages that the core has taken, or else of those that have to go one by one.
  @inline(never)
  private func takeTogether(
    _ joined: JoinedMessages, from first: Int, _ inputs: [TableSnapshot?]
  ) throws -> (
    end: Int, isTaken: Bool
  ) {
    var (end, isTaken): (Int, Bool) = (joined.all.count, false)
    let mark: Int = joined.failures.thrown.count
    // Only a graph counts the rows here, and it takes all messages at once.
    try run(rowCount: inputs.reduce(0) { $0 + ($1?.rowCount ?? 0) }) { results in
      results.beginAttributing()
      defer { results.endAttributing() }
      do {
        (end, isTaken) = try compute(joined.all[first...], inputs, results)
      } catch {
        guard rounds == nil || engineKind.isJoin, FailureClass(of: error) != .stop(.interruption) else { throw error }
        rejected?.takeBack()
      }
      guard isTaken else { return }
      try rejected?.writeOrNoteFailure()
      do { try write(results, of: joined.all[first..<end], joined.failures) } catch {
        throw noting(failedOutput: error)
      }
    }
    // Each of these errors would have passed this engine.
    if let last = joined.failures.thrown[mark...].max(by: { $0.cause < $1.cause }) { note(last.error) }
    return (end, isTaken)
  }

  private func compute(
    _ messages: ArraySlice<JoinedMessages.Message>, _ inputs: [TableSnapshot?], _ results: EngineResults
  ) throws -> (end: Int, isTaken: Bool) {
    if engineKind.isJoin {
      guard let join = core.turnTaker else { return (messages.endIndex, false) }
      try join.take(inputs, in: messages, at: clock, results)
      for message in messages { rowCounts[message.input] += message.rows.count }
      return (messages.endIndex, true)
    }
    let first: Int = messages[messages.startIndex].rows.lowerBound
    guard var rows = inputs[0], let count = core.joinableRowCount(of: rows, from: first) else {
      return (messages.endIndex, false)
    }
    let taken: ArraySlice<JoinedMessages.Message> = messages.prefix { $0.rows.upperBound <= first + count }
    guard taken.count > 1, let rowCount = taken.last.map({ $0.rows.upperBound - first }) else {
      return (messages.startIndex + 1, false)
    }
    if rowCount < rows.rowCount {
      (rows.columns, rows.rowCount) = (rows.columns.map { $0.slice(first, rowCount) }, rowCount)
    }
    if try !core.takeQuietly(rows, at: clock) {
      // Outside of a graph, a failing row refuses its whole message.
      if rounds == nil { try core.take(rows, input: 0, at: clock, results) } else { try takeWhole(rows, results) }
    }
    rowCounts[0] += rowCount
    return (taken.endIndex, true)
  }

  /// Hands the results on, cut into those of each message, and records the failures of the core.
  @inline(never)
  private func write(
    _ results: EngineResults, of messages: ArraySlice<JoinedMessages.Message>, _ failures: JoinedFailures
  ) throws {
    // The core has named rows, and a join its turns.
    var causes: [Int] = []
    causes.reserveCapacity(messages.count)
    for message in messages {
      for _ in 0..<(engineKind.isJoin ? 1 : message.rows.count) { causes.append(message.cause) }
    }
    results.attribute(to: [causes.count - 1], kept: [])
    precondition(results.causes.count == results.rowCount, "a core has results without a cause")
    var cut: [JoinedMessages.Message] = []
    cut.reserveCapacity(results.causes.count)
    let input: Int = output.input?.index ?? 0
    for (row, position) in results.causes.enumerated() {
      if let last = cut.last, last.cause == causes[position] {
        cut[cut.count - 1].rows = last.rows.lowerBound..<row + 1
      } else {
        cut.append(JoinedMessages.Message(input: input, rows: row..<row + 1, cause: causes[position]))
      }
    }
    if !cut.isEmpty { try output.write(results, in: cut, failures, of: core, isInRound: rounds != nil, clock) }
    var failed: ArraySlice<(row: Int, error: any Error)> = results.failedCauses[...]
    while let cause = failed.first.map({ causes[$0.row] }) {
      let own: MetricFailures = MetricFailures()
      while let next = failed.first, causes[next.row] == cause { try own.noteAny(failed.removeFirst().error) }
      do { try own.throwFirst() } catch { try failures.note(error, cause: cause) }
    }
  }
}

extension EngineOutput {
  var nextEngine: StreamEngine? { input?.engine }

  /// Whether one write of a round's results has the effects of a write for each row.
  func takesJoinedRounds(of core: any EngineCore) -> Bool {
    if let writer = target?.cell.rowTarget as? TableWriter {
      guard let table = writer.table else { return writer.isInDatabase }
      return table.kind == .stream && !table.isReplicated && MessageCuts.subscriptionCount(of: table) == 0
    }
    guard let table, table.kind == .stream || table.kind == .regular, !table.isReplicated else { return false }
    return MessageCuts.subscriptionCount(of: table) <= 1 && hasTypes(of: core)
  }

  /// Writes the results of several messages.
  /// - Parameter isInRound: whether they have to be one write, as in a replay.
  @inline(never) @_optimize(size)
  fileprivate func write(
    _ results: EngineResults, in messages: [JoinedMessages.Message], _ failures: JoinedFailures,
    of core: any EngineCore,
    isInRound: Bool, _ clock: any Clock
  ) throws {
    if let input {
      let columns: [Vector] = input.ownColumns(of: results.columns)
      return try input.engine.append(
        JoinedMessages(messages, of: input.index == 0 ? [columns, []] : [[], columns], failures))
    }
    let cuts: MessageCuts? = table.map { MessageCuts(messages, rowCount: results.rowCount, to: $0) }
    if isInRound {
      func writeAll() throws { try write(results, of: core, rowCount: 0, since: 0, clock) }
      return try cuts?.during(writeAll) ?? writeAll()
    }
    if try cuts?.attempt({ try table?.append(results.columns) }) == true { return }
    let joined: JoinedMessages = JoinedMessages(messages, of: [results.columns], failures)
    for message in messages {
      try joined.attempt(message) { columns in
        let own: EngineResults = EngineResults()
        try own.add(columns)
        try write(own, of: core, rowCount: 0, since: 0, clock)
      }
    }
  }
}
