import Testing
import WeirHost
import WeirTables

/// The kernels for keys choose their method by the span from the least to the greatest key. These tests take every span
/// at and beside a power of two, with and without nulls, at the low end of the type, around zero and at its high end.
struct KeySpanTests {
  private let threads = SerialThreads()

  /// Columns of keys whose span is `2^bits` and up to two more or less. Null is `Int64.min`.
  private static func keyLists(bits: Int, type: ElementType, rows: Int) -> [[Int64]] {
    let greatest = Int128(type == .int ? Int64(Int32.max) : Int64.max)
    var random = SeededRandom(seed: UInt64(bits))
    var lists: [[Int64]] = []
    for step: Int128 in [-2, -1, 0, 1, 2] {
      let span: Int128 = (Int128(1) << bits) + step
      guard span >= 0, span <= 2 * greatest else { continue }
      let half: Int128 = span / 2
      let offsets: [Int128] = [0, span, min(1, span), max(span - 1, 0), half]
      for lowest: Int128 in [-greatest, -half, greatest - span] {
        for hasNull in [false, true] {
          var keys: [Int64] = offsets.map { Int64(lowest + $0) }
          if hasNull { keys.append(Int64.min) }
          let choices: UInt64 = UInt64(keys.count)
          while keys.count < rows { keys.append(keys[Int(random.next(below: choices))]) }
          lists.append(keys)
        }
      }
    }
    return lists
  }

  private static func column(_ keys: [Int64], _ type: ElementType) throws -> Vector {
    let vector = try FixedVector(.long, count: keys.count)
    vector.pointer(Int64.self).update(from: keys, count: keys.count)
    return try vector.cast(to: type)
  }

  /// Compares a grouping, a sort and a join of the columns with those of dictionaries and comparisons.
  private func check(_ lists: [[Int64]], _ type: ElementType) throws {
    let columns = try lists.map { try Self.column($0, type) }
    let rows = lists[0].indices.map { row in lists.map { $0[row] } }
    let comment: Comment = "\(type.name) \(rows.prefix(6))"

    let grouping = try RowGrouping.make(keys: columns, threads: threads)
    let firstRows = Dictionary(zip(rows, rows.indices)) { first, _ in first }
    let found = rows.indices.map { grouping.firstRows[Int(grouping.ids.pointer(Int32.self)[$0])] }
    #expect(found == rows.compactMap { firstRows[$0] } && grouping.groupCount == firstRows.count, comment)

    for isDescending in [false, true] {
      let order = try SortKernel.order(keys: columns.map { SortKey($0, descending: isDescending) })
      let expected = rows.indices.sorted {
        rows[$0] == rows[$1] ? $0 < $1 : rows[$0].lexicographicallyPrecedes(rows[$1]) != isDescending
      }
      #expect(order == expected, comment)
    }

    let rightCount = 4
    let keys = try JoinKeys(
      left: columns, right: columns.map { $0.slice(1, rightCount) }, leftCount: rows.count, rightCount: rightCount,
      threads: threads)
    let pairs = try EquiJoin.pairs(keys, keep: .matched)
    let expected = rows.indices.flatMap { row in
      (0..<rightCount).filter { rows[$0 + 1] == rows[row] }.map { [row, $0] }
    }
    #expect(zip(pairs.left ?? Array(rows.indices), pairs.right).map { [$0, $1] } == expected, comment)
  }

  /// From 1,000 rows on, sorts go by digits.
  @Test(arguments: [ElementType.int, .long], [12, 1001])
  func oneKey(type: ElementType, rows: Int) throws {
    for bits in Scale.cases(0...(type == .int ? 32 : 64), step: 8) {
      for (index, keys) in Self.keyLists(bits: bits, type: type, rows: rows).enumerated()
      where rows < 1000 || index % 7 == bits % 7 {
        try check([keys], type)
        let sorted = try SortKernel.sorted(try Self.column(keys, type), threads: threads).cast(to: .long)
        #expect(keys.indices.map { sorted.pointer(Int64.self)[$0] } == keys.sorted())
      }
    }
  }

  /// The spans together have about as many bits as an integer into which keys are packed.
  @Test(arguments: [16, 31, 32, 62, 63, 64, 65], [2, 3])
  func severalKeys(bits: Int, keyCount: Int) throws {
    var random = SeededRandom(seed: UInt64(bits))
    for firstBits in Scale.cases(0...min(bits, 64), step: 8) {
      let rest = bits - firstBits
      let widths = keyCount == 2 ? [firstBits, min(rest, 64)] : [firstBits, rest / 2, rest - rest / 2]
      let choices = widths.map { Self.keyLists(bits: $0, type: .long, rows: 20) }
      for _ in 0..<6 { try check(choices.map { $0[Int(random.next(below: UInt64($0.count)))] }, .long) }
    }
  }
}
