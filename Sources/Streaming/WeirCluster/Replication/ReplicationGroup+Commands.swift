import WeirRaft
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// Commands of scripts.
extension ReplicationGroup {
  /// How long a script waits for a majority: time enough for an election and its repetition.
  var patience: Int64 { settings.electionTimeout * 5 }

  static let unknownOutcome = KernelError(.value, "The append timed out; its outcome is unknown.", cause: .noLeader)

  /// The documented text, from which clients learn where to go.
  func notLeader(_ leader: NodeID?) -> KernelError {
    guard let leader else {
      return KernelError(.value, "<UnknownLeader>leader is temporarily unavailable", hint: electionHint)
        .caused(by: .noLeader)
    }
    return KernelError(
      .value, "<NotLeader>\(nodes[leader].address)",
      hint: "raft group \(id) is led by \(ClusterLink.directions(to: [nodes[leader].alias]))", cause: .noLeader)
  }

  var notElected: KernelError {
    KernelError(.value, "The leader has not been elected. Try again later. RefId: S03020", hint: electionHint)
      .caused(by: .noLeader)
  }

  private var electionHint: String {
    let seconds = (patience + 999_999_999) / 1_000_000_000
    let wait =
      nodes[0].host.isSimulated
      ? "simulated time stands still until a script waits: `advanceSimTime(\(seconds)s)`"
      : "wait for the election: `sleep(\(seconds * 1000))`"
    return wait + "; most members must be running: see `getRaftStatus(\(id))`"
  }

  func notMember(_ alias: String) -> KernelError {
    let members = loop.perform { membership.members.map { nodes[$0].alias } }
    return KernelError(
      .value, "The node \(alias) is not a member of raft group \(id).",
      hint: members.isEmpty ? nil : "its members are \(ClusterLink.directions(to: members))")
  }

  // MARK: On one node

  /// Lets a node's server commit a command.
  /// - Throws: `<NotLeader>…` where another node leads; what the command was refused for; `.value` for an outcome that
  ///   is unknown, and for a node outside of the group.
  func commit(_ command: GroupCommand, on node: NodeID) throws -> CommandResult {
    guard loop.perform({ membership.members.contains(node) }) else { throw notMember(nodes[node].alias) }
    if isServed { return try result(of: try commitAsLeader(command, on: node)) }
    let bytes = try command.encoded()
    let answer = try ask(node, atMost: patience) { .propose(.command(session: 0, sequence: 0, bytes), ticket: $0) }
    switch answer {
    case .applied(let outcome): return try result(of: outcome)
    case .refused(.notLeader(let leader)): throw notLeader(leader)
    case .refused, .lost: throw notLeader(nil)
    case .read, .unknown, nil: throw Self.unknownOutcome
    }
  }

  /// - Throws: what the command was refused for, or its session.
  func result(of outcome: ReplicatedState<TableMachine>.Outcome) throws -> CommandResult {
    switch outcome {
    case .result(let bytes):
      let result = try CommandResult(bytes)
      if case .refused(let text) = result { throw KernelError.value(text) }
      return result
    case .sessionExpired(let session): throw KernelError.value("The HA session \(session) has expired.")
    case .outOfOrder(let expected):
      throw KernelError.value("The sequence number must be \(expected), or \(expected - 1) to repeat the last append.")
    case .sessionOpened, .none: return .done
    }
  }

  // MARK: On whichever node leads

  /// Lets the leader commit an entry. Asks again where the leadership changes.
  /// - Parameters:
  ///   - node: for which this is done; nil for the client of the cluster.
  ///   - isRepeatable: whether an entry does no harm that takes effect twice. Else an unknown outcome is an error.
  /// - Throws: `.value` where no leader answers.
  func commit(
    _ content: LogEntry.Content, for node: NodeID?, isRepeatable: Bool
  ) throws -> ReplicatedState<TableMachine>.Outcome {
    let clock = nodes[0].host.clock
    let end = clock.monotonicNanoseconds() + patience
    while clock.monotonicNanoseconds() < end {
      guard let leader = try findLeader(for: node, atMost: end - clock.monotonicNanoseconds()) else { break }
      switch try ask(
        leader, atMost: isRepeatable ? settings.electionTimeout : patience, { .propose(content, ticket: $0) })
      {
      case .applied(let outcome): return outcome
      case .refused, .lost: clock.sleep(nanoseconds: Self.retryInterval)
      case .read, .unknown, nil: if !isRepeatable { throw timeOut() }
      }
    }
    throw notLeader(nil)
  }

  /// The error for an unknown outcome.
  func timeOut() -> KernelError {
    ClusterRequest.current?.noteUnknownOutcome()
    return Self.unknownOutcome
  }

  private static let retryInterval: Int64 = 10_000_000

  func findLeader(for node: NodeID?, atMost nanoseconds: Int64) throws -> NodeID? {
    try loop.wait(for: "the leader of raft group \(id)", atMost: nanoseconds) { () -> NodeID? in
      leader(knownTo: node).flatMap { nodes[$0].isReachable && reaches(node, $0) ? $0 : nil }
    }
  }

  /// The leader as a member knows it. Other nodes ask the members that they reach; the client knows the latest one.
  private func leader(knownTo node: NodeID?) -> NodeID? {
    guard let node else { return currentLeader }
    let members = membership.members
    let asked = members.contains(node) ? [node] : members.filter { nodes[$0].isReachable && reaches(node, $0) }
    return asked.filter { servers[$0].isUp }.max { servers[$0].node.currentTerm < servers[$1].node.currentTerm }
      .flatMap { servers[$0].node.leader }
  }

  func reaches(_ from: NodeID?, _ to: NodeID) -> Bool {
    from.map { network.reaches($0, to) && network.reaches(to, $0) } ?? true
  }

  /// The request of a client is not forwarded: the client goes to the leader itself.
  func commitAnywhere(_ command: GroupCommand, for node: NodeID?) throws -> CommandResult {
    if let node, command.changesCatalog, ClusterRequest.current?.node == node { return try commit(command, on: node) }
    let content = LogEntry.Content.command(session: 0, sequence: 0, try command.encoded())
    return try result(of: try commit(content, for: node, isRepeatable: false))
  }

  /// Appends rows once, however often the same sequence number comes.
  /// - Returns: how many rows came in.
  func append(
    _ columns: [Vector], to table: Int, session: Int, sequence: Int, for node: NodeID?
  ) throws -> Int {
    // A session counts its appends itself.
    let plain = GroupCommand.append(table: table, columns)
    guard let command = session == 0 ? try plain.marked(for: table, at: self, adding: columns) : plain else { return 0 }
    let bytes = try (session == 0 ? command.numbered() : command).encoded()
    let content = LogEntry.Content.command(session: session, sequence: sequence, bytes)
    guard
      case .appended(_, let count) = try result(of: try commit(content, for: node, isRepeatable: session != 0))
    else { return 0 }
    return count
  }

  // MARK: Tables

  /// The id of a table, and the replica of a node; the latest one for nil.
  func table(_ name: String, on node: NodeID? = nil) -> (id: Int, table: Table)? {
    (node ?? latestReplica).flatMap { machine(of: $0).table(name) }
  }

  /// The column of a table that filters of subscriptions look at; nil for none. Asks the leader, where the node knows
  /// it: other replicas may not have the latest one yet.
  func filterColumn(of table: String, knownTo node: NodeID) -> String? {
    let column = loop.perform { () -> String? in
      let leader = leader(knownTo: node)
      return machine(of: leader ?? node).definition(of: table)?.filterColumn
    }
    return column == "" ? nil : column
  }

  /// Waits until the replica of a node has a table, or has it no more. Other nodes have an election timeout for it.
  func awaitTable(_ name: String, on node: NodeID, isThere: Bool) throws -> Table? {
    let isDone = { [self] (node: NodeID) in (table(name, on: node) != nil) == isThere }
    _ = try loop.wait(for: "the table \(name)", atMost: patience) { isDone(node) ? true : nil }
    _ = try loop.wait(for: "the table \(name)", atMost: settings.electionTimeout) {
      membership.members.allSatisfy { !servers[$0].isUp || isDone($0) } ? true : nil
    }
    return loop.perform { table(name, on: node)?.table }
  }
}

/// Hands the rows that a script appends on a node to the server there.
final class TableReplicator: RowReplicator {
  let group: ReplicationGroup
  let node: NodeID
  let table: Int
  /// The types of the table's columns.
  private let types: [ElementType]
  /// Whether it is a table of stream graphs, which takes rows on every member.
  private let isOfGraphs: Bool

  init(_ group: ReplicationGroup, _ node: NodeID, table: Int, _ definition: ReplicaDefinition) {
    types = definition.shape.columns.map(\.type)
    isOfGraphs = GraphHooks.isTableName(definition.name)
    (self.group, self.node, self.table) = (group, node, table)
  }

  var groupIdentity: AnyObject { group }

  func append(_ columns: [Vector]) throws -> Int {
    let columns = group.isServed ? try withSymbols(columns) : columns
    try WriteRound.ofTask?.willChange(groupIdentity)
    guard let command = try GroupCommand.append(table: table, columns).marked(for: table, at: self, adding: columns)
    else { return 0 }
    let result: CommandResult =
      try PipelineOwner.ofTask.map { try group.forward(command, of: $0, from: node) }
      ?? (isOfGraphs ? group.forward(command, from: node) : group.commit(command, on: node))
    guard case .appended(_, let count) = result else { return 0 }
    return count
  }

  /// Converts the strings of a batch for SYMBOL columns. Otherwise each replica would look up each row's string.
  private func withSymbols(_ columns: [Vector]) throws -> [Vector] {
    guard columns.first?.count ?? 0 >= Self.batchRowsMin else { return columns }
    return try zip(columns, types).map { column, type in
      type == .symbol && column.type == .string ? try column.converted(to: .symbol, scale: 0) : column
    }
  }

  private static let batchRowsMin = 32

  func setFilterColumn(_ name: String) throws {
    _ = try group.commitAnywhere(.setFilterColumn(table: table, name: name), for: node)
  }

  var filterColumn: String? {
    group.loop.perform { group.machine(of: node).name(of: table) }.flatMap { group.filterColumn(of: $0, knownTo: node) }
  }

  func setTimestampColumn(_ name: String) throws {
    _ = try group.commitAnywhere(.setTimestampColumn(table: table, name: name), for: node)
  }

  func drop() throws {
    guard let name = group.loop.perform({ group.machine(of: node).name(of: table) }) else { return }
    _ = try group.commitAnywhere(.dropTable(name), for: node)
    _ = try group.awaitTable(name, on: node, isThere: false)
  }
}
