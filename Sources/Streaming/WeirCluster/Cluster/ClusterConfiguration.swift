import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// What the configuration says about the nodes of a cluster, and the groups that they form.
struct ClusterConfiguration {
  /// The kind of tables of a Raft group.
  enum Content { case streamTables, versionedTables }

  /// A Raft group: `11:NODE1:NODE2:NODE3`.
  struct Group {
    let id: Int
    let content: Content
    let members: NodeSet
    var learners: NodeSet = []
    /// The configuration's other name for the number.
    var alias: String?
  }

  let nodes: [String]
  /// Names and values, also those of single nodes, `NODE1.name`.
  private let values: [String: String]
  private(set) var groups: [Group] = []
  let raft: RaftSettings
  /// How often groups with MVCC tables write a snapshot, in nanoseconds.
  private(set) var checkpointInterval: Int64 = 0
  /// Whether queries of replicated tables wait until the node has the latest rows.
  private(set) var readsLatestRows = false

  private static let votersMin = 3

  /// - Throws: `.value` for values that make no sense.
  init(nodes: [String], _ configuration: Configuration) throws {
    (self.nodes, values) = (nodes, configuration.values)
    let tick: Int64 = 10_000_000
    var raft = RaftSettings()
    let (election, heartbeat) = (
      try configuration.number("raftElectionTick", default: 100),
      try configuration.number("raftHeartbeatTick", default: 10)
    )
    guard election <= 1_000_000, heartbeat < election, heartbeat * 3 < election else {
      throw KernelError.value(
        "raftHeartbeatTick must be less than a third of raftElectionTick, got \(heartbeat) and \(election)")
    }
    (raft.electionTimeout, raft.heartbeatInterval) = (Int64(election) * tick, Int64(heartbeat) * tick)
    raft.messageBytesMax = try configuration.number("raftMessageBytes", default: raft.messageBytesMax)
    raft.usesLeases = try Self.choice("raftLeaseReads", ["false", "true"], configuration) == "true"
    raft.clockDriftMax = raft.electionTimeout / 100
    self.raft = raft
    for name in ["streamingRaftGroups", "streamingRaftGroup"] {
      try addGroups(configuration.values[name] ?? "", name, of: .streamTables)
    }
    let versioned = "mvccTableRaftGroups"
    try addGroups(configuration.values[versioned] ?? "", versioned, of: .versionedTables)
    let seconds = try configuration.number("mvccTableCheckpointInterval", default: 60)
    checkpointInterval = Int64(seconds).clampedProduct(1_000_000_000)
    try addLearners(configuration.values["streamingRaftLearners"] ?? "")
    try addAliases(configuration.values["streamingRaftGroupAliases"] ?? "")
    groups.sort { $0.id < $1.id }
    readsLatestRows = try Self.choice("haReadConsistency", ["local", "linearizable"], configuration) == "linearizable"
  }

  /// - Parameter choices: the first one is the default.
  private static func choice(_ name: String, _ choices: [String], _ configuration: Configuration) throws -> String {
    let value = configuration.values[name] ?? choices[0]
    guard choices.contains(value) else {
      throw KernelError.value("\(name) is \(choices.joined(separator: " or ")), got `\(value)`")
    }
    return value
  }

  var clusterName: String? { values["clusterName"] }
  /// Where a node keeps the Raft logs of groups with some kind of tables; nil for a simulated disk.
  func logDirectory(of content: Content, on node: String) -> String? {
    let name = content == .streamTables ? "streamingHALogDir" : "mvccTableHADir"
    return values["\(node).\(name)"] ?? values[name]
  }

  var hasReplicatedStreams: Bool { values["streamingHAMode"] == "raft" }

  /// The values for one node, as the lines of a file.
  func text(for node: String) -> String {
    let own = values.filter { $0.key.hasPrefix(node + ".") }.map {
      (String($0.key.dropFirst(node.count + 1)), $0.value)
    }
    let merged = values.filter { !$0.key.contains(".") }.merging(own) { _, own in own }
    return merged.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: "\n")
  }

  // MARK: Groups

  /// The members and learners of all groups, in the order in which they are first named.
  static func nodesOfGroups(in configuration: Configuration) -> [String] {
    var seen: Set<String> = []
    return ["streamingRaftGroups", "streamingRaftGroup", "mvccTableRaftGroups", "streamingRaftLearners"]
      .flatMap { configuration.values[$0]?.split(separator: ",") ?? [] }
      .flatMap { words($0).dropFirst() }.filter { seen.insert($0).inserted }
  }

  /// The names of the nodes, checked for a cluster of the command.
  /// - Throws: `.value` without a group, and for a name that is no alias.
  static func requireNodes(in configuration: Configuration) throws -> [String] {
    let names = nodesOfGroups(in: configuration)
    guard !names.isEmpty else {
      throw KernelError.value(
        "no Raft group is configured; add a line such as streamingRaftGroups=11:NODE1:NODE2:NODE3")
    }
    if let name = names.first(where: { !ClusterNode.isAlias($0) }) {
      throw KernelError.value("the name of a node has letters, digits and `_` only, got `\(name)`")
    }
    return names
  }

  private static func words(_ text: Substring) -> [String] {
    text.split(separator: ":", omittingEmptySubsequences: false).map { String($0.filter { $0 != " " }) }
  }

  private mutating func addGroups(_ text: String, _ setting: String, of content: Content) throws {
    for part in text.split(separator: ",") {
      let words = Self.words(part)
      guard let id = Int(words[0]), id > 1 else {
        throw KernelError.value(
          "\(setting): the number of a group must be an integer greater than 1, got `\(words[0])`")
      }
      guard !groups.contains(where: { $0.id == id }) else {
        throw KernelError.value("\(setting): there are two groups \(id)")
      }
      let members = try self.members(words.dropFirst(), setting)
      guard members.count >= Self.votersMin else {
        throw KernelError.value(
          "\(setting): the group \(id) needs at least \(Self.votersMin) different nodes, got `\(part)`")
      }
      groups.append(Group(id: id, content: content, members: members))
    }
  }

  private mutating func addLearners(_ text: String) throws {
    let setting = "streamingRaftLearners"
    for part in text.split(separator: ",") {
      let words = Self.words(part)
      let place = try place(words[0], setting)
      let learners = try members(words.dropFirst(), setting)
      guard learners.intersection(groups[place].members).isEmpty else {
        throw KernelError.value("\(setting): a learner of the group \(words[0]) is a member of it already")
      }
      groups[place].learners = learners
    }
  }

  private mutating func addAliases(_ text: String) throws {
    let setting = "streamingRaftGroupAliases"
    for part in text.split(separator: ",") {
      let words = Self.words(part)
      guard words.count == 2, !words[0].isEmpty else {
        throw KernelError.value("\(setting): `alias:group` is expected, got `\(part)`")
      }
      groups[try place(words[1], setting)].alias = words[0]
    }
  }

  private func place(_ group: String, _ setting: String) throws -> Int {
    guard let place = groups.firstIndex(where: { String($0.id) == group }) else {
      throw KernelError.value("\(setting): there is no group `\(group)`")
    }
    return place
  }

  private func members(_ names: ArraySlice<String>, _ setting: String) throws -> NodeSet {
    var members: NodeSet = []
    for name in names {
      guard let node = nodes.firstIndex(of: name) else {
        throw KernelError.value("\(setting): there is no node `\(name)` in the cluster")
      }
      members.insert(node)
    }
    return members
  }
}
