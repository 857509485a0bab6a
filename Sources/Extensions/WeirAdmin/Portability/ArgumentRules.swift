import WeirBuiltins
import WeirQueries
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The rules for the arguments of built-in functions. A wrong argument is left to the function itself.
enum ArgumentRules {
  static func check(of function: String) -> ArgumentCheck? {
    switch function {
    case "table", "streamTable", "mvccTable": return { try columns($0) }
    case "arrayVector": return { try arrays($0, from: 1) }
    case "fixedLengthArrayVector": return { try arrays($0, from: 0) }
    case "append!", "tableInsert", "upsert!", "tableUpsert": return { try storedStrings($0) }
    case "rename!", "replaceColumn!", "dropColumns!": return { try changedColumns($0) }
    case "createPartitionedTable", "createDimensionTable": return { try definition($0) }
    case "dropPartition": return { try droppedPartitions($0) }
    case "backup": return { try backup($0) }
    case "sqlDS", "saveText": return { try splitQuery($0) }
    case "loadTableBySQL": return { try loadedPartitions($0) }
    case "grant": return { try grantedObjects($0) }
    case "nullIf": return { try placeholder($0) }
    case "unpivot": return { try unpivotedColumns($0) }
    case "funcByName": return { try ownFunction($0) }
    default:
      let isEngine: Bool = function.hasPrefix("create") && function.hasSuffix("Engine")
      guard isEngine || function == "addMetrics" || function == "streamEngineParser" else { return nil }
      return { try windows($0) }
    }
  }

  // MARK: Values

  private static func columns(_ call: borrowing Call) throws {
    if call[0].pair != nil, let names = try call[1].texts() {
      var seen: Set<String> = []
      for name in names where !seen.insert(name.lowercased()).inserted {
        throw refusal("S05017", "two columns are called `\(name)`")
      }
    }
    for index in 0..<call.count where call.hasAlias(index) {
      if call[index].isVoid { throw refusal("S05005", "a column of nulls needs a type, as in `int(NULL)`") }
      guard let tuple = call[index].tuple, tuple.count > 1 else { continue }
      let types = (0..<tuple.count).filter { !tuple.isNull(at: $0) }.map { row -> ElementType in
        let element = tuple.cell(at: row)
        return element.vector?.type ?? element.elementType
      }
      if Set(types.map(\.category)).count > 1 { throw refusal("S05013", "all elements of a column have one type") }
    }
  }

  private static func arrays(_ call: borrowing Call, from first: Int) throws {
    for index in 0..<call.count where index >= first {
      if call[index].vector?.type.isLiteral == true { throw TextRules.stringArrays() }
    }
  }

  private static func placeholder(_ call: borrowing Call) throws {
    let types: [ElementType] = [call[0].elementType, call[1].elementType]
    guard types[0] != types[1], types.allSatisfy({ $0.isNumeric || $0.isDecimal }) else { return }
    throw refusal("null-placeholder", "`nullIf` finds no \(types[1].name) among values of type \(types[0].name)")
  }

  private static func unpivotedColumns(_ call: borrowing Call) throws {
    guard let rows = call[0].table?.memorySnapshot, call.has(2), let names = try call[2].texts() else { return }
    guard Set(names.compactMap { rows.columnIndex($0).map { rows.columns[$0].type } }).count > 1 else { return }
    throw refusal("S02000", "the value columns of `unpivot` have different types")
  }

  private static func ownFunction(_ call: borrowing Call) throws {
    guard let name = call[0].stringValue, call.session.catalog.isWeirOnly(name),
      call.session.function(named: name) is BuiltinFunction
    else { return }
    throw KernelError.unsupported("only Weir has the function `\(name)`")
  }

  private static func windows(_ call: borrowing Call) throws {
    if call.hasParameter("alignToClock"), call.has(call.index(of: "alignToClock")) {
      throw refusal("engine-alignment", "only Weir has the argument `alignToClock`")
    }
    let lengths: [String] = [
      "windowSize", "step", "sessionGap", "updateTime", "forceTriggerTime", "acceptedDelay", "delayedTime",
      "maxDelayedTime", "triggeringInterval",
    ]
    for name in lengths where call.hasParameter(name) && call.has(call.index(of: name)) {
      let index = call.index(of: name)
      guard call[index].durationValue != nil || call[index].vector?.type == .duration else { continue }
      throw refusal("engine-duration", "`\(name)` is a number in the unit of the time column, not a duration")
    }
  }

  // MARK: Tables on disk

  private static func storedStrings(_ call: borrowing Call) throws {
    guard let table = call[0].databaseTable, let rows = call[1].table?.snapshot,
      let distinct = call.session.catalog.function("distinct")
    else { return }
    for (index, check) in try table.stringChecks() where index < rows.columns.count {
      guard rows.columns[index].type.isLiteral else { continue }
      let values = try FunctionCall.apply(distinct, call.session, .vector(rows.columns[index]))
      for text in try values.texts() ?? [] { try check(text) }
    }
  }

  private static func changedColumns(_ call: borrowing Call) throws {
    guard let table = call[0].databaseTable else { return }
    try table.checkChange(ofColumns: try call[1].texts() ?? [])
  }

  private static func definition(_ call: borrowing Call) throws {
    guard call[0].databaseHandle?.database != nil, let template = call[1].table?.memorySnapshot else { return }
    if let indexes = call[call.index(of: "indexes")].dictionary {
      let (names, kinds) = (try indexes.keys, try indexes.values)
      for row in 0..<names.count where kinds.text(at: row).lowercased() == "bloomfilter" {
        guard let column = template.columnIndex(names.text(at: row)) else { continue }
        let type = template.columns[column].type
        if type.isFloating || type.isTemporal {
          throw refusal("S12008", "a column of \(type.name) has no bloom filter")
        }
      }
    }
    guard call.hasParameter("partitionColumns"), template.rowCount > 0 else { return }
    for text in try call[3].texts() ?? [] {
      let words = text.split { "() ".contains($0) }.map(String.init)
      guard words.count == 2, let function = call.session.function(named: words[0]),
        let column = template.columnIndex(words[1]),
        try FunctionCall.apply(function, call.session, .vector(template.columns[column].sharingHeader())).isScalar
      else { continue }
      throw refusal("S01067", "the partition function `\(words[0])` returns a vector for a vector")
    }
  }

  private static func droppedPartitions(_ call: borrowing Call) throws {
    let database = try DatabasePaths.database(call, 0)
    let argument = try PartitionArgument(call, 1, of: database)
    for case (let values?, let level) in zip(argument.conditions ?? [], database.levels) {
      guard level.scheme.kind != .hash, values.type.category != level.scheme.type.category else { continue }
      throw refusal("S01058", "the partitions are of type \(level.scheme.type.name), not \(values.type.name)")
    }
    // A server also knows partitions whose rows were deleted, so values only have to lie within the scheme.
    let names = try call.isGiven(2) ? [call.string(2)] : database.tableNames
    let existing =
      try argument.conditions == nil ? stored(argument.paths, of: names, in: database, call) : argument.paths
    if existing.isEmpty { throw refusal("S01056", "none of the partitions exists") }
  }

  private static func backup(_ call: borrowing Call) throws {
    guard let directory = call[1].stringValue else { return }
    let database = try call.session.databases.database(directory)
    guard database.granularity != "DATABASE" else {
      throw refusal("S01021", "a database with `chunkGranularity=\"DATABASE\"` is backed up by a query")
    }
    guard call.isGiven(5), call.isGiven(6) else { return }
    let argument = try PartitionArgument(call, 6, of: database)
    let existing = try stored(argument.paths, of: try call.strings(5), in: database, call)
    guard existing.isEmpty || argument.conditions == nil && existing.count < argument.paths.count else { return }
    throw refusal("S01020", "a partition to back up does not exist")
  }

  /// The paths at which one of the tables has rows.
  private static func stored(
    _ paths: [String], of names: [String], in database: Database, _ call: borrowing Call
  ) throws
    -> [String]
  {
    let databases = call.session.databases
    let tables = try names.map { try databases.table($0, in: database) }
    return paths.filter { path in tables.contains { $0.hasPartition(path) } }
  }

  // MARK: Queries as metacode

  private static func splitQuery(_ call: borrowing Call) throws {
    guard let code = call[0].code, case .select(let query)? = code.expression?.kind, query.clause(.context) == nil,
      !query.isMap
    else { return }
    if call.name == "sqlDS", try call.bool(1, default: false) { return }
    let calls = try TextRules(lowerer: Lowerer(session: call.session)).calls(in: query.items.map(\.expression))
    let needsAllRows =
      query.top != nil || query.limit != nil || !query.order.isEmpty || query.clause(.pivot) != nil
      || query.grouping.isEmpty && calls.contains(where: \.isOrderSensitive)
    guard needsAllRows, try !QueryPartitioning(code, call.session).levels().isEmpty else { return }
    throw refusal("S02002", "the query needs the rows of several partitions at once, so it cannot be split")
  }

  private static func loadedPartitions(_ call: borrowing Call) throws {
    guard let code = call[0].code, try QueryPartitioning(code, call.session).byPartition(forced: true).isEmpty else {
      return
    }
    throw refusal("S02004", "the query selects no partition")
  }

  // MARK: Privileges

  private static func grantedObjects(_ call: borrowing Call) throws {
    guard let right = call[1].stringValue, let objects = try call[2].texts() else { return }
    let session = call.session
    // The refusals tell which objects exist.
    try session.requireAdministrator("grant")
    for object in objects where object != "*" {
      if right == "DB_OWNER", !object.hasPrefix("dfs://") || !object.hasSuffix("*") {
        throw refusal("S04003", "DB_OWNER takes a prefix, such as \"dfs://sales*\"")
      }
      guard !object.contains("*") else { continue }
      if right == "VIEW_EXEC" {
        let views = try session.site.functionViews.all(on: session.site.host.disk).flatMap(session.functions(of:))
        guard !views.contains(where: { $0.name == object }) else { continue }
        throw refusal("S04002", "the function view `\(object)` does not exist")
      }
      guard object.hasPrefix("dfs://"), try !exists(object, isTable: right.hasPrefix("TABLE"), session) else {
        continue
      }
      throw refusal("S04001", "\(object) does not exist")
    }
  }

  /// A table may be followed by a column, as in `dfs://db/t:salary`.
  private static func exists(_ object: String, isTable: Bool, _ session: SessionContext) throws -> Bool {
    guard isTable, let slash = object.lastIndex(of: "/") else { return try session.databases.exists(object) }
    let (directory, name) = (String(object[..<slash]), String(object[slash...].dropFirst().prefix { $0 != ":" }))
    guard directory.hasPrefix("dfs://"), try session.databases.exists(directory) else { return false }
    return try session.databases.database(directory).tableNames.contains(name)
  }
}
