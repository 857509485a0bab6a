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

    package init(firstOffset: Int, count: Int, bytes: [UInt8]) {
      (self.firstOffset, self.count, self.bytes) = (firstOffset, count, bytes)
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
  /// The last entry that was appended since the log was opened or cut.
  private var lastEntry: LogIndex.Mark?
  /// The entries before this offset are known to be synced.
  private var knownSyncedOffset: Int = 0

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
  /// - Throws: `.io`; then none was added.
  package func append(_ entries: [(count: Int, bytes: [UInt8])], syncs: Bool = true) throws {
    if last.byteCount >= segmentBytes { try startSegment() }
    let position = last.position
    knownSyncedOffset = syncedOffset
    var next = endOffset
    let records = entries.map { entry in
      defer { next += entry.count }
      return SegmentFiles.record(firstOffset: next, count: entry.count, entry.bytes)
    }
    try last.append(records, syncs: syncs)
    let file = segments[segments.count - 1].number
    if let count = entries.last?.count {
      // A record log also syncs by itself, before it gets too many unsynced records.
      if last.unsyncedCount == records.count { index.store() }
      index.note(endOffset, at: position, in: file)
      if syncs { index.store() }
      lastEntry = last.positionOfLast.map { LogIndex.Mark(offset: next - count, file: file, position: $0) }
    }
    endOffset = next
    // The next file says until when this one was written to. Where the disk refuses it, the next entry asks again.
    if last.byteCount >= segmentBytes { do { try startSegment() } catch {} }
  }

  /// Returns when all entries have reached the disk.
  /// - Throws: `.io`; then nothing can be added any more.
  package func sync() throws {
    try last.sync()
    index.store()
  }

  /// The entries before this offset have reached the disk.
  package var syncedOffset: Int { last.unsyncedCount == 0 ? endOffset : knownSyncedOffset }

  /// Syncs the present entries without the owner's lock: earlier files are synced already. `noteSync` follows.
  package var fileSync: FileSync { last.fileSync }

  /// - Precondition: no entry was removed since `endOffset` had this value.
  package func noteSync(upTo offset: Int) {
    knownSyncedOffset = max(knownSyncedOffset, offset)
    index.store(before: offset)
  }

  /// Puts the last entry into the index, so that the next opening notices a file that was cut.
  /// - Precondition: with an exact index, all entries are synced.
  package func markEnd() {
    if let mark = lastEntry { index.note(mark.offset, at: mark.position, in: mark.file, isFinal: true) }
    index.store()
  }

  /// Begins a new file, so that all present entries can be dropped.
  /// - Throws: `.io`
  package func startSegment() throws {
    try sync()
    let number = segments[segments.count - 1].number + 1
    let (segment, log) = try files.make(number, startingAt: endOffset, host.clock.wallNanoseconds())
    segments.append(segment)
    last = log
  }

  /// Removes all entries from an offset on, with which one of them begins.
  /// - Precondition: `offset` is not below `firstOffset`.
  /// - Throws: `.io`; then some of them may be there.
  package func removeEntries(from offset: Int) throws {
    precondition(offset >= firstOffset, "the entries below \(firstOffset) were dropped")
    guard offset < endOffset else { return }
    index.removeMarks { $0.offset >= offset }
    lastEntry = nil
    // The latest file goes first, so that no crash leaves a gap.
    while segments.count > 1, let segment = segments.last, segment.firstOffset >= offset {
      try files.remove(segment)
      segments.removeLast()
    }
    let segment = segments[segments.count - 1]
    (last, endOffset) = try files.open(segment, index)
    guard offset < endOffset else { return }
    // Opening has marked entries again.
    index.removeMarks { $0.offset >= offset }
    var position = segment.start
    try files.read(segment, from: offset, index) { entry, found in
      precondition(entry.firstOffset == offset, "no entry begins with \(offset)")
      position = found
      return false
    }
    try last.removeRecords(behind: position)
    endOffset = offset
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
