import WeirHost
import WeirRuntime
import WeirTables

/// The built-in functions of the module `parquet`.
///
/// - Source: DolphinDB documentation, the plug-in Parquet.
package enum ParquetCatalog {
  private static let saved = "parquet::saveParquet(table(1 2 3 as a), \"/tmp/weirExample.parquet\")\n"

  package static let declarations: [Builtin] = [
    Builtin(
      "parquet::loadParquet(fileName, [schema], [columnsToLoad])",
      summary: "Reads a Parquet file into a table. `schema` is a table of the columns' `name` and `type`; "
        + "`columnsToLoad` has indices from 0, or names.",
      example: Example(saved + "sum(parquet::loadParquet(\"/tmp/weirExample.parquet\").a)", gives: "6")
    ) { call in
      try naming(call) {
        let reader = try ParquetReader(try call.string(0), in: call.session)
        let (names, columns) = try ParquetArguments.columns(call, of: reader.columns)
        if !call.has(2) || call[2].isVoid {
          call.session.site.notifyOnce(ParquetArguments.indexNotices(reader, besides: columns, try call.string(0)))
        }
        return .table(try Table(names: names, columns: try reader.read(columns)))
      }
    },
    Builtin(
      "parquet::extractParquetSchema(fileName)",
      summary: "The `name` and `type` of each column of a Parquet file; the type is empty where Weir has none.",
      example: Example(saved + "parquet::extractParquetSchema(\"/tmp/weirExample.parquet\").type[0]", gives: "INT")
    ) { call in
      try naming(call) {
        let reader = try ParquetReader(try call.string(0), in: call.session)
        let columns = ParquetArguments.withoutIndex(reader.columns)
        let types = try StringVector(columns.map { reader.typeName(of: $0) ?? "" })
        return .table(try Table(names: ["name", "type"], columns: [try StringVector(columns.map(\.name)), types]))
      }
    },
    Builtin(
      "parquet::saveParquet(table, fileName, [compressMethod])",
      summary: "Writes a table to a Parquet file, uncompressed or with \"snappy\", \"gzip\", \"zstd\" or \"lz4\".",
      example: Example(saved + "exists(\"/tmp/weirExample.parquet\")", gives: "true")
    ) { call in
      let method = try call.string(2, default: "").lowercased()
      guard
        let compression = ParquetWriter.compressions.first(where: { $0 == method || ["", "none"].contains(method) })
      else { throw call.invalid(2, "must be \"snappy\", \"gzip\", \"zstd\" or \"lz4\", got '\(method)'") }
      let (table, path) = (try call.table(0).snapshot, try call.string(1))
      guard !table.columns.isEmpty else { throw call.invalid(0, "must have a column") }
      return try naming(call) {
        try ParquetWriter.write(table, to: path, compression: compression, in: call.session)
        return .missing
      }
    },
    plugInFunction("loadPlugin(filePath)"),
    plugInFunction("installPlugin(pluginName, [pluginVersion], [pluginServerAddr])"),
  ]

  private static func plugInFunction(_ signature: String) -> Builtin {
    Builtin(
      signature,
      summary: "Does nothing for \"parquet\", \"Backtest\" and \"MatchingEngineSimulator\", which are built in. "
        + "There are no other plug-ins.",
      example: Example("\(signature.prefix { $0 != "(" })(\"parquet\")\n1", gives: "1")
    ) { call in
      let name = try call.string(0)
      let file = String(name.lowercased().split(separator: "/").last ?? "")
      let builtIn = ["parquet", "backtest", "matchingenginesimulator"]
      guard builtIn.contains(where: { file == $0 || file == "plugin\($0).txt" }) else {
        throw KernelError.unsupported(
          "\(call.name): there are no plug-ins but \"parquet\" and \"Backtest\", got '\(name)'")
      }
      return .missing
    }.givingWay
  }

  private static func naming(_ call: borrowing Call, _ body: () throws -> Cell) throws -> Cell {
    do { return try body() } catch let error as KernelError {
      guard !error.text.hasPrefix(call.name) else { throw error }
      throw KernelError(error.kind, "\(call.name): \(error.text)", hint: error.hint)
    } catch let error as DuckDBFailure {
      throw KernelError(.io, "\(call.name): \(error.message)")
    } catch {
      throw KernelError(.io, "\(call.name): \(error)")
    }
  }
}

/// The arguments `schema` and `columnsToLoad` of `loadParquet`.
private enum ParquetArguments {
  static func withoutIndex(_ columns: [ParquetColumn]) -> [ParquetColumn] {
    columns.filter { !ArrowReader.isPandasIndex($0.name) }
  }

  /// A notice for each unnamed index that is not read, unless it has integers, which only number the rows.
  static func indexNotices(_ reader: ParquetReader, besides read: [ParquetColumn], _ path: String) -> [String] {
    reader.columns.filter { column in
      ArrowReader.isPandasIndex(column.name) && !read.contains { $0.name == column.name }
        && !["CHAR", "SHORT", "INT", "LONG"].contains(reader.typeName(of: column))
    }
    .map { "the unnamed pandas index of '\(path)' is left out; to read it, name \"\($0.name)\" in `columnsToLoad`" }
  }

  /// The columns to read, and their names in the result. A schema whose names are all in the file chooses by name;
  /// another one has a row for each column that is read, or for each column of the file. An unnamed index of pandas
  /// is read only where it is named.
  static func columns(_ call: borrowing Call, of all: [ParquetColumn]) throws -> ([String], [ParquetColumn]) {
    let shown = withoutIndex(all)
    let columns = shown + all.filter { ArrowReader.isPandasIndex($0.name) }
    let listed = try indices(call, among: columns, shownCount: shown.count)
    var chosen = listed ?? Array(shown.indices)
    var rows = try schema(call)
    if let given = rows {
      let named = given.compactMap { row in columns.firstIndex { $0.name == row.name } }
      if listed == nil, named.count == given.count {
        chosen = named
      } else if listed == nil, given.count == shown.count(where: \.isStored) {
        chosen = Array(given.indices)
      } else if given.count != chosen.count {
        guard given.count >= shown.count(where: \.isStored), given.count <= shown.count,
          chosen.allSatisfy(given.indices.contains)
        else {
          throw call.invalid(1, "has \(given.count) rows, but \(chosen.count) columns are read")
        }
        rows = chosen.map { given[$0] }
      }
    }
    guard !chosen.isEmpty else { throw KernelError.value("there is no column to read") }
    var read = chosen.map { columns[$0] }
    for (index, row) in (rows ?? []).enumerated() {
      guard let type = TypeDesignator.read(named: row.type), type.type.category != .other else {
        throw call.invalid(1, "has no type for the column `\(row.name)`: '\(row.type)'")
      }
      read[index].type = type
      // A schema may ask for the numbers of periods.
      if type.type.category == .integral { read[index].field.periodFrequency = nil }
    }
    return (rows?.map(\.name) ?? read.map(\.name), read)
  }

  private static func schema(_ call: borrowing Call) throws -> [(name: String, type: String)]? {
    guard call.has(1), !call[1].isVoid else { return nil }
    let schema = try call.table(1).snapshot
    guard let names = schema.columnIndex("name"), let types = schema.columnIndex("type") else {
      throw call.invalid(1, "must have the columns `name` and `type`")
    }
    return (0..<schema.rowCount).map { (schema.columns[names].text(at: $0), schema.columns[types].text(at: $0)) }
  }

  private static func indices(_ call: borrowing Call, among columns: [ParquetColumn], shownCount: Int) throws -> [Int]?
  {
    guard call.has(2), !call[2].isVoid else { return nil }
    let wanted = try call.vectorOrScalar(2)
    return try (0..<wanted.count).map { row in
      let text = wanted.text(at: row)
      let index = wanted.type.isLiteral ? columns.firstIndex { $0.name == text } : Int(text)
      guard let index, wanted.type.isLiteral || (0..<shownCount).contains(index) else {
        throw call.invalid(2, "has '\(text)', which is not among the \(shownCount) columns of the file")
      }
      return index
    }
  }
}
