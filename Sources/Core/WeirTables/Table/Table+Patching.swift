/// New values for some columns of some rows.
package struct RowPatch {
  /// Different ones.
  package let rows: [Int]
  /// As many values as rows, of the type of their column.
  package private(set) var columns: [(place: Int, values: Vector)] = []

  package init(rows: [Int]) { self.rows = rows }

  /// Adds the new values of a column, converted to its type.
  /// - Throws: `.type`, `.shape`
  package mutating func add(_ values: Vector, to place: Int, of snapshot: TableSnapshot) throws {
    guard values.count == rows.count else { throw KernelError.shape("\(values.count) values for \(rows.count) rows") }
    let converted = try snapshot.columns[place].emptyLike(capacity: values.count)
    try converted.append(contentsOf: values)
    columns.append((place, converted))
  }

  /// The rows of the patch as a table, before and after it.
  fileprivate func touchedRows(of snapshot: TableSnapshot) throws -> (before: TableSnapshot, after: TableSnapshot) {
    let values: [Vector] = try snapshot.columns.map { try $0.gather(rows) }
    let before: TableSnapshot = TableSnapshot(differentNames: snapshot.names, columns: values)
    var after: TableSnapshot = before
    for (place, values) in columns { after.columns[place] = values }
    return (before, after)
  }

  /// The same for observers.
  fileprivate func change(_ operation: TableOperation, of snapshot: TableSnapshot) throws -> RowChanges {
    try RowChanges(operation, of: snapshot, overwriting: rows, after: try touchedRows(of: snapshot).after.columns)
  }

  /// - Parameter table: the table whose present snapshot this is; nil for a copy.
  func apply(to snapshot: inout TableSnapshot, at row: Int? = nil, of table: Table? = nil) throws {
    let overwrite = RowOverwrite(pairs: rows.indices.map { (row ?? rows[$0], $0) })
    try table?.saveForUndo(overwrite.pairs.map { $0.place }, of: columns.map { $0.place }, in: snapshot)
    for (place, _) in columns { try RowOverwrite.prepare(&snapshot.columns[place]) }
    for (place, values) in columns { try overwrite.write(values, to: snapshot.columns[place]) }
  }
}

extension Table {
  /// Whether rows may be changed in place: no sink needs the old values.
  package var isPatched: Bool { sink.map { $0 is any EditLog } ?? true }

  /// As `update`, with a fast path for a change of few rows.
  /// - Parameter change: changes the snapshot and gives nil, or leaves it unchanged and gives the patch to write. A
  ///   patch is allowed only when `isPatched`. It calls `requireUnchanged` for the rows that it changes.
  package func patch(_ operation: TableOperation, _ change: (inout TableSnapshot) throws -> RowPatch?) throws {
    try TableRules.check(operation, self)
    try holdForChange {
      var patch: RowPatch?
      // Lets go of the snapshot before the rows are written.
      func plan() throws {
        try publishChange(operation) { snapshot in
          patch = try change(&snapshot)
        } unless: {
          patch != nil
        }
      }
      try plan()
      guard let patch else { return }
      if hasColumnsWithoutNulls {
        let (before, after) = try patch.touchedRows(of: snapshot)
        try requireNullsAllowed(from: before, to: after)
      }
      let change = isObserved ? try patch.change(operation, of: snapshot) : nil
      func write() throws {
        try changeInPlace(announcing: change) { snapshot in
          try patch.apply(to: &snapshot, of: self)
          snapshot.version = snapshot.version?.next()
        }
      }
      guard sink != nil else { return try write() }
      if try log(.patch(patch)) { return Unfailing.run(write) }
      try publishChange(operation) { try patch.apply(to: &$0) }
    }
  }

  /// Changes the row with a complete key in place, in constant time.
  /// - Parameters:
  ///   - values: the values of the key columns, in their order.
  ///   - count: the number of values.
  ///   - change: gets a snapshot of that row only, or without rows; its result is as in `patch`.
  /// - Returns: false, with nothing done, when `patch` has to find the row.
  package func updateRow(
    _ operation: TableOperation, withKey values: UnsafePointer<Cell>, count: Int,
    _ change: (inout TableSnapshot) throws -> RowPatch?
  ) throws -> Bool {
    guard sink == nil, !hasColumnsWithoutNulls, kind.overwrites else { return false }
    try TableRules.check(operation, self)
    return try holdForChange {
      guard !participants.watchChanges, !hasOutdatedReads, var row = try copiedRow(withKey: values, count: count),
        let patch = try change(&row)
      else { return false }
      try Interruption.check()
      guard !patch.rows.isEmpty else { return true }
      try changeInPlace { snapshot in
        // Readers may have closed gaps since.
        if case .at(let place) = try snapshot.row(withKey: values, count: count) {
          try patch.apply(to: &snapshot, at: place, of: self)
        }
      }
      return true
    }
  }

  private func copiedRow(withKey values: UnsafePointer<Cell>, count: Int) throws -> TableSnapshot? {
    try look { _ in
      var copy = snapshotWhileLooking
      switch try copy.row(withKey: values, count: count) {
      case .unknown: return nil
      case .none: try copy.removeAllRows()
      case .at(let row):
        copy.columns = try copy.columns.map { try $0.single(at: row) }
        copy.rowCount = 1
        copy.index = nil
      }
      return copy
    }
  }
}
