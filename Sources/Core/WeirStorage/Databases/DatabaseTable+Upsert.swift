import WeirTables

extension DatabaseTable {
  /// Inserts rows by key: in each partition, the first row with the key gets the new values; rows with new keys are
  /// appended, all of them, also when several have one key, unless it is a primary key.
  ///
  /// - Parameters:
  ///   - keyColumns: form the key together with the partitioning columns.
  ///   - ignoresNull: a null keeps the old value.
  ///   - sortColumns: sort each changed partition afterwards, unless it was empty.
  /// - Returns: the number of added rows, and of rows in which a value was written.
  package func upsert(
    _ columns: [Vector], keyColumns: [String], ignoresNull: Bool, sortColumns: [String], by function: String
  ) throws -> (inserted: Int, updated: Int) {
    try check(.upsert(function))
    var counts = (inserted: 0, updated: 0)
    let names: [String] = (keyColumns.isEmpty ? definition.sortColumns : keyColumns).map { $0.lowercased() }
    let keys: [Vector] = zip(definition.columns, columns).filter { names.contains($0.0.name.lowercased()) }.map(\.1)
    let stored: SIMD2<Int>? = try ChangeCounts.ofSkipped {
      try writing(adding: keys) {
        counts = try upsertWhileWriting(columns, keyColumns, ignoresNull, sortColumns, function)
      }
    }
    if let stored { counts = (stored.x, stored.y) }
    guard function != "upsert!" else { return counts }
    let noted: [Int64] = WriteRound.noting(.rowCount) { [Int64(counts.inserted), Int64(counts.updated)] }
    return noted.count == 2 ? (Int(noted[0]), Int(noted[1])) : counts
  }

  private func upsertWhileWriting(
    _ columns: [Vector], _ keyColumns: [String], _ ignoresNull: Bool, _ sortColumns: [String], _ function: String
  ) throws -> (inserted: Int, updated: Int) {
    let definition = definition
    let isUnique = database.hasPrimaryKeys
    let keyColumns = isUnique && keyColumns.isEmpty ? definition.sortColumns : keyColumns
    guard !keyColumns.isEmpty else {
      throw KernelError.arguments("\(function): `keyColNames` is needed for a table on disk")
    }
    let keys = try Set(keyColumns.map { try definition.require($0) }).union(definition.partitionColumns)
    let rows = try definition.converted(columns, key: keys)
    guard !isUnique || keys == Set(definition.sortColumns) && sortColumns.isEmpty else {
      throw KernelError.arguments(
        "\(function): a PKEY table goes by its primary key; leave out `keyColNames` and `sortColumns`")
    }
    let keyPlaces = definition.columns.indices.filter { keys.contains(definition.columns[$0].name) }
    let sortPlaces = try sortColumns.map { name in
      let name = try definition.require(name)
      return definition.columns.firstIndex { $0.name == name } ?? 0
    }
    let routed = try routeNew(rows)
    guard !routed.pieces.isEmpty else { return (0, 0) }
    var (inserted, updated) = (0, 0)
    try write(routed.pieces.map(\.labels)) { write in
      let view = try view()
      for piece in routed.pieces {
        let upsert = PartitionUpsert(
          labels: piece.labels, rows: try rows.map { try $0.gather(piece.rows) }, keys: keyPlaces,
          ignoresNull: ignoresNull, isUnique: isUnique)
        let merge =
          try (sortPlaces.isEmpty ? upsert.appendDelta(&write) : nil) ?? upsert.rewrite(view, by: sortPlaces, &write)
        inserted += merge.inserted
        updated += merge.updated
      }
      ChangeCounts.report(inserted, updated)
    }
    return (inserted, updated)
  }
}

/// The rows of an upsert that belong to one partition.
private struct PartitionUpsert {
  let labels: [String]
  let rows: [Vector]
  /// The indices of the key columns.
  let keys: [Int]
  let ignoresNull: Bool
  let isUnique: Bool

  private func merge(into before: [Vector]) throws -> PartitionMerge {
    try PartitionMerge(before, rows, keys: keys, ignoresNull: ignoresNull, isUnique: isUnique)
  }

  /// Writes all rows of the partition again.
  /// - Parameter sortPlaces: the indices of the columns that sort the partition, unless it was empty.
  func rewrite(
    _ view: DatabaseTableView, by sortPlaces: [Int], _ write: inout PartitionWrite
  ) throws -> PartitionMerge {
    let before = try view.index(of: labels).map { try view.snapshot(of: $0).columns } ?? view.shape.columns
    let merge = try merge(into: before)
    var after = merge.columns
    if before[0].count > 0, !sortPlaces.isEmpty {
      let order = try SortKernel.order(keys: sortPlaces.map { SortKey(after[$0]) })
      after = try after.map { try $0.gather(order) }
    }
    try write.replace(labels, after)
    return merge
  }

  /// Writes only the changed and the added rows.
  /// - Returns: nil, with nothing written, when the partition has to be rewritten, or that costs no more.
  func appendDelta(_ write: inout PartitionWrite) throws -> PartitionMerge? {
    let definition = write.definition
    guard rows[0].count < write.rowCount(of: labels), !keys.contains(where: { definition.columns[$0].isList }) else {
      return nil
    }
    let lookup = SlotLookup(write.segments(of: labels), write.reader(of: labels))
    let matches = try lookup.matches(of: rows, by: keys)
    let replacing = try RowDelta.firstRows(of: matches)
    let found = replacing.compactMap { matches[$0] }
    let sortIndices = definition.sortIndices
    // The new values stand in for old ones that make no difference.
    let before = try rows.indices.map { index in
      let isNeeded = !found.isEmpty && !keys.contains(index) && (ignoresNull || sortIndices.contains(index))
      return try definition.columns[index].own(
        try isNeeded ? lookup.column(index, at: found) : rows[index].gather(replacing))
    }
    let merge = try merge(into: before)
    guard try !hasSortConflict(from: before, to: merge.columns, definition, lookup) else { return nil }
    try write.add(RowDelta(slots: found.map(\.slot), columns: merge.columns), to: labels, width: rows.count)
    return merge
  }

  /// Whether a row gets the sort key of another row. A delta can neither order such rows nor drop one of them.
  /// - Parameter after: the rows of `before` with their new values, and then the added rows.
  private func hasSortConflict(
    from before: [Vector], to after: [Vector], _ definition: TableDefinition, _ lookup: SlotLookup
  ) throws -> Bool {
    let sortIndices = definition.sortIndices
    guard !sortIndices.isEmpty else { return false }
    let (old, new) = (RowKeys(sortIndices.map { before[$0] }), RowKeys(sortIndices.map { after[$0] }))
    var changed = (0..<before[0].count).filter { !old.areEqual($0, new, $0) }
    // An added row has a new sort key if its key, which is new, is a part of that.
    if definition.dropsDuplicates, !Set(keys).isSubset(of: sortIndices) { changed += before[0].count..<after[0].count }
    guard !changed.isEmpty else { return false }
    let rows = try after.map { try $0.gather(changed) }
    let batch = try BatchKeys(sortIndices.map { rows[$0] })
    return try changed.indices.contains { batch.firstRow(equalTo: $0) != $0 }
      || lookup.matches(of: rows, by: sortIndices).contains { $0 != nil }
  }
}

/// The rows of a partition after others came in by their key.
private struct PartitionMerge {
  let columns: [Vector]
  let inserted: Int
  /// Rows of which a value was written.
  let updated: Int

  init(_ before: [Vector], _ new: [Vector], keys: [Int], ignoresNull: Bool, isUnique: Bool) throws {
    let oldCount = before[0].count
    let newCount = new[0].count
    let all = try zip(before, new).map { old, new in
      let joined = try old.emptyLike(capacity: old.count + new.count)
      try joined.append(contentsOf: old)
      try joined.append(contentsOf: new)
      return joined
    }
    // The first row of a key: an old one, or the first new one of it.
    let batch = try BatchKeys(keys.map { all[$0] })
    var targets: [Int] = []
    var added: [Int] = []
    for row in oldCount..<oldCount + newCount {
      try Interruption.check(atRow: row)
      let first = batch.firstRow(equalTo: row)
      if isUnique, first >= oldCount, first < row {
        targets.append(targets[first - oldCount])
        continue
      }
      targets.append(first < oldCount ? first : oldCount + added.count)
      if first >= oldCount { added.append(row) }
    }
    var changed: Set<Int> = []
    columns = try all.indices.map { index in
      var source = Array(0..<oldCount) + added
      for (place, target) in targets.enumerated() {
        let row = oldCount + place
        if ignoresNull, all[index].isNull(at: row) { continue }
        if target < oldCount, !keys.contains(index) { changed.insert(target) }
        source[target] = row
      }
      return try all[index].gather(source)
    }
    inserted = added.count
    updated = changed.count
  }
}
