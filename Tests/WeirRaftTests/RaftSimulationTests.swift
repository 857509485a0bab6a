import Testing
import WeirRaft

/// Simulated groups with faults. `weir sim` runs more seeds, and explains one that fails.
@Suite struct RaftSimulationTests {
  /// A build for debugging is some thirty times slower, and leaves out the longest tests.
  #if DEBUG
    private static let isFast = false
  #else
    private static let isFast = true
  #endif
  private static let seeds: ClosedRange<UInt64> = 1...(isFast ? 200 : 3)

  /// A fifth of what `weir sim` uses, so that there is time for more seeds.
  private static let load = 20

  private static func run(_ seed: UInt64, _ serverCount: Int, _ mutant: RaftMutant? = nil) -> SimulationReport {
    run(SimulationPlan(seed: seed, serverCount: serverCount, appendsPerSecond: load, mutant: mutant))
  }

  private static func run(_ plan: SimulationPlan) -> SimulationReport {
    var simulation = RaftSimulation(plan)
    return simulation.run()
  }

  @Test(arguments: [3, 5]) func keepsEveryPromise(serverCount: Int) {
    for seed in Self.seeds {
      let violation = Self.run(seed, serverCount).violation
      #expect(violation == nil, "weir sim --seeds 1 --from \(seed) --nodes \(serverCount) --load \(Self.load)")
    }
  }

  /// Messages overtake each other, and the follower keeps those that come early.
  @Test(.enabled(if: isFast)) func followersKeepUpWithOneEntryInEachMessage() {
    for seed in UInt64(1)...100 {
      var plan = SimulationPlan(seed: seed, appendsPerSecond: Self.load)
      plan.raft.messageBytesMax = 60
      #expect(Self.run(plan).violation == nil, "seed \(seed)")
    }
  }

  /// All servers lose their power at once, in each twentieth of a millisecond of a few appends. They write real files.
  @Test func powerFailuresLoseNothing() throws {
    let seed = try #require(
      (UInt64(1)...10_000).first {
        let plan = SimulationPlan(seed: $0)
        return plan.hasFiles && plan.raft.electionTimeout == 150_000_000
      })
    for moment in stride(from: 0, to: 200, by: Self.isFast ? 1 : 40) {
      var plan = SimulationPlan(seed: seed, duration: 4_000_000_000)
      let time = 1_000_000_000 + Int64(moment) * 50_000
      plan.faults = [Fault(kind: .powerFailure, time: time, duration: 1_000_000, choice: 0)]
      #expect(Self.run(plan).violation == nil, "\(SimulatedTime(time)) of seed \(seed)")
    }
  }

  @Test func sameSeedGivesTheSameRun() {
    for seed in Self.seeds.prefix(3) { #expect(Self.run(seed, 3).digest == Self.run(seed, 3).digest) }
    #expect(Self.run(1, 3).digest != Self.run(2, 3).digest)
  }

  /// Each rule is needed: without it a promise breaks, and the simulation notices.
  @Test(.enabled(if: isFast), arguments: RaftMutant.allCases) func noticesMutant(_ mutant: RaftMutant) {
    #expect((1...200).contains { Self.run($0, $0 % 2 == 0 ? 3 : 5, mutant).violation != nil })
  }

  /// Leaving out faults keeps the violation, until none can be left out.
  @Test func minimisesAFailure() throws {
    let plans = (1...200).lazy.map { SimulationPlan(seed: $0, appendsPerSecond: Self.load, mutant: .noSequenceCheck) }
    let plan = try #require(plans.first { Self.run($0).violation != nil })
    let shortest = plan.minimised()
    #expect(Self.run(shortest).violation != nil)
    #expect(shortest.faults.count < plan.faults.count)
  }
}
