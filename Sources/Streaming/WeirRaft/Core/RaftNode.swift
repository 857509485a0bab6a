import WeirHost

/// One server of the Raft consensus algorithm, as a step function: no clock, no disk, no network.
///
/// Its extensions follow the sections of "In Search of an Understandable Consensus Algorithm" (Ongaro and Ousterhout,
/// 2014) and of Ongaro's thesis "Consensus: Bridging Theory and Practice". A driver owes it this:
/// - `step` for each event, and then its effects;
/// - `.wake` when the clock reaches `wakeTime`;
/// - `nextWrite()` whenever the disk is idle, and `.written` once that write is synced. Changes made meanwhile go with
///   the next write. Votes and acknowledgements come out only when the disk has what they promise.
package struct RaftNode: Sendable {
  package enum Role: String, Sendable { case follower, preCandidate, candidate, leader }

  package let id: NodeID
  package let settings: RaftSettings

  // Persistent state (figure 2).
  package internal(set) var currentTerm: Term
  package internal(set) var votedFor: NodeID?
  package internal(set) var log: RaftLog
  /// Nil as long as the log is whole.
  package internal(set) var snapshot: Snapshot?
  /// After damage to its disk: a server that may have lost entries does not vote before it has committed this one.
  package let votesFrom: LogIndex

  // Volatile state of all servers.
  package internal(set) var role = Role.follower
  package internal(set) var leader: NodeID?
  package internal(set) var commitIndex: LogIndex
  /// The promise of Raft that was broken, by a fault of ours or of the disk. The server does nothing more.
  package internal(set) var failure: String?
  var electionDeadline: Int64 = 0
  var lastLeaderContact: Int64
  var votes: NodeSet = []
  var incomingSnapshot: InstallSnapshot?
  /// Whether an entry of the leader of this term has followed one that is here. Only then does it send several messages
  /// at once.
  var hasMatchedLeader = false
  /// Messages of this term that have overtaken earlier ones: no more than a leader has in flight.
  var earlyAppends: [AppendEntries] = []
  /// Reads whose index is certain but not committed here yet.
  var readsAwaitingCommit: [(ticket: Int, index: LogIndex)] = []

  // Volatile state of leaders.
  /// By node.
  package internal(set) var progress: [FollowerProgress] = []
  /// Snapshots on their way, though there may be a later one by now.
  var outgoingSnapshots: [(follower: NodeID, snapshot: Snapshot)] = []
  /// The no-op with which the leader's term began.
  var termStartIndex: LogIndex = 0
  var leaderSince: Int64 = 0
  var heartbeatDeadline: Int64 = 0
  /// The last round of heartbeats: the time at which it began.
  var round = Int64.min
  var pendingReads: [PendingRead] = []
  var transfer: Transfer?
  /// A follower was told to start an election, which no lease survives.
  var hasSentTimeoutNow = false

  var writes: PendingWrites
  /// When the next `.wake` is due.
  package private(set) var wakeTime: Int64 = 0
  var random: SeededRandom
  var now: Int64
  var effects = RaftEffects()

  /// A server that starts, or starts again.
  /// - Parameters:
  ///   - state: the contents of its disk.
  ///   - now: its clock, in nanoseconds. Entries are stamped with it, so the clocks of a group should agree roughly.
  ///   - seed: decides its election timeouts.
  package init(id: NodeID, settings: RaftSettings, state: PersistentState, now: Int64, seed: UInt64) {
    self.id = id
    self.settings = settings
    (currentTerm, votedFor) = (state.hardState.term, state.hardState.votedFor)
    (log, snapshot, votesFrom) = (state.log, state.snapshot, state.votesFrom)
    commitIndex = state.commitIndex
    writes = PendingWrites(durableIndex: log.lastIndex)
    random = SeededRandom(seed: seed)
    self.now = now
    // Just before it stopped it may have answered a leader whose lease relies on its not voting.
    lastLeaderContact = settings.usesLeases ? now : now - settings.electionTimeout
    resetElectionTimer()
    setWakeTime()
  }

  private mutating func setWakeTime() { wakeTime = role == .leader ? heartbeatDeadline : electionDeadline }

  /// The membership that it goes by.
  package var membership: RaftMembership {
    settings.mutant == .lateMembership ? log.membership(at: commitIndex - 5 * id) : log.membership
  }

  /// - Parameters:
  ///   - now: the server's clock, which never goes back.
  ///   - effects: replaced by those of this step.
  package mutating func step(_ event: RaftEvent, now: Int64, into effects: inout RaftEffects) {
    effects.removeAll()
    guard failure == nil else { return }
    self.now = max(now, self.now)
    swap(&self.effects, &effects)
    defer {
      swap(&self.effects, &effects)
      setWakeTime()
    }
    switch event {
    case .wake: if self.now >= wakeTime { wake() }
    case .receive(let message): receive(message)
    case .written: finishWrite()
    case .propose(let content, let ticket): propose(CollectionOfOne(content), firstTicket: ticket)
    case .proposeAll(let contents, let ticket): propose(contents, firstTicket: ticket)
    case .changeMembership(let change, let ticket): propose(change, ticket)
    case .read(let ticket, let mode): read(ticket, mode)
    case .transferLeadership(let node): transferLeadership(to: node)
    case .compact(let index, let state): compact(through: index, state)
    }
  }

  private mutating func wake() { role == .leader ? sendHeartbeats() : startPreVote() }

  private mutating func receive(_ message: RaftMessage) {
    if case .requestVote(let request) = message.body { return receive(request, from: message.from, message.term) }
    if message.term > currentTerm { becomeFollower(in: message.term) }
    if case .preVoteReply(let isGranted, let term) = message.body {
      return receivePreVote(from: message.from, isGranted, term)
    }
    guard message.term == currentTerm else { return answerOutdated(message) }
    switch message.body {
    case .requestVote, .preVoteReply: break
    case .voteReply(let isGranted): receiveVote(from: message.from, isGranted)
    case .appendEntries(let request): receive(request, from: message.from)
    case .appendReply(let reply): receive(reply, from: message.from)
    case .installSnapshot(let request): receive(request, from: message.from)
    case .snapshotReply(let index, let bytes, let round): continueSnapshot(to: message.from, index, bytes, round)
    case .timeoutNow: startElection(isTransfer: true)
    case .readRequest(let ticket, let mode): read(ticket, mode, for: message.from)
    case .readReply(let ticket, let index): finishRead(ticket, at: index)
    }
  }

  /// A leader of an earlier term learns from any reply that there is a later one.
  private mutating func answerOutdated(_ message: RaftMessage) {
    switch message.body {
    case .appendEntries, .installSnapshot: send(.voteReply(isGranted: false), to: message.from)
    default: break
    }
  }

  // MARK: Sending

  mutating func send(_ body: RaftMessage.Body, to node: NodeID) {
    effects.messages.append(RaftMessage(from: id, to: node, term: currentTerm, body))
  }

  /// Sends a message that promises the term, the vote, and the entries up to `index` once they are on the disk.
  mutating func sendWhenDurable(_ body: RaftMessage.Body, to node: NodeID, through index: LogIndex = 0) {
    let message = RaftMessage(from: id, to: node, term: currentTerm, body)
    guard !writes.covers(index), settings.mutant != .promisesBeforeSync else { return deliver(message) }
    writes.hold(message, lastIndex: log.lastIndex)
  }

  /// A candidate's vote for itself counts like the others: once it is on the disk.
  private mutating func deliver(_ message: RaftMessage) {
    message.to == id ? receive(message) : effects.messages.append(message)
  }

  // MARK: Writing (figure 2, persistent state)

  /// The next write; nil when there are no changes, or a write is under way.
  package mutating func nextWrite() -> RaftWrite? {
    guard !writes.isWriting, !writes.isEmpty(lastIndex: log.lastIndex), failure == nil else { return nil }
    let write = RaftWrite(
      hardState: HardState(
        term: currentTerm, votedFor: settings.mutant == .forgetsVote ? nil : votedFor, commitIndex: commitIndex),
      snapshot: writes.hasSnapshot ? snapshot : nil, resetsLog: writes.resetsLog, baseIndex: log.baseIndex,
      firstIndex: writes.firstIndex, entries: log.entries(from: writes.firstIndex))
    writes.begin(lastIndex: log.lastIndex)
    return write
  }

  private mutating func finishWrite() {
    for message in writes.finish() { deliver(message) }
    if role == .leader { advanceCommitIndex() }
  }
}
