import WeirHost
import WeirLog
import WeirTables

/// The entry of one partition in a backup.
package struct PartitionCopy: Sendable {
  /// The path of the partition, such as `20180801/Key0`; empty for a table that is not partitioned.
  package let path: String
  package let rowCount: Int
  /// The version of the partition in its table.
  package let version: Int
  /// The time of the backup, in nanoseconds since 1970 UTC.
  package let time: Int64
  /// The number in the name of the file with the rows.
  let file: Int
  /// The columns of the table that the copy was read from.
  var columns: [DatabaseColumn]
  /// Whether the identities of `columns` were recorded with the copy. Otherwise they are a guess.
  var hasIdentities = false
  /// Whether the copy has all rows and columns of its partition. A query may select fewer.
  var isComplete = true
  /// The partition's entry in the manifest of its table, which has the checksums of its files. While the entry stays
  /// equal, a later backup does not read the partition. Empty for the rows of a query.
  var stamp: [UInt8] = []
}

/// The manifest of one table in a backup: its definition, its database, and its copied partitions.
struct BackupList {
  let name: String
  var definition: TableDefinition
  /// The database at the latest backup of this table.
  var origin: DatabaseState
  var copies: [String: PartitionCopy] = [:]
  var nextFile = 0
  /// Whether the backup was made of the whole table, so that a partition without a copy was empty.
  var isWhole = false

  private static let kind: FormatMark = "weirbkt2"
  /// The mark of lists without identities of columns, `origin` and `isWhole`.
  private static let earlierKind: FormatMark = "weirbkt1"

  private struct Flags: OptionSet {
    let rawValue: UInt8
    static let hasIdentities = Flags(rawValue: 1)
    static let isComplete = Flags(rawValue: 2)
    /// The columns follow, because they differ from those of the previous copy.
    static let hasOwnColumns = Flags(rawValue: 4)
  }

  init(_ name: String, _ definition: TableDefinition, origin: DatabaseState) {
    self.name = name
    self.definition = definition
    self.origin = origin
  }

  var copiesByPath: [PartitionCopy] { copies.values.sorted { $0.path < $1.path } }

  // MARK: Writing

  /// Returns the bytes of the file.
  func framed() throws -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(name)
    definition.encode(into: &encoder)
    encoder.add(UInt64(nextFile))
    encoder.add(UInt32(copies.count))
    var previous = definition.columns
    for copy in copiesByPath {
      encoder.add(copy.path)
      encoder.add(UInt64(copy.rowCount))
      encoder.add(UInt64(copy.version))
      encoder.add(copy.time)
      encoder.add(UInt64(copy.file))
      BackupList.encodeDetails(of: copy, after: previous, into: &encoder)
      previous = copy.columns
    }
    encoder.add(UInt8(isWhole ? 1 : 0))
    var state = origin
    state.tables = state.tables.filter { $0.key == name }
    state.pending = [:]
    encoder.add(try state.encoded())
    return ManifestFile.framed(encoder.bytes, kind: BackupList.kind)
  }

  private static func encodeDetails(
    of copy: PartitionCopy, after previous: [DatabaseColumn], into encoder: inout ByteEncoder
  ) {
    var flags: Flags = copy.columns == previous ? [] : .hasOwnColumns
    if copy.hasIdentities { flags.insert(.hasIdentities) }
    if copy.isComplete { flags.insert(.isComplete) }
    encoder.add(flags.rawValue)
    encoder.add(UInt64(copy.stamp.count))
    encoder.add(copy.stamp)
    guard flags.contains(.hasOwnColumns) else { return }
    encoder.add(UInt32(copy.columns.count))
    for column in copy.columns {
      column.encode(into: &encoder)
      encoder.add(column.identity)
    }
  }

  // MARK: Reading

  static func tableName(in path: String, on disk: any Disk) throws -> String {
    try ManifestFile.read(path, kind: kind, orEarlier: earlierKind, on: disk) { decoder, _ in
      let name = try decoder.text()
      _ = try decoder.rest()
      return name
    }
  }

  /// - Throws: `.io` for a file that is missing or damaged.
  init(of table: String, in backup: DatabaseBackup) throws {
    let (path, disk) = (backup.listPath(table), backup.disk)
    self = try ManifestFile.read(path, kind: Self.kind, orEarlier: Self.earlierKind, on: disk) { decoder, isEarlier in
      let name = try decoder.text()
      let definition = try TableDefinition(&decoder)
      let nextFile = try decoder.count()
      var copies: [String: PartitionCopy] = [:]
      var previous = definition.columns
      for _ in 0..<(try decoder.number(UInt32.self)) {
        var copy = PartitionCopy(
          path: try decoder.text(), rowCount: try decoder.count(), version: try decoder.count(),
          time: try decoder.number(Int64.self), file: try decoder.count(), columns: previous)
        if !isEarlier { try BackupList.decodeDetails(of: &copy, &decoder) }
        previous = copy.columns
        copies[copy.path] = copy
      }
      // The earlier format does not tell a backup of some partitions from one of the whole table.
      let isWhole = isEarlier ? try !backup.isOfQueries() : try decoder.number(UInt8.self) == 1
      // Nor does it tell whether a query selected all rows of a partition.
      if isEarlier, !isWhole { for path in Array(copies.keys) { copies[path]?.isComplete = false } }
      let origin = isEarlier ? try backup.state() : try DatabaseState.decode(&decoder, in: path)
      var list = BackupList(name, definition, origin: origin)
      list.copies = copies
      list.nextFile = nextFile
      list.isWhole = isWhole
      return list
    }
  }

  private static func decodeDetails(of copy: inout PartitionCopy, _ decoder: inout ByteDecoder) throws {
    let flags = Flags(rawValue: try decoder.number())
    copy.hasIdentities = flags.contains(.hasIdentities)
    copy.isComplete = flags.contains(.isComplete)
    copy.stamp = Array(try decoder.run(try decoder.count()))
    guard flags.contains(.hasOwnColumns) else { return }
    copy.columns = []
    for _ in 0..<(try decoder.number(UInt32.self)) {
      var column = try DatabaseColumn(&decoder)
      column.identity = try decoder.number()
      copy.columns.append(column)
    }
  }

  // MARK: Partitioning

  /// The indices in another table of the columns that partition this one; nil if it lacks one.
  func partitionColumns(in other: TableDefinition) -> [Int]? {
    let targets = ColumnMatch(definition.columns, to: other.columns, positions: .ofAnyTable).targets
    let indices = definition.partitionColumns.compactMap { name in
      definition.columns.firstIndex { $0.name == name }.flatMap { targets[$0] }
    }
    return indices.count == definition.partitionColumns.count ? indices : nil
  }

  /// Whether a path names the same rows in the backup and in another table.
  func isPartitioned(like other: TableDefinition, in database: DatabaseState) -> Bool {
    guard partitionColumns(in: other)?.map({ other.columns[$0].name }) == other.partitionColumns else { return false }
    guard !definition.partitionColumns.isEmpty else {
      // Only a SEQ database has paths without partitioning columns. It is filled by `loadTextEx`, in numbered parts.
      return copies[""] == nil ? database.sequenceCount != nil || copies.isEmpty : database.sequenceCount == nil
    }
    let hasEqualFunctions = definition.partitionFunctions.elementsEqual(other.partitionFunctions) {
      $0?.call == $1?.call && $0?.definitions == $1?.definitions
    }
    return hasEqualFunctions && origin.hasLevels(like: database)
  }
}

extension DatabaseState {
  /// Whether both databases give a row the same path, as far as both have a partition for it.
  func hasLevels(like other: DatabaseState) -> Bool {
    levels.elementsEqual(other.levels) { first, second in
      let (left, right) = (first.scheme, second.scheme)
      guard left.kind == right.kind, left.type == right.type || left.type.isLiteral && right.type.isLiteral else {
        return false
      }
      return switch left.kind {
      case .value: true
      case .range: zip(first.labels, second.labels).allSatisfy { $0 == $1 }
      case .list: left.hasLists(of: right)
      case .hash: left.count == right.count && left.hash == right.hash
      }
    }
  }
}
