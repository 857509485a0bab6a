/// A rule of Raft that a server breaks, so that the tests can show that they notice.
package enum RaftMutant: String, CaseIterable, Sendable {
  // Elections.
  case forgetsVote, votesTwice, ignoresLogInVotes, noStickiness, noPreVote
  // The disk.
  case promisesBeforeSync, countsLeaderBeforeSync, votesAfterLoss
  // Replication and commitment.
  case commitsOldTerms, noPreviousCheck, truncatesOnShortMessage, appliesUncommitted
  // Membership. The first one goes by a membership some time after it was committed, each server at its own pace.
  case lateMembership, changesBeforeNoop, overlappingChanges, removedServerGivesUp
  // Snapshots and sessions.
  case keepsConflictingLog, snapshotWithoutSessions, noSequenceCheck
  // Reads.
  case readsWithoutNoop, readsWithoutRound, leaseOutlivesTransfer, noCheckQuorum
}
