import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// The writes of one node to tables. A checkpoint commits only after all of them have succeeded and are durable.
///
///     try PipelineOutputs.write(columns, to: table) { try table.cell.rowTarget?.append(columns) }
///
/// Rows that a table refuses for a passing reason wait here, for the `RetryScheduler`. The error is thrown only when
/// the batch has passed the whole pipeline, because it would keep the batch from the other branches.
final class PipelineOutputs: @unchecked Sendable {
  // Unchecked: `lock` guards `refused`, its count and `waitingHub`.
  private struct Batch {
    let target: EmbeddedValue
    var columns: [Vector]
    let author: Principal?
    /// Has the mark of the batch; nil for none.
    let write: WriteRound?

    /// Whether the former leader of a Raft group may be writing it too. The table then has to judge it alone.
    private var mayComeTwice: Bool {
      guard let write, write.history != .none else { return false }
      return (write.journal as? PipelineJournal)?.groupDisk != nil
    }

    /// Whether one append may have the rows of both. Nobody subscribes to a table of a database.
    func joins(_ next: Batch) -> Bool {
      !mayComeTwice && target.cell.rowTarget === next.target.cell.rowTarget && target.cell.rowTarget?.segmented != nil
        && columns.elementsEqual(next.columns) { $0.scalarTag == $1.scalarTag && $0.storage == $1.storage }
    }
  }

  /// A persisted or replicated stream table, and the offset of the first row written since the last checkpoint.
  typealias Written = (table: Table, firstOffset: Int)

  private static let refusedRowsMax = 1_000_000

  private let lock = EngineLock()
  private var refused: [Batch] = []
  private var refusedRowCount = 0
  /// Set while the scheduler of this hub tries the rows again. A `TableWriter` has the attempts made on its own thread.
  private weak var waitingHub: StreamHub?
  /// Whether rows wait because a table has refused them.
  let isRefused = Atomic<Bool>(false)
  /// Whether rows of the node have failed, and will not be tried again.
  let hasLostRows = Atomic<Bool>(false)
  private let hasForgottenKeys = Atomic<Bool>(false)
  private let written = Mutex<[Written]>([])
  private let failure = Mutex<ScriptError?>(nil)
  private let hasFailure = Atomic<Bool>(false)
  /// For the results of a node outside of graphs.
  private var marks: ResultMarks?

  /// The node of the task, if it belongs to a pipeline.
  static var member: PipelineNode? {
    PipelineNode.current.value.flatMap { $0.isMember.load(ordering: .relaxed) ? $0 : nil }
  }

  /// The node of the task, if it keeps refused rows: a member, or any part of a stream graph.
  static var keeper: PipelineNode? {
    PipelineNode.current.value.flatMap { $0.owner != nil || $0.isMember.load(ordering: .relaxed) ? $0 : nil }
  }

  /// Calls `append`, which appends `columns` to `target`, unless the table has them from an earlier run.
  /// - Parameter given: those of a graph for this table.
  @inline(never)
  static func write(
    _ columns: [Vector], to target: EmbeddedValue, marks given: ResultMarks? = nil, _ append: () throws -> Void
  ) throws {
    guard let own = keeper, given != nil || target.cell.fedEngine == nil && !(target.cell.rowTarget is any NamedEngine)
    else { return try append() }
    if let earlier = given?.keeper, !earlier.outputs.isRefused.load(ordering: .relaxed) { given?.keeper = nil }
    let node: PipelineNode = given?.keeper ?? own
    let outputs: PipelineOutputs = node.outputs
    if let table = target.cell.table, table.isReplicated { outputs.noteWrite(to: table, at: table.endOffset) }
    try outputs.lock.hold {
      if own.owner == nil, outputs.marks == nil { outputs.marks = ResultMarks(own.key) }
      let marks: ResultMarks? = given ?? outputs.marks
      let write: WriteRound? = marks?.next(columns)
      if let write, try marks?.isStored(write, in: target) == true { return }
      do {
        try outputs.retry(only: target)
        if let write { try WriteRound.current.withValue(write, append) } else { try append() }
      } catch  where FailureClass(of: error, writing: target) == .passing {
        // The pipeline's own group refuses rows while its leader changes, which is no failure.
        let lease: (any GroupLease)? = node.hub.monitor.withLock { node.pipeline?.lease }
        let isOwn: Bool = target.cell.table.flatMap { lease?.replicates($0) } == true
        if !isOwn { own.outputs.postpone(ScriptError(error, at: .none)) }
        outputs.isRefused.store(true, ordering: .relaxed)
        given?.keeper = node
        let (batch, reason) = (try copies(of: columns), ScriptError(error, at: .none))
        do { try outputs.keep(batch, for: target, as: write, unlessFull: reason) } catch {
          node.hub.noteLoss(error, at: node)
        }
        outputs.waitingHub = node.hub
        node.hub.noteRefusal(reason, of: node, by: target, isExpected: isOwn || reason.cause == .writeConflict)
      }
    }
  }

  /// An engine may use its columns again for the next row.
  static func copies(of columns: [Vector]) throws -> [Vector] {
    let rows: [Int] = Array(0..<(columns.first?.count ?? 0))
    return try columns.map { try $0.gather(rows) }
  }

  func isFull() throws -> Bool {
    var count: Int = 0
    try lock.hold { count = refusedRowCount }
    return count >= Self.refusedRowsMax
  }

  /// Adds rows to those that `retry` writes.
  /// - Parameter obstacle: the reason why the earlier rows wait; nil if they have not been refused.
  /// - Throws: that reason, if too many rows wait.
  func keep(
    _ columns: [Vector], for target: EmbeddedValue, as write: WriteRound?, unlessFull obstacle: ScriptError?
  )
    throws
  {
    try lock.hold {
      if let obstacle, refusedRowCount >= Self.refusedRowsMax {
        hasLostRows.store(true, ordering: .relaxed)
        throw obstacle
      }
      refused.append(Batch(target: target, columns: columns, author: Principal.current?.copy(), write: write))
      refusedRowCount += columns.first?.count ?? 0
    }
  }

  /// Writes the waiting rows in their order. A batch that fails for a lasting reason is reported and skipped, and
  /// so are single rows that do not fit.
  func retry(only target: EmbeddedValue? = nil) throws {
    try lock.hold {
      guard !refused.isEmpty else { return }
      // The batches that go one by one: the first after a refusal, and those that have failed together.
      var singleCount: Int = isRefused.load(ordering: .relaxed) ? 1 : 0
      while let start = refused.firstIndex(where: {
        target == nil || $0.target.cell.rowTarget === target?.cell.rowTarget
      }) {
        let first: Batch = refused[start]
        let end: Int =
          singleCount > 0 ? start + 1 : start + 1 + refused[(start + 1)...].prefix(while: first.joins).count
        let last: Batch = refused[end - 1]
        var lost: [(columns: [Vector], error: ScriptError)] = []
        do {
          lost = try append(refused[start..<end]).map { ($0.columns, ScriptError($0.error, at: .none)) }
        } catch {
          let failure = ScriptError(error, at: .none)
          if [.passing, .stop(.interruption)].contains(FailureClass(of: error, writing: first.target)) {
            isRefused.store(true, ordering: .relaxed)
            throw error
          }
          guard end == start + 1 else {
            singleCount = end - start
            continue
          }
          lost = [(first.columns, failure)]
        }
        singleCount -= 1
        for batch in refused[start..<end] { refusedRowCount -= batch.columns.first?.count ?? 0 }
        refused.removeSubrange(start..<end)
        for (columns, error) in lost {
          hasLostRows.store(true, ordering: .relaxed)
          postpone(error)
          try reject(columns, of: last, reason: error.text)
        }
      }
      guard refused.isEmpty else { return }
      isRefused.store(false, ordering: .relaxed)
      waitingHub.take()?.endRefusal(of: self, isWritten: true)
    }
  }

  /// Queues dead-letter entries for rows of a batch, so that no offset passes them before they are written.
  private func reject(_ columns: [Vector], of batch: Batch, reason: String) throws {
    guard let gate = PipelineOwner.ofTask?.gate(of: batch.target), let letters = gate.deadLetters,
      let entries = try gate.entries(for: columns, reason: reason)
    else { return }
    let write: WriteRound? = batch.write?.given.map { given in
      var mark: WriteMark = given.mark
      mark.writer ^= WriteMark.key(gate.name)
      return WriteRound(writing: mark, of: batch.write)
    }
    do {
      let table: EmbeddedValue = try letters.tableForEntries()
      if let write, try ResultMarks(0).isStored(write, in: table) { return }
      refused.append(Batch(target: table, columns: entries, author: batch.author, write: write))
      refusedRowCount += entries[0].count
    } catch {
      letters.noteMissingEntries(error)
      throw error
    }
  }

  /// - Returns: the rows that the table has left out.
  private func append(_ batches: ArraySlice<Batch>) throws -> [Misfits.Group] {
    guard let first = batches.first, let table = first.target.cell.rowTarget else { return [] }
    let rows = EngineResults()
    let misfits: Misfits = Misfits()
    for batch in batches { try rows.add(batch.columns) }
    let append: () throws -> Void = {
      try misfits.collecting {
        do { try table.append(rows.columns) } catch {
          // The table may have gained a column since the rows were computed.
          _ = try table.appendWithNulls(rows.columns, after: error)
        }
      }
    }
    guard rows.rowCount > 0 else { return [] }
    if let stream = first.target.cell.table, stream.isReplicated, Self.member?.outputs === self {
      noteWrite(to: stream, at: stream.endOffset)
    }
    let attempt: () throws -> Void = { try WriteRound.acting(in: batches.last?.write, append) }
    if let author = first.author { try author.acting(attempt) } else { try attempt() }
    return misfits.groups
  }

  func discard() throws {
    try lock.hold {
      refused = []
      refusedRowCount = 0
      isRefused.store(false, ordering: .relaxed)
    }
    try endAttempts()
    _ = takeWritten()
  }

  /// Leaves the waiting rows to the next write or checkpoint, if one comes.
  func endAttempts() throws { try lock.hold { waitingHub.take()?.endRefusal(of: self, isWritten: false) } }

  func postpone(_ error: ScriptError) {
    failure.withLock { $0 = error }
    hasFailure.store(true, ordering: .releasing)
  }

  func takeFailure() -> ScriptError? {
    guard hasFailure.load(ordering: .relaxed), hasFailure.exchange(false, ordering: .acquiring) else { return nil }
    return failure.withLock { $0.take() }
  }

  func noteWrite(to table: Table, at offset: Int) {
    written.withLock { all in if !all.contains(where: { $0.table === table }) { all.append((table, offset)) } }
  }

  /// Whether a keyed table has ever known the keys of fewer rows than a replay would have written again.
  func checkKeys() -> Bool {
    for (table, firstOffset) in writtenTables where table.key != nil {
      let loaded: Int = (table.sink as? TablePersistence)?.options.preCachedRows ?? .max
      if table.endOffset - min(table.rowCount, loaded) > firstOffset {
        hasForgottenKeys.store(true, ordering: .relaxed)
      }
    }
    return hasForgottenKeys.load(ordering: .relaxed)
  }

  var writtenTables: [Written] { written.withLock { $0 } }
  func takeWritten() -> [Written] { written.withLock { exchange(&$0, with: []) } }
}
