import WeirHost

/// A file to which records are added, each of them there as a whole or not at all.
///
/// A record is cut into fragments that never cross a sector of the disk, because a sector is what a disk writes whole;
/// each has a checksum that goes on from that of the fragment before. A failing power supply leaves sectors as they
/// were, that is zero, or as they are to be. So after a crash zeros, or the end of the file, tell a record that was
/// being written and goes; anything else that does not fit is damage, and refused. The file always ends with a whole
/// sector, so that not even a damaged length looks like an end.
///
/// One writer at a time. `append` returns when its record has reached the disk.
package final class RecordLog: @unchecked Sendable {
  // Unchecked: the owner sees to it that one thread writes at a time.
  package let path: String
  private let file: any OpenFile
  private var end: LogEnd
  /// Where the log ended before its last record; nil where that cannot be taken back.
  private var endBefore: LogEnd?
  /// Syncs the records without the owner's lock.
  package let fileSync: FileSync
  /// A write failed, and the file may have something behind its records.
  private var hasRest = false
  package var isBroken: Bool { hasRest || fileSync.failure != nil }
  /// Records that were added since the last sync.
  var unsyncedCount: Int { fileSync.unsyncedCount }

  fileprivate init(path: String, file: any OpenFile, end: LogEnd, endBefore: LogEnd? = nil) {
    self.path = path
    self.file = file
    fileSync = FileSync(file)
    self.end = end
    self.endBefore = endBefore
  }

  /// Bytes of the records and what is around them.
  package var byteCount: Int { end.offset }

  /// Makes a log without records; a file that is there is overwritten. Its name is on the disk when the directory is
  /// synced.
  ///
  /// - Parameter identity: has to be given again to open it.
  /// - Throws: `.io`.
  package static func create(_ path: String, on disk: any Disk, identity: UInt64) throws -> RecordLog {
    let file = try onDisk { try disk.open(path, .truncate) }
    let log = RecordLog(path: path, file: file, end: LogEnd())
    try log.write([header(identity)], kind: .header)
    log.endBefore = nil
    return log
  }

  private static let mark: FormatMark = "weirlog1"

  /// Looks at the mark before anything else is checked: a later version may frame its records in another way.
  /// - Throws: `.io` for the log of a newer version.
  static func refuseNewerFormat(_ bytes: UnsafeRawBufferPointer, _ path: String) throws {
    try mark.matches(bytes.dropFirst(LogFragment.headerBytes), in: path)
  }

  static func header(_ identity: UInt64) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(mark.bytes)
    encoder.add(identity)
    return encoder.bytes
  }

  /// Adds a record.
  ///
  /// When that fails, the file is brought back to what it was; where that fails too, `isBroken` is set and nothing can
  /// be added any more.
  /// - Throws: `.io`.
  package func append(_ record: [UInt8]) throws { try append([record]) }

  /// Adds several records with one sync. A crash meanwhile leaves the first of them, up to any one.
  /// - Parameter syncs: false for records that outlive the process, but not the machine before the next sync.
  /// - Precondition: they are `recordsMax` at most.
  /// - Throws: as for one record; then none was added.
  package func append(_ records: [[UInt8]], syncs: Bool = true) throws {
    precondition(records.count <= RecordLog.recordsMax, "one write cannot add \(records.count) records")
    guard !records.isEmpty else { return }
    if unsyncedCount + records.count > RecordLog.recordsMax { try sync() }
    try write(records, kind: .whole, syncs: syncs)
  }

  /// Records that can be added together.
  package static let recordsMax = LogFragment.recordsPerWriteMax

  private func write(_ records: [[UInt8]], kind: LogFragment.Kind, syncs: Bool = true) throws {
    guard !isBroken else { throw RecordLog.broken(path) }
    let (next, beforeLast, bytes) = end.adding(records, kind, recordsBefore: unsyncedCount)
    do { try file.write(bytes, at: end.tailStart) } catch {
      takeBack()
      throw failure(error)
    }
    do { if syncs { try fileSync.sync(isForced: true) } } catch {
      if !isBroken { takeBack() }
      throw failure(error)
    }
    (endBefore, end) = (beforeLast, next)
    if !syncs { fileSync.noteRecords(records.count) }
  }

  /// Returns when all records have reached the disk.
  /// - Throws: `.io`; then nothing can be added any more.
  package func sync() throws {
    do { try fileSync.sync() } catch { throw failure(error) }
  }

  /// The error of a write, after the attempt to take it back.
  private func failure(_ error: HostError) -> KernelError { isBroken ? .unknownOutcome(of: error) : KernelError(error) }

  /// The start of the last record; nil when it is not known.
  var positionOfLast: LogPosition? { endBefore?.position }

  /// Behind the last record.
  package var position: LogPosition { end.position }

  private static func broken(_ path: String) -> KernelError {
    KernelError(.io, "the file '\(path)' cannot be written any more, because an earlier write failed")
  }

  /// Leaves a note behind the last record: a record of one byte, whose loss does no harm. It is not synced, and the
  /// next record takes its place, so that no crash leaves a record behind a note that is missing. Where the disk
  /// refuses, there is none.
  package func note() {
    guard !isBroken else { return }
    let (_, _, bytes) = end.adding([[RecordLog.noteByte]], .whole, recordsBefore: unsyncedCount)
    do { try file.write(bytes, at: end.tailStart) } catch { takeBack() }
  }

  /// One byte always has room in the sector in which its record begins, so that a note is never torn.
  private static let noteByte: UInt8 = 1
  package static func isNote(_ record: UnsafeRawBufferPointer) -> Bool { record.count == 1 && record[0] == noteByte }

  /// Takes the last record back.
  ///
  /// When that fails, nothing can be added any more, and the record is there or not.
  /// - Precondition: it was added or read since the log was made or opened, and is the only one that is taken back.
  /// - Throws: `.io`.
  package func removeLast() throws {
    guard !isBroken, let endBefore else { throw RecordLog.broken(path) }
    end = endBefore
    self.endBefore = nil
    takeBack()
    if isBroken { throw RecordLog.broken(path) }
  }

  /// Takes away all records behind a position.
  ///
  /// When that fails, nothing can be added any more, and the records are there or not.
  /// - Throws: `.io`.
  package func removeRecords(behind position: LogPosition) throws {
    guard !isBroken else { throw RecordLog.broken(path) }
    guard position.byteOffset < end.offset else { return }
    // The sector in which the records are to end, and the next one, where the first of those that go may begin.
    let start = position.byteOffset / LogFragment.sectorBytes * LogFragment.sectorBytes
    var bytes = [UInt8](repeating: 0, count: 2 * LogFragment.sectorBytes)
    try bytes.withUnsafeMutableBytes { bytes in
      _ = try onDisk { try file.read(into: bytes, at: start) }
      let beginning = LogPosition(
        byteOffset: position.byteOffset - start, checksum: position.checksum, number: position.number)
      let reader = LogReader(UnsafeRawBufferPointer(bytes), path, from: beginning)
      end = LogEnd(UnsafeRawBufferPointer(bytes), reader.chain, reader.end, startingAt: start)
    }
    endBefore = nil
    takeBack()
    if isBroken { throw RecordLog.broken(path) }
  }

  /// Takes from the file what a write may have left behind the records.
  private func takeBack() {
    hasRest = true
    do {
      try RecordLog.cut(file, end)
      try fileSync.sync(isForced: true)
      hasRest = false
    } catch {
      // The error of the write is the one to tell, and `isBroken` says the rest.
    }
  }

  /// Makes the end of the records that of the file.
  fileprivate static func cut(_ file: any OpenFile, _ end: LogEnd) throws(HostError) {
    let sector = LogFragment.sectorBytes
    try file.truncate(to: end.tailStart + (end.tail.isEmpty ? 0 : sector))
    if !end.tail.isEmpty {
      let wanted = end.tail + [UInt8](repeating: 0, count: sector - end.tail.count)
      do { try file.write(wanted, at: end.tailStart) } catch {
        // A size limit, or a full disk that copies on write, also refuses overwriting. The failed append cannot have
        // changed the refused bytes either, so the sector may be right already.
        let found = UnsafeMutableRawBufferPointer.allocate(byteCount: sector, alignment: 1)
        defer { found.deallocate() }
        guard try file.read(into: found, at: end.tailStart) == sector, found.elementsEqual(wanted) else { throw error }
      }
    }
  }
}

extension RecordLog {
  /// Opens a log and reads its records.
  ///
  /// What a crash left of a record that was being written is cut off, and what is read is on the disk for good: who
  /// ended the last process may have left the disk no time.
  /// - Parameters:
  ///   - identity: what it was made with.
  ///   - position: where reading begins; nil for the first record. There is a record behind it.
  ///   - mark: the length that the log had at least.
  ///   - record: called with each record in turn.
  /// - Throws: `.io` for a log that is missing or damaged, naming it and the place; what `record` throws.
  package static func open(
    _ path: String, on disk: any Disk, identity: UInt64, from position: LogPosition? = nil, mark: LogEndMark? = nil,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> RecordLog {
    let file = try onDisk { try disk.open(path, .existing) }
    let contents = try onDisk { try disk.map(path) }
    return try withExtendedLifetime(contents) {
      let (reader, before) = try read(contents.bytes, path, identity, from: position, record)
      try mark?.require(end: reader.place)
      let end = LogEnd(contents.bytes, reader.chain, reader.end)
      try onDisk {
        if reader.hasRest { try cut(file, end) }
        try file.sync()
      }
      return RecordLog(
        path: path, file: file, end: end, endBefore: before.map { LogEnd(contents.bytes, $0.chain, $0.end) })
    }
  }

  /// Whether a record was added to a log, whatever its identity.
  /// - Throws: `.io`
  package static func hasRecords(_ path: String, on disk: any Disk) throws -> Bool {
    let file = try onDisk { try disk.map(path) }
    return try withExtendedLifetime(file) {
      try refuseNewerFormat(file.bytes, path)
      let whole = file.bytes.prefix(file.bytes.count / LogFragment.sectorBytes * LogFragment.sectorBytes)
      var reader = LogReader(UnsafeRawBufferPointer(rebasing: whole), path)
      return try reader.next() != nil && reader.next() != nil
    }
  }

  /// Reads the records of a log that somebody else may be writing to.
  /// - Throws: as `open`; also where a record is being written at this moment.
  package static func look(
    _ path: String, on disk: any Disk, identity: UInt64, _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws {
    // Read, not mapped: the file may become shorter meanwhile.
    let bytes = try onDisk { try disk.copiedContents(of: path) }
    _ = try bytes.withUnsafeBytes { try read($0, path, identity, record) }
  }

  /// - Returns: the reader behind the last record, and before it.
  private static func read(
    _ bytes: UnsafeRawBufferPointer, _ path: String, _ identity: UInt64, from position: LogPosition? = nil,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> (reader: LogReader, before: LogReader?) {
    try refuseNewerFormat(bytes, path)
    var reader = LogReader(bytes, path)
    try reader.requireWholeSectors()
    try reader.readHeader(identity)
    if let position { reader = LogReader(bytes, path, from: position) }
    var before: LogReader?
    var last = reader
    while let found = try reader.next() {
      guard found.kind == .whole else { throw found.place.damaged("a second beginning") }
      try found.bytes.withUnsafeBytes { try record($0, found.place) }
      (before, last) = (last, reader)
    }
    return (reader, before)
  }
}

extension LogReader {
  /// - Throws: `.io` for the beginning of another log.
  mutating func readHeader(_ identity: UInt64) throws {
    guard let first = try next(), first.kind == .header, first.bytes == RecordLog.header(identity) else {
      throw place.damaged("it does not begin as the log that is expected")
    }
  }
}

/// Where the records of a log end, and what the next one goes on from.
private struct LogEnd {
  private var chain = LogChain()
  /// The bytes of the last sector that has records, up to their end.
  private(set) var tail: [UInt8] = []
  /// Where that sector begins.
  private(set) var tailStart = 0

  init() {}

  /// - Parameters:
  ///   - end: the offset of the end in `bytes`.
  ///   - start: where `bytes` begin in the file, at a sector.
  init(_ bytes: UnsafeRawBufferPointer, _ chain: LogChain, _ end: Int, startingAt start: Int = 0) {
    self.chain = chain
    let tailStart = end / LogFragment.sectorBytes * LogFragment.sectorBytes
    tail = Array(bytes[tailStart..<end])
    self.tailStart = start + tailStart
  }

  var offset: Int { tailStart + tail.count }
  var position: LogPosition { LogPosition(byteOffset: offset, checksum: chain.checksum, number: chain.number) }

  /// The end behind more records, the end before the last of them, and the sectors from `tailStart` on that have them.
  /// - Parameter recordsBefore: those that are not synced yet.
  func adding(
    _ records: [[UInt8]], _ kind: LogFragment.Kind, recordsBefore: Int
  ) -> (end: LogEnd, beforeLast: LogEnd, sectors: [UInt8]) {
    var (next, beforeLast) = (self, self)
    var bytes = tail
    for (index, record) in records.enumerated() {
      beforeLast = next
      next.chain.encode(record, kind, recordsBefore: recordsBefore + index, into: &bytes)
      let lastSector = bytes.count / LogFragment.sectorBytes * LogFragment.sectorBytes
      next.tail = Array(bytes[lastSector...])
      next.tailStart = tailStart + lastSector
    }
    bytes.append(contentsOf: repeatElement(0, count: LogFragment.roundedUp(bytes.count) - bytes.count))
    return (next, beforeLast, bytes)
  }
}
