import WeirHost
import WeirTables

/// A join in which rows wait for the other input.
protocol WaitingJoin: EngineCore {
  /// Whether `stallWarning` may ever give one.
  var mayStall: Bool { get }
  /// Visits all keys.
  func backlog(at clock: any Clock) -> JoinBacklog
  /// The warning for a key whose left rows may wait for ever. It may come some batches after the key has stalled.
  /// - Parameter isFinal: whether no more rows will come.
  func stallWarning(isFinal: Bool) -> EngineWarning?
}

extension WaitingJoin {
  var mayStall: Bool { false }
  func stallWarning(isFinal: Bool) -> EngineWarning? { nil }
}

/// The rows that a join holds, and that have given no result yet.
struct JoinBacklog {
  var rowCount: Int = 0
  /// The age of the oldest one; nil without rows.
  var ageMilliseconds: Int?

  init() {}

  /// - Parameters:
  ///   - oldest: the earliest time of these rows.
  ///   - newest: the latest time that either input has brought.
  init(rowCount: Int, oldest: Int64, newest: Int64, of type: ElementType) {
    self.rowCount = rowCount
    guard rowCount > 0, type.nanosecondsPerUnit > 0 else { return }
    let (age, unit): (Int64, Int64) = (max(newest.clampedDifference(oldest), 0), type.nanosecondsPerUnit)
    ageMilliseconds = Int(unit < 1_000_000 ? age / (1_000_000 / unit) : age.clampedProduct(unit / 1_000_000))
  }

  /// The backlog of the left rows of a join by time.
  init(_ left: JoinSide, newestRight: Int64, of type: ElementType) {
    var (oldest, newest): (Int64, Int64) = (.max, newestRight)
    for queue in left.queues {
      newest = max(newest, queue.lastTime ?? .min)
      if !queue.isEmpty { oldest = min(oldest, queue.entries[queue.first].time) }
    }
    self.init(rowCount: left.neededCount, oldest: oldest, newest: newest, of: type)
  }
}
