import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// How the events of a cluster go, and whether they may.
extension ClusterCatalog {
  static let simulations: [Builtin] = [
    Builtin(
      "stepSim([n=1])", summary: "Runs the next `n` events of the cluster, or fewer if no more are scheduled.",
      example: Example(
        "c = createSimCluster(3, dict([\"streamingHAMode\", \"streamingRaftGroups\"], [\"raft\", \"2:NODE1:NODE2:NODE3\"]))\n"
          + "stepSim(5)\nisLater = getSimTime() > 2000.01.01T00:00:00.000\ndropSimCluster(c)\nisLater",
        gives: "true")
    ) { call in
      let cluster = try call.administeredCluster()
      let count = try call.int(0, default: 1)
      guard (1...1_000_000).contains(count) else { throw call.invalid(0, "must be 1 to 1000000") }
      try cluster.whileTaken { try cluster.loop.step(count) }
      return .missing
    },
    Builtin(
      "getSimTrace([n])",
      summary: "The recorded events of the cluster, one on each line: all of them, or the last `n`.",
      example: Example(
        "c = createSimCluster(1)\nlines = getSimTrace(1)\ndropSimCluster(c)\nlines", gives: "[\"0.000s NODE1 starts\"]")
    ) { call in
      let count = try call.int(0, default: .max)
      guard count >= 0 else { throw call.invalid(0, "must not be negative") }
      return .vector(try StringVector(try call.cluster().loop.lastLines(count)))
    },
    Builtin(
      "plotSimTrace(file)",
      summary:
        "Draws the history of the cluster as an SVG file: the leader of each term, crashes, cut links and "
        + "commits.",
      example: Example(
        "c = createSimCluster(3, dict([\"streamingHAMode\", \"streamingRaftGroups\"], [\"raft\", \"2:NODE1:NODE2:NODE3\"]))\n"
          + "advanceSimTime(10s)\nplotSimTrace(\"/tmp/weirTrace.svg\")\ndropSimCluster(c)\nexists(\"/tmp/weirTrace.svg\")",
        gives: "true")
    ) { call in
      let cluster = try call.cluster()
      let path = try call.string(0)
      guard path.hasSuffix(".svg") else { throw call.invalid(0, "must end with .svg, got '\(path)'") }
      let chart = cluster.loop.perform {
        TimelineChart(timeline: cluster.loop.timeline, nodeNames: cluster.nodeNames, end: cluster.loop.time)
          .svg
      }
      try onDisk { try call.session.host.disk.write(Array(chart.utf8), to: path) }
      return .missing
    },
    Builtin(
      "getSimNodes()", summary: "The nodes of the cluster, their states, and the Raft groups that they lead.",
      example: Example(
        "c = createSimCluster(2)\nstopDataNode(`NODE2)\nnodes = select node, state from getSimNodes()\ndropSimCluster(c)\nnodes",
        gives: "node  state  \n----- -------\nNODE1 running\nNODE2 down   ")
    ) { call in
      let cluster = try call.cluster()
      return .table(
        try cluster.loop.perform {
          var status = StatusColumns(Array(cluster.nodes))
          try status.text("node", \.alias)
          try status.text("site", \.address)
          try status.text("state") { $0.life == nil ? "down" : $0.isPaused ? "paused" : "running" }
          try status.text("groups") { node in
            cluster.groups.filter { $0.membership.members.contains(node.id) }.map { "\($0.id)" }.joined(separator: ",")
          }
          try status.text("leads") { node in
            cluster.groups.filter { $0.currentLeader == node.id }.map { "\($0.id)" }.joined(separator: ",")
          }
          return try status.table()
        })
    },
    Builtin(
      "getSimHash()",
      summary: "A hash of all events of the cluster so far. The same script and seed give the same hash.",
      example: Example(
        "def trial(seed) { c = createSimCluster(2, , seed); advanceSimTime(1s); h = getSimHash(); dropSimCluster(c); return h }\n"
          + "trial(3) == trial(3)",
        gives: "true")
    ) { call in
      let loop = try call.cluster().loop
      return .long(loop.perform { Int64(bitPattern: loop.digest) })
    },
    Builtin(
      "checkSimInvariants()",
      summary: "Raises an error if a Raft group has violated an invariant. The invariants are checked after each "
        + "event.",
      example: Example(
        "c = createSimCluster(1)\nisFine = true\ntry { checkSimInvariants() } catch(ex) { isFine = false }\ndropSimCluster(c)\nisFine",
        gives: "true")
    ) { call in
      let cluster = try call.cluster()
      if let violation = cluster.violation { throw KernelError.value("seed \(cluster.seed): \(violation)") }
      guard cluster.groups.allSatisfy(\.invariants.knowsHistory) else {
        throw KernelError.unsupported(
          "\(call.name): a served cluster is checked only in its first process, and for a million entries")
      }
      return .missing
    },
    Builtin(
      "startNemesis(spec)",
      summary:
        "Starts random faults, which the seed decides. `spec` has the rate per second of each kind: crash, "
        + "powerFailure, pause, isolation, partition, deafness, oneWay, swizzle, slowDisk, badNetwork, "
        + "transfer.",
      example: Example(
        "c = createSimCluster(3, dict([\"streamingHAMode\", \"streamingRaftGroups\"], [\"raft\", \"2:NODE1:NODE2:NODE3\"]))\n"
          + "startNemesis(dict([\"crash\", \"partition\"], [0.2, 0.1]))\nadvanceSimTime(60s)\ncheckSimInvariants()\n"
          + "terms = max(getRaftStatus(2).term)\ndropSimCluster(c)\nterms > 1",
        gives: "true")
    ) { call in
      let cluster = try call.administeredCluster()
      let rates = try faultRates(call)
      cluster.loop.perform {
        cluster.nemesis?.stop()
        cluster.nemesis = Nemesis(rates, cluster)
      }
      return .missing
    },
    Builtin(
      "stopNemesis()", summary: "Starts no more random faults. Those that have begun end as scheduled.",
      example: Example(
        "c = createSimCluster(1)\nstartNemesis(dict([`pause], [1.0]))\nstopNemesis()\nadvanceSimTime(60s)\n"
          + "count = size(getSimTrace())\ndropSimCluster(c)\ncount",
        gives: "1")
    ) { call in
      let cluster = try call.administeredCluster()
      cluster.loop.perform {
        cluster.nemesis?.stop()
        cluster.nemesis = nil
      }
      return .missing
    },
  ]

  /// Faults that come more often leave no time for anything else.
  private static let ratesMax = 1000.0

  private static func faultRates(_ call: borrowing Call) throws -> [Nemesis.Rate] {
    let entries = try call.dictionary(0)
    let (names, values) = (try entries.keys, try entries.values)
    let rates = try (0..<names.count).map { place in
      guard let kind = Nemesis.kinds.first(where: { $0.rawValue == names.text(at: place) }) else {
        let known = Nemesis.kinds.map(\.rawValue).joined(separator: ", ")
        throw call.invalid(0, "has `\(names.text(at: place))`, which is none of \(known)")
      }
      let rate = try values.cell(at: place).asDouble()
      guard rate > 0, rate <= ratesMax else {
        throw call.invalid(0, "must have rates above 0, and up to \(Int(ratesMax)) a second, got \(rate)")
      }
      return Nemesis.Rate(kind: kind, perSecond: rate)
    }
    // In an order of its own, so that a dictionary's order decides nothing.
    return rates.sorted { $0.kind.rawValue < $1.kind.rawValue }
  }
}
