import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// MVCC tables of which each node of a Raft group has a copy.
extension ClusterCatalog {
  static let versionedTables: [Builtin] = [
    Builtin("haMvccTable(capacitySize, table, tableName, raftGroup, [defaultValues], [allowNull])") { call in
      let cluster = try call.cluster()
      let group = try call.group(3, in: cluster, with: .versionedTables)
      let node = try call.member(of: group, in: cluster)
      let (definition, rows) = try tableDefinition(call)
      try AccessGate.require(.insert, to: SecuredObject(.shared, table: definition.name))
      _ = try group.commit(.versions(.createTable(definition, rows)), on: node.id)
      return .table(try table(definition.name, for: .read, on: node, in: cluster).table)
    },
    Builtin("loadHaMvccTable(tableName)") { call in
      .table(try table(try call.string(0), for: .read, on: try node(call), in: try call.cluster()).table)
    },
    Builtin("dropHaMvccTable(tableName)") { call in
      let (name, node) = (try call.string(0), try node(call))
      let group = try table(name, for: .drop, on: node, in: try call.cluster()).group
      _ = try group.commit(.versions(.dropTable(name)), on: node.id)
      return .missing
    },
    Builtin("setHaMvccColumnDefaultValue(table, colName, defaultValue)") { call in
      let (node, table) = (try node(call), try call.table(0))
      let (names, shape) = (try columns(call, of: table), try table.columnShape())
      let values = try call.vectorOrScalar(2)
      guard values.count == names.count else {
        throw KernelError.shape("\(call.name): \(values.count) default values for \(names.count) columns")
      }
      let defaults = try names.enumerated().map { place, name in
        let value = try shape.columns[try Table.require(name, in: shape)].emptyLike(capacity: 1)
        try value.append(values.cell(at: place))
        return value
      }
      try commit(on: node, table, call) { .setDefaults(table: $0, columns: names, values: defaults) }
      return .missing
    },
    Builtin("setHaMvccColumnNullability(table, colName, allowNull)") { call in
      let (node, table) = (try node(call), try call.table(0))
      let (names, flags) = (try columns(call, of: table), try call.vectorOrScalar(2))
      guard flags.count == names.count || flags.count == 1 else {
        throw KernelError.shape("\(call.name): \(flags.count) values for \(names.count) columns")
      }
      let refused = try names.indices.filter { try flags.cell(at: flags.count == 1 ? 0 : $0).asInt64() == 0 }
      let before = try definition(of: table, on: node, in: try call.cluster()).columnsWithoutNulls
      let kept = before.filter { !names.contains($0) } + refused.map { names[$0] }
      try commit(on: node, table, call) { .setNullability(table: $0, columnsWithoutNulls: kept) }
      return .missing
    },
    Builtin("getHaMvccLeader(groupId)") { call in
      let cluster = try call.cluster()
      return .string(try leader(of: try call.group(0, in: cluster, with: .versionedTables), call, cluster))
    },
    Builtin("getHaMvccRaftGroups()") { call in
      let cluster = try call.cluster()
      let node = cluster.node(of: call.session)?.id
      return .table(
        try cluster.loop.perform { try groupTable(cluster.groups(of: node, with: .versionedTables), cluster) })
    },
    Builtin("getHaMvccTableInfo(groupId)") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster, with: .versionedTables)
      let member = try cluster.node(of: call.session).map { _ in try call.member(of: group, in: cluster).id }
      let tables = group.loop.perform {
        (member ?? group.currentLeader).map { group.machine(of: $0).versions.descriptions } ?? []
      }
      let visible = try tables.filter {
        try AccessGate.permits(.describe, to: SecuredObject(.shared, table: $0.definition.name))
      }
      return .table(try infoTable(visible))
    },
    Builtin("checkpointHaMvcc(groupId)") { call in
      let group = try call.group(0, in: try call.cluster(), with: .versionedTables)
      group.loop.perform { group.writeSnapshots() }
      return .missing
    },
    Builtin("isCheckpointingHaMvcc(groupId)") { call in
      let group = try call.group(0, in: try call.cluster(), with: .versionedTables)
      return .bool(group.loop.perform { group.servers.contains { $0.isUp && $0.disk.isWritingSnapshot } })
    },
  ]

  // MARK: Tables

  /// - Throws: `.unsupported` for the client of a cluster, which has no copy of a table.
  private static func node(_ call: borrowing Call) throws -> ClusterNode {
    guard let node = try call.cluster().node(of: call.session) else {
      throw KernelError.unsupported("\(call.name) is for nodes of a cluster: see `runOnNode`")
    }
    return node
  }

  private static func table(
    _ name: String, for access: TableAccess, on node: ClusterNode, in cluster: SimulatedCluster
  ) throws -> (group: ReplicationGroup, table: Table) {
    let found = cluster.loop.perform {
      cluster.groups(of: node.id, with: .versionedTables).lazy.compactMap { group in
        group.machine(of: node.id).versions.table(name).map { (group: group, table: $0) }
      }.first
    }
    guard let found else { throw KernelError.value(VersionMachine.missing(name)) }
    try found.table.require(access)
    return found
  }

  private static func place(
    of table: Table, on node: ClusterNode, in cluster: SimulatedCluster
  ) throws -> (group: ReplicationGroup, id: Int) {
    let found = cluster.loop.perform {
      cluster.groups.lazy.compactMap { group in
        group.machine(of: node.id).versions.id(of: table).map { (group: group, id: $0) }
      }.first
    }
    guard let found else { throw KernelError.value("The table is no HA MVCC table of \(node.alias).") }
    return found
  }

  private static func definition(
    of table: Table, on node: ClusterNode, in cluster: SimulatedCluster
  ) throws -> VersionDefinition {
    let (group, id) = try place(of: table, on: node, in: cluster)
    guard let definition = group.loop.perform({ group.machine(of: node.id).versions.definition(of: id) }) else {
      throw KernelError.value("The table was dropped.")
    }
    return definition
  }

  private static func commit(
    on node: ClusterNode, _ table: Table, _ call: borrowing Call, _ makeCommand: (_ table: Int) -> VersionCommand
  ) throws {
    try table.require(.alter)
    let (group, id) = try place(of: table, on: node, in: try call.cluster())
    _ = try group.commit(.versions(makeCommand(id)), on: node.id)
  }

  /// The columns that the second argument names.
  private static func columns(_ call: borrowing Call, of table: Table) throws -> [String] {
    let shape = try table.columnShape()
    return try call.strings(1).map { shape.names[try Table.require($0, in: shape)] }
  }

  private static func tableDefinition(_ call: borrowing Call) throws -> (VersionDefinition, TableSnapshot) {
    guard let pair = call[0].pair else { throw call.expected(0, "capacity:size") }
    let size = Int(try pair.elements.cell(at: 1).asInt64())
    guard 0...Table.rowsMax ~= size else { throw call.invalid(0, "must not have such a size, got \(size)") }
    let (model, name) = (try call.table(1), try call.string(2))
    guard model.kind == .regular, model.rowCount == 0 else {
      throw KernelError.value("The table must be an empty in-memory table.")
    }
    guard !name.isEmpty else { throw call.invalid(2, "must not be empty") }
    let shape = model.snapshot
    let given = call.has(4) && !call[4].isVoid ? try call.vectorOrScalar(4) : nil
    guard (given?.count ?? shape.names.count) == shape.names.count else {
      throw KernelError.shape("\(call.name): \(given?.count ?? 0) default values for \(shape.names.count) columns")
    }
    let defaults = try shape.columns.enumerated().map { place, column in
      guard let given else { return try column.nulls(1) }
      let value = try column.emptyLike(capacity: 1)
      try value.append(given.cell(at: place))
      return value
    }
    let definition = VersionDefinition(
      name: name, defaults: defaults, columnsWithoutNulls: try withoutNulls(call, shape))
    let rows = try defaults.map { try $0.gather([Int](repeating: 0, count: size)) }
    for (column, values) in zip(shape.names, rows)
    where definition.columnsWithoutNulls.contains(column) && values.hasNull {
      throw KernelError.value("The column \(column) does not allow NULL values.")
    }
    return (definition, try TableSnapshot(names: shape.names, columns: rows))
  }

  private static func withoutNulls(_ call: borrowing Call, _ shape: TableSnapshot) throws -> [String] {
    guard call.has(5), !call[5].isVoid else { return [] }
    let flags = try call.vectorOrScalar(5)
    guard flags.count == shape.names.count else {
      throw KernelError.shape("\(call.name): \(flags.count) values of `allowNull` for \(shape.names.count) columns")
    }
    return try shape.names.indices.filter { try flags.cell(at: $0).asInt64() == 0 }.map { shape.names[$0] }
  }

  private static func infoTable(_ tables: [VersionMachine.Description]) throws -> Table {
    var status = StatusColumns(tables)
    try status.text("tableName", \.definition.name)
    try status.number("rows") { $0.rows.rowCount }
    try status.number("memoryUsed") { try $0.rows.columns.reduce(0) { $0 + (try MemorySize.bytes(.vector($1))) } }
    try status.text("schema") { table in
      zip(table.rows.names, table.rows.columns).map { "\($0):\(Table.typeName($1))" }.joined(separator: ", ")
    }
    try status.text("defaultValues") { $0.definition.defaults.map { $0.text(at: 0) }.joined(separator: ", ") }
    try status.text("allowNull") { table in
      table.rows.names.map { "\(!table.definition.columnsWithoutNulls.contains($0))" }.joined(separator: ", ")
    }
    return try status.table()
  }
}
