import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The greatest offsets that one table has in its `positionColumns`. All jobs that write to the table share it.
///
///     try positions.inTurn(reading: table, in: session) {
///       guard positions.lacks(first, of: key) else { return }
///       try append()
///       positions.note(last, of: key)
///     }
///
/// A job may still have messages of a partition that the group has given to another job. Since both append in turn,
/// and only what the table lacks, no message gets rows twice.
final class StoredPositions: @unchecked Sendable {
  // Unchecked: the monitor guards the variables.
  /// The columns of the topic, the partition and the offset.
  let names: [String]
  private let monitor: Monitor = Monitor()
  private var next: [TopicPartition: Int64] = [:]
  private var isTaken: Bool = false
  private var isOutdated: Bool = true
  /// The number of rows of a stream table that were read. Only the job whose turn it is uses it.
  private var readRowCount: Int = 0

  private static let diskRowsMax: Int = 1 << 18

  init(names: [String]) { self.names = names }

  /// For each partition with rows, the offset after the greatest one.
  var nextOffsets: [TopicPartition: Int64] { monitor.withLock { next } }

  func lacks(_ offset: Int64, of key: TopicPartition) -> Bool { monitor.withLock { offset >= next[key] ?? 0 } }
  func note(_ offset: Int64, of key: TopicPartition) {
    monitor.withLock { next[key] = max(next[key] ?? 0, offset + 1) }
  }

  /// Makes the next turn read the table again, as after an assignment, or an append whose outcome is not known.
  func invalidate() { monitor.withLock { isOutdated = true } }

  /// Runs `body` while no other job appends, with offsets that agree with the table.
  /// - Parameter table: returns the table with its latest rows.
  func inTurn(reading table: () throws -> Cell, in session: SessionContext, _ body: () throws -> Void) throws {
    let reads: Bool = try monitor.withLock {
      while isTaken {
        try Interruption.explaining { () throws(WaitFailure) in try monitor.waitInterruptibly(for: "another Kafka job")
        }
      }
      isTaken = true
      return exchange(&isOutdated, with: false)
    }
    defer {
      monitor.withLock {
        isTaken = false
        monitor.wakeAll()
      }
    }
    do { if reads { try read(try table(), in: session) } } catch {
      invalidate()
      throw error
    }
    try body()
  }

  private func read(_ table: borrowing Cell, in session: SessionContext) throws {
    var found: [TopicPartition: Int64] = [:]
    guard let stream = table.table, stream.kind.isStream else {
      try query(table, into: &found, in: session)
      return monitor.withLock { next = found }
    }
    let rows: TableSnapshot = stream.snapshot
    let first: Int = min(max(0, readRowCount - rows.firstOffset), rows.rowCount)
    let unread: Table = try Table(
      names: rows.names, columns: rows.columns.map { $0.slice(first, rows.rowCount - first) })
    try query(.table(unread), into: &found, in: session)
    // The rows of a quiet partition may have left the memory.
    var offset: Int = max(readRowCount, stream.firstOffsetOnDisk ?? .max)
    while offset < rows.firstOffset {
      guard let columns = try stream.rowsOnDisk(from: offset, rowsMax: Self.diskRowsMax), columns[0].count > 0 else {
        offset = max(offset + 1, stream.firstOffsetOnDisk ?? .max)
        continue
      }
      try query(
        .table(try Table(names: Array(rows.names.prefix(columns.count)), columns: columns)), into: &found, in: session)
      offset += columns[0].count
    }
    readRowCount = rows.firstOffset + rows.rowCount
    // A stream table loses rows only by age, so an offset that it once had stays valid.
    monitor.withLock { next.merge(found, uniquingKeysWith: max) }
  }

  /// Runs `select max(offset) from table group by topic, partition`.
  private func query(
    _ table: borrowing Cell, into found: inout [TopicPartition: Int64], in session: SessionContext
  )
    throws
  {
    let greatest: Cell = try FunctionCall.apply(
      try session.builtin(named: "sqlCol"), session, .string(names[2]), .function(try session.builtin(named: "max")))
    let arguments: ArgumentList = ArgumentList(capacity: 4)
    arguments.push(greatest)
    arguments.push(table.copy())
    arguments.push(.missing)
    arguments.push(
      try FunctionCall.apply(
        try session.builtin(named: "sqlCol"), session, .vector(try StringVector([names[0], names[1]]))))
    let code: Cell = try session.call(try session.builtin(named: "sql"), arguments.base, count: 4)
    guard let rows = try FunctionCall.apply(try session.builtin(named: "eval"), session, code).table?.snapshot else {
      throw KernelError.type("the query of `positionColumns` has given no table")
    }
    for row in 0..<rows.rowCount where !rows.columns.contains(where: { $0.isNull(at: row) }) {
      let key = TopicPartition(
        topic: rows.columns[0].text(at: row), partition: Int32(clamping: rows.columns[1].cell(at: row).rawInteger))
      found[key] = max(found[key] ?? 0, min(rows.columns[2].cell(at: row).rawInteger, .max - 1) + 1)
    }
  }
}
