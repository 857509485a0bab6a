import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The metadata at the end of a Parquet file.
///
/// - Source: `parquet.thrift` of the Parquet format, which numbers the fields.
final class ParquetFooter: @unchecked Sendable {
  // Unchecked: nothing changes after `init`.

  /// The pages of one leaf in one row group. None of these numbers has been checked.
  struct Chunk: Sendable {
    var start: Int = -1
    /// The number of values and nulls.
    var valueCount: Int = 0
    var codec: ParquetCodec = .none
    /// The positions of the extremes among the bytes of the footer; see `statistic`.
    var least: Range<Int>?
    var greatest: Range<Int>?
    /// Negative if unknown.
    var nullCount: Int = -1
    /// The bytes of the pages before compression.
    var plainSize: Int = 0
  }

  struct RowGroup: Sendable {
    /// The number of rows before this group.
    var firstRow: Int = 0
    var rowCount: Int = 0
    var columns: [Chunk] = []
  }

  /// The children of the schema's root.
  private(set) var nodes: [ParquetNode] = []
  private(set) var rowGroups: [RowGroup] = []
  /// The sum over the row groups.
  private(set) var rowCount: Int = 0
  private var statedRowCount: Int = 0
  private(set) var leafCount: Int = 0
  /// For each leaf, whether its statistics follow the order of its type.
  private var typeOrders: [Bool] = []
  let pageIndex: PageIndex = PageIndex()
  private(set) var metadata: [String: String] = [:]
  /// The reasons why only DuckDB can read the pages of some leaves, by their indices.
  private(set) var obstacles: [Int: String] = [:]
  let fileSize: Int
  private let bytes: [UInt8]
  /// The position of the encoded schema, which is equal in files with the same columns.
  private var schema: Range<Int> = 0..<0

  static let magic: [UInt8] = Array("PAR1".utf8)
  private static let bytesMax: Int = 1 << 30

  /// - Throws: `.io` for a file that is damaged or no Parquet file; `.unsupported` for an encrypted one.
  init(_ file: any OpenFile, path: String) throws {
    let fileSize: Int = try file.size()
    self.fileSize = fileSize
    let end = fileSize >= 12 ? try Self.bytes(of: file, fileSize - 8..<fileSize) : []
    if end.dropFirst(4).elementsEqual("PARE".utf8) { throw KernelError.unsupported("'\(path)' is encrypted") }
    let length = end.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    guard end.dropFirst(4).elementsEqual(Self.magic), length <= min(fileSize - 12, Self.bytesMax) else {
      throw KernelError.damagedParquet(path, "it does not end with a footer")
    }
    try BufferPool.checkRoom(bytes: length)
    bytes = try Self.bytes(of: file, fileSize - 8 - length..<fileSize - 8)
    do { try bytes.withUnsafeBytes(read) } catch is ThriftReader.Invalid {
      throw KernelError.damagedParquet(path, "its footer is invalid")
    }
  }

  /// An extreme of a chunk, in the plain encoding.
  func statistic(_ range: Range<Int>?) -> ArraySlice<UInt8>? { range.map { bytes[$0] } }

  func hasTypeOrder(_ leaf: Int) -> Bool { leaf < typeOrders.count && typeOrders[leaf] }

  /// The row groups that have some of these rows, and those without rows between them.
  func groups(of rows: Range<Int>) -> ArraySlice<RowGroup> {
    guard !rows.isEmpty else { return [] }
    let first: Int = rowGroups.partitionPoint { $0.firstRow + $0.rowCount <= rows.lowerBound }
    return rowGroups[first..<rowGroups.partitionPoint { $0.firstRow < rows.upperBound }]
  }

  /// Reports a total that differs from the rows of the groups. Some writers leave the total at 0.
  /// - Parameter needsAllRows: refuses a file whose groups have fewer rows.
  func checkRowCount(of path: String, needsAllRows: Bool, at span: SourceSpan, in session: SessionContext) throws {
    guard statedRowCount != rowCount, statedRowCount != 0 else { return }
    let text: String = "'\(path)' states \(statedRowCount) rows, but its row groups have \(rowCount)"
    let hint: String = "the file may be damaged; copy or write it again"
    guard needsAllRows, statedRowCount > rowCount else {
      return try session.warn(.rowCount, at: span, text, hint: hint, subject: text)
    }
    try session.refuse(.rowCount, at: span, text, spelling: hint + ", or read its groups with `parquet::parquetDS`")
  }

  /// Whether both files have the same columns, which are read in the same way.
  func hasColumns(of other: ParquetFooter) -> Bool {
    bytes[schema] == other.bytes[other.schema] && metadata == other.metadata && obstacles == other.obstacles
      && (metadata[PandasMetadata.key] == nil || rowCount == other.rowCount)
  }

  /// The reason why Weir cannot decode the pages of a node; nil if it can.
  func obstacle(in node: ParquetNode) -> String? {
    guard !obstacles.isEmpty else { return nil }
    for child in node.children { if let found = obstacle(in: child) { return found } }
    return obstacles[node.leaf]
  }

  private static func bytes(of file: any OpenFile, _ range: Range<Int>) throws -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: range.count)
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: range.lowerBound) }
    bytes.removeLast(range.count - count)
    return bytes
  }

  private func read(_ bytes: UnsafeRawBufferPointer) throws {
    var reader = ThriftReader(bytes)
    var field: Int = 0
    var missing = ThriftReader.RequiredFields(2, 3, 4)
    while try reader.next(&field) {
      missing.remove(field)
      switch field {
      case 2:
        let start: Int = reader.position
        var remaining: Int = try reader.beginList()
        try BufferPool.checkRoom(rows: remaining, columns: 1, bytesEach: 160)
        var leaves: Int = 0
        nodes = try ParquetNode(&reader, parent: nil, depth: 0, remaining: &remaining, leafCount: &leaves).children
        leafCount = leaves
        for _ in 0..<remaining { try reader.skip() }
        schema = start..<reader.position
      case 3: statedRowCount = try reader.integer()
      case 4:
        let count: Int = try reader.beginList()
        try BufferPool.checkRoom(elements: count)
        for _ in 0..<count { try readRowGroup(&reader) }
      case 5: for _ in 0..<(try reader.beginList()) { try readMetadata(&reader) }
      case 7: for _ in 0..<(try reader.beginList()) { typeOrders.append(try Self.readOrder(&reader)) }
      default: try reader.skip()
      }
    }
    let areComplete: Bool = nodes.isEmpty || rowGroups.allSatisfy { $0.rowCount == 0 || $0.columns.count >= leafCount }
    try missing.check()
    guard leafCount > 0, areComplete, rowCount > 0 || statedRowCount == 0 else { throw ThriftReader.Invalid() }
  }

  /// Whether a `ColumnOrder` is the order of the type.
  private static func readOrder(_ reader: inout ThriftReader) throws(ThriftReader.Invalid) -> Bool {
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) { try reader.skip() }
    return field == 1
  }

  private func readMetadata(_ reader: inout ThriftReader) throws(ThriftReader.Invalid) {
    var (key, value): (String, String) = ("", "")
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      switch field {
      // Some versions of fastparquet write other values too.
      case 1 where reader.isBinary: key = try reader.string()
      case 2 where reader.isBinary: value = try reader.string()
      default: try reader.skip()
      }
    }
    metadata[key] = value
  }

  private func readRowGroup(_ reader: inout ThriftReader) throws {
    var group = RowGroup(firstRow: rowCount)
    var missing = ThriftReader.RequiredFields(1, 3)
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      missing.remove(field)
      switch field {
      case 1:
        let count: Int = try reader.beginList()
        try BufferPool.checkRoom(rows: count, columns: 1, bytesEach: MemoryLayout<Chunk>.stride)
        group.columns.reserveCapacity(count)
        for leaf in 0..<count { group.columns.append(try readChunk(&reader, leaf: leaf)) }
      case 3: group.rowCount = try reader.integer()
      default: try reader.skip()
      }
    }
    try missing.check()
    guard (0...Table.rowsMax).contains(group.rowCount) else { throw ThriftReader.Invalid() }
    rowGroups.append(group)
    rowCount += group.rowCount
  }

  private func readChunk(_ reader: inout ThriftReader, leaf: Int) throws(ThriftReader.Invalid) -> Chunk {
    var chunk = Chunk()
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      switch field {
      case 1: if !(try reader.binary().isEmpty) { obstacles[leaf] = "is stored in another file" }
      case 3: chunk = try readPages(&reader, leaf: leaf)
      default:
        if field == 8 { obstacles[leaf] = "is encrypted" }
        try reader.skip()
      }
    }
    return chunk
  }

  private func readPages(_ reader: inout ThriftReader, leaf: Int) throws(ThriftReader.Invalid) -> Chunk {
    var chunk = Chunk()
    var dictionaryStart: Int = 0
    var missing = ThriftReader.RequiredFields(2, 4, 5, 9)
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      missing.remove(field)
      switch field {
      case 2:
        for _ in 0..<(try reader.beginList()) {
          let number: Int = try reader.integer()
          if ParquetEncoding(rawValue: number) == nil { obstacles[leaf] = "has the encoding \(number)" }
        }
      case 4:
        let number: Int = try reader.integer()
        let codec = ParquetCodec(rawValue: Int32(clamping: number))
        chunk.codec = codec ?? .none
        // The page reports a missing libzstd, which is easier to install than DuckDB.
        if codec == nil || codec == .lzo || codec == .brotli || codec == .zstd && Self.leavesZstdToDuckDB {
          obstacles[leaf] = "is compressed with \(codec?.name ?? "the codec \(number)")"
        }
      case 5: chunk.valueCount = try reader.integer()
      case 6: chunk.plainSize = try reader.integer()
      case 9: chunk.start = try reader.integer()
      case 11: dictionaryStart = try reader.integer()
      case 12: try Self.readStatistics(&reader, into: &chunk)
      default: try reader.skip()
      }
    }
    try missing.check()
    // Some writers put 0 for a missing dictionary.
    if dictionaryStart >= Self.magic.count { chunk.start = min(chunk.start, dictionaryStart) }
    return chunk
  }

  private static let leavesZstdToDuckDB: Bool = !ParquetCodec.zstd.isAvailable && (try? DuckDBLibrary.shared()) != nil

  /// The older fields `min` and `max` have an order of their own, and are not read.
  private static func readStatistics(_ reader: inout ThriftReader, into chunk: inout Chunk) throws(ThriftReader.Invalid)
  {
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      switch field {
      case 3: chunk.nullCount = try reader.integer()
      case 5: chunk.greatest = try reader.binary()
      case 6: chunk.least = try reader.binary()
      default: try reader.skip()
      }
    }
  }
}

extension KernelError {
  static func damagedParquet(_ path: String, _ reason: String) -> KernelError {
    KernelError(
      .io, "'\(path)' is damaged or no Parquet file (\(reason)); copy or write it again, or read text with `loadText`")
  }
}
