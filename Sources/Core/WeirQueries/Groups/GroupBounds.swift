import WeirHost
import WeirRuntime
import WeirTables

/// Finds the rows that may be among the first of their group, from the first sort key alone and without a sort.
///
/// One pass keeps a heap with the best values of each group. A second one takes the rows that are no worse than the
/// worst of these, so that further keys can decide between equal values.
struct GroupBounds {
  /// Integers or doubles; nil for the order of the rows.
  private let column: Vector?
  /// Inverts the order of the codes.
  private let inversion: Int64
  private let nullCode: Int64
  private let count: Int
  private let countsTiesOnce: Bool

  private static let blockRows = 2048
  /// Each new value is searched in the heap when ties count once.
  private static let distinctCountMax = 64

  /// Nil for a key whose values are no numbers or times.
  init?(_ key: SortKey?, fromEnd: Bool, count: Int, countsTiesOnce: Bool) throws {
    guard !countsTiesOnce || count <= Self.distinctCountMax else { return nil }
    switch key?.vector.storage {
    case nil, .int32, .int64, .double: column = key?.vector
    case .int8, .int16, .float: column = try key.map { try OrderKey.column(of: $0.vector) }
    default: return nil
    }
    let isDescending = key?.descending == true
    inversion = isDescending != fromEnd ? -1 : 0
    nullCode = (key?.nullsFirst ?? !isDescending) != fromEnd ? .min : .max
    self.count = count
    self.countsTiesOnce = countsTiesOnce
  }

  /// Ascending rows.
  /// - Parameter sizes: the number of rows of each group.
  func rows(_ grouping: RowGrouping, sizes: [Int], _ threads: any Threads) throws -> [Int] {
    var slotCount = 0
    // A group that keeps all its rows has no heap.
    let heaps = sizes.map { size -> Int in
      guard size > count else { return -1 }
      slotCount += count
      return slotCount - count
    }
    // The bounds of any part of the rows hold for all rows. The parts do not depend on the number of threads.
    let rowCount = grouping.rowCount
    let partCount = max(1, min(4, rowCount / max(16 * (slotCount + heaps.count), 1 << 16)))
    let ids = grouping.ids.pointer(Int32.self)
    let found = try threads.mapParallel(partCount) {
      try bounds(of: RowPieces.range($0, of: partCount, rows: rowCount), ids, heaps: heaps, slotCount: slotCount)
    }
    var least = found[0]
    for other in found.dropFirst() { for group in least.indices { least[group] = min(least[group], other[group]) } }
    for group in least.indices where heaps[group] < 0 { least[group] = .max }
    let pieceCount = RowPieces.count(rows: rowCount, threads)
    let pieces = try threads.mapParallel(pieceCount) { [least] piece in
      var kept: [Int] = []
      try forEachBlock(RowPieces.range(piece, of: pieceCount, rows: rowCount)) { rows, codes in
        // The numbers of the rows replace their codes, without a branch.
        var length = 0
        for row in rows {
          let isKept = codes[row &- rows.lowerBound] <= least[Int(ids[row])]
          codes[length] = Int64(row)
          length &+= isKept ? 1 : 0
        }
        kept += UnsafeBufferPointer(start: codes, count: length).lazy.map { Int($0) }
      }
      return kept
    }
    return withExtendedLifetime(grouping) { Array(pieces.joined()) }
  }

  /// For each group with a heap the greatest of its `count` least codes; `.max` when it has fewer.
  private func bounds(
    of rows: Range<Int>, _ ids: UnsafeMutablePointer<Int32>, heaps: [Int], slotCount: Int
  ) throws -> [Int64] {
    let memory = try FixedVector(.long, count: slotCount + heaps.count)
    let (slots, count) = (memory.pointer(Int64.self), count)
    let bounds = slots + slotCount
    slots.update(repeating: .max, count: slotCount)
    for (group, heap) in heaps.enumerated() { bounds[group] = heap < 0 ? .min : .max }
    try forEachBlock(rows) { rows, codes in
      for row in rows {
        let (code, group) = (codes[row &- rows.lowerBound], Int(ids[row]))
        guard code < bounds[group] else { continue }
        let heap = slots + heaps[group]
        if countsTiesOnce, UnsafeBufferPointer(start: heap, count: count).contains(code) { continue }
        var (parent, child) = (0, 1)
        while child < count {
          if child &+ 1 < count, heap[child &+ 1] > heap[child] { child &+= 1 }
          guard heap[child] > code else { break }
          heap[parent] = heap[child]
          (parent, child) = (child, 2 &* child &+ 1)
        }
        heap[parent] = code
        bounds[group] = heap[0]
      }
    }
    return withExtendedLifetime(memory) { Array(UnsafeBufferPointer(start: bounds, count: heaps.count)) }
  }

  /// Calls `body` with integers that sort as the rows do.
  @inline(__always)
  private func forEachBlock(_ rows: Range<Int>, _ body: (Range<Int>, UnsafeMutablePointer<Int64>) -> Void) throws {
    try withUnsafeTemporaryAllocation(of: Int64.self, capacity: Self.blockRows) { buffer in
      guard let codes = buffer.baseAddress else { return }
      for start in stride(from: rows.lowerBound, to: rows.upperBound, by: Self.blockRows) {
        try Interruption.check()
        let block = start..<min(start + Self.blockRows, rows.upperBound)
        encode(block, into: codes)
        body(block, codes)
      }
    }
  }

  @inline(never)
  private func encode(_ rows: Range<Int>, into codes: UnsafeMutablePointer<Int64>) {
    let (inversion, nullCode, first) = (inversion, nullCode, rows.lowerBound)
    guard let column else {
      for index in 0..<rows.count { codes[index] = Int64(first &+ index) ^ inversion }
      return
    }
    switch column.storage {
    case .int32:
      let values = column.pointer(Int32.self) + first
      for index in 0..<rows.count { codes[index] = values[index].isNull ? nullCode : Int64(values[index]) ^ inversion }
    case .int64:
      let values = column.pointer(Int64.self) + first
      for index in 0..<rows.count { codes[index] = values[index].isNull ? nullCode : values[index] ^ inversion }
    default:
      let values = column.pointer(Double.self) + first
      for index in 0..<rows.count {
        // Minus zero becomes zero.
        let bits = Int64(truncatingIfNeeded: (values[index] + 0).bitPattern)
        codes[index] = values[index].isNull ? nullCode : bits ^ (bits &>> 63 & .max) ^ inversion
      }
    }
  }
}
