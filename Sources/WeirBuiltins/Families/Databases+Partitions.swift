import WeirRuntime
import WeirStorage
import WeirTables

// Partitions of databases on disk, and what is known of them.
extension StandardCatalog {
  static let databasesAndPartitions: [Builtin] = [
    Builtin(
      "addValuePartitions(dbHandle, newValues, [level=0], [locations])",
      summary: "Adds values to a VALUE scheme; answers how many are new.",
      example: DatabaseExample.example("addValuePartitions(database(\"dfs://weirExample\"), 3 4 5)", gives: "2")
    ) { call in
      let database = try DatabasePaths.database(call, 0)
      return .int(try database.add(values: try call.vectorOrScalar(1), at: try call.int(2, default: 0)))
    },
    Builtin(
      "addRangePartitions(dbHandle, newRanges, [level=0], [locations])",
      summary:
        "Adds ranges behind the last one of a RANGE scheme: the first border is the last that there is; answers how many.",
      example: Example(
        "if (existsDatabase(\"dfs://weirExample\")) dropDatabase(\"dfs://weirExample\")\ndb = database(\"dfs://weirExample\", RANGE, 0 10 20)\nn = addRangePartitions(db, 20 30 40)\ndropDatabase(\"dfs://weirExample\")\nn",
        gives: "2")
    ) { call in
      let database = try DatabasePaths.database(call, 0)
      return .int(try database.add(borders: try call.vector(1), at: try call.int(2, default: 0)))
    },
    Builtin(
      "dropPartition(dbHandle, partitionPaths, [tableName], [forceDelete=false], [deleteSchema=false])",
      summary:
        "Removes the rows of partitions, given as paths such as \"/20180801/Key0\" or as values that lie in them; a tuple has values for each level. Of all tables only where `chunkGranularity` is DATABASE.",
      example: DatabaseExample.example(
        "dropPartition(database(\"dfs://weirExample\"), 2 3, `pt)\nselect * from example", gives: "id v\n-- -\n1  4")
    ) { call in
      try PartitionDropping.run(call)
      return .missing
    },
    Builtin(
      "getClusterDFSDatabases([includeSysDb])", aliases: ["getDFSDatabases"],
      summary: "The databases under the home directory.",
      example: DatabaseExample.example("\"dfs://weirExample\" in getClusterDFSDatabases()", gives: "true")
    ) { call in .vector(try StringVector(try call.session.databases.directories())) },
    Builtin(
      "getClusterDFSTables([includeSysTable])", summary: "The tables of the databases under the home directory.",
      example: DatabaseExample.example("\"dfs://weirExample/pt\" in getClusterDFSTables()", gives: "true")
    ) { call in
      let databases = call.session.databases
      return .vector(try StringVector(try databases.directories().flatMap { tablePaths(try databases.database($0)) }))
    },
    Builtin(
      "listTables(dbUrl)", summary: "The tables of a database on disk, and the numbers that its files have of them.",
      example: DatabaseExample.example(
        "listTables(\"dfs://weirExample\")", gives: "tableName physicalIndex\n--------- -------------\npt        1")
    ) { call in
      let database = try DatabasePaths.database(call, 0)
      let tables = try database.tableNames.map { try call.session.databases.table($0, in: database) }
      return .table(
        try Table(
          names: ["tableName", "physicalIndex"],
          columns: [
            try StringVector(database.tableNames), try StringVector(tables.map { String($0.number) }),
          ]))
    },
    Builtin(
      "getAllDBs()", summary: "The databases under the home directory without `dfs://`, each with its tables.",
      example: DatabaseExample.example("getAllDBs()[\"weirExample\"]", gives: "[\"pt\"]")
    ) { call in
      let databases = call.session.databases
      let result = try DictionaryObject(keyType: .string, valueType: .any)
      for directory in try databases.directories() {
        let names = try databases.database(directory).tableNames
        try result.set(.string(String(directory.dropFirst("dfs://".count))), .vector(try StringVector(names)))
      }
      return .dictionary(result)
    },
    Builtin(
      "getDFSTablesByDatabase(directory)", summary: "The tables of a database on disk, each with the directory.",
      example: DatabaseExample.example(
        "getDFSTablesByDatabase(\"dfs://weirExample\")", gives: "[\"dfs://weirExample/pt\"]")
    ) { call in .vector(try StringVector(tablePaths(try DatabasePaths.database(call, 0)))) },
    Builtin(
      "getTablet(table, partition)",
      summary: "The rows of the partition in memory that a value belongs to, as a table; for a vector a tuple of them.",
      example: Example(
        "pt = createPartitionedTable(database(\"\", RANGE, 0 10 20), table(1:0, `id`v, [INT, INT]), `pt, `id)\n"
          + "pt.append!(table(5 15 as id, 1 2 as v))\ngetTablet(pt, 7)",
        gives: "id v\n-- -\n5  1")
    ) { call in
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
    Builtin(
      "partition(partitionCol, keys)",
      summary:
        "In `where`, chosen partitions of a table: the values of a VALUE scheme, or numbers from 0 for any other.",
      example: DatabaseExample.example(
        "exec v from loadTable(\"dfs://weirExample\", `pt) where partition(id, 2 3)", gives: "[5,6]")
    ) { _ in throw PartitionCondition.misplaced },
    Builtin(
      "sample(partitionCol, size)",
      summary: "In `where`: some partitions, drawn by chance; `size` is their number or, below 1, their share.",
      example: DatabaseExample.example(
        "exec count(*) > 0 from loadTable(\"dfs://weirExample\", `pt) where sample(id, 1)", gives: "true")
    ) { _ in throw PartitionCondition.misplaced },
    Builtin(
      "setColumnComment(table, columnComments)",
      summary: "Says what columns of a table on disk or an MVCC table mean, by name; `schema` shows it.",
      example: Example(
        """
        t = mvccTable(1 2 as id)
        setColumnComment(t, {id: "of the sensor"})
        exec comment from schema(t).colDefs
        """, gives: "[\"of the sensor\"]")
    ) { call in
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
    Builtin(
      "setTableComment(table, comment)", summary: "Says what a table on disk is for, which `schema` shows.",
      example: DatabaseExample.example(
        "setTableComment(example, \"all sales\")\nschema(loadTable(\"dfs://weirExample\", `pt))[\"tableComment\"]",
        gives: "all sales")
    ) { call in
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
