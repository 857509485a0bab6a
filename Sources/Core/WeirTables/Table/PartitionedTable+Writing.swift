import WeirHost

// Changes of partitions. Their locks are taken in the order of the partitions, and all changes are published at the
// end: an error leaves every partition unchanged.
extension PartitionedTable {
  /// Appends each row to its partition.
  /// - Returns: the number of added rows.
  @discardableResult
  package func append(_ columns: [Vector]) throws -> Int {
    try TableRules.check(.insert, self)
    let shape = try shape()
    let rows = try Table.converted(columns, for: shape, kind)
    let column = rows[try Table.require(columnName, in: shape)]
    let places = try scheme.partitions(of: column)
    // One partition needs no rows gathered, and its own write is whole.
    if let first = places.first, first >= 0, places.allSatisfy({ $0 == first }) { return try parts[first].append(rows) }
    if case let stray = places.indices.filter({ places[$0] < 0 }), !stray.isEmpty {
      try Loss.ofRows(stray, partitionedBy: columnName, column, isAllowed: discardsStrayRows)
        .reportRows(try rows.map { try $0.gather(stray) })
    }
    var chosen: [[Int]] = Array(repeating: [], count: parts.count)
    for (row, part) in places.enumerated() where part >= 0 { chosen[part].append(row) }
    let touched = parts.indices.filter { !chosen[$0].isEmpty }
    let pieces = try touched.map { place in try rows.map { try $0.gather(chosen[place]) } }
    return try appendTogether(touched, pieces)
  }

  /// The rows are of the parts' types, so that nothing but memory can be missing.
  private func appendTogether(_ touched: [Int], _ pieces: [[Vector]]) throws -> Int {
    // Rows are written where they lie, unless a sink may refuse them.
    guard !kind.overwrites || touched.contains(where: { parts[$0].sink != nil }) else {
      var added = 0
      _ = try holding(touched, for: .insert) {
        let steps = try zip(touched, pieces).map { try parts[$0].plannedUpsert($1, .upsert("append!")) }
        try Interruption.check()
        try StopFlag.watching(nil) { try publishing.withLock { _ in for step in steps { added += try step() } } }
        return true
      }
      return added
    }
    var added = 0
    try updateTogether(touched, kind.overwrites ? .upsert("append!") : .insert) { snapshot, place in
      let rows = pieces[place]
      guard !kind.overwrites else {
        added += try parts[touched[place]].upsert(rows, into: &snapshot).inserted
        return
      }
      let count = rows.first?.count ?? 0
      guard snapshot.rowCount + count <= Table.rowsMax else { throw Table.tooManyRows }
      snapshot.columns = try Table.grown(snapshot.columns, by: rows)
      snapshot.rowCount += count
      added += count
    }
    return added
  }

  /// Changes several partitions: all or none.
  /// - Parameter change: gets the index of the partition in `touched`.
  package func updateTogether(
    _ touched: [Int], _ operation: TableOperation, _ change: (inout TableSnapshot, Int) throws -> Void
  ) throws {
    try TableRules.check(operation, self)
    var held: [Table] = []
    defer { Table.endChanges(held) }
    var steps: [TableStep] = []
    var isDone = false
    defer { if !isDone { for step in steps { step.table.giveUp(step.next, after: step.old) } } }
    for (place, part) in touched.enumerated() {
      let table = parts[part]
      let before = try table.begin(operation)
      held.append(table)
      var next = before
      try change(&next, place)
      steps.append(TableStep(table: table, operation: operation, old: before, next: next))
      try table.requireNullsAllowed(from: before, to: next)
      try Interruption.check()
    }
    try Table.publish(steps, of: self)
    isDone = true
  }

  /// Runs `body` as the only writer of some partitions.
  func holding(_ locked: [Int], for operation: TableOperation, _ body: () throws -> Bool) throws -> Bool {
    var held: [Table] = []
    defer { Table.endChanges(held) }
    for part in locked {
      _ = try parts[part].begin(operation)
      held.append(parts[part])
    }
    return try body()
  }

  /// As `Table.requireUnchanged`, for the rows of some partitions behind each other.
  package func requireUnchanged(_ rows: [Int]?, among touched: [Int]) throws {
    var start = 0
    for part in touched.map({ parts[$0] }) {
      let own = start..<start + part.rowCount
      try part.requireUnchanged(rows?.filter(own.contains).map { $0 - start })
      start = own.upperBound
    }
  }

  /// Changes the rows of several partitions as one table: all or none.
  /// - Parameter change: gives the rows that stay, ascending, or nil for all. It may change columns, and add rows.
  /// - Precondition: the task is `holding` the partitions.
  func updateJoined(
    _ touched: [Int], _ operation: TableOperation, _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws {
    let held = touched.map { parts[$0] }
    precondition(held.allSatisfy(\.lock.isHeldByThisTask), "rows are chosen from a partition that is not locked")
    let before = held.map(\.snapshot)
    let next = try split(try joined(before), before, change)
    try Interruption.check()
    var steps: [TableStep] = []
    for (place, part) in held.enumerated() {
      if let removed = next[place].removed { try part.requireUnchanged(removed) }
      try part.requireNullsAllowed(from: before[place], to: next[place].snapshot)
      steps.append(
        TableStep(
          table: part, operation: operation, old: before[place], next: next[place].snapshot,
          removedRows: next[place].removed))
    }
    try Table.publish(steps, of: self)
  }

  private func joined(_ snapshots: [TableSnapshot]) throws -> TableSnapshot {
    if snapshots.count == 1 { return snapshots[0] }
    var all = try shape()
    for snapshot in snapshots {
      for (column, rows) in zip(all.columns, snapshot.columns) { try column.append(contentsOf: rows) }
    }
    all.rowCount = snapshots.reduce(0) { $0 + $1.rowCount }
    return all
  }

  /// What `change` makes of all rows, as the partitions' own.
  /// - Returns: for each partition also the rows that are gone, where nothing else has changed.
  private func split(
    _ all: TableSnapshot, _ before: [TableSnapshot], _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws -> [(snapshot: TableSnapshot, removed: [Int]?)] {
    var all = all
    let joined = all.columns
    let kept = try change(&all)
    var rest = (kept ?? [])[...]
    var start = 0
    return try before.map { snapshot in
      let rows = start..<start + snapshot.rowCount
      start = rows.upperBound
      var next = snapshot
      if kept != nil {
        let own = RowOrder.take(rows, from: &rest)
        guard own.count < rows.count else { return (next, []) }
        try next.removeRows(besides: own)
        return (next, RowOrder.others(than: own, below: rows.count))
      } else {
        next.names = all.names
        // A column that was left alone stays the one that its files, and an index over it, were made for.
        next.columns = all.columns.indices.map { place in
          let isSame = place < joined.count && all.columns[place] === joined[place]
          return isSame ? snapshot.columns[place] : all.columns[place].slice(rows.lowerBound, rows.count)
        }
      }
      return (next, nil)
    }
  }

  package func dropColumns(_ names: [String], by function: String) throws {
    try TableRules.check(.drop(function), self)
    if names.contains(columnName) { throw KernelError.value("Can't drop a partitioning column.") }
    try updateTogether(Array(parts.indices), .drop(function)) { snapshot, _ in try Table.drop(names, from: &snapshot) }
  }

  /// - Throws: `.unsupported` for the partitioning column within a transaction: a rollback restores the partitions, not
  ///   the scheme.
  package func rename(_ changes: [(old: String, new: String)]) throws {
    guard TableTransaction.ofThisTask == nil || !changes.contains(where: { $0.old == columnName }) else {
      throw KernelError.unsupported(
        "the partition column `\(columnName)` cannot be renamed inside of a `transaction` block")
    }
    try updateTogether(Array(parts.indices), .rename("rename!")) { snapshot, _ in
      try Table.rename(changes, in: &snapshot)
    }
    renameColumn(changes)
  }
}
