/// Membership changes of one server at a time (thesis, chapter 4).
extension RaftNode {
  mutating func propose(_ change: MembershipChange, _ ticket: Int) {
    let outcome = refusal(of: change)
    if let outcome { return effects.proposals.append((ticket, outcome)) }
    guard let new = change.applied(to: membership) else { return }
    let index = append(.membership(new))
    if case .addLearner(let node) = change {
      progress[node] = FollowerProgress()
      progress[node].nextIndex = log.lastIndex
    }
    effects.proposals.append((ticket, .appended(index: index, term: currentTerm)))
    replicate()
  }

  /// Two rules keep majorities overlapping: one change at a time, and none before the leader has committed an entry of
  /// its own term, because an earlier leader may have begun another one (Ongaro's correction of 2015).
  private func refusal(of change: MembershipChange) -> ProposalOutcome? {
    guard role == .leader else { return .notLeader(leader) }
    guard transfer == nil else { return .transferring }
    guard commitIndex >= termStartIndex || settings.mutant == .changesBeforeNoop,
      commitIndex >= log.membershipIndex || settings.mutant == .overlappingChanges
    else { return .changeTooEarly }
    guard change.applied(to: membership) != nil else { return .changeRefused }
    if case .promote(let node) = change, log.lastIndex - progress[node].matchIndex > settings.promotionLagMax {
      return .changeRefused
    }
    return nil
  }

  /// A leader that was removed leads until that is committed (thesis, section 4.2.2).
  mutating func stepDownIfRemoved() {
    guard role == .leader, !membership.voters.contains(id), commitIndex >= log.membershipIndex else { return }
    // The others learn of it first, and need not wait for their timers to agree.
    sendHeartbeats()
    if role == .leader { becomeFollower(in: currentTerm) }
  }
}
