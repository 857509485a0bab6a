import WeirLog
import WeirTables

/// Makes a table of its columns in files and of the records of its log, which are read in turn.
struct LogReplay {
  /// As long as each other, unless a file is damaged.
  private var columns: [Vector]
  /// The deleted rows that the columns still have. To take them out for each record would be quadratic.
  private var deleted: DeletedRows = DeletedRows()
  /// The places of the columns that records of the log change.
  private(set) var patched: Set<Int> = []
  /// How many statements the records are of.
  private(set) var changeCount = 0
  /// What this table decided, by the files and by the log.
  private(set) var decisions: [UInt64: Int]
  /// The positions in the records.
  private(set) var positions = WritePositions()
  /// The last record, where it is a change of several tables of which only the coordinator knows what became of it.
  private(set) var prepared: (record: PreparedRecord, place: FilePlace)?

  /// - Parameter columns: the rows that are in files.
  init(_ columns: [Vector], decisions: [UInt64: Int]) { (self.columns, self.decisions) = (columns, decisions) }

  /// - Throws: `.io` when the record is not one of this table.
  mutating func take(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws {
    try settle()
    if RecordLog.isNote(bytes) { return }
    if let record = try PreparedRecord(bytes, at: place) {
      prepared = (record, place)
    } else if let decision = try DecisionRecord(bytes, at: place) {
      decision.add(to: &decisions)
      try decision.change.withUnsafeBytes { try apply($0, at: place) }
    } else {
      try apply(bytes, at: place)
    }
  }

  /// Makes the prepared change one of the table.
  mutating func settle() throws {
    guard let (record, place) = prepared else { return }
    guard case .record(let bytes) = record.change else {
      throw place.damaged("something stands behind the end of the log")
    }
    try bytes.withUnsafeBytes { try apply($0, at: place) }
    prepared = nil
  }

  /// The columns after all records so far.
  mutating func currentColumns() throws -> [Vector] {
    guard !deleted.rows.isEmpty else { return columns }
    columns = try columns.map { try $0.gather(RowOrder.others(than: deleted.rows, below: $0.count)) }
    deleted = DeletedRows()
    return columns
  }

  /// Leaves the prepared change out.
  mutating func drop() { prepared = nil }

  private mutating func apply(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws {
    if let positioned = try PositionedRecord.decoded(bytes, at: place) {
      positions.merge(positioned.positions)
      try positioned.change.withUnsafeBytes { try apply($0, at: place) }
    } else if let compound = try CompoundRecord(bytes, at: place) {
      for change in compound.changes { try change.withUnsafeBytes { try applyOne($0, at: place) } }
      changeCount += compound.statementCount
    } else {
      try applyOne(bytes, at: place)
      changeCount += 1
    }
  }

  private mutating func applyOne(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws {
    if let removal = try RemovalRecord.decoded(bytes, at: place) { return try remove(removal.rows, at: place) }
    guard let change = try ChangeRecord(bytes, at: place) else {
      return try add(try RowRecord(bytes, at: place), at: place)
    }
    try change.apply(to: columns, with: deleted, at: place)
    patched.formUnion(change.columns.map(\.place))
  }

  private mutating func remove(_ rows: [Int], at place: FilePlace) throws {
    guard columns.allSatisfy({ rows.last ?? -1 < $0.count - deleted.rows.count }) else {
      throw place.damaged("it deletes rows that the table does not have")
    }
    deleted = DeletedRows((deleted.rows + deleted.stored(rows)).sorted())
    patched.formUnion(columns.indices)
    // This balances the sorts against the copies of the columns.
    if deleted.rows.count * deleted.rows.count > 16 * (columns.first?.count ?? 0) { _ = try currentColumns() }
  }

  /// Adds rows to the columns that do not have them in files.
  private func add(_ record: RowRecord, at place: FilePlace) throws {
    guard record.columns.count <= columns.count else { throw place.damaged("it has more columns than the table") }
    for (column, rows) in zip(columns, record.columns) {
      let first: Int = column.count - deleted.rows.count - record.firstRow
      if first >= record.rowCount { continue }
      guard first >= 0 else { throw place.damaged("rows before it are missing") }
      guard column.type == rows.type, column.storage == rows.storage, column.scale == rows.scale else {
        throw place.damaged("its columns are not those of the table")
      }
      try column.append(contentsOf: first == 0 ? rows : rows.slice(first, record.rowCount - first))
    }
  }
}
