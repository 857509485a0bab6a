import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// Reads the greatest offsets in the `positionColumns` of a table, once, and only when a partition needs them.
final class PositionColumns {
  private let target: FeedTarget
  private let session: SessionContext
  /// For each partition with rows, the offset after the greatest one.
  private var next: [TopicPartition: Int64]?

  private static let diskRowsMax: Int = 1 << 18

  /// - Returns: nil for a job without such columns.
  init?(of target: FeedTarget, for author: SessionContext) {
    guard !target.positionNames.isEmpty else { return nil }
    self.target = target
    session = author.makeHandlerSession()
  }

  func nextOffset(of key: TopicPartition) throws -> Int64? {
    if next == nil {
      var found: [TopicPartition: Int64] = [:]
      try session.enterFromOutside { try read(into: &found) }
      next = found
    }
    return next?[key]
  }

  private func read(into found: inout [TopicPartition: Int64]) throws {
    let names: [String] = target.positionNames
    if let series = target.instants {
      return try add(try series.greatest(names[2], by: names[0], names[1]), to: &found)
    }
    let table: Cell = try target.latestRows()
    guard let stream = table.table, stream.kind.isStream else { return try add(try query(table), to: &found) }
    try stream.require(.read)
    let rows: TableSnapshot = stream.memorySnapshot
    try add(try query(.table(try Table(names: rows.names, columns: rows.columns))), to: &found)
    // The rows of a quiet partition may have left the memory.
    var offset: Int = stream.firstOffsetOnDisk ?? .max
    while offset < rows.firstOffset {
      guard let columns = try stream.rowsOnDisk(from: offset, rowsMax: Self.diskRowsMax), columns[0].count > 0 else {
        offset = max(offset + 1, stream.firstOffsetOnDisk ?? .max)
        continue
      }
      try add(
        try query(.table(try Table(names: Array(rows.names.prefix(columns.count)), columns: columns))), to: &found)
      offset += columns[0].count
    }
  }

  /// Runs `select max(offset) from table group by topic, partition`.
  private func query(_ table: borrowing Cell) throws -> Cell {
    let names: [String] = target.positionNames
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
    return try FunctionCall.apply(try session.builtin(named: "eval"), session, code)
  }

  private func add(_ result: borrowing Cell, to found: inout [TopicPartition: Int64]) throws {
    guard let rows = result.table?.snapshot else {
      throw KernelError.type("the query of `positionColumns` has given no table")
    }
    for row in 0..<rows.rowCount where !rows.columns.contains(where: { $0.isNull(at: row) }) {
      let key = TopicPartition(
        topic: rows.columns[0].text(at: row), partition: Int32(clamping: rows.columns[1].cell(at: row).rawInteger))
      found[key] = max(found[key] ?? 0, min(rows.columns[2].cell(at: row).rawInteger, .max - 1) + 1)
    }
  }
}
