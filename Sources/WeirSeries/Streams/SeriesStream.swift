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
  /// Whether its input comes from the journal.
  var isReplaying = false
  /// Whether it waits for `resume stream`: see `RecoveryAttempts`.
  var isHeld = false
  /// Steps that the core has not taken yet: see `SeriesStream+Steps`.
  var backlog: [StreamStep] = []
  /// Whether the core has changed since it was last saved.
  var needsCheckpoint = false
  var isPaused = false
  /// What happened to the source during a pause, and when.
  var queue: [(input: StreamInput, time: Int64)] = []
  /// Whether there may be something to write.
  private(set) var isDirty = false
  /// Whether the network has it among those that may write.
  var isWaiting = false
  /// Rows of pauses that were not treated.
  var untreated = LateRows()
  /// What may set the output apart from the query over the present rows.
  var deviations: Deviations = []

  struct Deviations: OptionSet {
    let rawValue: UInt8
    /// Rows came before the stream, and are not counted.
    static let earlierRows = Deviations(rawValue: 1)
    /// Rows are counted under the tags that their table had when they came.
    static let oldTags = Deviations(rawValue: 2)
    /// Rows of tables that were dropped are still counted.
    static let droppedTables = Deviations(rawValue: 4)
  }
  /// Why something could not be computed the last time; nil when everything could.
  private(set) var failure: String?
  /// What `ins_streams` tells of the stream; nil where all is well.
  var message: String? {
    if isHeld { return failure ?? RecoveryAttempts.holdReason }
    return (core as? EventStreamCore)?.failure ?? failure ?? target.loss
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

  var text: String { definition.text }
  var sourceDatabase: String { source.database }
  var targetDatabase: String { target.database.name }
  var targetName: String { target.name }

  func reads(_ column: String, of found: SeriesSite.Found) -> Bool {
    let isSource =
      switch found {
      case .table(let table): source.reads(table)
      case .family(let family): source.reads(family)
      }
    return isSource
      && source.source.columns.indices.contains { index in
        source.source.columns[index].name == column && (source.used.contains(index) || core.reads(index))
      }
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

  // MARK: Rows

  /// Whether rows of a child with new tags are counted again under these. Otherwise they stay as they were counted.
  var movesRows: Bool { core.countsRowsAgain && readsTags && !source.store.isVirtual }

  private var readsTags: Bool {
    let tags = source.source.valueCount..<source.source.columns.count
    return tags.contains { source.used.contains($0) || core.reads($0) }
  }

  /// A child table has got other tags, and its rows stay as they were counted.
  func keepOldTags() throws {
    try perform(StreamStep(.otherTags, now: 0))
    if readsTags { deviations.insert(.oldTags) }
  }

  /// Takes in what happened to the source.
  /// - Parameter now: nanoseconds since 1970.
  func take(_ change: StreamChange, now: Int64) throws {
    let input = try input(of: change)
    guard !isPaused else {
      queue.append((input, now))
      return
    }
    try perform(StreamStep(.input(input), now: now))
    isDirty = true
  }

  func fail(_ error: any Error) { failure = ScriptError(error, at: .none).text }

  /// Takes in a change of virtual tables, whose rows have no numbers.
  func take(aligned input: StreamInput, now: Int64) throws {
    guard !isPaused else { return queue.append((input, now)) }
    isDirty = true
    try perform(StreamStep(.input(input), now: now))
  }

  private func input(of change: StreamChange) throws -> StreamInput {
    let inserted = try source.read(change.inserted)
    guard !change.replaced.isEmpty || !change.deleted.isEmpty else {
      return StreamInput(deleted: nil, replaced: nil, inserted: inserted, stored: inserted)
    }
    // Rows that came and went within the change have no effect.
    let new = change.inserted.isEmpty ? Int.max : change.inserted[0]
    let gone = Set(change.replaced + change.deleted)
    let stored = RowNumbers(change.inserted.map { $0 }.filter { !gone.contains($0) })
    func old(_ rows: [Int]) throws -> SeriesSource.Rows? {
      let rows = rows.filter { $0 < new }
      return rows.isEmpty ? nil : try source.read(RowNumbers(rows))
    }
    return StreamInput(
      deleted: try old(change.deleted), replaced: try old(change.replaced), inserted: inserted,
      stored: stored.count == change.inserted.count ? inserted : try source.read(stored))
  }

  func takeHistory(now: Int64) throws {
    if isHeld { return try replayHistory(now: now) }
    try core.takeHistory(try source.history(now: now), now: now)
    (isDirty, needsCheckpoint) = (true, true)
  }

  func replayHistory(now: Int64) throws {
    try perform(StreamStep(.history(try source.history(now: now)), now: now))
    isDirty = true
  }

  func restoreBacklog(_ steps: [StreamStep]) { (backlog, isDirty) = (steps, !steps.isEmpty) }

  var canPublish: Bool { isDirty && !isPaused && !isHeld }

  /// Writes what has changed.
  /// - Parameter thaw: moves rows of the target from segments to its head. It is called under the lock.
  func publish(now: Int64, _ lock: SeriesLock, thaw: (RowStore.TimeRanges) throws -> Void) -> [SeriesChange] {
    catchUp()
    (isDirty, needsCheckpoint) = (false, true)
    var changes: [SeriesChange] = []
    do {
      try target.store.compactIfSparse()
      let outputs = try lock.released { try core.output(now: now) }
      try thaw(try target.sealedTimes(of: outputs))
      try lock.released {
        for output in outputs { try target.write(output.parts, output.columns, now: now, into: &changes) }
      }
    } catch { fail(error) }
    return changes
  }

  /// Replays `publish`, whose rows the journal has.
  func discardOutput(now: Int64) throws {
    if isDirty, !isPaused { try perform(StreamStep(.output, now: now)) }
    isDirty = false
  }

  /// Lets the windows that begin in a range of ticks be written again.
  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    if isHeld { throw KernelError.value(RecoveryAttempts.holdReason) }
    catchUp()
    try core.recalculate(times, now: now)
    (failure, target.loss) = (nil, nil)
    isDirty = true
  }

  func replayRecalculation(_ times: ClosedRange<Int64>, now: Int64) throws {
    try perform(StreamStep(.recalculate(times), now: now))
    (failure, isDirty) = (nil, true)
  }

  // MARK: The clock

  func wake(now: Int64) throws {
    try perform(StreamStep(.wake, now: now))
    isDirty = true
  }

  // MARK: Pauses

  func pause() { isPaused = true }

  /// Ends the hold on the stream.
  func release() { if isHeld { (isHeld, isDirty) = (false, true) } }

  /// - Parameter ignoresUntreated: forgets what happened during the pause.
  func resume(ignoresUntreated: Bool) throws {
    guard isPaused else { return }
    isPaused = false
    let waiting = queue
    queue = []
    for (input, time) in waiting {
      if ignoresUntreated { try forget(input, time) } else { try perform(StreamStep(.input(input), now: time)) }
    }
    isDirty = true
  }

  private func forget(_ input: StreamInput, _ time: Int64) throws {
    try perform(StreamStep(.missingRows, now: time))
    guard let column = source.source.timeColumn else { return }
    for row in 0..<input.inserted.count {
      untreated.add(Scalar(input.inserted.columns[column], at: row).tick, by: 0, now: time, .untreated)
    }
  }
}
