import WeirHost
import WeirTables

/// Writes a table as an Arrow IPC file (Feather 2).
///
///     try file.replace(IPCWriter(table, compression: .lz4Frame, level: 1, threads: threads).write)
/// - Source: `Columnar.rst`, `File.fbs`, `Message.fbs` and `Schema.fbs` of the Arrow format.
final class IPCWriter {
  /// The arrays of one column in a batch.
  private struct Piece {
    /// The length and the number of nulls of each array.
    var nodes: [[Int]] = []
    var buffers: [[UInt8]] = []
  }

  private let names: [String]
  private let columns: [Vector]
  private let parts: RetainedRows?
  private let schema: FlatValue
  private let compression: IPCCompression?
  private let level: Int
  private let threads: any Threads

  /// `MetadataVersion.V5`
  private static let version: FlatValue = .number(4)
  private static let batchRowsMax = 1 << 16
  /// A batch ends after the row with which the strings of a column reach this size.
  private static let batchTextBytes = 64 << 20

  /// - Parameter parts: further rows with the same columns.
  /// - Throws: `.type`, with the name of a column that has no Arrow type.
  init(
    _ table: TableSnapshot, followedBy parts: RetainedRows? = nil, compression: IPCCompression?, level: Int,
    threads: any Threads
  ) throws {
    var columns: [Vector] = []
    var fields: [FlatValue] = []
    for (index, (name, given)) in zip(table.names, table.columns).enumerated() {
      try KernelError.inColumn(name) {
        let column: Vector = try (given as? AnyVector).map(ArrowColumn.typed) ?? given
        // The precision of a decimal depends on its values.
        let isDecimal: Bool = column.type == .decimal32 || column.type == .decimal64
        var model: ArrowColumn = try Self.array(isDecimal ? column : column.slice(0, 0))
        if isDecimal, let parts { model = try Self.widest(model, andColumn: index, of: parts) }
        fields.append(Self.field(name, model))
        columns.append(column)
      }
    }
    names = table.names
    schema = .table([nil, .tables(fields)])
    self.columns = columns
    self.parts = parts
    self.compression = compression
    self.level = level
    self.threads = threads
  }

  /// The first part of a column of decimals that needs more digits than an empty one, or else that empty one.
  private static func widest(_ empty: ArrowColumn, andColumn index: Int, of parts: RetainedRows) throws -> ArrowColumn {
    for part in 0..<parts.count {
      let values: ArrowColumn = try array(try parts.part(part)[index])
      if (values.children.first ?? values).format != (empty.children.first ?? empty).format { return values }
    }
    return empty
  }

  func write(to sink: UserFile.Sink) throws {
    let head: [UInt8] = IPCFile.magic + [0, 0] + Self.message(kind: 1, schema, bodyBytes: 0)
    try head.withUnsafeBytes(sink)
    var offset: Int = head.count
    var blocks: [[Int]] = []
    func writeBatches(of columns: [Vector]) throws {
      var start: Int = 0
      while start < columns.first?.count ?? 0 {
        try Interruption.check()
        let count: Int = batchRows(of: columns, from: start)
        let pieces: [Piece] = try threads.forColumns(names, rows: count) { [start] index in
          var piece = Piece()
          try add(try Self.array(columns[index].slice(start, count)), to: &piece)
          return piece
        }
        var body: [UInt8] = []
        var ranges: [[Int]] = []
        for buffer in pieces.flatMap(\.buffers) {
          ranges.append([body.count, buffer.count])
          body += buffer
          body.pad()
        }
        let codec: FlatValue? = compression.map { .table([.number($0.rawValue)]) }
        let batch: FlatValue = .table([.number(count), .structs(pieces.flatMap(\.nodes)), .structs(ranges), codec])
        let header: [UInt8] = Self.message(kind: 3, batch, bodyBytes: body.count)
        for bytes in [header, body] { try bytes.withUnsafeBytes(sink) }
        blocks.append([offset, header.count, body.count])
        offset += header.count + body.count
        start += count
      }
    }
    try writeBatches(of: columns)
    if let parts { for part in 0..<parts.count { try writeBatches(of: try parts.part(part)) } }
    let footer: [UInt8] = FlatValue.table([Self.version, schema, .structs([]), .structs(blocks)]).encoded
    let size = [UInt8](littleEndian: footer.count, width: 4)
    for bytes in [IPCFile.continuation, [0, 0, 0, 0], footer, size, IPCFile.magic] { try bytes.withUnsafeBytes(sink) }
  }

  private func batchRows(of columns: [Vector], from start: Int) -> Int {
    var end: Int = min(start + Self.batchRowsMax, columns[0].count)
    for case let strings as StringVector in columns {
      var bytes: Int = 0
      var row: Int = start
      while row < end, bytes < Self.batchTextBytes {
        bytes += strings.bytes(at: row).count
        row += 1
      }
      end = row
    }
    return end - start
  }

  private static func message(kind: Int, _ content: FlatValue, bodyBytes: Int) -> [UInt8] {
    let header: [UInt8] = FlatValue.table([version, .number(kind), content, .number(bodyBytes)]).encoded
    return IPCFile.continuation + [UInt8](littleEndian: header.count, width: 4) + header
  }

  /// Symbols become plain strings.
  private static func array(_ vector: Vector) throws -> ArrowColumn {
    guard vector.type == .symbol else { return try .encoding(vector) }
    guard let rows = vector as? ArrayVector else { return try .encoding(vector.cast(to: .string)) }
    return try .encoding(ArrayVector(offsets: rows.offsets, values: rows.values.cast(to: .string)))
  }

  private func add(_ array: ArrowColumn, to piece: inout Piece) throws {
    piece.nodes.append([array.length, array.nullCount])
    var buffers: [Vector?] = array.buffers
    if array.format == "U" || array.format == "Z" {
      // The bytes after the last BLOB may be uninitialised.
      let size: Int = buffers[1]?.pointer(Int.self)[array.length] ?? 0
      guard size <= Int32.max else { throw KernelError.range("a batch has over 2 GiB of strings") }
      buffers[2] = buffers[2]?.slice(0, size)
      buffers[1] = try buffers[1]?.cast(to: .int)
    }
    for buffer in buffers {
      let bytes = UnsafeRawBufferPointer(start: buffer?.raw, count: buffer.map { $0.count * $0.storage.width } ?? 0)
      piece.buffers.append(try compression?.compress(bytes, level: level) ?? Array(bytes))
      withExtendedLifetime(buffer) {}
    }
    for child in array.children { try add(child, to: &piece) }
  }

  private static func field(_ name: String, _ array: ArrowColumn) -> FlatValue {
    let type: [Int] = type(array.format)
    let members: FlatValue = .table(type.dropFirst().map { .number($0) })
    let children: FlatValue = .tables(array.children.map { field($0.name, $0) })
    let metadata: FlatValue? = array.extensionName.map {
      .tables([.table([.string(ArrowColumn.extensionKey), .string($0)])])
    }
    return .table([.string(name), .number(1), .number(type[0]), members, nil, children, metadata])
  }

  /// The number of a type in the union `Type`, and then its members. Strings get offsets of 32 bits.
  private static func type(_ format: String) -> [Int] {
    if let type = types[format] { return type }
    precondition(format.hasPrefix("d:"), "`ArrowColumn` has a new format")
    return [7] + format.dropFirst(2).split(separator: ",").compactMap { Int($0) }
  }

  private static let types: [String: [Int]] = [
    "n": [1], "c": [2, 8, 1], "s": [2, 16, 1], "i": [2, 32, 1], "l": [2, 64, 1], "f": [3, 1], "g": [3, 2], "Z": [4],
    "U": [5], "b": [6], "tdD": [8, 0], "tts": [9, 0, 32], "ttm": [9, 1, 32], "ttn": [9, 3, 64], "tss:": [10, 0],
    "tsm:": [10, 1], "tsn:": [10, 3], "w:16": [15, 16], "+L": [21],
  ]
}
