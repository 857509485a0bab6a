import WeirTables

/// Rows that were checked, for one normal table or for children of one super table.
struct InsertPart {
  struct NewChild {
    let name: String
    let tags: [Scalar]
  }

  enum Target {
    case table(SeriesTable)
    case family(SuperTable)

    var database: SeriesDatabase {
      switch self {
      case .table(let table): table.database
      case .family(let family): family.database
      }
    }

    var columns: [SeriesColumn] {
      switch self {
      case .table(let table): table.columns
      case .family(let family): family.columns
      }
    }

    var store: RowStore {
      switch self {
      case .table(let table): table.store
      case .family(let family): family.store
      }
    }
  }

  let target: Target
  /// Children that are made with their first rows.
  var newChildren: [NewChild] = []
  /// For each row the ordinal of its table, or `-1 - index` for a new child; one element for rows of the same table.
  var tables: [Int32] = [0]
  var rows: NewRows

  init(_ rows: NewRows, for table: SeriesTable) {
    (self.rows, tables) = (rows, [Int32(table.ordinal)])
    target = table.family.map { .family($0) } ?? .table(table)
  }

  init(_ rows: NewRows, of family: SuperTable, newChildren: [NewChild], tables: [Int32]) {
    (self.rows, target, self.newChildren, self.tables) = (rows, .family(family), newChildren, tables)
  }

  var family: SuperTable? { if case .family(let family) = target { family } else { nil } }

  var database: SeriesDatabase { target.database }
  var columns: [SeriesColumn] { target.columns }
  var store: RowStore { target.store }

  /// Whether a new child exists under another super table, with an ordinal that this store lacks.
  var namesChildBeyondStore: Bool {
    newChildren.contains { child in database.table(child.name).map { $0.ordinal >= store.lines.count } ?? false }
  }

  /// - Throws: `.value` where the second column belongs to the key, and a row has no value there.
  func requireKeys() throws {
    guard store.hasSecondKey, rows.columns[1].hasNull else { return }
    throw KernelError.value("a row needs a value for `\(columns[1].name)`, which belongs to the key")
  }

  /// - Parameter now: nanoseconds since 1970.
  func write(now: Int64) throws -> SeriesChange {
    let firstKept = rows.omitted.isEmpty ? .min : database.firstTime(now: now)
    guard let family, !newChildren.isEmpty else { return try store.write(rows, to: tables, firstKept: firstKept) }
    let made = newChildren.map { child -> Int32 in
      // An earlier part of the statement may have made it.
      if let known = family.database.table(child.name) { return Int32(known.ordinal) }
      let table = family.addChild(child.name, tags: child.tags, created: now)
      family.database.add(table)
      return Int32(table.ordinal)
    }
    return try store.write(rows, to: tables.map { $0 < 0 ? made[Int(-1 - $0)] : $0 }, firstKept: firstKept)
  }
}
