import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

// Nodes that stop, crash and stand still, with wrong clocks and bad disks.
extension ClusterCatalog {
  static let nodeFaults: [Builtin] = [
    Builtin("stopDataNode(nodes)") { call in
      let cluster = try call.cluster()
      for node in try call.nodes(0, in: cluster) {
        cluster.whileTaken { cluster.end(node, .stop) }
        try cluster.awaitEnd(of: node)
      }
      return .missing
    },
    Builtin("startDataNode(nodes)") { call in
      let cluster = try call.cluster()
      let nodes: [ClusterNode] = Array(try call.nodes(0, in: cluster))
      for node in nodes { try cluster.startWhenEnded(node) }
      for node in nodes { node.life?.gate?.awaitRestoration() }
      return .missing
    },
    Builtin("rebuildDataNode(node)") { call in
      let cluster = try call.cluster()
      let node = try cluster.node(try call.string(0))
      try cluster.whileTaken { try cluster.rebuild(node) }
      return .missing
    },
    Builtin("crashDataNode(nodes, [lossMode=\"power\"])") { call in
      let cluster = try call.cluster()
      let mode = try call.string(1, default: "power")
      guard mode == "power" || mode == "process" else {
        throw call.invalid(1, "must be \"power\" or \"process\", got '\(mode)'")
      }
      let nodes = try call.nodes(0, in: cluster)
      // All at once, so that none hears of the others' end.
      cluster.whileTaken {
        cluster.loop.perform { for node in nodes { cluster.end(node, mode == "power" ? .power : .process) } }
      }
      return .missing
    },
    Builtin("pauseDataNode(nodes)") { call in
      let cluster = try call.cluster()
      for node in try call.nodes(0, in: cluster) { cluster.pause(node) }
      return .missing
    },
    Builtin("resumeDataNode(nodes)") { call in
      let cluster = try call.cluster()
      for node in try call.nodes(0, in: cluster) { cluster.resume(node) }
      return .missing
    },
    Builtin(
      "setDiskFault(node, [fsyncDelay], [fsyncErrorRate], [writeErrorRate], [corruptRate], [fullAfter])"
    ) { call in
      let cluster = try call.cluster()
      let node = try cluster.node(try call.string(0))
      var trouble = DiskTrouble()
      trouble.syncDelay = call.has(1) && !call[1].isVoid ? min(try call.nanoseconds(1), syncDelayMax) : nil
      (trouble.syncErrorRate, trouble.writeErrorRate) = (try call.rate(2), try call.rate(3))
      trouble.damageRate = try call.rate(4)
      guard trouble.damageRate == 0 || node.life == nil else { throw call.invalid(4, "needs a node that is down") }
      guard trouble.damageRate == 0 || !cluster.groups.contains(where: { $0.hasRealDisk(node.id) }) else {
        throw call.invalid(4, "needs a simulated disk")
      }
      if call.has(5) {
        let bytes = try call.int(5)
        guard bytes >= 0 else { throw call.invalid(5, "must be a number of bytes, got \(bytes)") }
        trouble.freeBytes = bytes
      }
      cluster.setDisk(of: node, trouble)
      return .missing
    },
    Builtin("setNodeClock(node, [skew], [driftPpm=0], [jump])") { call in
      let cluster = try call.cluster()
      let node = try cluster.node(try call.string(0))
      let drift = call.has(2) ? try call.int(2) : nil
      guard -100_000...100_000 ~= drift ?? 0 else { throw call.invalid(2, "must be within 100000 millionths") }
      var offset = call.has(1) && !call[1].isVoid ? try call.nanoseconds(1, mayBeNegative: true) : nil
      if call.has(3) {
        let present = node.clock.wallNanoseconds().clampedDifference(cluster.host.clock.wallNanoseconds())
        offset = (offset ?? present).clampedSum(try call.nanoseconds(3, mayBeNegative: true))
      }
      guard -skewMax...skewMax ~= offset ?? 0 else {
        throw KernelError.value("\(call.name): a clock can be wrong by 250 years at most")
      }
      cluster.setClock(of: node, wallOffset: offset, driftMillionths: drift.map { Int64($0) })
      return .missing
    },
  ]

  private static let year: Int64 = 365 * 86_400 * 1_000_000_000
  /// Longer writes do not end in any run either, and their ends would lie beyond the range of the clock.
  private static let syncDelayMax = 30 * year
  private static let skewMax = 250 * year
}
