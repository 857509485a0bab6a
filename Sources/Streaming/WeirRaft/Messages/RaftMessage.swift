/// A message between servers.
package struct RaftMessage: Equatable, Sendable {
  package let from: NodeID
  package let to: NodeID
  /// The current term of the sender.
  package let term: Term
  package let body: Body

  package indirect enum Body: Equatable, Sendable {
    case requestVote(RequestVote)
    case voteReply(isGranted: Bool)
    /// - candidateTerm: the current term of the server that has asked.
    case preVoteReply(isGranted: Bool, candidateTerm: Term)
    case appendEntries(AppendEntries)
    case appendReply(AppendReply)
    case installSnapshot(InstallSnapshot)
    /// So many bytes of the snapshot up to `lastIndex` have arrived.
    case snapshotReply(lastIndex: LogIndex, receivedBytes: Int, round: Int64)
    /// Ends a transfer of leadership: the receiver is to start an election at once (thesis, section 3.10).
    case timeoutNow
    /// A follower asks for the index at which it may read (thesis, section 6.4).
    case readRequest(ticket: Int, ReadMode)
    case readReply(ticket: Int, index: LogIndex)
  }

  package init(from: NodeID, to: NodeID, term: Term, _ body: Body) {
    (self.from, self.to, self.term, self.body) = (from, to, term, body)
  }
}

package struct RequestVote: Equatable, Sendable {
  package var lastIndex: LogIndex
  package var lastTerm: Term
  /// A pre-vote: asks for the vote in the next term without starting that term (thesis, section 9.6).
  package var isPreVote: Bool
  /// The leader itself wants this election, so its followers need not protect it.
  package var isTransfer = false
}

package struct AppendEntries: Equatable, Sendable {
  package var previousIndex: LogIndex
  package var previousTerm: Term
  /// None in a heartbeat.
  package var entries: [LogEntry]
  package var leaderCommit: LogIndex
  /// When the leader began the round that this message belongs to, on its own clock. The reply repeats it.
  package var round: Int64
}

package struct AppendReply: Equatable, Sendable {
  package enum Outcome: Equatable, Sendable {
    /// The logs are equal up to `matchIndex`, and the follower has them on its disk.
    case accepted(matchIndex: LogIndex)
    case rejected(Conflict)
  }

  /// Where a follower's log parts from the leader's (section 5.3, end).
  package struct Conflict: Equatable, Sendable {
    /// `previousIndex` of the message that did not fit.
    package var previousIndex: LogIndex
    /// The term that the follower has there; nil where its log is shorter.
    package var term: Term?
    /// The first entry of that term; for a short log, the index after its last entry.
    package var firstIndex: LogIndex
    /// The follower has lost entries that it had acknowledged.
    package var hasLostEntries = false
  }

  package var outcome: Outcome
  package var round: Int64
}

package struct InstallSnapshot: Equatable, Sendable {
  package var lastIndex: LogIndex
  package var lastTerm: Term
  package var membership: RaftMembership
  /// Where `bytes` begin in the state.
  package var offset: Int
  package var bytes: [UInt8]
  package var isLast: Bool
  package var round: Int64
}
