/// The properties of a table or super table beside its columns and rows.
struct TableOptions: Equatable {
  /// `ttl`; 0 for a table that stays. See `SeriesSite+Lifetimes`.
  var ttlDays: Int64 = 0
  var comment: String?
  var isVirtual = false
  /// The sources of a virtual table's columns, by the name of the column. A column without one is null.
  var columnSources: [String: ColumnPath] = [:]
  /// The sources of a virtual table's tags, by the name of the tag.
  var tagSources: [String: ColumnPath] = [:]
  /// The tags of a virtual table that has no super table.
  var ownTags: [SeriesColumn] = []

  /// Keeps a source with its column or tag when that is renamed or dropped.
  /// - Parameter new: nil for a dropped one.
  mutating func moveSource(of old: String, to new: String?, isTag: Bool) {
    let source = isTag ? tagSources.removeValue(forKey: old) : columnSources.removeValue(forKey: old)
    guard let new else { return }
    if isTag { tagSources[new] = source } else { columnSources[new] = source }
  }
}

/// The full name of a column or tag. It is looked up whenever it is used, so it outlives its table.
struct ColumnPath: Hashable, CustomStringConvertible {
  let database: String
  let table: String
  let column: String

  var description: String { "\(database).\(table).\(column)" }
}

extension SeriesTable {
  var isVirtual: Bool { store.isVirtual }

  /// The tags of its super table, or the own ones of a virtual table.
  package var tagColumns: [SeriesColumn] { family?.tags ?? options.ownTags }
}

extension SeriesMember {
  var isVirtual: Bool { options.isVirtual }

  var path: SeriesPath { SeriesPath(database.name, name) }

  /// The table itself, or the children of a super table.
  var tables: [SeriesTable] {
    switch self {
    case .table(let table): [table]
    case .family(let family): family.children
    }
  }

  var options: TableOptions {
    switch self {
    case .table(let table): table.options
    case .family(let family): family.options
    }
  }
}
