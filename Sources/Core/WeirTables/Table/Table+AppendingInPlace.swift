import WeirHost

// Rows come one by one or in small batches as often as in large ones: then new snapshots, plans and copies would be
// most of the work.
extension Table {
  /// The fast path for one row of scalars: appends it, or overwrites the row with its key, in place.
  ///
  /// - Parameters:
  ///   - values: one per column.
  ///   - count: the number of values.
  /// - Returns: the number of added rows, 0 after an overwrite; nil, with nothing done, when `append` has to take the
  ///   row: values need a conversion, the key has a null, or the kind of table has no fast path.
  /// - Throws: what `TableRules.check` and `TableLock.hold` throw, `.memory`, `.range`.
  package func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    guard takesRowsInPlace else { return nil }
    try TableRules.check(.insert, self)
    if kind.overwrites, TableTransaction.ofThisTask == nil,
      overwriteWhileIdle({ count == $0.columns.count && RowWriter.overwriteInPlace(values, &$0) })
    {
      return 0
    }
    return try holdForChange {
      takesRowsInPlace && !(kind.overwrites && hasOutdatedReads)
        ? try growLogged { try RowWriter.write(values, count, to: &$0, of: self) } : nil
    }
  }

  /// The fast path for a few rows of a table without a key.
  /// - Returns: the number of added rows; nil, with nothing done, when the general path has to take them: there are
  ///   many rows, or the kind of table has no fast path.
  /// - Throws: as `append`.
  func appendInPlace(_ columns: [Vector], _ threads: (any Threads)?) throws -> Int? {
    guard let count = columns.first?.count, count <= rowsInPlaceMax, takesRowsInPlace else { return nil }
    try TableRules.check(.insert, self)
    return try holdForChange {
      takesRowsInPlace ? try growLogged { try RowWriter.append(columns, to: &$0, kind, threads) } : nil
    }
  }

  /// As `growInPlace`, with the consent of the sink.
  @inline(__always)
  private func growLogged(_ append: (inout TableSnapshot) throws -> Int?) throws -> Int? {
    try participants.hasSink ? growThroughSink(append) : growInPlace(append)
  }

  @inline(never) @_optimize(size)
  private func growThroughSink(_ append: (inout TableSnapshot) throws -> Int?) throws -> Int? {
    var count: Int?
    _ = try sink?.rowLog?.grow(self) {
      count = try growInPlace(append)
      return addedRows
    }
    return count
  }

  /// Whether one append of so many rows leaves the same table as appends of their parts. Observers can tell them apart.
  package func ignoresBatches(adding count: Int) -> Bool {
    switch kind {
    case .regular, .keyed, .indexed: return !participants.watchChanges
    case .stream:
      return participants.replicator == nil
        && readMemoryInPlace { $0.cachePurge?.keepsAll(rowCount: $0.rowCount + count) != false } == true
    default: return false
    }
  }

  /// Whether an append would wait for no other writer, disk or node at present. An observer may still hold it up.
  package var isFreeToAppend: Bool {
    !participants.hasSink && participants.readNewRows && writerLock.present?.isFree != false
  }

  package var observers: [any ChangeObserver] { participants.observers }

  /// Readers wait while rows are written in place: more rows than this make a new snapshot. Few wait for a table that
  /// is one session's own, and a new snapshot has to copy the columns whenever they grow.
  private var rowsInPlaceMax: Int { waitsForWriters ? 1 << 10 : 1 << 16 }

  /// Whether nobody has to agree to new rows, or to be handed them.
  private var takesRowsInPlace: Bool {
    guard !hasColumnsWithoutNulls else { return false }
    switch kind {
    case .regular, .keyed, .indexed: return !participants.watchChanges
    case .stream:
      // Observers and sinks are told of the rows of a transaction at its end.
      return participants.readNewRows && (TableTransaction.ofThisTask == nil || !participants.watchChanges)
    default: return false
    }
  }
}

/// Writes one row into a snapshot that has no readers.
private enum RowWriter {
  /// - Returns: nil, with nothing done, also for a row that the index has no room for: a larger one must not have the
  ///   rows of gaps, which are closed on the general way.
  @inline(__always)
  static func write(
    _ values: UnsafePointer<Cell>, _ count: Int, to snapshot: inout TableSnapshot, of table: Table
  ) throws -> Int? {
    guard snapshot.takesCompleteRows(of: count) else { return nil }
    let isFitting = snapshot.columns.withUnsafeBufferPointer { columns in
      columns.indices.allSatisfy { place in
        Unmanaged.passUnretained(columns[place])._withUnsafeGuaranteedRef { fits(values[place], $0) }
      }
    }
    guard isFitting else { return nil }
    if let key = snapshot.key { return try write(values, by: key, to: &snapshot, of: table) }
    try append(values, to: &snapshot)
    return 1
  }

  @inline(never)
  private static func write(
    _ values: UnsafePointer<Cell>, by key: TableKey, to snapshot: inout TableSnapshot, of table: Table
  ) throws -> Int? {
    guard let indexes = snapshot.index, RepeatedTimes.ofTask == nil else { return nil }
    if indexes.unique.holdsIntegers, let place = snapshot.columnIndex(key.columns[0]) {
      guard case .integer(let number)? = PointKey(values[place], of: snapshot.columns[place].type) else { return nil }
      if let row = indexes.unique.lastRow(withInteger: number, rowCount: snapshot.rowCount) {
        return try overwrite(row, with: values, in: &snapshot, of: table) { $0 == place }
      }
      guard indexes.unique.hasRoom(forInteger: number, at: snapshot.rowCount) else { return nil }
    } else {
      let places = try key.indices(in: snapshot)
      guard let keys = pointKeys(values, places, snapshot) else { return nil }
      if let row = indexes.unique.row(withKey: keys, at: places, in: snapshot.columns, rowCount: snapshot.rowCount) {
        return try overwrite(row, with: values, in: &snapshot, of: table) { places.contains($0) }
      }
      guard snapshot.rowCount < indexes.unique.capacity else { return nil }
    }
    try append(values, to: &snapshot)
    snapshot.index = try indexes.adding(
      try key.indices(in: snapshot).map { snapshot.columns[$0] }, from: snapshot.rowCount - 1, to: snapshot.rowCount)
    return 1
  }

  /// Appends rows, converted to the column types.
  /// - Returns: nil, with nothing done, for a table with a key, and for rows without some of the columns.
  /// - Throws: as `Table.append`; the snapshot is then unchanged.
  static func append(
    _ rows: [Vector], to snapshot: inout TableSnapshot, _ kind: TableKind, _ threads: (any Threads)?
  ) throws -> Int? {
    guard !snapshot.hasRareTraits || snapshot.key == nil, snapshot.takesCompleteRows(of: rows.count) else { return nil }
    let fitting: Int? = fittingRowCount(rows, snapshot.columns)
    if fitting == 1 {
      try appendOnlyRow(of: rows, to: &snapshot)
      return 1
    }
    let values = fitting != nil ? rows : try Table.converted(rows, for: snapshot, kind)
    let count = values[0].count
    let helpers = count * values.count >= parallelValuesMin ? threads : nil
    try grow(&snapshot, by: count, helpers) { try $0.append(contentsOf: values[$1]) }
    return count
  }

  /// The number of rows; nil unless they have exactly the types of the columns.
  @inline(__always)
  private static func fittingRowCount(_ rows: [Vector], _ columns: [Vector]) -> Int? {
    let count = withColumn(rows, 0) { $0.count }
    for place in columns.indices {
      let (tag, storage) = withColumn(columns, place) { ($0.scalarTag, $0.storage) }
      guard withColumn(rows, place, { $0.count == count && $0.scalarTag == tag && $0.storage == storage }) else {
        return nil
      }
    }
    return count
  }

  /// Calls `body` with a column, without counting a reference.
  @inline(__always)
  private static func withColumn<Value>(
    _ columns: [Vector], _ place: Int, _ body: (Vector) throws -> Value
  ) rethrows -> Value {
    try columns.withUnsafeBufferPointer { Unmanaged.passUnretained($0[place]) }._withUnsafeGuaranteedRef(body)
  }

  /// - Precondition: `rows` have one row, of exactly the types of the columns.
  @inline(__always)
  private static func appendOnlyRow(of rows: [Vector], to snapshot: inout TableSnapshot) throws {
    try grow(&snapshot, by: 1) { column, place in
      try withColumn(rows, place) { row in
        if column.storage.isFixedWidth {
          try unsafeDowncast(column, to: FixedVector.self).append(elementAt: row.raw)
        } else if column.storage == .symbol {
          try unsafeDowncast(column, to: SymbolVector.self)
            .append(onlySymbolOf: unsafeDowncast(row, to: SymbolVector.self))
        } else {
          try column.append(contentsOf: row)
        }
      }
    }
  }

  /// Overwrites the row with the same integer key in place: when the values have exactly the column types and the
  /// columns no other references. This is the path of loops over single rows, so it counts no references and copies
  /// nothing.
  /// - Returns: false, with nothing done, for any other row.
  static func overwriteInPlace(_ values: UnsafePointer<Cell>, _ snapshot: inout TableSnapshot) -> Bool {
    guard let index = snapshot.index.map({ Unmanaged.passUnretained($0.unique) }),
      let keyPlace = snapshot.firstKeyIndex, !values[keyPlace].isHeap
    else { return false }
    let (key, rowCount) = (values[keyPlace].rawInteger, snapshot.rowCount)
    // The look-up comes first, so that the tests below run while its cache miss is served.
    let row = index._withUnsafeGuaranteedRef {
      $0.holdsIntegers ? $0.lastRow(withInteger: key, rowCount: rowCount) : nil
    }
    guard let row, !values[keyPlace].elementType.isDateTime || RepeatedTimes.ofTask == nil else { return false }
    return snapshot.columns.withUnsafeMutableBufferPointer { columns in
      for place in columns.indices {
        guard isKnownUniquelyReferenced(&columns[place]),
          Unmanaged.passUnretained(columns[place])._withUnsafeGuaranteedRef({ column in
            column.scalarTag == values[place].raw.tag && column.storage.isFixedWidth
              && unsafeDowncast(column, to: FixedVector.self).isBufferUnique
          })
        else { return false }
      }
      // A null key is looked for in another way.
      guard PointKey.range(of: columns[keyPlace].storage).contains(key) else { return false }
      for place in columns.indices where place != keyPlace {
        Unmanaged.passUnretained(columns[place])._withUnsafeGuaranteedRef { $0.write(values[place].raw, at: row) }
      }
      return true
    }
  }

  /// Whether a column can store a value directly, or after a conversion between integers and numbers without loss.
  @inline(__always)
  private static func fits(_ value: borrowing Cell, _ column: Vector) -> Bool {
    if value.raw.tag == column.scalarTag { return column.storage.isFixedWidth }
    if column.type == .symbol || column.type == .string { return value.heapKind == .string }
    guard !value.isHeap, value.isScalar, !value.isVoid, value.elementType.category == .integral else { return false }
    let width = value.elementType.storage.width
    return column.type.category == .integral && width <= column.storage.width || column.type == .double && width < 8
  }

  private static func pointKeys(
    _ values: UnsafePointer<Cell>, _ places: [Int], _ snapshot: TableSnapshot
  ) -> [PointKey]? {
    var keys: [PointKey] = []
    keys.reserveCapacity(places.count)
    for place in places {
      guard let key = PointKey(values[place], of: snapshot.columns[place].type) else { return nil }
      keys.append(key)
    }
    return keys
  }

  /// - Throws: `.memory`, `.range`; the snapshot is then unchanged.
  @inline(__always)
  private static func append(_ values: UnsafePointer<Cell>, to snapshot: inout TableSnapshot) throws {
    try grow(&snapshot, by: 1) { try $0.append(values[$1]) }
  }

  /// So many values are worth waking another thread.
  private static var parallelValuesMin: Int { Shortcut.largeKernels.threshold(100_000) }

  /// - Parameters:
  ///   - threads: append to several columns at once.
  ///   - append: adds `count` elements to the column with an index.
  /// - Throws: `.range`, and what `append` throws; the snapshot is then unchanged.
  @inline(__always)
  private static func grow(
    _ snapshot: inout TableSnapshot, by count: Int, _ threads: (any Threads)? = nil,
    _ append: (_ column: Vector, _ index: Int) throws -> Void
  ) throws {
    let before = snapshot.rowCount
    guard before + count <= Table.rowsMax else { throw Table.tooManyRows }
    do {
      try snapshot.columns.withUnsafeMutableBufferPointer { columns in
        for index in columns.indices { own(&columns[index]) }
        if let threads { return try threads.forEachParallel(columns.count) { try append(columns[$0], $0) } }
        for index in columns.indices {
          // Without a reference counted for each column.
          try Unmanaged.passUnretained(columns[index])._withUnsafeGuaranteedRef { try append($0, index) }
        }
      }
    } catch {
      snapshot.columns = snapshot.columns.map { $0.slice(0, before) }
      throw error
    }
    snapshot.rowCount = before + count
  }

  /// - Returns: the number of added rows.
  private static func overwrite(
    _ row: Int, with values: UnsafePointer<Cell>, in snapshot: inout TableSnapshot, of table: Table,
    isKey: (Int) -> Bool
  ) throws -> Int {
    if TableTransaction.isRunning {
      try table.saveForUndo([row], of: snapshot.columns.indices.filter { !isKey($0) }, in: snapshot)
    }
    // All that can fail comes first: the copies of what others hold.
    for place in snapshot.columns.indices where !isKey(place) {
      own(&snapshot.columns[place])
      if snapshot.columns[place].storage.isFixedWidth {
        try unsafeDowncast(snapshot.columns[place], to: FixedVector.self).makeUnique()
      }
    }
    for place in snapshot.columns.indices where !isKey(place) { try snapshot.columns[place].set(row, values[place]) }
    return 0
  }

  /// A header that others hold is left to them.
  private static func own(_ column: inout Vector) {
    if !isKnownUniquelyReferenced(&column) { column = column.sharingHeader() }
  }
}
