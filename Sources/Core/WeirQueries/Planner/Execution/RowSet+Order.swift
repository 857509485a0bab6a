import WeirRuntime
import WeirTables

// Joins as they are written give their rows sorted by the row of the first table, then by that of the second, and so
// on. Row numbers restore that order.
extension RowSet {
  /// The row numbers to sort by; nil when the rows are in the written order anyway.
  private var rowNumbers: [[Int]]? {
    guard !isOrdered, members[0].rows != nil, rowCount > 1 else { return nil }
    return members.map { $0.rows ?? Array(0..<rowCount) }
  }

  func inWrittenOrder(_ frame: Frame) throws -> RowSet {
    guard let lists = rowNumbers else { return self }
    return try frame.session.step("restore the order of rows") {
      let order = try RowPositions.order(by: lists, threads)
      if order == nil { frame.session.profile?.note("they are in order") }
      return try rows(at: order, sorts: true)
    }
  }

  /// The rows as the source of the other clauses.
  /// - Parameter layout: the names of the columns. Members after its columns are left out.
  package func sourceRows(_ layout: SourceRows, in order: NeededOrder, _ frame: Frame) throws -> SourceRows {
    if order == .rows { return try inWrittenOrder(frame).sourceRows(layout, in: .none, frame) }
    var result = layout
    result.columns = []
    result.parts = []
    result.rowCount = rowCount
    for member in members where result.columns.count < layout.columns.count {
      result.columns += member.source.columns.map { column in
        var moved = column
        moved.part += result.parts.count
        return moved
      }
      result.parts += try member.source.parts.map { try RowPositions.select($0, at: member.rows, threads) }
    }
    if order == .groups { result.writtenOrder = rowNumbers }
    if members.count == 1, members[0].rows == nil { result.keyed = members[0].source.keyed }
    return result
  }
}
