import WeirRaft
import WeirRuntime
import WeirTables

// Links that are cut, slow or lose messages.
extension ClusterCatalog {
  static let networkFaults: [Builtin] = [
    Builtin("partitionNetwork(groups)") { call in
      let cluster = try call.cluster()
      let parts = try parts(call, cluster)
      let links = parts.enumerated().flatMap { place, part in
        parts[..<place].flatMap { other in part.flatMap { a in other.flatMap { b in [(a, b), (b, a)] } } }
      }
      cluster.changeNetwork("the network falls into \(parts.count) parts") { network in
        network.restore(partitionTag)
        network.cut(partitionTag, links.map { (from: $0.0, to: $0.1) })
      }
      return .missing
    },
    Builtin("cutLink(from, to)") { call in
      let cluster = try call.cluster()
      let (from, to) = (try cluster.node(try call.string(0)), try cluster.node(try call.string(1)))
      cluster.changeNetwork("the link from \(from.alias) to \(to.alias) is cut") {
        $0.cut(linkTag(from, to), [(from.id, to.id)])
      }
      return .missing
    },
    Builtin("restoreLink(from, to)") { call in
      let cluster = try call.cluster()
      let (from, to) = (try cluster.node(try call.string(0)), try cluster.node(try call.string(1)))
      cluster.changeNetwork("the link from \(from.alias) to \(to.alias) is restored") { $0.restore(linkTag(from, to)) }
      return .missing
    },
    Builtin("healNetwork()") { call in
      let cluster = try call.cluster()
      cluster.release(nil)
      cluster.changeNetwork("the network heals") { $0.restoreAll() }
      return .missing
    },
    Builtin(
      "setLinkFault(from, to, [dropRate=0], [duplicateRate=0], [minDelay=1], [maxDelay=10], [reorder=true])"
    ) { call in
      let cluster = try call.cluster()
      let (senders, receivers) = (try call.anyNode(0, in: cluster), try call.anyNode(1, in: cluster))
      let quality = try linkQuality(call)
      cluster.changeNetwork("links change") { network in
        for from in cluster.nodes where (senders ?? from.id) == from.id {
          for to in cluster.nodes where (receivers ?? to.id) == to.id { network.set(quality, from: from.id, to: to.id) }
        }
      }
      return .missing
    },
    Builtin("clogNode(node)") { call in
      let cluster = try call.cluster()
      let node = try cluster.node(try call.string(0))
      cluster.changeNetwork("\(node.alias) is clogged") { network in
        network.add(MessageTrap(from: node.id, to: nil, kind: nil, count: .max, isHolding: true))
        network.add(MessageTrap(from: nil, to: node.id, kind: nil, count: .max, isHolding: true))
      }
      return .missing
    },
    Builtin("unclogNode(node)") { call in
      let cluster = try call.cluster()
      cluster.release(try cluster.node(try call.string(0)).id)
      return .missing
    },
    Builtin("dropMessages(from, to, type, [count=1])") { call in try addTrap(call, isHolding: false) },
    Builtin("holdMessages(from, to, type, [count=1])") { call in try addTrap(call, isHolding: true) },
    Builtin("releaseMessages()") { call in
      try call.cluster().release(nil)
      return .missing
    },
  ]

  /// Tags of cuts: one partition at a time, and one for each link.
  private static let partitionTag = 0
  private static func linkTag(_ from: ClusterNode, _ to: ClusterNode) -> Int { 1 + from.id * 64 + to.id }

  private static func parts(_ call: borrowing Call, _ cluster: SimulatedCluster) throws -> [[NodeID]] {
    guard let groups = call[0].tuple else { throw call.expected(0, "a tuple of vectors of names") }
    var seen: NodeSet = []
    return try (0..<groups.count).map { place in
      let part = groups.cell(at: place)
      guard let names = try part.texts() else {
        throw call.expected(0, "a tuple of vectors of names")
      }
      return try names.map { name in
        let node = try cluster.node(name).id
        guard !seen.contains(node) else { throw call.invalid(0, "has `\(name)` twice") }
        seen.insert(node)
        return node
      }
    }
  }

  private static func linkQuality(_ call: borrowing Call) throws -> LinkQuality {
    var quality = LinkQuality()
    (quality.lossRate, quality.repetitionRate) = (try call.rate(2), try call.rate(3))
    guard quality.repetitionRate <= 0.9 else { throw call.invalid(3, "must not be greater than 0.9") }
    let (least, most) = (try call.int(4, default: 1), try call.int(5, default: 10))
    guard 0...most ~= least, most <= 1_000_000_000 else {
      throw call.invalid(4, "must be 0 to `maxDelay` milliseconds, got \(least) and \(most)")
    }
    (quality.delayMin, quality.delayMax) = (Int64(least) * 1_000_000, Int64(most) * 1_000_000)
    quality.keepsOrder = try !call.bool(6, default: true)
    return quality
  }

  private static func addTrap(_ call: borrowing Call, isHolding: Bool) throws -> Cell {
    let cluster = try call.cluster()
    let kind = try call.string(2)
    guard kind.isEmpty || RaftMessage.kinds.contains(kind) else {
      throw call.invalid(2, "must be one of \(RaftMessage.kinds.joined(separator: ", ")), got '\(kind)'")
    }
    let count = try call.int(3, default: 1)
    guard count > 0 else { throw call.invalid(3, "must be greater than 0") }
    let trap = MessageTrap(
      from: try call.anyNode(0, in: cluster), to: try call.anyNode(1, in: cluster), kind: kind.isEmpty ? nil : kind,
      count: count, isHolding: isHolding)
    cluster.changeNetwork("messages to be \(isHolding ? "held" : "lost"): \(count)") { $0.add(trap) }
    return .missing
  }
}
