import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Clusters within this process, and scripts on their nodes.
extension ClusterCatalog {
  static let clusters: [Builtin] = [
    Builtin("createSimCluster(nodes, [config], [seed=1], [mode=\"sim\"])") { call in
      try requireClient(call)
      let settings = try configuration(call)
      for warning in settings.warnings { call.session.site.settings.notify("weir: \(warning)") }
      let configuration = try ClusterConfiguration(nodes: try nodeNames(call), settings)
      let mode = try call.string(3, default: "sim")
      guard mode == "sim" || mode == "threads" else {
        throw call.invalid(3, "must be \"sim\" or \"threads\", got '\(mode)'")
      }
      try ClusterBoard.of(call.session).makeRoom(for: configuration.nodes.count)
      let cluster = try SimulatedCluster(
        configuration, seed: UInt64(bitPattern: Int64(try call.int(2, default: 1))), isSimulated: mode == "sim",
        for: call.session)
      ClusterBoard.of(call.session).add(cluster)
      call.session.site.network = ClusterLink(cluster, client: call.session)
      return Cell(object: cluster, kind: .resource)
    }.callable(by: .operators),
    Builtin("useSimCluster(cluster)") { call in
      try requireClient(call)
      let cluster = try handle(call)
      guard !cluster.isClosed else { throw ClusterLink.dropped }
      call.session.site.network = ClusterLink(cluster, client: call.session)
      return .missing
    }.callable(by: .operators),
    Builtin("dropSimCluster(cluster)") { call in
      let cluster = try handle(call)
      try StreamHub.of(call.session).unsubscribe { ($0 as? StreamFeed)?.comes(from: cluster) == true }
      ClusterBoard.of(call.session).drop(cluster)
      if let link = call.session.site.network as? ClusterLink, link.leads(to: cluster) {
        call.session.site.network = nil
      }
      return .missing
    }.callable(by: .operators),
    Builtin("runOnNode(node, func, args...)") { call in
      let node = try call.cluster().node(try call.string(0))
      if let name = call[1].stringValue, call.count == 2 { return try run(.string(name + "()"), on: node, call) }
      return try FunctionCall.apply(try node.console(of: call.session), toArgumentsOf: call, from: 1)
    },
    Builtin("runScriptOnNode(node, script)") { call in
      try run(.string(try call.string(1)), on: try call.cluster().node(try call.string(0)), call)
    },
    Builtin("submitOnNode(node, func, args...)") { call in
      let (cluster, session) = (try call.cluster(), call.session)
      _ = try cluster.node(try call.string(0)).requireLife()
      guard let remoteCall = session.catalog.function("rpc") else {
        throw KernelError(.name, "there is no function `rpc`")
      }
      let arguments = (0..<call.count).map { EmbeddedValue(call[$0].copy()) }
      let request = JobRequest(
        try PortableCall(remoteCall, arguments, from: session, on: cluster.host), description: try call.function(1).name
      )
      return .string(try session.site.jobs.submit(request, id: "node", at: session.site))
    },
    Builtin("advanceSimTime(duration)") { call in
      try call.cluster().advance(by: try call.nanoseconds(0))
      return .missing
    },
    Builtin("runSimUntil(cond, [timeout=60s])") { call in .bool(try runUntil(call)) },
    Builtin("getSimTime()") { call in
      .integer(try call.cluster().host.clock.localNanoseconds().flooredDivision(by: 1_000_000), .timestamp)
    },
  ]

  /// - Throws: `.unsupported` on a node, which is in its cluster for good.
  private static func requireClient(_ call: borrowing Call) throws {
    guard let cluster = try? call.cluster() else { return }
    guard cluster.service == nil else {
      throw KernelError.unsupported("\(call.name): a server with --cluster cannot use another cluster")
    }
    guard cluster.node(of: call.session) != nil else { return }
    throw KernelError.unsupported("\(call.name): a node of a cluster cannot use another one")
  }

  private static func handle(_ call: borrowing Call) throws -> SimulatedCluster {
    guard call[0].heapKind == .resource, let cluster = call[0].object as? SimulatedCluster else {
      throw call.expected(0, "a cluster made by createSimCluster")
    }
    return cluster
  }

  // MARK: Making

  private static func nodeNames(_ call: borrowing Call) throws -> [String] {
    let most = ClusterBoard.nodesMax
    if call[0].isScalar, call[0].elementType.category == .integral {
      let count = try call.int(0)
      guard 1...most ~= count else { throw call.invalid(0, "must be 1 to \(most) nodes, got \(count)") }
      return (1...count).map { "NODE\($0)" }
    }
    let names = try call.strings(0)
    guard 1...most ~= names.count, Set(names).count == names.count else {
      throw call.invalid(0, "must be 1 to \(most) different names")
    }
    for name in names where !ClusterNode.isAlias(name) {
      throw call.invalid(0, "must be names of letters, digits and `_`, got '\(name)'")
    }
    return names
  }

  private static func configuration(_ call: borrowing Call) throws -> Configuration {
    guard call.has(1), !call[1].isVoid else { return Configuration() }
    if let path = call[1].stringValue {
      return try Configuration(try call.session.host.disk.text(of: path), path: path)
    }
    let entries = try call.dictionary(1)
    let (names, values) = (try entries.keys, try entries.values)
    let lines = (0..<names.count).map { "\(names.text(at: $0))=\(values.cell(at: $0).text)" }
    return try Configuration(lines.joined(separator: "\n"), path: "config")
  }

  // MARK: Running

  private static func run(_ script: consuming Cell, on node: ClusterNode, _ call: borrowing Call) throws -> Cell {
    try FunctionCall.apply(try node.console(of: call.session), call.session, script)
  }

  private static func runUntil(_ call: borrowing Call) throws -> Bool {
    let cluster = try call.cluster()
    let clock = cluster.host.clock
    let end = clock.monotonicNanoseconds().addingReportingOverflow(try call.nanoseconds(1, default: 60_000_000_000))
    guard call[0].function != nil || call[0].code != nil else { throw call.expected(0, "a function or metacode") }
    while true {
      if try isTrue(call) { return true }
      guard end.overflow || clock.monotonicNanoseconds() < end.partialValue else { return false }
      try cluster.advance(by: lookInterval)
    }
  }

  /// The first argument is metacode, or a function that is called without arguments.
  private static func isTrue(_ call: borrowing Call) throws -> Bool {
    if let code = call[0].code { return try call.session.evaluate(code).asInt64() == 1 }
    return try FunctionCall.apply(try call.function(0), toArgumentsOf: call, from: call.count).asInt64() == 1
  }

  /// A condition is looked at each 10 ms.
  private static let lookInterval: Int64 = 10_000_000
}
