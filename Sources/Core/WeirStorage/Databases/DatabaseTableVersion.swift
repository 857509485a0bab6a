import WeirHost
import WeirLog
import WeirTables

/// A version of a table on disk. A reference to it keeps its files.
struct DatabaseTableVersion: Sendable {
  /// Of the manifest; each write adds one.
  var number = 0
  var definition: TableDefinition
  /// The partitions with rows, by path.
  var partitions = PartitionMap()
  var nextFile = 0
  var positions = WritePositions()
  /// The number of the manifest's version, if a `TableLog` follows it.
  var logBase: Int?
  /// The partitions that may have held files.
  var loggedPaths: Set<String> = []
  /// The files that only the manifest still names. A rescue needs them if the log is damaged.
  var superseded: [DatabaseFile] = []
  /// In a process without the lock: bytes that differ when the manifest or the log has changed since they were read.
  var stamp: [UInt8] = []

  /// Follows the partitions in a manifest that has a log.
  private static let logMark: FormatMark = "weirtlg1"

  /// A manifest with `weirtbl3` has no extremes, one with `weirtbl2` also names no compact files, and one with
  /// `weirtbl1` also lacks the identities of columns.
  private static let kind: FormatMark = "weirtbl4"

  var files: [DatabaseFile] { partitions.all.flatMap { $0.files } }

  /// The files that changes of partitions add and remove.
  static func files(of changes: [PartitionMap.Change]) -> (added: [DatabaseFile], removed: [DatabaseFile]) {
    let (mine, others) = (changes.flatMap { $0.new?.files ?? [] }, changes.flatMap { $0.old?.files ?? [] })
    let (own, old) = (Set(mine.map { ObjectIdentifier($0) }), Set(others.map { ObjectIdentifier($0) }))
    return (mine.filter { !old.contains(ObjectIdentifier($0)) }, others.filter { !own.contains(ObjectIdentifier($0)) })
  }

  /// Replaces the manifest and its spare copy.
  /// - Precondition: the version has left its log.
  func write(to path: String, on disk: any Disk) throws {
    precondition(loggedPaths.isEmpty && logBase ?? number == number, "a manifest names held files")
    try SpareManifest(of: path, on: disk).replace(kind: DatabaseTableVersion.kind, with: encoded)
  }

  var encoded: [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(number))
    encoder.add(UInt64(nextFile))
    definition.encode(into: &encoder)
    partitions.encode(into: &encoder)
    if logBase != nil { encoder.add(Self.logMark.bytes) }
    if !positions.isEmpty { positions.encode(into: &encoder) }
    return encoder.bytes
  }

  init(_ definition: TableDefinition) { self.definition = definition }

  /// Reads the newest version of a table, with its log.
  /// - Parameter directory: of the database.
  /// - Throws: `.io` for a manifest or a log that is missing or damaged.
  init(of table: Int, _ state: DatabaseState, in directory: String, on disk: any Disk) throws {
    try self.init(beforeLogOf: table, state, in: directory, on: disk)
    try applyLog(of: table, in: directory, on: disk)
  }

  /// Reads the version of a table's manifest, or a later one that is pending in the database's.
  init(beforeLogOf table: Int, _ state: DatabaseState, in directory: String, on disk: any Disk) throws {
    let path = Database.manifestPath(of: table, in: directory)
    guard try onDisk({ try disk.exists(path) }) else { throw FilePlace(path).missing }
    self = try ManifestFile.read(path, kind: Self.kind, orEarlier: "weirtbl1", "weirtbl2", "weirtbl3", on: disk) {
      decoder, _ in
      try DatabaseTableVersion(&decoder, of: table, in: directory, on: disk)
    }
    let pending = try state.pending[table]?.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace(FilePath.join(directory, Database.manifestName)))
      return try DatabaseTableVersion(&decoder, of: table, in: directory, on: disk)
    }
    if let pending, pending.number > number { self = pending }
  }

  private init(_ decoder: inout ByteDecoder, of table: Int, in directory: String, on disk: any Disk) throws {
    number = try decoder.count()
    nextFile = try decoder.count()
    definition = try TableDefinition(&decoder)
    var all: [DatabasePartition] = []
    for _ in 0..<(try decoder.number(UInt32.self)) {
      all.append(try DatabasePartition(&decoder, of: table, in: directory, on: disk))
    }
    partitions = PartitionMap(all)
    var ahead: ByteDecoder = decoder
    if try Self.logMark.matches(try ahead.rest(), in: decoder.next.path) {
      _ = try decoder.run(Self.logMark.bytes.count)
      logBase = number
    }
    if !decoder.isAtEnd { positions = try WritePositions(from: &decoder) }
  }
}
