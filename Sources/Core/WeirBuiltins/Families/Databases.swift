import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// Databases: how rows are told apart, in memory and on disk, and the tables in them.
extension StandardCatalog {
  static let databases: [Builtin] =
    databaseConstructors
    + (databasesAndPartitions + databaseChunks + databaseFiles + databasesAndTables).map(namingItself)

  /// The same function; what its kernels refuse names it.
  private static func namingItself(_ builtin: Builtin) -> Builtin {
    Builtin(builtin.signature, aliases: builtin.aliases, wantsArgumentNames: builtin.wantsArgumentNames) { call in
      try naming(call.name) { try builtin.body(call) }
    }
  }

  /// Also of partitions in memory, whose errors have texts of their own.
  private static let databaseConstructors: [Builtin] = [
    Builtin(
      "database([directory], [partitionType], [partitionScheme], [locations], [engine], [atomic], [chunkGranularity])"
    ) { try DatabaseCreation.database($0) },
    Builtin(
      "createPartitionedTable(dbHandle, table, tableName, [partitionColumns], [compressMethods], [sortColumns], [keepDuplicates], [sortKeyMappingFunction], "
        + "[softDelete], [indexes], [latestKeyCache], [compressHashSortKey], [encryptMode], [primaryKey])"
    ) { try DatabaseCreation.partitionedTable($0) },
  ]

  private static let databasesAndTables: [Builtin] = [
    Builtin(
      "createDimensionTable(dbHandle, table, tableName, [compressMethods], [sortColumns], [keepDuplicates], [sortKeyMappingFunction], [softDelete], [indexes], [encryptMode], [primaryKey])",
      aliases: ["createTable"]
    ) { try DatabaseCreation.dimensionTable($0) },
    Builtin("loadTable(database, tableName, [partitions], [memoryMode=false])") { try DatabaseCreation.load($0) }
      .with(.stable),
    Builtin("loadTableBySQL(sql)") { call in try DatabaseCreation.load(query: call) },
    Builtin("existsDatabase(dbUrl)") { call in .bool(try call.session.databases.exists(try call.string(0))) },
    Builtin("existsTable(dbUrl, tableName)") { call in
      guard let (database, _) = try DatabasePaths.split(try call.string(0), call) else { return .bool(false) }
      return .bool(database.tableNames.contains(try call.string(1)))
    },
    Builtin("existsPartition(partitionUrl, [tableName])") { call in
      let databases = call.session.databases
      let exists: Bool? = try databases.listing {
        guard let (database, path) = try DatabasePaths.split(try call.string(0), call), !path.isEmpty, call.has(1),
          !call[1].isVoid, case let name = try call.string(1), database.tableNames.contains(name)
        else { return nil }
        return try databases.table(name, in: database).hasPartition(path)
      }
      return .bool(try DatabasePaths.recorded(exists, call))
    },
    Builtin("getTables(dbHandle)") { call in
      .vector(try StringVector(try DatabasePaths.database(call, 0).tableNames))
    },
    Builtin("dropDatabase(dbDir)", aliases: ["dropDB"]) { call in
      let site: Site = call.session.site
      try call.session.databases.drop(try call.string(0)) { try site.services.willRemove($0) }
      return .missing
    },
    Builtin("dropTable(dbHandle, tableName)") { call in
      let database = try DatabasePaths.database(call, 0)
      let site: Site = call.session.site
      try call.session.databases.dropTable(try call.string(1), in: database) { try site.services.willRemove($0) }
      return .missing
    },
    Builtin("truncate(dbUrl, tableName)") { call in
      let database = try DatabasePaths.database(call, 0)
      try call.session.databases.withTables([try call.string(1)], in: database) { try $0[0].truncate() }
      return .missing
    },
    Builtin("renameTable(dbHandle, tableName, newTableName)") { call in
      let database = try DatabasePaths.database(call, 0)
      return Cell(
        object: try call.session.databases.renameTable(try call.string(1), to: try call.string(2), in: database),
        kind: .resource)
    },
  ]
}

/// Databases as arguments name them.
package enum DatabasePaths {
  /// A database on disk: its handle, or its directory.
  package static func database(_ call: borrowing Call, _ index: Int) throws -> Database {
    if let handle = call[index].databaseHandle {
      guard let database = handle.database else { throw call.expected(index, "a database on disk") }
      try database.refresh()
      return database
    }
    return try call.session.databases.database(try call.string(index))
  }

  /// Whether a path names a file, a directory, a database under `dfs://`, or a partition of it with rows.
  static func exists(_ text: String, _ call: borrowing Call) throws -> Bool {
    guard text.hasPrefix("dfs://") else {
      let file: DataFile = try call.session.dataFile(text)
      return try file.disk.exists(file.path)
    }
    let databases = call.session.databases
    var isDatabase: Bool = false
    let hasPartition: Bool? = try databases.listing {
      guard let (database, path) = try split(text, call) else { return nil }
      isDatabase = path.isEmpty
      if isDatabase { return nil }
      return try database.tableNames.contains { try databases.table($0, in: database).hasPartition(path) }
    }
    // A replay has to see a database that the earlier run has created, since it cannot create that again.
    return try recorded(hasPartition, call) || isDatabase
  }

  /// Whether a partition exists, as the earlier run has seen it if this is a replay.
  /// - Parameter exists: nil if its table or database is missing. A replay must not be led there.
  fileprivate static func recorded(_ exists: Bool?, _ call: borrowing Call) throws -> Bool {
    try call.recordingPartitions { .bool(exists == true) }.asInt64() == 1 && exists != nil
  }

  /// Splits a path into the database and the path of a partition; nil when there is no such database.
  static func split(_ text: String, _ call: borrowing Call) throws -> (Database, path: String)? {
    let databases = call.session.databases
    var words = text.split(separator: "/", omittingEmptySubsequences: false)
    var rest: [Substring] = []
    while words.count >= 3 || !text.hasPrefix("dfs://") && !words.isEmpty {
      let directory = words.joined(separator: "/")
      if directory.isEmpty || directory == "dfs://" { return nil }
      if let database = try databases.existing(directory) {
        return (database, rest.filter { !$0.isEmpty }.joined(separator: "/"))
      }
      rest.insert(words.removeLast(), at: 0)
    }
    return nil
  }
}
