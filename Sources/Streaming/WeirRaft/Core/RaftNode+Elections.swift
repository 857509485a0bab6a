/// Leader election (section 5.2), with pre-votes and servers that protect a leader they hear from (thesis, 4.2.3, 9.6).
extension RaftNode {
  mutating func resetElectionTimer() {
    let timeout = UInt64(settings.electionTimeout)
    electionDeadline = now + Int64(timeout + random.next(below: timeout + 1))
  }

  /// Whether it may vote and stand for election.
  private var isTrustworthy: Bool { commitIndex >= votesFrom || settings.mutant == .votesAfterLoss }

  /// Whether it may stand for election. A voter that was removed may have the only copy of the entry that removes it:
  /// until that is committed, the others may need its vote to elect anybody else (thesis, section 4.2.2).
  private var mayBeElected: Bool {
    let isVoter = membership.voters.contains(id)
    let wasVoter = settings.mutant != .removedServerGivesUp && log.membership(at: commitIndex).voters.contains(id)
    return (isVoter || wasVoter) && isTrustworthy
  }

  // MARK: Candidates

  /// Asks whether an election would succeed. So the term of an isolated server does not grow.
  mutating func startPreVote() {
    resetElectionTimer()
    // A server that was removed hears of no later leader, and must not send clients to its last one for ever.
    leader = nil
    guard mayBeElected else { return }
    if settings.mutant == .noPreVote { return startElection(isTransfer: false) }
    (role, votes) = (.preCandidate, [id])
    requestVotes(isPreVote: true, isTransfer: false)
    if membership.isQuorum(votes) { startElection(isTransfer: false) }
  }

  /// - Parameter isTransfer: the leader has asked for it.
  mutating func startElection(isTransfer: Bool) {
    guard role != .leader, mayBeElected else { return }
    becomeFollower(in: currentTerm + 1)
    (role, votedFor, votes) = (.candidate, id, [])
    resetElectionTimer()
    requestVotes(isPreVote: false, isTransfer: isTransfer)
    sendWhenDurable(.voteReply(isGranted: true), to: id)
  }

  private mutating func requestVotes(isPreVote: Bool, isTransfer: Bool) {
    let request = RequestVote(
      lastIndex: log.lastIndex, lastTerm: log.lastTerm, isPreVote: isPreVote, isTransfer: isTransfer)
    for voter in membership.voters where voter != id {
      isPreVote ? send(.requestVote(request), to: voter) : sendWhenDurable(.requestVote(request), to: voter)
    }
  }

  /// A voter may be in an earlier term: it enters the next one with the election.
  mutating func receivePreVote(from voter: NodeID, _ isGranted: Bool, _ candidateTerm: Term) {
    guard isGranted, role == .preCandidate, candidateTerm == currentTerm else { return }
    votes.insert(voter)
    if membership.isQuorum(votes) { startElection(isTransfer: false) }
  }

  mutating func receiveVote(from voter: NodeID, _ isGranted: Bool) {
    guard isGranted, role == .candidate else { return }
    votes.insert(voter)
    if membership.isQuorum(votes) { becomeLeader() }
  }

  // MARK: Voters

  mutating func receive(_ request: RequestVote, from candidate: NodeID, _ term: Term) {
    if hearsFromLeader, !request.isTransfer, settings.mutant != .noStickiness { return }
    if request.isPreVote {
      let isGranted = term >= currentTerm && isTrustworthy && isUpToDate(request)
      return send(.preVoteReply(isGranted: isGranted, candidateTerm: term), to: candidate)
    }
    if term > currentTerm { becomeFollower(in: term) }
    let isFree = votedFor == nil || votedFor == candidate || settings.mutant == .votesTwice
    guard term == currentTerm, isFree, isTrustworthy, isUpToDate(request) else {
      return send(.voteReply(isGranted: false), to: candidate)
    }
    if votedFor != candidate {
      votedFor = candidate
      writes.hasHardState = true
    }
    resetElectionTimer()
    sendWhenDurable(.voteReply(isGranted: true), to: candidate)
  }

  /// A leader that lacks committed entries must not be elected (section 5.4.1).
  private func isUpToDate(_ request: RequestVote) -> Bool {
    if settings.mutant == .ignoresLogInVotes { return true }
    return (request.lastTerm, request.lastIndex) >= (log.lastTerm, log.lastIndex)
  }

  private var hearsFromLeader: Bool {
    now - (role == .leader ? lastQuorumContact : lastLeaderContact) < settings.electionTimeout
  }

  // MARK: Roles

  /// Enters a later term, or gives up in this one.
  mutating func becomeFollower(in term: Term, of leader: NodeID? = nil) {
    if term > currentTerm {
      (currentTerm, votedFor) = (term, nil)
      writes.hasHardState = true
      writes.dropHeldMessages()
      (earlyAppends, hasMatchedLeader) = ([], false)
    }
    if role == .leader {
      giveUpReads()
      (transfer, progress, outgoingSnapshots) = (nil, [], [])
      resetElectionTimer()
    }
    (role, self.leader) = (.follower, leader)
  }

  private mutating func becomeLeader() {
    (role, leader) = (.leader, id)
    (leaderSince, hasSentTimeoutNow) = (now, false)
    var unknown = FollowerProgress()
    unknown.nextIndex = log.lastIndex + 1
    progress = [FollowerProgress](repeating: unknown, count: NodeSet.nodesMax)
    termStartIndex = append(.noop)
    sendHeartbeats()
  }

  // MARK: Check-quorum

  /// The latest moment at which a majority was known to follow this leader.
  var lastQuorumContact: Int64 { max(leaderSince, answeredRound) }

  /// The latest round of heartbeats that a majority has answered.
  var answeredRound: Int64 {
    Int64(membership.reachedByQuorum { $0 == id ? Int(round) : Int(progress[$0].answeredRound) })
  }
}
