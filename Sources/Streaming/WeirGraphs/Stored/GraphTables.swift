import WeirHost
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// The stream tables of graphs. Each is shared under its full name, and is opened at its first use in a process.
///
/// The leader of a Raft group creates and drops the replicated ones, and their records are in the group's folder.
final class GraphTables: SiteService, Sendable {
  /// Held while a table is opened, created or dropped.
  private let lock: RecursiveLock = RecursiveLock()

  static func of(_ session: SessionContext) -> GraphTables { session.site.services.service { GraphTables() } }

  /// The table as the user of the session may have it; nil if there is none.
  func find(_ name: String, in session: SessionContext) throws -> EmbeddedValue? {
    if let table = session.shared.value(name) { return EmbeddedValue(table) }
    try lock.withLock {
      guard session.shared.value(name) == nil, let record = try record(name, at: session.site),
        !record.step.method.isReplicated
      else { return }
      try open(record, beside: session)
    }
    guard let table = session.shared.value(name) else { return nil }
    return EmbeddedValue(table)
  }

  /// - Throws: `.name` if there is no such table.
  func table(_ name: String, in session: SessionContext) throws -> EmbeddedValue {
    guard let table = try find(name, in: session) else {
      let site: Site = session.site
      let isElsewhere: Bool = site.graphGroups.contains { $0.tableNumber(name) != nil && !$0.hasMember(site) }
      let hint: String =
        isElsewhere
        ? "the nodes have it: use `haAppend` or `runScriptOnNode`" : "`getOrcaStreamTableMeta()` lists them"
      throw KernelError(.name, "there is no stream table \(name)", hint: hint)
    }
    return table
  }

  func record(_ name: String, at site: Site) throws -> GraphTableRecord? {
    for folder in Self.folders(with: name, at: site) {
      let path: String = folder.path(name, .table)
      if try onDisk({ try folder.disk.exists(path) }) { return try GraphTableRecord.read(path, on: folder.disk) }
    }
    return nil
  }

  /// The folders that may have the record of a table. Before format 11, that of a replicated one was on a node.
  private static func folders(with name: String, at site: Site) -> [GraphFolder] {
    let groups: [any GraphGroup] = site.graphGroups.filter { $0.tableNumber(name) != nil }
    return groups.map { GraphFolder(on: $0.replica(at: site)) } + [GraphFolder(of: site)]
  }

  /// The tables of a site and of its groups, in alphabetical order.
  static func names(at site: Site) throws -> [String] {
    var names: [String] = try GraphFolder(of: site).names(.table)
    for group in site.graphGroups {
      names += try GraphFolder(on: group.replica(at: site)).names(.table).filter { group.tableNumber($0) != nil }
    }
    return Set(names).sorted()
  }

  /// Whether a table has this name, also one that the user may not read, or whose files are damaged.
  func exists(_ name: String, in session: SessionContext) throws -> Bool {
    try session.shared.names.contains(name) || GraphFolder(of: session.site).knows(name, .table)
  }

  /// The columns of `colNames` and `colTypes`.
  static func declaredShape(_ values: StepValues, in session: SessionContext) throws -> TableSnapshot {
    let size: EmbeddedValue = EmbeddedValue(.pair(try Pairing.pair(.int(1), .int(0))))
    return try session.apply("table", [size] + [values["colNames"], values["colTypes"]].compactMap(\.self)).shape()
  }

  /// The table of `sink("dfs://db/t")`, of `sink("catalog.schema.t")`, or of `sink(t)`.
  static func destination(_ value: EmbeddedValue, in session: SessionContext) throws -> EmbeddedValue {
    guard let path = value.cell.stringValue else { return value }
    let words: [String] = path.split(separator: ".").map(String.init)
    let own: String = String(path.split(separator: "/").last ?? "")
    var parts: [String] = [String(path.dropLast(own.count + 1)), own]
    if !path.contains("/"), words.count > 1 {
      let catalog: String = words.count > 2 ? words[0] : session.schemaCatalog
      parts = [
        try session.databases.schemas.directory(of: words[words.count - 2], in: catalog), words[words.count - 1],
      ]
    }
    return try session.apply("loadTable", parts.map(EmbeddedValue.text))
  }

  static let namelessTable: String = "a table without a name"

  /// The path or the shared name of such a table.
  static func name(of table: EmbeddedValue, in session: SessionContext) -> String {
    if let stored = table.cell.databaseTable, let name = stored.name { return stored.database.directory + "/" + name }
    return session.shared.name(of: table.cell) ?? namelessTable
  }

  /// The number of columns with which a table was created; nil without its record.
  func createdColumnCount(of name: String, in session: SessionContext) throws -> Int? {
    try record(name, at: session.site)?.step.values(in: session)["table"]?.shape().columns.count
  }

  static func requireColumnCount(of table: TableSnapshot, for rows: TableSnapshot) throws {
    guard table.columns.count != rows.columns.count else { return }
    throw KernelError.shape("the table has the columns \(text(of: table)), but would get \(text(of: rows))")
  }

  private static func text(of shape: TableSnapshot) -> String {
    "(" + zip(shape.names, shape.columns).map { $0 + " " + Table.typeName($1) }.joined(separator: ", ") + ")"
  }

  /// The type of a column as `addColumn` and `parseJsonTable` take it, such as `DECIMAL64(2)[]`.
  static func declaredType(of column: Vector) -> String {
    column.type.name + (column.type.isDecimal ? "(\(column.scale))" : "") + (column.storage == .array ? "[]" : "")
  }

  /// Checks that a table can gain the last columns of the rows.
  static func requireGrowth(of table: EmbeddedValue, to rows: TableSnapshot) throws {
    let own: TableSnapshot = try table.shape()
    let problem: String = "the table has the columns \(text(of: own)), but would get \(text(of: rows))"
    guard rows.names.map({ $0.lowercased() }).starts(with: own.names.map { $0.lowercased() }) else {
      throw KernelError(.shape, problem, hint: "put new metrics last, and name the others like their columns")
    }
    guard table.cell.table?.isInRaftGroup == true else { return }
    throw KernelError(.shape, problem, hint: "a replicated table cannot gain a column, so write to a new one")
  }

  /// Adds the last columns of the rows to a table that lacks them.
  static func grow(_ table: EmbeddedValue, to rows: TableSnapshot, in session: SessionContext) throws {
    let count: Int = try table.shape().columns.count
    guard count < rows.columns.count else { return }
    let lists: [[String]] = [Array(rows.names[count...]), rows.columns[count...].map(declaredType)]
    try session.apply("addColumn", [table] + lists.map { EmbeddedValue(.vector(try StringVector($0))) })
  }

  /// Creates the table of a step, or checks that the existing one fits.
  /// - Parameter folder: that of the graph that needs it.
  /// - Returns: whether the table is new.
  func provide(
    _ step: GraphStep, _ shape: TableSnapshot, in folder: GraphFolder, _ session: SessionContext
  ) throws -> Bool {
    if let group = try step.raftGroup(in: session), folder.group?.group !== group, group.hasMember(session.site),
      try find(step.name, in: session) == nil
    {
      var isNew: Bool = false
      try GraphBoard.changing([], on: group, for: session) { board, leader in
        isNew = try GraphTables.of(leader).provide(step, shape, in: board.folder, leader)
      }
      return isNew
    }
    return try lock.withLock {
      if let table = try find(step.name, in: session) {
        try check(table, for: step, shape, in: session)
        return false
      }
      try GraphFolder.prepareWriting(at: session.site)
      try session.shared.require(.create, to: step.name)
      try session.requireCatalog(of: step.name)
      let hasRows: Bool = try hasFiles(step.name, in: session)
      var own: GraphStep = GraphStep(method: step.method, name: step.name, arguments: step.arguments)
      own.arguments.append(try GraphArgument("table", try EmbeddedValue.table(like: shape).cell, in: session))
      for index in own.arguments.indices { try own.arguments[index].store(in: session) }
      let record: GraphTableRecord = GraphTableRecord(owner: try GraphOwner(of: session), step: own)
      // The record comes first, so that a crash leaves no rows without an owner.
      try folder.write(record.bytes, step.name, .table)
      do { try open(record, beside: session) } catch {
        // The request of a former leader can arrive meanwhile.
        if step.method.isReplicated, let table = try find(step.name, in: session) {
          try check(table, for: step, shape, in: session)
          return false
        }
        try folder.remove(step.name, .table)
        throw error
      }
      return !hasRows
    }
  }

  /// Whether a table that is not open has rows on disk.
  private func hasFiles(_ name: String, in session: SessionContext) throws -> Bool {
    try session.apply("existsStreamTable", [.text(name)]).cell.asInt64() != 0
  }

  private func check(
    _ table: EmbeddedValue, for step: GraphStep, _ wanted: TableSnapshot, in session: SessionContext
  ) throws {
    try session.shared.require(step.inputs.isEmpty ? .read : .insert, to: step.name)
    var shape: TableSnapshot = try table.shape()
    let count: Int = wanted.columns.count
    // A step need not know the columns that were added to the table.
    if count < shape.columns.count, try count >= createdColumnCount(of: step.name, in: session) ?? .max {
      shape = try shape.prefix(count)
    }
    try Self.requireColumnCount(of: shape, for: wanted)
    let (has, needs): (String, String) = (Self.text(of: shape), Self.text(of: wanted))
    if step.inputs.isEmpty, has.lowercased() != needs.lowercased() {
      throw KernelError.value("the table exists with the columns \(has), and not \(needs)")
    }
    let keys: [String] = try step.values(in: session).strings("keyColumn")
    guard !keys.isEmpty, let existing = table.cell.table else { return }
    guard Set(keys.map { $0.lowercased() }) == Set(existing.key?.columns.map { $0.lowercased() } ?? []) else {
      throw KernelError.value("the table exists, and does not have the key (\(keys.joined(separator: ", ")))")
    }
  }

  /// Shares and persists a table as its owner. The table of a deleted user belongs to the administrator.
  private func open(_ record: GraphTableRecord, beside caller: SessionContext) throws {
    try GraphFolder.prepareWriting(at: caller.site)
    let session: SessionContext = try record.owner.sessions(beside: caller).makeSession(at: caller.site)
    if record.owner.isDeleted(at: caller.site) {
      session.changeIdentity { ($0.user, $0.author, $0.viewOwner) = (UserDirectory.administrator, nil, nil) }
    }
    try session.enterAsOwner {
      var values: StepValues = try record.step.values(in: session)
      values["tableName"] = .text(record.step.name)
      guard !record.step.method.isReplicated else {
        try session.forward(values, to: "haStreamTable")
        return
      }
      // The files have the columns that were added since the table's creation.
      if let first = try values["table"]?.shape(),
        let stored = try StreamHub.storedColumns(of: record.step.name, in: session),
        stored.names.count > first.names.count, stored.names.starts(with: first.names)
      {
        values["table"] = try .table(like: stored)
      }
      let arguments: [EmbeddedValue] = ["keyColumn", "timeColumn", "table"].compactMap { values[$0] }
      let function: String = ["streamTable", "keyedStreamTable", "latestKeyedStreamTable"][arguments.count - 1]
      values["table"] = try session.apply(function, arguments)
      try session.forward(values, to: "enableTableShareAndPersistence")
    }
  }

  /// Whether there is a table to drop. Only an administrator can drop one whose files are damaged or lost.
  /// - Throws: `<NoPrivilege>` if the user may not drop it.
  func checkDrop(of name: String, in session: SessionContext) throws -> Bool {
    do {
      guard try find(name, in: session) != nil else {
        guard try GraphFolder(of: session.site).knows(name, .table) else { return false }
        if session.isAdministrator { return true }
        throw KernelError.noPrivilege("The record of the owner of \(name) is lost, so only administrators drop it")
      }
    } catch {
      guard session.isAdministrator, ScriptError(error, at: .none).kind == .io, !error.isShortage else { throw error }
      return true
    }
    for access in [TableAccess.read, .drop] { try session.shared.require(access, to: name) }
    return true
  }

  /// Whether a table has a record, and `drop` is not about to remove that.
  func isDeclared(_ name: String, at site: Site) throws -> Bool {
    guard GraphHooks.isTableName(name), !name.contains("/"), !lock.isHeldByThisTask else { return false }
    return try Self.folders(with: name, at: site).contains { try $0.knows(name, .table) }
  }

  /// Removes a table with its rows.
  func drop(_ name: String, from folder: GraphFolder, in session: SessionContext) throws {
    try lock.withLock {
      guard try checkDrop(of: name, in: session) else { return }
      let isOpen: Bool = session.shared.value(name) != nil
      if try isOpen || hasFiles(name, in: session) {
        try session.apply("dropStreamTable", [.text(name), EmbeddedValue(.bool(!isOpen))])
      }
      try folder.remove(name, .table)
    }
  }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
}

extension SessionContext {
  /// Runs `body` with the rights of this session's user, within a call of another session.
  func enterAsOwner(_ body: () throws -> Void) throws { try enterFromOutside { try principal.acting(body) } }
}
