import WeirTables

// The line protocol cannot write a null, so a null is a field that its line does not name. Such a field keeps the value
// that an earlier point with the same tags and timestamp gave it.
extension InsertPart {
  private struct PointKey: Hashable {
    let table: Int32
    let key: RowKey
  }

  /// The parts that store these points and keep the fields that they do not name.
  /// - Precondition: `tables` has an element for each row.
  func mergingPoints() throws -> [InsertPart] {
    guard let family, !isAscending else { return [self] }
    let merged = try withUniqueKeys(in: family)
    let times = merged.rows.columns[0]
    let sparse = merged.rows.columns.indices.filter { merged.rows.columns[$0].hasNull }
    // Rows with the same absent fields form an insert with a column list. The first group replaces no stored value.
    var groups: [(omitted: [Int], rows: [Int])] = [([], [])]
    var groupIndices: [[Int]: Int] = [[]: 0]
    for (row, table) in merged.tables.enumerated() {
      let mayBeStored = table >= 0 && times.pointer(Int64.self)[row] <= store.lines[Int(table)].lastTime
      let omitted = mayBeStored ? sparse.filter { merged.rows.columns[$0].isNull(at: row) } : []
      let index = groupIndices[omitted] ?? groups.count
      if index == groups.count {
        groupIndices[omitted] = index
        groups.append((omitted, []))
      }
      groups[index].rows.append(row)
    }
    return try groups.filter { !$0.rows.isEmpty }.map { group in
      let columns = try merged.rows.columns.map { try $0.gather(group.rows) }
      return InsertPart(
        NewRows(columns: columns, omitted: Set(group.omitted)), of: family,
        newChildren: group.omitted.isEmpty ? newChildren : [], tables: group.rows.map { merged.tables[$0] })
    }
  }

  /// The parts that store these rows in their order, where each row keeps the stored values of some columns.
  /// - Parameter columns: for each row. It is null in these.
  /// - Precondition: `tables` has an element for each row of a super table.
  func omitting(_ columns: [Set<Int>]) throws -> [InsertPart] {
    let starts: [Int] = columns.indices.filter { $0 == 0 || columns[$0] != columns[$0 - 1] }
    return try zip(starts, starts.dropFirst() + [columns.count]).map { first, end in
      let values: [Vector] = try rows.columns.map { try $0.gather(Array(first..<end)) }
      let own = NewRows(columns: values, omitted: rows.omitted.union(columns[first]))
      switch target {
      case .table(let table): return InsertPart(own, for: table)
      case .family(let family):
        let new: [Int32] = Set(tables[first..<end].filter { $0 < 0 }).sorted(by: >)
        return InsertPart(
          own, of: family, newChildren: new.map { newChildren[Int(-1 - $0)] },
          tables: tables[first..<end].map { table in table < 0 ? -1 - Int32(new.partitionPoint { $0 > table }) : table }
        )
      }
    }
  }

  /// Whether each point is later than all earlier points of its table.
  private var isAscending: Bool {
    let column = rows.columns[0]
    let times = column.pointer(Int64.self)
    var lastTimes: [Int32: Int64] = [:]
    for (row, table) in tables.enumerated() {
      let last =
        lastTimes.updateValue(times[row], forKey: table) ?? (table < 0 ? .min : store.lines[Int(table)].lastTime)
      if times[row] <= last { return false }
    }
    return true
  }

  /// One row for each key, with the last value that its points give to each field.
  private func withUniqueKeys(in family: SuperTable) throws -> InsertPart {
    let keys = try SeriesKeys(times: rows.columns[0].longs(), second: store.hasSecondKey ? rows.columns[1] : nil)
    var numbers: [PointKey: Int] = [:]
    var firstRows: [Int] = []
    let mergedRows = tables.indices.map { row -> Int in
      let key = PointKey(table: tables[row], key: keys[row])
      if let known = numbers[key] { return known }
      numbers[key] = firstRows.count
      firstRows.append(row)
      return firstRows.count - 1
    }
    guard firstRows.count < tables.count else { return self }
    let columns = try rows.columns.map { column in
      var sources = firstRows
      for (row, merged) in mergedRows.enumerated() where !column.isNull(at: row) { sources[merged] = row }
      return try column.gather(sources)
    }
    return InsertPart(
      NewRows(columns: columns), of: family, newChildren: newChildren, tables: firstRows.map { tables[$0] })
  }
}
