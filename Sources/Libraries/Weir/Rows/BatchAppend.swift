import WeirQueries
import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirTables

/// Collects batches of rows, on disk when they are many, and appends them to a table in one commit. Columns are
/// matched by name. All calls belong inside `Session.run`.
///
///     let append = BatchAppend(to: Value("trades"))
///     for batch in batches { try append.add(batch, in: session) }
///     let count = try append.commit(in: session)
package final class BatchAppend {
  /// The name of a table, or the handle of one on disk.
  private let table: Value
  private var names: [String] = []
  private var types: [BatchColumnType] = []
  private var rows: SpilledRows?
  /// For each column of a time-series table that has had times, whether they are collected in UTC.
  private var isUTC: [String: Bool] = [:]
  /// A part of this size is held beside the memory of the append itself.
  private static let bytesMax = 64 << 20

  package init(to table: Value) { self.table = table }

  private var label: String { table.text ?? "the table" }

  private func target(in session: Session) throws -> AppendDestination {
    guard let name = table.text else {
      guard table.form == .other, let target = try table.argument().rowTarget else {
        throw KernelError.type("the name of a table or a handle of `loadTable` is expected, got a \(table.form)")
      }
      return .table(target)
    }
    let target: AppendDestination = try AppendDestination(named: name, in: session.context)
    // Reports a missing table before the rows are read.
    if case .series(let path) = target { _ = try SeriesWriter(path, in: session.context) }
    return target
  }

  /// The names of the columns that store instants, in small letters. Only time-series tables have such columns.
  package func instantColumns(in session: Session) throws -> Set<String> {
    try session.context.enterFromOutside {
      guard case .series(let name) = try target(in: session) else { return [] }
      return try RecordTarget(name, in: session.context).timeColumns
    }
  }

  /// - Parameter utcColumns: those of the `instantColumns` that the batch has in UTC, and not in the session's zone.
  package func add(_ batch: Value, utcColumns: Set<String> = [], in session: Session) throws {
    guard let given = batch.content.table?.snapshot, !given.columns.isEmpty else {
      throw KernelError.type("a table with columns is expected, got a \(batch.form)")
    }
    try session.context.enterFromOutside {
      if rows == nil {
        // A wrong table or column is reported before the other batches are read.
        if case .table(let table) = try target(in: session) { _ = try table.columns(for: given, named: label) }
        names = given.names
        types = names.map { _ in BatchColumnType() }
        rows = SpilledRows(PartBudget(session.context, bytesMax: Self.bytesMax))
      }
      guard given.names == names else {
        throw KernelError.shape("a batch has the columns \(given.names), but the first one has \(names)")
      }
      try rows?.append(
        try names.indices.map { index in
          let column: Vector = try types[index].admitting(given.columns[index], named: names[index])
          return try inCommonZone(column, named: names[index].lowercased(), utcColumns, session)
        })
    }
  }

  /// Converts the times of a batch to the zone of the first batch with times in that column.
  private func inCommonZone(
    _ column: Vector, named name: String, _ utcColumns: Set<String>, _ session: Session
  ) throws
    -> Vector
  {
    guard DateComparison.timestamps.contains(column.type) else { return column }
    let wantsUTC: Bool = isUTC[name] ?? utcColumns.contains(name)
    isUTC[name] = wantsUTC
    guard wantsUTC != utcColumns.contains(name), case .series(let table) = try target(in: session) else {
      return column
    }
    return try RecordTarget(table, in: session.context).converting(column, toUTC: wantsUTC)
  }

  /// - Returns: the number of added rows.
  package func commit(in session: Session) throws -> Int {
    let context: SessionContext = session.context
    return try context.enterFromOutside {
      let target: AppendDestination = try target(in: session)
      guard let rows = rows.take(), rows.rowCount > 0 else { return 0 }
      if rows.isSpilled { try rows.flush() }
      let spilled: SpilledResult? = rows.isSpilled ? SpilledResult(names: names, rows) : nil
      switch target {
      case .table(let table):
        var firstRow = 0
        func arranged(_ columns: [Vector]) throws -> [Vector] {
          defer { firstRow += columns[0].count }
          let part = TableSnapshot(differentNames: names, columns: columns)
          return try table.columns(for: part, named: label, firstRow: firstRow)
        }
        return try spilled?.append(to: table, in: context, arranged) ?? table.append(try arranged(try rows.all()))
      case .series(let name):
        let utcColumns: Set<String> = Set(isUTC.filter(\.value).keys)
        if let spilled {
          try SeriesSite.of(context).insert(spilled, utcColumns: utcColumns, into: name, in: context)
        } else {
          let all = TableSnapshot(differentNames: names, columns: try rows.all())
          try RecordTarget(name, in: context).insert(all, utcColumns: utcColumns)
        }
        return context.matchedRowCount
      }
    }
  }
}

/// The types of one column in the batches so far. `SpilledRows` joins them, which must change no value.
private struct BatchColumnType {
  private var first: Vector?
  private var hasDoubles = false
  private var hasLongIntegers = false

  /// - Returns: the column to collect. One of nulls alone loses its type, which the producer could only guess.
  /// - Throws: `.type` when the batches have no common type.
  mutating func admitting(_ column: Vector, named name: String) throws -> Vector {
    if !column.storage.isNested, (0..<column.count).allSatisfy(column.isNull) {
      return try first?.nulls(column.count) ?? .nulls(.void, count: column.count)
    }
    let model: Vector = try first ?? column.emptyLike(capacity: 0)
    first = model
    if column.rowType == .double { hasDoubles = true }
    if column.rowType == .long, !hasLongIntegers {
      let numbers = UnsafeBufferPointer(start: column.pointer(Int64.self), count: column.count)
      hasLongIntegers = numbers.contains { $0 != .min && $0.magnitude > 1 << 53 }
    }
    let pair: [ElementType] = [model.rowType, column.rowType]
    let isSame: Bool = pair[0] == pair[1] && model.type == column.type && model.scale == column.scale
    let widens: Bool = pair.allSatisfy { $0.category == .integral || $0 == .double } || pair.allSatisfy(\.isLiteral)
    guard isSame || widens, !(hasDoubles && hasLongIntegers) else {
      throw KernelError(
        .type,
        "the batches have no common type for the column `\(name)`, which is \(TypeDesignator.name(of: model)) in the first",
        hint: "convert it to one type in all batches")
    }
    return column
  }
}
