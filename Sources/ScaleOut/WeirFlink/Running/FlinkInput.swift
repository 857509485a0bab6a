import WeirAnalytics
import WeirFlinkInput
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// An input file. Weir reads it part by part, checks it, and writes the columns that jobs use to a copy in one plain
/// form. So Flink sees the values that Weir sees, whatever delimiter, encoding and form of dates the file has.
final class FlinkInput {
  let table: String
  let copyPath: String
  /// The columns of the copy, as indices in the table.
  let columns: [Int]
  /// Whether the copy has a last column of zeros. A record with one null or no cell would be an empty line.
  var hasFiller: Bool { columns.count < 2 }
  private(set) var rowCount = 0
  /// The range of all TIMESTAMP columns of a time-series table.
  private(set) var allTimestamps: ClosedRange<Int64>?
  /// The rows, if they are kept.
  private var kept: [Vector] = []
  private let path: String
  private let plan: AggregationPlan
  private var checks: [FlinkOrderCheck]
  private let host: Host

  private static let partBytes = 32 << 20

  /// - Precondition: there is a job, and all jobs read tables with the same columns.
  init(_ table: String, path: String, copyPath: String, for jobs: [FlinkJob], on host: Host) {
    (self.table, self.path, self.copyPath, self.host, plan) = (table, path, copyPath, host, jobs[0].plan)
    columns = Set(jobs.flatMap(\.translator.usedColumns)).sorted()
    let times = Set(jobs.map(\.timeColumns)).filter { !$0.isEmpty }.sorted { $0.lexicographicallyPrecedes($1) }
    checks = times.map { [plan, columns] in FlinkOrderCheck(timeColumns: $0, plan, used: columns) }
  }

  /// The first and last time of the rows in milliseconds; nil without rows.
  func times(of timeColumns: [Int]) -> ClosedRange<Int64>? { checks.first { $0.timeColumns == timeColumns }?.range }

  /// All rows, with nulls in the columns that no job uses.
  /// - Precondition: `read` has kept them.
  func rows() throws -> TableSnapshot {
    let all = try plan.shape.columns.enumerated().map { index, empty in
      guard rowCount > 0, let position = columns.firstIndex(of: index) else {
        return try Vector.nulls(empty.type, count: rowCount, scale: empty.scale)
      }
      return kept[position]
    }
    return try TableSnapshot(names: plan.shape.names, columns: all)
  }

  /// - Returns: notices about the file.
  /// - Throws: `.value` with the line of a bad cell or of a row out of order; `.io`.
  func read(encoding: String?, writesCopy: Bool, keepsRows: Bool) throws -> [String] {
    var format = try TextFormat()
    format.hasHeader = true
    format.encoding = encoding
    format.refusesInvalidBytes = true
    let text = try TextInput(try host.disk.map(path), path: path, format: format)
    let whole = try TextLoader(text, format, threads: host.threads)
    let cells = try cellIndices(whole.names)
    let copy = writesCopy ? try host.disk.open(copyPath, .truncate) : nil
    var offset = 0
    for part in whole.parts(of: Self.partBytes) where !part.isEmpty {
      let loader = try TextLoader(part, on: host.disk, threads: host.threads)
      let reader = FlinkCellReader(loader, path: path, plan)
      let (values, count) = try reader.load(columns, cells: cells)
      for index in checks.indices { try checks[index].check(values, count: count, reader) }
      rowCount += count
      try noteTimestamps(values)
      let own = columns.compactMap { values[$0] }
      if keepsRows, kept.isEmpty { kept = try columns.map { try plan.shape.columns[$0].emptyLike(capacity: count) } }
      for (column, more) in zip(kept, own) { try column.append(contentsOf: more) }
      guard let copy else { continue }
      let plain = try own.map(Self.plain) + (hasFiller ? [try Vector.repeating(.int(0), count: count)] : [])
      try RecordWriter(try TextFormat(delimiter: ",")).write(plain, host.threads) { bytes in
        try copy.write(bytes, at: offset)
        offset += bytes.count
      }
    }
    return whole.openingNotices
  }

  /// The cell of each column of the table. The name of a normal or child table needs none, nor do the child's tags
  /// unless a job uses them.
  private func cellIndices(_ header: [String]) throws -> [Int?] {
    let names = plan.shape.names.map(ColumnNames.legal)
    let cells = names.map { name in
      header.firstIndex(of: name) ?? header.firstIndex { $0.lowercased() == name.lowercased() }
    }
    let missing = names.indices.filter { index in
      guard let series = plan.series, series.tableName != nil, series.tagColumns.contains(index) else {
        return cells[index] == nil
      }
      return cells[index] == nil && index < names.count - 1 && columns.contains(index)
    }
    guard missing.isEmpty else {
      let list = { (indices: [Int]) in indices.map { "`\(self.plan.shape.names[$0])`" }.joined(separator: ", ") }
      let needed = names.indices.filter { cells[$0] != nil || missing.contains($0) }
      throw KernelError.value(
        "'\(path)' has no column \(list(missing)); the first line of an input for `\(table)` names \(list(needed))")
    }
    return cells
  }

  private func noteTimestamps(_ values: [Int: Vector]) throws {
    guard plan.series != nil else { return }
    for column in values.values where column.type == .timestamp {
      guard let own = FlinkCellReader.range(ofTimestamps: column) else { continue }
      let known = allTimestamps ?? own
      allTimestamps = min(own.lowerBound, known.lowerBound)...max(own.upperBound, known.upperBound)
    }
  }

  /// A column in the type that `FlinkSQL.type` gives it, whose text loses nothing.
  private static func plain(_ column: Vector) throws -> Vector {
    if column.type == .float { return try column.cast(to: .double) }
    return column.type.isTemporal || column.type == .char ? try column.cast(to: .long) : column
  }
}
