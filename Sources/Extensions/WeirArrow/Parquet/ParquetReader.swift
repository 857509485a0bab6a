import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Reads the values of a Parquet file through DuckDB.
struct ParquetReader {
  let path: String
  /// DuckDB reads this open file, so it never sees a URL or a pattern, and the rules of the disk hold.
  let file: any OpenFile
  private let source: String
  private let connection: DuckDBConnection
  private let observer: (any ImportObserver)?

  /// The name under which DuckDB numbers the rows of a file.
  static let rowNumberName = "file_row_number"
  /// The name under which DuckDB numbers several files.
  static let fileIndexName = "file_index"
  /// Words in DuckDB's errors about valid files.
  private static let limitWords = ["only supported", "not supported", "Not implemented", "Int96", "MAP_KEY_VALUE"]

  /// - Parameter disk: that of the session, with its rules.
  init(_ path: String, on disk: any Disk, _ connection: DuckDBConnection, _ observer: (any ImportObserver)?) throws {
    self.path = path
    self.observer = observer
    self.connection = connection
    file = try ParquetReader.open(path, on: disk)
    source = DuckDBConnection.literal(try file.pathForDuckDB())
  }

  static func open(_ path: String, on disk: any Disk) throws -> any OpenFile {
    let kind = try disk.status(of: path)?.kind
    guard kind != .file else { return try disk.open(path, .read) }
    let query = "`select * from \"\(path)\"`"
    guard kind != .directory else { throw KernelError(.io, "'\(path)' is a folder", hint: "\(query) reads its files") }
    let hint = path.contains("*") ? "give one file, or write \(query)" : nil
    throw KernelError(.io, "there is no file '\(path)'", hint: hint)
  }

  /// The types that DuckDB gives the children of the schema's root.
  func fields(_ footer: ParquetFooter) throws -> [ArrowField] {
    let fields = try explaining { try connection.fields(of: "from read_parquet(\(source))") }
    guard fields.count == footer.nodes.count else {
      throw KernelError.damagedParquet(path, "its schema is inconsistent")
    }
    return fields
  }

  /// - Parameters:
  ///   - rows: the rows to read.
  ///   - isWhole: whether these are all rows of the file.
  /// - Throws: `.io` for a damaged file; `.type` and `.range` with the name of a column.
  func read(_ chosen: [ParquetColumn], rows: Range<Int>, isWhole: Bool) throws -> [Vector] {
    let items = chosen.map(\.expression).joined(separator: ", ")
    let tail = isWhole ? ")" : ", \(Self.rowNumberName) = true) where \(Self.condition(rows: rows))"
    let vectors = try query("select \(items) from read_parquet(\(source)\(tail)", chosen, isStreaming: true)
    // Some versions of DuckDB end a stream at an error without reporting it.
    guard vectors[0].count == rows.count else {
      throw KernelError.damagedParquet(path, "\(vectors[0].count) of \(rows.count) rows are there")
    }
    return try Self.converted(vectors, chosen)
  }

  /// Reads the rows for which all conditions hold, of this file and then of others with the same schema.
  /// - Parameter rows: the rows to look at, if this is the only file; nil for all.
  /// - Returns: the number of rows of each file, and the columns; nil for more than `rowsMax` rows.
  func read(
    _ chosen: [ParquetColumn], and others: [ParquetReader], rows: Range<Int>?, where conditions: [String], rowsMax: Int
  ) throws -> (rowCounts: [Int], columns: [Vector])? {
    let items = chosen.map(\.expression) + [(others.isEmpty ? "0" : Self.fileIndexName) + "::bigint"]
    let sources = ([self] + others).map(\.source).joined(separator: ", ")
    let option = rows == nil ? "" : ", \(Self.rowNumberName) = true"
    let tests = (conditions + (rows.map { [Self.condition(rows: $0)] } ?? [])).joined(separator: " and ")
    let sql = "select \(items.joined(separator: ", ")) from read_parquet([\(sources)]\(option)) where \(tests)"
    var vectors = try withExtendedLifetime(others) {
      try query(sql + " limit \(rowsMax + 1)", chosen, isStreaming: false)
    }
    let files = vectors.removeLast()
    guard files.count <= rowsMax else { return nil }
    var rowCounts = [Int](repeating: 0, count: others.count + 1)
    var last = 0
    for row in 0..<files.count {
      let file = files.pointer(Int.self)[row]
      guard (last..<rowCounts.count).contains(file) else { throw KernelError(.io, "DuckDB mixes the rows of files") }
      rowCounts[file] += 1
      last = file
    }
    return (rowCounts, try Self.converted(vectors, chosen))
  }

  private static func condition(rows: Range<Int>) -> String {
    "\(rowNumberName) between \(rows.lowerBound) and \(rows.upperBound - 1)"
  }

  /// - Parameter chosen: the first columns of the result.
  private func query(_ sql: String, _ chosen: [ParquetColumn], isStreaming: Bool) throws -> [Vector] {
    try explaining {
      try connection.query(sql, isStreaming: isStreaming, observer: observer) { index, field in
        if index < chosen.count { field = chosen[index].field }
        // The reader would drop a column that has the name of a pandas index.
        if ArrowReader.isPandasIndex(field.name) { field.name = "index" }
      }
    }
  }

  private static func converted(_ vectors: [Vector], _ columns: [ParquetColumn]) throws -> [Vector] {
    try zip(vectors, columns).map { vector, column in
      try KernelError.inColumn(column.name) { try column.converted(vector) }
    }
  }

  private func explaining<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let failure as DuckDBFailure {
      let reason = failure.message(naming: file, path)
      guard ParquetReader.limitWords.contains(where: { reason.contains($0) }) else {
        throw KernelError.damagedParquet(path, reason)
      }
      throw KernelError.unsupported("'\(path)' uses a feature of Parquet that DuckDB does not read (\(reason))")
    }
  }
}

extension SessionContext {
  /// The rules for the times of Parquet files.
  var arrowTimes: ArrowTimes {
    ArrowTimes(zone: timeSeriesZone?.name) { [site] in site.notifyOnce([$0]) }.noting { self.importObserver?.note($0) }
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
