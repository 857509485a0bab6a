import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Keeps the rows of a stream table on disk: the sink of its changes.
final class TablePersistence: ChangeSink, RowLog, PositionedTable {
  let name: String
  let options: PersistenceOptions
  let files: StreamFiles
  /// Nil for a table whose appends return when their rows are written.
  let queue: WriteQueue?
  /// Threads whose rows wait for the disk bring them there together.
  private let appends: AppendQueue?
  /// They include the rows in the queue.
  private let positions: Mutex<WritePositions>
  let retainedCache: RetainedCache = RetainedCache()
  /// The steps that an acknowledgement waits for; nil for one that the options do not ask for.
  private let writing: LogFlush?
  private let syncing: LogFlush?

  init(_ name: String, _ options: PersistenceOptions, _ files: StreamFiles, _ queue: WriteQueue?) {
    (self.name, self.options, self.files, self.queue) = (name, options, files, queue)
    positions = Mutex(files.writtenPositions)
    appends = !options.isAsynchronous && options.syncsWrites ? AppendQueue() : nil
    writing = options.delaysAnswers && queue != nil ? LogFlush { [weak queue] in try queue?.writeRows() } : nil
    syncing = options.delaysAnswers && options.syncsSoon ? LogFlush { [weak files] in try files?.sync() } : nil
  }

  var isDurable: Bool { true }
  var version: Int { 0 }
  var target: StoredTarget { StoredTarget(files) }
  /// The rows of a pipeline go alone, because they have a mark.
  var waiting: AppendQueue? { appends != nil && WriteRound.ofTask == nil ? appends : nil }

  func position(of writer: UInt64) -> WritePosition? { positions.withLock { $0[writer] } }

  func willChange() throws {
    guard queue == nil else { return }
    try WriteRound.ofTask?.awaitJournal()
    try files.makeRoom()
  }

  func admit(_ step: inout TableStep) throws -> Bool {
    guard let round = WriteRound.ofTask, step.operation.isInsert else { return true }
    step.mark = try mark(in: round, adding: step.addedRows)
    return step.mark != nil
  }

  /// - Returns: nil for rows that it has from an earlier run.
  private func mark(in round: WriteRound, adding rows: @autoclosure () -> [Vector]?) throws -> WriteMark? {
    let mark: WriteMark = try round.mark(for: self, adding: rows(), queue == nil ? .atCommit : .afterQueue)
    // The pipeline has looked at the position for a mark that it gives.
    return round.given == nil && round.repeats(mark, in: positions.withLock { $0 }) ? nil : mark
  }

  static func commit(_ steps: [TableStep]) throws {
    for step in steps {
      guard let persistence = step.table.sink as? TablePersistence else { continue }
      PipelineOutputs.member?.outputs.noteWrite(to: step.table, at: step.next.firstOffset + step.firstAdded)
      if case .addColumn = step.operation { try persistence.files.widen(to: step.next) }
      guard let rows = MessageBlock(addedBy: step) else { continue }
      try persistence.write(rows, marks: step.mark.map { [$0] } ?? [], keeping: step.next.firstOffset)
    }
  }

  var rowLog: (any RowLog)? { self }

  func commit(_ rows: RowChanges, of table: Table, keeping offset: Int) throws -> Bool {
    var marks: [WriteMark] = []
    if let round = WriteRound.ofTask {
      guard let mark = try mark(in: round, adding: rows.added) else { return false }
      marks = [mark]
    }
    PipelineOutputs.member?.outputs.noteWrite(to: table, at: rows.firstAdded)
    try write(MessageBlock(rows), marks: marks, keeping: offset)
    return true
  }

  var readsNewRows: Bool { queue != nil }

  func grow(_ table: Table, by append: () throws -> AddedRows?) throws -> Bool {
    // The rows of a pipeline need a mark.
    guard let queue, WriteRound.ofTask == nil, PipelineOutputs.member == nil else { return false }
    try queue.add(to: table, by: append)
    noteUnacknowledgedRows()
    return true
  }

  /// Whether the rows before an offset would outlive a power failure.
  func isDurable(before offset: Int) -> Bool { offset <= files.syncedOffset }

  /// Returns when the rows before an offset, or else all that were appended so far, would outlive a power failure.
  /// Concurrent callers share a sync, and appends go on meanwhile.
  /// - Throws: `.io`, `.interrupted`
  func makeDurable(before offset: Int = .max) throws {
    try queue?.writeRows(before: offset)
    try files.sync(before: offset)
  }

  func deferredChange(of table: Table, before: Savepoint) throws -> any DeferredChange {
    PipelineOutputs.member?.outputs.noteWrite(to: table, at: before.endOffset)
    return PendingRows(of: table, self)
  }

  /// - Parameter offset: that of the first row that stays in memory. The rows before it are written when this returns.
  /// - Throws: `.io`, `.interrupted`; then the rows are not written, and will not be.
  fileprivate func write(_ rows: MessageBlock, marks: [WriteMark], keeping offset: Int) throws {
    let round: WriteRound? = marks.isEmpty ? nil : WriteRound.ofTask
    let journal: PipelineJournal? = round?.journal.map { unsafeDowncast($0 as AnyObject, to: PipelineJournal.self) }
    if let queue {
      let entry: Int = round?.neededEntry ?? 0
      journal?.noteQueued(in: self)
      try queue.add(
        QueuedBlock(rows: WaitingRows(rows), marks: marks, round: round, journal: journal, entry: entry),
        keeping: offset)
      journal?.want(entry)
    } else {
      var added: WritePositions = WritePositions()
      for mark in marks { added.add(mark) }
      try files.append(rows, with: added)
      journal?.noteUnsynced(files) { [files] in try files.sync() }
    }
    if !marks.isEmpty { positions.withLock { all in for mark in marks { all.add(mark) } } }
    if journal == nil { noteUnacknowledgedRows() }
  }

  private func noteUnacknowledgedRows() {
    guard let writes = SessionWrites.current else { return }
    if let writing { writes.note(write: writing) }
    if let syncing { writes.note(sync: syncing) }
  }
}

extension TablePersistence: RetainingSink {
  var showsRetainedRows: Bool { options.showsRetainedRows }
  var keepsFirstRow: Bool { options.preCachedRows == nil }

  var firstRetainedOffset: Int {
    max(files.offsets.lowerBound, options.preCachedRows.map { files.firstNewOffset - $0 } ?? 0)
  }

  /// `write` waits for the queue before rows leave the memory, but a transaction reads its table before it writes.
  var purgeLimit: Int { queue != nil && !TableTransaction.isRunning ? .max : files.offsets.upperBound }

  func columns(at offsets: Range<Int>) throws -> [Vector] {
    guard let rows = try files.rows(from: offsets.lowerBound, rowsWanted: offsets.count)?.clamped(to: offsets),
      rows.offsets == offsets
    else { throw MessageBlock.gone(offsets.lowerBound, first: offsets.upperBound) }
    return rows.columns
  }
}

/// The rows that a transaction adds to a persisted stream table. They are written at its end.
private final class PendingRows: DeferredChange {
  private let table: Table
  private let persistence: TablePersistence
  private var blocks: [MessageBlock] = []
  private var marks: [WriteMark] = []

  init(of table: Table, _ persistence: TablePersistence) { (self.table, self.persistence) = (table, persistence) }

  func add(_ step: TableStep) throws {
    guard step.operation.isInsert else {
      throw KernelError.unsupported("the columns of a persisted stream table cannot be changed in a `transaction`")
    }
    if let rows = MessageBlock(addedBy: step) { blocks.append(rows) }
    if let mark = step.mark { marks.append(mark) }
  }

  func forget() {
    let end = table.endOffset
    blocks.removeAll { $0.offsets.lowerBound >= end }
  }

  static func commit(_ changes: [any DeferredChange]) throws {
    let changes = changes.compactMap { $0 as? PendingRows }.filter { !$0.blocks.isEmpty }
    // Their logs cannot take the rows of all, or of none.
    guard changes.count <= 1 else {
      throw KernelError.unsupported("a `transaction` cannot add rows to several persisted stream tables")
    }
    for change in changes {
      try change.persistence.write(
        try MessageBlock.joined(change.blocks), marks: change.marks, keeping: change.table.memorySnapshot.firstOffset)
    }
  }
}

extension MessageBlock {
  /// Nil for a change that adds no rows.
  init?(addedBy step: TableStep) {
    let (first, next) = (step.firstAdded, step.next)
    guard next.rowCount > first else { return nil }
    self.init(
      names: next.names, columns: next.columns.map { $0.slice(first, next.rowCount - first) },
      offsets: next.firstOffset + first..<next.firstOffset + next.rowCount)
  }
}

extension Table {
  /// Rows of a persisted stream table that have left its memory, one vector per column.
  /// - Returns: nil for a table that is not persisted, or when the row is gone.
  /// - Throws: `.io`
  package func rowsOnDisk(from offset: Int, rowsMax: Int) throws -> [Vector]? {
    guard let files = (sink as? TablePersistence)?.files, files.offsets.contains(offset) else { return nil }
    return try files.rows(from: offset, rowsWanted: rowsMax)?.columns
  }

  /// Returns when the rows of a persisted stream table are on its disk, also with `asynWrite`.
  /// - Throws: `.io`, `.interrupted`
  package func makeRowsDurable() throws { try (sink as? TablePersistence)?.makeDurable() }

  /// Nil for a table without rows on disk.
  package var firstOffsetOnDisk: Int? {
    guard let offsets = (sink as? TablePersistence)?.files.offsets, !offsets.isEmpty else { return nil }
    return offsets.lowerBound
  }
}
