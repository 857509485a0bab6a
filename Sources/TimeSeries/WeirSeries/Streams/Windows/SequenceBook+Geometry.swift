extension SequenceBook {
  // MARK: Rows that come or go

  func firstTimelyTick(_ limit: Int64, latest: Int64) -> Int64 {
    // Any row before the next state may join a closed one.
    program.rule.isState ? latest : limit + (program.closesAtLimit ? 1 : 0)
  }

  func lateEffect(from tick: Int64, removesRows: Bool, _ limit: Int64, latest: Int64) -> LateEffect? {
    // The row at the limit may have closed a window, and so may any row of a later state.
    let reopens: Bool = removesRows && (tick == limit || program.rule.isState)
    return reopens || tick < firstTimelyTick(limit, latest: latest) ? .bounds : nil
  }

  func lateEnds(_ limit: Int64) -> (closed: Int64, shared: Int64) { (limit, .min) }

  func ignoresRow(at time: Int64, in partition: Int, _ horizon: WindowHorizon?, _ limit: Int64) -> Bool {
    switch program.rule {
    case .session:
      // A late row may have joined the anchor to an open session. Rows before the horizon can then join it too.
      horizon.map { firstUnsettledStart(in: partition, limit) ?? .max >= $0.safeTick } ?? true
    // A row in the anchor may also lie in an open window.
    case .state: time < horizon?.firstTick ?? .max
    case .count(let size, let step): step >= size || time < horizon?.firstTick ?? .max
    case .event, .interval, .whole: true
    }
  }

  func removesUnread(expiry: Int64) -> Bool {
    // Only its window tells whether the row is in a final one.
    expiry == .min && !program.rule.movesLaterBorders
  }

  func retained(among rows: SeriesSource.Rows, in partitions: Range<Int>, expiry: Int64) throws -> SeriesSource.Rows {
    let ticks: ClosedRange<Int64> = max(0, rows.earliestTick)...max(0, expiry - 1)
    let counted = Set(
      partitions.flatMap { rowKeys(in: $0, ticks) }.map { RowLedger.Key(time: $0.time, table: $0.table) })
    return try rows.selecting { $0 >= expiry || counted.contains(RowLedger.Key(time: $0, table: $1)) }
  }

  func floor(_ old: Int64, afterRowAt time: Int64) -> Int64 {
    // An open window may grow to an earlier start.
    min(old, time)
  }

  func hasFloors(_ times: Range<Int64>) -> Bool { false }

  // MARK: Closing

  func isClosed(_ window: SeriesWindow, at place: Int, in partition: Int, _ limit: Int64) -> Bool {
    program.isClosed(window, isLast: lines[partition].mayContinue(place, program), limit)
  }

  func isOpen(_ place: Int, _ partition: Int, _ limit: Int64) -> Bool { !isClosed(place, partition, limit) }

  func hasSettledWindow(at start: Int64, in partition: Int) -> Bool { false }

  func firstUnsettledStart(in partition: Int, _ limit: Int64) -> Int64? {
    let place: Int = firstOpenPlace(in: partition, limit)
    return place < windowCount(of: partition) ? window(place, of: partition).start : nil
  }

  var removalsMoveStarts: Bool { true }

  func isCurrent(_ entry: DueWindow) -> Bool {
    let places = place(of: entry.start, in: entry.partition)..<place(of: entry.start + 1, in: entry.partition)
    return places.contains { program.closingTick(of: window($0, of: entry.partition)) == entry.time }
  }

  func addDependents(to starts: inout [Int64], in partition: Int, _ limit: Int64, repeats: (Int64) -> Bool) throws {
    guard program.rule.isState else { return }
    // A new run closes the one before it.
    for index in starts.indices {
      guard case let before = place(of: starts[index], in: partition) - 1, before >= 0 else { continue }
      let start: Int64 = window(before, of: partition).start
      if !isClosed(before, partition, limit) || repeats(start) { starts.append(start) }
    }
    try starts.sortDistinct()
  }

  func opening(of window: SeriesWindow) -> (end: Int64, lastTick: Int64) { (window.start, window.end) }

  // MARK: Windows at a time

  func lastStart(forRowAt tick: Int64) -> Int64 { tick }

  func firstStart(overlapping start: Int64) -> Int64 { start }

  func widened(_ times: ClosedRange<Int64>) -> ClosedRange<Int64> { times }

  func firstPlace(overlapping times: ClosedRange<Int64>, in partition: Int) -> Int {
    var place: Int = place(of: times.lowerBound, in: partition)
    while place > 0, window(place - 1, of: partition).end >= times.lowerBound { place -= 1 }
    return place
  }

  func occupiedStarts(in partition: Int) -> [Int64] { lines[partition].windows.map(\.start) }

  // MARK: Evicted rows

  func endOfDecidingRows(before horizon: WindowHorizon, expiry: Int64, readsPrevious: Bool) -> Int64 {
    horizon.firstStart >= expiry || readsPrevious ? min(expiry, horizon.firstTick) : .min
  }

  func firstCertainStart(_ horizon: WindowHorizon) -> Int64 { horizon.firstStart }

  func keepingRows(
    from firstTicks: [Int: Int64], among partitions: Range<Int>, of source: SeriesSource
  ) -> any WindowBook {
    for (partition, first) in firstTicks { keepRows(in: partition, from: first, of: { _ in true }) }
    return self
  }

  func forEachWindowWord(in partition: Int, _ body: (Word) -> Void) {
    if program.rule.isState { for window in lines[partition].windows { body(window.state) } }
  }
}
