/// The state that a leader keeps for one follower (figure 2).
package struct FollowerProgress: Sendable {
  package enum State: Sendable {
    /// The leader looks for the end of the follower's log, one message at a time.
    case probe
    /// Entries are sent before the earlier ones are acknowledged.
    case replicate
    /// The log does not reach back far enough: a snapshot is on its way.
    case snapshot
  }

  package var state = State.probe
  /// The last entry known to be on the follower's disk; less than `nextIndex`.
  package var matchIndex: LogIndex = 0
  /// The first entry to send next.
  package var nextIndex: LogIndex = 1
  /// A probe is on its way: nothing more is sent before the answer or the next heartbeat.
  package var isWaiting = false
  /// The maximum number of entries in flight: 1 after a conflict, then doubled with each answer. Otherwise messages
  /// that overtake each other would be rejected and sent again by the hundred.
  package var window = 1
  /// The first entry that the follower misses before later ones, and when the leader heard of it or sent it again.
  var gapIndex: LogIndex = 0
  var gapTime: Int64 = 0
  /// The last entry of the snapshot that is being sent, its bytes, and those that have arrived; 0 for none.
  var snapshotIndex: LogIndex = 0
  var snapshotSize = 0
  var snapshotBytes = 0
  /// The latest round of heartbeats that the follower has answered; the least number for none.
  package var answeredRound = Int64.min

  /// How much of a snapshot has arrived; nil while none is being sent.
  package var snapshotPercent: Int? { snapshotIndex == 0 ? nil : snapshotBytes * 100 / max(1, snapshotSize) }
}
