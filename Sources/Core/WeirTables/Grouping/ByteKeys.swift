import CKernels
import Synchronization
import WeirHost

/// A column whose values are equal when their bytes are: strings, or values of 16 bytes.
struct ByteKeys {
  /// The number of rows that are read in one batch.
  static let batchRows = Int(WEIR_SPAN_BATCH)

  private let vector: Vector
  /// Nil for values of 16 bytes.
  private let arena: StringArena?

  /// - Precondition: `vector` has strings or values of 16 bytes.
  init(_ vector: Vector) {
    self.vector = vector
    arena = (vector as? StringVector)?.arena
  }

  var count: Int { vector.count }

  /// Writes the addresses and lengths of `count` keys, and prefetches their bytes.
  /// - Parameter row: gives the row of each key.
  @inline(__always)
  func read(_ count: Int, into spans: UnsafeMutablePointer<weir_span>, row: (Int) -> Int) {
    guard let arena else {
      let values = vector.raw.assumingMemoryBound(to: UInt8.self)
      for index in 0..<count { spans[index] = weir_span(bytes: values + row(index) * 16, length: 16) }
      return
    }
    let references = vector.pointer(UInt64.self)
    var index = 0
    while index < count {
      let bytes = arena.bytes(StringReference(bits: references[row(index)]))
      weir_prefetch(bytes.baseAddress)
      spans[index] = weir_span(bytes: bytes.baseAddress, length: bytes.count)
      index &+= 1
    }
  }

  /// Calls `body` with the rows and the keys of each batch.
  /// - Throws: `.interrupted`, and what `body` throws.
  @inline(__always)
  func forEachBatch(_ rows: Range<Int>, _ body: (Range<Int>, UnsafeMutablePointer<weir_span>) throws -> Void) throws {
    try BufferPool.withScratch(weir_span.self, min(rows.count, ByteKeys.batchRows)) { spans in
      for start in stride(from: rows.lowerBound, to: rows.upperBound, by: ByteKeys.batchRows) {
        try Interruption.check()
        let batch = start..<min(start + ByteKeys.batchRows, rows.upperBound)
        read(batch.count, into: spans) { start &+ $0 }
        try body(batch, spans)
      }
    }
  }

  /// Calls `body` for each batch of all rows, on several threads.
  /// - Throws: `.interrupted`, and what `body` throws.
  func forEachBatch(
    _ threads: any Threads, _ body: (Range<Int>, UnsafeMutablePointer<weir_span>) throws -> Void
  ) throws {
    let pieces = RowPieces.count(rows: count, threads)
    guard pieces > 1 else { return try forEachBatch(0..<count, body) }
    try threads.forEachParallel(pieces) { try forEachBatch(RowPieces.range($0, of: pieces, rows: count), body) }
  }

  /// A 64-bit hash of each key, as LONG.
  func hashes(_ threads: any Threads) throws -> FixedVector {
    let hashes = try FixedVector(.long, count: count)
    let target = hashes.pointer(UInt64.self)
    try forEachBatch(threads) { rows, spans in weir_hash_spans(spans, rows.count, target + rows.lowerBound) }
    return hashes
  }

  /// Whether each row has the key of the first row of its group.
  func areEqual(within grouping: RowGrouping) throws -> Bool {
    guard grouping.groupCount < count else { return true }
    let ids = grouping.ids.pointer(Int32.self)
    let areEqual = Atomic(true)
    try grouping.firstRows.withUnsafeBufferPointer { firstRows in
      try forEachBatch(grouping.threads) { rows, spans in
        try BufferPool.withScratch(weir_span.self, rows.count) { firsts in
          read(rows.count, into: firsts) { firstRows[Int(ids[rows.lowerBound &+ $0])] }
          if !weir_spans_are_equal(spans, firsts, rows.count) { areEqual.store(false, ordering: .relaxed) }
        }
      }
    }
    return areEqual.load(ordering: .relaxed)
  }
}
