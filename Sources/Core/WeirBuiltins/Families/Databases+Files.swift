import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirStorage
import WeirTables

// Whole tables and text files into databases on disk.
extension StandardCatalog {
  static let databaseFiles: [Builtin] = [
    Builtin(
      "saveTable(dbHandle, table, [tableName], [append=false], [compression=false])", wantsArgumentNames: true
    ) { call in
      let rows = try call.table(1).snapshotForQuery()
      guard let name = call.has(2) && !call[2].isVoid ? try call.string(2) : call.argumentName(1) else {
        throw KernelError.arguments("saveTable: `tableName` is needed for a table without a name")
      }
      let appends = try call.bool(3, default: false)
      if let folder = call[0].stringValue, !folder.isEmpty, !folder.hasPrefix("dfs://"),
        try !call.session.databases.exists(folder)
      {
        try DatabaseCatalog.requireTableName(name)
        _ = try call.session.databases.make(folder, levels: [])
      }
      let database = try DatabasePaths.database(call, 0)
      try call.session.databases.save(rows, as: name, in: database, appends: appends)
      return .missing
    },
    Builtin("savePartition(dbHandle, table, tableName, [compression=true])") { call in
      let database = try DatabasePaths.database(call, 0)
      let rows = try call.table(1)
      _ = try call.bool(3, default: true)
      let table = try call.session.databases.table(try call.string(2), in: database)
      try call.session.checkColumnOrder(rows.columnNames, into: table, at: call.span)
      _ = try rows.retainedRows()?.append(to: table, in: call.session) ?? table.append(rows.columns)
      return .missing
    },
    Builtin("saveDatabase(dbHandle)") { call in
      _ = try DatabasePaths.database(call, 0)
      return .missing
    },
    Builtin(
      "loadTextEx(dbHandle, [tableName], [partitionColumns], [filename], [delimiter], [schema], [skipRows=0], [transform], [sortColumns], [atomic=false], [arrayDelimiter], "
        + "[containHeader], [arrayMarker], [sheet], [nullPadding], [mutable rejects], [nullValues], [trim], "
        + "[keepEmptyRows=false], [encoding], [recordPath])"
    ) { call in
      try DatabaseLoading.text(call)
    },
  ]
}

/// Loads a file into a table of a database. The first three arguments of a call are `dbHandle`, `tableName` and
/// `partitionColumns`.
package enum DatabaseLoading {
  /// The partitioning columns of a new table whose schemes need strings, in lower case; none under `transform`.
  static func textKeys(_ call: borrowing Call) throws -> [String] {
    guard !hasTransform(call), call.isGiven(2), let handle = call[0].databaseHandle else { return [] }
    let schemes: [PartitionScheme] = handle.scheme.map { [$0] } ?? handle.database?.levels.map(\.scheme) ?? []
    return zip(try call.strings(2), schemes).filter { $1.type.isLiteral }.map { $0.0.lowercased() }
  }

  static func text(_ call: borrowing Call) throws -> Cell {
    try load(call, sortColumns: 8) { try records(call, for: nil) } withRecords: { database, target, body in
      try withRecords(call, in: database, for: target, body)
    }
  }

  /// Loads a file that has its own parts. A database on disk holds one of them in memory at a time, unless it is SEQ.
  /// - Parameter count: at least 1.
  package static func parts(
    _ call: borrowing Call, count: Int, read: @escaping (_ part: Int) throws -> TableSnapshot
  ) throws -> Cell {
    func whole() throws -> Table {
      let first: TableSnapshot = try read(0)
      let all = try Table(names: first.names, columns: first.columns.map { $0.sharingHeader() })
      for index in 1..<count { _ = try all.append(ordered(try read(index), as: first.names)) }
      return all
    }
    return try load(call, sortColumns: nil, whole: whole) { database, _, body in
      try body(count == 1 || database.sequenceCount != nil ? .whole(try whole()) : .parts(count, read))
    }
  }

  /// - Parameters:
  ///   - sortColumns: the index of that argument.
  ///   - whole: reads all records, for a database in memory.
  ///   - withRecords: passes the records to a function. It gets the columns of the table, if that exists.
  @inline(never)
  private static func load(
    _ call: borrowing Call, sortColumns: Int?, whole: () throws -> Table,
    withRecords: (Database, TableSnapshot?, (Records) throws -> DatabaseTable) throws -> DatabaseTable
  ) throws -> Cell {
    guard let handle = call[0].databaseHandle else { throw call.expected(0, "a database") }
    let name = try call.string(1, default: "")
    let columns = call.has(2) && !call[2].isVoid ? try call.strings(2).filter { !$0.isEmpty } : []
    if let scheme = handle.scheme {
      let rows = try whole()
      guard columns.count == 1 else {
        throw KernelError.arguments("a table in memory is partitioned by one column, got \(columns.count)")
      }
      if sortColumns != nil { try call.warnOfIgnored(["sortColumns"], "the table is in memory") }
      let table = try PartitionedTable(
        scheme, like: rows, column: columns[0], discards: call.discardsStrayRows(of: scheme))
      try table.append(rows.snapshot.columns)
      return Cell(object: table, kind: .resource)
    }
    let database = try DatabasePaths.database(call, 0)
    guard !name.isEmpty else { throw KernelError.arguments("`tableName` is needed for a database on disk") }
    let databases = call.session.databases
    let made = try databases.reserving(database.tableNames.contains(name) ? [] : [name], in: database) {
      () -> DatabaseTable? in
      guard !database.tableNames.contains(name) else { return nil }
      return try withRecords(database, nil) { records in
        try databases.commit(in: database) { commit in
          try fill(call, with: records, in: database) { first in
            try commit.create(name, try Self.definition(call, database, columns, sortColumns, first))
          }
        }
      }
    }
    if let made { return Cell(object: made, kind: .resource) }
    let present = try databases.table(name, in: database)
    try warnOfOtherColumns(call, present.definition, of: name, hasSortColumns: sortColumns != nil)
    let table = try withRecords(database, try present.columnShape()) { records in
      try fill(call, with: records, in: database) { _ in present }
    }
    return Cell(object: table, kind: .resource)
  }

  /// Refuses numbers and times for a string column of the existing table, if it has only nulls so far.
  static func refuseIfOnlyNulls(_ column: Int, _ call: borrowing Call) throws {
    let table: DatabaseTable = try call.session.databases.table(try call.string(1), in: DatabasePaths.database(call, 0))
    guard try AccessGate.permits(.read, to: table.secured) else { return }
    let view: any PartitionView = try table.partitions()
    let filled: [Int] = (0..<view.count).filter { view.rowCount(of: $0) > 0 }
    guard !filled.isEmpty else { return }
    // A damaged partition does not keep others from being written, and is reported when a query reads it.
    let hasOnlyNulls: Bool = filled.reversed().allSatisfy { (try? view.open($0).column(column).hasOnlyNulls) ?? false }
    guard hasOnlyNulls else { return }
    let name: String = view.shape.names[column]
    throw KernelError(
      refusing: .nullColumn, "the file has numbers or times for the string column `\(name)`, which has only nulls",
      spelling: "a file's empty column is read as strings; give the type of the column in a `schema`")
  }

  /// An existing table keeps its own partitioning and sort columns.
  private static func warnOfOtherColumns(
    _ call: borrowing Call, _ table: TableDefinition, of name: String, hasSortColumns: Bool
  ) throws {
    let partitioning = zip(table.partitionColumns, table.partitionFunctions).map { $1?.call ?? $0 }
    let lists: [(String, [String])] = [("partitionColumns", partitioning), ("sortColumns", table.sortColumns)]
    for (parameter, own) in lists.prefix(hasSortColumns ? 2 : 1) {
      let index = call.index(of: parameter)
      let given = call.isGiven(index) ? try call.strings(index).filter { !$0.isEmpty } : []
      guard !given.isEmpty, given.map({ $0.lowercased() }) != own.map({ $0.lowercased() }) else { continue }
      try call.warnOfIgnored([parameter], "the table \(name) exists, with (\(own.joined(separator: ", ")))")
    }
  }

  private enum Records {
    case whole(Table)
    case batches(TextBatches)
    case parts(Int, (Int) throws -> TableSnapshot)
  }

  /// Reads large files in batches. `body` is called again when a late cell has widened a type.
  private static func withRecords(
    _ call: borrowing Call, in database: Database, for target: TableSnapshot?,
    _ body: (Records) throws -> DatabaseTable
  ) throws -> DatabaseTable {
    func whole() throws -> DatabaseTable { try body(.whole(try records(call, for: target))) }
    // A SEQ database divides the number of all rows, and `transform` may look at several.
    guard database.sequenceCount == nil, !hasTransform(call) else { return try whole() }
    return try call.session.holdingFile(try call.string(TextArguments.Places.loadTextEx.path)) { _ in
      guard let batches = try TextArguments.batches(call, .loadTextEx, for: target) else { return try whole() }
      let table: DatabaseTable
      do { table = try batches.untilTypesFit { try body(.batches(batches)) } } catch let failure as KernelError
        where failure.cause == .spillFailure || failure.cause == .diskFull
      {
        // Batches need room on disk besides that of the table.
        do { return try whole() } catch  where error.isOutOfMemory { throw failure }
      }
      try TextArguments.store(batches.faults.rejects, call, .loadTextEx)
      return table
    }
  }

  /// Appends the records in one commit.
  /// - Parameter open: is given the first records, and gives the table.
  private static func fill(
    _ call: borrowing Call, with records: Records, in database: Database,
    _ open: (TableSnapshot) throws -> DatabaseTable
  ) throws -> DatabaseTable {
    var target: (table: DatabaseTable, append: PartedAppend)?
    func add(_ rows: TableSnapshot) throws {
      let table = try target?.table ?? open(rows)
      let append = try target?.append ?? PartedAppend(to: table, call.session)
      target = (table, append)
      try append.add(ordered(rows, as: try table.columnShape().names))
    }
    switch records {
    case .whole(let all):
      let table = try open(all.snapshot)
      let values = ordered(all.snapshot, as: try table.columnShape().names)
      if let count = database.sequenceCount {
        try table.append(values, inParts: count)
      } else {
        try table.append(values)
      }
      return table
    case .batches(let batches):
      try batches.forEach { try add($0.snapshot) }
      call.session.site.notifyOnce(batches.notices)
      try TextArguments.report(batches.warnings, batches.faults, call)
    case .parts(let count, let read):
      for index in 0..<count {
        try Interruption.check()
        try add(try read(index))
      }
    }
    guard let target else { preconditionFailure("a file gave no batch") }
    _ = try target.append.commit()
    return target.table
  }

  private static func hasTransform(_ call: borrowing Call) -> Bool { call.has(7) && !call[7].isVoid }

  /// The columns in the order of the table that they go to, when both have the same names.
  private static func ordered(_ rows: TableSnapshot, as names: [String]) -> [Vector] {
    let places = names.compactMap { rows.columnIndex($0) }
    return Set(places).count == rows.columns.count ? places.map { rows.columns[$0] } : rows.columns
  }

  /// The records of the file, transformed by the given function.
  /// - Parameter target: the columns that they go to.
  private static func records(_ call: borrowing Call, for target: TableSnapshot?) throws -> Table {
    guard hasTransform(call) else { return try TextArguments.table(call, .loadTextEx, for: target) }
    let read: Table
    do {
      read = try TextArguments.table(call, .loadTextEx)
    } catch let error as KernelError where error.kind == .memory {
      throw error.hinting("`transform` gets all records at once; `textChunkDS` and `mr` take a file in pieces")
    }
    let made = try FunctionCall.apply(try call.function(7), call.session, .table(read))
    guard let table = made.table else {
      throw call.invalid(7, "must give a table, got \(ValueDescription.short(made))")
    }
    return table
  }

  private static func definition(
    _ call: borrowing Call, _ database: Database, _ columns: [String], _ sortIndex: Int?, _ shape: TableSnapshot
  ) throws -> TableDefinition {
    guard columns.isEmpty == database.levels.isEmpty else {
      throw call.invalid(2, "must name the partition columns of \(database.directory)")
    }
    var sortColumns: [String] = []
    if let sortIndex, call.has(sortIndex), !call[sortIndex].isVoid { sortColumns = try call.strings(sortIndex) }
    if !database.hasPrimaryKeys { try DatabaseCreation.check(sortColumns, of: shape, call) }
    if database.hasPrimaryKeys, !sortColumns.isEmpty {
      call.warn([Database.keyNotice(sortColumns, of: try call.string(1))])
    }
    let partitioning = try call.session.partitioning(columns, of: shape)
    return try TableDefinition(
      shape: shape, partitionColumns: partitioning.columns, functions: partitioning.functions, sortColumns: sortColumns)
  }
}
