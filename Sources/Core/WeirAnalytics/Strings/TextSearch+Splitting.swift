import WeirHost
import WeirTables

extension TextSearch {
  /// Splits each string of a column, and returns a row of parts for each. The parts share the bytes of the strings.
  /// - Throws: `.type` unless the elements are strings.
  package static func split(_ column: Vector, _ delimiter: [UInt8], _ threads: any Threads) throws -> ArrayVector {
    var own: StringVector = try TextRows.strings(of: column)
    if own.arena.dictionary != nil {
      // A reference into a dictionary must be one of its entries.
      let copy = try StringVector(count: 0)
      try copy.copy(own, on: threads)
      own = copy
    }
    let texts: StringVector = own
    return try delimiter.withUnsafeBufferPointer { delimiter in
      let offsets: [Int] = try partOffsets(texts, delimiter, threads)
      let references = try FixedVector(.long, count: offsets[texts.count])
      let source = texts.pointer(UInt64.self)
      let target = references.pointer(UInt64.self)
      let arena: StringArena = texts.arena
      try RowPieces.forEachChunk(rows: texts.count, threads) { _, rows in
        var next: Int = offsets[rows.lowerBound]
        for row in rows {
          let whole = StringReference(bits: source[row])
          forEachPart(of: arena.bytes(whole), delimiter) { start, end in
            target[next] = start == end ? 0 : StringReference(offset: whole.offset &+ start, length: end &- start).bits
            next &+= 1
          }
        }
      }
      withExtendedLifetime(texts) {}
      return ArrayVector(offsets: offsets, values: StringVector(.string, references: references, arena: arena))
    }
  }

  private static func partOffsets(_ texts: StringVector, _ delimiter: TextBytes, _ threads: any Threads) throws -> [Int]
  {
    let source = texts.pointer(UInt64.self)
    let arena: StringArena = texts.arena
    return try .build(texts.count + 1) { offsets in
      try RowPieces.forEachChunk(rows: texts.count, threads) { _, rows in
        for row in rows {
          var count: Int = 0
          forEachPart(of: arena.bytes(StringReference(bits: source[row])), delimiter) { _, _ in count &+= 1 }
          offsets[row &+ 1] = count
        }
      }
      offsets[0] = 0
      for row in 0..<texts.count { offsets[row &+ 1] &+= offsets[row] }
    }
  }

  @inline(__always)
  private static func forEachPart(
    of text: TextBytes, _ delimiter: TextBytes, _ body: (_ start: Int, _ end: Int) -> Void
  ) {
    var start: Int = 0
    if delimiter.count == 1 {
      let byte: UInt8 = delimiter[0]
      for index in 0..<text.count where text[index] == byte {
        body(start, index)
        start = index &+ 1
      }
    } else if !delimiter.isEmpty {
      while let found = find(delimiter, in: text, from: start) {
        body(start, found)
        start = found &+ delimiter.count
      }
    }
    body(start, text.count)
  }
}
