import WeirHost
import WeirRuntime
import WeirTables

/// A column of a Parquet file, and how it is read.
struct ParquetColumn {
  let name: String
  /// The item of DuckDB's `select`.
  var expression: String
  var field: ArrowField
  /// The type to convert the column to; nil to keep that of `field`.
  var type: (type: ElementType, scale: Int, isArray: Bool)?
  /// False for a range index of pandas, which only the file's metadata describes.
  var isStored = true
}

/// Reads a Parquet file through DuckDB.
final class ParquetReader {
  private let path: String
  private let host: Host
  /// DuckDB reads this open file, so it never sees a URL or a pattern, and the rules of the disk hold.
  private let file: any OpenFile
  private let source: String
  private let connection: DuckDBConnection
  private(set) var columns: [ParquetColumn] = []

  init(_ path: String, in session: SessionContext) throws {
    // The disk of a remote session refuses the files of time zones.
    (self.path, host) = (path, session.site.host)
    connection = try DuckDBConnection(on: host)
    guard try session.host.disk.status(of: path)?.kind == .file else {
      let isLocalName = !path.contains { "*?:".contains($0) }
      throw KernelError(
        .io, "there is no file '\(path)'", hint: isLocalName ? nil : "give one local file, not a URL or a pattern")
    }
    file = try session.host.disk.open(path, .read)
    source = DuckDBConnection.literal(try file.pathForDuckDB())
    columns = try explaining(readColumns)
  }

  /// The name of the type that `read` gives a column; nil when Weir has none.
  func typeName(of column: ParquetColumn) -> String? {
    // The error is reported when the column is read.
    guard let reader = try? ArrowColumnReader(column.field, on: host.disk),
      let vector = try? ParquetReader.converted(reader.vector, column)
    else { return nil }
    return TypeDesignator.name(of: vector)
  }

  /// - Throws: `.io` for a damaged file; `.type` and `.range` with the name of a column.
  func read(_ chosen: [ParquetColumn]) throws -> [Vector] {
    let items = chosen.map(\.expression).joined(separator: ", ")
    let vectors = try explaining {
      let vectors = try connection.query("select \(items) from read_parquet(\(source))") { index, field in
        field = chosen[index].field
        // The reader would drop a column that has the name of a pandas index.
        if ArrowReader.isPandasIndex(field.name) { field.name = "index" }
      }
      // Some versions of DuckDB end a stream at an error without reporting it.
      let stated = try statedRowCount()
      guard stated == String(vectors[0].count) else { throw damage("\(vectors[0].count) of \(stated) rows are there") }
      return vectors
    }
    return try zip(vectors, chosen).map { vector, column in
      try KernelError.inColumn(column.name) { try ParquetReader.converted(vector, column) }
    }
  }

  private func statedRowCount() throws -> String {
    try connection.query("select num_rows from parquet_file_metadata(\(source))")[0].text(at: 0)
  }

  private func readColumns() throws -> [ParquetColumn] {
    let fields = try connection.fields(of: "from read_parquet(\(source))")
    let elements = try topElements()
    guard elements.count == fields.count else { throw damage("its schema is inconsistent") }
    let stored = try metadata(StoredArrowField.key, "from_base64(decode(value))").map {
      StoredArrowField.fields(ofMessage: ForeignBytes.bytes(of: $0))
    }
    // pyarrow keeps the metadata of a file that it changes, so the types that Weir wrote may be stale then.
    let ownTypes = stored != nil ? [] : try metadata(ParquetWriter.typesKey, "value")?.split(separator: ",") ?? []
    let pandas = PandasMetadata(try metadata(PandasMetadata.key, "decode(value)"))
    let columns = fields.indices.map { index in
      var column = ParquetColumn(name: elements[index].name, expression: "#\(index + 1)", field: fields[index])
      column.field.name = column.name
      column.field.periodFrequency = pandas.periodFrequency(of: column.name)
      column.restore(annotation: elements[index].annotation, stored?.count == fields.count ? stored?[index] : nil)
      if ownTypes.count == fields.count { column.type = TypeDesignator.read(named: String(ownTypes[index])) }
      return column
    }
    guard let index = pandas.rangeIndex(besides: columns.map(\.name), rowCount: Int(try statedRowCount())) else {
      return columns
    }
    let expression = "(\(index.start) + (row_number() over () - 1)::hugeint * (\(index.step)))::bigint"
    let field = ArrowField(name: index.name, format: "l")
    return columns + [ParquetColumn(name: index.name, expression: expression, field: field, isStored: false)]
  }

  /// The children of the root of the file's schema, which lists its tree in preorder.
  private func topElements() throws -> [(name: String, annotation: String)] {
    let rows = try connection.query(
      "select name, num_children, concat(converted_type, ' ', logical_type) from parquet_schema(\(source))")
    var elements: [(name: String, annotation: String)] = []
    var descendants = 0
    for row in (0..<rows[0].count).dropFirst() {
      if descendants == 0 { elements.append((rows[0].text(at: row), rows[2].text(at: row))) } else { descendants -= 1 }
      descendants += max(0, Int(rows[1].text(at: row)) ?? 0)
    }
    return elements
  }

  private func metadata(_ key: String, _ item: String) throws -> String? {
    let values = try connection.query(
      "select try(\(item)) from parquet_kv_metadata(\(source)) where key = \(DuckDBConnection.literal(key))::blob")
    return values[0].isEmpty ? nil : values[0].text(at: 0)
  }

  /// - Throws: `.range` for a value that the wanted type does not hold.
  private static func converted(_ vector: Vector, _ column: ParquetColumn) throws -> Vector {
    guard let (type, scale, isArray) = column.type else { return vector }
    let lists = vector as? ArrayVector
    guard isArray == (lists != nil) else {
      throw KernelError.type("it is \(TypeDesignator.name(of: vector)), and lists need a type such as INT[]")
    }
    let source = lists?.values ?? vector
    let result = try source.cast(to: type, scale: scale)
    if result !== source {
      let areIntegers = source.type.category == .integral && type.category == .integral
      for row in 0..<source.count where !source.isNull(at: row) {
        if result.isNull(at: row) || areIntegers && result.cell(at: row).rawInteger != source.cell(at: row).rawInteger {
          throw KernelError.range("the value \(source.text(at: row)) in row \(row) is no \(type.name)")
        }
      }
    }
    return lists.map { ArrayVector(offsets: $0.offsets, values: result) } ?? result
  }

  private func explaining<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let failure as DuckDBFailure { throw damage(failure.message(naming: file, path)) }
  }

  private func damage(_ reason: String) -> KernelError {
    KernelError(
      .io, "'\(path)' is damaged or no Parquet file (\(reason)); copy or write it again, or read text with `loadText`")
  }
}

extension ParquetColumn {
  /// Undoes what DuckDB changes: it widens milliseconds, gives UUIDs as strings, and zones as that of the process.
  /// - Parameter annotation: the converted and the logical type in the file's schema.
  fileprivate mutating func restore(annotation: String, _ stored: StoredArrowField?) {
    let words = Set(annotation.split { !$0.isLetter })
    let isMilliseconds = words.contains("MilliSeconds") || annotation.prefix { $0 != " " }.hasSuffix("_MILLIS")
    if field.format.hasPrefix("ts") {
      if isMilliseconds { expression = "epoch_ms(\(expression))" }
      field.format = (isMilliseconds ? "tsm:" : field.format.prefix(4)) + (stored?.zone ?? "")
    } else if field.format == "ttu", isMilliseconds {
      (expression, field.format) = ("epoch_ms(\(expression)::time)::integer", "ttm")
    } else if field.format == "l", let unit = stored?.durationUnit {
      field.format = "tD" + unit
    } else if field.format == "u", words.contains("UUIDType") {
      expression = "from_hex(replace(\(expression)::varchar, '-', ''))"
      (field.format, field.extensionName) = ("z", ArrowColumn.uuidExtension)
    } else if field.format == "u", stored?.isDictionary == true || words.contains("ENUM") {
      type = (.symbol, 0, false)
    }
    for index in field.children.indices where field.children[index].format.hasPrefix("ts") {
      field.children[index].format = String(field.children[index].format.prefix(4))
    }
  }
}

extension OpenFile {
  /// - Throws: `.unsupported` for a file of a simulated disk.
  func pathForDuckDB() throws -> String {
    guard let systemPath else { throw KernelError.unsupported("Parquet files need the machine's disk") }
    return systemPath
  }
}

extension DuckDBFailure {
  /// The message, with `path` in the place of the path that DuckDB had for the file.
  func message(naming file: any OpenFile, _ path: String) -> String {
    message.split(separator: file.systemPath ?? path, omittingEmptySubsequences: false).joined(separator: path)
  }
}
