import WeirHost

// Columns of strings that a function computes. The bytes of many rows go into the arena at once.
extension StringVector {
  private static let blockBytes = 1 << 15
  private static let blockRows = 1024

  /// A column with a string for each row. An empty string is null.
  ///
  ///     try StringVector.written(count: names.count) { row, bytes in bytes += names.bytes(at: row).prefix(3) }
  ///
  /// - Parameters:
  ///   - escapes: whether the bytes may be other than UTF-8; see `ForeignBytes`.
  ///   - write: appends the bytes of a row to those of earlier rows.
  /// - Throws: `.memory`, `.interrupted`, and what `write` throws.
  package static func written(
    _ type: ElementType = .string, count: Int, escapes: Bool = false,
    _ write: (_ row: Int, _ bytes: inout [UInt8]) throws -> Void
  ) throws -> StringVector {
    let (references, arena) = (try FixedVector(.long, count: count), StringArena())
    let ends = references.pointer(UInt64.self)
    var block: [UInt8] = []
    var row = 0
    while row < count {
      try Interruption.check()
      let first = row
      block.removeAll(keepingCapacity: true)
      while row < count, row &- first < blockRows, block.count < blockBytes {
        try write(row, &block)
        ends[row] = UInt64(truncatingIfNeeded: block.count)
        row &+= 1
      }
      try block.withUnsafeBufferPointer { try arena.add($0, ends: ends + first, count: row - first, escapes: escapes) }
    }
    return StringVector(type, references: references, arena: arena)
  }

  /// A vector of strings of at most `bytesMax` bytes of UTF-8.
  /// - Parameter write: fills the start of a buffer, and gives the number of bytes.
  package static func written(
    _ type: ElementType = .string, count: Int, bytesMax: Int,
    _ write: (_ row: Int, _ bytes: UnsafeMutableBufferPointer<UInt8>) -> Int
  ) throws -> StringVector {
    let (references, arena) = (try FixedVector(.long, count: count), StringArena())
    let ends = references.pointer(UInt64.self)
    let step = max(1, min(count, blockRows, blockBytes / max(bytesMax, 1)))
    let block = UnsafeMutablePointer<UInt8>.allocate(capacity: step * bytesMax)
    defer { block.deallocate() }
    for first in stride(from: 0, to: count, by: step) {
      try Interruption.check()
      let rows = first..<min(first + step, count)
      var used = 0
      for row in rows {
        used &+= write(row, UnsafeMutableBufferPointer(start: block + used, count: bytesMax))
        ends[row] = UInt64(truncatingIfNeeded: used)
      }
      try arena.add(TextBytes(start: block, count: used), ends: ends + first, count: rows.count, escapes: false)
    }
    return StringVector(type, references: references, arena: arena)
  }

  /// Joins the strings of each row. A column of one element stands for all rows.
  /// - Throws: `.memory`, `.interrupted`.
  package static func joining(_ first: StringVector, _ second: StringVector, count: Int) throws -> StringVector {
    let (references, arena) = (try FixedVector(.long, count: count), StringArena())
    let (left, leftArena, leftStep) = (first.pointer(UInt64.self), first.arena, first.count == count ? 1 : 0)
    let (right, rightArena, rightStep) = (second.pointer(UInt64.self), second.arena, second.count == count ? 1 : 0)
    try arena.add(count: count, references: references.pointer(UInt64.self)) { row in
      StringReference(bits: left[row &* leftStep]).length &+ StringReference(bits: right[row &* rightStep]).length
    } write: { row, target in
      let head = leftArena.bytes(StringReference(bits: left[row &* leftStep]))
      head.copy(to: target)
      rightArena.bytes(StringReference(bits: right[row &* rightStep])).copy(to: target + head.count)
    }
    return withExtendedLifetime((first, second)) { StringVector(.string, references: references, arena: arena) }
  }
}

extension StringArena {
  /// Adds consecutive strings for the only holder of the arena.
  /// - Parameter ends: the offset after each string in `block`; they become the references.
  fileprivate func add(_ block: TextBytes, ends: UnsafeMutablePointer<UInt64>, count: Int, escapes: Bool) throws {
    try BufferPool.checkRoom(bytes: block.count)
    let isWhole = block.count <= StringReference.lengthMax && (!escapes || block.isASCII)
    let offset = isWhole ? try addAlone(block).offset : 0
    var start = 0
    for row in 0..<count {
      let end = Int(truncatingIfNeeded: ends[row])
      if isWhole {
        ends[row] = end == start ? 0 : StringReference(offset: offset &+ start, length: end &- start).bits
      } else {
        let bytes = block.bytes(start..<end)
        ends[row] = try (escapes ? ForeignBytes.withText(of: bytes, addAlone) : addAlone(bytes)).bits
      }
      start = end
    }
  }
}
