import WeirTables

extension EngineBoard {
  /// For each kind of which there are engines a table of them.
  static func status(for viewer: StreamViewer) throws -> DictionaryObject {
    let engines = viewer.streamEngines
    let kinds = EngineKind.allCases.filter { kind in engines.contains { $0.engineKind == kind } }
    let tables = AnyVector(capacity: kinds.count)
    for kind in kinds { tables.push(.table(try table(kind, engines.filter { $0.engineKind == kind }, viewer))) }
    let others = Dictionary(grouping: viewer.engines.compactMap { $0 as? any ReportingEngine }, by: \.kindName)
      .sorted { $0.key < $1.key }
    for (_, engines) in others { tables.push(.table(try table(of: engines, viewer))) }
    let names = kinds.map(\.rawValue) + others.map(\.key)
    return try DictionaryObject(keys: try StringVector(names), values: tables, isOrdered: true)
  }

  /// A table with a row for each engine.
  /// - Precondition: there is at least one, and all are of one kind.
  private static func table(of engines: [any ReportingEngine], _ viewer: StreamViewer) throws -> Table {
    let rows: [DictionaryObject] = try engines.map { try $0.status() }
    var columns = StatusColumns(try zip(rows, engines).map { (values: try $0.values, engine: $1) })
    let names = try rows[0].keys
    for index in 0..<names.count {
      let name: String = names.text(at: index)
      if name == "lastErrorMessage" {
        try columns.text(name) { viewer.shown($0.values.cell(at: index).text, of: $0.engine) }
      } else {
        try columns.add(name, columns.rows[0].values.cell(at: index).elementType) { $0.values.cell(at: index) }
      }
    }
    return try columns.table()
  }

  private static func table(_ kind: EngineKind, _ engines: [StreamEngine], _ viewer: StreamViewer) throws -> Table {
    var columns = StatusColumns(try engines.map { ($0, try $0.status()) })
    try columns.text("name") { $0.0.name }
    try columns.text("user") { $0.0.user }
    try columns.text("status") { $0.1.lastError.isEmpty ? "OK" : "FATAL" }
    try columns.text("lastErrMsg") { viewer.shown($0.1.lastError, of: $0.0) }
    for column in kind.statusColumns { try add(column, of: kind, to: &columns) }
    // No engine drops rows that come in order: then the table is as documented.
    if columns.rows.contains(where: { $0.1.droppedRowCount > 0 }) {
      try columns.number("numDropped") { $0.1.droppedRowCount }
    }
    if kind.isJoin {
      try columns.number("numWaiting") { $0.1.backlog.rowCount }
      try columns.number("oldestWaitingAge") { $0.1.backlog.ageMilliseconds }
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
