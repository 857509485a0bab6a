/// Leadership transfer (thesis, section 3.10).
extension RaftNode {
  struct Transfer: Sendable {
    let target: NodeID
    let deadline: Int64
  }

  /// Takes no proposals until the target leads, or an election timeout has passed.
  mutating func transferLeadership(to target: NodeID) {
    guard role == .leader, transfer == nil, target != id, membership.voters.contains(target) else { return }
    transfer = Transfer(target: target, deadline: now + settings.electionTimeout)
    replicate(to: target)
    continueTransfer(to: target)
  }

  /// The target may start its election when it has the whole log.
  mutating func continueTransfer(to follower: NodeID) {
    guard let transfer, transfer.target == follower, progress[follower].matchIndex == log.lastIndex else { return }
    hasSentTimeoutNow = true
    send(.timeoutNow, to: follower)
  }

  mutating func endOverdueTransfer() {
    if let transfer, now >= transfer.deadline { self.transfer = nil }
  }
}
