import WeirHost

/// A small file that describes a table or a database. It is always replaced as a whole, so readers get the old or the
/// new contents.
package enum ManifestFile {
  /// Replaces the file, and returns when the new contents are durable.
  ///
  /// - Parameter kind: eight letters that identify the kind of file.
  /// - Throws: `.io`. The file then has the old or the new contents.
  package static func replace(_ path: String, kind: FormatMark, with contents: [UInt8], on disk: any Disk) throws {
    let bytes = framed(contents, kind: kind)
    try onDisk { try disk.replace(path, with: bytes) }
  }

  /// The bytes of such a file.
  package static func framed(_ contents: [UInt8], kind: FormatMark) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(kind.bytes)
    encoder.add(UInt32(contents.count))
    encoder.add(Checksum.of(contents))
    encoder.add(contents)
    return encoder.bytes
  }

  /// Reads the contents that `replace` wrote.
  /// - Throws: `.io` for a file that is missing, damaged, of another kind or of a newer version.
  package static func read<Value>(
    _ path: String, kind: FormatMark, on disk: any Disk, _ body: (inout ByteDecoder) throws -> Value
  ) throws -> Value {
    try read(path, kind: kind, on: disk) { decoder, _ in try body(&decoder) }
  }

  /// Reads a file that has the mark `kind`, or that of an earlier version.
  /// - Throws: `.io` for a file that is missing, damaged, of another kind or of a newer version.
  package static func read<Value>(
    _ path: String, kind: FormatMark, orEarlier earlier: FormatMark..., on disk: any Disk,
    _ body: (inout ByteDecoder, _ isEarlier: Bool) throws -> Value
  ) throws -> Value {
    let bytes = try onDisk { try disk.contents(of: path) }
    return try bytes.withUnsafeBytes { bytes in
      var header = ByteDecoder(bytes, at: FilePlace(path))
      let mark = try header.run(kind.bytes.count)
      let isEarlier = earlier.contains { $0.bytes.elementsEqual(mark) }
      guard try isEarlier || kind.matches(mark, in: path) else {
        throw FilePlace(path).damaged("it is no file of this kind")
      }
      let length = Int(try header.number(UInt32.self))
      let sum = try header.number(UInt32.self)
      let start = header.next
      let contents = try header.run(length)
      guard header.isAtEnd else { throw header.next.damaged("something stands behind its end") }
      guard Checksum.of(contents) == sum else { throw start.damaged("its checksum differs") }
      var decoder = ByteDecoder(contents, at: start)
      let value = try body(&decoder, isEarlier)
      guard decoder.isAtEnd else { throw decoder.next.newer("unknown fields at its end") }
      return value
    }
  }
}

extension ManifestFile {
  /// Corrects a file in which exactly one bit of the length, the checksum or the contents is wrong. The difference of
  /// the two checksums tells its position. Other damage passes for that once in 8,000 times in a file of the largest
  /// accepted size, 64 KiB, and less often in smaller ones.
  /// - Returns: false if the file has no such error.
  package static func correctBit(in path: String, on disk: any Disk) throws -> Bool {
    guard let size = try disk.status(of: path)?.size, (17...1 << 16).contains(size) else { return false }
    let bytes = try disk.contents(of: path)
    var contents = Array(bytes[16...])
    let stored = bytes.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: 12, as: UInt32.self)) }
    let syndrome = Checksum.of(contents) ^ stored
    var effect: UInt32 = 1
    for bit in (0..<contents.count * 8).reversed() {
      effect = effect >> 1 ^ (effect & 1) * 0x82F6_3B78
      if effect == syndrome { contents[bit / 8] ^= 1 << UInt8(bit % 8) }
    }
    let corrected = Array(bytes[..<8]) + framed(contents, kind: "")
    guard zip(bytes, corrected).reduce(0, { $0 + ($1.0 ^ $1.1).nonzeroBitCount }) == 1 else { return false }
    try disk.replace(path, with: corrected)
    return true
  }
}
