import WeirHost

/// The part of a `WindowStreamCore` that depends on the syntax of `create stream`.
///
///     WindowStreamCore(query, source, options, clock, readsClock: false, output: ResultOutput(), now: now)
///
/// The core keeps the windows up to date and notes which have changed. Its output decides which partitions share a
/// watermark, and what a change causes. An output belongs to one core.
protocol WindowOutput: AnyObject {
  // MARK: Timelines

  /// The timelines of a core without partitions.
  var firstTimelines: [Timeline] { get }
  func timelineIndex(of partition: Int) -> Int
  /// Runs a step for the partitions of each timeline.
  func forEachTimeline(_ core: WindowStreamCore, _ step: () throws -> Void) rethrows
  /// The agendas of all timelines, as far as they have one.
  func agendas(_ core: WindowStreamCore) -> [Agenda]
  /// Whether a state has only parts that this output uses.
  func admits(_ state: PartitionState) -> Bool

  // MARK: Rows

  /// Whether a query on the table computes the results, and may need rows that the book has not counted.
  var queriesTable: Bool { get }
  /// Whether the output of a window names the one before it.
  var readsEarlierWindows: Bool { get }
  /// The ascending ordinals of the tables with rows of some partitions; nil for all.
  func tables(_ core: WindowStreamCore, of partitions: [Int]) throws -> [Int]?
  /// The rows of some tables as the core knows them; nil for all. The result may have rows of other partitions.
  func storedRows(
    _ core: WindowStreamCore, _ ticks: ClosedRange<Int64>, of tables: [Int]?
  ) throws
    -> [SeriesSource.Rows]
  /// Runs the change that gives the book the new and the replaced rows of an input.
  func takeNewRows(_ core: WindowStreamCore, _ change: () throws -> Void) rethrows
  /// Sees the new rows of an input, before any condition.
  func noteAddedRows(_ core: WindowStreamCore, _ rows: SeriesSource.Rows)
  /// Sees the starts of the closed windows that have returned to the book.
  /// - Parameter end: the first start that the book had before.
  func didReadBack(_ core: WindowStreamCore, _ starts: [Int64], before end: Int64, in partition: Int)

  // MARK: Dropped tables

  /// Notes how far the written windows and gaps depend on the rows of some tables.
  func willDropRows(_ core: WindowStreamCore, of isDropped: (_ table: Word) -> Bool, in partition: Int)
  /// Arranges for the output of the windows that a drop has closed or moved.
  /// - Parameter openStart: `WindowStreamCore.firstOpenStart` before the drop.
  func didDropRows(_ core: WindowStreamCore, in partition: Int, openStart: Int64?)
  /// The first window that a drop has closed, and that has had no output yet.
  func waitingStart(_ core: WindowStreamCore, in partition: Int) -> Int64?

  // MARK: Open windows

  /// The scheduled windows by their last tick, as they are saved.
  var closing: MinHeap<DueWindow> { get }
  func restore(closing: MinHeap<DueWindow>)
  /// - Parameter number: returns the new number of a partition; nil for one that is removed.
  func renumber(_ number: (Int) -> Int?)
  /// Arranges that a window is looked at again when the watermark passes it.
  func schedule(_ core: WindowStreamCore, _ window: SeriesWindow, in partition: Int, _ limit: Int64)
  /// The windows that have closed, and that no draft has got yet.
  func newlyClosedWindows(_ core: WindowStreamCore) -> [WindowID]
  /// Whether `max_delay` writes an event without an end, or a window that is too short for `true_for`.
  func showsUnfinished(_ core: WindowStreamCore, _ place: Int, in partition: Int, _ limit: Int64) -> Bool
  /// Whether an open window has a result that stays until it closes.
  func keepsEarlyResult(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool

  // MARK: Gaps

  /// The number of windows in the longest gap that is filled.
  var gapMax: Int64 { get }
  /// The index of the window at which the search for the neighbours of a gap may end.
  func endOfNeighbours(_ core: WindowStreamCore, in partition: Int, _ limit: Int64, _ due: Set<WindowID>) -> Int
  /// Gaps from this tick on are still to be filled from an open window, so they are not final.
  func firstOpenGap(_ core: WindowStreamCore, in partition: Int, _ limit: Int64) -> Int64
  /// The partitions whose expired gaps an input must not change.
  func partitionsWithFinalGaps(
    _ core: WindowStreamCore, after input: StreamInput, _ limit: Int64, now: Int64
  ) throws -> Set<Int>
  /// Decides which lines of a run are written.
  func write(_ core: WindowStreamCore, _ run: GapRun, _ gaps: IntervalGaps, to draft: inout OutputDraft)

  // MARK: Results

  /// Whether a closed window is written again when the window that closes it has changed.
  func repeatsClosedWindow(_ core: WindowStreamCore, _ start: Int64, in partition: Int) -> Bool
  /// Completes a recalculation, for which the windows with rows are marked as changed.
  func recalculate(_ core: WindowStreamCore, starts: ClosedRange<Int64>, now: Int64) throws
  /// One step of the rows that the aggregates of the book give.
  func results(_ core: WindowStreamCore, now: Int64) throws -> [StreamOutput]
  /// Whether the last step has left partitions for the next one.
  var hasMoreResults: Bool { get }
}
