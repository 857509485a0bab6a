import WeirHost
import WeirRaft

/// Faults that come at random times, each for a while.
final class Nemesis {
  /// A kind of fault, and how often it comes on average.
  struct Rate {
    let kind: Fault.Kind
    let perSecond: Double
  }

  /// What a cluster can do to its nodes.
  static let kinds: [Fault.Kind] = [
    .crash, .powerFailure, .pause, .isolation, .partition, .deafness, .oneWay, .swizzle, .slowDisk, .badNetwork,
    .transfer,
  ]

  private unowned let cluster: SimulatedCluster
  private var random: SeededRandom
  private var isActive = true
  private var faultCount = 0

  /// Tags of cuts that belong to faults; lower ones belong to scripts.
  private static let firstTag = 1 << 20

  init(_ rates: [Rate], _ cluster: SimulatedCluster) {
    self.cluster = cluster
    random = cluster.entropy.makeRandom(for: "nemesis")
    for rate in rates { planNext(rate) }
  }

  private func planNext(_ rate: Rate) {
    let pause = Int64(exactly: (random.nextUnit() * 2e9 / rate.perSecond).rounded(.down)) ?? .max
    cluster.loop.add(after: pause) { [self] in
      guard isActive else { return }
      begin(rate.kind)
      planNext(rate)
    }
  }

  /// No more faults come. Those that are under way end in their time.
  func stop() { isActive = false }

  private func begin(_ kind: Fault.Kind) {
    let longest = UInt64(cluster.configuration.raft.electionTimeout) * 3
    let fault = Fault(
      kind: kind, time: cluster.loop.time, duration: 1_000_000 + Int64(random.next(below: longest)),
      choice: random.next())
    let victims = victims(of: fault)
    cluster.loop.note("fault: \(kind.rawValue) of \(victims.map(\.alias).joined(separator: ", "))")
    faultCount += 1
    let tag = Self.firstTag + faultCount
    begin(fault, victims, tag)
    cluster.loop.add(after: fault.duration) { [self] in end(fault, victims, tag) }
  }

  private func victims(of fault: Fault) -> [ClusterNode] {
    if fault.kind == .powerFailure { return Array(cluster.nodes) }
    // The leader has most to lose.
    if fault.choice & 1 == 0, let leader = cluster.groups.lazy.compactMap(\.currentLeader).first {
      return [cluster.nodes[leader]]
    }
    return [cluster.nodes[Int(fault.choice >> 1 % UInt64(cluster.nodes.count))]]
  }

  private func begin(_ fault: Fault, _ victims: [ClusterNode], _ tag: Int) {
    let victim = victims[0]
    switch fault.kind {
    case .crash, .powerFailure: for node in victims { cluster.end(node, .power) }
    case .pause: cluster.pause(victim)
    case .slowDisk: for group in cluster.groups { group.servers[victim.id].disk.isSlow = true }
    case .badNetwork: cluster.changeNetwork("the network is bad") { $0.isBad = true }
    case .transfer: for group in cluster.groups { transfer(group, to: victim) }
    default:
      let links = fault.cutLinks(among: cluster.nodes.count, victim.id)
      cluster.changeNetwork("\(links.count) links are cut") { $0.cut(tag, links) }
    }
  }

  private func transfer(_ group: ReplicationGroup, to node: ClusterNode) {
    if let leader = group.currentLeader { group.tell(leader, .transferLeadership(to: node.id)) }
  }

  private func end(_ fault: Fault, _ victims: [ClusterNode], _ tag: Int) {
    switch fault.kind {
    case .crash, .powerFailure: for node in victims { cluster.start(node) }
    case .pause: cluster.resume(victims[0])
    case .slowDisk: for group in cluster.groups { group.servers[victims[0].id].disk.isSlow = false }
    case .badNetwork: cluster.changeNetwork("the network is good again") { $0.isBad = false }
    case .transfer: break
    default: cluster.changeNetwork("links are restored") { $0.restore(tag) }
    }
  }
}
