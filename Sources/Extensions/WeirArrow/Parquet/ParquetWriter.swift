import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

/// Writes a table as a Parquet file. The table may come in parts, of which one is in memory at a time.
///
///     try file.replace(ParquetWriter(partCount: 1, codec: .zstd, threads: threads) { _ in table }.write)
/// - Source: `parquet.thrift` and `LogicalTypes.md` of apache/parquet-format, which number the fields.
final class ParquetWriter {
  /// The key of the file's metadata that lists the Weir types of its columns: Parquet has no SYMBOL or MINUTE.
  static let typesKey = "weir.types"
  static let groupRowsMax: Int = 122_880

  /// A row group ends after the row with which a column reaches this size. The chunks that are encoded at the same time
  /// have about this size together.
  private static let chunkBytesMax: Int = 64 << 20
  /// Columns of these types are read back as the file has them.
  private static let typesWithoutRestoring: [ElementType] = [.any, .void, .complex, .point, .duration]

  private let partCount: Int
  private let part: (Int) throws -> TableSnapshot
  private let codec: ParquetCodec
  private let threads: any Threads
  private var fields: [Field] = []
  /// The type of each column, where tuples count as the vectors that they are written as.
  private var typeNames: [String] = []
  private var restoredTypes: [String] = []

  /// - Parameter part: gives the rows of a part, perhaps several times. There is at least one.
  /// - Throws: `.type`, with the name of a column that has no Parquet type.
  init(partCount: Int, codec: ParquetCodec, threads: any Threads, part: @escaping (Int) throws -> TableSnapshot) throws
  {
    self.partCount = partCount
    self.part = part
    self.codec = codec
    self.threads = threads
    let first: TableSnapshot = try part(0)
    let columns: [Vector] = try Self.typedColumns(first)
    var hasExtraDigit: [Bool] = columns.map(Self.hasExtraDigit)
    for index in 1..<partCount where columns.contains(where: { $0.type == .decimal32 || $0.type == .decimal64 }) {
      for (place, column) in try Self.typedColumns(try part(index)).enumerated() where Self.hasExtraDigit(column) {
        hasExtraDigit[place] = true
      }
    }
    for (index, given) in first.columns.enumerated() {
      fields.append(Field(first.names[index], like: columns[index], hasExtraDigit: hasExtraDigit[index]))
      typeNames.append(TypeDesignator.name(of: columns[index]))
      restoredTypes.append(Self.typesWithoutRestoring.contains(given.type) ? "-" : typeNames[index])
    }
  }

  @inline(never)
  private static func typedColumns(_ table: TableSnapshot) throws -> [Vector] {
    try table.columns.indices.map { index in
      guard let tuple = table.columns[index] as? AnyVector else { return table.columns[index] }
      return try KernelError.inColumn(table.names[index]) { try ArrowColumn.typed(tuple) }
    }
  }

  /// The integer of a DECIMAL32 or DECIMAL64 holds some numbers with one more digit than its type guarantees.
  @inline(never)
  private static func hasExtraDigit(_ column: Vector) -> Bool {
    let values: Vector = (column as? ArrayVector)?.values ?? column
    guard values.type == .decimal32 || values.type == .decimal64 else { return false }
    let limit = UInt64(DecimalScale.power(DecimalScale.max(values.type)))
    let isNarrow: Bool = values.type == .decimal32
    for index in 0..<values.count {
      let number: Int64 = isNarrow ? Int64(values.pointer(Int32.self)[index]) : values.pointer(Int64.self)[index]
      if number.magnitude >= limit, !values.isNull(at: index) { return true }
    }
    return false
  }

  func write(to sink: UserFile.Sink) throws {
    try ParquetFooter.magic.withUnsafeBytes(sink)
    var offset: Int = ParquetFooter.magic.count
    var groups: [ThriftWriter] = []
    var rowCount: Int = 0
    for index in 0..<partCount {
      let columns: [Vector] = try Self.typedColumns(try part(index))
      for place in fields.indices where TypeDesignator.name(of: columns[place]) != typeNames[place] {
        throw KernelError.type(
          "the parts of the column `\(fields[place].name)` have different types; convert it to one type")
      }
      groups += try write(columns, at: &offset, to: sink)
      rowCount += columns[0].count
    }
    let footer: [UInt8] = footer(groups, rowCount: rowCount)
    try (footer + [UInt8](littleEndian: footer.count, width: 4) + ParquetFooter.magic).withUnsafeBytes(sink)
  }

  /// Encodes the chunks in parallel, and writes them in order.
  /// - Returns: the `RowGroup` of each row group.
  private func write(_ columns: [Vector], at offset: inout Int, to sink: UserFile.Sink) throws -> [ThriftWriter] {
    var ranges: [Range<Int>] = []
    var largest: Int = 1
    while case let start = ranges.last?.upperBound ?? 0, start < columns[0].count {
      var end: Int = min(start + Self.groupRowsMax, columns[0].count)
      for column in columns { largest = max(largest, Self.limit(&end, from: start, by: column)) }
      ranges.append(start..<end)
    }
    let threads: any Threads = columns[0].count * columns.count < RowPieces.parallelRowsMin ? SerialThreads() : threads
    let waveSize: Int = max(3, min(8 * threads.parallelism, Self.chunkBytesMax / largest))
    var groups: [ThriftWriter] = []
    var described: [ThriftWriter] = []
    var uncompressedBytes: Int = 0
    try threads.mapInWaves(ranges.count * columns.count, waveSize: waveSize) { [ranges] index -> Chunk in
      let rows: Range<Int> = ranges[index / columns.count]
      let place: Int = index % columns.count
      return try KernelError.inColumn(fields[place].name) {
        try Chunk(columns[place].slice(rows.lowerBound, rows.count), as: fields[place], codec: codec)
      }
    } take: { chunks in
      for chunk in chunks {
        for piece in chunk.pieces { try piece.withUnsafeBytes(sink) }
        described.append(chunk.metadata(at: offset))
        offset += chunk.storedBytes
        uncompressedBytes += chunk.uncompressedBytes
        guard described.count == columns.count else { continue }
        var group = ThriftWriter()
        group.add(1, structs: described)
        group.add(2, int64: uncompressedBytes)
        group.add(3, int64: ranges[groups.count].count)
        groups.append(group)
        described = []
        uncompressedBytes = 0
      }
    }
    return groups
  }

  /// Moves the end of a row group back if the column has too many bytes in it.
  /// - Returns: about the size of the column in that group.
  private static func limit(_ end: inout Int, from start: Int, by column: Vector) -> Int {
    let lists: ArrayVector? = column as? ArrayVector
    let strings: StringVector? = (lists?.values ?? column) as? StringVector
    guard lists != nil || strings != nil else { return 8 * (end - start) }
    let offsets: [Int]? = lists?.offsets
    var (row, size): (Int, Int) = (start, 0)
    while row < end, size < chunkBytesMax {
      let elements: Range<Int> = (offsets?[row] ?? row)..<(offsets?[row + 1] ?? row + 1)
      size += 8 * elements.count
      if let strings { for index in elements { size += strings.bytes(at: index).count } }
      row += 1
    }
    end = row
    return size
  }

  /// The `FileMetaData`.
  private func footer(_ groups: [ThriftWriter], rowCount: Int) -> [UInt8] {
    var schema: [ThriftWriter] = [Field.group("schema", repetition: 0, childCount: fields.count)]
    for field in fields { schema += field.schemaElements }
    var types = ThriftWriter()
    types.add(1, string: Self.typesKey)
    types.add(2, string: restoredTypes.joined(separator: ","))
    var footer = ThriftWriter()
    footer.add(1, int32: 1)
    footer.add(2, structs: schema)
    footer.add(3, int64: rowCount)
    footer.add(4, structs: groups)
    footer.add(5, structs: [types])
    footer.add(6, string: "Weir version \(WeirVersion.text)")
    // Readers trust the statistics only if each column declares the order of its type.
    footer.add(7, structs: [ThriftWriter](repeating: ThriftWriter(1), count: fields.count))
    return footer.bytes
  }
}
