import WeirRaft
import WeirRuntime
import WeirStorage
import WeirTables

/// Appends rows to a replicated table on whichever node leads its group.
///
///     try LeaderWriter(name, in: cluster, for: session)?.append(columns)
final class LeaderWriter: RowTarget {
  private let name: String
  private let cluster: SimulatedCluster
  private let group: ReplicationGroup
  /// The node of the session; nil for the client of the cluster.
  private let node: NodeID?
  private let replica: Table
  /// The id of a stream table; nil for an MVCC table.
  private let streamID: Int?

  /// Nil when no group has the table.
  /// - Throws: `<NoPrivilege>` unless the user may insert.
  init?(_ name: String, in cluster: SimulatedCluster, for session: SessionContext) throws {
    try session.shared.require(.insert, to: name)
    let found = cluster.loop.perform { () -> (group: ReplicationGroup, table: Table, streamID: Int?)? in
      for group in cluster.groups {
        if let stream = group.table(name) { return (group, stream.table, stream.id) }
        let versioned: Table? = group.latestReplica.flatMap { group.machine(of: $0).versions.table(name) }
        if let versioned { return (group, versioned, nil) }
      }
      return nil
    }
    guard let found else { return nil }
    self.name = name
    self.cluster = cluster
    group = found.group
    node = cluster.node(of: session)?.id
    replica = found.table
    streamID = found.streamID
  }

  var kind: TableKind { replica.kind }
  func columnShape() throws -> TableSnapshot { try replica.columnShape() }

  func append(_ columns: [Vector]) throws -> Int {
    if TableTransaction.isRunning { throw Table.replicatedInTransaction }
    return try cluster.whileTaken {
      if let streamID {
        guard
          cluster.loop.perform({ group.table(name)?.id ?? (group.activeLeader == nil ? streamID : nil) }) == streamID
        else { throw KernelError(missing: .table, "the replicated table \(name) is gone") }
        return try group.append(try replica.prepared(columns), to: streamID, session: 0, sequence: 0, for: node)
      }
      guard let leader = try group.findLeader(for: node, atMost: group.patience) else { throw group.notLeader(nil) }
      // A new leader may not have applied the last changes yet, on which this one builds.
      try group.readBarrier(on: leader, .readIndex)
      guard let table = cluster.loop.perform({ group.machine(of: leader).versions.table(name) }) else {
        throw KernelError(missing: .table, VersionMachine.missing(name))
      }
      return try table.append(columns)
    }
  }
}

extension LeaderWriter: PositionedTable {
  /// It has every append whose outcome was unknown, unless that will never take effect.
  func position(of writer: UInt64) throws -> WritePosition? {
    guard let table = streamID ?? (replica.sink as? VersionReplicator)?.tableID else { return nil }
    return try cluster.whileTaken {
      _ = try group.commit(.noop, for: node, isRepeatable: true)
      return cluster.loop.perform {
        group.latestReplica.flatMap { group.machine(of: $0).positions[GroupCommand.writer(writer, of: table)] }
      }
    }
  }
}

extension LeaderWriter: ReadableRows {
  /// The rows of the leader. An earlier append whose outcome was unknown is among them, or will never take effect.
  func readableRows() throws -> TableSnapshot? {
    try cluster.whileTaken {
      _ = try group.commit(.noop, for: node, isRepeatable: true)
      return cluster.loop.perform {
        group.latestReplica.flatMap { id in
          streamID == nil ? group.machine(of: id).versions.table(name) : group.table(name, on: id)?.table
        }?.snapshot
      }
    }
  }
}

extension ClusterLink {
  func replicatedTable(_ name: String, for session: SessionContext) throws -> (any RowTarget)? {
    try LeaderWriter(name, in: try cluster(), for: session)
  }
}
