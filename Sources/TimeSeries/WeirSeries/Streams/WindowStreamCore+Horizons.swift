import WeirHost
import WeirTables

/// The border between the windows of a partition that are in memory and those that are not.
///
/// A closed window, the anchor, stays in memory. It gives later windows their neighbour, and shields earlier ones from
/// the rows after it. Events need no anchor: any time between two of them is a border.
/// Invariant: the book has all counted rows of the partition from `firstTick` on.
struct WindowHorizon {
  var firstTick: Int64
  /// Windows that start before it may lack rows or a neighbour, and are not written.
  var firstStart: Int64
  /// The first tick after the anchor. An earlier row needs an earlier anchor.
  var safeTick: Int64
  /// No counted row of the partition is earlier.
  var lowestTick = Int64.min
}

// Windows that depend on their neighbours cannot be computed one by one, as `WindowStreamCore+Eviction` does. A flush
// drops the rows before a horizon. A late row first reads the rows from its window on back from the table.
extension WindowStreamCore {
  /// Whether the windows after an anchor follow from the stored rows from that anchor on.
  var allowsHorizons: Bool {
    guard !readsClock, !keepsAllWindows else { return false }
    // The rows of a virtual table stay as they were counted when its tags or sources change, which needs the ledger.
    // A stream that an earlier release has stored may have evicted its intervals without one.
    guard evictable == nil || source.store.isVirtual && evictedBefore == nil else { return false }
    return switch query.program.rule {
    case .interval, .session, .count: true
    case .state(let rule): rule.keyCount == 1
    case .event(let rule): !rule.hasStreaks
    case .whole: false
    }
  }

  /// Whether the start of a window follows from the window before it, as with `extend(2)`.
  var startsAfterPrevious: Bool { if case .state(let rule) = query.program.rule { rule.side == .next } else { false } }

  /// The horizons of `partitions`.
  var horizons: [Int: WindowHorizon] {
    var found: [Int: WindowHorizon] = [:]
    for partition in states.hasHorizons ? partitions : 0..<0 { found[partition] = states[partition].horizon }
    return found
  }

  func findSafeTick() { safeTick = partitions.reduce(.min) { max($0, states[$1].horizon?.safeTick ?? .min) } }

  /// The horizon with a window as its anchor; nil if the window cannot be one.
  private func horizon(at place: Int, in partition: Int, _ limit: Int64) -> WindowHorizon? {
    let (window, isInterval) = (book.window(place, of: partition), query.program.rule.isInterval)
    guard isClosed(place, partition, limit), !isInterval || query.program.shows(window) else { return nil }
    // `twa` and `elapsed` of the next window begin at the last row that has a value.
    if query.looksBeyondWindows, (book as? IntervalBook)?.hasBorderValues(window, in: partition) == false { return nil }
    return WindowHorizon(
      firstTick: window.start, firstStart: window.start + (isInterval ? 1 : 0),
      safeTick: query.program.lastTick(of: window) + 1)
  }

  // MARK: Dropping windows

  /// Drops the rows before the last closed window of each partition.
  /// - Precondition: the output has been written.
  func raiseHorizons() {
    guard allowsHorizons, agenda.changes.isEmpty else { return }
    var firstTicks: [Int: Int64] = [:]
    for partition in states.indices {
      guard let limit = threshold(in: partition), states[partition].agenda?.changes.isEmpty != false else { continue }
      guard states[partition][.shortenedStart] == nil, states[partition].horizon?.safeTick != .max,
        var new = lastHorizon(in: partition, finalLimit(in: partition, limit))
      else { continue }
      new.lowestTick = states[partition].horizon?.lowestTick ?? book.firstTick(in: partition) ?? .min
      keepMarkedEntries(in: partition, before: new.firstTick)
      states[partition].horizon = new
      firstTicks[partition] = new.firstTick
      _ = states[partition].written.replace(after: .min, before: new.firstStart, with: [])
    }
    guard !firstTicks.isEmpty else { return }
    keepRows(in: Set(firstTicks.keys), from: { firstTicks[$0] ?? .min })
    forEachTimeline {
      findSafeTick()
      noteOpenWindows()
    }
  }

  private func lastHorizon(in partition: Int, _ limit: Int64) -> WindowHorizon? {
    if case .event = query.program.rule { return lastEventHorizon(in: partition, limit) }
    let known = states[partition].horizon?.firstTick ?? .min
    for place in (0..<book.windowCount(of: partition)).dropFirst().reversed() {
      let start = book.window(place, of: partition).start
      guard start > known, start >= states[partition].horizon?.firstStart.clampedDifference(1) ?? .min else { return nil }
      let first = startsAfterPrevious ? place - 1 : place
      guard var horizon = horizon(at: place, in: partition, limit),
        (book as? SequenceBook)?.lines[partition].beginsTimestamp(window: first) != false
      else { continue }
      horizon.firstTick = max(known, book.window(first, of: partition).start)
      return horizon
    }
    return nil
  }

  /// The horizon after the closed events, and after the rows that belong to no event.
  private func lastEventHorizon(in partition: Int, _ limit: Int64) -> WindowHorizon? {
    guard let line = (book as? SequenceBook)?.lines[partition], let first = line.rows.first, let last = line.rows.last
    else { return nil }
    let open = firstOpenPlace(in: partition, limit)
    let closedEnd = open > 0 ? line.windows[open - 1].end + 1 : .min
    let openStart = open < line.windows.count ? line.windows[open].start : .max
    let tick = min(max(closedEnd, min(last.time + 1, limit)), openStart)
    guard tick >= max(closedEnd, states[partition].horizon?.firstStart ?? .min), tick > first.time else { return nil }
    return WindowHorizon(firstTick: tick, firstStart: tick, safeTick: tick)
  }

  /// Rebuilds the windows of some partitions from a part of their rows. That counts as no change.
  func keepRows(in partitions: Set<Int>, from firstTick: (Int) -> Int64) {
    if let intervals = book as? IntervalBook, selected == nil {
      book = copy(of: intervals, from: firstTick)
    } else {
      for partition in partitions { keepRows(in: partition, from: firstTick(partition), of: { _ in true }) }
    }
    noteOpenWindows()
  }

  func keepRows(in partition: Int, from first: Int64, of isKept: (_ table: Word) -> Bool) {
    (book as? IntervalBook)?.keepRows(in: partition, from: first, of: isKept)
    guard let sequences = book as? SequenceBook else { return }
    let old = sequences.lines[partition]
    sequences.lines[partition] = PartitionLine(old.rows, query.program, breakTick: old.breakTick) {
      $0[0] >= first && isKept($0[1])
    }
  }

  // MARK: Dropped tables

  func forget(_ tables: [TableState], now: Int64) throws {
    let dropped = Set(tables.map { Word($0.ordinal) })
    forgetRows(of: dropped.contains, among: ledger.mayHaveMovedRows(of: dropped) ? nil : try partitions(of: tables))
    ledger.forget(dropped)
  }

  /// The partitions that the tags of some tables give; nil where their rows may be in any.
  func partitions(of tables: [TableState]) throws -> [Int]? {
    let hasMovedRows = (book as? IntervalBook)?.hasMovedRows ?? (book as? SequenceBook)?.hasMovedRows
    guard hasMovedRows == false, !readsClock, source.source.areTags(query.keyColumns),
      tables.allSatisfy({ !$0.name.isEmpty })
    else { return nil }
    var encoder = query.encoder
    encoder.keysFollowFromChild = false
    let finder = PartitionFinder(encoder, source.source)
    finder.restore(book.partitionNumbers)
    return Set(try finder.knownPartitions(of: try source.tagRows(of: tables), now: 0)).filter { $0 >= 0 }.sorted()
  }

  /// - Parameter candidates: the partitions that may have such rows; nil for all.
  func forgetRows(of isDropped: (_ table: Word) -> Bool, among candidates: [Int]? = nil) {
    noteSilentRemoval()
    for partition in self.partitions { removeKeptEntries(in: partition) { isDropped($0[1]) } }
    let partitions = (candidates ?? Array(partitions)).filter { book.hasRow(in: $0, of: isDropped) }
    guard !partitions.isEmpty else { return }
    collectChanges()
    let openStarts = partitions.map(firstOpenStart)
    if query.fill != nil, eventRules == nil, !agenda.clockRule.isForced {
      for partition in partitions { noteDroppedResults(in: partition, of: isDropped) }
    }
    for partition in partitions { keepRows(in: partition, from: .min, of: { !isDropped($0) }) }
    noteOpenWindows()
    for case (let partition, let start?) in zip(partitions, openStarts) where options.trigger != .atOnce {
      if eventRules == nil {
        states[partition][.shortenedStart] = min(start, states[partition][.shortenedStart] ?? .max)
      } else {
        markClosedWindows(from: start, in: partition)
      }
    }
    for partition in partitions {
      let windows = (0..<book.windowCount(of: partition)).map { book.window($0, of: partition) }
      // An interval has no rows if those that it covers came after it had closed.
      protectOutput(besides: query.program.rule.isInterval ? windows.filter { !$0.isMissing } : windows, in: partition)
      doubtAnchor(in: partition)
      guard options.trigger != .atOnce, eventRules == nil, let limit = threshold else { continue }
      // An open window may have another start now. One that the watermark has passed waits for rows instead.
      for window in windows where query.program.closingTick(of: window) >= limit {
        closing.insert(
          DueWindow(time: query.program.closingTick(of: window), partition: partition, start: window.start))
      }
    }
  }

  /// Marks the windows as changed that dropped tables have closed. They wait for an input or a timer, because other
  /// calls of `output`, such as the one after a pause, must not decide when they are written.
  func markShortenedWindows() {
    guard states.contains(.shortenedStart) else { return }
    for partition in states.indices {
      if let start = states[partition][.shortenedStart].take() { markClosedWindows(from: start, in: partition) }
    }
  }

  /// Notes how far the written windows and gaps depend on the rows of some tables.
  private func noteDroppedResults(in partition: Int, of isDropped: (_ table: Word) -> Bool) {
    guard let lastWritten = states[partition].lastWrittenStart else { return }
    var lastTick = Int64.min
    book.forEachEntry(in: partition, before: .max) { if isDropped($0[1]) { lastTick = max(lastTick, $0[0]) } }
    let next = book.place(of: lastTick + 1, in: partition)
    let end = next < book.windowCount(of: partition) ? book.window(next, of: partition).start : .max
    states[partition][.droppedEnd] = max(min(end, lastWritten + 1), states[partition][.droppedEnd] ?? .min)
  }

  /// Forgets that windows without rows were written, so that no later step removes their output. `fill` spares those
  /// after the last window by itself, because it must not write all of them again.
  private func protectOutput(besides windows: [SeriesWindow], in partition: Int) {
    let starts = Set(windows.map(\.start))
    let first = states[partition].horizon == nil ? windows.first?.start ?? .max : .min
    // An interval that is computed from the table loses its output only by a change of its own rows.
    var keptEnd = Int64.min
    if let rule = evictable?.rule, let limit = threshold {
      keptEnd = options.trigger == .atOnce ? .max : rule.firstStart(reaching: limit)
    }
    states[partition].written = SortedTimes(
      states[partition].written.times.filter { start in
        guard query.fill == nil else { return start >= first }
        return starts.contains(start) || start < keptEnd
      })
  }

  /// Makes the next step look for an anchor, because the present one may have lost its rows.
  func doubtAnchor(in partition: Int) {
    guard states[partition].horizon != nil else { return }
    states[partition].horizon?.safeTick = .max
    safeTick = .max
  }

  // MARK: Reading windows back

  /// Brings the windows into memory that an input changes.
  /// - Parameter deletesSilently: whether deleted rows cause no output. Evicted ones then need no window.
  /// - Returns: whether a horizon has moved.
  func lowerHorizons(for input: StreamInput, deletesSilently: Bool, now: Int64) throws -> Bool {
    guard states.hasHorizons, safeTick > .min, let limit = threshold else { return false }
    let tick = clock.precision.ticks(ofNanoseconds: now)
    var earliest: [Int: Int64] = [:]
    // A row that was counted under other values may be in any partition.
    var earliestOfAll = Int64.max
    var doubted: Set<Int> = []
    for (kind, batch) in [input.deleted, input.replaced, input.inserted].enumerated() {
      let (isDeleted, isRemoved) = (kind == 0, kind < 2)
      func firstChanged(_ time: Int64) -> Int64 { isRemoved ? time : firstRecalledTick(byRowAt: time) }
      guard let batch, firstChanged(batch.earliestTick) < safeTick else { continue }
      let isRegular = !isRemoved || batch.earliestTick > max(ledger.lastMarkedTick, ledger.lastRetaggedTick)
      let rows = isRegular ? try filtered(batch, tick) : batch
      let spread = isRemoved ? spreadTables(of: rows) : []
      for (key, partition) in zip(rows.ledgerKeys(query.encoder), try knownPartitions(of: rows, now: now)) {
        let (time, horizon) = (firstChanged(key.time), states[partition].horizon)
        let isIgnored = options.ignoresExpired && !isDeleted && time < limit && !hasOpenAnchor(in: partition)
        if isIgnored, !mayCountLateRows || time < horizon?.firstTick ?? .max { continue }
        if spread.contains(key.table) { earliestOfAll = min(earliestOfAll, time) }
        guard let horizon, time < horizon.safeTick else { continue }
        // Only its window tells whether the row is in a final one.
        let isSilent = deletesSilently && !movesLaterBorders && (ledger.expiry == .min || query.program.rule.isInterval)
        if isDeleted, isSilent, time < horizon.firstTick, !ledger.isMarked(key) {
          doubted.insert(partition)
        } else {
          earliest[partition] = min(earliest[partition] ?? .max, time)
        }
      }
    }
    for (partition, horizon) in earliestOfAll < .max ? horizons : [:] where earliestOfAll < horizon.safeTick {
      earliest[partition] = min(earliest[partition] ?? .max, earliestOfAll)
    }
    let hasMoved = try lowerHorizons(before: earliest, now: tick)
    for partition in doubted { doubtAnchor(in: partition) }
    return hasMoved
  }

  /// Whether a row in the anchor may still count where late rows are ignored: it may also lie in an open window.
  private var mayCountLateRows: Bool {
    switch query.program.rule {
    case .interval, .state: true
    case .count(let size, let step): step < size
    default: false
    }
  }

  /// Whether a late row has joined the anchor to an open session. Rows before the horizon can then join it too.
  private func hasOpenAnchor(in partition: Int) -> Bool {
    guard case .session = query.program.rule, let horizon = states[partition].horizon else { return false }
    return firstOpenStart(in: partition) ?? .max < horizon.safeTick
  }

  /// A count window begins at a multiple of its step from the first row of the partition.
  private var movesLaterBorders: Bool { if case .count(_, let step) = query.program.rule { step > 1 } else { false } }

  /// Reads windows back, and gives a new anchor to each partition that may have lost its own. Every step that can
  /// cause output begins with it.
  /// - Parameters:
  ///   - ticks: by partition, the time that has to be after the anchor.
  ///   - now: in ticks.
  /// - Returns: whether a horizon has moved.
  @discardableResult
  func lowerHorizons(before ticks: [Int: Int64], now: Int64) throws -> Bool {
    guard !ticks.isEmpty || safeTick == .max, let limit = threshold else { return false }
    var ticks = ticks
    for (partition, horizon) in safeTick == .max ? horizons : [:] where horizon.safeTick == .max {
      // The windows that a dropped table has closed are still to be written, so the new anchor is before them.
      let waiting = selected == nil ? states[partition][.shortenedStart] : agenda.changes.sorted().first?.start
      ticks[partition] = min(limit, waiting ?? .max, ticks[partition] ?? .max)
    }
    collectChanges()
    let oldStarts = ticks.keys.map { (partition: $0, start: states[$0].horizon?.firstStart ?? .min) }
    var (open, span) = (ticks, movesLaterBorders ? .max : clock.precision.ticksPerSecond)
    while true {
      open = open.filter { !anchor(before: $1, in: $0, limit) }
      guard let earliest = open.map({ min($1, states[$0].horizon?.firstTick ?? .max) }).min() else { break }
      do { try readBack(Set(open.keys), from: earliest > span ? earliest - span : .min, now: now) } catch {
        throw IncompleteState(cause: error)
      }
      span = span > .max / 16 ? .max : span * 16
    }
    for (partition, start) in oldStarts { try markWritten(before: start, in: partition) }
    findSafeTick()
    noteOpenWindows()
    return true
  }

  /// Sets the horizon of a partition before a tick, if the book has a window for that.
  private func anchor(before tick: Int64, in partition: Int, _ limit: Int64) -> Bool {
    guard var own = states[partition].horizon, own.firstTick > states[partition].lowestTick else {
      states[partition].horizon = nil
      return true
    }
    if case .event(let rule) = query.program.rule {
      guard let border = firstBorder(through: tick, in: partition, rule) else { return false }
      (own.firstStart, own.safeTick) = (border, border)
      states[partition].horizon = own
      return true
    }
    // The first session or state may have begun before the rows of the book.
    var place = query.program.rule.isInterval ? book.place(of: own.firstTick, in: partition) : 1
    while place < book.windowCount(of: partition), book.window(place, of: partition).start < tick {
      if let new = horizon(at: place, in: partition, limit), new.safeTick <= tick {
        (own.firstStart, own.safeTick) = (new.firstStart, new.safeTick)
        states[partition].horizon = own
        return true
      }
      place += 1
    }
    return false
  }

  /// The first tick of the book at which no event is open, whatever the earlier rows are: one after an end row.
  private func firstBorder(through tick: Int64, in partition: Int, _ rule: EventRule) -> Int64? {
    var border: Int64?
    book.forEachEntry(in: partition, before: tick) { row in
      guard row[0] < border ?? .max else { return }
      border = row[RowStamp.wordCount + rule.end] == 1 ? row[0] + 1 : nil
    }
    return border
  }

  /// Adds the counted rows of some partitions from a tick up to their horizons. That counts as no change.
  private func readBack(_ partitions: Set<Int>, from first: Int64, now: Int64) throws {
    var ticks: [Int: Range<Int64>] = [:]
    for partition in partitions {
      guard let end = states[partition].horizon?.firstTick else { continue }
      ticks[partition] = min(max(first, states[partition].lowestTick), end)..<end
    }
    for (partition, entries) in try countedEntries(ticks, now: now).sorted(by: { $0.key < $1.key }) {
      try book.prepend(entries, to: partition)
    }
    for (partition, range) in ticks {
      removeKeptEntries(in: partition) { range.contains($0[0]) }
      states[partition].horizon?.firstTick = range.lowerBound
    }
  }

  /// Notes that the windows which were read back are in the target, with the gaps between them.
  private func markWritten(before end: Int64, in partition: Int) throws {
    var (starts, end): ([Int64], Int64) = ([], end)
    for place in 0..<book.windowCount(of: partition) {
      try Interruption.check(atRow: place)
      let window = book.window(place, of: partition)
      guard window.start < end || query.fill != nil else { break }
      guard query.program.shows(window), starts.last != window.start else { continue }
      // The anchor may have lost its rows, so the last gap reaches up to the next window that was written.
      if window.start >= end, states[partition].written.contains(window.start) { end = window.start }
      let gapEnd = min(window.start, end)
      if query.fill != nil, case .interval(let rule) = query.program.rule, let last = starts.last,
        rule.stepCount(from: last, to: window.start) <= gapMax
      {
        starts += sequence(first: rule.next(after: last), next: rule.next(after:)).prefix { $0 < gapEnd }
      }
      guard window.start < end else { break }
      starts.append(window.start)
    }
    if query.fill != nil, case .interval(let rule) = query.program.rule {
      if let last = starts.last, last < end, rule.stepCount(from: last, to: end) <= gapMax {
        starts += sequence(first: rule.next(after: last), next: rule.next(after:)).prefix { $0 < end }
      } else if starts.isEmpty, end > .min, states[partition].horizon == nil {
        end = max(end, book.windowCount(of: partition) > 0 ? book.window(0, of: partition).start : .max)
      }
    }
    _ = states[partition].written.replace(after: .min, before: end, with: starts)
    // An earlier session, state or event may have its start only because the book lacks rows.
    let firstStart = query.program.rule.isInterval ? .min : states[partition].horizon?.firstStart ?? .min
    if eventRules?.followsOpenings == true { states[partition].opened.formUnion(starts.filter { $0 >= firstStart }) }
  }
}
