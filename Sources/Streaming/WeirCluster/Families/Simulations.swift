import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// How the events of a cluster go, and whether they may.
extension ClusterCatalog {
  static let simulations: [Builtin] = [
    Builtin("stepSim([n=1])") { call in
      let cluster = try call.cluster()
      let count = try call.int(0, default: 1)
      guard (1...1_000_000).contains(count) else { throw call.invalid(0, "must be 1 to 1000000") }
      try cluster.whileTaken { try cluster.loop.step(count) }
      return .missing
    }.callable(by: .clusterAdministrators),
    Builtin("getSimTrace([n])") { call in
      let count = try call.int(0, default: .max)
      guard count >= 0 else { throw call.invalid(0, "must not be negative") }
      return .vector(try StringVector(try call.cluster().loop.lastLines(count)))
    },
    Builtin("plotSimTrace(file)") { call in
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
    Builtin("getSimNodes()") { call in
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
    Builtin("getSimHash()") { call in
      let loop = try call.cluster().loop
      return .long(loop.perform { Int64(bitPattern: loop.digest) })
    },
    Builtin("checkSimInvariants()") { call in
      let cluster = try call.cluster()
      if let violation = cluster.violation { throw KernelError.value("seed \(cluster.seed): \(violation)") }
      guard cluster.groups.allSatisfy(\.invariants.knowsHistory) else {
        throw KernelError.unsupported(
          "\(call.name): a served cluster is checked only in its first process, and for a million entries")
      }
      return .missing
    },
    Builtin("startNemesis(spec)") { call in
      let cluster = try call.cluster()
      let rates = try faultRates(call)
      cluster.loop.perform {
        cluster.nemesis?.stop()
        cluster.nemesis = Nemesis(rates, cluster)
      }
      return .missing
    }.callable(by: .clusterAdministrators),
    Builtin("stopNemesis()") { call in
      let cluster = try call.cluster()
      cluster.loop.perform {
        cluster.nemesis?.stop()
        cluster.nemesis = nil
      }
      return .missing
    }.callable(by: .clusterAdministrators),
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
