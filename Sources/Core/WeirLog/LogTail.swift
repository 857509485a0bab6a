import WeirHost

/// The records of a log file that may not be on the disk, and the steps that bring them there after a fault.
///
/// After a failed sync, Linux marks the pages clean and keeps their contents in its cache. They can be read, and a
/// later sync succeeds without writing them. So they have to be written again, or the next records follow a hole. See
/// Rebello and others, "Can Applications Recover from fsync Failures?" (USENIX ATC 2020).
struct LogTail {
  /// The end of the records that are known to be on the disk.
  private(set) var synced: LogPosition = .start
  /// The end of all records.
  var written: LogPosition = .start
  /// Copies of the first chunks, by offset. The system may evict their clean pages during a long outage.
  private var copies: [Int: MappedFile] = [:]

  private static let chunkBytes: Int = 1 << 20
  private static let copyCountMax: Int = 64

  init() {}

  /// The tail of a file whose records an earlier process has written.
  /// - Parameters:
  ///   - reader: stands after the last record.
  ///   - syncedBytes: a length that a mark or an index has recorded after a sync; 0 if there is none.
  init(after reader: LogReader, syncedBytes: Int) {
    written = reader.position
    synced = written
    guard syncedBytes < reader.end else { return }
    synced = .start
    // Each sector begins with a fragment, which tells the records that were synced when it was written.
    let lastSector: Int = (reader.end - 1) / LogFragment.sectorBytes * LogFragment.sectorBytes
    let firstUnsynced: UInt32 = reader.header(at: lastSector).firstOfWrite
    for sector in stride(from: lastSector, through: 0, by: -LogFragment.sectorBytes) {
      let fragment: LogFragment = reader.header(at: sector)
      guard sector < syncedBytes || fragment.number < firstUnsynced else { continue }
      let end: Int = sector + LogFragment.headerBytes + fragment.length
      synced = LogPosition(byteOffset: end, checksum: fragment.checksum, number: nil)
      return
    }
  }

  mutating func noteSync(upTo end: LogPosition) {
    synced = end
    if !copies.isEmpty { copies = [:] }
  }

  mutating func shorten(to end: LogPosition) {
    written = end
    if synced.byteOffset > end.byteOffset { synced = end }
  }

  /// The unsynced bytes in pieces that no fragment crosses.
  private var chunks: [Range<Int>] {
    guard synced.byteOffset < written.byteOffset else { return [] }
    let first: Int = synced.byteOffset / LogFragment.sectorBytes * LogFragment.sectorBytes
    return stride(from: first, to: written.byteOffset, by: Self.chunkBytes).map {
      $0..<min($0 + Self.chunkBytes, written.byteOffset)
    }
  }

  mutating func keepCopy(from file: any OpenFile) {
    for chunk in chunks.prefix(Self.copyCountMax) where copy(of: chunk) == nil {
      // Without a copy, `writeAgain` reads the file, and reports the error.
      copies[chunk.lowerBound] = try? MappedFile(reading: chunk, of: file)
    }
  }

  private func copy(of chunk: Range<Int>) -> MappedFile? {
    copies[chunk.lowerBound].flatMap { $0.bytes.count >= chunk.count ? $0 : nil }
  }

  /// Writes the unsynced records over themselves, so that the next sync takes them.
  /// - Throws: also if their checksums show that the system has lost some.
  func writeAgain(to file: any OpenFile) throws(HostError) {
    var end: LogPosition = synced
    for chunk in chunks {
      var found: MappedFile? = copy(of: chunk)
      if found == nil { found = try MappedFile(reading: chunk, of: file) }
      guard let found else { throw Self.loss(in: file) }
      defer { withExtendedLifetime(found) {} }
      let bytes = UnsafeRawBufferPointer(rebasing: found.bytes.prefix(chunk.count))
      guard Self.advance(&end, through: bytes, at: chunk.lowerBound) else { throw Self.loss(in: file) }
      try file.write(bytes, at: chunk.lowerBound)
    }
  }

  /// Moves `end` over the fragments of a chunk.
  /// - Returns: whether each has a checksum that continues the one before.
  private static func advance(_ end: inout LogPosition, through bytes: UnsafeRawBufferPointer, at offset: Int) -> Bool {
    while case let start = LogFragment.start(behind: end.byteOffset) - offset, start < bytes.count {
      guard start + LogFragment.headerBytes <= bytes.count else { return false }
      let fragment = LogFragment(header: UnsafeRawBufferPointer(rebasing: bytes[start...]))
      let last: Int = start + LogFragment.headerBytes + fragment.length
      guard last <= bytes.count,
        Checksum.of(UnsafeRawBufferPointer(rebasing: bytes[start + 4..<last]), start: end.checksum) == fragment.checksum
      else { return false }
      end = LogPosition(byteOffset: offset + last, checksum: fragment.checksum, number: nil)
    }
    return true
  }

  private static func loss(in file: any OpenFile) -> HostError {
    .deviceFailure("repair", file.path, detail: "the system has lost records that were not synced; restart Weir")
  }

  /// Makes the end of the records that of the file, apart from the zeros that fill its last sector.
  static func cut(_ file: any OpenFile, at end: Int) throws(HostError) {
    let sectorEnd: Int = LogFragment.roundedUp(end)
    let size: Int = try file.size()
    if size != sectorEnd { try file.truncate(to: sectorEnd) }
    guard end < sectorEnd else { return }
    // Bytes that cannot be read are overwritten like those of a record.
    let rest: MappedFile? = try? MappedFile(reading: end..<sectorEnd, of: file)
    let isBlank: Bool = withExtendedLifetime(rest) { rest?.bytes.allSatisfy { $0 == 0 } ?? false }
    // A power failure must not leave the zeros before later records, which would look like damage.
    if size > sectorEnd, !isBlank { try file.sync() }
    do { try file.write([UInt8](repeating: 0, count: sectorEnd - end), at: end) } catch {
      // A size limit, or a full disk that copies on write, also refuses overwriting.
      guard isBlank else { throw error }
    }
  }
}
