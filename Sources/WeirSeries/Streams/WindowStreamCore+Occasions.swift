import WeirTables

// The windows of one partition of a trigger, as the events that its query runs for.
extension WindowStreamCore {
  private var windowCount: Int { book.keys.isEmpty ? 0 : book.windowCount(of: 0) }

  /// Ascending.
  private var changedStarts: [Int64] { changes.sorted().map(\.start) }

  var lastWindow: SeriesWindow? { windowCount > 0 ? book.window(windowCount - 1, of: 0) : nil }

  /// No row of an open window is earlier.
  var firstOpenTick: Int64 {
    guard let limit = threshold else { return .min }
    if case .interval(let rule) = query.program.rule {
      return rule.firstStart(reaching: limit + (query.program.closesWithLastRow ? 1 : 0))
    }
    let place = windowCount > 0 ? firstOpenPlace(in: 0, limit) : 0
    return place < windowCount ? min(limit, book.window(place, of: 0).start) : limit
  }

  /// The rule of the intervals, if those without rows are events too.
  private var gaplessRule: IntervalRule? {
    if fillsTail, case .interval(let rule) = query.program.rule { rule } else { nil }
  }

  /// The events that the input since the last call has caused: first the openings, then the closings.
  /// - Parameter opened: the starts of the windows whose opening was an event.
  func takeOccasions(_ plan: EventPlan, opened: inout SortedTimes, now: Int64) throws -> [StreamOccasion] {
    collectChanges()
    defer { finalWindows = nil }
    if plan.follows(.open) { update(&opened) } else { recalledStarts = [] }
    if plan.readsPrevious {
      // An interval keeps its bounds when it gets more rows.
      let moved = changedStarts.filter { !(query.program.rule.isInterval && opened.contains($0) && hasWindow($0)) }
      for start in successors(of: moved) {
        changes.insert(start, in: 0)
        _ = opened.remove(start)
      }
    }
    let openings = plan.follows(.open) ? takeOpenings(plan, &opened) : []
    if isTrigger { noteClosedGap() }
    let closings = try takeClosings(now: now)
    if plan.follows(.open), allowsHorizons { noteClosed(closings.map(\.start), in: &opened) }
    return withPrevious(openings + (plan.follows(.close) ? closings : []), plan)
  }

  /// Drops the events of the input since the last call.
  func discardOccasions(_ plan: EventPlan, opened: inout SortedTimes, now: Int64) throws {
    collectChanges()
    guard plan.follows(.open), allowsHorizons else { return try discardOutput(now: now) }
    update(&opened)
    let changed = changedStarts
    try discardOutput(now: now)
    noteClosed(changed, in: &opened)
  }

  // Of the closed windows, exactly those that exist count as opened. So that is known when they are read back.

  private func update(_ opened: inout SortedTimes) {
    opened.formUnion(recalledStarts)
    recalledStarts = []
    guard allowsHorizons, isTrigger, !changes.isEmpty else { return }
    guard gaplessRule != nil else {
      for start in changedStarts {
        let window = place(of: start, in: 0).map { book.window($0, of: 0) }
        if window.map(query.program.qualifies) != true { _ = opened.remove(start) }
      }
      return
    }
    let first = windowCount > 0 ? book.window(0, of: 0).start : .max
    if horizons[0] == nil { _ = opened.replace(after: .min, before: first, with: []) }
  }

  private func noteClosed(_ starts: [Int64], in opened: inout SortedTimes) {
    guard let limit = threshold else { return }
    for start in starts where written[0].contains(start) {
      if place(of: start, in: 0).map({ isClosed($0, 0, limit) }) != false { opened.insert(start) }
    }
  }

  private func hasWindow(_ start: Int64) -> Bool {
    let place = book.place(of: start, in: 0)
    return place < windowCount && book.window(place, of: 0).start == start
  }

  /// Marks the next interval after all rows as changed when it closes. No row of a window tells of that.
  private func noteClosedGap() {
    guard let rule = gaplessRule, let last = lastWindow, let limit = threshold else { return }
    let start = rule.next(after: max(last.start, written[0].times.last ?? .min))
    if query.program.closingTick(of: SeriesWindow(start: start, end: rule.end(of: start))) < limit {
      changes.insert(start, in: 0)
    }
  }

  private func takeOpenings(_ plan: EventPlan, _ opened: inout SortedTimes) -> [StreamOccasion] {
    var found: [StreamOccasion] = []
    let firstStart = max(horizons[0]?.firstStart ?? .min, firstWritableStart(in: 0))
    for start in changedStarts where start >= firstStart && !opened.contains(start) {
      guard hasWindow(start) else { continue }
      let place = book.place(of: start, in: 0)
      let window = book.window(place, of: 0)
      guard plan.isFormat4 ? !window.isLeftOut : query.program.qualifies(window) else { continue }
      guard !plan.isFormat4 else {
        opened.insert(start)
        found.append(StreamOccasion(event: .open, start: start, end: window.end))
        continue
      }
      for window in emptyIntervals(around: place) + [window]
      where !opened.contains(window.start) && window.start >= firstWritableStart(in: 0) {
        opened.insert(window.start)
        // Later rows of the same statement must not show in the event.
        let end = query.program.rule.isInterval ? window.end : window.start
        let last = query.program.rule.isInterval ? window.end - 1 : window.end
        found.append(StreamOccasion(event: .open, start: window.start, end: end, bounds: window.start...last))
      }
    }
    return found.sorted { $0.start < $1.start }
  }

  /// The intervals without rows that adjoin a window and lie between it and another one.
  private func emptyIntervals(around place: Int) -> [SeriesWindow] {
    guard let rule = gaplessRule, !skipsGaps else { return [] }
    return [place, place + 1].filter { $0 > 0 && $0 < windowCount }.flatMap { place in
      let (before, after) = (book.window(place - 1, of: 0).start, book.window(place, of: 0).start)
      return intervals(from: rule.next(after: before), before: after, rule)
    }
  }

  /// Consecutive intervals; none for a gap that is too long to be filled.
  private func intervals(from first: Int64, before end: Int64, _ rule: IntervalRule) -> [SeriesWindow] {
    guard rule.stepCount(from: first, to: end) <= gapMax else { return [] }
    let starts = sequence(first: first, next: rule.next(after:)).prefix { $0 < end }
    return starts.map { SeriesWindow(start: $0, end: rule.end(of: $0)) }
  }

  private func takeClosings(now: Int64) throws -> [StreamOccasion] {
    var found: [StreamOccasion] = []
    let (known, changed) = (written.first, SortedTimes(changedStarts))
    var empties: Set<Int64> = []
    for output in try output(now: now) {
      for row in output.parts.flatMap(\.rows) {
        let values = output.columns.map { Scalar($0, at: row).tick }
        // Nothing has changed in a window that had no rows before.
        let isEmpty = Scalar(output.columns[2], at: row).isNull
        if isEmpty, known?.contains(values[0]) == true, !changed.contains(values[0]) { continue }
        // A gap is filled once for each of its neighbours that has changed.
        if isEmpty, !empties.insert(values[0]).inserted { continue }
        found.append(StreamOccasion(event: .close, start: values[0], end: values[1], rowCount: values[2]))
      }
      // The first windows of a partition are not filled when they lose their rows.
      guard let rule = gaplessRule else { continue }
      for start in output.parts.flatMap(\.removed).map(\.time) where changed.contains(start) {
        found.append(StreamOccasion(event: .close, start: start, end: rule.end(of: start)))
      }
    }
    return found
  }

  /// The closings that the open windows would have now. The windows stay open.
  func earlyClosings(_ plan: EventPlan, now: Int64) throws -> [StreamOccasion] {
    guard plan.options.events.contains(.close), let limit = threshold else { return [] }
    let first = windowCount > 0 ? firstOpenPlace(in: 0, limit) : 0
    var rows: [WindowedQuery.Row] = []
    for place in first..<windowCount {
      let window = book.window(place, of: 0)
      guard query.program.qualifies(window) else { continue }
      if let rule = gaplessRule, place > 0 {
        let gap = intervals(from: rule.next(after: book.window(place - 1, of: 0).start), before: window.start, rule)
        for empty in gap where query.program.closingTick(of: empty) >= limit {
          rows.append(WindowedQuery.Row(partition: 0, start: empty.start, end: empty.end, place: nil))
        }
      }
      rows.append(WindowedQuery.Row(partition: 0, start: window.start, end: window.end, place: place))
    }
    guard !rows.isEmpty else { return [] }
    let counts = try query.columns(of: rows, book, now: clock.precision.ticks(ofNanoseconds: now))[2]
    let closings = rows.enumerated().map { index, row in
      StreamOccasion(event: .close, start: row.start, end: row.end, rowCount: Scalar(counts, at: index).tick)
    }
    return withPrevious(closings, plan)
  }

  // MARK: The previous window

  /// The starts of the windows whose `_tpre_wstart` and `_tpre_wend` may change with some windows.
  private func successors(of starts: [Int64]) -> [Int64] {
    starts.compactMap { start in
      let later = (book.place(of: start + 1, in: 0)..<windowCount).lazy.map { self.book.window($0, of: 0) }
      return later.first(where: query.program.qualifies)?.start
    }
  }

  private func withPrevious(_ occasions: [StreamOccasion], _ plan: EventPlan) -> [StreamOccasion] {
    guard plan.readsPrevious else { return occasions }
    return occasions.map { occasion in
      let earlier = (0..<book.place(of: occasion.start, in: 0)).reversed().lazy.map { self.book.window($0, of: 0) }
      var occasion = occasion
      occasion.previous = earlier.first(where: query.program.qualifies)
      if let rule = gaplessRule, occasion.previous != nil {
        let start = rule.previous(before: occasion.start)
        occasion.previous = SeriesWindow(start: start, end: rule.end(of: start))
      }
      return occasion
    }
  }
}
