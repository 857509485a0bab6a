import CKernels
import WeirHost

/// Numbers rows that fall into very many groups.
///
/// One table of all groups would be far larger than the caches, and each look-up would miss them. The rows are dealt
/// out by the hashes of their keys to parts instead, whose tables stay in the cache one after the other; no group has
/// rows in two parts. The deal is then read back, which gives each row its group without a write to a random address.
struct PartedNumbering {
  private let keys: CombinedKeys
  private let rows: Int
  private let threads: any Threads
  private let pieces: Int
  private let partBits: Int
  private var parts: Int { 1 << partBits }

  /// The usual maximum of rows in a part: their table takes half of a second-level cache.
  private static let partRows = 16_384
  /// Parts beyond which writing to all of them by turns is slower than tables that are somewhat larger.
  private static let partBitsMax = 11

  /// - Precondition: there are fewer than 2^31 rows.
  init(_ keys: CombinedKeys, rows: Int, _ threads: any Threads) {
    self.keys = keys
    self.rows = rows
    self.threads = threads
    pieces = RowPieces.count(rows: rows, threads)
    partBits = min(max(Int.bitWidth - (rows / Self.partRows).leadingZeroBitCount, 1), Self.partBitsMax)
  }

  func grouping() throws -> RowGrouping {
    // Each row has its part here first, then its group among those of all parts, and last the number of that group.
    let ids = try FixedVector(.int, count: rows)
    let ofRow = ids.pointer(Int32.self)
    let firstRows = try BufferPool.withScratch(UInt64.self, rows) { dealt in
      let starts = try deal(dealt, partOfRow: ofRow)
      return try BufferPool.withScratch(Int32.self, rows) { marks in
        let newCounts = try mark(dealt, starts, marks)
        // The hashes are not needed any more.
        let numbers = UnsafeMutableRawPointer(dealt).bindMemory(to: Int32.self, capacity: rows)
        let firstRows = collect(marks, starts, newCounts, ofRow, numbers)
        try Interruption.check()
        try RowPieces.forEachChunk(rows: rows, threads) { _, rows in
          let some = ofRow + rows.lowerBound
          for index in 0..<rows.count { some[index] = numbers[Int(some[index])] }
        }
        return firstRows
      }
    }
    return RowGrouping(ids: ids, groupCount: firstRows.count, firstRows: firstRows, threads: threads)
  }

  /// Writes the hashes part by part, those of a part in the order of their rows.
  /// - Returns: for each piece of the rows, where it starts in each part; and once more, where each part ends.
  private func deal(_ dealt: UnsafeMutablePointer<UInt64>, partOfRow: UnsafeMutablePointer<Int32>) throws -> [[Int]] {
    try BufferPool.withScratch(UInt64.self, rows) { hashes in
      let counts = try threads.mapParallel(pieces) { piece in
        var counts = [Int](repeating: 0, count: parts)
        try forEachChunk(of: piece) { start, count in
          keys.fill(start, count, hashes + start)
          weir_hash_to_parts(hashes + start, count, UInt32(partBits), partOfRow + start, &counts)
        }
        return counts
      }
      var starts = counts + [counts[0]]
      var next = 0
      for part in 0..<parts {
        for piece in 0...pieces {
          starts[piece][part] = next
          next += piece < pieces ? counts[piece][part] : 0
        }
      }
      RowPieces.forEach(rows: rows, threads) { piece, own in
        var places = starts[piece]
        weir_deal_8(hashes + own.lowerBound, partOfRow + own.lowerBound, own.count, &places, parts, dealt)
      }
      return starts
    }
  }

  private func forEachChunk(of piece: Int, _ body: (_ start: Int, _ count: Int) -> Void) throws {
    let own = RowPieces.range(piece, of: pieces, rows: rows)
    for start in stride(from: own.lowerBound, to: own.upperBound, by: groupingChunkRows) {
      try Interruption.check()
      body(start, min(groupingChunkRows, own.upperBound - start))
    }
  }

  /// Finds the groups of each part; see `weir_number_hashes`.
  /// - Returns: for each piece, how many groups have their first row in it.
  private func mark(
    _ hashes: UnsafeMutablePointer<UInt64>, _ starts: [[Int]], _ marks: UnsafeMutablePointer<Int32>
  ) throws -> [Int] {
    let ofParts = try (pieces > 1 ? threads : SerialThreads()).mapParallel(parts) { part in
      try Interruption.check()
      var next = starts[0][part]
      // At most a quarter of the slots are taken, in a large table half of them.
      let count = starts[pieces][part] - next
      let bits = Int.bitWidth - count.leadingZeroBitCount + (count < Self.partRows ? 2 : 1)
      return try BufferPool.withScratch(UInt32.self, 1 << bits) { slots in
        slots.initialize(repeating: 0, count: 1 << bits)
        let table = weir_part_table(hashes: hashes, slots: slots, part_bits: UInt32(partBits), slot_bits: UInt32(bits))
        return (0..<pieces).map { piece in
          let before = next
          next = weir_number_hashes(table, starts[piece][part], starts[piece + 1][part], next, marks)
          return next - before
        }
      }
    }
    return (0..<pieces).map { piece in ofParts.reduce(0) { $0 + $1[piece] } }
  }

  /// Gives each row its group, and each group a number in the order of the first rows.
  /// - Returns: the first rows; incomplete after an interruption.
  private func collect(
    _ marks: UnsafeMutablePointer<Int32>, _ starts: [[Int]], _ newCounts: [Int], _ ofRow: UnsafeMutablePointer<Int32>,
    _ numbers: UnsafeMutablePointer<Int32>
  ) -> [Int] {
    .build(newCounts.reduce(0, +)) { firstRows in
      guard let firstRows = firstRows.baseAddress else { return }
      RowPieces.forEach(rows: rows, threads) { piece, own in
        var places = starts[piece]
        var number = newCounts.prefix(piece).reduce(0, +)
        var found = [Int32](repeating: 0, count: groupingChunkRows)
        for start in stride(from: own.lowerBound, to: own.upperBound, by: groupingChunkRows) where !StopFlag.isRaised {
          let count = min(groupingChunkRows, own.upperBound - start)
          for index in 0..<weir_collect_marks(marks, &places, count, ofRow + start, &found) {
            let row = start &+ Int(found[index])
            numbers[Int(ofRow[row])] = Int32(truncatingIfNeeded: number)
            firstRows[number] = row
            number &+= 1
          }
        }
      }
    }
  }
}
