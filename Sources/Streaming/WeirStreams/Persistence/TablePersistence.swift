import WeirRuntime
import WeirTables

/// Keeps the rows of a stream table on disk: the sink of its changes.
final class TablePersistence: ChangeSink, RowLog {
  let name: String
  let options: PersistenceOptions
  let files: StreamFiles
  /// Nil for a table whose appends return when their rows are written.
  let queue: WriteQueue?
  /// Threads whose rows wait for the disk bring them there together.
  let waiting: AppendQueue?
  /// The most rows that a restart brings back into memory; nil for all.
  let loadedRows: Int?
  /// The steps that an acknowledgement waits for; nil for one that the options do not ask for.
  private let writing: LogFlush?
  private let syncing: LogFlush?

  init(_ name: String, _ options: PersistenceOptions, _ files: StreamFiles, _ queue: WriteQueue?, loadedRows: Int?) {
    self.loadedRows = loadedRows
    (self.name, self.options, self.files, self.queue) = (name, options, files, queue)
    waiting = !options.isAsynchronous && options.syncsWrites ? AppendQueue() : nil
    writing = options.delaysAnswers && queue != nil ? LogFlush { [weak queue] in try queue?.writeRows() } : nil
    syncing = options.delaysAnswers && options.syncsSoon ? LogFlush { [weak files] in try files?.sync() } : nil
  }

  var isDurable: Bool { true }
  var version: Int { 0 }

  static func commit(_ steps: [TableStep]) throws {
    for step in steps {
      guard let persistence = step.table.sink as? TablePersistence else { continue }
      PipelineOutputs.member?.outputs.noteWrite(to: step.table, at: step.next.firstOffset + step.firstAdded)
      if case .addColumn = step.operation { try persistence.files.widen(to: step.next) }
      if let rows = MessageBlock(addedBy: step) { try persistence.write(rows, keeping: step.next.firstOffset) }
    }
  }

  var rowLog: (any RowLog)? { self }

  func commit(_ rows: RowChanges, of table: Table, keeping offset: Int) throws {
    PipelineOutputs.member?.outputs.noteWrite(to: table, at: rows.firstAdded)
    try write(MessageBlock(rows), keeping: offset)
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

  func deferredChange(of table: Table, before: TableSnapshot) throws -> any DeferredChange {
    PipelineOutputs.member?.outputs.noteWrite(to: table, at: before.firstOffset + before.rowCount)
    return PendingRows(of: table, self)
  }

  /// - Parameter offset: that of the first row that stays in memory. The rows before it are written when this returns.
  /// - Throws: `.io`, `.interrupted`; then the rows are not written, and will not be.
  fileprivate func write(_ rows: MessageBlock, keeping offset: Int) throws {
    if let queue { try queue.add(rows, keeping: offset) } else { try files.append(rows) }
    guard let writes = SessionWrites.current else { return }
    if let writing { writes.note(write: writing) }
    if let syncing { writes.note(sync: syncing) }
  }
}

/// The rows that a transaction adds to a persisted stream table. They are written at its end.
private final class PendingRows: DeferredChange {
  private let table: Table
  private let persistence: TablePersistence
  private var blocks: [MessageBlock] = []

  init(of table: Table, _ persistence: TablePersistence) { (self.table, self.persistence) = (table, persistence) }

  func add(_ step: TableStep) throws {
    guard step.operation.isInsert else {
      throw KernelError.unsupported("the columns of a persisted stream table cannot be changed in a `transaction`")
    }
    if let rows = MessageBlock(addedBy: step) { blocks.append(rows) }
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
      try change.persistence.write(try MessageBlock.joined(change.blocks), keeping: change.table.snapshot.firstOffset)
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
