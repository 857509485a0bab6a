/// The servers of a group: voters elect and commit, learners only receive the log.
package struct RaftMembership: Equatable, Sendable {
  package var voters: NodeSet
  package var learners: NodeSet

  package init(voters: NodeSet, learners: NodeSet = []) {
    self.voters = voters
    self.learners = learners
  }

  package var members: NodeSet { voters.union(learners) }

  /// Whether `nodes` hold a majority of the voters.
  package func isQuorum(_ nodes: NodeSet) -> Bool { nodes.intersection(voters).count * 2 > voters.count }

  /// The greatest number that a majority of the voters has reached.
  @inline(__always)
  func reachedByQuorum(_ value: (NodeID) -> Int) -> Int {
    var best = Int.min
    for node in voters {
      let candidate = value(node)
      guard candidate > best else { continue }
      var reached = 0
      for other in voters where value(other) >= candidate { reached += 1 }
      if reached * 2 > voters.count { best = candidate }
    }
    return best
  }
}

/// A change of one server, so that the majorities before and after it always overlap (thesis, section 4.1).
package enum MembershipChange: Equatable, Sendable {
  case addLearner(NodeID)
  /// Makes a learner a voter. Its log has to be nearly complete.
  case promote(NodeID)
  case remove(NodeID)

  /// The membership after the change; nil for a change without effect, or without a voter left.
  package func applied(to old: RaftMembership) -> RaftMembership? {
    var new = old
    switch self {
    case .addLearner(let node):
      guard !old.members.contains(node) else { return nil }
      new.learners.insert(node)
    case .promote(let node):
      guard old.learners.contains(node) else { return nil }
      new.learners.remove(node)
      new.voters.insert(node)
    case .remove(let node):
      guard old.members.contains(node) else { return nil }
      new.learners.remove(node)
      new.voters.remove(node)
    }
    return new.voters.isEmpty ? nil : new
  }
}
