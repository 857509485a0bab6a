import WeirStorage
import WeirTables

// The ways in which a script reads stored tables, as `RecordedRead`s.
extension Frame {
  /// Whether the session may be in a round with a journal.
  @inline(__always) package var recordsReads: Bool { state.pointee.recordsReads }

  /// The read of the query that runs in this frame.
  package var read: RecordedRead? { recordsReads && session.read?.owner == locals ? session.read : nil }

  /// Runs a query as a read of its own, unless it is a subquery.
  /// - Parameters:
  ///   - series: for a query that reads time-series tables.
  ///   - describe: as in `RecordedRead.init`.
  @inline(never)
  package func recordingQuery(
    of series: (any TimeSeriesStatements)? = nil, _ describe: @escaping () -> UInt64, _ query: () throws -> Cell
  ) throws -> Cell {
    guard recordsReads, let round = WriteRound.ofTask, round.journal != nil else { return try query() }
    let own: RecordedRead = read ?? RecordedRead(in: round, owner: locals, describe)
    if let series { own.note(series) }
    return own === read ? try query() : try own.answer(in: session, query)
  }

  /// As `recordingPart`, for one index.
  @inline(never)
  func recordingElement(of value: borrowing Cell, at index: borrowing Cell) throws -> Cell? {
    guard value.isStoredTable(in: session) else { return nil }
    let indices: ArgumentSlab = ArgumentSlab(count: 1)
    indices[0] = index.copy()
    return try recordingPart(of: value, at: indices)
  }

  /// Takes columns, rows or a cell from a value.
  /// - Returns: nil, with nothing done, unless it is a stored table.
  @inline(never)
  func recordingPart(of value: borrowing Cell, at indices: borrowing ArgumentSlab) throws -> Cell? {
    guard value.isStoredTable(in: session) else { return nil }
    let count: Int = indices.count
    let arguments: ArgumentSlab = ArgumentSlab(count: count + 1)
    arguments[0] = value.copy()
    for index in 0..<count { arguments[index + 1] = indices[index].copy() }
    return try session.recordingCall("", arguments.cells, count: count + 1) {
      try FunctionCall.subscripted($0[0], $0 + 1, count: count, session: session)
    }
  }
}

extension SessionContext {
  /// Calls a function without side effects.
  /// - Returns: nil, with nothing done, unless an argument is a stored table.
  @inline(never)
  func recordingCall(
    _ name: String, _ arguments: UnsafeMutablePointer<Cell>, count: Int,
    _ call: (UnsafeMutablePointer<Cell>) throws -> Cell
  ) throws -> Cell? {
    guard (0..<count).contains(where: { arguments[$0].isStoredTable(in: self) }),
      let read = read(name, arguments, count: count)
    else { return nil }
    return try read.answer(in: self) {
      let earlier: ArgumentSlab = ArgumentSlab(count: count)
      var hidesRows: Bool = false
      for index in 0..<count {
        read.note(arguments[index], in: self)
        let view: Table? = arguments[index].table.flatMap(read.earlierTable)
        earlier[index] = view.map { .table($0) } ?? arguments[index].copy()
        hidesRows = hidesRows || view != nil
      }
      // The call on the tables themselves checks the privileges, and shows whether it returns one of them.
      let present: Cell = try call(arguments)
      guard hidesRows, try present.isPlainData() else { return present }
      return try call(earlier.cells)
    }
  }

  private func read(_ name: String, _ arguments: UnsafeMutablePointer<Cell>, count: Int) -> RecordedRead? {
    guard let round = WriteRound.ofTask, round.journal != nil else { return nil }
    let key: UInt64 = (0..<count).reduce(WriteMark.key(name)) { $0 &* 31 &+ RecordedRead.digest(arguments[$1]) }
    return RecordedRead(in: round, owner: nil) { key }
  }

  /// Runs an `update` or a `delete`, and sets `matchedRowCount` also if a table skips it.
  @inline(__always)
  package func countingMatches(_ change: () throws -> Void) rethrows {
    guard state.pointee.recordsReads else { return try change() }
    if let stored = try ChangeCounts.ofSkipped(change) { matchedRowCount = stored.x }
  }

  /// `matchedRowCount`, as the earlier run has read it.
  package var recordedMatchCount: Int { Int(WriteRound.noting(.rowCount, number: Int64(matchedRowCount))) }
}

extension Call {
  /// Appends rows to the first argument, and returns their number. A stored stream table with a key drops the rows that
  /// it has, so a replay counts those that were new in the earlier run.
  @inline(__always)
  package func countingNewRows(_ append: (borrowing Call) throws -> Int) throws -> Int {
    guard state.pointee.recordsReads, let table = self[0].table, table.kind.isStream, table.key != nil, table.isStored,
      let round = WriteRound.ofTask
    else { return try append(self) }
    let key: UInt64 = count > 1 ? RecordedRead.digest(self[1]) : 0
    let earlier: Table? = RecordedRead(in: round, owner: nil) { key }.earlierTable(table)
    let added: Int = try append(self)
    let counts: [Int64] = try WriteRound.noting(.rowCount) {
      [Int64(try earlier.map { try withFirst(.table($0), append) } ?? added)]
    }
    return counts.first.map { Int($0) } ?? added
  }
}

extension RecordedRead {
  fileprivate func earlierTable(_ table: Table) -> Table? {
    earlierRows(of: table, present: table.unnotedSnapshot).map { Table($0, kind: table.kind, key: table.key) }
  }
}

extension Cell {
  @inline(never)
  func isStoredTable(withColumn name: String) -> Bool {
    table.map { $0.isStored && $0.unnotedSnapshot.columnIndex(name) != nil } ?? false
  }

  fileprivate func isStoredTable(in session: SessionContext) -> Bool {
    table?.isStored ?? (recordedTable(in: session) != nil)
  }
}
