import WeirTables

/// Sorts the rows of a partition, using that those of its first segment are sorted already.
///
/// The first segment is divided into pages. Sorting the first row of each page with the later rows finds the pages into
/// which these belong. Only those pages are sorted then, and the others are copied.
struct SegmentMerge {
  /// The sort columns of the stored rows.
  let keys: [Vector]
  /// The number of rows from the first segment.
  let sortedCount: Int

  private static let pageRows = 32

  /// Returns the rows in the order of their keys. The sort is stable.
  /// - Parameter rows: indices into the keys, of which those below `sortedCount` ascend; nil for all.
  func order(of rows: [Int]?) throws -> [Int] {
    let count = keys[0].count
    guard (count - sortedCount) * Self.pageRows * 2 <= sortedCount else {
      return try rows.map(sorted) ?? SortKernel.order(keys: keys.map { SortKey($0) })
    }
    try BufferPool.checkRoom(rowNumbers: 2 * count)
    let rows = rows ?? Array(0..<count)
    let isMixed = try mixedPages(rows)
    var order: [Int] = []
    order.reserveCapacity(rows.count)
    var next = 0
    func copy(below end: Int) {
      while next < rows.count, rows[next] < end || rows[next] >= sortedCount {
        if rows[next] < end { order.append(rows[next]) }
        next += 1
      }
    }
    for row in try sorted(rows.filter { $0 >= sortedCount || isMixed[$0 / Self.pageRows] }) {
      if row < sortedCount { copy(below: row + 1) } else { order.append(row) }
    }
    copy(below: sortedCount)
    return order
  }

  /// Returns for each page whether a later row sorts between its first row and that of the next page.
  private func mixedPages(_ rows: [Int]) throws -> [Bool] {
    var sample: [Int] = []
    var pageEnd = 0
    for row in rows where row >= pageEnd || row >= sortedCount {
      sample.append(row)
      if row < sortedCount { pageEnd = (row / Self.pageRows + 1) * Self.pageRows }
    }
    var isMixed = [Bool](repeating: false, count: sortedCount / Self.pageRows + 1)
    var page: Int?
    for row in try sorted(sample) {
      if row < sortedCount { page = row / Self.pageRows } else if let page { isMixed[page] = true }
    }
    return isMixed
  }

  private func sorted(_ rows: [Int]) throws -> [Int] {
    try SortKernel.order(keys: try keys.map { SortKey(try $0.gather(rows)) }).map { rows[$0] }
  }
}
