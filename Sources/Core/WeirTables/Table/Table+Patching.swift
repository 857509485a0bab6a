/// New values for some columns of some rows.
package struct RowPatch {
  /// Different ones.
  fileprivate var rows: [Int]
  /// As many values as rows, of the type of their column.
  fileprivate var columns: [(place: Int, values: Vector)] = []

  package init(rows: [Int]) { self.rows = rows }

  /// Adds the new values of a column, converted to its type.
  /// - Throws: `.type`, `.shape`
  package mutating func add(_ values: Vector, to place: Int, of snapshot: TableSnapshot) throws {
    guard values.count == rows.count else { throw KernelError.shape("\(values.count) values for \(rows.count) rows") }
    let converted = try snapshot.columns[place].emptyLike(capacity: values.count)
    try converted.append(contentsOf: values)
    columns.append((place, converted))
  }

  /// The same for observers.
  fileprivate func change(_ operation: TableOperation, of snapshot: TableSnapshot) throws -> RowChanges {
    var after = try snapshot.columns.map { try $0.gather(rows) }
    for (place, values) in columns { after[place] = values }
    return try RowChanges(operation, of: snapshot, overwriting: rows, after: after)
  }

  func apply(to snapshot: inout TableSnapshot, at row: Int? = nil, _ spares: SpareColumns? = nil) throws {
    let overwrite = RowOverwrite(pairs: rows.indices.map { (row ?? rows[$0], $0) })
    try RowOverwrite.prepare(columns.map { $0.place }, of: &snapshot, spares)
    for (place, values) in columns { try overwrite.write(values, to: place, of: snapshot, spares) }
  }
}

extension Table {
  /// Whether rows may be changed in place: no sink needs the old values.
  package var isPatched: Bool { sink == nil && !hasColumnsWithoutNulls }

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
      // There was no sink when the rows were chosen.
      guard sink == nil else { return try publishChange(operation) { try patch.apply(to: &$0) } }
      let change = isObserved ? try patch.change(operation, of: snapshot) : nil
      let spares = takeSpares()
      try changeInPlace(announcing: change) { snapshot in
        try patch.apply(to: &snapshot, spares)
        snapshot.version = snapshot.version?.next()
      }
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
    guard isPatched, kind.overwrites else { return false }
    try TableRules.check(operation, self)
    return try holdForChange {
      guard !participants.watchChanges, !hasOutdatedReads, var row = try copiedRow(withKey: values, count: count),
        let patch = try change(&row)
      else { return false }
      try Interruption.check()
      guard !patch.rows.isEmpty else { return true }
      let spares = takeSpares()
      try changeInPlace { snapshot in
        // Readers may have closed gaps since.
        if case .at(let place) = try snapshot.row(withKey: values, count: count) {
          try patch.apply(to: &snapshot, at: place, spares)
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
