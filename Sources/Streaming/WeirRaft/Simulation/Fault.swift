import WeirHost

/// Something that goes wrong for a while. Each one ends by itself, so that any of them can be left out of a run.
package struct Fault: Sendable {
  package enum Kind: String, CaseIterable, Sendable {
    /// A server loses its memory, and of its unfinished write any part.
    case crash
    /// Servers crash right after sending a vote, and restart at once.
    case crashBehindVote
    /// All servers at once.
    case powerFailure
    /// A server stands still, and finds old messages when it goes on.
    case pause
    /// A server is cut off.
    case isolation
    /// The servers fall into two groups.
    case partition
    /// One server's messages to another one are lost.
    case deafness
    /// One direction of all links of a server is cut.
    case oneWay
    /// The links of some servers are cut one by one, and restored in another order.
    case swizzle
    /// Syncs take up to an election timeout.
    case slowDisk
    /// Messages are lost, repeated and late.
    case badNetwork
    /// A server finds its log damaged when it starts.
    case damage
    /// The leader gets many entries at once.
    case burst
    /// Leadership is to move; half of the time the old leader does not hear of it.
    case transfer
    case membership
  }

  package let kind: Kind
  package let time: Int64
  package let duration: Int64
  /// Random bits that choose the victims.
  package let choice: UInt64

  package init(kind: Kind, time: Int64, duration: Int64, choice: UInt64) {
    (self.kind, self.time, self.duration, self.choice) = (kind, time, duration, choice)
  }

  /// The links that a fault of the network cuts.
  /// - Parameters:
  ///   - count: of servers.
  ///   - victim: the affected server, for faults of one server.
  package func cutLinks(among count: Int, _ victim: NodeID) -> [(from: NodeID, to: NodeID)] {
    let all = (0..<count).flatMap { from in (0..<count).map { (from: from, to: $0) } }
    let choice = choice >> 8
    switch kind {
    case .isolation: return all.filter { $0.from == victim || $0.to == victim }
    case .partition: return all.filter { choice >> UInt64($0.from) & 1 != choice >> UInt64($0.to) & 1 }
    case .deafness: return [(victim, Int(choice % UInt64(count)))]
    case .oneWay: return all.filter { choice & 1 == 0 ? $0.from == victim : $0.to == victim }
    default: return all.filter { choice >> UInt64($0.from * count + $0.to) & 1 != 0 }
    }
  }
}

extension Fault: CustomStringConvertible {
  package var description: String {
    "\(SimulatedTime(time)) \(kind.rawValue) for \(SimulatedTime(duration))"
  }
}

/// Nanoseconds as seconds: `12.345s`.
package struct SimulatedTime: CustomStringConvertible {
  package let description: String

  package init(_ nanoseconds: Int64) {
    let milliseconds = String(nanoseconds / 1_000_000 % 1000)
    let zeros = String(repeating: "0", count: 3 - milliseconds.count)
    description = "\(nanoseconds / 1_000_000_000).\(zeros)\(milliseconds)s"
  }
}
