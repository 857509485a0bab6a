import WeirHost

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

/// The border between the final windows of a partition and the others.
struct FinalBounds {
  /// The start of the first window that is not final.
  var start = Int64.min
  /// The first tick at which rows count.
  var tick = Int64.min
  /// The first tick after the last final session, state, event or count window.
  var end = Int64.min
  /// Whether the windows before `end` are final only while later rows stay, so that the partition has to remember it.
  var isRevocable = false
}

/// The rows of a partition that a flush is about to remove from the table, and how the stream uses its windows.
struct ExpiringRows {
  /// The first tick that stays.
  let expiry: Int64
  /// Windows whose last tick is before it may be final.
  let limit: Int64
  /// The latest time of any row.
  let latest: Int64
  /// The entries before the horizon, as far as the answer depends on them.
  let evicted: [Word]
  let readsPreviousInterval: Bool
  /// Whether the results come from a query on the table, as those of a trigger do.
  let queriesTable: Bool
  /// The first window that a dropped table has closed, and that has had no output yet.
  let waitingStart: Int64?
}

/// The questions that each kind of window answers for itself: which windows are open or final, and which rows they
/// need. In all of them, windows whose last tick is before `limit` may be closed.
protocol WindowRetention: AnyObject {
  /// Whether the window at an index gets no more rows in time.
  func isClosed(_ place: Int, _ partition: Int, _ limit: Int64) -> Bool
  /// No row of an open window is earlier.
  func firstOpenTick(in partition: Int, _ limit: Int64) -> Int64
  /// Sets the fields of a trigger's timeline that follow from the windows.
  func noteOpenWindows(of partition: Int, in timeline: inout Timeline, _ limit: Int64, ignoresExpired: Bool)
  /// Whether a window may have closed since `noteOpenWindows`.
  func mayHaveClosedWindow(in partition: Int, since timeline: Timeline, _ limit: Int64) -> Bool

  /// - Parameter partition: -1 for one without rows.
  func finalBounds(in partition: Int, _ state: PartitionState, expiry: Int64, _ limit: Int64) -> FinalBounds
  /// Whether the bounds of a window follow from earlier rows. The last window with an expired start keeps its rows.
  var findsBoundsInRows: Bool { get }
  /// For such windows: `firstOpenTick` of each partition that has a limit.
  func firstOpenTicks(limit: (_ partition: Int) -> Int64?) -> [Int64?]
  /// Whether the end of the final windows has to be noted before a table is dropped.
  var dropsShortenFinalWindows: Bool { get }
  /// The tick after the last final window, evicted or not; nil if there is none to note.
  /// - Parameter evicted: reads entries before the horizon, at first up to `firstSpan` after the expiry.
  func finalEnd(
    in partition: Int, _ state: PartitionState, _ bounds: FinalBounds, expiry: Int64, firstSpan: Int64,
    evicted: (Range<Int64>) throws -> [Word]
  ) throws -> Int64?
  /// Keeps the windows that start before a tick from growing beyond it.
  func endWindows(before tick: Int64, in partition: Int)
  /// The new floor, and the expired times that the table has to retain for the windows that are not final.
  func neededTimes(
    among rows: ExpiringRows, in partition: Int, _ state: PartitionState
  ) throws -> (floor: Int64, ranges: [ClosedRange<Int64>])

  /// The horizon with a window as its anchor; nil if the window cannot be one.
  func horizon(at place: Int, in partition: Int, _ limit: Int64) -> WindowHorizon?
  /// The latest horizon; nil if there is none after the present one.
  func lastHorizon(in partition: Int, after old: WindowHorizon?, _ limit: Int64) -> WindowHorizon?
  /// The earliest horizon for which a tick is safe, if the book has all rows from `firstTick` on.
  func firstHorizon(in partition: Int, from firstTick: Int64, through tick: Int64, _ limit: Int64) -> WindowHorizon?
  /// Whether no row before a window has the timestamp of its first row.
  func beginsTimestamp(window place: Int, in partition: Int) -> Bool
  /// Whether a row would join no window that is still open.
  func isExpired(_ time: Int64, _ partition: Int, _ limit: Int64) -> Bool
  /// Rebuilds the windows of a partition from a part of its rows. That counts as no change.
  func keepRows(in partition: Int, from first: Int64, of isKept: (_ table: Word) -> Bool)
}

extension WindowBook {
  func isClosed(_ place: Int, _ partition: Int, _ limit: Int64) -> Bool {
    isClosed(window(place, of: partition), at: place, in: partition, limit)
  }

  /// Whether the windows count the rows at a tick although these have left memory.
  func isFolded(_ tick: Int64, in partition: Int) -> Bool { folds(in: partition).covers(tick) }

  /// The index of the first window after the closed ones.
  func firstOpenPlace(in partition: Int, _ limit: Int64) -> Int {
    var place = windowCount(of: partition)
    while place > 0, !isClosed(place - 1, partition, limit) { place -= 1 }
    return place
  }

  /// Nil without a closed window.
  func lastClosedStart(in partition: Int, _ limit: Int64) -> Int64? {
    let place = firstOpenPlace(in: partition, limit)
    return place > 0 ? window(place - 1, of: partition).start : nil
  }

  /// `lastHorizon` for windows that need an anchor.
  func lastAnchor(in partition: Int, after old: WindowHorizon?, _ limit: Int64) -> WindowHorizon? {
    let known = old?.firstTick ?? .min
    for place in (0..<windowCount(of: partition)).dropFirst().reversed() {
      let start = window(place, of: partition).start
      guard start > known, start >= old?.firstStart.clampedDifference(1) ?? .min else { return nil }
      let first = program.rule.startsAfterPrevious ? place - 1 : place
      guard var horizon = horizon(at: place, in: partition, limit), beginsTimestamp(window: first, in: partition)
      else { continue }
      horizon.firstTick = max(known, window(first, of: partition).start)
      return horizon
    }
    return nil
  }

  /// `firstHorizon` among the windows from an index on.
  func firstAnchor(in partition: Int, from first: Int, through tick: Int64, _ limit: Int64) -> WindowHorizon? {
    var place = first
    while place < windowCount(of: partition), window(place, of: partition).start < tick {
      if let new = horizon(at: place, in: partition, limit), new.safeTick <= tick { return new }
      place += 1
    }
    return nil
  }
}

extension WindowRule {
  /// Whether the windows after an anchor follow from the rows from that anchor on.
  var resumesAtAnchor: Bool {
    switch self {
    case .interval, .session, .count: true
    case .state(let rule): rule.keyCount == 1
    case .event(let rule): !rule.hasStreaks
    case .whole: false
    }
  }

  /// Whether the start of a window follows from the window before it, as with `extend(2)`.
  var startsAfterPrevious: Bool { if case .state(let rule) = self { rule.side == .next } else { false } }

  /// Whether a new row can join two windows.
  var joinsWindows: Bool { if case .session = self { true } else { false } }

  /// A count window begins at a multiple of its step from the first row of the partition.
  var movesLaterBorders: Bool { if case .count(_, let step) = self { step > 1 } else { false } }
}

extension PartitionProgram {
  /// Whether a row at the watermark may lie in a closed window.
  var closesAtLimit: Bool {
    switch rule {
    case .interval, .event, .count: closesWithLastRow
    case .whole, .session, .state: false
    }
  }
}
