import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirTables

// The rounds that begin at an engine of a graph: its timer, and rows from outside.
extension StreamEngine {
  /// Takes rows that no source has, so the journal holds them.
  func append(
    _ columns: [Vector], input: Int, writesResults: Bool, asRoundOf rounds: GraphRounds
  ) throws -> Int {
    var count: Int = 0
    func bytes() throws -> [UInt8] { try [UInt8(input), writesResults ? 1 : 0] + RoundRows.encoded(columns) }
    try rounds.run(call: pipelineNode.key, with: bytes, as: pipelineNode) {
      count = try append(columns, input: input, writesResults: writesResults)
    }
    return count
  }

  /// Repeats such a round, or that of a timer, which has no bytes.
  func repeatCall(_ bytes: [UInt8]) throws {
    guard !bytes.isEmpty else {
      if usesClock { try wakeCore() }
      return
    }
    guard Int(bytes[0]) < rowCounts.count else { return }
    let columns: [Vector] = try bytes.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(name))
      _ = try decoder.run(2)
      return try RoundRows.columns(from: &decoder)
    }
    _ = try append(columns, input: Int(bytes[0]), writesResults: bytes[1] != 0)
  }

  /// Called after the last round of a journal.
  func endRepetition() throws {
    try hold {
      if joinOrder == nil { pipelineNode.inputOrders.first?.set(replaying: [], awaited: []) }
      resumeTimers()
    }
    if usesClock { board.wakeTimeChanged(of: self) }
  }

  /// Whether a timer may begin a round. Otherwise it sets the time of the next attempt.
  func admitsTimer(in rounds: GraphRounds) -> Bool {
    let isOver: Bool = rounds.isEnding.load(ordering: .relaxed) || rounds.isBroken.load(ordering: .relaxed)
    guard isOver || rounds.isStarting.load(ordering: .relaxed) else { return true }
    nextWake.store(isOver ? .max : clock.monotonicNanoseconds() + InputOrder.pollNanoseconds, ordering: .relaxed)
    return false
  }
}

/// The clock of an engine in a graph. It shows one time of day throughout a round, and the same one in a replay.
/// Decisions by the monotonic time are noted where they are made.
final class RoundClock: Clock {
  private let base: any Clock
  private let reading: Mutex<(round: Int, time: Int64)> = Mutex((-1, 0))

  init(_ base: any Clock) { self.base = base }

  var canBeSet: Bool { base.canBeSet }
  var localZone: TimeZone { base.localZone }

  func monotonicNanoseconds() -> Int64 { base.monotonicNanoseconds() }

  func sleep(nanoseconds: Int64) { base.sleep(nanoseconds: nanoseconds) }

  func wallNanoseconds() -> Int64 {
    guard let round = WriteRound.ofTask, round.journal != nil else { return base.wallNanoseconds() }
    return reading.withLock { last in
      if last.round != round.number {
        last = (round.number, WriteRound.noting(.engineTime, number: base.wallNanoseconds()))
      }
      return last.time
    }
  }
}
