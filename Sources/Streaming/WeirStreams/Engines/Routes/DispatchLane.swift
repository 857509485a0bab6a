import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// The way of rows to one receiver: a queue, and a thread that takes rows out of it.
final class DispatchLane: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor of the hub.
  struct Block {
    let columns: [Vector]
    /// When the engine got the rows, on the monotonic clock.
    let start: Int64
    let origin: RowOrigin?
    /// Has the mark of the rows, for a writer.
    var write: WriteRound?
    let lineage: RowLineage? = RowLineage.ofTask.value
    let receipt: SubscriptionProgress.Receipt? = SubscriptionProgress.Receipt.current.value?.retained()
  }

  /// The part that fills the lane, with the name that its messages have.
  enum Role: Equatable {
    case dispatch(engine: String)
    case writer(table: String)
    case merger(step: String)

    /// The receiver, as the subject of a message.
    var receiver: String {
      switch self {
      case .dispatch(let name), .merger(let name): "a receiver of the engine \(name)"
      case .writer(let table): "the writer of \(table)"
      }
    }
  }

  let role: Role
  let target: EmbeddedValue
  let pipelineNode: PipelineNode
  /// The creator of the engine, whose rights apply on the thread of the lane.
  private let author = Principal.current?.copy()
  /// Adds the microseconds that the rows took, and the moment at which they are written.
  private let isTimed: Bool
  let rowsMax: Int
  /// Stops the metrics of a receiving engine when the site or the graph ends, or a wait for them is interrupted.
  let cancellation: Cancellation = Cancellation()
  let shortageWait: ShortageWait
  private var blocks: [Block] = []
  private(set) var rowCount = 0
  /// The rows of the last block that `takeBlock` has returned.
  private(set) var takenRowCount: Int = 0
  var isClosed = false
  var isOfWriter: Bool { if case .writer = role { true } else { false } }
  var isOfMerger: Bool { if case .merger = role { true } else { false } }
  /// The arrival number of each block that has not ended. The blocks of one dispatched batch have the same one.
  private var arrivals: ArraySlice<Int> = []
  /// The arrival number of the last block that `takeBlock` has returned.
  private(set) var lastBegun = 0
  /// Whether its writer has rows that the table has refused.
  var isBlocked = false
  /// Its writer's position among those that have rows for a table of a database; nil while it has none.
  var turn: Int?
  /// The number of the last block from a member of a pipeline; -1 for none.
  private var lastInnerBlock = -1
  var failureCount = 0
  /// Since when rows are being written; nil while none are.
  private(set) var busySince: Int64?
  private var task: TaskID?
  /// By the numbers of the blocks, which count from 0.
  private var origins = PendingOrigins()
  private var (addedCount, writtenCount) = (0, 0)

  init(_ target: EmbeddedValue, as role: Role, isTimed: Bool, rowsMax: Int, in hub: StreamHub) {
    pipelineNode = PipelineNode(hub, named: role.receiver)
    shortageWait = hub.makeShortageWait(for: role.receiver, cancellation)
    (self.target, self.role, self.isTimed, self.rowsMax) = (target, role, isTimed, rowsMax)
  }

  var isIdle: Bool { arrivals.isEmpty }
  /// The arrival number of the oldest block that has not ended; `Int.max` for none.
  var firstUnfinished: Int { arrivals.first ?? .max }
  /// Whether a checkpoint need not wait for it. A writer also has rows of subscriptions outside the pipeline.
  var isAtRest: Bool { isOfWriter ? writtenCount > lastInnerBlock : isIdle }
  var isThisTask: Bool { task == TaskID.current }

  func hasRows(of owner: RowOrigin) -> Bool { origins.positions(of: owner) != nil }

  func begin() { task = TaskID.current }

  /// The origin of all blocks that have not ended.
  func jointOrigin() -> RowOrigin? { origins.origin(before: addedCount) }

  func add(_ block: Block, arrival: Int) {
    arrivals.append(arrival)
    origins.add(block.origin, at: addedCount)
    if isOfWriter, PipelineOutputs.member != nil { lastInnerBlock = addedCount }
    addedCount += 1
    blocks.append(block)
    rowCount += block.columns.first?.count ?? 0
  }

  /// - Returns: nil when no rows wait.
  func takeBlock(now: Int64) -> Block? {
    guard !blocks.isEmpty else { return nil }
    let block = blocks.removeFirst()
    lastBegun = firstUnfinished
    takenRowCount = block.columns.first?.count ?? 0
    rowCount -= takenRowCount
    busySince = now
    return block
  }

  /// Adds a block without columns, for which a writer tries its refused rows again.
  func addRetry() { add(Block(columns: [], start: 0, origin: nil), arrival: pipelineNode.hub.nextArrival()) }

  /// Takes all blocks. Each needs a call of `endBlock`.
  func takeBlocks(now: Int64) -> [Block] {
    rowCount = 0
    busySince = now
    return exchange(&blocks, with: [])
  }

  func endBlock() {
    busySince = nil
    arrivals.removeFirst()
    writtenCount += 1
    origins.remove(before: writtenCount)
  }

  /// Writes rows with the lineage and the receipt of a block. Called without the monitor.
  func write(_ rows: [Vector], as block: Block, _ clock: any Clock) throws {
    let outer: RowLineage? = RowLineage.ofTask.value
    RowLineage.ofTask.value = block.lineage
    defer { RowLineage.ofTask.value = outer }
    var columns = rows
    if isTimed {
      let count = columns.first?.count ?? 0
      let elapsed = (clock.monotonicNanoseconds() - block.start) / 1000
      columns.append(try Vector.repeating(.integer(elapsed, .long), count: count))
      columns.append(try Vector.repeating(.integer(clock.localNanoseconds(), .nanotimestamp), count: count))
    }
    SubscriptionProgress.Receipt.current.value = block.receipt
    defer { SubscriptionProgress.Receipt.current.value = nil }
    let append = { [target] in
      try PipelineOutputs.write(columns, to: target) { _ = try target.cell.rowTarget?.append(columns) }
    }
    try PipelineNode.current.withValue(pipelineNode) {
      let watched = { try self.target.cell.fedEngine == nil ? append() : self.cancellation.watching(append) }
      if let author { try author.acting(watched) } else { try watched() }
    }
    if let refusal = pipelineNode.outputs.takeFailure() { throw refusal }
  }
}

extension StreamHub {
  /// Starts the thread of a receiver.
  /// - Throws: `.io` when the system refuses it.
  func start(_ lane: DispatchLane) throws {
    monitor.withLock { lanes.append(lane) }
    do {
      _ = try host.threads.start(name: "weir dispatch", stackBytes: sessionStackBytes) { [self] in
        monitor.withLock { lane.begin() }
        while let block = nextBlock(of: lane) {
          write(ending: [block], of: lane, for: block.origin) {
            try lane.shortageWait.covering { try lane.write(block.columns, as: block, host.clock) }
          }
        }
      }
    } catch {
      close([lane])
      throw KernelError(.io, "a thread for \(lane.role.receiver) cannot be started: \(error)")
    }
  }

  func close(_ closed: [DispatchLane]) {
    monitor.withLock {
      for lane in closed { lane.isClosed = true }
      lanes.removeAll { $0.isClosed && $0.isIdle }
      monitor.wakeAll()
    }
  }

  /// Waits for the blocks that dispatch engines are writing to a dropped engine. An interruption stops its metrics.
  func awaitLanes(into engine: StreamEngine) throws {
    guard !StreamHub.isInsideNode else { return }
    let busy: [(lane: DispatchLane, start: Int64)] = monitor.withLock {
      lanes.compactMap { lane in
        guard let start = lane.busySince, lane.target.cell.fedEngine === engine else { return nil }
        return (lane, start)
      }
    }
    do { try wait(looksAtClock: false) { busy.allSatisfy { $0.lane.busySince != $0.start } } } catch {
      var lostCount: Int = 0
      monitor.withLock {
        for (lane, start) in busy where lane.busySince == start {
          lostCount += lane.takenRowCount + lane.rowCount
          lane.cancellation.request()
        }
      }
      if lostCount > 0 { notifyStop(of: "the engine \(engine.name)", lostCount: lostCount) }
      throw error
    }
  }

  func deliver(_ columns: [Vector], since start: Int64, to lane: DispatchLane) {
    deliver([(DispatchLane.Block(columns: columns, start: start, origin: RowOrigin.current), lane)])
  }

  /// Queues the parts of one batch in one step.
  /// - Parameter didAdd: called under the monitor.
  @inline(never)
  func deliver(_ parts: [(block: DispatchLane.Block, lane: DispatchLane)], didAdd: () -> Void = {}) {
    var full: [DispatchLane] = []
    monitor.withLock {
      let arrival: Int = nextArrival()
      for (block, lane) in parts {
        lane.add(block, arrival: arrival)
        if lane.rowCount >= lane.rowsMax { full.append(lane) }
      }
      didAdd()
      monitor.wakeAll()
    }
    for lane in full { PostponedWaits.postpone { [self] in waitForRoom(of: lane) } }
  }

  /// Lets the thread that brings rows wait while the queue is full, unless the rows come from its own receiver.
  private func waitForRoom(of lane: DispatchLane) {
    monitor.withLock {
      // A writer waits for nobody and a merger only for later steps, so other lanes may wait for them.
      let isSafe: Bool = lane.isOfWriter || lane.isOfMerger && !lane.isThisTask
      guard !lanes.contains(where: { $0.isThisTask && ($0.isOfWriter || !isSafe) }) else { return }
      while lane.rowCount >= lane.rowsMax, !lane.isClosed {
        // The rows are there already: a statement that is to stop hears of it at its next step.
        do { try monitor.waitInterruptibly(for: lane.role.receiver) } catch { return }
      }
    }
  }

  /// Waits for rows.
  /// - Returns: nil when the engine is gone and all rows are written.
  private func nextBlock(of lane: DispatchLane) -> DispatchLane.Block? {
    monitor.withLock {
      while true {
        if let block = lane.takeBlock(now: now) { return block }
        if lane.isClosed {
          lanes.removeAll { $0 === lane }
          return nil
        }
        monitor.wait()
      }
    }
  }

  /// Runs a write of a lane, and then ends its oldest blocks.
  @inline(never)
  func write(
    ending blocks: [DispatchLane.Block], of lane: DispatchLane, for origin: RowOrigin?, _ body: () throws -> Void
  ) {
    var failure: ScriptError?
    let misfits: Misfits = Misfits()
    do {
      try misfits.collecting { try origin.acting(body) }
      if let (_, error) = misfits.take() { throw error }
    } catch {
      failure = ScriptError(error, at: .none)
      // No replay needs the rows of a dropped engine.
      let isDropped: Bool = lane.target.cell.fedEngine.map { $0.board.own($0.name) !== $0 } ?? false
      if FailureClass(of: error) == .stop(.interruption), !isDropped {
        noteIncompleteBatch(error, at: lane.pipelineNode)
      }
    }
    for block in blocks {
      if let failure { holdProgress(after: failure, at: lane.pipelineNode, block.receipt?.progress) }
      do { try block.receipt?.release() } catch { failure = failure ?? ScriptError(error, at: .none) }
    }
    var ended: [InputReplay] = []
    let (isFirst, checkpoint) = monitor.withLock {
      for _ in blocks { lane.endBlock() }
      ended = endedReplays()
      monitor.wakeAll()
      if let failure {
        lane.failureCount += 1
        warnReaders(ofFailed: lane.role.receiver, failure, for: origin)
        let times = lane.failureCount == 1 ? "once" : "\(lane.failureCount) times"
        let text = "\(lane.role.receiver) failed \(times), at last with: \(failure.text)"
        noteFailure(ScriptError(failure.kind, text, at: .none, cause: failure.cause), as: -lane.pipelineNode.number)
      }
      return (lane.failureCount == 1, beginCheckpoint(of: lane.pipelineNode, for: origin))
    }
    release(ended)
    if let checkpoint { perform(checkpoint, isShared: true) }
    if let failure, isFirst { notify("weir: \(lane.role.receiver) failed: \(failure.text)") }
  }
}
