/// A table or super table of a database.
package enum SeriesMember {
  case table(SeriesTable)
  case family(SuperTable)

  var name: String {
    switch self {
    case .table(let table): table.name
    case .family(let family): family.name
    }
  }

  var database: SeriesDatabase {
    switch self {
    case .table(let table): table.database
    case .family(let family): family.database
    }
  }

  var store: RowStore {
    switch self {
    case .table(let table): table.store
    case .family(let family): family.store
    }
  }

  /// The rows that belong to no other table; nil for a child.
  var ownStore: RowStore? {
    switch self {
    case .table(let table): table.family == nil ? table.store : nil
    case .family(let family): family.store
    }
  }
}
