import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// Copies of databases on disk in directories outside of them.
extension AdminCatalog {
  static let backupStatus: [Builtin] = [
    Builtin("getBackupStatus([userName])") { call in .table(try BackupTasks.report(call)) }
  ]

  static let databaseBackups: [Builtin] = [
    Builtin(
      "backup(backupDir, dbPath|sqlObj, [force=false], [parallel=false], [snapshot=true], [tableName], [partition], [keyPath])"
    ) { call in .int(try BackupCall.backup(call)) },
    Builtin("backupHome(dir, [repair=false])") { call in
      let session = call.session
      let name = try call.string(0)
      if let notice = HomeBackup.notice(forTarget: name) { call.warn([notice]) }
      // A backup removes files from its folder.
      let target = try onDisk { try session.host.disk.allowedPath(name, for: .move) }
      let report = try session.site.backUpHome(
        to: target, rereads: try call.bool(1, default: false), session.catalog,
        notify: { session.site.notifyOnce($0) })
      let values = AnyVector(capacity: 4)
      for number in [report.files, report.bytes, report.copiedFiles, report.copiedBytes] { values.push(.long(number)) }
      let keys = try StringVector(["files", "bytes", "copiedFiles", "copiedBytes"])
      return .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: true))
    }.callable(by: .administrators),
    Builtin("backupDB(backupDir, dbPath, [keyPath])") { call in
      let database = try DatabasePaths.database(call, 1)
      return .int(try BackupCall.save(call, database, nil, .database(removesStale: true)))
    },
    Builtin("backupTable(backupDir, dbPath, tableName, [keyPath])") { call in
      let database = try DatabasePaths.database(call, 1)
      return .int(try BackupCall.save(call, database, [try call.string(2)], .tables(removesStale: true)))
    },
    Builtin(
      "restore(backupDir, dbPath, tableName, partition, [force=false], [outputTable], [parallel=false], [snapshot=false], [keyPath])"
    ) { call in .vector(try StringVector(try RestoreCall.partitions(call))) }.callable(by: .unrestricted),
    Builtin("restoreDB(backupDir, dbPath, [newDBPath], [keyPath])") { call in
      let backup = try BackupCall.copies(call)
      let target = try call.string(2, default: backup.directory)
      let names = try backup.tableNames()
      _ = try RestoreCall.run(call, backup, names.map { .init($0, as: $0, .table) }, into: target)
      return .table(try RestoreCall.table(names.map { (target, $0) }))
    }.callable(by: .unrestricted),
    Builtin("restoreTable(backupDir, dbPath, tableName, [newDBPath], [newTableName], [keyPath])") { call in
      let backup = try BackupCall.copies(call)
      let name = try call.string(2)
      let (target, newName) = (try call.string(3, default: backup.directory), try call.string(4, default: name))
      _ = try RestoreCall.run(call, backup, [.init(name, as: newName, .table)], into: target)
      return .table(try RestoreCall.table([(target, newName)]))
    }.callable(by: .unrestricted),
    Builtin("migrate(backupDir, [backupDBPath], [backupTableName], [newDBPath], [newTableName], [keyPath])") { call in
      .table(try RestoreCall.migrate(call))
    }.callable(by: .unrestricted),
    Builtin("loadBackup(backupDir, dbPath, partition, tableName)") { call in
      let backup = try BackupCall.copies(call)
      return .table(Table(try backup.rows(of: try call.string(3), in: try BackupCall.partition(call, backup))))
    },
    Builtin("getBackupList(backupDir, dbPath, tableName)") { call in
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
    Builtin("getBackupMeta(backupDir, dbPath, partition, tableName)") { call in
      let backup = try BackupCall.copies(call)
      let partition = try BackupCall.partition(call, backup)
      let result = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
      let columns = try backup.columns(of: try call.string(3))
      let path: String = backup.directory + "/" + partition.path
      try result.set(.string("schema"), .table(try StandardCatalog.columnDefinitions(columns)))
      try result.set(.string("dfsPath"), .string(path))
      try result.set(.string("rows"), .long(partition.rowCount))
      try result.set(.string("chunkID"), try StandardCatalog.chunkIDs([path]).cell(at: 0))
      try result.set(.string("cid"), .long(partition.version))
      return .dictionary(result)
    },
    Builtin("checkBackup(backupDir, dbPath, [tableName], [partition])") { call in
      .table(try BackupCall.damaged(call))
    },
  ].map { builtin in
    let named = Builtin(builtin.signature) { call in
      try naming(call.name) {
        try call.name.hasPrefix("backup") ? builtin.body(call) : BackupCall.reading(call, builtin)
      }
    }
    if let callers = builtin.callers { _ = named.callable(by: callers) }
    return named
  }
}
