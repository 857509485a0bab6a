import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

// Changes of Raft groups, and appends that take effect once.
extension ClusterCatalog {
  private static let group =
    "c = createSimCluster(4, dict([\"streamingHAMode\", \"streamingRaftGroups\"], [\"raft\", \"2:NODE1:NODE2:NODE3\"]))\n"
    + "runSimUntil(<sum(getRaftStatus(2).role == \"leader\") == 1>)\n"
  private static let groupWithTable =
    group + "runScriptOnNode(`NODE1, \"haStreamTable(2, table(1:0, [`a], [INT]), `trades, 100000)\")\n"

  static let groupChanges: [Builtin] = [
    Builtin(
      "transferStreamingLeader(groupId, node, [timeout])",
      summary: "Makes a member the leader of a Raft group. An error when it does not lead within `timeout`.",
      example: Example(
        group + "transferStreamingLeader(2, `NODE3)\nleader = getStreamingLeader(2)\ndropSimCluster(c)\nleader",
        gives: "NODE3")
    ) { call in
      let cluster = try call.administeredCluster()
      let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
      guard group.loop.perform({ group.membership.voters.contains(node.id) }) else {
        throw group.notMember(node.alias)
      }
      let timeout = try call.nanoseconds(2, default: group.settings.electionTimeout * 2)
      guard try cluster.whileTaken({ try group.transferLeadership(to: node.id, atMost: timeout) }) else {
        throw KernelError.value("\(node.alias) does not lead raft group \(group.id) yet.")
      }
      return .missing
    },
    Builtin(
      "addRaftMember(groupId, node, [learner=false])",
      summary:
        "Adds a node to a Raft group. It first copies the tables as a learner, and then gets a vote unless "
        + "`learner` is true.",
      example: Example(
        group + "addRaftMember(2, `NODE4)\nvoters = getRaftStatus(2).voters[0]\ndropSimCluster(c)\nvoters",
        gives: "NODE1,NODE2,NODE3,NODE4")
    ) { call in
      let cluster = try call.administeredCluster()
      let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
      let isLearner = try call.bool(2, default: false)
      group.loop.perform { group.startServer(node.id, isNew: true) }
      try cluster.whileTaken {
        try group.change(.addLearner(node.id))
        if !isLearner { try group.change(.promote(node.id)) }
      }
      return .missing
    },
    Builtin(
      "promoteRaftLearner(groupId, node)",
      summary: "Gives a learner of a Raft group a vote, once it has nearly all entries.",
      example: Example(
        group + "addRaftMember(2, `NODE4, true)\nbefore = getRaftStatus(2).learners[0]\npromoteRaftLearner(2, `NODE4)\n"
          + "after = getRaftStatus(2).learners[0]\ndropSimCluster(c)\n[before, after]",
        gives: "[\"NODE4\",]")
    ) { call in try change(call) { .promote($0) } },
    Builtin(
      "removeRaftMember(groupId, node)", summary: "Takes a node out of a Raft group.",
      example: Example(
        group + "removeRaftMember(2, `NODE2)\nvoters = getRaftStatus(2).voters[0]\ndropSimCluster(c)\nvoters",
        gives: "NODE1,NODE3")
    ) { call in try change(call) { .remove($0) } },
    Builtin(
      "checkpointStreamingRaft(groupId)",
      summary: "Makes the members of a Raft group write snapshots of their tables, and drop old log entries.",
      example: Example(
        groupWithTable
          + "checkpointStreamingRaft(2)\nisThere = getRaftStatus(2).snapshotIndex[0] > 0\ndropSimCluster(c)\nisThere",
        gives: "true")
    ) { call in
      let cluster = try call.administeredCluster()
      let group = try call.group(0, in: cluster)
      group.loop.perform { group.writeSnapshots() }
      return .missing
    },
    Builtin(
      "raftReadBarrier(groupId, [mode=\"readIndex\"])",
      summary:
        "Waits until this node has all rows that were committed before the call; an error if no majority "
        + "confirms that. With `mode` \"lease\" the leader skips the confirmation shortly after a heartbeat, "
        + "which is safe only while clocks run equally fast; it needs the setting `raftLeaseReads=true`.",
      example: Example(
        groupWithTable + "runScriptOnNode(getStreamingLeader(2), \"insert into trades values(5)\")\n"
          + "rows = runScriptOnNode(`NODE3, \"raftReadBarrier(2); size(trades)\")\ndropSimCluster(c)\nrows",
        gives: "1")
    ) { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      let mode = try readMode(call, group)
      let node = try cluster.node(of: call.session).map { _ in try call.member(of: group, in: cluster).id }
      guard let reader = node ?? group.loop.perform({ group.currentLeader }) else { throw group.notLeader(nil) }
      try cluster.whileTaken { try group.readBarrier(on: reader, mode) }
      return .missing
    },
    Builtin(
      "openHaSession(groupId)",
      summary: "Opens a session for `haAppend` in a Raft group. It ends when it is not used for ten minutes.",
      example: Example(
        groupWithTable
          + "s = openHaSession(2)\nrows = [haAppend(`trades, table(1..3 as a), s, 1), haAppend(`trades, table(1..3 as a), s, 1)]\n"
          + "advanceSimTime(1s)\nrows.append!(runScriptOnNode(`NODE1, \"size(trades)\"))\ndropSimCluster(c)\nrows",
        gives: "[3,3,3]")
    ) { call in
      let cluster = try call.cluster()
      let group = try call.group(0, in: cluster)
      let outcome = try cluster.whileTaken {
        try group.commit(.openSession, for: cluster.node(of: call.session)?.id, isRepeatable: true)
      }
      guard case .sessionOpened(let session) = outcome else { throw group.notLeader(nil) }
      return .long(session)
    },
    Builtin(
      "closeHaSession(session, [groupId])",
      summary: "Closes a session of `haAppend`. `groupId` is needed where there are several groups.",
      example: Example(
        groupWithTable
          + "s = openHaSession(2)\ncloseHaSession(s)\nanswer = \"\"\n"
          + "try { haAppend(`trades, table(1 as a), s, 1) } catch(ex) { answer = ex[1] }\ndropSimCluster(c)\nanswer",
        gives: "The HA session 3 has expired.")
    ) { call in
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
    Builtin(
      "haAppend(tableName, data, [session], [seq])",
      summary:
        "Appends rows to a replicated table through its current leader, and gives their number. In a session "
        + "each `seq`, counted from 1, takes effect once, however often it is sent.",
      example: Example(
        groupWithTable + "count = haAppend(`trades, table(1..3 as a))\ndropSimCluster(c)\ncount", gives: "3")
    ) { call in .long(try append(call)) },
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
    let cluster = try call.administeredCluster()
    let (group, node) = (try call.group(0, in: cluster), try cluster.node(try call.string(1)))
    guard group.loop.perform({ group.membership.members.contains(node.id) }) else { throw group.notMember(node.alias) }
    let change = change(node.id)
    try cluster.whileTaken { try group.change(change) }
    return .missing
  }

  private static func append(_ call: borrowing Call) throws -> Int {
    let cluster = try call.cluster()
    let name = try call.string(0)
    try call.session.shared.require(.insert, to: name)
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
