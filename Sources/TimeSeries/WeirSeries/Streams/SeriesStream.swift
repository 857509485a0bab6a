import WeirRuntime
import WeirTables

/// A stream: it follows the rows of its source, and keeps what its query gives in its target.
final class SeriesStream {
  let name: String
  /// Nanoseconds since 1970.
  let created: Int64
  /// The statement that made it.
  let definition: JournalStatement
  let options: StreamOptions
  let source: StreamSource
  var core: any StreamCore
  let target: StreamTarget
  /// The database that the stream belongs to.
  var database = ""
  /// Whether other databases may have a stream of the same name. So it is for streams with a trigger of their own.
  var hasLocalName = false
  /// Identifies the stream in the journal.
  var number = 0
  var bindings = BindingResults()
  /// See `noteCollision`.
  var hasNotedCollision = false
  /// See `SeriesStream+RowRules`. False for a stream that has neither option.
  var hasPresentRowRules = false
  /// A greater `ignoredRowCount` gives the notice. It is `Int.max` after that.
  var quietIgnoredCount: Int = 0
  /// Whether its input comes from the journal.
  var isReplaying = false
  /// Whether it waits for `resume stream`: see `RecoveryAttempts`.
  var awaitsResume = false
  /// Nil unless it waits for functions of the host program.
  var functionWait: FunctionWait?
  /// Whether it was restored without signatures of host functions. See `suspendIfFunctionIsMissing`.
  var lacksSignatures: Bool = false
  /// Whether it keeps its steps in the backlog, and writes nothing.
  var isHeld: Bool { awaitsResume || functionWait != nil }
  /// Why the stream has dropped its state; nil while it has one. See `SeriesStream+Suspension`.
  var suspension: String?
  /// The memory that was free after its last rebuild had run out of memory; nil after any other suspension.
  var freeBytesAtSuspension: Int?
  /// Whether the journal has still to get the suspension.
  var isSuspensionNew = false
  /// The earliest tick of the input whose output is not written yet; `Int64.max` for none.
  var unwrittenFrom = Int64.max {
    didSet { if unwrittenFrom == .max { core.windows?.drafted.removeAll(keepingCapacity: true) } }
  }
  /// Whether `resume stream` is giving it the rows of its table.
  private(set) var isRebuilding = false
  /// The rows that came since the size of the state was checked.
  var unmeasuredRowCount = 0
  /// The partitions for which `releaseFinalRows` has run since the core's last step. It is not saved.
  var releasedPartitions: Set<Int> = []
  /// The end of the evicted rows for the last release in the backlog. It is not saved.
  var evictedEndAtRelease: Int64?
  /// Steps that the core has not taken yet: see `SeriesStream+Steps`.
  var backlog: [StreamStep] = []
  /// Whether the core has changed since it was last saved.
  var needsCheckpoint = false
  /// Nil for a stream that is not paused. See `SeriesStream+Pauses`.
  var pause: StreamPause?
  /// The output that was computed during a pause, and is not written yet.
  var withheld = WithheldOutput()
  /// The outcome of the last call of `publish`.
  private(set) var publication = Publication.written
  /// Nil for a stream without `notify`.
  var outbox: NoticeOutbox?
  /// The rows that the source has handed over in this process.
  var receivedRowCount = 0
  /// Whether there may be something to write.
  var isDirty = false
  /// Whether the network has it among those that may write.
  var isWaiting = false
  /// Rows of pauses that were not treated.
  var untreated = LateRows()
  /// What may set the output apart from the query over the present rows.
  var deviations: Deviations = []

  enum Publication {
    case written
    case withheld([StreamOutput])
    /// The oldest step of `withheld` was written.
    case released
  }

  struct Deviations: OptionSet {
    let rawValue: UInt8
    /// Rows came before the stream, and are not counted.
    static let earlierRows = Deviations(rawValue: 1)
    /// Rows are counted under the tags that their table had when they came.
    static let oldTags = Deviations(rawValue: 2)
    /// Rows of tables that were dropped still count in the windows that were not written since.
    static let droppedTables = Deviations(rawValue: 4)
    /// The state was rebuilt from the table, and only a part of the output with it.
    static let rebuilt = Deviations(rawValue: 8)
    /// A virtual table shows the rows of other sources than those that were counted.
    static let otherSources = Deviations(rawValue: 16)
  }
  /// Why something could not be computed the last time; nil when everything could.
  private(set) var failure: String?
  /// What `ins_streams` tells of the stream; nil where all is well.
  var message: String? { errorText ?? (ignoredRowCount > 0 ? "the stream \(ignoredRowsText)" : nil) }
  /// The reason why the stream does not work, or has lost results.
  var errorText: String? {
    if let holdReason { return holdReason }
    return lostSourceReason ?? (core as? EventStreamCore)?.failure?.text ?? failure ?? target.loss
      ?? (core.unfilledGap == nil ? nil : StreamGap.reason)
  }

  init(
    _ name: String, _ definition: JournalStatement, _ options: StreamOptions, _ source: StreamSource,
    _ core: any StreamCore,
    _ target: StreamTarget, created: Int64
  ) {
    (self.name, self.definition, self.options, self.source) = (name, definition, options, source)
    (self.core, self.target, self.created) = (core, target, created)
    if !options.fillsHistory, source.lastTime != nil { deviations.insert(.earlierRows) }
  }

  /// Why the stream gets no more rows; nil while it has its source.
  var lostSourceReason: String? {
    guard !source.name.isEmpty, !source.isAttached else { return nil }
    return "its table `\(source.name)` was dropped; a new table of that name needs a new stream"
  }

  var isPaused: Bool { pause != nil }

  var state: String {
    if holdReason != nil || isPaused && outbox?.isHolding == true { return "held" }
    return isPaused ? "paused" : lostSourceReason == nil ? "ready" : "failed"
  }

  /// The state in the words of the TDengine release whose syntax the stream has.
  var status: String {
    guard (core as? EventStreamCore)?.plan.legacy.showsFormerStatus == false else { return state }
    return ["ready": "Running", "paused": "Stopped", "failed": "Failed"][state] ?? state
  }

  /// The statement without passwords.
  var text: String { Secrets.masked(definition.text) }
  var sourceDatabase: String { source.database }
  var targetDatabase: String { target.database.name }
  var targetName: String { target.name }

  func reads(_ column: String, of found: SeriesMember) -> Bool {
    let isSource =
      switch found {
      case .table(let table): source.reads(table)
      case .family(let family): source.reads(family)
      }
    return isSource
      && source.source.columns.indices.contains { index in
        source.source.columns[index].name == column && reads(index)
      }
  }

  /// A trigger is given all columns, and names only some.
  private func reads(_ column: Int) -> Bool {
    core.reads(column) || !(core is EventStreamCore) && source.used.contains(column)
  }

  /// Whether a stream with a trigger of its own is partitioned by a tag of a table.
  func partitions(_ table: SeriesTable, by tag: String) -> Bool {
    guard let plan = (core as? EventStreamCore)?.plan, source.reads(table) else { return false }
    return plan.partitionColumns.contains { source.source.columns[$0].name == tag }
  }

  /// Whether the stream goes when a database is dropped.
  func depends(on name: String) -> Bool {
    sourceDatabase == name || targetDatabase == name || (hasLocalName && database == name)
  }

  func writes(to store: RowStore) -> Bool { target.store === store }

  /// Whether the result depends on which rows came in one statement, or on when they came.
  ///
  /// So does what a pause leaves out: its rows are counted as they come.
  var dependsOnStatements: Bool { core.dependsOnStatements || isPaused }

  /// The first tick that has not expired for the stream.
  func expiry(now: Int64) -> Int64 { source.expiry(now: now) }

  /// The rows of the head that have not expired. Whether an expired row is a repetition would depend on a flush.
  func unexpired(_ rows: Set<Int>, now: Int64) -> Set<Int> {
    guard !rows.isEmpty, case let expiry = expiry(now: now), expiry > .min else { return rows }
    let first = source.source.precision.stored(expiry)
    return rows.filter { source.store.key(of: $0).time >= first }
  }

  // MARK: Tables

  /// Notes which rows came before the stream.
  func begin(now: Int64) {
    guard let source = core.rereadSource else { return }
    guard options.fillsHistory else { return source.markStoredRows() }
    // The history has the rows that a query sees.
    let expiry = expiry(now: now)
    if expiry > .min, source.store.shownExpiredRows.isEmpty { source.markStoredRows(before: expiry) }
  }

  /// Whether a table with other tags changes what the stream computes.
  func reads(tagsOf old: TableState, besides new: TableState) -> Bool {
    source.tagColumns.enumerated().contains { old.tags[$0] != new.tags[$0] && reads($1) }
  }

  /// Whether rows of a child with new tags are counted again under these.
  var movesRows: Bool { core.countsRowsAgain && !source.store.isVirtual }

  /// A table has got other tags, and its rows are not counted again.
  func retag(_ table: TableState, to tags: [Scalar], now: Int64) {
    deviations.insert(.oldTags)
    isDirty = true
    let step = StreamStep(.retag(table, tags), now: now)
    pause?.tableSteps.append(step)
    perform(step)
  }

  /// Up to its last tick, a virtual table no longer shows the rows that were counted.
  /// - Parameter rows: its former rows, if the core may need them.
  @discardableResult
  func relink(_ table: TableState, rows: SeriesSource.Rows, hasNewSource: Bool, now: Int64) -> StreamStep {
    deviations.insert(.otherSources)
    var table: TableState = table
    if (core as? EventStreamCore)?.plan.layers.isEmpty == false {
      // Nested windows read the table again, and must only miss the expired rows that a new source brings.
      table.lastTick = hasNewSource ? min(table.lastTick, expiry(now: now).clampedDifference(1)) : .min
    }
    let step = StreamStep(.relink(table, rows), now: now)
    perform(step)
    return step
  }

  /// A table is dropped. The core forgets it before its next step, so that many drops cost one pass.
  func forget(_ table: TableState, outputKeys: [[Scalar]], now: Int64) {
    if table.lastTick > .min { deviations.insert(.droppedTables) }
    if let core = core as? WindowStreamCore { core.lastDroppedTick = max(core.lastDroppedTick, table.lastTick) }
    withheld.removePartitions(outputKeys)
    pause?.tableSteps.append(StreamStep(.drop([table]), now: now))
    guard suspension == nil else { return }
    var tables = takeLastDrops()
    tables.append(table)
    backlog.append(StreamStep(.drop(tables), now: now))
  }

  private func takeLastDrops() -> [TableState] {
    guard case .drop(let tables)? = backlog.last?.work else { return [] }
    backlog.removeLast()
    return tables
  }

  // MARK: Rows

  func fail(_ error: any Error) { failure = ScriptError(error, at: .none).text }

  /// Takes in a change as rows, which is the only form that virtual tables have.
  func take(aligned input: StreamInput, now: Int64) { take([input], now: now) }

  /// Takes in changes as one step each. The table may have all of them already.
  func take(_ inputs: [StreamInput], now: Int64) {
    isDirty = true
    for input in inputs {
      pause?.note(input, now: now)
      receivedRowCount += input.inserted.count
      guard suspension != nil else { continue }
      for case let rows? in [input.deleted, input.replaced] {
        unwrittenFrom = min(unwrittenFrom, firstIntervalStart(over: rows.earliestTick))
      }
    }
    perform(inputs.map { StreamStep(.input($0), now: now) })
    if isPaused, !worksWhilePaused { limitBacklog(now: now) }
    if functionWait != nil { for input in inputs { limitWait(after: input, now: now) } }
  }

  /// - Throws: any error of the core, after which the stream must not be used.
  func takeHistory(now: Int64) throws {
    if isHeld { return try replayHistory(now: now) }
    let watch = StreamWatch(obeysStatement: true, hasGrace: false)
    core.rereadSource?.ledger.expiry = expiry(now: now)
    try watch.run(for: target) { try core.takeHistory(try source.history(now: now), now: now) }
    noteHistory()
    needsCheckpoint = true
  }

  func replayHistory(now: Int64) throws {
    noteHistory()
    guard suspension == nil else { return }
    do { perform(StreamStep(.history(try source.history(now: now)), now: now)) } catch {
      guard ScriptError(error, at: .none).kind == .memory else { throw error }
      handle(error, now: now)
    }
  }

  private func noteHistory() {
    unwrittenFrom = (core as? EventStreamCore)?.plan.options.historyStart ?? .min
    isDirty = true
  }

  /// For `nodelay_create_subtable`: lets the next output make a child for each partition.
  func createChildren(now: Int64) throws {
    guard let core = core as? EventStreamCore, core.plan.createsChildren else { return }
    try core.addPartitions(now: now)
    isDirty = true
  }

  func restoreBacklog(_ steps: [StreamStep]) { (backlog, isDirty) = (steps, !steps.isEmpty) }

  var canPublish: Bool {
    guard !isHeld else { return false }
    if !isPaused, !withheld.isEmpty { return true }
    return isDirty && suspension == nil && (!isPaused || worksWhilePaused)
  }

  /// Whether the target has the output for all input.
  var isWritten: Bool { !isDirty && !isRebuilding && suspension == nil }

  /// Writes one step of what has changed, or withholds it during a pause. The stream stays dirty until the last step.
  /// - Parameter prepare: makes the target ready for some output. It is called under the lock.
  func publish(
    now: Int64, _ lock: SeriesLock, _ watch: StreamWatch, prepare: ([StreamOutput]) throws -> Void
  ) -> [SeriesChange] {
    var changes: [SeriesChange] = []
    func write(_ outputs: [StreamOutput]) throws {
      try target.store.compactIfSparse()
      try prepare(outputs)
      try lock.released {
        for output in outputs { try target.write(output.parts, output.columns, now: now, into: &changes) }
      }
    }
    if !isPaused, !withheld.isEmpty {
      publication = .released
      do { try write(try withheld.takeFirst()) } catch {
        // The rebuild after a suspension writes the output again.
        unwrittenFrom = .min
        handle(error, now: now)
      }
      return changes
    }
    publication = .written
    catchUp()
    guard suspension == nil else { return [] }
    needsCheckpoint = true
    do {
      let outputs = try lock.released { try watch.run(for: target) { try core.output(now: now) } }
      if lacksSignatures, suspendIfFunctionIsMissing((core as? EventStreamCore)?.failure, now: now) { return [] }
      if !isPaused {
        try write(outputs)
      } else if outputs.contains(where: { !$0.parts.isEmpty }) {
        publication = .withheld(outputs)
        withheld.append(outputs)
      }
    } catch { handle(error, now: now) }
    isDirty = core.hasMoreOutput
    if isWritten { unwrittenFrom = .max }
    return changes
  }

  /// Replays `publish`, whose rows the journal has.
  func discardOutput(now: Int64) {
    if isDirty, !isPaused || worksWhilePaused { perform(StreamStep(.output, now: now)) }
    isDirty = false
    unwrittenFrom = .max
  }

  /// Lets the windows that overlap a range of ticks be written again.
  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    catchUp()
    if let holdReason { throw KernelError.value(holdReason) }
    do { try run([StreamStep(.recalculate(times), now: now)] + backlog[...], isReplayed: false) } catch {
      if ScriptError(error, at: .none).kind != .unsupported { handle(error, now: now) }
      throw (error as? IncompleteState)?.cause ?? error
    }
    if worksWhilePaused { pause?.tableSteps.append(StreamStep(.recalculate(times), now: now)) }
    (failure, target.loss) = (nil, nil)
    unwrittenFrom = min(unwrittenFrom, times.lowerBound)
    isDirty = true
  }

  func replayRecalculation(_ times: ClosedRange<Int64>, now: Int64) {
    if worksWhilePaused { pause?.tableSteps.append(StreamStep(.recalculate(times), now: now)) }
    (failure, target.loss, isDirty) = (nil, nil, true)
    unwrittenFrom = min(unwrittenFrom, times.lowerBound)
    perform(StreamStep(.recalculate(times), now: now))
  }

  // MARK: The clock

  func wake(now: Int64) {
    isDirty = true
    perform(StreamStep(.wake, now: now))
  }

  // MARK: Rebuilding

  /// - Parameter first: the tick from which the stream will get the stored rows.
  func beginRebuilding(from first: Int64, now: Int64) {
    core = core.emptied(now: now)
    if hasPresentRowRules { core.windows?.keepTableTicks(from: []) }
    target.forgetChildren()
    let expiry = expiry(now: now)
    core.rereadSource?.ledger.expiry = expiry
    if first < expiry { target.finalBefore = expiry }
    if first > 0, let source = core.rereadSource {
      source.markStoredRows(before: expiry)
      source.ledger.firstStart = expiry
    }
    suspension = nil
    failure = nil
    deviations.insert(.rebuilt)
    isDirty = false
    isRebuilding = true
  }

  func endRebuilding() {
    isRebuilding = false
    target.finalBefore = nil
    if suspension == nil { target.openTicks = [:] }
    if isWritten { unwrittenFrom = .max }
  }

  /// Takes in stored rows whose output the target has.
  func takeWritten(_ rows: SeriesSource.Rows, now: Int64) throws {
    // The next event of the clock is about the rows since the last one.
    if case .period? = (core as? EventStreamCore)?.plan.trigger { return }
    core.postponeQueries(true)
    core.skipGaps(true)
    defer {
      core.postponeQueries(false)
      core.skipGaps(false)
    }
    try core.take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
    try core.discardOutput(now: now)
    try requireRoom(afterTaking: rows.count)
  }

  /// Lets the windows be written again that rows from a tick on may have belonged to.
  func rewriteWindows(reaching tick: Int64) {
    (core as? WindowStreamCore)?.markWindows(reaching: tick)
    isDirty = true
  }

  /// Takes in stored rows whose output is still to be written.
  func takeUnwritten(_ rows: SeriesSource.Rows, now: Int64) throws {
    isDirty = true
    try core.take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
    try requireRoom(afterTaking: rows.count)
  }

  /// Ends the hold on the stream.
  func release() { if awaitsResume { (awaitsResume, isDirty) = (false, true) } }
}
