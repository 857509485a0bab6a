import WeirHost
import WeirRuntime
import WeirTables

/// The tables of `getStreamingStat`.
struct StreamingStatus {
  static let names = ["pubConns", "subConns", "pubTables", "persistWorkers", "subWorkers", "udpPubTables"]
  private var tables: [String: Table] = [:]

  fileprivate init(_ tables: [String: Table]) { self.tables = tables }

  func table(_ name: String, _ call: borrowing Call) throws -> Table {
    guard let table = tables[name] else {
      throw call.invalid(0, "must be one of \(StreamingStatus.names.joined(separator: ", ")), got '\(name)'")
    }
    return table
  }

  /// - Precondition: there are such tables.
  func dictionary(_ names: [String]) throws -> DictionaryObject {
    let values = AnyVector(capacity: names.count)
    for name in names { if let table = tables[name] { values.push(.table(table)) } }
    return try DictionaryObject(keys: try StringVector(names), values: values, isOrdered: true)
  }
}

extension StreamHub {
  /// How the subscriptions are doing.
  /// - Parameter readsFailures: whether the script gets `subWorkers`, and so the failures that it lists.
  func status(of session: SessionContext, readsFailures: Bool) throws -> StreamingStatus {
    let address = "\(session.site.address.host):\(session.site.address.port)"
    let board = try PersistenceBoard.of(session)
    // A cluster must not be asked under the monitor: it takes the monitor itself to deliver rows.
    let viewer: StreamViewer = StreamViewer(session)
    let seen: [Subscription] = viewer.subscriptions(of: self)
    let publishers = Dictionary(grouping: seen) { $0.remote?.serverAlias ?? session.site.alias }
    let others: [TableSubscriber] = viewer.remoteSubscribers
    let clients = viewer.publications(of: self).map {
      TableSubscriber(
        tableName: $0.tableName, actionName: $0.actionName, address: $0.address, lastOffset: $0.table.endOffset - 1)
    }
    return try monitor.withLock {
      if readsFailures { for subscription in seen { unreadFailures[subscription.number] = nil } }
      let subscribers = ownSubscribers(seen, address) + clients + others
      return StreamingStatus([
        "pubTables": try publishedTables(subscribers), "subWorkers": try subscriptionWorkers(seen, viewer),
        "pubConns": try publishingConnections(subscribers),
        "subConns": try subscribingConnections(publishers),
        "persistWorkers": try persistenceWorkers(board), "udpPubTables": try multicastTables(),
      ])
    }
  }

  /// The subscriptions within this site.
  private func ownSubscribers(_ subscriptions: [Subscription], _ address: String) -> [TableSubscriber] {
    subscriptions.filter { $0.remote == nil }.map {
      TableSubscriber(
        tableName: $0.tableName, actionName: $0.actionName, address: address, lastOffset: $0.table.endOffset - 1)
    }
  }

  /// A row for each table and each site that gets its rows.
  private func publishedTables(_ subscribers: [TableSubscriber]) throws -> Table {
    let groups = Dictionary(grouping: subscribers) { [$0.tableName, $0.address] }
    var status = StatusColumns(groups.keys.sorted { $0.lexicographicallyPrecedes($1) }.map { groups[$0] ?? [] })
    try status.text("tableName") { $0[0].tableName }
    try status.text("subscriber") { $0[0].address }
    try status.number("msgOffset") { $0[0].lastOffset }
    // Scripts that clean up tell several names by the brackets.
    try status.text("actions") { subscriptions in
      let names = subscriptions.map(\.actionName).joined(separator: ",")
      return subscriptions.count > 1 ? "[\(names)]" : names
    }
    return try status.table()
  }

  private func subscriptionWorkers(_ subscriptions: [Subscription], _ viewer: StreamViewer) throws -> Table {
    var status = StatusColumns(subscriptions)
    // Empty as long as no rows have come.
    try status.number("workerId", .int) { $0.lastTurn > 0 ? $0.worker.number : nil }
    try status.text("topic", \.topic)
    try status.text("type") { _ in "tcp" }
    try status.number("queueDepthLimit") { $0.queueRowsMax }
    try status.number("queueDepth") { $0.queueDepth() }
    try status.number("processedMsgCount") { $0.counts.processed }
    try status.number("lastMsgId") { $0.counts.lastOffset }
    try status.number("failedMsgCount") { $0.counts.failed }
    try status.number("lastFailedMsgId") { $0.counts.lastFailedOffset }
    try status.number("lastFailedTimestamp", .timestamp) { $0.counts.lastFailure.map { Int($0 / 1_000_000) } }
    try status.text("lastErrMsg") { viewer.shown($0.lastErrorText, of: $0) }
    try status.flag("msgAsTable", \.options.messageAsTable)
    try status.number("batchSize", .int) { $0.options.batchRows }
    try status.number("throttle", .int) { Int($0.options.throttleNanoseconds / 1_000_000) }
    try status.number("hash", .int) { $0.options.hash ?? $0.worker.number }
    try status.text("filter", \.runner.filterColumn)
    try status.flag("persistOffset", \.options.persistsOffset)
    try status.flag("timeTrigger", \.options.triggersByTime)
    try status.flag("handlerNeedMsgId", \.options.needsOffset)
    try status.number("raftGroup", .int) { _ in nil }
    return try status.table()
  }

  // Rows have a queue at the subscriber only, one for each subscription.

  private func publishingConnections(_ subscribers: [TableSubscriber]) throws -> Table {
    let groups = Dictionary(grouping: subscribers, by: \.address)
    var status = StatusColumns(groups.keys.sorted().map { groups[$0] ?? [] })
    try status.text("client") { $0[0].address }
    try status.number("queueDepthLimit") { _ in limits.queueRowsMax }
    try status.number("queueDepth") { _ in 0 }
    try status.text("tables") { Set($0.map(\.tableName)).sorted().joined(separator: ",") }
    return try status.table()
  }

  /// - Parameter groups: by the alias of the publisher.
  private func subscribingConnections(_ groups: [String: [Subscription]]) throws -> Table {
    var status = StatusColumns(groups.keys.sorted().map { (publisher: $0, subscriptions: groups[$0] ?? []) })
    try status.text("publisher") { $0.publisher }
    try status.number("cumMsgCount") { $0.subscriptions.reduce(0) { $0 + $1.counts.processed + $1.queueDepth() } }
    try status.number("cumMsgLatency") { _ in 0 }
    try status.number("lastMsgLatency") { _ in 0 }
    let (now, local) = (now, host.clock.localNanoseconds())
    try status.number("lastUpdate", .timestamp) {
      $0.subscriptions.compactMap(\.lastUpdate).max().map { Int((local - (now - $0)) / 1_000_000) }
    }
    return try status.table()
  }

  private func persistenceWorkers(_ board: PersistenceBoard) throws -> Table {
    var status = StatusColumns(board.workerStatus)
    try status.number("workerId", .int, \.number)
    try status.number("queueDepthLimit") { _ in board.queueRowsMax }
    try status.number("queueDepth") { $0.queueDepth }
    try status.text("tables") { $0.tables.joined(separator: ",") }
    return try status.table()
  }

  private func multicastTables() throws -> Table {
    var status = StatusColumns<Void>([])
    try status.text("tableName") { "" }
    try status.text("channel") { "" }
    try status.number("msgOffset") { nil }
    try status.text("actions") { "" }
    try status.number("subNum", .int) { nil }
    return try status.table()
  }
}
