import WeirHost
import WeirTables

// Which windows are written, and which rows are no more.
extension WindowStreamCore {
  enum Visibility {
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

  /// Starts the timer of an evicted window that the silent delete of the present step has opened again.
  func delayReopenedWindow(in partition: Int, now: Int64) throws {
    guard case .maxDelay = options.trigger, book.removalsMoveStarts, safeTick == .max else { return }
    let former: Int64 = firstOpenStart(in: partition) ?? .max
    _ = try source.afterPresentStep { try lowerHorizons(before: [:], now: clock.precision.ticks(ofNanoseconds: now)) }
    guard let start = firstOpenStart(in: partition), start < former else { return }
    agenda.clockRule.note(WindowID(partition: partition, start: start), now: now)
  }

  /// Whether a window is open. If several windows with one start each have output, the last one counts.
  func isOpen(_ window: WindowID, _ limit: Int64) -> Bool {
    guard var place = place(of: window.start, in: window.partition) else { return false }
    if query.program.outputsEqualStarts { place = book.place(of: window.start + 1, in: window.partition) - 1 }
    return book.isOpen(place, window.partition, limit)
  }

  /// Moves what the book has noted to `changes`.
  func collectChanges() {
    let changed = book.takeChanges()
    if !changed.isEmpty { agenda.changes.insert(changed) }
    if selected == nil { states.extend(to: book.keys.count) }
  }

  var hasMoreOutput: Bool { output.hasMoreResults }
  var wakeTime: Int64 { agenda.clockRule.wakeTime }

  /// Output that the clock has made due must not show the rows of later statements. Early output takes memory.
  var hasComputedOutput: Bool {
    !agenda.clockRule.due.isEmpty || !agenda.clockRule.passed.isEmpty
      || options.writesPassedWindows && earlyOutputs.count >= Self.earlyOutputsMax
  }

  private static let earlyOutputsMax: Int = 256

  /// Whether an input may open a window again whose result stays then, so that it has to be computed before.
  func mayReopenResults(with input: StreamInput, now: Int64) throws -> Bool {
    let hasDelay: Bool = if case .maxDelay = options.trigger { true } else { false }
    guard hasDelay || options.writesPassedWindows, let limit = threshold else { return false }
    if lateEffect(of: input, from: input.earliestTick) == .bounds { return true }
    guard options.writesPassedWindows else { return false }
    collectChanges()
    let hasPassedMore: Bool = output.closing.first.map { $0.time < limit } ?? false
    guard hasPassedMore || !agenda.changes.isEmpty else { return false }
    var seen: Set<Int> = []
    return try knownPartitions(of: input.inserted, now: now).contains { partition in
      guard partition >= 0, seen.insert(partition).inserted, case let place = book.firstOpenPlace(in: partition, limit),
        place < book.windowCount(of: partition)
      else { return false }
      let window: SeriesWindow = book.window(place, of: partition)
      return isPassed(window, limit) && (hasPassedMore || agenda.changes.contains(window.start, in: partition))
    }
  }

  /// Whether a window is written although it may continue.
  func isPassed(_ window: SeriesWindow, _ limit: Int64) -> Bool {
    options.writesPassedWindows && query.program.closingTick(of: window) < limit
  }

  func wake(now: Int64) throws {
    try lowerHorizons(before: [:], now: clock.precision.ticks(ofNanoseconds: now))
    markShortenedWindows()
    agenda.clockRule.wake(now: now)
    cachedWakeTime = nil
  }

  func output(now: Int64) throws -> [StreamOutput] {
    guard !earlyOutputs.isEmpty else { return try output.results(self, now: now) }
    defer { earlyOutputs = [] }
    return try earlyOutputs + output.results(self, now: now)
  }

  /// The windows whose output a failed step has not delivered, or at least the first one of each partition.
  func unwrittenWindows() -> [WindowID] {
    collectChanges()
    return drafted + agenda.changes.sorted() + output.newlyClosedWindows(self)
  }

  // MARK: Windows

  /// The index of the window with a start; nil when there is none.
  func place(of start: Int64, in partition: Int) -> Int? {
    let place = book.place(of: start, in: partition)
    return place < book.windowCount(of: partition) && book.window(place, of: partition).start == start ? place : nil
  }

  /// The start of the first open window that a removal of rows can close.
  func firstOpenStart(in partition: Int) -> Int64? { threshold.flatMap { book.firstUnsettledStart(in: partition, $0) } }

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

  func row(_ place: Int, _ partition: Int) -> WindowedQuery.Row {
    let window = book.window(place, of: partition)
    return WindowedQuery.Row(partition: partition, start: window.start, end: window.end, place: place)
  }

  /// Earlier windows are final.
  func firstWritableStart(in partition: Int) -> Int64 {
    max(ledger.firstStart, states[partition][.finalStart] ?? .min, finalWindows?.firstStart(in: partition) ?? .min)
  }

  // MARK: Windows that changed

  /// - Parameter starts: the windows of the draft's partition that have changed, ascending.
  func add(_ starts: inout [Int64], to draft: inout OutputDraft, _ limit: Int64, _ due: Set<WindowID>) throws {
    let partition = draft.partition
    if options.trigger != .atOnce {
      try book.addDependents(to: &starts, in: partition, limit) { output.repeatsClosedWindow(self, $0, in: partition) }
    }
    let firstStart = max(states[partition].horizon?.firstStart ?? .min, firstWritableStart(in: partition))
    if firstStart > .min { starts.removeAll { $0 < firstStart } }
    if let end = firstWithheldStart(in: partition) { starts.removeAll { $0 >= end } }
    if let gaps { return try gaps.fill(self, &draft, starts, limit, due) }
    if let first = starts.first { drafted.append(WindowID(partition: partition, start: first)) }
    for start in starts {
      try Interruption.check()
      let place = place(of: start, in: partition)
      switch place.map({ visibility($0, partition, limit, due) }) ?? .hidden {
      case .shown:
        states[partition].written.insert(start)
        if let place { draft.lines.append(OutputDraft.Line(row: row(place, partition), isWritten: true)) }
      case .hidden: if states[partition].written.remove(start) { draft.removed.append(start) }
      case .unchanged: break
      }
      guard query.program.outputsEqualStarts, let place else { continue }
      for later in place + 1..<book.place(of: start + 1, in: partition)
      where visibility(later, partition, limit, due) == .shown {
        states[partition].written.insert(start)
        draft.lines.append(OutputDraft.Line(row: row(later, partition), isWritten: true))
      }
    }
  }

  func visibility(_ place: Int, _ partition: Int, _ limit: Int64, _ due: Set<WindowID>) -> Visibility {
    let window = book.window(place, of: partition)
    guard query.program.shows(window) else {
      let isDue = due.contains(WindowID(partition: partition, start: window.start))
      return isDue && output.showsUnfinished(self, place, in: partition, limit) ? .shown : .hidden
    }
    if case .atOnce = options.trigger { return .shown }
    if book.isClosed(window, at: place, in: partition, limit) || isPassed(window, limit) { return .shown }
    output.schedule(self, window, in: partition, limit)
    switch options.trigger {
    case .maxDelay: return due.contains(WindowID(partition: partition, start: window.start)) ? .shown : .unchanged
    case .continuousWindowClose: return window.start <= lastHistoryStart ?? .min ? .shown : .hidden
    default: return output.keepsEarlyResult(self, window.start, in: partition) ? .unchanged : .hidden
    }
  }

  /// The values of a partition's expressions.
  func key(_ partition: Int) -> [Scalar] {
    let words = book.keys
    return query.keys.indices.map {
      query.keys[$0].expression.type.form.scalar(words[partition, $0], query.program.pool)
    }
  }
}
