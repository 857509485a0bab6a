/// The messages that each server has received, for the rules about unreachable leaders. Times are those of the server's
/// own clock.
struct Contacts {
  /// By server: the voters that have granted its pre-vote.
  private(set) var preVotes: [NodeSet]
  private var leaderTime: [Int64]
  private var wasAskedByLeader: [Bool]
  /// When a server has last heard from another one in its current term.
  private var heard: [[Int64]]

  init(serverCount: Int) {
    preVotes = [NodeSet](repeating: [], count: serverCount)
    leaderTime = [Int64](repeating: .min / 2, count: serverCount)
    wasAskedByLeader = [Bool](repeating: false, count: serverCount)
    heard = [[Int64]](repeating: [Int64](repeating: .min / 2, count: serverCount), count: serverCount)
  }

  mutating func beginPreVote(_ id: NodeID) { preVotes[id] = [] }

  mutating func deliver(_ message: RaftMessage, to term: Term, at time: Int64) {
    let id = message.to
    if message.term == term { heard[id][message.from] = time }
    switch message.body {
    case .preVoteReply(true, _): preVotes[id].insert(message.from)
    // The leader agrees for all.
    case .timeoutNow: preVotes[id] = NodeSet(bits: .max)
    case .requestVote(let request): wasAskedByLeader[id] = request.isTransfer
    case .appendEntries, .installSnapshot: if message.term >= term { leaderTime[id] = time }
    default: break
    }
  }

  /// A restarted server has not heard from a leader yet.
  mutating func forgetLeader(of id: NodeID) { leaderTime[id] = .min / 2 }

  func protectsLeader(_ id: NodeID, _ now: Int64, _ timeout: Int64) -> Bool {
    !wasAskedByLeader[id] && now - leaderTime[id] < timeout
  }

  func lastHeard(_ id: NodeID, _ membership: RaftMembership, now: Int64) -> Int64 {
    Int64(membership.reachedByQuorum { $0 == id ? Int(now) : Int(heard[id][$0]) })
  }
}

extension Invariants {
  func deliver(_ message: RaftMessage, to term: Term, at time: Int64) {
    contacts.deliver(message, to: term, at: time)
  }

  /// CheckQuorum: a leader that a majority does not answer gives up, at its next heartbeat at the latest. A new
  /// membership may have another majority, so only a leader that begins a round of heartbeats is judged.
  func checkQuorum(of id: NodeID, _ servers: [SimulatedServer]) -> String? {
    guard servers[id].isUp, servers[id].node.role == .leader else { return nil }
    let now = servers[id].node.now
    guard servers[id].node.heartbeatDeadline == now + settings.heartbeatInterval else { return nil }
    let last = max(servers[id].node.leaderSince, contacts.lastHeard(id, servers[id].node.membership, now: now))
    guard now - last > settings.electionTimeout * 2 else { return nil }
    return "CheckQuorum: server \(id) still leads, but has heard from no majority for \(SimulatedTime(now - last))"
  }
}
