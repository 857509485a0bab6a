import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Reads the rows of `text(…) values …` and `file(…)`. Values are converted and checked as `insert` does it, and the
/// rows are sorted by their timestamps.
struct InlineSource {
  private let columns: [SeriesColumn]
  private let context: QueryContext
  /// A vector for each column, in its stored form.
  private var stored: [Vector]

  /// - Throws: `.type` unless the first column is a TIMESTAMP, and for the types JSON and GEOMETRY.
  private init(_ definitions: [ColumnDefinition], _ context: QueryContext) throws {
    var columns: [SeriesColumn] = []
    for definition in definitions {
      let type: DataType
      do { type = try DataType(definition.type) } catch { throw ScriptError(error, at: definition.type.span) }
      guard type.kind != .json, type.kind != .geometry else {
        throw ScriptError(.type, "`text` and `file` have no columns of the type \(type.name)", at: definition.type.span)
      }
      guard !columns.isEmpty || type.form == .time else {
        throw ScriptError(
          .type, "the first column of a time-series table must be a TIMESTAMP", at: definition.type.span)
      }
      guard columns.index(of: definition.name) == nil else {
        throw ScriptError(.name, "Column already exists: \(definition.name.text)", at: definition.name.span)
      }
      columns.append(SeriesColumn(name: definition.name.seriesText, type: type))
    }
    self.columns = columns
    // Times have the precision of the database in use, unless the query counts in a finer one.
    let site = context.site
    let used = context.owner.database.flatMap { name in
      site.lock.reading([name]) { site.database(name)?.precision }
    }
    let precision = max(context.clock.precision, used ?? .milliseconds)
    self.context = try context.counting(in: precision)
    stored = try columns.map { try $0.type.storage(precision).empty(capacity: 0) }
  }

  static func read(_ table: InlineTable, alias: String?, _ context: QueryContext) throws -> SeriesSource {
    var source = try InlineSource(table.columns, context)
    switch table.rows {
    case .values(let groups):
      for group in groups {
        try Interruption.check()
        try source.append(group)
      }
    case .file(let path, let hasHeader, let delimiter):
      // A view or stream would read the file at times that nobody chooses, also while its journal is replayed.
      guard let caller = context.caller, !caller.isLasting, context.openViews == nil, context.moment == nil else {
        throw KernelError.unsupported("views and streams cannot read `file(…)`: insert its rows into a table")
      }
      try source.append(ValueFile(path, try caller.session, delimiter: delimiter, hasHeader: hasHeader))
    }
    return try source.sorted(alias: alias)
  }

  private mutating func append(_ row: [Expression?]) throws {
    guard row.count == columns.count else {
      throw KernelError(.shape, "a row of \(row.count) values for \(columns.count) columns", rule: .columnCount)
    }
    let reader = ValueReader(context)
    for (index, column) in columns.enumerated() {
      let value = try reader.value(row[index], for: column)
      guard index > 0 || !value.isNull else {
        throw KernelError(
          .value, "the timestamp in the first column of a row must not be missing or null", rule: .timestampValue)
      }
      try column.type.append(value, to: &stored[index], context.clock.precision)
    }
  }

  /// Appends the records of a file. Cells that belong to no declared column are ignored.
  private mutating func append(_ file: ValueFile) throws {
    let positions = try columns.enumerated().map { index, column in
      guard let names = file.names else { return index }
      let position = names.firstIndex(of: column.name) ?? names.firstIndex { $0.lowercased() == column.name }
      guard let position else { throw KernelError.noColumn(column.name, among: names) }
      return position
    }
    let width = (positions.max() ?? 0) + 1
    try file.forEachRow { cells in
      guard cells.count >= width else {
        throw KernelError(.shape, "a row of \(cells.count) values for \(width) columns", rule: .columnCount)
      }
      try append(zip(positions, columns).map { ValueFile.value(cells[$0], for: $1) })
    }
  }

  private func sorted(alias: String?) throws -> SeriesSource {
    let precision = context.clock.precision
    let values = try zip(columns, stored).map { try $0.values(of: $1, precision) }
    let ticks = (0..<values[0].count).map { Scalar(values[0], at: $0).tick }
    let order = ticks.indices.sortedInline { (ticks[$0], $0) < (ticks[$1], $1) }
    return SeriesSource(
      columns.map { SeriesSource.Column(name: $0.name, table: alias, type: $0.type) },
      try values.map { try $0.gather(order) }, count: order.count, precision)
  }
}
