import WeirHost

/// Kernels on the lists of row numbers that joins hand on in place of columns.
package enum RowPositions {
  /// The elements of `rows` at `positions`. Nil stands for all rows in order.
  /// - Precondition: each position is an index of `rows`.
  package static func select(_ rows: [Int]?, at positions: [Int]?, _ threads: any Threads) throws -> [Int]? {
    guard let rows, let positions else { return rows ?? positions }
    guard !positions.isEmpty else { return [] }
    try BufferPool.checkRoom(rowNumbers: positions.count)
    return try .build(positions.count) { target in
      try RowPieces.forEachChunk(rows: positions.count, threads) { _, range in
        for index in range { target[index] = rows[positions[index]] }
      }
    }
  }

  /// The positions that sort rows by the first list, then by the second, and so on; nil when they are sorted.
  /// - Precondition: the lists are equally long, and their elements fit into 32 bits.
  package static func order(by lists: [[Int]], _ threads: any Threads) throws -> [Int]? {
    let count = lists.first?.count ?? 0
    guard try !isSorted(lists, count) else { return nil }
    let keys = try lists.map { list -> SortKey in
      let key = try FixedVector(.int, count: count)
      let target = key.pointer(Int32.self)
      try RowPieces.forEachChunk(rows: count, threads) { _, rows in
        for row in rows { target[row] = Int32(truncatingIfNeeded: list[row]) }
      }
      return SortKey(key)
    }
    return try SortKernel.order(keys: keys, threads: threads)
  }

  /// The groups, sorted by the least of their rows as `order(by:_:)` sorts rows; nil when they are sorted.
  /// - Precondition: no group is empty.
  package static func order(of grouping: RowGrouping, by lists: [[Int]]) throws -> [Int]? {
    guard let first = lists.first else { return nil }
    var least = grouping.firstRows
    var leastNumbers = least.map { first[$0] }
    let ids = grouping.ids.pointer(Int32.self)
    try Interruption.inChunks(grouping.rowCount) { start, end in
      for row in start..<end {
        let group = Int(ids[row])
        guard first[row] <= leastNumbers[group], precedes(row, least[group], lists) else { continue }
        least[group] = row
        leastNumbers[group] = first[row]
      }
    }
    return try order(by: lists.map { list in least.map { list[$0] } }, grouping.threads)
  }

  /// The positions that sort a temporal column, stably and with nulls first; nil when it is sorted.
  package static func order(byTime column: Vector, _ threads: any Threads) throws -> [Int]? {
    func isSorted<Element: Comparable & BitwiseCopyable>(_ values: UnsafeMutablePointer<Element>) -> Bool {
      withExtendedLifetime(column) { (0..<column.count).dropFirst().allSatisfy { values[$0 - 1] <= values[$0] } }
    }
    if column.storage == .int32, isSorted(column.pointer(Int32.self)) { return nil }
    if column.storage == .int64, isSorted(column.pointer(Int64.self)) { return nil }
    return try SortKernel.order(keys: [SortKey(column)], threads: threads)
  }

  private static func isSorted(_ lists: [[Int]], _ count: Int) throws -> Bool {
    guard let first = lists.first, count > 1 else { return true }
    for row in 1..<count {
      try Interruption.check(atRow: row)
      if first[row] <= first[row - 1], precedes(row, row - 1, lists) { return false }
    }
    return true
  }

  @inline(__always)
  private static func precedes(_ row: Int, _ other: Int, _ lists: [[Int]]) -> Bool {
    for list in lists where list[row] != list[other] { return list[row] < list[other] }
    return false
  }
}
