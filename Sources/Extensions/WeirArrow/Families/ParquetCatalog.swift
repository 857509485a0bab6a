import WeirBuiltins
import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The built-in functions of the module `parquet`.
///
/// - Source: DolphinDB documentation, the plug-in Parquet.
package enum ParquetCatalog {
  package static var `extension`: LanguageExtension {
    Extension(
      topics: [FunctionTopic("Files", declarations, FeatherCatalog.declarations).forEveryone],
      hooks: [.files { try FileSources.open($0, in: $1) }, .plugIns([PlugIn("parquet"), PlugIn("feather")])])
  }

  package static let declarations: [Builtin] = [
    Builtin("parquet::loadParquet" + loadParameters) { call in try load(call) },
    Builtin(
      "parquet::loadParquetEx(dbHandle, tableName, [partitionColumns], fileName, [schema], [columnsToLoad], "
        + "[startRowGroup], [rowGroupNum], [transform])"
    ) { call in
      try naming(call) { try loadIntoDatabase(call) }
    },
    Builtin("parquet::parquetDS(fileName, [schema])") { call in try naming(call) { try dataSources(call) } },
    Builtin("parquet::extractParquetSchema(fileName)") { call in
      try naming(call) {
        let file = try ParquetArguments(call, needsAllRows: false)
        let columns = file.shown
        let types = try StringVector(columns.map { file.typeName(of: $0) ?? "" })
        return .table(try Table(names: ["name", "type"], columns: [try StringVector(columns.map(\.name)), types]))
      }
    },
    Builtin("parquet::saveParquet(table, fileName, [compressMethod])") { call in
      let method: String = try call.string(2, default: "").lowercased()
      guard let codec: ParquetCodec = codecs[method] else {
        throw call.invalid(2, "must be \"snappy\", \"gzip\", \"zstd\" or \"lz4\", got '\(method)'")
      }
      let parts = try call[0].tableParts()
      let table = try parts == nil ? call.table(0).snapshot : nil
      let path = try call.string(1)
      guard table?.columns.isEmpty != true else { throw call.invalid(0, "must have a column") }
      return try naming(call) {
        let file: DataFile = try call.session.dataFile(path)
        let writer = try ParquetWriter(
          partCount: parts?.partCount ?? 1, codec: codec, threads: call.session.host.threads
        ) {
          try table ?? TableSnapshot(names: parts?.names ?? [], columns: parts?.part($0) ?? [])
        }
        try UserFile(file.path, on: file.disk).replace(writer.write)
        return .missing
      }
    }.takingParts(0),
  ]

  private static let loadParameters = "(fileName, [schema], [columnsToLoad], [startRowGroup], [rowGroupNum])"
  private static let codecs: [String: ParquetCodec] = [
    "": .none, "none": .none, "uncompressed": .none, "snappy": .snappy, "gzip": .gzip, "zstd": .zstd, "lz4": .lz4Raw,
  ]

  /// - Parameters:
  ///   - held: the file, if the caller has resolved its name.
  ///   - known: the metadata that the file had earlier.
  ///   - far: the result of `ParquetArguments.farColumns`.
  private static func load(
    _ call: borrowing Call, _ held: DataFile? = nil, known: ParquetMetadata? = nil, far: [String] = []
  ) throws -> Cell {
    try naming(call) {
      let file = try ParquetArguments(call, held, known: known)
      let (names, columns) = try file.columnsToRead(call)
      return .table(try Table(names: names, columns: try file.read(columns, groups: try file.groups(call), far: far)))
    }
  }

  /// Reads one row group at a time, and passes each one to `transform`, as the vendor's plug-in does.
  private static func loadIntoDatabase(_ call: borrowing Call) throws -> Cell {
    guard call[0].databaseHandle != nil else { throw call.expected(0, "a database") }
    _ = try call.string(1)
    let transform: Function? = call.has(8) && !call[8].isVoid ? try call.function(8) : nil
    let file = try ParquetArguments(call)
    let (names, columns) = try file.columnsToRead(call)
    let groups: Range<Int> = try file.groups(call)
    let far: [String] = try file.farColumns(columns, groups: groups)
    return try DatabaseLoading.parts(call, count: max(groups.count, 1)) { [session = call.session] index in
      let group: Range<Int> = groups.dropFirst(index).prefix(1)
      let rows = try Table(names: names, columns: try file.read(columns, groups: group, far: far))
      guard let transform else { return rows.snapshot }
      let made: Cell = try FunctionCall.apply(transform, session, .table(rows))
      guard let table = made.table else {
        throw KernelError.value("`transform` must give a table, got \(ValueDescription.short(made))")
      }
      return table.snapshot
    }
  }

  /// A data source for each row group, which calls `loadParquet`.
  private static func dataSources(_ call: borrowing Call) throws -> Cell {
    let source: DataFile = try call.session.dataFile(try call.string(0))
    let file = try ParquetArguments(call, source, needsAllRows: false)
    let far: [String] = try file.farColumns(try file.columnsToRead(call).1, groups: file.footer.rowGroups.indices)
    // The sources share the download of a URL. A local file is opened with the rights of the session that loads it.
    let held: DataFile? = source.disk is any URLDisk ? source : nil
    let known: ParquetMetadata = file.metadata
    let loader = BuiltinFunction(
      Builtin("parquet::loadParquet" + loadParameters) { try load($0, held, known: known, far: far) })
    func embedded(_ value: consuming Cell) -> Expression { Expression(.embedded(EmbeddedValue(value))) }
    let schema: Cell = call.has(1) && !call[1].isVoid ? .table(Table(try call.table(1).snapshot)) : .void
    let first: [Expression] = [embedded(.string(source.path)), embedded(schema), embedded(.void)]
    var sources: [DataSource] = []
    for group in file.footer.rowGroups.indices {
      let arguments: [Argument] = (first + [embedded(.int(group)), embedded(.int(1))]).map { Argument(value: $0) }
      sources.append(DataSource(CodeObject(.expression(Expression(.call(embedded(.function(loader)), arguments))))))
    }
    return .vector(DataSourceArguments.tuple(sources))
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

/// The footer and the columns of one version of a file. The sources of `parquetDS` share them.
private final class ParquetMetadata: Sendable {
  let status: FileStatus?
  let footer: ParquetFooter
  /// The columns of the file, without an unnamed index of pandas that only numbers the rows.
  let shown: [ParquetColumn]
  let hidden: [ParquetColumn]

  init(_ reader: ParquetReader, status: FileStatus?) throws {
    self.status = status
    footer = reader.footer
    var all: [ParquetColumn] = try reader.columns()
    for index in all.indices where all[index].hasFarTimestamps(in: footer) { all[index].field.milliseconds = .exact }
    shown = all.filter { !$0.numbersRows(in: reader.footer) }
    hidden = all.filter { $0.numbersRows(in: reader.footer) }
  }
}

/// The arguments of `loadParquet`, which follow each other in the other functions too.
private final class ParquetArguments {
  let reader: ParquetReader
  let metadata: ParquetMetadata
  var footer: ParquetFooter { metadata.footer }
  var shown: [ParquetColumn] { metadata.shown }
  private var hidden: [ParquetColumn] { metadata.hidden }
  /// The disk of a remote session refuses the files of time zones.
  private let zoneDisk: any Disk

  /// The index of the argument `fileName`.
  private let first: Int

  /// - Parameters:
  ///   - held: the file, if the caller has resolved its name.
  ///   - known: is used if the file still has its size and time.
  ///   - needsAllRows: see `ParquetFooter.checkRowCount`.
  init(
    _ call: borrowing Call, _ held: DataFile? = nil, known: ParquetMetadata? = nil, needsAllRows: Bool = true
  ) throws {
    first = call.index(of: "fileName")
    let site: Site = call.session.site
    let file: DataFile = try held ?? call.session.dataFile(try call.string(first))
    let status: FileStatus? = try file.disk.status(of: file.path)
    let current: ParquetMetadata? = known?.status == status ? known : nil
    reader = try ParquetReader(file.path, on: file.disk, site, call.session.importObserver, footer: current?.footer)
    metadata = try current ?? ParquetMetadata(reader, status: status)
    zoneDisk = site.host.disk
    if current == nil {
      try footer.checkRowCount(of: file.path, needsAllRows: needsAllRows, at: call.span, in: call.session)
    }
  }

  /// The row groups that `startRowGroup` and `rowGroupNum` select.
  func groups(_ call: borrowing Call) throws -> Range<Int> {
    let all: Range<Int> = footer.rowGroups.indices
    let start: Int = try integer(call, first + 3) ?? 0
    guard start == 0 || all.contains(start) else {
      throw call.invalid(first + 3, "must be one of the \(all.count) row groups, which count from 0, got \(start)")
    }
    let count: Int = try integer(call, first + 4) ?? .max
    guard count > 0 else { throw call.invalid(first + 4, "must be positive, got \(count)") }
    return start..<start + min(count, all.count - start)
  }

  private func integer(_ call: borrowing Call, _ index: Int) throws -> Int? {
    guard call.has(index), !call[index].isVoid else { return nil }
    guard call[index].isScalar, call[index].elementType.category == .integral else {
      throw call.expected(index, "an integer")
    }
    return call[index].isNull ? nil : try call.int(index)
  }

  /// The names of the columns that a far time in any of these row groups makes a TIMESTAMP, where the statistics do
  /// not tell. Row groups that are read one by one must all get that type.
  func farColumns(_ columns: [ParquetColumn], groups: Range<Int>) throws -> [String] {
    var names: [String] = []
    for column in columns where groups.count > 1 && column.mayHaveFarTimestamps(in: footer) {
      for group in groups where try read([column], groups: group..<group + 1, far: [])[0].type == .timestamp {
        names.append(column.name)
        break
      }
    }
    return names
  }

  /// - Parameter far: the result of `farColumns`.
  func read(_ columns: [ParquetColumn], groups: Range<Int>, far: [String]) throws -> [Vector] {
    var columns: [ParquetColumn] = columns
    for index in columns.indices where far.contains(columns[index].name) {
      columns[index].element.milliseconds = .exact
    }
    let start: Int = footer.rowGroups[groups].first?.firstRow ?? 0
    let count: Int = footer.rowGroups[groups].reduce(0) { $0 + $1.rowCount }
    return try reader.read(columns, rows: start..<start + count)
  }

  /// As `columns`, with the time zone of the session. Gives the notices about them.
  func columnsToRead(_ call: borrowing Call) throws -> ([String], [ParquetColumn]) {
    var (names, read) = try columns(call)
    call.session.site.notifyOnce(read.compactMap(\.notice))
    for index in read.indices where footer.rowGroups.contains(where: { $0.rowCount > 0 }) {
      try call.session.arrowTimes.apply(to: &read[index].field, column: names[index], on: zoneDisk)
    }
    return (names, read)
  }

  /// Nil when Weir has no type for a column. That error is reported when the column is read.
  func typeName(of column: ParquetColumn) -> String? {
    (try? column.emptyVector(on: zoneDisk)).map { TypeDesignator.name(of: $0) }
  }

  /// The columns to read, and their names in the result. A schema whose names are all in the file chooses by name;
  /// another one has a row for each column that is read, or for each column of the file. An index of pandas that only
  /// numbers the rows is read only where it is named.
  private func columns(_ call: borrowing Call) throws -> ([String], [ParquetColumn]) {
    let columns = shown + hidden
    let listed = try indices(call)
    var chosen = listed ?? Array(shown.indices)
    var rows = try call.columnTypes(first + 1)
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
          throw call.invalid(first + 1, "has \(given.count) rows, but \(chosen.count) columns are read")
        }
        rows = places.map { given[$0] }
      }
    }
    guard !chosen.isEmpty else { throw KernelError.value("there is no column to read") }
    var read = chosen.map { columns[$0] }
    for (index, row) in (rows ?? []).enumerated() {
      guard let type = TypeDesignator.read(named: row.type), type.type.category != .other else {
        throw call.invalid(first + 1, "has no type for the column `\(row.name)`: '\(row.type)'")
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
    guard call.has(first + 2), !call[first + 2].isVoid else { return nil }
    let (wanted, columns, tops) = (try call.vectorOrScalar(first + 2), shown + hidden, topIndices)
    return try (0..<wanted.count).flatMap { row -> [Int] in
      let text = wanted.text(at: row)
      if wanted.type.isLiteral, let index = columns.firstIndex(where: { $0.name == text }) { return [index] }
      let numbered = Int(text).flatMap { tops.indices.contains($0) ? tops[$0] : nil }
      guard let top = wanted.type.isLiteral ? footer.nodes.firstIndex(where: { $0.name == text }) : numbered else {
        throw call.invalid(first + 2, "has '\(text)', which is not among the \(tops.count) columns of the file")
      }
      return columns.indices.filter { columns[$0].topIndex == top }
    }
  }
}
