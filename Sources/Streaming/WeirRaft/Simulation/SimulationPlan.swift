import WeirHost

/// The settings, the network and the faults of a run, all derived from a seed.
///
/// Each seed has some kinds of faults and not others, because a group in which everything fails does little else (Groce
/// and others, "Swarm Testing", 2012).
package struct SimulationPlan: Sendable {
  package let seed: UInt64
  /// Servers at the start; one more waits to be added.
  package let serverCount: Int
  package let duration: Int64
  package var raft = RaftSettings()
  package var faults: [Fault] = []
  /// From here on nothing fails any more, and the group has to recover.
  package let faultsEnd: Int64

  var network = NetworkQuality()
  /// Entries after which a server writes a snapshot.
  let snapshotInterval: Int
  /// The greatest difference of a clock from the right time, in millionths.
  let clockDriftMillionths: Int64
  /// Each has one call at a time: as many as `appendsPerSecond` takes on this network.
  let sessionCount: Int
  /// Between the calls of a session, on average.
  let callInterval: Int64
  let sessionTimeout: Int64

  /// Whether servers write real files, to a disk in memory.
  package let hasFiles: Bool

  /// Streams of random numbers of their own, so that a new kind of chance leaves the others as they are.
  enum Stream: UInt64 { case plan = 1, faults, network, disks, clients, servers }

  static func random(_ seed: UInt64, _ stream: Stream) -> SeededRandom {
    SeededRandom(seed: seed &* 0x9E37_79B9_7F4A_7C15 &+ stream.rawValue)
  }

  package static let usualAppendsPerSecond = 100
  static let clientCount = 3
  /// One call in so many reads.
  static let callsPerRead: UInt64 = 5

  /// - Parameter appendsPerSecond: of all clients together, in simulated time.
  package init(
    seed: UInt64, serverCount: Int = 3, duration: Int64 = 60_000_000_000,
    appendsPerSecond: Int = usualAppendsPerSecond, mutant: RaftMutant? = nil
  ) {
    (self.seed, self.serverCount, self.duration) = (seed, serverCount, duration)
    var random = Self.random(seed, .plan)
    let timeout = [150_000_000, 300_000_000, 1_000_000_000][Int(random.next(below: 3))] as Int64
    raft.electionTimeout = timeout
    raft.heartbeatInterval = timeout / 10
    raft.usesLeases = random.next(below: 3) == 0
    raft.clockDriftMax = timeout / 50
    raft.messageBytesMax = [240, 1000, 1 << 20][Int(random.next(below: 3))]
    raft.trailingEntries = [0, 10, 1000][Int(random.next(below: 3))]
    raft.entriesInFlightMax = [128, 1024][Int(random.next(below: 2))]
    raft.mutant = mutant
    snapshotInterval = [15, 100, 100_000][Int(random.next(below: 3))]
    clockDriftMillionths = Int64(random.next(below: 8_000))
    sessionTimeout = timeout * 40
    hasFiles = random.next(below: 16) == 0
    network.delaySpread = timeout / [300, 30, 8][Int(random.next(below: 3))]
    // An append takes four messages and a sync. Twice as many sessions leave room for retries.
    let latency = network.delaySpread * 2 + timeout / 100
    let interval = 1_000_000_000 * Int64(Self.callsPerRead - 1) / Int64(Self.callsPerRead) / Int64(appendsPerSecond)
    sessionCount = Self.clientCount * (1 + Int(latency * 2 / interval) / Self.clientCount)
    callInterval = interval * Int64(sessionCount)
    faultsEnd = max(duration / 4, duration - 15 * timeout)
    planFaults()
  }

  private mutating func planFaults() {
    var random = Self.random(seed, .faults)
    let kinds = Fault.Kind.allCases.filter { _ in random.next(below: 5) < 2 }
    guard !kinds.isEmpty else { return }
    let timeout = UInt64(raft.electionTimeout)
    let gap = timeout * (1 + random.next(below: 6))
    var time = timeout * 2
    while time < faultsEnd {
      let duration = timeout / 100 + random.next(below: timeout * [1, 3, 10][Int(random.next(below: 3))])
      faults.append(
        Fault(
          kind: kinds[Int(random.next(below: UInt64(kinds.count)))], time: Int64(time),
          duration: min(Int64(duration), faultsEnd - Int64(time)), choice: random.next()))
      time += random.next(below: gap) + 1
    }
  }
}

/// How the network treats a message.
package struct NetworkQuality: Sendable {
  package var delayMin: Int64 = 100_000
  /// A message takes less than this in addition to `delayMin`.
  package var delaySpread: Int64 = 2_000_000
  package var lostPercent: UInt64 = 0
  package var repeatedPercent: UInt64 = 0
  /// Messages that take up to ten election timeouts.
  var latePercent: UInt64 = 0

  static let bad = NetworkQuality(lostPercent: 10, repeatedPercent: 10, latePercent: 5)

  package init(lostPercent: UInt64 = 0, repeatedPercent: UInt64 = 0, latePercent: UInt64 = 0) {
    (self.lostPercent, self.repeatedPercent, self.latePercent) = (lostPercent, repeatedPercent, latePercent)
  }
}
