import WeirHost
import WeirLog
import WeirStorage

/// The directory of a `PipelineJournal`: a `SegmentedLog` whose records have the id of the writer and some entries. It
/// is made by the first write. One task uses it at a time.
package final class JournalFiles {
  package static let ending: String = ".rounds"
  private static let mark: FormatMark = "weirjrn1"
  private static let fileBytes: Int = 1 << 20

  let directory: String
  private let host: Host
  private var log: SegmentedLog?
  /// The records that a replay may need, oldest first.
  private var records: [(offset: Int, reach: Int, byteCount: Int)] = []
  private(set) var byteCount: Int = 0
  /// Whether `read` has found an answer, also one of a round that a later entry has replaced.
  private(set) var hadAnswers: Bool = false

  /// Whether a whole file may be needless.
  var isLong: Bool { byteCount > Self.fileBytes }

  init(_ directory: String, on host: Host) {
    self.directory = directory
    self.host = host
  }

  private func opened() throws -> SegmentedLog {
    let present: SegmentedLog =
      try log ?? SegmentedLog(directory, on: host.disk, clock: host.clock, identity: 0, segmentBytes: Self.fileBytes)
    log = present
    return present
  }

  /// Syncs and reads what an earlier run has left.
  /// - Parameter reach: as `JournalEntry.reach`.
  /// - Returns: the writer, which is nil without a record, and the rounds.
  func read(reach: (JournalEntry) -> Int) throws -> (writer: UInt64?, rounds: [RecordedRound]) {
    guard try onDisk({ try host.disk.exists(directory) }) else { return (nil, []) }
    var writer: UInt64?
    var rounds: [RecordedRound] = []
    try forEachRecord { record, id, entries in
      writer = id
      if entries.contains(where: { $0.kind == .answer }) { hadAnswers = true }
      for entry in entries { rounds.add(entry) }
      note(record.firstOffset, reach: rounds.last.map { reach($0.start) } ?? 0, byteCount: record.bytes.count)
    }
    return (writer, rounds)
  }

  private func forEachRecord(_ body: (SegmentedLog.Entry, _ writer: UInt64, [JournalEntry]) -> Void) throws {
    let log: SegmentedLog = try opened()
    try log.read(from: log.firstOffset) { record in
      try record.bytes.withUnsafeBytes { bytes in
        var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(directory))
        guard try Self.mark.matches(try decoder.run(Self.mark.bytes.count), in: directory) else {
          throw decoder.next.damaged("it is no journal of a pipeline")
        }
        let writer: UInt64 = try decoder.number()
        var entries: [JournalEntry] = []
        while !decoder.isAtEnd { entries.append(try JournalEntry(from: &decoder)) }
        body(record, writer, entries)
      }
      return true
    }
  }

  /// Replaces all files by one without the rounds that a durable checkpoint has passed. The last of these stays without
  /// its answers, because a start needs its number. A crash may leave both versions: a round then replaces its copy.
  /// - Returns: the reach of the first round that still has an answer; nil for none.
  func rewrite(after passed: Int, of writer: UInt64, reach: (JournalEntry) -> Int) throws -> Int? {
    guard log != nil else { return nil }
    try drop(through: passed)
    var (entries, rounds): ([JournalEntry], [RecordedRound]) = ([], [])
    try forEachRecord { entries += $2 }
    for entry in entries where entry.kind.beginsRound { rounds.add(entry) }
    let open: ArraySlice<RecordedRound> = rounds.drop { reach($0.start) <= passed }
    let first: Int = rounds.isEmpty ? .max : rounds[max(open.startIndex - 1, 0)].start.round
    let firstOpen: Int = open.first?.start.round ?? .max
    entries.removeAll { $0.round < ($0.kind == .answer ? firstOpen : first) }
    if let last = rounds.last, !entries.isEmpty { entries[0].reach = reach(last.start) }
    let log: SegmentedLog = try opened()
    let end: Int = log.endOffset
    if !log.isAtStartOfFile { try log.startSegment() }
    try append(entries[...], of: writer)
    try log.dropFiles(below: end)
    records.removeFirst(records.count - 1)
    byteCount = records[0].byteCount
    let answered: Int = entries.first { $0.kind == .answer }?.round ?? .max
    return open.first { $0.start.round >= answered }.map { reach($0.start) }
  }

  private func note(_ offset: Int, reach: Int, byteCount: Int) {
    records.append((offset, reach, byteCount))
    self.byteCount += byteCount
  }

  /// Returns when the entries are durable.
  func append(_ entries: ArraySlice<JournalEntry>, of writer: UInt64) throws {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.reserveCapacity(16 + 32 * entries.count)
    encoder.add(Self.mark.bytes)
    encoder.add(writer)
    var reach: Int = 0
    for index in entries.indices {
      entries[index].encode(into: &encoder)
      reach = max(reach, entries[index].reach)
    }
    let log: SegmentedLog = try opened()
    try log.append([(1, encoder.bytes)])
    note(log.endOffset - 1, reach: reach, byteCount: encoder.bytes.count)
  }

  /// Removes the files whose entries a durable checkpoint has passed.
  func drop(through reach: Int) throws {
    guard let log else { return }
    let count: Int = records.prefix { $0.reach <= reach }.count
    try log.dropFiles(below: count < records.count ? records[count].offset : log.endOffset)
    byteCount -= records[..<count].reduce(0) { $0 + $1.byteCount }
    records.removeFirst(count)
  }

  /// Removes the directory. The rename makes that one step.
  func remove() throws {
    log = nil
    records = []
    byteCount = 0
    let disk: any Disk = host.disk
    let dropped: String = directory.dropLast(Self.ending.count) + ".gone"
    try onDisk {
      if try disk.exists(dropped) { try disk.removeTree(dropped) }
      guard try disk.exists(directory) else { return }
      try disk.rename(directory, to: dropped)
      try disk.syncCommit(in: FilePath.parent(of: directory))
      try disk.removeTree(dropped)
    }
  }

  func close() { log = nil }

  /// Checks the journals in a folder. A rescue removes a damaged one, so the next start may repeat results.
  package static func check(in folder: String, _ check: HomeCheck) throws {
    for path in try check.disk.paths(in: folder, of: .directory) where path.hasSuffix(ending) {
      check.cover(path)
      try check.attempt(of: "the journal \(FilePath.name(of: path))") {
        if try SegmentedLog.hasFiles(in: path, on: check.disk) { try SegmentedLog.verify(in: path, on: check.disk) }
      } rescue: {
        try $0.leaveOut(path, consequence: "lost, so its pipeline may repeat its last results")
      }
    }
  }
}
