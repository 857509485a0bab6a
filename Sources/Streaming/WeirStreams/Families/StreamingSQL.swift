import WeirRuntime
import WeirTables

// Queries whose results follow their tables.
extension StreamCatalog {
  static let streamingSQL: [Builtin] = [
    Builtin("declareStreamingSQLTable(table)") { call in
      let table = try call.table(0)
      let shared = call.session.shared
      guard let name = shared.names.first(where: { shared.value($0)?.table === table }), !table.kind.isStream else {
        throw call.expected(0, "a shared table in memory that is not a stream table")
      }
      StreamingQueries.of(call.session).declare(name, by: call.session.user)
      return .missing
    },
    Builtin("revokeStreamingSQLTable(tableName)") { call in
      try StreamingQueries.of(call.session).revoke(table: try call.string(0))
      return .missing
    },
    Builtin("listStreamingSQLTables()") { call in
      var columns = StatusColumns(StreamingQueries.of(call.session).tables)
      try columns.text("tableName") { $0.name }
      try columns.flag("shared") { _ in true }
      try columns.text("users") { $0.user }
      return .table(try columns.table())
    },
    Builtin("registerStreamingSQL(query, [queryId], [logTableCacheSize])") { call in
      let id = call.has(1) && !call[1].isVoid ? try call.string(1) : nil
      return .string(try StreamingQueries.of(call.session).register(try call.string(0), id: id, in: call.session).id)
    },
    Builtin("revokeStreamingSQL(queryId)") { call in
      try StreamingQueries.of(call.session).revoke(query: try call.string(0), in: call.session)
      return .missing
    },
    Builtin("getStreamingSQLStatus([queryId])") { call in
      let queries = StreamingQueries.of(call.session)
      var columns = StatusColumns(
        call.has(0) && !call[0].isVoid ? [try queries.query(try call.string(0))] : queries.queries)
      try columns.text("queryId") { $0.id }
      try columns.text("user") { $0.user }
      try columns.add("registerTime", .timestamp) { .integer($0.registerTime, .timestamp) }
      try columns.text("status") { $0.status.name }
      try columns.text("sqlQuery") { $0.text }
      try columns.text("involvedTables") { $0.sources.joined(separator: ",") }
      try columns.text("lastErrorMessage") { $0.status.lastError }
      return .table(try columns.table())
    },
    Builtin("subscribeStreamingSQL([server], queryId, [batchSize=0], [throttle=1], [hash=-1])") { call in
      try call.requireThisSite()
      return .table(try StreamingQueries.of(call.session).query(try call.string(1)).subscribe(in: call.session))
    },
    Builtin("unsubscribeStreamingSQL([server], queryId)") { call in
      try call.requireThisSite()
      try StreamingQueries.of(call.session).query(try call.string(1)).unsubscribe(in: call.session)
      return .missing
    },
  ]
}

extension Call {
  /// - Throws: `.unsupported` when the first argument names another site.
  fileprivate func requireThisSite() throws {
    guard has(0), !self[0].isVoid, try !string(0).isEmpty else { return }
    throw KernelError.unsupported("\(name): queries of other sites cannot be subscribed to")
  }
}
