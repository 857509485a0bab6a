import WeirAnalytics

// The answers of `gs`.
extension SearchCluster {
  func status(of subject: String, _ command: HapeCommand) throws -> JSONValue {
    try requireRunning(subject == "swift" ? "swift" : "havenask")
    var tables = state.tables.values.sorted { $0.name < $1.name }
    if let name = command.options["table"], subject == "table" || subject == "bs" {
      guard let table = try state.table(name) else { throw SearchFailure("unknown table \(name.cited)") }
      tables = [table]
    }
    switch subject {
    case "havenask": return header(subject).merging(clusterStatus(tables))
    case "swift":
      let topics = try store.topicNames().map { name in
        (name, JSONValue.array(try store.topic(name)?.messageCounts.map(JSONValue.whole) ?? []))
      }
      let processors = nodes(.swiftAdmin) + nodes(.broker)
      return header(subject).merging(.fields(["processors": .array(processors), "topics": .fields(named: topics)]))
    case "bs":
      let builds = tables.map { ($0, $0.manifest) }.filter(\.1.isFull)
      let processors = nodes(.buildAdmin) + builds.flatMap { buildNodes($0.name, $1) }
      let info = JSONValue.fields(named: builds.map { ($0.name, buildInfo($0, $1)) })
      return header(subject).merging(.fields(["processors": .array(processors), "buildInfo": info]))
    default:
      let isDetailed = command.options["detail"] != nil
      return .fields(named: try tables.map { ($0.name, try tableStatus($0, isDetailed: isDetailed)) })
    }
  }

  private func header(_ service: String) -> JSONValue {
    let path = zookeeperPaths[service] ?? ""
    return .fields([
      "leaderAddress": .string(leaderAddress), "serviceZk": .string(path),
      "hippoZk": .string(path.dropLast("appmaster".count) + "hippo"),
    ])
  }

  private func nodes(_ kind: SearchNode.Kind) -> [JSONValue] {
    state.layout.nodes.filter { $0.kind == kind }.map { describe($0, role: $0.role) }
  }

  private func describe(_ node: SearchNode, role: String, container: String? = nil) -> JSONValue {
    let program = node.kind == .qrs || node.kind == .searcher ? "ha_sql" : "\(node.kind.service)_\(node.role)"
    return .fields([
      "ip": .string(state.layout.address(of: node.machine)), "machine": .string(node.machine), "role": .string(role),
      "containerName": .string(container ?? containerName(node)),
      // Havenask spells it so.
      "containerStatus": .string(node.isRunning ? "RUNNING" : "NOT_RUNING"),
      "processorName": .string(container == nil ? program : "build_service_worker"),
      "processorStatus": .string(node.isRunning ? "RUNNING" : "NOT_RUNNING"),
    ])
  }

  // MARK: Havenask

  /// The roles of a group, each with the numbers of its nodes.
  private func roles(_ kind: SearchNode.Kind) -> [(name: String, members: [Int])] {
    let layout = state.layout
    return (0..<(kind == .qrs ? 1 : layout.roleCount)).map { partition in
      let members = layout.nodes.indices.filter {
        layout.nodes[$0].kind == kind && layout.nodes[$0].partition == partition
      }
      return (SearchNode(kind: kind, partition: partition, machine: "").role, members)
    }
  }

  /// The reason why the cluster is not ready; nil when it is.
  private func obstacle(areTablesLoaded: Bool) -> String? {
    let nodes = state.layout.nodes
    guard state.layout.roleCount > 0 else { return "group database has no containers, because there is no table or" }
    for (kind, group) in [(SearchNode.Kind.qrs, "qrs"), (.searcher, "searcher")] {
      for (name, members) in roles(kind) {
        if members.isEmpty { return "role \(name) has no containers, maybe" }
        let isWhole =
          members.count { nodes[$0].isRunning }
          >= max(members.count, kind == .qrs ? 0 : configuration.replicaCount(group))
        if !isWhole { return "role \(name) has unready containers, maybe" }
      }
    }
    return areTablesLoaded ? nil : "group database has unready containers, because a table is not built or"
  }

  private func clusterStatus(_ tables: [SearchTable]) -> JSONValue {
    let (layout, now) = (state.layout, host.clock.monotonicNanoseconds())
    let loaded = tables.filter(\.isLoaded)
    let signature = { (tables: [SearchTable]) in tables.map { "\($0.name).\($0.manifest.generation)." }.joined() }
    func worker(_ index: Int, group: String) -> JSONValue {
      let node = layout.nodes[index]
      let own: JSONValue =
        node.kind == .qrs
        ? .fields(["httpAddress": .string(httpAddress(of: node) ?? "")])
        : .fields(["isLeader": .bool(layout.leader(of: node.partition, now: now) == index)])
      return describe(node, role: "\(group).\(node.role)").merging(
        .fields([
          "replicaId": .whole(node.replica), "workerStatus": .string(node.isRunning ? "WS_READY" : "WS_NOT_READY"),
          "signature": .string(node.isRunning ? signature(loaded) : ""), "targetSignature": .string(signature(tables)),
          "readyForCurVersion": .bool(node.isRunning && loaded.count == tables.count),
        ])
      ).merging(own)
    }
    func group(_ kind: SearchNode.Kind, _ name: String) -> JSONValue {
      .fields(named: roles(kind).map { ($0.name, .array($0.members.map { worker($0, group: name) })) })
    }
    let obstacle = obstacle(areTablesLoaded: loaded.count == tables.count)
    let status = JSONValue.string(obstacle == nil ? "READY" : "NOT_READY")
    return .fields([
      "clusterStatus": status, "hint": .string(obstacle.map { $0 + " for lack of candidate nodes" } ?? ""),
      "sqlClusterInfo": .fields([
        "clusterStatus": status, "admin": .array(nodes(.havenaskAdmin)), "qrs": group(.qrs, "qrs"),
        "database": group(.searcher, "database"),
      ]),
    ])
  }

  private func tableStatus(_ table: SearchTable, isDetailed: Bool) throws -> JSONValue {
    let isReady = obstacle(areTablesLoaded: table.isLoaded) == nil
    let status = JSONValue.fields(["status": .string(isReady ? "READY" : "NOT_READY")])
      .merging(table.snapshotFault.map { .fields(["warning": .string("the log stays long: " + $0)]) } ?? .null)
    guard isDetailed else { return status }
    let manifest = table.manifest
    let structure = JSONValue.fields([
      "type": .string(manifest.isFull ? "full" : "direct"), "shardCount": .whole(manifest.shardCount),
      "key": .string(table.schema.key.name), "topic": .string(table.name), "generationId": .whole(manifest.generation),
    ]).merging(try .parsed(manifest.schemaText, path: table.name))
    return status.merging(.fields(["tableStructure": structure]))
  }

  // MARK: Builds

  /// One build does the work. These nodes show its state.
  private func buildNodes(_ table: String, _ manifest: SearchTableManifest) -> [JSONValue] {
    let machines = configuration.machines("bs.workerIpList")
    return ["processor", "builder", "merger"].enumerated().map { index, step in
      let role = "\(table).\(manifest.generation).\(step).\(manifest.buildState == .finished ? "inc" : "full")"
      let node = SearchNode(
        kind: .buildAdmin, machine: machines[index % machines.count], isRunning: manifest.buildState != .failed)
      return describe(node, role: role, container: "havenask_container_\(configuration.serviceName("bs"))_\(role)")
    }
  }

  private func buildInfo(_ table: SearchTable, _ manifest: SearchTableManifest) -> JSONValue {
    let path = JSONValue.string(table.directory)
    return .fields([
      "buildId": .fields([
        "catalogName": .string("catalog"), "databaseName": .string("database"), "tableName": .string(table.name),
        "partitionName": .string(table.name), "generationId": .whole(manifest.generation),
      ]),
      "current": .fields([
        "buildState": .string(manifest.buildState.rawValue), "configPath": path,
        "documents": .whole(manifest.documentCount), "badDocuments": .whole(manifest.badDocumentCount),
        "message": .string(manifest.message),
      ]),
      "target": .fields(["type": .string("BATCH_BUILD"), "buildState": .string("FINISHED"), "configPath": path]),
    ])
  }
}
