import WeirRaft

/// `weir-bench raft SERVERS ENTRIES BATCH [NAME]`: entries of 64 bytes, proposed in batches, until each server has
/// applied them. Log and network are in memory and take no time; for `raft-sim` a message takes 10 simulated
/// milliseconds. Prints `RESULT,NAME,milliseconds,entries,sum of first bytes` for each run.
func benchmarkReplication(_ words: [String], latency: Int64) throws {
  let numbers = words.prefix(3).compactMap { Int($0) }
  guard numbers.count == 3, 1...63 ~= numbers[0], numbers[1] > 0, numbers[2] > 0 else {
    throw WeirBenchError(text: "usage: weir-bench raft|raft-sim SERVERS ENTRIES BATCH [NAME]")
  }
  let (count, batch) = (numbers[1], numbers[2])
  for _ in 0..<6 {
    var group = MemoryGroup(serverCount: numbers[0], latency: latency)
    try group.elect()
    let start = host.clock.monotonicNanoseconds()
    for first in stride(from: 0, to: count, by: batch) {
      try group.replicate((first..<min(first + batch, count)).map { entryBytes($0) })
    }
    let elapsed = host.clock.monotonicNanoseconds() - start
    print(
      "RESULT,\(words.count > 3 ? words[3] : "raft"),\(Double(elapsed) / 1_000_000),\(group.commandCount),\(group.sum)")
  }
}

private func entryBytes(_ number: Int) -> [UInt8] {
  var bytes = [UInt8](repeating: 0, count: 64)
  bytes[0] = UInt8(number % 251)
  return bytes
}

/// Servers with logs in memory, and a network that loses nothing and keeps its order.
private struct MemoryGroup {
  private var servers: [RaftNode]
  private var appliedIndexes: [LogIndex]
  private var effects = RaftEffects()
  private struct Delivery {
    let time: Int64
    let message: RaftMessage
  }

  /// In the order of their arrival.
  private var messages: [Delivery] = []
  private var now: Int64 = 0
  private let latency: Int64
  /// What the first server has applied.
  private(set) var commandCount = 0
  private(set) var sum = 0

  init(serverCount: Int, latency: Int64) {
    let state = PersistentState(membership: RaftMembership(voters: NodeSet(0..<serverCount)))
    servers = (0..<serverCount).map {
      RaftNode(id: $0, settings: RaftSettings(), state: state, now: 0, seed: UInt64($0))
    }
    appliedIndexes = servers.map { _ in 0 }
    self.latency = latency
  }

  /// Makes the first server the leader.
  mutating func elect() throws {
    now = servers[0].wakeTime
    step(0, .wake)
    try run { group in group.servers[0].role == .leader && group.isReplicated }
  }

  /// Returns when each server has applied the commands.
  mutating func replicate(_ commands: [[UInt8]]) throws {
    step(0, .proposeAll(commands.map { .command(session: 0, sequence: 0, $0) }, firstTicket: 0))
    try run { group in group.isReplicated }
  }

  private var isReplicated: Bool {
    let last = servers[0].log.lastIndex
    return appliedIndexes.allSatisfy { $0 == last }
  }

  /// Delivers messages, and lets the leader's heartbeats go out in between, until a condition holds.
  private mutating func run(until isDone: (borrowing Self) -> Bool) throws {
    var next = 0
    while !isDone(self) {
      if next < messages.count {
        now = max(now, messages[next].time)
        next += 1
        step(messages[next - 1].message.to, .receive(messages[next - 1].message))
      } else {
        guard servers[0].role == .leader else { throw WeirBenchError(text: "the first server was not elected") }
        now = max(now, servers[0].wakeTime)
        step(0, .wake)
      }
    }
    messages.removeFirst(next)
  }

  private mutating func step(_ server: NodeID, _ event: RaftEvent) {
    servers[server].step(event, now: now, into: &effects)
    takeEffects()
    while servers[server].nextWrite() != nil {
      servers[server].step(.written, now: now, into: &effects)
      takeEffects()
    }
    apply(at: server)
  }

  private mutating func takeEffects() {
    for place in effects.messages.indices {
      messages.append(Delivery(time: now + latency, message: effects.messages[place]))
    }
  }

  private mutating func apply(at server: NodeID) {
    let commitIndex = servers[server].commitIndex
    while appliedIndexes[server] < commitIndex {
      appliedIndexes[server] += 1
      guard server == 0, case .command(_, _, let bytes) = servers[0].log[appliedIndexes[0]].content else { continue }
      commandCount += 1
      sum += Int(bytes[0])
    }
  }
}
