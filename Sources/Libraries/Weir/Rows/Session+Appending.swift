import WeirRuntime
import WeirSeries
import WeirStorage
import WeirSyntax
import WeirTables

extension Session {
  /// Appends a row for each record. Each key names a column; the other columns get nulls.
  ///
  /// ```swift
  /// try session.append([Trade(sym: "A", price: 10.5)], to: "trades")
  /// ```
  ///
  /// A record for a super table has the key `tbname`, and the tags of a new child. A time is rounded down to the unit
  /// of its column. Any other value that its column cannot hold is an error, and then no row is appended.
  /// - Parameter table: a variable or shared table, also one on disk or an engine; or a time-series table, as `db.t`.
  /// - Throws: `WeirError` of kind `name` for an unknown table or column, `type` for a value that does not fit, `value`
  ///   for a row without a partition.
  public func append(_ records: some Sequence<some Encodable>, to table: String) throws {
    try run {
      try context.enterFromOutside {
        if context.globals.constants.contains(table) { throw KernelError.constant(table) }
        guard let target = context.globals.value(table) ?? context.shared.value(table) else {
          return try append(records, toSeries: table)
        }
        try append(records, to: target, named: table)
      }
    }
  }

  private func append(_ records: some Sequence<some Encodable>, to cell: borrowing Cell, named name: String) throws {
    guard let target = cell.rowTarget else { throw KernelError.type("`\(name)` is no table") }
    let shape = try target.writtenColumns()
    let draft = try TableDraft(like: shape, takesOtherColumns: false)
    try draft.add(records)
    guard draft.rowCount > 0 else { return }
    let given = try draft.finished()
    let columns = try zip(shape.names, shape.columns).map { name, column in
      try given.names.firstIndex(of: name).map { given.columns[$0] } ?? column.nulls(draft.rowCount)
    }
    // The tables skip a row without a partition, as scripts expect.
    let isOnDisk = cell.databaseTable != nil
    for level in try target.segmented?.partitionLevels() ?? [] where !(isOnDisk && level.scheme.kind == .value) {
      guard let column = shape.columnIndex(level.column),
        let row = try level.scheme.partitions(of: columns[column]).firstIndex(where: { $0 < 0 })
      else { continue }
      throw KernelError.value("column `\(level.column)`, row \(row): `\(name)` has no partition for the value")
    }
    let count = try target.append(columns)
    // A database adds VALUE partitions while it writes, unless its configuration says to skip such rows.
    guard !isOnDisk || count == draft.rowCount else {
      throw KernelError.value(
        "\(draft.rowCount - count) row(s) have no partition in `\(name)`; the other \(count) were appended")
    }
  }

  private func append(_ records: some Sequence<some Encodable>, toSeries table: String) throws {
    let parts = table.split(separator: ".").map { Identifier(String($0), span: .none) }
    guard context.timeSeries != nil, parts.count == 2 || parts.count == 1 && context.timeSeriesDatabase != nil
    else { throw KernelError(.name, "there is no table `\(table)`") }
    let name = QualifiedName(parts: parts)
    // The shape has no tags.
    let draft = try TableDraft(like: try SeriesWriter(name, in: context).columnShape(), takesOtherColumns: true)
    let target = try RecordTarget(name, in: context)
    draft.series = target
    try draft.add(records)
    guard draft.rowCount > 0 else { return }
    guard !draft.names.isEmpty else { throw KernelError.value("a row needs a timestamp") }
    try target.insert(try draft.finished(), utcColumns: draft.utcColumns)
  }
}

extension RowTarget {
  /// The columns that a writer fills, without rows: a reference to the table's own would make it copy them.
  fileprivate func writtenColumns() throws -> TableSnapshot {
    let shape = try columnShape()
    let written = shape.names.indices.filter { !shape.isStamped($0) }
    return TableSnapshot(
      differentNames: written.map { shape.names[$0] },
      columns: try written.map { try shape.columns[$0].emptyLike(capacity: 0) })
  }
}
