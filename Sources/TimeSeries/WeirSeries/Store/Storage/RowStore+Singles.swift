import WeirTables

extension RowStore {
  /// Adds one row that comes behind all others of its table.
  /// - Parameters:
  ///   - values: each satisfies `holdsUnchanged` of its column.
  ///   - record: called with the number of the row before it counts; when it throws, the row is not added.
  /// - Returns: false, with nothing done, for any other row.
  func appendRow(_ values: UnsafePointer<Cell>, to table: Int, _ record: (Int) throws -> Void) throws -> Bool {
    let time = values[0].rawInteger
    guard time > lines[table].lastTime, time >= 0, hasRoom, !hasSecondKey || !values[1].isNull else { return false }
    try append(values)
    do { try record(count) } catch {
      takeBack()
      throw error
    }
    link(time, to: table)
    return true
  }
}
