import WeirHost

/// Stable sorting of rows by any number of columns. Null is the lowest value.
package enum SortKernel {
  /// Rows below which comparing pairs is cheaper than clearing counters.
  static var radixRowsMin: Int { Shortcut.largeKernels.threshold(1000) }

  /// Row numbers in sorted order; the sort is stable.
  /// - Throws: `.shape` when the keys differ in length, `.type` when a key has no order, `.memory`.
  package static func order(keys: [SortKey], threads: any Threads = SerialThreads()) throws -> [Int] {
    guard let rows = keys.first?.vector.count else { return [] }
    return try withSortedRows(keys, threads) { try $0.array(rows, threads) }
  }

  static func order(_ keys: [OrderedCodes], rows: Int, _ threads: any Threads) throws -> [Int] {
    try withSortedRows(keys, rows, threads) { try $0.array(rows, threads) }
  }

  package static func order(keys: [(vector: Vector, descending: Bool, nullsFirst: Bool?)]) throws -> [Int] {
    try order(keys: keys.map { SortKey($0.vector, descending: $0.descending, nullsFirst: $0.nullsFirst) })
  }

  /// The same as a vector of INT.
  package static func orderVector(keys: [SortKey], threads: any Threads) throws -> Vector {
    let result = try FixedVector(.int, count: keys.first?.vector.count ?? 0)
    let target = result.pointer(Int32.self)
    try withSortedRows(keys, threads) { sorted in
      try sorted.write(to: target, threads)
    }
    return withExtendedLifetime(result) { result }
  }

  /// The elements of one vector, sorted.
  package static func sorted(
    _ vector: Vector, descending: Bool = false, threads: any Threads = SerialThreads()
  ) throws -> Vector {
    if let fixed = vector as? FixedVector, let sorted = try SortedValues.make(fixed, descending: descending, threads) {
      return sorted
    }
    return try vector.gather(try order(keys: [SortKey(vector, descending: descending)], threads: threads))
  }

  /// For sorted rows: the first row of each run of equal keys, and the row after it, for every row as INT.
  /// - Parameter offsets: rows at which a run begins whatever its keys are; the last one is the number of rows.
  package static func runs(
    keys: [SortKey], offsets: [Int], threads: any Threads
  ) throws -> (starts: FixedVector, ends: FixedVector) {
    let count = offsets.last ?? 0
    let result = (starts: try FixedVector(.int, count: count), ends: try FixedVector(.int, count: count))
    let (starts, ends) = (result.starts.pointer(Int32.self), result.ends.pointer(Int32.self))
    starts.update(repeating: 0, count: count)
    for offset in offsets where offset < count { starts[offset] = Int32(offset) }
    for key in try packed(keys, threads) {
      key.codes.withUnsafeBufferPointer { codes in
        for row in 1..<max(count, 1) where codes[row] != codes[row &- 1] { starts[row] = Int32(row) }
      }
      try Interruption.check()
    }
    for row in 1..<max(count, 1) { starts[row] = max(starts[row], starts[row &- 1]) }
    var end = Int32(count)
    for row in (0..<count).reversed() {
      ends[row] = end
      if starts[row] == row { end = starts[row] }
    }
    return result
  }

  /// The codes of all keys, adjacent ones packed into one integer for as long as 64 bits hold them; the most
  /// significant first.
  static func packed(_ keys: [SortKey], _ threads: any Threads = SerialThreads()) throws -> [OrderedCodes] {
    var packed: [OrderedCodes] = []
    for codes in try keys.flatMap({ try OrderedCodes.make($0, threads) }) {
      if let last = packed.last, last.bits + codes.bits <= 64 {
        packed[packed.count - 1] = try last.followed(by: codes, threads)
      } else {
        packed.append(codes)
      }
    }
    return packed
  }

  /// Sorts, and hands the rows in their order to `body`.
  static func withSortedRows<Result>(
    _ keys: [SortKey], _ threads: any Threads, _ body: (RowPermutation) throws -> Result
  ) throws -> Result {
    let rows = keys.first?.vector.count ?? 0
    guard keys.allSatisfy({ $0.vector.count == rows }) else {
      throw KernelError.shape("the sort keys differ in length")
    }
    return try withSortedRows(try packed(keys, threads), rows, threads, body)
  }

  static func withSortedRows<Result>(
    _ keys: [OrderedCodes], _ rows: Int, _ threads: any Threads, _ body: (RowPermutation) throws -> Result
  ) throws -> Result {
    if keys.allSatisfy({ $0.bits == 0 }) || keys.count == 1 && keys[0].isAscending {
      return try body(RowPermutation(inOrder: rows))
    }
    if rows < radixRowsMin { return try ComparisonOrder.withRows(keys, rows, body) }
    return try RadixOrder.withRows(keys, rows, threads, body)
  }
}

/// Rows in sorted order, for as long as the call lasts that hands them out.
struct RowPermutation {
  /// The row lies in the bits of `rowMask`; nil when the rows are in order as they are.
  private let values: UnsafePointer<UInt64>?
  private let rowMask: UInt64
  let count: Int

  init(_ values: UnsafePointer<UInt64>, rowMask: UInt64 = .max, count: Int) {
    self.values = values
    self.rowMask = rowMask
    self.count = count
  }

  init(inOrder count: Int) {
    values = nil
    rowMask = .max
    self.count = count
  }

  fileprivate func array(_ rows: Int, _ threads: any Threads) throws -> [Int] {
    try .build(rows) { target in
      guard let base = target.baseAddress else { return }
      try write(to: base, threads)
    }
  }

  @inline(__always)
  subscript(place: Int) -> Int {
    guard let values else { return place }
    return Int(truncatingIfNeeded: values[place] & rowMask)
  }

  /// Whether the rows at two places are known to have different codes without looking them up.
  @inline(__always)
  func differ(_ left: Int, _ right: Int) -> Bool {
    guard let values else { return false }
    // Bits beside the row are bits of the code; with none of them this is never true.
    return (values[left] ^ values[right]) & ~rowMask != 0
  }

  /// Writes the row of every place, pieces of the places on several threads.
  @inline(__always)
  func write<Row: FixedWidthInteger>(to target: UnsafeMutablePointer<Row>, _ threads: any Threads) throws {
    try RowPieces.forEachChunk(rows: count, threads) { _, places in
      var place = places.lowerBound
      if let values {
        while place < places.upperBound {
          target[place] = Row(truncatingIfNeeded: values[place] & rowMask)
          place &+= 1
        }
      } else {
        while place < places.upperBound {
          target[place] = Row(truncatingIfNeeded: place)
          place &+= 1
        }
      }
    }
  }
}

/// The order of few rows: by the digits of one key, or by comparing several.
enum ComparisonOrder {
  static func withRows<Result>(
    _ keys: [OrderedCodes], _ rows: Int, _ body: (RowPermutation) throws -> Result
  ) throws -> Result {
    try BufferPool.withScratch(RadixSort.Entry.self, 2 * rows) { entries in
      let first = keys[0]
      for row in 0..<rows { entries[row] = RadixSort.Entry(code: first.codes[row], row: row) }
      var buffer = UnsafeMutableBufferPointer(start: entries, count: rows)
      let others = keys.dropFirst()
      if others.isEmpty {
        CachedRadixSort.sort(entries, entries + rows, rows, .max, intoOther: false)
      } else {
        buffer.sort { left, right in
          if left.code != right.code { return left.code < right.code }
          for key in others where key.codes[left.row] != key.codes[right.row] {
            return key.codes[left.row] < key.codes[right.row]
          }
          return left.row < right.row
        }
      }
      return try body(RowPermutation(RadixSort.rows(entries, rows), count: rows))
    }
  }
}
