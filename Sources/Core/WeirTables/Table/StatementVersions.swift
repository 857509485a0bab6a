import Synchronization

/// The version of each table that one statement reads, in all its joins and subqueries.
///
///     let versions = StatementVersions()
///     defer { versions.end() }
///     let (left, right) = (try versions.partitions(of: trades), try versions.partitions(of: trades))
///
/// A table is read as it is when the statement first asks for it. A transaction that commits several tables meanwhile
/// leaves their earlier versions here, so that the statement does not see it in only some of them.
package final class StatementVersions: @unchecked Sendable {
  // Unchecked: commits of other tasks touch only `snapshots`, and the statement's task everything else.
  private let snapshots = Mutex<[ObjectIdentifier: (table: Table, snapshot: TableSnapshot)]>([:])
  private var views: [ObjectIdentifier: (table: any SegmentedTable, view: any PartitionView, isChecked: Bool)] = [:]
  private var isListed = false

  /// The statements that have read a table in memory.
  private static let running = Mutex<[StatementVersions]>([])

  package init() {}

  package func end() {
    if isListed { StatementVersions.running.withLock { $0.removeAll { $0 === self } } }
  }

  /// As `Table.unnotedSnapshot`. A table that no other session has is not kept: a statement may make many of them.
  package func snapshot(of table: Table) -> TableSnapshot {
    guard table.waitsForWriters else { return table.unnotedSnapshot }
    if !exchange(&isListed, with: true) { StatementVersions.running.withLock { $0.append(self) } }
    // In this order: if a commit comes before the table is read, it has left the earlier version by then.
    return keep(table.unnotedSnapshot, of: table)
  }

  /// - Returns: the snapshot that was kept first.
  private func keep(_ snapshot: TableSnapshot, of table: Table) -> TableSnapshot {
    snapshots.withLock { snapshots in
      if let known = snapshots[ObjectIdentifier(table)] { return known.snapshot }
      snapshots[ObjectIdentifier(table)] = (table, snapshot)
      return snapshot
    }
  }

  package func partitions(of table: any SegmentedTable) throws -> any PartitionView {
    let known = views[ObjectIdentifier(table)]
    if let known, known.isChecked { return known.view }
    // This checks the right to read, which a writer need not have.
    let present = try table.partitions()
    let view = try (known?.view ?? present).frozen()
    views[ObjectIdentifier(table)] = (table, view, true)
    return view
  }

  /// Replaces the version of a table by the one from which a writer chooses its rows.
  package func pin(_ view: any PartitionView, of table: any SegmentedTable) {
    views[ObjectIdentifier(table)] = (table, view, false)
  }

  /// Publishes a transaction.
  /// - Parameter earlier: its tables, as they were before it.
  static func commit(_ earlier: [(table: Table, savepoint: Savepoint)], _ publish: () -> Void) {
    running.withLock { statements in
      for statement in earlier.count > 1 ? statements : [] {
        for (table, savepoint) in earlier where statement.snapshots.withLock({ $0[ObjectIdentifier(table)] == nil }) {
          _ = statement.keep(table.snapshot(at: savepoint), of: table)
        }
      }
      publish()
    }
  }

  /// Runs `body` while no transaction is published.
  static func betweenCommits(_ body: () -> [TableSnapshot]) -> [TableSnapshot] { running.withLock { _ in body() } }
}
