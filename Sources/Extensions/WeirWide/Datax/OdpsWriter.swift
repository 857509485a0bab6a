import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// `odpswriter`: appends the lines to the table `<table>` of the database `dfs://<project>/<table>`.
final class OdpsWriter: JobWriter {
  private let session: SessionContext
  private let parameters: JobNode
  private let directory: String
  private let name: String
  private let truncates: Bool
  /// The columns of the table, without rows.
  private let shape: TableSnapshot
  /// The index of the column for each value of a line.
  private let targets: [Int]
  /// For each level, the index of its column and its one value.
  private var partition: [(column: Int, value: Vector)] = []
  private var table: DatabaseTable?
  /// The rows that are not appended yet, with one vector for each of `targets`.
  private var batch: [Vector] = []
  private var batchCount = 0
  private let formatter = ValueFormatter()

  /// Each batch is one transaction of the database.
  private static let batchLinesMax = 1 << 18

  init(_ file: JobFile, _ lines: ChangeLines, in session: SessionContext) throws {
    let all = file.writer.parameters
    (self.session, parameters) = (session, all)
    let project = file.isDataWorks ? all["datasource"].or(all["project"]) : all["project"]
    let name = try all["table"].requiredText()
    (self.name, directory) = (name, "dfs://\(try project.requiredText())/\(name)")
    try all["table"].reporting(as: .badParameter) { try DatabaseCatalog.requireTableName(name) }
    let given = try all["column"].required().list().map { try $0.requiredText() }
    truncates = try all["truncate"].required().flag() == true
    let levels = try Self.levels(all["partition"])
    let database = try session.databases.exists(directory) ? try session.databases.database(directory) : nil
    let existing = try database.flatMap {
      $0.tableNames.contains(name) ? try session.databases.table(name, in: $0) : nil
    }
    let partitionNames = existing?.definition.partitionColumns ?? levels.map(\.name)
    let oldShape = try existing?.columnShape()
    let names = given == ["*"] ? oldShape?.names.filter { !partitionNames.contains($0) } ?? lines.names : given
    guard partitionNames.map({ $0.lowercased() }).sorted() == levels.map({ $0.name.lowercased() }).sorted() else {
      let has = partitionNames.isEmpty ? "no partitions" : "partitions by \(partitionNames.joined(separator: ", "))"
      throw all["partition"].error(levels.isEmpty ? .missingParameter : .badParameter, "`\(name)` has \(has)")
    }
    guard !names.isEmpty, Set((names + partitionNames).map { $0.lowercased() }).count == names.count + levels.count
    else {
      throw all["column"].error(.badParameter, "it needs names that differ from each other and from the partition's")
    }
    guard lines.types.count <= names.count else {
      throw all["column"].error(.columnCount, "a line has \(lines.types.count) values, for \(names.count) columns")
    }
    let types = (0..<names.count + levels.count).map {
      lines.types.dropFirst($0).first == .long ? ElementType.long : .string
    }
    let shape =
      try oldShape ?? TableSnapshot(names: names + partitionNames, columns: types.map { try Vector.empty($0) })
    let indices = try names.map { column in
      guard let index = shape.columnIndex(column) else {
        throw all["column"].error(.badParameter, "`\(name)` has no column `\(column)`")
      }
      return index
    }
    (self.shape, targets, table) = (shape, Array(indices.prefix(lines.types.count)), existing)
    for column in partitionNames.compactMap(shape.columnIndex) {
      let value = try shape.columns[column].emptyLike(capacity: 1)
      for level in levels where level.name.lowercased() == shape.names[column].lowercased() {
        try level.value.withOriginalBytes { try append(.text($0), to: value, column, all["partition"]) }
      }
      partition.append((column, value))
    }
    try checkRights()
  }

  /// The levels of `pt=20151111,region=a`.
  private static func levels(_ node: JobNode) throws -> [(name: String, value: String)] {
    let text = try node.text() ?? ""
    let levels = text.split { $0 == "," || $0 == "/" }.map { level in
      level.filter { $0 != "'" }.split(separator: "=").map(JobNode.trimmed)
    }
    guard levels.count <= 3, levels.allSatisfy({ $0.count == 2 && !$0.contains("") }) else {
      throw node.error(.badParameter, "up to three levels like `pt=20151111` are expected, got '\(text)'")
    }
    return levels.map { ($0[0], $0[1]) }
  }

  /// Asks the gate before the job begins, so that a refused job leaves no checkpoint.
  private func checkRights() throws {
    guard let table else {
      let exists = try session.databases.exists(directory)
      return try AccessGate.require(
        .create, to: SecuredObject(.partitioned, database: directory, table: exists ? name : nil))
    }
    try AccessGate.require(.insert, to: table.secured)
    if truncates { try AccessGate.require(.delete, to: table.secured) }
  }

  // MARK: Writing

  func begin() throws {
    let table = try table ?? makeTable()
    self.table = table
    try startBatch()
    for (level, part) in partition.enumerated()
    where table.database.levels[level].scheme.kind == .value && table.definition.partitionFunctions[level] == nil {
      _ = try table.database.add(values: part.value, at: level, for: table)
    }
    guard truncates else { return }
    guard !partition.isEmpty else { return try table.truncate() }
    let choose = { [partition] (view: any PartitionView) throws -> [Int] in
      let places = try zip(view.levels, partition).map { try $0.scheme.partitions(of: $1.value)[0] }
      return view.all.filter { index in places.indices.allSatisfy { view.place(of: index, at: $0) == places[$0] } }
    }
    // A partition of a RANGE or HASH scheme also holds rows with other values, which stay.
    let texts = partition.map { ($0.column, $0.value.text(at: 0)) }
    try table.update(.delete, choosing: choose) { rows in
      let columns = rows.columns
      return try (0..<rows.rowCount).filterRows { row in texts.contains { columns[$0].text(at: row) != $1 } }
    }
  }

  private func makeTable() throws -> DatabaseTable {
    let databases = session.databases
    if try !databases.exists(directory) {
      // A database needs a scheme, also when its only table has no partitions.
      let values = partition.isEmpty ? [try StringVector([name])] : partition.map(\.value)
      _ = try databases.make(directory, levels: try values.map { try PartitionScheme(.value, $0.sharingHeader()) })
    }
    let definition = try TableDefinition(shape: shape, partitionColumns: partition.map { shape.names[$0.column] })
    return try databases.makeTable(name, definition, in: try databases.database(directory))
  }

  private func startBatch() throws {
    (batch, batchCount) = (try targets.map { try shape.columns[$0].emptyLike(capacity: 0) }, 0)
  }

  func add(_ line: ChangeLine) throws {
    for index in line.indices { try append(line[index], to: batch[index], targets[index], parameters) }
    batchCount += 1
    if batchCount == Self.batchLinesMax { try finish() }
  }

  /// Converts a value to the type of a column, by way of its text.
  /// - Throws: `BadValue` when the column cannot hold it.
  private func append(_ value: ColumnValue, to column: Vector, _ index: Int, _ node: JobNode) throws {
    if case .integer = value, column.type == .long, column.storage == .int64 { return try value.append(to: column) }
    guard let bytes = formatter.bytes(of: value), !bytes.isEmpty else { return try column.append(.void) }
    if column.type.isLiteral { return try ColumnValue.text(bytes).append(to: column) }
    let text = ForeignBytes.text(bytes)
    guard column.storage != .array, try Self.append(text, to: column) else {
      let type = TypeDesignator.name(of: column)
      throw node.error(.badValue, "the column `\(shape.names[index])` of type \(type) cannot take '\(text.prefix(80))'")
    }
  }

  /// - Returns: false for a string that is not wholly a value of the column's type.
  private static func append(_ text: String, to column: Vector) throws -> Bool {
    // The parser of casts would take `12abc` and `12.5` for 12.
    switch column.type.category {
    case .integral where Int64(text.hasSuffix(".0") ? text.dropLast(2) : text[...]) == nil: return false
    case .floating where Double(text) == nil, .decimal where Double(text) == nil: return false
    case .logical where !["true", "false", "1", "0"].contains(text.lowercased()): return false
    default: break
    }
    do {
      let value = try ScalarParser.parse(text, as: column.type, scale: column.scale)
      guard !value.isNull else { return false }
      try column.append(value)
      return true
    } catch let error as KernelError where [.type, .value, .overflow].contains(error.kind) { return false }
  }

  func finish() throws {
    guard let table, batchCount > 0 else { return }
    let columns = try shape.columns.indices.map { index -> Vector in
      if let position = targets.firstIndex(of: index) { return batch[position] }
      let value = partition.first { $0.column == index }?.value ?? shape.columns[index]
      // A column without a value is empty, so gathering gives nulls.
      return try value.gather([Int](repeating: 0, count: batchCount))
    }
    guard try table.append(columns) == batchCount || table.definition.duplicates != .all else {
      throw parameters["partition"].error(.badValue, "the scheme of \(directory) has no such partition")
    }
    try startBatch()
  }
}
