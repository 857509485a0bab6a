import CKernels
import WeirHost

// Selections within all rows at once. They work on the offsets and the flat values, and make no vector for a row.
extension ArrayVector {
  /// Returns the offsets of `count` rows with the given lengths.
  @inline(__always)
  static func offsets(count: Int, length: (_ row: Int) -> Int) throws -> [Int] {
    try BufferPool.checkRoom(rows: count + 1, columns: 1)
    return try .build(count + 1) { offsets in
      offsets[0] = 0
      try Interruption.inChunks(count) { start, end in
        for row in start..<end { offsets[row &+ 1] = offsets[row] + length(row) }
      }
    }
  }

  /// Returns rows with the offsets `ends`, whose values are consecutive in `values`.
  /// - Parameters:
  ///   - starts: for each new row, the position of its first value.
  ///   - shift: is added to each start.
  func copyingRanges(from starts: [Int], shift: Int = 0, to ends: [Int], _ threads: any Threads) throws -> ArrayVector {
    guard values.storage.isFixedWidth else { return try gathering(ends) { starts[$0] &+ shift &+ $1 } }
    let rowCount: Int = ends.count - 1
    let result = try FixedVector(type, count: ends[rowCount], scale: scale)
    let width: Int = values.storage.width
    let source: UnsafeMutableRawPointer = values.raw + shift * width
    let target: UnsafeMutableRawPointer = result.raw
    try RowPieces.forEachChunk(rows: rowCount, threads) { _, rows in
      for row in rows {
        weir_prefetch(source + starts[min(row &+ 16, rowCount &- 1)] &* width)
        let bytes: Int = (ends[row &+ 1] &- ends[row]) &* width
        (target + ends[row] &* width).copyMemory(from: source + starts[row] &* width, byteCount: bytes)
      }
    }
    return withExtendedLifetime(self) { ArrayVector(offsets: ends, values: result) }
  }

  /// Returns rows with the offsets `ends`.
  /// - Parameter position: gives the position in `values` for an index in a new row; -1 for null.
  @inline(__always)
  private func gathering(_ ends: [Int], position: (_ row: Int, _ index: Int) -> Int) throws -> ArrayVector {
    let total: Int = ends[ends.count - 1]
    try BufferPool.checkRoom(rows: total, columns: 1)
    let positions: [Int] = try .build(total) { positions in
      for row in 0..<ends.count - 1 {
        try Interruption.check(atRow: row)
        for index in 0..<ends[row &+ 1] &- ends[row] { positions[ends[row] &+ index] = position(row, index) }
      }
    }
    return ArrayVector(offsets: ends, values: try values.gather(positions))
  }

  /// Returns the value at one index of each row; null where a row is too short.
  package func column(_ index: Int) throws -> Vector {
    let offsets: [Int] = offsets
    let positions: [Int] = .build(count) { positions in
      for row in 0..<count {
        positions[row] = index >= 0 && index < offsets[row &+ 1] &- offsets[row] ? offsets[row] &+ index : -1
      }
    }
    return try values.gather(positions)
  }

  /// Applies a pair, a list of indices or a mask to each row. Missing values are null.
  func columns(_ index: borrowing Cell) throws -> ArrayVector {
    guard count > 0 else { return try emptyLike(capacity: 0) }
    let offsets: [Int] = offsets
    var shortest = Int.max
    var longest: Int = 0
    for row in 0..<count {
      shortest = min(shortest, offsets[row &+ 1] &- offsets[row])
      longest = max(longest, offsets[row &+ 1] &- offsets[row])
    }
    let selection = try ResolvedIndex(index, extent: longest)
    let width: Int = selection.count
    // An open range selects less of a shorter row. A mask fails here unless it fits all rows.
    let leastWidth: Int = try ResolvedIndex(index, extent: shortest).count
    try BufferPool.checkRoom(rows: count, columns: leastWidth, bytesEach: values.storage.width)
    let ends: [Int] = try Self.offsets(count: count) { row in
      leastWidth == width ? width : max(0, width &- (longest &- (offsets[row &+ 1] &- offsets[row])))
    }
    if case .range(let start, _, false) = selection, start >= 0, leastWidth <= shortest - start {
      return try copyingRanges(from: offsets, shift: start, to: ends, SerialThreads())
    }
    try BufferPool.checkRoom(rows: width, columns: 1)
    let indices: [Int] = (0..<width).map { selection[$0] }
    return try gathering(ends) { row, column in
      let wanted: Int = indices[column]
      return wanted >= 0 && wanted < offsets[row &+ 1] &- offsets[row] ? offsets[row] &+ wanted : -1
    }
  }

  /// Returns the values of each row at the indices in the same row of `indices`, which are LONG.
  package func picking(_ indices: ArrayVector) throws -> ArrayVector {
    precondition(indices.count == count && indices.type == .long, "a row of indices for each row")
    defer { withExtendedLifetime(indices) {} }
    let offsets: [Int] = offsets
    let ends: [Int] = indices.offsets
    let source = indices.values.pointer(Int.self)
    return try gathering(ends) { row, column in
      let wanted: Int = source[ends[row] &+ column]
      return wanted >= 0 && wanted < offsets[row &+ 1] &- offsets[row] ? offsets[row] &+ wanted : -1
    }
  }

  /// Moves the values of each row to the right, and fills the gap with nulls.
  package func movingColumns(by steps: Int) throws -> ArrayVector {
    let offsets: [Int] = offsets
    let distance: Int = max(-values.count, min(values.count, steps))
    return try gathering(offsets) { row, column in
      let position: Int = offsets[row] &+ column &- distance
      return position >= offsets[row] && position < offsets[row &+ 1] ? position : -1
    }
  }

  /// Returns the values of each row whose flags are true. A flag beyond the end of its row selects null.
  package func filtered(by flags: ArrayVector) throws -> ArrayVector {
    precondition(flags.count == count && flags.type == .bool, "a row of flags for each row")
    let offsets: [Int] = offsets
    let flagOffsets: [Int] = flags.offsets
    var positions: [Int] = flags.values.trueRows
    var next: Int = 0
    let ends: [Int] = try Self.offsets(count: count) { row in
      let first: Int = next
      while next < positions.count, positions[next] < flagOffsets[row &+ 1] {
        let position: Int = positions[next] &- flagOffsets[row] &+ offsets[row]
        positions[next] = position < offsets[row &+ 1] ? position : -1
        next &+= 1
      }
      return next &- first
    }
    return ArrayVector(offsets: ends, values: try values.gather(positions))
  }
}
