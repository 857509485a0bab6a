import WeirHost

extension Table {
  /// Appends rows, converted to the column types: all or none. With a key, the kind of table decides what happens to a
  /// row whose key exists.
  /// - Returns: the number of added rows, without rows that overwrote others or were dropped.
  /// - Throws: `.shape` when the columns differ in number or length, `.type` when a value cannot be converted, `.range`
  ///   when there would be too many rows.
  @discardableResult
  package func append(_ columns: [Vector]) throws -> Int { try append(columns, on: nil) }

  /// - Parameter threads: share a large batch by columns.
  package func append(_ columns: [Vector], on threads: (any Threads)?) throws -> Int {
    if kind.overwrites { return try upsert(columns, operation: .insert).inserted }
    if let replicator = participants.replicator { return try replicate(columns, by: replicator) }
    if let added = try appendInPlace(columns, threads) { return added }
    if let waiting = sink?.waiting, TableTransaction.ofThisTask == nil { return try appendTogether(columns, waiting) }
    if kind == .stream, let added = try appendLists(columns) { return added }
    return try update(.insert) { snapshot in try addRows(columns, to: &snapshot) }
  }

  /// Calls `produce` under the table's lock and appends its rows, so that they arrive in the order of the calls. Rows
  /// that were produced are appended even when the task is asked to stop.
  /// - Precondition: the table has no key.
  package func append(producing produce: () throws -> [Vector]) throws {
    try holdForChange {
      let columns = try produce()
      _ = try StopFlag.watching(nil) { try publishChange(.insert) { try addRows(columns, to: &$0) } }
    }
  }

  /// - Returns: how many rows came in.
  func addRows(_ columns: [Vector], to snapshot: inout TableSnapshot) throws -> Int {
    guard let complete = try snapshot.completed(columns) else {
      throw Table.wrongColumnCount(kind, columns.count, expected: snapshot.names)
    }
    return try addComplete(try Table.converted(complete, for: snapshot, kind), to: &snapshot)
  }

  /// Adds rows that have all columns, with their types.
  /// - Returns: how many rows came in.
  func addComplete(_ columns: [Vector], to snapshot: inout TableSnapshot) throws -> Int {
    var rows = columns
    if snapshot.key != nil { rows = try newRows(rows, &snapshot) }
    if let count = try snapshot.cachePurge?.dueRowCount(in: snapshot, adding: rows), count > 0 {
      try purge(count, from: &snapshot)
    }
    let added = rows.first?.count ?? 0
    guard snapshot.rowCount + added <= Table.rowsMax else { throw Table.tooManyRows }
    let first = snapshot.rowCount
    snapshot.columns = try Table.grown(snapshot.columns, by: rows)
    snapshot.rowCount += added
    if let key = snapshot.key, let index = snapshot.index {
      snapshot.index = try index.adding(
        try key.indices(in: snapshot).map { snapshot.columns[$0] }, from: first, to: snapshot.rowCount)
    }
    return added
  }

  /// Drops the oldest rows from memory. If the table retains them, it keeps those that no reader could find on disk.
  private func purge(_ count: Int, from snapshot: inout TableSnapshot) throws {
    var end: Int = snapshot.firstOffset + count
    if let sink = retainingSink {
      end = min(end, sink.purgeLimit)
      try sink.retainedCache.keys.extend(to: end, from: snapshot, sink)
      RetainedRowScope.beginUse()
    }
    snapshot.keepLast(snapshot.firstOffset + snapshot.rowCount - end)
  }

  package static let tooManyRows = KernelError.range("An in-memory table can't exceed 2 billion rows. RefId: S05016")

  /// New headers with more rows behind.
  static func grown(_ columns: [Vector], by rows: [Vector]) throws -> [Vector] {
    try zip(columns, rows).map { column, rows in
      let header = column.sharingHeader()
      try header.append(contentsOf: rows)
      return header
    }
  }

  /// Converts rows to the column types of the table before they are appended.
  /// - Parameter key: see `Loss.check`.
  /// - Returns: fewer rows if the task collects `Misfits`.
  /// - Throws: `.shape` and `.type`, with the documented texts, and a refused `Loss`.
  package static func converted(
    _ given: [Vector], for snapshot: TableSnapshot, _ kind: TableKind, key: [Int]? = nil
  ) throws -> [Vector] {
    try Misfits.converting(given) { try convertedWhole($0, for: snapshot, kind, key: key) }
  }

  @inline(never)
  private static func convertedWhole(
    _ given: [Vector], for snapshot: TableSnapshot, _ kind: TableKind, key: [Int]?
  ) throws -> [Vector] {
    guard given.count == snapshot.columns.count else {
      throw wrongColumnCount(kind, given.count, expected: snapshot.names)
    }
    let columns: [Vector] = try adapted(given, for: snapshot)
    let count = columns.first?.count ?? 0
    let rows: [Vector] = try columns.indices.map { index in
      guard columns[index].count == count else {
        throw KernelError.shape(
          "column `\(snapshot.names[index])` gets \(columns[index].count) rows where the first gets \(count)")
      }
      let column = snapshot.columns[index]
      // The type of a column without rows may be a guess, and no value has it.
      if count == 0 { return try column.emptyLike(capacity: 0) }
      if column.storage == .any || column.storage == .symbol && columns[index].type.isLiteral { return columns[index] }
      if let refused = columns[index].type(refusedBy: column.type.canHold) {
        throw wrongType(snapshot.names[index], expected: typeName(column), actual: refused.name)
      }
      // A time for a LONG column beside an integer for a temporal one is most likely a swap.
      if column.type == .long, columns[index].type.isTemporal,
        zip(columns, snapshot.columns).contains(where: { $0.type.category == .integral && $1.type.isTemporal })
      {
        throw wrongType(snapshot.names[index], expected: typeName(column), actual: columns[index].type.name)
      }
      return try converting(columns[index], to: column, named: snapshot.names[index]) {
        if column.storage == .array {
          let lists = try column.emptyLike(capacity: 0)
          try lists.append(contentsOf: columns[index])
          return lists
        }
        // A time of day has no date: the number of its units goes in, as the example of loadMvccTable.md shows.
        let isTimeForDate = columns[index].type.temporalLine == .clock && column.type.temporalLine == .calendar
        return try (isTimeForDate ? columns[index].cast(to: .long) : columns[index])
          .converted(to: column.type == .symbol ? .string : column.type, scale: column.scale)
      }
    }
    try Loss.check(columns, for: snapshot, key: key)
    return rows
  }

  /// Runs `body`, which writes values into a column.
  /// - Throws: the documented text for a value of a type that the column does not take.
  package static func converting<Result>(
    _ values: Vector, to column: Vector, named name: String, hint: String? = nil, _ body: () throws -> Result
  ) throws -> Result {
    do { return try body() } catch let error as KernelError where error.kind == .type {
      throw wrongType(name, expected: typeName(column), actual: typeName(values), hint: hint)
    }
  }

  package static func wrongType(
    _ column: String, expected: String, actual: String, hint: String? = nil
  ) -> KernelError {
    KernelError(
      .type,
      "Failed to append data to column '\(column)' with error: Incompatible type. Expected: \(expected), Actual: \(actual). RefId:S03017",
      hint: hint)
  }

  package static func typeName(_ column: Vector) -> String { column.type.name + (column.storage == .array ? "[]" : "") }

  /// The first names of the columns, for a hint.
  package static func listing(columns names: [String]) -> String {
    "the columns are " + names.prefix(12).joined(separator: ", ") + (names.count > 12 ? ", …" : "")
  }

  package static func wrongColumnCount(_ kind: TableKind, _ given: Int, expected: [String]) -> KernelError {
    let counts: String =
      given == expected.count
      ? "leave out the timestamp column, which the table fills in"
      : "the table has \(expected.count) column(s), and the new rows have \(given); " + listing(columns: expected)
    guard kind.isStream else {
      return .shape("The number of columns of the current table must match that of the target table. RefId:S01015.")
        .hinting(counts)
    }
    return .shape(
      "Data insertion failed: Number of columns in the data to insert doesn't match the target table. If you’re trying to persist table, a table with the same name may "
        + "exist on disk. Consider changing the table name, adjusting the data schema, or deleting the existing table from persistentDir and retrying. RefId: S03012"
    ).hinting(counts)
  }

  // MARK: Tables whose first row of a key stays

  /// The rows with new keys: for a keyed stream table the first row of each key, for a latest one the rows later than
  /// all others of their key.
  private func newRows(_ rows: [Vector], _ snapshot: inout TableSnapshot) throws -> [Vector] {
    guard let key = snapshot.key else { return rows }
    let places = try key.indices(in: snapshot)
    let index = try indexes(of: snapshot)
    snapshot.index = index
    let batch = try BatchKeys(places.map { rows[$0] })
    let known = RowKeys(places.map { snapshot.columns[$0] })
    let times = try key.timeColumns.map { try Table.require($0, in: snapshot) }
    var timeOnDisk: ((Int) -> [Int64]?)?
    if snapshot.firstOffset > 0, let sink = retainingSink {
      try sink.retainedCache.keys.extend(to: snapshot.firstOffset, from: snapshot, sink)
      timeOnDisk = sink.retainedCache.keys.finder(for: batch, sink)
    }
    func lastTime(_ row: Int) -> [Int64]? {
      let last = index.unique.lastRow(batch.hash(row), in: known, rowCount: snapshot.rowCount, equal: batch.keys, row)
      guard let last else { return timeOnDisk?(row) }
      return times.map { snapshot.columns[$0].cell(at: last).rawInteger }
    }
    let kept: [Int] =
      times.isEmpty
      ? (0..<batch.count).filter { batch.firstRow(equalTo: $0) == $0 && lastTime($0) == nil }
      : laterRows(batch, times.map { rows[$0] }, lastTime: lastTime)
    return kept.count == batch.count ? rows : try rows.map { try $0.gather(kept) }
  }

  /// Of a known key the rows that are later than all before; of a new one the latest row alone.
  /// - Parameter lastTime: of the table's last row with the key of a row.
  private func laterRows(_ batch: BatchKeys, _ times: [Vector], lastTime: (Int) -> [Int64]?) -> [Int] {
    let time = { (row: Int) in times.map { $0.cell(at: row).rawInteger } }
    var latest: [Int: [Int64]] = [:]
    var newest: [Int: Int] = [:]
    var kept: [Int] = []
    for row in 0..<batch.count {
      let first = batch.firstRow(equalTo: row)
      if first == row { latest[first] = lastTime(row) }
      if let known = latest[first] {
        guard known.lexicographicallyPrecedes(time(row)) else { continue }
        latest[first] = time(row)
        kept.append(row)
      } else if let other = newest[first] {
        if time(other).lexicographicallyPrecedes(time(row)) { newest[first] = row }
      } else {
        newest[first] = row
      }
    }
    return (kept + newest.values).sorted()
  }

  /// The indexes over the key; builds missing ones.
  /// - Precondition: the snapshot has a key.
  func indexes(of snapshot: TableSnapshot) throws -> RowIndexes {
    if let index = snapshot.index { return index }
    guard let key = snapshot.key else { throw KernelError.value("the table has no key") }
    let columns = try key.indices(in: snapshot).map { snapshot.columns[$0] }
    let isUnique = kind != .latestKeyedStream
    let made = RowIndexes(
      unique: try RowIndexes.make(columns, rowCount: snapshot.rowCount, isUnique: isUnique).index, isUnique: isUnique)
    remember(made, for: snapshot)
    return made
  }
}

/// The keys of a batch of rows, with duplicates within the batch detected.
package struct BatchKeys {
  let keys: RowKeys
  let count: Int
  private let hashes: [UInt64]
  private let firstRows: [Int]

  package init(_ columns: [Vector]) throws {
    let keys = RowKeys(columns)
    let count = keys.count
    var hashes: [UInt64] = []
    hashes.reserveCapacity(count)
    try keys.withHashes(of: 0..<count) { hashes.append($1) }
    var firstRows = Array(0..<count)
    if count > 1 {
      let index = try RowIndex(capacity: count, of: keys, isUnique: true)
      for row in 0..<count {
        if let first = index.lastRow(hashes[row], in: keys, rowCount: row, equal: keys, row) {
          firstRows[row] = first
        } else {
          index.add(row, hashes[row], in: keys)
        }
      }
    }
    (self.keys, self.count, self.hashes, self.firstRows) = (keys, count, hashes, firstRows)
  }

  func hash(_ row: Int) -> UInt64 { hashes[row] }
  /// The first row of the batch with the same key.
  package func firstRow(equalTo row: Int) -> Int { firstRows[row] }
}
