import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// The small writes to a table since its manifest, such as `1.57.table-changes` after version 57 of table 1.
///
/// A record has the next version of the partitions that a write changes, and the bytes of their new files. So a write
/// takes one sync. These files are *held* in memory until the next manifest, which first stores those that still count.
/// The table's lock for publishing guards the object.
final class TableLog: @unchecked Sendable {
  /// The files of one write that a record may have.
  static let heldBytesMax: Int = 512 << 10
  /// Whoever opens the table reads the whole log.
  private static let bytesMax: Int = 4 << 20
  /// Each open log takes a file descriptor.
  private static let openCountMax: Int = 32
  private static let blockBytes: Int = 4096
  private static let suffix: String = ".table-changes"

  private let records: RecordLog
  private let home: DatabaseHome
  /// The room that the held files of the newest version need on the disk.
  private var heldBytes: Int = 0

  /// Makes a durable log without records.
  /// - Returns: nil if too many tables have one.
  init?(of table: Int, after version: Int, in database: Database) throws {
    guard database.home.openLogCount.load(ordering: .relaxed) < Self.openCountMax else { return nil }
    let path: String = Self.path(of: table, after: version, in: database.path)
    records = try RecordLog.create(path, on: database.disk, identity: UInt64(version))
    try onDisk { try database.disk.syncDirectory(database.path) }
    home = database.home
    home.openLogCount.add(1, ordering: .relaxed)
  }

  deinit { home.openLogCount.subtract(1, ordering: .relaxed) }

  var isFull: Bool { max(records.byteCount, heldBytes) > Self.bytesMax }
  var path: String { records.path }
  /// After an error: whether the record may be there all the same.
  var isBroken: Bool { records.isBroken }

  static func path(of table: Int, after version: Int, in directory: String) -> String {
    FilePath.join(directory, "\(table).\(version)\(suffix)")
  }

  /// The number of the table; nil for a file that is no log.
  static func table(ofFile name: String) -> Int? {
    guard name.hasSuffix(suffix) else { return nil }
    let numbers: [Int?] = name.dropLast(suffix.count).split(separator: ".").map { Int($0) }
    return numbers.count == 2 && numbers[1] != nil ? numbers[0] : nil
  }

  /// - Precondition: the step removes no partition, keeps the definition, and adds only held files.
  func append(_ step: DatabaseTable.Step) throws {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(UInt64(step.next.nextFile))
    encoder.add(UInt32(step.changed.count))
    for change in step.changed { encoder.add(change.new?.encoded ?? []) }
    let added: [(number: Int, bytes: [UInt8])] = Self.heldFiles(of: step.added)
    encoder.add(UInt32(added.count))
    for (number, bytes) in added {
      encoder.add(UInt64(number))
      encoder.add(UInt64(bytes.count))
      encoder.add(bytes)
    }
    if !step.next.positions.isEmpty { step.next.positions.encode(into: &encoder) }
    try records.append(encoder.bytes)
    for file in added { heldBytes += (file.bytes.count / Self.blockBytes + 1) * Self.blockBytes }
    for file in Self.heldFiles(of: step.removed) {
      heldBytes -= (file.bytes.count / Self.blockBytes + 1) * Self.blockBytes
    }
    // A new partition needs its directories.
    for (old, new) in step.changed where old == nil { heldBytes += ((new?.labels.count ?? 0) + 1) * Self.blockBytes }
    // The smallest reserve has room for some files beside its manifests.
    home.reserve.cover(heldBytes: heldBytes - 16 * Self.blockBytes)
  }

  /// Bytes that differ after each record: the size of a log, and its last sector.
  static func end(of path: String, on disk: any Disk) throws(HostError) -> [UInt8] {
    guard let size = try disk.status(of: path)?.size else { return [] }
    let file: any OpenFile = try disk.open(path, .read)
    let tail: MappedFile? = try MappedFile(reading: max(0, size - blockBytes)..<size, of: file)
    return Array(String(size).utf8) + withExtendedLifetime(tail) { tail.map { Array($0.bytes) } ?? [] }
  }

  private static func heldFiles(of columns: [DatabaseFile]) -> [(number: Int, bytes: [UInt8])] {
    var found: [Int: [UInt8]] = [:]
    for column in columns where found[column.stored.number] == nil { found[column.stored.number] = column.stored.held }
    return found.keys.sorted().map { ($0, found[$0] ?? []) }
  }
}

extension DatabaseTableVersion {
  /// Applies the log that follows this version's manifest.
  /// - Throws: `.io` for a missing or damaged log. The version then has the records before the damage.
  @_optimize(size)
  mutating func applyLog(of table: Int, in directory: String, on disk: any Disk) throws {
    guard let base = logBase else { return }
    let path: String = TableLog.path(of: table, after: base, in: directory)
    guard try onDisk({ try disk.exists(path) }) else { throw FilePlace(path).missing }
    var held: [Int: [UInt8]] = [:]
    defer {
      let files: [PartitionFile] = loggedFiles
      for file in files { if let bytes = held[file.number] { file.hold(bytes) } }
      let numbers: Set<Int> = Set(files.map { $0.number })
      superseded.removeAll { numbers.contains($0.stored.number) }
    }
    try RecordLog.look(path, on: disk, identity: UInt64(base)) { record, place in
      var decoder: ByteDecoder = ByteDecoder(record, at: place)
      number += 1
      nextFile = try decoder.count()
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let partition: DatabasePartition = try DatabasePartition(&decoder, of: table, in: directory, on: disk)
        if loggedPaths.insert(partition.path).inserted { superseded += partitions[partition.path]?.files ?? [] }
        partitions[partition.path] = partition
      }
      for _ in 0..<(try decoder.number(UInt32.self)) {
        let file: Int = try decoder.count()
        held[file] = Array(try decoder.run(try decoder.count()))
      }
      positions = decoder.isAtEnd ? WritePositions() : try WritePositions(from: &decoder)
    }
  }

  private var loggedFiles: [PartitionFile] {
    loggedPaths.sorted().flatMap { partitions[$0]?.storedFiles.map { $0.file } ?? [] }
  }

  /// Makes the held files durable, so that the version needs no log.
  @_optimize(size)
  mutating func leaveLog(on disk: any Disk) throws {
    let files: [PartitionFile] = loggedFiles.filter { $0.held != nil }
    var directories: Set<String> = []
    do {
      for file in files {
        try file.writeHeldBytes()
        directories.formUnion(file.folder.pathsFromDatabase)
      }
      if !files.isEmpty { try onDisk { try disk.sync(files.map(\.path) + directories.sorted()) } }
    } catch {
      // A full disk needs the room for another statement.
      for file in files { file.remove() }
      throw error
    }
    for file in files { file.hold(nil) }
    logBase = nil
    loggedPaths = []
    superseded = []
  }
}
