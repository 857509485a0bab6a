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
    ) { call in .int(try BackupCall.backup(call)) }.givingWay,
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
      return .int(try BackupCall.save(call, database, database.tableNames, .database(removesStale: true)))
    },
    Builtin(
      "backupTable(backupDir, dbPath, tableName, [keyPath])", summary: "Copies the changed partitions of a table.",
      example: example("backupTable(folder, \"dfs://weirExample\", `pt)\nexists(folder)", gives: "true")
    ) { call in
      let database = try DatabasePaths.database(call, 1)
      return .int(try BackupCall.save(call, database, [try call.string(2)], .tables(removesStale: true)))
    },
    Builtin(
      "restore(backupDir, dbPath, tableName, partition, [force=false], [outputTable], [parallel=false], [snapshot=false], [keyPath])",
      summary:
        "Replaces partitions of a table by their copies, unless `force` only those that differ; copies of a query's rows are appended to `outputTable`. Answers the paths. In `partition` `%` stands for any characters, `?` for one.",
      example: example(
        "backup(folder, \"dfs://weirExample\", true)\ndelete from example where id > 1\nrestore(folder, \"dfs://weirExample\", `pt, \"%\", true)\nexec v from loadTable(\"dfs://weirExample\", `pt)",
        gives: "[4,5,6]")
    ) { call in .vector(try StringVector(try RestoreCall.partitions(call))) }.givingWay,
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
      _ = try RestoreCall.run(call, backup, names.map { .init($0, as: $0, .table) }, into: target)
      return .table(try RestoreCall.table(names.map { (target, $0) }))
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
      _ = try RestoreCall.run(call, backup, [.init(name, as: newName, .table)], into: target)
      return .table(try RestoreCall.table([(target, newName)]))
    },
    Builtin(
      "migrate(backupDir, [backupDBPath], [backupTableName], [newDBPath], [newTableName], [keyPath])",
      summary:
        "Restores all copies of a directory, of a database or of a table; answers for each table whether it went.",
      example: example(
        "backupDB(folder, \"dfs://weirExample\")\ndropDatabase(\"dfs://weirExample\")\nexec success from migrate(folder, \"dfs://weirExample\")",
        gives: "[true]")
    ) { call in .table(try RestoreCall.migrate(call)) }.givingWay,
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
