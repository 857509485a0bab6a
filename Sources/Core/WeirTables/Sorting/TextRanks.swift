import CKernels
import WeirHost

/// Ranks distinct strings by a radix sort on seven bytes at a time, the first bytes first.
struct TextRanks {
  /// Entries whose strings have their first `depth` bytes in common.
  private struct Run {
    let places: Range<Int>
    let depth: Int
  }

  private let strings: StringVector
  private let entries: UnsafeMutablePointer<RadixSort.Entry>
  private let scratch: UnsafeMutablePointer<RadixSort.Entry>

  /// The bytes of a string in one code. The eighth byte of the code counts the remaining bytes, up to 8.
  private static let codeBytes = 7
  /// Runs up to this length are sorted by comparing their strings.
  private static let comparedMax = 8
  /// The bytes of a string are prefetched this many entries before they are read.
  private static let entriesAhead = 16

  /// The rank of each string in the order of bytes, from 1; 0 for the empty string, which is null.
  /// - Precondition: no two strings are equal.
  /// - Throws: `.memory`, `.interrupted`.
  static func ranks(_ strings: StringVector, _ threads: any Threads) throws -> [Int32] {
    let count = strings.count
    guard count > 0 else { return [] }
    return try BufferPool.withScratch(RadixSort.Entry.self, 2 * count) { entries in
      try RowPieces.forEachChunk(rows: count, threads) { _, rows in
        for row in rows { entries[row] = RadixSort.Entry(code: 0, row: row) }
      }
      try TextRanks(strings: strings, entries: entries, scratch: entries + count).sort(threads)
      let first = strings.bytes(at: entries[0].row).isEmpty ? 0 : 1
      return try .build(count) { ranks in
        try RowPieces.forEachChunk(rows: count, threads) { _, places in
          for place in places { ranks[entries[place].row] = Int32(truncatingIfNeeded: first &+ place) }
        }
      }
    }
  }

  /// All threads work on a long run together; each short run is left to one thread.
  private func sort(_ threads: any Threads) throws {
    var long = [Run(places: 0..<strings.count, depth: 0)]
    var short: [Run] = []
    while let run = long.popLast() {
      if run.places.count < RowPieces.parallelRowsMin { short.append(run) } else { try sort(run, &long, threads) }
    }
    let workers = min(short.count, 16 * threads.parallelism)
    try (workers > 1 ? threads : SerialThreads()).forEachParallel(workers) { worker in
      let serial = SerialThreads()
      var runs = Array(short[RowPieces.range(worker, of: workers, rows: short.count)])
      while let run = runs.popLast() { try sort(run, &runs, serial) }
    }
  }

  /// Sorts a run by its next bytes.
  /// - Parameter tied: gets the runs in which these bytes are equal.
  private func sort(_ run: Run, _ tied: inout [Run], _ threads: any Threads) throws {
    let (own, count) = (entries + run.places.lowerBound, run.places.count)
    guard count > TextRanks.comparedMax else {
      var few = UnsafeMutableBufferPointer(start: own, count: count)
      few.sort { ByteOrder.precedes(bytes($0.row, from: run.depth), bytes($1.row, from: run.depth)) }
      return try Interruption.check()
    }
    try RowPieces.forEachChunk(rows: count, threads) { _, places in
      for place in places {
        weir_prefetch(bytes(own[min(place &+ TextRanks.entriesAhead, count &- 1)].row, from: run.depth).baseAddress)
        own[place].code = TextRanks.code(bytes(own[place].row, from: run.depth))
      }
    }
    try RadixSort.sort(own, scratch + run.places.lowerBound, count, bits: 64, threads)
    var start = run.places.lowerBound
    while start < run.places.upperBound {
      var end = start &+ 1
      while end < run.places.upperBound, entries[end].code == entries[start].code { end &+= 1 }
      if end &- start > 1 { tied.append(Run(places: start..<end, depth: run.depth + TextRanks.codeBytes)) }
      start = end
    }
  }

  @inline(__always)
  private func bytes(_ row: Int, from depth: Int) -> UnsafeBufferPointer<UInt8> {
    UnsafeBufferPointer(rebasing: strings.bytes(at: row)[depth...])
  }

  /// An integer that compares as the first bytes do. Distinct strings with equal codes have more bytes than these.
  @inline(__always)
  private static func code(_ bytes: UnsafeBufferPointer<UInt8>) -> UInt64 {
    if bytes.count > codeBytes {
      return UnsafeRawBufferPointer(bytes).loadUnaligned(as: UInt64.self).bigEndian & ~0xFF | 8
    }
    var code = UInt64(truncatingIfNeeded: bytes.count)
    for index in bytes.indices { code |= UInt64(bytes[index]) &<< UInt64(truncatingIfNeeded: 56 &- 8 &* index) }
    return code
  }
}
