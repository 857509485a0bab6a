import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// A subscription of a graph that starts, for the replay of its journal.
package struct JournalSource {
  /// The name of its rounds in the journal, and then those of the subscriptions that it has replaced.
  let keys: [UInt64]
  let table: Table
  let handler: EmbeddedValue
  let columnCount: Int
  /// Whether the graph writes the table itself, and so computes its missing rows again.
  let isInner: Bool
  /// The offset of its next row; negative until that is known.
  package var next: Int
  /// Rows from `next` on that have been read already.
  fileprivate var rest: MessageBlock?

  package init(keys: [UInt64], table: Table, handler: EmbeddedValue, columnCount: Int, isInner: Bool, next: Int) {
    self.keys = keys
    self.table = table
    self.handler = handler
    self.columnCount = columnCount
    self.isInner = isInner
    self.next = next
  }

  /// The offsets of a round without those of rows that the table has lost. New rows have got these offsets.
  fileprivate func retainedOffsets(of round: JournalEntry) -> Range<Int> {
    guard !isInner, let files = (table.sink as? TablePersistence)?.files, round.round < files.openingTime else {
      return round.offsets
    }
    return round.offsets.clamped(to: 0..<files.firstNewOffset)
  }

  /// Returns the rows before an offset that the table still has; nil for none.
  fileprivate mutating func take(_ offsets: Range<Int>, in session: SessionContext) throws -> [Vector]? {
    if next < 0 { next = offsets.lowerBound }
    let end: Int = min(offsets.upperBound, table.endOffset)
    guard next < end else { return nil }
    if rest?.offsets.upperBound ?? 0 < end {
      var blocks: [MessageBlock] = []
      _ = try table.readRetainedRows(at: next..<max(end, next + (1 << 16)), in: session) { first, columns in
        blocks.append(MessageBlock(names: [], columns: columns, offsets: first..<first + columns[0].count))
      }
      rest = blocks.isEmpty ? nil : try MessageBlock.joined(blocks)
    }
    defer { next = end }
    guard let rest, rest.offsets.overlaps(next..<end) else { return nil }
    return Array(rest.clamped(to: next..<end).columns.prefix(columnCount))
  }
}

/// The rows that one source has given to a recorded round.
private struct RecordedBatch {
  let source: Int
  let handler: EmbeddedValue
  let columns: [Vector]
  /// Its byte in an entry of the kind `turns`.
  let turn: UInt8

  /// Passes the rows of a round to their engine as `JoinedMessages`.
  /// - Returns: false, with nothing done, unless each batch goes to an input of one engine.
  static func append(_ batches: [RecordedBatch], in turns: [UInt8]) throws -> Bool {
    guard let engine = batches.first?.handler.cell.fedEngine else { return false }
    var inputs: [[Vector]] = [[], []]
    var sides: [Int?] = [nil, nil]
    for batch in batches {
      let input: EngineInput = batch.handler.cell.object as? EngineInput ?? EngineInput(engine, 0)
      guard batch.handler.cell.fedEngine === engine, inputs[input.index].isEmpty else { return false }
      inputs[input.index] = input.ownColumns(of: batch.columns)
      sides[Int(batch.turn)] = input.index
    }
    var messages: [JoinedMessages.Message] = []
    var counts: [Int] = [0, 0]
    func addRow(of input: Int, isFurther: Bool = false) -> Bool {
      // A source may have lost rows.
      guard counts[input] < inputs[input].first?.count ?? 0 else { return false }
      let first: Int = isFurther ? messages.removeLast().rows.lowerBound : counts[input]
      messages.append(.init(input: input, rows: first..<counts[input] + 1, cause: messages.count))
      counts[input] += 1
      return true
    }
    var current: Int?
    for turn in turns {
      let input: Int? = turn > 1 ? current : sides[Int(turn)]
      current = input.flatMap { addRow(of: $0, isFurther: turn > 1) ? $0 : nil }
    }
    for input in inputs.indices { while addRow(of: input) {} }
    try engine.append(JoinedMessages(messages, of: inputs, JoinedFailures(collecting: nil)))
    return true
  }
}

// The start of a graph with checkpoints: it repeats the journal, subscribes, and opens.
extension GraphRounds {
  /// Makes engines one pipeline, whose checkpoints are asked of the first one.
  package func unite(_ engines: [EmbeddedValue], in hub: StreamHub) {
    let nodes: [PipelineNode] = engines.compactMap { $0.cell.engine?.pipelineNode }
    anchor = nodes.first
    hub.monitor.withLock { for node in nodes.dropFirst() { hub.pipelines.tie(nodes[0], to: node) } }
  }

  /// Has the outputs drop the results of an earlier format, until the sources have reached some offsets.
  package func drop(_ results: [FormerResults], until ends: [UInt64: Int]) {
    formerResults = results
    formerBacklogs = ends
    dropsFormerResults.store(true, ordering: .relaxed)
    if ends.isEmpty { endFormerResults() }
  }

  /// Repeats the rounds since the checkpoint.
  /// - Parameters:
  ///   - calls: the rounds of the builder, by their names.
  ///   - isStrict: whether a function has to take the rows that it has taken before.
  ///   - awaitRows: waits for rows that are on their way to a table.
  /// - Throws: `.runtime` for a function that fails on such a row.
  package func repeatJournal(
    from sources: inout [JournalSource], through values: [EmbeddedValue], calls: [String: ([UInt8]) throws -> Void],
    isStrict: Bool, in session: SessionContext, awaitRows: (Table, _ end: Int) throws -> Void
  ) throws {
    guard let journal, let anchor else { return }
    for source in sources { journal.add(source.table, as: source.keys[0]) }
    guard journal.hasRecordedRounds else { return }
    let engines: [StreamEngine] = values.compactMap { $0.cell.engine }
    var steps: [UInt64: ([UInt8]) throws -> Void] = [:]
    for (name, call) in calls { steps[WriteMark.key(name)] = call }
    for engine in engines { steps[engine.pipelineNode.key] = engine.repeatCall }
    repeatsStrictly = isStrict
    while let recorded = journal.recorded.popFirst() {
      try session.checkCancellation()
      let start: JournalEntry = recorded.start
      var batches: [RecordedBatch] = []
      for case (let turn, let entry?) in [(UInt8(0), start), (1, recorded.turns)] where !entry.offsets.isEmpty {
        for index in sources.indices where sources[index].keys.contains(entry.key) {
          let table: Table = sources[index].table
          let offsets: Range<Int> = sources[index].retainedOffsets(of: entry)
          if table.endOffset < offsets.upperBound { try awaitRows(table, offsets.upperBound) }
          guard let columns = try sources[index].take(offsets, in: session) else { continue }
          batches.append(RecordedBatch(source: index, handler: sources[index].handler, columns: columns, turn: turn))
        }
      }
      try repeatRound(recorded, of: journal, as: anchor) {
        for batch in batches { noteOffset(sources[batch.source].next, of: sources[batch.source].keys[0]) }
        if let turns = recorded.turns?.bytes, try RecordedBatch.append(batches, in: turns) { return }
        var branches: Branches = Branches()
        for batch in batches { try branches.serve { _ = try batch.handler.cell.rowTarget?.append(batch.columns) } }
        if start.kind == .call { try steps[start.key]?(start.bytes) }
        try branches.throwFailure()
      }
    }
    journal.recorded = []
    for engine in engines { try engine.endRepetition() }
  }

  private func repeatRound(
    _ recorded: RecordedRound, of journal: PipelineJournal, as anchor: PipelineNode, _ body: () throws -> Void
  ) throws {
    let misfits: Misfits = Misfits()
    hasEntries.store(false, ordering: .relaxed)
    do {
      try PipelineNode.current.withValue(anchor) {
        try anchor.hub.outlastingShortBreaks {
          try misfits.collecting { try run({ journal.begin(repeating: recorded, runsScript: true) }, body) }
        }
      }
    } catch {
      // The steps have kept any other error, and its rows have entries.
      if isBroken.load(ordering: .relaxed) || error.isShortage && !hasEntries.load(ordering: .relaxed) { throw error }
    }
    _ = anchor.outputs.takeFailure()
    guard let reason = divergence.withLock({ $0 }) else { return }
    throw KernelError(
      .runtime, "its states cannot be restored, because \(reason)",
      hint: "start it again when that step works, or submit it with `\"allowNonRestoredState\": true`",
      cause: Self.divergenceCause)
  }

  /// The cause of a start that fails because a function does not repeat its work.
  package static let divergenceCause: ErrorCause = .refused("replay")

  /// Lets the rounds begin, after a checkpoint of those that were repeated.
  package func open(of owner: PipelineOwner, in hub: StreamHub) {
    let run: CheckpointRun? = hub.monitor.withLock {
      let nodes: [PipelineNode] = hub.dataflow.nodes.filter { $0.owner === owner }
      if let anchor { for node in nodes { hub.pipelines.tie(anchor, to: node) } }
      isStarting.store(false, ordering: .relaxed)
      for case let subscription? in nodes.map(\.subscription) { hub.schedule.update(subscription) }
      hub.monitor.wakeAll()
      guard let anchor, journal?.isAheadOfCheckpoint == true, mergers.allSatisfy(\.lane.isIdle) else { return nil }
      anchor.isDue.store(true, ordering: .relaxed)
      return hub.beginCheckpoint(of: anchor, for: RowOrigin.current)
    }
    if let run { hub.performInBackground(run) }
    hub.deliverForCheckpoint()
  }
}
