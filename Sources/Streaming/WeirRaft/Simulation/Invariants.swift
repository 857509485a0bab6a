/// The promises of Raft, checked after each event. The names are those of the paper (figure 3) and of the TLA+ model of
/// etcd-io/raft.
package final class Invariants {
  struct Entry: Equatable {
    var term: Term = 0
    /// Of the log up to this entry.
    var digest: UInt64 = 0
  }

  /// A server as it was after its last event.
  struct Seen {
    var life = 0
    var term: Term = 0
    var commitIndex: LogIndex = 0
    var isLeader = false
    var votedFor: NodeID?
    /// By index; the first stands for an empty log.
    var log = [Entry()]
  }

  private struct Committed {
    let entry: Entry
    /// The term of the server that committed it first.
    let inTerm: Term
  }

  let settings: RaftSettings
  package private(set) var elections = 0
  private var seen: [Seen]
  /// By index.
  private var committed = [Committed(entry: Entry(), inTerm: 0)]
  /// By term.
  private var leaders: [Term: NodeID] = [:]
  /// By term and index of an entry: the digest of the log up to it, which is the same on all servers.
  private var digests: [Int: UInt64] = [:]
  /// By server and term.
  private var promisedVotes: [Int: NodeID] = [:]
  var contacts: Contacts
  /// False when events are missing, such as those of an earlier process. The checks need all, so they are skipped.
  package var knowsHistory = true

  package init(serverCount: Int, settings: RaftSettings) {
    self.settings = settings
    seen = [Seen](repeating: Seen(), count: serverCount)
    contacts = Contacts(serverCount: serverCount)
  }

  /// - Returns: the promise that the server has broken with its last event.
  func check(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    if let failure = servers[id].node.failure { return "server \(id): \(failure)" }
    guard knowsHistory else { return nil }
    let isNew = seen[id].life != servers[id].life
    let violation =
      checkProgress(id, servers, isNew) ?? checkMessages(id, servers)
      ?? checkLog(id, servers, hasNewStart: isNew || servers[id].effects.snapshot != nil) ?? checkCommitment(
        id, servers)
      ?? checkLeadership(id, servers) ?? checkVote(id, servers)
    seen[id].isLeader = servers[id].node.role == .leader
    return violation
  }

  /// Terms and commit indices never go back while a server runs.
  private func checkProgress(_ id: NodeID, _ servers: [SimulatedServer], _ isNew: Bool) -> String? {
    let (term, commitIndex) = (servers[id].node.currentTerm, servers[id].node.commitIndex)
    if isNew {
      seen[id].life = servers[id].life
      (seen[id].commitIndex, seen[id].isLeader) = (0, false)
      contacts.forgetLeader(of: id)
    } else if term < seen[id].term || commitIndex < seen[id].commitIndex {
      return
        "server \(id) went back from term \(seen[id].term), commit \(seen[id].commitIndex) to \(term), \(commitIndex)"
    } else if term > seen[id].term, servers[id].node.role == .candidate,
      !servers[id].node.membership.isQuorum(contacts.preVotes[id].adding(id))
    {
      return "server \(id) starts term \(term) without asking a majority first"
    }
    seen[id].term = term
    return nil
  }

  /// No message has a higher term than its sender, and no server votes for two candidates in one term, also after
  /// restarts.
  private func checkMessages(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    let messages = servers[id].effects.messages
    for place in messages.indices {
      let term = messages[place].term
      if term > servers[id].node.currentTerm { return "server \(id) sends a message of term \(term) before its time" }
      switch messages[place].body {
      case .voteReply(true): if let text = promiseVote(id, messages[place].to, term) { return text }
      case .requestVote(let request):
        if request.isPreVote { contacts.beginPreVote(id); continue }
        if let text = promiseVote(id, id, term) { return text }
      default: break
      }
    }
    return nil
  }

  private func promiseVote(_ voter: NodeID, _ candidate: NodeID, _ term: Term) -> String? {
    let earlier = promisedVotes.updateValue(candidate, forKey: term << 6 | voter)
    guard let earlier, earlier != candidate else { return nil }
    return "server \(voter) votes for \(earlier) and \(candidate) in term \(term)"
  }

  // MARK: Logs

  /// LogMatching: entries of the same index and term have the same log before them. LeaderAppendOnly: a leader replaces
  /// nothing.
  private func checkLog(
    _ id: NodeID, _ servers: [SimulatedServer], hasNewStart: Bool
  ) -> String? {
    let (base, last) = (servers[id].node.log.baseIndex, servers[id].node.log.lastIndex)
    if hasNewStart {
      guard base < committed.count else { return "server \(id) starts behind entry \(base), which is not committed" }
      seen[id].log.removeAll(keepingCapacity: true)
      for index in 0...base { seen[id].log.append(committed[index].entry) }
    }
    let before = seen[id].log.count - 1
    if last == before, servers[id].node.log.lastTerm == seen[id].log[last].term { return nil }
    var kept = min(last, before)
    while kept > base, servers[id].node.log[kept].term != seen[id].log[kept].term { kept -= 1 }
    if kept < before {
      if seen[id].isLeader, servers[id].node.role == .leader { return "LeaderAppendOnly: leader \(id) removes entries" }
      seen[id].log.removeLast(before - kept)
    }
    for index in kept + 1..<last + 1 {
      if let violation = take(servers[id].node.log[index], at: index, from: id, servers) { return violation }
    }
    return checkUpToDate(servers)
  }

  private func take(
    _ entry: LogEntry, at index: LogIndex, from id: NodeID, _ servers: [SimulatedServer]
  ) -> String? {
    let digest = Digest.of(entry, behind: seen[id].log[index - 1].digest)
    seen[id].log.append(Entry(term: entry.term, digest: digest))
    if let known = digests.updateValue(digest, forKey: entry.term << 32 | index), known != digest {
      return
        "LogMatching: entry \(index) of term \(entry.term) on server \(id) has another log before it than elsewhere"
    }
    if case .membership = entry.content, servers[id].node.role == .leader, entry.term == servers[id].node.currentTerm {
      return checkMembershipChange(id, servers)
    }
    return nil
  }

  /// One change at a time, and none before the leader's own term has committed an entry.
  private func checkMembershipChange(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    let commitIndex = servers[id].node.commitIndex
    if servers[id].node.log.membershipChanges(behind: commitIndex) > 1 {
      return "leader \(id) changes the membership while another change is not committed"
    }
    return seen[id].log[commitIndex].term == servers[id].node.currentTerm
      ? nil : "leader \(id) changes the membership before its term has committed an entry"
  }

  /// MoreUpToDateCorrect: a server that a majority would elect now has all committed entries.
  private func checkUpToDate(_ servers: [SimulatedServer]) -> String? {
    let index = committed.count - 1
    for candidate in servers.indices where servers[candidate].isUp && !servers.hasLostEntries(candidate) {
      let log = seen[candidate].log
      if index < log.count, log[index] == committed[index].entry { continue }
      let voters = servers.indices.filter { voter in
        let other = seen[voter].log
        return servers[voter].isUp && !servers.hasLostEntries(voter)
          && (log[log.count - 1].term, log.count) >= (other[other.count - 1].term, other.count)
      }
      if servers[candidate].node.membership.isQuorum(NodeSet(voters)) {
        return "MoreUpToDateCorrect: server \(candidate) would be elected, but lacks the committed entry \(index)"
      }
    }
    return nil
  }

  // MARK: Commitment

  /// LogInv and StateMachineSafety: servers never commit different entries at one index.
  private func checkCommitment(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    let commitIndex = servers[id].node.commitIndex
    guard commitIndex > seen[id].commitIndex else { return nil }
    guard commitIndex < seen[id].log.count else { return "server \(id) commits \(commitIndex), which it does not have" }
    if let violation = checkTerm(of: commitIndex, id, servers) { return violation }
    for index in seen[id].commitIndex + 1...commitIndex {
      let entry = seen[id].log[index]
      if index == committed.count {
        committed.append(Committed(entry: entry, inTerm: servers[id].node.currentTerm))
        if index == commitIndex, let violation = checkDurable(index, id, servers) { return violation }
      } else if committed[index].entry != entry {
        return "LogInv: server \(id) commits another entry \(index) than was committed before"
      }
    }
    seen[id].commitIndex = commitIndex
    return checkUpToDate(servers)
  }

  /// Figure 8: a leader commits entries of its own term by counting, and earlier ones with them.
  private func checkTerm(of index: LogIndex, _ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    let term = servers[id].node.currentTerm
    // The commit index that a server reads at its start was checked before.
    guard leaders[term] == id, seen[id].commitIndex > 0, seen[id].log[index].term != term else { return nil }
    return "leader \(id) of term \(term) commits an earlier term by counting"
  }

  /// CommittedIsDurable: a majority has it on the disk.
  private func checkDurable(_ index: LogIndex, _ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    var holders: NodeSet = []
    for server in servers.indices {
      let log = servers[server].disk.durable.log
      let isThere = log.baseIndex >= index || log.term(at: index) == committed[index].entry.term
      // A leader may still count entries that a damaged disk has lost. That server does not vote before it has them.
      if isThere || servers.hasLostEntries(server) { holders.insert(server) }
    }
    guard !servers[id].node.membership.isQuorum(holders) else { return nil }
    return "CommittedIsDurable: entry \(index) is committed, but only the disks of \(holders) have it"
  }

  // MARK: Leadership

  /// ElectionSafety and LeaderCompleteness.
  private func checkLeadership(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    guard servers[id].node.role == .leader, !seen[id].isLeader else { return nil }
    elections += 1
    let term = servers[id].node.currentTerm
    if let other = leaders.updateValue(id, forKey: term) {
      return "ElectionSafety: \(other) and \(id) both led term \(term)"
    }
    guard let index = committed.lastIndex(where: { $0.inTerm < term }) else { return nil }
    guard index < seen[id].log.count, seen[id].log[index] == committed[index].entry else {
      return "LeaderCompleteness: leader \(id) of term \(term) lacks the committed entry \(index)"
    }
    return nil
  }

  /// A server that hears from a leader does not vote for another one, unless that leader wants it.
  private func checkVote(_ id: NodeID, _ servers: [SimulatedServer]) -> String? {
    let vote = servers[id].node.votedFor
    guard vote != seen[id].votedFor else { return nil }
    seen[id].votedFor = vote
    guard let vote, vote != id, contacts.protectsLeader(id, servers[id].node.now, settings.electionTimeout) else {
      return nil
    }
    return "server \(id) votes for \(vote) although it has just heard from a leader"
  }
}
