import WeirRuntime
import WeirTables

// Stream tables by name, whether they are in memory or on disk.
extension StreamCatalog {
  static let streamTables: [Builtin] = [
    Builtin("getStreamTables([option=0])") { call in
      let option = try call.int(0, default: 0)
      guard 0...2 ~= option else { throw call.invalid(0, "must be 0, 1 or 2, got \(option)") }
      let listed = try StreamListing.all(in: call.session).filter { option == 0 || $0.isPersisted == (option == 1) }
      return .table(try StreamListing.table(of: listed))
    },
    Builtin("existsStreamTable(name|tableName)") { call in
      let name = try call.string(0)
      return .bool(try StreamListing.all(in: call.session).contains { $0.name == name })
    },
    Builtin("dropStreamTable(tableName, [force=false])") { call in
      let (name, board) = (try call.string(0), try PersistenceBoard.of(call.session))
      for access in [TableAccess.read, .drop] { try call.session.shared.require(access, to: name) }
      if try call.session.catalog.graphs?.dropTable(name, call.session) == true { return .missing }
      if let replicator = call.session.shared.value(name)?.table?.replicator {
        guard try !call.bool(1, default: false) else {
          throw KernelError.value("`force` is not supported for the HA stream table \(name). RefId: S03024")
        }
        try replicator.drop()
      } else if let table = call.session.shared.value(name)?.table, table.kind.isStream {
        guard try !StreamHub.of(call.session).hasSubscribers(name) else {
          throw KernelError.value(
            "All subscriptions to the stream table \(name) must be canceled before it can be dropped. "
              + "Call getStreamingStat().pubTables to get the status of all stream tables. RefId: S03003")
        }
        let persistence: TablePersistence? = table.sink as? TablePersistence
        if let persistence { try call.session.site.services.willRemove(persistence.target) }
        try call.session.removeShared(name)
        if persistence != nil { try board.removeFiles(of: name) }
        try StreamHub.of(call.session).removeOffsets(ofTable: name)
      } else if try call.bool(1, default: false), try board.hasFiles(of: name) {
        try board.removeFiles(of: name)
        try StreamHub.of(call.session).removeOffsets(ofTable: name)
      } else {
        let hint = try board.hasFiles(of: name) ? "; its files are there: dropStreamTable(\"\(name)\", true)" : ""
        throw KernelError.value("Can't find stream table \(name)\(hint)")
      }
      return .missing
    },
  ]
}

/// A stream table as `getStreamTables` shows it.
private struct StreamListing {
  let name: String
  /// Nil for one on disk that is not loaded.
  let table: Table?
  let isShared: Bool
  var isPersisted: Bool { table.map { $0.sink is TablePersistence } ?? true }

  /// In alphabetical order: variables of the session, shared tables, and tables on disk.
  static func all(in session: SessionContext) throws -> [StreamListing] {
    var listed: [StreamListing] = []
    for name in session.shared.names {
      if let table = streamTable(session.shared.value(name)?.table) {
        listed.append(StreamListing(name: name, table: table, isShared: true))
      }
    }
    for name in session.globals.definedNames {
      guard let table = streamTable(session.globals.value(name)?.table), !listed.contains(where: { $0.table === table })
      else {
        continue
      }
      listed.append(StreamListing(name: name, table: table, isShared: false))
    }
    let closed = try PersistenceBoard.of(session).closedTables()
    for name in closed where !listed.contains(where: { $0.isShared && $0.name == name }) {
      listed.append(StreamListing(name: name, table: nil, isShared: false))
    }
    return listed.sorted { $0.name < $1.name }
  }

  private static func streamTable(_ table: Table?) -> Table? { table.flatMap { $0.kind.isStream ? $0 : nil } }

  static func table(of listed: [StreamListing]) throws -> Table {
    var status = StatusColumns(listed)
    let flag = { (value: Bool?) in value.map { Cell.bool($0) } ?? .null(.bool) }
    try status.text("name", \.name)
    try status.add("shared", .bool) { row in flag(row.table.map { _ in row.isShared }) }
    try status.flag("persisted", \.isPersisted)
    try status.add("cachePurgeEnabled", .bool) { row in
      flag(row.table.map { !row.isPersisted && $0.memorySnapshot.dropsRows })
    }
    try status.flag("loaded") { $0.table != nil }
    try status.number("columns", .int) { $0.table?.columnNames.count }
    try status.number("rowsInMemory") { $0.table?.memorySnapshot.rowCount }
    try status.number("totalRows") { $0.table?.endOffset }
    try status.number("memoryUsed") { row in try row.table.map { try MemorySize.bytes(.table($0)) } }
    return try status.table()
  }
}
