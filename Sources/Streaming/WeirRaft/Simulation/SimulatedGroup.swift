import WeirHost

/// An event of a server in a simulated group. Messages are referenced by number, so that an event is small.
package enum ServerEvent: Sendable {
  case deliver(message: Int)
  case wake(server: NodeID)
  /// The disk has finished a write of the server's life with this number.
  case written(server: NodeID, life: Int)
  case start(server: NodeID, life: Int)
}

/// The servers of one group in simulated time. After each event the promises of Raft are checked.
///
/// `RaftSimulation` adds clients and planned faults; the cluster of a script adds tables. Both provide the state
/// machine and receive the answers.
package protocol SimulatedGroup {
  var settings: RaftSettings { get }
  /// Nanoseconds of simulated time.
  var time: Int64 { get }
  /// By `NodeID`.
  var servers: [SimulatedServer] { get set }
  var network: SimulatedNetwork { get set }
  var invariants: Invariants { get set }
  var serverRandom: SeededRandom { get set }
  var diskRandom: SeededRandom { get set }

  mutating func schedule(_ event: ServerEvent, at moment: Int64)
  /// Whether a promise was broken. Nothing is applied any more then.
  var hasFailed: Bool { get }
  mutating func fail(_ text: String)
  /// A server in notes.
  func name(of id: NodeID) -> String
  /// - Parameter text: a line of the trace; evaluated only when there is a trace.
  func note(_ text: @autoclosure () -> String)
  /// Adds a message that is sent to the trace.
  func note(_ message: RaftMessage, isCut: Bool)

  // The state machines.
  func appliedIndex(of id: NodeID) -> LogIndex
  mutating func clearState(of id: NodeID)
  mutating func install(_ snapshot: Snapshot, on id: NodeID)
  mutating func apply(_ entry: LogEntry, at index: LogIndex, on id: NodeID)
  /// Calls `step(id, .compact(…))` when it is time for a snapshot.
  mutating func writeSnapshotIfDue(on id: NodeID)

  mutating func takeProposal(_ ticket: Int, _ outcome: ProposalOutcome, on id: NodeID)
  /// - Parameter index: nil for a read to try again elsewhere.
  mutating func takeRead(_ ticket: Int, _ index: LogIndex?, on id: NodeID)
  /// Called when the messages of a step are on their way. It may crash the server, before that writes.
  mutating func didSend(_ id: NodeID)
  /// Hands a write to a real disk, and schedules `event` when that has synced it.
  /// - Returns: false where the simulated disk is the only one.
  mutating func write(_ write: RaftWrite, of id: NodeID, then event: ServerEvent) -> Bool
  /// The disk has refused a write. The server must not go on.
  mutating func stopAfterDiskError(_ id: NodeID)
}

extension SimulatedGroup {
  package mutating func didSend(_ id: NodeID) {}
  package mutating func write(_ write: RaftWrite, of id: NodeID, then event: ServerEvent) -> Bool { false }
  package mutating func stopAfterDiskError(_ id: NodeID) { crash(id) }
  package func name(of id: NodeID) -> String { "\(id)" }
  package func note(_ message: RaftMessage, isCut: Bool) { note(line(for: message, isCut: isCut)) }

  package func line(for message: RaftMessage, isCut: Bool) -> String {
    "\(name(of: message.from)) -> \(name(of: message.to)) term \(message.term): \(message.body)"
      + (isCut ? " (cut)" : "")
  }

  package mutating func handle(_ event: ServerEvent) {
    switch event {
    case .deliver(let message): deliver(message)
    case .wake(let server): wake(server)
    case .written(let server, let life): finishWrite(of: server, life)
    case .start(let server, let life): if servers[server].life == life { start(server) }
    }
  }

  // MARK: Starts and ends

  package mutating func start(_ id: NodeID) {
    guard !servers[id].isUp else { return }
    servers[id].isUp = true
    servers[id].life += 1
    let now = servers[id].clock.time(at: time)
    let disk = servers[id].disk.durable
    clearState(of: id)
    if let snapshot = disk.snapshot { install(snapshot, on: id) }
    servers[id].node = RaftNode(id: id, settings: settings, state: disk, now: now, seed: serverRandom.next())
    note("\(name(of: id)) starts in term \(disk.hardState.term) with entries up to \(disk.log.lastIndex)")
    servers[id].effects = RaftEffects()
    takeEffects(of: id)
  }

  /// - Parameter losesPower: whether the machine stops, and not the process alone: then a part of the write that is
  ///   under way is lost.
  package mutating func crash(_ id: NodeID, losesPower: Bool = true) {
    guard servers[id].isUp else { return }
    note("\(name(of: id)) crashes")
    servers[id].isUp = false
    servers[id].life += 1
    servers[id].pausedUntil = 0
    servers[id].wakeTime = .max
    servers[id].waiting = []
    useDisk(of: id) { losesPower ? try $0.losePower(&$1) : try $0.finish() }
  }

  /// An error of the simulated disk itself is a violation. Injected faults do not throw here.
  mutating func useDisk(of id: NodeID, _ body: (inout SimulatedDisk, inout SeededRandom) throws -> Void) {
    var random = diskRandom
    do { try body(&servers[id].disk, &random) } catch { fail("the disk of server \(id): \(error)") }
    diskRandom = random
  }

  /// Lets a server go on that stood still. It finds the messages that came meanwhile.
  package mutating func resume(_ id: NodeID) {
    servers[id].pausedUntil = time
    if servers[id].isUp { wake(id, at: time) }
  }

  /// The server finds its log damaged when it starts.
  package mutating func damageDisk(of id: NodeID) { useDisk(of: id) { try $0.damage(&$1) } }

  // MARK: Events

  package mutating func step(_ id: NodeID, _ event: RaftEvent) {
    guard servers[id].isUp else { return }
    servers[id].step(event, at: time)
    takeEffects(of: id)
  }

  private mutating func wake(_ id: NodeID) {
    guard servers[id].wakeTime == time else { return }
    servers[id].wakeTime = .max
    if servers[id].pausedUntil > time { return wake(id, at: servers[id].pausedUntil) }
    step(id, .wake)
    if invariants.knowsHistory, let violation = invariants.checkQuorum(of: id, servers) { fail(violation) }
  }

  private mutating func wake(_ id: NodeID, at moment: Int64) {
    let moment = max(moment, time)
    guard moment < servers[id].wakeTime else { return }
    servers[id].wakeTime = moment
    schedule(.wake(server: id), at: moment)
  }

  // MARK: Effects

  private mutating func takeEffects(of id: NodeID) {
    if let snapshot = servers[id].effects.snapshot { install(snapshot, on: id) }
    if let violation = invariants.check(id, servers) { return fail(violation) }
    applyCommitted(on: id)
    for place in servers[id].effects.proposals.indices {
      let (ticket, outcome) = servers[id].effects.proposals[place]
      takeProposal(ticket, outcome, on: id)
    }
    for place in servers[id].effects.reads.indices {
      let (ticket, index) = servers[id].effects.reads[place]
      takeRead(ticket, index, on: id)
    }
    for place in servers[id].effects.messages.indices { send(servers[id].effects.messages[place]) }
    didSend(id)
    guard servers[id].isUp else { return }
    beginWrite(of: id)
    wake(id, at: servers[id].clock.moment(of: servers[id].node.wakeTime))
    writeSnapshotIfDue(on: id)
  }

  private mutating func applyCommitted(on id: NodeID) {
    while !hasFailed {
      let index = appliedIndex(of: id) + 1
      guard index <= servers[id].node.commitIndex else { return }
      apply(servers[id].node.log[index], at: index, on: id)
    }
  }

  // MARK: Disks

  private mutating func beginWrite(of id: NodeID) {
    guard let write = servers[id].node.nextWrite() else { return }
    servers[id].disk.begin(write)
    let event = ServerEvent.written(server: id, life: servers[id].life)
    if self.write(write, of: id, then: event) { return }
    let slowest = settings.electionTimeout / (servers[id].disk.isSlow ? 1 : 100)
    let isInstant = servers[id].disk.isInstant && !servers[id].disk.isSlow
    let fixed = servers[id].disk.syncDelay ?? (isInstant ? 0 : nil)
    let duration = fixed ?? 50_000 + Int64(diskRandom.next(below: UInt64(slowest)))
    schedule(event, at: time + duration)
  }

  private mutating func finishWrite(of id: NodeID, _ life: Int) {
    guard servers[id].life == life else { return }
    if servers[id].pausedUntil > time {
      return schedule(.written(server: id, life: life), at: servers[id].pausedUntil)
    }
    guard servers[id].disk.takesWrite() else { return stopAfterDiskError(id) }
    useDisk(of: id) { disk, _ in try disk.finish() }
    step(id, .written)
  }

  // MARK: Messages

  private mutating func send(_ message: RaftMessage) {
    if message.to >= servers.count { return }
    let isCut = !network.reaches(message.from, message.to)
    note(message, isCut: isCut)
    guard !isCut, !network.takesOut(message) else { return }
    repeat {
      guard let delay = network.delay(from: message.from, to: message.to, at: time) else { return }
      schedule(.deliver(message: network.keep(message)), at: time + delay)
    } while network.isRepeated(from: message.from, to: message.to)
  }

  /// Lets messages go on that a trap holds.
  /// - Parameter node: only those from and to this one; nil for all.
  package mutating func release(_ node: NodeID?) {
    for message in network.takeHeld(node) { schedule(.deliver(message: network.keep(message)), at: time) }
  }

  private mutating func deliver(_ place: Int) {
    if let server = network.receiver(of: place), servers[server].pausedUntil > time {
      return schedule(.deliver(message: place), at: servers[server].pausedUntil)
    }
    guard let message = network.take(place), servers[message.to].isUp else { return }
    invariants.deliver(
      message, to: servers[message.to].node.currentTerm, at: servers[message.to].clock.time(at: time))
    step(message.to, .receive(message))
  }

  // MARK: Leaders

  /// The one of the latest term; an earlier one may not have noticed yet.
  package var currentLeader: NodeID? {
    servers.indices.filter { servers[$0].isUp && servers[$0].node.role == .leader }.max {
      servers[$0].node.currentTerm < servers[$1].node.currentTerm
    }
  }
}
