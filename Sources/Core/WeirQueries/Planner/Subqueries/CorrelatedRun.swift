import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// One evaluation of a correlated subquery for all rows of the query around it. Rows that agree in the columns which
/// the subquery names form a group, and each group is answered once.
struct CorrelatedRun {
  let frame: Frame
  let outer: OuterRow
  let groups: RowGrouping
  let subquery: Subquery
  let columns: [Int: Vector]

  /// Some groups, with their matches where the subquery has become a join.
  struct Batch {
    let groups: Range<Int>
    let matches: Decorrelation.Matches?
  }

  init(_ subquery: Subquery, _ outer: OuterRow, columns: [Int], _ frame: Frame) throws {
    let keys = columns.compactMap { frame.columns?[$0].vector }
    guard keys.count == columns.count else {
      throw ScriptError(.name, "the outer query's columns are not in scope", at: subquery.span)
    }
    self.subquery = subquery
    self.outer = outer
    self.frame = frame
    self.columns = Dictionary(uniqueKeysWithValues: zip(columns, keys))
    let threads = frame.session.host.threads
    guard keys.contains(where: \.storage.isNested) else {
      groups = try RowGrouping.make(keys: keys, threads: threads)
      return
    }
    // Lists are not told apart: each row is a group.
    let ids = try FixedVector(.int, count: keys[0].count)
    for row in 0..<ids.count { ids.pointer(Int32.self)[row] = Int32(row) }
    groups = RowGrouping(ids: ids, groupCount: ids.count, firstRows: Array(0..<ids.count), threads: threads)
  }

  var span: SourceSpan { subquery.span }

  /// The result of the subquery for a row of nulls.
  func resultForNulls() throws -> Cell {
    outer.row = nil
    return try subquery.query.eval(frame)
  }

  /// The value of each row, from the value of each group.
  func spread(_ values: Vector) throws -> Vector {
    let ids = groups.ids.pointer(Int32.self)
    return try values.gather((0..<groups.rowCount).mapRows { Int(ids[$0]) }, groups.threads)
  }

  /// Calls `body` with batches that cover all groups in order. A batch whose join is too large is halved.
  func forEachBatch(_ body: (Batch) throws -> Void) throws {
    let all = 0..<groups.groupCount
    guard !all.isEmpty else { return }
    guard !columns.values.contains(where: \.storage.isNested),
      let join = try Decorrelation(subquery.query, outer, frame)
    else { return try body(Batch(groups: all, matches: nil)) }
    var (start, size) = (0, all.count)
    while start < all.count {
      let range = start..<min(start + size, all.count)
      let matches: Decorrelation.Matches?
      do {
        let rows = Array(groups.firstRows[range])
        matches = try frame.session.step("subquery as a join") {
          try join.matches(of: try columns.mapValues { try $0.gather(rows, groups.threads) }, rowCount: range.count)
        }
      } catch  where range.count > 1 && ScriptError(error, at: span).kind == .memory {
        size = (range.count + 1) / 2
        continue
      }
      guard matches != nil else { return try body(Batch(groups: start..<all.count, matches: nil)) }
      try body(Batch(groups: range, matches: matches))
      start = range.upperBound
    }
  }

  /// Calls `body` with each group of a batch, and the result of the subquery for it.
  func forEachResult(in batch: Batch, _ body: (Int, borrowing Cell) throws -> Void) throws {
    guard let matches = batch.matches else {
      for group in batch.groups {
        outer.row = groups.firstRows[group]
        try body(group, try subquery.query.eval(frame))
      }
      return
    }
    let (rows, owners) = try matches.rows(in: .rows)
    let (positions, offsets) = try RowGrouping(owners, groupCount: batch.groups.count).sortedRows()
    for (index, group) in batch.groups.enumerated() {
      outer.row = groups.firstRows[group]
      try body(group, try matches.result(of: rows, at: Array(positions[offsets[index]..<offsets[index + 1]])))
    }
  }
}

extension Decorrelation.Matches {
  /// The result of the subquery's other clauses for some of the matching rows.
  func result(of rows: SourceRows, at positions: [Int]) throws -> Cell {
    var own = rows
    own.parts = rows.parts.map { SourceRows.compose($0, positions) }
    own.rowCount = positions.count
    own.keyed = nil
    return try query.node.running {
      var result = try query.execution(over: own, conditionsFrom: conditionCount).run()
      result.names = ColumnNames.unique(result.names)
      return query.node.value(of: result)
    }
  }
}

extension RowGrouping {
  /// - Parameter groups: the group of each row.
  fileprivate init(_ groups: [Int], groupCount: Int) throws {
    let ids = try FixedVector(integers: groups)
    var firstRows = [Int](repeating: -1, count: groupCount)
    for row in groups.indices.reversed() { firstRows[groups[row]] = row }
    self.init(ids: ids, groupCount: groupCount, firstRows: firstRows)
  }
}

extension FixedVector {
  /// A vector of INT.
  convenience init(integers: [Int]) throws {
    try self.init(.int, count: integers.count)
    let target = pointer(Int32.self)
    for index in integers.indices { target[index] = Int32(truncatingIfNeeded: integers[index]) }
  }
}
