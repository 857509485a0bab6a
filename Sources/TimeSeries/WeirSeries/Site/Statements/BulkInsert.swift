import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Adds the rows of a table.
struct BulkInsert {
  private let site: SeriesSite
  private let session: SessionContext
  /// That of the times in the rows.
  private let zone: TimeZone
  /// The names of the columns whose times are in UTC, whatever `zone` is; in small letters.
  var utcColumns: Set<String> = []
  /// See `NewRows.isUpdate`.
  var isUpdate = false

  /// - Parameter zone: nil for that of the session's clocks, in which ordinary tables have their times.
  init(_ site: SeriesSite, _ session: SessionContext, zone: TimeZone? = nil) {
    (self.site, self.session, self.zone) = (site, session, zone ?? site.zone(of: session))
  }

  /// - Parameter columns: what the columns of `rows` are for; nil for all columns of the target, or what they are
  ///   called.
  /// - Returns: the number of stored rows, which leaves out the `Misfits` of a handler.
  @discardableResult
  func insert(_ rows: TableSnapshot, into target: SeriesSite.Found, columns: [String]?) throws -> Int {
    var fitting: TableSnapshot = rows
    do { try insertAll(rows, into: target, columns: columns) } catch let error as KernelError
      where Misfits.isOfValues(error) && Misfits.areCollected && !isUpdate
    {
      fitting = try Misfits.converting(rows.columns) { given in
        let some: TableSnapshot = try TableSnapshot(names: rows.names, columns: given)
        if some.rowCount > 0 { try site.requirePlausibleTimes(try part(some, for: target, columns: columns)) }
        return some
      }
      try insertAll(fitting, into: target, columns: columns)
    }
    return fitting.rowCount
  }

  private func insertAll(_ rows: TableSnapshot, into target: SeriesSite.Found, columns: [String]?) throws {
    session.matchedRowCount = rows.rowCount
    guard rows.rowCount > 0 else { return }
    let keyCount: Int = try site.store(rows.rowCount, in: target.database) {
      try site.lock.released { [try checkedPart(rows, for: target, columns: columns)] }
    }
    if session.prefersTimeSeries { session.matchedRowCount = keyCount }
  }

  /// Adds the result of a query, whose timestamps are in UTC.
  /// - Parameter results: the columns of the query; empty for the rows of an ordinary table.
  func insert(
    _ rows: TableSnapshot, of results: [SeriesColumn], into target: SeriesSite.Found, columns: [String]?
  )
    throws
  {
    var (insert, rows, names) = (self, rows, columns ?? rows.names)
    let targets: [SeriesColumn] =
      switch target {
      case .table(let table): table.columns
      case .family(let family): family.columns + family.tags
      }
    if columns == nil, !results.isEmpty, case .table = target { names = targets.map(\.name) }
    for (index, name) in zip(results.indices, names.map { $0.lowercased() }) {
      guard let column = targets.first(where: { $0.name.lowercased() == name }) else { continue }
      let given = try column.zoned(rows.columns[index], ofType: results[index].type, sessionZone: zone)
      rows.columns[index] = given.values
      if given.zone.isUTC { insert.utcColumns.insert(name) }
    }
    try insert.insert(rows, into: target, columns: columns)
  }

  private func checkedPart(
    _ rows: TableSnapshot, for target: SeriesSite.Found, columns: [String]?
  ) throws
    -> InsertPart
  {
    var made: InsertPart = try part(rows, for: target, columns: columns)
    made.rows.isUpdate = isUpdate
    try InsertCheck(zone: zone).report([made])
    return made
  }

  fileprivate func part(_ rows: TableSnapshot, for target: SeriesSite.Found, columns: [String]?) throws -> InsertPart {
    switch target {
    case .table(let table):
      let names = columns ?? table.columns.map(\.name)
      return InsertPart(try newRows(rows, names, table.columns, table.database.precision), for: table)
    case .family(let family): return try part(rows, columns ?? rows.names, family)
    }
  }

  private func newRows(
    _ rows: TableSnapshot, _ names: [String], _ columns: [SeriesColumn], _ precision: TimePrecision
  ) throws -> NewRows {
    guard names.count == rows.columns.count else {
      throw KernelError(.shape, "\(rows.columns.count) columns for \(names.count) of the table", rule: .columnCount)
        .hinting(Table.listing(columns: names))
    }
    var given: [Int: Vector] = [:]
    for (name, values) in zip(names, rows.columns) {
      guard let place = columns.firstIndex(where: { $0.name == name || $0.name == name.lowercased() }) else {
        throw KernelError(missing: .column, "there is no column `\(name)` in the target, which takes columns by name")
          .hinting(Table.listing(columns: columns.map(\.name)))
      }
      given[place] = try fitting(values, to: columns[place], precision)
    }
    return try NewRows(given, of: columns, count: rows.rowCount, precision)
  }

  private func fitting(_ values: Vector, to column: SeriesColumn, _ precision: TimePrecision) throws -> Vector {
    let zone = !utcColumns.isEmpty && utcColumns.contains(column.name.lowercased()) ? TimeZone.utc : self.zone
    if column.type.form == .time, !zone.showsOnce(values) {
      try RepeatedTimes.ofTask?.requireFirstPass(values)
      site.site.notifyOnce([zone.ambiguityNotice])
    }
    if column.type.form == .text { site.reportImportedStrings(values, for: column) }
    let stored = try column.fitting(values, SeriesClock(precision: precision, zone: zone))
    try column.checkLosses(values, precision)
    return stored
  }

  /// Rows whose column `tbname` names their child.
  private func part(_ rows: TableSnapshot, _ names: [String], _ family: SuperTable) throws -> InsertPart {
    let lowered = names.map { $0.lowercased() }
    guard names.count == rows.columns.count, let place = lowered.firstIndex(of: SeriesSource.tableName) else {
      throw KernelError.value("rows for a super table need a column `tbname`")
    }
    let tags = lowered.indices.filter { index in family.tags.contains { $0.name == lowered[index] } }
    let kept = lowered.indices.filter { $0 != place && !tags.contains($0) }
    var own = rows
    own.columns = kept.map { rows.columns[$0] }
    let new = try newRows(own, kept.map { names[$0] }, family.columns, family.database.precision)
    let precision = family.database.precision
    var tables = try family.ordinals(of: rows.columns[place])
    var firstRows: [Int] = []
    var numbers: [String: Int32] = [:]
    for row in tables.indices where tables[row] < 0 {
      let name = rows.columns[place].text(at: row)
      if let known = numbers[name] {
        tables[row] = known
        continue
      }
      guard family.database.table(name) == nil else {
        throw KernelError(.name, "`\(name)` is no child of \(family.name)", rule: .ownSuperTable)
      }
      try family.database.requireNew(name)
      firstRows.append(row)
      tables[row] = -Int32(firstRows.count)
      numbers[name] = tables[row]
    }
    let values = try family.tags.map { tag -> Vector in
      guard let given = tags.first(where: { lowered[$0] == tag.name }) else {
        return try tag.type.form.stored.nulls(count: firstRows.count)
      }
      return try tag.values(of: fitting(rows.columns[given].gather(firstRows), to: tag, precision), precision)
    }
    let children = firstRows.enumerated().map { child, row in
      let tags = zip(values, family.tags).map { Scalar($0, at: child, $1.type.form) }
      return InsertPart.NewChild(name: rows.columns[place].text(at: row), tags: tags)
    }
    return InsertPart(new, of: family, newChildren: children, tables: tables)
  }
}

extension SeriesSite {
  /// Adds spilled rows by the names of their columns, in one commit.
  /// - Parameter utcColumns: see `BulkInsert`.
  /// - Throws: `.memory` for rows that neither fit into memory nor can be written as segments.
  package func insert(
    _ rows: SpilledResult, utcColumns: Set<String>, into table: QualifiedName, in session: SessionContext
  ) throws {
    let count: Int? = try withLock(on: scope(of: [table], in: session), reads: false) {
      let target: Found = try insertTarget(table, in: session)
      var insert = BulkInsert(self, session)
      insert.utcColumns = utcColumns
      return try load(partCount: rows.partCount, into: target) { index in
        let part = TableSnapshot(differentNames: rows.names, columns: try rows.part(index))
        return try insert.part(part, for: target, columns: rows.names)
      }
    }
    if let count { return session.matchedRowCount = count }
    do {
      try RecordTarget(table, in: session).insert(try rows.table().snapshot, utcColumns: utcColumns)
    } catch  where error.isOutOfMemory {
      throw KernelError(
        .memory, "out of memory: late rows, and rows for a table with a stream or subscription, must fit into memory",
        hint: "append them in several calls")
    }
  }
}

extension NewRows {
  /// - Parameter given: stored values, by the index of their column.
  /// - Throws: `.value` or `.range` for a row without a valid timestamp.
  init(_ given: [Int: Vector], of columns: [SeriesColumn], count: Int, _ precision: TimePrecision) throws {
    guard let times = given[0], !times.hasNull else {
      throw KernelError(
        .value, "the timestamp in the first column of a row must not be missing or null", rule: .timestampValue)
    }
    let ticks = times.pointer(Int64.self)
    guard !(0..<times.count).contains(where: { ticks[$0] < 0 }) else { throw KernelError.timeOutOfRange }
    let vectors = try columns.indices.map { try given[$0] ?? columns[$0].type.storage(precision).nulls(count: count) }
    self.init(columns: vectors, omitted: Set(columns.indices).subtracting(given.keys))
  }
}

extension SeriesColumn {
  /// A column of a query's result as this column takes it, with the zone of its times. Timestamps come in UTC, while
  /// strings and the times of the script language are local.
  func zoned(_ values: Vector, ofType given: DataType, sessionZone: TimeZone) throws -> (values: Vector, zone: TimeZone)
  {
    if given.form == .time, type.form == .text, !sessionZone.isUTC {
      return (try ZoneConversion.convert(values, from: .utc, to: sessionZone), sessionZone)
    }
    return (values, given.isLocalTime || given.form == .text ? sessionZone : .utc)
  }
}
