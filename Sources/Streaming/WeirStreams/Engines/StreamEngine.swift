import Synchronization
import WeirHost
import WeirLog
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// A stream engine: the name, the inputs, the lock, the output and the counters around an `EngineCore`.
///
/// Rows go through it on the thread that appends them. Results go on to the output before `append` returns.
final class StreamEngine: RowReceiver, HeapObject, RowTarget, ReadableRows, TextRepresentable, @unchecked Sendable {
  // Unchecked: `lock` guards what changes.
  struct Definition {
    let name: String
    let kind: EngineKind
    /// The columns of the rows that come by each input, without rows.
    let inputs: [TableSnapshot]
    let output: EngineOutput
    let origin: WarningOrigin
    /// The text of the metrics.
    var metrics = ""
    /// Arguments that `getStreamEngineStat` shows, by the names of its columns.
    var settings: [String: EmbeddedValue] = [:]
    /// What all engines of a pipeline are dropped by.
    var pipeline: String?
    var snapshots: EngineSnapshots?
    /// The states of the engines behind this one, which its snapshots have too.
    var statesBehind: [any SavedStates] = []
    var fingerprint = StateFingerprint()
    /// Nil unless it follows the leader of a Raft group.
    var recipe: EngineRecipe?
    /// See `EngineRecipe.definition(of:with:)`.
    var callTexts: [String] = []
    var checks: EngineChecks?
    var dummyTable: DummyTable?
    /// See `CodeSurvey.isSelfContained`.
    var hasPureCode = false
  }

  /// What `getStreamEngineStat` shows.
  struct Status {
    var rowCounts: [Int]
    var groupCount = 0
    /// Bytes of the states.
    var memoryUsed: Int?
    var droppedRowCount = 0
    var backlog: JoinBacklog
    var checkpoints: CheckpointStatus
    var lastError = ""
  }

  let name: String
  let engineKind: EngineKind
  let user: String
  /// The text of the metrics.
  var metrics: String { metricTexts.withLock { $0 } }
  private let metricTexts: Mutex<String>
  let settings: [String: EmbeddedValue]
  let core: any EngineCore
  private let inputs: [TableSnapshot]
  let output: EngineOutput
  let pipeline: String?
  let snapshots: EngineSnapshots?
  let pipelineNode: PipelineNode
  let graph: PipelineSet
  /// Nil unless it is a step of a stream graph.
  let rounds: GraphRounds?
  private let isOfGraph: Bool = PipelineOwner.builder != nil
  let lanes: [DispatchLane]
  /// Nil unless its core is an `OrderedJoin`.
  let joinOrder: InputOrder?
  /// Whether checkpoints have its states.
  let isSaved: Bool
  /// Whether a function gets its results, which may pass them to a pipeline.
  private let callsHandlers: Bool
  /// The snapshots of an engine that is saved with its pipeline, in the directory of another member.
  var borrowedSnapshots: EngineSnapshots?
  var hasJoined = false
  let creator: StreamOwner
  var groupID: Int? { recipe?.groupID }
  let callTexts: [String]
  let groupRecipe: Mutex<EngineRecipe?>
  /// Whether it is a stale copy of an engine of its group, which passes its rows to its successor.
  let isRetired = Atomic(false)
  /// Whether a new leader of that group has created it, and no script has claimed it since.
  let isInherited = Atomic(EngineRecipe.running.value != nil)
  /// On a node of a cluster, the engine before its first rows. A leader returns to it if its group has no checkpoint.
  var initial: (states: [UInt8], rowCounts: [Int])?
  /// The reason why it could not resume the checkpoint of its group. It then takes no rows.
  var refusal: (any Error)?
  /// Nil where the core's states cannot be saved.
  let states: (any SavedStates)?
  let fingerprint: StateFingerprint
  var signature: [String] { fingerprint.signature }
  let clock: any Clock
  private let threads: any Threads
  /// Knows its task, so that an engine that feeds itself gets an error and does not wait for ever.
  let lock = TableLock(guardsData: false)
  var rowCounts: [Int]
  /// For each input.
  private var singleRows: [SingleRow?]
  private let scalarTypes: [ScalarTypes]
  /// The number of values in a row; nil for a join, which takes no rows without their side.
  private let rowWidth: Int?
  /// Whether the core may get rows as scalars: timings count batches, and only batches are undone.
  private let takesScalars: Bool
  private let results = EngineResults()
  /// Nil unless it is a step of a stream graph.
  let rejected: RejectedRows?
  private let waits = PostponedWaits()
  let lastError = Mutex("")
  /// See `EngineCore.wakeTime`; `Int64.max` for never.
  let nextWake = Atomic(Int64.max)
  let board: EngineBoard
  let origin: WarningOrigin
  /// Nil when none is open.
  var checks: EngineChecks?
  let dummyTable: DummyTable?
  /// Whether `checks` has to see the windows after each of the first rows.
  let checksWindows: Atomic<Bool>
  /// See `Definition.hasPureCode`. New metrics or rules reset it.
  let hasPureCode: Atomic<Bool>
  /// Whether it has got a batch that was empty or did not fit, so that the script has not forgotten to feed it.
  let hasUncountedBatch = Atomic(false)
  /// The count of dropped rows above which there is a warning; `Int.max` after it.
  var toleratedDropCount = 0
  /// The dropped rows that a restored state has counted.
  var restoredDropCount = 0
  /// The rows that it has dropped since then. Read without the lock.
  let lateRowCount = Atomic(0)
  /// The creator, whose rights apply to metrics and output whoever appends the rows.
  private let author: Principal
  let confinement: EngineConfinement?
  /// The time zone of the creator, which holds whichever session brings the rows.
  private let zone: SessionZone
  /// The creator's name, or the administrator's once the creator's account is deleted.
  let owner: @Sendable () -> String
  let lineage = RowLineage()
  /// Whether other users need a right for it: after `addAccessControl`, and with `--require-grants`.
  let isProtected: Atomic<Bool>

  /// Never called; the compiler would make one that calls itself.
  override init() { preconditionFailure("an engine is made from its definition") }

  /// - Throws: `.shape` or `.type` when the output does not take the results.
  init(_ definition: Definition, _ core: any EngineCore, in session: SessionContext) throws {
    (name, engineKind, inputs, output) = (definition.name, definition.kind, definition.inputs, definition.output)
    metricTexts = Mutex(definition.metrics)
    settings = definition.settings
    self.core = core
    pipelineNode = PipelineNode(try StreamHub.of(session), named: definition.name)
    rounds = pipelineNode.owner?.rounds
    self.creator = StreamOwner(of: session)
    callTexts = definition.callTexts
    groupRecipe = Mutex(definition.recipe)
    graph = pipelineNode.hub.pipelines
    let outputs = (core as? any RoutingCore)?.outputs ?? [definition.output]
    callsHandlers = outputs.contains(where: \.callsHandler)
    lanes = (core as? DispatchCore)?.lanes.flatMap { $0 } ?? []
    joinOrder = (core as? any OrderedJoin)?.order
    joinOrder?.feedsEngine.store(definition.output.feedsEngine, ordering: .relaxed)
    // The engines of several monitors may have one name.
    isSaved = definition.snapshots != nil || definition.kind.isSavedWithPipeline && session.scope == nil
    let own = core as? any SavedStates
    states = definition.statesBehind.isEmpty ? own : own.map { PipelineStates(parts: [$0] + definition.statesBehind) }
    user = session.user
    author = session.principal.copy()
    isProtected = Atomic(session.site.users.requiresGrants)
    confinement = EngineConfinement(of: session)
    zone = session.site.makeZone(session.zone.inherited)
    let (users, creator) = (session.site.users, author.identity.name)
    let created: Int64? = users.user(creator)?.created
    owner = { created == nil || users.user(creator)?.created == created ? creator : UserDirectory.administrator }
    clock = rounds == nil ? session.host.clock : RoundClock(session.host.clock)
    threads = session.host.threads
    board = EngineBoard.of(session)
    origin = definition.origin
    (checks, dummyTable) = (definition.checks, definition.dummyTable)
    checksWindows = Atomic(definition.checks?.shortWindow != nil)
    hasPureCode = Atomic(definition.hasPureCode && !(core is any RoutingCore) && lanes.isEmpty)
    rowCounts = definition.inputs.map { _ in 0 }
    singleRows = definition.inputs.map { _ in nil }
    scalarTypes = definition.inputs.map(ScalarTypes.init)
    (snapshots, fingerprint, pipeline) = (definition.snapshots, definition.fingerprint, definition.pipeline)
    rowWidth = definition.kind.isJoin ? nil : definition.inputs.first?.columns.count
    takesScalars =
      Shortcut.singleRows.isOn && core.takesRows && !definition.output.isTimed
      && (!definition.origin.isFatal || definition.output.hasTypes(of: core))
    if let letters = pipelineNode.owner?.deadLetters {
      results.rejected = RejectedRows(of: name, inputs: inputs, results.failures, to: letters)
      results.rejected?.isOfSink = definition.kind == .function && definition.output.destination == nil
    }
    rejected = results.rejected
    super.init()
    target = self
    describeEdges(to: outputs, in: session)
    nextWake.store(core.wakeTime ?? .max, ordering: .relaxed)
    try output.check(core)
    if let snapshots { try resume(from: snapshots, notify: session.notify) }
    guard isSaved, let states, session.site.network != nil else { return }
    initial = (try SnapshotFile.encoded(states.encode()), rowCounts)
  }

  var displayText: String { "<\(engineKind.rawValue) \(name)>" }

  func copiedForAssignment() -> Cell { .engine(self) }

  func status() throws -> Status {
    try hold {
      Status(
        rowCounts: rowCounts, groupCount: core.groupCount, memoryUsed: try memoryUsed(),
        droppedRowCount: core.droppedRowCount, backlog: backlog,
        checkpoints: pipelineNode.hub.monitor.withLock { pipelineNode.status },
        lastError: lastError.withLock { $0 })
    }
  }

  /// - Precondition: the lock is held.
  var backlog: JoinBacklog { (core as? any WaitingJoin)?.backlog(at: clock) ?? JoinBacklog() }

  /// The bytes of the states as a snapshot has them.
  private func memoryUsed() throws -> Int? {
    guard core is any SavedCore else { return nil }
    return try states?.encode().reduce(0) { $0 + (try MemorySize.contentBytes(.vector($1))) }
  }

  // MARK: Rows

  /// Checks that the user may see the rows that the engine gets, as new metrics and rules do.
  func requireReadableInput() throws {
    try require(.read)
    try lineage.requireRead(unless: author)
  }

  func readableRows() throws -> TableSnapshot? {
    let rows: TableSnapshot? = try hold {
      guard var rows = core.readableRows else { return nil }
      rows.columns = rows.columns.map { $0.sharingHeader() }
      return rows
    }
    // After the read, so that the lineage covers all of these rows.
    if rows != nil { try requireReadableInput() }
    return rows
  }

  var kind: TableKind { .regular }

  func columnShape() throws -> TableSnapshot { inputs[0] }

  func shape(ofInput input: Int) -> TableSnapshot { inputs[input] }

  func append(_ columns: [Vector]) throws -> Int { try append(columns, message: nil) }

  /// - Parameter message: the id of the last row in the subscription that they come from.
  func append(_ columns: [Vector], message: MessageID?) throws -> Int {
    guard !engineKind.isJoin else {
      throw KernelError.unsupported(
        "rows for the engine '\(name)' go by `appendForJoin`, or into `getLeftStream` and `getRightStream`")
    }
    return try append(columns, input: 0, message: message)
  }

  /// Computes rows without writing results, so that later ones find their states.
  func warmUp(_ columns: [Vector]) throws { _ = try append(columns, input: 0, writesResults: false) }

  /// - Returns: how many rows came in.
  /// - Throws: `.shape` and `.type` for other columns than those of the input, what the core throws, and what the
  ///   output throws.
  func append(
    _ columns: [Vector], input: Int, message: MessageID? = nil, writesResults: Bool = true
  ) throws -> Int {
    if isRetired.load(ordering: .relaxed) {
      return try successor().append(columns, input: input, message: message, writesResults: writesResults)
    }
    try require(.insert)
    if let rounds, !rounds.isOfTask {
      return try append(columns, input: input, writesResults: writesResults, asRoundOf: rounds)
    }
    let rows: TableSnapshot
    do { rows = try self.rows(columns, of: inputs[input], input: writesResults ? input : nil) } catch {
      hasUncountedBatch.store(true, ordering: .relaxed)
      if let rejected, writesResults { try author.acting { try rejected.writeMisfits(columns, input: input, error) } }
      throw error
    }
    guard rows.rowCount > 0 else {
      hasUncountedBatch.store(true, ordering: .relaxed)
      return 0
    }
    if rows.rowCount == 1, writesResults, takesScalars, try takeScalars(of: rows, message: message) { return 1 }
    // Also before there are accounts, because a script may deny a table after its rows have come.
    lineage.absorbCurrent()
    let mayBeQuiet = (snapshots == nil || rounds != nil) && !output.isTimed
    try run(rowCount: rows.rowCount, message: message, writesResults: writesResults) {
      guard mayBeQuiet, try core.takeQuietly(rows, at: clock) else { return false }
      rowCounts[input] += rows.rowCount
      return true
    } otherwise: { results in
      try takeBatch(rows, input: input, results)
      rowCounts[input] += rows.rowCount
    }
    return rows.rowCount
  }

  @inline(__always)
  private func takeBatch(_ rows: TableSnapshot, input: Int, _ results: EngineResults) throws {
    if let rejected, !engineKind.isJoin, let known = try rejected.beginCall(with: rows, of: pipelineNode) {
      return try take(rows, without: known, results)
    }
    do { try core.take(rows, input: input, at: clock, results) } catch {
      try takeOneByOne(rows, input: input, results, after: error)
    }
  }

  /// `takeBatch` for other files.
  @inline(never)
  func takeWhole(_ rows: TableSnapshot, _ results: EngineResults) throws { try takeBatch(rows, input: 0, results) }

  /// Takes a batch again, without the rows on which the core has failed before. A join needs all rows, because it has
  /// kept the failed ones.
  @inline(never)
  private func take(_ rows: TableSnapshot, without known: RejectedRows.Failures, _ results: EngineResults) throws {
    guard !known.isSplit else { return try takeSingly(rows, input: 0, without: known.reasons, results) }
    var others: TableSnapshot = rows
    try others.keep((0..<rows.rowCount).filter { known.reasons[$0] == nil })
    if others.rowCount > 0 {
      do { try core.take(others, input: 0, at: clock, results) } catch {
        try takeOneByOne(others, input: 0, results, after: error)
      }
    }
    for (row, reason) in known.reasons.sorted(by: { $0.key < $1.key }) {
      try rejected?.repeatFailure(row, of: rows, reason)
    }
  }

  /// Drops only the failing rows of a refused batch that a restart may replay, because a replay has other batches. So
  /// does an engine with a dead-letter table, and any engine in which an integer has overflowed.
  /// - Throws: `error` for any other batch.
  @inline(never)
  private func takeOneByOne(_ rows: TableSnapshot, input: Int, _ results: EngineResults, after error: any Error) throws
  {
    // An engine that passes rows on may have delivered a part of the batch.
    guard !(core is any RoutingCore), lanes.isEmpty else { throw error }
    rejected?.takeBack()
    // A row that may have been joined with others has the same error and count when it comes alone.
    guard rows.rowCount > 1 || rejected != nil && isSelfContained && core.ignoresBatches,
      FailureClass(of: error) == .rejected,
      rejected != nil || error.isIntegerOverflow
        || pipelineNode.hub.monitor.withLock({ pipelineNode.pipeline?.mayReplay == true })
    else {
      try rejected?.add(rows.columns, input: input, failedBy: error)
      try rejected?.write()
      throw error
    }
    rejected?.noteSplit()
    try takeSingly(rows, input: input, without: [:], results)
  }

  /// - Parameter failed: the reasons of the rows that have failed in an earlier run, by their indices.
  private func takeSingly(_ rows: TableSnapshot, input: Int, without failed: [Int: String], _ results: EngineResults)
    throws
  {
    results.removeAll()
    var row: TableSnapshot = rows
    row.rowCount = 1
    for index in 0..<rows.rowCount {
      try Interruption.check()
      row.columns = rows.columns.map { $0.slice(index, 1) }
      try rejected?.writeOrNoteFailure()
      if let reason = failed[index] {
        try rejected?.repeatFailure(index, of: rows, reason)
        continue
      }
      results.firstRow = index
      defer { results.endRow() }
      do { try core.take(row, input: input, at: clock, results) } catch {
        let failure: FailureClass = FailureClass(of: error)
        guard let rejected, failure.needsDeadLetters else {
          try results.failures.note(error)
          continue
        }
        // An error of a device or a service would come again for each later row.
        let count: Int = failure == .rejected ? 1 : rows.rowCount - index
        let text: String = ScriptError(error, at: .none).text
        try results.failures.note(failure == .rejected ? error : KernelError(.runtime, text))
        rejected.takeBack()
        try rejected.add(rows.columns.map { $0.slice(index, count) }, input: input, failedBy: error)
        if count > 1 { return }
      }
    }
  }

  func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    try count == rowWidth && append(row: values, input: 0, message: nil) ? 1 : nil
  }

  /// As `RowTarget.appendRow`. Conversions that may lose a value are left to `append`, which reports the loss.
  func appendRow(_ values: UnsafePointer<Cell>, count: Int, input: Int) throws -> Int? {
    guard count == inputs[input].columns.count, scalarTypes[input].hold(values) else { return nil }
    return try append(row: values, input: input, message: nil) ? 1 : nil
  }

  /// Whether an input takes the rows of such columns as scalars, without a conversion.
  func takesRows(like columns: [Vector], input: Int?) -> Bool {
    guard (input != nil) == engineKind.isJoin else { return false }
    return inputs[input ?? 0].columns.elementsEqual(columns) {
      $0.scalarTag == $1.scalarTag && !$0.storage.isNested && !$1.storage.isNested
    }
  }

  /// - Parameter values: one for each column of the input.
  /// - Returns: false, with nothing done, for values that are not one element each.
  func append(row values: UnsafePointer<Cell>, input: Int, message: MessageID?) throws -> Bool {
    if isRetired.load(ordering: .relaxed) || rounds?.isOfTask == false { return false }
    try require(.insert)
    lineage.absorbCurrent()
    return try takesScalars && takeScalars(values, message: message) || take(values, input: input, message: message)
  }

  private func takeScalars(of row: TableSnapshot, message: MessageID?) throws -> Bool {
    guard !row.columns.contains(where: { $0.storage.isNested }) else { return false }
    let values = ArgumentSlab(count: row.columns.count)
    for index in row.columns.indices { values[index] = row.columns[index].cell(at: 0) }
    lineage.absorbCurrent()
    return try takeScalars(values.cells, message: message)
  }

  /// - Returns: false, with nothing done, when the core needs the row as a batch.
  @inline(__always)
  private func takeScalars(_ values: UnsafePointer<Cell>, message: MessageID?) throws -> Bool {
    // Two copies, so that an engine outside of pipelines makes no closure.
    try needsVisit ? visit(with: values, message: message) : takeScalars(values, message: message, visits: false)
  }

  @inline(never)
  private func visit(with values: UnsafePointer<Cell>, message: MessageID?) throws -> Bool {
    try takeScalars(values, message: message, visits: true)
  }

  @inline(__always)
  private func takeScalars(_ values: UnsafePointer<Cell>, message: MessageID?, visits: Bool) throws -> Bool {
    var isTaken = true
    try running(visits: visits) {
      let outcome: RowOutcome
      do { outcome = try core.takeRow(values) } catch {
        // Some states may have taken the row, so no restart must replay it.
        _ = snapshots?.took(0, message: message)
        try rejected?.writeResult(of: values, failedBy: error)
        throw error
      }
      if case .refused = outcome {
        isTaken = false
        return nil
      }
      rowCounts[0] += 1
      if snapshots?.took(1, message: message) == true { pipelineNode.isDue.store(true, ordering: .relaxed) }
      if case .failed(let error) = outcome { try dropResult(of: values, failedBy: error) }
      guard case .result(let row, let count) = outcome else { return nil }
      do { return try waits.collecting { try output.write(row, count: count, of: core, clock) } } catch {
        throw noting(failedOutput: error)
      }
    }
    return isTaken
  }

  /// Throws the error that a batch has for a row without a result.
  @inline(never)
  private func dropResult(of values: UnsafePointer<Cell>, failedBy error: any Error) throws {
    try rejected?.writeResult(of: values, failedBy: error)
    let failures = MetricFailures()
    try failures.note(error)
    try failures.throwFirst()
  }

  /// - Returns: false, with nothing done, for values that are not one element each.
  @inline(never)
  private func take(_ values: UnsafePointer<Cell>, input: Int, message: MessageID?) throws -> Bool {
    guard SingleRow.takes(values, inputs[input]) else { return false }
    try run(rowCount: 1, message: message, { false }) { results in
      if singleRows[input] == nil { singleRows[input] = try SingleRow(like: inputs[input]) }
      try singleRows[input]?.write(values)
      guard let row = singleRows[input]?.batch else { return }
      try takeBatch(row, input: input, results)
      rowCounts[input] += 1
    }
    return true
  }

  /// Runs `body` as the only task.
  @inline(__always)
  func hold<Result>(_ body: () throws -> Result) throws -> Result {
    try lock.take(waits: true)
    defer { lock.release() }
    return try author.acting(body)
  }

  /// What rows would give now: the states stay as they are, and nothing goes to the output.
  /// - Throws: as `append`, and `.unsupported` for an engine whose states cannot be saved.
  func peek(_ columns: [Vector]) throws -> Table {
    guard let core = core as? any SavedCore, !engineKind.isJoin else {
      throw KernelError.unsupported("a \(engineKind.rawValue) has no states that could be set back")
    }
    try require(.read)
    try lineage.requireRead(and: output.destination?.table, unless: author)
    let rows = try rows(columns, of: inputs[0])
    return try hold {
      let checkpoint: Checkpoint? = try makeCheckpoint()
      let results = EngineResults()
      let outcome = Result {
        if rows.rowCount > 0 { try core.take(rows, input: 0, at: clock, results) }
        try core.showUnfinished(results)
        try results.failures.throwFirst()
      }
      try checkpoint.map(restore)
      try outcome.get()
      return try output.table(results.columns.isEmpty ? core.resultColumns : results.columns)
    }
  }

  /// - Parameter input: the input whose dead letters get the rows that do not fit; nil for none.
  func rows(_ columns: [Vector], of shape: TableSnapshot, input: Int? = nil) throws -> TableSnapshot {
    guard columns.count == shape.columns.count else {
      throw KernelError.shape("the engine '\(name)' expects \(shape.columns.count) columns, got \(columns.count)")
    }
    var rows = shape
    (rows.columns, rows.rowCount) = (columns, columns.first?.count ?? 0)
    var needsConversion = false
    for index in columns.indices {
      guard columns[index].count == rows.rowCount else {
        throw KernelError.shape("All columns must be of the same length. RefId:S02010")
      }
      if columns[index].scalarTag != shape.columns[index].scalarTag
        || columns[index].storage != shape.columns[index].storage
      {
        needsConversion = true
      }
    }
    guard needsConversion else { return rows }
    func convert() throws { rows.columns = try StreamEngine.converted(columns, for: shape) }
    if let rejected, let input, Misfits.areCollected {
      let misfits = Misfits()
      try misfits.collecting(convert)
      for group in misfits.groups {
        try author.acting { try rejected.writeMisfits(group.columns, input: input, group.error) }
      }
      try misfits.passOn()
    } else {
      try convert()
    }
    rows.rowCount = rows.columns[0].count
    return rows
  }

  /// - Returns: fewer rows if the task collects `Misfits`.
  static func converted(_ columns: [Vector], for shape: TableSnapshot) throws -> [Vector] {
    try Misfits.converting(columns) { rows in
      let own: [Vector] = try zip(rows, shape.columns).map(converted)
      try Loss.check(rows, for: shape)
      return own
    }
  }

  static func converted(_ column: Vector, like model: Vector) throws -> Vector {
    if column.type == model.type, column.scale == model.scale, column.storage == model.storage { return column }
    let converted = try model.emptyLike(capacity: column.count)
    try converted.append(contentsOf: column.asNulls(like: model) ?? column)
    return converted
  }

  /// Runs the core as the only task, and hands its results on.
  /// - Parameter quietStep: gives true when it has taken the rows without results; then `step` is not called.
  @inline(__always)
  private func run(
    rowCount: Int, message: MessageID? = nil, writesResults: Bool = true, _ quietStep: () throws -> Bool,
    otherwise step: (EngineResults) throws -> Void
  ) throws {
    var hasDropped = false
    var finding: EngineWarning?
    var failure: (any Error)?
    try running(visits: needsVisit) {
      let checkpoint: Checkpoint? = origin.isFatal && rowCount > 0 && rejected == nil ? try makeCheckpoint() : nil
      defer {
        let dropCount: Int = core.droppedRowCount
        if dropCount > restoredDropCount { lateRowCount.store(dropCount - restoredDropCount, ordering: .relaxed) }
        hasDropped = !origin.isFatal && dropCount > toleratedDropCount
        if hasDropped { toleratedDropCount = .max }
        if checks != nil { finding = nextWarning(isFinal: false) }
      }
      if checkpoint == nil, try quietStep() { return nil }
      return try waits.collecting {
        let start = output.isTimed ? clock.monotonicNanoseconds() : 0
        results.removeAll()
        do {
          if rounds?.journal != nil { pipelineNode.inputOrders.first?.settle(in: pipelineNode.hub) }
          try compute(step, results)
          try rejected?.writeOrNoteFailure()
          if let checkpoint, core.droppedRowCount > checkpoint.droppedRowCount { try warnOfDroppedRows() }
          if snapshots?.took(rowCount, message: message) == true { pipelineNode.isDue.store(true, ordering: .relaxed) }
          do {
            if writesResults {
              try output.write(results, of: core, rowCount: rowCount, since: start, clock, on: threads)
            }
          } catch { throw noting(failedOutput: error) }
        } catch {
          rejected?.takeBack()
          if let checkpoint, ErrorCause.of(error) == .warning { try restore(checkpoint) }
          throw error
        }
        do { try results.failures.throwFirst() } catch { failure = error }
      }
    }
    if hasDropped { try warnOfDroppedRows() }
    if let finding { try give(finding) }
    guard let failure else { return }
    note(failure)
    throw failure
  }

  /// The engine before a batch. Late rows and lost results show only while the core computes, so a warning that is an
  /// error has to undo the batch.
  private struct Checkpoint {
    let states: [Vector]
    let rowCounts: [Int]
    let droppedRowCount: Int
  }

  /// Nil where the states cannot be saved. Such a core drops no rows.
  @inline(never)
  private func makeCheckpoint() throws -> Checkpoint? {
    guard let core = core as? any SavedCore else { return nil }
    // Headers of their own, because keys are added to some of these columns.
    let states: [Vector] = try core.encode().map { $0.sharingHeader() }
    return Checkpoint(states: states, rowCounts: rowCounts, droppedRowCount: core.droppedRowCount)
  }

  @inline(never)
  private func restore(_ checkpoint: Checkpoint) throws {
    // The rows are taken back even when the task is asked to stop.
    try StopFlag.watching(nil) { try (core as? any SavedCore)?.decode(checkpoint.states) }
    rowCounts = checkpoint.rowCounts
  }

  /// Runs `body` as the only task and records its error. Then it waits for the queues that `body` has filled.
  /// - Parameter visits: the value of `needsVisit`.
  @inline(__always)
  private func running(visits: Bool, _ body: () throws -> PostponedWaits.Collected?) throws {
    let full: PostponedWaits.Collected?
    do {
      let hasAccounts: Bool = AccessGate.isActive
      let outer: RowLineage? = hasAccounts ? lineage.becomeCurrent() : nil
      defer { if hasAccounts { RowLineage.ofTask.value = outer } }
      full = try visits ? visiting { try whole(body) } : hold { try whole(body) }
    } catch {
      note(error)
      throw error
    }
    guard let full else { return }
    for subscription in full.subscriptions { subscription.catchUp() }
    for wait in full.others { wait() }
  }

  /// Lets a batch end although the task is asked to stop. A graph stops at once, because it replays the batch.
  @inline(__always)
  private func whole(_ batch: () throws -> PostponedWaits.Collected?) throws -> PostponedWaits.Collected? {
    if refusal != nil { try refuse() }
    let scope = EngineScope(zone: .passUnretained(zone), defersStop: !isOfGraph)
    defer { scope.end() }
    return try batch()
  }

  @inline(never)
  private func refuse() throws { if let refusal { throw refusal } }

  /// Refuses further rows if a stop has kept results from the output, whose rows the states have taken.
  @inline(never)
  func noting(failedOutput error: any Error) -> any Error {
    if ScriptError(error, at: .none).kind == .interrupted, states != nil, !isOfGraph {
      refusal = KernelError.value("the engine `\(name)` takes no more rows, because a stop has lost results")
    }
    return error
  }

  @inline(__always)
  private var needsVisit: Bool { rounds != nil || mayReachPipeline || confinement != nil }

  @inline(__always)
  private var mayReachPipeline: Bool {
    graph.isInUse.load(ordering: .relaxed)
      && (callsHandlers || pipelineNode.isMember.load(ordering: .relaxed) || PipelineNode.current.value != nil)
  }

  @inline(never)
  private func visiting(_ body: () throws -> PostponedWaits.Collected?) throws -> PostponedWaits.Collected? {
    var full: PostponedWaits.Collected?
    func step() throws { if let confinement { try confinement.run { full = try body() } } else { full = try body() } }
    if rounds != nil {
      // The round keeps checkpoints and other tasks away.
      let feeder: PipelineNode? = PipelineNode.current.value
      defer { if let refusal = pipelineNode.outputs.takeFailure() { feeder?.outputs.postpone(refusal) } }
      try PipelineNode.current.withValue(pipelineNode) {
        try hold {
          try joinPipeline()
          try step()
        }
      }
      return full
    }
    guard confinement == nil || mayReachPipeline else {
      try hold(step)
      return full
    }
    try pipelineNode.hub.visit(pipelineNode) {
      try hold {
        try joinPipeline()
        try step()
      }
    }
    return full
  }

  @inline(never)
  func run(rowCount: Int, _ step: (EngineResults) throws -> Void) throws {
    try run(rowCount: rowCount, { false }, otherwise: step)
  }

  @inline(never)
  private func warnOfDroppedRows() throws {
    let delay = engineKind == .timeSeries || engineKind == .dailyTimeSeries ? ", or raise `acceptedDelay`" : ""
    let drop =
      core.dropWarning
      ?? DropWarning(kind: .lateRows, rows: "that are late or have no time", hint: "sort the rows by time\(delay)")
    try origin.warn(
      drop.kind, "the engine `\(name)` drops rows \(drop.rows), and counts them as `numDropped`", hint: drop.hint)
  }

  func note(_ error: any Error) {
    let failure = ScriptError(error, at: .none)
    lastError.withLock { $0 = failure.text }
    pipelineNode.noteFailedRows(failure)
  }

  /// Looks at the core, or changes it, as the only task.
  func withCore<Result>(_ body: (any EngineCore) throws -> Result) throws -> Result {
    try require(.alter)
    return try hold { try body(core) }
  }

  /// Adds metrics that see the rows from now on, and columns for them to the output.
  /// - Throws: `.unsupported` for an engine that takes no more metrics.
  func add(_ new: AddedMetrics, text: String, as columns: TableSnapshot) throws {
    try requireReadableInput()
    try require(.alter)
    try hold {
      guard let core = core as? any GrowingCore, pipeline == nil, snapshots == nil else {
        let reason = snapshots == nil ? "a \(engineKind.rawValue)" : "an engine with snapshots"
        throw KernelError.unsupported("metrics cannot be added to \(reason)")
      }
      let count: Int = core.resultColumns.count
      try TrialRun.silently { try core.add(new) { try output.addColumns(like: columns, for: $0, after: count) } }
      metricTexts.withLock { $0 += ", \(text)" }
    }
  }

  private func compute(_ step: (EngineResults) throws -> Void, _ results: EngineResults) throws {
    defer { if core.usesClock { plan(core.wakeTime) } }
    try step(results)
  }

  // MARK: Time

  /// When the engine is to be woken; nil for never.
  var wakeTime: Int64? {
    let time = nextWake.load(ordering: .relaxed)
    return time == .max ? nil : time
  }

  private func plan(_ time: Int64?) {
    let time = time ?? .max
    let old = nextWake.exchange(time, ordering: .relaxed)
    if time < old { board.wakeTimeChanged(of: self) }
  }

  /// Lets the core do what is due by the clock.
  func wake() throws {
    if let rounds, !admitsTimer(in: rounds) { return }
    if joinOrder?.behind.isEmpty == false { pipelineNode.hub.advanceReplays() }
    try wakeIfDue()
  }

  func wakeIfDue() throws {
    guard let owner = pipelineNode.owner else { return try wakeCore() }
    try owner.acting { try owner.rounds.run(call: pipelineNode.key, with: { [] }, as: pipelineNode) { try wakeCore() } }
  }

  func wakeCore() throws {
    try run(rowCount: 0) { results in
      let isDue: Bool = core.wakeTime ?? .max <= clock.monotonicNanoseconds()
      if WriteRound.noting(.timer, decision: isDue) { try core.wake(at: clock, results) }
    }
  }
}

extension StreamEngine: NamedEngine {
  var kindName: String { engineKind.rawValue }
  var usesClock: Bool { core.usesClock }
  func didDrop() { pipelineNode.hub.remove(self) }
  func didClose() { didDrop() }
}

extension StreamEngine: NamedObject {
  func counterpart(in session: SessionContext) throws -> Cell { .engine(try namesake(in: session)) }
}

extension StreamEngine: ReopenableObject {
  var openingCall: [String] { ["getStreamEngine", name] }
}

extension Cell {
  static func engine(_ engine: StreamEngine) -> Cell { Cell(object: engine, kind: .resource) }

  var engine: StreamEngine? { heapKind == .resource ? object as? StreamEngine : nil }
}
