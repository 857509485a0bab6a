import WeirTables

/// The changes of a transaction to a table on disk, before they are written.
///
/// Keeps only the data to be written, so that intermediate versions of the table can be released.
final class PendingChange: DeferredChange, EditLog {
  private let table: Table
  private let store: TableStore
  /// The table as the disk has it.
  private let before: Savepoint
  /// Records for the log, as long as files are not needed.
  private var records: [[UInt8]] = []
  /// The first row of the last statements that has no record yet; nil when there is none.
  private var firstAdded: Int?
  /// The places of columns with other values than before.
  private var touched: Set<Int> = []
  private var needsFiles = false
  private var positions = WritePositions()

  /// - Throws: when they are another table's by now.
  private var files: TableFiles { get throws { try store.presentFiles() } }

  init(_ table: Table, _ store: TableStore, before: Savepoint) {
    (self.table, self.store, self.before) = (table, store, before)
  }

  func add(_ step: TableStep) throws {
    let files = try files
    let (old, next) = (step.old, step.next)
    if let mark = step.mark { positions.add(mark) }
    guard !step.operation.isInsert else {
      firstAdded = firstAdded ?? old.rowCount
      return
    }
    for place in next.columns.indices.dropFirst(old.columns.count) {
      try EncodedColumn.requireStorable(next.columns[place], named: next.names[place])
    }
    try recordAddedRows(old)
    guard !needsFiles else { return touched.formUnion(TableFiles.touched(from: old, to: next)) }
    record(try files.change(from: old, to: next, isInsert: false))
  }

  func add(_ edit: RowEdit) throws -> Bool {
    guard WriteRound.ofTask == nil, let change = try files.record(edit) else { return false }
    try recordAddedRows(table.snapshot)
    if needsFiles { touched.formUnion(change.patched) } else { record(.record(change)) }
    return true
  }

  private func recordAddedRows(_ snapshot: TableSnapshot) throws {
    guard let first = firstAdded else { return }
    if !needsFiles { record(try files.addition(snapshot, from: first)) }
    firstAdded = nil
  }

  private func record(_ change: TableFiles.Change) {
    switch change {
    case .none: return
    case .record(let record):
      records.append(record.bytes)
      touched.formUnion(record.patched)
    case .files(let files):
      touched.formUnion(files.rewriting)
      needsFiles = true
      records = []
    }
  }

  static func commit(_ changes: [any DeferredChange]) throws {
    try StoredBatch(
      changes.compactMap { $0 as? PendingChange }.map { change in
        StoredBatch.Part(
          files: try change.files, old: { change.table.snapshot(at: change.before) }, next: change.table.snapshot,
          change: change.change)
      }
    ).commit()
  }

  /// All of it as one change.
  private func change() throws -> TableFiles.Change {
    let files = try files
    let present = table.snapshot
    try recordAddedRows(present)
    let count = (present.version?.number ?? 0) - (before.version?.number ?? 0)
    guard count > 0, needsFiles || !records.isEmpty else { return .none }
    if !needsFiles, let record = files.record(records, patched: touched, statementCount: count) {
      return TableFiles.Change.record(record).adding(positions)
    }
    return TableFiles.Change.files(files.files(touched: touched, statementCount: count)).adding(positions)
  }

  /// Drops the records so far: the commit writes the whole table.
  func forget() {
    let present = table.snapshot
    records = []
    firstAdded = nil
    needsFiles = present.version !== before.version
    touched = needsFiles ? Set(present.columns.indices) : []
  }
}
