/// Term and vote (figure 2), stored in the log.
package struct HardState: Equatable, Sendable {
  package var term: Term = 0
  package var votedFor: NodeID?
  /// A hint that saves time at the start; may be too low.
  package var commitIndex: LogIndex = 0

  package init(term: Term = 0, votedFor: NodeID? = nil, commitIndex: LogIndex = 0) {
    self.term = term
    self.votedFor = votedFor
    self.commitIndex = commitIndex
  }
}

/// The state on the disk of a server when it starts.
package struct PersistentState: Sendable {
  package var hardState = HardState()
  package var snapshot: Snapshot?
  package var log: RaftLog
  /// 0 for an undamaged disk; after damage, the last entry that the log may have had.
  package var votesFrom: LogIndex = 0

  /// A server that was never started.
  /// - Parameter membership: the same on all servers that start the group; no voters on one that joins later.
  package init(membership: RaftMembership) { log = RaftLog(membership: membership) }
}

/// Changes that reach the disk with one sync.
package struct RaftWrite: Sendable {
  package var hardState: HardState
  /// A new snapshot, which goes first.
  package var snapshot: Snapshot?
  /// The snapshot came from a leader, and the log before it was another one.
  package var resetsLog: Bool
  /// Entries up to here are not needed any more, once the snapshot is there.
  package var baseIndex: LogIndex
  /// `entries` replace all entries of the log from this index on.
  package var firstIndex: LogIndex
  package var entries: [LogEntry]

  package init(
    hardState: HardState, snapshot: Snapshot? = nil, resetsLog: Bool = false, baseIndex: LogIndex, firstIndex: LogIndex,
    entries: [LogEntry]
  ) {
    (self.hardState, self.snapshot, self.resetsLog) = (hardState, snapshot, resetsLog)
    (self.baseIndex, self.firstIndex, self.entries) = (baseIndex, firstIndex, entries)
  }
}

extension PersistentState {
  /// Applies a complete write.
  package mutating func apply(_ write: RaftWrite) {
    if let new = write.snapshot {
      snapshot = new
      if write.resetsLog { log = RaftLog(behind: new.lastIndex, term: new.lastTerm, membership: new.membership) }
    }
    let first = max(write.firstIndex, log.baseIndex + 1)
    if first <= log.lastIndex { log.truncate(from: first) }
    for entry in write.entries.dropFirst(first - write.firstIndex) { log.append(entry) }
    hardState = write.hardState
    log.compact(through: write.baseIndex)
  }

  /// Entries that are known to be committed.
  package var commitIndex: LogIndex {
    max(snapshot?.lastIndex ?? 0, log.baseIndex, min(hardState.commitIndex, log.lastIndex))
  }

  /// Makes the state consistent after a crash in the middle of a write.
  package mutating func repair() {
    // The log may not have the snapshot's last entry yet, or be that of a former leader.
    if let snapshot, log.baseIndex < snapshot.lastIndex, log.term(at: snapshot.lastIndex) != snapshot.lastTerm {
      log = RaftLog(behind: snapshot.lastIndex, term: snapshot.lastTerm, membership: snapshot.membership)
    }
    // An entry may have reached the disk without the term that was to follow it.
    if log.lastTerm > hardState.term { hardState = HardState(term: log.lastTerm, commitIndex: hardState.commitIndex) }
  }
}
