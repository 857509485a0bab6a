import Synchronization
import WeirAnalytics
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// Answers the requests that reach a qrs. Any number of threads may use it at once.
package final class SearchQueryService: Sendable {
  let state = Mutex(SearchClusterState())
  private let host: Host
  private let site: Site
  private let idleSessions = Mutex<[Lent]>([])
  let syncTimer: SyncTimer
  /// Calls `cancelLateQueries` at the next deadline.
  private let alarm: AlarmThread
  private let deadlines = Mutex<[(nanoseconds: Int64, query: Cancellation)]>([])

  /// One thread at a time has the session.
  private struct Lent: @unchecked Sendable {
    let session: SessionContext
  }

  init(on host: Host) {
    (self.host, site) = (host, Site(on: host))
    syncTimer = SyncTimer(on: host)
    alarm = AlarmThread(host, name: "weir timeout")
  }

  /// Answers `SQL&&kvpair=…` in the form that it asks for.
  /// - Parameter caller: stops the query when it is requested.
  package func respond(to assembly: String, caller: Cancellation? = nil) -> (body: [UInt8], isJSON: Bool) {
    let request = SearchRequest(assembly: assembly)
    return (answer(request, caller: caller).bytes(as: request.format), request.format != .string)
  }

  func answer(_ request: SearchRequest, caller: Cancellation?) -> SearchAnswer {
    let start = host.clock.monotonicNanoseconds()
    let lent =
      idleSessions.withLock { $0.popLast() }
      ?? Lent(session: SessionFactory(catalog: SearchFunctions.catalog).makeSession(at: site))
    let (session, user) = (lent.session, Principal.current)
    session.cancellation.reset()
    var coverage = 0.0
    let outcome = Result {
      let body = { try session.asTask { try self.run(request, session, for: user, start: start, coverage: &coverage) } }
      // The writes of a script belong to its own session, so this waits only for those of a request to the qrs.
      return try session.rowOrigin.writes.acknowledging(syncs: true, on: host) {
        try caller?.whileFollowed(by: session.cancellation, body) ?? body()
      }
    }
    idleSessions.withLock { $0.append(lent) }
    let milliseconds = Double(host.clock.monotonicNanoseconds() - start) / 1e6
    return SearchAnswer(outcome: outcome.mapError { SearchFailure($0) }, coverage: coverage, milliseconds: milliseconds)
  }

  /// - Parameter user: nil for a request to the port of a qrs, which has no logins.
  private func run(
    _ request: SearchRequest, _ session: SessionContext, for user: Principal?, start: Int64, coverage: inout Double
  ) throws -> SearchRows {
    let statement = try request.statement()
    let isPartial = try request.flag("lackResultEnable", default: false)
    let run = SearchQueryRun(state.withLock { $0 }, session, for: user, allowsPartialResult: isPartial)
    let timeout = try request.number("timeout")
    let rows: SearchRows
    switch statement {
    case .select(let select):
      rows = try limited(to: timeout, from: start, session) { try SearchSelectPlan(select, run).rows() }
    case .write(let write):
      // A change that is in the log must not be reported as failed, so the time limit and all allocations come first.
      let (table, batch) = try limited(to: timeout, from: start, session) { try run.messages(of: write) }
      rows = SearchRows(
        names: ["ROWCOUNT"], types: [SearchValueType(.int64)], columns: [try .ofSearchIntegers([Int64(batch.count)])])
      try table.write(batch)
      table.topic.syncSoon(by: syncTimer)
    }
    coverage = run.coverage
    return rows
  }

  /// The answer to `/sqlClientInfo`.
  package func clientInfo() -> String {
    let tables = state.withLock { $0.tables }.sorted { $0.key < $1.key }.filter(\.value.isLoaded).flatMap {
      name, table in
      let indexed: [Int] = table.schema.columns.indices.filter { table.schema.columns[$0].hasIndex }
      var entries = [(name, indexed, table)]
      if let summary = table.schema.summaryColumns { entries.append(("\(name)_summary_", summary, table)) }
      return entries
    }
    let described = tables.map { name, columns, table -> (String, JSONValue) in
      let fields = columns.map { table.schema.columns[$0] }.map {
        JSONValue.fields(["field_name": .string($0.name), "field_type": .string($0.valueType.name)])
      }
      return (
        name, .fields(["table_name": .string(name), "shards": .whole(table.shards.count), "fields": .array(fields)])
      )
    }
    let database = JSONValue.fields(["database": .fields(["tables": .fields(named: described)])])
    return JSONValue.fields([
      "error_code": .whole(0), "error_message": .string(""), "result": .fields(["default": database]),
    ]).indentedText()
  }

  func close() {
    syncTimer.stop()
    alarm.stop()
  }

  // MARK: Time limits

  private func limited<Value>(
    to milliseconds: Int?, from start: Int64, _ session: SessionContext, _ body: () throws -> Value
  ) throws -> Value {
    guard let milliseconds else { return try body() }
    let (end, query) = (start + Int64(milliseconds) * 1_000_000, session.cancellation)
    deadlines.withLock { $0.append((end, query)) }
    defer { deadlines.withLock { $0.removeAll { $0.query === query } } }
    try setAlarm(end)
    let outcome = Result(catching: body)
    guard host.clock.monotonicNanoseconds() < end else {
      throw SearchFailure("the query took longer than its timeout of \(milliseconds) ms")
    }
    return try outcome.get()
  }

  private func setAlarm(_ time: Int64) throws {
    try alarm.ring(within: time - host.clock.monotonicNanoseconds()) { [weak self] in self?.cancelLateQueries() }
  }

  private func cancelLateQueries() {
    let now = host.clock.monotonicNanoseconds()
    let next = deadlines.withLock { deadlines in
      for entry in deadlines where entry.nanoseconds <= now { entry.query.request() }
      return deadlines.map(\.nanoseconds).filter { $0 > now }.min()
    }
    // Only the start of the alarm's thread can fail, and this is that thread.
    if let next { try? setAlarm(next) }
  }
}
