import WeirHost

/// Reads the records of a `SharedLog` one by one. The log may be open for writing meanwhile.
///
/// A record that lies within one sector is not copied.
package final class SharedLogCursor {
  private var reader: LogReader
  /// The last record that had several fragments.
  private var joined = UnsafeMutableRawBufferPointer.allocate(byteCount: LogFragment.sectorBytes, alignment: 8)

  /// Checks the log's identity. The owner checks the version of its format.
  /// - Throws: `HostError` when the file cannot be read, `.io` when it is another log.
  package init(_ path: String, on disk: any Disk, identity: UInt64) throws {
    reader = try LogReader(mapping: path, on: disk)
    reader.isShared = true
    let expected = withUnsafeBytes(of: identity.littleEndian, Array.init)
    guard let header = try reader.next(), header.kind == .header, header.bytes.suffix(8) == expected[...] else {
      throw FilePlace(path).damaged("it does not begin as the log that is expected")
    }
  }

  deinit { joined.deallocate() }

  /// The position before the next record.
  package var position: LogPosition {
    get { reader.position }
    set { reader.seek(to: newValue) }
  }

  /// The location of the next record, for errors.
  package var place: FilePlace { reader.place }

  /// The next record, valid until the next call; nil after the last whole one.
  /// - Throws: `.io` where the file is damaged.
  package func next() throws -> UnsafeRawBufferPointer? {
    let start = LogFragment.start(behind: reader.end)
    guard let (fragment, piece) = try reader.fragment(at: start, reader.chain) else { return nil }
    if fragment.kind == .whole {
      reader.chain = LogChain(number: reader.chain.number &+ 1, checksum: fragment.checksum)
      reader.end = piece.endIndex
      return UnsafeRawBufferPointer(rebasing: piece)
    }
    guard let record = try reader.next()?.bytes else { return nil }
    if record.count > joined.count {
      joined.deallocate()
      joined = .allocate(byteCount: record.count, alignment: 8)
    }
    record.withUnsafeBytes { joined.copyMemory(from: $0) }
    return UnsafeRawBufferPointer(rebasing: joined[..<record.count])
  }

  /// The next fragment of a record, for reading records of any size in constant memory; nil where the writing ended.
  /// `position` is valid only after the last piece of a record.
  /// - Throws: `.io` where the file is damaged.
  package func nextPiece() throws -> (bytes: UnsafeRawBufferPointer, isLast: Bool)? {
    reader.evict()
    let start = LogFragment.start(behind: reader.end)
    guard let (fragment, piece) = try reader.fragment(at: start, reader.chain) else { return nil }
    let isLast: Bool = fragment.kind != .first && fragment.kind != .middle
    reader.chain = LogChain(number: reader.chain.number &+ (isLast ? 1 : 0), checksum: fragment.checksum)
    reader.end = piece.endIndex
    return (UnsafeRawBufferPointer(rebasing: piece), isLast)
  }
}

extension LogPosition {
  /// A position whose two numbers were stored outside the log. Reading checks them.
  package init(byteOffset: UInt32, checksum: UInt32) {
    self.init(byteOffset: Int(byteOffset), checksum: checksum, number: nil)
  }
}
