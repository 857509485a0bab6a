import WeirHost

/// A log of records like `RecordLog`, written through memory that is shared with the file: a record costs no system
/// call. It outlives the process at once, and the machine after `sync()`.
///
/// The first eight bytes of a record are written last, in one step. A process that is killed leaves whole records, and
/// perhaps one whose first eight bytes are zero, which the next opening cuts off. After a power failure the records up
/// to the last sync are there; of the others a part from the beginning.
///
/// One thread at a time uses it.
package final class SharedLog: @unchecked Sendable {
  // Unchecked: the owner sees to it that one thread uses it at a time.
  /// The owner may rename the file.
  package var path: String
  private let file: any OpenFile
  private var chain: LogChain
  /// Behind the last record.
  package private(set) var byteCount: Int
  /// The end before the last record; nil where that record cannot be taken back.
  private var before: End?
  private typealias End = (chain: LogChain, byteCount: Int)
  /// Syncs the records without the owner's lock.
  package let fileSync: FileSync
  /// An earlier write or sync failed.
  package var isBroken: Bool { failure != nil || fileSync.failure != nil }
  private var failure: HostError?
  /// The digit at the end of the file's mark, which tells the owner's format.
  package let version: Int
  /// One fragment.
  private let scratch = UnsafeMutableRawBufferPointer.allocate(byteCount: LogFragment.sectorBytes, alignment: 64)

  private static let commitBytes = 8

  private init(_ path: String, _ file: any OpenFile, _ chain: LogChain, byteCount: Int, version: Int) {
    (self.path, self.file, self.chain, self.byteCount, self.version) = (path, file, chain, byteCount, version)
    fileSync = FileSync(file)
  }

  deinit { scratch.deallocate() }

  // MARK: Opening

  /// Makes a log without records; a file that is there is overwritten.
  /// - Throws: `.io`
  package static func create(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1
  ) throws -> SharedLog {
    try onDisk { try disk.open(path, .truncate).truncate(to: 0) }
    let log = SharedLog(path, try onDisk { try disk.openShared(path) }, LogChain(), byteCount: 0, version: version)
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

  /// Opens a log and reads its records. A record that was being written when the process ended is cut off.
  /// - Parameters:
  ///   - identity: what it was made with.
  ///   - afterReading: called with the end of the last record, before the file is changed.
  ///   - record: called with each record in turn.
  /// - Throws: `.io` for a log that is missing or damaged, naming file and byte; what `record` throws.
  package static func open(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1,
    afterReading: (FilePlace) throws -> Void = { _ in }, _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> SharedLog {
    let (end, before) = try read(path, on: disk, header: header(identity, version), record)
    try afterReading(FilePlace(path, end.byteCount))
    try cut(path, end.byteCount, on: disk)
    let file = try onDisk { try disk.openShared(path) }
    let log = SharedLog(path, file, end.chain, byteCount: end.byteCount, version: version)
    log.before = before
    return log
  }

  /// Reads records without changing the file, which another process may be writing to.
  /// - Parameter position: behind the last record that was read; nil to begin with the first.
  /// - Throws: as `open`.
  package static func look(
    _ path: String, on disk: any Disk, identity: UInt64, version: Int = 1, from position: inout LogPosition?,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws {
    let contents = try onDisk { try disk.map(path) }
    // A writer that opens the log cuts off the bytes after the last record. They then read as zeros.
    contents.watch()
    try withExtendedLifetime(contents) {
      var reader = position.map { LogReader(contents.bytes, path, from: $0) } ?? LogReader(contents.bytes, path)
      reader.isShared = true
      if position == nil { try require(header(identity, version), &reader) }
      position = reader.position
      var residentStart = reader.end
      while let found = try reader.next() {
        evict(contents, from: &residentStart, to: reader.end)
        try found.bytes.withUnsafeBytes { try record($0, found.place) }
        position = reader.position
      }
    }
  }

  private static func require(_ header: [UInt8], _ reader: inout LogReader) throws {
    guard let first = try reader.next(), first.kind == .header, first.bytes == header else {
      throw reader.place.damaged("it does not begin as the log that is expected")
    }
  }

  private static func read(
    _ path: String, on disk: any Disk, header: [UInt8],
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> (end: End, beforeLast: End?) {
    let contents = try onDisk { try disk.map(path) }
    return try withExtendedLifetime(contents) {
      var reader = LogReader(contents.bytes, path)
      reader.isShared = true
      try require(header, &reader)
      var before: End?
      var end = (reader.chain, reader.end)
      var residentStart = 0
      while let found = try reader.next() {
        evict(contents, from: &residentStart, to: reader.end)
        guard found.kind == .whole else { throw found.place.damaged("a second beginning") }
        try found.bytes.withUnsafeBytes { try record($0, found.place) }
        (before, end) = (end, (reader.chain, reader.end))
      }
      return (end, before)
    }
  }

  /// Removes what stands behind the last record, and makes the records durable.
  private static func cut(_ path: String, _ end: Int, on disk: any Disk) throws {
    try onDisk {
      let file = try disk.open(path, .existing)
      let sectorEnd = LogFragment.roundedUp(end)
      if try file.size() > sectorEnd { try file.truncate(to: sectorEnd) }
      if end < sectorEnd { try file.write([UInt8](repeating: 0, count: sectorEnd - end), at: end) }
      try file.sync()
    }
  }

  // MARK: Records

  /// Adds a record. It is there as a whole or not at all, whenever the process ends.
  /// - Throws: `.io`; then nothing was added.
  package func append(_ record: UnsafeRawBufferPointer) throws {
    if fileSync.unsyncedCount >= LogFragment.distanceMax { try sync() }
    try append(record, .whole)
    fileSync.noteRecords(1)
  }

  private func append(_ record: UnsafeRawBufferPointer, _ kind: LogFragment.Kind) throws {
    guard !isBroken else { throw broken }
    let last = (chain, byteCount)
    do { try write(record, kind) } catch {
      takeBack(to: last.1)
      (chain, byteCount) = last
      throw KernelError(error.naming(path, for: file.path))
    }
    before = last
  }

  private func write(_ record: UnsafeRawBufferPointer, _ kind: LogFragment.Kind) throws(HostError) {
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
    let result = withUnsafeBytes(of: commit.bytes) { bytes in
      Result { () throws(HostError) in try file.write(bytes, at: commit.place) }
    }
    try result.get()
    chain.number += 1
  }

  /// Takes the last record back.
  /// - Precondition: it is the only one that is taken back, and was added since the log was made or opened.
  /// - Throws: `.io`; then nothing can be added any more, and the record is there or not.
  package func removeLast() throws {
    guard !isBroken else { throw broken }
    guard let before else { preconditionFailure("there is no record to take back") }
    takeBack(to: before.byteCount)
    if isBroken { throw broken }
    (chain, byteCount, self.before) = (before.chain, before.byteCount, nil)
    // The record may be synced already, so its removal needs a sync too.
    fileSync.noteRecords(1)
  }

  /// Writes zeros from `end` on, the beginning of the record first. The file does not grow, so a full disk allows it.
  private func takeBack(to end: Int) {
    let start = LogFragment.start(behind: end)
    do {
      // A write that failed may have reached the sector behind the last one that is known.
      let last = min(LogFragment.roundedUp(max(byteCount, start) + 1) + LogFragment.sectorBytes, try file.size())
      let commitEnd = min(start + Self.commitBytes, last)
      for (from, to) in [(start, commitEnd), (commitEnd, last)] where from < to {
        try file.write([UInt8](repeating: 0, count: to - from), at: from)
      }
    } catch { failure = error }
  }

  /// Gives the disk back the zeros that are reserved after the records. The next record reserves new ones.
  /// - Throws: `.io`
  package func trim() throws {
    let end = LogFragment.roundedUp(byteCount)
    try onDisk { if try file.size() > end { try file.truncate(to: end) } }
  }

  /// Returns when all records have reached the disk.
  /// - Throws: `.io`; then nothing can be added any more.
  package func sync() throws {
    guard fileSync.unsyncedCount > 0 else { return }
    guard !isBroken else { throw broken }
    do { try fileSync.sync() } catch { throw KernelError(error.naming(path, for: file.path)) }
  }

  private var broken: KernelError {
    let reason: String = (failure ?? fileSync.failure)?.reason ?? ""
    return KernelError(.io, "the file '\(path)' cannot be written any more, because an earlier write failed: \(reason)")
  }
}

/// Takes the pages of a log that were read out of the resident memory, where they would count against its limit.
func evict(_ contents: MappedFile, from start: inout Int, to end: Int) {
  guard end - start >= 1 << 20, let base = contents.bytes.baseAddress else { return }
  contents.evict(from: base + start, to: base + end)
  start = end
}
