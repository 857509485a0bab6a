import WeirHost
import WeirRuntime
import WeirTables

/// Merges the rows of several inputs by time, and writes them to one receiver on a thread of its own.
///
///     let merger = try CopyMerger(.copies(4), columns: shape, times: [0], to: engine, named: name, in: session)
///     let output = merger.inlet(of: copy)
///
/// No input waits for another one, and nothing waits here when the pipeline is at rest.
package final class CopyMerger: @unchecked Sendable {
  // Unchecked: the hub's monitor guards the variables, and only its thread uses those of a `Piece`.

  package enum Inputs {
    /// The parallel copies before a `sync()`. Results wait until all copies have finished the batches that their own
    /// copy had begun, but never for later rows.
    case copies(Int)
    /// The steps that write to one table. Their stored rows wait until the others have reached their time, and live
    /// rows pass at once.
    /// - Parameters:
    ///   - hasSourceOrder: for each step, whether its rows keep their order, so that late ones stay late.
    ///   - isSaved: whether a later start computes the rows again that wait at a stop.
    case branches(hasSourceOrder: [Bool], isSaved: Bool)
  }

  /// The output of one copy.
  final class Inlet: HeapObject, RowTarget, StreamEndpoint, @unchecked Sendable {
    // Unchecked: nothing changes.
    let merger: CopyMerger
    let copy: Int

    init(_ merger: CopyMerger, _ copy: Int) {
      self.merger = merger
      self.copy = copy
    }

    var nodeID: String { merger.receiverID }
    var kind: TableKind { .regular }
    func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
    func columnShape() -> TableSnapshot { merger.shape }
    func append(_ columns: [Vector]) throws -> Int { try merger.add(columns, from: copy) }
  }

  /// The results of one call of a copy.
  private final class Piece {
    let block: DispatchLane.Block
    /// For each row, the latest time up to it. They ascend.
    let times: [Int64]
    /// The last batch that the lanes of its copy had begun; 0 for the results of a timer.
    var batch: Int = 0
    /// The last offsets that the subscriptions of its copy had begun.
    var offsets: [(table: String, offset: Int)] = []
    var writtenCount: Int = 0

    init(_ block: DispatchLane.Block, _ times: [Int64]) {
      self.block = block
      self.times = times
    }

    var isWritten: Bool { writtenCount == times.count }
    var latest: Int64 { times[times.count - 1] }
  }

  private final class Copy {
    /// The queues whose threads run the copy.
    var lanes: [DispatchLane] = []
    var subscriptions: [Subscription] = []
    var pieces: [Piece] = []
    /// False if its rows are sorted, which needs all of them.
    var keepsOrder: Bool = true
  }

  private static let queueRowsMax: Int = 1 << 16

  let lane: DispatchLane
  private let hub: StreamHub
  private let shape: TableSnapshot
  private let times: WindowTimes
  private let receiverID: String
  private let copies: [Copy]
  /// In the order of the lane's blocks.
  private var pieces: [Piece] = []
  private var isDraining: Bool = false
  /// One for each branch; empty for copies.
  private let orders: [InputOrder]
  private let dropsRowsAtStop: Bool
  /// Set when it has dropped rows. It then drops all later ones.
  private var isAbandoned: Bool = false
  /// Nil unless a `TableWriter` gets the rows.
  package var writer: TableWriter? { lane.target.cell.rowTarget as? TableWriter }

  /// - Parameter times: one column of times or integers, or one of dates and one of times of day.
  /// - Throws: `.type` for other columns; `.io` when no thread can be started.
  package init(
    _ inputs: Inputs, columns shape: TableSnapshot, times: [Int], to receiver: EmbeddedValue, named name: String,
    in session: SessionContext
  ) throws {
    self.shape = shape
    self.times = try WindowTimes(ordering: times, of: shape)
    hub = try StreamHub.of(session)
    let targets: DataflowTargets = DataflowTargets(of: receiver.cell, in: session)
    receiverID = targets.ids(in: session).first ?? ""
    switch inputs {
    case .copies(let count):
      copies = (0..<count).map { _ in Copy() }
      orders = []
      dropsRowsAtStop = false
    case .branches(let hasSourceOrder, let isSaved):
      copies = hasSourceOrder.map { _ in Copy() }
      for (copy, keepsOrder) in zip(copies, hasSourceOrder) { copy.keepsOrder = keepsOrder }
      orders = copies.map { _ in InputOrder() }
      dropsRowsAtStop = isSaved
    }
    lane = DispatchLane(receiver, as: .merger(step: name), isTimed: false, rowsMax: Self.queueRowsMax, in: hub)
    lane.pipelineNode.targets = targets
    lane.pipelineNode.inputOrders = orders
    hub.monitor.withLock {
      hub.lanes.append(lane)
      lane.pipelineNode.lane = lane
      hub.pipelines.add(lane.pipelineNode)
    }
    do {
      _ = try hub.host.threads.start(name: "weir merger", stackBytes: sessionStackBytes) { self.work() }
    } catch {
      close()
      throw KernelError(.io, "a thread for \(name) cannot be started: \(error)")
    }
  }

  /// Whether these columns can give the times of rows.
  package static func areTimes(_ columns: [Int], of shape: TableSnapshot) -> Bool {
    (try? WindowTimes(columns, of: shape)) != nil
  }

  package func inlet(of copy: Int) -> EmbeddedValue { EmbeddedValue(Inlet(self, copy).copiedForAssignment()) }

  /// The merger of which a value is an inlet.
  package static func of(_ value: EmbeddedValue) -> CopyMerger? { (value.cell.rowTarget as? Inlet)?.merger }

  /// Finds the lanes and subscriptions whose threads run each copy.
  /// - Precondition: called under the monitor.
  func findQueues() {
    guard orders.isEmpty, !lane.isClosed else { return }
    for edge in hub.dataflow.edges(to: lane.pipelineNode) {
      guard let copy = edge.target.port.map({ copies[$0] }) else { continue }
      let earlier: [PipelineNode] =
        edge.sender.isQueue ? [] : hub.dataflow.ancestors(of: [edge.sender], passesQueues: false)
      for node in [edge.sender] + earlier where node.owner === lane.pipelineNode.owner {
        // The lane of an earlier merger has blocks that no copy has begun.
        if let other = node.lane, !other.isOfMerger, !copy.lanes.contains(where: { $0 === other }) {
          copy.lanes.append(other)
        }
        if let source = node.subscription, !copy.subscriptions.contains(where: { $0 === source }) {
          copy.subscriptions.append(source)
        }
      }
    }
  }

  /// Waits until the rows that it has got are written.
  /// - Throws: `.interrupted`
  package func awaitRows() throws {
    let mark: Int = hub.monitor.withLock { hub.nextArrival() }
    try hub.wait(looksAtClock: true) { lane.firstUnfinished > mark }
  }

  /// Waits until the rows of all copies are written. From then on, rows do not wait for a replay.
  /// - Throws: `.interrupted`
  package func drain() throws {
    hub.monitor.withLock {
      isDraining = true
      hub.monitor.wakeAll()
    }
    try hub.wait(looksAtClock: true) { lane.isIdle && firstUnfinished == .max }
  }

  /// Ends the thread when it has written its rows.
  package func close() {
    hub.monitor.withLock {
      hub.pipelines.remove(lane.pipelineNode)
      hub.replays.removeAll { $0.node === lane.pipelineNode }
    }
    hub.close([lane])
  }

  private func add(_ columns: [Vector], from index: Int) throws -> Int {
    if !orders.isEmpty, hub.monitor.withLock({ lane.isIdle && !isBehind }) { return try writer?.append(columns) ?? 0 }
    guard columns.first?.isEmpty == false else { return 0 }
    var rows: TableSnapshot = shape
    let misfits: Misfits = Misfits()
    do { rows.columns = try misfits.collecting { try converted(columns) } } catch let error as KernelError
      where !orders.isEmpty && error.kind != .memory
    {
      // The writer reports rows that do not fit its table, as in a live feed.
      return try writer?.append(columns) ?? 0
    }
    for group in misfits.groups { try writer?.append(group.columns) }
    let rowCount: Int = rows.columns[0].count
    guard rowCount > 0 else { return 0 }
    rows.rowCount = rowCount
    var latest: [Int64] = Array(repeating: 0, count: rowCount)
    times.read(rows, into: &latest)
    if !copies[index].keepsOrder, let positions = InputOrder.positions(of: latest) {
      rows.columns = try rows.columns.map { try $0.gather(positions) }
      latest = positions.map { latest[$0] }
    }
    for row in 1..<rowCount { latest[row] = max(latest[row], latest[row - 1]) }
    let piece: Piece = Piece(DispatchLane.Block(columns: rows.columns, start: 0, origin: RowOrigin.current), latest)
    let isTimer: Bool = EngineLock.cancellationOfClock.value != nil
    hub.deliver([(piece.block, lane)]) {
      if let feeder = PipelineOutputs.member { hub.pipelines.link(feeder, to: lane.pipelineNode) }
      let copy: Copy = copies[index]
      if !isTimer {
        piece.batch = copy.lanes.reduce(0) { max($0, $1.lastBegun) }
        piece.offsets = copy.subscriptions.map { ($0.tableName, $0.begunOffset) }
      }
      if !orders.isEmpty, copy.keepsOrder { orders[index].note([piece.latest], input: 0) }
      copy.pieces.append(piece)
      pieces.append(piece)
      checkInvariants()
    }
    return rowCount
  }

  private func converted(_ columns: [Vector]) throws -> [Vector] {
    guard columns.count == shape.columns.count else {
      throw Table.wrongColumnCount(.regular, columns.count, expected: shape.names)
    }
    return try StreamEngine.converted(try PipelineOutputs.copies(of: columns), for: shape)
  }

  /// Whether a branch may still get stored rows.
  private var isBehind: Bool { orders.contains { !$0.behind.isEmpty } }

  /// The lane is not at rest while pieces wait, each piece is in one copy at most, and its rows have ascending times.
  private func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      let queued: Int = copies.reduce(0) { $0 + $1.pieces.count }
      precondition(queued <= pieces.count, "the copies have \(queued) of \(pieces.count) pieces")
      precondition(pieces.isEmpty || !lane.isIdle, "a checkpoint would pass the rows of a merger")
      for piece in [pieces.first, pieces.last].compactMap(\.self) {
        precondition(piece.block.columns.allSatisfy { $0.count == piece.times.count }, "a piece lacks times")
        precondition(piece.times[0] <= piece.latest, "the times of a piece descend")
      }
    #endif
  }

  // MARK: Its thread

  private func work() {
    hub.monitor.withLock { lane.begin() }
    while true {
      var bound: Int64?
      var waiting: [[Piece]] = []
      var origin: RowOrigin?
      var dropsRows: Bool = false
      let isOver: Bool = hub.monitor.withLock {
        while lane.isIdle, !lane.isClosed { hub.monitor.wait() }
        guard !lane.isIdle else { return true }
        if lane.rowCount >= lane.rowsMax { hub.monitor.wakeAll() }
        if lane.rowCount > 0 || lane.busySince == nil { _ = lane.takeBlocks(now: hub.now) }
        bound = orders.isEmpty ? dueTime() : dueTimeOfBranches()
        dropsRows = isAbandoned
        guard bound != nil else {
          hub.monitor.wait(until: Deadline(after: InputOrder.pollNanoseconds))
          return false
        }
        waiting = copies.map(\.pieces)
        origin = lane.jointOrigin()
        return false
      }
      if isOver { break }
      if let bound { write(waiting, through: bound, dropping: dropsRows, for: origin) } else { hub.advanceReplays() }
    }
    // The queues refer to the merger through their engines. They are released after the monitor.
    _ = hub.monitor.withLock { () -> [[AnyObject]] in
      hub.lanes.removeAll { $0 === lane }
      return copies.map { exchange(&$0.lanes, with: []) as [AnyObject] + exchange(&$0.subscriptions, with: []) }
    }
  }

  /// The first batch that a lane of a copy has not finished.
  private var firstUnfinished: Int { copies.reduce(.max) { $1.lanes.reduce($0) { min($0, $1.firstUnfinished) } } }

  /// The time up to which rows are written now; nil if all have to wait.
  private func dueTime() -> Int64? {
    guard !lane.isClosed else { return .max }
    var bound: Int64?
    // No copy has further rows before these, unless they would be late without the other copies too.
    if copies.allSatisfy({ !$0.pieces.isEmpty }) {
      bound = copies.reduce(Int64.max) { min($0, $1.pieces.reduce(.min) { max($0, $1.latest) }) }
    }
    guard isDraining || !hub.replays.contains(where: { $0.lanes.contains { $0 === lane } }) else { return bound }
    let unfinished: Int = firstUnfinished
    for copy in copies {
      for piece in copy.pieces {
        guard piece.batch < unfinished, piece.offsets.allSatisfy(isHandled) else { break }
        bound = max(bound ?? .min, piece.latest)
      }
    }
    return bound
  }

  /// The time that all branches with stored rows have reached; nil if no row is before it.
  private func dueTimeOfBranches() -> Int64? {
    let isCancelled: Bool = hub.replays.contains { $0.node === lane.pipelineNode && $0.isCancelled }
    // The missing rows of a branch would be late after those that wait.
    if isBehind, isCancelled || isDraining || lane.isClosed {
      isAbandoned = isAbandoned || dropsRowsAtStop
      return .max
    }
    let bound: Int64 = orders.reduce(.max) { $1.behind.isEmpty ? $0 : min($0, $1.newest(0)) }
    let isDue: Bool = copies.contains { copy in
      copy.pieces.prefix(copy.keepsOrder ? 1 : .max).contains { !$0.isWritten && $0.times[$0.writtenCount] <= bound }
    }
    return isDue ? bound : nil
  }

  /// Whether the subscriptions of all copies have passed an offset, or cannot go on.
  private func isHandled(_ table: String, upTo offset: Int) -> Bool {
    copies.allSatisfy { copy in
      copy.subscriptions.allSatisfy {
        $0.tableName != table || $0.progress.handled >= offset || !$0.isActive || $0.pipelineNode.isHeld
          || $0.sourceFailure != nil || !$0.isBusy && $0.begunOffset >= offset
      }
    }
  }

  private func write(_ waiting: [[Piece]], through bound: Int64, dropping dropsRows: Bool, for origin: RowOrigin?) {
    var parts: [[Vector]] = []
    var keys: [Int64] = []
    for (queue, copy) in zip(waiting, copies) {
      var latest: Int64 = .min
      for piece in queue {
        let start: Int = piece.writtenCount
        let end: Int = piece.times[start...].firstIndex { $0 > bound } ?? piece.times.count
        for row in start..<end { keys.append(max(latest, piece.times[row])) }
        if end > start { parts.append(piece.block.columns.map { $0.slice(start, end - start) }) }
        piece.writtenCount = end
        guard copy.keepsOrder else { continue }
        latest = max(latest, piece.latest)
        if !piece.isWritten { break }
      }
    }
    var oldest: DispatchLane.Block?
    let ended: [DispatchLane.Block] = hub.monitor.withLock {
      oldest = pieces.first?.block
      for copy in copies { copy.pieces.removeFirst(copy.pieces.prefix { $0.isWritten }.count) }
      let written: [DispatchLane.Block] = pieces.prefix { $0.isWritten }.map(\.block)
      pieces.removeFirst(written.count)
      checkInvariants()
      return written
    }
    hub.write(ending: ended, of: lane, for: origin) {
      guard !dropsRows else {
        for block in ended { block.receipt?.progress.pause() }
        return hub.noteLoss(KernelError(.interrupted, "its graph has stopped during a replay"), at: lane.pipelineNode)
      }
      // The writer holds each offset back until the rows are durable.
      defer {
        for case let receipt? in ended.dropFirst().map(\.receipt) {
          guard let writer else { break }
          SubscriptionProgress.Receipt.current.withValue(receipt) { hub.deliver([], since: 0, to: writer.lane) }
        }
      }
      let merged: EngineResults = EngineResults()
      for part in parts { try merged.add(part) }
      let order: [Int]? = InputOrder.positions(of: keys)
      let columns: [Vector] =
        try order.map { order in try merged.columns.map { try $0.gather(order) } } ?? merged.columns
      if let oldest { try lane.write(columns, as: oldest, hub.host.clock) }
    }
  }
}
