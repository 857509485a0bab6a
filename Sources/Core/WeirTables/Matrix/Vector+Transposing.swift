import WeirHost

extension Vector {
  /// The elements of a matrix that is stored column by column, row by row.
  /// - Precondition: `count == rows * columns`.
  package func transposed(rows: Int, columns: Int, _ threads: any Threads = SerialThreads()) throws -> Vector {
    guard storage.isFixedWidth else {
      return try gather((0..<count).map { $0 % columns * rows + $0 / columns })
    }
    let result = try FixedVector(type, count: count, scale: scale)
    switch storage.width {
    case 1: try transpose(UInt8.self, rows, columns, into: result, threads)
    case 2: try transpose(UInt16.self, rows, columns, into: result, threads)
    case 4: try transpose(UInt32.self, rows, columns, into: result, threads)
    case 8: try transpose(UInt64.self, rows, columns, into: result, threads)
    default: try transpose(Wide.self, rows, columns, into: result, threads)
    }
    return result
  }

  /// In tiles that fit the cache, and are written in the order of the memory.
  @inline(__always)
  private func transpose<Element: BitwiseCopyable>(
    _: Element.Type, _ rows: Int, _ columns: Int, into result: FixedVector, _ threads: any Threads
  ) throws {
    let (source, target, bandRows) = (pointer(Element.self), result.pointer(Element.self), 16)
    let tileColumns = rows < 64 ? 16 : 256
    let (bands, pieces) = ((rows + bandRows - 1) / bandRows, RowPieces.count(rows: count, threads))
    try threads.forEachParallel(pieces) { piece in
      var tileCount = 0
      for band in RowPieces.range(piece, of: pieces, rows: bands) {
        let (first, end) = (band * bandRows, min(rows, (band + 1) * bandRows))
        for left in stride(from: 0, to: columns, by: tileColumns) {
          try Interruption.check(atRow: tileCount)
          tileCount += 1
          let tile = left..<min(left + tileColumns, columns)
          for row in first..<end {
            for column in tile { target[row &* columns &+ column] = source[column &* rows &+ row] }
          }
        }
      }
    }
    withExtendedLifetime((self, result)) {}
  }
}
