/// When an entry is committed (section 5.4.2, figure 8).
extension RaftNode {
  /// An entry of an earlier term may be on a majority and yet be replaced. Only entries of the leader's own term commit
  /// by being counted, and those before them with them.
  mutating func advanceCommitIndex() {
    let leaderIndex = settings.mutant == .countsLeaderBeforeSync ? log.lastIndex : writes.durableIndex
    let index = membership.reachedByQuorum { $0 == id ? leaderIndex : progress[$0].matchIndex }
    guard index > commitIndex, index >= termStartIndex || settings.mutant == .commitsOldTerms else { return }
    commit(through: index)
    stepDownIfRemoved()
  }

  mutating func commit(through index: LogIndex) {
    guard index > commitIndex else { return }
    commitIndex = index
    answerCommittedReads()
  }
}
