import WeirHost
import WeirTables

/// The mark of the write that a task is making to a table of a database.
final class MarkedWrite: Sendable {
  static let current: TaskLocal<MarkedWrite> = TaskLocal<MarkedWrite>()

  let table: DatabaseTable
  let mark: WriteMark

  init(table: DatabaseTable, mark: WriteMark) {
    self.table = table
    self.mark = mark
  }
}

extension DatabaseTable: PositionedTable {
  package func position(of writer: UInt64) -> WritePosition? { current.positions[writer] }
}
