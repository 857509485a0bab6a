import Synchronization
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Reads the log of a topic for a subscription, with the columns and times that a `SeriesFeed` gives.
final class TopicReader: TopicSource, @unchecked Sendable {
  // Unchecked: the log has its own locks, and one task at a time calls `read`.
  private let feed: SeriesFeed
  private let columns: [SeriesSource.Column]
  private let log: TopicLog
  private let group: String
  private let site: SeriesSite
  private let seenVersion: Atomic<Int> = Atomic(0)

  init(_ feed: SeriesFeed, _ columns: [SeriesSource.Column], _ log: TopicLog, group: String, at site: SeriesSite) {
    self.feed = feed
    self.columns = columns
    self.log = log
    self.group = group
    self.site = site
  }

  var table: Table { feed.table }
  var offsets: ClosedRange<Int> { log.range }
  var committedOffset: Int? { log.committedOffset(of: group) }

  func read(from offset: Int) throws -> (first: Int, messages: [Result<[Vector], KernelError>]) {
    // Streams write their output when somebody reads.
    let now: Int64 = try site.withLock(on: .databases([log.scope.database])) { site.now }
    seenVersion.store(site.topicLogs.version, ordering: .relaxed)
    let (first, messages): (Int, [TopicMessage]) = try log.read(from: offset)
    var results: [Result<[Vector], KernelError>] = []
    for message in messages {
      var rows: [Vector] = []
      do {
        if case .rows(let own) = message { rows = try feed.rows(of: own, columns, now: now) }
        results.append(.success(rows))
      } catch  where !TopicConsumer.isTransient(error) { results.append(.failure(KernelError(converting: error))) }
    }
    return (first, results)
  }

  func wait(until deadline: Deadline) {
    site.topicLogs.waitForMessages(since: seenVersion.load(ordering: .relaxed), until: deadline)
  }

  func commit(_ offset: Int?) throws {
    if let offset { try log.commit(offset, of: group) } else { _ = try log.drop(group, isForced: true) }
  }
}

extension SeriesSite {
  package func log(ofTopic name: String, group: String, in session: SessionContext) throws -> (any TopicSource)? {
    guard hasHome, try withLock(on: .all, locksHome: false, { topic(named: name) != nil }) else { return nil }
    return try withLock(on: .all) {
      try requireNoCall(isChange: false)
      // A table of that name comes first, as in `feed`.
      guard let topic = topic(named: name),
        found(SeriesPath(session.timeSeriesDatabase ?? "", name)) == nil
      else { return nil }
      session.adoptLocalZone()
      let zone: TimeZone = zone(of: session)
      let bound = try binding(topic.definition) { run, statement -> (SeriesFeed, SeriesSource, TopicScope)? in
        guard case .createNamed(let create) = statement.kind else { return nil }
        let names: TopicNames = try TopicNames(storedIn: topic.definition)
        let (source, projection) = try run.rows(ofTopic: create, names)
        let feed: SeriesFeed = try SeriesFeed(source, projection, hasRemoved: false, zone, at: site)
        return (feed, source, try run.scope(ofTopic: create, names).scope)
      }
      guard let (feed, source, scope) = bound else { return nil }
      if let table = source.found { try require(.read, toAllOf: table) }
      if let object = source.secured { feed.table.secure(as: object) }
      return TopicReader(feed, source.columns, try log(of: topic, scope), group: group, at: self)
    }
  }
}
