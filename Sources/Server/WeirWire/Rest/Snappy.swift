import WeirTables

/// The block format of Snappy, in which Prometheus sends and reads its messages.
///
/// - Source: `format_description.txt` of google/snappy.
package enum Snappy {
  /// - Parameter admit: is told the size of the result before it is allocated, and may refuse it.
  /// - Throws: `.value` for bytes that are no block.
  package static func decompress(_ block: [UInt8], admit: (Int) throws -> Void) throws -> [UInt8] {
    let invalid = KernelError.value("the body is not compressed with Snappy")
    return try block.withUnsafeBytes { bytes in
      var reader = MessageReader(bytes)
      var size = 0
      for shift in stride(from: 0, through: 28, by: 7) {
        let byte = try reader.uint8()
        size |= Int(byte & 0x7F) << shift
        if byte < 0x80 { break }
      }
      // The densest element has 3 bytes for 64.
      guard size <= 22 * block.count else { throw invalid }
      try admit(size)
      return try [UInt8](unsafeUninitializedCapacity: size) { output, count in
        while reader.remainingCount > 0 {
          let (length, distance) = try element(&reader)
          guard length <= size - count else { throw invalid }
          if let distance {
            guard distance > 0, distance <= count else { throw invalid }
            for index in count..<count + length { output[index] = output[index - distance] }
          } else {
            UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(output)[count...])
              .copyMemory(from: try reader.run(length))
          }
          count += length
        }
        guard count == size else { throw invalid }
      }
    }
  }

  /// Reads the head of an element.
  /// - Returns: no distance for a literal.
  private static func element(_ reader: inout MessageReader) throws -> (length: Int, distance: Int?) {
    let tag = Int(try reader.uint8())
    switch tag & 3 {
    case 0 where tag >> 2 < 60: return (tag >> 2 + 1, nil)
    case 0: return (try reader.run(tag >> 2 - 59).reversed().reduce(0) { $0 << 8 | Int($1) } + 1, nil)
    case 1: return ((tag >> 2) & 7 + 4, (tag >> 5) << 8 | Int(try reader.uint8()))
    case 2: return (tag >> 2 + 1, try reader.uint16())
    default: return (tag >> 2 + 1, try reader.uint32())
    }
  }

  /// A block of literals only: valid, but no smaller than its input.
  package static func stored(_ bytes: [UInt8]) -> [UInt8] {
    var block: [UInt8] = []
    block.append(varint: bytes.count)
    for start in stride(from: 0, to: bytes.count, by: 1 << 16) {
      let literal = bytes[start..<min(bytes.count, start + 1 << 16)]
      block.append(61 << 2)
      block.append(littleEndian: literal.count - 1, width: 2)
      block += literal
    }
    return block
  }
}
