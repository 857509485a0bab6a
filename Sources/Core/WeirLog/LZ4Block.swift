import CLZ4

/// The block format of LZ4, from liblz4.
package enum LZ4Block {
  /// A match reaches back at most so many bytes.
  private static let windowBytes: Int = 64 << 10

  /// - Returns: nil where the block would not be shorter than `source`.
  package static func compress(_ source: UnsafeRawBufferPointer) -> [UInt8]? {
    source.isEmpty ? nil : compress(source, capacity: source.count - 1)
  }

  /// A block that may be a little longer than `source`.
  /// - Returns: nil for a source of about 2 GB or more.
  package static func block(_ source: UnsafeRawBufferPointer) -> [UInt8]? {
    compress(source, capacity: Int(LZ4_compressBound(Int32(clamping: source.count))))
  }

  private static func compress(_ source: UnsafeRawBufferPointer, capacity: Int) -> [UInt8]? {
    guard source.count <= LZ4_MAX_INPUT_SIZE else { return nil }
    let block: [UInt8] = [UInt8](unsafeUninitializedCapacity: capacity) { target, count in
      count = Int(LZ4_compress_default(source.baseAddress, target.baseAddress, Int32(source.count), Int32(capacity)))
    }
    return block.isEmpty ? nil : block
  }

  /// - Parameter count: of the bytes that were compressed.
  /// - Throws: `.io` for bytes that are no such block.
  package static func decompress(_ block: UnsafeRawBufferPointer, count: Int, at place: FilePlace) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { target, written in
      let bytes: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(start: target.baseAddress, count: count)
      guard decompress(block, into: bytes) == count else { throw place.damaged("its compressed bytes are no block") }
      written = count
    }
  }

  /// - Parameter start: the number of bytes that earlier blocks have written. The block may copy from them.
  /// - Returns: the end of the bytes written; nil for bytes that are no block, or that expand to more than `target`.
  package static func decompress(
    _ block: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer, after start: Int = 0
  ) -> Int? {
    guard let size = Int32(exactly: block.count), size > 0 else { return block.isEmpty ? start : nil }
    let window: Int = min(start, windowBytes)
    let end: UnsafeMutableRawPointer? = target.baseAddress?.advanced(by: start)
    let count: Int32 = LZ4_decompress_safe_usingDict(
      block.baseAddress, end, size, Int32(clamping: target.count - start), end?.advanced(by: -window), Int32(window))
    return count < 0 ? nil : start + Int(count)
  }
}
