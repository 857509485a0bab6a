import WeirHost
import WeirTables

/// The parts of an `EventPlan` that decide which changes of windows are events.
struct EventRules {
  let followsOpenings: Bool
  let followsClosings: Bool
  /// Whether the query runs for such an event. Otherwise the stream only notifies.
  let computesOpenings: Bool
  let computesClosings: Bool
  let readsPrevious: Bool
  let opensAtOnce: Bool
  let isNested: Bool
  /// For triggers before format 5. Then `max_delay` writes no event without an end and no window that is too short for
  /// `true_for`, and a closed window may be written again although it has not changed.
  let writesAsWindows: Bool
  /// Whether a row in an open window can cause an event, or start a timer.
  let followsOpenWindows: Bool
  /// Earlier rows do not count.
  let firstTick: Int64

  init(_ plan: EventPlan) {
    followsOpenings = plan.follows(.open)
    followsClosings = plan.follows(.close)
    computesOpenings = plan.options.events.contains(.open)
    computesClosings = plan.options.events.contains(.close)
    readsPrevious = plan.readsPrevious
    firstTick = plan.firstTick
    isNested = !plan.layers.isEmpty
    opensAtOnce = plan.legacy.opensWindowsAtOnce
    writesAsWindows = plan.legacy.writesTriggersAsWindows
    followsOpenWindows = followsOpenings || readsPrevious || opensAtOnce || plan.options.windows.trigger != .windowClose
  }
}

/// The output of the 3.4 syntax: each partition has its own watermark, and its changed windows become events.
final class TriggerOutput: WindowOutput {
  private let rules: EventRules
  /// The ascending ordinals of the tables of a partition; nil for nested windows.
  var findTables: ((_ partition: Int) throws -> [Int])?

  init(_ rules: EventRules) { self.rules = rules }

  // MARK: Timelines

  var firstTimelines: [Timeline] { [] }

  func timelineIndex(of partition: Int) -> Int { partition }

  func forEachTimeline(_ core: WindowStreamCore, _ step: () throws -> Void) rethrows {
    for partition in core.timelines.indices { try core.selecting(partition, step) }
  }

  func agendas(_ core: WindowStreamCore) -> [Agenda] { core.states.all.compactMap(\.agenda) }

  func admits(_ state: PartitionState) -> Bool {
    state[.droppedEnd] == nil && state[.shortenedStart] == nil && state[.loadedTick] == nil
  }

  // MARK: Rows

  var queriesTable: Bool { !rules.isNested }

  var readsEarlierWindows: Bool { rules.readsPrevious }

  func tables(_ core: WindowStreamCore, of partitions: [Int]) throws -> [Int]? {
    try findTables.map { try partitions.flatMap($0).sorted() }
  }

  func storedRows(
    _ core: WindowStreamCore, _ ticks: ClosedRange<Int64>, of tables: [Int]?
  ) throws
    -> [SeriesSource.Rows]
  {
    guard let tables else { preconditionFailure("nested windows evict no rows") }
    guard case let first = max(ticks.lowerBound, rules.firstTick), first <= ticks.upperBound else { return [] }
    let own: Set<Word> = Set(tables.lazy.map { Word($0) })
    return try core.source.rowsBeforePendingSteps(first...ticks.upperBound, of: tables).map { rows in
      try rows.selecting { own.contains($1) }
    }
  }

  func takeNewRows(_ core: WindowStreamCore, _ change: () throws -> Void) rethrows {
    // Under `ignore_disorder`, a row of an open interval is no event for the closed ones that overlap it. The book
    // does not count it there, but their query would.
    guard !rules.writesAsWindows, core.options.ignoresExpired, case .interval(let rule) = core.query.program.rule,
      !rule.isTumbling,
      let limit = core.threshold
    else { return try change() }
    core.collectChanges()
    try change()
    core.agenda.changes.insert(core.book.takeChanges().filter { rule.end(of: $0.start) > limit })
  }

  func noteAddedRows(_ core: WindowStreamCore, _ rows: SeriesSource.Rows) {}

  func didReadBack(_ core: WindowStreamCore, _ starts: [Int64], before end: Int64, in partition: Int) {
    guard rules.followsOpenings else { return }
    let first: Int64 = core.states[partition].horizon.map(core.book.firstCertainStart) ?? .min
    let last: Int64? = core.book.removalsMoveStarts ? core.states[partition].opened.last(before: end) : nil
    if let last, last >= first { _ = core.states[partition].opened.remove(last) }
    core.states[partition].opened.formUnion(starts.filter { $0 >= first })
    core.noteReopenedWindow(in: partition, before: end, lastOpened: last)
  }

  // MARK: Dropped tables

  func willDropRows(_ core: WindowStreamCore, of isDropped: (_ table: Word) -> Bool, in partition: Int) {}

  func didDropRows(_ core: WindowStreamCore, in partition: Int, openStart: Int64?) {
    // The windows that an earlier drop has closed may have other starts now.
    let waiting: Int64? = core.book.removalsMoveStarts ? waitingStart(core, in: partition) : nil
    if let first = waiting ?? openStart { core.markClosedWindows(from: min(first, openStart ?? .max), in: partition) }
  }

  func waitingStart(_ core: WindowStreamCore, in partition: Int) -> Int64? { core.agenda.changes.sorted().first?.start }

  // MARK: Open windows

  var closing: MinHeap<DueWindow> {
    // The timelines tell which windows have closed.
    MinHeap()
  }

  func restore(closing: MinHeap<DueWindow>) {}

  func renumber(_ number: (Int) -> Int?) {}

  func schedule(_ core: WindowStreamCore, _ window: SeriesWindow, in partition: Int, _ limit: Int64) {}

  func newlyClosedWindows(_ core: WindowStreamCore) -> [WindowID] {
    var found: [WindowID] = []
    for partition in core.timelines.indices {
      var starts: [Int64] = core.states[partition].agenda?.changes.sorted().map(\.start) ?? []
      if let limit = core.threshold(in: partition) { core.appendClosedStarts(in: partition, limit, to: &starts) }
      for start in starts { found.append(WindowID(partition: partition, start: start)) }
    }
    return found
  }

  func showsUnfinished(_ core: WindowStreamCore, _ place: Int, in partition: Int, _ limit: Int64) -> Bool {
    let window = core.book.window(place, of: partition)
    return !rules.writesAsWindows && !window.isLeftOut && !core.book.hasSettledWindow(at: window.start, in: partition)
      && core.book.isOpen(place, partition, limit)
  }

  func keepsEarlyResult(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool {
    // The last intervals of the history have results although they are open.
    !rules.writesAsWindows && core.states[partition].written.contains(start)
      && core.book.hasSettledWindow(at: start, in: partition)
  }

  // MARK: Gaps

  var gapMax: Int64 { StreamGap.eventsMax }

  func endOfNeighbours(_ core: WindowStreamCore, in partition: Int, _ limit: Int64, _ due: Set<WindowID>) -> Int {
    // An open interval is a neighbour only if it has an early result, or gets one now.
    var last: Int64 = max(limit, core.states[partition].written.times.last ?? .min)
    for window in due { last = max(last, window.start) }
    return core.book.place(of: last.clampedSum(1), in: partition)
  }

  func firstOpenGap(_ core: WindowStreamCore, in partition: Int, _ limit: Int64) -> Int64 {
    // A gap has its events when it closes.
    guard rules.writesAsWindows else { return .max }
    let last: Int64 = max(
      core.book.lastClosedStart(in: partition, limit) ?? .min, core.states[partition].written.times.last ?? .min)
    return last > .min ? last + 1 : .max
  }

  func partitionsWithFinalGaps(
    _ core: WindowStreamCore, after input: StreamInput, _ limit: Int64, now: Int64
  ) throws -> Set<Int> {
    []
  }

  func write(_ core: WindowStreamCore, _ run: GapRun, _ gaps: IntervalGaps, to draft: inout OutputDraft) {
    let partition = draft.partition
    if !core.skipsGaps, run.high == .max, let last = draft.neighbours.last {
      gaps.fillTail(core, after: last, run.limit, &draft)
    }
    gaps.close(core, run, &draft)
    for index in run.firstLine..<draft.lines.count where draft.lines[index].isWritten {
      let row = draft.lines[index].row
      if let place = row.place {
        // An open window keeps its early result until it closes or its own `max_delay` has passed.
        draft.lines[index].isWritten =
          rules.writesAsWindows || core.visibility(place, partition, run.limit, run.due) != .unchanged
      } else {
        draft.lines[index].wasWritten =
          run.kept.contains(row.start) || core.states[partition].written.contains(row.start)
        // The interval stays in `draft.starts`, by which `EventFinder` finds it when it closes.
        if !rules.writesAsWindows, awaitsClosing(core, draft.lines[index], run) { draft.lines[index].isWritten = false }
      }
    }
    if run.low == .min, let start = draft.starts.first, start < core.states[partition][.firstEventStart] ?? .max {
      core.states[partition][.firstEventStart] = start
    }
    guard run.low == .min, core.states[partition].horizon != nil else { return gaps.replaceWritten(core, run, &draft) }
    // A silent delete has taken the anchor, and the gap goes on from an evicted window.
    core.states[partition].written.formUnion(draft.starts)
  }

  /// Whether an interval in a gap is open and has no event yet. Such a gap lies before a window with an early result.
  private func awaitsClosing(_ core: WindowStreamCore, _ line: OutputDraft.Line, _ run: GapRun) -> Bool {
    let row: WindowedQuery.Row = line.row
    guard core.query.program.closingTick(of: SeriesWindow(start: row.start, end: row.end)) >= run.limit else {
      return false
    }
    // An interval with rows has its own timer.
    if let place = core.place(of: row.start, in: row.partition), !core.book.window(place, of: row.partition).isMissing {
      return true
    }
    // An interval that was written has an event only if it has just lost its rows.
    return run.due.isEmpty && !line.wasWritten
  }

  // MARK: Results

  func repeatsClosedWindow(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool {
    rules.writesAsWindows
  }

  func recalculate(_ core: WindowStreamCore, starts: ClosedRange<Int64>, now: Int64) throws {
    // The query has also run for intervals without rows.
    for partition in core.partitions where core.gaps != nil {
      let first: Int64 = core.finalWindows?.firstStart(in: partition) ?? .min
      for start in core.states[partition].written.times where start >= first && starts.contains(start) {
        core.agenda.changes.insert(start, in: partition)
      }
    }
  }

  func results(_ core: WindowStreamCore, now: Int64) throws -> [StreamOutput] {
    // The changes wait for an `EventFinder`.
    []
  }

  var hasMoreResults: Bool { false }
}
