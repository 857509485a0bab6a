import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The one writer of a table for all steps of a pipeline. It takes their batches at once, and writes them on a thread
/// of its own. Batches that have waited for a table of a database are written together, and the writers of several
/// pipelines take turns at such a table.
///
///     let writer = try TableWriter(of: table, named: "dfs://market/bars", columns: shape, in: session)
///     try writer.append(columns)
///     try writer.close()
///
/// The offset of a batch is stored when its rows are durable. Rows that the table refuses for a passing reason wait in
/// `PipelineOutputs`, and keep their offsets back. They are tried again with further rows, a flush or a checkpoint, and
/// by the `RetryScheduler`. While too many wait for another writer of the table or for the end of a shortage, it
/// takes no more, which holds the sources back.
package final class TableWriter: HeapObject, RowTarget, StreamEndpoint, @unchecked Sendable {
  // Unchecked: the hub's monitor guards `crowded`, only rounds use `marks`, and only its thread the rest.
  package let name: String
  package let nodeID: String
  /// Whether the table belongs to a database, and so has no subscribers that could tell joined batches.
  package let isInDatabase: Bool
  /// Nil for a table of a database, and for one that the user may not read.
  var table: Table? { lane.target.cell.table }
  let lane: DispatchLane
  /// The reason why rows wait, or else why the last ones were lost; empty for neither.
  let lastError: Mutex<String> = Mutex("")
  private let shape: TableSnapshot
  private let hub: StreamHub
  private let persistence: TablePersistence?
  private let gate: OutputGate?
  private let author: Principal
  private let marks: ResultMarks = ResultMarks(2)
  /// The mark of its last batch outside of a journal. A replicated table applies a batch once, however often it comes.
  private var ownMark: WriteMark?
  /// The subscriptions whose offsets wait for rows that are not durable.
  private var paused: [SubscriptionProgress] = []
  private var isRefused: Bool = false
  private var part: RetryScheduler.Part { RetryScheduler.Part(.results, name, of: lane) }
  /// Set when rows were dropped that only a restart computes again.
  private var hasOverflowed: Bool = false
  private var lasting: ScriptError?
  /// The subscriptions whose queues its last write has filled. The next task that brings rows waits for them.
  private var crowded: [Subscription] = []

  private static let queueRowsMax: Int = 1 << 18
  /// While it holds the sources back, it looks at this interval whether the other writer has finished.
  private static let holdStepMilliseconds: Int = 20
  private static let patienceNanoseconds: Int64 = 3_000_000_000
  /// The longest time for which it holds the sources back. The other writer may be waiting for them.
  private static let holdNanosecondsMax: Int64 = 120_000_000_000

  /// - Parameter shape: the columns of the batches. The table gets nulls in any further ones.
  /// - Throws: `.io` when no thread can be started.
  package init(
    of table: EmbeddedValue, named name: String, columns shape: TableSnapshot, in session: SessionContext
  )
    throws
  {
    let hub: StreamHub = try StreamHub.of(session)
    let own: TableSnapshot = try table.cell.rowTarget?.columnShape() ?? shape
    let lane: DispatchLane = DispatchLane(
      table, as: .writer(table: name), isTimed: false, rowsMax: Self.queueRowsMax, in: hub)
    self.name = name
    self.hub = hub
    self.lane = lane
    self.shape = try TableSnapshot(
      names: Array(own.names.prefix(shape.columns.count)),
      columns: own.columns.prefix(shape.columns.count).map { try $0.emptyLike(capacity: 0) })
    isInDatabase = table.cell.rowTarget?.segmented != nil
    nodeID = (table.cell.rowTarget?.segmented != nil ? StreamNode.Kind.sink : .table).id(name)
    persistence = try (table.cell.table ?? PersistenceBoard.of(session).table(name))?.sink as? TablePersistence
    gate = PipelineOwner.builder?.gate(of: table)
    author = session.principal.copy()
    if table.cell.table?.isInRaftGroup == true {
      ownMark = WriteMark(writer: hub.journals.makeID(), round: 0, ordinal: 1)
    }
    lane.pipelineNode.targets = DataflowTargets(of: table.cell, in: session)
    lane.pipelineNode.targets.add(tableNamed: name)
    hub.monitor.withLock {
      hub.lanes.append(lane)
      lane.pipelineNode.lane = lane
      hub.pipelines.add(lane.pipelineNode)
    }
    do {
      _ = try hub.host.threads.start(name: "weir writer", stackBytes: sessionStackBytes) { self.work() }
    } catch {
      leave()
      throw KernelError(.io, "a thread for \(name) cannot be started: \(error)")
    }
  }

  package var kind: TableKind { .regular }
  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  package func columnShape() -> TableSnapshot { shape }

  @discardableResult
  package func append(_ columns: [Vector]) throws -> Int {
    guard columns.count >= shape.columns.count, let rowCount = columns.first?.count else {
      throw Table.wrongColumnCount(kind, columns.count, expected: shape.names)
    }
    guard rowCount > 0 else { return 0 }
    let (isSynchronous, full): (Bool, [Subscription]) = hub.monitor.withLock {
      if let feeder = PipelineOutputs.member { hub.pipelines.link(feeder, to: lane.pipelineNode) }
      return (hub.isSynchronous, exchange(&crowded, with: []))
    }
    let fresh: [Vector] = try gate?.admit(columns) ?? columns
    let write: WriteRound? = marks.next(fresh)
    if !fresh[0].isEmpty, try write.map({ try marks.isStored($0, in: lane.target) }) != true {
      let rows: [Vector] = try PipelineOutputs.copies(of: fresh)
      hub.deliver([(DispatchLane.Block(columns: rows, start: 0, origin: RowOrigin.current, write: write), lane)])
    }
    if isSynchronous { PostponedWaits.postpone(awaitRows) }
    for subscription in full { subscription.catchUp() }
    return rowCount
  }

  /// In the synchronous mode, an append returns when its rows have passed all writers. A writer waits for none.
  private func awaitRows() {
    // The rows are queued already: a statement that is to stop hears of it at its next step.
    try? hub.wait(looksAtClock: false) {
      let writers: [DispatchLane] = hub.lanes.filter(\.isOfWriter)
      return writers.allSatisfy(\.isIdle) || writers.contains(where: \.isThisTask)
    }
  }

  /// Ends the thread after `drain`. Rows that the table still refuses stay unwritten.
  package func close() throws {
    defer { leave() }
    try drain()
    guard hub.monitor.withLock({ lane.isBlocked }) else { return }
    hub.notify("weir: a stream graph has stopped while " + lastError.withLock { $0 })
  }

  /// Waits for the rows that it has got, but only some seconds for those that the table refuses.
  /// - Throws: `.interrupted`
  package func drain() throws {
    hub.monitor.withLock { hub.retryWrites() }
    hub.retries.hurry()
    let deadline: Int64 = hub.now + Self.patienceNanoseconds
    try hub.wait(looksAtClock: true) {
      lane.isIdle && (lane.isClosed || !lane.isBlocked || hub.now >= deadline)
    }
  }

  private func leave() {
    hub.monitor.withLock { hub.pipelines.remove(lane.pipelineNode) }
    hub.close([lane])
  }

  // MARK: Its thread

  private func work() {
    hub.monitor.withLock { lane.begin() }
    while let blocks = nextBlocks() {
      let obstacle: ScriptError? = PipelineNode.current.withValue(lane.pipelineNode) { author.acting { write(blocks) } }
      end(blocks, lane.pipelineNode.owner?.isFenced == true ? nil : obstacle)
    }
    hub.retries.cancel(part)
  }

  /// Waits for rows, or for the empty block of an attempt.
  /// - Returns: nil when the writer is closed.
  private func nextBlocks() -> [DispatchLane.Block]? {
    hub.monitor.withLock {
      while lane.isIdle, !lane.isClosed { hub.monitor.wait() }
      if lane.isIdle {
        hub.lanes.removeAll { $0 === lane }
        return nil
      }
      if isInDatabase { awaitTurn() }
      return lane.takeBlocks(now: hub.now)
    }
  }

  /// Waits for the writers of this table that have had rows before, because it refuses concurrent writes.
  /// - Precondition: called under the monitor.
  private func awaitTurn() {
    func otherTurns() -> [Int] { hub.lanes.filter { $0 !== lane && $0.role == lane.role }.compactMap { $0.turn } }
    let turn: Int = (otherTurns().max() ?? 0) + 1
    lane.turn = turn
    while otherTurns().contains(where: { $0 < turn }) { hub.monitor.wait() }
  }

  /// - Returns: the reason why some rows are not durable yet.
  private func write(_ blocks: [DispatchLane.Block]) -> ScriptError? {
    let node: PipelineNode = lane.pipelineNode
    var obstacle: ScriptError?
    func attempt(_ body: () throws -> Void) {
      do { if obstacle == nil { try body() } } catch { obstacle = ScriptError(error, at: .none) }
    }
    for case let progress? in blocks.map({ $0.receipt?.progress }) where !paused.contains(where: { $0 === progress }) {
      progress.pause()
      paused.append(progress)
    }
    if isRefused { attempt(writeWaitingRows) }
    let deadline: Int64 = hub.now + Self.holdNanosecondsMax
    for block in blocks where !block.columns.isEmpty {
      while obstacle?.cause == .writeConflict || obstacle?.isShortage == true, awaitsRoom(until: deadline) {
        obstacle = nil
        attempt(writeWaitingRows)
      }
      // The position of a later batch would make a restart skip the dropped ones.
      if hasOverflowed, block.write != nil { continue }
      ownMark?.round += 1
      let write: WriteRound? = block.write ?? ownMark.map { WriteRound(writing: $0) }
      do { try node.outputs.keep(block.columns, for: lane.target, as: write, unlessFull: obstacle) } catch {
        hasOverflowed = true
        hub.noteLoss(error, at: node)
      }
      if !isInDatabase { attempt { try block.origin.acting(writeWaitingRows) } }
    }
    attempt(writeWaitingRows)
    if !paused.isEmpty { attempt { try persistence?.makeDurable() } }
    if !paused.isEmpty, node.outputs.hasLostRows.load(ordering: .relaxed) {
      attempt { try gate?.deadLetters?.makeDurable() }
    }
    // The offsets are paused, so a release stores none, and cannot fail.
    for block in blocks { try? block.receipt?.release() }
    while obstacle == nil, !hasOverflowed, let progress = paused.popLast() { attempt(progress.resume) }
    return obstacle
  }

  /// Pauses if no more rows may wait, unless the pipeline stops.
  /// - Returns: whether it has paused.
  private func awaitsRoom(until deadline: Int64) -> Bool {
    let node: PipelineNode = lane.pipelineNode
    guard !hasOverflowed, (try? node.outputs.isFull()) == true, node.owner?.cancellation.isRequested != true else {
      return false
    }
    return hub.monitor.withLock {
      lane.turn = nil
      hub.monitor.wakeAll()
      let end: Deadline = Deadline(milliseconds: Self.holdStepMilliseconds)
      while !lane.isClosed, !end.isOver { hub.monitor.wait(until: end) }
      if isInDatabase { awaitTurn() }
      return !lane.isClosed && hub.now < deadline
    }
  }

  /// It waits for no full queue, because the worker of that queue may be waiting for room here.
  private func writeWaitingRows() throws {
    let full: PostponedWaits.Collected? = try PostponedWaits().collecting { try lane.pipelineNode.outputs.retry() }
    guard let full else { return }
    if hub.monitor.withLock({ hub.isSynchronous }) { return hub.deliverHere() }
    // The former ones are released after the monitor.
    _ = hub.monitor.withLock { exchange(&crowded, with: full.subscriptions) }
  }

  private func end(_ blocks: [DispatchLane.Block], _ obstacle: ScriptError?) {
    let node: PipelineNode = lane.pipelineNode
    let lost: ScriptError? = node.outputs.takeFailure()
    if let lost, lasting == nil { hub.notify("weir: rows for \(name) are not written: \(lost.text)") }
    lasting = lost ?? lasting
    let failure: ScriptError? = (obstacle ?? lasting).map {
      ScriptError($0.kind, "rows for \(name) are not written: \($0.text)", at: .none, cause: $0.cause)
    }
    lastError.withLock { $0 = failure?.text ?? "" }
    if let failure, obstacle != nil {
      let isExpected: Bool = failure.cause == .writeConflict
      hub.retries.noteFailure(of: part, failure.text, isExpected: isExpected, shortage: .of(failure)) { [hub, lane] in
        hub.monitor.withLock {
          if lane.isIdle, !lane.isClosed { lane.addRetry() }
          hub.monitor.wakeAll()
        }
      }
    } else if isRefused {
      hub.retries.noteSuccess(of: part)
    }
    isRefused = obstacle != nil
    var replays: [InputReplay] = []
    let checkpoint: CheckpointRun? = hub.monitor.withLock {
      for _ in blocks { lane.endBlock() }
      replays = hub.endedReplays()
      lane.turn = nil
      lane.isBlocked = obstacle != nil
      hub.noteFailure(failure, as: -node.number)
      hub.monitor.wakeAll()
      return obstacle == nil ? hub.beginCheckpoint(of: node, for: blocks.last?.origin) : nil
    }
    hub.release(replays)
    if let checkpoint { hub.perform(checkpoint, isShared: true) }
  }
}

extension StreamHub {
  /// Has each `TableWriter` try its refused rows again at once.
  /// - Precondition: called under the monitor.
  func retryWrites() {
    for lane in lanes where lane.isBlocked && !lane.isClosed { lane.addRetry() }
    monitor.wakeAll()
  }
}
