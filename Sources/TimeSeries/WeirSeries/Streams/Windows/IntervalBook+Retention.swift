import WeirHost

// The bounds of an interval follow from the time alone.
extension IntervalBook {
  func firstOpenTick(in partition: Int, _ limit: Int64) -> Int64 {
    rule.firstStart(reaching: limit + (program.closesWithLastRow ? 1 : 0))
  }

  func noteOpenWindows(of partition: Int, in timeline: inout Timeline, _ limit: Int64, ignoresExpired: Bool) {
    let start = firstOpenTick(in: partition, limit)
    timeline.closedStart = start.clampedDifference(1)
    timeline.dueTick = program.closingTick(of: SeriesWindow(start: start, end: rule.end(of: start)))
    if isTumbling {
      timeline.timelyTick = start
    } else if !ignoresExpired {
      timeline.timelyTick = max(start, rule.end(of: rule.previous(before: start)))
    }
  }

  func mayHaveClosedWindow(in partition: Int, since timeline: Timeline, _ limit: Int64) -> Bool {
    limit > timeline.dueTick
  }

  func finalBounds(in partition: Int, _ state: PartitionState, expiry: Int64, _ limit: Int64) -> FinalBounds {
    let start = min(firstOpenTick(in: partition, limit), rule.next(after: rule.start(before: expiry - 1)))
    return FinalBounds(start: start, tick: start)
  }

  var findsBoundsInRows: Bool { false }
  func firstOpenTicks(limit: (_ partition: Int) -> Int64?) -> [Int64?] { [] }
  var dropsShortenFinalWindows: Bool { false }

  func finalEnd(
    in partition: Int, _ state: PartitionState, _ bounds: FinalBounds, expiry: Int64, firstSpan: Int64,
    evicted: (Range<Int64>) throws -> [Word]
  ) throws -> Int64? { nil }

  /// An interval never grows.
  func endWindows(before tick: Int64, in partition: Int) {}

  func neededTimes(
    among rows: ExpiringRows, in partition: Int, _ state: PartitionState
  ) -> (floor: Int64, ranges: [ClosedRange<Int64>]) {
    let floor = min(rule.firstStart(reaching: rows.limit), rule.next(after: rule.start(before: rows.expiry - 1)))
    let end = min(rows.expiry, rule.end(of: rule.start(before: rows.latest)))
    let ranges: [ClosedRange<Int64>] = floor < end ? [floor...end - 1] : []
    // The gap after the last final window is filled from it.
    guard rows.readsPreviousInterval, let time = lastTime(before: floor, in: partition, rows.evicted) else {
      return (floor, ranges)
    }
    let previous = rule.start(before: time)...sliceRule.end(of: sliceRule.start(before: time)) - 1
    return (previous.lowerBound, ranges + [previous])
  }

  /// A time in the last slice with rows before a tick.
  private func lastTime(before end: Int64, in partition: Int, _ evicted: [Word]) -> Int64? {
    let place = slicePlace(of: end, in: partition)
    if place > 0 { return sliceStart(place - 1, in: partition) }
    var last: Int64?
    evicted.forEachEntry(width: entryWidth) { if $0[0] < end { last = max(last ?? .min, $0[0]) } }
    return last
  }

  func horizon(at place: Int, in partition: Int, _ limit: Int64) -> WindowHorizon? {
    let window = window(place, of: partition)
    guard isClosed(place, partition, limit), program.shows(window) else { return nil }
    // `twa` and `elapsed` of the next window begin at the last row that has a value.
    if program.looksBeyondWindows, !hasBorderValues(window, in: partition) { return nil }
    return WindowHorizon(firstTick: window.start, firstStart: window.start + 1, safeTick: window.end)
  }

  func lastHorizon(in partition: Int, after old: WindowHorizon?, _ limit: Int64) -> WindowHorizon? {
    lastAnchor(in: partition, after: old, limit)
  }

  func firstHorizon(in partition: Int, from firstTick: Int64, through tick: Int64, _ limit: Int64) -> WindowHorizon? {
    firstAnchor(in: partition, from: place(of: firstTick, in: partition), through: tick, limit)
  }

  func beginsTimestamp(window place: Int, in partition: Int) -> Bool { true }

  func isExpired(_ time: Int64, _ partition: Int, _ limit: Int64) -> Bool { isExpired(time, limit) }

  /// A book with the rows of each partition from the start of a slice on.
  /// This book is of no use afterwards.
  func copy(of source: SeriesSource, from firstTick: (Int) -> Int64) -> IntervalBook {
    let kept = emptied(source)
    kept.hasMovedRows = hasMovedRows
    let firstTicks = lines.indices.map(firstTick)
    writeEntries(from: firstTicks)
    for (partition, line) in lines.enumerated() {
      for slice in line.slices[slicePlace(of: firstTicks[partition], in: partition)...] {
        for number in entries(of: slice) { kept.restoreEntry(rows[number], in: partition) }
      }
      kept.adopt(folds(in: partition), in: partition)
    }
    kept.ignoreChanges()
    return kept
  }

  /// A book without rows that numbers the partitions alike.
  func emptied(_ source: SeriesSource) -> IntervalBook {
    let book = IntervalBook(program, rule, encoder, source)
    book.finder.restore(finder.numbers)
    book.knowsAllRows = knowsAllRows
    book.addLines()
    return book
  }
}
