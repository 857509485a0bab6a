import Synchronization
import WeirRuntime
import WeirTables

/// A query whose result is a table that is up to date for each reader: after changes of its sources the next reader
/// runs the query again.
final class StreamingQuery: ReadPreparation, ChangeObserver {
  let id: String
  let text: String
  let user: String
  /// The user who wrote it, if that user has limited rights.
  private let author: String?
  private let restriction: SessionPolicy?
  /// Milliseconds of local time.
  let registerTime: Int64
  /// The names of its sources.
  let sources: [String]
  private let state = Mutex(State())
  /// Held while the result gets new rows.
  private let filling = Mutex(())

  private struct State {
    /// How often the sources have changed.
    var changeCount = 0
    /// How many of these changes the result has.
    var shownCount = 0
    /// The result and its sources while there is a subscription.
    var result: Table?
    var tables: [Table] = []
    /// The subscriptions of clients in other processes.
    var feeds: [QueryFeed] = []
    var lastError = ""

    var isSubscribed: Bool { result != nil || !feeds.isEmpty }
  }

  init(_ id: String, _ text: String, over sources: [String], in session: SessionContext) {
    (self.id, self.text, self.sources) = (id, text, sources)
    user = session.user
    author = session.identityOfStoredCode.author
    restriction = session.restriction
    registerTime = session.host.clock.localNanoseconds() / 1_000_000
  }

  /// As `getStreamingSQLStatus` shows it.
  var status: (name: String, lastError: String) {
    state.withLock { state in
      (
        !state.lastError.isEmpty ? "INTERNAL_ERROR" : state.isSubscribed ? "SQL_RUNNING" : "SQL_REGISTERED",
        state.lastError
      )
    }
  }
  var isSubscribed: Bool { state.withLock { $0.isSubscribed } }

  // MARK: Subscriptions

  /// The result as a table that follows the sources: the same one for all subscriptions.
  func subscribe(in session: SessionContext) throws -> Table {
    try requireAuthor(session)
    for name in sources { try session.shared.require(.read, to: name) }
    if let known = state.withLock({ $0.result }) { return known }
    let tables = sources.compactMap { session.shared.value($0)?.table }
    for table in tables { try table.observe(with: self) { _ in } }
    let count = state.withLock { $0.changeCount }
    let result = Table(try rows(in: session), kind: .cached, preparation: self)
    state.withLock { ($0.result, $0.tables, $0.shownCount) = (result, tables, count) }
    return result
  }

  var feeds: [QueryFeed] { state.withLock { $0.feeds } }
  func add(_ feed: QueryFeed) { state.withLock { $0.feeds.append(feed) } }
  func remove(_ feed: QueryFeed) { state.withLock { $0.feeds.removeAll { $0 === feed } } }

  /// The result stays as it is now.
  func unsubscribe(in session: SessionContext) {
    // A client unsubscribes on another connection, so several subscriptions of one user cannot be told apart.
    let own = feeds.filter { $0.user == session.user }
    if session.peer != nil, own.count == 1 { own[0].end(because: "The subscription to \(id) was stopped.") }
    // A query that fails by now leaves the last rows. `getStreamingSQLStatus` shows the error.
    if let result = state.withLock({ $0.result }) { try? prepare(result, for: session) }
    let tables = state.withLock { state in
      defer { (state.result, state.tables) = (nil, []) }
      return state.tables
    }
    for table in tables { table.remove(self) }
  }

  func tableDidChange(_ change: RowChanges) { state.withLock { $0.changeCount += 1 } }
  func catchUp() {}

  // MARK: Results

  func prepare(_ table: Table, for reader: any TableReader) throws {
    guard let session = reader as? SessionContext else { return }
    let (count, isStale) = state.withLock { ($0.changeCount, $0.result != nil && $0.shownCount < $0.changeCount) }
    guard isStale else { return }
    let rows = try rows(in: session)
    try filling.withLock { _ in
      // Another reader may have been faster, and have seen later changes.
      guard state.withLock({ $0.shownCount < count }) else { return }
      try table.refill(rows)
      state.withLock { $0.shownCount = count }
    }
  }

  /// The query runs in the session of its reader, so that of a limited user would get the rights of another.
  private func requireAuthor(_ session: SessionContext) throws {
    let hasOtherPolicy: Bool = restriction != nil && restriction !== session.restriction
    guard hasOtherPolicy || author != nil && author != session.identityOfStoredCode.user else { return }
    throw KernelError.noPrivilege("The streaming SQL query '\(id)' is that of another user")
  }

  func rows(in session: SessionContext) throws -> TableSnapshot {
    try requireAuthor(session)
    do {
      let value = try session.evaluate(CodeObject(try session.parseMetacode(text, of: "subscribeStreamingSQL")))
      guard let table = value.table else { throw KernelError.type("the query must give a table") }
      state.withLock { $0.lastError = "" }
      return table.snapshot
    } catch {
      state.withLock { $0.lastError = ScriptError(error, at: .none).text }
      throw error
    }
  }
}
