/// An event for a server.
package enum RaftEvent: Sendable {
  /// The clock has reached `wakeTime`.
  case wake
  case receive(RaftMessage)
  /// The write that `nextWrite` gave has reached the disk.
  case written
  /// Appends to the log. The ticket comes back in `RaftEffects.proposals`.
  case propose(LogEntry.Content, ticket: Int)
  /// Appends several entries, which travel together. Their tickets follow each other.
  case proposeAll([LogEntry.Content], firstTicket: Int)
  case changeMembership(MembershipChange, ticket: Int)
  /// Asks from which index on the state is recent enough. The ticket comes back in `RaftEffects.reads`.
  case read(ticket: Int, ReadMode)
  case transferLeadership(to: NodeID)
  /// The state machine has encoded its state after an applied entry.
  case compact(through: LogIndex, state: [UInt8])
}

/// How a leader makes sure that no other one has committed anything that a read would miss.
package enum ReadMode: String, CaseIterable, Sendable {
  /// A majority answers a heartbeat that is sent after the read.
  case readIndex
  /// No question, as long as no follower can have voted for another leader. That holds only while clocks run equally
  /// fast. Without `RaftSettings.usesLeases` the same as `readIndex`.
  case lease
}

/// The effects of a step. The driver installs the snapshot, applies entries up to `commitIndex`, then does the rest.
package struct RaftEffects: Sendable {
  /// Takes the place of the whole state machine.
  package var snapshot: Snapshot?
  package var messages: [RaftMessage] = []
  package var proposals: [(ticket: Int, outcome: ProposalOutcome)] = []
  /// Reads of the applied state that may go on; nil for those to try again elsewhere.
  package var reads: [(ticket: Int, index: LogIndex?)] = []

  package init() {}

  mutating func removeAll() {
    // Most steps have few effects, and emptying an empty list takes as long as filling it.
    if snapshot != nil { snapshot = nil }
    if !messages.isEmpty { messages.removeAll(keepingCapacity: true) }
    if !proposals.isEmpty { proposals.removeAll(keepingCapacity: true) }
    if !reads.isEmpty { reads.removeAll(keepingCapacity: true) }
  }
}

package enum ProposalOutcome: Equatable, Sendable {
  /// It takes effect if the entry that is committed at `index` has this term; another term there means that it never
  /// will.
  case appended(index: LogIndex, term: Term)
  /// This server does not lead; the one that does, where it is known.
  case notLeader(NodeID?)
  /// Leadership is being transferred.
  case transferring
  /// No entry of the leader's own term is committed yet, or another change is not (thesis, section 4.1).
  case changeTooEarly
  /// The change does not fit the membership, or its learner has too short a log.
  case changeRefused
}
