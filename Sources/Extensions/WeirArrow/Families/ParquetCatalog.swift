import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// The built-in functions of the module `parquet`.
///
/// - Source: DolphinDB documentation, the plug-in Parquet.
package enum ParquetCatalog {
  package static var `extension`: LanguageExtension {
    Extension(
      topics: [FunctionTopic("Files", declarations, FeatherCatalog.declarations).forEveryone],
      hooks: [.files { try FileSources.open($0, in: $1) }])
  }

  package static let declarations: [Builtin] = [
    Builtin("parquet::loadParquet(fileName, [schema], [columnsToLoad])") { call in
      try naming(call) {
        let file = try ParquetArguments(call)
        var (names, columns) = try file.columns(call)
        if !call.has(2) || call[2].isVoid { call.session.site.notifyOnce(file.indexNotices(besides: columns)) }
        for index in columns.indices { call.session.arrowTimes.apply(to: &columns[index].field, column: names[index]) }
        let vectors = try file.reader.read(columns, rows: 0..<file.footer.rowCount, isWhole: true)
        return .table(try Table(names: names, columns: vectors))
      }
    },
    Builtin("parquet::extractParquetSchema(fileName)") { call in
      try naming(call) {
        let file = try ParquetArguments(call)
        let columns = file.shown
        let types = try StringVector(columns.map { file.typeName(of: $0) ?? "" })
        return .table(try Table(names: ["name", "type"], columns: [try StringVector(columns.map(\.name)), types]))
      }
    },
    Builtin("parquet::saveParquet(table, fileName, [compressMethod])") { call in
      let method = try call.string(2, default: "").lowercased()
      guard
        let compression = ParquetWriter.compressions.first(where: { $0 == method || ["", "none"].contains(method) })
      else { throw call.invalid(2, "must be \"snappy\", \"gzip\", \"zstd\" or \"lz4\", got '\(method)'") }
      let spilled = call[0].spilledResult
      let table = try spilled == nil ? call.table(0).snapshot : nil
      let path = try call.string(1)
      guard table?.columns.isEmpty != true else { throw call.invalid(0, "must have a column") }
      return try naming(call) {
        try ParquetWriter.write(
          partCount: spilled?.partCount ?? 1, to: try call.session.dataFile(path), compression: compression,
          in: call.session
        ) {
          try table ?? TableSnapshot(names: spilled?.names ?? [], columns: spilled?.part($0) ?? [])
        }
        return .missing
      }
    }.takingParts(0),
    plugInFunction("loadPlugin(filePath)"),
    plugInFunction("installPlugin(pluginName, [pluginVersion], [pluginServerAddr])"),
  ]

  private static let plugIns =
    "\"parquet\", \"feather\", \"Backtest\", \"odbc\", \"mysql\", \"mqtt\", \"httpClient\" and \"signal\""

  private static func plugInFunction(_ signature: String) -> Builtin {
    Builtin(signature) { call in
      let name = try call.string(0)
      let file = String(name.lowercased().split(separator: "/").last ?? "")
      let builtIn = [
        "parquet", "feather", "backtest", "matchingenginesimulator", "mqtt", "mqttclient", "httpclient", "odbc",
        "mysql", "signal",
      ]
      guard let plugIn = builtIn.first(where: { file == $0 || file == "plugin\($0).txt" }) else {
        throw KernelError(
          .unsupported, "\(call.name): \(UnbuiltFunction.noPlugIns); \(plugIns) are built in, got '\(name)'",
          cause: .notBuilt)
      }
      if call.name == "loadPlugin" { LoadedPlugIns.of(call.session.site).add(plugIn, by: call.session) }
      return .missing
    }.givingWay
  }

  private static func naming(_ call: borrowing Call, _ body: () throws -> Cell) throws -> Cell {
    do { return try body() } catch let error as KernelError {
      throw error.begins(withName: call.name) ? error : error.prefixed("\(call.name): ")
    } catch let error as DuckDBFailure {
      throw KernelError(.io, "\(call.name): \(error.message)")
    } catch {
      throw KernelError(converting: error).prefixed("\(call.name): ")
    }
  }
}

/// The arguments of `loadParquet`: the file, `schema` and `columnsToLoad`.
private struct ParquetArguments {
  let reader: ParquetReader
  let footer: ParquetFooter
  /// The columns of the file, without an unnamed index of pandas.
  let shown: [ParquetColumn]
  private let hidden: [ParquetColumn]
  /// The disk of a remote session refuses the files of time zones.
  private let zoneDisk: any Disk

  init(_ call: borrowing Call) throws {
    let host = call.session.site.host
    let file: DataFile = try call.session.dataFile(try call.string(0))
    reader = try ParquetReader(file.path, on: file.disk, DuckDBConnection(on: host), call.session.importObserver)
    footer = try ParquetFooter(reader.file, path: reader.path)
    var all = ParquetColumn.all(of: footer, try reader.fields(footer))
    for index in all.indices where all[index].hasFarTimestamps(in: footer) { all[index].field.milliseconds = .exact }
    shown = all.filter { !ArrowReader.isPandasIndex($0.name) }
    hidden = all.filter { ArrowReader.isPandasIndex($0.name) }
    zoneDisk = host.disk
  }

  /// Nil when Weir has no type for a column. That error is reported when the column is read.
  func typeName(of column: ParquetColumn) -> String? {
    (try? column.emptyVector(on: zoneDisk)).map { TypeDesignator.name(of: $0) }
  }

  /// A notice for each unnamed index that is not read, unless it has integers, which only number the rows.
  func indexNotices(besides read: [ParquetColumn]) -> [String] {
    hidden.filter { column in
      !read.contains { $0.name == column.name } && !["CHAR", "SHORT", "INT", "LONG"].contains(typeName(of: column))
    }
    .map {
      "the unnamed pandas index of '\(reader.path)' is left out; to read it, name \"\($0.name)\" in `columnsToLoad`"
    }
  }

  /// The columns to read, and their names in the result. A schema whose names are all in the file chooses by name;
  /// another one has a row for each column that is read, or for each column of the file. An unnamed index of pandas
  /// is read only where it is named.
  func columns(_ call: borrowing Call) throws -> ([String], [ParquetColumn]) {
    let columns = shown + hidden
    let listed = try indices(call)
    var chosen = listed ?? Array(shown.indices)
    var rows = try call.columnTypes(1)
    if let given = rows {
      let named = given.compactMap { row in columns.firstIndex { $0.name == row.name } }
      let tops = topIndices
      if listed == nil, named.count == given.count {
        chosen = named
      } else if listed == nil, given.count == shown.count(where: \.isStored) {
        chosen = Array(given.indices)
      } else if given.count != chosen.count {
        // A schema of the whole file may have one row for a struct that is not read.
        let hasStructRows = given.count == tops.count && tops.count != shown.count
        let places = chosen.map { hasStructRows ? tops.firstIndex(of: columns[$0].topIndex) ?? -1 : $0 }
        guard hasStructRows || given.count >= shown.count(where: \.isStored), given.count <= shown.count,
          places.allSatisfy(given.indices.contains), !hasStructRows || Set(places).count == places.count
        else {
          throw call.invalid(1, "has \(given.count) rows, but \(chosen.count) columns are read")
        }
        rows = places.map { given[$0] }
      }
    }
    guard !chosen.isEmpty else { throw KernelError.value("there is no column to read") }
    var read = chosen.map { columns[$0] }
    for (index, row) in (rows ?? []).enumerated() {
      guard let type = TypeDesignator.read(named: row.type), type.type.category != .other else {
        throw call.invalid(1, "has no type for the column `\(row.name)`: '\(row.type)'")
      }
      read[index].request(type)
    }
    for column in read {
      do { _ = try ArrowColumnReader(column.field, on: zoneDisk) } catch let error as KernelError
        where error.kind == .type
      {
        let reason = error.text.prefix { $0 != ";" }
        throw KernelError(
          .type, "column `\(column.name)`: \(reason)", hint: "leave it out with `columnsToLoad`", cause: error.cause)
      }
    }
    return (rows?.map(\.name) ?? read.map(\.name), read)
  }

  /// The columns of the file that are shown; a struct counts once.
  private var topIndices: [Int] { Set(shown.map(\.topIndex)).sorted() }

  /// The indices among all columns. The index or name of a struct stands for all its fields.
  private func indices(_ call: borrowing Call) throws -> [Int]? {
    guard call.has(2), !call[2].isVoid else { return nil }
    let (wanted, columns, tops) = (try call.vectorOrScalar(2), shown + hidden, topIndices)
    return try (0..<wanted.count).flatMap { row -> [Int] in
      let text = wanted.text(at: row)
      if wanted.type.isLiteral, let index = columns.firstIndex(where: { $0.name == text }) { return [index] }
      let numbered = Int(text).flatMap { tops.indices.contains($0) ? tops[$0] : nil }
      guard let top = wanted.type.isLiteral ? footer.nodes.firstIndex(where: { $0.name == text }) : numbered else {
        throw call.invalid(2, "has '\(text)', which is not among the \(tops.count) columns of the file")
      }
      return columns.indices.filter { columns[$0].topIndex == top }
    }
  }
}
