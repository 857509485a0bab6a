import WeirTables

/// A column or tag of one table.
struct TableColumn {
  let table: SeriesTable
  /// The index among the columns or the tags.
  let index: Int
}

// A virtual table is a `SeriesTable` whose store stays empty. Its options name a source for each column, which may be
// a column of another virtual table. The end of that chain is the column's origin.
extension StoreSite {
  static var sourceHopsMax: Int { 32 }

  /// The column or tag that a path names.
  /// - Parameter target: the virtual column or tag that reads it, in `database`.
  /// - Throws: `.name` where it does not exist, `.type` where it does not fit the target.
  func source(
    _ path: ColumnPath, for target: SeriesColumn, in database: SeriesDatabase, isTag: Bool
  ) throws -> TableColumn {
    let home = try databaseInUse(path.database)
    guard let table = home.table(path.table) else {
      guard home.hasTable(path.table) || home.viewsByName[path.table] != nil else { throw home.noTable(path.table) }
      throw KernelError.type("the source of `\(target.name)` is a normal table or a child table: \(path)")
    }
    let columns = isTag ? table.tagColumns : table.columns
    guard let index = columns.index(of: path.column) else {
      let kind = isTag ? "tag" : "column"
      throw KernelError(missing: .column, "the source of `\(target.name)` is no \(kind): \(path)")
    }
    guard isTag || !table.hasSecondKey else {
      throw KernelError.type("a table with a composite key is no source of a virtual table: \(path)")
    }
    guard columns[index].type.kind == target.type.kind else { throw Self.mismatch(target, path, columns[index]) }
    guard home.precision == database.precision || isTag && target.type.form != .time else {
      throw KernelError.type("the databases of `\(target.name)` and of its source \(path) differ in their precision")
    }
    return TableColumn(table: table, index: index)
  }

  private static func mismatch(_ target: SeriesColumn, _ path: ColumnPath, _ source: SeriesColumn) -> KernelError {
    .type("`\(target.name)` is \(target.type.declaration), and its source \(path) is \(source.type.declaration)")
  }

  /// The chain of sources that begins with a column or tag, without that one.
  /// - Throws: `.value` for more than `hopsMax` sources; the errors of `source`.
  private func chain(from start: TableColumn, isTag: Bool, hopsMax: Int = sourceHopsMax) throws -> [TableColumn] {
    var chain: [TableColumn] = []
    while true {
      let (table, index) = ((chain.last ?? start).table, (chain.last ?? start).index)
      let column = isTag ? table.tagColumns[index] : table.columns[index]
      guard let path = (isTag ? table.options.tagSources : table.options.columnSources)[column.name] else {
        return chain
      }
      guard chain.count < hopsMax else {
        throw KernelError.value("a chain of virtual tables has \(Self.sourceHopsMax) sources at most")
      }
      chain.append(try source(path, for: column, in: table.database, isTag: isTag))
    }
  }

  /// The stored column that a virtual one shows; nil for one without a source.
  func origin(ofColumn index: Int, in table: SeriesTable) throws -> TableColumn? {
    try chain(from: TableColumn(table: table, index: index), isTag: false).last.flatMap {
      $0.table.isVirtual ? nil : $0
    }
  }

  /// The value at the end of a tag's chain of sources.
  func value(ofTag tag: TableColumn) throws -> Scalar {
    let origin = try chain(from: tag, isTag: true).last ?? tag
    return origin.table.tags[origin.index]
  }

  /// Checks a source that a statement gives to a column or tag.
  /// - Parameter owner: the table of the target; nil for a new one.
  @discardableResult
  func checkSource(
    _ path: ColumnPath, for target: SeriesColumn, of owner: SeriesTable?, in database: SeriesDatabase, isTag: Bool
  ) throws -> TableColumn {
    func column(_ link: TableColumn) -> SeriesColumn {
      isTag ? link.table.tagColumns[link.index] : link.table.columns[link.index]
    }
    let first = try source(path, for: target, in: database, isTag: isTag)
    guard column(first).type == target.type else { throw Self.mismatch(target, path, column(first)) }
    let links = try [first] + chain(from: first, isTag: isTag, hopsMax: Self.sourceHopsMax - 1)
    guard !links.contains(where: { $0.table === owner && column($0).name == target.name }) else {
      throw KernelError.value("`\(target.name)` would be its own source")
    }
    return first
  }
}

extension SeriesTable {
  /// The tables that store the columns of a virtual table. A query reports the sources that are missing.
  var originTables: [SeriesTable] {
    columns.indices.compactMap { try? database.site?.origin(ofColumn: $0, in: self)?.table }
  }
}

extension KernelError {
  static func virtualTable(_ name: String, _ refusal: String) -> KernelError {
    .unsupported("`\(name)` is a virtual table, which \(refusal)")
  }
}
