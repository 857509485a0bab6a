import WeirAnalytics
import WeirHost
import WeirTables

/// The streams of a site, and which of them reads what.
///
/// Rows that come are not handed on at once: a stream gets those of many statements together, when somebody reads, when
/// there are many, or when another kind of change follows them. Streams whose result depends on single statements get
/// each one.
///
/// Work for all streams leaves out those of databases that other tasks have claimed.
final class StreamNetwork {
  private let lock: SeriesLock
  private let threads: any Threads
  /// In the order of their creation.
  private(set) var streams: [SeriesStream] = []
  /// By the store that they read.
  private var readers: [ObjectIdentifier: StoreReaders] = [:]
  private(set) var feeds: [SeriesFeed] = []
  let deliveries = FeedDeliveries()
  let virtualReaders = VirtualReaders()
  let topicLogs = TopicLogs()
  /// Called with all changes while a topic has a log.
  var didChange: ([SeriesChange]) throws -> Void = { _ in }
  /// The streams by the store that they write to.
  private var writers: [ObjectIdentifier: [SeriesStream]] = [:]
  /// Stores with rows that streams have not been told of.
  private var unannounced: [RowStore] = []
  /// Streams that may have something to write.
  private var waiting: [SeriesStream] = []
  /// When the clock wants the first stream, in nanoseconds since 1970.
  private(set) var nextWake = Int64.max

  private var numbered: [Int: SeriesStream] = [:]
  /// Whether changes come from the journal, which has the output of the streams, too.
  var isReplaying = false {
    didSet { if isReplaying != oldValue { for stream in streams { stream.isReplaying = isReplaying } } }
  }
  /// Called with the changes that a stream has made, and the number of children that its target had before.
  var didPublish: (SeriesStream, [SeriesChange], Int) -> Void = { _, _, _ in }
  /// Called once for a stream that was suspended.
  var didSuspend: (SeriesStream) -> Void = { _ in }
  /// Called after each step of a stream with `notify`.
  var didStep: (SeriesStream, NoticeOutbox) -> Void = { _, _ in }
  var didRemove: (SeriesStream) -> Void = { _ in }
  /// The answers of `isSelfContained`, by database.
  private var selfContained: [String: Bool] = [:]
  /// The number of streams with a trigger of their own, by the database of their source.
  private var queryCounts: [String: Int] = [:]

  /// Rows are handed on when there are as many, or as many for each stream that reads a child of its own: what it costs
  /// to call a stream is shared by its rows.
  private static let (rowsMax, childRowsMax) = (1 << 16, 1 << 9)

  /// The streams that read one store.
  private struct StoreReaders {
    /// Those that read all of its tables.
    var whole: [SeriesStream] = []
    /// Those that read one child, by its ordinal.
    var ofChild: [Int32: [SeriesStream]] = [:]
    /// Subscribed tables, which are told of each statement.
    var feeds: [SeriesFeed] = []
    /// Whether one of them needs each statement.
    var needsStatements = false

    /// How many rows may wait to be handed on.
    var rowsMax: Int { max(StreamNetwork.rowsMax, ofChild.count * StreamNetwork.childRowsMax) }

    var isEmpty: Bool { whole.isEmpty && ofChild.isEmpty && feeds.isEmpty }
    var all: [SeriesStream] { whole + ofChild.values.joined() }
  }

  init(_ lock: SeriesLock, _ threads: any Threads) { (self.lock, self.threads) = (lock, threads) }

  // MARK: Streams

  /// Whether the streams and topics of a database need nothing else: no other database, script code or clock.
  func isSelfContained(_ database: String) -> Bool {
    virtualReaders.isEmpty && !feeds.contains { $0.topic != nil && $0.source.database == database }
      && streams.allSatisfy { stream in
        guard stream.depends(on: database) else { return true }
        return stream.sourceDatabase == stream.targetDatabase && !stream.bindings.callsScripts
          && stream.core.needsOnlyRows
      }
  }

  /// `isSelfContained`, which is computed once until a stream or topic comes or goes.
  func isIsolated(_ database: String) -> Bool {
    if let known = selfContained[database] { return known }
    let answer = isSelfContained(database)
    selfContained[database] = answer
    return answer
  }

  /// Whether a stream runs queries for the rows of a database.
  func runsQueries(_ database: String) -> Bool { !queryCounts.isEmpty && queryCounts[database] != nil }

  func add(_ stream: SeriesStream) throws {
    let store = stream.source.store
    // Earlier rows are not for this one.
    try announceRows(of: store, now: stream.created)
    store.announcedCount = store.count
    streams.append(stream)
    writers[ObjectIdentifier(stream.target.store), default: []].append(stream)
    (numbered[stream.number], stream.isReplaying) = (stream, isReplaying)
    update(ObjectIdentifier(store)) { readers in
      if let table = stream.source.table, table.family != nil {
        readers.ofChild[Int32(table.ordinal), default: []].append(stream)
      } else {
        readers.whole.append(stream)
      }
    }
    if stream.dependsOnStatements || readersOfTarget(stream)?.needsStatements == true {
      noteNeed(of: ObjectIdentifier(store))
    }
    virtualReaders.add(stream)
    noteWake(stream)
    if stream.core is EventStreamCore { queryCounts[store.database, default: 0] += 1 }
    selfContained = [:]
  }

  func stream(numbered number: Int) -> SeriesStream? { numbered[number] }

  func remove(_ stream: SeriesStream) {
    guard streams.contains(where: { $0 === stream }) else { return }
    streams.removeAll { $0 === stream }
    numbered[stream.number] = nil
    didRemove(stream)
    if stream.core is EventStreamCore, let count = queryCounts[stream.source.store.database] {
      queryCounts[stream.source.store.database] = count > 1 ? count - 1 : nil
    }
    selfContained = [:]
    waiting.removeAll { $0 === stream }
    let others = writers[ObjectIdentifier(stream.target.store)]?.filter { $0 !== stream } ?? []
    writers[ObjectIdentifier(stream.target.store)] = others.isEmpty ? nil : others
    let neededStatements = readers[ObjectIdentifier(stream.source.store)]?.needsStatements == true
    update(ObjectIdentifier(stream.source.store)) { readers in
      readers.whole.removeAll { $0 === stream }
      guard let table = stream.source.table else { return }
      readers.ofChild[Int32(table.ordinal)]?.removeAll { $0 === stream }
      if readers.ofChild[Int32(table.ordinal)]?.isEmpty == true { readers.ofChild[Int32(table.ordinal)] = nil }
    }
    virtualReaders.remove(stream)
    if neededStatements { findNeeds() }
  }

  func add(_ feed: SeriesFeed, now: Int64) throws {
    let store = feed.source.store
    if store.isVirtual { throw KernelError.virtualTable(feed.source.name, "cannot be subscribed to") }
    try announceRows(of: store, now: now)
    store.announcedCount = store.count
    feeds.append(feed)
    selfContained = [:]
    update(ObjectIdentifier(store)) { $0.feeds.append(feed) }
    noteNeed(of: ObjectIdentifier(store))
  }

  func removeFeeds(ofTopic name: String) {
    for feed in feeds where feed.topic == name {
      update(ObjectIdentifier(feed.source.store)) { $0.feeds.removeAll { $0 === feed } }
    }
    feeds.removeAll { $0.topic == name }
    selfContained = [:]
    findNeeds()
  }

  private func update(_ store: ObjectIdentifier, _ body: (inout StoreReaders) -> Void) {
    var known = readers[store] ?? StoreReaders()
    body(&known)
    readers[store] = known.isEmpty ? nil : known
  }

  /// Notes that each statement is needed. A stream also needs each one where a stream that reads its target does.
  private func noteNeed(of store: ObjectIdentifier) {
    var open = [store]
    while let store = open.popLast() {
      guard readers[store]?.needsStatements == false else { continue }
      readers[store]?.needsStatements = true
      open += (writers[store] ?? []).map { ObjectIdentifier($0.source.store) }
    }
  }

  /// Finds anew which streams need each statement, as after a pause.
  func findNeeds() {
    for store in readers.keys { readers[store]?.needsStatements = false }
    for (store, known) in readers where !known.feeds.isEmpty || known.all.contains(where: \.dependsOnStatements) {
      noteNeed(of: store)
    }
  }

  private func readersOfTarget(_ stream: SeriesStream) -> StoreReaders? {
    readers[ObjectIdentifier(stream.target.store)]
  }

  /// Whether a stream writes to a super table.
  func isTarget(_ family: SuperTable) -> Bool { isTarget(family.store) }
  func isTarget(_ store: RowStore) -> Bool { !writers.isEmpty && writers[ObjectIdentifier(store)] != nil }

  func hasReaders(_ store: RowStore) -> Bool {
    readers[ObjectIdentifier(store)] != nil || virtualReaders.reads(store) || topicLogs.reads(store)
  }

  /// Moves rows from segments to the head of a store. Streams must not take them for new ones.
  func thaw(_ times: RowStore.TimeRanges, of store: RowStore, now: Int64) throws {
    guard !times.isEmpty else { return }
    try announceRows(of: store, now: now)
    try lock.released { try store.thaw(times) }
  }

  /// Moves all rows of a table to the head.
  private func thaw(_ table: SeriesTable, now: Int64) throws {
    try thaw(table.store.sealedTimes(ofTables: [table.ordinal]), of: table.store, now: now)
  }

  /// Whether there is something to hand on or to write.
  var isOwing: Bool { !unannounced.isEmpty || !waiting.isEmpty }

  /// The databases whose rows have something to hand on or to write.
  var owingDatabases: Set<String> {
    Set(unannounced.lazy.map(\.database)).union(waiting.lazy.map(\.source.store.database))
  }

  // MARK: Changes

  /// Hands on what a statement did.
  /// - Parameter now: nanoseconds since 1970.
  func announce(_ changes: [SeriesChange], now: Int64) throws {
    if !topicLogs.isEmpty { try didChange(changes) }
    var changed = try virtualReaders.announce(changes, now: now)
    for stream in changed { note(stream) }
    for change in SeriesChange.joined(changes) {
      let store = change.store
      guard let known = readers[ObjectIdentifier(store)] else {
        store.announcedCount = store.count
        continue
      }
      if change.isPlain, !known.needsStatements, store.count - store.announcedCount < known.rowsMax {
        noteRows(of: store)
        continue
      }
      if change.isPlain {
        changed += try announceRows(of: store, now: now)
      } else {
        // The rows that have waited go along, so that the table is not ahead of what the streams are given.
        let inserted = min(store.announcedCount, change.inserted.lowerBound)..<store.count
        let whole = SeriesChange(store: store, inserted: inserted, replaced: change.replaced, deleted: change.deleted)
        forgetNote(of: store)
        store.announcedCount = store.count
        changed += try announce(whole, to: known, now: now)
      }
    }
    for stream in changed where writesAtOnce(stream) { try publish(stream, now: now) }
  }

  /// The same for one row that came behind the others of its table.
  func announceRow(of store: RowStore, now: Int64) throws {
    let mayWait = store.isNoted && virtualReaders.isEmpty && topicLogs.isEmpty
    if mayWait, (store.count - store.announcedCount) % StreamNetwork.rowsMax != 0 { return }
    try announce([SeriesChange(store: store, inserted: store.count - 1..<store.count)], now: now)
  }

  /// Tells subscribers that the rows of a table go with it. Streams keep their output, and forget the rows.
  func announceDrop(of table: SeriesTable, now: Int64) throws {
    guard let known = readers[ObjectIdentifier(table.store)] else { return }
    try announceRows(of: table.store, now: now)
    guard table.lastTick != nil else { return }
    if known.feeds.contains(where: { $0.hasRemoved && $0.source.reads(table) }) { try thaw(table, now: now) }
    let rows = table.rowNumbers()
    for stream in known.all where stream.source.reads(table) {
      stream.deviations.insert(.droppedTables)
      stream.hasDroppedRows = true
    }
    for feed in known.feeds where feed.source.reads(table) {
      deliver(try feed.rows(of: StreamChange(deleted: rows.map { $0 }), now: now), to: feed)
    }
  }

  /// Lets streams count the rows of a child again under the tags that `change` gives it.
  func announceOtherTags(of table: SeriesTable, now: Int64, _ change: () -> Void) throws {
    try announceRows(of: table.store, now: now)
    let reading = streams.filter { $0.source.reads(table) }
    for stream in reading { stream.catchUp() }
    let moving = reading.filter(\.movesRows)
    if !moving.isEmpty || feeds.contains(where: \.hasRemoved) { try thaw(table, now: now) }
    let rows = moving.map { stream -> RowNumbers in
      let first = stream.core.firstMovedTick.map { table.database.precision.stored($0) } ?? .min
      var rows = RowNumbers()
      table.store.select(table.ordinal, first ... .max, into: &rows)
      return rows
    }
    for (stream, rows) in zip(moving, rows) where !rows.isEmpty {
      stream.receive(StreamChange(deleted: rows.map { $0 }), now: now)
    }
    let all = table.rowNumbers()
    let subscribed = feeds.filter { $0.hasRemoved && $0.source.family != nil && $0.source.reads(table) }
    let old = try subscribed.map { try $0.rows(of: StreamChange(deleted: all.map { $0 }), now: now) }
    change()
    for (feed, old) in zip(subscribed, old) {
      deliver(try old.followed(by: try feed.rows(of: StreamChange(inserted: all), now: now)), to: feed)
    }
    for stream in reading where !stream.movesRows { stream.keepOldTags() }
    for (stream, rows) in zip(moving, rows) where !rows.isEmpty {
      stream.receive(StreamChange(inserted: rows), now: now)
      note(stream)
      if writesAtOnce(stream) { try publish(stream, now: now) }
    }
  }

  private func noteRows(of store: RowStore) {
    guard !store.isNoted else { return }
    store.isNoted = true
    unannounced.append(store)
  }

  private func forgetNote(of store: RowStore) {
    guard store.isNoted else { return }
    store.isNoted = false
    unannounced.removeAll { $0 === store }
  }

  /// Hands on rows that came behind the others and are still there.
  @discardableResult
  private func announceRows(of store: RowStore, now: Int64) throws -> [SeriesStream] {
    let rows = store.announcedCount..<store.count
    forgetNote(of: store)
    guard !rows.isEmpty, let known = readers[ObjectIdentifier(store)] else { return [] }
    store.announcedCount = rows.upperBound
    return try announce(SeriesChange(store: store, inserted: rows), to: known, now: now)
  }

  private func announce(_ change: SeriesChange, to known: StoreReaders, now: Int64) throws -> [SeriesStream] {
    var told: [SeriesStream] = []
    let repeated = change.replaced.isEmpty ? [] : lock.released(change.repeatedRows)
    func tell(_ stream: SeriesStream, _ part: StreamChange) {
      // Where updates are ignored each row counts, also one that is there already.
      let part = stream.options.ignoresUpdates ? part : part.without(repeated)
      if part.isNothing { return }
      lock.released { stream.receive(part, now: now) }
      told.append(stream)
    }
    if known.whole.count > 1, change.isPlain, !change.inserted.isEmpty {
      lock.released { SharedRows(change.inserted).give(to: known.whole, threads, now: now) }
      told = known.whole
    } else {
      for stream in known.whole { tell(stream, change.whole) }
    }
    for feed in known.feeds { self.tell(feed, change, repeated, now: now) }
    if !known.ofChild.isEmpty {
      for (table, part) in lock.released({ change.parts { known.ofChild[$0] != nil } }) {
        for stream in known.ofChild[table] ?? [] { tell(stream, part) }
      }
    }
    for stream in told { note(stream) }
    return told
  }

  private func tell(_ feed: SeriesFeed, _ change: SeriesChange, _ repeated: Set<Int>, now: Int64) {
    var part = change.whole
    if let table = feed.source.table, table.family != nil {
      part = change.parts(isWanted: { $0 == table.ordinal }).first?.1 ?? StreamChange()
    }
    deliver(try feed.rows(of: part.without(repeated), now: now), to: feed)
  }

  /// An error reaches the statement after its rows have reached all streams.
  private func deliver(_ rows: @autoclosure () throws -> [Vector], to feed: SeriesFeed) {
    let result = Result { try rows() }
    if case .success(let columns) = result, columns[0].isEmpty { return }
    deliveries.add(result, to: feed.table)
  }

  /// Notes that a stream may have something to write.
  func note(_ stream: SeriesStream) {
    if let outbox = stream.outbox { didStep(stream, outbox) }
    if stream.isSuspensionNew {
      stream.isSuspensionNew = false
      didSuspend(stream)
    }
    if stream.isDirty, !stream.isWaiting {
      stream.isWaiting = true
      waiting.append(stream)
    }
    noteWake(stream)
  }

  private func noteWake(_ stream: SeriesStream) { nextWake = min(nextWake, stream.wakeTime) }

  // MARK: Output

  private func mayTouch(_ stream: SeriesStream) -> Bool { lock.mayTouch(stream.source.store.database) }

  private func writesAtOnce(_ stream: SeriesStream) -> Bool {
    !isReplaying && (stream.core.hasComputedOutput || readersOfTarget(stream)?.needsStatements == true)
  }

  /// Hands a stream all rows of its source, and removes it from the waiting ones.
  private func prepareOutput(of stream: SeriesStream, now: Int64) throws {
    try announceRows(of: stream.source.store, now: now)
    guard stream.isWaiting else { return }
    stream.isWaiting = false
    waiting.removeAll { $0 === stream }
  }

  func publish(_ stream: SeriesStream, now: Int64) throws {
    try prepareOutput(of: stream, now: now)
    guard stream.canPublish else { return }
    try publish(stream, now: now, StreamWatch(obeysStatement: true), firstBytes: nil)
  }

  /// Writes the output of a stream step by step.
  /// - Parameter firstBytes: the size of the target's head when the work began; nil for its present size.
  func publish(_ stream: SeriesStream, now: Int64, _ watch: StreamWatch, firstBytes: Int?) throws {
    let store = stream.target.store
    let firstBytes = firstBytes ?? store.headBytes
    defer { note(stream) }
    while stream.canPublish {
      // The rows of earlier steps need room for their flush, and for their replay in the next process.
      do { try BufferPool.checkRoom(bytes: 4 * (store.headBytes - firstBytes)) } catch {
        return stream.handle(error, now: now)
      }
      let childCount = store.lines.count
      let changes = stream.publish(now: now, lock, watch) { try thaw($0, of: store, now: now) }
      didPublish(stream, changes, childCount)
      try announce(changes, now: now)
    }
  }

  /// Replays `publish` of a stream, without its rows.
  func discardOutput(of stream: SeriesStream, now: Int64) throws {
    try prepareOutput(of: stream, now: now)
    stream.discardOutput(now: now)
  }

  /// Lets all streams take in all rows, and write what they owe.
  func publish(now: Int64) throws {
    while true {
      if let store = unannounced.first(where: { lock.mayTouch($0.database) }) {
        try announceRows(of: store, now: now)
      } else if waiting.contains(where: mayTouch) {
        let streams = waiting.filter(mayTouch)
        waiting.removeAll(where: mayTouch)
        for stream in streams { stream.isWaiting = false }
        for stream in streams { try publish(stream, now: now) }
      } else {
        return
      }
    }
  }

  /// What streams owe because time has passed.
  func wake(now: Int64) throws {
    for store in unannounced where lock.mayTouch(store.database) { try announceRows(of: store, now: now) }
    for stream in streams where mayTouch(stream) && stream.wakeTime <= now {
      stream.wake(now: now)
      note(stream)
    }
    nextWake = streams.filter(mayTouch).map(\.wakeTime).min() ?? .max
    for stream in waiting where mayTouch(stream) && writesAtOnce(stream) { try publish(stream, now: now) }
  }
}

extension SeriesChange {
  /// The changes of each store as one: its rows lie one behind the other, whatever other stores got between them.
  static func joined(_ changes: [SeriesChange]) -> [SeriesChange] {
    var joined: [SeriesChange] = []
    var places: [ObjectIdentifier: Int] = [:]
    for change in changes where !change.isNothing {
      guard let place = places[ObjectIdentifier(change.store)] else {
        places[ObjectIdentifier(change.store)] = joined.count
        joined.append(change)
        continue
      }
      let earlier = joined[place]
      joined[place] = SeriesChange(
        store: change.store, inserted: earlier.inserted.lowerBound..<change.inserted.upperBound,
        replaced: earlier.replaced + change.replaced, deleted: earlier.deleted + change.deleted)
    }
    return joined
  }

  /// What happened to all tables of the store.
  fileprivate var whole: StreamChange {
    StreamChange(inserted: RowNumbers(inserted), replaced: replaced, deleted: deleted)
  }

  /// Rows that came again with the values that they had, and those that they replaced: together no change.
  fileprivate func repeatedRows() -> Set<Int> {
    var repeated: Set<Int> = []
    for old in replaced where old < inserted.lowerBound {
      guard let new = store.successor(of: old), inserted.contains(new), store.haveEqualValues(old, new) else {
        continue
      }
      repeated.formUnion([old, new])
    }
    return repeated
  }

  /// What happened to single children of a super table, in the order in which they first occur.
  fileprivate func parts(isWanted: (Int32) -> Bool) -> [(table: Int32, StreamChange)] {
    var parts: [(table: Int32, change: StreamChange)] = []
    var places: [Int32: Int] = [:]
    func change(_ row: Int, _ body: (inout StreamChange) -> Void) {
      let table = store.owners[row]
      if let last = parts.last, last.table == table { return body(&parts[parts.count - 1].change) }
      if let place = places[table] { return body(&parts[place].change) }
      guard isWanted(table) else { return }
      places[table] = parts.count
      parts.append((table, StreamChange()))
      body(&parts[parts.count - 1].change)
    }
    for row in inserted { change(row) { $0.inserted.add(row) } }
    for row in replaced { change(row) { $0.replaced.append(row) } }
    for row in deleted { change(row) { $0.deleted.append(row) } }
    return parts
  }
}

extension [Vector] {
  /// Columns with the rows of others behind their own.
  fileprivate func followed(by others: [Vector]) throws -> [Vector] {
    try zip(self, others).map { own, other in
      let joined = own.sharingHeader()
      try joined.append(contentsOf: other)
      return joined
    }
  }
}
