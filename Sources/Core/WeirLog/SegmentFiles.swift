import WeirHost

/// One file of a `SegmentedLog`.
struct LogSegment {
  let number: Int
  let firstOffset: Int
  /// When it was made: until then the file before it was written to. Nanoseconds since 1970 UTC.
  let startTime: Int64
  /// Where its first entry begins.
  let start: LogPosition
}

/// Reads and makes the files of a `SegmentedLog`.
///
/// A record has the first offset that it covers, how many these are, and its bytes. The first one of a file covers
/// none: it says at which offset and when the file begins. The bytes of an entry follow the mark `weirprt1` if the next
/// entry belongs to the same atomic write.
struct SegmentFiles {
  private let directory: String
  private let disk: any Disk
  private let identity: UInt64

  init(_ directory: String, _ disk: any Disk, _ identity: UInt64) {
    (self.directory, self.disk, self.identity) = (directory, disk, identity)
  }

  func path(_ number: Int) -> String { FilePath.join(directory, "data\(number).log") }

  static func number(_ name: String) -> Int? {
    guard name.hasPrefix("data"), name.hasSuffix(".log"), let number = Int(name.dropFirst(4).dropLast(4)), number >= 0
    else { return nil }
    return name == "data\(number).log" ? number : nil
  }

  private func identity(of number: Int) -> UInt64 { identity &+ UInt64(number) }

  // MARK: Records

  private static let partMark: FormatMark = "weirprt1"

  static func record(firstOffset: Int, count: Int, _ bytes: [UInt8], isContinued: Bool = false) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(firstOffset))
    encoder.add(UInt32(count))
    if isContinued { encoder.add(partMark.bytes) }
    encoder.add(bytes)
    return encoder.bytes
  }

  static func entry(_ record: LogReader.Record) throws -> SegmentedLog.Entry {
    try record.bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: record.place)
      let firstOffset = try decoder.count()
      let count = Int(try decoder.number(UInt32.self))
      let rest = try decoder.rest()
      let isContinued: Bool = try count > 0 && partMark.matches(rest, in: record.place.path)
      let own = UnsafeRawBufferPointer(rebasing: rest.dropFirst(isContinued ? partMark.bytes.count : 0))
      return SegmentedLog.Entry(firstOffset: firstOffset, count: count, bytes: Array(own), isContinued: isContinued)
    }
  }

  // MARK: Files

  /// What is there, in its order. A crash may have left a last file without a beginning, which goes.
  /// - Throws: `.io` for files that are missing or damaged.
  func segments() throws -> [LogSegment] {
    let numbers = try onDisk { try disk.list(directory) }.compactMap(Self.number).sorted()
    var segments: [LogSegment] = []
    for number in numbers {
      if let last = segments.last, last.number + 1 != number {
        throw KernelError(.io, "the file '\(path(last.number + 1))' is missing")
      }
      if let segment = try segment(number) {
        segments.append(segment)
      } else if number == numbers.last {
        try removeFile(number)
      } else {
        throw FilePlace(path(number)).damaged("it has no beginning")
      }
    }
    return segments
  }

  /// Nil for a file that was being made when the power failed.
  private func segment(_ number: Int) throws -> LogSegment? {
    var reader: LogReader = try reader(number)
    try RecordLog.refuseNewerFormat(reader.bytes, path(number))
    guard reader.bytes.count >= LogFragment.sectorBytes, try hasBeginning(reader) else { return nil }
    try reader.readHeader(identity(of: number))
    guard let record = try reader.next() else { return nil }
    let beginning = try Self.entry(record)
    guard beginning.count == 0, beginning.bytes.count == MemoryLayout<Int64>.size else {
      throw record.place.damaged("it does not say where the file begins")
    }
    let time = beginning.bytes.withUnsafeBytes { Int64(littleEndian: $0.loadUnaligned(as: Int64.self)) }
    return LogSegment(number: number, firstOffset: beginning.firstOffset, startTime: time, start: reader.position)
  }

  private func reader(_ number: Int) throws -> LogReader {
    try onDisk { try LogReader(mapping: path(number), on: disk) }
  }

  private func hasBeginning(_ reader: LogReader) throws -> Bool {
    let isWritten: Bool = reader.bytes.prefix(LogFragment.sectorBytes).contains { $0 != 0 }
    try reader.requireRead(through: 0)
    return isWritten
  }

  func make(_ number: Int, startingAt offset: Int, _ time: Int64) throws -> (segment: LogSegment, log: RecordLog) {
    let log = try RecordLog.create(path(number), on: disk, identity: identity(of: number))
    var encoder = ByteEncoder()
    encoder.add(time)
    try log.append(Self.record(firstOffset: offset, count: 0, encoder.bytes))
    try onDisk { try disk.syncDirectory(directory) }
    return (LogSegment(number: number, firstOffset: offset, startTime: time, start: log.position), log)
  }

  func remove(_ segment: LogSegment) throws { try removeFile(segment.number) }

  private func removeFile(_ number: Int) throws {
    try onDisk {
      try disk.remove(path(number))
      try disk.syncDirectory(directory)
    }
  }

  // MARK: Entries

  /// Opens the last file for more entries. What the index does not know of it is read, and an atomic write without its
  /// last entry is cut off.
  /// - Returns: the file, and the offset behind its last entry.
  func open(_ segment: LogSegment, _ index: LogIndex) throws -> (RecordLog, endOffset: Int) {
    // The index lists a write only when it is whole. So the rest of a listed write is damaged, and its start stays.
    let listedOffset: Int = index.last(in: segment.number)?.offset ?? -1
    try removeWrongMarks(in: segment, index)
    let marked: LogIndex.Mark? = index.last(in: segment.number)
    var end: Int = marked?.offset ?? segment.firstOffset
    var writeOffset: Int = end
    var syncedBytes: Int = index.isExact && marked != nil ? .max : 0
    var last: LogIndex.Mark?
    var unfinished: [LogIndex.Mark] = []
    try read(segment, from: end, index) { entry, position in
      if entry.firstOffset != marked?.offset { syncedBytes = min(syncedBytes, position.byteOffset) }
      unfinished.append(LogIndex.Mark(offset: entry.firstOffset, file: segment.number, position: position))
      guard !entry.isContinued || writeOffset <= listedOffset else { return true }
      for mark in unfinished { index.note(mark) }
      last = unfinished.last
      unfinished = []
      end = entry.endOffset
      if !entry.isContinued { writeOffset = end }
      return true
    }
    let log = try RecordLog.open(
      path(segment.number), on: disk, identity: identity(of: segment.number), from: last?.position,
      upTo: unfinished.first?.position.byteOffset ?? .max, syncedBytes: syncedBytes
    ) { _, _ in }
    // Opening has synced the entries that a killed process has left.
    if index.isExact, !log.isBroken, let last {
      index.note(last, isFinal: true)
      index.store()
    }
    return (log, end)
  }

  /// Calls `body` with the entries of a file from the one that covers an offset on, and where each begins, as long as
  /// it answers true.
  /// - Throws: `.io`; what `body` throws.
  func read(
    _ segment: LogSegment, from offset: Int, _ index: LogIndex,
    _ body: (SegmentedLog.Entry, LogPosition) throws -> Bool
  ) throws {
    var reader: LogReader = try reader(segment.number)
    var next = segment.firstOffset
    reader.seek(to: segment.start)
    if let mark = index.lastMark(in: segment.number, notAbove: offset), try isRight(mark, reader) {
      reader.seek(to: mark.position)
      next = mark.offset
    }
    var position = reader.position
    while let record = try reader.next() {
      reader.evict()
      let entry = try Self.entry(record)
      guard entry.firstOffset == next, entry.count > 0 else {
        throw record.place.damaged("it has the offset \(entry.firstOffset), where \(next) is expected")
      }
      next = entry.endOffset
      if next > offset, try !body(entry, position) { return }
      position = reader.position
    }
  }

  /// The index is not synced, so that after a crash it may know entries that are gone.
  private func removeWrongMarks(in segment: LogSegment, _ index: LogIndex) throws {
    let reader: LogReader = try reader(segment.number)
    while let mark = index.last(in: segment.number), try !isRight(mark, reader) {
      index.removeMarks { $0.offset >= mark.offset }
    }
  }

  /// Whether the file of a mark has its beginning, and the marked entry.
  func has(_ mark: LogIndex.Mark) throws -> Bool {
    let reader: LogReader = try reader(mark.file)
    return try hasBeginning(reader) && isRight(mark, reader)
  }

  /// Whether an entry begins where the index says.
  /// - Throws: `.io` if the device fails.
  private func isRight(_ mark: LogIndex.Mark, _ file: LogReader) throws -> Bool {
    var reader: LogReader = file
    reader.seek(to: mark.position)
    do {
      guard let record = try reader.next() else { return false }
      return try Self.entry(record).firstOffset == mark.offset
    } catch  where ErrorCause.of(error) != .deviceFailure {
      // What is damaged is reported by reading from the file's beginning.
      return false
    }
  }
}
