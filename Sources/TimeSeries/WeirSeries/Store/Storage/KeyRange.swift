/// All rows of one table from one key to another, both included.
struct KeyRange {
  /// The ordinal of the table in its store.
  let table: Int
  let first: RowKey
  var last: RowKey
}

extension RowStore {
  /// The rows in a range of keys, by their numbers.
  func rows(in range: KeyRange) -> [Int] {
    var found = RowNumbers()
    select(range.table, range.first.time...range.last.time, into: &found)
    let rows = found.map { $0 }
    return hasSecondKey ? rows.filter { key(of: $0) >= range.first && key(of: $0) <= range.last } : rows
  }
}
