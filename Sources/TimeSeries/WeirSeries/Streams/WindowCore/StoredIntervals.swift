import WeirHost
import WeirTables

/// The closed intervals of a stream that follow from the rows of the table, each by itself.
///
/// Closed windows leave memory when their rows are written to segments. A row that comes or goes in such a window only
/// marks it as changed, and the next output computes it from the table. So does a row in a closed window that began
/// before the stream, whether that window is in memory or not.
///
/// A stream that ignores late rows or updates has horizons instead. It treats only added rows in this way.
struct StoredIntervals {
  let core: WindowStreamCore
  let intervals: IntervalBook

  /// Nil for windows that follow from their neighbours. The value is valid until the core replaces its book.
  init?(_ core: WindowStreamCore) {
    guard let intervals = core.book as? IntervalBook else { return nil }
    self.core = core
    self.intervals = intervals
  }

  /// False where a closed window depends on more than its present rows.
  static func computes(_ query: WindowedQuery) -> Bool {
    query.program.rule.isInterval && query.fill == nil && !query.looksBeyondWindows
  }

  var rule: IntervalRule { intervals.rule }

  /// The first tick after the windows that may have rows from before the stream.
  var endOfEarlierWindows: Int64 {
    guard let last = core.historyEnd else { return .min }
    return rule.end(of: rule.start(before: last))
  }

  /// The first interval that loses its output with a dropped table. One that is computed from the table loses it only
  /// by a change of its own rows. One that is read back behind a horizon leaves no trace when its rows have gone.
  var firstUnprotectedStart: Int64 {
    guard core.recomputesWindows, !core.allowsHorizons, let limit = core.threshold else { return .min }
    return core.options.trigger == .atOnce ? .max : rule.firstStart(reaching: limit)
  }

  func evictClosedWindows() {
    guard let limit = core.threshold, limit > 0, core.agenda.changes.isEmpty,
      let firstOpen = rule.starts(over: limit).last, firstOpen > core.evictedBefore ?? .min
    else { return }
    core.book = intervals.copy(of: core.source.source, from: { _ in firstOpen })
    // Only of windows that began before the stream is it unknown whether they were written.
    for partition in core.states.indices {
      _ = core.states[partition].written.replace(after: core.historyEnd ?? .min, before: firstOpen, with: [])
      core.removeKeptEntries(in: partition) { $0[0] < firstOpen }
    }
    core.recalled = core.recalled.filter { $0.start >= firstOpen }
    core.evictedBefore = firstOpen
  }

  /// Marks the windows of some rows as changed that are computed from the table.
  /// - Returns: the rows that belong in the book.
  func withoutEvicted(_ rows: SeriesSource.Rows, isRemoved: Bool, _ intake: Intake) throws -> SeriesSource.Rows {
    if core.ledger.hasUntreatedRows, !isRemoved {
      core.ledger.mark(rows.ledgerKeys(core.query.encoder).filter(core.ledger.isUntreated))
    }
    let firstKept = core.evictedBefore ?? .min
    let end = max(firstKept, min(endOfEarlierWindows, intake.limit ?? .min))
    guard rows.earliestTick < end else { return rows }
    try noteStoredWindows(of: try rows.selecting { time, _ in time < end }, isRemoved: isRemoved, intake)
    return try rows.since(firstKept)
  }

  /// Marks the windows before the horizons as changed that some new rows count in.
  /// - Parameter rows: those that the conditions have left.
  /// - Returns: the rows that belong in the book.
  func withoutRowsBeforeHorizons(_ rows: SeriesSource.Rows, _ intake: Intake) throws -> SeriesSource.Rows {
    let (partitions, times) = (try intervals.finder.partitions(of: rows, now: intake.now), rows.ticks)
    var (late, kept): ([Int], [Int]) = ([], [])
    for (row, time) in times.enumerated() {
      let horizon: WindowHorizon? = core.states[partitions[row]].horizon
      if time < horizon?.safeTick ?? .min { late.append(row) }
      if time >= horizon?.firstTick ?? .min { kept.append(row) }
      if time < horizon?.lowestTick ?? .min { core.states[partitions[row]].horizon?.lowestTick = time }
    }
    guard !late.isEmpty else { return rows }
    var (marking, rest) = (rows, rows)
    if late.count < rows.count { try marking.keep(late) }
    try noteStoredWindows(of: marking, isRemoved: false, intake)
    if kept.count < rows.count { try rest.keep(kept) }
    return rest
  }

  /// Marks the windows in a range of ticks as changed that are computed from the table.
  /// - Parameter now: in ticks.
  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    // Open windows are in memory, and closed ones from before the expiry are final.
    let first = max(times.lowerBound, core.ledger.expiry)
    let last = min(times.upperBound, max(core.evictedBefore ?? .min, endOfEarlierWindows))
    guard core.recomputesWindows, first <= last else { return }
    try noteStoredWindows(
      of: try core.source.storedRows(first...last), isRemoved: false, Intake(limit: core.threshold, now: now))
  }

  /// Marks the closed windows of some rows as changed that are evicted, or began before the stream.
  private func noteStoredWindows(of rows: SeriesSource.Rows, isRemoved: Bool, _ intake: Intake) throws {
    guard let limit = intake.limit else { return }
    let rows = try core.filtered(rows, intake.now)
    let find = isRemoved ? intervals.finder.knownPartitions : intervals.finder.partitions
    let (partitions, times) = (try find(rows, intake.now), rows.ticks)
    intervals.addLines()
    core.collectChanges()
    var last: (partition: Int, slice: Int64)?
    for (partition, time) in zip(partitions, times) where partition >= 0 {
      if intake.progress?.isDue(time, in: partition) == false { continue }
      let slice = intervals.sliceRule.start(before: time)
      if let last, last == (partition, slice) { continue }
      try Interruption.check()
      // The windows that also cover the previous slice are marked.
      let known = last.flatMap { $0.partition == partition && $0.slice < slice ? $0.slice : nil } ?? .min
      last = (partition, slice)
      for start in rule.starts(over: time, after: known) where rule.end(of: start) <= limit {
        if start <= core.historyEnd ?? .min, core.recomputesWindows {
          // Removing a row from before the stream gives no result to a window that has had none.
          let window = WindowID(partition: partition, start: start)
          let hasResult = core.states[partition].written.contains(start) || core.recalled.contains(window)
          if isRemoved, !hasResult, core.place(of: start, in: partition) == nil { continue }
          core.recalled.insert(window)
        }
        core.agenda.changes.insert(start, in: partition)
      }
    }
  }

  // MARK: Rows from before the stream

  /// The time from which a late row may bring rows into the book: see `recallHistory`.
  func firstRecalledTick(byRowAt time: Int64) -> Int64 {
    guard let last = core.historyEnd, time < endOfEarlierWindows, !core.options.ignoresExpired, !core.recomputesWindows,
      case let start = rule.firstStart(reaching: time),
      start <= last
    else { return time }
    return min(time, start)
  }

  /// A closed window that is computed again counts the rows that were there before the stream, too.
  func recallHistory(for rows: SeriesSource.Rows, _ intake: Intake) throws {
    guard let last = core.historyEnd, let limit = intake.limit else { return }
    let column = rows.columns[core.query.encoder.timeColumn]
    let times = column.pointer(Int64.self)
    let late = (0..<rows.count).filter { intervals.isExpired(times[$0], limit) }
    guard !late.isEmpty else { return }
    let partitions = try intervals.finder.partitions(of: rows, now: intake.now)
    var wanted: [Int64: Set<Int>] = [:]
    for row in late {
      try Interruption.check()
      for start in rule.starts(over: times[row]) where start <= last && start >= core.ledger.expiry {
        guard core.recalled.insert(WindowID(partition: partitions[row], start: start)).inserted else { continue }
        wanted[start, default: []].insert(partitions[row])
      }
    }
    for (start, partitions) in wanted.sorted(by: { $0.key < $1.key }) {
      try recall(start, in: partitions, intake)
    }
  }

  private func recall(_ start: Int64, in wanted: Set<Int>, _ intake: Intake) throws {
    core.summaries = nil
    let folded = wanted.filter { intervals.folds(in: $0).first?.endTick ?? .max < rule.end(of: start) }
    try core.unfold(Array(folded), now: intake.now)
    let stored = try core.source.storedRows(start...rule.end(of: start) - 1, of: try core.source.readable(nil))
    var rows = try core.filtered(stored, intake.now)
    let (partitions, times) = (try intervals.finder.knownPartitions(of: rows, now: intake.now), rows.ticks)
    let missing = times.indices.filter { row in
      wanted.contains(partitions[row]) && !intervals.hasRow(at: times[row], of: rows.tables[row], in: partitions[row])
    }
    try rows.keep(missing)
    _ = try intervals.add(rows, intake)
  }
}
