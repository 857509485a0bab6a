import WeirHost
import WeirTables

// The core of a trigger has all its partitions in one book, under the numbers that `EventStreamCore` gives them. Each
// has its own watermark, so a step that needs a watermark first selects a partition. `threshold`, `partitions`
// and `agenda` then refer to that one. A stream of the 3.3 syntax never selects one.
extension WindowStreamCore {
  /// The partitions that the present step is about.
  var partitions: Range<Int> { selected.map { $0..<$0 + 1 } ?? book.keys.indices }

  /// Checks the states of `partitions` in a debug build.
  func checkInvariants() { states.checkInvariants(of: partitions, in: book, output) }

  func timeline(of partition: Int) -> Timeline { timelines[output.timelineIndex(of: partition)] }

  func threshold(in partition: Int) -> Int64? {
    agenda.clockRule.isForced ? threshold : timeline(of: partition).threshold(watermark: options.watermark)
  }

  func selecting<Result>(_ partition: Int, _ step: () throws -> Result) rethrows -> Result {
    let unused = select(partition)
    defer { deselect(partition, unused) }
    return try step()
  }

  /// Runs a step once for each partition of a trigger, or once for all partitions of another stream.
  func forEachTimeline(_ step: () throws -> Void) rethrows {
    try output.forEachTimeline(self, step)
  }

  /// - Returns: the empty agenda of the core, if the partition has its own.
  private func select(_ partition: Int) -> Agenda? {
    precondition(selected == nil, "another partition is selected")
    assert(agenda.isEmpty, "a step of a trigger has selected no partition")
    selected = partition
    guard let own = states[partition].agenda else { return nil }
    defer { agenda = own }
    return agenda
  }

  private func deselect(_ partition: Int, _ unused: Agenda?) {
    collectChanges()
    selected = nil
    finalWindows = nil
    guard unused != nil || !agenda.isEmpty else { return }
    if !agenda.changes.isEmpty { timelines[partition].isSettled = false }
    if let cached = cachedWakeTime { cachedWakeTime = min(cached, agenda.clockRule.wakeTime) }
    states[partition].agenda = agenda.isEmpty ? nil : agenda
    agenda = unused ?? Agenda(agenda.clockRule)
  }

  /// The agendas of all timelines, as far as they have one.
  private var agendas: [Agenda] { output.agendas(self) }

  var unfilledGap: Int64? { query.fill == nil ? nil : agendas.compactMap(\.unfilledGap).min() }

  /// The first `max_delay` timer of all partitions of a trigger. Each statement asks for it.
  /// - Precondition: no partition is selected.
  func firstWakeTime() -> Int64 {
    if let cached = cachedWakeTime { return cached }
    let first = agendas.reduce(Int64.max) { min($0, $1.clockRule.wakeTime) }
    cachedWakeTime = first
    return first
  }

  /// The rows that came too late, partition by partition for a trigger.
  var newestLateRows: [LateRows.Entry] { agendas.flatMap(\.lateRows.newest) }

  // MARK: Adding and removing partitions

  /// Adds empty partitions to a trigger, until there are so many.
  func extendPartitions(to count: Int) {
    guard count > timelines.count else { return }
    book.setPartitionNumbers(PartitionNumbers(count: count))
    timelines += repeatElement(Timeline(), count: count - timelines.count)
    states.extend(to: timelines.count)
  }

  /// Removes a partition of a trigger. The last partition gets its number.
  func removePartition(_ partition: Int) {
    precondition(selected == nil, "a partition is selected")
    book.removePartition(partition)
    states.remove(partition)
    timelines.swapAt(partition, timelines.count - 1)
    timelines.removeLast()
    drafted.removeAll { $0.partition == partition }
    drafted = drafted.map { $0.partition == timelines.count ? WindowID(partition: partition, start: $0.start) : $0 }
    cachedWakeTime = nil
  }

  // MARK: Rows of many partitions

  /// The partitions with a row that may be ignored, or that needs windows which are not in memory. Each of them takes
  /// its rows in a step of its own.
  func untimelyPartitions(of rows: TriggerRows) -> Set<Int> {
    let checksLateRows = options.ignoresExpired || ledger.expiry > .min
    // A row at the watermark may still join a final window, and so may a later row between two states.
    let watermark = ledger.expiry > .min ? -book.firstTimelyTick(-options.watermark, latest: 1) : options.watermark
    let (timelines, lastRetaggedTick) = (timelines, ledger.lastRetaggedTick)
    var found: Set<Int> = []
    for (tick, partition) in zip(rows.ticks, rows.partitions) {
      let timeline = timelines[Int(partition)]
      let isLate = tick < timeline.timelyTick && tick < timeline.threshold(watermark: watermark) ?? .min
      if checksLateRows && isLate || tick < max(timeline.safeTick, timeline.foldEnd) || tick <= lastRetaggedTick {
        found.insert(Int(partition))
      }
    }
    return found
  }

  /// Adds the rows of all timely partitions at once. An expression that fails leaves the state unchanged.
  /// - Returns: the partitions that may have events, and the changes that their steps need, both ascending.
  func add(timely rows: TriggerRows, _ rules: EventRules, now: Int64) throws -> (partitions: [Int], changes: [WindowID])
  {
    let counted = try rows.counted()
    if counted.rows.count > 0 {
      try book.add(counted.rows, to: counted.partitions, now: clock.precision.ticks(ofNanoseconds: now))
      try book.settle()
    }
    // `appendClosedStarts` finds these windows when they close.
    if !rules.followsOpenWindows { book.ignoreChanges(after: { timelines[$0].closedStart }) }
    var changed = ChangedWindows()
    changed.insert(book.takeChanges())
    let windows = changed.sorted()
    for window in windows { timelines[window.partition].isSettled = false }
    var listed: [Int] = []
    timelines.withUnsafeMutableBufferPointer { [watermark = options.watermark] timelines in
      for (tick, number) in zip(rows.ticks, rows.partitions) {
        let partition = Int(number)
        timelines[partition].latest = max(timelines[partition].latest, tick)
        let isDue = timelines[partition].threshold(watermark: watermark) ?? .max > timelines[partition].dueTick
        guard isDue || !timelines[partition].isSettled, !timelines[partition].isListed else { continue }
        listed.append(partition)
        timelines[partition].isListed = true
      }
    }
    listed.removeAll { partition in
      timelines[partition].isListed = false
      let timeline = timelines[partition]
      guard timeline.isSettled, let limit = timeline.threshold(watermark: options.watermark) else { return false }
      return !book.mayHaveClosedWindow(in: partition, since: timeline, limit)
    }
    listed.sort()
    return (listed, windows)
  }

  // MARK: Open windows

  /// Notes which windows of the selected partition are open.
  /// - Precondition: the closed ones have had their events, or are in `changes`.
  func noteOpenWindows() {
    guard let partition = selected, let limit = threshold else { return }
    timelines[partition].isSettled = false
    book.noteOpenWindows(of: partition, in: &timelines[partition], limit, ignoresExpired: options.ignoresExpired)
  }

  /// Adds the starts of the windows that have closed since `noteOpenWindows`.
  func appendClosedStarts(in partition: Int, _ limit: Int64, to starts: inout [Int64]) {
    let (timeline, book) = (timelines[partition], book)
    var place = book.place(of: timeline.closedStart + 1, in: partition)
    if timeline.closedCount > 0 {
      place = min(place, book.place(of: timeline.closedStart, in: partition) + timeline.closedCount)
    }
    let count = book.windowCount(of: partition)
    while place < count {
      let window = book.window(place, of: partition)
      guard query.program.closingTick(of: window) < limit else { return }
      if book.isClosed(window, at: place, in: partition, limit) { starts.append(window.start) }
      place += 1
    }
  }

  /// No row of an open window of the selected partition is earlier.
  var firstOpenTick: Int64 { threshold.map { book.firstOpenTick(in: partitions.lowerBound, $0) } ?? .min }

  /// Notes that rows of the selected partition go without an event, whether they are in memory or not.
  func noteSilentRemoval() {
    guard let selected, let first = states[selected][.firstEventStart], let rule = gaps?.rule else { return }
    let next: Int64 = states[selected].written.times.last.map(rule.next(after:)) ?? first
    let (known, open): (Int64, Int64) = (max(next, states[selected][.silentEnd] ?? .min), firstOpenTick)
    // A gap that is too long to be filled has had no events.
    states[selected][.silentEnd] = known < open && rule.stepCount(from: known, to: open) > output.gapMax ? known : open
  }

  /// Counts a window as opened that has lost its end without an event, unless `true_for` has held it back so far.
  /// - Parameters:
  ///   - end: the tick before which all windows were closed.
  ///   - lastOpened: the start of the last one that had opened. It outlasts the eviction of that window.
  func noteReopenedWindow(in partition: Int, before end: Int64, lastOpened: Int64?) {
    guard let start = firstOpenStart(in: partition), start < end, !query.program.rule.movesLaterBorders,
      query.program.minimum == nil || start <= lastOpened ?? .min, let place = place(of: start, in: partition),
      query.program.qualifies(book.window(place, of: partition))
    else { return }
    states[partition].opened.insert(start)
  }

  /// Sets `_twrownum` of the closings of any partitions.
  /// - Precondition: their partitions have had no input since they were found.
  func countRows(of events: inout [TriggerEvent]) {
    var rows: [WindowedQuery.Row] = []
    rows.reserveCapacity(events.count)
    for index in events.indices where events[index].place != nil {
      let (start, end) = (events[index].occasion.start, events[index].occasion.end)
      rows.append(
        WindowedQuery.Row(partition: events[index].partition, start: start, end: end, place: events[index].place))
    }
    var counts = book.rowCounts(of: rows).makeIterator()
    for index in events.indices where events[index].place != nil {
      events[index].occasion.rowCount = Int64(counts.next() ?? 0)
      events[index].place = nil
    }
  }
}
