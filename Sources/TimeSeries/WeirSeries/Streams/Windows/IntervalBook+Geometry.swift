import WeirHost

extension IntervalBook {
  // MARK: Rows that come or go

  func firstTimelyTick(_ limit: Int64, latest: Int64) -> Int64 { limit + (program.closesAtLimit ? 1 : 0) }

  func lateEffect(from tick: Int64, removesRows: Bool, _ limit: Int64, latest: Int64) -> LateEffect? {
    tick < firstTimelyTick(limit, latest: latest) || removesRows && tick == limit ? .values : nil
  }

  func lateEnds(_ limit: Int64) -> (closed: Int64, shared: Int64) {
    let end: Int64 = min(limit, rule.endOfClosedWindows(limit))
    return (end, isTumbling ? .min : end)
  }

  func ignoresRow(at time: Int64, in partition: Int, _ horizon: WindowHorizon?, _ limit: Int64) -> Bool {
    time < horizon?.firstTick ?? .max
  }

  func removesUnread(expiry: Int64) -> Bool { true }

  func retained(among rows: SeriesSource.Rows, in partitions: Range<Int>, expiry: Int64) throws -> SeriesSource.Rows {
    // A flush retains all rows of open intervals.
    rows
  }

  func floor(_ old: Int64, afterRowAt time: Int64) -> Int64 { old }

  // MARK: Closing

  func isClosed(_ window: SeriesWindow, at place: Int, in partition: Int, _ limit: Int64) -> Bool {
    !window.isMissing && program.closingTick(of: window) < limit
  }

  func isOpen(_ place: Int, _ partition: Int, _ limit: Int64) -> Bool {
    // An interval ends with its time, even if it has lost its rows.
    program.closingTick(of: window(place, of: partition)) >= limit
  }

  func hasSettledWindow(at start: Int64, in partition: Int) -> Bool {
    let place: Int = place(of: start, in: partition)
    return place < windowCount(of: partition) && window(place, of: partition).start == start
  }

  func firstUnsettledStart(in partition: Int, _ limit: Int64) -> Int64? { nil }

  var removalsMoveStarts: Bool { false }

  func isCurrent(_ entry: DueWindow) -> Bool { true }

  func addDependents(to starts: inout [Int64], in partition: Int, _ limit: Int64, repeats: (Int64) -> Bool) throws {}

  func opening(of window: SeriesWindow) -> (end: Int64, lastTick: Int64) { (window.end, window.end - 1) }

  // MARK: Windows at a time

  func lastStart(forRowAt tick: Int64) -> Int64 { rule.start(before: tick) }

  func firstStart(overlapping start: Int64) -> Int64 { rule.firstStart(reaching: start) }

  func widened(_ times: ClosedRange<Int64>) -> ClosedRange<Int64> {
    guard case let first = times.lowerBound, (0...rule.clock.precision.ticksMax).contains(first) else { return times }
    return (rule.starts(over: first).last ?? first)...max(times.upperBound, rule.end(of: rule.start(before: first)) - 1)
  }

  func firstPlace(overlapping times: ClosedRange<Int64>, in partition: Int) -> Int {
    place(of: times.lowerBound, in: partition)
  }

  func occupiedStarts(in partition: Int) -> [Int64] {
    // An interval has no rows if those that it covers came after it had closed.
    (0..<windowCount(of: partition)).map { window($0, of: partition) }.filter { !$0.isMissing }.map(\.start)
  }

  // MARK: Evicted rows

  func endOfDecidingRows(before horizon: WindowHorizon, expiry: Int64, readsPrevious: Bool) -> Int64 {
    // The last final interval may have only rows that have not expired.
    readsPrevious ? min(expiry.clampedSum(program.rule.reach), horizon.firstTick) : .min
  }

  func firstCertainStart(_ horizon: WindowHorizon) -> Int64 { .min }

  func keepingRows(
    from firstTicks: [Int: Int64], among partitions: Range<Int>, of source: SeriesSource
  ) -> any WindowBook {
    // A copy also releases the memory of the slices.
    if partitions == keys.indices { return copy(of: source) { firstTicks[$0] ?? .min } }
    for (partition, first) in firstTicks { keepRows(in: partition, from: first, of: { _ in true }) }
    return self
  }

  func forEachWindowWord(in partition: Int, _ body: (Word) -> Void) {}
}
