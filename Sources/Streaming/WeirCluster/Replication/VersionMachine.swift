import WeirLog
import WeirStorage
import WeirStreams
import WeirTables

/// The replicated MVCC tables of a group on one node.
struct VersionMachine {
  private struct Member {
    /// The index of the entry that has made the table.
    let id: Int
    var definition: VersionDefinition
    let table: Table
    /// The entry that has changed the rows last.
    var lastChange: Int
  }

  private unowned let group: ReplicationGroup
  private let node: Int
  /// In the order in which they were made.
  private var members: [Member] = []

  init(_ group: ReplicationGroup, on node: Int) { (self.group, self.node) = (group, node) }

  /// A table with its definition, as `getHaMvccTableInfo` shows it.
  struct Description {
    let definition: VersionDefinition
    let rows: TableSnapshot
  }

  var descriptions: [Description] { members.map { Description(definition: $0.definition, rows: $0.table.snapshot) } }
  func table(_ name: String) -> Table? { members.first { $0.definition.name == name }?.table }
  func id(of table: Table) -> Int? { members.first { $0.table === table }?.id }
  func definition(of id: Int) -> VersionDefinition? { members.first { $0.id == id }?.definition }

  /// The index of the entry that changed a table last; nil for a dropped table.
  func lastChange(of id: Int) -> Int? { members.first { $0.id == id }?.lastChange }

  /// The same; nil also when `snapshot` is outdated.
  func lastChange(of id: Int, in snapshot: TableSnapshot) -> Int? {
    guard let member = members.first(where: { $0.id == id }), member.table.version === snapshot.version else {
      return nil
    }
    return member.lastChange
  }

  mutating func apply(_ command: VersionCommand, at index: Int) throws -> CommandResult {
    switch command {
    case .createTable(let definition, let rows):
      guard table(definition.name) == nil else {
        return .refused("The HA MVCC table \(definition.name) already exists in group \(group.id).")
      }
      add(definition, id: index, rows, lastChange: index)
      return .done
    case .dropTable(let name):
      guard let place = members.firstIndex(where: { $0.definition.name == name }) else {
        return .refused(Self.missing(name))
      }
      members.remove(at: place)
      return .done
    case .changeRows(let id, let base, let tag, let change):
      return try self.change(id) { try Self.apply(change, to: &$0, base: base, tag: tag, at: index) }
    case .setDefaults(let id, let columns, let values):
      return try change(id) { member in
        let names = member.table.columnNames
        for (column, value) in zip(columns, values) {
          if let place = names.firstIndex(of: column) { member.definition.defaults[place] = value }
        }
        return .done
      }
    case .setNullability(let id, let columns):
      return try change(id) { member in
        member.definition.columnsWithoutNulls = columns
        return .done
      }
    }
  }

  static func missing(_ name: String) -> String { "The HA MVCC table \(name) does not exist." }

  private mutating func change(_ id: Int, _ body: (inout Member) throws -> CommandResult) throws -> CommandResult {
    guard let place = members.firstIndex(where: { $0.id == id }) else { return .refused("The table was dropped.") }
    return try body(&members[place])
  }

  private static func apply(
    _ change: VersionChange, to member: inout Member, base: Int, tag: Int, at index: Int
  ) throws -> CommandResult {
    // Another leader may have changed the table since the statement read it.
    guard base == member.lastChange else { return .refused("The table has been changed meanwhile. Try again.") }
    if let name = columnWithNull(change, member) {
      return .refused("The column \(name) does not allow NULL values.")
    }
    if let next = (member.table.sink as? VersionReplicator)?.takeNext(tag) {
      member.table.publishAgreed(next)
    } else {
      var next = member.table.snapshot
      try change.apply(to: &next)
      member.table.publishAgreed(next)
    }
    member.lastChange = index
    // A statement may have added a column.
    for column in member.table.snapshot.columns.dropFirst(member.definition.defaults.count) {
      member.definition.defaults.append(try column.nulls(1))
    }
    return .done
  }

  /// A column that gets a null and allows none.
  private static func columnWithNull(_ change: VersionChange, _ member: Member) -> String? {
    let names = member.definition.columnsWithoutNulls
    guard !names.isEmpty else { return nil }
    if let column = change.columns.first(where: { names.contains($0.name) && $0.values.hasNull }) { return column.name }
    return zip(member.table.columnNames, change.addedRows).first { names.contains($0) && $1.hasNull }?.0
  }

  private mutating func add(_ definition: VersionDefinition, id: Int, _ rows: TableSnapshot, lastChange: Int) {
    let table = Table(
      rows, kind: .multiVersion, sink: VersionReplicator(group, node, table: id),
      preparation: group.readPreparation(on: node))
    table.isShared = true
    table.secure(as: SecuredObject(.shared, table: definition.name))
    members.append(Member(id: id, definition: definition, table: table, lastChange: lastChange))
  }

  // MARK: Snapshots

  func encode(into encoder: inout ByteEncoder) throws {
    encoder.add(UInt64(members.count))
    for member in members {
      encoder.add(UInt64(member.id))
      encoder.add(UInt64(member.lastChange))
      try member.definition.encode(into: &encoder)
      let rows = member.table.snapshot
      encoder.add(rows.names)
      for column in rows.columns { try encoder.add(column) }
    }
  }

  /// Scripts keep their handles of tables that are in the snapshot.
  mutating func restore(from decoder: inout ByteDecoder) throws {
    let earlier = members
    members = []
    for _ in 0..<(try decoder.count()) {
      let (id, lastChange) = (try decoder.count(), try decoder.count())
      let definition = try VersionDefinition(from: &decoder)
      let names = try decoder.names()
      var rows = try TableSnapshot(names: names, columns: try names.map { _ in try decoder.vector() })
      if let known = earlier.first(where: { $0.id == id }) {
        rows.version = known.table.version
        known.table.publishAgreed(rows)
        members.append(Member(id: id, definition: definition, table: known.table, lastChange: lastChange))
      } else {
        add(definition, id: id, rows, lastChange: lastChange)
      }
    }
  }
}

/// Hands the changes of an MVCC table on a node to the server there.
final class VersionReplicator: ChangeSink, @unchecked Sendable {
  // Unchecked: the next version is written and read under the monitor of the event loop.
  private let group: ReplicationGroup
  private let node: Int
  private let table: Int
  /// The next version as the statement on this node has computed it. Saves computing it again when its entry is
  /// applied.
  private var next: (tag: Int, snapshot: TableSnapshot)?

  init(_ group: ReplicationGroup, _ node: Int, table: Int) {
    (self.group, self.node, self.table) = (group, node, table)
  }

  var isDurable: Bool { true }
  var version: Int { 0 }
  var waiting: AppendQueue? { nil }
  var publishesChanges: Bool { true }

  var tableID: Int { table }

  func willChange() throws { try WriteRound.ofTask?.awaitJournal() }

  static func commit(_ steps: [TableStep]) throws {
    for step in steps { try (step.table.sink as? VersionReplicator)?.commit(step) }
  }

  private func commit(_ step: TableStep) throws {
    let change = try VersionChange(step)
    let (tag, base) = group.loop.perform { () -> (Int, Int?) in
      let tag = group.makeTicket()
      next = (tag, step.next)
      return (tag, group.machine(of: node).versions.lastChange(of: table, in: step.old))
    }
    defer { group.loop.perform { next = nil } }
    // For a dropped table, `apply` gives the error.
    let plain: GroupCommand = .versions(.changeRows(table: table, base: base ?? 0, tag: tag, change))
    guard let command = try plain.marked(for: table, at: self, adding: step.addedRows) else { return }
    if let graph = PipelineOwner.ofTask { return try forward(command, base: base, of: graph) }
    _ = try group.commit(command, on: node)
  }

  /// A change builds on this node's version of the table, so the node catches up before the next one.
  /// - Throws: `.writeConflict` if that version was outdated.
  private func forward(_ command: GroupCommand, base: Int?, of graph: PipelineOwner) throws {
    do { _ = try group.forward(command, of: graph, from: node) } catch let error as KernelError
      where error.kind == .value && error.cause == nil
    {
      try group.awaitLeader(on: node)
      let latest: Int? = group.loop.perform { group.machine(of: node).versions.lastChange(of: table) }
      guard latest != nil, latest != base else { throw error }
      throw KernelError(.value, error.text, cause: .writeConflict)
    }
    // The change is committed, so an interrupted wait must not make it look failed.
    try? group.awaitLeader(on: node)
  }

  func takeNext(_ tag: Int) -> TableSnapshot? {
    defer { if next?.tag == tag { next = nil } }
    return next?.tag == tag ? next?.snapshot : nil
  }

  func deferredChange(of table: Table, before: Savepoint) throws -> any DeferredChange {
    throw Table.replicatedInTransaction
  }
}
