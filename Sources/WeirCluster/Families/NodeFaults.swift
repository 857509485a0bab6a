import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

// Nodes that stop, crash and stand still, with wrong clocks and bad disks.
extension ClusterCatalog {
  static let nodeFaults: [Builtin] = [
    Builtin(
      "stopDataNode(nodes)",
      summary: "Stops nodes in order. What their sessions share goes; what is on their disks stays.",
      example: Example(
        "c = createSimCluster(2)\nstopDataNode(`NODE2)\nanswer = \"\"\ntry { runOnNode(`NODE2, getNodeAlias) } catch(ex) { answer = ex[1] }\n"
          + "dropSimCluster(c)\nanswer",
        gives: "The node NODE2 is not running.")
    ) { call in
      let cluster = try call.administeredCluster()
      for node in try call.nodes(0, in: cluster) {
        cluster.whileTaken { cluster.end(node, .stop) }
        try cluster.awaitEnd(of: node)
      }
      return .missing
    },
    Builtin(
      "startDataNode(nodes)", summary: "Starts nodes that were stopped or have crashed.",
      example: Example(
        "c = createSimCluster(2)\nstopDataNode(`NODE2)\nstartDataNode(`NODE2)\nalias = runOnNode(`NODE2, getNodeAlias)\ndropSimCluster(c)\nalias",
        gives: "NODE2")
    ) { call in
      let cluster = try call.administeredCluster()
      for node in try call.nodes(0, in: cluster) { try cluster.startWhenEnded(node) }
      return .missing
    },
    Builtin(
      "rebuildDataNode(node)",
      summary:
        "Discards the Raft logs and replicated tables of a damaged or stopped node, starts it, and waits until it "
        + "has copied them from the leaders. It does not vote before that.",
      example: Example(
        "c = createSimCluster(3, dict(`streamingHAMode`streamingRaftGroups, [\"raft\", \"2:NODE1:NODE2:NODE3\"]))\n"
          + "stopDataNode(`NODE2)\nrebuildDataNode(`NODE2)\nalias = runOnNode(`NODE2, getNodeAlias)\n"
          + "dropSimCluster(c)\nalias",
        gives: "NODE2")
    ) { call in
      let cluster = try call.administeredCluster()
      let node = try cluster.node(try call.string(0))
      try cluster.whileTaken { try cluster.rebuild(node) }
      return .missing
    },
    Builtin(
      "crashDataNode(nodes, [lossMode=\"power\"])",
      summary:
        "Crashes nodes. They lose their memory; with \"power\" also the unsynced data of their disks, but not "
        + "with \"process\".",
      example: Example(
        "c = createSimCluster(1)\nrunScriptOnNode(`NODE1, \"share table(1..3 as a) as shared\")\ncrashDataNode(`NODE1)\nstartDataNode(`NODE1)\n"
          + "isThere = runScriptOnNode(`NODE1, \"defined(`shared, SHARED)\")\ndropSimCluster(c)\nisThere",
        gives: "false")
    ) { call in
      let cluster = try call.administeredCluster()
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
    Builtin(
      "pauseDataNode(nodes)",
      summary: "Pauses nodes. They answer nothing until `resumeDataNode`, and then get the messages that came "
        + "meanwhile.",
      example: Example(
        "c = createSimCluster(1)\npauseDataNode(`NODE1)\nadvanceSimTime(5s)\nresumeDataNode(`NODE1)\nalias = runOnNode(`NODE1, getNodeAlias)\n"
          + "dropSimCluster(c)\nalias",
        gives: "NODE1")
    ) { call in
      let cluster = try call.administeredCluster()
      for node in try call.nodes(0, in: cluster) { cluster.pause(node) }
      return .missing
    },
    Builtin(
      "resumeDataNode(nodes)", summary: "Resumes paused nodes.",
      example: Example(
        "c = createSimCluster(1)\npauseDataNode(`NODE1)\nresumeDataNode(`NODE1)\nalias = runOnNode(`NODE1, getNodeAlias)\ndropSimCluster(c)\nalias",
        gives: "NODE1")
    ) { call in
      let cluster = try call.administeredCluster()
      for node in try call.nodes(0, in: cluster) { cluster.resume(node) }
      return .missing
    },
    Builtin(
      "setDiskFault(node, [fsyncDelay], [fsyncErrorRate], [writeErrorRate], [corruptRate], [fullAfter])",
      summary:
        "Sets the faults of the disk of a node. Each write of its Raft logs takes `fsyncDelay`, syncs and "
        + "writes fail with probabilities of 0 to 1, and the disk is full after `fullAfter` bytes. A node that "
        + "cannot write its log stops. `corruptRate` damages each log of a stopped node at once, with that "
        + "probability.",
      example: Example(
        "c = createSimCluster(2)\nsetDiskFault(`NODE1, 50ms)\nline = getSimTrace(1)[0]\ndropSimCluster(c)\nline",
        gives: "0.000s the disk of NODE1 changes")
    ) { call in
      let cluster = try call.administeredCluster()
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
    Builtin(
      "setNodeClock(node, [skew], [driftPpm=0], [jump])",
      summary:
        "Makes the clock of a node wrong: `skew` sets its offset from the true time, `jump` adds to the "
        + "offset, and `driftPpm` makes it run fast by that many millionths.",
      example: Example(
        "c = createSimCluster(1)\nsetNodeClock(`NODE1, 1H)\nt = runOnNode(`NODE1, now)\ndropSimCluster(c)\nt",
        gives: "2000.01.01T01:00:00.000")
    ) { call in
      let cluster = try call.administeredCluster()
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
