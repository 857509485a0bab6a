import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Merges the rows of several inputs by time, and writes them to one receiver at the end of a round.
///
///     let merger = try CopyMerger(.copies(4), columns: shape, times: [0], to: engine, named: name, in: session)
///     let output = merger.inlet(of: copy)
///
/// No input waits for another one, and nothing waits here when the pipeline is at rest.
package final class CopyMerger: @unchecked Sendable {
  // Unchecked: only rounds use the variables. The hub's monitor guards the lane, which has a block for each piece that
  // outlasts its round.

  package enum Inputs {
    /// The parallel copies before a `sync()`. Results wait until all copies have got the rows that their own
    /// copy had got, but never for later rows.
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
    let columns: [Vector]
    /// For each row, the latest time up to it. They ascend.
    let times: [Int64]
    /// Nil until it outlasts its round.
    var block: DispatchLane.Block?
    /// The last offsets that the subscriptions of its copy had got.
    var offsets: [(table: String, offset: Int)] = []
    var writtenCount: Int = 0

    init(_ columns: [Vector], _ times: [Int64]) {
      self.columns = columns
      self.times = times
    }

    var isWritten: Bool { writtenCount == times.count }
    var latest: Int64 { times[times.count - 1] }
  }

  private final class Copy {
    /// The subscriptions that feed only this copy.
    var subscriptions: [Subscription] = []
    var pieces: [Piece] = []
    /// False if its rows are sorted, which needs all of them.
    var keepsOrder: Bool = true

    var offsets: [(table: String, offset: Int)] { subscriptions.map { ($0.tableName, $0.roundOffset) } }
  }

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
  /// - Throws: `.type` for other columns.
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
    lane = DispatchLane(receiver, as: .merger(step: name), isTimed: false, rowsMax: .max, in: hub)
    lane.pipelineNode.targets = targets
    lane.pipelineNode.inputOrders = orders
    hub.monitor.withLock {
      hub.lanes.append(lane)
      lane.pipelineNode.lane = lane
      hub.pipelines.add(lane.pipelineNode)
    }
  }

  /// Whether these columns can give the times of rows.
  package static func areTimes(_ columns: [Int], of shape: TableSnapshot) -> Bool {
    (try? WindowTimes(columns, of: shape)) != nil
  }

  package func inlet(of copy: Int) -> EmbeddedValue { EmbeddedValue(Inlet(self, copy).copiedForAssignment()) }

  /// The merger of which a value is an inlet.
  package static func of(_ value: EmbeddedValue) -> CopyMerger? { (value.cell.rowTarget as? Inlet)?.merger }

  /// Finds the subscriptions of each copy. Those before the `parallelize` feed all copies in one round.
  /// - Precondition: called under the monitor.
  func findQueues() {
    guard orders.isEmpty, !lane.isClosed else { return }
    for edge in hub.dataflow.edges(to: lane.pipelineNode) {
      guard let copy = edge.target.port.map({ copies[$0] }) else { continue }
      let earlier: [PipelineNode] =
        edge.sender.isQueue ? [] : hub.dataflow.ancestors(of: [edge.sender], passesQueues: false)
      for node in [edge.sender] + earlier where node.owner === lane.pipelineNode.owner {
        if let source = node.subscription, !copy.subscriptions.contains(where: { $0 === source }) {
          copy.subscriptions.append(source)
        }
      }
    }
    // The pieces that a journal has left.
    for copy in copies { for piece in copy.pieces { piece.offsets = copy.offsets } }
  }

  /// Has the rows of all copies written. From then on, rows do not wait for a replay.
  package func drain() {
    hub.monitor.withLock { isDraining = true }
    lane.pipelineNode.owner?.rounds.passHeldRows()
  }

  package func close() {
    // The queues refer to the merger through their engines. They are released after the monitor.
    _ = hub.monitor.withLock { () -> [[Subscription]] in
      hub.pipelines.remove(lane.pipelineNode)
      hub.replays.removeAll { $0.node === lane.pipelineNode }
      hub.lanes.removeAll { $0 === lane }
      lane.isClosed = true
      return copies.map { exchange(&$0.subscriptions, with: []) }
    }
  }

  /// Notes a decision as one of the merger, whichever step has called it.
  private func noting(_ decide: () -> [Int64]) -> [Int64] {
    PipelineNode.current.withValue(lane.pipelineNode) { WriteRound.noting(.merge) { hub.monitor.withLock(decide) } }
  }

  /// Whether the graph repeats a round that has not come so far. Its rows then wait for the subscriptions.
  private var isStarting: Bool { lane.pipelineNode.owner?.rounds.holdsSubscriptions == true }

  private func add(_ columns: [Vector], from index: Int) throws -> Int {
    if !orders.isEmpty, pieces.isEmpty, noting({ isBehind || isStarting ? [1] : [] }).isEmpty {
      return try writer?.append(columns) ?? 0
    }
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
    let piece: Piece = Piece(rows.columns, latest)
    let copy: Copy = copies[index]
    // The results of a timer wait for no other copy.
    if EngineLock.cancellationOfClock.value == nil { piece.offsets = hub.monitor.withLock { copy.offsets } }
    if !orders.isEmpty, copy.keepsOrder { orders[index].note([piece.latest], input: 0) }
    copy.pieces.append(piece)
    pieces.append(piece)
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

  // MARK: The end of a round

  var holdsRows: Bool { !pieces.isEmpty }

  /// Writes the rows that need not wait, and keeps the pipeline from coming to rest while others do.
  func passRows() throws {
    guard holdsRows else { return }
    let due: [Int64] = noting {
      isStarting ? [] : (orders.isEmpty ? dueTime() : dueTimeOfBranches()).map { [$0] } ?? []
    }
    guard !isAbandoned else {
      hub.noteLoss(KernelError(.interrupted, "its graph has stopped during a replay"), at: lane.pipelineNode)
      return dropRows()
    }
    defer {
      let new: [Piece] = pieces.reversed().prefix { $0.block == nil }.reversed()
      for piece in new { piece.block = DispatchLane.Block(columns: [], start: 0, origin: RowOrigin.current) }
      if !new.isEmpty {
        hub.deliver(new.compactMap(\.block).map { ($0, lane) }) { _ = lane.takeBlocks(now: lane.busySince ?? hub.now) }
      }
    }
    if let bound = due.first { try write(through: bound) }
  }

  /// Leaves the rows that wait to the next start.
  func dropRows() {
    for copy in copies { copy.pieces = [] }
    let blocks: [DispatchLane.Block] = exchange(&pieces, with: []).compactMap(\.block)
    for block in blocks { block.receipt?.progress.pause() }
    // The offsets are paused, so a release stores none, and cannot fail.
    try? end(blocks)
  }

  private func end(_ blocks: [DispatchLane.Block]) throws {
    guard !blocks.isEmpty else { return }
    hub.monitor.withLock {
      for _ in blocks { lane.endBlock() }
      hub.monitor.wakeAll()
    }
    for case let receipt? in blocks.map(\.receipt) {
      // The writer holds each offset back until the rows are durable.
      if let writer {
        SubscriptionProgress.Receipt.current.withValue(receipt) { hub.deliver([], since: 0, to: writer.lane) }
      }
      try receipt.release()
    }
  }

  /// The time up to which rows are written now; nil if all have to wait.
  private func dueTime() -> Int64? {
    guard !lane.isClosed else { return .max }
    var bound: Int64?
    // No copy has further rows before these, unless they would be late without the other copies too.
    if copies.allSatisfy({ !$0.pieces.isEmpty }) {
      bound = copies.reduce(Int64.max) { min($0, $1.pieces.reduce(.min) { max($0, $1.latest) }) }
    }
    guard isDraining || !hub.replays.contains(where: { $0.lanes.contains { $0 === lane } }) else { return bound }
    for copy in copies {
      for piece in copy.pieces {
        guard piece.offsets.allSatisfy(isHandled) else { break }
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
        $0.tableName != table || $0.roundOffset >= offset || !$0.isActive || $0.pipelineNode.isHeld
          || $0.sourceFailure != nil
      }
    }
  }

  private func write(through bound: Int64) throws {
    var parts: [[Vector]] = []
    var keys: [Int64] = []
    for copy in copies {
      var latest: Int64 = .min
      for piece in copy.pieces {
        let start: Int = piece.writtenCount
        let end: Int = piece.times[start...].firstIndex { $0 > bound } ?? piece.times.count
        for row in start..<end { keys.append(max(latest, piece.times[row])) }
        if end > start { parts.append(piece.columns.map { $0.slice(start, end - start) }) }
        piece.writtenCount = end
        guard copy.keepsOrder else { continue }
        latest = max(latest, piece.latest)
        if !piece.isWritten { break }
      }
    }
    let origin: RowOrigin? = pieces[0].block == nil ? nil : hub.monitor.withLock { lane.jointOrigin() }
    for copy in copies { copy.pieces.removeFirst(copy.pieces.prefix { $0.isWritten }.count) }
    let writtenCount: Int = pieces.prefix { $0.isWritten }.count
    let ended: [DispatchLane.Block] = pieces[..<writtenCount].compactMap(\.block)
    pieces.removeFirst(writtenCount)
    let outcome: Result<Void, any Error> = Result {
      let merged: EngineResults = EngineResults()
      for part in parts { try merged.add(part) }
      guard merged.rowCount > 0 else { return }
      let order: [Int]? = InputOrder.positions(of: keys)
      let columns: [Vector] =
        try order.map { order in try merged.columns.map { try $0.gather(order) } } ?? merged.columns
      _ = try origin.acting { try lane.target.cell.rowTarget?.append(columns) }
    }
    try end(ended)
    try outcome.get()
  }
}
