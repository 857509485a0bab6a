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

  private static let kind: FormatMark = "weirtbl2"
  /// The mark of manifests whose columns have no stored identities.
  private static let earlierKind: FormatMark = "weirtbl1"
  /// The mark after the file of a delta's slots. The number of its replacing rows follows.
  private static let deltaMark: FormatMark = "weirdlt1"

  var files: [DatabaseFile] { partitions.all.flatMap { $0.files } }

  /// The files that changes of partitions add and remove.
  static func files(of changes: [PartitionMap.Change]) -> (added: [DatabaseFile], removed: [DatabaseFile]) {
    let (mine, others) = (changes.flatMap { $0.new?.files ?? [] }, changes.flatMap { $0.old?.files ?? [] })
    let (own, old) = (Set(mine.map { ObjectIdentifier($0) }), Set(others.map { ObjectIdentifier($0) }))
    return (mine.filter { !old.contains(ObjectIdentifier($0)) }, others.filter { !own.contains(ObjectIdentifier($0)) })
  }

  func write(to path: String, on disk: any Disk) throws {
    try ManifestFile.replace(path, kind: DatabaseTableVersion.kind, with: encoded, on: disk)
  }

  var encoded: [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt64(number))
    encoder.add(UInt64(nextFile))
    definition.encode(into: &encoder)
    partitions.encode(into: &encoder)
    return encoder.bytes
  }

  /// The entry of a partition in the manifest.
  static func encode(_ labels: [String], _ segments: [DatabaseSegment], version: Int) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(labels)
    encoder.add(UInt64(version))
    encoder.add(UInt32(segments.count))
    for segment in segments { encode(segment, into: &encoder) }
    return encoder.bytes
  }

  private static func encode(_ segment: DatabaseSegment, into encoder: inout ByteEncoder) {
    encoder.add(UInt64(segment.rowCount))
    encoder.add(UInt32(segment.files.count))
    for (column, file) in segment.files.sorted(by: { $0.key < $1.key }) {
      encoder.add(UInt32(column))
      encoder.add(UInt64(file.number))
      encoder.add(file.identity)
    }
    guard segment.replacingCount > 0 else { return }
    encoder.add(deltaMark.bytes)
    encoder.add(UInt64(segment.replacingCount))
  }

  init(_ definition: TableDefinition) { self.definition = definition }

  /// Reads the newest version of a table: that of its manifest, or a later one that is pending in the database's.
  /// - Parameter directory: of the database.
  /// - Throws: `.io` for a manifest that is missing or damaged.
  init(of table: Int, _ state: DatabaseState, in directory: String, on disk: any Disk) throws {
    let path = Database.manifestPath(of: table, in: directory)
    guard try onDisk({ try disk.exists(path) }) else { throw FilePlace(path).missing }
    self = try ManifestFile.read(path, kind: Self.kind, orEarlier: Self.earlierKind, on: disk) { decoder, _ in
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
      let labels = try decoder.names()
      let folder = Database.folderPath(labels, table: table, in: directory)
      let writes = try decoder.count()
      var segments: [DatabaseSegment] = []
      for _ in 0..<(try decoder.number(UInt32.self)) {
        segments.append(
          try DatabaseTableVersion.segment(&decoder) { column, file, identity in
            let path = Database.filePath(column: column, file: file, in: folder)
            return DatabaseFile(number: file, identity: identity, path: path, depth: labels.count + 1, on: disk)
          })
      }
      all.append(DatabasePartition(labels: labels, segments: segments, version: writes))
    }
    partitions = PartitionMap(all)
  }

  private static func segment(
    _ decoder: inout ByteDecoder, _ file: (_ column: Int, _ number: Int, ColumnFile.Identity) -> DatabaseFile
  ) throws -> DatabaseSegment {
    let rowCount = try decoder.count()
    var files: [Int: DatabaseFile] = [:]
    for _ in 0..<(try decoder.number(UInt32.self)) {
      let column = Int(try decoder.number(UInt32.self))
      let number = try decoder.count()
      files[column] = file(column, number, try decoder.number(UInt32.self))
    }
    var segment = DatabaseSegment(rowCount: rowCount, files: files)
    guard files[DatabaseSegment.slotsColumn] != nil else { return segment }
    let place = decoder.next
    guard try deltaMark.matches(try decoder.run(deltaMark.bytes.count), in: place.path) else {
      throw place.newer("an unknown kind of segment")
    }
    segment.replacingCount = try decoder.count()
    guard (1...max(rowCount, 1)).contains(segment.replacingCount) else {
      throw place.damaged("a segment of \(rowCount) rows replaces \(segment.replacingCount)")
    }
    return segment
  }
}
