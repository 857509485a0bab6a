import WeirHost
import WeirTables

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
  fileprivate var output = OutputDraft()

  mutating func append(_ occasions: [StreamOccasion], in partition: Int) {
    for occasion in occasions { events.append(TriggerEvent(partition: partition, occasion: occasion)) }
  }
}

/// Turns the changed windows of the selected partition of a trigger into the events that its query runs for.
///
///     try windows.selecting(partition) { try EventFinder(windows, rules).findEvents(&draft) }
struct EventFinder {
  private let core: WindowStreamCore
  private let rules: EventRules
  private let partition: Int

  init(_ core: WindowStreamCore, _ rules: EventRules) {
    guard let partition = core.selected else { preconditionFailure("no partition is selected") }
    self.core = core
    self.rules = rules
    self.partition = partition
  }

  private var windowCount: Int { core.book.windowCount(of: partition) }

  private func window(_ place: Int) -> SeriesWindow { core.book.window(place, of: partition) }

  /// Ascending.
  private var changedStarts: [Int64] { core.agenda.changes.sorted().map(\.start) }

  var lastWindow: SeriesWindow? { windowCount > 0 ? window(windowCount - 1) : nil }

  /// Adds the events that the input since the last call has caused: first the openings, then the closings.
  /// - Parameter isRecalculation: whether the open windows stay as they are.
  func findEvents(_ draft: inout EventDraft, isRecalculation: Bool = false) throws {
    core.collectChanges()
    defer { core.finalWindows = nil }
    let first = draft.events.count
    if rules.followsOpenings { updateOpened() }
    if rules.readsPrevious {
      let moved = changedStarts.filter {
        !core.states[partition].opened.contains($0) || !core.book.hasSettledWindow(at: $0, in: partition)
      }
      for start in successors(of: moved) {
        let window = WindowID(partition: partition, start: start)
        if isRecalculation, let limit = core.threshold, core.isOpen(window, limit) { continue }
        core.agenda.changes.insert(start, in: partition)
        _ = core.states[partition].opened.remove(start)
      }
    }
    if rules.followsOpenings { draft.append(takeOpenings(), in: partition) }
    var firstClosing = draft.events.count
    try takeClosings(&draft, fillsGap: !rules.writesAsWindows && !core.isDetached)
    // The empty intervals at the end of an outer window only close.
    if rules.followsOpenings, !rules.writesAsWindows, core.gaps != nil, !rules.isNested {
      let openings = openEmptyIntervals(among: draft.events[firstClosing...])
      draft.events.insert(contentsOf: openings, at: firstClosing)
      firstClosing += openings.count
    }
    core.timelines[partition].isSettled = !core.skipsGaps
    if rules.followsOpenings, core.allowsHorizons { noteClosed(draft.events[firstClosing...].map(\.occasion.start)) }
    if !rules.followsClosings { draft.events.removeSubrange(firstClosing...) }
    guard rules.readsPrevious else { return }
    for index in first..<draft.events.count { addPrevious(to: &draft.events[index].occasion) }
  }

  /// `findEvents` for a single partition.
  func takeOccasions(isRecalculation: Bool = false) throws -> [StreamOccasion] {
    var draft = EventDraft()
    try findEvents(&draft, isRecalculation: isRecalculation)
    core.countRows(of: &draft.events)
    return draft.events.map(\.occasion)
  }

  /// Drops the events of the input since the last call.
  func discardEvents() throws {
    core.collectChanges()
    let notesOpenings = rules.followsOpenings && core.allowsHorizons
    if notesOpenings { updateOpened() }
    let changed = notesOpenings ? changedStarts : []
    var draft = EventDraft()
    try takeClosings(&draft, fillsGap: false)
    if core.gaps != nil, windowCount > 0 {
      // Closed intervals keep their results, also in a gap that has become too long to be filled.
      let (first, last): (Int64, Int64) = (window(0).start, core.timelines[partition].closedStart)
      core.states[partition].written.formUnion(draft.output.removed.filter { $0 > first && $0 <= last })
    }
    noteClosed(changed)
  }

  // MARK: Openings

  // A closed window counts as opened exactly if it exists, so a window that is read back needs no stored mark.

  /// The index of the window that opens at a start. Of several, that is the first one that is long enough.
  private func openingPlace(at start: Int64) -> Int? {
    guard let first = core.place(of: start, in: partition) else { return nil }
    guard core.query.program.outputsEqualStarts else { return first }
    return (first..<core.book.place(of: start + 1, in: partition)).first { core.query.program.qualifies(window($0)) }
      ?? first
  }

  private func updateOpened() {
    guard core.allowsHorizons, !rules.writesAsWindows, !core.agenda.changes.isEmpty else { return }
    guard core.gaps != nil else {
      for start in changedStarts {
        let window = openingPlace(at: start).map(window)
        if window.map(core.query.program.qualifies) != true { _ = core.states[partition].opened.remove(start) }
      }
      return
    }
    let first = windowCount > 0 ? window(0).start : .max
    if core.states[partition].horizon == nil {
      _ = core.states[partition].opened.replace(after: .min, before: first, with: [])
    }
  }

  private func noteClosed(_ starts: [Int64]) {
    guard let limit = core.threshold else { return }
    for start in starts where core.states[partition].written.contains(start) {
      if core.place(of: start, in: partition).map({ core.book.isClosed($0, partition, limit) }) != false {
        core.states[partition].opened.insert(start)
      }
    }
  }

  private func takeOpenings() -> [StreamOccasion] {
    var found: [StreamOccasion] = []
    let firstWritable = core.firstWritableStart(in: partition)
    let firstStart = max(core.states[partition].horizon?.firstStart ?? .min, firstWritable)
    let kept = core.states[partition].startsOfKeptResults
    let end: Int64 = core.firstWithheldStart(in: partition) ?? .max
    for start in changedStarts
    where start >= firstStart && start < end && !core.states[partition].opened.contains(start) {
      guard let place = openingPlace(at: start) else { continue }
      let window = window(place)
      guard rules.opensAtOnce ? !window.isLeftOut : core.query.program.qualifies(window) else { continue }
      guard !rules.opensAtOnce else {
        core.states[partition].opened.insert(start)
        found.append(StreamOccasion(event: .open, start: start, end: window.end))
        continue
      }
      for window in emptyIntervals(around: place) + [window]
      where !core.states[partition].opened.contains(window.start) && window.start >= firstWritable {
        core.states[partition].opened.insert(window.start)
        if window.start != start, kept.contains(window.start) { continue }
        // Later rows of the same statement must not show in the event.
        let (end, last) = core.book.opening(of: window)
        found.append(StreamOccasion(event: .open, start: window.start, end: end, bounds: window.start...last))
      }
    }
    return found.sorted { $0.start < $1.start }
  }

  /// An interval without rows opens with the next window, or when it closes before that window has a row.
  private func openEmptyIntervals(among closings: ArraySlice<TriggerEvent>) -> [TriggerEvent] {
    closings.compactMap { closing in
      let (start, end) = (closing.occasion.start, closing.occasion.end)
      guard closing.place == nil, core.states[partition].written.contains(start),
        !core.states[partition].opened.contains(start)
      else {
        return nil
      }
      core.states[partition].opened.insert(start)
      let opening = StreamOccasion(event: .open, start: start, end: end, bounds: start...end - 1)
      return TriggerEvent(partition: partition, occasion: opening)
    }
  }

  /// The intervals without rows that adjoin a window and lie between it and another one.
  private func emptyIntervals(around place: Int) -> [SeriesWindow] {
    guard let rule = core.gaps?.rule, !core.skipsGaps else { return [] }
    return [place, place + 1].filter { $0 > 0 && $0 < windowCount }.flatMap { place in
      intervals(from: rule.next(after: window(place - 1).start), before: window(place).start, rule)
    }
  }

  /// Consecutive intervals; none for a gap that is too long to be filled.
  private func intervals(from first: Int64, before end: Int64, _ rule: IntervalRule) -> [SeriesWindow] {
    guard rule.stepCount(from: first, to: end) <= StreamGap.eventsMax else { return [] }
    let starts = sequence(first: first, next: rule.next(after:)).prefix { $0 < end }
    return starts.map { SeriesWindow(start: $0, end: rule.end(of: $0)) }
  }

  // MARK: Closings

  /// - Parameter fillsGap: whether intervals without rows that the watermark has passed are closings, too.
  private func takeClosings(_ draft: inout EventDraft, fillsGap: Bool) throws {
    guard let limit = core.threshold else { return }
    let due = core.agenda.clockRule.takeDue()
    draft.starts.removeAll(keepingCapacity: true)
    core.appendClosedStarts(in: partition, limit, to: &draft.starts)
    let closedBefore: Int64 = core.timelines[partition].closedStart
    core.noteOpenWindows()
    if fillsGap, core.gaps != nil { noteClosedEarlyResults(after: closedBefore) }
    // The gap after a window that is written now is filled with it.
    if fillsGap, core.gaps != nil, draft.starts.last ?? .min <= core.firstWritableStart(in: partition) {
      noteClosedGap()
    }
    defer { core.agenda.changes.removeAll() }
    for window in core.agenda.changes.sorted() { draft.starts.append(window.start) }
    // A window that has closed before its `max_delay` has had its event.
    for window in due where rules.writesAsWindows || window.start > core.timelines[partition].closedStart {
      draft.starts.append(window.start)
    }
    // An open window may have the start of a closed one, which must not repeat its event.
    let last = WindowID(partition: partition, start: core.timelines[partition].closedStart)
    let sharesStart = due.contains(last) && !draft.starts.contains(last.start) && core.isOpen(last, limit)
    if sharesStart { draft.starts.append(last.start) }
    guard !draft.starts.isEmpty else { return }
    try draft.starts.sortDistinct()
    draft.output.begin(partition)
    try core.add(&draft.starts, to: &draft.output, limit, due)
    if draft.output.lines.count > StreamOutput.stepRowsMax {
      try BufferPool.checkRoom(bytes: draft.output.lines.count * StreamOutput.draftRowBytes)
    }
    var lastEmpty = Int64.min
    for line in draft.output.lines where line.isWritten {
      let row = line.row
      if sharesStart, row.start == last.start, let place = row.place, core.book.isClosed(place, partition, limit) {
        continue
      }
      if row.place == nil {
        // A gap is filled once for each of its neighbours that has changed.
        guard row.start > lastEmpty else { continue }
        // Nothing has changed in a window that had no rows before.
        guard !line.wasWritten || core.agenda.changes.contains(row.start, in: partition) else { continue }
        lastEmpty = row.start
      }
      let closing = StreamOccasion(event: .close, start: row.start, end: row.end)
      draft.events.append(TriggerEvent(partition: partition, occasion: closing, place: row.place))
    }
    // The first windows of a partition are not filled when they lose their rows.
    guard !draft.output.removed.isEmpty, let rule = core.gaps?.rule else { return }
    let removed = draft.output.removed.filter { core.agenda.changes.contains($0, in: partition) }
    draft.append(removed.map { StreamOccasion(event: .close, start: $0, end: rule.end(of: $0)) }, in: partition)
  }

  /// Marks the intervals as changed that have just closed, and that `max_delay` or the history has computed before.
  /// An interval without rows would otherwise seem to have had its closing event.
  private func noteClosedEarlyResults(after closedBefore: Int64) {
    guard core.states[partition].written.times.last ?? .min > closedBefore else { return }
    let closedStart: Int64 = core.timelines[partition].closedStart
    let written: [Int64] = core.states[partition].written.times
    for start in written[written.partitionPoint(where: { $0 <= closedBefore })...] {
      guard start <= closedStart else { return }
      core.agenda.changes.insert(start, in: partition)
    }
  }

  /// Marks the first interval as changed that has closed after all others. No row of a window tells of that.
  private func noteClosedGap() {
    let closedStart = core.timelines[partition].closedStart
    var closedCount = core.book.place(of: closedStart + 1, in: partition)
    while closedCount > 0, window(closedCount - 1).isMissing { closedCount -= 1 }
    guard closedCount > 0, let rule = core.gaps?.rule else { return }
    var start = rule.next(after: max(window(closedCount - 1).start, core.states[partition].written.times.last ?? .min))
    if case let kept = core.states[partition].startsOfKeptResults, kept.contains(start) { start = kept.upperBound }
    if start <= closedStart { core.agenda.changes.insert(start, in: partition) }
  }

  /// Marks the computed windows over deleted rows as changed. The query also reads rows that the book has not counted.
  func noteDeletedRows(at ticks: [Int64], expiry: Int64, now: Int64) throws {
    var ticks: [Int64] = ticks
    try ticks.sortDistinct()
    guard let limit = core.threshold, let first = ticks.first, let last = ticks.last else { return }
    let hasDelay: Bool = if case .maxDelay = core.options.trigger { true } else { false }
    for place in core.book.firstPlace(overlapping: core.book.widened(first...last), in: partition)..<windowCount {
      try Interruption.check()
      let own: SeriesWindow = window(place)
      guard own.start <= last else { break }
      let hasResult: Bool =
        core.book.isClosed(own, at: place, in: partition, limit)
        ? core.query.program.shows(own) : hasDelay && core.states[partition].written.contains(own.start)
      guard hasResult, own.start >= expiry,
        ticks[ticks.partitionPoint(where: { $0 < own.start })] <= core.book.opening(of: own).lastTick
      else { continue }
      core.agenda.changes.insert(own.start, in: partition)
    }
    if let rule = core.gaps?.rule { try noteIntervals(over: ticks, rule, expiry: expiry, limit) }
    core.noteDelays(now)
  }

  /// Marks the closed intervals over some ascending ticks as changed, from the partition's first event on.
  private func noteIntervals(over ticks: [Int64], _ rule: IntervalRule, expiry: Int64, _ limit: Int64) throws {
    let firstWritten: Int64 = core.states[partition].written.times.first ?? .max
    let firstEvent: Int64 = min(firstWritten, core.states[partition][.firstEventStart] ?? .max)
    let lowest: Int64 = max(firstEvent, expiry, core.firstWritableStart(in: partition))
    var known: Int64 = lowest.clampedDifference(1)
    var leading: [Int64] = []
    for tick in ticks where tick > known {
      try Interruption.check()
      for start in rule.starts(over: tick, after: known).reversed() {
        known = start
        guard core.query.program.closingTick(of: SeriesWindow(start: start, end: rule.end(of: start))) < limit else {
          break
        }
        core.agenda.changes.insert(start, in: partition)
        if start < firstWritten { leading.append(start) }
      }
    }
    // An interval before the first window has its event when it leaves `written`.
    if core.states[partition].horizon == nil { core.states[partition].written.formUnion(leading) }
  }

  /// The closings that the open windows would have without a watermark. The windows stay open.
  /// - Parameter endsAll: whether a window also closes that only further rows would end.
  func earlyClosings(endsAll: Bool = false) -> [StreamOccasion] {
    guard rules.computesClosings, let limit = core.threshold else { return [] }
    var events: [TriggerEvent] = []
    func append(_ window: SeriesWindow, at place: Int?) {
      var closing = StreamOccasion(event: .close, start: window.start, end: window.end)
      if rules.readsPrevious { addPrevious(to: &closing) }
      events.append(TriggerEvent(partition: partition, occasion: closing, place: place))
    }
    for place in core.book.firstOpenPlace(in: partition, limit)..<windowCount
    where core.query.program.qualifies(window(place))
      && (endsAll || core.query.program.rule.isInterval || core.book.isClosed(place, partition, .max))
    {
      if let rule = core.gaps?.rule, place > 0 {
        let gap = intervals(from: rule.next(after: window(place - 1).start), before: window(place).start, rule)
        for empty in gap where core.query.program.closingTick(of: empty) >= limit { append(empty, at: nil) }
      }
      append(window(place), at: place)
    }
    core.countRows(of: &events)
    return events.map(\.occasion)
  }

  /// Notes that the open intervals have results, which must not stay when a delete takes their last rows.
  func noteEarlyResults() {
    guard rules.computesClosings, let limit = core.threshold else { return }
    for place in core.book.firstOpenPlace(in: partition, limit)..<windowCount
    where core.query.program.qualifies(window(place)) {
      core.states[partition].written.insert(window(place).start)
    }
  }

  // MARK: The previous window

  /// The starts of the windows whose `_tpre_wstart` and `_tpre_wend` may change with some windows.
  private func successors(of starts: [Int64]) -> [Int64] {
    starts.compactMap { start in
      let later = (core.book.place(of: start + 1, in: partition)..<windowCount).lazy.map(window)
      return later.first(where: core.query.program.qualifies)?.start
    }
  }

  private func addPrevious(to occasion: inout StreamOccasion) {
    let earlier = (0..<core.book.place(of: occasion.start, in: partition)).reversed().lazy.map(window)
    occasion.previous = earlier.first(where: core.query.program.qualifies)
    if let rule = core.gaps?.rule, occasion.previous != nil {
      let start = rule.previous(before: occasion.start)
      occasion.previous = SeriesWindow(start: start, end: rule.end(of: start))
    }
  }
}
