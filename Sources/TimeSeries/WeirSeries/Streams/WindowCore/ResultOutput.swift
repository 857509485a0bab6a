import WeirHost
import WeirTables

/// The output of the 3.3 syntax: all partitions share a watermark, and the aggregates of the book are the results.
final class ResultOutput: WindowOutput {
  private let partitionTables = PartitionTables()
  private(set) var closing = MinHeap<DueWindow>()
  private(set) var hasMoreResults = false
  /// Open windows whose `max_delay` has passed, until all steps of the output are taken.
  private var dueWindows: Set<WindowID> = []

  // MARK: Timelines

  var firstTimelines: [Timeline] { [Timeline()] }

  func timelineIndex(of partition: Int) -> Int { 0 }

  func forEachTimeline(_ core: WindowStreamCore, _ step: () throws -> Void) rethrows { try step() }

  func agendas(_ core: WindowStreamCore) -> [Agenda] { [core.agenda] }

  func admits(_ state: PartitionState) -> Bool {
    state[.firstEventStart] == nil && state.agenda == nil && state.opened.times.isEmpty
  }

  // MARK: Rows

  var queriesTable: Bool { false }

  var readsEarlierWindows: Bool { false }

  func tables(_ core: WindowStreamCore, of partitions: [Int]) throws -> [Int]? {
    let keys: [VectorExpression] = core.query.keys.map(\.expression)
    guard let family = core.source.family, !keys.isEmpty, core.source.source.areTags(core.query.keyColumns) else {
      return nil
    }
    let present: [Int] = try partitions.flatMap {
      try partitionTables.tables(of: core.key($0), by: keys, in: core.source.source)
    }
    let retagged: [Int] = core.ledger.formerTags.keys.map { Int($0) }.filter { family.members[$0] != nil }
    return Set(present + retagged).sorted()
  }

  func storedRows(
    _ core: WindowStreamCore, _ ticks: ClosedRange<Int64>, of tables: [Int]?
  ) throws
    -> [SeriesSource.Rows]
  {
    try core.source.rowsBeforePendingSteps(ticks, of: tables)
  }

  func takeNewRows(_ core: WindowStreamCore, _ change: () throws -> Void) rethrows { try change() }

  func noteAddedRows(_ core: WindowStreamCore, _ rows: SeriesSource.Rows) {
    // Evicted windows leave no trace of the new rows among those from before the stream. A change of tags
    // needs marks for all rows, and `withoutExpiredHistory` for those that have expired.
    guard core.ledger.lastMarkedTick > .min, rows.earliestTick <= core.ledger.lastMarkedTick, core.recomputesWindows
    else { return }
    let readsTags = core.source.tagColumns.contains { core.reads($0) || core.source.used.contains($0) }
    guard readsTags || rows.earliestTick < core.ledger.expiry else { return }
    let keys = rows.ledgerKeys(core.query.encoder).filter { $0.time <= core.ledger.earlierTick(of: $0.table) }
    // The next flush removes the marks of expired rows, unless their windows are open.
    core.ledger.mark(
      readsTags && core.ledger.hasRoom(forLateRows: keys.count) ? keys : keys.filter { $0.time < core.ledger.expiry })
  }

  func didReadBack(_ core: WindowStreamCore, _ starts: [Int64], before end: Int64, in partition: Int) {}

  // MARK: Dropped tables

  func willDropRows(_ core: WindowStreamCore, of isDropped: (_ table: Word) -> Bool, in partition: Int) {
    guard core.gaps != nil, !core.agenda.clockRule.isForced else { return }
    guard let lastWritten = core.states[partition].lastWrittenStart else { return }
    var lastTick = Int64.min
    core.book.forEachEntry(in: partition, before: .max) { if isDropped($0[1]) { lastTick = max(lastTick, $0[0]) } }
    let next = core.book.place(of: lastTick + 1, in: partition)
    let end = next < core.book.windowCount(of: partition) ? core.book.window(next, of: partition).start : .max
    core.states[partition][.droppedEnd] = max(min(end, lastWritten + 1), core.states[partition][.droppedEnd] ?? .min)
  }

  func didDropRows(_ core: WindowStreamCore, in partition: Int, openStart: Int64?) {
    if let openStart {
      core.states[partition][.shortenedStart] = min(openStart, core.states[partition][.shortenedStart] ?? .max)
    }
    guard let limit = core.threshold else { return }
    for place in 0..<core.book.windowCount(of: partition) {
      schedule(core, core.book.window(place, of: partition), in: partition, limit)
    }
  }

  func waitingStart(_ core: WindowStreamCore, in partition: Int) -> Int64? { core.states[partition][.shortenedStart] }

  // MARK: Open windows

  func restore(closing: MinHeap<DueWindow>) { self.closing = closing }

  func renumber(_ number: (Int) -> Int?) { closing = closing.renumbered(number) }

  func schedule(_ core: WindowStreamCore, _ window: SeriesWindow, in partition: Int, _ limit: Int64) {
    // A state or count window that the watermark has passed closes only with further rows.
    guard case let tick = core.query.program.closingTick(of: window), tick >= limit else { return }
    closing.insert(DueWindow(time: tick, partition: partition, start: window.start))
  }

  func newlyClosedWindows(_ core: WindowStreamCore) -> [WindowID] {
    var found: [WindowID] = []
    var heap: MinHeap<DueWindow> = closing
    while let entry = heap.pop(before: core.threshold ?? .min) {
      if core.book.isCurrent(entry) { found.append(WindowID(partition: entry.partition, start: entry.start)) }
    }
    // A state is closed by the next one. Its result is outdated only if it has a timer.
    for window in core.agenda.clockRule.waiting.union(core.agenda.clockRule.due) {
      let next: Int = core.book.place(of: window.start + 1, in: window.partition)
      guard next < core.book.windowCount(of: window.partition) else { continue }
      let start: Int64 = core.book.window(next, of: window.partition).start
      if core.agenda.changes.contains(start, in: window.partition) { found.append(window) }
    }
    return found
  }

  func showsUnfinished(_ core: WindowStreamCore, _ place: Int, in partition: Int, _ limit: Int64) -> Bool { false }

  func keepsEarlyResult(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool {
    core.options.writesPassedWindows
  }

  // MARK: Gaps

  var gapMax: Int64 { StreamGap.pointsMax }

  func endOfNeighbours(_ core: WindowStreamCore, in partition: Int, _ limit: Int64, _ due: Set<WindowID>) -> Int {
    // The search also schedules the open windows.
    core.book.windowCount(of: partition)
  }

  func firstOpenGap(_ core: WindowStreamCore, in partition: Int, _ limit: Int64) -> Int64 {
    core.book.lastClosedStart(in: partition, limit).map { $0 + 1 } ?? .max
  }

  func partitionsWithFinalGaps(
    _ core: WindowStreamCore, after input: StreamInput, _ limit: Int64, now: Int64
  ) throws -> Set<Int> {
    // Only new rows in open intervals may change such a gap, because the window after it is incomplete without them.
    guard let rule = core.gaps?.rule else { return [] }
    var found: Set<Int> = []
    for case let rows? in [input.deleted, input.replaced] {
      found.formUnion(try core.countedPartitions(of: rows, now: now))
    }
    let end = input.isMove ? .max : rule.endOfClosedWindows(limit)
    let late = try input.inserted.selecting { time, _ in time < end }
    guard late.count > 0 else { return found }
    for (partition, time) in zip(try core.knownPartitions(of: late, now: now), late.ticks)
    where input.isMove || time < rule.endOfClosedWindows(core.finalLimit(in: partition, limit)) {
      found.insert(partition)
    }
    return found
  }

  func write(_ core: WindowStreamCore, _ run: GapRun, _ gaps: IntervalGaps, to draft: inout OutputDraft) {
    // The results of dropped tables stay in a gap if they have expired.
    let droppedEnd: Int64? = core.states[draft.partition][.droppedEnd]
    if let droppedEnd, run.low >= droppedEnd, core.book.isClosed(run.before, draft.partition, run.limit) {
      core.states[draft.partition][.droppedEnd] = nil
    }
    gaps.close(core, run, firstGap: min(core.ledger.expiry, droppedEnd ?? .min), &draft)
    gaps.replaceWritten(core, run, &draft)
  }

  // MARK: Results

  func repeatsClosedWindow(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool {
    core.options.trigger != .windowClose || !core.states[partition].written.contains(start)
  }

  func recalculate(_ core: WindowStreamCore, starts: ClosedRange<Int64>, now: Int64) throws {
    try core.computeSparingFinalWindows(now: now)
  }

  func results(_ core: WindowStreamCore, now: Int64) throws -> [StreamOutput] {
    let continues = hasMoreResults
    hasMoreResults = false
    core.collectChanges()
    if core.agenda.clockRule.isForced { return try forcedOutput(core, now) }
    guard let limit = core.threshold else { return [] }
    if !continues {
      dueWindows = core.agenda.clockRule.takeDue()
      // A window that has closed before its `max_delay` is written for that reason, and may be evicted or final now.
      core.agenda.changes.insert(dueWindows.filter { core.isOpen($0, limit) })
    }
    while let entry = closing.pop(before: limit) {
      // A window that has moved has got another entry, or has been written.
      if core.book.isCurrent(entry) { core.agenda.changes.insert(entry.start, in: entry.partition) }
    }
    let hasStored: Bool =
      core.recomputesWindows ? core.evictedBefore != nil || !core.recalled.isEmpty : core.defersLateRows
    let evicted = try IncompleteState.reading { try (hasStored ? core.stored : nil)?.evictedOutput(now: now) ?? [] }
    let changed = core.agenda.changes.sorted()
    var (draft, starts, done) = (OutputDraft(), [Int64](), 0)
    defer { core.agenda.changes.removeFirst(done) }
    while done < changed.count, draft.lines.count < StreamOutput.stepRowsMax {
      draft.partition = changed[done].partition
      starts.removeAll(keepingCapacity: true)
      while done < changed.count, changed[done].partition == draft.partition {
        starts.append(changed[done].start)
        done += 1
      }
      try core.add(&starts, to: &draft, limit, dueWindows)
      endPartition(core, &draft)
    }
    hasMoreResults = done < changed.count
    return try evicted + finished(core, draft, now)
  }

  /// Gives the lines that were added last their part of the output.
  private func endPartition(_ core: WindowStreamCore, _ draft: inout OutputDraft) {
    let first = draft.parts.last?.rows.upperBound ?? 0
    let count = (draft.endedCount..<draft.lines.count).count { draft.lines[$0].isWritten }
    draft.endedCount = draft.lines.count
    guard count > 0 || !draft.removed.isEmpty else { return }
    draft.parts.append(
      StreamTarget.Part(
        partition: draft.partition, key: core.isReplaying ? [] : core.key(draft.partition), rows: first..<first + count,
        removed: draft.removed.map { StreamTarget.RemovedRow(time: $0) }))
    draft.removed = []
  }

  private func forcedOutput(_ core: WindowStreamCore, _ now: Int64) throws -> [StreamOutput] {
    core.agenda.changes = ChangedWindows()
    let passed = core.agenda.clockRule.takePassed()
    guard !passed.isEmpty, let rule = core.agenda.clockRule.interval else { return [] }
    var draft = OutputDraft()
    for partition in core.book.keys.indices {
      try Interruption.check()
      draft.partition = partition
      if core.query.fill != nil, let first = passed.first {
        // The window before gives its values to those that are empty.
        let place = core.book.place(of: first, in: partition) - 1
        if place >= 0 { draft.lines.append(OutputDraft.Line(row: core.row(place, partition), isWritten: false)) }
      }
      for start in passed {
        if let place = core.place(of: start, in: partition) {
          draft.lines.append(OutputDraft.Line(row: core.row(place, partition), isWritten: true))
        } else if core.query.fill != nil, core.book.place(of: start, in: partition) > 0 {
          draft.lines.append(OutputDraft.Line(row: rule.emptyRow(at: start, in: partition), isWritten: true))
        }
      }
      draft.runs.append(draft.endedCount..<draft.lines.count)
      for line in draft.lines[draft.endedCount...] where line.isWritten {
        core.states[partition].written.insert(line.row.start)
      }
      endPartition(core, &draft)
    }
    return try finished(core, draft, now)
  }

  private func finished(_ core: WindowStreamCore, _ draft: OutputDraft, _ now: Int64) throws -> [StreamOutput] {
    // The journal has the values of replayed output.
    if core.isReplaying { return [] }
    let all = draft.lines
    try BufferPool.checkRoom(bytes: all.count * StreamOutput.draftRowBytes)
    guard !all.isEmpty || !draft.parts.isEmpty else { return [] }
    var columns = try core.query.columns(
      of: all.map(\.row), core.book, now: core.clock.precision.ticks(ofNanoseconds: now))
    if let fill = core.query.fill {
      try fill.apply(
        to: &columns, core.query.items.map { ($0.expression.type, $0.isFilled) },
        isEmpty: all.map { $0.row.place == nil },
        times: all.map(\.row.start), parts: draft.runs, core.clock)
    }
    let kept = all.indices.filter { all[$0].isWritten }
    if kept.count < all.count { columns = try columns.map { try $0.gather(kept) } }
    return [StreamOutput(parts: draft.parts, columns: columns)]
  }
}
