/// Reads without log entries (thesis, section 6.4).
extension RaftNode {
  /// A read that waits until a majority has answered a heartbeat sent after it: only then no later leader can have
  /// committed anything that it would miss.
  struct PendingRead: Sendable {
    let ticket: Int
    let origin: NodeID
    let index: LogIndex
    let round: Int64
  }

  mutating func read(_ ticket: Int, _ mode: ReadMode) {
    if role == .leader { return read(ticket, mode, for: id) }
    guard let leader else { return effects.reads.append((ticket, nil)) }
    send(.readRequest(ticket: ticket, mode), to: leader)
  }

  /// The leader's no-op comes after all entries that earlier leaders have committed.
  private var readIndex: LogIndex {
    settings.mutant == .readsWithoutNoop ? commitIndex : max(commitIndex, termStartIndex)
  }

  mutating func read(_ ticket: Int, _ mode: ReadMode, for origin: NodeID) {
    guard role == .leader else { return }
    if membership.isQuorum([id]) || mode == .lease && hasLease || settings.mutant == .readsWithoutRound {
      return answerRead(ticket, for: origin, at: readIndex)
    }
    let index = readIndex
    sendHeartbeats()
    guard role == .leader else {
      if origin == id { effects.reads.append((ticket, nil)) }
      return
    }
    pendingReads.append(PendingRead(ticket: ticket, origin: origin, index: index, round: round))
  }

  /// Followers that have answered a heartbeat do not elect another leader for an election timeout.
  private var hasLease: Bool {
    guard settings.usesLeases, !hasSentTimeoutNow || settings.mutant == .leaseOutlivesTransfer else { return false }
    let answered = answeredRound
    return answered != .min && now < answered + settings.electionTimeout - settings.clockDriftMax
  }

  mutating func finishReads() {
    guard !pendingReads.isEmpty else { return }
    let answered = answeredRound
    while let read = pendingReads.first, read.round <= answered {
      pendingReads.removeFirst()
      answerRead(read.ticket, for: read.origin, at: read.index)
    }
  }

  private mutating func answerRead(_ ticket: Int, for origin: NodeID, at index: LogIndex) {
    origin == id ? finishRead(ticket, at: index) : send(.readReply(ticket: ticket, index: index), to: origin)
  }

  mutating func finishRead(_ ticket: Int, at index: LogIndex) {
    guard index > commitIndex else { return effects.reads.append((ticket, index)) }
    readsAwaitingCommit.append((ticket, index))
  }

  mutating func answerCommittedReads() {
    guard !readsAwaitingCommit.isEmpty else { return }
    for read in readsAwaitingCommit where read.index <= commitIndex { effects.reads.append(read) }
    readsAwaitingCommit.removeAll { $0.index <= commitIndex }
  }

  /// Tells clients to ask again, because this leader has stepped down.
  mutating func giveUpReads() {
    for read in pendingReads where read.origin == id { effects.reads.append((read.ticket, nil)) }
    pendingReads.removeAll()
  }
}
