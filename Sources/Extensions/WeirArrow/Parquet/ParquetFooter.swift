import WeirHost
import WeirTables

/// The metadata at the end of a Parquet file. DuckDB takes a millisecond for each question about it, which is too long
/// for a folder.
///
/// - Source: `parquet.thrift` of the Parquet format, which numbers the fields.
struct ParquetFooter: Sendable {
  /// An element of the schema: a group, or a leaf that has values.
  struct Node: Sendable {
    var name = ""
    var children: [Node] = []
    /// The index of the first leaf in a row group's columns.
    var leaf = 0
    var precision = 0
    var scale = 0
    /// The units per second of a time or timestamp; 0 for other types.
    var unitsPerSecond = 0
    /// Whether a timestamp is an instant, and not a wall clock.
    var isUTC = false
    var isUUID = false
    var isEnum = false
    /// Whether the type is that of a column of only nulls.
    var isNull = false

    var firstLeaf: Node { children.first?.firstLeaf ?? self }
  }

  /// The statistics of one column in one row group. Values are in the plain encoding.
  struct Statistics: Sendable {
    var least: [UInt8]?
    var greatest: [UInt8]?
    var mayHaveNulls = true
  }

  struct RowGroup: Sendable {
    var rowCount = 0
    var columns: [Statistics] = []
  }

  /// The children of the schema's root.
  private(set) var nodes: [Node] = []
  /// The encoded schema, which is equal in files with the same columns.
  private(set) var schemaBytes: [UInt8] = []
  private(set) var rowGroups: [RowGroup] = []
  private(set) var metadata: [String: String] = [:]
  let fileSize: Int

  static let magic = Array("PAR1".utf8)
  private static let bytesMax = 1 << 30
  private static let levelsMax = 96

  var rowCount: Int { rowGroups.reduce(0) { $0 + $1.rowCount } }

  /// - Throws: `.io` for a file that is damaged or no Parquet file; `.unsupported` for an encrypted one.
  init(_ file: any OpenFile, path: String) throws {
    fileSize = try file.size()
    let end = fileSize >= 12 ? try Self.bytes(of: file, fileSize - 8..<fileSize) : []
    if end.dropFirst(4).elementsEqual("PARE".utf8) { throw KernelError.unsupported("'\(path)' is encrypted") }
    let length = end.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    guard end.dropFirst(4).elementsEqual(Self.magic), length <= min(fileSize - 12, Self.bytesMax) else {
      throw KernelError.damagedParquet(path, "it does not end with a footer")
    }
    try BufferPool.checkRoom(bytes: length)
    var reader = ThriftReader(try Self.bytes(of: file, fileSize - 8 - length..<fileSize - 8))
    do { try read(&reader) } catch { throw KernelError.damagedParquet(path, "its footer is invalid") }
  }

  private static func bytes(of file: any OpenFile, _ range: Range<Int>) throws -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: range.count)
    let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: range.lowerBound) }
    bytes.removeLast(range.count - count)
    return bytes
  }

  private mutating func read(_ reader: inout ThriftReader) throws {
    var elements: [(node: Node, childCount: Int)] = []
    try reader.readStruct { field, reader in
      switch field {
      case 2:
        let start = reader.position
        try reader.readList { elements.append(try Self.element(&$0)) }
        schemaBytes = reader.bytes(since: start)
      case 4: try reader.readList { rowGroups.append(try Self.rowGroup(&$0)) }
      case 5:
        try reader.readList { reader in
          var (key, value) = ("", "")
          try reader.readStruct { field, reader in
            if field == 1 { key = try reader.string() } else if field == 2 { value = try reader.string() }
          }
          metadata[key] = value
        }
      default: return
      }
    }
    var (rest, leafCount) = (elements[...], 0)
    nodes = try Self.tree(&rest, &leafCount, level: 0).children
  }

  /// The schema lists its tree in preorder.
  private static func tree(
    _ rest: inout ArraySlice<(node: Node, childCount: Int)>, _ leafCount: inout Int, level: Int
  ) throws -> Node {
    guard let element = rest.popFirst(), level < levelsMax else { throw ThriftReader.Invalid() }
    var node = element.node
    node.leaf = leafCount
    if element.childCount <= 0 { leafCount += 1 }
    while node.children.count < element.childCount {
      node.children.append(try tree(&rest, &leafCount, level: level + 1))
    }
    return node
  }

  private static func element(_ reader: inout ThriftReader) throws -> (node: Node, childCount: Int) {
    var (node, childCount) = (Node(), 0)
    try reader.readStruct { field, reader in
      switch field {
      case 4: node.name = try reader.string()
      case 5: childCount = Int(try reader.integer())
      case 6:
        // The converted type, which a logical type after it overrides.
        let converted = try reader.integer()
        node.isEnum = converted == 4
        node.unitsPerSecond =
          converted == 7 || converted == 9 ? 1000 : converted == 8 || converted == 10 ? 1_000_000 : 0
        node.isUTC = converted == 9 || converted == 10
      case 7: node.scale = Int(try reader.integer())
      case 8: node.precision = Int(try reader.integer())
      case 10: try readLogicalType(&reader, into: &node)
      default: return
      }
    }
    return (node, childCount)
  }

  private static func readLogicalType(_ reader: inout ThriftReader, into node: inout Node) throws {
    try reader.readStruct { kind, reader in
      switch kind {
      case 4: node.isEnum = true
      case 7, 8:
        try reader.readStruct { field, reader in
          if field == 1 { node.isUTC = reader.isTrue }
          guard field == 2 else { return }
          try reader.readStruct { unit, _ in
            node.unitsPerSecond = unit == 1 ? 1000 : unit == 2 ? 1_000_000 : 1_000_000_000
          }
        }
      case 11: node.isNull = true
      case 14: node.isUUID = true
      default: return
      }
    }
  }

  private static func rowGroup(_ reader: inout ThriftReader) throws -> RowGroup {
    var group = RowGroup()
    try reader.readStruct { field, reader in
      if field == 3 { group.rowCount = Int(try reader.integer()) }
      if field == 1 { try reader.readList { group.columns.append(try statistics(ofChunk: &$0)) } }
    }
    guard (0...Table.rowsMax).contains(group.rowCount) else { throw ThriftReader.Invalid() }
    return group
  }

  /// The older fields `min` and `max` have an order of their own, and are not read.
  private static func statistics(ofChunk reader: inout ThriftReader) throws -> Statistics {
    var statistics = Statistics()
    try reader.readStruct { field, reader in
      guard field == 3 else { return }
      try reader.readStruct { field, reader in
        guard field == 12 else { return }
        try reader.readStruct { field, reader in
          if field == 3 { statistics.mayHaveNulls = try reader.integer() != 0 }
          if field == 5 { statistics.greatest = Array(try reader.binary()) }
          if field == 6 { statistics.least = Array(try reader.binary()) }
        }
      }
    }
    return statistics
  }
}

extension KernelError {
  static func damagedParquet(_ path: String, _ reason: String) -> KernelError {
    KernelError(
      .io, "'\(path)' is damaged or no Parquet file (\(reason)); copy or write it again, or read text with `loadText`")
  }
}
