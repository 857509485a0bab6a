import WeirHost

/// The links between servers, and the messages on their way.
package struct SimulatedNetwork {
  package var usual: NetworkQuality
  private let lateMax: Int64
  package var isBad = false
  /// The cut links of each active fault: for each server, the servers that do not receive its messages.
  private var cuts: [(fault: Int, deaf: [NodeSet])] = []
  private var deaf: [NodeSet]
  private var random: SeededRandom
  /// Links that are not as usual.
  private var links: [Link: LinkQuality] = [:]
  private var traps: [MessageTrap] = []
  private var held: [RaftMessage] = []
  private var messages: [RaftMessage?] = []
  private var free: [Int] = []

  /// - Parameter lateMax: the maximum delay of a late message.
  package init(serverCount: Int, _ usual: NetworkQuality, lateMax: Int64, _ random: SeededRandom) {
    (self.usual, self.lateMax, self.random) = (usual, lateMax, random)
    deaf = [NodeSet](repeating: [], count: serverCount)
  }

  // MARK: Cuts

  package mutating func cut(_ fault: Int, _ links: [(from: NodeID, to: NodeID)]) {
    var mine = [NodeSet](repeating: [], count: deaf.count)
    for link in links { mine[link.from].insert(link.to) }
    cuts.append((fault, mine))
    joinCuts()
  }

  package mutating func restore(_ fault: Int) {
    cuts.removeAll { $0.fault == fault }
    joinCuts()
  }

  package mutating func restoreAll() {
    (cuts, links, traps) = ([], [:], [])
    isBad = false
    joinCuts()
  }

  private mutating func joinCuts() {
    for server in deaf.indices { deaf[server] = cuts.reduce([]) { $0.union($1.deaf[server]) } }
  }

  /// Whether some server does not hear another one.
  package var hasCuts: Bool { deaf.contains { !$0.isEmpty } }

  package func reaches(_ from: NodeID, _ to: NodeID) -> Bool { !deaf[from].contains(to) }

  // MARK: Messages

  mutating func chance(_ percent: UInt64) -> Bool { percent > 0 && random.next(below: 100) < percent }

  /// How long a message takes; nil when it is lost.
  package mutating func delay() -> Int64? {
    var (lost, late) = (usual.lostPercent, usual.latePercent)
    if isBad { (lost, late) = (NetworkQuality.bad.lostPercent, NetworkQuality.bad.latePercent) }
    if chance(lost) { return nil }
    if chance(late) { return Int64(random.next(below: UInt64(lateMax))) }
    return usual.delayMin + Int64(random.next(below: UInt64(usual.delaySpread)))
  }

  mutating func isRepeated() -> Bool { chance(isBad ? NetworkQuality.bad.repeatedPercent : usual.repeatedPercent) }

  // MARK: Single links

  private struct Link: Hashable {
    let from: NodeID
    let to: NodeID
  }

  package mutating func set(_ quality: LinkQuality, from: NodeID, to: NodeID) {
    links[Link(from: from, to: to)] = quality
  }

  /// - Parameter time: when the message is sent.
  mutating func delay(from: NodeID, to: NodeID, at time: Int64) -> Int64? {
    let link = Link(from: from, to: to)
    guard !links.isEmpty, var quality = links[link] else { return delay() }
    defer { links[link] = quality }
    return quality.delay(at: time, &random)
  }

  mutating func isRepeated(from: NodeID, to: NodeID) -> Bool {
    guard !links.isEmpty, let quality = links[Link(from: from, to: to)] else { return isRepeated() }
    return random.nextUnit() < quality.repetitionRate
  }

  // MARK: Single messages

  package mutating func add(_ trap: MessageTrap) { traps.append(trap) }

  /// Whether a trap takes a message, and maybe holds it.
  mutating func takesOut(_ message: RaftMessage) -> Bool {
    guard !traps.isEmpty, let place = traps.firstIndex(where: { $0.catches(message) }) else { return false }
    traps[place].count -= 1
    if traps[place].isHolding { held.append(message) }
    if traps[place].count == 0 { traps.remove(at: place) }
    return true
  }

  /// Removes the traps that hold messages.
  /// - Parameter node: only traps and messages from and to this one; nil for all.
  mutating func takeHeld(_ node: NodeID?) -> [RaftMessage] {
    traps.removeAll { $0.isHolding && (node == nil || $0.from == node || $0.to == node) }
    let released = held.filter { node == nil || $0.from == node || $0.to == node }
    held.removeAll { node == nil || $0.from == node || $0.to == node }
    return released
  }

  mutating func keep(_ message: RaftMessage) -> Int {
    if let place = free.popLast() {
      messages[place] = message
      return place
    }
    messages.append(message)
    return messages.count - 1
  }

  mutating func take(_ place: Int) -> RaftMessage? {
    free.append(place)
    return messages[place].take()
  }

  package func receiver(of place: Int) -> NodeID? { messages[place]?.to }
}

extension RaftMessage {
  var isVote: Bool { if case .voteReply(true) = body { true } else { false } }
}
