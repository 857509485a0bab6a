/// The rule by which a stream table drops its oldest rows from memory. The other rows keep their offsets.
package final class CachePurge: Sendable {
  /// Purges by age, in units of the time column. When the first row is `interval` older than a new one, only rows at
  /// most `retention` older stay.
  package struct AgeRule: Sendable {
    package let column: String
    package let interval: Int64
    package let retention: Int64

    package init(column: String, interval: Int64, retention: Int64) {
      (self.column, self.interval, self.retention) = (column, interval, retention)
    }
  }

  package let rowsMax: Int?
  private let ageRule: AgeRule?

  /// - Parameter rowsMax: when the table reaches this many rows, the older half of this number is dropped.
  package init(rowsMax: Int?, ageRule: AgeRule?) { (self.rowsMax, self.ageRule) = (rowsMax, ageRule) }

  /// The number of old rows that go when new ones are added.
  /// - Throws: `.name` when the column of the age rule no longer exists.
  func dueRowCount(in snapshot: TableSnapshot, adding rows: [Vector]) throws -> Int {
    guard let added = rows.first?.count, added > 0 else { return 0 }
    return min(snapshot.rowCount, max(surplus(snapshot.rowCount, adding: added), try outdated(snapshot, adding: rows)))
  }

  /// Whether no row goes when the table has so many and gets more, whatever their values are.
  func keepsAll(rowCount: Int) -> Bool { ageRule == nil && rowCount < rowsMax ?? .max }

  /// The documented bounds: never more than 2.5 times `rowsMax` rows, or 1.2 times those that are added and `rowsMax`.
  private func surplus(_ rowCount: Int, adding added: Int) -> Int {
    guard let rowsMax, rowCount >= rowsMax else { return 0 }
    let limit = added <= rowsMax ? rowsMax * 5 / 2 : (added + rowsMax) * 6 / 5
    return max(rowsMax / 2, rowCount + added - limit)
  }

  private func outdated(_ snapshot: TableSnapshot, adding rows: [Vector]) throws -> Int {
    guard let ageRule, snapshot.rowCount > 0, let added = rows.first?.count, added > 0 else { return 0 }
    let place = try Table.require(ageRule.column, in: snapshot)
    let times = snapshot.columns[place]
    let newest = rows[place].cell(at: added - 1).rawInteger
    guard !newest.isNull, times.cell(at: 0).rawInteger <= newest &- ageRule.interval else { return 0 }
    let oldest = newest &- ageRule.retention
    return (0..<snapshot.rowCount).first { times.cell(at: $0).rawInteger >= oldest } ?? snapshot.rowCount
  }
}

extension Table {
  /// Starts purging old rows.
  /// - Throws: `.unsupported` unless this is a stream table, `.value` when it has rows.
  package func purgeCache(by rule: CachePurge) throws {
    guard kind.isStream else { throw KernelError.unsupported("only a stream table drops its oldest rows") }
    try requireNoReplicas("Another rule for the rows in memory")
    try update(.insert) { snapshot in
      guard snapshot.rowCount == 0 else {
        throw KernelError.value("The stream table must be empty to enable cache purge.")
      }
      snapshot.cachePurge = rule
    }
  }
}
