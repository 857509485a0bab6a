import WeirHost

/// The pairs of rows that an equi-join matches.
package struct JoinedRows {
  /// Left rows, -1 for an unmatched right row; nil stands for every left row once, in order.
  package var left: [Int]?
  /// Right rows, -1 for an unmatched left row.
  package var right: [Int]

  package init(left: [Int]?, right: [Int]) {
    self.left = left
    self.right = right
  }

  /// No pairs.
  package static var none: JoinedRows { JoinedRows(left: [], right: []) }

  /// The pairs with the sides exchanged.
  package var swapped: JoinedRows { JoinedRows(left: right, right: left ?? Array(right.indices)) }

  /// The pairs whose element of `mask` is true.
  package func filtered(_ mask: [Bool]) -> JoinedRows {
    let kept = mask.indices.filter { mask[$0] }
    return JoinedRows(left: kept.map { left?[$0] ?? $0 }, right: kept.map { right[$0] })
  }

  /// The pairs in the order of the left rows, each of which is there at least once.
  /// - Parameter firstOnly: each left row has its first match only.
  package func completed(leftCount: Int, firstOnly: Bool = false) -> JoinedRows {
    var counts = [Int](repeating: 0, count: leftCount)
    for place in right.indices { counts[left?[place] ?? place] += 1 }
    var rows: [Int] = []
    var next = [Int](repeating: 0, count: leftCount)
    for row in 0..<leftCount {
      next[row] = rows.count
      if firstOnly { counts[row] = min(counts[row], 1) }
      rows.append(contentsOf: repeatElement(row, count: max(counts[row], 1)))
    }
    var matches = [Int](repeating: -1, count: rows.count)
    for place in right.indices {
      let row = left?[place] ?? place
      guard counts[row] > 0 else { continue }
      matches[next[row]] = right[place]
      next[row] += 1
      counts[row] -= 1
    }
    return JoinedRows(left: rows, right: matches)
  }

  /// The pairs and, behind them, the right rows that have none.
  package func withUnmatched(rightCount: Int) -> JoinedRows {
    var isMatched = [Bool](repeating: false, count: rightCount)
    for row in right where row >= 0 { isMatched[row] = true }
    let unmatched = isMatched.indices.filter { !isMatched[$0] }
    return JoinedRows(
      left: (left ?? Array(right.indices)) + [Int](repeating: -1, count: unmatched.count), right: right + unmatched)
  }
}

package enum EquiJoin {
  /// Which unmatched rows stay in the result.
  package enum Kept: Sendable {
    case matched
    /// Unmatched rows of the left table (left join).
    case left
    /// Unmatched rows of the right table (right join); the result has the right table's order.
    case right
    /// Unmatched rows of both tables (full join); those of the right table come last.
    case both
  }

  /// The matching pairs in the order of the left rows, then of the right rows.
  ///
  /// - Parameters:
  ///   - leftMask: rows whose element is false match nothing.
  ///   - rightMask: likewise.
  ///   - firstOnly: a left row matches only the first right row with its key.
  ///   - pairsMax: the number of pairs above which a join that repeats left rows is a memory error.
  package static func pairs(
    _ keys: JoinKeys, keep: Kept, leftMask: [Bool]? = nil, rightMask: [Bool]? = nil, firstOnly: Bool = false,
    pairsMax: Int = .max
  ) throws -> JoinedRows {
    guard keep != .right else { return try rightPairs(keys, leftMask, rightMask) }
    let probe = Probe(
      ids: keys.left, count: keys.leftCount, mask: leftMask, keepsUnmatched: keep != .matched, threads: keys.threads)
    let pairs: JoinedRows
    if let unique = try UniqueRows(keys.right, count: keys.rightCount, keyCount: keys.keyCount, mask: rightMask) {
      pairs = probe.single(unique.rows)
    } else {
      let buckets = try KeyBuckets(keys.right, count: keys.rightCount, keyCount: keys.keyCount, mask: rightMask)
      pairs = firstOnly ? probe.single(firstRows(buckets)) : try probe.several(buckets, pairsMax: pairsMax)
    }
    return keep == .both ? pairs.withUnmatched(rightCount: keys.rightCount) : pairs
  }

  private static func firstRows(_ buckets: KeyBuckets) -> [Int32] {
    (0..<buckets.offsets.count - 1).map {
      buckets.offsets[$0] < buckets.offsets[$0 + 1] ? Int32(truncatingIfNeeded: buckets.rows[buckets.offsets[$0]]) : -1
    }
  }

  private static func rightPairs(_ keys: JoinKeys, _ leftMask: [Bool]?, _ rightMask: [Bool]?) throws -> JoinedRows {
    let buckets = try KeyBuckets(keys.left, count: keys.leftCount, keyCount: keys.keyCount, mask: leftMask)
    let probe = Probe(
      ids: keys.right, count: keys.rightCount, mask: rightMask, keepsUnmatched: true, threads: keys.threads)
    let swapped = try probe.several(buckets)
    return JoinedRows(left: swapped.right, right: swapped.left ?? Array(0..<keys.rightCount))
  }

  /// The cross join: all pairs, right rows changing fastest.
  /// - Throws: `.memory` when there are too many.
  package static func allPairs(_ leftCount: Int, _ rightCount: Int) throws -> JoinedRows {
    let (count, overflow) = leftCount.multipliedReportingOverflow(by: rightCount)
    guard !overflow, count < 1 << 31 else {
      throw KernelError.memory("out of memory: a cross join of \(leftCount) and \(rightCount) rows")
    }
    try BufferPool.checkRoom(rowNumbers: 2 * count)
    let left: [Int] = try .build(count) { target in
      try Interruption.inChunks(count) { start, end in for index in start..<end { target[index] = index / rightCount } }
    }
    let right: [Int] = try .build(count) { target in
      try Interruption.inChunks(count) { start, end in for index in start..<end { target[index] = index % rightCount } }
    }
    return JoinedRows(left: left, right: right)
  }
}

/// The side whose rows look for their like.
private struct Probe {
  let ids: UnsafeMutablePointer<Int32>
  let count: Int
  let mask: [Bool]?
  let keepsUnmatched: Bool
  let threads: any Threads

  /// - Parameter rows: for each key the row that it leads to, or -1.
  func single(_ rows: [Int32]) -> JoinedRows {
    var matched = [Int](repeating: 0, count: RowPieces.count(rows: count, threads))
    let found: [Int] = .build(count) { target in
      guard let target = target.baseAddress else { return }
      matched.withUnsafeMutableBufferPointer { matched in
        // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
        let counts = matched.baseAddress
        rows.withUnsafeBufferPointer { rows in
          RowPieces.forEach(rows: count, threads) { piece, places in counts?[piece] = find(places, rows, target) }
        }
      }
    }
    if keepsUnmatched || matched.reduce(0, +) == count { return JoinedRows(left: nil, right: found) }
    return withoutUnmatched(found, matched)
  }

  /// Writes the row that each of `places` leads to, or -1, and counts those that lead to one.
  @inline(__always)
  private func find(
    _ places: Range<Int>, _ rows: UnsafeBufferPointer<Int32>, _ target: UnsafeMutablePointer<Int>
  ) -> Int {
    var matched = 0
    var place = places.lowerBound
    while place < places.upperBound {
      let row = Int(rows[Int(ids[place])])
      target[place] = row
      matched &+= row >= 0 ? 1 : 0
      place &+= 1
    }
    guard let mask else { return matched }
    for place in places where !mask[place] && target[place] >= 0 {
      target[place] = -1
      matched -= 1
    }
    return matched
  }

  /// - Parameter matched: how many rows of each piece lead to one.
  private func withoutUnmatched(_ found: [Int], _ matched: [Int]) -> JoinedRows {
    let total = matched.reduce(0, +)
    var right: [Int] = []
    let left: [Int] = .build(total) { left in
      right = .build(total) { right in
        guard let left = left.baseAddress, let right = right.baseAddress else { return }
        found.withUnsafeBufferPointer { found in
          RowPieces.forEach(rows: count, threads) { piece, places in
            var next = matched[..<piece].reduce(0, +)
            let end = next + matched[piece]
            var place = places.lowerBound
            // Every row is written, and kept only when it has a match: no branch to mispredict.
            while next < end {
              let row = found[place]
              (left[next], right[next]) = (place, row)
              next &+= row >= 0 ? 1 : 0
              place &+= 1
            }
          }
        }
      }
    }
    return JoinedRows(left: left, right: right)
  }

  func several(_ buckets: KeyBuckets, pairsMax: Int = .max) throws -> JoinedRows {
    let counts = try pairCounts(buckets)
    let total = counts.reduce(0, +)
    guard total < 1 << 31, total <= pairsMax else {
      throw KernelError.memory("out of memory: a join with \(total) rows")
    }
    try BufferPool.checkRoom(rowNumbers: 2 * total)
    var right: [Int] = []
    let left: [Int] = .build(total) { left in
      right = .build(total) { right in
        guard let left = left.baseAddress, let right = right.baseAddress else { return }
        RowPieces.forEach(rows: count, threads) { piece, rows in
          let start = counts[..<piece].reduce(0, +)
          write(rows, buckets, left + start, right + start)
        }
      }
    }
    try Interruption.check()
    return JoinedRows(left: left, right: right)
  }

  /// Writes the pairs of some rows. Stops early when the thread is interrupted.
  private func write(
    _ rows: Range<Int>, _ buckets: KeyBuckets, _ left: UnsafeMutablePointer<Int>, _ right: UnsafeMutablePointer<Int>
  ) {
    var next = 0
    var nextCheck = 0
    for row in rows {
      if next >= nextCheck {
        if StopFlag.isRaised { return }
        nextCheck = next &+ Interruption.chunkRows
      }
      let range = matches(row, buckets)
      if range.isEmpty, keepsUnmatched {
        left[next] = row
        right[next] = -1
        next &+= 1
      }
      for place in range {
        left[next] = row
        right[next] = buckets.rows[place]
        next &+= 1
      }
    }
  }

  /// The number of pairs in each piece of the rows.
  private func pairCounts(_ buckets: KeyBuckets) throws -> [Int] {
    var counts = [Int](repeating: 0, count: RowPieces.count(rows: count, threads))
    try counts.withUnsafeMutableBufferPointer { counts in
      let target = counts.baseAddress
      try RowPieces.forEachChunk(rows: count, threads) { piece, rows in
        var total = 0
        for row in rows { total &+= max(matches(row, buckets).count, keepsUnmatched ? 1 : 0) }
        target?[piece] += total
      }
    }
    return counts
  }

  @inline(__always)
  private func matches(_ row: Int, _ buckets: KeyBuckets) -> Range<Int> {
    if let mask, !mask[row] { return 0..<0 }
    let key = Int(ids[row])
    return buckets.offsets[key]..<buckets.offsets[key + 1]
  }
}
