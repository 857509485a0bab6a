import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The streams of a site, and which of them reads what.
///
/// Rows that come are not handed on at once: a stream gets those of many statements together, when somebody reads, when
/// there are many, or when another kind of change follows them. Streams whose result depends on single statements get
/// each one, or their rows together with the ends of the statements (`WaitingStatements`).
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
  /// The loads of the new streams that are taking in their history.
  private(set) var loads: [HistoryLoad] = []
  /// Whether `deliveries` may have work, which it still has when the last feed has ended.
  private(set) var hasHadFeeds = false
  /// Whether `mayWithdrawResults` can hold for a row that follows all others of its table.
  private(set) var hasHadSharedSessions = false
  /// Whether a store may have `WaitingStatements`.
  private var hasJoinedStatements: Bool = false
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
  /// Called once for each new `StreamTarget.loss`.
  var didLose: (SeriesStream) -> Void = { _ in }
  /// Called when a stream first ignores a late row. Replay calls it again.
  var didIgnoreRows: (SeriesStream) -> Void = { _ in }
  /// Lengthens strings of a stream's target.
  var widen: (SeriesStream, [SchemaChange]) throws -> Void = { _, _ in }
  /// Whether another process writes the journal.
  var isFollowing: () -> Bool = { false }
  /// The time of the first statement since `settle` for which streams owe work, in nanoseconds since 1970.
  private(set) var owedSince = Int64.max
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
    var loads: [HistoryLoad] = []
    /// Whether one of them needs each statement.
    var needsStatements = false
    /// The longest `StreamCore.reach` among them.
    var reach: Int64 = 0
    var lagging: LaggingTables?
    /// Nil unless one of the streams has `joinsStatements`.
    var statements: WaitingStatements?
    /// Whether such a stream has `ignore expired 1`.
    var ignoresLateRows: Bool = false

    /// How many rows may wait to be handed on.
    var rowsMax: Int { max(StreamNetwork.rowsMax, ofChild.count * StreamNetwork.childRowsMax) }

    var isEmpty: Bool { whole.isEmpty && ofChild.isEmpty && feeds.isEmpty && loads.isEmpty }
    var all: [SeriesStream] { whole + ofChild.values.joined() }

    /// Whether the rows of a statement that has only added rows may wait. `statements` then notes it.
    func admits(_ change: SeriesChange) -> Bool {
      let store: RowStore = change.store
      // Each batch of joined statements visits all its partitions, and may compute a result for each.
      let countMax: Int =
        statements == nil ? rowsMax : max(rowsMax, min(24 * store.lines.count, 4 * StreamNetwork.rowsMax))
      guard !needsStatements, !store.needsAnnouncing, store.count - store.announcedCount < countMax else {
        return false
      }
      guard let statements else { return true }
      guard ignoresLateRows else { return statements.admit(change, ignoring: nil) }
      return statements.admit(change) { table in ofChild[table].map { whole + $0 } ?? whole }
    }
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
    if (stream.core as? WindowStreamCore)?.hasSharedSessions == true || store.isVirtual { hasHadSharedSessions = true }
    writers[ObjectIdentifier(stream.target.store), default: []].append(stream)
    (numbered[stream.number], stream.isReplaying) = (stream, isReplaying)
    update(ObjectIdentifier(store)) { readers in
      readers.reach = max(readers.reach, stream.core.reach)
      if stream.joinsStatements {
        hasJoinedStatements = true
        readers.statements = readers.statements ?? WaitingStatements()
        if stream.options.ignoresExpired { readers.ignoresLateRows = true }
      }
      if let table = stream.source.table, table.family != nil {
        readers.ofChild[Int32(table.ordinal), default: []].append(stream)
      } else {
        readers.whole.append(stream)
        if stream.source.family != nil { readers.lagging = LaggingTables(readers.whole, after: readers.lagging) }
      }
    }
    if let known = readersOfTarget(stream), !known.needsStatements, known.all.contains(where: needsStatements) {
      noteNeed(of: ObjectIdentifier(stream.target.store))
    }
    if needsStatements(stream) || readersOfTarget(stream)?.needsStatements == true {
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
      if stream.source.family != nil { readers.lagging = LaggingTables(readers.whole, after: readers.lagging) }
      guard let table = stream.source.table else { return }
      readers.ofChild[Int32(table.ordinal)]?.removeAll { $0 === stream }
      if readers.ofChild[Int32(table.ordinal)]?.isEmpty == true { readers.ofChild[Int32(table.ordinal)] = nil }
    }
    if stream.joinsStatements {
      update(ObjectIdentifier(stream.source.store)) { readers in
        let joining: [SeriesStream] = readers.all.filter(\.joinsStatements)
        if joining.isEmpty { readers.statements = nil }
        readers.ignoresLateRows = joining.contains { $0.options.ignoresExpired }
      }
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
    hasHadFeeds = true
    selfContained = [:]
    update(ObjectIdentifier(store)) { $0.feeds.append(feed) }
    noteNeed(of: ObjectIdentifier(store))
  }

  func add(_ load: HistoryLoad, now: Int64) throws {
    let store = load.source.store
    try announceRows(of: store, now: now)
    store.announcedCount = store.count
    loads.append(load)
    update(ObjectIdentifier(store)) { readers in
      readers.loads.append(load)
      readers.reach = max(readers.reach, load.reach)
    }
    if load.needsStatements { noteNeed(of: ObjectIdentifier(store)) }
  }

  func remove(_ load: HistoryLoad) {
    loads.removeAll { $0 === load }
    update(ObjectIdentifier(load.source.store)) { $0.loads.removeAll { $0 === load } }
    findNeeds()
  }

  /// Removes some feeds. Their subscriptions end after the rows that are on their way.
  /// - Parameter reason: returns why a feed ends; nil for one that stays.
  func endFeeds(at site: Site, because reason: (SeriesFeed) -> String?) {
    let count = feeds.count
    for feed in feeds {
      guard let reason = reason(feed) else { continue }
      update(ObjectIdentifier(feed.source.store)) { $0.feeds.removeAll { $0 === feed } }
      feeds.removeAll { $0 === feed }
      deliveries.addEnd(of: feed.table, at: site, because: reason)
    }
    guard feeds.count < count else { return }
    selfContained = [:]
    findNeeds()
  }

  private func update(_ store: ObjectIdentifier, _ body: (inout StoreReaders) -> Void) {
    var known = readers[store] ?? StoreReaders()
    body(&known)
    readers[store] = known.isEmpty ? nil : known
  }

  /// Whether a stream has to get each statement by itself. A result that its reader has missed counts once it has
  /// changed, so two statements that remove and restore it must not cancel out.
  private func needsStatements(_ stream: SeriesStream) -> Bool {
    let hasMissedRows: Bool = stream.deviations.contains(.earlierRows) || stream.untreated.count > 0
    if isTarget(stream.source.store) { return stream.dependsOnStatements || hasMissedRows }
    return stream.isPaused || stream.dependsOnStatements && !stream.joinsStatements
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
    for (store, known) in readers where !known.feeds.isEmpty || known.all.contains(where: needsStatements) {
      noteNeed(of: store)
    }
    for load in loads where load.needsStatements { noteNeed(of: ObjectIdentifier(load.source.store)) }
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

  /// Whether a stream reads a store, directly or through a virtual table.
  func hasStreams(_ store: RowStore) -> Bool {
    readers[ObjectIdentifier(store)]?.all.isEmpty == false || virtualReaders.reads(store)
  }

  /// Whether a store has readers, and all of them are streams on the store itself.
  func isReadOnlyByStreams(_ store: RowStore) -> Bool {
    guard let known = readers[ObjectIdentifier(store)] else { return false }
    return known.feeds.isEmpty && known.loads.isEmpty && !virtualReaders.reads(store) && !topicLogs.reads(store)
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
    for var change in SeriesChange.joined(changes) {
      let store = change.store
      guard let known = readers[ObjectIdentifier(store)] else {
        store.announcedCount = store.count
        continue
      }
      defer { store.needsAnnouncing = false }
      // A stream may update a result by removing it and writing it again.
      if isTarget(store) { change.pairDeletedRows() }
      if change.isPlain, known.admits(change) {
        noteRows(of: store, now: now)
        continue
      }
      if change.isPlain {
        changed += try announceRows(of: store, now: now)
      } else {
        // The rows that have waited go along, so that the table is not ahead of what the streams are given.
        change.inserted = min(store.announcedCount, change.inserted.lowerBound)..<store.count
        forgetNote(of: store)
        store.announcedCount = store.count
        changed += try announce(change, to: known, now: now)
      }
    }
    for stream in changed where writesAtOnce(stream) { try publish(stream, now: now) }
  }

  /// The same for one row that came behind the others of its table.
  func announceRow(of store: RowStore, now: Int64) throws {
    let mayWait =
      store.isNoted && virtualReaders.isEmpty && topicLogs.isEmpty
      && (!hasJoinedStatements || readers[ObjectIdentifier(store)]?.statements == nil)
    if mayWait, (store.count - store.announcedCount) % StreamNetwork.rowsMax != 0 { return }
    try announce([SeriesChange(store: store, inserted: store.count - 1..<store.count)], now: now)
  }

  /// Prepares the streams of a store for a delete that has not been applied yet.
  /// - Parameter ranges: by ascending table.
  /// - Precondition: `isReadOnlyByStreams`.
  func deletions(of ranges: [TableTimes], from store: RowStore, now: Int64) throws -> [StreamDeletion] {
    try announceRows(of: store, now: now)
    guard let known = readers[ObjectIdentifier(store)] else { return [] }
    return try lock.released {
      var deletions = try known.whole.map { try StreamDeletion(ranges, for: $0) }
      for range in known.ofChild.isEmpty ? [] : ranges {
        deletions += try (known.ofChild[Int32(range.table)] ?? []).map { try StreamDeletion([range], for: $0) }
      }
      return deletions
    }
  }

  /// Hands on the rows of that delete, once it has been applied.
  func announce(_ deletions: [StreamDeletion], now: Int64) throws {
    for deletion in deletions {
      lock.released { deletion.give(now: now) }
      note(deletion.stream)
    }
    for deletion in deletions where writesAtOnce(deletion.stream) { try publish(deletion.stream, now: now) }
  }

  /// Tells subscribers that the rows of a table go with it. Streams keep their output, and forget the rows.
  /// - Parameter withFamily: whether its super table is dropped, to which `delete_output_table` does not apply.
  func announceDrop(of table: SeriesTable, withFamily: Bool = false, now: Int64) throws {
    guard let known = readers[ObjectIdentifier(table.store)] else { return }
    try announceRows(of: table.store, now: now)
    for stream in known.whole + (known.ofChild[Int32(table.ordinal)] ?? []) where stream.source.reads(table) {
      if !withFamily { stream.releaseFinalRows(around: table, now: now) }
      let keepsOutput = withFamily || stream.withheld.isEmpty
      let keys = keepsOutput ? [] : try (stream.core as? EventStreamCore)?.keysToDrop(with: table) ?? []
      stream.forget(stream.source.state(of: table), outputKeys: keys, now: now)
    }
    guard table.lastTick != nil else { return }
    if known.feeds.contains(where: { $0.hasRemoved && $0.source.reads(table) }) { try thaw(table, now: now) }
    let rows = table.rowNumbers()
    for feed in known.feeds where feed.source.reads(table) {
      deliver(try feed.rows(of: StreamChange(deleted: rows.map { $0 }), now: now), to: feed)
    }
  }

  /// Tells streams and subscribers that a table gets other tags.
  /// - Parameter change: sets the tags.
  func announce(tags: [Scalar], of table: SeriesTable, now: Int64, _ change: () -> Void) throws {
    try announceRows(of: table.store, now: now)
    var (moving, others): ([SeriesStream], [(stream: SeriesStream, old: TableState, new: TableState)]) = ([], [])
    for stream in streams where stream.source.reads(table) {
      stream.catchUp()
      let (old, new) = (stream.source.state(of: table), stream.source.state(of: table, tags: tags))
      guard stream.reads(tagsOf: old, besides: new) else { continue }
      if stream.core is EventStreamCore {
        stream.releaseFinalRows(around: table, now: now)
        stream.unfoldWindows(around: [old, new], now: now)
      }
      if stream.movesRows { moving.append(stream) } else { others.append((stream, old, new)) }
    }
    if !moving.isEmpty || feeds.contains(where: \.hasRemoved) { try thaw(table, now: now) }
    let rows = try moving.map { stream -> RowNumbers in
      // The stream has not counted the rows from before it, unless they were written again.
      let earlier = stream.core.rereadSource?.ledger.earlierTick(of: Word(table.ordinal)) ?? .min
      let first = earlier == .min ? .min : table.database.precision.stored(earlier + 1)
      var rows = RowNumbers()
      for tick in try stream.core.windows?.rewrittenTicks(of: stream.source.state(of: table)).sorted() ?? [] {
        let time = table.database.precision.stored(tick)
        table.store.select(table.ordinal, time...time, into: &rows)
      }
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
    for (stream, old, new) in others { stream.retag(old, to: new.tags, now: now) }
    for (stream, rows) in zip(moving, rows) where !rows.isEmpty {
      stream.receive(StreamChange(inserted: rows), isMove: true, now: now)
    }
    for stream in moving + others.map(\.stream) { note(stream) }
    for stream in moving + others.map(\.stream) where writesAtOnce(stream) { try publish(stream, now: now) }
  }

  private func noteRows(of store: RowStore, now: Int64) {
    owedSince = min(owedSince, now)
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
  func announceRows(of store: RowStore, now: Int64) throws -> [SeriesStream] {
    let rows = store.announcedCount..<store.count
    forgetNote(of: store)
    guard !rows.isEmpty, let known = readers[ObjectIdentifier(store)] else { return [] }
    store.announcedCount = rows.upperBound
    return try announce(SeriesChange(store: store, inserted: rows), to: known, now: now)
  }

  private func announce(_ change: SeriesChange, to known: StoreReaders, now: Int64) throws -> [SeriesStream] {
    var told: [SeriesStream] = []
    let repeated = change.replaced.isEmpty ? [] : lock.released(change.repeatedRows)
    let ends: [Int] = known.statements?.takeEnds(from: change.inserted.lowerBound) ?? []
    var last: SeriesChange = change
    if let end = ends.last { last.inserted = end..<change.inserted.upperBound }
    let lastRepeated: Set<Int> = ends.isEmpty || last.replaced.isEmpty ? [] : lock.released(last.repeatedRows)
    func tell(_ stream: SeriesStream, _ part: StreamChange) {
      if let end = ends.last, stream.joinsStatements {
        let (waited, rest) = part.divided(at: end)
        let own = stream.options.ignoresUpdates ? rest : rest.without(stream.unexpired(lastRepeated, now: now))
        lock.released { stream.receive(waited, ends: ends, then: own, now: now) }
        return told.append(stream)
      }
      // Where updates are ignored each row counts, also one that is there already.
      let part = stream.options.ignoresUpdates ? part : part.without(stream.unexpired(repeated, now: now))
      if part.isNothing { return }
      lock.released { stream.receive(part, now: now) }
      told.append(stream)
    }
    if known.whole.count > 1, change.isPlain, !change.inserted.isEmpty {
      let sharing: [SeriesStream] = ends.isEmpty ? known.whole : known.whole.filter { !$0.joinsStatements }
      lock.released { SharedRows(change.inserted).give(to: sharing, threads, now: now) }
      for stream in known.whole where !ends.isEmpty && stream.joinsStatements { tell(stream, change.whole) }
      told = known.whole
    } else {
      for stream in known.whole { tell(stream, change.whole) }
    }
    for feed in known.feeds {
      deliver(try feed.rows(of: change.part(of: feed.source).without(repeated), now: now), to: feed)
    }
    for load in known.loads { load.note(change.part(of: load.source), repeated: repeated, now: now, lock) }
    if !known.ofChild.isEmpty {
      for (table, part) in lock.released({ change.parts { known.ofChild[$0] != nil } }) {
        for stream in known.ofChild[table] ?? [] { tell(stream, part) }
      }
    }
    for stream in told { note(stream) }
    return told
  }

  /// An error reaches the statement after its rows have reached all streams.
  private func deliver(_ rows: @autoclosure () throws -> [Vector], to feed: SeriesFeed) {
    let result = Result { try StopFlag.watching(nil, rows) }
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
    if stream.target.isLossNew {
      stream.target.isLossNew = false
      didLose(stream)
    }
    if stream.ignoredRowCount > stream.quietIgnoredCount {
      stream.quietIgnoredCount = .max
      didIgnoreRows(stream)
    }
    if stream.isDirty { owedSince = min(owedSince, lock.holder.now) }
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
    // The journal has the withheld output for a process that follows it.
    guard stream.canPublish, !stream.isPaused || !isFollowing() else { return }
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
      let changes = stream.publish(now: now, lock, watch) { outputs in
        try widen(stream, stream.target.widenings(for: outputs))
        try thaw(try stream.target.sealedTimes(of: outputs), of: store, now: now)
      }
      didPublish(stream, changes, childCount)
      stream.limitBacklog(now: now)
      for change in changes { showExpiredOutput(change, now: now) }
      try announce(changes, now: now)
    }
  }

  /// Whether new rows may remove a window that has replaced the result of a dropped table. That result would stay if
  /// the window had not been written yet, so the streams write their output before such rows.
  func mayWithdrawResults(_ part: InsertPart) -> Bool {
    let (store, column) = (part.store, part.rows.columns[0])
    let last = lastDroppedTimes(of: store)
    guard last.ofAll > .min else { return false }
    let times = column.pointer(Int64.self)
    defer { withExtendedLifetime(column) {} }
    return (0..<column.count).contains { row in
      guard times[row] > last.ofSharedSessions, times[row] <= last.ofAll else { return times[row] <= last.ofAll }
      let table = Int(part.tables[part.tables.count == 1 ? 0 : row])
      return store.lines.indices.contains(table) && times[row] <= store.lines[table].lastTime
    }
  }

  /// The last stored times at which a row can change a window with the result of a dropped table. A row that follows
  /// all others of its table can remove such a window only if it is a session of several tables, or if a virtual table
  /// shows the row.
  func lastDroppedTimes(of store: RowStore) -> (ofAll: Int64, ofSharedSessions: Int64) {
    var last = (ofAll: Int64.min, ofSharedSessions: Int64.min)
    let direct = readers[ObjectIdentifier(store)]?.whole ?? []
    for stream in virtualReaders.reads(store) ? direct + virtualReaders.streams : direct {
      guard let core = stream.core.windows, core.lastDroppedTick > .min else { continue }
      let precision = stream.source.source.precision
      let time = precision.stored(min(core.lastDroppedTick.clampedSum(core.reach), precision.ticksMax))
      last.ofAll = max(last.ofAll, time)
      guard core.hasSharedSessions || stream.source.store.isVirtual else { continue }
      last.ofSharedSessions = max(last.ofSharedSessions, time)
    }
    return last
  }

  // MARK: Expiry

  /// The stored time from which a row in the order of its table cannot be late for an expired window; nil without
  /// readers, and while nothing can have expired.
  func firstRegularTime(of store: RowStore, in database: SeriesDatabase, now: Int64) -> Int64? {
    let expiry = database.firstTick(now: now)
    guard expiry > .min, let reach = readers[ObjectIdentifier(store)]?.reach else { return nil }
    return database.precision.stored(min(expiry.clampedSum(reach), database.precision.ticksMax))
  }

  func laggingTables(of store: RowStore) -> LaggingTables? { readers[ObjectIdentifier(store)]?.lagging }

  /// Hands on the rows of some databases, and lets the streams write whose output other streams read in these.
  func settle(expiring databases: Set<String>, writes: Bool, now: Int64) throws {
    defer { owedSince = .max }
    func isDue(_ stream: SeriesStream) -> Bool {
      mayTouch(stream) && databases.contains(stream.targetDatabase) && readersOfTarget(stream) != nil
    }
    func isDue(_ store: RowStore) -> Bool {
      guard lock.mayTouch(store.database) else { return false }
      return databases.contains(store.database) || readers[ObjectIdentifier(store)]?.all.contains(where: isDue) == true
    }
    guard !databases.isEmpty else { return }
    while true {
      if let store = unannounced.first(where: isDue) {
        try announceRows(of: store, now: now)
      } else if writes, let stream = waiting.first(where: { $0.canPublish && isDue($0) }) {
        try publish(stream, now: now)
      } else {
        return
      }
    }
  }

  /// Lets queries see the expired output for rows that they see although these have expired.
  func showExpiredOutput(_ change: SeriesChange, now: Int64) {
    for stream in writers[ObjectIdentifier(change.store)] ?? [] {
      let (source, database) = (stream.source, stream.target.database)
      guard database.retention.keepMilliseconds != nil else { continue }
      var end = database.firstTime(now: now)
      if let last = source.store.shownExpiredRows.values.lazy.compactMap(\.times.times.last).max() {
        let tick = last / source.source.precision.stored(Int64(1)) + stream.core.reach + 1
        end = min(end, database.precision.stored(stream.target.tick(min(tick, source.source.precision.ticksMax))) + 1)
      } else if !source.originDatabases.contains(where: \.hasReportedExpiredRows) {
        continue
      }
      _ = change.store.showExpired(change.inserted, before: end)
    }
  }

  // MARK: Replay and the clock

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
