import WeirHost

// A new version of a column shares the old elements, but copies the offsets of an array vector. A stream table of order
// books would thus copy all its offsets for each message.
extension Table {
  /// Appends rows to a stream table with array vectors, and extends their offsets in place.
  /// - Returns: nil, with nothing done, for any other table, and when old rows have to go.
  /// - Throws: as `append`.
  func appendLists(_ columns: [Vector]) throws -> Int? {
    guard columns.contains(where: { $0.storage == .array }), TableTransaction.ofThisTask == nil,
      !hasColumnsWithoutNulls
    else { return nil }
    try TableRules.check(.insert, self)
    return try holdForChange {
      let sink: (any ChangeSink)? = sink
      guard sink == nil || sink?.rowLog != nil, let (longer, change, offset) = try extended(by: columns) else {
        return nil
      }
      try Interruption.check()
      guard try sink?.rowLog?.commit(change, of: self, keeping: offset) != false else { return change.addedCount }
      try changeInPlace(announcing: isObserved ? change : nil) { present in
        _ = present.takesRows(of: columns.count)
        for index in longer.indices {
          guard present.columns[index].storage == .array else {
            present.columns[index] = longer[index]
            continue
          }
          if !isKnownUniquelyReferenced(&present.columns[index]) {
            present.columns[index] = present.columns[index].sharingHeader()
          }
          unsafeDowncast(present.columns[index], to: ArrayVector.self)
            .append(lengthsOf: unsafeDowncast(change.added[index], to: ArrayVector.self), values: longer[index])
        }
        present.rowCount += change.addedCount
      }
      return change.addedCount
    }
  }

  /// Does all that can fail.
  /// - Returns: the longer columns, of an array vector only its values; the new rows; the first offset in memory.
  private func extended(by columns: [Vector]) throws -> ([Vector], RowChanges, Int)? {
    var present: TableSnapshot = memorySnapshot
    guard columns[0].count > 0, present.takesRows(of: columns.count),
      zip(columns, present.columns).allSatisfy({ $0.storage == $1.storage && $0.scalarTag == $1.scalarTag }),
      try present.cachePurge?.dueRowCount(in: present, adding: columns) ?? 0 == 0
    else { return nil }
    let rows: [Vector] = try Table.converted(columns, for: present, kind)
    guard present.rowCount + rows[0].count <= Table.rowsMax else { throw Table.tooManyRows }
    func elements(_ column: Vector) -> Vector { (column as? ArrayVector)?.values ?? column }
    let longer: [Vector] = try Table.grown(present.columns.map(elements), by: rows.map(elements))
    let added: [Vector] = zip(rows, longer).map { new, all in
      new.storage == .array ? new : all.slice(present.rowCount, new.count)
    }
    return (longer, RowChanges(appending: added, to: present), present.firstOffset)
  }
}
