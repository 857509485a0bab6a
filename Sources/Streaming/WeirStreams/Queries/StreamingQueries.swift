import Synchronization
import WeirRuntime
import WeirTables

/// The streaming queries of a site, and the tables that they may read.
final class StreamingQueries: SiteService {
  private struct State {
    /// The user who declared each table.
    var tables: [String: String] = [:]
    var queries: [StreamingQuery] = []
    /// The ending of the last id that got one.
    var lastEnding = Int64.min
  }

  private let state = Mutex(State())

  private init() {}

  static func of(_ session: SessionContext) -> StreamingQueries {
    session.site.services.service { StreamingQueries() }
  }

  // MARK: Tables

  /// Names and users, by name.
  var tables: [(name: String, user: String)] {
    state.withLock { state in state.tables.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } }
  }

  func declare(_ table: String, by user: String) { state.withLock { $0.tables[table] = user } }

  /// - Throws: `.name` for a table that was not declared, `.value` for one with a subscribed query.
  func revoke(table: String) throws {
    try state.withLock { state in
      guard state.tables[table] != nil else {
        throw KernelError(.name, "The table '\(table)' was not declared by declareStreamingSQLTable.")
      }
      if let query = state.queries.first(where: { $0.sources.contains(table) && $0.isSubscribed }) {
        throw KernelError.value("The query '\(query.id)' over '\(table)' has a subscription.")
      }
      state.tables[table] = nil
    }
  }

  // MARK: Queries

  var queries: [StreamingQuery] { state.withLock { $0.queries } }

  /// - Parameter id: gets the time as an ending when another query has it; nil for one that is made up.
  /// - Throws: `.name` when the query reads no declared table, `.type` for a change, and the errors of a first run.
  func register(_ text: String, id: String?, in session: SessionContext) throws -> StreamingQuery {
    let code = try session.parseMetacode(text, of: "registerStreamingSQL")
    let words = Set(text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init))
    let sources = tables.map(\.name).filter { words.contains($0) }
    guard !sources.isEmpty else {
      throw KernelError(.name, "The query reads no table that was declared by declareStreamingSQLTable.")
    }
    if case .statement = code { throw KernelError.type("a streaming SQL query cannot change a table") }
    _ = try session.evaluate(CodeObject(code))
    return state.withLock { state in
      let isTaken = id.map { id in state.queries.contains { $0.id == id } } ?? true
      // Several queries may come at the same time, above all in simulated time.
      if isTaken { state.lastEnding = max(session.host.clock.localNanoseconds(), state.lastEnding + 1) }
      let query = StreamingQuery(
        isTaken ? "\(id ?? "query")_\(state.lastEnding)" : id ?? "", text, over: sources, in: session)
      state.queries.append(query)
      return query
    }
  }

  /// - Throws: `.name` when there is no such query.
  func query(_ id: String) throws -> StreamingQuery {
    guard let query = queries.first(where: { $0.id == id }) else {
      throw KernelError(.name, "queryId \(id) does not exist.")
    }
    return query
  }

  func revoke(query id: String, in session: SessionContext) throws {
    let query = try query(id)
    if query.user != session.user { try session.requireAdministrator("revokeStreamingSQL") }
    query.unsubscribe(in: session)
    for feed in query.feeds { feed.end(because: "The query \(id) was revoked.") }
    state.withLock { $0.queries.removeAll { $0 === query } }
  }

  // MARK: The site

  func checkRemoval(of name: String) throws {
    if let query = queries.first(where: { $0.sources.contains(name) && $0.isSubscribed }) {
      throw KernelError.value("The streaming SQL query '\(query.id)' reads '\(name)'.")
    }
  }
  func didRemove(_ name: String) { state.withLock { $0.tables[name] = nil } }
  func settle() throws {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }
  func close() -> [ScriptError] {
    state.withLock { $0.queries = [] }
    return []
  }
}
