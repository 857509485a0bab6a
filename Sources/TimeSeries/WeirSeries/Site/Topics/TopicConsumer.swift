import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The answer to a poll.
package struct TopicDelivery {
  /// Rows with the same columns, table by table.
  package struct Rows {
    package let columns: [DeclaredColumns.Column]
    /// As a query shows them in UTC.
    package let values: [Vector]
    package let tables: [(name: String, rows: Range<Int>)]
  }

  package let topic: String
  package let database: String
  package let offset: Int
  package internal(set) var rows: [Rows] = []
  /// The JSON of a change of tables, in place of rows.
  package internal(set) var meta: String?
}

/// A member of a consumer group. One thread at a time uses it, and any may call `leave`.
///
///     let consumer = try TopicConsumer(group: "g", topics: ["t"], reset: .earliest, in: session)
///     while let delivery = try consumer.poll() { use(delivery) }
///     try consumer.commit()
///
/// A topic has one partition, so one member of a group reads it. The next member goes on at the committed offset.
package final class TopicConsumer: @unchecked Sendable {
  // Unchecked: `leave` reads only constants, and the logs have their own locks.

  /// The start of a group that has committed no offset.
  package enum Reset: String { case earliest, latest, none }

  private struct Subscription {
    let name: String
    let log: TopicLog
    let precision: TimePrecision
    /// The columns and the query of a topic that has one.
    let query: (columns: [SeriesSource.Column], projection: TopicProjection)?
  }

  /// The number that clients see as `vgroup_id`.
  package static let partition = 1

  private let site: SeriesSite
  private let id: Int
  private let group: String
  private let reset: Reset
  private let patienceMilliseconds: Int
  private let subscriptions: [Subscription]
  /// The offset of the next message of each subscription; nil while another member reads it.
  private var positions: [Int?]
  /// The subscription that the next poll reads first, so that none starves.
  private var turn = 0
  private var seenVersion = 0

  package var topics: [String] { subscriptions.map(\.name) }

  /// - Parameter patienceMilliseconds: another member takes over after so long without a poll.
  /// - Throws: `.name` for a topic that does not exist; the error of a missing right; `.io`.
  package init(
    group: String, topics: [String], reset: Reset, patienceMilliseconds: Int = 300_000, in session: SessionContext
  ) throws {
    guard (1...192).contains(group.utf8.count) else { throw KernelError.value("`group.id` has 1 to 192 bytes") }
    let site = SeriesSite.of(session)
    (id, subscriptions) = try site.withLock(on: .all) {
      var subscriptions: [Subscription] = []
      for name in topics {
        let new = try Self.subscription(name, site)
        if !subscriptions.contains(where: { $0.name == new.name }) { subscriptions.append(new) }
      }
      site.topicLogs.lastConsumerID += 1
      return (site.topicLogs.lastConsumerID, subscriptions)
    }
    self.site = site
    self.group = group
    self.reset = reset
    self.patienceMilliseconds = patienceMilliseconds
    positions = subscriptions.map { _ in nil }
    for index in subscriptions.indices { _ = try position(index) }
  }

  deinit { leave() }

  /// Lets other members of the group take over.
  package func leave() { for subscription in subscriptions { subscription.log.release(group, by: id) } }

  private static func subscription(_ name: String, _ site: SeriesSite) throws -> Subscription {
    guard let topic = site.topic(named: name) else {
      throw KernelError(missing: .topic, "Topic not exist: \(name.prefix(200))")
    }
    let (scope, query) = try site.binding(topic.definition) { run, statement in
      guard case .createNamed(let create) = statement.kind else {
        throw KernelError.value("a topic is stored without its statement: \(topic.definition.text)")
      }
      return try run.scope(ofTopic: create, try TopicNames(storedIn: topic.definition))
    }
    let precision = try site.databaseInUse(scope.database).precision
    return Subscription(name: topic.name, log: try site.log(of: topic, scope), precision: precision, query: query)
  }

  // MARK: Offsets

  /// Renews the claim on a subscription, or takes it over.
  private func position(_ index: Int) throws -> Int? {
    let log = subscriptions[index].log
    guard let isNew = log.claim(group, for: id, until: Deadline(milliseconds: patienceMilliseconds)) else {
      positions[index] = nil
      return nil
    }
    guard isNew || positions[index] == nil else { return positions[index] }
    let committed = log.committedOffset(of: group)
    guard committed != nil || reset != .none else {
      throw KernelError.value("the group `\(group)` has no offset, and `auto.offset.reset` is none")
    }
    let start = reset == .earliest ? log.range.lowerBound : log.range.upperBound
    positions[index] = min(committed ?? start, log.range.upperBound)
    return positions[index]
  }

  private func index(of topic: String) throws -> Int {
    guard let index = subscriptions.firstIndex(where: { [topic, topic.lowercased()].contains($0.name) }) else {
      throw KernelError(.name, "the consumer has not subscribed to the topic `\(topic.prefix(200))`")
    }
    return index
  }

  /// The offset of the next message, and the offsets that the topic has; nil while another member reads it.
  package func assignment(of topic: String) throws -> (position: Int, range: ClosedRange<Int>)? {
    let index = try index(of: topic)
    return try position(index).map { ($0, subscriptions[index].log.range) }
  }

  package func committedOffset(of topic: String) throws -> Int? {
    subscriptions[try index(of: topic)].log.committedOffset(of: group)
  }

  private func require(_ offset: Int, in topic: String) throws {
    guard let range = try assignment(of: topic)?.range else {
      throw KernelError.value("another consumer of the group `\(group)` reads the topic `\(topic)`")
    }
    guard range.contains(offset) else {
      throw KernelError.range("the offset \(offset) is not between \(range.lowerBound) and \(range.upperBound)")
    }
  }

  package func seek(_ topic: String, to offset: Int) throws {
    try require(offset, in: topic)
    positions[try index(of: topic)] = offset
  }

  package func commit(_ offset: Int, of topic: String) throws {
    try require(offset, in: topic)
    let log = subscriptions[try index(of: topic)].log
    try requireRights(to: log.scope, [])
    try log.commit(offset, of: group)
  }

  /// Commits the position in each topic that the consumer reads.
  package func commit() throws {
    for (index, subscription) in subscriptions.enumerated() {
      if let position = try position(index) { try commit(position, of: subscription.name) }
    }
  }

  // MARK: Messages

  /// Passes the gate for the topic's tables, and for those of some messages, which may have been dropped since.
  private func requireRights(to scope: TopicScope, _ messages: [TopicMessage]) throws {
    guard AccessGate.isActive else { return }
    try site.withLock(on: .databases([scope.database]), reads: false) {
      func require(_ table: String) throws {
        guard let found = site.found(SeriesPath(scope.database, table)) else {
          return try site.require(.read, to: .series(scope.database, table.isEmpty ? nil : table))
        }
        try site.require(.read, toAllOf: found)
      }
      try require(scope.table)
      for message in messages {
        switch message {
        case .meta(let table, _): try require(table)
        case .rows(let rows):
          if scope.table.isEmpty { try require(rows.owner) }
          for run in rows.runs where run.table != rows.owner {
            var child = SecuredObject.series(scope.database, run.table)
            child.superTable = rows.owner
            try site.require(.read, to: child)
          }
        }
      }
    }
  }

  /// The next messages of one topic; nil when all have been read.
  /// - Throws: the error of a missing right or of low memory, which leaves the position; that of the topic's query,
  ///   after which the next poll goes on with the next message.
  package func poll() throws -> TopicDelivery? {
    // Streams write their output when somebody reads.
    let now = try site.withLock(on: .databases(subscriptions.map(\.log.scope.database))) { site.now }
    seenVersion = site.topicLogs.version
    for _ in subscriptions.indices {
      let (index, subscription) = (turn, subscriptions[turn])
      turn = (turn + 1) % subscriptions.count
      while let position = try position(index) {
        try Interruption.check()
        let (offset, messages) = try subscription.log.read(from: position)
        guard !messages.isEmpty else { break }
        try requireRights(to: subscription.log.scope, messages)
        var delivery = TopicDelivery(
          topic: subscription.name, database: subscription.log.scope.database, offset: offset)
        for (own, message) in zip(offset..., messages) {
          do {
            switch message {
            case .meta(_, let json): delivery.meta = json
            case .rows(let rows): delivery.rows += try Self.rows(rows, subscription, now: now)
            }
          } catch {
            // The rows before the message come first, and the next poll gets the error.
            guard delivery.rows.isEmpty else { return delivery }
            if !Self.isTransient(error) { positions[index] = own + 1 }
            throw error
          }
          positions[index] = own + 1
        }
        if delivery.meta != nil || !delivery.rows.isEmpty { return delivery }
      }
    }
    return nil
  }

  /// Whether an error says nothing about the message, which must be delivered again then.
  package static func isTransient(_ error: any Error) -> Bool {
    [.memory, .interrupted].contains(ScriptError(error, at: .none).kind)
  }

  /// Returns when messages may have come since the last poll, or at the deadline.
  package func wait(until deadline: Deadline) { site.topicLogs.waitForMessages(since: seenVersion, until: deadline) }

  /// The rows of a message that pass the topic's query; none if no row does.
  private static func rows(_ rows: TopicRows, _ subscription: Subscription, now: Int64) throws -> [TopicDelivery.Rows] {
    let clock = SeriesClock(precision: subscription.precision, zone: .utc)
    var (columns, values, starts) = (rows.columns, rows.values, rows.starts)
    if let (source, projection) = subscription.query {
      let empty = try Vector.empty(.long)
      let inputs = try source.indices.map { projection.used.contains($0) ? try rows.values(of: source[$0]) : empty }
      var batch = RowBatch(inputs, count: rows.count, now: clock.precision.ticks(ofNanoseconds: now))
      if let kept = try projection.filter?.trueRows(in: batch), kept.count < batch.count {
        guard !kept.isEmpty else { return [] }
        batch.columns = try inputs.map { $0.isEmpty ? $0 : try $0.gather(kept) }
        batch.count = kept.count
        if projection.items.isEmpty { values = try values.map { try $0.gather(kept) } }
        starts = starts.map { start in kept.partitionPoint(where: { $0 < start }) }
      }
      if !projection.items.isEmpty {
        columns = projection.columns
        values = try projection.items.map { try $0.values(batch) }
      }
    }
    let tables = rows.runs.indices.map { (name: rows.runs[$0].table, rows: starts[$0]..<starts[$0 + 1]) }
    return [
      TopicDelivery.Rows(
        columns: zip(columns, values).map { DeclaredColumns.Column($0, values: $1, clock.precision) },
        values: try zip(columns, values).map { try clock.shown($1, $0.type) },
        tables: tables.filter { !$0.rows.isEmpty })
    ]
  }
}
