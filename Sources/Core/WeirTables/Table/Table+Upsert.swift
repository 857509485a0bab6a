extension Table {
  /// Makes a table with a key from the columns of `snapshot`.
  /// - Throws: `.value` for a duplicate key, `.type` for a key column that is not integral, temporal or of strings,
  ///   `.name` for a missing one.
  package static func keyed(
    _ snapshot: TableSnapshot, kind: TableKind, by columns: [String], timeColumns: [String] = []
  ) throws -> Table {
    guard !columns.isEmpty else { throw KernelError.value("a \(kind.rawValue) needs a key column") }
    for (place, name) in columns.enumerated() {
      guard !columns[..<place].contains(name) else {
        throw KernelError(.name, "The key column [\(name)] is named twice.")
      }
      let column = snapshot.columns[try require(name, in: snapshot)]
      let isFloatingKey = (kind.isStream || kind == .keyed) && column.type.isFloating
      guard [.integral, .temporal, .literal, .logical].contains(column.type.category) || isFloatingKey,
        column.storage != .array
      else {
        throw KernelError.type("The key column [\(name)] must be of integral, temporal or literal type.")
      }
    }
    for name in timeColumns {
      let column = snapshot.columns[try require(name, in: snapshot)]
      guard [.integral, .temporal].contains(column.type.category) else {
        throw KernelError.type("The time column [\(name)] must be of integral or temporal type.")
      }
    }
    let key = TableKey(columns, timeColumns: timeColumns)
    let keyColumns = try key.indices(in: snapshot).map { snapshot.columns[$0] }
    guard kind.overwrites else {
      // What comes first stays, so the rows are added one behind the other.
      let table = Table(try emptied(snapshot), kind: kind, key: key)
      try table.append(snapshot.columns)
      return table
    }
    let (index, keyCount) = try RowIndexes.make(keyColumns, rowCount: snapshot.rowCount, isUnique: true)
    guard keyCount == snapshot.rowCount else {
      try RepeatedTimes.ofTask?.requireDistinct(
        keyColumns, among: try keyColumns.map { try $0.emptyLike(capacity: 0) }, named: columns)
      throw KernelError.value("A keyed/indexed table can't contain duplicated keys. RefId: S05012")
    }
    var indexed = snapshot
    let indexes = RowIndexes(unique: index)
    // Rows are asked for by the first column, too.
    if kind.isIndexed, columns.count > 1, snapshot.rowCount > 0 {
      indexes.remember(
        try RowIndexes.make([keyColumns[0]], rowCount: snapshot.rowCount, isUnique: false).index, prefix: 1)
    }
    indexed.index = indexes
    return Table(indexed, kind: kind, key: key)
  }

  private static func emptied(_ snapshot: TableSnapshot) throws -> TableSnapshot {
    var empty = snapshot
    try empty.removeAllRows()
    return empty
  }

  /// Inserts rows by key: a new key is appended, the row of an existing key gets the new values.
  ///
  /// - Parameters:
  ///   - columns: one per column of the table, of equal length; of several rows with one key the last one counts.
  ///   - ignoresNull: a null keeps the old value.
  /// - Returns: the number of added rows, and of rows in which a value was written.
  /// - Throws: `.shape` and `.type` as `append`; then nothing has changed.
  @discardableResult
  package func upsert(
    _ columns: [Vector], ignoresNull: Bool = false, operation: TableOperation = .upsert("upsert!")
  ) throws -> (inserted: Int, updated: Int) {
    try TableRules.check(operation, self)
    // Rows are overwritten: for sinks and observers this is no insert.
    let announced = operation.isInsert ? TableOperation.upsert(operation.name) : operation
    return try holdForChange {
      guard sink == nil else {
        return try publishChange(announced) { try upsert(columns, into: &$0, ignoresNull: ignoresNull) }
      }
      let (plan, change) = try announcedPlan(columns, announced, ignoresNull: ignoresNull)
      return try changeInPlace(announcing: change) { try plan.carryOut(on: &$0, ignoresNull: ignoresNull, of: self) }
    }
  }

  /// Plans `append` for a table that is written in place.
  /// - Returns: the step that writes the rows, and gives the number of added ones.
  /// - Precondition: the lock is held until that step has run, and the table has no sink.
  func plannedUpsert(_ columns: [Vector], _ operation: TableOperation) throws -> () throws -> Int {
    let (plan, change) = try announcedPlan(columns, operation, ignoresNull: false)
    return {
      try self.changeInPlace(announcing: change) { try plan.carryOut(on: &$0, ignoresNull: false, of: self).inserted }
    }
  }

  /// - Returns: as `upsert`.
  func upsert(
    _ columns: [Vector], into snapshot: inout TableSnapshot, ignoresNull: Bool = false
  ) throws -> (inserted: Int, updated: Int) {
    try plan(columns, snapshot).carryOut(on: &snapshot, ignoresNull: ignoresNull)
  }

  /// Its snapshot is not held any longer than this takes, so that columns which no reader holds can be written in
  /// place.
  private func announcedPlan(
    _ columns: [Vector], _ operation: TableOperation, ignoresNull: Bool
  ) throws -> (UpsertPlan, RowChanges?) {
    let snapshot = snapshot
    let plan = try plan(columns, snapshot)
    return (plan, isObserved ? try plan.change(operation, of: snapshot, ignoresNull: ignoresNull) : nil)
  }

  /// Decides for each row whether it is appended or overwrites another.
  private func plan(_ columns: [Vector], _ snapshot: TableSnapshot) throws -> UpsertPlan {
    guard let key = snapshot.key else { throw KernelError.value("the table has no key") }
    let rows = try Table.converted(columns, for: snapshot, kind)
    let places = try key.indices(in: snapshot)
    let indexes = try indexes(of: snapshot)
    let batch = RowKeys(places.map { rows[$0] })
    let known = RowKeys(places.map { snapshot.columns[$0] })
    let time = try key.timeColumns.first.map { try Table.require($0, in: snapshot) }
    var plan = UpsertPlan(rows: rows, keyPlaces: places, indexes: indexes)
    // Where the rows of the batch with keys that the table has not are to come; made for the first of them.
    var added: RowIndex?
    // The times of the rows that the batch has overwritten so far.
    var newTimes: [Int: Int64] = [:]
    try batch.withHashes(of: 0..<batch.count) { row, hash in
      var place = indexes.unique.lastRow(hash, in: known, rowCount: snapshot.rowCount, equal: batch, row)
      if place == nil {
        let index = try added ?? RowIndex(capacity: batch.count, of: batch, isUnique: true)
        added = index
        if let first = index.lastRow(hash, in: batch, rowCount: row, equal: batch, row) {
          place = snapshot.rowCount + plan.placeAmongAdded(first)
        } else {
          index.add(row, hash, in: batch)
          plan.added.append(row)
        }
      }
      guard let place else { return }
      if let time {
        let new = rows[time].cell(at: row).rawInteger
        guard new >= newTimes[place] ?? plan.firstTime(of: place, snapshot, time) else { return }
        newTimes[place] = new
      }
      plan.overwritten.pairs.append((place, row))
    }
    guard snapshot.rowCount + plan.added.count <= Table.rowsMax else { throw Table.tooManyRows }
    try requireUnchanged(plan.overwritten.pairs.map(\.place))
    try requireUndeleted(places.map { rows[$0] })
    return plan
  }
}

/// Which rows of a batch are appended, and which overwrite a row of the table or one appended before.
private struct UpsertPlan {
  /// One vector per column, of its type.
  let rows: [Vector]
  let keyPlaces: [Int]
  let indexes: RowIndexes
  var added: [Int] = []
  var overwritten = RowOverwrite()

  init(rows: [Vector], keyPlaces: [Int], indexes: RowIndexes) {
    self.rows = rows
    self.keyPlaces = keyPlaces
    self.indexes = indexes
  }

  /// The index of a row among the appended ones.
  func placeAmongAdded(_ row: Int) -> Int {
    var (low, high) = (0, added.count)
    while low < high {
      let middle = (low + high) / 2
      if added[middle] < row { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The time of the row at `place` before the batch overwrites it.
  func firstTime(of place: Int, _ snapshot: TableSnapshot, _ column: Int) -> Int64 {
    if place < snapshot.rowCount { return snapshot.columns[column].cell(at: place).rawInteger }
    return rows[column].cell(at: added[place - snapshot.rowCount]).rawInteger
  }

  /// The same for observers.
  func change(_ operation: TableOperation, of snapshot: TableSnapshot, ignoresNull: Bool) throws -> RowChanges {
    let before = snapshot.rowCount
    let touched = Set(overwritten.pairs.map(\.place).filter { $0 < before }).sorted()
    let places = Dictionary(uniqueKeysWithValues: zip(touched, touched.indices))
    var after = try Table.grown(snapshot.columns.map { try $0.gather(touched) }, by: rows.map { try $0.gather(added) })
    let copies = RowOverwrite(
      pairs: overwritten.pairs.map { (places[$0.place] ?? touched.count + $0.place - before, $0.row) })
    for column in after.indices where !keyPlaces.contains(column) {
      try RowOverwrite.prepare(&after[column])
      try copies.write(rows[column], to: after[column], ignoresNull: ignoresNull)
    }
    return try RowChanges(operation, of: snapshot, overwriting: touched, after: after)
  }

  /// - Parameter table: the table whose present snapshot this is; nil for a copy.
  /// - Returns: how many rows were added, and in how many of the table at least one value was written.
  func carryOut(
    on snapshot: inout TableSnapshot, ignoresNull: Bool, of table: Table? = nil
  ) throws -> (inserted: Int, updated: Int) {
    let before = snapshot.rowCount
    let changed: [Int] = overwritten.pairs.isEmpty ? [] : snapshot.columns.indices.filter { !keyPlaces.contains($0) }
    try table?.saveForUndo(overwritten.pairs.map { $0.place }.filter { $0 < before }, of: changed, in: snapshot)
    try appendAdded(to: &snapshot)
    let updated: Int
    do {
      // After an interruption the appended rows are incomplete.
      try Interruption.check()
      // Overwritten rows cannot be restored, so the steps that can be interrupted come first: copies and the index.
      for column in changed { try RowOverwrite.prepare(&snapshot.columns[column]) }
      if !added.isEmpty {
        snapshot.index = try indexes.adding(
          keyPlaces.map { snapshot.columns[$0] }, from: before, to: before + added.count)
      } else if snapshot.index == nil {
        snapshot.index = indexes
      }
      updated = try overwrite(changed, in: &snapshot, before, ignoresNull)
    } catch {
      snapshot.columns = snapshot.columns.map { $0.slice(0, before) }
      throw error
    }
    snapshot.rowCount += added.count
    return (added.count, updated)
  }

  private func appendAdded(to snapshot: inout TableSnapshot) throws {
    guard !added.isEmpty else { return }
    let isWhole = added.count == rows.first?.count
    snapshot.columns = try Table.grown(snapshot.columns, by: isWhole ? rows : try rows.map { try $0.gather(added) })
  }

  /// - Parameter changed: the indices of the columns to write, which are prepared.
  private func overwrite(
    _ changed: [Int], in snapshot: inout TableSnapshot, _ before: Int, _ ignoresNull: Bool
  ) throws -> Int {
    guard !changed.isEmpty else { return 0 }
    do {
      for column in changed {
        try overwritten.write(rows[column], to: snapshot.columns[column], ignoresNull: ignoresNull)
      }
    } catch {
      // The index has the appended rows, which the caller removes.
      snapshot.index = nil
      throw error
    }
    return touchedCount(changed, before, ignoresNull)
  }

  /// In how many of the first `before` rows at least one value was written.
  private func touchedCount(_ changed: [Int], _ before: Int, _ ignoresNull: Bool) -> Int {
    var touched: [Int] = []
    touched.reserveCapacity(overwritten.pairs.count)
    for (place, row) in overwritten.pairs where place < before {
      if !ignoresNull || changed.contains(where: { !rows[$0].isNull(at: row) }) { touched.append(place) }
    }
    RowOrder.sort(&touched, below: before)
    return zip(touched, touched.dropFirst()).reduce(touched.isEmpty ? 0 : 1) { $1.0 == $1.1 ? $0 : $0 + 1 }
  }
}
