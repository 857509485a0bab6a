import WeirTables

/// The change of one partition.
package enum PartitionEdit {
  /// The rows that go: ascending, or nil for all.
  case delete([Int]?)
  /// New values of columns, by their index, and the rows in which they may differ: ascending, or nil for all.
  case replace([Int: Vector], rows: [Int]?)
}

/// Rewrites partitions of a table on disk one by one. Readers see none of the changes before all are committed.
///
///     try table.edit(.delete, choosing: { $0.all }) { editor in
///       for partition in editor.partitions { try editor.change(partition) { _ in .delete([0]) } }
///     }
package final class PartitionEditor {
  /// The partitions that are locked for the change, ascending.
  package let partitions: [Int]
  fileprivate private(set) var before: DatabaseTableView
  fileprivate var write: PartitionWrite

  fileprivate init(_ view: DatabaseTableView, _ partitions: [Int], _ write: PartitionWrite) {
    before = view
    self.partitions = partitions
    self.write = write
  }

  /// The table as it was before the change.
  package var view: any PartitionView { before }

  /// Lets an update or a delete read only some blocks. `view` and `change` then have only the rows of these.
  /// - Parameter narrowed: applies the bounds of the statement to a view.
  /// - Precondition: no partition has been changed.
  package func narrow(_ narrowed: (any PartitionView) throws -> any PartitionView) throws {
    precondition(write.isEmpty, "an edit is narrowed after its first change")
    // Other tables write whole columns anyway.
    guard !before.definition.sortColumns.isEmpty, before.takesBounds,
      let view = try narrowed(before) as? DatabaseTableView
    else { return }
    before = view
    try before.countOpenedRows(in: partitions)
  }

  /// Writes the new files of a partition, which may be changed once.
  package func change(_ partition: Int, _ edit: (any PartitionRows) throws -> PartitionEdit) throws {
    try Interruption.check()
    let isNarrowed: Bool = before.rowCount(of: partition) < before.partitions[partition].rowCount
    let source: DatabaseRows = try isNarrowed ? before.openedRows(of: partition) : before.rows(of: partition)
    switch try edit(source) {
    case .delete(let rows):
      try PartitionDelete(view: before, place: partition, source: source, deleted: rows).run(&write)
    case .replace(let columns, let rows):
      try PartitionUpdate(view: before, place: partition, source: source, columns: columns, rows: rows).run(&write)
    }
  }
}

extension DatabaseTable {
  /// Locks the partitions that `choose` gives, and commits the changes that `body` makes to them: all, or none when
  /// anything throws. `body` is not called when there is no such partition.
  package func edit(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ body: (PartitionEditor) throws -> Void
  ) throws {
    try check(operation)
    func edit() throws {
      try write(choosing: choose, deletes: operation.isDelete) { view, chosen, write in
        let editor = PartitionEditor(view, chosen.sorted(), write)
        try body(editor)
        write = editor.write
      }
    }
    if case .delete = operation { try database.reserve.freeingSpace(leavesHalf: true, edit) } else { try edit() }
  }

  package func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws {
    if case .moveRows = operation {
      try check(operation)
      return try moveRows(choosing: choose, change)
    }
    try edit(operation, choosing: choose) { editor in
      let view = editor.before
      let all = try DatabaseTable.joined(try editor.partitions.map { try view.snapshot(of: $0) }, view.shape)
      var next = all
      let kept = try change(&next)
      let changed = all.columns.indices.filter { all.columns[$0] !== next.columns[$0] }
      var (start, rest) = (0, (kept ?? [])[...])
      for partition in editor.partitions {
        let rows = start..<start + view.rowCount(of: partition)
        start = rows.upperBound
        try editor.change(partition) { _ in
          if kept != nil { return .delete(RowOrder.others(than: RowOrder.take(rows, from: &rest), below: rows.count)) }
          return .replace(
            changed.reduce(into: [:]) { $0[$1] = next.columns[$1].slice(rows.lowerBound, rows.count) }, rows: nil)
        }
      }
    }
  }
}
