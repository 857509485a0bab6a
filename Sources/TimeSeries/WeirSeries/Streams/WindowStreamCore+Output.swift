import WeirHost
import WeirTables

// Which windows are written, and which rows are no more.
extension WindowStreamCore {
  /// A row of the output, or a neighbour that is only looked at.
  struct Line {
    let row: WindowedQuery.Row
    var isWritten: Bool
    /// For an empty interval of a trigger: whether it was written before.
    var wasWritten = false
  }

  /// One step of output, partition by partition.
  struct Draft {
    /// The partition whose lines are being added.
    var partition = 0
    var lines: [Line] = []
    /// Lines that fill each other's gaps.
    var runs: [Range<Int>] = []
    /// The starts of the present partition's windows that are no more.
    var removed: [Int64] = []
    var parts: [StreamTarget.Part] = []
    /// The number of lines of the earlier partitions.
    var endedCount = 0
    /// Buffers of `fill`: the indices of the windows around some gaps, and the starts of the lines that are written.
    fileprivate var neighbours: [Int] = []
    fileprivate var starts: [Int64] = []

    /// Empties the draft for the only partition of a step.
    mutating func begin(_ partition: Int) {
      self.partition = partition
      lines.removeAll(keepingCapacity: true)
      runs.removeAll(keepingCapacity: true)
      removed.removeAll(keepingCapacity: true)
    }
  }

  private enum Visibility {
    case shown, hidden
    /// What was written stays until its time has come.
    case unchanged
  }

  /// Starts the timers of `max_delay` for the open windows that have changed.
  func noteDelays(_ now: Int64) {
    guard case .maxDelay = options.trigger else { return }
    collectChanges()
    guard let limit = threshold else { return }
    for window in agenda.changes.sorted() where isOpen(window, limit) { agenda.clockRule.note(window, now: now) }
  }

  private func isOpen(_ window: WindowID, _ limit: Int64) -> Bool {
    guard let place = place(of: window.start, in: window.partition) else { return false }
    guard query.program.rule.isInterval else { return !book.isClosed(place, window.partition, limit) }
    // An interval ends with its time, even if it has lost its rows.
    return query.program.closingTick(of: book.window(place, of: window.partition)) >= limit
  }

  /// Moves what the book has noted to `changes`.
  func collectChanges() {
    let changed = book.takeChanges()
    if !changed.isEmpty { agenda.changes.insert(changed) }
    if selected == nil { states.extend(to: book.keys.count) }
  }

  var wakeTime: Int64 { agenda.clockRule.wakeTime }

  /// Output that the clock has made due must not show the rows of later statements.
  var hasComputedOutput: Bool { !agenda.clockRule.due.isEmpty || !agenda.clockRule.passed.isEmpty }

  func wake(now: Int64) throws {
    try lowerHorizons(before: [:], now: clock.precision.ticks(ofNanoseconds: now))
    markShortenedWindows()
    agenda.clockRule.wake(now: now)
    cachedWakeTime = nil
  }

  func output(now: Int64) throws -> [StreamOutput] {
    guard !earlyOutputs.isEmpty else { return try nextOutput(now: now) }
    defer { earlyOutputs = [] }
    return try earlyOutputs + nextOutput(now: now)
  }

  private func nextOutput(now: Int64) throws -> [StreamOutput] {
    let continues = hasMoreOutput
    hasMoreOutput = false
    collectChanges()
    if agenda.clockRule.isForced { return try forcedOutput(now) }
    guard let limit = threshold else { return [] }
    if !continues {
      dueWindows = agenda.clockRule.takeDue()
      // A window that has closed before its `max_delay` is written for that reason, and may be evicted or final now.
      agenda.changes.insert(dueWindows.filter { isOpen($0, limit) })
    }
    while let entry = closing.pop(before: limit) {
      if isCurrent(entry) { agenda.changes.insert(entry.start, in: entry.partition) }
    }
    let evicted = try evictedOutput(now: now)
    let changed = agenda.changes.sorted()
    var (draft, starts, done) = (Draft(), [Int64](), 0)
    defer { agenda.changes.removeFirst(done) }
    while done < changed.count, draft.lines.count < StreamOutput.stepRowsMax {
      draft.partition = changed[done].partition
      starts.removeAll(keepingCapacity: true)
      while done < changed.count, changed[done].partition == draft.partition {
        starts.append(changed[done].start)
        done += 1
      }
      try add(&starts, to: &draft, limit, dueWindows)
      endPartition(&draft)
    }
    hasMoreOutput = done < changed.count
    return try evicted + finished(draft, now)
  }

  // MARK: Windows

  /// The index of the window with a start; nil when there is none.
  func place(of start: Int64, in partition: Int) -> Int? {
    let place = book.place(of: start, in: partition)
    return place < book.windowCount(of: partition) && book.window(place, of: partition).start == start ? place : nil
  }

  /// Whether an entry of `closing` still has the end of its window. One that has moved has got another entry, or has
  /// been written.
  private func isCurrent(_ entry: DueWindow) -> Bool {
    guard !query.program.rule.isInterval else { return true }
    let places = book.place(of: entry.start, in: entry.partition)..<book.place(of: entry.start + 1, in: entry.partition)
    return places.contains { query.program.closingTick(of: book.window($0, of: entry.partition)) == entry.time }
  }

  /// The start of the first open window of a partition; nil without one, and for intervals.
  func firstOpenStart(in partition: Int) -> Int64? {
    guard !query.program.rule.isInterval, partition < book.keys.count, let limit = threshold else { return nil }
    let place = book.firstOpenPlace(in: partition, limit)
    return place < book.windowCount(of: partition) ? book.window(place, of: partition).start : nil
  }

  /// Marks the windows as changed that a silent removal of rows has closed.
  /// - Parameter first: the start of the first window that was open before.
  func markClosedWindows(from first: Int64, in partition: Int) {
    guard let limit = threshold else { return }
    var place = book.place(of: first, in: partition)
    while place < book.windowCount(of: partition), book.isClosed(place, partition, limit) {
      agenda.changes.insert(book.window(place, of: partition).start, in: partition)
      place += 1
    }
  }

  private func row(_ place: Int, _ partition: Int) -> WindowedQuery.Row {
    let window = book.window(place, of: partition)
    return WindowedQuery.Row(partition: partition, start: window.start, end: window.end, place: place)
  }

  /// Earlier windows are final.
  func firstWritableStart(in partition: Int) -> Int64 {
    max(ledger.firstStart, states[partition][.finalStart] ?? .min, finalWindows?.firstStart(in: partition) ?? .min)
  }

  // MARK: Windows that changed

  /// - Parameter starts: the windows of the draft's partition that have changed, ascending.
  func add(_ starts: inout [Int64], to draft: inout Draft, _ limit: Int64, _ due: Set<WindowID>) throws {
    let partition = draft.partition
    if query.program.rule.isState, options.trigger != .atOnce {
      // A new run closes the one before it.
      for index in starts.indices {
        let place = book.place(of: starts[index], in: partition)
        guard place > 0, !(isTrigger && book.isClosed(place - 1, partition, limit)) else { continue }
        let start = book.window(place - 1, of: partition).start
        let hasResult =
          eventRules == nil && options.trigger == .windowClose && states[partition].written.contains(start)
        if !hasResult || !book.isClosed(place - 1, partition, limit) { starts.append(start) }
      }
      try starts.sortDistinct()
    }
    let firstStart = max(states[partition].horizon?.firstStart ?? .min, firstWritableStart(in: partition))
    if firstStart > .min { starts.removeAll { $0 < firstStart } }
    if query.fill != nil { return try fill(&draft, starts, limit, due) }
    for start in starts {
      try Interruption.check()
      let place = place(of: start, in: partition)
      switch place.map({ visibility($0, partition, limit, due) }) ?? .hidden {
      case .shown:
        states[partition].written.insert(start)
        if let place { draft.lines.append(Line(row: row(place, partition), isWritten: true)) }
      case .hidden: if states[partition].written.remove(start) { draft.removed.append(start) }
      case .unchanged: break
      }
      guard query.program.outputsEqualStarts, let place else { continue }
      for later in place + 1..<book.place(of: start + 1, in: partition)
      where visibility(later, partition, limit, due) == .shown {
        states[partition].written.insert(start)
        draft.lines.append(Line(row: row(later, partition), isWritten: true))
      }
    }
  }

  /// Gives the lines that were added last their part of the output.
  private func endPartition(_ draft: inout Draft) {
    let first = draft.parts.last?.rows.upperBound ?? 0
    let count = (draft.endedCount..<draft.lines.count).count { draft.lines[$0].isWritten }
    draft.endedCount = draft.lines.count
    guard count > 0 || !draft.removed.isEmpty else { return }
    draft.parts.append(
      StreamTarget.Part(
        partition: draft.partition, key: isReplaying ? [] : key(draft.partition), rows: first..<first + count,
        removed: draft.removed.map { StreamTarget.RemovedRow(time: $0) }))
    draft.removed = []
  }

  private func visibility(_ place: Int, _ partition: Int, _ limit: Int64, _ due: Set<WindowID>) -> Visibility {
    let window = book.window(place, of: partition)
    guard query.program.shows(window) else {
      let isDue = isTrigger && due.contains(WindowID(partition: partition, start: window.start))
      let isUnfinished = isDue && !query.program.rule.isInterval && !book.isClosed(place, partition, limit)
      return isUnfinished && !window.isLeftOut ? .shown : .hidden
    }
    if case .atOnce = options.trigger { return .shown }
    let isLast = query.program.rule.isState && place == book.windowCount(of: partition) - 1
    if query.program.isClosed(window, isLast: isLast, limit) { return .shown }
    // A state or count window that the watermark has passed waits for rows instead.
    if eventRules == nil, case let tick = query.program.closingTick(of: window), tick >= limit {
      closing.insert(DueWindow(time: tick, partition: partition, start: window.start))
    }
    switch options.trigger {
    case .maxDelay: return due.contains(WindowID(partition: partition, start: window.start)) ? .shown : .unchanged
    case .continuousWindowClose: return window.start <= lastHistoryStart ?? .min ? .shown : .hidden
    default:
      // The last intervals of a trigger's history have results although they are open.
      let hasResult = isTrigger && query.program.rule.isInterval && states[partition].written.contains(window.start)
      return hasResult ? .unchanged : .hidden
    }
  }

  // MARK: Windows without rows

  /// Makes the rows between the windows that are written anew, wherever one of them changed.
  private func fill(_ draft: inout Draft, _ starts: [Int64], _ limit: Int64, _ due: Set<WindowID>) throws {
    guard case .interval(let rule) = query.program.rule else { return }
    let (partition, book) = (draft.partition, book)
    let count = book.windowCount(of: partition)
    func start(_ place: Int) -> Int64 { book.window(place, of: partition).start }
    func isShown(_ place: Int) -> Bool {
      switch visibility(place, partition, limit, due) {
      case .shown: true
      case .hidden: false
      case .unchanged: states[partition].written.contains(start(place))
      }
    }
    let kept = startsOfKeptResults(in: partition)
    var done = Int64.min
    for changed in starts where changed > done {
      try Interruption.check()
      var before = book.place(of: changed, in: partition) - 1
      while before >= 0, !isShown(before) { before -= 1 }
      var after = before + 1
      draft.neighbours.removeAll(keepingCapacity: true)
      if before >= 0 { draft.neighbours.append(before) }
      while after < count {
        if isShown(after) {
          draft.neighbours.append(after)
          if start(after) > changed { break }
        }
        after += 1
      }
      let low = before >= 0 ? start(before) : .min
      let high = after < count ? start(after) : .max
      let first = draft.lines.count
      if let gap = agenda.unfilledGap, gap > low, gap < high { agenda.unfilledGap = nil }
      try appendNeighbours(rule, &draft) { $0 > low && $0 < high }
      if fillsTail, !skipsGaps, high == .max, let last = draft.neighbours.last {
        fillTail(behind: last, partition, limit, rule, &draft)
      }
      draft.runs.append(first..<draft.lines.count)
      let firstWritable = firstWritableStart(in: partition)
      // The results of dropped tables stay after the last window, and in a gap if they have expired.
      let lastWritten = states[partition].written.times.last ?? .min
      let finalEnd = min(ledger.expiry, states[partition][.droppedEnd] ?? .min)
      if low >= states[partition][.droppedEnd] ?? .max, book.isClosed(before, partition, limit) {
        states[partition][.droppedEnd] = nil
      }
      draft.starts.removeAll(keepingCapacity: true)
      for index in first..<draft.lines.count where draft.lines[index].isWritten {
        let row = draft.lines[index].row
        draft.lines[index].isWritten = row.start >= firstWritable && (row.place != nil || row.start >= finalEnd)
        // An open window of a trigger keeps its early result until it closes or its own `max_delay` has passed.
        if isTrigger, row.end > limit, let place = row.place, visibility(place, partition, limit, due) == .unchanged {
          draft.lines[index].isWritten = false
        }
        if row.start >= firstWritable { draft.starts.append(row.start) }
        guard fillsTail, row.place == nil else { continue }
        draft.lines[index].wasWritten = kept.contains(row.start) || states[partition].written.contains(row.start)
      }
      if fillsTail, low == .min, let start = draft.starts.first, start < states[partition][.firstEventStart] ?? .max {
        states[partition][.firstEventStart] = start
      }
      var end = high
      if high == .max, lastWritten > draft.starts.last ?? low {
        end = max(draft.starts.last ?? low, starts.last(where: states[partition].written.contains) ?? .min) + 1
      }
      if fillsTail, low == .min, states[partition].horizon != nil {
        // A silent delete has taken the anchor, and the gap goes on from an evicted window.
        states[partition].written.formUnion(draft.starts)
      } else {
        let removed = states[partition].written.replace(
          after: low < firstWritable ? firstWritable - 1 : low, before: end, with: draft.starts)
        if !removed.isEmpty { draft.removed += removed }
      }
      done = high == .max ? .max : high - 1
    }
  }

  /// Adds the closed windows without rows that lie between the last one that is written and the next one.
  private func fillTail(
    behind place: Int, _ partition: Int, _ limit: Int64, _ rule: IntervalRule, _ draft: inout Draft
  ) {
    // The book also has the intervals whose rows came too late for them, or were removed since.
    var next = place + 1
    while next < book.windowCount(of: partition), book.window(next, of: partition).isMissing { next += 1 }
    let end = next < book.windowCount(of: partition) ? book.window(next, of: partition).start : .max
    var start = rule.next(after: book.window(place, of: partition).start)
    guard start < limit, rule.stepCount(from: start, to: min(limit, end)) <= StreamGap.eventsMax else {
      if start < limit { agenda.unfilledGap = start }
      return
    }
    while start < end, query.program.closingTick(of: SeriesWindow(start: start, end: rule.end(of: start))) < limit {
      draft.lines.append(Line(row: emptyRow(start, partition, rule), isWritten: true))
      start = rule.next(after: start)
    }
  }

  /// Adds the windows of `draft.neighbours`, and the gaps between them.
  private func appendNeighbours(_ rule: IntervalRule, _ draft: inout Draft, isWritten: (Int64) -> Bool) throws {
    let partition = draft.partition
    for index in draft.neighbours.indices {
      let row = row(draft.neighbours[index], partition)
      draft.lines.append(Line(row: row, isWritten: isWritten(row.start)))
      guard index + 1 < draft.neighbours.count else { break }
      var start = rule.next(after: row.start)
      let end = book.window(draft.neighbours[index + 1], of: partition).start
      guard start < end else { continue }
      let count = rule.stepCount(from: row.start, to: end)
      if count > gapMax { agenda.unfilledGap = start }
      if count > gapMax || skipsGaps { continue }
      if count > StreamOutput.stepRowsMax {
        try BufferPool.checkRoom(bytes: (draft.lines.count + Int(count)) * StreamOutput.draftRowBytes)
      }
      while start < end {
        try Interruption.check(atRow: draft.lines.count)
        draft.lines.append(Line(row: emptyRow(start, partition, rule), isWritten: true))
        start = rule.next(after: start)
      }
    }
  }

  /// The number of windows in the longest gap that is filled.
  var gapMax: Int64 { fillsTail ? StreamGap.eventsMax : StreamGap.pointsMax }

  private func emptyRow(_ start: Int64, _ partition: Int, _ rule: IntervalRule) -> WindowedQuery.Row {
    WindowedQuery.Row(partition: partition, start: start, end: rule.end(of: start), place: nil)
  }

  // MARK: Windows that the clock closes

  private func forcedOutput(_ now: Int64) throws -> [StreamOutput] {
    agenda.changes = ChangedWindows()
    let passed = agenda.clockRule.takePassed()
    guard !passed.isEmpty, case .interval(let rule) = query.program.rule else { return [] }
    var draft = Draft()
    for partition in book.keys.indices {
      try Interruption.check()
      draft.partition = partition
      if query.fill != nil, let first = passed.first {
        // The window before gives its values to those that are empty.
        let place = book.place(of: first, in: partition) - 1
        if place >= 0 { draft.lines.append(Line(row: row(place, partition), isWritten: false)) }
      }
      for start in passed {
        if let place = place(of: start, in: partition) {
          draft.lines.append(Line(row: row(place, partition), isWritten: true))
        } else if query.fill != nil, book.place(of: start, in: partition) > 0 {
          draft.lines.append(Line(row: emptyRow(start, partition, rule), isWritten: true))
        }
      }
      draft.runs.append(draft.endedCount..<draft.lines.count)
      for line in draft.lines[draft.endedCount...] where line.isWritten {
        states[partition].written.insert(line.row.start)
      }
      endPartition(&draft)
    }
    return try finished(draft, now)
  }

  // MARK: Values

  private func finished(_ draft: Draft, _ now: Int64) throws -> [StreamOutput] {
    // The journal has the values of replayed output.
    if isReplaying { return [] }
    let all = draft.lines
    try BufferPool.checkRoom(bytes: all.count * StreamOutput.draftRowBytes)
    guard !all.isEmpty || !draft.parts.isEmpty else { return [] }
    var columns = try query.columns(of: all.map(\.row), book, now: clock.precision.ticks(ofNanoseconds: now))
    if let fill = query.fill {
      try fill.apply(
        to: &columns, query.items.map { ($0.expression.type, $0.isFilled) }, isEmpty: all.map { $0.row.place == nil },
        times: all.map(\.row.start), parts: draft.runs, clock)
    }
    let kept = all.indices.filter { all[$0].isWritten }
    if kept.count < all.count { columns = try columns.map { try $0.gather(kept) } }
    return [StreamOutput(parts: draft.parts, columns: columns)]
  }

  /// The values of a partition's expressions.
  func key(_ partition: Int) -> [Scalar] {
    let words = book.keys
    return query.keys.indices.map {
      query.keys[$0].expression.type.form.scalar(words[partition, $0], query.program.pool)
    }
  }
}
