import WeirAnalytics
import WeirEditor
import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirTables

/// The stored table that receives an import, and the script that writes to it.
///
/// The script only creates and appends, so it cannot replace a table. It runs with the client's privileges, in a helper
/// session that keeps its variables apart from the client's. All names enter it as string literals.
struct ImportTarget {
  /// The variable that holds the rows of the file.
  static let variable: String = "imported"

  private(set) var script: String = ""
  /// Removes a database that a failed `script` has created and left without tables.
  private var cleanup: String = ""
  /// For each column of the file, its type in an existing table.
  private var types: [String] = []
  /// The column by whose month a new table is partitioned; empty for none.
  private let partitionColumn: String
  /// The key of a new table; empty for none.
  private let keyColumns: [String]
  private let handle: String
  private let helper: SessionContext

  /// - Parameters:
  ///   - target: `database`, `table`, `isNew`, and for a new table optionally `partitionColumn` and `keyColumns`.
  ///   - columns: the names of the file's columns.
  /// - Throws: `.name` if a new table exists already, or if an existing one has other columns.
  init(_ target: JSONValue?, columns: [String], in session: SessionContext) throws {
    guard let target, let database = target.member("database")?.text, let table = target.member("table")?.text else {
      throw KernelError.value("`target` needs the strings `database` and `table`")
    }
    let isPartitioned: Bool = database.hasPrefix("dfs://")
    partitionColumn = target.member("partitionColumn")?.text ?? ""
    keyColumns = (target.member("keyColumns")?.elements ?? []).compactMap(\.text)
    helper = SessionFactory.helper(of: session, output: SilentOutput())
    handle =
      isPartitioned
      ? "loadTable(\(Self.list([database, table])))" : "seriesTable(\(Self.list(["\(database).\(table)"])))"
    if target.member("isNew")?.isTrue == true {
      guard isPartitioned else { throw KernelError(.name, "the name of the database must begin with dfs://") }
      script = try creation(of: table, in: database)
    } else {
      let shape: TableSnapshot = try existingColumns()
      let ordered: [String] = try Self.order(columns, as: shape.names)
      types = columns.compactMap { ordered.firstIndex(of: $0) }.map { shape.columns[$0].columnTypeName }
      if ordered != columns { script = "reorderColumns!(\(Self.variable), [\(Self.list(ordered))])\n" }
      script += "target = \(handle)\n"
    }
    script += "inserted = tableInsert(target, \(Self.variable))\n"
  }

  var json: JSONValue {
    [
      "script": .string(script), "types": .array(types.map(JSONValue.string)),
      "firstRows": .string("select * from \(handle) limit 1000"),
    ]
  }

  /// Runs the script, and returns the number of inserted rows.
  func store(_ rows: borrowing Cell) throws -> Int {
    // The insert would reject these rows too, but only after the table has been created.
    if let table = rows.table?.snapshot, let index = table.names.firstIndex(of: partitionColumn),
      let row = (0..<table.rowCount).first(where: { table.columns[index].isNull(at: $0) })
    {
      throw KernelError.value("`\(partitionColumn)` is null in row \(row + 1), so it cannot partition the table")
    }
    helper.globals.set(Self.variable, rows.copy())
    do { try helper.run(script, name: "import") } catch {
      try helper.run(cleanup, name: "import")
      throw error
    }
    return Int(try value(of: "inserted").asInt64())
  }

  private mutating func creation(of table: String, in database: String) throws -> String {
    guard SessionContext.isIdentifier(table) else {
      throw KernelError(.name, "the name of a table must be a letter, followed by letters, digits and underscores")
    }
    let hasDatabase: Bool = try value(of: "existsDatabase(\(Self.list([database])))").asInt64() == 1
    guard try !hasDatabase || value(of: "existsTable(\(Self.list([database, table])))").asInt64() == 0 else {
      throw KernelError(.name, "\(database) has a table `\(table)` already; choose another name, or append to it")
    }
    if !hasDatabase {
      let name: String = Self.list([database])
      cleanup = "if (existsDatabase(\(name))) { if (size(getTables(database(\(name)))) == 0) dropDatabase(\(name)) }"
    }
    let key: String = try keyArguments(in: database, isNew: !hasDatabase)
    let create: String =
      partitionColumn.isEmpty
      ? "createDimensionTable(db, \(Self.variable), \(Self.list([table]))\(key))"
      : "createPartitionedTable(db, \(Self.variable), \(Self.list([table, partitionColumn]))\(key))"
    let engine: String = keyColumns.isEmpty ? "" : ", engine=\"PKEY\""
    let scheme: String = hasDatabase ? "" : ", VALUE, [month(today())]\(engine)"
    return "db = database(\(Self.list([database]))\(scheme))\ntarget = \(create)\n"
  }

  /// Returns the arguments that give a new table its key, in the form that the engine of its database takes.
  private func keyArguments(in database: String, isNew: Bool) throws -> String {
    guard !keyColumns.isEmpty else { return "" }
    guard partitionColumn.isEmpty || keyColumns.contains(partitionColumn) else {
      throw KernelError.value("the key must contain `\(partitionColumn)`, because that column partitions the table")
    }
    func hasEngine(_ name: String) throws -> Bool {
      try value(of: "schema(database(\(Self.list([database])))).engineType == \(Self.list([name]))").asInt64() == 1
    }
    if try isNew || hasEngine("PKEY") { return ", primaryKey=[\(Self.list(keyColumns))]" }
    if try hasEngine("TSDB") { return ", sortColumns=[\(Self.list(keyColumns))], keepDuplicates=LAST" }
    throw KernelError.value("the tables of \(database) cannot have a key, because of its engine; name a new database")
  }

  private func existingColumns() throws -> TableSnapshot {
    let table: Cell = try value(of: handle)
    if let writer = table.object as? SeriesWriter { return try writer.columnShape() }
    guard let shape = try table.segmentedTable?.partitions().shape ?? table.table?.memorySnapshot else {
      throw KernelError.type("\(handle) is not a table")
    }
    return shape
  }

  /// Returns the file's columns in the table's order. Those of a file without a header are matched by position.
  private static func order(_ columns: [String], as names: [String]) throws -> [String] {
    let ordered: [String] = names.compactMap { name in columns.first { $0.lowercased() == name.lowercased() } }
    if columns.count == names.count, Set(ordered).count == names.count { return ordered }
    if columns == names.indices.map({ "col\($0)" }) { return columns }
    throw KernelError(.name, "the table has the columns \(list(names)), but the file has \(list(columns))")
  }

  private func value(of expression: String) throws -> Cell {
    try helper.run("importValue = \(expression)", name: "import")
    return helper.globals.value("importValue") ?? .void
  }

  private static func list(_ texts: [String]) -> String { texts.map(ConsoleCatalog.literal).joined(separator: ", ") }
}
