import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The dead-letter table of a run, with the file of its ledger. Unless `setDeadLetterTable` names one, the first entry
/// creates `GRAPH_failed`, with a number if that name is taken. The table of a graph that follows a Raft group belongs
/// to that group.
final class DeadLetterTable {
  /// The argument by which the record of such a table names its graph.
  private static let graphArgument: String = "deadLettersOf"

  private let graph: String
  private let sessions: SessionFactory
  private let site: Site
  private let folder: GraphFolder
  private let lock: RecursiveLock = RecursiveLock()
  private var ledgerFile: LedgerFile?
  private var ownLog: DeadLetters?

  var log: DeadLetters {
    guard let ownLog else { preconditionFailure("a dead-letter table is used before it is complete") }
    return ownLog
  }

  /// Nil while there is no table.
  var file: LedgerFile? { lock.withLock { ledgerFile } }
  var name: String? { file?.table }

  /// Opens the table, if it exists or is declared.
  /// - Parameter didCreate: gets the name of a declared table that is new.
  init(
    of definition: GraphDefinition, in folder: GraphFolder, _ session: SessionContext, didCreate: (String) -> Void
  ) throws {
    self.folder = folder
    graph = definition.name
    sessions = SessionFactory(inheriting: session)
    site = session.site
    var name: String?
    if let step = definition.steps.first(where: { $0.method.role == .deadLetters }) {
      try step.explaining(of: graph) {
        if try provide(step.name, step.arguments, in: session) { didCreate(step.name) }
        _ = try table(step.name, in: session)
      }
      name = step.name
    } else {
      name = try Self.ownTable(of: graph, owner: session.principal.identity.name, folder, session)
    }
    ledgerFile = name.map { LedgerFile(of: graph, table: $0, in: folder) }
    ownLog = DeadLetters(of: graph, to: try name.map { try table($0, in: session) }, in: session) { [weak self] in
      guard let self else { throw KernelError(.interrupted, "the stream graph has stopped") }
      return try self.create()
    }
  }

  private static func stem(of graph: String) -> String {
    let words: [Substring] = graph.split(separator: ".")
    return GraphSchema.table.name(
      GraphSchema.ownPart(of: graph) + "_failed", in: words.count > 2 ? String(words[0]) : "")
  }

  /// The table that an earlier run of a graph has created; nil for none.
  static func ownTable(
    of graph: String, owner: String, _ folder: GraphFolder, _ session: SessionContext
  ) throws -> String? {
    try folder.names(.table).first { name in
      guard name.hasPrefix(stem(of: graph)), folder.group == nil || folder.group?.group.tableNumber(name) != nil else {
        return false
      }
      let record: GraphTableRecord = try GraphTableRecord.read(folder.path(name, .table), on: folder.disk)
      guard record.owner.name == owner, !record.owner.isDeleted(at: session.site) else { return false }
      return try record.step.arguments.first { $0.name == graphArgument }?.value(in: session).cell.stringValue == graph
    }
  }

  /// - Returns: whether the table is new.
  private func provide(_ name: String, _ arguments: [GraphArgument], in session: SessionContext) throws -> Bool {
    guard let source = StepMethod.all[folder.group == nil ? "source" : "haSource"] else {
      preconditionFailure("there is no method for a source")
    }
    var declaration: GraphStep = GraphStep(method: source, name: name, arguments: arguments)
    if arguments.allSatisfy({ $0.name == Self.graphArgument }) {
      declaration.arguments.append(try GraphArgument("retentionMinutes", .long(7 * 24 * 60), in: session))
    }
    if let group = folder.group?.group {
      declaration.arguments.append(try GraphArgument("raftGroup", .long(group.id), in: session))
      declaration.arguments.append(try GraphArgument("cacheLimit", .long(100_000), in: session))
    }
    return try GraphTables.of(session).provide(declaration, try DeadLetters.shape(), in: folder, session)
  }

  private func table(_ name: String, in session: SessionContext) throws -> EmbeddedValue {
    let table: EmbeddedValue = try GraphTables.of(session).table(name, in: session)
    for access in [TableAccess.read, .insert] { try session.shared.require(access, to: name) }
    guard table.cell.table?.key == nil, table.cell.table?.isInRaftGroup == (folder.group != nil) else {
      throw KernelError.value("the table must have no key, and must not be replicated unless the graph follows a group")
    }
    return table
  }

  private func create() throws -> EmbeddedValue {
    let session: SessionContext = sessions.makeSession(at: site)
    var name: String = Self.stem(of: graph)
    var created: EmbeddedValue?
    try session.enterAsOwner {
      // The table that a former leader has asked for can appear after the start of this run.
      let own: String? = try Self.ownTable(of: graph, owner: session.principal.identity.name, folder, session)
      var number: Int = 1
      while name != own, try GraphTables.of(session).exists(name, in: session) {
        number += 1
        name = Self.stem(of: graph) + String(number)
      }
      // Entries that are older than their ledger would not be owed.
      let file: LedgerFile = LedgerFile(of: graph, table: name, in: folder)
      try file.save(log)
      _ = try provide(name, [try GraphArgument(Self.graphArgument, .string(graph), in: session)], in: session)
      created = try table(name, in: session)
      lock.withLock { ledgerFile = file }
    }
    guard let created else { preconditionFailure("the body of a session has not run") }
    return created
  }
}
