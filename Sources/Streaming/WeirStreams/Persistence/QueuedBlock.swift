import Synchronization
import WeirStorage
import WeirTables

/// Rows that wait for a `PersistenceWorker`.
struct QueuedBlock: QueuedRows {
  var rows: WaitingRows
  /// The table that has the rows; nil if `rows` is a block.
  var table: Table?
  /// Empty unless they are results of a pipeline.
  var marks: [WriteMark] = []
  var round: WriteRound?
  /// The journal that has to be durable up to `entry` before they are written.
  var journal: PipelineJournal?
  var entry: Int = 0

  var offsets: Range<Int> { rows.offsets }
  var rowCount: Int { rows.rowCount }
  var arrival: Int { 0 }

  /// Rows that stay in the table have no marks.
  mutating func absorb(_ next: QueuedBlock) -> Bool { rows.absorb(next.rows) }

  var block: MessageBlock {
    if case .block(let block) = rows.source { return block }
    guard let table else { preconditionFailure("queued rows without their table") }
    return rows.block(of: table)
  }

  /// Whether it has to wait. The changes of a handler also wait for the end of their round, so that the table has
  /// all of them or none, unless a task needs them before.
  func isHeld(isUrged: Bool) -> Bool {
    guard let journal, let round else { return false }
    if journal.syncedEntry.load(ordering: .acquiring) < entry { return true }
    return !isUrged && round.given == nil && !round.isOver.load(ordering: .acquiring)
  }

  /// The positions after some blocks.
  /// - Parameter later: the blocks that go on waiting.
  static func positions(after blocks: ArraySlice<QueuedBlock>, before later: ArraySlice<QueuedBlock>) -> WritePositions
  {
    var positions: WritePositions = WritePositions()
    for index in blocks.indices {
      guard let round = blocks[index].round else { continue }
      if index + 1 < blocks.endIndex, let next = blocks[index + 1].round, next.writer == round.writer,
        next.number > round.number
      {
        continue
      }
      let isWhole: Bool = round.isComplete.load(ordering: .acquiring) && !later.contains { $0.round === round }
      for var mark in blocks[index].marks {
        if isWhole { mark.ordinal = .max }
        positions.add(mark)
      }
    }
    return positions
  }
}
