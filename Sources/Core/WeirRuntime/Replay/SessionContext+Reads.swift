import WeirStorage
import WeirTables

// The ways in which a script reads stored tables, as `RecordedRead`s.
extension Frame {
  /// Whether the session may be in a round with a journal.
  @inline(__always) package var recordsReads: Bool { state.pointee.recordsReads }

  /// The read of the query that runs in this frame.
  package var read: RecordedRead? { recordsReads && session.read?.owner == locals ? session.read : nil }

  /// Runs a query or a join function as a read of its own, unless it is a part of a query.
  /// - Parameters:
  ///   - series: for a query that reads time-series tables.
  ///   - describe: as in `RecordedRead.init`.
  @inline(never)
  package func recordingQuery(
    of series: (any TimeSeriesStatements)? = nil, isJoin: Bool = false, _ describe: @escaping () -> UInt64,
    _ query: () throws -> Cell
  ) throws -> Cell {
    guard let round = session.recordingRound else { return try query() }
    let own: RecordedRead = read ?? RecordedRead(in: round, owner: locals, isQuery: !isJoin, describe)
    own.note(series)
    return own === read ? try query() : try own.answer(in: session, query)
  }

  /// The operand for a value: the value itself, or the recorded rows of a stored table.
  @inline(__always)
  func operand(_ value: consuming Cell) throws -> Cell {
    guard recordsReads, value.heapKind == .table, let earlier = try session.earlierCopy(of: value) else { return value }
    return earlier
  }

  /// `OperatorKernel.apply` on the `operand` of each value.
  @inline(__always)
  func combine(_ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell) throws -> Cell {
    try recordsReads ? combineRecorded(operation, left, right) : OperatorKernel.apply(operation, left, right)
  }

  @inline(never)
  private func combineRecorded(
    _ operation: BinaryOperation, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> Cell {
    try OperatorKernel.apply(operation, operand(left.copy()), operand(right.copy()))
  }

  /// Takes columns, rows or a cell from a value.
  /// - Returns: nil, with nothing done, unless it is a stored table.
  @inline(never)
  func recordingPart(of value: borrowing Cell, at indices: UnsafeMutablePointer<Cell>, count: Int) throws -> Cell? {
    guard let store = value.store(in: session), let read = session.read("", indices, count: count) else { return nil }
    read.note(store)
    let table: EmbeddedValue = EmbeddedValue(value.copy())
    return try read.answer(in: session) {
      try FunctionCall.subscripted(table.cell, indices, count: count, session: session)
    }
  }
}

extension SessionContext {
  fileprivate var recordingRound: WriteRound? {
    state.pointee.recordsReads ? WriteRound.ofTask.flatMap { $0.journal == nil ? nil : $0 } : nil
  }

  fileprivate func read(_ name: String, _ arguments: UnsafeMutablePointer<Cell>, count: Int) -> RecordedRead? {
    guard let round = recordingRound else { return nil }
    let key: UInt64 = (0..<count).reduce(WriteMark.key(name)) { $0 &* 31 &+ RecordedRead.digest(arguments[$1]) }
    return RecordedRead(in: round) { key }
  }

  /// Records all rows of a stored table, for a reader that returns no value: a loop, or a change of a table in memory.
  /// - Returns: the rows of the earlier run; nil for the present ones, and for any other value.
  @inline(never)
  package func earlierCopy(of value: borrowing Cell) throws -> Cell? {
    guard let round = recordingRound, let store = value.store(in: self), value.isAnyTable,
      let shape = try value.rowTarget?.columnShape()
    else { return nil }
    let read: RecordedRead = RecordedRead(in: round) { WriteMark.key(shape.names.joined(separator: ",")) }
    read.note(store)
    if let recorded = try read.recordedValue() { return recorded }
    guard read.isWanted else { return nil }
    let view: (any PartitionView)? = try value.table?.retainedRows() ?? value.segmentedTable?.partitions()
    var rows: TableSnapshot = try view == nil ? value.table?.snapshotForQuery() ?? shape : shape
    if let view {
      let parts: Range<Int> = 0..<view.count
      guard parts.reduce(0, { $0 + view.rowCount(of: $1) }) * shape.names.count * 8 <= RecordedRead.bytesMax else {
        return nil
      }
      let pieces: [any PartitionRows] = try parts.map(view.open)
      let columns: [Vector] = try shape.columns.indices.map { index in
        try Vector.concatenated([shape.columns[index]] + pieces.map { try $0.column(index) })
      }
      rows = TableSnapshot(differentNames: shape.names, columns: columns)
    }
    let copy: Cell = .table(try Table(names: rows.names, columns: rows.columns))
    if try copy.isPlainData() { try read.record(copy) }
    return nil
  }

  /// Records the partitions into which a query of a table is split, each by a number and a path.
  /// - Returns: those of the earlier run, or else the present ones.
  package func recordedParts(
    _ present: [(place: Int, path: String)], of table: DatabaseTable, for query: CodeObject
  ) throws -> [(place: Int, path: String)] {
    guard let round = recordingRound else { return present }
    let read: RecordedRead = RecordedRead(in: round) { WriteMark.key("parts") &+ RecordedRead.digest(query) }
    read.note(table)
    let answer: Cell = try read.answer(in: self) {
      let places: Vector = try Vector.empty(.long, capacity: present.count)
      for part in present { try places.append(.long(part.place)) }
      return .table(try Table(names: ["place", "path"], columns: [places, try StringVector(present.map(\.path))]))
    }
    guard let rows = answer.table?.snapshot else { return present }
    return try (0..<rows.rowCount).map { row in
      (Int(try rows.columns[0].cell(at: row).asInt64()), rows.columns[1].text(at: row))
    }
  }

  /// Has journals erase their copies of the values that a statement has removed from a table.
  package func didErase(from table: borrowing Cell) throws {
    if matchedRowCount > 0, let stored = table.databaseTable { try site.services.didErase(stored.target) }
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
  /// Calls a built-in.
  /// - Returns: nil, with nothing done, unless it reads a stored table among its arguments.
  @inline(never)
  func recordingReads(by function: BuiltinFunction, _ evaluate: (borrowing Call) throws -> Cell) throws -> Cell? {
    guard (0..<count).contains(where: { self[$0].mayHaveStores }) else { return nil }
    guard !function.changesArguments else {
      // A table or an engine takes the rows of the second argument.
      guard count > 1, self[1].table?.store != nil, self[0].rowTarget != nil,
        let rows = try session.earlierCopy(of: self[1])
      else { return nil }
      let earlier: EmbeddedValue = EmbeddedValue(rows)
      return try replacing({ index, _ in index == 1 ? earlier.cell.copy() : nil }, body: evaluate)
    }
    // The result of `submitJob` and its like belongs to this run. `mr` takes a tuple, and gives an answer.
    let startsWork: Bool =
      function.declaration.stability == .volatile && self[0].tuple == nil
      && (0..<count).contains { self[$0].heapKind == .function }
    let session: SessionContext = session
    var stores: [AnyObject] = []
    var given: [ObjectIdentifier] = []
    for index in 0..<count {
      self[index].forEachTable { value in
        if let store = value.store(in: session) { stores.append(store) }
        if let table = value.table { given.append(ObjectIdentifier(table)) }
      }
    }
    guard !stores.isEmpty, !startsWork, let read = session.read(name, arguments, count: count) else { return nil }
    for store in stores { read.note(store) }
    read.givenTables = Set(given)
    return try read.answer(in: session) { try evaluate(self) }
  }

  /// Runs a built-in that looks at the partitions of databases, which it finds by their paths.
  /// - Returns: the answer of the earlier run, or else the present one.
  package func recordingPartitions(_ find: () throws -> Cell) throws -> Cell {
    guard let read = session.read(name, arguments, count: count) else { return try find() }
    read.note(session.databases.home)
    return try read.answer(in: session, find)
  }

  /// Appends rows to the first argument, and returns their number. A stored stream table with a key drops the rows that
  /// it has, so a replay counts those that were new in the earlier run.
  @inline(__always)
  package func countingNewRows(_ append: (borrowing Call) throws -> Int) throws -> Int {
    guard state.pointee.recordsReads, let table = self[0].table, table.kind.isStream, table.key != nil,
      table.store != nil, let read = session.read(name, arguments, count: count)
    else { return try append(self) }
    let earlier: TableSnapshot? = try read.earlierRows(of: table, table.unnotedSnapshot)
    let added: Int = try append(self)
    let counts: [Int64] = try WriteRound.noting(.rowCount) {
      guard let earlier = try earlier.map(table.allRows) else { return [Int64(added)] }
      return [Int64(try withFirst(.table(Table(earlier, kind: table.kind, key: table.key)), append))]
    }
    return counts.first.map { Int($0) } ?? added
  }
}
