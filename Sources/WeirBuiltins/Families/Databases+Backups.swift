import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// Copies of databases on disk in directories outside of them.
extension StandardCatalog {
  private static let folder = "/tmp/weirExampleBackup"

  private static func example(_ script: String, gives result: String) -> Example {
    DatabaseExample.example("folder = \"\(folder)\"\n" + script, gives: result)
  }

  static let databaseBackups: [Builtin] = [
    Builtin(
      "backup(backupDir, dbPath|sqlObj, [force=false], [parallel=false], [snapshot=true], [tableName], [partition], [keyPath])",
      summary:
        "Copies partitions of a database, or the rows of a query, into a directory; answers how many partitions. Unless `force`, only those that changed since the last copy.",
      example: example("backup(folder, \"dfs://weirExample\", true)", gives: "3")
    ) { call in .int(try BackupCall(call).run()) }.givingWay,
    Builtin(
      "backupHome(dir)",
      summary:
        "Writes a consistent copy of the whole home while others go on writing; only new files if `dir` has an earlier copy. Gives the numbers of files and bytes.",
      example: example("backupHome(getHomeDir() + \"-copy\").copiedFiles > 0", gives: "true")
    ) { call in
      let session = call.session
      try session.requireAdministrator("backupHome")
      let name = try call.string(0)
      // A backup removes files from its folder.
      let target = try onDisk { try session.host.disk.allowedPath(name, for: .move) }
      let report = try session.site.backUpHome(to: target)
      let values = AnyVector(capacity: 4)
      for number in [report.files, report.bytes, report.copiedFiles, report.copiedBytes] { values.push(.long(number)) }
      let keys = try StringVector(["files", "bytes", "copiedFiles", "copiedBytes"])
      return .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: true))
    }.givingWay,
    Builtin(
      "backupDB(backupDir, dbPath, [keyPath])", summary: "Copies the changed partitions of a whole database.",
      example: example(
        "backupDB(folder, \"dfs://weirExample\")\ngetBackupList(folder, \"dfs://weirExample\", `pt).rows",
        gives: "[1,1,1]")
    ) { call in
      let database = try DatabasePaths.database(call, 1)
      return .int(try BackupCall.save(call, database, database.tableNames))
    },
    Builtin(
      "backupTable(backupDir, dbPath, tableName, [keyPath])", summary: "Copies the changed partitions of a table.",
      example: example("backupTable(folder, \"dfs://weirExample\", `pt)\nexists(folder)", gives: "true")
    ) { call in .int(try BackupCall.save(call, try DatabasePaths.database(call, 1), [try call.string(2)])) },
    Builtin(
      "restore(backupDir, dbPath, tableName, partition, [force=false], [outputTable], [parallel=false], [snapshot=false], [keyPath])",
      summary:
        "Replaces partitions of a table by their copies, unless `force` only those that differ; copies of a query's rows are appended to `outputTable`. Answers the paths. In `partition` `%` stands for any characters, `?` for one.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\ndelete from example where id > 1\nrestore(folder, \"dfs://weirExample\", `pt, \"%\", true)\nexec v from loadTable(\"dfs://weirExample\", `pt)",
        gives: "[4,5,6]")
    ) { call in
      let backup = try BackupCall.copies(call)
      let name = try call.string(2)
      let pattern = try call.string(3)
      let output = try call.has(5) && !call[5].isVoid ? BackupCall.output(call, 5) : nil
      let (isOfQueries, removesOthers) = (try backup.isOfQueries(), try call.bool(7, default: false))
      if isOfQueries, removesOthers { throw call.invalid(7, "must be false for copies of a query's rows") }
      let chosen = try BackupCall.partitions(of: name, backup, matching: pattern)
      try output?.check(.insert)
      let directory = output?.database.directory ?? backup.directory
      let part = DatabaseBackup.Restoration(
        chosen, of: name, as: output?.name ?? name, isForced: try call.bool(4, default: false),
        removesOthers: pattern == "%" && removesOthers)
      let paths: [String]
      if isOfQueries, let output {
        paths = try backup.append(chosen, of: name, to: output)
      } else {
        paths = try backup.restore([part], into: directory, call.session.databases)
      }
      return .vector(try StringVector(paths.map { directory + "/" + $0 }))
    }.givingWay,
    Builtin(
      "restoreDB(backupDir, dbPath, [newDBPath], [keyPath])",
      summary: "Restores all copied tables of a database, which is made where it is missing.",
      example: example(
        "backupDB(folder, \"dfs://weirExample\")\ndropDatabase(\"dfs://weirExample\")\nrestoreDB(folder, \"dfs://weirExample\")",
        gives: "dbName            tableName\n----------------- ---------\ndfs://weirExample pt")
    ) { call in
      let backup = try BackupCall.copies(call)
      let target = try call.string(2, default: backup.directory)
      let names = try backup.tableNames()
      try BackupCall.restore(backup, names.map { ($0, $0) }, target, call.session)
      return .table(try BackupCall.table(names.map { (target, $0) }))
    },
    Builtin(
      "restoreTable(backupDir, dbPath, tableName, [newDBPath], [newTableName], [keyPath])",
      summary: "Restores a copied table, also under another name.",
      example: example(
        "backupDB(folder, \"dfs://weirExample\")\nrestoreTable(folder, \"dfs://weirExample\", `pt, , `pt2)\nexec count(*) from loadTable(\"dfs://weirExample\", `pt2)",
        gives: "3")
    ) { call in
      let backup = try BackupCall.copies(call)
      let name = try call.string(2)
      let (target, newName) = (try call.string(3, default: backup.directory), try call.string(4, default: name))
      try BackupCall.restore(backup, [(name, newName)], target, call.session)
      return .table(try BackupCall.table([(target, newName)]))
    },
    Builtin(
      "migrate(backupDir, [backupDBPath], [backupTableName], [newDBPath], [newTableName], [keyPath])",
      summary:
        "Restores all copies of a directory, of a database or of a table; answers for each table whether it went.",
      example: example(
        "backupDB(folder, \"dfs://weirExample\")\ndropDatabase(\"dfs://weirExample\")\nexec success from migrate(folder, \"dfs://weirExample\")",
        gives: "[true]")
    ) { call in .table(try BackupCall.migrate(call)) }.givingWay,
    Builtin(
      "loadBackup(backupDir, dbPath, partition, tableName)", summary: "The rows of a copied partition.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\nloadBackup(folder, \"dfs://weirExample\", \"/2\", `pt)",
        gives: "id v\n-- -\n2  5")
    ) { call in
      let backup = try BackupCall.copies(call)
      return .table(Table(try backup.rows(of: try call.string(3), in: try BackupCall.partition(call, backup))))
    },
    Builtin(
      "getBackupList(backupDir, dbPath, tableName)", summary: "The copied partitions of a table.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\nexec chunkPath from getBackupList(folder, \"dfs://weirExample\", `pt)",
        gives: "[\"dfs://weirExample/1\",\"dfs://weirExample/2\",\"dfs://weirExample/3\"]")
    ) { call in
      let backup = try BackupCall.copies(call)
      let partitions = try backup.partitions(of: try call.string(2))
      let times = try Vector.empty(.timestamp, capacity: partitions.count)
      for partition in partitions {
        try times.append(.integer(StandardCatalog.localMilliseconds(partition.time, call.session), .timestamp))
      }
      return .table(
        try Table(
          names: ["chunkID", "chunkPath", "cid", "rows", "updateTime"],
          columns: [
            try StandardCatalog.chunkIDs(partitions.map { backup.directory + "/" + $0.path }),
            try StringVector(partitions.map { backup.directory + "/" + $0.path }),
            try StandardCatalog.longs(partitions.map(\.version)),
            try StandardCatalog.longs(partitions.map(\.rowCount)), times,
          ]))
    },
    Builtin(
      "getBackupMeta(backupDir, dbPath, partition, tableName)", summary: "What is known of a copied partition.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\ngetBackupMeta(folder, \"dfs://weirExample\", \"/2\", `pt).rows",
        gives: "1")
    ) { call in
      let backup = try BackupCall.copies(call)
      let partition = try BackupCall.partition(call, backup)
      let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
      let columns = try backup.columns(of: try call.string(3))
      try result.set(
        .string("schema"),
        .table(
          try Table(
            names: ["name", "typeString"],
            columns: [
              try StringVector(columns.names), try StringVector(columns.columns.map { TypeDesignator.name(of: $0) }),
            ])))
      try result.set(.string("dfsPath"), .string(backup.directory + "/" + partition.path))
      try result.set(.string("rows"), .long(partition.rowCount))
      try result.set(.string("cid"), .long(partition.version))
      return .dictionary(result)
    },
    Builtin(
      "checkBackup(backupDir, dbPath, [tableName], [partition])",
      summary: "The copied partitions whose files are missing or damaged: none when all is well.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\nsize(checkBackup(folder, \"dfs://weirExample\"))", gives: "0")
    ) { call in .table(try BackupCall.damaged(call)) },
  ].map { builtin in
    let named = Builtin(builtin.signature, summary: builtin.summary, example: builtin.example) { call in
      try naming(call.name) { try builtin.body(call) }
    }
    return builtin.givesWay ? named.givingWay : named
  }
}

/// A call of `backup`, and what its kin share.
private struct BackupCall {
  private let folder: String
  private let session: SessionContext
  private let isForced: Bool
  private let removesOthers: Bool
  private let names: [String]?
  private let conditions: [Vector?]?
  private let paths: [String]?
  /// What to copy: the path of a database, or a query.
  private let directory: String?
  private let code: CodeObject?

  init(_ call: borrowing Call) throws {
    folder = try call.string(0)
    session = call.session
    (directory, code) = (call[1].stringValue, call[1].code)
    isForced = try call.bool(2, default: false)
    removesOthers = try call.bool(4, default: true)
    names = call.has(5) && !call[5].isVoid ? try call.strings(5) : nil
    let hasParts = call.has(6) && !call[6].isVoid
    let isPath =
      hasParts
      && (call[6].stringValue ?? call[6].vector.flatMap { $0.count > 0 ? $0.cell(at: 0).stringValue : nil })?.hasPrefix(
        "/") == true
    paths = isPath ? try call.strings(6).map { $0.split(separator: "/").joined(separator: "/") } : nil
    if hasParts, !isPath {
      conditions =
        try call[6].tuple.map { tuple in
          try (0..<tuple.count).map { level in
            let values = tuple.cell(at: level)
            return values.isVoid ? nil : try values.vector ?? Vector.repeating(values, count: 1)
          }
        } ?? [try call.vectorOrScalar(6)]
    } else {
      conditions = nil
    }
    if call.has(7), !call[7].isVoid, try !call.string(7).isEmpty {
      throw KernelError.unsupported("copies are not encrypted: leave out `keyPath`")
    }
  }

  func run() throws -> Int {
    if let code { return try save(code) }
    guard let directory else {
      throw KernelError.type("a path of a database or metacode of a query is expected")
    }
    let database = try session.databases.database(directory)
    let paths = try conditions.map { try database.paths(with: $0) } ?? self.paths
    let backup = DatabaseBackup(folder, of: database.directory, on: session.host.disk)
    return try (names ?? database.tableNames).reduce(0) { count, name in
      try count
        + backup.save(
          try session.databases.table(name, in: database), in: paths.map { Set($0) }, isForced: isForced,
          removesOthers: removesOthers && paths == nil, time: session.host.clock.wallNanoseconds())
    }
  }

  private func save(_ code: CodeObject) throws -> Int {
    let query = try QueryPartitioning(code, session)
    guard query.keepsRows, let table = try query.databaseTable() else {
      throw KernelError.value("a query of rows of one table on disk is expected, got \(code.displayText)")
    }
    guard let rows = try session.evaluate(code).table?.snapshot else { return 0 }
    return try DatabaseBackup(folder, of: table.database.directory, on: session.host.disk).save(
      table, rows: rows, isForced: isForced, removesOthers: false, time: session.host.clock.wallNanoseconds())
  }

  // MARK: Kin

  static func save(_ call: borrowing Call, _ database: Database, _ names: [String]) throws -> Int {
    let session = call.session
    let backup = DatabaseBackup(try call.string(0), of: database.directory, on: session.host.disk)
    return try names.reduce(0) { count, name in
      try count
        + backup.save(
          try session.databases.table(name, in: database), isForced: false, removesOthers: true,
          time: session.host.clock.wallNanoseconds())
    }
  }

  static func copies(_ call: borrowing Call) throws -> DatabaseBackup {
    DatabaseBackup(try call.string(0), of: try call.string(1), on: call.session.host.disk)
  }

  static func output(_ call: borrowing Call, _ index: Int) throws -> DatabaseTable {
    guard let table = call[index].databaseTable else { throw call.expected(index, "a table of a database on disk") }
    return table
  }

  static func partitions(
    of table: String, _ backup: DatabaseBackup, matching pattern: String
  ) throws -> [DatabaseBackup.Partition] {
    let like = WildcardPattern(pattern, ignoresCase: false)
    let name = backup.directory.split(separator: "/").last.map(String.init) ?? ""
    return try backup.partitions(of: table).filter { partition in
      var texts = ["/" + name + "/" + partition.path, "/" + partition.path]
      return texts.indices.contains { index in texts[index].withUTF8 { like.matches($0) } }
    }
  }

  /// The partition that the third argument names.
  static func partition(_ call: borrowing Call, _ backup: DatabaseBackup) throws -> DatabaseBackup.Partition {
    let path = try call.string(2).split(separator: "/").joined(separator: "/")
    guard let found = try backup.partitions(of: try call.string(3)).first(where: { $0.path == path }) else {
      throw call.invalid(2, "must be the path of a copied partition")
    }
    return found
  }

  static func restore(
    _ backup: DatabaseBackup, _ tables: [(name: String, newName: String)], _ directory: String,
    _ session: SessionContext
  ) throws {
    let parts = try tables.map { name, newName in
      DatabaseBackup.Restoration(
        try backup.partitions(of: name), of: name, as: newName, isForced: true, removesOthers: true)
    }
    try backup.restore(parts, into: directory, session.databases)
  }

  static func table(_ tables: [(database: String, name: String)]) throws -> Table {
    try Table(
      names: ["dbName", "tableName"],
      columns: [try StringVector(tables.map(\.database)), try StringVector(tables.map(\.name))])
  }

  static func migrate(_ call: borrowing Call) throws -> Table {
    let (folder, session) = (try call.string(0), call.session)
    let disk = session.host.disk
    let databases =
      call.has(1) && !call[1].isVoid
      ? [try call.string(1)] : try DatabaseBackup.directories(in: folder, on: disk)
    let wanted = call.has(2) && !call[2].isVoid ? try call.string(2) : nil
    var tables: [(database: String, name: String)] = []
    var errors: [String] = []
    for directory in databases {
      let backup = DatabaseBackup(folder, of: directory, on: disk)
      for name in try wanted.map({ [$0] }) ?? backup.tableNames() {
        let (target, newName) = (try call.string(3, default: directory), try call.string(4, default: name))
        tables.append((target, newName))
        do {
          try restore(backup, [(name, newName)], target, session)
          errors.append("")
        } catch let error as KernelError { errors.append(error.text) }
      }
    }
    let success = try Vector.empty(.bool, capacity: errors.count)
    for error in errors { try success.append(.bool(error.isEmpty)) }
    let names = try table(tables).snapshot
    return try Table(
      names: names.names + ["success", "errorMsg"], columns: names.columns + [success, try StringVector(errors)])
  }

  static func damaged(_ call: borrowing Call) throws -> Table {
    let backup = try copies(call)
    let names = call.has(2) && !call[2].isVoid ? try call.strings(2) : try backup.tableNames()
    let pattern = try call.string(3, default: "%")
    var found: [(table: String, path: String)] = []
    for name in names {
      for partition in try partitions(of: name, backup, matching: pattern) {
        do { _ = try backup.rows(of: name, in: partition) } catch let error as KernelError where error.kind == .io {
          found.append((name, partition.path))
        }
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
