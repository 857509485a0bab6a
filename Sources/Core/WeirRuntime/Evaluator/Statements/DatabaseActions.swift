import WeirStorage
import WeirSyntax
import WeirTables

/// A statement about databases and tables on disk. What is wrong with it is told at its place.
class CatalogAction: Action {
  func carryOut(_ frame: Frame, _ databases: DatabaseCatalog) throws {}

  final override func run(_ frame: Frame) throws -> Completion {
    do { try carryOut(frame, frame.session.databases) } catch { throw placed(error) }
    return .normal
  }
}

/// `create database "dfs://x" partitioned by VALUE(…), HASH([INT, 4])`
final class CreateDatabaseAction: CatalogAction {
  typealias Level = (kind: PartitionScheme.Kind, scheme: Node)

  let name: StoredName
  let levels: [Level]
  let options: [String: Node]
  let ifNotExists: Bool

  init(_ name: StoredName, levels: [Level], options: [String: Node], ifNotExists: Bool, span: SourceSpan) {
    self.name = name
    self.levels = levels
    self.options = options
    self.ifNotExists = ifNotExists
    super.init(span: span)
  }

  override func carryOut(_ frame: Frame, _ databases: DatabaseCatalog) throws {
    guard case .directory(let directory) = name else { return try makeSchema(frame, databases) }
    let isTaken: Bool = try databases.exists(directory)
    if try ifNotExists ? isTaken : WriteRound.omits("create \(directory)", isPossible: !isTaken) { return }
    guard !isTaken else {
      throw KernelError(.name, "The database \(directory) already exists.", hint: frame.session.memoryHint)
    }
    try make(directory, frame, databases)
  }

  /// Makes a database with a path of its own, and names it in its catalog.
  private func makeSchema(_ frame: Frame, _ databases: DatabaseCatalog) throws {
    let (catalog, schema) = name.words(frame.session)
    if try databases.schemas.schemas(of: catalog).contains(where: { $0.name == schema }) {
      if ifNotExists { return }
      throw KernelError(.name, "The schema \(schema) already exists in the catalog \(catalog).")
    }
    let milliseconds = frame.session.host.clock.wallNanoseconds() / 1_000_000
    var directory = "dfs://\(catalog)_\(schema)_\(milliseconds)"
    while try databases.exists(directory) { directory += "_" }
    try make(directory, frame, databases) { _ in try databases.schemas.add(schema, of: directory, to: catalog) }
  }

  private func make(
    _ directory: String, _ frame: Frame, _ databases: DatabaseCatalog, fill: ((Database) throws -> Void)? = nil
  ) throws {
    let schemes = try levels.map { level in
      let value = try level.scheme.eval(frame)
      guard let scheme = value.vector else {
        throw ScriptError(
          .type, "a scheme is a vector or tuple, got \(ValueDescription.short(value))", at: level.scheme.span)
      }
      return try PartitionScheme(level.kind, scheme.sharingHeader())
    }
    _ = try databases.make(
      directory, levels: schemes, engine: try options.text("engine", frame),
      atomicity: try options.text("atomic", frame), granularity: try options.text("chunkGranularity", frame),
      fill: fill)
  }
}

/// `create table "dfs://x"."t" (…) partitioned by …`
final class CreateDatabaseTableAction: CatalogAction {
  let database: StoredName
  let name: String
  let columns: [TableColumnType]
  let comments: [Node?]
  let indexes: [Node?]
  /// The constraints of columns, such as "the `not null` of `id`". They are refused, because nothing enforces them.
  let constraints: [String]
  /// Or functions of columns.
  let partitionColumns: [String]
  let options: [String: Node]
  let ifNotExists: Bool

  init(
    _ database: StoredName, _ name: String, _ columns: [TableColumnType], comments: [Node?], indexes: [Node?],
    constraints: [String], partitionColumns: [String], options: [String: Node], ifNotExists: Bool, span: SourceSpan
  ) {
    self.database = database
    self.name = name
    self.columns = columns
    self.comments = comments
    self.indexes = indexes
    self.constraints = constraints
    self.partitionColumns = partitionColumns
    self.options = options
    self.ifNotExists = ifNotExists
    super.init(span: span)
  }

  override func carryOut(_ frame: Frame, _ databases: DatabaseCatalog) throws {
    let database = try databases.database(try database.directory(frame.session))
    if ifNotExists, database.tableNames.contains(name) { return }
    if let constraint = constraints.first {
      throw KernelError(
        refusing: .unusedOption, "a table on disk does not enforce \(constraint)",
        spelling: "leave it out; the option `primaryKey` of the engine PKEY keeps one row for each key")
    }
    let shape = try TableSnapshot(names: columns.map(\.name), columns: try columns.map { try $0.nulls(0) })
    let partitioning = try frame.session.partitioning(partitionColumns, of: shape)
    let stored = try storedOptions(frame, database)
    let warnings = try stored.check(for: name, in: database, frame.session)
    let definition = try TableDefinition(
      shape: shape, partitionColumns: partitioning.columns, functions: partitioning.functions,
      sortColumns: stored.keyColumns, duplicates: stored.duplicates ?? .all,
      sortKeyMappings: try options["sortKeyMappingFunction"].map {
        try TableDefinition.sortKeyMappings(try $0.eval(frame))
      } ?? [],
      comment: try options.text("comment", frame) ?? "",
      columnComments: try comments.map { try $0.map { try $0.eval(frame).text } ?? "" })
    for (column, index) in zip(columns, indexes) where database.hasPrimaryKeys {
      if let index { try definition.checkIndex(try index.eval(frame).text, on: column.name) }
    }
    _ = try databases.makeTable(name, definition, in: database, ifNotExists: ifNotExists)
    frame.session.site.notifyOnce(warnings)
  }

  private func storedOptions(_ frame: Frame, _ database: Database) throws -> StoredTableOptions {
    let other = database.hasPrimaryKeys ? "sortColumns" : "primaryKey"
    // For the engine TSDB, `primaryKey` is another name of `sortColumns`.
    let isAlias: Bool = database.engine == "TSDB" && options["sortColumns"] == nil
    if let node = options[other], !isAlias {
      throw ScriptError(.value, "the engine \(database.engine) takes no `\(other)`", at: node.span)
    }
    var stored = StoredTableOptions()
    stored.sortColumns = try options.texts(isAlias ? "primaryKey" : "sortColumns", frame) ?? []
    stored.primaryKey = isAlias ? [] : try options.texts("primaryKey", frame) ?? []
    stored.duplicates = try duplicates(frame)
    guard !frame.session.legacy.ignoresStorageOptions else { return stored }
    stored.encryptMode = try options.text("encryptMode", frame) ?? stored.encryptMode
    return stored
  }

  private func duplicates(_ frame: Frame) throws -> DuplicatePolicy? {
    guard let node = options["keepDuplicates"] else { return nil }
    guard let policy = DuplicatePolicy(designator: try node.eval(frame)) else {
      throw ScriptError(.value, "keepDuplicates is ALL, LAST or FIRST", at: node.span)
    }
    return policy
  }
}

extension TableDefinition {
  /// The functions of `sortKeyMappingFunction` as they print; an empty string for a column without one.
  /// - Throws: `.type` for anything else.
  package static func sortKeyMappings(_ functions: borrowing Cell) throws -> [String] {
    guard let functions = functions.vector else { throw notFunctions }
    return try (0..<functions.count).map { place in
      let function = functions.cell(at: place)
      if function.isVoid || function.isMissing { return "" }
      guard function.function != nil else { throw notFunctions }
      return try ConsoleDisplay.text(function)
    }
  }

  private static let notFunctions = KernelError.type("`sortKeyMappingFunction` must be a tuple of functions")
}

/// `drop database [if exists] "dfs://x"`, `drop table [if exists] "dfs://x"."t"`
final class DropStoredAction: CatalogAction {
  let names: [(database: StoredName, table: String?)]
  let ifExists: Bool

  init(_ names: [(database: StoredName, table: String?)], ifExists: Bool, span: SourceSpan) {
    self.names = names
    self.ifExists = ifExists
    super.init(span: span)
  }

  override func carryOut(_ frame: Frame, _ databases: DatabaseCatalog) throws {
    for (name, table) in names {
      let directory = try name.directory(frame.session)
      if ifExists, table != nil, try !databases.exists(directory) { continue }
      guard let table else {
        try databases.drop(directory, ifExists: ifExists) { try frame.session.site.services.willRemove($0) }
        continue
      }
      let database = try databases.database(directory)
      if ifExists, !database.tableNames.contains(table) { continue }
      try databases.dropTable(table, in: database, ifExists: ifExists) {
        try frame.session.site.services.willRemove($0)
      }
    }
  }
}

extension [String: Node] {
  /// The text of an option; nil where it is not given.
  fileprivate func text(_ name: String, _ frame: Frame) throws -> String? { try texts(name, frame)?.first }

  fileprivate func texts(_ name: String, _ frame: Frame) throws -> [String]? {
    guard let node = self[name] else { return nil }
    return try node.columnNames(frame)
  }
}
