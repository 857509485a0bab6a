/// The number of a node in its cluster, 0 to 63.
package typealias NodeID = Int

/// Nodes as the bits of a word, in ascending order.
package struct NodeSet: Equatable, Hashable, Sendable, Sequence, ExpressibleByArrayLiteral {
  package static let nodesMax = 64

  package private(set) var bits: UInt64 = 0

  package init(bits: UInt64 = 0) { self.bits = bits }
  package init(arrayLiteral nodes: NodeID...) { for node in nodes { insert(node) } }
  package init(_ nodes: some Sequence<NodeID>) { for node in nodes { insert(node) } }

  package var count: Int { bits.nonzeroBitCount }
  package var isEmpty: Bool { bits == 0 }
  package var first: NodeID? { isEmpty ? nil : bits.trailingZeroBitCount }
  package func contains(_ node: NodeID) -> Bool { bits >> UInt64(node) & 1 != 0 }

  package mutating func insert(_ node: NodeID) {
    precondition(node >= 0 && node < Self.nodesMax, "node \(node) is not in 0...63")
    bits |= 1 << UInt64(node)
  }
  package mutating func remove(_ node: NodeID) { bits &= ~(1 << UInt64(node)) }

  package func union(_ other: NodeSet) -> NodeSet { NodeSet(bits: bits | other.bits) }
  package func intersection(_ other: NodeSet) -> NodeSet { NodeSet(bits: bits & other.bits) }
  package func subtracting(_ other: NodeSet) -> NodeSet { NodeSet(bits: bits & ~other.bits) }
  package func adding(_ node: NodeID) -> NodeSet { union([node]) }
  package func removing(_ node: NodeID) -> NodeSet { subtracting([node]) }

  package struct Iterator: IteratorProtocol {
    var bits: UInt64

    package mutating func next() -> NodeID? {
      guard bits != 0 else { return nil }
      defer { bits &= bits &- 1 }
      return bits.trailingZeroBitCount
    }
  }

  package func makeIterator() -> Iterator { Iterator(bits: bits) }
}
