import WeirHost

/// The state machines of a simulation: lists that have to be equal.
extension RaftSimulation {
  static func emptyState(_ plan: SimulationPlan) -> ReplicatedState<ListMachine> {
    ReplicatedState(ListMachine(), sessionTimeout: plan.sessionTimeout, mutant: plan.raft.mutant)
  }

  package func appliedIndex(of id: NodeID) -> LogIndex { states[id].appliedIndex }
  package mutating func clearState(of id: NodeID) { states[id] = Self.emptyState(plan) }

  package mutating func apply(_ entry: LogEntry, at index: LogIndex, on id: NodeID) {
    let outcome = states[id].apply(entry, at: index)
    if let violation = history.apply(entry, at: index, StateMark(states[id])) {
      return fail("server \(id): \(violation)")
    }
    if !servers[id].waiting.isEmpty { answerCalls(on: id, index, entry.term, outcome) }
  }

  package mutating func install(_ snapshot: Snapshot, on id: NodeID) {
    do {
      try states[id].install(snapshot)
      if let violation = history.compare(StateMark(states[id]), at: snapshot.lastIndex) {
        fail("server \(id), snapshot: \(violation)")
      }
    } catch {
      fail("server \(id) cannot read snapshot \(snapshot.lastIndex): \(error)")
    }
  }

  package mutating func writeSnapshotIfDue(on id: NodeID) {
    let applied = states[id].appliedIndex
    guard applied - (servers[id].node.snapshot?.lastIndex ?? 0) >= plan.snapshotInterval else { return }
    do { step(id, .compact(through: applied, state: try states[id].encoded())) } catch {
      fail("server \(id) cannot write a snapshot: \(error)")
    }
  }
}
