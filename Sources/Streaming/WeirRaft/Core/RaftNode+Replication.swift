/// Log replication (section 5.3).
extension RaftNode {
  // MARK: Leaders

  /// - Parameter firstTicket: of the first entry; the others have the next ones.
  mutating func propose(_ contents: some Collection<LogEntry.Content>, firstTicket: Int) {
    var ticket = firstTicket
    for content in contents {
      let outcome: ProposalOutcome =
        if role != .leader { .notLeader(leader) } else if transfer != nil { .transferring } else {
          .appended(index: append(content), term: currentTerm)
        }
      effects.proposals.append((ticket, outcome))
      ticket += 1
    }
    if role == .leader { replicate() }
  }

  mutating func append(_ content: LogEntry.Content) -> LogIndex {
    log.append(LogEntry(term: currentTerm, time: max(now, log.lastTime), content))
    return log.lastIndex
  }

  mutating func replicate() {
    for follower in membership.members where follower != id { replicate(to: follower) }
  }

  mutating func replicate(to follower: NodeID) {
    while progress[follower].nextIndex <= log.lastIndex, mayReplicate(to: follower) { sendEntries(to: follower) }
  }

  private func mayReplicate(to follower: NodeID) -> Bool {
    let state = progress[follower]
    return switch state.state {
    case .probe: !state.isWaiting
    case .replicate: state.nextIndex - state.matchIndex <= state.window
    case .snapshot: false
    }
  }

  /// Begins a round of heartbeats, or steps down where a majority is out of reach (check-quorum).
  mutating func sendHeartbeats() {
    if now - lastQuorumContact >= settings.electionTimeout, !membership.isQuorum([id]),
      settings.mutant != .noCheckQuorum
    {
      return becomeFollower(in: currentTerm)
    }
    endOverdueTransfer()
    round = max(now, round + 1)
    heartbeatDeadline = now + settings.heartbeatInterval
    for follower in membership.members where follower != id { sendHeartbeat(to: follower) }
  }

  private mutating func sendHeartbeat(to follower: NodeID) {
    switch progress[follower].state {
    case .probe: sendEntries(to: follower)
    case .replicate: sendEntries(to: follower, bytesMax: 0)
    case .snapshot: sendSnapshot(to: follower)
    }
  }

  /// - Parameter bytesMax: 0 for a heartbeat.
  private mutating func sendEntries(to follower: NodeID, bytesMax: Int? = nil) {
    let next = progress[follower].nextIndex
    guard let previousTerm = log.term(at: next - 1) else { return startSnapshot(to: follower) }
    let entries = bytesMax == 0 ? [] : log.entries(from: next, bytesMax: settings.messageBytesMax)
    if progress[follower].state == .probe {
      progress[follower].isWaiting = true
    } else {
      progress[follower].nextIndex += entries.count
    }
    let request = AppendEntries(
      previousIndex: next - 1, previousTerm: previousTerm, entries: entries, leaderCommit: commitIndex, round: round)
    send(.appendEntries(request), to: follower)
  }

  mutating func receive(_ reply: AppendReply, from follower: NodeID) {
    guard role == .leader else { return }
    hear(from: follower, round: reply.round)
    switch reply.outcome {
    case .accepted(let index): advance(follower, to: index)
    case .rejected(let conflict): stepBack(follower, conflict)
    }
    // The entry that was just committed may have removed this leader.
    guard role == .leader else { return }
    replicate(to: follower)
    continueTransfer(to: follower)
  }

  mutating func hear(from follower: NodeID, round: Int64) {
    guard round > progress[follower].answeredRound else { return }
    progress[follower].answeredRound = round
    finishReads()
  }

  private mutating func advance(_ follower: NodeID, to index: LogIndex) {
    // An old answer: each one that made the leader send more would soon be many.
    guard index > progress[follower].matchIndex else { return }
    var state = progress[follower]
    state.matchIndex = index
    state.nextIndex = max(state.nextIndex, index + 1)
    state.isWaiting = false
    state.window = min(state.window * 2, settings.entriesInFlightMax)
    if index >= state.snapshotIndex {
      if state.snapshotIndex > 0 { outgoingSnapshots.removeAll { $0.follower == follower } }
      (state.state, state.snapshotIndex) = (.replicate, 0)
    }
    progress[follower] = state
    advanceCommitIndex()
  }

  /// Looks further back for the entry at which the logs meet, a term at a time.
  private mutating func stepBack(_ follower: NodeID, _ conflict: AppendReply.Conflict) {
    let hasLostEntries = conflict.hasLostEntries && conflict.firstIndex <= progress[follower].matchIndex
    if hasLostEntries {
      // An answer from before the follower had these entries says the same.
      guard hasGap(follower, at: conflict.firstIndex) else { return }
      progress[follower].matchIndex = conflict.firstIndex - 1
    }
    let state = progress[follower]
    let isCurrent =
      switch state.state {
      case .probe: conflict.previousIndex == state.nextIndex - 1
      case .replicate: conflict.previousIndex > state.matchIndex && conflict.previousIndex < state.nextIndex
      case .snapshot: false
      }
    guard isCurrent, conflict.previousIndex > state.matchIndex else { return }
    if state.state == .replicate, conflict.term == nil, !hasLostEntries {
      return repeatEntries(to: follower, from: conflict.firstIndex)
    }
    var next = conflict.firstIndex
    if let term = conflict.term {
      let last = log.lastIndex(through: conflict.previousIndex, withTermAtMost: term)
      if log.term(at: last) == term { next = last + 1 }
    }
    progress[follower].nextIndex = max(min(next, conflict.previousIndex), state.matchIndex + 1)
    (progress[follower].state, progress[follower].isWaiting, progress[follower].window) = (.probe, false, 1)
    sendEntries(to: follower)
  }

  /// Sends again from a missing entry on, once a heartbeat at most. The window stays as it is, because the follower
  /// keeps messages that came too early.
  private mutating func repeatEntries(to follower: NodeID, from index: LogIndex) {
    if hasGap(follower, at: index) { progress[follower].nextIndex = max(index, progress[follower].matchIndex + 1) }
  }

  /// Whether the follower has missed an entry for as long as a heartbeat takes. Before that a later message may only
  /// have overtaken it.
  private mutating func hasGap(_ follower: NodeID, at index: LogIndex) -> Bool {
    if progress[follower].gapIndex != index {
      (progress[follower].gapIndex, progress[follower].gapTime) = (index, now)
    }
    guard now - progress[follower].gapTime >= settings.heartbeatInterval else { return false }
    progress[follower].gapTime = now
    return true
  }

  // MARK: Followers

  mutating func receive(_ request: AppendEntries, from leader: NodeID) {
    follow(leader)
    answer(request, from: leader)
    while let place = earlyAppends.firstIndex(where: { $0.previousIndex <= log.lastIndex }), failure == nil {
      answer(earlyAppends.remove(at: place), from: leader)
    }
  }

  private mutating func answer(_ request: AppendEntries, from leader: NodeID) {
    if let conflict = conflict(with: request) {
      if conflict.term == nil, hasMatchedLeader { keepForLater(request) }
      return send(.appendReply(AppendReply(outcome: .rejected(conflict), round: request.round)), to: leader)
    }
    hasMatchedLeader = true
    let last = request.previousIndex + request.entries.count
    append(request)
    if failure != nil { return }
    // Behind the message's last entry the log may still be that of another leader.
    commit(through: settings.mutant == .appliesUncommitted ? last : min(request.leaderCommit, last))
    // A heartbeat is answered at once, with the durable index.
    let matchIndex = request.entries.isEmpty ? min(last, writes.durableIndex) : last
    let reply = AppendReply(outcome: .accepted(matchIndex: matchIndex), round: request.round)
    sendWhenDurable(.appendReply(reply), to: leader, through: matchIndex)
  }

  /// Keeps a message that has overtaken earlier ones. Where there are too many, those that are needed first stay.
  private mutating func keepForLater(_ request: AppendEntries) {
    guard !request.entries.isEmpty, !earlyAppends.contains(where: { $0.previousIndex == request.previousIndex }) else {
      return
    }
    earlyAppends.append(request)
    guard earlyAppends.count > settings.entriesInFlightMax,
      let last = earlyAppends.indices.max(by: { earlyAppends[$0].previousIndex < earlyAppends[$1].previousIndex })
    else { return }
    earlyAppends.remove(at: last)
  }

  mutating func follow(_ leader: NodeID) {
    if role == .leader { failure = "servers \(id) and \(leader) both lead term \(currentTerm)" }
    if role != .follower || self.leader != leader { becomeFollower(in: currentTerm, of: leader) }
    lastLeaderContact = now
    resetElectionTimer()
  }

  private func conflict(with request: AppendEntries) -> AppendReply.Conflict? {
    let previous = request.previousIndex
    // Compacted entries are committed, and so the leader has them.
    guard previous > log.baseIndex else { return nil }
    guard let term = log.term(at: previous) else {
      return AppendReply.Conflict(
        previousIndex: previous, term: nil, firstIndex: log.lastIndex + 1, hasLostEntries: log.lastIndex < votesFrom)
    }
    guard term != request.previousTerm, settings.mutant != .noPreviousCheck else { return nil }
    return AppendReply.Conflict(previousIndex: previous, term: term, firstIndex: log.firstIndex(withTermOf: previous))
  }

  /// Entries are removed only after a conflict. The message may be old, and later entries may be acknowledged.
  private mutating func append(_ request: AppendEntries) {
    var index = request.previousIndex
    for entry in request.entries {
      index += 1
      if let term = log.term(at: index) {
        if term == entry.term { continue }
        truncate(from: index)
      } else if index <= log.baseIndex {
        continue
      }
      if failure != nil { return }
      log.append(entry)
    }
    if settings.mutant == .truncatesOnShortMessage, index < log.lastIndex { truncate(from: index + 1) }
  }

  private mutating func truncate(from index: LogIndex) {
    guard index > commitIndex else {
      failure = "the leader of term \(currentTerm) replaces entry \(index), but \(commitIndex) are committed"
      return
    }
    log.truncate(from: index)
    writes.truncate(from: index)
  }
}
