import WeirHost

/// Rows divided into groups: a group id for each row, and the first row of each group.
package struct RowGrouping: @unchecked Sendable {
  // Unchecked: the vector of ids is written before the grouping is made and never after.
  /// The group id of each row, an INT from 0 to `groupCount - 1`.
  package let ids: FixedVector
  package let groupCount: Int
  /// The first row of each group; -1 for a group without rows.
  package let firstRows: [Int]
  /// Threads for kernels that run over the groups.
  package let threads: any Threads
  /// Cached sums of several columns.
  let sums = GroupedSums()

  package init(ids: FixedVector, groupCount: Int, firstRows: [Int], threads: any Threads = SerialThreads()) {
    self.threads = threads
    self.ids = ids
    self.groupCount = groupCount
    self.firstRows = firstRows
    checkInvariants()
  }

  /// Every row has a group from 0 to `groupCount - 1`. `firstRows` has the first row of each group, -1 for an empty
  /// one.
  private func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      precondition(firstRows.count == groupCount, "\(groupCount) groups, \(firstRows.count) first rows")
      var expected = [Int](repeating: -1, count: groupCount)
      let ids = ids.pointer(Int32.self)
      for row in (0..<rowCount).reversed() {
        precondition((0..<groupCount).contains(Int(ids[row])), "row \(row) in group \(ids[row]) of \(groupCount)")
        expected[Int(ids[row])] = row
      }
      precondition(expected == firstRows, "the first rows of the groups are others")
    #endif
  }

  package var rowCount: Int { ids.count }

  /// For an array vector, returns its values, each in the group of its row. Any other column stays as it is.
  func flattening(_ column: Vector) throws -> (Vector, RowGrouping) {
    guard let lists = column as? ArrayVector, let repeated = try ids.repeatedRuns(lists.offsets) as? FixedVector else {
      return (column, self)
    }
    let offsets: [Int] = lists.offsets
    var firsts = [Int](repeating: -1, count: groupCount)
    for row in (0..<rowCount).reversed() where offsets[row] < offsets[row + 1] {
      firsts[Int(ids.pointer(Int32.self)[row])] = offsets[row]
    }
    return (lists.values, RowGrouping(ids: repeated, groupCount: groupCount, firstRows: firsts, threads: threads))
  }

  /// Row numbers sorted by group, and the offset of each group (`groupCount + 1` offsets): a stable counting sort.
  package func sortedRows() throws -> (rows: [Int], offsets: [Int]) {
    let pointer = ids.pointer(Int32.self)
    var offsets = [Int](repeating: 0, count: groupCount + 1)
    try Interruption.inChunks(rowCount) { start, end in
      for row in start..<end { offsets[Int(pointer[row]) + 1] += 1 }
    }
    for group in 0..<groupCount { offsets[group + 1] += offsets[group] }
    var next = offsets
    let rows = try [Int](unsafeUninitializedCapacity: rowCount) { buffer, count in
      try Interruption.inChunks(rowCount) { start, end in
        for row in start..<end {
          let group = Int(pointer[row])
          buffer[next[group]] = row
          next[group] += 1
        }
      }
      count = rowCount
    }
    return (rows, offsets)
  }
}
