import WeirRuntime
import WeirTables

/// The rows that `/api/execute` returns for a partitioned table.
enum TablePage {
  /// Functions such as `loadTextEx` return the table that they have written, and their callers expect no rows.
  private static let unrequestedRowsMax = 1024

  /// - Returns: nil, with a notice, if the request names no rows and the table is large or denied to the user.
  static func read(
    _ table: any SegmentedTable, _ rows: (offset: Int, length: Int), _ context: SessionContext
  ) throws -> Table? {
    let isRequested: Bool = rows.offset > 0 || rows.length < .max
    let reason: String
    do {
      let view: any PartitionView = try table.partitions()
      if isRequested || view.rowCount <= unrequestedRowsMax { return try read(try view.counted(), rows) }
      reason = "the table is large; send `offset` and `length`, or use `select`"
    } catch let error as KernelError where error.cause == .noPrivilege && !isRequested {
      reason = "the user may not read the table"
    }
    context.notices.add(notice: "weir: the result has no rows, because " + reason)
    return nil
  }

  private static func read(_ view: any PartitionView, _ rows: (offset: Int, length: Int)) throws -> Table {
    let columns: [Vector] = try view.shape.columns.map { try $0.emptyLike(capacity: 0) }
    var (skipped, missing) = rows
    for partition in view.all where missing > 0 {
      let part: any PartitionRows = try view.open(partition)
      let start: Int = min(skipped, part.rowCount)
      let count: Int = min(missing, part.rowCount - start)
      skipped -= start
      missing -= count
      guard count > 0 else { continue }
      try BufferPool.checkRoom(rowNumbers: count)
      let positions: [Int] = Array(start..<start + count)
      for (index, column) in columns.enumerated() {
        try column.append(contentsOf: try part.column(index, at: positions))
      }
    }
    return try Table(names: view.shape.names, columns: columns)
  }
}
