/// Log compaction, and snapshots for followers that are too far behind (section 7).
extension RaftNode {
  mutating func compact(through index: LogIndex, _ state: [UInt8]) {
    guard index > snapshot?.lastIndex ?? 0, index <= commitIndex, let term = log.term(at: index) else { return }
    snapshot = Snapshot(lastIndex: index, lastTerm: term, membership: log.membership(at: index), state: state)
    writes.hasSnapshot = true
    var base = index
    var trailingBytes = 0
    while base > max(log.baseIndex, index - settings.trailingEntries) {
      trailingBytes += log[base].byteCount
      guard trailingBytes <= settings.trailingBytesMax else { break }
      base -= 1
    }
    // Entries that were not handed to the disk yet have to stay.
    log.compact(through: min(base, writes.firstIndex - 1))
  }

  // MARK: Leaders

  mutating func startSnapshot(to follower: NodeID) {
    guard let snapshot else { return }
    outgoingSnapshots.removeAll { $0.follower == follower }
    outgoingSnapshots.append((follower, snapshot))
    progress[follower].state = .snapshot
    (progress[follower].snapshotIndex, progress[follower].snapshotSize) = (snapshot.lastIndex, snapshot.state.count)
    progress[follower].snapshotBytes = 0
    sendSnapshot(to: follower)
  }

  /// Sends the next piece. A heartbeat repeats it when the answer is missing.
  mutating func sendSnapshot(to follower: NodeID) {
    guard let snapshot = outgoingSnapshots.first(where: { $0.follower == follower })?.snapshot else { return }
    let start = progress[follower].snapshotBytes
    let end = min(start + settings.messageBytesMax, snapshot.state.count)
    let request = InstallSnapshot(
      lastIndex: snapshot.lastIndex, lastTerm: snapshot.lastTerm, membership: snapshot.membership, offset: start,
      bytes: Array(snapshot.state[start..<end]), isLast: end == snapshot.state.count, round: round)
    send(.installSnapshot(request), to: follower)
  }

  mutating func continueSnapshot(to follower: NodeID, _ index: LogIndex, _ bytes: Int, _ round: Int64) {
    guard role == .leader else { return }
    hear(from: follower, round: round)
    guard progress[follower].snapshotIndex == index else { return }
    if bytes > progress[follower].snapshotBytes {
      progress[follower].snapshotBytes = bytes
      sendSnapshot(to: follower)
    } else if round == self.round {
      // The follower has restarted. The next heartbeat continues from its position. An immediate answer could multiply
      // with duplicated messages.
      progress[follower].snapshotBytes = bytes
    }
  }

  // MARK: Followers

  mutating func receive(_ request: InstallSnapshot, from leader: NodeID) {
    follow(leader)
    if request.lastIndex > commitIndex {
      guard collect(request) else {
        let bytes = incomingSnapshot?.bytes.count ?? 0
        return send(
          .snapshotReply(lastIndex: request.lastIndex, receivedBytes: bytes, round: request.round), to: leader)
      }
      install()
    }
    let reply = AppendReply(outcome: .accepted(matchIndex: request.lastIndex), round: request.round)
    sendWhenDurable(.appendReply(reply), to: leader, through: request.lastIndex)
  }

  /// Adds a piece to those that have come before it.
  /// - Returns: whether the snapshot is complete.
  private mutating func collect(_ request: InstallSnapshot) -> Bool {
    if incomingSnapshot?.lastIndex != request.lastIndex || incomingSnapshot?.lastTerm != request.lastTerm {
      incomingSnapshot = request
      incomingSnapshot?.bytes = []
    }
    guard incomingSnapshot?.bytes.count == request.offset else { return false }
    incomingSnapshot?.bytes += request.bytes
    return request.isLast
  }

  /// The log stays where it has the snapshot's last entry, and goes where it does not.
  private mutating func install() {
    guard let new = incomingSnapshot else { return }
    incomingSnapshot = nil
    if log.term(at: new.lastIndex) == new.lastTerm { return commit(through: new.lastIndex) }
    let snapshot = Snapshot(
      lastIndex: new.lastIndex, lastTerm: new.lastTerm, membership: new.membership, state: new.bytes)
    let conflicting = log
    log = RaftLog(behind: new.lastIndex, term: new.lastTerm, membership: new.membership)
    writes.reset(behind: new.lastIndex)
    if settings.mutant == .keepsConflictingLog {
      for entry in conflicting.entries(from: new.lastIndex + 1) { log.append(entry) }
    }
    self.snapshot = snapshot
    effects.snapshot = snapshot
    commit(through: new.lastIndex)
  }
}
