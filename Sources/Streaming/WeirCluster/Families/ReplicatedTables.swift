import WeirRuntime
import WeirStreams
import WeirTables

// Stream tables of which each node of a Raft group has a copy.
extension ClusterCatalog {
  static let replicatedTables: [Builtin] = [
    Builtin(
      "haStreamTable(raftGroup, table, tableName, [cacheLimit], [keyColumn], [retentionMinutes=1440], [preCache], "
        + "[cacheSize])",
      sharesUnder: "tableName"
    ) { call in
      let definition = try tableDefinition(call)
      guard let link = call.session.site.network as? ClusterLink, try link.cluster().configuration.hasReplicatedStreams
      else {
        throw KernelError(
          .value,
          "Failed to create the HA stream table \(definition.name). The feature of HA streaming has not been enabled. RefId: S03021",
          hint: call.session.site.network != nil
            ? "add `streamingHAMode=raft` to the configuration of the cluster"
            : "write `streamingHAMode=raft` and `streamingRaftGroups=11:NODE1:NODE2:NODE3` into cluster.cfg, start `weir --cluster cluster.cfg`, and enter `.node NODE1`; in a script, use `createSimCluster(3, \"cluster.cfg\")`"
        )
      }
      let cluster = try link.cluster()
      let group = try call.group(0, in: cluster, with: .streamTables)
      let node = try call.member(of: group, in: cluster)
      guard try ReplicaFiles.areConfigured(at: call.session.site) else {
        throw KernelError.value(
          "Failed to create the HA stream table \(definition.name). Please configure parameter persistenceDir for the publisher.RefId: S03022"
        )
      }
      if ClusterRequest.current?.node == node.id { try group.requireLead(on: node.id) }
      // The other groups of the cluster: `haAppend` and shared names tell tables by their names alone.
      if let owner = cluster.loop.perform({ cluster.groups.first { $0.table(definition.name) != nil } }) {
        throw KernelError.value(TableMachine.existing(definition.name, in: owner.id))
      }
      // The tables of stream graphs are closed to other users, on every node.
      let creation: PartCreation = PartCreation(name: definition.name, owner: StreamOwner(of: call.session))
      let isOwned: Bool = GraphHooks.isTableName(definition.name)
      _ = try group.commitAnywhere(isOwned ? .create(creation, definition) : .createTable(definition), for: node.id)
      guard let table = try group.awaitTable(definition.name, on: node.id, isThere: true) else {
        throw KernelError.value("The HA stream table \(definition.name) is not on \(node.alias) yet.")
      }
      return .table(table)
    }
  ]

  /// Fewer rows than these stay in memory in no table.
  private static let cacheRowsMin = 100_000

  private static func tableDefinition(_ call: borrowing Call) throws -> ReplicaDefinition {
    let (table, name) = (try call.table(1), try call.string(2))
    guard table.kind == .regular, table.rowCount == 0 else {
      throw KernelError.value("The table must be an empty in-memory table.")
    }
    guard !name.isEmpty else { throw call.invalid(2, "must not be empty") }
    var definition = ReplicaDefinition(name: name, shape: table.snapshot)
    let limit = call.has(3) ? 3 : call.index(of: "cacheSize")
    guard call.has(limit) else {
      throw KernelError.arguments("\(call.name): the argument `cacheLimit` (or `cacheSize`) is missing")
    }
    let rows = try call.int(limit)
    definition.cacheRows = rows > 0 ? max(rows, cacheRowsMin) : nil
    if call.has(4), !call[4].isVoid, call[4].stringValue != "" {
      definition.keyColumns = try call.strings(4)
      for column in definition.keyColumns { _ = try Table.require(column, in: definition.shape) }
    }
    definition.retentionMinutes = try call.int(5, default: definition.retentionMinutes)
    guard definition.retentionMinutes > 0 else { throw call.invalid(5, "must be greater than 0") }
    guard try call.int(6, default: 1) > 0 else { throw call.invalid(6, "must be greater than 0") }
    return definition
  }
}
