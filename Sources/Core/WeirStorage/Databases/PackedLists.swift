import WeirHost
import WeirLog
import WeirTables

/// The blocks of an array vector in a `PackedColumn`.
///
/// A block has the lengths of its rows as `PackedIntegers`, and then their values in parts of `PackedElements`. The
/// usual length of a row is the period of the parts, so a level of an order book is compared with the same level in the
/// row before.
enum PackedLists {
  /// The number of values in each part but the last.
  private static let partValues: Int = PackedColumn.blockRows

  /// - Returns: nil where the elements have no exact encoding.
  static func encoded(_ lists: ArrayVector, rows: Range<Int>, _ elements: PackedElements) throws -> [UInt8]? {
    defer { withExtendedLifetime(lists) {} }
    let offsets: [Int] = lists.offsets
    let lengths: [Int64] = rows.map { Int64(offsets[$0 + 1] - offsets[$0]) }
    var block: ByteEncoder = ByteEncoder()
    lengths.withUnsafeBufferPointer { PackedIntegers.encode($0, period: 1, into: &block) }
    let period: Int = max(1, Int(majority(of: lengths)))
    let end: Int = offsets[rows.upperBound]
    for first in stride(from: offsets[rows.lowerBound], to: end, by: partValues) {
      try Interruption.check()
      let source: UnsafeMutableRawPointer = lists.values.raw + first * elements.width
      guard let part = try elements.encoded(source, count: min(partValues, end - first), period: period) else {
        return nil
      }
      try block.bytes.checkRoom(toAppend: part.bytes.count + 4)
      block.add(part: part.bytes)
    }
    return block.bytes
  }

  /// The length that more than half of the rows have, or else any of them (Boyer and Moore 1991).
  private static func majority(of lengths: [Int64]) -> Int64 {
    var candidate: Int64 = 0
    var votes: Int = 0
    for length in lengths {
      if votes == 0 { candidate = length }
      votes += length == candidate ? 1 : -1
    }
    return candidate
  }

  /// Decodes blocks into one vector.
  /// - Throws: `.io` for bytes that `encoded` did not return, `.memory`, `.interrupted`.
  static func decode(
    _ blocks: [PackedColumn.Block], _ elements: PackedElements, as type: ElementType, scale: Int
  ) throws -> ArrayVector {
    let rowCount: Int = blocks.reduce(0) { $0 + $1.rowCount }
    try BufferPool.checkAddressSpace(bytes: rowCount * 8)
    var rests: [(decoder: ByteDecoder, valueCount: Int)] = []
    let offsets: [Int] = try [Int](unsafeUninitializedCapacity: rowCount + 1) { offsets, count in
      guard let start = UnsafeMutableRawPointer(offsets.baseAddress) else { return }
      var before: UnsafeMutablePointer<Int64> = start.assumingMemoryBound(to: Int64.self)
      before[0] = 0
      for block in blocks {
        var decoder: ByteDecoder = ByteDecoder(block.bytes, at: block.place)
        try PackedIntegers.decodeAny(&decoder, count: block.rowCount, into: before + 1)
        // A part takes at least the bytes of its length.
        let limit: UInt64 = UInt64(block.bytes.count / 4 * partValues)
        var total: UInt64 = 0
        for row in 1...block.rowCount {
          let length: UInt64 = UInt64(bitPattern: before[row])
          guard length <= limit &- total else { throw block.place.damaged("its lists are longer than their values") }
          total &+= length
          before[row] = before[0] &+ Int64(truncatingIfNeeded: total)
        }
        rests.append((decoder, Int(total)))
        before += block.rowCount
      }
      count = rowCount + 1
    }
    let values: FixedVector = try FixedVector(type, count: offsets[rowCount], scale: scale)
    var target: UnsafeMutableRawPointer = values.raw
    for var rest in rests {
      for first in stride(from: 0, to: rest.valueCount, by: partValues) {
        try Interruption.check()
        let (bytes, place) = try rest.decoder.part()
        let count: Int = min(partValues, rest.valueCount - first)
        try elements.decode(bytes, at: place, count: count, into: target)
        target += count * elements.width
      }
      guard rest.decoder.isAtEnd else { throw rest.decoder.next.damaged("its lists are shorter than their values") }
    }
    return ArrayVector(offsets: offsets, values: values)
  }
}
