import WeirTables

extension EngineBoard {
  /// For each kind of which there are engines a table of them.
  func status() throws -> DictionaryObject {
    let engines = all
    let kinds = EngineKind.allCases.filter { kind in engines.contains { $0.engineKind == kind } }
    let tables = AnyVector(capacity: kinds.count)
    for kind in kinds { tables.push(.table(try EngineBoard.table(kind, engines.filter { $0.engineKind == kind }))) }
    let others = Dictionary(grouping: allNamed.compactMap { $0 as? any ReportingEngine }, by: \.kindName)
      .sorted { $0.key < $1.key }
    for (_, engines) in others { tables.push(.table(try EngineBoard.table(of: try engines.map { try $0.status() }))) }
    let names = kinds.map(\.rawValue) + others.map(\.key)
    return try DictionaryObject(keys: try StringVector(names), values: tables, isOrdered: true)
  }

  /// A table with a row for each dictionary.
  /// - Precondition: there is at least one, and all have the same keys and types.
  private static func table(of rows: [DictionaryObject]) throws -> Table {
    var columns = StatusColumns(try rows.map { try $0.values })
    let names = try rows[0].keys
    for index in 0..<names.count {
      try columns.add(names.text(at: index), columns.rows[0].cell(at: index).elementType) { $0.cell(at: index) }
    }
    return try columns.table()
  }

  private static func table(_ kind: EngineKind, _ engines: [StreamEngine]) throws -> Table {
    var columns = StatusColumns(try engines.map { ($0, try $0.status()) })
    try columns.text("name") { $0.0.name }
    try columns.text("user") { $0.0.user }
    try columns.text("status") { $0.1.lastError.isEmpty ? "OK" : "FATAL" }
    try columns.text("lastErrMsg") { $0.1.lastError }
    for column in kind.statusColumns { try add(column, of: kind, to: &columns) }
    // No engine drops rows that come in order: then the table is as documented.
    if columns.rows.contains(where: { $0.1.droppedRowCount > 0 }) {
      try columns.number("numDropped") { $0.1.droppedRowCount }
    }
    return try columns.table()
  }

  private static func add(
    _ column: String, of kind: EngineKind, to columns: inout StatusColumns<(StreamEngine, StreamEngine.Status)>
  ) throws {
    switch column {
    case "numGroups": try columns.number(column) { $0.1.groupCount }
    case "numRows", "leftTableNumRows": try columns.number(column) { $0.1.rowCounts[0] }
    case "rightTableNumRows": try columns.number(column) { $0.1.rowCounts[1] }
    case "numMetrics": try columns.number(column) { $0.0.core.metricCount }
    case "metrics": try columns.text(column) { $0.0.metrics }
    case "memoryUsed", "memoryInUsed": try columns.number(column) { $0.1.memoryUsed }
    case "snapshotDir": try columns.text(column) { $0.0.snapshots?.directory ?? "" }
    case "snapshotInterval": try columns.number(column) { $0.0.snapshots?.interval }
    case "snapshotMsgId": try columns.number(column) { Int($0.1.checkpoints.message) }
    case "snapshotTimestamp": try columns.add(column, .timestamp) { .integer($0.1.checkpoints.time ?? .null, .timestamp) }
    default:
      guard let setting = kind.settings.first(where: { $0.column == column }) else {
        preconditionFailure("no engine knows the column \(column)")
      }
      try columns.add(column, setting.type) { $0.0.settings[column]?.cell.copy() ?? setting.fallback() }
    }
  }
}
