import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// TDengine refuses a change that takes something from a topic. Here a topic follows a new name, and the drop of its
// table gives a notice. Journals of earlier releases also have drops of the columns that it reads.
extension SeriesSite {
  /// A topic, its table, the names in its query (nil without one; `*` is one), and whether it is `as stable`.
  private typealias Reader = (index: Int, table: Found, words: Set<String>?, isWhole: Bool)

  /// The topics on the rows of a table or super table, or on those of one of its children.
  private func topics(reading table: Found) -> [Reader] {
    // A statement may drop very many children, and most are not named by any topic.
    let child: String? = table.ownStore == nil ? table.name.lowercased() : nil
    return topics.indices.compactMap { index in
      guard topics[index].database == table.database.name,
        child.map({ topics[index].definition.text.lowercased().contains($0) }) != false
      else { return nil }
      // A topic whose statement cannot be read has no consumers, and must not keep its table from changing.
      return try? binding(topics[index].definition) { _, statement -> Reader? in
        guard case .createNamed(let create) = statement.kind, create.topicSource?.isDatabase != true,
          let name = create.topicSource?.name ?? create.query?.sourceNames.first,
          let own = found(SeriesPath(table.database.name, name.last.seriesText)),
          own.name == table.name || own.store === table.ownStore
        else { return nil }
        guard let query = create.query else { return (index, own, nil, true) }
        var words: Set<String> = []
        for expression in query.items.map(\.expression) + query.conditions {
          _ = expression.contains { part in
            if let name = part.tableName { words.insert(name.last.seriesText) }
            switch part.kind {
            case .star where create.topicSource == nil, .starOf: words.insert("*")
            default: break
            }
            return false
          }
        }
        return (index, own, words, create.topicSource != nil)
      }
    }
  }

  /// A topic `as stable` follows the columns of its table, but for the tags in its condition.
  /// - Throws: `.value` if the query of a topic reads a column or tag that is to be dropped.
  func requireNoTopic(reading name: String, of table: Found) throws {
    guard !isRepeating else { return }
    for (index, _, words, _) in topics(reading: table) {
      let own: String = try TopicNames(storedIn: topics[index].definition)[name]
      guard words?.isDisjoint(with: [own, "*"]) == false else { continue }
      throw KernelError(
        .value, "Field used by topic: `\(topics[index].name)` reads `\(name)`",
        hint: "run `drop topic \(topics[index].name)` first")
    }
  }

  /// Prepares the topics of a table for a change that has not been applied yet.
  func updateTopics(for change: SchemaChange, of table: Found) throws {
    guard change.operation == .rename || change.operation == .drop else { return }
    let old: SeriesColumn = (change.isTag ? table.altered.tags : table.altered.columns)[change.index]
    for (index, _, words, isWhole) in topics(reading: table) {
      var names: TopicNames = try TopicNames(storedIn: topics[index].definition)
      let own: String = names[old.name]
      guard change.operation == .drop else {
        // An earlier release has not followed the first change of a name that comes back now.
        guard let words, words.contains(own) || !words.contains(names[change.column.name]) else { continue }
        names.swap(old.name, change.column.name)
        try setNames(names, ofTopic: index)
        continue
      }
      let isNamed: Bool = words?.contains(own) == true
      if isWhole, !isRepeating {
        tell("the topic `\(topics[index].name)` gets no more values of `\(old.name)`, which was dropped")
      }
      // A later column with the topic's name takes its place.
      names.swap(old.name, own)
      names.dropped.columns.removeAll { $0.name == own }
      names.dropped.tags.removeAll { $0.name == own }
      let lost: [SeriesColumn] = isNamed ? [SeriesColumn(name: own, type: old.type)] : []
      if change.isTag { names.dropped.tags += lost } else { names.dropped.columns += lost }
      try setNames(names, ofTopic: index)
    }
  }

  /// Prepares the topics of a table for its drop. They will read a new table of that name as it is.
  func updateTopics(forDropOf table: Found) throws {
    for (index, own, _, _) in topics(reading: table) {
      if !isRepeating {
        tell("the topic `\(topics[index].name)` gets no more rows: its table `\(own.name)` was dropped")
      }
      try setNames(TopicNames(), ofTopic: index)
    }
  }

  private func setNames(_ names: TopicNames, ofTopic index: Int) throws {
    try names.store(in: &topics[index].definition)
    for log in topicLogs.logs { log.names = nil }
    for feed in network.feeds where feed.topic == topics[index].name { feed.source.presentNames = names.inverse }
  }

  /// The names under which the messages of a log are written.
  func names(of log: TopicLog) throws -> TopicNames {
    if let known = log.names { return known }
    // The topic of a damaged log has no open one.
    let topic: SeriesTopic? = topics.first { (try? topicLogs.log(of: $0)) === log }
    log.names = try topic.map { try TopicNames(storedIn: $0.definition) }
    return log.names ?? TopicNames()
  }
}
