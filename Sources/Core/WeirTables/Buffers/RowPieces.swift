import WeirHost

/// Splits a loop over rows into one piece per thread.
package enum RowPieces {
  /// The minimum number of rows for a second thread.
  package static var parallelRowsMin: Int { Shortcut.largeKernels.threshold(200_000, eager: 4) }

  /// The number of pieces: one per thread, or 1 for few rows. Only for loops whose result does not depend on the
  /// borders of pieces.
  package static func count(rows: Int, _ threads: any Threads) -> Int {
    rows < parallelRowsMin ? 1 : threads.parallelism
  }

  package static func range(_ piece: Int, of pieces: Int, rows: Int) -> Range<Int> {
    piece * rows / pieces..<(piece + 1) * rows / pieces
  }

  /// Calls `body` with the number and the rows of each piece, in parallel when there are several.
  @inline(__always)
  package static func forEach(rows: Int, _ threads: any Threads, _ body: (_ piece: Int, _ rows: Range<Int>) -> Void) {
    let pieces = count(rows: rows, threads)
    guard pieces > 1 else { return body(0, 0..<rows) }
    threads.perform(count: pieces) { body($0, range($0, of: pieces, rows: rows)) }
  }

  /// The same in chunks: stops between two chunks when the thread is interrupted.
  /// - Throws: `.interrupted`; then some rows were not processed.
  @inline(__always)
  package static func forEachChunk(
    rows: Int, _ threads: any Threads, chunkRows: Int = Interruption.chunkRows,
    _ body: (_ piece: Int, _ rows: Range<Int>) -> Void
  ) throws {
    forEach(rows: rows, threads) { piece, rows in
      var start = rows.lowerBound
      while start < rows.upperBound, !StopFlag.isRaised {
        let end = min(rows.upperBound, start &+ chunkRows)
        body(piece, start..<end)
        start = end
      }
    }
    try Interruption.check()
  }
}

extension Threads {
  /// The values of `body` for `0..<count`, computed on several threads.
  /// - Throws: the error of the lowest index.
  package func mapParallel<Value>(_ count: Int, _ body: (Int) throws -> Value) throws -> [Value] {
    var values = [Value?](repeating: nil, count: count)
    try values.withUnsafeMutableBufferPointer { values in
      let places = values.baseAddress
      try forEachParallel(count) { places?[$0] = .some(try body($0)) }
    }
    // A generic key path would be instantiated at each call.
    return values.compactMap { $0 }
  }
}
