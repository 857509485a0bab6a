import Synchronization
import WeirHost
import WeirStorage
import WeirTables

/// A join whose results do not depend on the order between its inputs, if each of them is in the order of time.
protocol OrderedJoin: EngineCore {
  var order: InputOrder { get }
}

/// The state that a join, a merger or a function shares with its `InputReplay`: the inputs that still get stored rows,
/// and their progress.
///
///     order.note(batch.times, input: input)
///     if order.behind.contains(.right) { return }
final class InputOrder: Sendable {
  struct Inputs: OptionSet {
    let rawValue: Int

    static let left: Inputs = Inputs(rawValue: 1)
    static let right: Inputs = Inputs(rawValue: 2)
    static let both: Inputs = Inputs(rawValue: 3)

    /// - Parameter index: 0 for the left input; nil if it is not known.
    static func at(_ index: Int?) -> Inputs { index.map { Inputs(rawValue: 1 << $0) } ?? .both }
  }

  /// A timer that a replay has suspended is tried again after this time.
  static let pollNanoseconds: Int64 = 100_000_000

  /// Whether the results go straight to another engine.
  let feedsEngine: Atomic<Bool> = Atomic(false)
  /// Whether the results reach an engine that drops late rows, also through tables. Set when a replay begins.
  let feedsWindows: Atomic<Bool> = Atomic(false)
  /// Two sets of `Inputs`: those that replay, and in the next two bits those that wait for a subscription.
  private let pending: Atomic<Int> = Atomic(0)
  /// The inputs that have got rows since the replay began, or from a script.
  private let fed: Atomic<Int> = Atomic(0)
  private let fedByScript: Atomic<Int> = Atomic(0)
  private let newestLeft: Atomic<Int64> = Atomic(.min)
  private let newestRight: Atomic<Int64> = Atomic(.min)
  /// The latest time that any parallel copy of the join has got during the last replay.
  let newestOfCopies: Atomic<Int64> = Atomic(.min)
  /// Whether the timers have yet to be set by that time.
  private let owesTimers: Atomic<Bool> = Atomic(false)

  /// The inputs that may still get stored rows.
  var behind: Inputs {
    let bits: Int = pending.load(ordering: .acquiring)
    return Inputs(rawValue: bits == 0 ? 0 : bits & 3 | bits >> 2 & ~fed.load(ordering: .relaxed))
  }

  var fedInputs: Inputs { Inputs(rawValue: fed.load(ordering: .relaxed)) }

  /// Whether the rows that one batch releases are sorted by time.
  func sorts(inReplay isReplay: Bool) -> Bool {
    feedsEngine.load(ordering: .relaxed) || isReplay && feedsWindows.load(ordering: .relaxed)
  }

  /// The same for the left rows before some ends. A stored row may still wait when its replay is over.
  func sorts(before ends: [(place: Int, index: Int)], of side: JoinSide, inReplay isReplay: Bool) -> Bool {
    guard ends.count > 1, sorts(inReplay: true) else { return false }
    if sorts(inReplay: isReplay) { return true }
    let stored: Int64 = newest(0)
    return ends.contains { place, index in
      let first: Int = side.queues[place].first
      return first < index && side.queues[place].entries[first].time <= stored
    }
  }

  /// Whether the join has to set its timers by `newestOfCopies`, and then to call `didSetTimers`.
  var areTimersDue: Bool { owesTimers.load(ordering: .acquiring) && behind.isEmpty }

  func didSetTimers() { owesTimers.store(false, ordering: .relaxed) }

  /// Records that all parallel copies have got their stored rows.
  func endCopies(at time: Int64) {
    guard time > newestOfCopies.load(ordering: .relaxed) else { return }
    newestOfCopies.store(time, ordering: .relaxed)
    owesTimers.store(true, ordering: .releasing)
  }

  /// The latest time that an input has got during the last replay.
  func newest(_ input: Int) -> Int64 {
    input == 0 ? newestLeft.load(ordering: .relaxed) : newestRight.load(ordering: .relaxed)
  }

  /// Records a batch. Called under the lock of the engine.
  func note(_ times: [Int64], input: Int) {
    let bit: Int = 1 << input
    if fedByScript.load(ordering: .relaxed) & bit == 0, StreamWorker.current.value == nil {
      fedByScript.bitwiseOr(bit, ordering: .relaxed)
    }
    guard pending.load(ordering: .acquiring) != 0 else { return }
    fed.bitwiseOr(bit, ordering: .relaxed)
    let time: Int64 = times.reduce(newest(input), max)
    if input == 0 { newestLeft.store(time, ordering: .relaxed) } else { newestRight.store(time, ordering: .relaxed) }
  }

  /// Notes the flags for one call of a step in a graph, or restores them in a replay. They change only between rounds.
  @inline(never)
  func settle(in hub: StreamHub) {
    // A change that has begun before the round ends under the monitor.
    if pending.load(ordering: .sequentiallyConsistent) != 0 { hub.monitor.withLock {} }
    let flags: [Int64] = WriteRound.noting(.inputOrder) {
      let bits: Int =
        pending.load(ordering: .acquiring) | fed.load(ordering: .relaxed) << 4
        | (owesTimers.load(ordering: .relaxed) ? 64 : 0) | (feedsWindows.load(ordering: .relaxed) ? 128 : 0)
      return [Int64(bits), newest(0), newest(1), newestOfCopies.load(ordering: .relaxed)]
    }
    guard WriteRound.ofTask?.history != WriteRound.History.none, flags.count == 4 else { return }
    pending.store(Int(flags[0] & 15), ordering: .relaxed)
    fed.store(Int(flags[0] >> 4 & 3), ordering: .relaxed)
    owesTimers.store(flags[0] & 64 != 0, ordering: .relaxed)
    feedsWindows.store(flags[0] & 128 != 0, ordering: .relaxed)
    newestLeft.store(flags[1], ordering: .relaxed)
    newestRight.store(flags[2], ordering: .relaxed)
    newestOfCopies.store(flags[3], ordering: .relaxed)
  }

  func beginReplay() {
    fed.store(fedByScript.load(ordering: .relaxed), ordering: .relaxed)
    newestLeft.store(.min, ordering: .relaxed)
    newestRight.store(.min, ordering: .relaxed)
    newestOfCopies.store(.min, ordering: .relaxed)
  }

  func set(replaying: Inputs, awaited: Inputs) {
    pending.store(replaying.rawValue | awaited.rawValue << 2, ordering: .releasing)
  }

  /// The positions of times in ascending order; nil if they are in that order.
  /// - Parameter ties: decides between equal times; nil to keep their order.
  @inline(never)
  static func positions(of times: [Int64], ties: [Int]? = nil) -> [Int]? {
    let ranks: [Int] = ties ?? Array(times.indices)
    func precedes(_ one: Int, _ other: Int) -> Bool {
      times[one] == times[other] ? ranks[one] < ranks[other] : times[one] < times[other]
    }
    guard times.indices.dropFirst().contains(where: { precedes($0, $0 - 1) }) else { return nil }
    return times.indices.sortedInline(by: precedes)
  }
}

extension JoinSide {
  /// The positions of some rows by their times and then by their arrival; nil if they are in that order.
  func timeOrder(of rows: [Int], column: Int?) throws -> [Int]? {
    guard rows.count > 1, let column else { return nil }
    return InputOrder.positions(of: try columns[column].gather(rows).longs().elements, ties: rows)
  }
}
