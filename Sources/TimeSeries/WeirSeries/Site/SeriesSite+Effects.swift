import Synchronization
import WeirRuntime
import WeirStorage
import WeirTables

// Statements and the replay of the journal change the databases in the same way: by applying effects.
extension SeriesSite {
  /// Writes effects to the journal as one record, and applies them.
  /// - Precondition: the statement has checked them.
  /// - Throws: `.io`, `.memory`. Nothing has changed then, unless the error says that the outcome is unknown.
  /// - Returns: as `apply`.
  @discardableResult
  func commit(_ effects: [SeriesEffect]) throws -> Int {
    guard !effects.isEmpty else { return 0 }
    if let round = WriteRound.ofTask { return try commit(effects, in: round) }
    if hasRefusedDatabases { for effect in effects { try store(changedBy: effect)?.requireReadable() } }
    var record: Int = 0
    do { record = try self.record(effects) } catch let error as KernelError where error.cause == .diskFull {
      guard effects.allSatisfy(\.isRemoval) else { throw error }
      try freeingSpace(leavesHalf: !effects.allSatisfy(\.isDrop)) {
        if effects.allSatisfy(\.isDrop) { segments.releaseReserve() }
        record = try self.record(effects)
      }
    }
    var isUndone = false
    do {
      return try SeriesSite.whole {
        try apply(effects) { count, _ in
          let applied = count == 0 ? nil : JournalRecord.effects(Array(effects[..<count]), now: now).encoded()
          isUndone = journal?.amend(record, to: applied) != false && count == 0
        }
      }
    } catch { throw isUndone ? error : Self.unknownOutcome(of: error) }
  }

  /// The error of a statement whose effects may stay. A lack of memory keeps its kind.
  static func unknownOutcome(of error: any Error) -> KernelError {
    let cause = ScriptError(error, at: .none)
    let unknown = KernelError.unknownOutcome(of: KernelError(.io, cause.text))
    return cause.kind == .memory ? .memory(unknown.text) : unknown
  }

  /// - Parameters:
  ///   - isOfImage: whether the effects restore an image, which gives topics no messages.
  ///   - failed: is given the number of effects that have taken place and the one that has failed, before the error is
  ///     thrown. Inserts that follow each other take place together, or not at all.
  /// - Returns: the number of inserted rows that later rows of these effects have replaced.
  @discardableResult
  func apply(
    _ effects: [SeriesEffect], isOfImage: Bool = false, failed: (Int, SeriesEffect) -> Void = { _, _ in }
  ) throws -> Int {
    var (changes, count, present): ([SeriesChange], Int, Int) = ([], 0, 0)
    var grown: [GrownFamily] = []
    let scanned = scannedDelete(among: effects)
    var deletions: [StreamDeletion] = []
    let metaContext = topicLogs.hasMeta && !isOfImage ? TopicMeta.Context(effects) : nil
    do {
      // Both steps add or renumber rows of heads, and `changes` holds row numbers.
      for index in effects.indices {
        present = index
        guard let store = store(changedBy: effects[index]) else { continue }
        if case .insert(let rows) = effects[index] { try separateIfLate(rows, in: store) }
        try lock.released { try store.compactIfSparse() }
        if !store.segments.isEmpty, scanned == nil { try thawRows(of: store, changedBy: effects[index]) }
      }
      if let (store, ranges) = scanned { deletions = try network.deletions(of: ranges, from: store, now: now) }
      for index in effects.indices {
        present = index
        if case .insert(let rows) = effects[index], !rows.newChildren.isEmpty,
          case .family(let family) = found(rows.path)
        {
          grown.append(GrownFamily(family: family, memberCount: family.members.count, effectIndex: index))
        }
        let meta = metaContext.map { metaMessages(of: effects[index], $0) } ?? []
        try apply(effects[index], &changes)
        for (log, messages) in meta { log.add(messages, now: now, isReplayed: isRepeating) }
        count += 1
      }
    } catch {
      if case .insert = effects[present] {
        while count > 0, case .insert = effects[count - 1], let change = changes.popLast() {
          change.store.undo(change)
          count -= 1
        }
        for one in grown.reversed() where one.effectIndex >= count { one.family.removeMembers(from: one.memberCount) }
      }
      failed(count, effects[present])
      try announce(changes)
      throw error
    }
    if !isOfImage { restartLifetimes(after: effects) }
    if changes.isEmpty || scanned != nil { writeMessages() } else { try announce(changes) }
    if scanned != nil { try network.announce(deletions, now: now) }
    try followTags(after: effects)
    return SeriesChange.repeatedKeyCount(changes)
  }

  /// A super table to which an insert adds children, and the number of its members before.
  private struct GrownFamily {
    let family: SuperTable
    let memberCount: Int
    let effectIndex: Int
  }

  /// The store whose rows an effect changes; nil for other effects, and where there is no such table.
  func store(changedBy effect: SeriesEffect) -> RowStore? {
    switch effect {
    case .insert(let rows): found(rows.path)?.ownStore
    case .delete(let path, _): found(path)?.ownStore
    default: nil
    }
  }

  /// A delete whose rows streams can read with a scan, so that they need not be thawed: the only effect of its record,
  /// with one range of times for each table.
  private func scannedDelete(among effects: [SeriesEffect]) -> (store: RowStore, ranges: [TableTimes])? {
    guard effects.count == 1, case .delete(let path, let keys) = effects[0], let store = found(path)?.ownStore,
      !store.hasSecondKey, network.isReadOnlyByStreams(store),
      keys.allSatisfy({ $0.table < store.lines.count && $0.first.time <= $0.last.time }),
      zip(keys, keys.dropFirst()).allSatisfy({ $0.table < $1.table }), !keys.isEmpty
    else { return nil }
    return (store, keys.map { TableTimes(table: $0.table, times: $0.first.time...$0.last.time) })
  }

  /// Moves the rows that an effect replaces or deletes from segments to the head.
  private func thawRows(of store: RowStore, changedBy effect: SeriesEffect) throws {
    switch effect {
    case .insert(let rows):
      try network.thaw(store.sealedTimes(of: rows.rows.columns[0], in: rows.tables), of: store, now: now)
    case .delete(_, let ranges) where network.hasReaders(store) || store.hasSecondKey:
      try network.thaw(store.sealedTimes(of: ranges), of: store, now: now)
    default: return
    }
  }

  private func apply(_ effect: SeriesEffect, _ changes: inout [SeriesChange]) throws {
    switch effect {
    case .dropTable, .alter, .setView: schemaVersion += 1
    default: break
    }
    let relinkings = network.virtualReaders.note(effect, at: self, now: now)
    defer { network.virtualReaders.finish(relinkings, network, now: now) }
    for load in network.loads { load.note(effect) { found($0)?.store } }
    switch effect {
    case .createDatabase(let name, let precision, let delay):
      add(SeriesDatabase(name, precision: precision, created: now, syncDelay: delay))
    case .setSyncDelay(let name, let delay): try databaseInUse(name).syncDelay = delay
    case .setRetention(let name, let retention): setRetention(of: try databaseInUse(name), to: retention)
    case .dropDatabase(let name):
      guard let database = database(name) else { return }
      let stores = database.stores
      for topic in topics where topic.database == name && !isRepeating {
        tell("the topic `\(topic.name)` was dropped with its database, and so were its messages and offsets")
      }
      removeLogs { $0.database == name }
      remove(database)
      noteDrop(of: stores)
    case .createTable(let path, let columns, let tags, let hasSecondKey):
      try createTable(path, columns, tags, hasSecondKey: hasSecondKey)
    case .createChildren(let path, let children): try create(children, of: path)
    case .dropTable(let path):
      let found = try existing(path)
      try drop(found)
      if let store = found.ownStore { noteDrop(of: [store]) }
    case .alter(let path, let change): try alter(try existing(path), change)
    case .setTags(let path, let values): try setTags(of: path, to: values)
    case .setOptions(let path, let options): try setOptions(of: try existing(path), to: options)
    case .lifetimes(let change): try apply(change)
    case .insert(let rows):
      let part = try part(rows)
      // Journals of earlier releases may have such a record. Its rows never reached a table.
      if isRepeating, part.namesChildBeyondStore { return }
      let now = now
      let change = try lock.released { try part.write(now: now) }
      changes.append(change)
      noteExpiredRows(change, in: part.database)
    case .addSegments(let path, let summaries, let lastTimes):
      guard let store = try existing(path).ownStore, lastTimes.count == store.lines.count else {
        throw KernelError.shape("segments do not belong to \(path)")
      }
      store.add(summaries.compactMap { segments.restore($0, columnCount: store.columns.count) })
      for (table, time) in lastTimes.enumerated() where time != .min { store.setSealedTime(time, of: table) }
      findNextExpiry()
    case .delete(let path, let ranges):
      guard let store = try existing(path).ownStore, ranges.allSatisfy({ $0.table < store.lines.count }) else {
        throw KernelError.shape("deleted rows do not belong to \(path)")
      }
      changes += try lock.released { try Self.delete(ranges, from: store) }
    case .setView(let path, let definition):
      try databaseInUse(path.database).setView(try definition.map(view), path.name)
    case .addStream(let definition):
      guard let stream = try restoreStream(definition) else { return }
      stream.begin(now: now)
      guard stream.options.fillsHistory else { return }
      try stream.replayHistory(now: now)
      network.note(stream)
    case .stream(let number, let command): try apply(command, to: number)
    case .addTopic(let topic): topics.append(topic)
    case .dropTopic(let name):
      removeLogs { $0.name == name }
      removeTopics { $0.name == name }
    case .wake: try network.wake(now: now)
    case .positions(let added): positions.withLock { $0.merge(added) }
    }
  }

  // MARK: Tables

  func found(_ path: SeriesPath) -> Found? {
    guard let database = database(path.database) else { return nil }
    return database.superTable(path.name).map { .family($0) } ?? database.table(path.name).map { .table($0) }
  }

  private func existing(_ path: SeriesPath) throws -> Found {
    guard let found = found(path) else { throw KernelError(.name, "Table does not exist: \(path)") }
    return found
  }

  private func createTable(
    _ path: SeriesPath, _ columns: [SeriesColumn], _ tags: [SeriesColumn]?, hasSecondKey: Bool
  ) throws {
    let database = try databaseInUse(path.database)
    guard let tags else {
      return database.add(
        try SeriesTable(path.name, in: database, columns: columns, hasSecondKey: hasSecondKey, created: now))
    }
    database.add(
      try SuperTable(path.name, in: database, columns: columns, tags: tags, hasSecondKey: hasSecondKey, created: now))
  }

  private func create(_ children: [InsertPart.NewChild], of path: SeriesPath) throws {
    // Journals of earlier releases have such a record after a failed insert, also for a normal table.
    guard !children.isEmpty else { return }
    guard case .family(let family) = try existing(path) else { throw KernelError(.name, "STable not exist: \(path)") }
    for child in children where family.database.table(child.name)?.family !== family {
      family.database.add(family.addChild(child.name, tags: child.tags, created: now))
    }
  }

  private func drop(_ found: Found) throws {
    try updateTopics(forDropOf: found)
    dropCount += 1
    defer { endFeedsOfDroppedTables() }
    switch found {
    case .table(let table):
      try network.announceDrop(of: table, now: now)
      defer { reportLostSources { $0.table === table } }
      if table.family != nil, table.store.failure == nil {
        try table.store.erase(table.store.sealedTimes(ofTables: [table.ordinal]))
      }
      table.database.remove(table)
    case .family(let family):
      for child in family.children { try network.announceDrop(of: child, withFamily: true, now: now) }
      family.database.remove(family)
      reportLostSources { $0.reads(family) }
    }
  }

  private func reportLostSources(_ isDropped: (StreamSource) -> Bool) {
    for stream in network.streams where !isRepeating && isDropped(stream.source) {
      if let reason = stream.lostSourceReason { tell("the stream `\(stream.name)` has stopped: \(reason)") }
    }
  }

  /// Lengthens the strings that streams have given the length of a source's column, when that column grows.
  private func widenTargets(of found: Found, for change: SchemaChange) throws {
    let old = (change.isTag ? found.altered.tags : found.altered.columns)[change.index]
    for stream in network.streams where stream.target.isOwned && stream.reads(old.name, of: found) {
      let target = stream.target.destination.found
      for (column, isTag) in stream.target.places(ofType: old.type) {
        let known = (isTag ? target.altered.tags : target.altered.columns)[column]
        let wider = SeriesColumn(name: known.name, type: change.column.type)
        try alter(target, SchemaChange(operation: .changeType, isTag: isTag, index: column, column: wider))
      }
    }
  }

  private func alter(_ found: Found, _ change: SchemaChange) throws {
    let (index, column) = (change.index, change.column)
    try updateTopics(for: change, of: found)
    moveSources(of: found, for: change)
    if change.operation == .rename {
      found.store.renames.append(((change.isTag ? found.altered.tags : found.altered.columns)[index].name, column.name))
    }
    if change.operation == .changeType { try widenTargets(of: found, for: change) }
    if change.operation == .drop {
      for stream in streams where stream.target.store === found.ownStore { stream.target.note(drop: change) }
    }
    if change.isTag, case .family(let family) = found {
      switch change.operation {
      case .add: family.addTag(column)
      case .drop: family.dropTag(index)
      case .rename: family.renameTag(index, to: column.name)
      case .changeType: family.changeTagType(index, to: column.type)
      }
      return
    }
    let table = found.altered
    switch change.operation {
    case .add: try table.addColumn(column)
    case .drop: table.dropColumn(index)
    case .rename: table.renameColumn(index, to: column.name)
    case .changeType: table.changeType(index, to: column.type)
    }
  }

  func setTags(of path: SeriesPath, to values: [Scalar]) throws {
    guard case .table(let table) = try existing(path), values.count == table.tags.count
    else { throw KernelError.value("\(path) has no such tags") }
    try network.announce(tags: values, of: table, now: now) {
      guard let family = table.family else { return table.tags = values }
      for (tag, value) in values.enumerated() { family.setTag(tag, of: table, to: value) }
    }
  }

  // MARK: Rows

  func part(_ rows: JournalRows) throws -> InsertPart {
    let part =
      switch try existing(rows.path) {
      case .table(let table): InsertPart(rows.rows, for: table)
      case .family(let family): InsertPart(rows.rows, of: family, newChildren: rows.newChildren, tables: rows.tables)
      }
    guard isRepeating else { return part }
    let (store, columns) = (part.store, part.rows.columns)
    func fits(_ values: Vector, _ column: Vector) -> Bool {
      values.storage == column.storage || (values.isIntegerColumn && column.isIntegerColumn)
    }
    guard columns.elementsEqual(store.columns, by: fits),
      part.tables.allSatisfy({ $0 < store.lines.count && -$0 <= part.newChildren.count })
    else { throw KernelError.shape("rows do not fit into \(rows.path)") }
    return part
  }

  private static func delete(_ ranges: [KeyRange], from store: RowStore) throws -> [SeriesChange] {
    if !store.hasSecondKey { try store.erase(store.sealedTimes(of: ranges)) }
    var (changes, rest): ([SeriesChange], ArraySlice<KeyRange>) = ([], ranges[...])
    while let table = rest.first?.table {
      let own = rest.prefix { $0.table == table }
      changes.append(store.remove(own.flatMap(store.rows(in:)), of: table))
      rest = rest.dropFirst(own.count)
    }
    return changes
  }

  // MARK: Streams

  private func apply(_ command: StreamCommand, to number: Int) throws {
    if case .drop = command { lostStreams.removeAll { $0.number == number } }
    // A stream that could not be bound has no state.
    guard let stream = network.stream(numbered: number) else { return }
    switch command {
    case .drop: return network.remove(stream)
    case .openTicks(let ticks):
      stream.target.openTicks = ticks
      return
    case .claim(let owners):
      stream.target.owners?.restore(owners)
      return
    case .target(let isOwned, let loss):
      stream.target.isOwned = isOwned
      stream.target.loss = loss
      return
    case .renewRowRules(let pairs): return stream.renewRowRules(from: pairs, now: now)
    case .withhold(let step): return stream.withheld.append(step)
    case .release: return stream.withheld.discardFirst()
    case .pause:
      try network.announceRows(of: stream.source.store, now: now)
      stream.pause(now: now)
    case .resume(let ignoresUntreated):
      try network.announceRows(of: stream.source.store, now: now)
      stream.resume(ignoresUntreated: ignoresUntreated, now: now)
    case .recalculate(let ticks): stream.replayRecalculation(ticks, now: now)
    case .published: return try network.discardOutput(of: stream, now: now)
    case .checkpoint(let state, let format):
      try network.discardOutput(of: stream, now: now)
      let core = try unused(stream).core
      try stream.restore(checkpoint: state, format: format, into: core, bytesMax: streamBytesMax, now: now)
      try limitLateRows(of: stream)
    case .suspend(let reason, let unwrittenFrom):
      stream.suspend(because: reason, now: now)
      stream.unwrittenFrom = unwrittenFrom
    }
    network.findNeeds()
    network.note(stream)
  }
}
