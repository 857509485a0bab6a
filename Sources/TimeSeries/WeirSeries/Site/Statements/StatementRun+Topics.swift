import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  func createTopic(_ create: CreateNamedStatement, text: String) throws {
    let name = create.name.last.seriesText
    if let old = site.topics.first(where: { $0.name == name }) {
      if create.ifNotExists {
        return try warnOfKeptDefinition(old.definition, of: "topic", create.name.last, text: text)
      }
      throw ScriptError(.name, "Topic already exists: \(name)", at: create.name.span, cause: .existing(.topic))
    }
    let database = try scope(ofTopic: create, TopicNames()).scope.database
    let definition = try site.definition(text, create.reading, variables, session)
    let topic = SeriesTopic(name: name, database: database, definition: definition)
    try site.commit([.addTopic(topic)])
  }

  func dropTopics(_ drop: DropStatement) throws {
    for name in drop.names where !drop.ifExists && !site.topics.contains(where: { $0.name == name.last.seriesText }) {
      throw KernelError(missing: .topic, "Topic not exist: \(name.last.text)")
    }
    try site.commit(drop.names.map { .dropTopic($0.last.seriesText) })
  }

  /// Removes the committed offset of a group. It takes the right to drop the topic.
  func dropConsumerGroup(_ drop: DropStatement) throws {
    let (group, name) = (drop.names[0].last.seriesText, drop.names[1].last.seriesText)
    guard let topic = site.topic(named: name) else {
      if drop.ifExists { return }
      throw KernelError(missing: .topic, "Topic not exist: \(name)")
    }
    try site.require(.drop, to: .series(topic.database, topic.name))
    try site.journalForWriting()
    guard try site.topicLogs.log(of: topic)?.drop(group, isForced: drop.isForced) == true || drop.ifExists else {
      throw KernelError(.name, "the topic `\(name)` has no consumer group `\(group)`")
    }
  }

  /// Binds a topic for consumers.
  func scope(
    ofTopic create: CreateNamedStatement, _ names: TopicNames
  ) throws -> (scope: TopicScope, query: (columns: [SeriesSource.Column], projection: TopicProjection)?) {
    let words = create.options.compactMap { $0.keyword?.seriesText }
    let meta = words.contains("meta") ? words.first : nil
    if let whole = create.topicSource, whole.isDatabase {
      let database = try site.databaseInUse(whole.name.last.seriesText)
      try site.require(.read, to: .series(database.name))
      return (TopicScope(database: database.name, table: "", hasMeta: meta != nil, hasRows: meta != "only"), nil)
    }
    let (source, projection) = try rows(ofTopic: create, names)
    guard meta == nil || create.topicSource == nil || projection == nil else {
      throw ScriptError(.unsupported, "a topic with `meta` takes no `where`", at: create.name.span)
    }
    guard let found = source.found, !found.isVirtual else {
      throw KernelError.unsupported("a virtual table has no topics")
    }
    var scope = TopicScope(database: found.database.name, table: found.name)
    if projection == nil, found.ownStore != nil { (scope.hasMeta, scope.hasRows) = (meta != nil, meta != "only") }
    return (scope, projection.map { (source.columns, $0) })
  }

  /// Binds a topic on one table.
  /// - Returns: its table, and no projection for all columns of a super table.
  func rows(
    ofTopic create: CreateNamedStatement, _ names: TopicNames
  ) throws -> (source: SeriesSource, projection: TopicProjection?) {
    func refusal(_ text: String) -> ScriptError { ScriptError(.unsupported, text, at: create.name.span) }
    if let whole = create.topicSource, create.query == nil {
      guard !whole.isDatabase else {
        throw refusal("the rows of a subscription have one schema: create a topic for each table of the database")
      }
      return (try site.streamSource(whole.name, alias: nil, at: whole.name.span, in: session), nil)
    }
    guard let query = create.query, case .table(let table) = query.source?.kind, let name = table.tableName else {
      throw refusal("a topic is `as stable` and a name, or `as` and a query on one table")
    }
    try QueryClauses.check(query)
    try StreamChecks.checkClauses(query)
    let alias: String? = query.source?.alias?.seriesText
    let present: SeriesSource = try site.streamSource(name, alias: alias, at: table.span, in: session)
    let source: SeriesSource = present.found.map { names.source(of: $0, name: alias) } ?? present
    let binding = try QueryBinding(query, source, streamContext(source.precision))
    guard query.window == nil, query.partition.isEmpty, !binding.hasAggregates,
      (query.conditions + query.items.map(\.expression)).allSatisfy(\.isOwn)
    else { throw refusal("a topic has conditions and values of single rows, without functions of the script language") }
    let (columns, items) = try binding.rowItems(in: binding.rows)
    guard create.topicSource != nil else {
      return (source, TopicProjection(used: binding.used, filter: binding.filter, columns: columns, items: items))
    }
    guard case .family = source.kind, source.areTags(binding.used.subtracting(source.orderingColumns)) else {
      throw refusal("the `where` of `as stable` tests the tags and `tbname` of a super table")
    }
    return (source, TopicProjection(used: binding.used, filter: binding.filter, columns: [], items: []))
  }
}

extension SeriesSite {
  func topic(named name: String) -> SeriesTopic? { topics.first { $0.name == name || $0.name == name.lowercased() } }

  /// The stream table that follows a topic; nil where there is no such topic.
  func feedTable(ofTopic name: String, hasRemoved: Bool, _ zone: TimeZone?) throws -> Table? {
    guard let topic = topic(named: name) else { return nil }
    if let known = network.feeds.first(where: { $0.topic == topic.name && $0.serves(hasRemoved: hasRemoved, zone) }) {
      try known.table.require(.read)
      if let source = known.source.source.found { try require(.read, toAllOf: source) }
      return known.table
    }
    return try binding(topic.definition) { run, statement in
      guard case .createNamed(let create) = statement.kind else { return nil }
      let names: TopicNames = try TopicNames(storedIn: topic.definition)
      let (source, projection) = try run.rows(ofTopic: create, names)
      let feed = try SeriesFeed(source, projection, hasRemoved: hasRemoved, zone, at: site)
      feed.topic = topic.name
      feed.source.presentNames = names.inverse
      if let object = source.secured { feed.table.secure(as: object) }
      try network.add(feed, now: now)
      return feed.table
    }
  }

  func removeTopics(where isDropped: (SeriesTopic) -> Bool) {
    for topic in topics where isDropped(topic) {
      network.endFeeds(at: site) { $0.topic == topic.name ? "the topic `\(topic.name)` was dropped" : nil }
    }
    topics.removeAll(where: isDropped)
  }
}

extension InformationSchema {
  var topics: Content {
    (
      [text("topic_name"), text("db_name"), time("create_time"), text("sql")],
      site.topics.map {
        [.text($0.name), .text($0.database), moment($0.definition.now), .text($0.definition.text)]
      }
    )
  }
}
