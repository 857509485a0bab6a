/// The most that an input can do to closed windows.
enum LateEffect {
  /// Only the windows over its rows change, and they stay closed.
  case values
  /// Windows may move, join or open again.
  case bounds
}

/// The questions about the bounds of windows that each kind answers for itself: which windows a row reaches, and what
/// closes them. In all of them, windows whose last tick is before `limit` may be closed.
protocol WindowGeometry: AnyObject {
  // MARK: Rows that come or go

  /// A row at this tick or later changes no closed window.
  func firstTimelyTick(_ limit: Int64, latest: Int64) -> Int64
  /// The effect of rows that come or go from a tick on; nil if they change no closed window.
  func lateEffect(from tick: Int64, removesRows: Bool, _ limit: Int64, latest: Int64) -> LateEffect?
  /// Where late rows are ignored: rows before `closed` may lie in a closed window, and those before `shared` may
  /// also count in an open one.
  func lateEnds(_ limit: Int64) -> (closed: Int64, shared: Int64)
  /// Whether a row before the limit can be ignored without the windows before a horizon.
  func ignoresRow(at time: Int64, in partition: Int, _ horizon: WindowHorizon?, _ limit: Int64) -> Bool
  /// Whether an evicted row can go without its window, if that causes no output.
  func removesUnread(expiry: Int64) -> Bool
  /// Leaves out the expired rows of a delete that the table has only because no flush has removed them.
  func retained(among rows: SeriesSource.Rows, in partitions: Range<Int>, expiry: Int64) throws -> SeriesSource.Rows
  /// The floor of a partition after it has got an expired row.
  func floor(_ old: Int64, afterRowAt time: Int64) -> Int64
  /// Whether a row in a range of times does not count in all windows over it.
  func hasFloors(_ times: Range<Int64>) -> Bool

  // MARK: Closing

  /// `isClosed` for a window that the caller has looked up.
  func isClosed(_ window: SeriesWindow, at place: Int, in partition: Int, _ limit: Int64) -> Bool
  /// Whether the window at an index can still get rows in time.
  func isOpen(_ place: Int, _ partition: Int, _ limit: Int64) -> Bool
  /// Whether there is a window with a start that keeps its bounds when it gets more rows.
  func hasSettledWindow(at start: Int64, in partition: Int) -> Bool
  /// The start of the first open window that a removal of rows can close; nil without one.
  func firstUnsettledStart(in partition: Int, _ limit: Int64) -> Int64?
  /// Whether a removal of rows can give the remaining ones windows with other starts.
  var removalsMoveStarts: Bool { get }
  /// Whether a window still closes at the tick for which it was scheduled.
  func isCurrent(_ entry: DueWindow) -> Bool
  /// Adds the windows whose closing depends on some changed ones. The starts ascend, before and after.
  /// - Parameter repeats: whether a closed window is added too.
  func addDependents(to starts: inout [Int64], in partition: Int, _ limit: Int64, repeats: (Int64) -> Bool) throws
  /// The end that a window has when it opens, and the last tick of its present rows.
  func opening(of window: SeriesWindow) -> (end: Int64, lastTick: Int64)

  // MARK: Windows at a time

  /// The start of the last window that a row at a tick would have in a partition without rows.
  func lastStart(forRowAt tick: Int64) -> Int64
  /// The start of the first window that may share rows with the one at a start.
  func firstStart(overlapping start: Int64) -> Int64
  /// Extends a range of ticks to the windows over its first tick, as far as these follow from the time.
  func widened(_ times: ClosedRange<Int64>) -> ClosedRange<Int64>
  /// The index of the first window that overlaps a result of `widened`.
  func firstPlace(overlapping times: ClosedRange<Int64>, in partition: Int) -> Int
  /// The starts of the windows in which a row counts, ascending.
  func occupiedStarts(in partition: Int) -> [Int64]

  // MARK: Evicted rows

  /// The evicted times whose rows `neededTimes` asks for end before the result.
  func endOfDecidingRows(before horizon: WindowHorizon, expiry: Int64, readsPrevious: Bool) -> Int64
  /// An earlier window may have its start only because the book lacks rows.
  func firstCertainStart(_ horizon: WindowHorizon) -> Int64
  /// `keepRows` for some of the partitions of a step.
  /// - Returns: the book that replaces this one.
  func keepingRows(
    from firstTicks: [Int: Int64], among partitions: Range<Int>, of source: SeriesSource
  ) -> any WindowBook
  /// Visits the words of the windows that may be numbers of the `TextPool`, and that no entry has.
  func forEachWindowWord(in partition: Int, _ body: (Word) -> Void)
}
