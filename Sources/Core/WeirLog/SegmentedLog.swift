import WeirHost

/// A log in several files, so that its oldest entries can be dropped.
///
/// An entry covers a run of offsets, such as those of some rows of a table. Offsets begin at 0, have no gaps, and never
/// change. The files are `data0.log`, `data1.log`, …, each of them a `RecordLog`; a new one begins when the last has
/// `segmentBytes`. `index.log` knows where some of the entries are, and can be made anew.
///
/// One thread at a time uses it.
package final class SegmentedLog: @unchecked Sendable {
  // Unchecked: the owner sees to it that one thread uses it at a time.

  package struct Entry: Sendable, Equatable {
    package let firstOffset: Int
    /// How many offsets it covers; at least 1.
    package let count: Int
    package let bytes: [UInt8]
    /// Whether the next entry belongs to the same atomic write.
    let isContinued: Bool

    package init(firstOffset: Int, count: Int, bytes: [UInt8], isContinued: Bool = false) {
      (self.firstOffset, self.count, self.bytes) = (firstOffset, count, bytes)
      self.isContinued = isContinued
    }

    package var endOffset: Int { firstOffset + count }
  }

  package let directory: String
  private let host: (disk: any Disk, clock: any Clock)
  private let identity: UInt64
  private let segmentBytes: Int
  /// In their order, at least one.
  private var segments: [LogSegment]
  /// The last segment, to which entries are added.
  private var last: RecordLog
  private let index: LogIndex
  /// The offset that the next entry begins with.
  package private(set) var endOffset: Int
  /// Offsets that the index listed when the log was opened, and that no file has. More may be missing after the last.
  package private(set) var missingOffsets: [ClosedRange<Int>] = []
  /// The last entry that was appended since the log was opened.
  private var lastEntry: LogIndex.Mark?
  /// The entries before this offset are known to be synced.
  private var knownSyncedOffset: Int = 0
  /// Whether the next file may exist after a failed attempt to make it. It would hide further entries of the last one.
  private var isStartingSegment: Bool = false

  /// Opens a log, or makes one where there is none.
  ///
  /// - Parameters:
  ///   - identity: the same each time; tells the log from others.
  ///   - segmentBytes: a file that has so many gets no more entries.
  ///   - hasExactIndex: the index lists only synced entries, so that a power failure leaves no `missingOffsets`.
  /// - Throws: `.io` for a log that is damaged or another one.
  package init(
    _ directory: String, on disk: any Disk, clock: any Clock, identity: UInt64, segmentBytes: Int = 1 << 30,
    hasExactIndex: Bool = false
  ) throws {
    (self.directory, host, self.identity, self.segmentBytes) = (directory, (disk, clock), identity, segmentBytes)
    try onDisk { try disk.makeDurableDirectories(directory) }
    let files = SegmentFiles(directory, disk, identity)
    let index = try LogIndex(FilePath.join(directory, "index.log"), on: disk, isExact: hasExactIndex)
    let listed = index.offsets
    var segments = try files.segments()
    if segments.isEmpty { segments = [try files.make(0, startingAt: 0, clock.wallNanoseconds()).segment] }
    let numbers = segments[0].number...segments[segments.count - 1].number
    index.removeMarks { !numbers.contains($0.file) }
    (last, endOffset) = try files.open(segments[segments.count - 1], index)
    (self.segments, self.index) = (segments, index)
    guard let listed else { return }
    if (0..<firstOffset).contains(listed.lowerBound) { missingOffsets.append(listed.lowerBound...firstOffset - 1) }
    if listed.upperBound >= endOffset { missingOffsets.append(endOffset...listed.upperBound) }
  }

  /// Whether a directory has files of entries.
  package static func hasFiles(in directory: String, on disk: any Disk) throws -> Bool {
    try onDisk { try disk.list(directory) }.contains { SegmentFiles.number($0) != nil }
  }

  /// Checks that no file is missing between the others, and that the last entry of the index is there.
  /// - Throws: `.io` that names the file.
  package static func requireFiles(in directory: String, on disk: any Disk) throws {
    let files = SegmentFiles(directory, disk, 0)
    let mark = try indexMarks(in: directory, on: disk).last
    let numbers = try onDisk { try disk.list(directory) }.compactMap(SegmentFiles.number).sorted()
    if let (before, _) = zip(numbers, numbers.dropFirst()).first(where: { $0 + 1 != $1 }) {
      throw KernelError(.io, "the file '\(files.path(before + 1))' is missing")
    }
    guard let mark, try disk.status(of: files.path(mark.file))?.size ?? 0 <= mark.position.byteOffset else { return }
    throw KernelError(.io, "the file '\(files.path(mark.file))' is missing or cut short: index.log lists more rows")
  }

  static func indexMarks(in directory: String, on disk: any Disk) throws -> [LogIndex.Mark] {
    let path = FilePath.join(directory, "index.log")
    return try onDisk { try disk.exists(path) } ? try LogIndex.marks(in: path, on: disk) : []
  }

  private var files: SegmentFiles { SegmentFiles(directory, host.disk, identity) }

  /// The offset that the oldest entry begins with; `endOffset` when there is none.
  package var firstOffset: Int { segments[0].firstOffset }

  /// Whether the next entry is the first of its file.
  package var isAtStartOfFile: Bool { endOffset == segments[segments.count - 1].firstOffset }

  // MARK: Changes

  /// Adds entries with one write. A crash meanwhile leaves the first of them, up to any one.
  /// - Parameter syncs: false for entries that outlive the process, but not the machine before the next sync.
  /// - Precondition: they are `RecordLog.recordsMax` at most.
  /// - Throws: `.io`; then none was added, unless the error says that the outcome is unknown.
  package func append(_ entries: [(count: Int, bytes: [UInt8])], syncs: Bool = true) throws {
    guard let lastCount = entries.last?.count else { return }
    try prepareAppend(recordCount: entries.count)
    let first: LogIndex.Mark = mark(endOffset, at: last.position)
    var next = endOffset
    let records = entries.map { entry in
      defer { next += entry.count }
      return SegmentFiles.record(firstOffset: next, count: entry.count, entry.bytes)
    }
    try last.append(records, syncs: syncs)
    lastEntry = last.positionOfLast.map { mark(next - lastCount, at: $0) }
    finishAppend([first], upTo: next)
  }

  /// Adds a run of offsets of any size. After a crash the log has all of them, or none.
  /// - Parameter entry: returns the next entry, given the number of offsets before it in this write. Only one entry
  ///   is in memory at a time.
  /// - Precondition: the log has an exact index.
  /// - Throws: as `append`; what `entry` throws.
  package func appendAtomically(
    count: Int, syncs: Bool, _ entry: (_ first: Int) throws -> (count: Int, bytes: [UInt8])
  ) throws {
    precondition(index.isExact, "another index may list a write that a crash has cut")
    guard count > 0 else { return }
    try prepareAppend(recordCount: 1)
    let start: RecordLog.Savepoint = last.savepoint
    let end: Int = endOffset + count
    var marks: [LogIndex.Mark] = []
    var next: Int = endOffset
    do {
      while next < end {
        let part: (count: Int, bytes: [UInt8]) = try entry(next - endOffset)
        let isLast: Bool = next + part.count == end
        marks.append(mark(next, at: last.position))
        let record = SegmentFiles.record(firstOffset: next, count: part.count, part.bytes, isContinued: !isLast)
        try last.append([record], syncs: syncs && isLast)
        next += part.count
      }
    } catch {
      // Entries that the disk keeps count for nothing without the last one.
      try? last.removeRecords(after: start)
      throw error
    }
    lastEntry = marks.last
    finishAppend(marks, upTo: end)
  }

  private func mark(_ offset: Int, at position: LogPosition) -> LogIndex.Mark {
    LogIndex.Mark(offset: offset, file: segments[segments.count - 1].number, position: position)
  }

  private func prepareAppend(recordCount: Int) throws {
    if last.byteCount >= segmentBytes || isStartingSegment { try startSegment() }
    // The record log would sync by itself, which the index would not notice.
    if last.isBroken || last.unsyncedCount + recordCount > RecordLog.recordsMax { try sync() }
    noteSync(upTo: syncedOffset)
  }

  private func finishAppend(_ marks: [LogIndex.Mark], upTo end: Int) {
    for mark in marks { index.note(mark) }
    endOffset = end
    index.store(before: syncedOffset)
    // The next file says until when this one was written to. Where the disk refuses it, the next entry asks again.
    if last.byteCount >= segmentBytes { do { try startSegment() } catch {} }
  }

  /// Returns when all entries have reached the disk.
  /// - Throws: `.io`; the entries stay in the log.
  package func sync() throws {
    try last.sync()
    index.store()
  }

  /// The entries before this offset have reached the disk.
  package var syncedOffset: Int { last.unsyncedCount == 0 ? endOffset : knownSyncedOffset }

  /// Syncs the present entries without the owner's lock: earlier files are synced already. `noteSync` follows.
  package var fileSync: FileSync { last.fileSync }

  /// - Parameter offset: the value of `endOffset` before a sync that has succeeded.
  package func noteSync(upTo offset: Int) {
    knownSyncedOffset = max(knownSyncedOffset, offset)
    index.store(before: offset)
  }

  /// Puts the last entry into the index, so that the next opening notices a file that was cut.
  /// - Precondition: with an exact index, all entries are synced.
  package func markEnd() {
    if let mark = lastEntry { index.note(mark, isFinal: true) }
    index.store()
  }

  /// Begins a new file, so that all present entries can be dropped.
  /// - Throws: `.io`
  package func startSegment() throws {
    try sync()
    let number = segments[segments.count - 1].number + 1
    isStartingSegment = true
    let (segment, log) = try files.make(number, startingAt: endOffset, host.clock.wallNanoseconds())
    isStartingSegment = false
    segments.append(segment)
    last = log
  }

  /// Drops the files whose entries are all below an offset. The last file stays.
  /// - Throws: `.io`; then some of them may be there.
  package func dropFiles(below offset: Int) throws {
    while segments.count > 1, segments[1].firstOffset <= offset { try dropFirst() }
  }

  /// Drops the files that were written to last before a moment. The last file stays.
  /// - Parameter time: nanoseconds since 1970 UTC.
  /// - Throws: `.io`; then some of them may be there.
  package func dropFiles(endedBefore time: Int64) throws {
    while segments.count > 1, segments[1].startTime < time { try dropFirst() }
  }

  private func dropFirst() throws {
    // The marks go first, or the file would look lost.
    let number = segments[0].number
    index.removeMarks { $0.file == number }
    if lastEntry?.file == number { lastEntry = nil }
    try files.remove(segments[0])
    segments.removeFirst()
  }

  // MARK: Reading

  /// Calls `body` with the entries from the one that covers an offset on, as long as it answers true.
  /// - Precondition: `offset` is not below `firstOffset`.
  /// - Throws: `.io`; what `body` throws.
  package func read(from offset: Int, _ body: (Entry) throws -> Bool) throws {
    precondition(offset >= firstOffset, "the entries below \(firstOffset) were dropped")
    var (next, goesOn) = (offset, true)
    for (place, segment) in segments.enumerated() where goesOn {
      let end = place + 1 < segments.count ? segments[place + 1].firstOffset : endOffset
      guard end > next else { continue }
      try files.read(segment, from: next, index) { entry, _ in
        next = entry.endOffset
        goesOn = try body(entry)
        return goesOn && next < end
      }
      guard !goesOn || next == end else {
        throw FilePlace(files.path(segment.number)).damaged("the entries from \(next) to \(end) are missing")
      }
    }
  }
}
