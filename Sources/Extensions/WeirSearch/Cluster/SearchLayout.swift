/// One container on one machine.
struct SearchNode: Sendable {
  enum Kind: Sendable {
    case qrs, searcher, havenaskAdmin, swiftAdmin, broker, buildAdmin

    /// The list of the configuration that has its machines.
    var list: String {
      switch self {
      case .qrs: "havenask.qrsIpList"
      case .searcher: "havenask.searcherIpList"
      case .havenaskAdmin: "havenask.adminIpList"
      case .swiftAdmin: "swift.adminIpList"
      case .broker: "swift.workerIpList"
      case .buildAdmin: "bs.adminIpList"
      }
    }

    var service: String { String(list.prefix { $0 != "." }) }
  }

  let kind: Kind
  var partition = 0
  var replica = 0
  var machine: String
  var isRunning = true
  /// A stopped leader keeps this flag until another replica is elected.
  var isLeader = false
  /// The port of a qrs, once it has been opened.
  var port: Int?

  /// The role within its group.
  var role: String {
    switch kind {
    case .qrs: "qrs_partition_0"
    case .searcher: "database_partition_\(partition)"
    case .broker: "broker"
    default: "appmaster"
    }
  }
}

/// The nodes of a cluster and the addresses of its machines. It does no I/O, and gets the time from its caller.
struct SearchLayout: Sendable {
  var nodes: [SearchNode] = []
  /// The number of searcher roles: the shards of the largest table.
  private(set) var roleCount = 0
  private var addresses: [String: String] = [:]
  /// For each kind the machines that have had a node. The others of its list are spare.
  private var usedMachines: [SearchNode.Kind: Set<String>] = [:]
  /// For each role the end of the lease of a stopped leader, by the monotonic clock.
  private var leaseEnds: [Int: Int64] = [:]

  private static let leaseNanoseconds: Int64 = 2_000_000_000

  func address(of machine: String) -> String { addresses[machine] ?? "127.0.0.1" }

  /// Gives each machine without an address the lowest free one.
  mutating func assignAddresses(_ configuration: SearchConfiguration, forgettingOld: Bool = false) {
    if forgettingOld { addresses = [:] }
    let machines = SearchConfiguration.lists.flatMap(configuration.machines) + nodes.map(\.machine)
    for machine in machines {
      let parts = machine.split(separator: ".", omittingEmptySubsequences: false)
      guard parts.count == 4, parts[0] == "127", parts.allSatisfy({ UInt8($0).map(String.init) == String($0) }) else {
        continue
      }
      addresses[machine] = machine
    }
    let taken = Set(addresses.values)
    var free = (1...).lazy.map { "127.\($0 >> 16).\($0 >> 8 & 255).\($0 & 255)" }.filter { !taken.contains($0) }
      .makeIterator()
    for machine in machines where addresses[machine] == nil { addresses[machine] = free.next() }
  }

  /// Puts a node on the first free machine of its list. Without such a machine there is no node.
  mutating func add(_ kind: SearchNode.Kind, partition: Int = 0, replica: Int = 0, _ configuration: SearchConfiguration)
  {
    let busy = Set(nodes.lazy.filter { $0.kind == kind }.map(\.machine))
    guard let machine = configuration.machines(kind.list).first(where: { !busy.contains($0) }) else { return }
    let isLeader = kind == .searcher && replica == 0
    nodes.append(SearchNode(kind: kind, partition: partition, replica: replica, machine: machine, isLeader: isLeader))
    usedMachines[kind, default: []].insert(machine)
  }

  mutating func removeNodes(where isRemoved: (SearchNode) -> Bool) {
    for node in nodes where isRemoved(node) { usedMachines[node.kind]?.remove(node.machine) }
    nodes.removeAll(where: isRemoved)
    for kind in usedMachines.keys where !nodes.contains(where: { $0.kind == kind }) { usedMachines[kind] = nil }
  }

  /// Makes `count` searcher roles, and adds the replicas that they lack.
  mutating func setRoles(_ count: Int, _ configuration: SearchConfiguration) {
    removeNodes { $0.kind == .searcher && $0.partition >= count }
    (roleCount, leaseEnds) = (count, leaseEnds.filter { $0.key < count })
    for partition in 0..<count {
      let present = nodes.count { $0.kind == .searcher && $0.partition == partition }
      for replica in present..<max(present, configuration.replicaCount("searcher")) {
        add(.searcher, partition: partition, replica: replica, configuration)
      }
    }
  }

  mutating func stop(_ index: Int, now: Int64) {
    electLeaders(now: now)
    if nodes[index].isRunning, nodes[index].isLeader { leaseEnds[nodes[index].partition] = now + Self.leaseNanoseconds }
    nodes[index].isRunning = false
  }

  /// The node that takes the place of a stopped one on a machine that never had a node; nil without such a machine.
  func replacement(of node: SearchNode, _ configuration: SearchConfiguration) -> SearchNode? {
    configuration.machines(node.kind.list).first { usedMachines[node.kind]?.contains($0) != true }.map {
      SearchNode(kind: node.kind, partition: node.partition, replica: node.replica, machine: $0)
    }
  }

  mutating func put(_ node: SearchNode, at index: Int, now: Int64) {
    electLeaders(now: now)
    let staysLeader = nodes[index].isLeader && nodes[index].machine == node.machine
    nodes[index] = node
    (nodes[index].isRunning, nodes[index].isLeader) = (true, staysLeader)
    usedMachines[node.kind, default: []].insert(node.machine)
  }

  /// The node that leads a role; nil during the lease of a stopped leader, and without a running replica.
  func leader(of partition: Int, now: Int64) -> Int? {
    let running = nodes.indices.filter { nodes[$0].kind == .searcher && nodes[$0].partition == partition }
      .filter { nodes[$0].isRunning }
    return running.first { nodes[$0].isLeader } ?? (now >= leaseEnds[partition] ?? .min ? running.first : nil)
  }

  private mutating func electLeaders(now: Int64) {
    for partition in 0..<roleCount {
      guard let leader = leader(of: partition, now: now) else { continue }
      for index in nodes.indices where nodes[index].partition == partition { nodes[index].isLeader = index == leader }
    }
  }

  /// Whether a replica of a shard runs.
  /// - Parameter shard: nil for a table with one shard, which every searcher has.
  func answers(shard: Int?) -> Bool {
    nodes.contains { $0.kind == .searcher && $0.isRunning && (shard == nil || $0.partition == shard) }
  }

  /// Whether a shard takes writes. The first role leads a table with one shard; without it, another one does.
  func takesWrites(shard: Int?, now: Int64) -> Bool {
    if leader(of: shard ?? 0, now: now) != nil { return true }
    return shard == nil && now >= leaseEnds[0] ?? .min && (0..<roleCount).contains { leader(of: $0, now: now) != nil }
  }
}

/// The part of a cluster that queries read. Each query takes a copy.
struct SearchClusterState: Sendable {
  var layout = SearchLayout()
  var tables: [String: SearchTable] = [:]
  /// The errors of the tables that have a corrupt or missing file.
  var damagedTables: [String: String] = [:]

  /// Nil for an unknown name.
  /// - Throws: the error of a damaged table.
  func table(_ name: String) throws -> SearchTable? {
    if let reason = damagedTables[name] { throw SearchFailure(reason) }
    return tables[name]
  }

  func runs(_ service: String) -> Bool {
    layout.nodes.contains { $0.kind == (service == "swift" ? .swiftAdmin : .havenaskAdmin) }
  }

  func requireBroker() throws {
    guard layout.nodes.contains(where: { $0.kind == .broker && $0.isRunning }) else {
      throw SearchFailure("swift does not run, so nothing can be written; try `hape start swift`")
    }
  }

  func requireWriter(ofShard shard: Int?, now: Int64) throws {
    try requireBroker()
    guard !layout.takesWrites(shard: shard, now: now) else { return }
    let reason = layout.answers(shard: shard) ? "no leader until the lease of 2 s ends" : "no running replica"
    throw SearchFailure("shard \(shard ?? 0) has \(reason)")
  }
}
