import WeirHost

/// How one link treats messages.
package struct LinkQuality: Sendable {
  package var lossRate = 0.0
  package var repetitionRate = 0.0
  /// Nanoseconds.
  package var delayMin: Int64 = 1_000_000
  package var delayMax: Int64 = 10_000_000
  package var keepsOrder = false
  private var lastArrival = Int64.min

  package init() {}

  /// - Returns: nil for a message that is lost.
  mutating func delay(at time: Int64, _ random: inout SeededRandom) -> Int64? {
    guard random.nextUnit() >= lossRate else { return nil }
    var delay = delayMin + Int64(random.next(below: UInt64(delayMax - delayMin) + 1))
    if keepsOrder, lastArrival >= time { delay = max(delay, lastArrival + 1 - time) }
    lastArrival = max(lastArrival, time + delay)
    return delay
  }
}

/// Takes messages out of the network: they are lost, or held until `takeHeld`.
package struct MessageTrap: Sendable {
  /// Nil for any server.
  package var from: NodeID?
  package var to: NodeID?
  /// See `RaftMessage.kind`; nil for any.
  package var kind: String?
  /// How many messages it still takes.
  package var count: Int
  package var isHolding: Bool

  package init(from: NodeID?, to: NodeID?, kind: String?, count: Int, isHolding: Bool) {
    (self.from, self.to, self.kind, self.count, self.isHolding) = (from, to, kind, count, isHolding)
  }

  func catches(_ message: RaftMessage) -> Bool {
    (from ?? message.from) == message.from && (to ?? message.to) == message.to && (kind ?? message.kind) == message.kind
  }
}
