import WeirHost
import WeirLog
import WeirRaft
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The replicated tables of a group on one node.
struct TableMachine: StateMachine {
  private struct Member {
    /// The index of the entry that has made the table.
    let id: Int
    var definition: ReplicaDefinition
    let table: Table
    /// Nil where the configuration has no directory for them.
    let files: ReplicaFiles?
  }

  private unowned let group: ReplicationGroup
  private let node: NodeID
  /// Nil while the node is down.
  private let site: Site?
  /// In the order in which they were made.
  private var members: [Member] = []
  /// The subscriptions of the group, and the last offset that their handlers have taken; -1 before the first one.
  private(set) var subscriptions: [(name: String, offset: Int)] = []

  private(set) var versions: VersionMachine
  private(set) var checkpoints = GroupCheckpoints()
  private(set) var parts = GroupParts()
  private(set) var graphFiles = GroupFiles()
  private var writes = AppliedWrites()
  private(set) var positions = WritePositions()

  init(_ group: ReplicationGroup, on node: NodeID) {
    (self.group, self.node, site) = (group, node, group.nodes[node].life?.site)
    versions = VersionMachine(group, on: node)
  }

  func definition(of name: String) -> ReplicaDefinition? { members.first { $0.definition.name == name }?.definition }

  func table(_ name: String) -> (id: Int, table: Table)? {
    members.first { $0.definition.name == name }.map { ($0.id, $0.table) }
  }

  func name(of id: Int) -> String? { members.first { $0.id == id }?.definition.name }

  /// The rows of a table on the disk of this node.
  func files(of id: Int) -> ReplicaFiles? { members.first { $0.id == id }?.files }

  /// The facts for `getPersistenceMeta`; nil for a table of another group.
  /// - Throws: `.io`
  func describe(_ table: Table) throws -> ReplicaDescription? {
    guard let member = members.first(where: { $0.table === table }) else { return nil }
    try member.files?.write(table.snapshot)
    return ReplicaDescription(
      raftGroup: group.id, tableID: member.id, lastLogIndex: group.servers[node].node.log.lastIndex,
      retentionMinutes: member.definition.retentionMinutes, files: member.files)
  }

  var tableNames: [String] { members.map(\.definition.name) }

  /// Releases the locks of the files.
  func close() { for member in members { member.files?.close() } }

  mutating func apply(_ command: [UInt8], at index: LogIndex, time: Int64) -> [UInt8] {
    let result: CommandResult
    do { result = try apply(try group.command(command, at: index), at: index) } catch {
      // A replica on which something else happens is found by its digest.
      result = .refused(ScriptError(error, at: .none).text)
    }
    checkInvariants(at: index)
    return result.bytes
  }

  static func existing(_ name: String, in group: Int) -> String {
    "The HA stream table \(name) already exists in group \(group)."
  }

  private mutating func apply(_ command: GroupCommand, at index: LogIndex) throws -> CommandResult {
    switch command {
    case .createTable(let definition):
      guard table(definition.name) == nil else {
        return .refused(Self.existing(definition.name, in: group.id))
      }
      try add(definition, id: index, rows: definition.shape.columns, from: 0)
      return .done
    case .create(let creation, let definition):
      guard table(creation.name) == nil || definition == nil else {
        return .refused(Self.existing(creation.name, in: group.id))
      }
      try parts.add(PartCreation(name: creation.name, owner: creation.owner, number: index))
      return try definition.map { try apply(.createTable($0), at: index) } ?? .done
    case .dropTable(let name):
      guard let place = members.firstIndex(where: { $0.definition.name == name }) else {
        return .refused("Can't find stream table \(name)")
      }
      group.withdrawPublications { [node, id = members[place].id] in $0.node == node && $0.table == id }
      let files = members.remove(at: place).files
      site?.shared.remove(name)
      if GraphHooks.isTableName(name) { parts.remove(name) }
      // Remaining files do no harm: the directory has the number of the table in its name.
      try? files?.remove()
      return .done
    case .append(let id, let columns):
      guard let member = members.first(where: { $0.id == id }) else { return .refused("The table was dropped.") }
      let offset = member.table.endOffset
      let count = try member.table.applyReplicated(columns)
      try dropOldRows(of: member)
      return .appended(firstOffset: offset, rowCount: count)
    case .subscribe(let name):
      guard !subscriptions.contains(where: { $0.name == name }) else {
        return .refused("The subscription \(name) of raft group \(group.id) exists already.")
      }
      subscriptions.append((name, -1))
      return .done
    case .unsubscribe(let name):
      guard let place = subscriptions.firstIndex(where: { $0.name == name }) else {
        return .refused("The subscription to \(name) doesn't exist.")
      }
      subscriptions.remove(at: place)
      return .done
    case .setOffset(let name, let offset):
      // The first offset of a subscription may come after that of rows which its handler has taken already.
      if let place = subscriptions.firstIndex(where: { $0.name == name }) {
        subscriptions[place].offset = max(subscriptions[place].offset, offset)
      }
      return .done
    case .checkpoint(let command):
      try checkpoints.apply(command, subscriptions: subscriptions.map(\.name))
      // A snapshot that stays keeps its owner.
      for (name, _) in command.engines where command.kind == .drop && checkpoints.snapshots[name] == nil {
        parts.remove(name)
      }
      for (name, offset) in command.offsets { _ = try apply(.setOffset(name, offset), at: index) }
      return .done
    case .files(let changes):
      try changes.withUnsafeBytes { bytes in
        var decoder = ByteDecoder(bytes, at: FilePlace("entry \(index)"))
        try graphFiles.apply(from: &decoder)
      }
      return .done
    case .setFilterColumn(let id, let name): return try change(id) { $0.definition.filterColumn = name }
    case .setTimestampColumn(let id, let name):
      let site = site
      return try change(id) { member in
        try Self.stamp(member.table, name, at: site)
        member.definition.timestampColumn = name
      }
    case .versions(let command): return try versions.apply(command, at: index)
    case .marked(let mark, let command):
      guard positions[mark.writer]?.covers(mark) != true else {
        return .appended(firstOffset: 0, rowCount: command.rowCount ?? 0)
      }
      let result = try apply(command, at: index)
      if case .refused = result { return result }
      positions.add(mark)
      return result
    case .once(let write, let command):
      if let earlier = try writes.result(of: write, rowCount: command.rowCount ?? 0) { return earlier }
      let result = try apply(command, at: index)
      writes.record(write, result, at: index)
      return result
    }
  }

  /// Drops rows from memory after writing them to disk.
  private func dropOldRows(of member: Member) throws {
    guard let rowsMax = member.definition.cacheRows, member.table.rowCount > rowsMax else { return }
    if let files = member.files, files.offsets.upperBound < member.table.endOffset - rowsMax,
      !group.failing.contains(node)
    {
      // All replicas must drop the same rows. A node that cannot write them stops.
      do { try files.write(member.table.snapshot) } catch { group.reportTableError(error, on: node) }
    }
    try member.table.dropReplicated(keeping: rowsMax)
  }

  private mutating func change(_ id: Int, _ change: (inout Member) throws -> Void) throws -> CommandResult {
    guard let place = members.firstIndex(where: { $0.id == id }) else { return .refused("The table was dropped.") }
    try change(&members[place])
    return .done
  }

  /// Only the leader's clock is asked: the others get its rows.
  private static func stamp(_ table: Table, _ column: String, at site: Site?) throws {
    guard let clock = site?.host.clock else { return }
    try table.stamp(column) { clock.localNanoseconds() }
  }

  private mutating func add(_ definition: ReplicaDefinition, id: Int, rows: [Vector], from offset: Int) throws {
    let table = try definition.makeTable(rows, from: offset, preparation: group.readPreparation(on: node))
    if !definition.timestampColumn.isEmpty {
      try Self.stamp(table, definition.timestampColumn, at: site)
    }
    table.beReplicated(by: TableReplicator(group, node, table: id, definition))
    if let site { try share(table, as: definition.name, at: site) }
    members.append(Member(id: id, definition: definition, table: table, files: openFiles(definition, id, from: offset)))
  }

  /// The sharer of a graph's table is its owner, whichever task applies the entry. Those of release 0.7.0 have none.
  private func share(_ table: Table, as name: String, at site: Site) throws {
    guard GraphHooks.isTableName(name) else { return try site.shared.share(name, .table(table)) }
    try site.shared.share(name, .table(table), by: parts[name]?.owner.heir(at: site))
  }

  /// - Parameter offset: of the first row in memory. Missing earlier rows are copied from another node.
  private func openFiles(_ definition: ReplicaDefinition, _ id: Int, from offset: Int) -> ReplicaFiles? {
    guard let site else { return nil }
    do {
      let files = try ReplicaFiles(
        "\(group.replicaFolder)/\(definition.name)_\(id)", of: definition.name, definition.shape,
        retentionMinutes: definition.retentionMinutes, at: site)
      if let files, files.offsets.upperBound < offset {
        for other in group.files(of: id, besides: node) { try files.fill(upTo: offset, from: other) }
        guard files.offsets.upperBound >= offset || !group.hasHome else {
          throw KernelError(.io, "rows before offset \(offset) are missing in '\(files.directory)'")
        }
      }
      return files
    } catch {
      // The faults of a simulated disk pass.
      if group.hasHome { group.reportDamage(error, on: node) } else { group.reportDiskError(nil, on: node) }
      return nil
    }
  }

  // MARK: Snapshots

  /// Rows that have left the memory are not in a snapshot: they are in the files.
  /// - Throws: `.io` when the disk refuses them.
  func encode(into encoder: inout ByteEncoder) throws {
    for member in members {
      try member.files?.write(member.table.snapshot)
      try member.files?.sync()
    }
    encoder.add(UInt64(subscriptions.count))
    for subscription in subscriptions {
      encoder.add(subscription.name)
      encoder.add(Int64(subscription.offset))
    }
    encoder.add(UInt64(members.count))
    for member in members {
      encoder.add(UInt64(member.id))
      try member.definition.encode(into: &encoder)
      let rows = member.table.snapshot
      encoder.add(UInt64(rows.firstOffset))
      for column in rows.columns { try encoder.add(column) }
    }
    try versions.encode(into: &encoder)
    if !writes.isEmpty || checkpoints.term > 0 || !parts.all.isEmpty || !positions.isEmpty || !graphFiles.isEmpty {
      writes.encode(into: &encoder)
    }
    for creation in parts.all { creation.encode(into: &encoder) }
    if !positions.isEmpty { positions.encode(into: &encoder) }
    if !graphFiles.isEmpty { graphFiles.encode(into: &encoder) }
    if checkpoints.term > 0 { checkpoints.encode(into: &encoder) }
  }

  mutating func restore(from decoder: inout ByteDecoder) throws {
    close()
    for member in members { site?.shared.remove(member.definition.name) }
    (members, subscriptions) = ([], [])
    for _ in 0..<(try decoder.count()) {
      let name = try decoder.text()
      subscriptions.append((name, Int(try decoder.number(Int64.self))))
    }
    var tables: [(id: Int, definition: ReplicaDefinition, offset: Int, rows: [Vector])] = []
    for _ in 0..<(try decoder.count()) {
      let id = try decoder.count()
      let definition = try ReplicaDefinition(from: &decoder)
      let offset = try decoder.count()
      tables.append((id, definition, offset, try definition.shape.names.map { _ in try decoder.vector() }))
    }
    try versions.restore(from: &decoder)
    writes = decoder.isAtEnd ? AppliedWrites() : try AppliedWrites(from: &decoder)
    checkpoints = GroupCheckpoints()
    parts = GroupParts()
    while !decoder.isAtEnd, try PartCreation.isNext(in: decoder) { try parts.add(try PartCreation(from: &decoder)) }
    positions = try WritePositions.isNext(in: decoder) ? try WritePositions(from: &decoder) : WritePositions()
    graphFiles = GroupFiles()
    if try GroupFiles.isNext(in: decoder) { try graphFiles.apply(from: &decoder) }
    while !decoder.isAtEnd { try checkpoints.apply(try CheckpointCommand(from: &decoder), subscriptions: []) }
    // The tables come last, because they are shared for their owners.
    for table in tables { try add(table.definition, id: table.id, rows: table.rows, from: table.offset) }
    checkInvariants(at: .max)
  }

  // MARK: Invariants

  /// Names are unique, and the numbers of tables and creations are indices of different applied entries.
  private func checkInvariants(at index: LogIndex) {
    #if WEIR_INTERNAL_CHECKS
      let names: [String] = members.map(\.definition.name)
      precondition(Set(names).count == names.count, "two tables of \(names) have one name")
      precondition(Set(subscriptions.map(\.name)).count == subscriptions.count, "two subscriptions have one name")
      precondition(subscriptions.allSatisfy { $0.offset >= -1 }, "a subscription has a negative offset")
      for numbers in [members.map(\.id), parts.all.map(\.number)] {
        precondition(zip([0] + numbers, numbers).allSatisfy { $0 < $1 }, "the numbers \(numbers) do not ascend")
        precondition(numbers.last ?? 0 <= index, "the numbers \(numbers) pass the entry \(index)")
      }
      for member in members where GraphHooks.isTableName(member.definition.name) {
        let number: Int = parts[member.definition.name]?.number ?? member.id
        precondition(number == member.id, "the table \(member.definition.name) has the owner of another one")
      }
      precondition(checkpoints.snapshots.isEmpty || checkpoints.term > 0, "a checkpoint has come before any fence")
    #endif
  }

  /// The first kind of state that differs from a replica at the same entry; nil for none. Unlike the digests of the
  /// entries, this also finds a snapshot that has lost something.
  func difference(from other: TableMachine) -> String? {
    let hasSameTables: Bool = members.elementsEqual(other.members) { one, other in
      one.id == other.id && one.definition.name == other.definition.name && one.table.endOffset == other.table.endOffset
    }
    guard hasSameTables else { return "tables" }
    guard subscriptions.elementsEqual(other.subscriptions, by: { $0 == $1 }) else { return "subscriptions" }
    guard parts == other.parts else { return "creations" }
    guard positions == other.positions else { return "positions" }
    guard graphFiles == other.graphFiles else { return "files of graphs" }
    var own: ByteEncoder = ByteEncoder()
    var others: ByteEncoder = ByteEncoder()
    checkpoints.encode(into: &own)
    other.checkpoints.encode(into: &others)
    return own.bytes == others.bytes ? nil : "checkpoints"
  }
}
