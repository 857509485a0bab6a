import WeirRuntime
import WeirTables

// Stream tables that are kept on disk.
extension StreamCatalog {
  static let persistence: [Builtin] = [
    Builtin(
      "enableTableShareAndPersistence(table, tableName, [asynWrite=true], [compress=true], [cacheSize], [retentionMinutes=1440], "
        + "[flushMode=0], [preCache], [cachePurgeTimeColumn], [cachePurgeInterval], [cacheRetentionTime])",
      sharesUnder: "tableName"
    ) { call in
      try TableTransaction.requireNoStrictOne(toChange: "the files of a stream table")
      let (table, name) = (try streamTable(call), try call.string(1))
      let purge = try purge(call, usualRows: cacheRows)
      var options = try persistenceOptions(call)
      options.showsRetainedRows = try StreamCatalog.purge(call, usualRows: nil) == nil
      if !options.showsRetainedRows { options.preCachedRows = options.preCachedRows ?? purge?.rowsMax }
      let board = try PersistenceBoard.of(call.session)
      // The object that has the name now keeps it when the table cannot be persisted.
      try board.check(table, as: name)
      let isShared = call.session.shared.value(name)?.table === table
      try call.session.share(call[0], as: name)
      do { try board.persist(table, as: name, options, purge: purge) } catch {
        if !isShared { try call.session.removeShared(name) }
        throw error
      }
      return .missing
    },
    Builtin(
      "enableTablePersistence(table, [asynWrite=true], [compress=true], [cacheSize], [retentionMinutes=1440], [flushMode=0], "
        + "[cachePurgeTimeColumn], [cachePurgeInterval], [cacheRetentionTime], [preCache])"
    ) { call in
      try TableTransaction.requireNoStrictOne(toChange: "the files of a stream table")
      let table = try streamTable(call)
      try table.require(.alter)
      guard !table.isReplicated else {
        throw KernelError.unsupported("The rows of a replicated table are on the disks of its nodes already.")
      }
      guard let name = sharedName(of: table, in: call.session) else {
        throw KernelError.value(
          "Share the stream table before enabling persistence, or call enableTableShareAndPersistence.")
      }
      // A cache without rows is none.
      let purge = try call.number("cacheSize") == 0 ? nil : try purge(call, usualRows: nil)
      try PersistenceBoard.of(call.session).persist(table, as: name, try persistenceOptions(call), purge: purge)
      return .missing
    },
    Builtin("disableTablePersistence(table)") { call in
      try TableTransaction.requireNoStrictOne(toChange: "the files of a stream table")
      let table = try persistedTable(call)
      try table.require(.alter)
      try table.loadRetainedRows()
      try PersistenceBoard.of(call.session).release(table)
      return .missing
    },
    Builtin("clearTablePersistence(table)") { call in
      try TableTransaction.requireNoStrictOne(toChange: "the files of a stream table")
      let (table, board) = (try streamTable(call), try PersistenceBoard.of(call.session))
      try table.require(.delete)
      if let persistence = table.sink as? TablePersistence {
        try table.loadRetainedRows()
        try call.session.site.services.willRemove(persistence.target)
        try board.clear(table)
      } else {
        // Those that `disableTablePersistence` has left.
        guard let name = sharedName(of: table, in: call.session), try board.hasFiles(of: name) else {
          throw notPersisted
        }
        try board.requireFiles(of: name)
        try board.removeFiles(of: name)
      }
      return .missing
    },
    Builtin("getPersistenceMeta(table)") { call in
      if let network = call.session.site.network as? any PublishingNetwork,
        let replica = try network.describeReplica(try call.table(0), at: call.session.site)
      {
        return .dictionary(try replica.description(of: try call.table(0)))
      }
      let table = try persistedTable(call)
      guard let persistence = table.sink as? TablePersistence else { throw notPersisted }
      return .dictionary(try persistence.description(of: table))
    },
  ]

  /// The rows in memory of a table that is shared and persisted without a `cacheSize`.
  private static let cacheRows = 100_000

  private static let notPersisted = KernelError.value("The stream table is not persisted.")

  private static func sharedName(of table: Table, in session: SessionContext) -> String? {
    session.shared.names.first { session.shared.value($0)?.table === table }
  }

  private static func persistedTable(_ call: borrowing Call) throws -> Table {
    let table = try streamTable(call)
    guard table.sink is TablePersistence else { throw notPersisted }
    return table
  }

  private static func persistenceOptions(_ call: borrowing Call) throws -> PersistenceOptions {
    var options = PersistenceOptions()
    options.isAsynchronous = try call.flag("asynWrite", default: true)
    options.delaysAnswers = try !call.flag("asynWrite", default: false)
    options.isCompressed = try call.flag("compress", default: true)
    options.preCachedRows = try call.number("preCache").map { max(0, $0) }
    if let minutes = try call.number("retentionMinutes") {
      guard 0...PersistenceOptions.retentionMinutesMax ~= minutes else {
        throw call.invalid(call.index(of: "retentionMinutes"), "must be a number of minutes, got \(minutes)")
      }
      options.retentionMinutes = minutes
    }
    let mode = try call.number("flushMode") ?? 0
    guard mode == 0 || mode == 1 else {
      throw call.invalid(call.index(of: "flushMode"), "must be 0, or 1 for rows that outlive the machine, got \(mode)")
    }
    options.syncsWrites = mode == 1
    options.syncsSoon = try call.number("flushMode") == nil
    return options
  }
}

/// The result of `getPersistenceMeta`.
private struct PersistenceMeta {
  var lastLogIndex = -1
  var raftGroup = -1
  /// Nil for tables of one node.
  var tableID: Int?
  let isAsynchronous: Bool
  let isCompressed: Bool
  let retentionMinutes: Int
  let directory: String
  let workerNumber: Int
  let diskOffsets: Range<Int>

  func dictionary(_ memory: TableSnapshot) throws -> DictionaryObject {
    var entries: [(name: String, value: EmbeddedValue)] = [
      ("lastLogSeqNum", .init(.long(lastLogIndex))), ("sizeInMemory", .init(.long(memory.rowCount))),
      ("asynWrite", .init(.bool(isAsynchronous))),
      ("totalSize", .init(.long(memory.firstOffset + memory.rowCount))), ("raftGroup", .init(.int(raftGroup))),
      ("compress", .init(.bool(isCompressed))), ("memoryOffset", .init(.long(memory.firstOffset))),
      ("retentionMinutes", .init(.long(retentionMinutes))), ("sizeOnDisk", .init(.long(diskOffsets.upperBound))),
      ("persistenceDir", .init(.string(directory))), ("hashValue", .init(.int(workerNumber))),
      ("diskOffset", .init(.long(diskOffsets.lowerBound))),
    ]
    if let tableID { entries.append(("tableId", .init(.long(tableID)))) }
    let values = AnyVector(capacity: entries.count)
    for entry in entries { values.push(entry.value.cell.copy()) }
    return try DictionaryObject(keys: try StringVector(entries.map(\.name)), values: values, isOrdered: true)
  }
}

extension TablePersistence {
  fileprivate func description(of table: Table) throws -> DictionaryObject {
    try files.dropOldFiles()
    return try PersistenceMeta(
      isAsynchronous: options.isAsynchronous, isCompressed: options.isCompressed,
      retentionMinutes: options.retentionMinutes, directory: files.directory, workerNumber: queue?.workerNumber ?? 0,
      diskOffsets: files.offsets
    ).dictionary(table.memorySnapshot)
  }
}

extension ReplicaDescription {
  fileprivate func description(of table: Table) throws -> DictionaryObject {
    try PersistenceMeta(
      lastLogIndex: lastLogIndex, raftGroup: raftGroup, tableID: tableID, isAsynchronous: false, isCompressed: true,
      retentionMinutes: retentionMinutes, directory: files?.directory ?? "", workerNumber: 0,
      diskOffsets: files?.offsets ?? 0..<0
    ).dictionary(table.memorySnapshot)
  }
}
