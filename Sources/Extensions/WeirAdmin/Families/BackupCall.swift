import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirQueries
import WeirRuntime
import WeirStorage
import WeirTables

/// The functions that make and inspect backups of partitioned databases.
enum BackupCall {
  // MARK: Making

  static func backup(_ call: borrowing Call) throws -> Int {
    let isForced = try call.bool(2, default: false)
    let removesStale = try call.bool(4, default: true)
    if let code = call[1].code { return try backup(call, query: code, isForced: isForced) }
    guard let directory = call[1].stringValue else {
      throw KernelError.type("a path of a database or metacode of a query is expected")
    }
    let database = try call.session.databases.database(directory)
    let scope: DatabaseBackup.Scope =
      call.isGiven(6)
      ? .partitions(Set(try PartitionArgument(call, 6, of: database).paths))
      : call.isGiven(5) ? .tables(removesStale: removesStale) : .database(removesStale: removesStale)
    let names = call.isGiven(5) ? Set(try call.strings(5)).sorted() : nil
    return try save(call, database, names, scope, isForced: isForced)
  }

  private static func backup(_ call: borrowing Call, query code: CodeObject, isForced: Bool) throws -> Int {
    let query = try QueryPartitioning(code, call.session)
    guard query.keepsRows, let table = try query.databaseTable() else {
      throw KernelError.value("a query of rows of one table on disk is expected, got \(code.displayText)")
    }
    try call.warnOfIgnored(["tableName", "partition"], "the query chooses the rows")
    if call.isGiven(4), try call.bool(4, default: false) {
      try call.warnOfIgnored(["snapshot"], "the backup of a query removes no earlier copy")
    }
    guard let rows = try call.session.evaluate(code).table?.snapshot else {
      throw KernelError.value("the query must return a table, got \(code.displayText)")
    }
    let scope = DatabaseBackup.Scope.query(rows, hasConditions: query.hasConditions)
    return try save(call, table.database, [table.name ?? ""], scope, isForced: isForced)
  }

  /// - Parameter names: of the tables; nil for all.
  static func save(
    _ call: borrowing Call, _ database: Database, _ names: [String]?, _ scope: DatabaseBackup.Scope,
    isForced: Bool = false
  ) throws -> Int {
    guard try call.string(call.index(of: "keyPath"), default: "").isEmpty || call.session.legacy.ignoresStorageOptions
    else {
      throw KernelError.unsupported("copies are not encrypted: leave out `keyPath`")
    }
    let folder = try call.string(0)
    if let notice = HomeBackup.notice(forTarget: folder) { call.warn([notice]) }
    let host = call.session.host
    let session: SessionContext = call.session
    let backup: DatabaseBackup = DatabaseBackup(folder, of: database.directory, on: host.disk)
    let isQuery: Bool = if case .query = scope { true } else { false }
    var count: Int = 0
    try BackupTasks.recording("BACKUP", backup, byQuery: isQuery, in: database.directory, session) {
      count = try $0.save(
        names, of: database, session.databases, scope, isForced: isForced, time: host.clock.wallNanoseconds())
    }
    return count
  }

  // MARK: Inspecting

  /// Runs a function that reads the directory of its first argument, while no backup writes there.
  static func reading(_ call: borrowing Call, _ function: Builtin) throws -> Cell {
    var result = Cell.missing
    let session = call.session
    try session.databases.home.backupLock.hold(try call.string(0), on: session.host.disk, isWriting: false) {
      result = try function.body(call)
    }
    return result
  }

  /// The backup that the first two arguments name.
  static func copies(_ call: borrowing Call) throws -> DatabaseBackup {
    DatabaseBackup(try call.string(0), of: try call.string(1), on: call.session.host.disk)
  }

  static func partitions(
    of table: String, _ backup: DatabaseBackup, matching pattern: String
  ) throws -> [PartitionCopy] {
    let like = WildcardPattern(pattern, ignoresCase: false)
    let name = backup.directory.split(separator: "/").last.map(String.init) ?? ""
    return try backup.partitions(of: table).filter { partition in
      try like.matches("/" + name + "/" + partition.path) || like.matches("/" + partition.path)
    }
  }

  /// The partition that the third argument names.
  static func partition(_ call: borrowing Call, _ backup: DatabaseBackup) throws -> PartitionCopy {
    let path = try call.string(2).split(separator: "/").joined(separator: "/")
    guard let found = try backup.partitions(of: try call.string(3)).first(where: { $0.path == path }) else {
      throw call.invalid(2, "must be the path of a copied partition")
    }
    return found
  }

  /// Lists the copies that cannot be read.
  /// - Throws: `.name` when there is nothing to check, `.io` when the backup is unfinished.
  static func damaged(_ call: borrowing Call) throws -> Table {
    let backup = try copies(call)
    let names = call.isGiven(2) ? try call.strings(2) : try backup.tableNames()
    let pattern = try call.string(3, default: "%")
    let chosen = try names.flatMap { name in try partitions(of: name, backup, matching: pattern).map { (name, $0) } }
    guard pattern == "%" || !chosen.isEmpty else {
      throw KernelError(.name, "There is no backup of a partition like '\(pattern)'.")
    }
    var found: [(table: String, path: String)] = []
    for (name, partition) in chosen {
      do { _ = try backup.rows(of: name, in: partition) } catch let error as KernelError where error.isOfUnreadableFile
      {
        found.append((name, partition.path))
      }
    }
    return try Table(
      names: ["dbName", "tableName", "partitionPath"],
      columns: [
        try StringVector(found.map { _ in backup.directory }), try StringVector(found.map(\.table)),
        try StringVector(found.map { "/" + $0.path }),
      ])
  }
}
