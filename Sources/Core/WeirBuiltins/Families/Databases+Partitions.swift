import WeirQueries
import WeirRuntime
import WeirStorage
import WeirTables

// Partitions of databases on disk, and what is known of them.
extension StandardCatalog {
  static let databasesAndPartitions: [Builtin] = [
    Builtin("addValuePartitions(dbHandle, newValues, [level=0], [locations])") { call in
      let database = try DatabasePaths.database(call, 0)
      let (values, level): (Vector, Int) = (try call.vectorOrScalar(1), try call.int(2, default: 0))
      let subject: String = "\(database.directory) \(level) \(WriteRound.checksum(of: [values]))"
      return .int(try WriteRound.changingDefinition(subject, state: 0) { try database.add(values: values, at: level) })
    },
    Builtin("addRangePartitions(dbHandle, newRanges, [level=0], [locations])") { call in
      let database = try DatabasePaths.database(call, 0)
      let (borders, level): (Vector, Int) = (try call.vector(1), try call.int(2, default: 0))
      let ranges: Int = database.levels.reduce(0) { $0 + ($1.scheme.kind == .range ? $1.scheme.count : 0) }
      let subject: String = "\(database.directory) \(level) \(WriteRound.checksum(of: [borders]))"
      return .int(
        try WriteRound.changingDefinition(subject, state: ranges) { try database.add(borders: borders, at: level) })
    },
    Builtin("dropPartition(dbHandle, partitionPaths, [tableName], [forceDelete=false], [deleteSchema=false])") { call in
      try PartitionDropping.run(call)
      return .missing
    },
    Builtin("getClusterDFSDatabases([includeSysDb])", aliases: ["getDFSDatabases"]) { call in
      .vector(try StringVector(try call.session.databases.directories()))
    },
    Builtin("getClusterDFSTables([includeSysTable])", aliases: ["getDFSTables"]) { call in
      .vector(try StringVector(try call.session.databases.all().flatMap(tablePaths)))
    },
    Builtin("listTables(dbUrl)") { call in
      let database = try DatabasePaths.database(call, 0)
      let databases = call.session.databases
      let tables: [(name: String, number: Int)] = try databases.listing {
        try database.tableNames.map { ($0, try databases.table($0, in: database).number) }
      }
      return .table(
        try Table(
          names: ["tableName", "physicalIndex"],
          columns: [
            try StringVector(tables.map(\.name)), try StringVector(tables.map { String($0.number) }),
          ]))
    },
    Builtin("getAllDBs()") { call in
      let databases = call.session.databases
      let result = try DictionaryObject(keyType: .string, valueType: .any)
      for database in try databases.all() {
        let name = String(database.directory.dropFirst("dfs://".count))
        try result.set(.string(name), .vector(try StringVector(database.tableNames)))
      }
      return .dictionary(result)
    },
    Builtin("getDFSTablesByDatabase(directory)") { call in
      .vector(try StringVector(tablePaths(try DatabasePaths.database(call, 0))))
    },
    Builtin("getTablet(table, partition)") { call in
      guard let table = call[0].partitionedTable else { throw call.expected(0, "a partitioned table in memory") }
      let places = try table.scheme.partitions(of: try call.vectorOrScalar(1))
      guard !places.contains(-1) else { throw call.invalid(1, "must be values that belong to partitions") }
      let tables = AnyVector(capacity: places.count)
      for place in places {
        let rows = table.parts[place].snapshot
        tables.push(.table(try Table(names: rows.names, columns: rows.columns.map { $0.sharingHeader() })))
      }
      return call[1].vector == nil ? tables.cell(at: 0) : .vector(tables)
    },
    Builtin("partition(partitionCol, keys)") { _ in throw PartitionCondition.misplaced },
    Builtin("sample(partitionCol, size)") { _ in throw PartitionCondition.misplaced },
    Builtin("setColumnComment(table, columnComments)") { call in
      guard let dictionary = call[1].dictionary else {
        throw call.expected(1, "a dictionary from column names to comments")
      }
      let (keys, values) = (try dictionary.keys, try dictionary.values)
      var comments: [String: String] = [:]
      for index in 0..<keys.count {
        guard let comment = values.cell(at: index).stringValue else {
          throw call.invalid(1, "must have comments that are strings")
        }
        comments[keys.text(at: index)] = comment
      }
      if let stored = call[0].databaseTable {
        try stored.setComments(comments)
      } else {
        try call.table(0).setComments(comments)
      }
      return .missing
    },
    Builtin("setTableComment(table, comment)") { call in
      guard let table = call[0].databaseTable else { throw call.expected(0, "a table of a database on disk") }
      let comment = try call.string(1)
      guard comment.utf8.count <= commentBytesMax else {
        throw call.invalid(1, "must have at most \(commentBytesMax) bytes")
      }
      try table.setComment(comment)
      return .missing
    },
  ]

  private static var commentBytesMax: Int { 4096 }

  private static func tablePaths(_ database: Database) -> [String] {
    database.tableNames.map { database.directory + "/" + $0 }
  }
}

private enum PartitionDropping {
  static func run(_ call: borrowing Call) throws {
    let database = try DatabasePaths.database(call, 0)
    let isNamed = call.has(2) && !call[2].isVoid
    guard isNamed || database.granularity == "DATABASE" else {
      throw KernelError.arguments(
        "dropPartition: `tableName` is needed, because each table of \(database.directory) has partitions of its own")
    }
    let names = isNamed ? [try call.string(2)] : database.tableNames
    let tables = try names.map { try call.session.databases.table($0, in: database) }
    let argument = try PartitionArgument(call, 1, of: database)
    let (paths, conditions) = (argument.paths, argument.conditions)
    let databases = call.session.databases
    guard try call.bool(4, default: false) else {
      return try databases.dropPartitions(paths, of: tables, in: database, values: nil)
    }
    guard database.tableNames.count == 1, let values = conditions?.first ?? nil,
      conditions?.dropFirst().allSatisfy({ $0 == nil }) ?? false
    else {
      throw KernelError.value(
        "dropPartition: `deleteSchema` is for a database of one table, and values of its first level")
    }
    try databases.dropPartitions(paths, of: tables, in: database, values: values)
  }
}
