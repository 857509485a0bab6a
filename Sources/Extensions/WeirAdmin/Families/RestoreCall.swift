import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The functions that restore backups of partitioned databases.
enum RestoreCall {
  /// Restores tables in one commit.
  /// - Returns: the paths of the restored copies.
  static func run(
    _ call: borrowing Call, _ backup: DatabaseBackup, _ tables: [DatabaseBackup.Restoration], into target: String
  ) throws -> [String] {
    if try !call.string(call.index(of: "keyPath"), default: "").isEmpty {
      try call.warnOfIgnored(["keyPath"], "copies are not encrypted")
    }
    let session: SessionContext = call.session
    var report: DatabaseBackup.RestoreReport?
    try BackupTasks.recording("RESTORE", backup, byQuery: try backup.isOfQueries(), in: target, session) {
      report = try $0.restore(tables, into: target, session.databases)
    }
    call.warn(report?.notices ?? [])
    return report?.paths ?? []
  }

  /// Runs `restore`.
  /// - Returns: the paths of the restored partitions, with their database.
  static func partitions(_ call: borrowing Call) throws -> [String] {
    let backup = try BackupCall.copies(call)
    let name = try call.string(2)
    let pattern = try call.string(3)
    let output = call.isGiven(5) ? call[5].databaseTable : nil
    if call.isGiven(5), output == nil { throw call.expected(5, "a table of a database on disk") }
    let isOfQueries = try backup.isOfQueries()
    let isSnapshot = try call.bool(7, default: false)
    if isOfQueries, isSnapshot { throw call.invalid(7, "must be false for copies of a query's rows") }
    let chosen = try BackupCall.partitions(of: name, backup, matching: pattern)
    if pattern != "%" {
      if isSnapshot { try call.warnOfIgnored(["snapshot"], "`partition` is not \"%\"") }
      if chosen.isEmpty { call.warn(["the backup has no partition like '\(pattern)'"]) }
    }
    try output?.check(.insert)
    let mode: DatabaseBackup.Restoration.Mode =
      isOfQueries && output != nil
      ? .append : .partitions(isForced: try call.bool(4, default: false), removesOthers: pattern == "%" && isSnapshot)
    var request = DatabaseBackup.Restoration(name, as: output?.name ?? name, mode)
    request.paths = Set(chosen.map(\.path))
    request.isIntoOutputTable = output != nil
    let directory = output?.database.directory ?? backup.directory
    return try run(call, backup, [request], into: directory).map { directory + "/" + $0 }
  }

  /// Runs `migrate`, which reports the failure of a table in its row and goes on with the next.
  /// - Throws: `.name` when there is no backup, `.io` when it is unfinished. Nothing is restored then.
  static func migrate(_ call: borrowing Call) throws -> Table {
    let folder = try call.string(0)
    let disk = call.session.host.disk
    let directories = call.isGiven(1) ? [try call.string(1)] : try DatabaseBackup.directories(in: folder, on: disk)
    var sources: [(backup: DatabaseBackup, table: String)] = []
    for backup in directories.map({ DatabaseBackup(folder, of: $0, on: disk) }) {
      try backup.requireExistence()
      sources += (call.isGiven(2) ? [try call.string(2)] : try backup.tableNames()).map { (backup, $0) }
    }
    if call.isGiven(4), Set(sources.map(\.table)).count > 1 {
      throw call.invalid(4, "needs `backupTableName`, because the backup has several tables")
    }
    var tables: [(database: String, name: String)] = []
    var errors: [String] = []
    for (backup, name) in sources {
      let target = try call.string(3, default: backup.directory)
      let newName = try call.string(4, default: name)
      tables.append((target, newName))
      do {
        _ = try run(call, backup, [.init(name, as: newName, .migration)], into: target)
        errors.append("")
      } catch let error as KernelError where error.kind != .interrupted {
        errors.append(error.text)
        call.warn(["the table \(newName) of \(target) was not restored: \(error.description)"])
      }
    }
    let success = try Vector.empty(.bool, capacity: errors.count)
    for error in errors { try success.append(.bool(error.isEmpty)) }
    let names = try table(tables).snapshot
    return try Table(
      names: names.names + ["success", "errorMsg"], columns: names.columns + [success, try StringVector(errors)])
  }

  static func table(_ tables: [(database: String, name: String)]) throws -> Table {
    try Table(
      names: ["dbName", "tableName"],
      columns: [try StringVector(tables.map(\.database)), try StringVector(tables.map(\.name))])
  }
}
