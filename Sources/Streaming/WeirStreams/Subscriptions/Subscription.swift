import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// One subscription of a stream table. Rows that were added wait here for the worker that calls the handler.
final class Subscription: ChangeObserver, @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor of the hub.

  /// What became of the rows so far.
  struct Counts {
    /// Rows that the handler got, also where it failed.
    var processed = 0
    /// The offset of the last row that was handled; -1 for none.
    var lastOffset = -1
    /// Rows of calls that failed.
    var failed = 0
    var failedCalls = 0
    var lastFailedOffset = -1
    /// Nanoseconds of the local clock.
    var lastFailure: Int64?
    var lastError: ScriptError?
    /// Whether rows on disk could not be read.
    var hasLostHistory = false
  }

  /// What a worker does next for a subscription.
  enum Step {
    case load(RowHistory)
    case filter(MessageBlock)
    case handle([MessageBlock])
    /// The rows of one append.
    case message(WaitingRows)
    /// The rows of several appends, which keep the effects of single calls.
    case joined(JoinedStep)
    /// The time has come to call the handler without rows.
    /// - Parameter offset: of the next row.
    case tick(offset: Int)
  }

  /// Rows of one call.
  struct HandledRows {
    var count = 0
    /// Nil for a call without rows.
    var lastOffset: Int?
    /// The number of rows that the writes of a call have left out; nil if the call succeeds or fails as a whole.
    var failedCount: Int?

    init() {}
    init(_ rows: WaitingRows) { (count, lastOffset) = (rows.rowCount, rows.lastOffset) }
    init(count: Int, lastOffset: Int?) { (self.count, self.lastOffset) = (count, lastOffset) }
    init(_ block: MessageBlock) { (count, lastOffset) = (block.rowCount, block.offsets.upperBound - 1) }
  }

  /// What became of a step.
  enum Outcome {
    case loaded(MessageBlock)
    /// The rows on disk cannot be read; those in memory come next.
    case lost(ScriptError, at: Int64)
    case filtered(MessageBlock)
    case handled(HandledRows)
    case failed(HandledRows, ScriptError, at: Int64)
    /// The outcomes of the calls that a joined step stands for.
    case several([Outcome])
  }

  /// Ascends in the order in which subscriptions are made.
  let number: Int
  let topic: String
  let tableName: String
  let actionName: String
  let table: Table
  let options: SubscriptionOptions
  let runner: HandlerRunner
  let shortageWait: ShortageWait
  /// Only the task of the running step uses it.
  let misfits = Misfits()
  let worker: StreamWorker
  let remote: (any RemoteStream)?
  private let hub: StreamHub
  let progress: SubscriptionProgress
  let pipelineNode: PipelineNode
  /// Nil in a graph, which has one journal for all its subscriptions. It is set before the first step.
  var journal: PipelineJournal?
  /// The offset of the last row of its last round in a graph. Only rounds use it.
  var roundOffset = -1
  /// The ends of the batches of an earlier run: those that the arriving rows and the steps have yet to pass.
  private var splits: ArraySlice<Int> = []
  private var repeatedEnds: ArraySlice<Int> = []
  private var receivedEnd = 0
  /// Whether the rows of its table outlive this site. Such a table ends one pipeline and begins the next.
  let hasDurableSource: Bool

  /// Whether the next process delivers the rows that this one has not handled.
  let isReplayed: Bool
  /// Whether it leaves its rows to the next process.
  var isParked = false

  /// Rows that come before all others; nil when there are none left.
  private var history: RowHistory?
  /// Rows that wait for the end of the history.
  private var later = BlockQueue<WaitingRows>()
  /// Rows that the filter has yet to see.
  private var arrived = BlockQueue<WaitingRows>()
  private var ready = BlockQueue<WaitingRows>()
  /// The last rows of `ready`, while new ones are added to them without the monitor.
  private var openRows: WaitingRows?
  /// The offset behind the last row that was added so; -1 while new rows need the monitor.
  private let openEnd = Atomic(-1)
  /// The greatest `openEnd` at which the queue is not full.
  private let openEndMax = Atomic(0)
  /// The scope whose task may add rows without the monitor. The table calls its observers one at a time, and only
  /// these calls use it.
  private var openScope: RowOrigin.Scope?
  /// `openScope` without reference counting, for each append.
  private var openScopeReference: Unmanaged<RowOrigin.Scope>?
  /// The stride of `openRows`, and the arrival number of the last row that was added. As `openScope`.
  private var openRun = (stride: 0, lastArrival: 0)
  /// By arrival number. Rows from before the subscription have the number 0 while they come from disk.
  private var origins = PendingOrigins()
  /// The arrival numbers of the rows of the running step.
  private var stepArrivals = 0..<0
  /// The number of rows that the running step has taken from the queues.
  private(set) var stepRowCount = 0
  /// The origin of the rows of the running step. Only who is at work for the subscription reads it.
  private(set) var stepOrigin: RowOrigin?
  /// Whether the queue may have no room. Also read without the monitor.
  let isCrowded = Atomic(false)
  /// A writer waits while so many rows are queued.
  var queueRowsMax: Int
  /// Whether a `StreamReader` takes the rows. Its `worker` has no thread.
  var hasReader: Bool { options.readerRowsMax != nil }
  var reader = ReaderState()
  /// The reason why no rows come after the queued ones; nil while the source lives.
  private(set) var sourceFailure: KernelError?
  /// Nil unless a host program wants to hear of the end, and after it has heard.
  var endObserver: EndObserver?
  /// Whether `close` has dropped rows.
  private(set) var hasDroppedRows = false
  private(set) var isActive = true
  /// Who is at work for this subscription.
  private(set) var server: StreamWorker?
  var isBusy: Bool { server != nil }
  /// When a worker did something for it last, as the hub counts.
  var lastTurn = 0
  /// The offset of the last row that a step has taken.
  var begunOffset = -1
  var entry = SubscriptionSchedule.Entry()
  let joining = RowJoining()
  /// Whether the subscriber has been told of a failure.
  var hasReportedFailure = false
  /// The place of its oldest waiting rows among those of all subscriptions; 0 where none wait.
  var firstArrival: Int { ready.firstArrival ?? arrived.firstArrival ?? 0 }
  private(set) var counts = Counts()
  /// When the handler was called last; before the first call, when the subscription was made.
  private var lastCall: Int64

  init(
    _ topic: String, _ request: SubscriptionRequest, _ runner: HandlerRunner, _ worker: StreamWorker, _ hub: StreamHub,
    _ progress: SubscriptionProgress, hasDurableSource: Bool
  ) {
    (self.topic, tableName, actionName) = (topic, request.tableName, request.actionName)
    (table, options, remote) = (request.table, request.options, request.remote)
    (self.runner, self.worker, self.hub, self.progress) = (runner, worker, hub, progress)
    pipelineNode = PipelineNode(hub, named: PipelineOwner.journalName(request.tableName, request.actionName))
    shortageWait = hub.makeShortageWait(for: "the handler of \(topic)", runner.cancellation)
    self.hasDurableSource = hasDurableSource
    isReplayed = hasDurableSource && (request.offset == MessageBlock.stored || pipelineNode.owner != nil)
    queueRowsMax = request.options.readerRowsMax ?? hub.limits.queueRowsMax
    (lastCall, number) = (hub.now, hub.nextArrival())
    pipelineNode.addresses += [.table(ObjectIdentifier(table)), .tableName(tableName)]
    pipelineNode.targets = request.targets
  }

  // MARK: Called by threads that append rows

  func tableDidChange(_ change: RowChanges) {
    if change.changesColumns { hub.monitor.withLock { closeRows() } }
    // Rows that got another column have been sent.
    if !change.changesColumns, change.addedCount > 0 { hub.deliver(WaitingRows(MessageBlock(change)), to: self) }
  }

  var readsNewRows: Bool { true }
  func tableDidGrow(by rows: AddedRows) {
    if !addToOpenRows(rows) { hub.deliver(WaitingRows(rows), to: self, isBeforeCatchUp: true) }
  }

  func catchUp() {
    if hub.owesWakeUp.load(ordering: .relaxed) { hub.standInForWorkers() }
    guard hub.isSynchronous || isCrowded.load(ordering: .relaxed) else { return }
    if !PostponedWaits.postpone(self) { hub.catchUp(self) }
  }

  /// Adds rows to `openRows`, without the monitor.
  /// - Returns: false, with nothing done, where that is not possible.
  private func addToOpenRows(_ rows: AddedRows) -> Bool {
    guard rows.offsets.upperBound <= openEndMax.load(ordering: .relaxed),
      openScopeReference?._withUnsafeGuaranteedRef({ $0.isCurrent }) == true
    else { return false }
    if openRun.stride > 0 {
      guard rows.offsets.count == 1, hub.claim(arrival: openRun.lastArrival + openRun.stride) else { return false }
      openRun.lastArrival += openRun.stride
    }
    return openEnd.compareExchange(
      expected: rows.offsets.lowerBound, desired: rows.offsets.upperBound, ordering: .acquiringAndReleasing
    ).exchanged
  }

  // MARK: Called under the monitor

  /// Counts the rows that wait.
  func queueDepth() -> Int {
    closeRows()
    return later.rowCount + arrived.rowCount + ready.rowCount
  }

  /// Counts the rows that wait, and those of the running call.
  func unhandledRowCount() -> Int { queueDepth() + (isBusy ? stepRowCount : 0) }

  /// Counts the rows that would be lost if the process ended now.
  func owedRowCount() -> Int {
    isReplayed || hasReader || pipelineNode.owner != nil ? 0 : unhandledRowCount() + (history?.rowCount ?? 0)
  }

  /// Whether the handler gets all waiting rows at once. At a stop, a commit for each small batch would take too long.
  private var joinsBatches: Bool { options.batchRows > 0 || hub.isStopping && runner.appendsToDatabase }

  /// Lets the task of a scope add rows to its last ones without the monitor. Only where the worker has been woken for
  /// these: then it finds the others, too.
  func openQueue(upTo rowsMax: Int, for scope: RowOrigin.Scope) {
    // A checkpoint has to know of all rows that other nodes add.
    guard hasDurableSource || pipelineNode.pipeline == nil else { return }
    guard let last = ready.waiting.last, last.tableRows != nil, isDue(isLate: false),
      options.batchRows > 0 || last.stride > 0 && pipelineNode.lastInnerArrival == nil
    else { return }
    (openRows, openScope, openScopeReference) = (last, scope, .passUnretained(scope))
    openRun = (last.stride, last.lastArrival)
    openEndMax.store(last.offsets.upperBound + rowsMax - 1 - ready.rowCount, ordering: .relaxed)
    openEnd.store(last.offsets.upperBound, ordering: .releasing)
  }

  /// Puts the rows that were added without the monitor into `ready`. The next ones need it.
  private func closeRows() {
    guard let openRows else { return }
    let end = openEnd.exchange(-1, ordering: .acquiringAndReleasing)
    self.openRows = nil
    guard end > openRows.offsets.upperBound else { return }
    let added = openRows.part(openRows.rowCount..<end - openRows.offsets.lowerBound)
    ready.append(added, joins: true)
    if !added.isMerged { origins.add(openScope?.origin, at: added.lastArrival) }
  }

  var hasRoom: Bool { hub.hasRoom(for: self) }

  /// - Precondition: no rows have come yet.
  func begin(with history: RowHistory?) {
    self.history = history
    if history != nil { origins.add(RowOrigin.current, at: 0) }
  }

  func add(_ rows: WaitingRows, from origin: RowOrigin?) {
    guard isActive else { return }
    var rows = rows
    rows.arrival = hub.nextArrival()
    origins.add(origin, at: rows.arrival)
    if !hasDurableSource, hub.pipelines.isInUse.load(ordering: .relaxed), let feeder = PipelineNode.current.value {
      hub.pipelines.link(feeder, to: pipelineNode)
      pipelineNode.lastInnerArrival = rows.arrival
    }
    if history != nil { later.append(rows) } else { receive(rows) }
    reader.wake()
  }

  /// Records that no more rows come. The queued ones are due at once.
  func endSource(with failure: KernelError) {
    guard !reader.isFinished else { return }
    sourceFailure = sourceFailure ?? failure
    reader.wake()
  }

  /// Makes the next batches end at some offsets.
  /// - Precondition: no rows have come yet.
  func repeatBatches(endingAt ends: [Int]) { (splits, repeatedEnds) = (ends[...], ends[...]) }

  private func receive(_ rows: WaitingRows) {
    guard !splits.isEmpty else { return enqueue(rows) }
    let block: MessageBlock = rows.block(of: table)
    var first: Int = block.offsets.lowerBound
    while first < block.offsets.upperBound {
      splits = splits.drop { $0 <= first }
      var part: MessageBlock = block.clamped(to: first..<(splits.first ?? .max))
      part.arrival = rows.arrival
      first = part.offsets.upperBound
      enqueue(WaitingRows(part))
    }
  }

  /// The end of the batch of an earlier run in which the first waiting rows were; nil for new rows.
  private var repeatedEnd: Int? {
    guard !repeatedEnds.isEmpty, let first = ready.waiting.first else { return nil }
    repeatedEnds = repeatedEnds.drop { $0 <= first.lastOffset }
    return repeatedEnds.first
  }

  /// The offsets of the next calls of the handler, as far as they are known.
  func upcomingOffsets(atMost count: Int) -> [Range<Int>] {
    hub.monitor.withLock {
      let isAlone: Bool = pipelineNode.pipeline?.nodes.count { $0.subscription != nil } ?? 1 == 1
      guard options.batchRows == 0, isAlone, !joining.isUnderWay else { return [] }
      closeRows()
      var calls: [Range<Int>] = []
      for rows in ready.waiting where calls.count < count {
        calls += rows.stride == 0 ? [rows.offsets] : rows.offsets.prefix(count - calls.count).map { $0..<$0 + 1 }
      }
      joining.plannedEnd = calls.last?.upperBound ?? 0
      return calls
    }
  }

  private func enqueue(_ rows: WaitingRows) {
    receivedEnd = rows.lastOffset + 1
    guard !runner.hasFilter else { return arrived.append(rows) }
    var rows = rows
    rows.isMerged = options.batchRows > 0
    ready.append(rows, joins: rows.isMerged || !hasReader && repeatedEnds.isEmpty && Shortcut.joinedRows.isOn)
  }

  private func endLoading(_ rest: RowHistory?) {
    history = rest
    guard rest == nil else { return }
    for rows in later.take(later.waiting.count) { receive(rows) }
  }

  private func addFiltered(_ block: MessageBlock) {
    guard isActive else { return }
    if block.rowCount > 0 {
      ready.append(WaitingRows(block))
    } else if ready.isEmpty {
      // Rows that are not wanted count as handled.
      counts.lastOffset = block.offsets.upperBound - 1
    }
  }

  /// Drops the rows that wait, and takes no more.
  func close() {
    isActive = false
    hasDroppedRows = queueDepth() > 0 || history != nil
    reader.wake()
    history = nil
    (later, arrived, ready) = (BlockQueue(), BlockQueue(), BlockQueue())
  }

  /// - Parameter isFlushing: rows do not wait for others.
  /// - Returns: nil while there is nothing to do.
  /// - Precondition: nobody is at work for the subscription.
  func nextStep(for worker: StreamWorker, at now: Int64, isFlushing: Bool) -> Step? {
    let step = step(at: now, isFlushing: isFlushing)
    if let step { begin(step, by: worker) }
    return step
  }

  private func begin(_ step: Step, by worker: StreamWorker) {
    server = worker
    if pipelineNode.owner != nil { pipelineNode.pipeline?.visitCount += 1 }
    switch step {
    case .joined: preconditionFailure("a joined step begins with `takeJoinedMessages`")
    case .load: stepArrivals = 0..<1
    case .filter(let block):
      stepArrivals = block.arrival..<max(block.arrival + 1, arrived.firstArrival ?? .max)
      begunOffset = block.lastOffset
    case .handle(let blocks):
      stepArrivals = blocks[0].arrival..<max(blocks[0].arrival + 1, firstWaiting)
      begunOffset = max(begunOffset, blocks[blocks.count - 1].lastOffset)
    case .message(let rows):
      stepArrivals = rows.arrival..<max(rows.arrival + 1, firstWaiting)
      begunOffset = max(begunOffset, rows.lastOffset)
    case .tick: stepArrivals = 0..<0
    }
    stepOrigin = origins.origin(before: stepArrivals.upperBound)
  }

  // MARK: Joined steps

  /// At least so many messages wait, if the first of them may begin a joined step; else 0.
  func joinableCount() -> Int {
    guard let route = joining.route, options.batchRows == 0, history == nil, repeatedEnds.isEmpty else { return 0 }
    closeRows()
    guard let first = ready.waiting.first, first.isJoinable, first.columnCount == route.columnCount,
      first.offsets.lowerBound >= joining.plannedEnd
    else { return 0 }
    return first.messageCount + ready.count - 1
  }

  /// The small messages at the head of the queue that have come before an arrival number.
  /// - Returns: their number, and the arrival number of the next one, or `end` if that is lower.
  func joinableMessages(before end: Int) -> (count: Int, end: Int) {
    var (count, room) = (0, joining.rowsMax)
    for rows in ready.waiting {
      guard rows.arrival < end else { break }
      guard rows.isJoinable, rows.columnCount == joining.route?.columnCount, room > 0 else {
        return (count, rows.arrival)
      }
      let own = min(rows.messageCount(before: end), room)
      count += own
      room -= rows.stride > 0 ? own : rows.rowCount
      if own < rows.messageCount { return (count, min(end, rows.arrival + own * rows.stride)) }
    }
    return (count, end)
  }

  /// Begins its part of a joined step.
  /// - Precondition: `joinableMessages` has found at least so many, and `count` is positive.
  func takeJoinedMessages(_ count: Int, for worker: StreamWorker, at now: Int64) -> [WaitingRows] {
    var taken: [WaitingRows] = []
    var left = count
    while left > 0 {
      taken.append(takeMessages(atMost: left))
      left -= taken[taken.count - 1].messageCount
    }
    begin(.message(taken[0]), by: worker)
    (lastCall, stepRowCount, begunOffset) = (
      now, taken.reduce(0) { $0 + $1.rowCount }, taken[taken.count - 1].lastOffset
    )
    joining.isUnderWay = true
    return taken
  }

  /// Makes the running step act for the origins of another one too.
  func shareOrigin(of other: Subscription) {
    guard other.stepOrigin !== stepOrigin else { return }
    let origins: [RowOrigin] = [stepOrigin, other.stepOrigin].compactMap(\.self)
    stepOrigin = RowOrigin(members: origins.flatMap { $0.members.isEmpty ? [$0] : $0.members })
  }

  /// Takes the first message, or the first ones of a run.
  private func takeMessages(atMost count: Int) -> WaitingRows {
    guard let run = ready.waiting.first, run.stride > 0, count < run.rowCount else { return ready.takeFirst() }
    ready.replaceFirst(by: run.part(count..<run.rowCount))
    return run.part(0..<count)
  }

  // MARK: Queues

  /// The arrival number of the oldest rows that wait; `Int.max` when none do.
  private var firstWaiting: Int { ready.firstArrival ?? arrived.firstArrival ?? (history == nil ? .max : 0) }

  /// Whether rows of `owner` are being handled, or are due whatever the time is.
  func hasWork(for owner: RowOrigin) -> Bool {
    guard let own = origins.positions(of: owner) else { return false }
    if isBusy, stepArrivals.overlaps(own) { return true }
    return history != nil || isDue(isLate: false) || (arrived.firstArrival ?? .max) <= own.upperBound
  }

  /// Whether rows of `owner` are being handled or wait, also for a batch.
  func hasRows(of owner: RowOrigin) -> Bool { origins.positions(of: owner) != nil }

  /// Whether rows with a lower arrival number are being handled or wait.
  func hasRows(before arrival: Int) -> Bool {
    firstWaiting < arrival || isBusy && stepArrivals.overlaps(0..<arrival)
  }

  /// Whether the next step reads the disk.
  var hasHistory: Bool { history != nil }

  /// Whether no rows that the filter has let pass wait for the handler.
  var hasNoFilteredRows: Bool { ready.isEmpty }

  private func step(at now: Int64, isFlushing: Bool) -> Step? {
    closeRows()
    let queuedRows = arrived.rowCount + ready.rowCount
    defer { stepRowCount = queuedRows - arrived.rowCount - ready.rowCount }
    if !arrived.isEmpty { return .filter(arrived.takeFirst().block(of: table)) }
    let isTime = now - lastCall >= options.throttleNanoseconds
    if isDue(isLate: isFlushing || isTime) {
      lastCall = now
      if let end = repeatedEnd {
        return .handle(ready.take(ready.waiting.prefix { $0.lastOffset < end }.count).map { $0.block(of: table) })
      }
      if !joinsBatches, !hasReader { return .message(takeMessages(atMost: 1)) }
      return .handle(ready.take(dueCount).map { $0.block(of: table) })
    }
    if let history { return .load(history) }
    guard options.triggersByTime, isTime else { return nil }
    lastCall = now
    return .tick(offset: counts.lastOffset + 1)
  }

  /// When the handler got rows last, on the monotonic clock; nil before.
  var lastUpdate: Int64? { counts.processed > 0 ? lastCall : nil }

  /// Whether there is something to do that does not depend on the time.
  func hasWork(isFlushing: Bool) -> Bool { history != nil || !arrived.isEmpty || isDue(isLate: isFlushing) }

  /// When there is something to do though no rows come.
  var nextTime: Int64? {
    options.triggersByTime || !ready.isEmpty && repeatedEnd == nil ? lastCall + options.throttleNanoseconds : nil
  }

  /// Whether the handler gets rows now: with `batchSize` when there are so many.
  /// - Parameter isLate: rows have waited long enough for others.
  private func isDue(isLate: Bool) -> Bool {
    guard !ready.isEmpty else { return false }
    if let end = repeatedEnd { return receivedEnd >= end || sourceFailure != nil }
    return isLate || options.batchRows == 0 || ready.rowCount >= options.batchRows || sourceFailure != nil
      || pipelineNode.isDraining
  }

  /// How many blocks the handler gets together: one, or with `batchSize` all.
  /// - Precondition: there is a block.
  private var dueCount: Int {
    guard joinsBatches else { return 1 }
    let waiting = ready.waiting
    // Those behind have another column that the table has got since.
    return (waiting.firstIndex { !$0.hasColumns(of: waiting[waiting.startIndex]) } ?? waiting.endIndex)
      - waiting.startIndex
  }

  /// Whether the end of a step can matter to nobody but the worker, because further rows of its origin are due.
  var goesOnQuietly: Bool {
    isActive && isDue(isLate: false) && stepOrigin != nil && origins.lastPosition(of: stepOrigin) >= firstWaiting
      && endObserver == nil && pipelineNode.pipeline?.hold == nil && !isCrowded.load(ordering: .relaxed)
  }

  func endStep(with outcome: Outcome) {
    (server, stepOrigin) = (nil, nil)
    joining.isUnderWay = false
    record(outcome)
    origins.remove(before: firstWaiting)
  }

  @inline(never)
  private func record(_ outcome: Outcome) {
    switch outcome {
    case .several(let outcomes): for outcome in outcomes { record(outcome) }
    case .loaded(let block):
      guard isActive else { return }
      receive(WaitingRows(block))
      endLoading(history?.behind(block))
    case .lost(let error, let time):
      counts.hasLostHistory = true
      counts.failedCalls += 1
      (counts.lastFailure, counts.lastError) = (time, error)
      endLoading(nil)
    case .filtered(let block): addFiltered(block)
    case .handled(let rows):
      counts.processed += rows.count
      counts.lastOffset = rows.lastOffset ?? counts.lastOffset
    case .failed(let rows, let error, let time):
      guard !isStopped else { return }
      counts.processed += rows.count
      counts.failed += rows.failedCount ?? rows.count
      counts.failedCalls += 1
      counts.lastFailedOffset = rows.lastOffset ?? counts.lastFailedOffset
      (counts.lastFailure, counts.lastError) = (time, error)
    }
  }

  /// Whether the handler was stopped because its subscription ended. Its error is no failure then.
  var isStopped: Bool { !isActive && runner.cancellation.isRequested }

  /// The error for the status tables; empty for none.
  var lastErrorText: String {
    sourceFailure?.text ?? shortageWait.shortage.map { "the handler waits: \($0.rawValue)" } ?? counts.lastError?.text
      ?? ""
  }

  /// For the end of the script; nil when the handler never failed.
  var failureSummary: ScriptError? {
    guard let error = counts.lastError else { return nil }
    let times = counts.failedCalls == 1 ? "once" : "\(counts.failedCalls) times"
    let text = "the handler of \(topic) failed \(times), at last with: \(error.text)"
    return ScriptError(error.kind, text, at: .none, cause: error.cause)
  }
}
