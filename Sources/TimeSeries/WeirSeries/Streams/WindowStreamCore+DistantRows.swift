import WeirHost
import WeirTables

// A late row far before a horizon does not lower it, because that would read all rows in between. The core puts its
// book aside, and takes the row into a *detached* book. That one has the rows from an anchor before the late row to an
// anchor after it, beyond which no window can change. The core computes the output, and returns to its own book.
extension WindowStreamCore {
  /// The rows that the first attempt reads after a late row. Each further attempt doubles them.
  private static var detachedRowsMin: Int { ExecutionMode.size(1 << 12, eager: 1) }
  /// Fewer rows between a late row and its horizon are read back, and then serve further late rows too.
  private static let skippedRowsMin: Int = 1 << 16

  /// Takes in the rows of an input that lie far before their horizons.
  /// - Parameter take: applies a part of the input, and computes its output.
  /// - Returns: the other rows. Those that were taken have left `StreamSource.pendingSteps`.
  func takeDistantRows(of input: StreamInput, now: Int64, take: (StreamInput) throws -> Void) throws -> StreamInput {
    guard states.hasHorizons, safeTick > .min, !input.isMove, !agenda.clockRule.isForced, book.anchorSpanMin() == 0,
      case .input? = source.pendingSteps.first?.work, input.earliestTick < safeTick, removesFromKnownPartitions(input)
    else { return input }
    // `StoredIntervals` notes the results of such a virtual table in the state that a detached book discards.
    if recomputesWindows, historyEnd != nil || ledger.hasUntreatedRows { return input }
    let tick: Int64 = clock.precision.ticks(ofNanoseconds: now)
    try lowerHorizons(before: [:], now: tick)
    var rest: StreamInput = input
    var near: Set<Int> = []
    var end: Int64 = 0
    var rowsMax: Int = Self.detachedRowsMin
    while true {
      var late: [Int: Int64] = try unsafeTicks(of: rest, deletesSilently: false, now: now).earliest
      late = late.filter { !near.contains($0.key) && $0.value >= max(0, input.expiry.clampedSum(reach)) }
      guard let first = late.values.min() else { return rest }
      end = max(end, first)
      let last: Int64 = late.keys.reduce(.min) { max($0, states[$1].horizon?.firstTick ?? .min) } - 1
      let tables: [Int]? = try output.tables(self, of: Array(late.keys))
      var batches = TimeBatches(source, from: end, through: last, of: tables, rowsMax: rowsMax)
      guard end <= last, skips(rowCount: try IncompleteState.reading { try source.rowCount(end...last, of: tables) }),
        let ticks = try IncompleteState.reading({ try batches.nextTicks() })
      else { return rest }
      end = ticks.upperBound + 1
      let border: Int64 = book.lastStart(forRowAt: end)
      near.formUnion(late.keys.filter { states[$0].horizon?.firstTick ?? .min <= border })
      late = late.filter { !near.contains($0.key) && $0.value < border }
      guard !late.isEmpty else { continue }
      // A scan decodes a block of each table, however few rows it needs.
      detachedRowCount += rowsMax + 128 * (tables?.count ?? source.source.ordinals.count)
      let count: Int = rest.allRows.reduce(0) { $0 + $1.count }
      try detached(late, before: border, now: tick) {
        guard let (part, others) = try divide(rest, among: late.keys, before: border, now: now) else { return }
        let later: ArraySlice<StreamStep> = try pendingSteps(without: part)
        source.pendingSteps = [StreamStep(.input(part), now: now)] + later
        defer { source.pendingSteps = later }
        try take(part)
        rest = others
      }
      if rest.allRows.reduce(0, { $0 + $1.count }) == count || rowsMax < Self.skippedRowsMin { rowsMax *= 2 }
    }
  }

  /// Whether each row that an input removes was counted in the partition that its values give.
  private func removesFromKnownPartitions(_ input: StreamInput) -> Bool {
    guard input.deleted != nil || input.replaced != nil else { return true }
    guard ledger.formerTags.isEmpty, !book.hasMovedRows else { return false }
    // An update that may be ignored marks its row, which may then be in any partition.
    return partitionsFollowFromTags
      || (input.replaced == nil || countsRowsAgain) && input.deleted.map(spreadTables)?.isEmpty != false
  }

  private func keys(of input: StreamInput) -> Set<RowLedger.Key> {
    Set(input.allRows.flatMap { $0.ledgerKeys(query.encoder) })
  }

  /// The step of a trigger also has the rows of other partitions.
  private func pendingSteps(without part: StreamInput) throws -> ArraySlice<StreamStep> {
    guard let step = source.pendingSteps.first, case .input(let whole) = step.work else { return source.pendingSteps }
    let taken: Set<RowLedger.Key> = self.keys(of: part)
    let rest: StreamInput = try whole.selecting { rows in
      let keys: [RowLedger.Key] = rows.ledgerKeys(query.encoder)
      var rows: SeriesSource.Rows = rows
      try rows.keep(keys.indices.filter { !taken.contains(keys[$0]) })
      return rows
    }
    return [StreamStep(.input(rest), now: step.now)] + source.pendingSteps.dropFirst()
  }

  /// Whether the rows up to a horizon stay in the table. They are read back once detached books have cost as much,
  /// unless they need much of the memory.
  private func skips(rowCount: Int) -> Bool {
    Shortcut.pruning.pays(rowCount, from: Self.skippedRowsMin)
      && (detachedRowCount < rowCount || rowCount > ExecutionMode.size(MemoryLimit.bytes / 1024, eager: 0))
  }

  /// Runs some work on a book with the rows of some partitions from an anchor up to a tick.
  /// - Parameter late: by partition, the time that has to be after the anchor.
  private func detached(_ late: [Int: Int64], before end: Int64, now: Int64, _ work: () throws -> Void) throws {
    collectChanges()
    let own = (book: book, agenda: agenda, closing: output.closing, timeline: timelines[selected ?? 0])
    let ownStates: [(partition: Int, state: PartitionState)] = late.keys.map { ($0, states[$0]) }
    book = query.program.makeBook(query.encoder, source.source)
    book.setPartitionNumbers(own.book.partitionNumbers)
    book.assumeAllRows(own.book.knowsAllRows)
    agenda = Agenda(own.agenda.clockRule)
    swap(&agenda.lateRows, &own.agenda.lateRows)
    output.restore(closing: MinHeap())
    for (partition, state) in ownStates {
      book.endWindows(before: state[.finalStart] ?? .min, in: partition)
      states[partition].horizon = WindowHorizon(
        firstTick: end, firstStart: end + 1, safeTick: end + 1, lowestTick: state.horizon?.lowestTick ?? .min)
    }
    isDetached = true
    defer {
      isDetached = false
      for (partition, state) in ownStates { reattach(partition, as: state, before: end) }
      swap(&agenda.lateRows, &own.agenda.lateRows)
      own.agenda.unfilledGap = [own.agenda.unfilledGap, agenda.unfilledGap].compactMap { $0 }.min()
      book = own.book
      agenda = own.agenda
      output.restore(closing: own.closing)
      timelines[selected ?? 0] = own.timeline
    }
    try lowerHorizons(before: late, now: now)
    try work()
  }

  /// Gives a partition its own horizon again, with what the detached book adds to its evicted rows and results.
  private func reattach(_ partition: Int, as own: PartitionState, before end: Int64) {
    keepMarkedEntries(in: partition, before: end)
    let lastStart: Int64 = states[partition].written.last(before: end) ?? .min
    let borders: [Int64] = borderedGaps?.borders(of: states[partition], before: lastStart) ?? []
    var horizon: WindowHorizon? = own.horizon
    horizon?.lowestTick = min(own.horizon?.lowestTick ?? .min, book.firstTick(in: partition) ?? .max)
    states[partition].horizon = horizon
    states[partition].written = own.written
    states[partition].written.formUnion(borders)
    states[partition].opened = own.opened
  }

  /// The rows of an input that the detached book can take, and the others; nil if it can take none.
  private func divide(
    _ input: StreamInput, among candidates: some Sequence<Int>, before end: Int64, now: Int64
  ) throws -> (part: StreamInput, others: StreamInput)? {
    var lastTicks: [Int: Int64] = [:]
    for rows in input.allRows {
      // Deleted rows may still be in the table, where a later part of the same partition would find them.
      for (time, partition) in zip(rows.ticks, try knownPartitions(of: rows, now: now))
      where time < end || input.deleted != nil {
        lastTicks[partition] = max(lastTicks[partition] ?? .min, time)
      }
    }
    let taken: Set<Int> = Set(candidates.filter { hasAnchor(after: lastTicks[$0] ?? end, before: end, in: $0) })
    guard !taken.isEmpty else { return nil }
    func part(isTaken: Bool) throws -> StreamInput {
      try input.selecting { rows in
        let (times, partitions) = (rows.ticks, try knownPartitions(of: rows, now: now))
        var rows: SeriesSource.Rows = rows
        try rows.keep(times.indices.filter { (times[$0] < end && taken.contains(partitions[$0])) == isTaken })
        return rows
      }
    }
    let parts: (part: StreamInput, others: StreamInput) = (try part(isTaken: true), try part(isTaken: false))
    // The versions of a row may be in several partitions, but they leave the pending steps together.
    return partitionsFollowFromTags || keys(of: parts.part).isDisjoint(with: keys(of: parts.others)) ? parts : nil
  }

  /// Whether the rows before a tick shield the later windows from a change at a time. The first window after the change
  /// may still join its neighbour, so that takes two anchors.
  private func hasAnchor(after time: Int64, before end: Int64, in partition: Int) -> Bool {
    guard let limit = threshold, time < end else { return false }
    if case .event(let rule) = query.program.rule {
      var hasEndRow: Bool = false
      book.forEachEntry(in: partition, before: end) {
        if $0[0] > time, $0[RowStamp.wordCount + rule.end] == 1 { hasEndRow = true }
      }
      return hasEndRow
    }
    let places: Range<Int> = book.place(of: time.clampedSum(reach + 1), in: partition)..<book.windowCount(of: partition)
    return places.count { book.horizon(at: $0, in: partition, limit)?.safeTick ?? .max < end } >= 2
  }
}
