import WeirHost
import WeirLog
import WeirTables

/// The mark of the write that a task is making to a table of a database.
final class MarkedWrite: Sendable {
  static let current: TaskLocal<MarkedWrite> = TaskLocal<MarkedWrite>()

  private let table: DatabaseTable
  private let mark: WriteMark
  private let round: WriteRound

  /// The cause with which a write ends whose change the table has got since it began.
  private static let overtaken: ErrorCause = .refused("overtaken")

  fileprivate init(table: DatabaseTable, mark: WriteMark, in round: WriteRound) {
    self.table = table
    self.mark = mark
    self.round = round
  }

  /// Runs marked writes, and ends without an error if another node has made them meanwhile.
  static func attempt(_ body: () throws -> Void) throws {
    do { try body() } catch  where ErrorCause.of(error) == overtaken {}
  }

  /// Adds the mark to the next version, if that is of its table. The former and the new leader of a Raft group may
  /// write one change at once.
  func add(to positions: inout WritePositions, of changed: DatabaseTable) throws {
    guard changed === table else { return }
    guard !round.repeats(mark, in: positions) else {
      throw KernelError(.runtime, "another node has written these rows", cause: Self.overtaken)
    }
    var counted: WriteMark = mark
    counted.counts = ChangeCounts.ofTask
    positions.add(counted)
  }
}

extension DatabaseTable {
  /// Marks the next change that a round makes to this table.
  /// - Parameter rows: those of an append, or the keys of an upsert.
  /// - Returns: nil if the table has that change from an earlier run.
  func nextWrite(in round: WriteRound, adding rows: [Vector]? = nil, deletes: Bool) throws -> MarkedWrite? {
    round.journal?.noteTarget(target)
    // The home stands for the lists of partitions in a `RecordedRead`.
    try round.willChange(database.home)
    let mark: WriteMark = try round.mark(for: self, adding: rows, deletes: deletes)
    return round.repeats(mark, in: try durablePositions()) ? nil : MarkedWrite(table: self, mark: mark, in: round)
  }

  /// Runs a change as the `current` marked write, unless it repeats one of an earlier run.
  func unlessRepeated(adding rows: [Vector]? = nil, deletes: Bool = false, _ body: () throws -> Void) throws {
    guard let round = WriteRound.ofTask else { return try body() }
    guard let write = try nextWrite(in: round, adding: rows, deletes: deletes) else { return }
    // A function in an `update` may write to other tables.
    try WriteRound.acting(in: round.given == nil ? round : nil) {
      try MarkedWrite.attempt { try MarkedWrite.current.withValue(write) { try body() } }
    }
  }
}

extension DatabaseTable: PositionedTable {
  package func position(of writer: UInt64) throws -> WritePosition? { try durablePositions()[writer] }

  /// A killed process may not have synced the name of its last manifest. A writer that skips a change relies on it.
  func durablePositions() throws -> WritePositions {
    if !database.isReadOnly, !database.isDropped {
      try takeOver()
      try onDisk { try database.prepareForWriting() }
    }
    return current.positions
  }
}
