import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// Changes of Raft groups, and appends that take effect once.
extension ClusterCatalog {
  static let groupChanges: [Builtin] = [
    Builtin("transferStreamingLeader(groupId, node, [timeout])") { call in
      let cluster = try call.cluster()
      let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
      guard group.loop.perform({ group.membership.voters.contains(node.id) }) else {
        throw group.notMember(node.alias)
      }
      let timeout = try call.nanoseconds(2, default: group.settings.electionTimeout * 2)
      guard try cluster.whileTaken({ try group.transferLeadership(to: node.id, atMost: timeout) }) else {
        throw KernelError.value("\(node.alias) does not lead raft group \(group.id) yet.")
      }
      return .missing
    }.callable(by: .clusterAdministrators),
    Builtin("addRaftMember(groupId, node, [learner=false])") { call in
      let cluster = try call.cluster()
      let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
      let isLearner = try call.bool(2, default: false)
      group.loop.perform { group.startServer(node.id, isNew: true) }
      try cluster.whileTaken {
        try group.change(.addLearner(node.id))
        if !isLearner { try group.change(.promote(node.id)) }
      }
      return .missing
    }.callable(by: .clusterAdministrators),
    Builtin("promoteRaftLearner(groupId, node)") { call in try change(call) { .promote($0) } }.callable(by: .clusterAdministrators),
    Builtin("removeRaftMember(groupId, node)") { call in try change(call) { .remove($0) } }.callable(by: .clusterAdministrators),
    Builtin("checkpointStreamingRaft(groupId)") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      group.loop.perform { group.writeSnapshots() }
      return .missing
    }.callable(by: .clusterAdministrators),
    Builtin("raftReadBarrier(groupId, [mode=\"readIndex\"])") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      let mode = try readMode(call, group)
      let node = try cluster.node(of: call.session).map { _ in try call.member(of: group, in: cluster).id }
      guard let reader = node ?? group.loop.perform({ group.currentLeader }) else { throw group.notLeader(nil) }
      try cluster.whileTaken { try group.readBarrier(on: reader, mode) }
      return .missing
    },
    Builtin("openHaSession(groupId)") { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      let outcome = try cluster.whileTaken {
        try group.commit(.openSession, for: cluster.node(of: call.session)?.id, isRepeatable: true)
      }
      guard case .sessionOpened(let session) = outcome else { throw group.notLeader(nil) }
      return .long(session)
    },
    Builtin("closeHaSession(session, [groupId])") { call in
      let cluster = try call.cluster()
      guard call.has(1) || cluster.groups.count == 1 else {
        throw KernelError.arguments("\(call.name): `groupId` has to say which of \(cluster.groups.count) groups")
      }
      let (group, session) = (call.has(1) ? try call.group(1, in: cluster) : cluster.groups[0], try call.int(0))
      guard session > 0 else { throw call.invalid(0, "must be the number of a session") }
      _ = try cluster.whileTaken {
        try group.commit(.closeSession(session), for: cluster.node(of: call.session)?.id, isRepeatable: true)
      }
      return .missing
    },
    Builtin("haAppend(tableName, data, [session], [seq])") { call in .long(try append(call)) },
  ]

  private static func readMode(_ call: borrowing Call, _ group: ReplicationGroup) throws -> ReadMode {
    let name = try call.string(1, default: ReadMode.readIndex.rawValue)
    guard let mode = ReadMode(rawValue: name) else {
      throw call.invalid(1, "must be \"readIndex\" or \"lease\", got '\(name)'")
    }
    guard mode != .lease || group.settings.usesLeases else {
      throw KernelError.unsupported(
        "\(call.name): leases are off, because they are right only as long as the clocks of all nodes run equally fast: `raftLeaseReads=true` in the configuration allows them"
      )
    }
    return mode
  }

  private static func change(_ call: borrowing Call, _ change: (NodeID) -> MembershipChange) throws -> Cell {
    let cluster = try call.cluster()
    let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
    guard group.loop.perform({ group.membership.members.contains(node.id) }) else { throw group.notMember(node.alias) }
    let change = change(node.id)
    try cluster.whileTaken { try group.change(change) }
    return .missing
  }

  private static func append(_ call: borrowing Call) throws -> Int {
    let cluster = try call.cluster()
    let name = try call.string(0)
    try AccessGate.require(.insert, to: call.session.securedTable(name))
    try TableTransaction.requireNoStrictOne(toChange: "a replicated table")
    let found = cluster.loop.perform {
      cluster.groups.lazy.compactMap { group in group.table(name).map { (group: group, id: $0.id, table: $0.table) } }
        .first
    }
    guard let found else { throw KernelError.value("Can't find stream table \(name)") }
    let (session, sequence) = (try call.int(2, default: 0), try call.int(3, default: 0))
    guard session >= 0, session == 0 ? sequence == 0 : sequence > 0 else {
      throw call.invalid(3, "is counted from 1 in a session, and there is none without")
    }
    let rows: [Vector]
    if let table = call[1].table {
      rows = table.snapshot.columns
    } else {
      guard let columns = call[1].tuple else { throw call.expected(1, "a table or a tuple of columns") }
      rows = try (0..<columns.count).map { place in
        let value = columns.cell(at: place)
        return try value.vector ?? Vector.repeating(value, count: 1)
      }
    }
    let prepared = try found.table.prepared(rows)
    return try cluster.whileTaken {
      try found.group.append(
        prepared, to: found.id, session: session, sequence: sequence, for: cluster.node(of: call.session)?.id)
    }
  }
}
