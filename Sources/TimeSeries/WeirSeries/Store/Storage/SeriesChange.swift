import WeirTables

/// What one statement did to the rows of a table, or of several children of a super table. Rows have their numbers in
/// the store.
struct SeriesChange {
  let store: RowStore
  /// Rows that came, in the order of the statement.
  var inserted: Range<Int>
  /// Rows whose key came again; they may be among `inserted`.
  var replaced: [Int] = []
  var deleted: [Int] = []
  /// In the order of their rows. Rows that replace none need no entry, because their omitted columns are null.
  var omissions: [Omission] = []
  /// See `NewRows.isUpdate`.
  var isUpdate = false

  /// Inserted rows for which the statement has not named some columns.
  struct Omission {
    let rows: Range<Int>
    let columns: Set<Int>
  }

  var isNothing: Bool { inserted.isEmpty && deleted.isEmpty }

  /// Whether rows came, and nothing else.
  var isPlain: Bool { replaced.isEmpty && deleted.isEmpty }
}

/// Rows for a table, in columns as it stores them.
struct NewRows {
  /// One for each column of the table; those that were not given are all null.
  var columns: [Vector]
  /// The columns whose values a row of the same key keeps.
  var omitted: Set<Int> = []
  /// Whether the rows come from `update`. A topic delivers those with their omitted columns.
  var isUpdate = false

  var count: Int { columns.first?.count ?? 0 }
}
