/// The state after a prefix of the log. It replaces that prefix (section 7).
package struct Snapshot: Equatable, Sendable {
  package var lastIndex: LogIndex
  package var lastTerm: Term
  /// The membership that entry `lastIndex` has left.
  package var membership: RaftMembership
  /// The state machine with its sessions.
  package var state: [UInt8]

  package init(lastIndex: LogIndex, lastTerm: Term, membership: RaftMembership, state: [UInt8]) {
    self.lastIndex = lastIndex
    self.lastTerm = lastTerm
    self.membership = membership
    self.state = state
  }
}
