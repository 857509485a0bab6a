import WeirRuntime
import WeirStreams
import WeirTables

// The functions that describe graphs. They list only those that the user controls.
extension GraphCatalog {
  static let status: [Builtin] = [
    Builtin("getStreamGraphMeta([name])") { call in
      let all: [String: String] = try GraphBoard.of(call.session).unreadable
      let unreadable: [String] = call.has(0) || !call.session.isAdministrator ? [] : all.keys.sorted()
      let entries: [(name: String, entry: GraphEntry?)] = try call.entries().map { ($0.name, $0) }
      var columns: StatusColumns<(name: String, entry: GraphEntry?)> = StatusColumns(
        entries + unreadable.map { ($0, nil) })
      try columns.text("id") { $0.entry?.record.owner.id ?? "" }
      try columns.text("fqn") { $0.name }
      try columns.text("status") { $0.entry?.status ?? "failed" }
      try columns.text("semantics") { $0.entry?.semantics ?? "" }
      try columns.text("checkpointConfig") { $0.entry?.record.settings.checkpointJSON ?? "" }
      try columns.text("tasks") { $0.entry?.tasksJSON ?? "" }
      try columns.number("createTime", .timestamp) { $0.entry?.record.created }
      try columns.text("owner") { $0.entry?.record.owner.name ?? "" }
      try columns.text("reason") { $0.entry?.reason ?? all[$0.name] ?? "" }
      try columns.text("health") { $0.entry?.run?.health ?? "" }
      try columns.text("node") { $0.entry?.runningNode ?? "" }
      try columns.number("raftGroup", .int) { $0.entry.map { $0.group?.id ?? 0 } }
      return .table(try columns.table())
    },
    Builtin("getStreamGraphInfo([name])") { call in
      var columns: StatusColumns<GraphEntry> = StatusColumns(try call.entries())
      try columns.text("id") { $0.record.owner.id }
      try columns.text("fqn") { $0.name }
      try columns.text("graph") { $0.record.definition.json }
      try columns.text("meta") { entry in
        GraphJSON.object([
          "id": GraphJSON.string(entry.record.owner.id), "status": GraphJSON.string(entry.status),
          "semantics": GraphJSON.string(entry.semantics), "tasks": entry.tasksJSON,
          "createTime": GraphJSON.string(Cell.integer(Int64(entry.record.created), .timestamp).text),
          "reason": GraphJSON.string(entry.reason),
        ])
      }
      return .table(try columns.table())
    },
    Builtin("getOrcaStreamTableMeta([name])") { call in
      let session: SessionContext = call.session
      let board: GraphBoard = try GraphBoard.of(session)
      let names: [String] = call.has(0) ? [try call.fullName(0, .table)] : try GraphTables.names(at: session.site)
      let graphs: [GraphEntry] = try board.visible(at: session.site)
      var rows: [(name: String, record: GraphTableRecord?)] = []
      for name in names {
        guard try session.isAdministrator || AccessGate.permits(.describe, to: session.securedTable(name)) else {
          continue
        }
        do {
          if let record = try GraphTables.of(session).record(name, at: session.site) { rows.append((name, record)) }
        } catch {
          // A damaged file has no id. A call with its name gets the error.
          if call.has(0) { throw error }
          if session.isAdministrator { rows.append((name, nil)) }
        }
      }
      var columns: StatusColumns<(name: String, record: GraphTableRecord?)> = StatusColumns(rows)
      try columns.text("id") { $0.record?.owner.id ?? "" }
      try columns.text("fqn") { $0.name }
      try columns.text("site") { _ in session.site.alias }
      try columns.text("graphRefs") { row in
        board.users(of: row.name, beside: graphs).map(\.record.owner.id).joined(separator: ",")
      }
      try columns.number("raftGroupId", .int) { row in
        guard let record = row.record else { return nil }
        guard let group = try record.step.values(in: session)["raftGroup"] else { return 0 }
        return group.cell.stringValue == nil ? Int(try group.cell.asInt64()) : nil
      }
      return .table(try columns.table())
    },
    Builtin("getOrcaStreamEngineMeta(name)") { call in
      let entry: GraphEntry = try call.entry()
      let steps: [GraphStep] = entry.record.definition.steps
      var rows: [(step: Int, name: String)] = entry.run?.timers.map { ($0.key, $0.value.name) } ?? []
      for engine in entry.run?.engines ?? [] { if let step = engine.step { rows.append((step, engine.name)) } }
      var columns: StatusColumns<(step: Int, name: String)> = StatusColumns(
        rows.sorted { ($0.step, $0.name) < ($1.step, $1.name) })
      try columns.number("taskId", .int) { _ in 0 }
      try columns.text("name") { $0.name }
      try columns.text("type") { steps[$0.step].typeName }
      try columns.text("schema") { entry.run?.resultTypes[$0.step] ?? "" }
      try columns.text("fqn") { steps[$0.step].name }
      return .table(try columns.table())
    },
    Builtin("getOrcaStreamTaskSubscriptionMeta(name)") { call in
      var columns: StatusColumns<GraphSubscription> = StatusColumns(try call.entry().run?.subscriptions ?? [])
      try columns.number("taskId", .int) { _ in 0 }
      try columns.text("tableName") { $0.table }
      try columns.text("actionName") { $0.action }
      return .table(try columns.table())
    },
    Builtin("getOrcaCheckpointConfig(name)") { call in
      let settings: GraphSettings = try call.entry().record.settings
      let values: AnyVector = AnyVector(capacity: GraphSettings.checkpointKeys.count + 1)
      for key in GraphSettings.checkpointKeys {
        values.push(key.isFlag ? .bool(settings[key.name] != 0) : .long(settings[key.name]))
      }
      values.push(.string(settings.hasCheckpoints ? "exactly_once" : "at_least_once"))
      let keys: Vector = try StringVector(GraphSettings.checkpointKeys.map(\.name) + ["checkpointMod"])
      return .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: true))
    },
    Builtin("getOrcaCheckpointJobInfo([name])") { call in
      var rows: [(id: String, checkpoint: GraphRun.Checkpoint, isLast: Bool)] = []
      for entry in try call.entries() {
        let all: [GraphRun.Checkpoint] = entry.run?.checkpoints ?? []
        let last: Int? = all.compactMap(\.generation).last
        rows += all.map { (entry.record.owner.id, $0, $0.generation == last) }
      }
      var columns: StatusColumns<(id: String, checkpoint: GraphRun.Checkpoint, isLast: Bool)> = StatusColumns(rows)
      try columns.number("checkpointId") { $0.checkpoint.generation }
      try columns.text("jobId") { $0.id }
      try columns.number("createdTimeStamp", .timestamp) { $0.checkpoint.started }
      try columns.number("finishedTimeStamp", .timestamp) { $0.checkpoint.ended }
      try columns.text("status") { $0.checkpoint.generation == nil ? "ERROR" : $0.isLast ? "SUCCESS" : "PURGED" }
      try columns.text("extra") { $0.checkpoint.error }
      try columns.number("partitionId") { _ in nil }
      return .table(try columns.table())
    },
    Builtin("getOrcaCheckpointSubjobInfo([name])") { call in
      var rows: [(entry: GraphEntry, generation: Int, figures: CheckpointFigures)] = []
      for entry in try call.entries() {
        guard let run = entry.run, let generation = run.checkpoints.compactMap(\.generation).last else { continue }
        let figures: [CheckpointFigures] = run.hub?.checkpointFigures() ?? []
        rows += figures.filter { own in run.engines.contains { $0.name == own.engine } }.map { (entry, generation, $0) }
      }
      var columns: StatusColumns<(entry: GraphEntry, generation: Int, figures: CheckpointFigures)> = StatusColumns(rows)
      try columns.number("checkpointId") { $0.generation }
      try columns.text("jobId") { $0.entry.record.owner.id }
      try columns.text("subjobId") { $0.figures.engine }
      for name in ["firstBarrierArrTs", "barrierAlignTs", "barrierForwardTs"] {
        try columns.number(name, .timestamp) { _ in nil }
      }
      try columns.text("status") { _ in "success" }
      for name in ["snapshotChannelsId", "downstreamSubscribeOffsets"] { try columns.text(name) { _ in "" } }
      try columns.text("snapshotMeta") { GraphJSON.object(["bytes": String($0.figures.status.bytes)]) }
      try columns.text("extra") { _ in "" }
      return .table(try columns.table())
    },
  ]

  /// Adds a node for each graph to those of `getStreamTopology`, with the figures of its sources and checkpoints.
  package static func topology(_ nodes: [StreamNode], in session: SessionContext) throws -> [StreamNode] {
    let entries: [GraphEntry] = try GraphBoard.of(session).visible(at: session.site).filter { !$0.isDestroyed }
    var graphs: [StreamNode] = []
    for entry in entries where session.controls(entry) {
      var graph: StreamNode = StreamNode(.graph, entry.name, detail: entry.status)
      graph.targets = entry.record.definition.steps.filter { $0.isSubscribed && $0.inputs.isEmpty }
        .map { StreamNode.Kind.table.id($0.name) }
      graph.error = entry.problem
      if session.site.network != nil { graph.node = entry.runningNode }
      graph.semantics = entry.semantics
      graph.health = entry.run?.health ?? ""
      var rowsBySource: [String: Int] = [:]
      for subscription in entry.run?.subscriptions ?? [] {
        guard let node = nodes.first(where: { $0.name == "\(subscription.table)/\(subscription.action)" }) else {
          continue
        }
        if !subscription.isInner { rowsBySource[node.source] = min(rowsBySource[node.source] ?? .max, node.rows ?? 0) }
        graph.backlogRows = (graph.backlogRows ?? 0) + (node.backlogRows ?? 0)
        graph.failedRows = (graph.failedRows ?? 0) + (node.failedRows ?? 0)
      }
      if entry.runningNode == session.site.alias { graph.rows = rowsBySource.values.reduce(0, +) }
      graph.checkpoints = nodes.first { $0.kind == .engine && $0.name == entry.run?.anchor?.name }?.checkpoints
      graphs.append(graph)
    }
    let anchors: [String] = entries.compactMap { $0.run?.anchor?.name }
    return graphs + assign(nodes.filter { $0.kind != .engine || !anchors.contains($0.name) }, to: entries, session)
  }

  /// Gives the parts of graphs the names of their graphs and steps, and adds the tables of databases that they write.
  private static func assign(_ nodes: [StreamNode], to entries: [GraphEntry], _ session: SessionContext) -> [StreamNode]
  {
    var all: [StreamNode] = nodes
    var parts: [String: (graph: String, step: String)] = [:]
    for entry in entries where session.controls(entry) {
      for step in entry.record.definition.steps {
        // A table belongs to the first graph that declares it, or else to the first that reads it.
        guard let id = step.declaredTable.map(StreamNode.Kind.table.id), parts[id] == nil else { continue }
        let isDeclaredElsewhere: Bool = entries.contains { other in
          session.controls(other)
            && other.record.definition.steps.contains { $0.table == step.name && $0.method.role != .sourceByName }
        }
        if step.method.role != .sourceByName || !isDeclaredElsewhere {
          parts[id] = (entry.name, GraphSchema.ownPart(of: step.name))
        }
      }
      for engine in entry.run?.engines ?? [] {
        parts[StreamNode.Kind.engine.id(engine.name)] = (entry.name, engine.label)
      }
      for reader in entry.run?.subscriptions ?? [] {
        parts[StreamNode.Kind.subscription.id("\(reader.table)/\(reader.action)")] = (entry.name, "")
      }
      for writer in entry.run?.writers ?? [] where writer.isInDatabase && parts[writer.nodeID] == nil {
        parts[writer.nodeID] = (entry.name, String(writer.name.split(separator: "/").last ?? ""))
        all.append(StreamNode(.sink, writer.name, detail: "database"))
      }
    }
    for index in all.indices {
      guard let part = parts[all[index].id] else { continue }
      all[index].graph = part.graph
      all[index].step = part.step
    }
    return all
  }
}

extension Call {
  /// The graph that the optional first argument names, if it exists, or else all that the user controls.
  fileprivate func entries() throws -> [GraphEntry] {
    let board: GraphBoard = try GraphBoard.of(session)
    let all: [GraphEntry] = try board.visible(at: session.site)
    guard has(0), !self[0].isVoid else { return all.filter(session.controls) }
    let name: String = try fullName(0, .graph)
    return all.contains { $0.name == name } || board.unreadable[name] != nil ? [try entry()] : []
  }
}

extension GraphEntry {
  var status: String {
    guard let run else { return isDestroyed ? "destroyed" : failure != nil ? "failed" : isDue ? "building" : "stopped" }
    let failureCount: Int = run.failedCheckpoints.count
    guard !isDestroyed else { return "destroying" }
    return defect != nil || failureCount > record.settings["consecutiveFailures"] ? "error" : "running"
  }

  /// A stop removes the parts of a run too, and that is no defect.
  private var defect: String? { record.wish == .running ? run?.defect : nil }

  /// Whether it waits for the leader of its group to start it.
  private var isDue: Bool { group != nil && run == nil && record.wish == .running }

  fileprivate var runningNode: String { run == nil ? "" : node }

  fileprivate var reason: String {
    guard !record.obstacle.isEmpty, !isDestroyed else { return problem }
    guard group == nil else { return "its move to the raft group was interrupted; submit it again" }
    return (problem.isEmpty ? "" : problem + "; ") + "it stays on \(node), because \(record.obstacle)"
  }

  fileprivate var problem: String {
    let checkpoint: String? = run?.failedCheckpoints.last?.error
    if let text = failure ?? defect { return text }
    if let group, isDue {
      guard node.isEmpty else { return "\(node) starts it" }
      return "it runs on the leader of raft group \(group.id), and none is in reach"
    }
    if let awaitedTable, run == nil, record.wish == .running {
      return "it starts when the raft group of \(awaitedTable) has a leader, and this node has caught up"
    }
    return checkpoint ?? run?.stepError ?? ""
  }

  fileprivate var semantics: String {
    record.settings.hasCheckpoints && record.isSaved && !record.callsFunction ? "exactly-once" : "at-least-once"
  }

  /// A running graph is one task of its node.
  fileprivate var tasksJSON: String {
    let task: String = GraphJSON.object([
      "id": "0", "node": GraphJSON.string(node), "status": GraphJSON.string(status),
      "reason": GraphJSON.string(reason),
    ])
    return GraphJSON.list(run == nil ? [] : [task])
  }
}

extension GraphSettings {
  fileprivate var checkpointJSON: String {
    let members: [String] = Self.checkpointKeys.map {
      GraphJSON.string($0.name) + ":" + ($0.isFlag ? String(self[$0.name] != 0) : String(self[$0.name]))
    }
    return "{" + members.joined(separator: ",") + "}"
  }
}

extension GraphDefinition {
  fileprivate var json: String {
    let edges: [(from: GraphStep, to: GraphStep)] = edges
    let nodes: [String] = steps.filter(\.method.isNode).map { step in
      let properties: String = GraphJSON.object([
        "name": GraphJSON.string(step.label), "type": GraphJSON.string(step.typeName),
      ])
      return GraphJSON.object([
        "id": String(step.number), "properties": properties,
        "inEdges": GraphJSON.list(edges.indices.filter { edges[$0].to.number == step.number }.map(String.init)),
        "outEdges": GraphJSON.list(edges.indices.filter { edges[$0].from.number == step.number }.map(String.init)),
      ])
    }
    let links: [String] = edges.enumerated().map { index, edge in
      GraphJSON.object([
        "id": String(index), "inNodeId": String(edge.from.number), "outNodeId": String(edge.to.number),
        "partitionType": GraphJSON.string(edge.from.method.role == .parallelize ? "SHUFFLE" : "FORWARD"),
      ])
    }
    return GraphJSON.object(["version": "1", "nodes": GraphJSON.list(nodes), "edges": GraphJSON.list(links)])
  }
}

/// Joins texts that are JSON already.
private enum GraphJSON {
  static func object(_ members: KeyValuePairs<String, String>) -> String {
    "{" + members.map { string($0.key) + ":" + $0.value }.joined(separator: ",") + "}"
  }

  static func list(_ elements: [String]) -> String { "[" + elements.joined(separator: ",") + "]" }

  static func string(_ text: String) -> String { RowJSON.string(text) }
}
