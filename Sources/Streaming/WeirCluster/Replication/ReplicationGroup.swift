import WeirHost
import WeirLog
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// A Raft group of a cluster: a server on each node, and the tables that they replicate.
///
/// Everything happens under the monitor of the event loop.
final class ReplicationGroup: SimulatedGroup, @unchecked Sendable {
  /// What became of something that a script has asked a server for.
  enum Answer {
    case applied(ReplicatedState<TableMachine>.Outcome)
    case refused(ProposalOutcome)
    /// The server has lost the entry before it was committed: it never takes effect.
    case lost
    /// The server has stopped: another one may commit the entry.
    case unknown
    /// The state is recent enough; nil for a read to try again.
    case read(LogIndex?)
  }

  let id: Int
  let alias: String?
  /// The kind of its tables.
  let content: ClusterConfiguration.Content
  let nodes: [ClusterNode]
  let loop: EventLoop
  let settings: RaftSettings
  /// Whether queries wait until the node has the latest rows.
  let readsLatestRows: Bool
  /// Whether the nodes have ports. Messages and writes then take no simulated time.
  let isServed: Bool
  /// The subscriptions of clients, which end when their node loses the lead or starts an election.
  var publications: [ReplicaPublication] = []
  /// The nodes that have ended such a subscription.
  var formerPublishers: NodeSet = []
  var servers: [SimulatedServer] = []
  var network: SimulatedNetwork
  var invariants: Invariants
  var serverRandom: SeededRandom
  var diskRandom: SeededRandom
  /// The promise that was broken.
  private(set) var violation: String?
  private var states: [ReplicatedState<TableMachine>] = []
  /// The digest of the state behind each entry from `digestBase` on; the first server that applies it decides.
  private var digests: [UInt64] = [0]
  /// The index of the latest snapshot that an earlier process has left. A served group advances it to drop digests.
  private var digestBase = 0
  /// Whether an earlier process has run the group.
  private(set) var isRestored = false
  /// By node: what waits for the end of a pause.
  private var postponed: [[ServerEvent]]
  /// By node: its log on the disk of this machine; nil for a simulated disk.
  private var logs: [ServerLog?]
  /// The home with the logs; nil where they end with the cluster.
  private var home: ClusterHome?
  /// By node: the reason why its files of this group cannot be read. Such a node does not start.
  private(set) var damage: [KernelError?]
  /// The members before the first entry of the log.
  private let founders: RaftMembership
  /// By node: called when it has applied an entry.
  private var listeners: [[(ticket: Int, action: () -> Void)]]
  /// What the subscriptions of the group do, by name. The log has their names: functions are not written down.
  var subscriptions: [String: GroupSubscription] = [:]
  var engines = GroupEngines()
  private(set) lazy var graphs = GroupGraphs(of: self)
  /// The clients of `AppliedWrites` whose writes for stream graphs are under way.
  var forwardingClients: Set<Int> = []
  /// The nodes whose subscriptions run because they lead.
  private(set) var leading: NodeSet = []
  /// The nodes that stop after the current event. Their files must not change any more.
  private(set) var failing: NodeSet = []
  /// The last small commands that a replica has applied.
  private var decoded: [(index: LogIndex, bytes: [UInt8], command: GroupCommand)] = []
  private static let decodedMax = 4
  private static let decodedBytesMax = 1 << 20
  private var lastTicket = 0
  /// Of tickets for which a script waits; nil before there is one.
  private var answers: [Int: Answer?] = [:]

  /// Entries after which a server writes a snapshot.
  private static let snapshotInterval = 10_000
  /// A served group also writes one after entries of this size, because the log is in memory.
  private static let snapshotBytes = 64 << 20
  /// The checks of invariants keep about 100 bytes for each entry, so a served group ends them after this index.
  private static let checkedEntriesMax = 1_000_000
  /// By node: bytes of entries applied since the last snapshot. The next one is due when they exceed the size of the
  /// last snapshot, so that the total cost stays linear.
  private var bytesSinceSnapshot: [Int]
  /// How long a session lives without use, in log time.
  private static let sessionTimeout: Int64 = 600_000_000_000

  init(
    _ definition: ClusterConfiguration.Group, _ configuration: ClusterConfiguration, _ nodes: [ClusterNode],
    _ loop: EventLoop, seed: UInt64, isServed: Bool
  ) throws {
    self.isServed = isServed
    (id, alias, content) = (definition.id, definition.alias, definition.content)
    (settings, readsLatestRows) = (configuration.raft, configuration.readsLatestRows)
    (self.nodes, self.loop) = (nodes, loop)
    logs = nodes.map { _ in nil }
    damage = nodes.map { _ in nil }
    listeners = nodes.map { _ in [] }
    postponed = nodes.map { _ in [] }
    bytesSinceSnapshot = nodes.map { _ in 0 }
    let entropy = SeededEntropy(seed: seed)
    network = SimulatedNetwork(
      serverCount: nodes.count, NetworkQuality(), lateMax: settings.electionTimeout * 10,
      entropy.makeRandom(for: "network"))
    invariants = Invariants(serverCount: nodes.count, settings: settings)
    (serverRandom, diskRandom) = (entropy.makeRandom(for: "servers"), entropy.makeRandom(for: "disks"))
    if isServed {
      // Time still has to advance, or an exchange of messages could keep the timers from firing.
      network.usual.delayMin = 1000
      network.usual.delaySpread = 1
    }
    founders = RaftMembership(voters: definition.members, learners: definition.learners)
    for node in nodes {
      var disk = try SimulatedDisk(PersistentState(membership: firstMembership(of: node.id)), hasFiles: false)
      disk.isInstant = isServed
      servers.append(
        SimulatedServer(id: node.id, settings, disk: disk, clock: SimulatedClock(offset: 0, driftMillionths: 0)))
      states.append(emptyState(of: node.id))
    }
  }

  private func firstMembership(of id: NodeID) -> RaftMembership {
    founders.members.contains(id) ? founders : RaftMembership(voters: [])
  }

  /// Keeps the logs on the disk of this machine, where the configuration has a directory for them.
  /// - Precondition: no server has started.
  /// - Throws: `.io`
  func openLogs(_ configuration: ClusterConfiguration, on host: Host) throws {
    for node in nodes where !node.alias.isEmpty {
      guard let directory = configuration.logDirectory(of: content, on: node.alias) else { continue }
      logs[node.id] = try ServerLog(
        FilePath.join(directory, "\(node.alias).\(id)"), servers[node.id].disk.durable.log.membership, on: host)
    }
  }

  /// Keeps the logs in a home, and reads those of an earlier process.
  /// - Precondition: no server has started.
  /// - Throws: `.io` when new logs cannot be made, or no majority can read its log.
  func openLogs(in home: ClusterHome, areNew: Bool) throws {
    self.home = home
    for node in nodes { if areNew { try readLog(of: node.id, isNew: true) } else { checkLog(of: node.id) } }
    try requireIntactMajority()
    isRestored = servers.contains { $0.disk.durable.hardState.term > 0 }
    invariants.knowsHistory = !isRestored
    digestBase = servers.compactMap { $0.disk.durable.snapshot?.lastIndex }.max() ?? 0
  }

  /// Loads the log of a server that is down, unless its disk is simulated.
  /// - Parameter isNew: whether to make the log.
  private func readLog(of id: NodeID, isNew: Bool = false) throws {
    if let folder = home?.logFolder(of: nodes[id].alias, group: self.id), logs[id] == nil || isNew {
      if !isNew { try RaftStorage.requireFiles(in: folder, on: loop.host.disk) }
      logs[id].take()?.close()
      logs[id] = try ServerLog(folder, firstMembership(of: id), isKept: true, on: loop.host)
    }
    if let log = logs[id] { servers[id].disk.load(try Unfailing.ignoringMemoryLimit(log.reopen)) }
  }

  /// Reads the log of a server that is down, and sets or clears its `damage`.
  func checkLog(of id: NodeID) {
    do {
      try readLog(of: id)
      damage[id] = nil
    } catch {
      // After a shortage, the start of the server reads the log again.
      if !error.isShortage { damage[id] = KernelError(converting: error) }
    }
  }

  /// Stops a node that cannot open its files, and keeps it down, unless only space or a resource is lacking.
  func reportDamage(_ error: any Error, on id: NodeID) {
    let cause: ErrorCause? = .of(error)
    let isPassing: Bool = cause == .diskFull || error.isShortage || cause == .systemLimit && nodes[id].diskError != nil
    guard !isPassing else { return reportDiskError(error, on: id) }
    damage[id] = KernelError(converting: error)
    loop.note("group \(self.id): \(nodes[id].alias) cannot read its files: \(error)")
    reportDiskError(nil, on: id)
  }

  /// - Throws: `.io` when damage leaves the group without a majority.
  func requireIntactMajority() throws {
    let failures = damage.compactMap { $0?.text }
    guard !failures.isEmpty, !hasIntactMajority() else { return }
    throw KernelError(
      .io, "raft group \(id) has no majority without damage: \(failures.joined(separator: "; "))",
      hint: "restore the home from a backup, or choose another --home")
  }

  /// Whether the servers that may vote are a majority: those without damage that have caught up after any loss.
  func hasIntactMajority(besides lost: NodeID? = nil) -> Bool {
    var intact: NodeSet = []
    for (id, server) in servers.enumerated() where damage[id] == nil && id != lost {
      if server.disk.durable.commitIndex >= server.disk.durable.votesFrom { intact.insert(id) }
    }
    return membership.isQuorum(intact)
  }

  /// Replaces the log of a server that is down by an empty one. See `RaftStorage.discard`.
  /// - Throws: `.io`; the server then stays damaged.
  func discardLog(of id: NodeID, hardState: HardState, votesFrom: LogIndex) throws {
    var state = PersistentState(membership: firstMembership(of: id))
    state.hardState = hardState
    state.votesFrom = votesFrom
    servers[id].disk.load(state)
    damage[id] = nil
    guard let home else { return }
    damage[id] = KernelError(.io, "its log of raft group \(self.id) was not replaced completely")
    logs[id]?.awaitWrite()
    let folder = home.logFolder(of: nodes[id].alias, group: self.id)
    try RaftStorage.discard(folder, hardState: hardState, votesFrom: votesFrom, on: home.disk)
    try readLog(of: id, isNew: true)
    damage[id] = nil
  }

  var hasHome: Bool { home != nil }
  /// The folder with the rows of its tables, below that of a node's persisted tables.
  var replicaFolder: String { "raftGroup\(id)" }

  func hasRealDisk(_ id: NodeID) -> Bool { logs[id] != nil }
  func logFolder(of id: NodeID) -> String? { logs[id]?.directory }

  func write(_ write: RaftWrite, of id: NodeID, then event: ServerEvent) -> Bool {
    guard let log = logs[id] else { return false }
    let site = nodes[id].life?.site
    log.write(write) { [weak self] failure in
      guard let self else { return }
      loop.perform {
        if failure == nil {
          schedule(event, at: time + (servers[id].disk.syncDelay ?? 0))
        } else if nodes[id].life?.site === site {
          reportDiskError(failure, on: id)
        }
      }
    }
    return true
  }

  /// The members as the leader knows them; else the latest ones on the disks.
  var membership: RaftMembership {
    if let leader = currentLeader { return servers[leader].node.membership }
    // Servers outside of the group have a membership without members.
    let latest = servers.map(\.disk.durable.log).max {
      ($0.membershipIndex, $0.membership.members.count) < ($1.membershipIndex, $1.membership.members.count)
    }
    return latest?.membership ?? RaftMembership(voters: [])
  }

  /// The member that has applied most entries; one that is up, where there is any.
  var latestReplica: NodeID? {
    let members = Array(membership.members)
    let running = members.filter { servers[$0].isUp }
    return (running.isEmpty ? members : running).max { appliedIndex(of: $0) < appliedIndex(of: $1) }
  }

  // MARK: Servers

  /// Starts the server of a node.
  /// - Parameter isNew: also of a node that does not belong to the group yet.
  func startServer(_ id: NodeID, isNew: Bool = false) {
    // A member that was added later, and has lost its log, does not know that it is one.
    let isRebuilt = servers[id].disk.durable.votesFrom > 0 && membership.members.contains(id)
    guard isNew || isRebuilt || !servers[id].disk.durable.log.membership.members.isEmpty else { return }
    do { try readLog(of: id) } catch { return reportDamage(error, on: id) }
    var group = self
    group.start(id)
    noteState(of: id)
  }

  /// Tells the timeline how a server is.
  private func noteState(of id: NodeID) {
    let state: ClusterTimeline.State
    if !servers[id].isUp {
      state = .down
    } else if nodes[id].isPaused {
      state = .paused
    } else {
      switch servers[id].node.role {
      case .follower: state = .follower
      case .preCandidate, .candidate: state = .candidate
      case .leader: state = .leader(servers[id].node.currentTerm)
      }
    }
    loop.timeline.note(state, of: id, in: self.id, at: time)
  }

  func stopServer(_ id: NodeID, losesPower: Bool) {
    for waiting in servers[id].waiting { answer(waiting.call, .unknown) }
    postponed[id] = []
    leading.remove(id)
    graphs.endTenure(of: id)
    callListeners(on: id)
    failing.remove(id)
    withdrawPublications { $0.node == id }
    var group = self
    group.crash(id, losesPower: losesPower)
    noteState(of: id)
  }

  /// Lets a server stand still until `resumeServer`.
  func pauseServer(_ id: NodeID) {
    servers[id].pausedUntil = .max
    if servers[id].isUp { noteState(of: id) }
  }

  func resumeServer(_ id: NodeID) {
    var group = self
    group.resume(id)
    for event in postponed[id] { schedule(event, at: time) }
    postponed[id] = []
    if servers[id].isUp { noteState(of: id) }
  }

  /// - Precondition: the server is down.
  func damageLog(of id: NodeID, chance: Double) {
    var group = self
    if diskRandom.nextUnit() < chance { group.damageDisk(of: id) }
  }

  /// Lets a server do something, from outside.
  func tell(_ id: NodeID, _ event: RaftEvent) {
    var group = self
    group.step(id, event)
  }

  var time: Int64 { loop.time }

  func schedule(_ event: ServerEvent, at moment: Int64) {
    if moment == .max { return postpone(event) }
    loop.add(at: moment, isLight: isLight(event)) { [unowned self] in
      var group = self
      group.handle(event)
    }
  }

  /// A write to a disk with faults may end its node.
  private func isLight(_ event: ServerEvent) -> Bool {
    guard case .written(let id, _) = event else { return true }
    return servers[id].disk.errors == nil && servers[id].disk.freeBytes == nil
  }

  /// Keeps an event for a server that stands still.
  private func postpone(_ event: ServerEvent) {
    switch event {
    case .deliver(let message): if let server = network.receiver(of: message) { postponed[server].append(event) }
    case .written(let server, _): postponed[server].append(event)
    case .wake, .start: break
    }
  }

  var hasFailed: Bool { violation != nil }

  func fail(_ text: String) {
    violation = violation ?? text
    loop.note("group \(id): broken promise: \(text)")
  }

  func name(of id: NodeID) -> String { nodes[id].alias }
  /// The trace of a served cluster leaves out the messages, which would cost more than the appends.
  func note(_ text: @autoclosure () -> String) { if !isServed { loop.note("group \(id): \(text())") } }

  /// The text of the usual messages is made only on demand, because it would cost more than they do.
  func note(_ message: RaftMessage, isCut: Bool) {
    guard !isServed else { return }
    let link: Int = (message.from << 8 | message.to) << 1 | (isCut ? 1 : 0)
    var summary = Digest.mix(Digest.mix(UInt64(id), UInt64(message.term)), UInt64(link))
    // A line that waits keeps its entries in memory.
    if case .appendEntries(let request) = message.body, request.entries.reduce(0, { $0 + $1.byteCount }) < 512 {
      summary = Digest.mix(Digest.mix(summary, UInt64(request.previousIndex)), UInt64(request.entries.count))
    } else if case .appendReply(let reply) = message.body, case .accepted(let index) = reply.outcome {
      summary = Digest.mix(summary, UInt64(index))
    } else {
      return note(line(for: message, isCut: isCut))
    }
    loop.note(summary) { [unowned self] in "group \(id): \(line(for: message, isCut: isCut))" }
  }

  /// Stops a node after a failed write. It gets the error of a real disk, and nil for an injected fault.
  var stopNode: ((NodeID, KernelError?) -> Void)?

  /// The fault may be younger than the write, whose event is then a light one.
  func stopAfterDiskError(_ id: NodeID) {
    if loop.isRunByWriter { reportDiskError(nil, on: id) } else { stop(id, after: nil) }
  }

  private func stop(_ id: NodeID, after error: KernelError?) {
    loop.note("the disk of \(nodes[id].alias) has refused a write")
    stopNode?(id, error)
  }

  // MARK: The replicated state

  private func emptyState(of node: NodeID) -> ReplicatedState<TableMachine> {
    ReplicatedState(TableMachine(self, on: node), sessionTimeout: Self.sessionTimeout)
  }

  /// Lets go of the tables, which have references to the group.
  func close() {
    for id in states.indices { clearState(of: id) }
    for log in logs { log?.close() }
  }

  func machine(of node: NodeID) -> TableMachine { states[node].machine }
  func digest(of node: NodeID) -> UInt64 {
    digests[min(max(0, appliedIndex(of: node) - digestBase), digests.count - 1)]
  }

  /// Compares the running replicas that have applied the same entries.
  /// - Returns: the first difference; nil for none.
  func checkInvariants() -> String? {
    let running: [NodeID] = servers.indices.filter { servers[$0].isUp }
    for (one, other) in running.flatMap({ one in running.filter { $0 > one }.map { (one, $0) } }) {
      guard appliedIndex(of: one) == appliedIndex(of: other),
        let kind = machine(of: one).difference(from: machine(of: other))
      else { continue }
      return "the \(kind) of \(name(of: one)) and \(name(of: other)) differ after entry \(appliedIndex(of: one))"
    }
    return nil
  }

  func appliedIndex(of id: NodeID) -> LogIndex { states[id].appliedIndex }
  func clearState(of id: NodeID) {
    states[id].machine.close()
    states[id] = emptyState(of: id)
    bytesSinceSnapshot[id] = 0
  }

  /// The files of a table on other nodes.
  func files(of table: Int, besides node: NodeID) -> [ReplicaFiles] {
    nodes.indices.filter { $0 != node && servers[$0].isUp }.compactMap { machine(of: $0).files(of: table) }
  }

  /// Stops a node that cannot write its files, after the current event.
  /// - Parameter error: that of a real disk, after which the node starts again; nil to keep it down.
  func reportDiskError(_ error: (any Error)?, on id: NodeID) {
    let (life, error) = (nodes[id].life?.site, error.map(KernelError.init(converting:)))
    if life != nil { failing.insert(id) }
    loop.add(at: time) { [unowned self] in if nodes[id].life?.site === life { stop(id, after: error) } }
  }

  /// Reports an error in the files of tables, which are on a simulated disk unless the cluster has a home.
  func reportTableError(_ error: any Error, on id: NodeID) { reportDiskError(hasHome ? error : nil, on: id) }

  func install(_ snapshot: Snapshot, on id: NodeID) {
    // The snapshot replaces the tables that clients follow.
    withdrawPublications { $0.node == id }
    // A copy, because the state reads those of the other nodes while it gets their earlier rows.
    var state = states[id]
    defer { states[id] = state }
    do { try Unfailing.ignoringMemoryLimit { try state.install(snapshot) } } catch {
      fail("\(nodes[id].alias) cannot read snapshot \(snapshot.lastIndex): \(error)")
    }
  }

  func apply(_ entry: LogEntry, at index: LogIndex, on id: NodeID) {
    // The entry is committed. A replica that refused it for its memory would differ from the others.
    let outcome = Unfailing.ignoringMemoryLimit { states[id].apply(entry, at: index) }
    bytesSinceSnapshot[id] += entry.byteCount
    guard index <= digestBase || agrees(entry, outcome, at: index - digestBase) else {
      return fail("the tables of \(nodes[id].alias) behind entry \(index) differ from those of another node")
    }
    if isServed { answerCallsOfAllNodes(index, entry.term, outcome) }
    if isServed, index > Self.checkedEntriesMax { invariants.knowsHistory = false }
    if isServed, digests.count > Self.checkedEntriesMax {
      digests.removeFirst(Self.checkedEntriesMax / 2)
      digestBase += Self.checkedEntriesMax / 2
    }
    answerCalls(on: id, index, entry.term, outcome)
    graphs.didApply(index, on: id)
    callListeners(on: id)
  }

  private func callListeners(on id: NodeID) {
    for listener in listeners[id] { loop.add(at: time, isLight: true, listener.action) }
    listeners[id].removeAll(keepingCapacity: true)
  }

  /// Decodes an entry once for all replicas.
  func command(_ bytes: [UInt8], at index: LogIndex) throws -> GroupCommand {
    if let known = decoded.last(where: { $0.index == index }), known.bytes == bytes { return known.command }
    let command = try GroupCommand(bytes, at: FilePlace("entry \(index)"))
    if decoded.count == Self.decodedMax { decoded.removeFirst() }
    if bytes.count <= Self.decodedBytesMax { decoded.append((index, bytes, command)) }
    return command
  }

  /// Whether an entry has had the same outcome on the servers that applied it before.
  private func agrees(_ entry: LogEntry, _ outcome: ReplicatedState<TableMachine>.Outcome, at position: Int) -> Bool {
    // A log that could not be read at the start may have a later snapshot than `digestBase`.
    guard position <= digests.count else { return true }
    var digest = Digest.of(entry, behind: digests[position - 1])
    if case .result(let bytes) = outcome { digest = Digest.of(bytes, behind: digest) }
    if position == digests.count {
      digests.append(digest)
      if case .command = entry.content { loop.timeline.noteCommit(at: time) }
    }
    return digests[position] == digest
  }

  /// Calls `action` once: when a node has applied its next entry or has lost the lead, or at `end`.
  func whenApplied(on node: NodeID, before end: Int64?, _ action: @escaping () -> Void) {
    let ticket = makeTicket()
    listeners[node].append((ticket, action))
    guard let end else { return }
    loop.add(at: end, isLight: true) { [unowned self] in
      guard let place = listeners[node].firstIndex(where: { $0.ticket == ticket }) else { return }
      listeners[node].remove(at: place).action()
    }
  }

  func writeSnapshotIfDue(on id: NodeID) {
    let snapshot = servers[id].node.snapshot
    let isLarge = isServed && bytesSinceSnapshot[id] >= Self.snapshotBytes
    guard isLarge || appliedIndex(of: id) - (snapshot?.lastIndex ?? 0) >= Self.snapshotInterval,
      bytesSinceSnapshot[id] >= snapshot?.state.count ?? 0
    else { return }
    writeSnapshot(on: id)
  }

  func writeSnapshot(on id: NodeID) {
    guard !failing.contains(id) else { return }
    var group = self
    bytesSinceSnapshot[id] = 0
    do { group.step(id, .compact(through: appliedIndex(of: id), state: try states[id].encoded())) } catch {
      // The log keeps the entries until a later snapshot.
      if Shortage.of(error) == .memory { return }
      if (error as? KernelError)?.kind == .io { return reportTableError(error, on: id) }
      fail("\(nodes[id].alias) cannot write a snapshot: \(error)")
    }
  }

  // MARK: Leadership

  /// Called behind each step of a server.
  func didSend(_ id: NodeID) {
    noteState(of: id)
    // Its own first entry comes after all that earlier leaders have committed. (A copy of `node` would be expensive.)
    let leads =
      servers[id].node.role == .leader
      && servers[id].node.log.term(at: appliedIndex(of: id)) == servers[id].node.currentTerm
    if !publications.isEmpty, servers[id].node.role == .preCandidate || servers[id].node.role == .candidate {
      withdrawPublications { $0.node == id }
    }
    guard leads != leading.contains(id) else { return }
    if leads { leading.insert(id) } else { leading.remove(id) }
    if !leads { withdrawPublications { $0.node == id } }
    if !leads { callListeners(on: id) }
    if isServed { loop.announce() }
    didChangeRole(of: id)
    graphs.didChangeRole(of: id)
  }

  // MARK: Answers

  /// A number that is unique in the group.
  func makeTicket() -> Int {
    lastTicket += 1
    return lastTicket
  }

  private func answerCalls(
    on id: NodeID, _ index: LogIndex, _ term: Term, _ outcome: ReplicatedState<TableMachine>.Outcome
  ) {
    guard servers[id].waiting.contains(where: { $0.index <= index }) else { return }
    for call in servers[id].waiting where call.index <= index {
      answer(call.call, (call.index, call.term) == (index, term) ? .applied(outcome) : .lost)
    }
    servers[id].waiting.removeAll { $0.index <= index }
  }

  /// A served node learns the outcome of a write from whichever server commits, also while it is cut off. An entry is
  /// lost once another one has its index, or an entry of a later term comes before it.
  private func answerCallsOfAllNodes(
    _ index: LogIndex, _ term: Term, _ outcome: ReplicatedState<TableMachine>.Outcome
  ) {
    for server in servers where !server.waiting.isEmpty {
      server.waiting.removeAll { call in
        guard call.index == index || call.index > index && call.term < term else { return false }
        answer(call.call, call.term == term ? .applied(outcome) : .lost)
        return true
      }
    }
  }

  private func answer(_ ticket: Int, _ answer: Answer) {
    guard answers[ticket] != nil else { return }
    answers[ticket] = .some(answer)
    loop.announce()
  }

  func takeProposal(_ ticket: Int, _ outcome: ProposalOutcome, on id: NodeID) {
    if case .appended(let index, let term) = outcome { return servers[id].waiting.append((index, term, ticket)) }
    answer(ticket, .refused(outcome))
  }

  func takeRead(_ ticket: Int, _ index: LogIndex?, on id: NodeID) { answer(ticket, .read(index)) }

  /// Asks a server for something, and waits for what becomes of it.
  /// - Parameter makeEvent: gets the ticket.
  /// - Returns: nil after `nanoseconds`: then everything is possible.
  /// - Throws: `.io` when the node is down, `.interrupted`.
  func ask(_ node: NodeID, atMost nanoseconds: Int64, _ makeEvent: (_ ticket: Int) -> RaftEvent) throws -> Answer? {
    let ticket = try loop.perform {
      guard servers[node].isUp else { throw KernelError(.io, "The node \(nodes[node].alias) is not running.") }
      let ticket = makeTicket()
      answers[ticket] = .some(nil)
      var group = self
      group.step(node, makeEvent(ticket))
      return ticket
    }
    defer { loop.perform { answers[ticket] = nil } }
    // A statement holds the lock of an MVCC table until its commit.
    return try loop.wait(for: "raft group \(id)", atMost: nanoseconds, handlesEvents: content == .streamTables) {
      answers[ticket] ?? nil
    }
  }
}
