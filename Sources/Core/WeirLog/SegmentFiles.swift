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
/// none: it says at which offset and when the file begins.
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

  static func record(firstOffset: Int, count: Int, _ bytes: [UInt8]) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(firstOffset))
    encoder.add(UInt32(count))
    encoder.add(bytes)
    return encoder.bytes
  }

  static func entry(_ record: LogReader.Record) throws -> SegmentedLog.Entry {
    try record.bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: record.place)
      let firstOffset = try decoder.count()
      let count = Int(try decoder.number(UInt32.self))
      return SegmentedLog.Entry(firstOffset: firstOffset, count: count, bytes: Array(try decoder.rest()))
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
    let file = try onDisk { try disk.map(path(number)) }
    return try withExtendedLifetime(file) {
      try RecordLog.refuseNewerFormat(file.bytes, path(number))
      let sector = file.bytes.prefix(LogFragment.sectorBytes)
      guard sector.count == LogFragment.sectorBytes, sector.contains(where: { $0 != 0 }) else { return nil }
      var reader = LogReader(file.bytes, path(number))
      try reader.readHeader(identity(of: number))
      guard let record = try reader.next() else { return nil }
      let beginning = try Self.entry(record)
      guard beginning.count == 0, beginning.bytes.count == MemoryLayout<Int64>.size else {
        throw record.place.damaged("it does not say where the file begins")
      }
      let time = beginning.bytes.withUnsafeBytes { Int64(littleEndian: $0.loadUnaligned(as: Int64.self)) }
      return LogSegment(
        number: number, firstOffset: beginning.firstOffset, startTime: time, start: reader.position)
    }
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

  /// Opens the last file for more entries. What the index does not know of it is read.
  /// - Returns: the file, and the offset behind its last entry.
  func open(_ segment: LogSegment, _ index: LogIndex) throws -> (RecordLog, endOffset: Int) {
    var end = segment.firstOffset
    var lastOffset: Int = end
    var lastPosition: LogPosition?
    try removeWrongMarks(in: segment, index)
    try read(segment, from: index.last(in: segment.number)?.offset ?? end, index) { entry, position in
      index.note(entry.firstOffset, at: position, in: segment.number)
      lastOffset = entry.firstOffset
      (end, lastPosition) = (entry.endOffset, position)
      return true
    }
    let log = try RecordLog.open(
      path(segment.number), on: disk, identity: identity(of: segment.number), from: lastPosition
    ) { _, _ in }
    // Opening has synced the entries that a killed process has left.
    if index.isExact, let lastPosition {
      index.note(lastOffset, at: lastPosition, in: segment.number, isFinal: true)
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
    let file = try onDisk { try disk.map(path(segment.number)) }
    try withExtendedLifetime(file) {
      var next = segment.firstOffset
      var reader = LogReader(file.bytes, path(segment.number), from: segment.start)
      if let mark = index.lastMark(in: segment.number, notAbove: offset), isRight(mark, file.bytes) {
        reader = LogReader(file.bytes, path(segment.number), from: mark.position)
        next = mark.offset
      }
      var position = reader.position
      while let record = try reader.next() {
        let entry = try Self.entry(record)
        guard entry.firstOffset == next, entry.count > 0 else {
          throw record.place.damaged("it has the offset \(entry.firstOffset), where \(next) is expected")
        }
        next = entry.endOffset
        if next > offset, try !body(entry, position) { return }
        position = reader.position
      }
    }
  }

  /// The index is not synced, so that after a crash it may know entries that are gone.
  private func removeWrongMarks(in segment: LogSegment, _ index: LogIndex) throws {
    let file = try onDisk { try disk.map(path(segment.number)) }
    withExtendedLifetime(file) {
      while let mark = index.last(in: segment.number), !isRight(mark, file.bytes) {
        index.removeMarks { $0.offset >= mark.offset }
      }
    }
  }

  /// Whether the file of a mark has its beginning, and the marked entry.
  func has(_ mark: LogIndex.Mark) throws -> Bool {
    let file = try onDisk { try disk.map(path(mark.file)) }
    return withExtendedLifetime(file) {
      file.bytes.prefix(LogFragment.sectorBytes).contains { $0 != 0 } && isRight(mark, file.bytes)
    }
  }

  /// Whether an entry begins where the index says.
  private func isRight(_ mark: LogIndex.Mark, _ bytes: UnsafeRawBufferPointer) -> Bool {
    var reader = LogReader(bytes, path(mark.file), from: mark.position)
    do {
      guard let record = try reader.next() else { return false }
      return try Self.entry(record).firstOffset == mark.offset
    } catch {
      // What is damaged is reported by reading from the file's beginning.
      return false
    }
  }
}
