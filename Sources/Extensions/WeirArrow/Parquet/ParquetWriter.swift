import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Writes a Parquet file through DuckDB.
enum ParquetWriter {
  /// The key of the file's metadata that lists the Weir types of its columns: Parquet has no SYMBOL or MINUTE.
  static let typesKey = "weir.types"
  static let compressions = ["uncompressed", "snappy", "gzip", "zstd", "lz4"]

  /// DuckDB's row group. Ctrl-C takes effect between two batches.
  private static let batchRows = 122_880
  /// Columns of these types are read back as the file has them.
  private static let typesWithoutRestoring: [ElementType] = [.any, .void, .complex, .point, .duration]
  private static let stagedCount = Atomic(0)

  /// Replaces the file as `UserFile` does: after a failure the old one is unchanged.
  /// - Parameters:
  ///   - compression: one of `compressions`.
  ///   - part: gives the rows of a part, perhaps twice. There is at least one.
  static func write(
    partCount: Int, to file: DataFile, compression: String, in session: SessionContext,
    part: @escaping (Int) throws -> TableSnapshot
  ) throws {
    let (path, disk) = (file.path, file.disk)
    // With threads of its own, DuckDB collects batches in memory and asks for them from there.
    let connection = try partCount > 1 ? DuckDBConnection.alone(on: session.host) : DuckDBConnection(on: session.host)
    let table = try part(0)
    let rows = try ArrowColumn.encoding(table, session.host.threads)
    let destination = try UserFile(path, on: disk)
    let staged: any OpenFile = try (disk as? any URLDisk)?.temporaryFile() ?? stagingFile(beside: path, on: disk)
    let batches = ArrowBatches(rows, batchRows: batchRows) { [stop = session.cancellation] in stop.isRequested }
    var waiting = 1..<partCount
    batches.more = { try waiting.popFirst().map { try ArrowColumn.encoding(try part($0), session.host.threads) } }
    let statement = copyStatement(table, to: try staged.pathForDuckDB(), compression: compression)
    do { try connection.withView("weir_rows", of: batches) { try connection.run(statement) } } catch {
      try Interruption.check()
      if let failure = batches.failure { throw failure }
      guard let failure = error as? DuckDBFailure else { throw error }
      throw KernelError(.io, "cannot write '\(path)': \(failure.message(naming: staged, path))")
    }
    let footer = try ParquetFooter(staged, path: path)
    if table.columns.contains(where: { $0.type == .nanotime }) {
      for index in 0..<partCount { try requireNanoseconds(of: try part(index), in: footer) }
    }
    try destination.replace { try copy(staged, to: $0) }
  }

  private static func stagingFile(beside path: String, on disk: any Disk) throws -> any OpenFile {
    let number = stagedCount.add(1, ordering: .relaxed).newValue
    let stagedPath = FilePath.join(FilePath.parent(of: path), ".weir-\(SystemProcess.id)-\(number).parquet.tmp")
    let staged: any OpenFile
    do { staged = try disk.open(stagedPath, .createNew) } catch { throw error.naming(path, for: stagedPath) }
    // The open file stays without its name, so nothing is left when the process is killed.
    try disk.remove(stagedPath)
    return staged
  }

  /// DuckDB 1.4 writes times of day in microseconds.
  private static func requireNanoseconds(of table: TableSnapshot, in footer: ParquetFooter) throws {
    for (index, node) in footer.nodes.enumerated() where node.firstLeaf.unitsPerSecond == 1_000_000 {
      let values = (table.columns[index] as? ArrayVector)?.values ?? table.columns[index]
      guard values.type == .nanotime,
        (0..<values.count).contains(where: { !values.isNull(at: $0) && values.cell(at: $0).rawInteger % 1000 != 0 })
      else { continue }
      throw KernelError.unsupported("this DuckDB would cut the column `\(node.name)` to microseconds; use a newer one")
    }
  }

  private static func copyStatement(_ table: TableSnapshot, to path: String, compression: String) -> String {
    let items = table.columns.indices.map { index in
      // DuckDB would write seconds as microseconds.
      let hasSeconds = [.datetime, .dateHour].contains(table.columns[index].rowType)
      let name = table.names[index].unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined()
      return "#\(index + 1)\(hasSeconds ? "::timestamp_ms" : "") as \"\(name)\""
    }
    let types = table.columns.map { typesWithoutRestoring.contains($0.type) ? "-" : TypeDesignator.name(of: $0) }
    return "copy (select \(items.joined(separator: ", ")) from weir_rows) to \(DuckDBConnection.literal(path)) "
      + "(format parquet, use_tmp_file false, compression '\(compression)', "
      + "kv_metadata {'\(typesKey)': '\(types.joined(separator: ","))'})"
  }

  private static func copy(_ file: any OpenFile, to sink: UserFile.Sink) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 8)
    defer { buffer.deallocate() }
    var offset = 0
    while case let count = try file.read(into: buffer, at: offset), count > 0 {
      try Interruption.check()
      try sink(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      offset += count
    }
  }
}
