import WeirHost

/// A log of records like `RecordLog`, written through memory that is shared with the file: a record costs no system
/// call. It outlives the process at once, and the machine after `sync()`.
///
/// The first eight bytes of a record are written last, in one step. A process that is killed leaves whole records, and
/// perhaps one whose first eight bytes are zero, which the next opening cuts off. After a power failure the records up
/// to the last sync are there; of the others a part from the beginning.
///
/// One thread at a time uses it. After a fault of the disk, the next append or sync repairs the file: see `FileSync`.
package final class SharedLog: @unchecked Sendable {
  // Unchecked: the owner sees to it that one thread uses it at a time.
  /// The owner may rename the file.
  package var path: String {
    get { fileSync.path }
    set { fileSync.path = newValue }
  }
  private let file: any OpenFile
  private var chain: LogChain
  /// Behind the last record.
  package private(set) var byteCount: Int
  /// The end before the last record; nil where that record cannot be taken back.
  private var before: End?
  private typealias End = (chain: LogChain, byteCount: Int)
  /// Syncs the records without the owner's lock.
  package let fileSync: FileSync
  /// Whether the disk may lack records, or have one that was taken back.
  package var isBroken: Bool { fileSync.isBroken }
  /// The digit at the end of the file's mark, which tells the owner's format.
  package let version: Int
  /// One fragment.
  private let scratch = UnsafeMutableRawBufferPointer.allocate(byteCount: LogFragment.sectorBytes, alignment: 64)

  private static let commitBytes = 8

  private init(_ file: any OpenFile, _ chain: LogChain, tail: LogTail, version: Int) {
    self.file = file
    self.chain = chain
    self.version = version
    byteCount = tail.written.byteOffset
    fileSync = FileSync(file, tail: tail)
  }

  deinit {
    fileSync.abandon()
    scratch.deallocate()
  }

  private var position: LogPosition {
    LogPosition(byteOffset: byteCount, checksum: chain.checksum, number: chain.number)
  }

  // MARK: Opening

  /// Makes a log without records; a file that is there is overwritten.
  /// - Throws: `.io`
  package static func create(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1
  ) throws -> SharedLog {
    try onDisk { try disk.open(path, .truncate).truncate(to: 0) }
    let log = SharedLog(try onDisk { try disk.openShared(path) }, LogChain(), tail: LogTail(), version: version)
    try header(identity, version).withUnsafeBytes { try log.append($0, .header) }
    log.before = nil
    return log
  }

  private static let markStem = "weirmap"

  private static func header(_ identity: UInt64, _ version: Int) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(Array("\(markStem)\(version)".utf8))
    encoder.add(identity)
    return encoder.bytes
  }

  /// The version in the mark of a log; `newest` for a file without a mark, which `open` refuses.
  /// - Throws: `.io` for a version above `newest`.
  package static func version(of path: String, on disk: any Disk, newest: Int) throws -> Int {
    var mark = [UInt8](repeating: 0, count: markStem.utf8.count + 1)
    _ = try onDisk {
      let file = try disk.open(path, .read)
      return try mark.withUnsafeMutableBytes { try file.read(into: $0, at: LogFragment.headerBytes) }
    }
    if let older = (1..<newest).first(where: { mark.elementsEqual("\(markStem)\($0)".utf8) }) { return older }
    try FormatMark(stringLiteral: "\(markStem)\(newest)").matches(mark, in: path)
    return newest
  }

  /// Opens a log, reads its records, and makes them durable. One that was being written is cut off.
  /// - Parameters:
  ///   - identity: what it was made with.
  ///   - syncedBytes: a length that is known to be synced.
  ///   - afterReading: called with the end of the last record, before the file is changed.
  ///   - record: called with each record in turn.
  /// - Throws: `.io` for a log that is missing or damaged, naming file and byte; what `record` throws.
  package static func open(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1, syncedBytes: Int = 0,
    afterReading: (FilePlace) throws -> Void = { _ in }, _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> SharedLog {
    var reader: LogReader = try sharedReader(path, on: disk)
    try require(header(identity, version), &reader)
    var before: End?
    var end: End = (reader.chain, reader.end)
    while let found = try reader.next() {
      reader.evict()
      guard found.kind == .whole else { throw found.place.damaged("a second beginning") }
      try found.bytes.withUnsafeBytes { try record($0, found.place) }
      (before, end) = (end, (reader.chain, reader.end))
    }
    try afterReading(reader.place)
    let tail = LogTail(after: reader, syncedBytes: syncedBytes)
    try reader.requireRead(through: reader.end - 1)
    return try onDisk {
      let log = SharedLog(try disk.openShared(path), reader.chain, tail: tail, version: version)
      log.before = before
      try log.fileSync.recover(through: try disk.open(path, .existing), hasRest: reader.hasRest)
      return log
    }
  }

  /// Reads records without changing the file, which another process may be writing to.
  /// - Parameter position: behind the last record that was read; nil to begin with the first.
  /// - Throws: as `open`.
  package static func look(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1, from position: inout LogPosition?,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws {
    var reader: LogReader = try sharedReader(path, on: disk)
    if let position { reader.seek(to: position) } else { try require(header(identity, version), &reader) }
    position = reader.position
    while let found = try reader.next() {
      reader.evict()
      try found.bytes.withUnsafeBytes { try record($0, found.place) }
      position = reader.position
    }
  }

  private static func sharedReader(_ path: String, on disk: any Disk) throws -> LogReader {
    var reader: LogReader = try onDisk { try LogReader(mapping: path, on: disk) }
    reader.isShared = true
    return reader
  }

  private static func require(_ header: [UInt8], _ reader: inout LogReader) throws {
    guard let first = try reader.next(), first.kind == .header, first.bytes == header else {
      throw reader.place.damaged("it does not begin as the log that is expected")
    }
  }

  // MARK: Records

  /// Adds a record. It is there as a whole or not at all, whenever the process ends.
  /// - Throws: `.io`; then nothing was added, unless the error says that the outcome is unknown.
  package func append(_ record: UnsafeRawBufferPointer) throws {
    if fileSync.unsyncedCount >= LogFragment.distanceMax { try sync() }
    try append(record, .whole)
  }

  private func append(_ record: UnsafeRawBufferPointer, _ kind: LogFragment.Kind) throws {
    let last: End = (chain, byteCount)
    if isBroken { try sync() }
    var isCommitting: Bool = false
    do throws(HostError) {
      // The header does not count, because the bytes of the first record depend on the count.
      try fileSync.append(recordCount: kind == .header ? 0 : 1) { () throws(HostError) in
        try write(record, kind, &isCommitting)
        return position
      }
    } catch {
      takeBack(to: last)
      let failure: HostError = error.naming(path, for: file.path)
      throw isCommitting && isBroken ? KernelError.unknownOutcome(of: failure) : KernelError(failure)
    }
    before = last
  }

  /// - Parameter isCommitting: set before the write that makes the record count.
  private func write(
    _ record: UnsafeRawBufferPointer, _ kind: LogFragment.Kind, _ isCommitting: inout Bool
  ) throws(HostError) {
    var rest = record[...]
    var commit: (place: Int, bytes: UInt64)?
    let unsyncedCount: Int = fileSync.unsyncedCount
    repeat {
      let start = LogFragment.start(behind: byteCount)
      let piece = UnsafeRawBufferPointer(rebasing: rest.prefix(LogFragment.room(at: start)))
      rest = rest.dropFirst(piece.count)
      let isFirst = commit == nil
      chain.encode(
        piece, kind.ofFragment(isFirst: isFirst, isLast: rest.isEmpty), recordsBefore: unsyncedCount, into: scratch)
      if isFirst { commit = (start, scratch.load(as: UInt64.self)) }
      let (skipped, count) = (isFirst ? Self.commitBytes : 0, LogFragment.headerBytes + piece.count)
      try file.write(UnsafeRawBufferPointer(rebasing: scratch[skipped..<count]), at: start + skipped)
      byteCount = start + count
    } while !rest.isEmpty
    guard let commit else { return }
    isCommitting = true
    let result = withUnsafeBytes(of: commit.bytes) { bytes in
      Result { () throws(HostError) in try file.write(bytes, at: commit.place) }
    }
    try result.get()
    chain.number += 1
  }

  /// Takes the last record back.
  /// - Precondition: it is the only one that is taken back, and was added since the log was made or opened.
  /// - Throws: `.io`. The log is broken then, and a restart before its repair may find the record.
  package func removeLast() throws {
    guard let last = before.take() else { preconditionFailure("there is no record to take back") }
    takeBack(to: last)
    if isBroken { try sync() }
  }

  /// Writes zeros from `end` on, the beginning of the record first. The file does not grow, so a full disk allows it.
  private func takeBack(to end: End) {
    let start = LogFragment.start(behind: end.byteCount)
    // A write that failed may have reached the sector behind the last one that is known.
    let reached: Int = LogFragment.roundedUp(max(byteCount, start) + 1) + LogFragment.sectorBytes
    (chain, byteCount) = end
    fileSync.takeBack(to: position) { () throws(HostError) in
      let last = min(reached, try file.size())
      let commitEnd = min(start + Self.commitBytes, last)
      for (from, to) in [(start, commitEnd), (commitEnd, last)] where from < to {
        try file.write([UInt8](repeating: 0, count: to - from), at: from)
      }
    }
  }

  /// Gives the disk back the zeros that are reserved after the records. The next record reserves new ones.
  /// - Throws: `.io`
  package func trim() throws { try onDisk { try fileSync.trim() } }

  /// Returns when all records have reached the disk.
  /// - Throws: `.io`; the records stay in the log.
  package func sync() throws { try onDisk { try fileSync.sync() } }
}
