import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The writes of one node to tables. A checkpoint commits only after all of them have succeeded and are durable.
///
///     try PipelineOutputs.write(columns, to: table) { try table.cell.rowTarget?.append(columns) }
///
/// Rows that a table refuses for a passing reason wait here. The error is thrown only when the batch has passed the
/// whole pipeline, because it would keep the batch from the other branches.
final class PipelineOutputs: @unchecked Sendable {
  // Unchecked: `lock` guards `refused`.
  private struct Batch {
    let target: EmbeddedValue
    let columns: [Vector]
    let author: Principal?
  }

  /// A persisted or replicated stream table, and the offset of the first row written since the last checkpoint.
  typealias Written = (table: Table, firstOffset: Int)

  private static let refusedRowsMax = 1_000_000

  private let lock = EngineLock()
  private var refused: [Batch] = []
  private let written = Mutex<[Written]>([])
  private let failure = Mutex<ScriptError?>(nil)

  /// The node of the task, if it belongs to a pipeline.
  static var member: PipelineNode? {
    PipelineNode.current.value.flatMap { $0.isMember.load(ordering: .relaxed) ? $0 : nil }
  }

  /// Calls `append`, which appends `columns` to `target`.
  @inline(never)
  static func write(_ columns: [Vector], to target: EmbeddedValue, _ append: () throws -> Void) throws {
    guard let node = member, target.cell.fedEngine == nil, !(target.cell.rowTarget is any NamedEngine) else {
      return try append()
    }
    let outputs: PipelineOutputs = node.outputs
    if let table = target.cell.table, table.isReplicated { outputs.noteWrite(to: table, at: table.endOffset) }
    try outputs.lock.hold {
      do {
        try outputs.retry(only: target)
        try append()
      } catch  where isPassing(error, of: target) {
        // The pipeline's own group refuses rows while its leader changes, which is no failure.
        let lease: (any GroupLease)? = node.hub.monitor.withLock { node.pipeline?.lease }
        if target.cell.table.flatMap({ lease?.replicates($0) }) != true {
          outputs.postpone(ScriptError(error, at: .none))
        }
        guard outputs.refused.reduce(0, { $0 + $1.columns[0].count }) < refusedRowsMax else {
          return node.hub.noteLoss(error, at: node)
        }
        // An engine may use its columns again for the next row.
        let copies: [Vector] = try columns.map { try $0.gather(Array(0..<$0.count)) }
        outputs.refused.append(Batch(target: target, columns: copies, author: Principal.current?.copy()))
      }
    }
  }

  /// Whether an error that has ended a call comes from the disk or another writer, so that a replay may succeed.
  static func mayHaveLostResults(_ error: any Error) -> Bool {
    [.diskFull, .systemLimit, .deviceFailure, .writeConflict].contains(ErrorCause.of(error))
  }

  /// Whether the error is one of the disk, of another writer, or of a Raft group without a majority or this leader.
  private static func isPassing(_ error: any Error, of target: EmbeddedValue) -> Bool {
    let failure = ScriptError(error, at: .none)
    return failure.kind == .io || failure.cause == .writeConflict
      || failure.kind == .value && failure.cause == nil && target.cell.table?.isReplicated == true
  }

  /// Writes the refused rows in their order. Rows that fail for a lasting reason are reported and skipped.
  func retry(only target: EmbeddedValue? = nil) throws {
    try lock.hold {
      while let index = refused.firstIndex(where: {
        target == nil || $0.target.cell.rowTarget === target?.cell.rowTarget
      }) {
        let batch: Batch = refused[index]
        let append: () throws -> Void = { _ = try batch.target.cell.rowTarget?.append(batch.columns) }
        do { if let author = batch.author { try author.acting(append) } else { try append() } } catch {
          let failure = ScriptError(error, at: .none)
          if Self.isPassing(error, of: batch.target) || failure.kind == .interrupted { throw error }
          postpone(failure)
        }
        refused.remove(at: index)
      }
    }
  }

  func discard() throws {
    try lock.hold { refused = [] }
    _ = takeWritten()
  }

  func postpone(_ error: ScriptError) { failure.withLock { $0 = error } }
  func takeFailure() -> ScriptError? { failure.withLock { $0.take() } }

  func noteWrite(to table: Table, at offset: Int) {
    written.withLock { all in if !all.contains(where: { $0.table === table }) { all.append((table, offset)) } }
  }

  var writtenTables: [Written] { written.withLock { $0 } }
  func takeWritten() -> [Written] { written.withLock { exchange(&$0, with: []) } }
}
