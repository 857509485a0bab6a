import WeirHost

extension SegmentedLog {
  /// Checks that the offsets have no gap, from the first entry that the index lists to its last one.
  /// - Precondition: the log has an exact index.
  /// - Throws: `.io` that names the file.
  package static func verify(in directory: String, on disk: any Disk) throws {
    try requireFiles(in: directory, on: disk)
    let files = SegmentFiles(directory, disk, 0)
    let marks = try indexMarks(in: directory, on: disk)
    var next = marks.first?.offset
    var last = marks.first?.file ?? 0
    for number in try disk.list(directory).compactMap(SegmentFiles.number).sorted() {
      var reader = try LogReader(mapping: files.path(number), on: disk)
      try reader.requireWholeSectors()
      while let record = try reader.next() {
        guard record.kind == .whole else { continue }
        let entry = try SegmentFiles.entry(record)
        if let next, entry.firstOffset > next { throw lost(from: next, in: files.path(last)) }
        (next, last) = (entry.endOffset, number)
        try Interruption.check()
      }
    }
    if let next, let mark = marks.last, mark.offset >= next { throw lost(from: next, in: files.path(mark.file)) }
  }

  /// Whether the first file and the last entry that the index lists are there. It reads only that entry.
  static func hasMarkedEnds(in directory: String, on disk: any Disk) throws -> Bool {
    let (files, marks) = (SegmentFiles(directory, disk, 0), try indexMarks(in: directory, on: disk))
    guard let first = marks.first, let last = marks.last else { return true }
    guard try onDisk({ try disk.exists(files.path(first.file)) && disk.exists(files.path(last.file)) }) else {
      return false
    }
    return try files.has(last)
  }

  private static func lost(from offset: Int, in path: String) -> KernelError {
    .corruption("the file '\(path)' is missing or cut short: index.log lists rows from offset \(offset) on")
  }

  /// Replaces the files of a damaged log by new ones with the entries that `rescue` keeps. Entries after a gap get
  /// lower offsets.
  /// - Parameter remainders: their entries return to their places, so that later ones get higher offsets.
  /// - Returns: the former offsets that are lost, and the number of those that have returned. The last range ends with
  ///   `Int.max` if its end is unknown.
  package static func rewrite(
    in directory: String, on disk: any Disk, identity: UInt64, now: Int64, by rescue: LogRescue,
    adding remainders: [DamagedLogCopy.Remainder]
  ) throws -> (lost: [Range<Int>], returnedCount: Int) {
    let folder = FilePath.join(directory, "rescued")
    let (old, new) = (SegmentFiles(directory, disk, identity), SegmentFiles(folder, disk, identity))
    let marks = try indexMarks(in: directory, on: disk)
    let numbers = try disk.list(directory).compactMap(SegmentFiles.number).sorted()
    try disk.makeDirectories(folder)
    var lost: [Range<Int>] = []
    // The former offset and the new one of the next entry.
    var next = numbers.first == 0 ? 0 : marks.first?.offset
    var written: Int?
    var passedGaps = 0
    var (fileCount, returnedCount) = (0, 0)
    var log: RecordLog?
    var waiting: [DamagedLogCopy.Remainder] = remainders.sorted { ($0.file, $0.offset) < ($1.file, $1.offset) }

    // Whether the last entry is continued, and whether the index lacks its write.
    var (isInWrite, isUnlisted) = (false, false)

    func write(_ entry: Entry, isContinued: Bool = false) throws {
      let offset = written ?? entry.firstOffset
      if log == nil {
        log = try new.make(fileCount, startingAt: offset, now).log
        fileCount += 1
      }
      let record = SegmentFiles.record(firstOffset: offset, count: entry.count, entry.bytes, isContinued: isContinued)
      try log?.append([record], syncs: false)
      written = offset + entry.count
    }

    func writeRemainders(upTo file: Int, _ offset: Int) throws {
      while let first = waiting.first, (first.file, first.offset) <= (file, offset) {
        try waiting.removeFirst().read {
          try write($0)
          returnedCount += $0.count
        }
      }
    }

    for number in numbers {
      log = nil
      try rescue.read(old.path(number), preamble: 2) { bytes, place in
        let entry = try SegmentFiles.entry(LogReader.Record(kind: .whole, bytes: bytes, place: place))
        if let next, entry.firstOffset > next, rescue.isKeeping {
          // A log without its first files is whole, as after they have expired.
          if passedGaps == rescue.gaps.count, written != nil {
            try rescue.noteGap("records before '\(place.path)' are missing")
          }
          if rescue.isKeeping { lost.append(next..<entry.firstOffset) }
        }
        guard rescue.isKeeping else { return }
        try writeRemainders(upTo: number, entry.firstOffset)
        // A write that the index lacks keeps its marks, so that opening cuts it off if its last entry is missing.
        if !isInWrite { isUnlisted = entry.firstOffset > marks.last?.offset ?? -1 }
        isInWrite = entry.isContinued
        try write(entry, isContinued: entry.isContinued && isUnlisted)
        next = entry.endOffset
        passedGaps = rescue.gaps.count
      }
    }
    try writeRemainders(upTo: .max, .max)
    if passedGaps == rescue.gaps.count, let mark = marks.last, mark.offset >= next ?? 0 {
      try rescue.noteGap("'\(old.path(mark.file))' is missing or cut short")
    }
    if passedGaps < rescue.gaps.count { lost.append((next ?? 0)..<Int.max) }
    for path in numbers.map(old.path) + [FilePath.join(directory, "index.log")] { try disk.removeTree(path) }
    for number in 0..<fileCount { try disk.rename(new.path(number), to: old.path(number)) }
    try disk.removeTree(folder)
    return (lost, returnedCount)
  }
}
