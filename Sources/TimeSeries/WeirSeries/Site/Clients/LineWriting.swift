import WeirHost
import WeirRuntime
import WeirTables

extension LineBatch {
  /// Stores the points, and creates or widens the database and the super tables for them.
  /// - Throws: `.value` with the number of a line that does not fit its table; then nothing has changed.
  package func write(to name: String, in session: SessionContext) throws {
    guard (1...Self.keyBytesMax).contains(name.utf8.count), !InformationSchema.names.contains(name),
      !name.utf8.contains(where: { $0 < 0x20 || "./`".utf8.contains($0) })
    else { throw KernelError.value("a database cannot be called `\(name.prefix(80))`") }
    guard (0...Int64(Int32.max)).contains(ttlDays) else { throw KernelError.value("`ttl` must be a number of days") }
    let site = SeriesSite.of(session)
    try site.withLock(on: .databases([name]), reads: false) {
      try site.journalForWriting()
      let database = site.database(name)
      try database?.requireReadable()
      var effects: [SeriesEffect] = database == nil ? [.createDatabase(name, .nanoseconds, syncDelay: nil)] : []
      let plans = try measurements.map { try LinePlan($0, of: self, in: database, dropCount: site.dropCount) }
      if tableNameKey != nil { try LinePlan.requireDifferentTables(plans) }
      for plan in plans { effects += plan.schemaChanges(in: name) }
      // Nobody may stop the request between its new columns and its rows.
      try SeriesSite.whole {
        try site.commit(effects)
        guard !plans.isEmpty else { return }
        let database = try site.databaseInUse(name)
        let parts = try plans.flatMap { try $0.parts(in: database) }
        let options = parts.lazy.flatMap(\.newChildren).flatMap {
          TableOptions(ttlDays: ttlDays).effects(for: SeriesPath(name, $0.name))
        }
        try site.store(parts, further: Array(options))
      }
    }
  }
}

/// The checked changes for the points of one measurement.
private struct LinePlan {
  private let measurement: LineMeasurement
  private let isNew: Bool
  private let tableNameKey: String?
  /// The columns and tags after the changes.
  private var columns: [SeriesColumn]
  private var tags: [SeriesColumn]
  private var changes: [SchemaChange] = []
  /// For each series the ordinal of its child, or `-1 - index` in `newSeries`.
  private var ordinals: [Int32] = []
  private var newSeries: [(series: LineSeries, name: String)] = []

  init(_ measurement: LineMeasurement, of batch: LineBatch, in database: SeriesDatabase?, dropCount: Int) throws {
    let family = database?.superTable(measurement.name)
    (self.measurement, isNew) = (measurement, family == nil)
    tableNameKey = batch.tableNameKey
    columns = family?.columns ?? [SeriesColumn(name: batch.timeColumn, type: .timestamp)]
    tags = family?.tags ?? []
    guard family != nil || database?.hasTable(measurement.name) != true else {
      throw LineBatch.error(inLine: measurement.line, "the table `\(measurement.name)` is not a super table")
    }
    guard family?.options.isVirtual != true else {
      throw LineBatch.error(inLine: measurement.line, "`\(measurement.name)` is a virtual table, which stores no rows")
    }
    guard measurement.name.utf8.count <= SeriesDatabase.nameLengthMax else {
      throw LineBatch.error(inLine: measurement.line, "a measurement has \(SeriesDatabase.nameLengthMax) bytes at most")
    }
    try findChildren(of: family, in: database, dropCount: dropCount)
    if tags.isEmpty {
      let tag = SeriesColumn(name: LineBatch.nullTag, type: DataType(.nchar, length: 1))
      try require(tag, bytes: 0, isTag: true, line: measurement.line)
    }
    for field in measurement.fields {
      let column = SeriesColumn(name: field.name, type: field.type)
      try require(column, bytes: field.byteCount, isTag: false, line: field.line)
    }
    if family?.hasSecondKey == true, field(named: columns[1].name)?.values.hasNull != false {
      throw LineBatch.error(inLine: measurement.line, "each line needs `\(columns[1].name)`, which belongs to the key")
    }
  }

  private func field(named name: String) -> LineField? {
    measurement.fieldIndices[ForeignBytes.bytes(of: name)].map { measurement.fields[$0] }
  }

  private mutating func findChildren(of family: SuperTable?, in database: SeriesDatabase?, dropCount: Int) throws {
    // Lines may write the same tags in several orders.
    var planned: [String: Int32] = [:]
    var plannedNames: Set<String> = []
    ordinals.reserveCapacity(measurement.series.count)
    let identity = tableNameKey == nil ? family.map(ObjectIdentifier.init) : nil
    for (series, line) in measurement.series {
      try Interruption.check(atRow: ordinals.count)
      if let child = series.child, child.family == identity, child.dropCount == dropCount {
        ordinals.append(child.ordinal)
        continue
      }
      let given: String? = series.name(givenBy: tableNameKey)
      let known: Int? = try family.flatMap { family -> Int? in
        guard let given else { return try Self.child(of: series, in: family) }
        return try family.ordinal(of: given)
      }
      if let ordinal = known.map({ Int32($0) }) ?? planned[given ?? series.escapedName] {
        if let identity, ordinal >= 0 { series.child = (identity, dropCount, ordinal) }
        ordinals.append(ordinal)
        continue
      }
      let name: String =
        try given ?? [series.tableName, series.escapedName].first { name in
          try !plannedNames.contains(name) && family?.ordinal(of: name) == nil
        } ?? series.spareName
      guard database?.hasTable(name) != true, (1...SeriesDatabase.nameLengthMax).contains(name.utf8.count) else {
        throw LineBatch.error(inLine: line, "`\(name.prefix(200))` is no child of `\(measurement.name)`")
      }
      for tag in series.tags where tag.name != SeriesSource.tableName || tag.name != tableNameKey {
        guard tag.name != SeriesSource.tableName else {
          throw LineBatch.error(inLine: line, "a tag cannot be called `\(tag.name)`")
        }
        let column = SeriesColumn(name: tag.name, type: type(of: tag))
        try require(column, bytes: tag.value.utf8.count, isTag: true, line: line)
      }
      newSeries.append((series, name))
      plannedNames.insert(name)
      planned[given ?? series.escapedName] = -Int32(newSeries.count)
      ordinals.append(-Int32(newSeries.count))
    }
  }

  /// The ordinal of the child that has one of the names of a series, unless its tags give that name to another series.
  private static func child(of series: LineSeries, in family: SuperTable) throws -> Int? {
    var isTaken: Bool = false
    for name in [series.escapedName, series.tableName] {
      guard let ordinal = try family.ordinal(of: name), let values = family.members[ordinal]?.tags else { continue }
      let texts: [String] = values.compactMap(\.letters) + family.tags.map(\.name)
      guard
        series.tableName != series.escapedName
          || texts.contains(where: { $0.utf8.contains(where: LineSeries.isSeparator) })
      else { return ordinal }
      let tags: [LineTag] = zip(family.tags, values).compactMap { tag, value in
        value.letters.map { LineTag(name: tag.name, value: $0, kind: tag.type.kind) }
      }
      let own = LineSeries(key: [], measurement: family.name, tags: tags.sorted { $0.name.bytesPrecede($1.name) })
      if own.escapedName == series.escapedName || ![own.escapedName, own.tableName].contains(name) { return ordinal }
      isTaken = true
    }
    return isTaken ? try family.ordinal(of: series.spareName) : nil
  }

  /// A string takes the kind of string that the super table has for its tag.
  private func type(of tag: LineTag) -> DataType {
    let strings: [DataType.Kind] = [.varchar, .nchar]
    guard strings.contains(tag.kind) else { return DataType(tag.kind) }
    let kind = tags.first { $0.name == tag.name && strings.contains($0.type.kind) }?.type.kind ?? tag.kind
    return DataType(kind, length: max(1, kind == .varchar ? tag.value.utf8.count : tag.value.unicodeScalars.count))
  }

  /// Names from tags may occur in several measurements, or be the name of one.
  static func requireDifferentTables(_ plans: [LinePlan]) throws {
    var names = Set(plans.map(\.measurement.name))
    for plan in plans {
      for (_, name) in plan.newSeries {
        guard !names.insert(name).inserted else { continue }
        throw LineBatch.error(inLine: plan.measurement.line, "`\(name)` is no child of `\(plan.measurement.name)`")
      }
    }
  }

  /// Adds a column or tag, or widens the one of its name.
  /// - Parameter bytes: of its longest string. A new length is the next greater power of two, as in TDengine.
  private mutating func require(_ needed: SeriesColumn, bytes: Int, isTag: Bool, line: Int) throws {
    let room: Int = min(1 << (Int.bitWidth - bytes.leadingZeroBitCount), DataType.lengthMax)
    let hasLength: Bool = [.varchar, .nchar, .varbinary, .geometry].contains(needed.type.kind)
    let column = hasLength ? SeriesColumn(name: needed.name, type: DataType(needed.type.kind, length: room)) : needed
    func error(_ text: String) -> KernelError { LineBatch.error(inLine: line, "`\(column.name)` \(text)") }
    guard needed.type.length <= DataType.lengthMax else { throw error("is longer than \(DataType.lengthMax)") }
    let count = isTag ? tags.count : columns.count
    guard let index = (isTag ? tags : columns).index(of: column.name) else {
      guard (isTag ? columns : tags).index(of: column.name) == nil else { throw error("is both a field and a tag") }
      guard !isTag || tags.isEmpty || ![column, tags[0]].contains(where: { $0.type.kind == .json }) else {
        throw error("cannot be added: a JSON tag is the only tag of `\(measurement.name)`")
      }
      guard count < (isTag ? LineBatch.tagsMax : LineBatch.fieldsMax + 1) else {
        throw error("is one too many for `\(measurement.name)`")
      }
      if isTag { tags.append(column) } else { columns.append(column) }
      return changes.append(SchemaChange(operation: .add, isTag: isTag, index: count, column: column))
    }
    let old = (isTag ? tags : columns)[index].type
    guard old.kind == column.type.kind else {
      throw error("is \(needed.type.name) here and \(old.name) in the table `\(measurement.name)`")
    }
    guard needed.type.length > old.length else { return }
    if isTag { tags[index] = column } else { columns[index] = column }
    changes.append(SchemaChange(operation: .changeType, isTag: isTag, index: index, column: column))
  }

  func schemaChanges(in database: String) -> [SeriesEffect] {
    let path = SeriesPath(database, measurement.name)
    guard isNew else { return changes.map { .alter(path, $0) } }
    return [.createTable(path, columns: columns, tags: tags, hasSecondKey: false)]
  }

  /// - Precondition: the schema changes are committed.
  func parts(in database: SeriesDatabase) throws -> [InsertPart] {
    guard let family = database.superTable(measurement.name) else { throw database.noTable(measurement.name) }
    let (precision, count) = (database.precision, measurement.times.count)
    let ticks = try FixedVector(.long, count: count)
    let (target, unit) = (ticks.pointer(Int64.self), precision.nanosecondsPerTick)
    for (row, time) in measurement.times.enumerated() { target[row] = unit == 1 ? time : time / unit }
    let values = try columns.dropFirst().map { column in
      try field(named: column.name).map { try column.stored($0.values, precision) }
        ?? column.type.storage(precision).nulls(count: count)
    }
    let children = newSeries.map { series, name in
      let values = tags.map { tag in series.tags.first { $0.name == tag.name }?.scalar ?? .null }
      return InsertPart.NewChild(name: name, tags: values)
    }
    let part = InsertPart(
      NewRows(columns: [try precision.stored(ticks)] + values), of: family, newChildren: children,
      tables: measurement.owners.map { ordinals[Int($0)] })
    let lacksFields = measurement.fields.count < values.count || measurement.fields.contains(where: \.isSparse)
    let parts: [InsertPart] = lacksFields ? try part.mergingPoints() : [part]
    // A null would have counted as a field that its line does not name.
    for column in parts.flatMap(\.rows.columns) {
      if column.type == .double { Self.replaceInfinities(in: column, by: Double.null) }
      if column.type == .float { Self.replaceInfinities(in: column, by: Float.null) }
    }
    return parts
  }

  /// - Precondition: nothing but the batch has the column.
  private static func replaceInfinities<Number: BinaryFloatingPoint & BitwiseCopyable>(
    in column: Vector, by null: Number
  ) {
    let numbers = column.pointer(Number.self)
    for row in 0..<column.count where numbers[row].isInfinite { numbers[row] = null }
  }
}
