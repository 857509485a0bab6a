import Synchronization
import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// Nodes within this process, the Raft groups that they form, and the events between them.
final class SimulatedCluster: HeapObject, TextRepresentable, @unchecked Sendable {
  // Unchecked: the lists never change, and their members guard themselves.
  let host: Host
  let loop: EventLoop
  let configuration: ClusterConfiguration
  /// The ports and the home; nil for a cluster that only scripts reach.
  let service: ClusterService?
  /// The nodes, then spare ones that `addNode` can start. Groups and networks have room for all of them.
  private var slots: [ClusterNode] = []
  private let nodeCount = Atomic(0)
  var nodes: ArraySlice<ClusterNode> { slots[..<nodeCount.load(ordering: .acquiring)] }
  /// Whether time passes only while a script waits for the cluster, though its client runs in real time.
  let usesOwnTime: Bool
  /// Ascending by number.
  private(set) var groups: [ReplicationGroup] = []
  let seed: UInt64
  /// Between the nodes as far as they do not speak about Raft.
  var network: SimulatedNetwork
  let entropy: SeededEntropy
  /// The subscriptions that get rows from nodes.
  var feeds: [FeedReference] = []
  /// Random faults; nil while there are none.
  var nemesis: Nemesis?
  /// The scheduler of the site that has made the cluster.
  let retries: RetryScheduler

  /// Starts the nodes.
  /// - Parameters:
  ///   - session: the client of the cluster. When it runs in simulated time, the cluster does in the same.
  ///   - spareCount: how many nodes can be added later.
  /// - Throws: `.io` when the system refuses a thread, or a log cannot be opened.
  init(
    _ configuration: ClusterConfiguration, seed: UInt64, isSimulated: Bool, spareCount: Int = 0,
    service: ClusterService? = nil, for session: SessionContext
  ) throws {
    (self.configuration, self.seed) = (configuration, seed)
    self.service = service
    retries = RetryScheduler.of(session.site)
    let print: (String) -> Void = { [weak session] text in
      // The output of a server's session belongs to its start script.
      if service != nil { return session?.site.settings.notify(text) ?? () }
      if let session { session.output.print(text, value: .string(text), in: session) }
    }
    usesOwnTime = isSimulated && !session.host.isSimulated
    host = usesOwnTime ? .simulated(seed: seed, startingAt: Self.firstMoment) : session.host
    loop = EventLoop(on: host)
    let databases = MemoryDisk()
    entropy = SeededEntropy(seed: seed)
    network = SimulatedNetwork(
      serverCount: configuration.nodes.count + spareCount, NetworkQuality(),
      lateMax: configuration.raft.electionTimeout, entropy.makeRandom(for: "network"))
    var settings = SiteSettings(home: "/weir")
    (settings.databaseDisk, settings.notify) = (databases, session.site.notices.report)
    if let service { settings = service.nodeSettings() }
    for (id, alias) in (configuration.nodes + Array(repeating: "", count: spareCount)).enumerated() {
      let node = ClusterNode(
        id, on: host, seed: entropy.nextSeed(for: "node " + alias), settings, ownDisk: service?.home?.disk,
        print: print)
      if !alias.isEmpty { try node.name(alias, in: configuration, served: service) }
      slots.append(node)
    }
    nodeCount.store(configuration.nodes.count, ordering: .releasing)
    for definition in configuration.groups {
      let seed = entropy.nextSeed(for: "group \(definition.id)")
      groups.append(try ReplicationGroup(definition, configuration, slots, loop, seed: seed, isServed: service != nil))
    }
    if !isSimulated, !host.isSimulated { try openLogs() }
    for group in groups {
      group.stopNode = { [unowned self] id, error in stop(nodes[id], afterDiskError: error) }
    }
    for group in groups where group.content == .versionedTables {
      group.writeSnapshots(each: configuration.checkpointInterval)
    }
    try loop.begin()
    for node in nodes where !start(node) { announceDamage(of: node) }
  }

  private func openLogs() throws {
    do {
      guard let service else { return try groups.forEach { try $0.openLogs(configuration, on: host) } }
      try service.home?.open(groups, configuration)
    } catch {
      for group in groups { group.close() }
      throw error
    }
  }

  /// 2000.01.01T00:00:00
  private static let firstMoment: Int64 = 946_684_800_000_000_000

  /// Starts a spare node, which belongs to no group.
  /// - Throws: `.value` when there is no spare node, or the name is no alias.
  func addNode(_ alias: String) throws -> ClusterNode {
    guard ClusterNode.isAlias(alias) else {
      throw KernelError.value("the name of a node has letters, digits and `_` only, got `\(alias)`")
    }
    return try loop.perform {
      guard nodes.count < slots.count else {
        throw KernelError.value("There is no node `\(alias)` in the cluster, and no room for more: only \(nodeList)")
      }
      let node = slots[nodes.count]
      try node.name(alias, in: configuration)
      nodeCount.add(1, ordering: .releasing)
      start(node)
      return node
    }
  }

  var nodeNames: [String] { nodes.map(\.alias) }
  private var nodeList: String { nodeNames.joined(separator: ", ") }

  /// - Returns: false for a node that runs already, is damaged, or cannot start yet.
  @discardableResult
  func start(_ node: ClusterNode) -> Bool {
    loop.perform {
      guard node.life == nil, damage(of: node) == nil else { return false }
      if let service, !prepareStart(of: node, service) { return false }
      loop.note("\(node.alias) starts")
      node.disk.endPowerLoss(injecting: node.diskFaults)
      node.start(in: ClusterLink(self))
      for group in groups { group.startServer(node.id) }
      if let service { admitClients(to: node, service) }
      watchRecovery(of: node, since: loop.time)
      return true
    }
  }

  /// Stops the jobs of the nodes, and lets their handlers get the queued rows while all nodes are still there.
  func deliverQueuedRows() {
    host.threads.asTask {
      let sites = nodes.filter(\.isReachable).compactMap { $0.life?.site }
      for site in sites { site.jobs.cancelAll() }
      for site in sites where service != nil { site.services.stopSources(isWanted: true) }
      let hubs = sites.compactMap { site in StreamHub.existing(at: site).map { (hub: $0, settings: site.settings) } }
      let notices = StreamHub.drain(hubs.map { ($0.hub, $0.settings.configuration.closeWaitMilliseconds) })
      // A served node reports its lost rows when it ends.
      for (node, notices) in zip(hubs, notices) where service == nil {
        for notice in notices { node.settings.notify("weir: \(notice)") }
      }
    }
  }

  private(set) var isClosed = false

  /// Ends everything. A cluster that was closed can do nothing more.
  func close() {
    isClosed = true
    host.threads.asTask {
      if service != nil { endServedNodes() }
      loop.perform { for node in nodes { cancelRestart(of: node) } }
      for node in nodes { node.stop() }
      loop.close()
      for group in groups { group.close() }
    }
  }

  // MARK: Messages

  /// Messages between two nodes need both ways.
  /// - Parameters: nil for the client.
  func reaches(_ from: NodeID?, _ to: NodeID?) -> Bool {
    guard let from, let to else { return true }
    return network.reaches(from, to) && network.reaches(to, from)
  }

  /// Lets `action` happen when a message has arrived. Called by events.
  func send(from: NodeID?, to: NodeID?, _ action: @escaping () -> Void) {
    guard reaches(from, to), let delay = network.delay() else { return }
    loop.add(after: delay) { [self] in
      if to.map({ !nodes[$0].isPaused }) ?? true { action() }
    }
  }

  // MARK: Names

  /// The node that a name means: an alias, `host:port` or `host:port:alias`.
  func findNode(_ name: String) -> ClusterNode? {
    nodes.first { $0.isNamed(name) }
  }

  /// - Throws: `.name` where there is no such node.
  func node(_ name: String) throws -> ClusterNode {
    guard let node = findNode(name) else {
      throw KernelError(.name, "There is no node `\(name)` in the cluster: only \(nodeList)")
    }
    return node
  }

  /// The node of a session; nil for the client.
  func node(of session: SessionContext) -> ClusterNode? { nodes.first { $0.life?.site === session.site } }

  /// - Throws: `.value` where there is no such group.
  func group(_ id: Int) throws -> ReplicationGroup {
    guard let group = groups.first(where: { $0.id == id }) else { throw Self.noGroup("\(id)") }
    return group
  }

  /// The groups that a node belongs to; nil for all.
  func groups(of node: NodeID?, with content: ClusterConfiguration.Content) -> [ReplicationGroup] {
    groups.filter { group in
      group.content == content && (node.map { group.membership.members.contains($0) } ?? true)
    }
  }

  static func noGroup(_ name: String) -> KernelError { .value("\(name) is not a raft group of this cluster.") }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  var displayText: String { "cluster of \(nodeList)" }
}

/// The cluster as its nodes and its client know it.
///
/// Nodes do not keep the cluster alive.
final class ClusterLink: PublishingNetwork, @unchecked Sendable {
  // Unchecked: the reference is written at the end of the cluster alone.
  private weak var target: SimulatedCluster?
  /// The number of the session that has chosen the cluster; nil on nodes.
  private let client: Int?

  init(_ cluster: SimulatedCluster, client: SessionContext? = nil) { (target, self.client) = (cluster, client?.number) }

  var nodeNames: [String] { target?.nodeNames ?? [] }

  /// - Throws: `.value` when the cluster was dropped.
  func cluster() throws -> SimulatedCluster {
    guard let target else { throw ClusterLink.dropped }
    return target
  }

  static let dropped = KernelError.value("The cluster was dropped.")

  func leads(to cluster: SimulatedCluster) -> Bool { target === cluster }

  func alias(of name: String) -> String? { target?.findNode(name)?.alias }

  func makeSession(at name: String, for session: SessionContext, output: any OutputSink) throws -> SessionContext? {
    let cluster = try cluster()
    if let controller = cluster.service?.controller, controller.names.contains(name) {
      return SessionFactory(forClient: session).makeSession(at: controller, output: output)
    }
    guard let node = cluster.findNode(name) else { return nil }
    guard cluster.loop.perform({ cluster.reaches(cluster.node(of: session)?.id, node.id) }) else {
      throw KernelError(.io, "The node \(node.alias) cannot be reached.")
    }
    return SessionFactory(forClient: session).makeSession(at: try node.requireLife().site, output: output)
  }

  func servedSites(for session: SessionContext) -> [ServedSite] { target?.servedSites(for: session) ?? [] }

  func hint(forUnknownName name: String) -> String? {
    guard let cluster = target else { return nil }
    let owners = cluster.loop.perform {
      cluster.nodes.filter { $0.life?.site.shared.names.contains(name) == true }.map(\.alias)
    }
    return owners.isEmpty ? nil : "`\(name)` is on \(ClusterLink.directions(to: owners))"
  }

  /// Names some nodes, and says how to run a script on the first one.
  /// - Precondition: there is a node.
  static func directions(to nodes: [String]) -> String {
    "\(nodes.joined(separator: ", ")): use `runScriptOnNode(\"\(nodes[0])\", …)`, or `.node \(nodes[0])` at the prompt"
  }

  /// Only the session that has chosen the cluster moves its time: jobs and handlers sleep on real threads, in an order
  /// that no seed decides.
  func sleep(nanoseconds: Int64, in session: SessionContext) throws -> Bool {
    guard let cluster = target, cluster.usesOwnTime, session.number == client else { return false }
    let clock = session.host.clock
    let start = clock.monotonicNanoseconds()
    var passed: Int64 = 0
    while passed < nanoseconds {
      let step = min(nanoseconds - passed, ClusterLink.sleepStep)
      passed += step
      try cluster.advance(by: step)
      let left = passed - (clock.monotonicNanoseconds() - start)
      if left > 0 { clock.sleep(nanoseconds: left) }
    }
    return true
  }

  /// The cluster runs at most so many nanoseconds ahead of a sleeping client.
  private static let sleepStep: Int64 = 100_000_000
}
