// Removal of single rows. Moving all later rows for each removed one would make a loop of deletes quadratic. So removed
// rows leave gaps, which look-ups by key skip, and the next reader of all rows closes them.
extension Table {
  /// Removes rows.
  /// - Parameter choose: gives row numbers in any order, duplicates allowed, or nil for all rows.
  /// - Returns: the number of removed rows.
  package func removeRows(_ choose: (TableSnapshot) throws -> [Int]?) throws -> Int {
    try TableRules.check(.delete, self)
    return try holdForChange {
      let (chosen, rowCount, change) = try removal(choose)
      try requireUnchanged(chosen)
      try Interruption.check()
      guard let chosen else {
        try publishChange(.delete) { try $0.removeAllRows() }
        return rowCount
      }
      if chosen.count <= rowCount / Table.gapShare, try removeInPlace(chosen, announcing: change) {
        return chosen.count
      }
      try publishChange(.delete, removing: chosen) { snapshot in
        guard !chosen.isEmpty else { return }
        try snapshot.removeRows(besides: RowOrder.others(than: chosen, below: rowCount))
      }
      return chosen.count
    }
  }

  /// One of so many rows may go without the others being moved at once.
  private static var gapShare: Int { 8 }

  /// - Returns: false, with nothing done, when the remaining rows have to be published as a new snapshot.
  private func removeInPlace(_ rows: [Int], announcing change: RowChanges?) throws -> Bool {
    // An MVCC table gets a new version also when it loses no row.
    guard !kind.isStream, kind != .multiVersion || !rows.isEmpty else { return false }
    guard sink != nil else { return try leaveGaps(announcing: change) { _ in rows } }
    guard !columns.contains(where: { $0.storage.isNested }), try log(.removal(rows, columnCount: columnNames.count))
    else { return false }
    Unfailing.run { _ = try leaveGaps(announcing: change) { _ in rows } }
    return true
  }

  /// The different rows to remove, how many there are in all, and what observers are told. Lets go of the snapshot, so
  /// that the rows can be changed in place.
  private func removal(
    _ choose: (TableSnapshot) throws -> [Int]?
  ) throws -> (rows: [Int]?, rowCount: Int, change: RowChanges?) {
    let snapshot = snapshot
    guard let chosen = try choose(snapshot) else { return (nil, snapshot.rowCount, nil) }
    let rows = RowOrder.distinct(chosen, below: snapshot.rowCount)
    return (rows, snapshot.rowCount, isObserved ? try RowChanges(removing: rows, from: snapshot) : nil)
  }

  /// Removes the row with a complete key, in constant time.
  /// - Parameters:
  ///   - values: the values of the key columns, in their order.
  ///   - count: the number of values.
  /// - Returns: the number of removed rows; nil, with nothing done, when `removeRows` has to find them.
  package func removeRow(withKey values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    guard sink == nil, kind.overwrites else { return nil }
    try TableRules.check(.delete, self)
    return try holdForChange {
      guard !participants.watchChanges, !hasOutdatedReads else { return nil }
      var found: TableSnapshot.RowByKey = .unknown
      let isDone = try leaveGaps { snapshot in
        found = try snapshot.row(withKey: values, count: count)
        guard case .at(let row) = found else { return [] }
        return [row]
      }
      switch found {
      case .unknown: return nil
      case .none: return 0
      case .at: return isDone ? 1 : nil
      }
    }
  }
}

extension TableSnapshot {
  enum RowByKey {
    case at(Int)
    case none
    /// Not decided here: there is no index, or a value is null or differs in type from its column.
    case unknown
  }

  /// The row with a whole key.
  func row(withKey values: UnsafePointer<Cell>, count: Int) throws -> RowByKey {
    guard let key, let index = index?.unique, key.columns.count == count else { return .unknown }
    let places = try key.indices(in: self)
    var keys: [PointKey] = []
    keys.reserveCapacity(count)
    for (place, column) in places.enumerated() {
      guard let part = PointKey(values[place], of: columns[column].type) else { return .unknown }
      keys.append(part)
    }
    return index.row(withKey: keys, at: places, in: columns, rowCount: rowCount).map { .at($0) } ?? .none
  }
}
