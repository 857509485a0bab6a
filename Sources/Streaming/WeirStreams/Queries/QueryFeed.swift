import WeirHost
import WeirRuntime
import WeirTables

/// The subscription of a client in another process to a query of `registerStreamingSQL`.
///
/// After changes of the sources, the thread of the connection runs the query again and sends the difference.
///
///     let feed = try QueryFeed(to: id, action: id, in: session)
///     answer(feed.result)
///     while true { try feed.awaitChange(); for message in try feed.changes(in: session) { send(message) } }
package final class QueryFeed: ChangeObserver, @unchecked Sendable {
  // Unchecked: the monitor guards what other threads change. Only the thread of the connection uses the log.
  package let topic: String
  let user: String
  private let query: StreamingQuery
  private let tables: [Table]
  private var log: ResultLog?

  private let monitor = Monitor()
  private var isStale = false
  private var endReason: String?

  /// - Throws: `.name` when there is no such query, and what the query throws.
  package init(to id: String, action: String, in session: SessionContext) throws {
    let query = try StreamingQueries.of(session).query(id)
    for name in query.sources { try session.shared.require(.read, to: name) }
    self.query = query
    user = session.user
    topic = StreamHub.topic(id, action, publisher: StreamHub.publisher(session.site))
    tables = query.sources.compactMap { session.shared.value($0)?.table }
    do {
      for table in tables { try table.observe(with: self) { _ in } }
      log = ResultLog(try query.rows(in: session))
    } catch {
      end(because: "The query has failed.")
      throw error
    }
    query.add(self)
  }

  /// The answer of `getSubscriptionTopic(queryId, actionName, true)`: the topic and the names of the columns.
  static func topic(_ call: borrowing Call) throws -> Vector {
    let (id, session) = (try call.string(0), call.session)
    let names = try StreamingQueries.of(session).query(id).rows(in: session).names
    let answer = AnyVector(capacity: 2)
    answer.push(
      .string(StreamHub.topic(id, try call.string(1, default: ""), publisher: StreamHub.publisher(session.site))))
    answer.push(.vector(try StringVector(names)))
    return answer
  }

  /// The rows that the client has after the last changes.
  package var result: Cell { log.map { .table(Table($0.rows)) } ?? .void }

  /// A table with the columns of the messages and no rows.
  package func schema() throws -> Cell { try log.map { .table(try $0.schema()) } ?? .void }

  /// Ends the subscription, from any thread.
  /// - Parameter reason: becomes the error of `awaitChange`.
  package func end(because reason: String) {
    for table in tables { table.remove(self) }
    query.remove(self)
    monitor.withLock {
      endReason = endReason ?? reason
      monitor.wakeAll()
    }
  }

  /// Waits until a source has changed.
  /// - Throws: `.value` after `end`.
  package func awaitChange() throws {
    try monitor.withLock {
      while endReason == nil, !isStale { monitor.wait() }
      if let endReason { throw KernelError.value(endReason) }
      isStale = false
    }
  }

  /// Runs the query.
  /// - Returns: the messages that bring the client up to date, each a tuple of columns.
  package func changes(in session: SessionContext) throws -> [AnyVector] {
    let rows = try query.rows(in: session)
    return try log?.advance(to: rows) ?? []
  }

  package func tableDidChange(_ change: RowChanges) {
    monitor.withLock {
      isStale = true
      monitor.wakeAll()
    }
  }

  package func catchUp() {}
}
