import WeirHost
import WeirLog
import WeirTables

/// The mark of the write that a task is making to a table of a database.
final class MarkedWrite: Sendable {
  static let current: TaskLocal<MarkedWrite> = TaskLocal<MarkedWrite>()

  let table: DatabaseTable
  private let mark: WriteMark
  private let round: WriteRound

  /// The cause with which a write ends whose change the table has got since it began.
  static let overtaken: ErrorCause = .refused("overtaken")

  init(table: DatabaseTable, mark: WriteMark, in round: WriteRound) {
    self.table = table
    self.mark = mark
    self.round = round
  }

  /// Adds the mark to the next version. The former and the new leader of a Raft group may write one change at once.
  func add(to positions: inout WritePositions) throws {
    guard !round.repeats(mark, in: positions) else {
      throw KernelError(.runtime, "another node has written these rows", cause: Self.overtaken)
    }
    var counted: WriteMark = mark
    counted.counts = ChangeCounts.ofTask
    positions.add(counted)
  }
}

extension DatabaseTable: PositionedTable {
  package func position(of writer: UInt64) throws -> WritePosition? { try durablePositions()[writer] }

  /// A killed process may not have synced the name of its last manifest. A writer that skips a change relies on it.
  func durablePositions() throws -> WritePositions {
    if !database.isReadOnly, !database.isDropped { try onDisk { try database.prepareForWriting() } }
    return current.positions
  }
}
