import WeirHost

/// A file to which records are added, each of them there as a whole or not at all.
///
/// A record is cut into fragments that never cross a sector of the disk, because a sector is what a disk writes whole;
/// each has a checksum that goes on from that of the fragment before. A failing power supply leaves sectors as they
/// were, that is zero, or as they are to be. So after a crash zeros, or the end of the file, tell a record that was
/// being written and goes; anything else that does not fit is damage, and refused. The file always ends with a whole
/// sector, so that not even a damaged length looks like an end.
///
/// One writer at a time. `append` returns when its record has reached the disk. After a fault of the disk, the next
/// append or sync repairs the file: see `FileSync`.
package final class RecordLog: @unchecked Sendable {
  // Unchecked: the owner sees to it that one thread writes at a time.
  /// The owner may rename the file.
  package var path: String {
    get { fileSync.path }
    set { fileSync.path = newValue }
  }
  private let file: any OpenFile
  private var end: LogEnd
  /// Where the log ended before its last record; nil where that cannot be taken back.
  private var endBefore: LogEnd?
  /// Syncs the records without the owner's lock.
  package let fileSync: FileSync
  /// Whether the disk may lack records, or have some that were taken back.
  package var isBroken: Bool { fileSync.isBroken }
  /// Records that were added since the last sync.
  var unsyncedCount: Int { fileSync.unsyncedCount }

  fileprivate init(_ file: any OpenFile, end: LogEnd, endBefore: LogEnd? = nil, tail: LogTail = LogTail()) {
    self.file = file
    fileSync = FileSync(file, tail: tail)
    self.end = end
    self.endBefore = endBefore
  }

  deinit { fileSync.abandon() }

  /// Bytes of the records and what is around them.
  package var byteCount: Int { end.offset }

  /// Makes a log without records; a file that is there is overwritten. Its name is on the disk when the directory is
  /// synced.
  ///
  /// - Parameter identity: has to be given again to open it.
  /// - Throws: `.io`.
  package static func create(_ path: String, on disk: any Disk, identity: UInt64) throws -> RecordLog {
    let file = try onDisk { try disk.open(path, .truncate) }
    let log = RecordLog(file, end: LogEnd())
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
  /// When that fails, the file is brought back to what it was; where that fails too, `isBroken` is set and the error
  /// says that the outcome is unknown.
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
    try onDisk { try fileSync.repair() }
    let (next, beforeLast, bytes) = end.adding(records, kind, recordsBefore: unsyncedCount)
    do throws(HostError) {
      try fileSync.append(recordCount: records.count) { () throws(HostError) in
        try file.write(bytes, at: end.tailStart)
        return next.position
      }
      if syncs { try fileSync.sync() }
    } catch {
      let failure: HostError = error.naming(path, for: file.path)
      do { try takeBack() } catch { throw KernelError.unknownOutcome(of: failure) }
      throw KernelError(failure)
    }
    (endBefore, end) = (beforeLast, next)
  }

  /// Returns when all records have reached the disk.
  /// - Throws: `.io`; the records stay in the log.
  package func sync() throws { try onDisk { try fileSync.sync() } }

  /// The start of the last record; nil when it is not known.
  var positionOfLast: LogPosition? { endBefore?.position }

  /// Behind the last record.
  package var position: LogPosition { end.position }

  /// Leaves a note behind the last record: a record of one byte, whose loss does no harm. It is not synced, and the
  /// next record takes its place, so that no crash leaves a record behind a note that is missing. Where the disk
  /// refuses, there is none.
  package func note() {
    guard !isBroken else { return }
    let (_, _, bytes) = end.adding([[RecordLog.noteByte]], .whole, recordsBefore: unsyncedCount)
    do throws(HostError) {
      try fileSync.append(recordCount: 0) { () throws(HostError) in
        try file.write(bytes, at: end.tailStart)
        return end.position
      }
    } catch {
      // After a second failure, `isBroken` tells the owner.
      try? takeBack()
    }
  }

  /// One byte always has room in the sector in which its record begins, so that a note is never torn.
  private static let noteByte: UInt8 = 1
  package static func isNote(_ record: UnsafeRawBufferPointer) -> Bool { record.count == 1 && record[0] == noteByte }

  /// Takes the last record back.
  /// - Precondition: it was added or read since the log was made or opened, and is the only one that is taken back.
  /// - Throws: as `removeRecords`.
  package func removeLast() throws {
    guard let endBefore else { throw KernelError(.io, "the last record of '\(path)' cannot be taken back") }
    try removeRecords(after: Savepoint(end: endBefore))
  }

  /// An end of the log to which it can return without reading the disk.
  package struct Savepoint { fileprivate let end: LogEnd }

  package var savepoint: Savepoint { Savepoint(end: end) }

  /// Takes away the records that were added since a savepoint.
  /// - Throws: `.io`. The log is broken then, and a restart before its repair may find the records.
  package func removeRecords(after savepoint: Savepoint) throws {
    guard savepoint.end.offset < end.offset else { return }
    end = savepoint.end
    endBefore = nil
    try takeBack()
  }

  /// Takes from the file what a write may have left behind the records.
  private func takeBack() throws {
    fileSync.takeBack(to: end.position) { () throws(HostError) in try LogTail.cut(file, at: end.offset) }
    try sync()
  }
}

extension RecordLog {
  /// Opens a log and reads its records.
  ///
  /// What a crash left of a record that was being written is cut off, and what is read is on the disk for good: who
  /// ended the last process may have left the disk no time, or a sync of that process may have failed.
  /// - Parameters:
  ///   - identity: what it was made with.
  ///   - position: where reading begins; nil for the first record. There is a record behind it.
  ///   - limit: the records from this byte on are cut off.
  ///   - mark: the length that the log had at least.
  ///   - syncedBytes: a length that is known to be synced, for a log without a mark. It is asked after the reading.
  ///   - record: called with each record in turn.
  /// - Throws: `.io` for a log that is missing or damaged, naming it and the place; what `record` throws.
  package static func open(
    _ path: String, on disk: any Disk, identity: UInt64, from position: LogPosition? = nil, upTo limit: Int = .max,
    mark: LogEndMark? = nil, syncedBytes: @autoclosure () -> Int = 0,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> RecordLog {
    let file = try onDisk { try disk.open(path, .existing) }
    var reader = try onDisk { try LogReader(mapping: path, on: disk) }
    let before: LogReader? = try read(&reader, identity, from: position, upTo: limit, record)
    try mark?.require(end: reader.place)
    let log = RecordLog(
      file, end: LogEnd(after: reader), endBefore: before.map(LogEnd.init(after:)),
      tail: LogTail(after: reader, syncedBytes: mark?.byteCount ?? syncedBytes()))
    try reader.requireRead(through: reader.end - 1)
    try onDisk { try log.fileSync.recover(through: file, hasRest: reader.hasRest) }
    return log
  }

  /// Whether a record was added to a log, whatever its identity.
  /// - Throws: `.io`
  package static func hasRecords(_ path: String, on disk: any Disk) throws -> Bool {
    var reader = try onDisk { try LogReader(mapping: path, on: disk) }
    try refuseNewerFormat(reader.bytes, path)
    reader.dropPartialSector()
    return try reader.next() != nil && reader.next() != nil
  }

  /// Reads the records of a log that somebody else may be writing to.
  /// - Throws: as `open`; also where a record is being written at this moment.
  package static func look(
    _ path: String, on disk: any Disk, identity: UInt64, _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws {
    // Read, not mapped: the file may become shorter meanwhile.
    let bytes = try onDisk { try disk.copiedContents(of: path) }
    try bytes.withUnsafeBytes {
      var reader = LogReader($0, path)
      _ = try read(&reader, identity, record)
    }
  }

  /// Moves a reader from the start of its file to the end of the last record.
  /// - Returns: the reader before that record.
  private static func read(
    _ reader: inout LogReader, _ identity: UInt64, from position: LogPosition? = nil, upTo limit: Int = .max,
    _ record: (UnsafeRawBufferPointer, FilePlace) throws -> Void
  ) throws -> LogReader? {
    try refuseNewerFormat(reader.bytes, reader.place.path)
    try reader.requireWholeSectors()
    try reader.readHeader(identity)
    if let position { reader.seek(to: position) }
    var before: LogReader?
    var last = reader
    while reader.end < limit, let found = try reader.next() {
      guard found.kind == .whole else { throw found.place.damaged("a second beginning") }
      try found.bytes.withUnsafeBytes { try record($0, found.place) }
      (before, last) = (last, reader)
    }
    return before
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

  init(after reader: LogReader) {
    chain = reader.chain
    tailStart = reader.end / LogFragment.sectorBytes * LogFragment.sectorBytes
    tail = Array(reader.bytes[tailStart..<reader.end])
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
