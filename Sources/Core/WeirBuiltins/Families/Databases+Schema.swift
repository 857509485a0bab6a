import WeirRuntime
import WeirStorage
import WeirTables

/// What `schema` tells of databases and tables on disk.
enum DatabaseSchema {
  static func dictionary(_ database: Database) throws -> DictionaryObject {
    try database.refresh()
    var entries = SchemaEntries()
    entries.add("databaseDir", .string(database.directory))
    try addLevels(database, &entries)
    entries.add("engineType", .string(database.engine))
    entries.add("atomic", .string(database.atomicity))
    entries.add("chunkGranularity", .string(database.granularity))
    if let policy = database.retention {
      entries.add("retentionHours", .int(policy.hours))
      entries.add("retentionDimension", .int(policy.level))
      if let hours = policy.hoursToColdVolume { entries.add("hoursToColdVolume", .int(hours)) }
    }
    return try entries.dictionary()
  }

  static func dictionary(_ table: DatabaseTable) throws -> DictionaryObject {
    let shape = try table.columnShape()
    let definition = table.definition
    var entries = SchemaEntries()
    entries.add("engineType", .string(table.database.engine))
    if table.database.hasPrimaryKeys {
      entries.add("primaryKey", .vector(try StringVector(definition.sortColumns)))
    } else if !definition.sortColumns.isEmpty {
      entries.add("keepDuplicates", .string(definition.duplicates.name))
      entries.add("sortColumns", .vector(try StringVector(definition.sortColumns)))
      if !definition.sortKeyMappings.isEmpty {
        entries.add("sortKeyMappingFunction", .vector(try StringVector(definition.sortKeyMappings)))
      }
    }
    entries.add("chunkGranularity", .string(table.database.granularity))
    entries.add("dbUrl", .string(table.database.directory))
    entries.add("tableName", .string(table.name ?? ""))
    entries.add("tableComment", .string(definition.comment))
    entries.add("chunkPath", .void)
    entries.add(
      "colDefs", .table(try StandardCatalog.columnDefinitions(shape, comments: definition.columns.map(\.comment))))
    guard !definition.partitionColumns.isEmpty else {
      entries.add("partitionColumnIndex", .int(-1))
      return try entries.dictionary()
    }
    let places = definition.partitionColumns.map { shape.columnIndex($0) ?? -1 }
    entries.add("partitionColumnIndex", try numbers(places))
    entries.add(
      "partitionColumnName",
      definition.partitionColumns.count == 1
        ? .string(definition.partitionColumns[0]) : .vector(try StringVector(definition.partitionColumns)))
    if definition.partitionFunctions.contains(where: { $0 != nil }) {
      entries.add(
        "partitionFunction", .vector(try StringVector(definition.partitionFunctions.map { $0?.call ?? "asis" })))
    }
    try addLevels(table.database, &entries)
    return try entries.dictionary()
  }

  /// One value for one level, a vector or tuple for several.
  private static func addLevels(_ database: Database, _ entries: inout SchemaEntries) throws {
    let schemes = database.levels.map(\.scheme)
    guard !schemes.isEmpty else { return }
    entries.add("partitionType", try numbers(schemes.map { $0.kind.rawValue }))
    entries.add(
      "partitionTypeName",
      schemes.count == 1 ? .string(schemes[0].kind.name) : .vector(try StringVector(schemes.map { $0.kind.name })))
    entries.add("partitionColumnType", try numbers(schemes.map { Int($0.type.rawValue) }))
    let given = AnyVector(capacity: schemes.count)
    for scheme in schemes {
      given.push(scheme.kind == .hash ? .int(scheme.count) : .vector(try scheme.inReadingOrder().given.sharingHeader()))
    }
    entries.add("partitionSchema", schemes.count == 1 ? given.cell(at: 0) : .vector(given))
    entries.add("partitionSites", .void)
  }

  private static func numbers(_ values: [Int]) throws -> Cell {
    guard values.count > 1 else { return .int(values[0]) }
    let vector = try Vector.empty(.int, capacity: values.count)
    for value in values { try vector.append(.int(value)) }
    return .vector(vector)
  }
}
