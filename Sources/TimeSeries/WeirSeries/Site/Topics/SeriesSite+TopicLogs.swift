import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// The messages of a statement are written after its record of the journal, before it returns; where each statement is
// synced, after that sync. Replay adds those that a log lacks, and an image waits until all logs are on the disk.
extension SeriesSite {
  var topicLogs: TopicLogs { network.topicLogs }

  /// The logs that still need the messages of the present statement or record.
  func openLogs(of database: String) -> [TopicLog] {
    topicLogs.logs.filter { $0.scope.database == database && (!isRepeating || $0.mayLack(recordAt: now)) }
  }

  /// Writes the messages that need not wait for a sync of the journal.
  func writeMessages() {
    topicLogs.flush { name in isRepeating || listedDatabases.contains { $0.name == name && $0.syncDelay == 0 } }
  }

  /// Syncs the journal if messages wait for that, and writes them. They stay while the journal lacks a record.
  func writeHeldMessages() throws {
    guard topicLogs.isHolding, !isRepeating, let journal, journal.hasAllRecords else { return }
    try journal.sync()
    topicLogs.flush()
  }

  /// Adds the new rows of some changes to the logs of their topics.
  func logRows(of changes: [SeriesChange]) throws {
    defer { writeMessages() }
    for change in SeriesChange.joined(changes) where !change.inserted.isEmpty {
      let store = change.store
      let logs = openLogs(of: store.database).filter(\.scope.hasRows)
      guard !logs.isEmpty, let target = target(of: store) else { continue }
      let replaced: Set<Int> = Set(change.replaced)
      let written: [Int] = replaced.isEmpty ? Array(change.inserted) : change.inserted.filter { !replaced.contains($0) }
      var all: [TopicMessage]?
      for log in logs {
        let messages: [TopicMessage]
        if log.scope.table.isEmpty || log.scope.table == target.name {
          messages = try all ?? Self.messages(of: written, by: change, in: target)
          all = messages
        } else if let child = target.database.table(log.scope.table), child.store === store {
          messages = try Self.messages(of: written.filter { store.owners[$0] == child.ordinal }, by: change, in: target)
        } else {
          continue
        }
        log.add(messages.map(try names(of: log).renamed), now: now, isReplayed: isRepeating)
      }
    }
  }

  /// The values that a statement has written, with null in the columns that it has not named.
  /// - Parameter rows: numbers in the head, of the last row of each key.
  private static func messages(
    of rows: [Int], by change: SeriesChange, in target: InsertPart.Target
  ) throws -> [TopicMessage] {
    let (store, columns) = (target.store, target.columns)
    let sorted = rows.map { (row: $0, table: store.isFamily ? Int(store.owners[$0]) : 0) }.sorted {
      $0.table < $1.table
    }
    let omitted: [Int: Set<Int>] =
      change.omissions.isEmpty || change.isUpdate
      ? [:] : Dictionary(uniqueKeysWithValues: zip(rows, change.whole.omittedColumns(of: rows, in: store)))
    return try TopicRows.messages(of: target, sorted) { index, rows in
      let rows: [Int] = omitted.isEmpty ? rows : rows.map { omitted[$0]?.contains(index) == true ? -1 : $0 }
      return try columns[index].values(of: try store.columns[index].gather(rows), target.database.precision)
    }
  }

  private func target(of store: RowStore) -> InsertPart.Target? {
    if topicLogs.targets.dropCount != dropCount { topicLogs.targets = (dropCount, [:]) }
    if let known = topicLogs.targets.byStore[ObjectIdentifier(store)] { return known }
    for found in listedDatabases.first(where: { $0.name == store.database })?.storeOwners ?? [] {
      topicLogs.targets.byStore[ObjectIdentifier(found.target.store)] = found.target
    }
    return topicLogs.targets.byStore[ObjectIdentifier(store)]
  }

  /// Removes the logs of topics that an effect drops.
  func removeLogs(where isDropped: (SeriesTopic) -> Bool) {
    guard let home else { return }
    for topic in topics where isDropped(topic) {
      do { try topicLogs.remove(of: topic, in: home, after: journal?.sync) } catch {
        tell("the messages of the topic `\(topic.name)` cannot be removed: \(ScriptError(error, at: .none).text)")
      }
    }
  }

  /// The log of a topic. A new one begins with the rows that its tables have.
  /// - Precondition: the task has all databases.
  func log(of topic: SeriesTopic, _ scope: TopicScope) throws -> TopicLog {
    guard let journal = try journalForWriting(), let home else {
      throw KernelError.unsupported("consumers need a data directory other than `:memory:`")
    }
    if let known = try topicLogs.log(of: topic) { return known }
    let (name, clock) = (TopicLogs.name(of: topic), site.host.clock)
    let path = FilePath.join(TopicLogs.directory(in: home), name)
    let database = try databaseInUse(scope.database)
    let tables =
      scope.table.isEmpty ? database.storeOwners : found(SeriesPath(scope.database, scope.table)).map { [$0] }
    let names: TopicNames = try TopicNames(storedIn: topic.definition)
    // The new log is durable at once, so its rows have to be.
    try journal.sync()
    try TopicLog.create(path, scope, now: now, on: home.disk, clock: clock) { add in
      for table in tables ?? [] where !table.isVirtual {
        if scope.hasMeta { try TopicMeta.creation(of: table).forEach(add) }
        if scope.hasRows { try history(of: table) { try add(names.renamed($0)) } }
      }
      // Virtual tables come after their sources.
      for table in tables ?? [] where table.isVirtual && scope.hasMeta {
        try TopicMeta.creation(of: table).forEach(add)
      }
    }
    home.inventory.add(path, of: "the topic \(topic.name)", as: .presence)
    let log = try TopicLog(path, on: home.disk, clock: clock)
    topicLogs.add(log, named: name)
    return log
  }

  private func history(of table: Found, _ add: (TopicMessage) throws -> Void) throws {
    let source =
      switch table {
      case .table(let table): try SeriesSource(table, name: nil).frozen(now: now)
      case .family(let family): try SeriesSource(family, name: nil).frozen(now: now)
      }
    let used = Set(0..<source.valueCount)
    let reader = SourceReader(try source.parts(used, ticks: .min ... .max), of: source, used)
    for part in 0..<reader.parts.count {
      try Interruption.check()
      let batch = try reader.batch(part)
      let rows = batch.runs.flatMap { run in run.rows.map { (row: $0, table: run.table) } }
      try TopicRows.messages(of: table.target, rows) { try batch.columns[$0].gather($1) }.forEach(add)
    }
  }
}

extension SeriesDatabase {
  /// The super tables and normal tables.
  fileprivate var storeOwners: [SeriesSite.Found] { superTables.map { .family($0) } + normalTables.map { .table($0) } }
}

extension InformationSchema {
  private var groups: [(topic: String, name: String, consumer: Int?, offset: Int?)] {
    site.topics.flatMap { topic in
      // A consumer of a damaged log gets its error.
      ((try? site.topicLogs.log(of: topic))?.groups ?? []).map { (topic.name, $0.name, $0.consumer, $0.offset) }
    }
  }

  var subscriptions: Content {
    (
      [text("topic_name"), text("consumer_group"), number("vgroup_id"), text("consumer_id"), number("offset")],
      groups.map { group in
        [
          .text(group.topic), .text(group.name), .integer(Int64(TopicConsumer.partition)),
          group.consumer.map { .text(String($0)) } ?? .null, group.offset.map { .integer(Int64($0)) } ?? .null,
        ]
      }
    )
  }

  /// The consumers that read for their groups, once for each topic.
  var consumers: Content {
    (
      ["consumer_id", "consumer_group", "client_id", "status", "topics"].map(text),
      groups.compactMap { group in
        group.consumer.map { [.text(String($0)), .text(group.name), .null, .text("ready"), .text(group.topic)] }
      }
    )
  }
}
