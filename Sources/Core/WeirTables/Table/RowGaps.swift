import CKernels

/// Rows that are removed from a table but still take up space, and where the others go when the gaps are closed.
struct RowGaps {
  /// Ascending.
  let rows: [Int]
  /// A bit per row of the table.
  private var isGap: [UInt64]
  /// For each word of `isGap` the gaps before it.
  private var gapsBefore: [Int32]

  /// - Parameter rows: different ones, all in `0..<rowCount`.
  init(_ rows: [Int], below rowCount: Int) {
    self.rows = rows.sorted()
    isGap = Array(repeating: 0, count: rowCount / 64 + 1)
    gapsBefore = Array(repeating: 0, count: isGap.count)
    for row in rows { isGap[row >> 6] |= 1 << UInt64(row & 63) }
    var before = 0
    for word in isGap.indices {
      gapsBefore[word] = Int32(truncatingIfNeeded: before)
      before += isGap[word].nonzeroBitCount
    }
  }

  /// The number that a row has when the gaps are closed.
  /// - Precondition: it is no gap.
  @inline(__always)
  func closed(_ row: Int) -> Int {
    let earlier = isGap[row >> 6] & (1 << UInt64(row & 63) &- 1)
    return row &- Int(gapsBefore[row >> 6]) &- earlier.nonzeroBitCount
  }
}

extension TableSnapshot {
  /// Copies columns and index that have other references.
  /// - Returns: false when a column is of a kind that cannot close gaps.
  mutating func becomeSoleHolder() throws -> Bool {
    for place in columns.indices {
      if !isKnownUniquelyReferenced(&columns[place]) { columns[place] = columns[place].sharingHeader() }
      guard try columns[place].takeElements() else { return false }
    }
    if index != nil, !isKnownUniquelyReferenced(&index) || index?.isSoleHolder == false { index = try index?.copied() }
    return true
  }

  /// Takes rows out of the index, so that no look-up finds them.
  /// - Precondition: `becomeSoleHolder()`
  func forget(_ rows: [Int]) throws {
    guard let key, let index else { return }
    let keys = RowKeys(try key.indices(in: self).map { columns[$0] })
    for row in rows { index.unique.remove(row, of: keys) }
  }

  /// Removes the rows of gaps. Columns and index are copied if they have other references.
  /// - Throws: `.memory`, `.interrupted`
  mutating func close(_ rows: [Int]) throws {
    guard try becomeSoleHolder() else { preconditionFailure("a nested column has gaps") }
    let gaps: RowGaps = RowGaps(rows, below: rowCount)
    for column in columns { column.close(gaps) }
    index?.close(gaps)
    rowCount -= rows.count
    // A reader of a savepoint closes fewer gaps than the transaction, and must get another count.
    moveCount += rows.count
  }
}

extension FixedVector {
  /// Moves the elements behind each gap to the front.
  /// - Precondition: this is the only header over its buffer.
  func closeElements(_ gaps: RowGaps) {
    let width = storage.width
    var target = raw + (gaps.rows.first ?? count) * width
    for (place, row) in gaps.rows.enumerated() {
      let end = place + 1 < gaps.rows.count ? gaps.rows[place + 1] : count
      let byteCount = (end - row - 1) * width
      memmove(target, raw + (row + 1) * width, byteCount)
      target += byteCount
    }
    shorten(by: gaps.rows.count)
  }
}
