/// How faults begin and end.
extension RaftSimulation {
  /// The leader as often as the others together: it has most to lose.
  private func victim(of fault: Fault) -> NodeID {
    let leader = currentLeader
    if let leader, fault.choice & 1 == 0 { return leader }
    return Int(fault.choice >> 1 % UInt64(servers.count))
  }

  mutating func begin(_ fault: Fault, _ number: Int) {
    if let place = Fault.Kind.allCases.firstIndex(of: fault.kind) { report.faults[place] += 1 }
    note("fault: \(fault.kind.rawValue)")
    let victim = victim(of: fault)
    queue.add(.endFault(number), at: time + fault.duration)
    switch fault.kind {
    case .crash: crash(victim, for: fault.duration)
    case .damage: damage(victim, for: fault.duration)
    case .powerFailure:
      for id in servers.indices { crash(id, for: fault.duration * Int64(id + 1) / Int64(servers.count)) }
    case .pause: servers[victim].pausedUntil = time + fault.duration
    case .slowDisk: servers[victim].disk.isSlow = true
    case .badNetwork: network.isBad = true
    case .isolation, .partition, .deafness, .oneWay, .swizzle:
      network.cut(number, fault.cutLinks(among: servers.count, victim))
    case .crashBehindVote: crashesBehindVotes = true
    case .burst: for _ in 0..<fault.choice >> 8 % 50 { step(victim, .propose(.noop, ticket: -1)) }
    case .transfer: transferLeadership(fault.choice, number)
    case .membership: changeMembership(fault.choice)
    }
  }

  mutating func end(_ fault: Fault, _ number: Int) {
    switch fault.kind {
    case .crash, .powerFailure, .pause, .damage, .burst: break
    case .crashBehindVote: crashesBehindVotes = false
    case .slowDisk: for id in servers.indices { servers[id].disk.isSlow = false }
    case .badNetwork: network.isBad = false
    case .isolation, .partition, .deafness, .oneWay, .swizzle, .transfer: network.restore(number)
    case .membership: changeMembership(fault.choice >> 16)
    }
  }

  private mutating func transferLeadership(_ choice: UInt64, _ number: Int) {
    guard let leader = currentLeader else { return }
    let target = Int(choice >> 8 % UInt64(servers.count))
    if choice & 1 == 0 { network.cut(number, servers.indices.filter { $0 != leader }.map { ($0, leader) }) }
    step(leader, .transferLeadership(to: target))
  }

  package mutating func didSend(_ id: NodeID) {
    guard crashesBehindVotes, servers[id].effects.messages.contains(where: \.isVote) else { return }
    crash(id, for: plan.raft.heartbeatInterval / 100)
  }

  mutating func crash(_ id: NodeID, for duration: Int64) {
    crash(id)
    schedule(.start(server: id, life: servers[id].life), at: time + duration)
  }

  /// One server at a time: a second one could have the only other copy of an entry.
  private mutating func damage(_ id: NodeID, for duration: Int64) {
    guard servers.indices.allSatisfy({ $0 == id || !servers.hasLostEntries($0) }) else { return }
    crash(id, for: duration)
    useDisk(of: id) { try $0.damage(&$1) }
  }

  /// Adds, promotes or removes a server, depending on `choice` and the membership.
  private mutating func changeMembership(_ choice: UInt64) {
    guard let leader = currentLeader else { return }
    let membership = servers[leader].node.membership
    let missing = servers.indices.filter { !membership.members.contains($0) }
    let change: MembershipChange
    if let learner = membership.learners.first {
      change = choice % 4 == 0 ? .remove(learner) : .promote(learner)
    } else if let new = missing.first, choice & 1 == 0 || membership.voters.count == 1 {
      change = .addLearner(new)
    } else {
      let voters = Array(membership.voters)
      guard voters.count > 1 else { return }
      change = .remove(voters[Int(choice >> 1 % UInt64(voters.count))])
    }
    note("\(leader) is asked to \(change)")
    step(leader, .changeMembership(change, ticket: -1))
  }

  // MARK: Recovery

  mutating func endFaults() {
    note("no more faults")
    network.restoreAll()
    for id in servers.indices {
      servers[id].disk.isSlow = false
      start(id)
    }
  }

  /// Once nothing fails any more, every call is answered and every member has the whole log.
  mutating func checkRecovery() {
    // A group that is down to two members waits for both.
    if servers.indices.contains(where: servers.hasLostEntries) { return }
    guard let leader = currentLeader else { return fail("there is no leader after the faults have ended") }
    if let client = clients.firstIndex(where: { $0.call != nil }) {
      noteAttempts(of: client)
      return fail("client \(client) still has no answer")
    }
    let commitIndex = servers[leader].node.commitIndex
    for id in servers[leader].node.membership.members where states[id].appliedIndex != commitIndex {
      return fail("server \(id) has applied \(states[id].appliedIndex) entries of \(commitIndex)")
    }
  }
}
