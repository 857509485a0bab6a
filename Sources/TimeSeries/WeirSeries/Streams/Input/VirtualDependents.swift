import WeirTables

/// An index from the columns of tables to the virtual columns that name them as their source.
struct VirtualDependents {
  /// It may also have links that no longer exist.
  private var readers: [ColumnPath: Set<ColumnPath>] = [:]

  init(_ site: any StreamSite) {
    for database in site.listedDatabases {
      for table in database.tables where table.isVirtual { add(table.options, of: SeriesPath(table)) }
    }
  }

  mutating func add(_ options: TableOptions, of table: SeriesPath) {
    for (name, source) in options.columnSources {
      readers[source, default: []].insert(ColumnPath(database: table.database, table: table.name, column: name))
    }
  }

  /// The virtual columns that show other rows after an effect, although it writes none. Dropped tables are left out.
  /// - Precondition: the effect has not been applied yet.
  func columns(relinkedBy effect: SeriesEffect, at site: any StreamSite) -> [TableColumn] {
    func table(of path: ColumnPath) -> SeriesTable? { site.database(path.database)?.table(path.table) }
    let changed = columns(changedBy: effect, at: site)
    var (found, open) = (Set(changed), changed)
    while let source = open.popLast() {
      for reader in readers[source] ?? [] where table(of: reader)?.options.columnSources[reader.column] == source {
        if found.insert(reader).inserted { open.append(reader) }
      }
    }
    if effect.isDrop { found.subtract(changed) }
    return found.compactMap { path in
      guard let table = table(of: path), table.isVirtual else { return nil }
      return table.columns.index(of: path.column).map { TableColumn(table: table, index: $0) }
    }
  }

  /// The columns that an effect adds, renames, drops or links to another source.
  private func columns(changedBy effect: SeriesEffect, at site: any StreamSite) -> [ColumnPath] {
    func columns(of path: SeriesPath, _ names: (SeriesMember) -> [String]) -> [ColumnPath] {
      guard let found = site.found(path) else { return [] }
      let names = names(found)
      return (names.isEmpty ? [] : found.tables).flatMap { table in
        names.map { ColumnPath(database: path.database, table: table.name, column: $0) }
      }
    }
    switch effect {
    case .dropDatabase(let name): return readers.keys.filter { $0.database == name }
    case .dropTable(let path): return columns(of: path) { $0.altered.columns.map(\.name) }
    case .alter(let path, let change) where !change.isTag && change.operation != .changeType:
      return columns(of: path) { found in
        [change.column.name] + (change.operation == .rename ? [found.altered.columns[change.index].name] : [])
      }
    case .setOptions(let path, let new):
      return columns(of: path) { found in
        found.altered.columns.map(\.name).filter { found.options.columnSources[$0] != new.columnSources[$0] }
      }
    default: return []
    }
  }
}
