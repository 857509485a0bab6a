import WeirHost
import WeirLog
import WeirStorage

/// The positions of the writers of a persisted stream table. An entry of its log has those that it changes. The file
/// `positions` has all of them at one offset, so that opening reads only the later entries, and retention loses none.
struct StreamPositions {
  /// The first byte of an entry that has positions before its rows.
  static let entryKind: UInt8 = 2
  private static let mark: FormatMark = "weirsps1"
  private static let bytesBetweenSaves: Int = 1 << 26

  private(set) var all: WritePositions = WritePositions()
  /// Whether the file should be replaced.
  private(set) var isDue: Bool = false
  private let path: String
  private let disk: any Disk
  private var hasFile: Bool
  private var byteCount: Int = 0

  /// - Throws: `.io`
  init(of log: SegmentedLog, on disk: any Disk) throws {
    let path: String = Self.path(in: log.directory)
    self.path = path
    self.disk = disk
    hasFile = try onDisk { try disk.exists(path) }
    guard hasFile else { return }
    var first: Int = log.firstOffset
    do {
      let (offset, saved): (Int, WritePositions) = try Self.read(path, on: disk)
      if offset <= log.endOffset {
        first = max(first, offset)
        all = saved
      }
    } catch  where ErrorCause.of(error) == .corruption {
      // The entries have the positions of all rows that retention has left.
    }
    isDue = first < log.endOffset
    var found: WritePositions = all
    try log.read(from: first) { entry in
      guard entry.bytes.first == Self.entryKind else { return true }
      try entry.bytes.withUnsafeBytes { bytes in
        var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(log.directory))
        _ = try decoder.number(UInt8.self)
        found.merge(try WritePositions(from: &decoder))
      }
      return true
    }
    all = found
  }

  private static func path(in directory: String) -> String { FilePath.join(directory, "positions") }

  private static func read(_ path: String, on disk: any Disk) throws -> (Int, WritePositions) {
    try ManifestFile.read(path, kind: mark, on: disk) { (try $0.count(), try WritePositions(from: &$0)) }
  }

  private static func write(_ positions: WritePositions, at offset: Int, to path: String, on disk: any Disk) throws {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(UInt64(offset))
    positions.encode(into: &encoder)
    try ManifestFile.replace(path, kind: mark, with: encoder.bytes, on: disk)
  }

  /// Called before an entry with positions is written. A table without the file has no such entry.
  mutating func prepare(_ log: SegmentedLog) throws { if !hasFile { try save(log) } }

  /// Called after each write.
  mutating func add(_ positions: WritePositions, byteCount added: Int, to log: SegmentedLog) {
    all.merge(positions)
    byteCount += added
    if hasFile, byteCount >= Self.bytesBetweenSaves || log.isAtStartOfFile { isDue = true }
  }

  mutating func save(_ log: SegmentedLog) throws {
    try log.sync()
    try Self.write(all, at: log.endOffset, to: path, on: disk)
    hasFile = true
    isDue = false
    byteCount = 0
  }

  // MARK: Checks

  static func verify(in directory: String, on disk: any Disk) throws {
    if try disk.exists(path(in: directory)) { _ = try read(path(in: directory), on: disk) }
  }

  /// Makes the next opening read all entries, whose offsets a rescue may change.
  static func reset(in directory: String, on disk: any Disk) throws {
    if try disk.exists(path(in: directory)) { try write(WritePositions(), at: 0, to: path(in: directory), on: disk) }
  }
}
