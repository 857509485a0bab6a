import WeirHost
import WeirTables

// Windows that depend on their neighbours cannot be computed one by one, as `StoredIntervals` does. A flush
// drops the rows before a horizon. A late row first reads the rows from its window on back from the table.
extension WindowStreamCore {
  /// Whether the windows after an anchor follow from the stored rows from that anchor on.
  var allowsHorizons: Bool {
    guard !readsClock, !keepsAllWindows else { return false }
    // The rows of a virtual table stay as they were counted when its tags or sources change, which needs the ledger.
    // A stream that an earlier release has stored may have evicted its intervals without one.
    guard !recomputesWindows || source.store.isVirtual && evictedBefore == nil else { return false }
    return query.program.rule.resumesAtAnchor
  }

  /// The horizons of `partitions`.
  var horizons: [Int: WindowHorizon] {
    var found: [Int: WindowHorizon] = [:]
    for partition in states.hasHorizons ? partitions : 0..<0 { found[partition] = states[partition].horizon }
    return found
  }

  /// A range with the times of all rows that can be read back from before a horizon.
  var ticksBeforeHorizons: Range<Int64> {
    var first: Int64 = .max
    var end: Int64 = 0
    for state in states.all {
      guard let horizon = state.horizon, state.lowestTick < horizon.firstTick else { continue }
      first = min(first, max(0, state.lowestTick))
      end = max(end, horizon.firstTick)
    }
    return min(first, end)..<end
  }

  func findSafeTick() { safeTick = partitions.reduce(.min) { max($0, states[$1].horizon?.safeTick ?? .min) } }

  // MARK: Dropping windows

  /// Nil unless `written` keeps the borders of long gaps. A query must not run again for an interval without a change.
  var borderedGaps: IntervalGaps? { output.queriesTable ? gaps : nil }

  /// Drops the rows before the last closed window of each partition.
  /// - Precondition: the output has been written.
  func raiseHorizons() {
    guard allowsHorizons, agenda.changes.isEmpty else { return }
    var firstTicks: [Int: Int64] = [:]
    for partition in states.indices {
      guard let limit = threshold(in: partition), states[partition].agenda?.changes.isEmpty != false else { continue }
      guard states[partition][.shortenedStart] == nil, states[partition].horizon?.safeTick != .max,
        var new = book.lastHorizon(in: partition, after: states[partition].horizon, finalLimit(in: partition, limit))
      else { continue }
      new.lowestTick = states[partition].horizon?.lowestTick ?? book.firstTick(in: partition) ?? .min
      keepMarkedEntries(in: partition, before: new.firstTick)
      let borders = borderedGaps?.borders(of: states[partition], before: new.firstStart) ?? []
      states[partition].horizon = new
      firstTicks[partition] = new.firstTick
      _ = states[partition].written.replace(after: .min, before: new.firstStart, with: borders)
    }
    guard !firstTicks.isEmpty else { return }
    keepRows(from: firstTicks)
    forEachTimeline {
      findSafeTick()
      noteOpenWindows()
    }
  }

  /// Rebuilds the windows of some partitions from a part of their rows. That counts as no change.
  func keepRows(from firstTicks: [Int: Int64]) {
    book = book.keepingRows(from: firstTicks, among: partitions, of: source.source)
    noteOpenWindows()
  }

  // MARK: Dropped tables

  func forget(_ tables: [TableState], now: Int64) throws {
    let dropped = Set(tables.map { Word($0.ordinal) })
    let candidates = ledger.mayHaveMovedRows(of: dropped) ? nil : try partitions(of: tables)
    try forgetRows(of: dropped.contains, among: candidates, now: now)
    ledger.forget(dropped)
    tableTicks?.forget(dropped)
  }

  /// The partitions that the tags of some tables give; nil where their rows may be in any.
  func partitions(of tables: [TableState]) throws -> [Int]? {
    guard !book.hasMovedRows, !readsClock, source.source.areTags(query.keyColumns),
      tables.allSatisfy({ !$0.name.isEmpty })
    else { return nil }
    var encoder = query.encoder
    encoder.keysFollowFromChild = false
    let finder = PartitionFinder(encoder, source.source)
    finder.restore(book.partitionNumbers)
    return Set(try finder.knownPartitions(of: try source.tagRows(of: tables), now: 0)).filter { $0 >= 0 }.sorted()
  }

  /// - Parameter candidates: the partitions that may have such rows; nil for all.
  func forgetRows(of isDropped: (_ table: Word) -> Bool, among candidates: [Int]? = nil, now: Int64) throws {
    noteSilentRemoval()
    summaries = nil
    for partition in self.partitions { removeKeptEntries(in: partition) { isDropped($0[1]) } }
    let partitions = (candidates ?? Array(partitions)).filter { book.hasRow(in: $0, of: isDropped) }
    guard !partitions.isEmpty else { return }
    collectChanges()
    let openStarts = partitions.map(firstOpenStart)
    try unfold(partitions, now: clock.precision.ticks(ofNanoseconds: now))
    for partition in partitions {
      output.willDropRows(self, of: isDropped, in: partition)
      book.keepRows(in: partition, from: .min, of: { !isDropped($0) })
    }
    noteOpenWindows()
    for (partition, openStart) in zip(partitions, openStarts) {
      if options.trigger != .atOnce { output.didDropRows(self, in: partition, openStart: openStart) }
      protectOutput(in: partition)
      doubtAnchor(in: partition)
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

  /// Forgets that windows without rows were written, so that no later step removes their output. `fill` spares those
  /// after the last window by itself, because it must not write all of them again.
  private func protectOutput(in partition: Int) {
    let starts = Set(book.occupiedStarts(in: partition))
    let first = states[partition].horizon == nil ? starts.min() ?? .max : .min
    let keptEnd = stored?.firstUnprotectedStart ?? .min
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
    guard states.hasHorizons, safeTick > .min else { return false }
    let found: UnsafeTicks = try unsafeTicks(of: input, deletesSilently: deletesSilently, now: now)
    let hasMoved = try lowerHorizons(before: found.earliest, now: clock.precision.ticks(ofNanoseconds: now))
    for partition in found.doubted { doubtAnchor(in: partition) }
    return hasMoved
  }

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
      let waiting = output.waitingStart(self, in: partition)
      ticks[partition] = min(limit, waiting ?? .max, ticks[partition] ?? .max)
    }
    collectChanges()
    let oldStarts = ticks.keys.map { (partition: $0, start: states[$0].horizon?.firstStart ?? .min) }
    var (open, span) = (ticks, clock.precision.ticksPerSecond)
    while true {
      open = open.filter { !anchor(before: $1, in: $0, limit) }
      guard let earliest = open.map({ min($1, states[$0].horizon?.firstTick ?? .max) }).min() else { break }
      let first: Int64 = earliest > span ? earliest - span : .min
      do { try readBack(from: open.mapValues { _ in first }, now: now) } catch { throw IncompleteState(cause: error) }
      span = span > .max / 16 ? .max : span * 16
    }
    for (partition, start) in oldStarts { try markWritten(before: start, in: partition) }
    findSafeTick()
    noteOpenWindows()
    return true
  }

  /// Sets the horizon of a partition before a tick, if the book has a window for that.
  private func anchor(before tick: Int64, in partition: Int, _ limit: Int64) -> Bool {
    guard let own = states[partition].horizon, own.firstTick > states[partition].lowestTick else {
      states[partition].horizon = nil
      return true
    }
    guard let new = book.firstHorizon(in: partition, from: own.firstTick, through: tick, limit) else { return false }
    states[partition].horizon?.firstStart = new.firstStart
    states[partition].horizon?.safeTick = new.safeTick
    return true
  }

  /// Adds the counted rows of some partitions, each from a tick up to its horizon. That counts as no change.
  func readBack(from firstTicks: [Int: Int64], now: Int64) throws {
    var ticks: [Int: Range<Int64>] = [:]
    for (partition, first) in firstTicks {
      guard let end = states[partition].horizon?.firstTick else { continue }
      ticks[partition] = min(max(first, states[partition].lowestTick), end)..<end
    }
    var found: [Int: [Word]] = try countedEntries(ticks, now: now)
    for (partition, var range) in ticks.sorted(by: { $0.key < $1.key }) {
      let entries: [Word] = try aligned(found.removeValue(forKey: partition) ?? [], in: partition, ticks: &range)
      if !entries.isEmpty { try book.prepend(entries, to: partition) }
      removeKeptEntries(in: partition) { range.contains($0[0]) }
      states[partition].horizon?.firstTick = range.lowerBound
    }
    try unfold(firstTicks.keys.filter(book.hasStaleFolds), now: now)
  }

  /// Notes that the windows which were read back are in the target, with the gaps between them.
  func markWritten(before end: Int64, in partition: Int) throws {
    var (starts, end): ([Int64], Int64) = ([], end)
    // The former anchor has been written, even if it has lost its rows.
    let borders: [Int64] =
      borderedGaps == nil || end == .min ? [] : states[partition].written.times.prefix { $0 < end - 1 } + [end - 1]
    for place in 0..<book.windowCount(of: partition) {
      try Interruption.check(atRow: place)
      let window = book.window(place, of: partition)
      guard window.start < end || query.fill != nil else { break }
      guard query.program.shows(window), starts.last != window.start else { continue }
      // The anchor may have lost its rows, so the last gap reaches up to the next window that was written.
      if window.start >= end, states[partition].written.contains(window.start) { end = window.start }
      if let gaps, let last = starts.last {
        starts += gaps.starts(between: last, window.start, borders: borders).prefix { $0 < end }
      }
      guard window.start < end else { break }
      starts.append(window.start)
    }
    if let gaps {
      if let last = starts.last {
        starts += gaps.starts(between: last, end, borders: borders)
      } else if end > .min, states[partition].horizon == nil {
        end = max(end, book.windowCount(of: partition) > 0 ? book.window(0, of: partition).start : .max)
      }
    }
    let evicted: [Int64] = states[partition].horizon == nil ? [] : borders.prefix { $0 < starts.first ?? end }
    _ = states[partition].written.replace(after: .min, before: end, with: evicted + starts)
    output.didReadBack(self, starts, before: end, in: partition)
  }
}
