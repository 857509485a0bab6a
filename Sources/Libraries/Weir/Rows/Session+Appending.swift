import WeirQueries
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
  /// - Parameter table: a variable or shared table, also one on disk or an engine; a time-series table, as `db.t`, with
  ///   backquotes around a name whose capitals count; or a replicated table of the session's cluster.
  /// - Throws: `WeirError` of kind `name` for an unknown table or column, `type` for a value that does not fit, `value`
  ///   for a row without a partition.
  public func append(_ records: some Sequence<some Encodable>, to table: String) throws {
    try run {
      try context.enterFromOutside {
        switch try AppendDestination(named: table, in: context) {
        case .table(let target): try append(records, to: target, named: table)
        case .series(let name): try append(records, toSeries: name)
        }
      }
    }
  }

  private func append(_ records: some Sequence<some Encodable>, to target: any RowTarget, named name: String) throws {
    let shape = try target.writtenColumns()
    let draft = try TableDraft(like: shape, takesOtherColumns: false)
    draft.zone = context.zone
    try draft.add(records)
    guard draft.rowCount > 0 else { return }
    let count = try target.append(try target.columns(for: try draft.finished(), named: name))
    try target.requireAppended(count, of: draft.rowCount, named: name)
  }

  private func append(_ records: some Sequence<some Encodable>, toSeries name: QualifiedName) throws {
    // The shape has no tags.
    let draft = try TableDraft(like: try SeriesWriter(name, in: context).columnShape(), takesOtherColumns: true)
    let target = try RecordTarget(name, in: context)
    draft.series = target
    try draft.add(records)
    guard draft.rowCount > 0 else { return }
    guard !draft.names.isEmpty else {
      throw KernelError.value("the timestamp in the first column of a row must not be missing or null")
    }
    try target.insert(try draft.finished(), utcColumns: draft.utcColumns)
  }
}

extension RowTarget {
  /// Arranges columns by their names. The other columns of the table get nulls.
  /// - Throws: `.name` for an unknown column, `.value` for a row without a partition.
  func columns(for given: TableSnapshot, named name: String, firstRow: Int = 0) throws -> [Vector] {
    let shape = try writtenColumns()
    var found = [Vector?](repeating: nil, count: shape.names.count)
    for (column, values) in zip(given.names, given.columns) {
      guard let index = shape.columnIndex(column) else {
        throw KernelError(
          .name, "`\(name)` has no column `\(column)`", hint: "its columns are \(shape.names.joined(separator: ", "))")
      }
      // Nulls alone have an arbitrary type.
      guard values.storage.isNested || !(0..<values.count).allSatisfy(values.isNull) else { continue }
      found[index] = try values.restored(as: shape.columns[index].type) ?? values
    }
    let columns: [Vector] = try zip(found, shape.columns).map { try $0 ?? $1.nulls(given.rowCount) }
    // The tables skip a row without a partition, as scripts expect.
    for level in try segmented?.partitionLevels() ?? [] where !(self is DatabaseTable && level.scheme.kind == .value) {
      guard let column = shape.columnIndex(level.column) else { continue }
      let keys = try columns[column].converted(to: shape.columns[column].type, scale: shape.columns[column].scale)
      guard let row = try level.scheme.partitions(of: keys).firstIndex(where: { $0 < 0 }) else { continue }
      throw KernelError.value(
        "column `\(level.column)`, row \(firstRow + row): `\(name)` has no partition for the value")
    }
    return columns
  }

  /// A database adds VALUE partitions while it writes, unless its configuration says to skip such rows.
  fileprivate func requireAppended(_ count: Int, of rowCount: Int, named name: String) throws {
    guard self is DatabaseTable, count != rowCount else { return }
    throw KernelError.value(
      "\(rowCount - count) row(s) have no partition in `\(name)`; the other \(count) were appended")
  }

  /// The columns that a writer fills, without rows: a reference to the table's own would make it copy them.
  fileprivate func writtenColumns() throws -> TableSnapshot {
    let shape = try columnShape()
    let written = shape.names.indices.filter { !shape.isStamped($0) }
    return TableSnapshot(
      differentNames: written.map { shape.names[$0] },
      columns: try written.map { try shape.columns[$0].emptyLike(capacity: 0) })
  }
}
