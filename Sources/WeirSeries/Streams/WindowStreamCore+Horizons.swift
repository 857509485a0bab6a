import WeirHost
import WeirTables

/// The border between the windows of a partition that are in memory and those that are not.
///
/// A closed window, the anchor, stays in memory. It gives later windows their neighbour, and shields earlier ones from
/// the rows after it. Invariant: the book has all counted rows of the partition from `firstTick` on.
struct WindowHorizon {
  var firstTick: Int64
  /// Windows that start before it may lack rows or a neighbour, and are not written.
  var firstStart: Int64
  /// The first tick after the anchor. An earlier row needs an earlier anchor.
  var safeTick: Int64
}

// Windows that depend on their neighbours cannot be computed one by one, as `WindowStreamCore+Eviction` does. A flush
// drops the rows before a horizon. A late row first reads the rows from its window on back from the table.
extension WindowStreamCore {
  /// Whether the windows after an anchor follow from the stored rows from that anchor on.
  private var allowsHorizons: Bool {
    guard !options.ignoresUpdates, !readsClock, !query.looksBeyondWindows, !keepsAllWindows,
      options.trigger != .continuousWindowClose
    else { return false }
    return switch query.program.rule {
    case .interval, .session, .count: true
    case .state(let rule): rule.side == .none && rule.keyCount == 1
    case .event(let rule): !rule.hasStreaks
    case .whole: false
    }
  }

  func findSafeTick() { safeTick = horizons.values.lazy.map(\.safeTick).max() ?? .min }

  /// The horizon with a window as its anchor; nil if the window cannot be one.
  private func horizon(at place: Int, in partition: Int, _ limit: Int64) -> WindowHorizon? {
    let (window, isInterval) = (book.window(place, of: partition), query.program.rule.isInterval)
    guard isClosed(place, partition, limit), !isInterval || query.program.shows(window) else { return nil }
    return WindowHorizon(
      firstTick: window.start, firstStart: window.start + (isInterval ? 1 : 0),
      safeTick: query.program.lastTick(of: window) + 1)
  }

  // MARK: Dropping windows

  /// Drops the rows before the last closed window of each partition.
  /// - Precondition: the output has been written.
  func raiseHorizons() {
    guard allowsHorizons, let limit = threshold, changes.isEmpty else { return }
    var firstTicks: [Int: Int64] = [:]
    for partition in book.keys.indices where partition < written.count {
      guard let new = lastHorizon(in: partition, limit) else { continue }
      horizons[partition] = new
      firstTicks[partition] = new.firstTick
      _ = written[partition].replace(after: .min, before: new.firstStart, with: [])
    }
    guard !firstTicks.isEmpty else { return }
    keepRows(in: Set(firstTicks.keys), from: { firstTicks[$0] ?? .min })
    findSafeTick()
  }

  private func lastHorizon(in partition: Int, _ limit: Int64) -> WindowHorizon? {
    // The table cannot tell such a row from those that came before the stream.
    if let historyEnd, book.hasRow(in: partition, through: historyEnd) { return nil }
    let known = horizons[partition]?.firstTick ?? .min
    for place in (0..<book.windowCount(of: partition)).dropFirst().reversed() {
      guard book.window(place, of: partition).start > known else { return nil }
      guard let horizon = horizon(at: place, in: partition, limit),
        (book as? SequenceBook)?.lines[partition].beginsTimestamp(window: place) != false
      else { continue }
      return horizon
    }
    return nil
  }

  /// Rebuilds the windows of some partitions from a part of their rows. That counts as no change.
  private func keepRows(
    in partitions: Set<Int>, from firstTick: (Int) -> Int64, of isKept: (_ table: Word) -> Bool = { _ in true }
  ) {
    if let intervals = book as? IntervalBook {
      book = copy(of: intervals, from: firstTick, of: isKept)
    } else if let sequences = book as? SequenceBook {
      for partition in partitions {
        let first = firstTick(partition)
        sequences.lines[partition] = PartitionLine(sequences.lines[partition].rows, query.program) {
          $0[0] >= first && isKept($0[1])
        }
      }
    }
  }

  // MARK: Dropped tables

  func forgetRows(of isDropped: (_ table: Word) -> Bool) {
    let partitions = book.keys.indices.filter { book.hasRow(in: $0, of: isDropped) }
    guard !partitions.isEmpty else { return }
    collectChanges()
    keepRows(in: Set(partitions), from: { _ in .min }, of: { !isDropped($0) })
    let open = Set(closing.elements.map { WindowID(partition: $0.partition, start: $0.start) })
    for partition in partitions {
      let windows = (0..<book.windowCount(of: partition)).map { book.window($0, of: partition) }
      protectOutput(besides: windows, in: partition, open: open)
      doubtAnchor(in: partition)
      guard options.trigger != .atOnce, let limit = threshold else { continue }
      // An open window may have another start now.
      for (place, window) in windows.enumerated() where !isClosed(place, partition, limit) {
        closing.insert(
          DueWindow(time: query.program.closingTick(of: window), partition: partition, start: window.start))
      }
    }
  }

  /// Forgets that windows without rows were written where a later step would remove their output: by filling the gaps
  /// beside the remaining windows, or by closing them.
  private func protectOutput(besides windows: [SeriesWindow], in partition: Int, open: Set<WindowID>) {
    let starts = Set(windows.map(\.start))
    let (first, last) = (windows.first?.start ?? .max, windows.last?.start ?? .min)
    written[partition] = SortedTimes(
      written[partition].times.filter { start in
        guard query.fill == nil else { return start >= first && start <= last }
        return starts.contains(start) || !open.contains(WindowID(partition: partition, start: start))
      })
  }

  /// Makes the next row of a partition look for an anchor, because the present one may have lost its rows.
  func doubtAnchor(in partition: Int) {
    guard horizons[partition] != nil else { return }
    horizons[partition]?.safeTick = .max
    safeTick = .max
  }

  // MARK: Reading windows back

  /// Whether removing some rows moves the borders of all later windows. Rows that came too late were never counted.
  func movesBorders(removing rows: SeriesSource.Rows) -> Bool {
    guard !horizons.isEmpty, case .count(_, let step) = query.program.rule, step > 1 else { return false }
    let (late, column) = (Set(lateRows.newest.lazy.map(\.time)), rows.columns[query.encoder.timeColumn])
    return (0..<rows.count).contains { !late.contains(column.pointer(Int64.self)[$0]) }
  }

  /// Brings the windows into memory that an input changes.
  func lowerHorizons(for input: StreamInput, now: Int64) throws {
    guard !horizons.isEmpty else { return }
    // Where late rows are ignored, only a delete changes a closed window.
    let batches = options.ignoresExpired ? [input.deleted].compactMap { $0 } : input.allRows
    let tick = clock.precision.ticks(ofNanoseconds: now)
    var earliest: [Int: Int64] = [:]
    for batch in batches where batch.earliestTick < safeTick {
      let rows = try filtered(batch, tick)
      let column = rows.columns[query.encoder.timeColumn]
      for (row, partition) in try makeFinder().partitions(of: rows, now: tick).enumerated() {
        let time = column.pointer(Int64.self)[row]
        if time < horizons[partition]?.safeTick ?? .min { earliest[partition] = min(earliest[partition] ?? .max, time) }
      }
    }
    try lowerHorizons(before: earliest, now: tick)
  }

  /// - Parameters:
  ///   - ticks: by partition, the time that has to be after the anchor.
  ///   - now: in ticks.
  func lowerHorizons(before ticks: [Int: Int64], now: Int64) throws {
    guard !ticks.isEmpty, let limit = threshold else { return }
    collectChanges()
    let oldStarts = ticks.keys.map { (partition: $0, start: horizons[$0]?.firstStart ?? .min) }
    var (open, span) = (ticks, clock.precision.ticksPerSecond)
    // A count window begins at a multiple of its step from the first row of the partition.
    if case .count(_, let step) = query.program.rule, step > 1 { span = .max }
    while true {
      open = open.filter { !anchor(before: $1, in: $0, limit) }
      guard let earliest = open.map({ min($1, horizons[$0]?.firstTick ?? .max) }).min() else { break }
      do { try readBack(Set(open.keys), from: earliest > span ? earliest - span : .min, now: now) } catch {
        throw IncompleteState(cause: error)
      }
      span = span > .max / 16 ? .max : span * 16
    }
    for (partition, start) in oldStarts { try markWritten(before: start, in: partition, limit) }
    findSafeTick()
  }

  /// Sets the horizon of a partition before a tick, if the book has a window for that.
  private func anchor(before tick: Int64, in partition: Int, _ limit: Int64) -> Bool {
    guard let firstTick = horizons[partition]?.firstTick, firstTick != .min else {
      horizons[partition] = nil
      return true
    }
    // The first session, state or event may have begun before the rows of the book.
    var place = query.program.rule.isInterval ? book.place(of: firstTick, in: partition) : 1
    while place < book.windowCount(of: partition), book.window(place, of: partition).start < tick {
      if var horizon = horizon(at: place, in: partition, limit), horizon.safeTick <= tick {
        horizon.firstTick = firstTick
        horizons[partition] = horizon
        return true
      }
      place += 1
    }
    return false
  }

  /// Adds the stored rows of some partitions from a tick up to their horizons, except those from before the stream.
  /// That counts as no change.
  private func readBack(_ partitions: Set<Int>, from first: Int64, now: Int64) throws {
    let finder = makeFinder()
    let ends = horizons.filter { partitions.contains($0.key) }.mapValues(\.firstTick)
    let (last, uncounted) = ((ends.values.max() ?? .max) - 1, historyEnd ?? .min)
    let ticks = max(first, min(uncounted, last))...last
    let tables = try finder.tablesOfPartitions().map { tables in partitions.flatMap { tables[$0] ?? [] }.sorted() }
    let batches = try (readRows?(ticks) ?? source.rowsBeforePendingSteps(ticks, of: tables)).map { batch in
      var rows = try filtered(batch, now)
      let (column, numbers) = (rows.columns[query.encoder.timeColumn], try finder.partitions(of: rows, now: now))
      try rows.keep(
        numbers.indices.filter { row in
          let time = column.pointer(Int64.self)[row]
          return time > uncounted && time < ends[numbers[row]] ?? .min
        })
      return rows
    }
    try BufferPool.checkRoom(bytes: batches.reduce(0) { $0 + $1.count } * Self.readRowBytes)
    try book.prepend(batches, now: now)
    for partition in partitions { horizons[partition]?.firstTick = first > uncounted ? first : .min }
  }

  /// An estimate of the memory that a row takes while it is added to a book.
  private static let readRowBytes = 128

  /// A finder with the partition numbers of the book, which leaves the book unchanged.
  private func makeFinder() -> PartitionFinder {
    let finder = PartitionFinder(query.encoder, source.source)
    finder.restore(book.partitionNumbers)
    return finder
  }

  /// Notes that the windows which were read back are in the target, with the gaps between them.
  private func markWritten(before end: Int64, in partition: Int, _ limit: Int64) throws {
    var starts: [Int64] = []
    for place in 0..<book.windowCount(of: partition) {
      try Interruption.check(atRow: place)
      let window = book.window(place, of: partition)
      guard window.start < end else { break }
      if readRows != nil { recalledStarts.append(window.start) }
      guard query.program.shows(window), starts.last != window.start else { continue }
      if query.fill != nil, case .interval(let rule) = query.program.rule, let last = starts.last,
        rule.stepCount(from: last, to: window.start) <= gapMax
      {
        starts += sequence(first: rule.next(after: last), next: rule.next(after:)).prefix { $0 < window.start }
      }
      starts.append(window.start)
    }
    _ = written[partition].replace(after: .min, before: end, with: starts)
  }
}
