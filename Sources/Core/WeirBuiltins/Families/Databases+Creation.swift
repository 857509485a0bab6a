import WeirQueries
import WeirRuntime
import WeirStorage
import WeirTables

/// What makes databases and tables, and opens them.
enum DatabaseCreation {
  // MARK: database

  static func database(_ call: borrowing Call) throws -> Cell {
    let directory = try call.string(0, default: "")
    let kind = try call.has(1) && !call[1].isVoid ? schemeKind(call) : nil
    guard !directory.isEmpty else { return try memory(call, kind) }
    return try naming(call.name) { try stored(call, directory, kind) }
  }

  private static func stored(_ call: borrowing Call, _ directory: String, _ kind: SchemeKind?) throws -> Cell {
    let scheme = call.has(2) && !call[2].isVoid
    guard (kind != nil) == scheme else {
      throw KernelError.arguments("database: `partitionType` and `partitionScheme` must be given together")
    }
    let levels = try kind.map { try self.levels(call, $0) } ?? []
    let sequence = kind == .sequence ? try sequenceCount(call, directory) : nil
    let engine = try word(call, 4)
    let atomicity = try word(call, 5)
    let granularity = try word(call, 6)
    if kind != nil { try checkLocations(call, levels) }
    let database = try call.session.databases.make(
      directory, levels: levels, sequenceCount: sequence, engine: engine, atomicity: atomicity,
      granularity: granularity, hintIfUnlike: call.session.memoryHint)
    if kind == nil { try checkLocations(call, database.levels.map(\.scheme)) }
    if let granularity, granularity.uppercased() != database.granularity {
      try call.warnOfIgnored(["chunkGranularity"], "\(database.directory) exists, with \(database.granularity)")
    }
    return Cell(object: DatabaseHandle(database), kind: .resource)
  }

  private enum SchemeKind: Equatable {
    case sequence, composite
    case plain(PartitionScheme.Kind)
  }

  /// The numbers of the constants `SEQ` and `COMPO`.
  private static let (sequenceType, compositeType) = (0, 4)

  private static func schemeKind(_ call: borrowing Call) throws -> SchemeKind {
    guard call[1].stringValue == nil else {
      throw call.expected(1, "VALUE, RANGE, LIST, HASH, COMPO or SEQ", hint: "write these words without quotes")
    }
    let number = try call.int(1)
    if number == sequenceType { return .sequence }
    if number == compositeType { return .composite }
    guard let kind = PartitionScheme.Kind(rawValue: number) else {
      throw call.invalid(1, "must be VALUE, RANGE, LIST, HASH, COMPO or SEQ")
    }
    return .plain(kind)
  }

  private static func memory(_ call: borrowing Call, _ kind: SchemeKind?) throws -> Cell {
    guard let kind, call.has(2) else {
      throw KernelError.arguments("database: a database in memory needs `partitionType` and `partitionScheme`")
    }
    for (parameter, usual) in [("engine", "OLAP"), ("atomic", "TRANS"), ("chunkGranularity", "TABLE")] {
      let index: Int = call.index(of: parameter)
      guard call.has(index), call[index].stringValue?.uppercased() != usual else { continue }
      try call.warnOfIgnored([parameter], "only the call that names a directory sets it")
    }
    switch kind {
    case .composite: throw KernelError.unsupported("Composite partitioning is not supported for in-memory tables.")
    case .sequence: throw KernelError.unsupported("SEQ is for databases on disk at a path of their own.")
    case .plain(let kind): return Cell(object: DatabaseHandle(try scheme(call, kind)), kind: .resource)
    }
  }

  private static func scheme(_ call: borrowing Call, _ kind: PartitionScheme.Kind) throws -> PartitionScheme {
    // `SYMBOL:20` for HASH.
    guard let scheme = call[2].vector ?? (kind == .hash ? call[2].pair?.elements : nil) else {
      throw call.expected(2, "a vector or tuple")
    }
    return try PartitionScheme(kind, scheme.sharingHeader())
  }

  private static func levels(_ call: borrowing Call, _ kind: SchemeKind) throws -> [PartitionScheme] {
    switch kind {
    case .sequence: return []
    case .plain(let kind): return [try scheme(call, kind)]
    case .composite:
      guard let handles = call[2].tuple, (2...3).contains(handles.count) else {
        throw call.expected(2, "a tuple of two or three handles made with database(, …)")
      }
      return try (0..<handles.count).map { index in
        let handle = handles.cell(at: index).databaseHandle
        if let scheme = handle?.scheme { return scheme }
        guard let levels = handle?.database?.levels, levels.count == 1 else {
          throw call.invalid(2, "must have handles of databases with one level of partitions")
        }
        return levels[0].scheme
      }
    }
  }

  private static let sequenceMax = 65_536

  private static func sequenceCount(_ call: borrowing Call, _ directory: String) throws -> Int {
    guard !directory.hasPrefix("dfs://") else {
      throw KernelError.unsupported("SEQ is for databases on disk at a path of their own.")
    }
    let count = try call.int(2)
    guard (1...sequenceMax).contains(count) else {
      throw call.invalid(2, "must be 1 to \(sequenceMax) partitions, got \(count)")
    }
    return count
  }

  /// Nil where it is left out.
  private static func word(_ call: borrowing Call, _ index: Int) throws -> String? {
    call.has(index) && !call[index].isVoid ? try call.string(index) : nil
  }

  /// Partitions lie where the process runs; the list is looked at for its length only.
  private static func checkLocations(_ call: borrowing Call, _ levels: [PartitionScheme]) throws {
    guard call.has(3), !call[3].isVoid else { return }
    let count = try call.vector(3).count
    let partitions = levels.reduce(1) { $0 * $1.count }
    guard count == partitions else {
      throw call.invalid(3, "must name a place for each of the \(partitions) partitions, got \(count)")
    }
  }

  // MARK: Tables

  static func partitionedTable(_ call: borrowing Call) throws -> Cell {
    guard let handle = call[0].databaseHandle else { throw call.expected(0, "a database") }
    let columns = call.has(3) && !call[3].isVoid ? try call.strings(3) : []
    if let scheme = handle.scheme {
      guard columns.count == 1 else {
        throw KernelError.arguments(
          "createPartitionedTable: a table in memory is partitioned by one column, got \(columns.count)")
      }
      try call.warnOfIgnored(["sortColumns", "keepDuplicates", "primaryKey", "encryptMode"], "the table is in memory")
      return Cell(object: try partitioned(call, scheme, by: columns[0]), kind: .resource)
    }
    return try naming(call.name) { try storedPartitionedTable(call, columns) }
  }

  private static func storedPartitionedTable(_ call: borrowing Call, _ columns: [String]) throws -> Cell {
    let database = try DatabasePaths.database(call, 0)
    guard database.sequenceCount == nil else {
      throw KernelError.unsupported("createPartitionedTable: a SEQ database is filled by loadTextEx")
    }
    guard !database.levels.isEmpty else {
      throw KernelError.unsupported(
        "createPartitionedTable: \(database.directory) has no partitions, use createTable or saveTable")
    }
    guard !columns.isEmpty else {
      throw KernelError.arguments("createPartitionedTable: `partitionColumns` is needed for a table on disk")
    }
    return try make(call, database, columns, sort: 5, encryption: 12)
  }

  static func dimensionTable(_ call: borrowing Call) throws -> Cell {
    guard call[0].databaseHandle != nil else { throw call.expected(0, "a database") }
    return try make(call, try DatabasePaths.database(call, 0), [], sort: 4, encryption: 9)
  }

  private static func make(
    _ call: borrowing Call, _ database: Database, _ columns: [String], sort: Int, encryption: Int
  ) throws -> Cell {
    let template = try model(call).memorySnapshot
    let name = try call.string(2)
    var options = StoredTableOptions()
    options.encryptMode = try call.string(encryption, default: options.encryptMode)
    // Without its name, the primary key stands at the position of `sortColumns`.
    if call.isGiven(sort) { options.sortColumns = try call.strings(sort) }
    let key = call.index(of: "primaryKey")
    if call.isGiven(key) {
      guard database.engine != "OLAP", options.sortColumns.isEmpty else {
        throw call.invalid(key, "needs the engine PKEY, and no `sortColumns`")
      }
      // For the engine TSDB, it is another name of `sortColumns`.
      let names: [String] = try call.strings(key)
      if database.hasPrimaryKeys { options.primaryKey = names } else { options.sortColumns = names }
    }
    options.duplicates = try duplicates(call, sort + 1)
    let warnings = try options.check(for: name, in: database, call.session)
    if !database.hasPrimaryKeys { try check(options.sortColumns, of: template, call) }
    let hasMappings = call.has(sort + 2) && !call[sort + 2].isVoid
    let partitioning = try call.session.partitioning(columns, of: template)
    let definition = try TableDefinition(
      shape: template, partitionColumns: partitioning.columns, functions: partitioning.functions,
      sortColumns: options.keyColumns, duplicates: options.duplicates ?? .all,
      sortKeyMappings: hasMappings ? try TableDefinition.sortKeyMappings(call[sort + 2]) : [])
    if database.hasPrimaryKeys, call.has(sort + 4), !call[sort + 4].isVoid {
      guard let indexes = call[sort + 4].dictionary else { throw call.expected(sort + 4, "a dictionary") }
      let (names, kinds) = (try indexes.keys, try indexes.values)
      for row in 0..<names.count { try definition.checkIndex(kinds.text(at: row), on: names.text(at: row)) }
    }
    let table = try call.session.databases.makeTable(name, definition, in: database)
    call.warn(warnings)
    return Cell(object: table, kind: .resource)
  }

  /// The table whose columns a new table gets. It may be a partitioned table.
  private static func model(_ call: borrowing Call) throws -> Table {
    guard let shape = try call[1].segmentedTable?.columnShape() else { return try call.table(1) }
    return Table(try TableSnapshot(names: shape.names, columns: shape.columns.map { $0.slice(0, 0) }))
  }

  /// The last of several sort columns orders the rows within a key of the others.
  static func check(_ sortColumns: [String], of table: TableSnapshot, _ call: borrowing Call) throws {
    for (position, name) in sortColumns.enumerated() {
      let isIndex = position < sortColumns.count - 1
      let type = table.columns[try Table.require(name, in: table)].type
      if !isIndex, position > 0, !type.isTemporal, type.category != .integral {
        throw KernelError.type(
          "\(call.name): the last sort column `\(name)` must be temporal or an integer, not \(type.name)")
      }
    }
  }

  /// The constants FIRST, LAST and ALL, or their names.
  private static func duplicates(_ call: borrowing Call, _ index: Int) throws -> DuplicatePolicy? {
    guard call.isGiven(index) else { return nil }
    guard let policy = DuplicatePolicy(designator: call[index]) else {
      throw call.invalid(index, "must be ALL, LAST or FIRST")
    }
    return policy
  }

  private static func partitioned(
    _ call: borrowing Call, _ scheme: PartitionScheme, by column: String
  ) throws -> PartitionedTable {
    let discards: Bool = call.discardsStrayRows(of: scheme)
    guard let tuple = call[1].tuple else {
      let template = try model(call)
      guard !template.kind.isStream, template.kind != .multiVersion else {
        throw KernelError.value("The number of tables must equal the number of partitions.")
      }
      return try PartitionedTable(scheme, like: template, column: column, discards: discards)
    }
    let tables = try (0..<tuple.count).map { place in
      guard let table = tuple.cell(at: place).table else { throw call.expected(1, "a table or a tuple of tables") }
      return table
    }
    return try PartitionedTable(scheme, parts: tables, column: column, discards: discards)
  }

  // MARK: loadTable

  static func load(query call: borrowing Call) throws -> Cell {
    guard let code = call[0].code else { throw call.expected(0, "metacode of a query") }
    let query = try QueryPartitioning(code, call.session)
    guard query.keepsRows else {
      throw call.invalid(0, "must have no `top`, `limit`, `group by`, `context by` and `order by`")
    }
    guard let rows = try call.session.evaluate(code).table else { throw call.expected(0, "a query that gives a table") }
    return try partitionedLike(try query.levels(), rows)
  }

  /// Rows as a table of one level of partitions; as a plain table where there are more levels, or the column is not
  /// among them.
  private static func partitionedLike(_ levels: [PartitionLevel], _ rows: Table) throws -> Cell {
    let shape = rows.snapshot
    guard levels.count == 1, let column = shape.columnIndex(levels[0].column),
      levels[0].scheme.fits(shape.columns[column])
    else { return .table(rows) }
    let memory = try PartitionedTable(try levels[0].scheme.inReadingOrder(), like: rows, column: levels[0].column)
    try memory.append(shape.columns)
    return Cell(object: memory, kind: .resource)
  }

  static func load(_ call: borrowing Call) throws -> Cell {
    var database = try DatabasePaths.database(call, 0)
    // A script may keep its handle while it drops the database and creates it again.
    if database.isDropped { database = try call.session.databases.database(database.directory) }
    let table = try call.session.databases.table(try call.string(1), in: database)
    let wantsSome = call.has(2) && !call[2].isVoid
    guard try wantsSome || call.bool(3, default: false) else { return Cell(object: table, kind: .resource) }
    guard !database.directory.hasPrefix("dfs://") else {
      throw KernelError.unsupported(
        "loadTable: `partitions` and `memoryMode` are for local databases; a query with conditions loads some partitions of \(database.directory)"
      )
    }
    let paths = wantsSome ? try database.paths(with: [try call.vectorOrScalar(2)]) : nil
    let rows = Table(try table.rows(in: paths))
    return paths == nil ? try partitionedLike(try table.partitions().levels, rows) : .table(rows)
  }
}
