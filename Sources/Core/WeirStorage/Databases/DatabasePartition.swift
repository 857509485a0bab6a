import Synchronization
import WeirHost
import WeirLog
import WeirTables

/// Some rows of a partition: those of one write, and of earlier writes merged with it.
///
/// Each row of a partition has a slot: its number among the added rows of all segments. A segment of a write by key may
/// be a delta. Its first `replacingCount` rows are then new versions of rows in earlier segments, and have their slots.
/// A delta may also delete the rows in some slots, and needs no rows of its own for that.
struct DatabaseSegment: Sendable {
  /// The number of rows in each column.
  let rowCount: Int
  /// By the number of the column. A column that is younger than the rows has none, and one whose values the partition
  /// itself tells. A delta also has a file under `slotsColumn`.
  var files: [Int: DatabaseFile]
  var replacingCount = 0
  /// The number of rows in earlier segments that this one deletes.
  var deletedCount: Int = 0
  /// Of the time columns with files, unless an earlier release has written them.
  var extremes: [TimeExtremes] = []
  /// The indexes of `SlotLookup`.
  let indexes = DerivedColumns()

  /// The column number of the file with the slots of the replacing rows, and then those of the deleted rows. Both
  /// lists ascend.
  static let slotsColumn = Int(UInt32.max)

  var addedCount: Int { rowCount - replacingCount }
  var isDelta: Bool { replacingCount + deletedCount > 0 }

  /// The files on the disk in the order of their numbers, each with the columns that the segment has in it.
  var storedFiles: [(file: PartitionFile, columns: [Int])] {
    var found: [Int: (file: PartitionFile, columns: [Int])] = [:]
    for column in files.keys.sorted() {
      guard let file = files[column]?.stored else { continue }
      found[file.number, default: (file, [])].columns.append(column)
    }
    return found.keys.sorted().compactMap { found[$0] }
  }

  /// The slots of the replacing rows.
  func slots() throws -> Vector { try allSlots().slice(0, replacingCount) }

  /// The slots of the deleted rows.
  func deletedSlots() throws -> Vector { try allSlots().slice(replacingCount, deletedCount) }

  /// The slots of the replacing and then the deleted rows, as a LONG vector.
  /// - Throws: `.io` for a missing or damaged file.
  func allSlots() throws -> Vector {
    guard let file = files[DatabaseSegment.slotsColumn] else { return try FixedVector(.long, count: 0) }
    let slots = try file.column()
    guard slots.type == .long, slots.count == replacingCount + deletedCount else {
      throw KernelError(.io, "the file '\(file.path)' does not belong to its table")
    }
    return slots
  }
}

/// A version of a partition.
final class DatabasePartition: Sendable {
  /// The label at each level; empty for a table that is not partitioned.
  let labels: [String]
  /// The number of rows that a query sees.
  let rowCount: Int
  /// How often it was written to.
  let version: Int
  let path: String
  /// Of the time columns for which all segments have them. Superseded rows count too.
  let extremes: [TimeExtremes]
  /// Its entry in the manifest of the table.
  let encoded: [UInt8]
  /// The columns that `DatabaseRows` computes from several segments.
  let derived = DerivedColumns()

  private let state: Mutex<Segments>

  /// The segments of a manifest get their objects at the first use, because most queries read few partitions.
  private enum Segments {
    case encoded(table: Int, database: String, disk: any Disk)
    case decoded([DatabaseSegment])
  }

  init(labels: [String], segments: [DatabaseSegment], version: Int) {
    self.labels = labels
    self.version = version
    path = labels.joined(separator: "/")
    rowCount = segments.reduce(0) { $0 + $1.addedCount - $1.deletedCount }
    extremes = TimeExtremes.ofAll(segments)
    state = Mutex(.decoded(segments))
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(labels)
    encoder.add(UInt64(version))
    encoder.add(UInt32(segments.count))
    for segment in segments { segment.encode(into: &encoder) }
    encoded = encoder.bytes
  }

  /// Reads the entry in a manifest.
  /// - Throws: `.io` for bytes that are no entry.
  init(_ decoder: inout ByteDecoder, of table: Int, in database: String, on disk: any Disk) throws {
    var start: ByteDecoder = decoder
    let entry = try Self.decode(&decoder, in: nil)
    encoded = Array(try start.run(decoder.next.offset - start.next.offset))
    labels = entry.labels
    version = entry.version
    path = entry.labels.joined(separator: "/")
    rowCount = entry.segments.reduce(0) { $0 + $1.addedCount - $1.deletedCount }
    extremes = TimeExtremes.ofAll(entry.segments)
    state = Mutex(.encoded(table: table, database: database, disk: disk))
  }

  private static func decode(
    _ decoder: inout ByteDecoder, in folder: PartitionFolder?
  ) throws -> (labels: [String], version: Int, segments: [DatabaseSegment]) {
    let labels: [String] = try decoder.names()
    let version: Int = try decoder.count()
    var segments: [DatabaseSegment] = []
    for _ in 0..<(try decoder.number(UInt32.self)) { segments.append(try DatabaseSegment.decode(&decoder, in: folder)) }
    return (labels, version, segments)
  }

  var segments: [DatabaseSegment] {
    state.withLock { state in
      switch state {
      case .decoded(let segments): return segments
      case .encoded(let table, let database, let disk):
        let segments: [DatabaseSegment] = decoded(in: PartitionFolder(labels, table: table, in: database, on: disk))
        state = .decoded(segments)
        return segments
      }
    }
  }

  private func decoded(in folder: PartitionFolder) -> [DatabaseSegment] {
    encoded.withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace(folder.path))
      do { return try Self.decode(&decoder, in: folder).segments } catch {
        preconditionFailure("the entry was checked with its manifest")
      }
    }
  }

  var storedFiles: [(file: PartitionFile, columns: [Int])] { segments.flatMap(\.storedFiles) }
  var hasDeltas: Bool { segments.contains { $0.isDelta } }
  /// The number of deleted rows that the files still hold.
  var deletedCount: Int { segments.reduce(0) { $0 + $1.deletedCount } }
  var files: [DatabaseFile] { segments.flatMap { $0.files.values } }
}

/// Reads the rows of segments as they are stored, superseded ones included.
struct SegmentReader: Sendable {
  let definition: TableDefinition
  let labels: [String]
  let levels: [DatabaseLevel]

  /// - Parameter ranges: of whole blocks; nil for all rows.
  func column(_ index: Int, of segment: DatabaseSegment, in ranges: [Range<Int>]? = nil) throws -> Vector {
    try column(index, of: segment, count: ranges?.reduce(0) { $0 + $1.count } ?? segment.rowCount) { file in
      try ranges.map { try file.column(in: $0, of: segment.rowCount) } ?? file.column()
    }
  }

  /// - Parameter rows: ascending.
  func column(_ index: Int, of segment: DatabaseSegment, at rows: [Int]) throws -> Vector {
    try column(index, of: segment, count: rows.count) { try $0.column(at: rows, of: segment.rowCount) }
  }

  private func column(
    _ index: Int, of segment: DatabaseSegment, count: Int, _ read: (DatabaseFile) throws -> Vector
  ) throws -> Vector {
    let column = definition.columns[index]
    if let value = definition.constantColumn(index, labels, levels, count: count) { return try value() }
    guard let file = segment.files[column.number], count > 0 else { return try column.nulls(count) }
    let values = try read(file)
    guard values.count == count, values.type == column.type else {
      let found = "\(values.count) rows of \(values.type.name)"
      throw KernelError(.io, "the files of the column `\(column.name)` do not belong to its table: \(found)")
    }
    return values
  }
}

extension Vector {
  /// Returns a LONG vector of row numbers or slots.
  static func positions(_ numbers: [Int]) throws -> Vector {
    let vector = try FixedVector(.long, count: numbers.count)
    vector.pointer(Int.self).update(from: numbers, count: numbers.count)
    return vector
  }

  /// The elements of a LONG vector. They are valid while the vector lives.
  var positions: UnsafeBufferPointer<Int> { UnsafeBufferPointer(start: pointer(Int.self), count: count) }

  /// The number of elements below a value in an ascending LONG vector.
  func rank(of value: Int) -> Int {
    withExtendedLifetime(self) { positions.partitionPoint(where: { $0 < value }) }
  }
}
