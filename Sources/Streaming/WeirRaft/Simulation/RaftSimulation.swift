import WeirHost

/// A group of servers with clients in simulated time. The run depends on the plan only.
package struct RaftSimulation: SimulatedGroup {
  /// Calls, replies and faults are referenced by number.
  enum Event {
    case server(ServerEvent)
    case request(call: Int)
    case reply(Int)
    case callTimeout(Int)
    case nextCall(client: Int)
    case beginFault(Int)
    case endFault(Int)
    case endFaults
  }

  package let plan: SimulationPlan
  package var settings: RaftSettings { plan.raft }
  package internal(set) var time: Int64 = 0
  var queue = EventQueue<Event>()
  package var servers: [SimulatedServer] = []
  /// By server.
  var states: [ReplicatedState<ListMachine>] = []
  package var network: SimulatedNetwork
  var clients: [SimulatedClient] = []
  var calls: [SimulatedCall] = []
  var replies: [SimulatedReply] = []
  var nextNumber = 0
  package var invariants: Invariants
  var history = ClientHistory()
  package var serverRandom: SeededRandom
  var clientRandom: SeededRandom
  package var diskRandom: SeededRandom
  var report = SimulationReport()
  var crashesBehindVotes = false
  /// Nil for a run without a trace.
  package let trace: SimulationTrace?

  package init(_ plan: SimulationPlan, isTraced: Bool = false) {
    self.plan = plan
    let count = plan.serverCount + 1
    network = SimulatedNetwork(
      serverCount: count, plan.network, lateMax: plan.raft.electionTimeout * 10,
      SimulationPlan.random(plan.seed, .network))
    invariants = Invariants(serverCount: count, settings: plan.raft)
    serverRandom = SimulationPlan.random(plan.seed, .servers)
    clientRandom = SimulationPlan.random(plan.seed, .clients)
    diskRandom = SimulationPlan.random(plan.seed, .disks)
    trace = isTraced ? SimulationTrace() : nil
    do { for id in 0..<count { try addServer(id) } } catch { fail("a disk cannot be made: \(error)") }
    for client in 0..<plan.sessionCount { addClient(client) }
    for (place, fault) in plan.faults.enumerated() { queue.add(.beginFault(place), at: fault.time) }
    queue.add(.endFaults, at: plan.faultsEnd)
  }

  /// The last server is in no group yet.
  private mutating func addServer(_ id: NodeID) throws {
    let first = RaftMembership(voters: NodeSet(0..<plan.serverCount))
    let state = PersistentState(membership: id < plan.serverCount ? first : RaftMembership(voters: []))
    let clock = SimulatedClock(
      offset: Int64(serverRandom.next(below: 1_000_000_000)),
      driftMillionths: Int64(serverRandom.next(below: UInt64(plan.clockDriftMillionths) + 1)))
    let disk = try SimulatedDisk(state, hasFiles: plan.hasFiles)
    servers.append(SimulatedServer(id: id, plan.raft, disk: disk, clock: clock))
    states.append(Self.emptyState(plan))
    start(id)
  }

  /// Runs to the end, or to the first promise that is broken.
  package mutating func run() -> SimulationReport {
    while report.violation == nil, let event = queue.next(), event.time <= plan.duration {
      time = event.time
      report.events += 1
      report.digest = Digest.mix(report.digest, UInt64(event.time))
      handle(event.kind)
    }
    if report.violation == nil { checkRecovery() }
    report.time = time
    report.appends = history.appends
    report.elections = invariants.elections
    return report
  }

  private mutating func handle(_ event: Event) {
    switch event {
    case .server(let event): handle(event)
    case .request(let call): receive(call)
    case .reply(let reply): receive(replies[reply])
    case .callTimeout(let call): askAgain(call)
    case .nextCall(let client): beginCall(of: client)
    case .beginFault(let fault): begin(plan.faults[fault], fault)
    case .endFault(let fault): end(plan.faults[fault], fault)
    case .endFaults: endFaults()
    }
  }

  package mutating func schedule(_ event: ServerEvent, at moment: Int64) { queue.add(.server(event), at: moment) }

  package func note(_ text: @autoclosure () -> String) {
    if let trace { trace.add("\(SimulatedTime(time)) \(text())") }
  }

  package var hasFailed: Bool { report.violation != nil }

  package mutating func fail(_ text: String) {
    if report.violation == nil { report.violation = text }
  }
}

/// The result of a run.
package struct SimulationReport: Sendable {
  /// The first promise that was broken; nil for a good run.
  package var violation: String?
  /// When the run ended, in nanoseconds.
  package var time: Int64 = 0
  package var events = 0
  package var elections = 0
  package var appends = 0
  /// By kind, in the order of `Fault.Kind.allCases`.
  package var faults = [Int](repeating: 0, count: Fault.Kind.allCases.count)
  /// Equal for equal runs.
  package var digest: UInt64 = 0

  package init() {}

  /// Adds the figures of another run.
  package mutating func add(_ other: SimulationReport) {
    (events, elections, appends) = (events + other.events, elections + other.elections, appends + other.appends)
    for kind in faults.indices { faults[kind] += other.faults[kind] }
    digest = Digest.mix(digest, other.digest)
  }
}

/// The last lines of a trace.
package final class SimulationTrace {
  private static let linesMax = 10_000
  package private(set) var lines: [String] = []

  package init() {}

  package func add(_ line: String) {
    if lines.count == Self.linesMax { lines.removeFirst(Self.linesMax / 2) }
    lines.append(line)
  }
}
