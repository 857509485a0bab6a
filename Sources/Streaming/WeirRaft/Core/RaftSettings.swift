/// The settings of all servers of a group. Times are in nanoseconds.
package struct RaftSettings: Sendable {
  /// The least time without a leader before a server stands for election; each one adds up to as much by chance.
  package var electionTimeout: Int64 = 1_000_000_000
  /// Less than a third of `electionTimeout`, so that one or two lost messages do not cause an election.
  package var heartbeatInterval: Int64 = 100_000_000
  /// Allows `ReadMode.lease`: a server that starts again does not vote for an election timeout.
  package var usesLeases = false
  /// By how much two clocks may differ at the end of `electionTimeout`.
  package var clockDriftMax: Int64 = 10_000_000
  package var messageBytesMax = 1 << 20
  /// Entries that may be on their way to a follower.
  package var entriesInFlightMax = 4096
  /// Entries before a snapshot that stay in the log, for followers that are slightly behind.
  package var trailingEntries = 1000
  /// The most bytes that these entries may have together.
  package var trailingBytesMax = 4 << 20
  /// A learner may miss so many entries when it becomes a voter.
  package var promotionLagMax = 100
  /// The rule that this server breaks, in tests of the tests.
  package var mutant: RaftMutant?

  package init() {}
}
