import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The subscriptions of a site, and the workers that call their handlers.
package final class StreamHub: SiteService, @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  let monitor = Monitor()
  let host: Host
  let isSimulated: Bool
  private let probes: ScriptProbes?
  let limits: StreamLimits
  /// Writes lines for the person at the terminal.
  let notify: @Sendable (String) -> Void
  let schedule: SubscriptionSchedule
  let pipelines = PipelineSet()
  var dataflow: DataflowGraph { pipelines.dataflow }
  /// The subscriptions by topic.
  private(set) var topics: [String: Subscription] = [:]
  /// The subscriptions by the names of table and action; several publishers may have tables of one name.
  private(set) var actions: [String: [String: [Subscription]]] = [:]
  /// The number of subscriptions that any worker may serve.
  private(set) var pooledCount = 0
  /// In the order in which they were made.
  var subscriptions: [Subscription] { topics.values.sorted { $0.number < $1.number } }
  /// The subscriptions that have a `StreamReader`.
  private(set) var readers: [Subscription] = []
  /// The subscriptions of clients in other processes.
  var publications: [Publication] = []
  let workers: [StreamWorker]
  /// The receivers of dispatch engines.
  var lanes: [DispatchLane] = []
  /// The joins, mergers and functions that get stored rows.
  var replays: [InputReplay] = []
  private let arrivalCount = Atomic(0)
  /// The sleeping workers that have got rows, and have not been woken for them.
  var unwokenWorkers: [StreamWorker] = []
  /// Whether there are such workers. Also read without the monitor.
  let owesWakeUp = Atomic(false)
  /// The number of tasks in `wait`.
  var waiterCount = 0
  /// Whether threads that append rows call the handlers themselves.
  var isSynchronous: Bool { schedule.isSynchronous }
  let offsetFolder: OffsetFolder
  let journals: JournalWriter
  private(set) weak var site: Site?
  package let retries: RetryScheduler
  /// The nodes whose outputs have refused rows, apart from those of writers.
  var waitingNodes: [(node: PipelineNode, part: RetryScheduler.Part)] = []
  /// The failures of handlers that no script has read, by the number of the subscription, which may have ended.
  /// Lanes and checkpoints have the negated number of their `PipelineNode`.
  var unreadFailures: [Int: ScriptError] = [:]
  /// Whether the process ends after a signal.
  var isStopping = false
  /// The failures that the last call of `finish` has returned.
  var finalFailures: [ScriptError] = []
  /// The feeds of dropped tables, for subscriptions that were being made during the drop.
  var endedFeeds: [EndedFeed] = []
  private var filterColumns: [ObjectIdentifier: FilterColumn] = [:]
  /// The number of entries from which those of tables that are gone are removed.
  private var filterColumnsMax = 0

  /// The column of a stream table that filters look at.
  private struct FilterColumn {
    weak var table: Table?
    let name: String
  }

  private init(_ session: SessionContext, _ retries: RetryScheduler) throws {
    self.retries = retries
    host = session.site.host
    isSimulated = host.isSimulated
    probes = session.probes
    limits = try StreamLimits(session.site.settings.configuration)
    notify = session.site.settings.notify
    offsetFolder = OffsetFolder(of: session.site)
    journals = JournalWriter(on: session.site.host, monitor, retries, notify: session.site.settings.notify)
    site = session.site
    schedule = SubscriptionSchedule(limits)
    workers = (0..<limits.workerCount).map(StreamWorker.init(number:))
  }

  /// The hub of the session's site, made when it is first asked for.
  /// - Throws: `.value` for a limit in the configuration that is none.
  package static func of(_ session: SessionContext) throws -> StreamHub {
    if let hub = existing(at: session.site) { return hub }
    let retries: RetryScheduler = RetryScheduler.of(session.site)
    return try session.site.services.service { try StreamHub(session, retries) }
  }

  /// Nil for a site that has not needed a hub.
  package static func existing(at site: Site) -> StreamHub? { site.services.existing() }

  func nextArrival() -> Int { arrivalCount.add(1, ordering: .relaxed).newValue }

  /// Takes a number for the next arrival.
  /// - Returns: false if that number, or a later one, has been given out.
  @inline(__always)
  func claim(arrival: Int) -> Bool { arrivalCount.max(arrival, ordering: .relaxed).oldValue < arrival }

  /// The monotonic time without the pauses of the debugger: a handler at a breakpoint does not count as slow.
  var now: Int64 { probes?.runningNanoseconds(on: host.clock) ?? host.clock.monotonicNanoseconds() }

  /// A statement waits no longer for one call of a handler.
  static let patienceNanoseconds: Int64 = 1_000_000_000

  // MARK: Filter columns

  func setFilterColumn(_ name: String, of table: Table) {
    monitor.withLock {
      if filterColumns.count >= filterColumnsMax {
        filterColumns = filterColumns.filter { $0.value.table != nil }
        filterColumnsMax = 2 * filterColumns.count + 16
      }
      filterColumns[ObjectIdentifier(table)] = FilterColumn(table: table, name: name)
    }
  }

  func filterColumn(of table: Table) -> String? {
    if let replicator = table.replicator { return replicator.filterColumn }
    return monitor.withLock { filterColumns[ObjectIdentifier(table)].flatMap { $0.table === table ? $0.name : nil } }
  }

  // MARK: Subscriptions

  /// - Returns: the topic.
  /// - Throws: `.value` when there is such a subscription, or no such offset; `.io` when no thread can be started.
  func subscribe(_ request: SubscriptionRequest, in session: SessionContext) throws -> String {
    try add(request, in: session).topic
  }

  /// - Throws: as `subscribe`.
  func add(_ request: SubscriptionRequest, in session: SessionContext) throws -> Subscription {
    try session.requireJobs(to: "subscribe")
    try (session.output as? any EngineObserver)?.didSubscribe(SubscriptionOutline(request, in: session), in: session)
    let topic = request.topic(at: session.site)
    try PartNames.require(.subscription(table: request.tableName, action: request.actionName), at: site)
    try endSuperseded(topic)
    let runner = HandlerRunner(request, topic: topic, for: session)
    let store = try storedOffset(topic, request, session.site)
    let isDurable = request.remote != nil || request.table.sink is TablePersistence
    var former: Subscription?
    let subscription = try monitor.withLock {
      guard topics[topic] == nil else {
        throw KernelError.value(
          "Subscription to table \(request.tableName) already exists on this node. "
            + "Change an actionName or cancel the existing subscription first. RefId: S03002")
      }
      // A graph does one round at a time, so a second worker would only wait.
      let rounds: GraphRounds? = PipelineOwner.builder?.rounds
      let worker =
        request.options.readerRowsMax == nil
        ? rounds?.worker ?? worker(for: request.options.hash) : StreamWorker(number: -1)
      rounds?.worker = worker
      // The engines of a live pipeline have got the rows of a former subscription, whatever offset is stored.
      former = endedSubscriptions.first { $0.topic == topic }
      let progress =
        (store is TopicOffset && former?.progress.hasFile == true ? former?.progress : nil)
        ?? SubscriptionProgress(store)
      let subscription = Subscription(topic, request, runner, worker, self, progress, hasDurableSource: isDurable)
      register(subscription)
      return subscription
    }
    do {
      for worker in limits.isPooling ? workers : [subscription.worker] where !subscription.hasReader {
        try start(worker)
      }
      let first =
        resumingOffset(ofFollower: request, store)
        ?? (request.offset == MessageBlock.stored ? subscription.progress.next : request.offset)
      let start = try request.remote?.open(from: first) ?? first
      let end: Int = request.remote?.storedEnd ?? request.table.endOffset
      let journal: PipelineJournal? = try openJournal(for: request, topic: topic, store)
      journal?.syncCheckpoint = { [progress = subscription.progress] in _ = try progress.durableOffset() }
      subscription.progress.journal.withLock { $0 = journal }
      monitor.withLock { subscription.journal = journal }
      let hasStoredRows: Bool = start != MessageBlock.latest && max(start, 0) < end
      let feeds: [InputReplay.Feed] = willOpen(subscription, hasStoredRows: hasStoredRows)
      defer { didOpen(feeds) }
      var firstOffset = 0
      try request.table.observe(with: subscription) {
        firstOffset = try begin(subscription, at: start, $0, replacing: former)
      }
      try journal?.removeOutdatedFiles()
      try store?.begin(at: firstOffset)
      try storeStart(firstOffset, ofFollower: request, subscription.progress)
      request.remote?.begin { [self, weak subscription] error in
        if let subscription { endSource(of: subscription, with: error) }
      }
      checkFeed(request.table)
    } catch {
      monitor.withLock { forget(subscription) }
      removeEndedSubscriptions { $0 === subscription && former == nil }
      request.table.remove(subscription)
      subscription.journal?.abandon()
      throw error
    }
    if isSynchronous { deliverHere() }
    return subscription
  }

  private func storedOffset(
    _ topic: String, _ request: SubscriptionRequest, _ site: Site
  ) throws -> (any OffsetStore)? {
    if let feed = request.remote as? TopicFeed { return feed }
    // The folder learns the alias of the publisher while its cluster is there.
    if request.remote != nil { _ = offsetFolder.key(of: topic) }
    guard request.options.persistsOffset else { return nil }
    let network = site.network as? any PublishingNetwork
    if let store = network?.offsetStore(request.tableName, request.actionName, at: site) { return store }
    // An offset is as safe as the rows.
    let syncs = request.remote?.areRowsSynced ?? request.table.areRowsSynced
    return try offsets(on: PipelineOwner.builder?.disk).open(topic, syncs: syncs)
  }

  /// The last offset that was stored for a topic; nil for none.
  func processedOffset(of topic: String) throws -> Int? {
    if !Self.isInsideNode { try monitor.withLock { topics[topic]?.journal }?.settleIfPossible() }
    if let offset = topicFeed(of: topic)?.offset { return offset }
    return try offsets(on: monitor.withLock { topics[topic]?.pipelineNode.owner?.disk }).stored(topic)
  }

  /// A removed offset makes a pipeline count its rows again, so only a user who may read them removes another's.
  /// - Throws: `<NoPrivilege>`
  func requireAccess(toOffsetOf topic: String, in session: SessionContext) throws {
    let known: Subscription? = monitor.withLock { topics[topic] }
    if let known, !known.options.persistsOffset { return }
    try session.requireAccess(toOffsetsOf: offsetFolder.key(of: topic).names.table, subscriber: known?.runner.user)
  }

  /// - Returns: false when none was stored.
  /// - Throws: `.value` while there is such a subscription, which would store it again.
  func removeOffset(of topic: String) throws -> Bool {
    let key: TopicKey = offsetFolder.key(of: topic)
    try PartNames.require(.subscription(table: key.names.table, action: key.names.action), at: site)
    // The argument may name the publisher by another address.
    let alike: [String] = monitor.withLock { (actions[key.names.table]?[key.names.action] ?? []).map(\.topic) }
    guard !hasSubscription(topic), !alike.contains(where: { offsetFolder.key(of: $0) == key }) else {
      throw KernelError.value("Cancel the subscription \(topic) before you remove its offset.")
    }
    let present: String = offsetFolder.presentName(of: topic)
    removeEndedSubscriptions { $0.topic == topic || $0.topic == present }
    try journals.removeFiles(in: offsetFolder.journalPath(of: topic))
    return try offsetFolder.remove(topic)
  }

  /// - Precondition: the table has no subscriptions.
  func removeOffsets(ofTable table: String) throws {
    removeEndedSubscriptions { $0.tableName == table }
    for path in try offsetFolder.journalPaths(ofTable: table) { try journals.removeFiles(in: path) }
    try offsetFolder.removeAll(ofTable: table)
  }

  func setSynchronous(_ isSynchronous: Bool) {
    monitor.withLock {
      schedule.isSynchronous = isSynchronous
      monitor.wakeAll()
    }
    if isSynchronous { deliverHere() }
  }

  /// Called by a thread that has appended rows, when it holds no lock.
  func catchUp(_ subscription: Subscription) {
    if isSynchronous, !subscription.hasReader { deliverHere() } else { waitForRoom(of: subscription) }
  }

  /// Hands the rows to a subscription that were there before it.
  /// - Returns: the offset of its first row.
  /// - Throws: `.value` when the first of them is not there.
  private func begin(
    _ subscription: Subscription, at offset: Int, _ table: TableSnapshot, replacing former: Subscription?
  ) throws -> Int {
    let files = (subscription.table.sink as? TablePersistence)?.files
    let first = try StreamHub.firstOffset(offset, of: subscription.table, table)
    let end: Int = subscription.remote?.storedEnd ?? table.firstOffset + table.rowCount
    let ends: [Int] =
      subscription.journal?.resume(at: first, stored: subscription.progress.store?.offset, end: end) ?? []
    monitor.withLock {
      subscription.repeatBatches(endingAt: ends)
      subscription.roundOffset = first - 1
      subscription.progress.begin(at: first)
      subscription.begunOffset = first - 1
      if subscription.isActive, !subscription.hasReader {
        subscription.pipelineNode.subscription = subscription
        pipelines.add(subscription.pipelineNode)
        for node in former?.pipelineNode.neighbours ?? [] { pipelines.tie(subscription.pipelineNode, to: node) }
        if let former { pipelines.remove(former.pipelineNode) }
      }
      if first < table.firstOffset { subscription.begin(with: RowHistory(files, first..<table.firstOffset)) }
      if let rows = MessageBlock(table, from: max(first, table.firstOffset)) {
        subscription.add(WaitingRows(rows), from: RowOrigin.current)
      }
      schedule.update(subscription)
      monitor.wakeAll()
    }
    return first
  }

  /// The offset of the first row for a subscriber that asks for `offset`.
  /// - Parameter stored: the first offset in the files of a replicated table.
  /// - Throws: `.value` when that row is not there.
  static func firstOffset(_ offset: Int, of table: Table, _ rows: TableSnapshot, stored: Int? = nil) throws -> Int {
    let end = rows.firstOffset + rows.rowCount
    let files = (table.sink as? TablePersistence)?.files
    let available = min(rows.firstOffset, files?.offsets.lowerBound ?? stored ?? rows.firstOffset)
    let first = offset == MessageBlock.latest ? end : offset == MessageBlock.earliest ? available : offset
    guard first >= available else { throw MessageBlock.gone(first, first: available) }
    guard first <= end else {
      throw KernelError.value("Can't find the message with offset [\(first)]. The next row gets the offset \(end).")
    }
    return first
  }

  /// The worker with a number, or the one with the fewest subscriptions.
  private func worker(for hash: Int?) -> StreamWorker {
    if let hash { return workers[hash % workers.count] }
    return workers.min { $0.subscriptionCount < $1.subscriptionCount } ?? workers[0]
  }

  private func register(_ subscription: Subscription) {
    topics[subscription.topic] = subscription
    actions[subscription.tableName, default: [:]][subscription.actionName, default: []].append(subscription)
    subscription.worker.subscriptionCount += 1
    if schedule.isPooled(subscription) { pooledCount += 1 }
    if subscription.hasReader { readers.append(subscription) }
    schedule.update(subscription)
  }

  /// - Precondition: called under the monitor.
  func forget(_ subscription: Subscription) {
    guard subscription.isActive else { return }
    subscription.close()
    if subscription.pipelineNode.pipeline == nil { pipelines.remove(subscription.pipelineNode) }
    schedule.update(subscription)
    let (table, action) = (subscription.tableName, subscription.actionName)
    topics[subscription.topic] = nil
    let others = actions[table]?[action]?.filter { $0 !== subscription } ?? []
    actions[table]?[action] = others.isEmpty ? nil : others
    if actions[table]?.isEmpty == true { actions[table] = nil }
    subscription.worker.subscriptionCount -= 1
    if schedule.isPooled(subscription) { pooledCount -= 1 }
    if subscription.hasReader { readers.removeAll { $0 === subscription } }
    monitor.wakeAll()
  }

  static func publisher(_ site: Site) -> String { "\(site.address.host):\(site.address.port):\(site.alias)" }

  static func topic(_ table: String, _ action: String, publisher: String) -> String {
    "\(publisher)/\(table)" + (action.isEmpty ? "" : "/\(action)")
  }

  /// The topic that a subscription has or would have.
  /// - Parameter server: any site that publishes the table; nil for the session's own.
  func topic(_ table: String, _ action: String, at server: String?, _ site: Site) -> String {
    let alike = monitor.withLock { actions[table]?[action] ?? [] }
    let known = alike.first { $0.remote?.isServed(by: server ?? site.alias) == true }
    return known?.topic ?? StreamHub.topic(table, action, publisher: StreamHub.publisher(site))
  }

  func hasSubscribers(_ table: String) -> Bool {
    monitor.withLock { actions[table] != nil || publications.contains { $0.tableName == table } }
  }

  /// Whether there are subscriptions with these names, and none is that of `user`.
  package func hasOnlyOthers(than user: String, ofTable table: String, action: String) -> Bool {
    let alike: [Subscription] = monitor.withLock { actions[table]?[action] ?? [] }
    return !alike.isEmpty && !alike.contains { $0.runner.user == user }
  }

  func hasSubscription(_ topic: String) -> Bool { monitor.withLock { topics[topic] != nil } }

  /// Ends a subscription: rows that wait are dropped. A function that runs has a second to finish, then it is stopped.
  /// A table or an engine is stopped only when the wait for it is interrupted, in a shortage, or with the functions of
  /// its graph.
  /// - Parameter reason: for a host program that has subscribed.
  /// - Returns: false when there is no such subscription.
  /// - Throws: `.interrupted` while it waits for the handler.
  func unsubscribe(_ topic: String, because reason: String = "a script has unsubscribed it") throws -> Bool {
    try monitor.withLock { topics[topic]?.pipelineNode.owner }?.requireControl(of: topic)
    do {
      if let node = monitor.withLock({ topics[topic]?.pipelineNode }) { try awaitFirstCalls(around: node) }
      // The rows that the pipeline has queued for the subscription belong to the checkpoint.
      if let node = monitor.withLock({ topics[topic].flatMap { $0.pipelineNode.owesRows ? $0.pipelineNode : nil } }) {
        try awaitCheckpoints(of: node, storesOffsets: true)
      }
    } catch {
      // The checkpoint may be waiting for a call that never returns. The wait below is then interrupted too.
      guard StopFlag.isRaised, monitor.withLock({ topics[topic]?.isBusy == true }) else { throw error }
    }
    var queuedRowCount: Int = 0
    let found: Subscription? = monitor.withLock {
      guard let found = topics[topic] else { return nil }
      queuedRowCount = found.queueDepth()
      found.endSource(with: StreamHub.ended(found.tableName, because: reason))
      forget(found)
      return found
    }
    guard let subscription = found else { return false }
    defer { announceEnd(of: subscription) }
    defer { removeEndedSubscriptions { $0 === subscription && !$0.progress.hasFile } }
    subscription.table.remove(subscription)
    subscription.remote?.end()
    try awaitLastCall(of: subscription, queuedRowCount: queuedRowCount)
    releaseOffsets()
    // A handler that unsubscribes itself stores its last offset afterwards.
    if !StreamHub.isInsideNode, let journal = subscription.journal {
      try journal.settleIfPossible()
      journal.forgetReceipts()
    }
    if !StreamHub.isInsideNode { subscription.progress.sends.releaseOffsets() }
    if !StreamHub.isInsideNode { try wait(looksAtClock: false) { !subscription.progress.awaitsReceivers } }
    try awaitCheckpoints(of: subscription.pipelineNode, storesOffsets: true)
    // After a failure of the disk, the journal goes on trying, and has reported that.
    if !StreamHub.isInsideNode { try? subscription.journal?.close() }
    return true
  }

  /// Waits for the running call of a subscription that has ended. A call that has to be stopped gets a notice.
  /// - Parameter queuedRowCount: the rows that the subscription has dropped.
  private func awaitLastCall(of subscription: Subscription, queuedRowCount: Int) throws {
    let deadline: Int64 = now + StreamHub.patienceNanoseconds
    var lostCount: Int?
    func stop() {
      lostCount = lostCount ?? queuedRowCount + subscription.unhandledRowCount()
      subscription.runner.cancellation.request()
    }
    defer {
      // The next leader takes the rows of a fenced pipeline.
      if let lostCount, subscription.pipelineNode.owner?.isFenced != true, subscription.journal?.isFenced != true {
        notifyStop(of: "the handler of \(subscription.topic)", lostCount: lostCount)
      }
    }
    do {
      try wait(looksAtClock: true) {
        guard let server = subscription.server, server !== StreamWorker.current.value else { return true }
        let isAwaited: Bool = subscription.runner.isAwaitedToEnd && subscription.shortageWait.shortage == nil
        if now >= deadline, !isAwaited || subscription.pipelineNode.isStopping { stop() }
        return false
      }
    } catch {
      monitor.withLock { if subscription.isBusy { stop() } }
      throw error
    }
  }

  func notifyStop(of receiver: String, lostCount: Int) {
    let rows: String = lostCount == 1 ? "1 row is" : "\(lostCount) rows are"
    notify("weir: \(receiver) is stopped, and \(rows) lost")
  }

  /// Ends the subscriptions of tables that other sites published, and forgets their offsets.
  /// - Parameter isGone: whether there is no such publisher any more.
  /// - Throws: as `unsubscribe`.
  package func unsubscribe(where isGone: (any RemoteStream) -> Bool) throws {
    let gone = monitor.withLock { subscriptions.filter { $0.remote.map(isGone) == true }.map(\.topic) }
    for topic in gone {
      // Rows that have come are handled first, except for a handler, which would wait for itself.
      if StreamWorker.current.value == nil { try flush(topic) }
      if try unsubscribe(topic) { _ = try removeOffset(of: topic) }
    }
  }

  /// Ends all subscriptions, and stops the handlers that run.
  func unsubscribeAll() {
    closePipelines()
    endPublications(because: "The server stops.")
    let ended = monitor.withLock {
      let ended = subscriptions
      for subscription in ended {
        forget(subscription)
        subscription.runner.cancellation.request()
      }
      return ended
    }
    for subscription in ended {
      subscription.table.remove(subscription)
      subscription.remote?.end()
    }
  }
}
