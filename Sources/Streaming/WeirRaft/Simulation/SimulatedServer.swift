import WeirHost

/// A server of a simulation with its disk and its clock.
package final class SimulatedServer {
  package internal(set) var node: RaftNode
  package internal(set) var isUp = false
  package var disk: SimulatedDisk
  package var clock: SimulatedClock
  /// Of its last step.
  var effects = RaftEffects()
  /// Counts starts and crashes. Events of an earlier life are ignored.
  var life = 0
  /// Until then it stands still.
  package var pausedUntil: Int64 = 0
  /// When its next `wake` comes; events for other times are out of date.
  var wakeTime = Int64.max
  /// Calls whose entries are to be applied.
  package var waiting: [(index: LogIndex, term: Term, call: Int)] = []

  /// A server that is down.
  package init(id: NodeID, _ settings: RaftSettings, disk: SimulatedDisk, clock: SimulatedClock) {
    node = RaftNode(id: id, settings: settings, state: disk.durable, now: 0, seed: 0)
    (self.disk, self.clock) = (disk, clock)
  }

  func step(_ event: RaftEvent, at moment: Int64) {
    node.step(event, now: clock.time(at: moment), into: &effects)
  }
}

extension [SimulatedServer] {
  /// Whether a server has lost entries that it may have acknowledged, and so does not vote.
  ///
  /// Asked after most events: nearly always the first comparison decides.
  func hasLostEntries(_ id: NodeID) -> Bool {
    guard self[id].disk.durable.votesFrom > 0 else { return false }
    let commitIndex = self[id].isUp ? self[id].node.commitIndex : self[id].disk.durable.commitIndex
    return commitIndex < self[id].disk.durable.votesFrom
  }
}

/// A clock that runs a little too fast or too slow.
package struct SimulatedClock: Sendable {
  package var offset: Int64
  package var driftMillionths: Int64

  package init(offset: Int64, driftMillionths: Int64) {
    (self.offset, self.driftMillionths) = (offset, driftMillionths)
  }

  package func time(at moment: Int64) -> Int64 { offset + moment + moment / 1_000_000 * driftMillionths }

  /// Runs at another rate from now on. It does not jump.
  package mutating func setDrift(_ millionths: Int64, at moment: Int64) {
    offset = time(at: moment) - moment - moment / 1_000_000 * millionths
    driftMillionths = millionths
  }

  /// The first moment at which the clock shows `time`, or shortly after.
  func moment(of time: Int64) -> Int64 {
    let passed = time - offset
    return passed - passed / (1_000_000 + driftMillionths) * driftMillionths + 10_000
  }
}
