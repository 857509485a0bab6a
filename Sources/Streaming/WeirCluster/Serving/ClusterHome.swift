import WeirHost
import WeirLog
import WeirRaft
import WeirStorage
import WeirStreams
import WeirTables

/// The folder `cluster` of a home, with the disks of a served cluster.
///
/// ```text
/// cluster/members.manifest   the nodes and groups for which the logs were written
/// cluster/NODE1/             the home of a node
/// cluster/NODE1/raft/11/     its log and snapshot of group 11
/// ```
package struct ClusterHome: Sendable {
  /// The contents of the manifest. Logs name nodes by their positions, so the order matters.
  private struct Members: Equatable {
    var nodes: [String] = []
    var groupIDs: [Int] = []
    /// Lines of a configuration that gives these groups.
    var settings: [String] = []

    init(_ configuration: ClusterConfiguration) {
      nodes = configuration.nodes
      groupIDs = configuration.groups.map(\.id)
      func add(_ name: String, _ members: (ClusterConfiguration.Group) -> NodeSet) {
        let parts = configuration.groups.filter { !members($0).isEmpty }.map { group in
          ([String(group.id)] + members(group).map { configuration.nodes[$0] }).joined(separator: ":")
        }
        if !parts.isEmpty { settings.append("\(name)=\(parts.joined(separator: ","))") }
      }
      add("streamingRaftGroups") { $0.content == .streamTables ? $0.members : [] }
      add("mvccTableRaftGroups") { $0.content == .versionedTables ? $0.members : [] }
      add("streamingRaftLearners") { $0.learners }
    }

    init(from decoder: inout ByteDecoder) throws {
      nodes = try decoder.names()
      groupIDs = try (0..<(try decoder.count())).map { _ in try decoder.count() }
      settings = try decoder.names()
    }

    var bytes: [UInt8] {
      var encoder = ByteEncoder()
      encoder.add(nodes)
      encoder.add(UInt64(groupIDs.count))
      for id in groupIDs { encoder.add(UInt64(id)) }
      encoder.add(settings)
      return encoder.bytes
    }
  }

  /// The mark also stands for the encoding of commands and snapshots in the logs.
  private static let kind: FormatMark = "weircl01"

  private let home: String
  let disk: any Disk

  package init(in home: String, on disk: any Disk) {
    self.home = home
    self.disk = disk
  }

  private var directory: String { FilePath.join(home, "cluster") }
  private var manifest: String { FilePath.join(directory, "members.manifest") }

  func folder(of node: String) -> String { FilePath.join(directory, node) }
  func logFolder(of node: String, group: Int) -> String { FilePath.join(folder(of: node), "raft/\(group)") }

  /// Opens the logs of all groups, or makes them.
  /// - Precondition: this process has the lock of the home, and no server has started.
  /// - Throws: `.io` for the home of another cluster, and for damage that leaves a group without a majority.
  func open(_ groups: [ReplicationGroup], _ configuration: ClusterConfiguration) throws {
    let members = Members(configuration)
    guard let stored = try readMembers() else {
      try requireNoOrphans()
      // A crash before the last step leaves the draft, by which the next start knows that the logs are empty.
      try onDisk { try disk.makeDurableDirectories(directory) }
      try ManifestFile.replace(draft, kind: Self.kind, with: members.bytes, on: disk)
      for group in groups { try group.openLogs(in: self, areNew: true) }
      return try onDisk {
        try disk.rename(draft, to: manifest)
        try disk.syncDirectory(directory)
        try addUnlisted()
      }
    }
    try onDisk { try disk.makeDurableDirectories(directory) }
    guard stored == members else {
      throw KernelError(
        .io,
        "the home '\(home)' belongs to another cluster, with \(stored.settings.joined(separator: " and ")), "
          + "and the nodes in the order \(stored.nodes.joined(separator: ", "))",
        hint: "configure these groups, or choose another --home")
    }
    do {
      for group in groups { try group.openLogs(in: self, areNew: false) }
    } catch let error as KernelError where error.hint == nil {
      throw error.hinting("restore the home from a backup, or choose another --home")
    }
  }

  private var draft: String { FilePath.join(directory, "members.new") }

  private func readMembers() throws -> Members? {
    guard try onDisk({ try disk.exists(manifest) }) else { return nil }
    return try ManifestFile.read(manifest, kind: Self.kind, on: disk) { try Members(from: &$0) }
  }

  /// - Throws: `.io` where there are logs without their manifest.
  private func requireNoOrphans() throws {
    let hasOrphans = try onDisk {
      guard try disk.status(of: directory)?.kind == .directory, try !disk.exists(draft) else { return false }
      return try disk.list(directory).contains { node in
        try disk.status(of: folder(of: node))?.kind == .directory
          && disk.exists(FilePath.join(folder(of: node), "raft"))
      }
    }
    guard hasOrphans else { return }
    throw KernelError(
      .io, "the file '\(manifest)' is missing", hint: "restore the home from a backup, or choose another --home")
  }

  private static let owner = "the cluster"

  /// Adds the manifest to the inventory of the home.
  /// - Returns: the folders of the nodes.
  @discardableResult
  package func addUnlisted() throws -> [String] {
    try Inventory(of: home, on: disk).addUnlisted(manifest, of: Self.owner, as: .manifest)
    return try disk.exists(manifest) ? try disk.paths(in: directory, of: .directory) : []
  }

  /// Checks the manifest, the Raft files and the replicated tables. They have no rescue: a node that forgot a part of
  /// its log could undo a commit, so only the running cluster rebuilds it.
  /// - Returns: the folders of the nodes, which are checked as homes.
  package func verifyFiles(_ check: HomeCheck) throws -> [String] {
    var members: Members?
    let isReadable = try check.attempt(of: Self.owner) {
      members = try readMembers()
      if members == nil { try requireNoOrphans() }
    }
    if !isReadable { check.cover(directory) }
    guard let members else { return [] }
    for node in members.nodes {
      let owner = "the node \(node), which `rebuildDataNode` repairs"
      for group in members.groupIDs {
        let log = logFolder(of: node, group: group)
        check.cover(log)
        try check.attempt(of: "the Raft group \(group) on \(owner)") { try RaftStorage.verify(in: log, on: disk) }
        let replicas = FilePath.join(folder(of: node), "persistence/raftGroup\(group)")
        for table in try disk.paths(in: replicas, of: .directory) {
          try check.attempt(of: "the replicated table \(FilePath.name(of: table)) on \(owner)") {
            for part in try disk.paths(in: table, of: .directory) { try StreamCheck.verify(part, on: disk) }
          }
        }
      }
    }
    return try members.nodes.map(folder).filter { path in try onDisk { try disk.exists(path) } }
  }
}
