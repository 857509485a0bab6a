import WeirHost
import WeirLog
import WeirTables

/// Keeps the last offset that the handler of a subscription has taken, for those who go on from there.
package protocol OffsetStore: AnyObject, Sendable {
  /// Nil before there is one.
  var offset: Int? { get }
  /// The Raft group whose log has the offset; nil for a file.
  var groupID: Int? { get }
  /// Where that group keeps the journal of the subscription; nil for a file, and on a node that does not lead.
  var journalPlace: (disk: GroupDisk, directory: String)? { get }
  /// - Throws: when the offset may not be kept.
  func store(_ offset: Int) throws
  /// Called when a subscription has begun.
  /// - Parameter offset: of the first row that its handler will get.
  /// - Throws: as `store`.
  func begin(at offset: Int) throws
}

extension OffsetStore {
  package var groupID: Int? { nil }
  package var journalPlace: (disk: GroupDisk, directory: String)? { nil }
  package func begin(at offset: Int) {}
}

/// The last offset that the handler of a subscription has taken, kept for later runs.
///
/// The file has two sectors, which are written in turn, so that a crash leaves one of them whole.
final class TopicOffset: OffsetStore, @unchecked Sendable {
  // Unchecked: its `SubscriptionProgress` lets one task use it at a time.
  private let file: any OpenFile
  private let syncs: Bool
  /// The disk on which the name of the file has yet to be synced.
  private var unsyncedDisk: (any Disk)?
  private var writeCount: UInt64
  /// After a failed sync, the next one takes the offset only if it is written again.
  private var hasFailedSync: Bool = false
  /// The number in the file; -1 for none. It differs from `offset` after `cut`.
  private(set) var version: Int
  private(set) var offset: Int?

  private static let sectorBytes = 512
  private static let recordBytes = 20
  /// This version writes no mark. A later one begins the file with it.
  private static let mark: FormatMark = "weiroff1"

  /// - Parameter syncs: whether an offset is to outlive the machine, and not the process alone.
  /// - Throws: `.io`
  init(at path: String, on disk: any Disk, syncs: Bool) throws {
    let directory: String = FilePath.parent(of: path)
    try onDisk { try disk.makeDirectories(directory) }
    file = try onDisk { try disk.open(path, .readWrite) }
    if syncs { try onDisk { try disk.makeDurableDirectories(directory) } }
    unsyncedDisk = syncs ? nil : disk
    let latest = try TopicOffset.read(path, disk)
    (offset, writeCount, self.syncs) = (TopicOffset.shown(latest?.offset), latest?.writeCount ?? 0, syncs)
    version = latest?.offset ?? -1
  }

  static let fileEnding = ".offset"

  /// Nil for a file that has never been written.
  static func stored(in path: String, on disk: any Disk) throws -> Int? { shown(try read(path, disk)?.offset) }

  /// Stands for a removed offset whose rows the snapshots of engines have counted. An engine that resumes such a
  /// snapshot brings the offset back.
  static let leftToSnapshots = -2

  static func version(in path: String, on disk: any Disk) throws -> Int { try read(path, disk)?.offset ?? -1 }

  private static let cutOffsetBits: Int = 47

  private static func shown(_ version: Int?) -> Int? {
    guard let version, version <= leftToSnapshots else { return version }
    return version == leftToSnapshots ? nil : (~version & (1 << cutOffsetBits - 1)) - 1
  }

  /// Lowers the offset, because the table has lost rows. The file gets a negative number with the count of its writes
  /// above the offset. No earlier checkpoint has seen that number, so none takes the cut for its unfinished commit.
  func cut(below end: Int) throws { try store(~(Int(writeCount & 0x7FFF | 0x8000) << Self.cutOffsetBits | end)) }

  func sync() throws {
    guard !syncs else { return }
    if hasFailedSync, writeCount > 0 { try store(version) }
    hasFailedSync = true
    try onDisk {
      try file.sync()
      hasFailedSync = false
      try unsyncedDisk?.makeDurableDirectories(FilePath.parent(of: file.path))
    }
    unsyncedDisk = nil
  }

  /// Checks a file if it is one of these. One that has never been written has no bytes but zeros.
  static func verify(_ path: String, on disk: any Disk) throws {
    guard path.hasSuffix(fileEnding), try read(path, disk) == nil else { return }
    guard try disk.contents(of: path).contains(where: { $0 != 0 }) else { return }
    throw FilePlace(path).damaged("the checksum of its offset differs")
  }

  private static func read(_ path: String, _ disk: any Disk) throws -> (offset: Int, writeCount: UInt64)? {
    let bytes = try onDisk { try disk.contents(of: path) }
    try mark.matches(bytes, in: path)
    let records = [0, sectorBytes].compactMap { start -> (offset: Int, writeCount: UInt64)? in
      guard start + recordBytes <= bytes.count else { return nil }
      let record = Array(bytes[start..<start + recordBytes])
      return record.withUnsafeBytes { record -> (offset: Int, writeCount: UInt64)? in
        let number = { (place: Int) in
          UInt64(littleEndian: record.loadUnaligned(fromByteOffset: place, as: UInt64.self))
        }
        let sum = UInt32(littleEndian: record.loadUnaligned(fromByteOffset: 16, as: UInt32.self))
        let content = UnsafeRawBufferPointer(rebasing: record[..<16])
        guard number(0) > 0, Checksum.of(content) == sum else { return nil }
        return (Int(truncatingIfNeeded: number(8)), number(0))
      }
    }
    return records.max { $0.writeCount < $1.writeCount }
  }

  /// - Throws: `.io`; then the offset on disk is this one or the one before.
  func store(_ offset: Int) throws {
    writeCount += 1
    var encoder = ByteEncoder()
    encoder.add(writeCount)
    encoder.add(Int64(offset))
    encoder.add(Checksum.of(encoder.bytes))
    try onDisk {
      try file.write(encoder.bytes, at: Int(writeCount % 2) * TopicOffset.sectorBytes)
      if syncs { try file.sync() }
    }
    self.offset = TopicOffset.shown(offset)
    version = offset
  }
}
