import WeirHost
import WeirLog
import WeirTables

/// Keeps the last offset that the handler of a subscription has taken, for those who go on from there.
package protocol OffsetStore: AnyObject, Sendable {
  /// Nil before there is one.
  var offset: Int? { get }
  /// The Raft group whose log has the offset; nil for a file.
  var groupID: Int? { get }
  /// - Throws: when the offset may not be kept.
  func store(_ offset: Int) throws
  /// Called when a subscription has begun.
  /// - Parameter offset: of the first row that its handler will get.
  /// - Throws: as `store`.
  func begin(at offset: Int) throws
}

extension OffsetStore {
  package var groupID: Int? { nil }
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
  private(set) var offset: Int?

  private static let sectorBytes = 512
  private static let recordBytes = 20
  /// This version writes no mark. A later one begins the file with it.
  private static let mark: FormatMark = "weiroff1"

  /// - Parameter syncs: whether an offset is to outlive the machine, and not the process alone.
  /// - Throws: `.io`
  init(_ topic: String, in directory: String, on disk: any Disk, syncs: Bool) throws {
    try onDisk { try disk.makeDirectories(directory) }
    let path = TopicOffset.path(topic, directory)
    file = try onDisk { try disk.open(path, .readWrite) }
    if syncs { try onDisk { try disk.makeDurableDirectories(directory) } }
    unsyncedDisk = syncs ? nil : disk
    let latest = try TopicOffset.read(path, disk)
    (offset, writeCount, self.syncs) = (latest?.offset, latest?.writeCount ?? 0, syncs)
  }

  private static let fileEnding = ".offset"

  private static func fileName(_ topic: String) -> String {
    topic.split(separator: "/", omittingEmptySubsequences: false).joined(separator: ",")
  }

  private static func path(_ topic: String, _ directory: String) -> String {
    FilePath.join(directory, fileName(topic) + fileEnding)
  }

  /// Nil where no offset is stored.
  static func stored(_ topic: String, in directory: String, on disk: any Disk) throws -> Int? {
    let path = path(topic, directory)
    guard try onDisk({ try disk.exists(path) }) else { return nil }
    return try read(path, disk)?.offset
  }

  /// - Returns: false when there was none.
  @discardableResult
  static func remove(_ topic: String, in directory: String, on disk: any Disk) throws -> Bool {
    let path = path(topic, directory)
    return try onDisk {
      guard try disk.exists(path) else { return false }
      try disk.remove(path)
      try disk.syncCommit(in: directory)
      return true
    }
  }

  /// Replaces a stored offset, unless it was changed or removed.
  /// - Parameter old: -1 for a file without an offset.
  static func advance(_ topic: String, from old: Int, to new: Int, in directory: String, on disk: any Disk) throws {
    let path = path(topic, directory)
    guard try onDisk({ try disk.exists(path) }), try read(path, disk)?.offset ?? -1 == old else { return }
    try TopicOffset(topic, in: directory, on: disk, syncs: true).store(new)
  }

  func sync() throws {
    guard !syncs else { return }
    try onDisk {
      try file.sync()
      try unsyncedDisk?.makeDurableDirectories(FilePath.parent(of: file.path))
    }
    unsyncedDisk = nil
  }

  /// Removes the offsets of all subscriptions of a table: one that gets its name counts its rows anew.
  /// - Parameter topic: that of a subscription without an action name.
  static func removeAll(ofTable topic: String, in directory: String, on disk: any Disk) throws {
    for topic in try topics(ofTable: topic, directory, disk) { try remove(topic, in: directory, on: disk) }
  }

  /// Lowers the offsets of a table's subscriptions to its last row on disk. A handler may have got rows that a crash
  /// kept from the disk; new rows take their offsets, and have to be delivered.
  /// - Parameter end: the offset of the table's next row.
  static func cutAll(ofTable topic: String, below end: Int, in directory: String, on disk: any Disk) throws {
    for topic in try topics(ofTable: topic, directory, disk) {
      guard let offset = try stored(topic, in: directory, on: disk), offset >= end else { continue }
      // Synced before the first new row is, or another crash would make the old offset look valid.
      try TopicOffset(topic, in: directory, on: disk, syncs: true).store(end - 1)
    }
  }

  /// The topics of a table that have a file, with commas in place of slashes.
  private static func topics(ofTable topic: String, _ directory: String, _ disk: any Disk) throws -> [String] {
    let own = fileName(topic)
    let files = try onDisk { try disk.exists(directory) ? try disk.list(directory) : [] }
    return files.filter { $0.hasSuffix(fileEnding) }.map { String($0.dropLast(fileEnding.count)) }
      .filter { $0 == own || $0.hasPrefix(own + ",") }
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
    self.offset = offset
  }
}
