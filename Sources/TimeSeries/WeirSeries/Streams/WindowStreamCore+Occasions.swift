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
  /// See `LegacyRules.writesTriggersAsWindows`.
  let writesAsWindows: Bool
  /// Whether a row in an open window can cause an event, or start a timer.
  let followsOpenWindows: Bool

  init(_ plan: EventPlan) {
    followsOpenings = plan.follows(.open)
    followsClosings = plan.follows(.close)
    computesOpenings = plan.options.events.contains(.open)
    computesClosings = plan.options.events.contains(.close)
    readsPrevious = plan.readsPrevious
    opensAtOnce = plan.legacy.opensWindowsAtOnce
    writesAsWindows = plan.legacy.writesTriggersAsWindows
    followsOpenWindows = followsOpenings || readsPrevious || opensAtOnce || plan.options.windows.trigger != .windowClose
  }
}

/// An event, and the partition that has it.
struct TriggerEvent {
  let partition: Int
  var occasion: StreamOccasion
  /// The index of a closed window whose rows are still to be counted: see `WindowStreamCore.countRows`.
  var place: Int?
}

/// The events of several partitions, and the buffers that their steps share.
struct EventDraft {
  var events: [TriggerEvent] = []
  fileprivate var starts: [Int64] = []
  fileprivate var output = WindowStreamCore.Draft()

  mutating func append(_ occasions: [StreamOccasion], in partition: Int) {
    for occasion in occasions { events.append(TriggerEvent(partition: partition, occasion: occasion)) }
  }
}

// The windows of the selected partition of a trigger, as the events that its query runs for.
extension WindowStreamCore {
  private var partition: Int {
    guard let selected else { preconditionFailure("no partition is selected") }
    return selected
  }

  private var rules: EventRules {
    guard let eventRules else { preconditionFailure("the windows belong to no trigger") }
    return eventRules
  }

  private var windowCount: Int { book.windowCount(of: partition) }

  private func window(_ place: Int) -> SeriesWindow { book.window(place, of: partition) }

  /// Ascending.
  private var changedStarts: [Int64] { agenda.changes.sorted().map(\.start) }

  var lastWindow: SeriesWindow? { windowCount > 0 ? window(windowCount - 1) : nil }

  /// No row of an open window is earlier.
  var firstOpenTick: Int64 { threshold.map { book.firstOpenTick(in: partition, $0) } ?? .min }

  /// The rule of the intervals, if those without rows are events too.
  private var gaplessRule: IntervalRule? {
    if fillsTail, case .interval(let rule) = query.program.rule { rule } else { nil }
  }

  /// Adds the events that the input since the last call has caused: first the openings, then the closings.
  func findEvents(_ draft: inout EventDraft) throws {
    collectChanges()
    defer { finalWindows = nil }
    let (rules, partition, first) = (rules, partition, draft.events.count)
    if rules.followsOpenings { updateOpened() }
    if rules.readsPrevious {
      // An interval keeps its bounds when it gets more rows.
      let isInterval = query.program.rule.isInterval
      let moved = changedStarts.filter { !(isInterval && states[partition].opened.contains($0) && hasWindow($0)) }
      for start in successors(of: moved) {
        agenda.changes.insert(start, in: partition)
        _ = states[partition].opened.remove(start)
      }
    }
    if rules.followsOpenings { draft.append(takeOpenings(), in: partition) }
    var firstClosing = draft.events.count
    try takeClosings(&draft, fillsGap: isTrigger)
    // Nested windows have no `readRows`. The empty intervals at the end of an outer window only close.
    if rules.followsOpenings, isTrigger, fillsTail, readRows != nil {
      let openings = openEmptyIntervals(among: draft.events[firstClosing...])
      draft.events.insert(contentsOf: openings, at: firstClosing)
      firstClosing += openings.count
    }
    timelines[partition].isSettled = !skipsGaps
    if rules.followsOpenings, allowsHorizons { noteClosed(draft.events[firstClosing...].map(\.occasion.start)) }
    if !rules.followsClosings { draft.events.removeSubrange(firstClosing...) }
    guard rules.readsPrevious else { return }
    for index in first..<draft.events.count { addPrevious(to: &draft.events[index].occasion) }
  }

  /// `findEvents` for a single partition.
  func takeOccasions() throws -> [StreamOccasion] {
    var draft = EventDraft()
    try findEvents(&draft)
    countRows(of: &draft.events)
    return draft.events.map(\.occasion)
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

  /// Drops the events of the input since the last call.
  func discardEvents() throws {
    collectChanges()
    let notesOpenings = rules.followsOpenings && allowsHorizons
    if notesOpenings { updateOpened() }
    let changed = notesOpenings ? changedStarts : []
    var draft = EventDraft()
    try takeClosings(&draft, fillsGap: false)
    noteClosed(changed)
  }

  // MARK: Results of removed rows

  /// Notes that rows of the selected partition go without an event, whether they are in memory or not.
  func noteSilentRemoval() {
    guard let selected, states[selected][.firstEventStart] != nil else { return }
    states[selected][.silentEnd] = firstOpenTick
  }

  /// The intervals before the first remaining window that have had their events. `written` begins with that window, so
  /// a late row before them would otherwise replace their results with empty ones.
  func startsOfKeptResults(in partition: Int) -> Range<Int64> {
    guard let end = states[partition][.silentEnd], let first = states[partition][.firstEventStart],
      states[partition].horizon == nil
    else {
      return 0..<0
    }
    return first..<max(first, min(end, states[partition].written.times.first ?? .max))
  }

  // MARK: Openings

  // Of the closed windows, exactly those that exist count as opened. So that is known when they are read back.

  private func updateOpened() {
    guard allowsHorizons, isTrigger, !agenda.changes.isEmpty else { return }
    guard fillsTail else {
      for start in changedStarts {
        let window = place(of: start, in: partition).map(window)
        if window.map(query.program.qualifies) != true { _ = states[partition].opened.remove(start) }
      }
      return
    }
    let first = windowCount > 0 ? window(0).start : .max
    if states[partition].horizon == nil { _ = states[partition].opened.replace(after: .min, before: first, with: []) }
  }

  private func noteClosed(_ starts: [Int64]) {
    guard let limit = threshold else { return }
    for start in starts where states[partition].written.contains(start) {
      if place(of: start, in: partition).map({ book.isClosed($0, partition, limit) }) != false {
        states[partition].opened.insert(start)
      }
    }
  }

  private func hasWindow(_ start: Int64) -> Bool { place(of: start, in: partition) != nil }

  private func takeOpenings() -> [StreamOccasion] {
    var found: [StreamOccasion] = []
    let (partition, firstWritable) = (partition, firstWritableStart(in: partition))
    let firstStart = max(states[partition].horizon?.firstStart ?? .min, firstWritable)
    let kept = startsOfKeptResults(in: partition)
    for start in changedStarts where start >= firstStart && !states[partition].opened.contains(start) {
      guard let place = place(of: start, in: partition) else { continue }
      let window = window(place)
      guard rules.opensAtOnce ? !window.isLeftOut : query.program.qualifies(window) else { continue }
      guard !rules.opensAtOnce else {
        states[partition].opened.insert(start)
        found.append(StreamOccasion(event: .open, start: start, end: window.end))
        continue
      }
      for window in emptyIntervals(around: place) + [window]
      where !states[partition].opened.contains(window.start) && window.start >= firstWritable {
        states[partition].opened.insert(window.start)
        if window.start != start, kept.contains(window.start) { continue }
        // Later rows of the same statement must not show in the event.
        let end = query.program.rule.isInterval ? window.end : window.start
        let last = query.program.rule.isInterval ? window.end - 1 : window.end
        found.append(StreamOccasion(event: .open, start: window.start, end: end, bounds: window.start...last))
      }
    }
    return found.sorted { $0.start < $1.start }
  }

  /// An interval without rows opens with the next window, or when it closes before that window has a row.
  private func openEmptyIntervals(among closings: ArraySlice<TriggerEvent>) -> [TriggerEvent] {
    closings.compactMap { closing in
      let (start, end) = (closing.occasion.start, closing.occasion.end)
      guard closing.place == nil, states[partition].written.contains(start), !states[partition].opened.contains(start)
      else {
        return nil
      }
      states[partition].opened.insert(start)
      let opening = StreamOccasion(event: .open, start: start, end: end, bounds: start...end - 1)
      return TriggerEvent(partition: partition, occasion: opening)
    }
  }

  /// The intervals without rows that adjoin a window and lie between it and another one.
  private func emptyIntervals(around place: Int) -> [SeriesWindow] {
    guard let rule = gaplessRule, !skipsGaps else { return [] }
    return [place, place + 1].filter { $0 > 0 && $0 < windowCount }.flatMap { place in
      intervals(from: rule.next(after: window(place - 1).start), before: window(place).start, rule)
    }
  }

  /// Consecutive intervals; none for a gap that is too long to be filled.
  private func intervals(from first: Int64, before end: Int64, _ rule: IntervalRule) -> [SeriesWindow] {
    guard rule.stepCount(from: first, to: end) <= gapMax else { return [] }
    let starts = sequence(first: first, next: rule.next(after:)).prefix { $0 < end }
    return starts.map { SeriesWindow(start: $0, end: rule.end(of: $0)) }
  }

  // MARK: Closings

  /// - Parameter fillsGap: whether intervals without rows that the watermark has passed are closings, too.
  private func takeClosings(_ draft: inout EventDraft, fillsGap: Bool) throws {
    guard let limit = threshold else { return }
    let (partition, due) = (partition, agenda.clockRule.takeDue())
    draft.starts.removeAll(keepingCapacity: true)
    appendClosedStarts(in: partition, limit, to: &draft.starts)
    noteOpenWindows()
    // The gap after a window that is written now is filled with it.
    if fillsGap, fillsTail, draft.starts.last ?? .min <= firstWritableStart(in: partition) { noteClosedGap() }
    defer { agenda.changes.removeAll() }
    for window in agenda.changes.sorted() { draft.starts.append(window.start) }
    // A window that has closed before its `max_delay` has had its event.
    for window in due where !isTrigger || window.start > timelines[partition].closedStart {
      draft.starts.append(window.start)
    }
    guard !draft.starts.isEmpty else { return }
    try draft.starts.sortDistinct()
    draft.output.begin(partition)
    try add(&draft.starts, to: &draft.output, limit, due)
    if draft.output.lines.count > StreamOutput.stepRowsMax {
      try BufferPool.checkRoom(bytes: draft.output.lines.count * StreamOutput.draftRowBytes)
    }
    var lastEmpty = Int64.min
    for line in draft.output.lines where line.isWritten {
      let row = line.row
      if row.place == nil {
        // A gap is filled once for each of its neighbours that has changed.
        guard row.start > lastEmpty else { continue }
        // Nothing has changed in a window that had no rows before.
        guard !line.wasWritten || agenda.changes.contains(row.start, in: partition) else { continue }
        lastEmpty = row.start
      }
      let closing = StreamOccasion(event: .close, start: row.start, end: row.end)
      draft.events.append(TriggerEvent(partition: partition, occasion: closing, place: row.place))
    }
    // The first windows of a partition are not filled when they lose their rows.
    guard !draft.output.removed.isEmpty, let rule = gaplessRule else { return }
    let removed = draft.output.removed.filter { agenda.changes.contains($0, in: partition) }
    draft.append(removed.map { StreamOccasion(event: .close, start: $0, end: rule.end(of: $0)) }, in: partition)
  }

  /// Marks the first interval as changed that has closed after all others. No row of a window tells of that.
  private func noteClosedGap() {
    let closedStart = timelines[partition].closedStart
    var closedCount = book.place(of: closedStart + 1, in: partition)
    while closedCount > 0, window(closedCount - 1).isMissing { closedCount -= 1 }
    guard closedCount > 0, let rule = gaplessRule else { return }
    var start = rule.next(after: max(window(closedCount - 1).start, states[partition].written.times.last ?? .min))
    if case let kept = startsOfKeptResults(in: partition), kept.contains(start) { start = kept.upperBound }
    if start <= closedStart { agenda.changes.insert(start, in: partition) }
  }

  /// The closings that the open windows would have now. The windows stay open.
  func earlyClosings() -> [StreamOccasion] {
    guard rules.computesClosings, let limit = threshold else { return [] }
    var events: [TriggerEvent] = []
    func append(_ window: SeriesWindow, at place: Int?) {
      var closing = StreamOccasion(event: .close, start: window.start, end: window.end)
      if rules.readsPrevious { addPrevious(to: &closing) }
      events.append(TriggerEvent(partition: partition, occasion: closing, place: place))
    }
    for place in book.firstOpenPlace(in: partition, limit)..<windowCount where query.program.qualifies(window(place)) {
      if let rule = gaplessRule, place > 0 {
        let gap = intervals(from: rule.next(after: window(place - 1).start), before: window(place).start, rule)
        for empty in gap where query.program.closingTick(of: empty) >= limit { append(empty, at: nil) }
      }
      append(window(place), at: place)
    }
    countRows(of: &events)
    return events.map(\.occasion)
  }

  /// Notes that the open intervals have results, which must not stay when a delete takes their last rows.
  func noteEarlyResults() {
    guard rules.computesClosings, let limit = threshold else { return }
    for place in book.firstOpenPlace(in: partition, limit)..<windowCount where query.program.qualifies(window(place)) {
      states[partition].written.insert(window(place).start)
    }
  }

  // MARK: The previous window

  /// The starts of the windows whose `_tpre_wstart` and `_tpre_wend` may change with some windows.
  private func successors(of starts: [Int64]) -> [Int64] {
    starts.compactMap { start in
      let later = (book.place(of: start + 1, in: partition)..<windowCount).lazy.map(window)
      return later.first(where: query.program.qualifies)?.start
    }
  }

  private func addPrevious(to occasion: inout StreamOccasion) {
    let earlier = (0..<book.place(of: occasion.start, in: partition)).reversed().lazy.map(window)
    occasion.previous = earlier.first(where: query.program.qualifies)
    if let rule = gaplessRule, occasion.previous != nil {
      let start = rule.previous(before: occasion.start)
      occasion.previous = SeriesWindow(start: start, end: rule.end(of: start))
    }
  }
}
