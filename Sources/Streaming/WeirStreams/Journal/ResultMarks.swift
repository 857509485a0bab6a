import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Marks the batches of results on one way to a table, by the number of their rows in each round. A batch keeps its
/// mark while it waits. One task uses it at a time.
final class ResultMarks {
  /// Tells this way from the others of the pipeline, whose batches may overtake its own.
  private let key: UInt64
  /// A node that leads its Raft group again repeats the number of its last round.
  private var round: WriteRound?
  private var rowCount: Int = 0
  /// The ordinal of the first row of the last batch. A replay may have more rows in a batch that a table has.
  private var firstOrdinal: Int?
  private var isChecked: Bool = false
  /// The node in whose outputs batches wait. Later batches have to wait there too.
  var keeper: PipelineNode?

  init(_ key: UInt64) { self.key = key }

  /// Returns the scope for the write of the next batch; nil outside of a round with a journal.
  func next(_ columns: [Vector]) -> WriteRound? {
    guard let present = WriteRound.ofTask, present.given == nil else { return nil }
    if exchange(&round, with: present) !== present { rowCount = 0 }
    firstOrdinal = rowCount + 1
    rowCount += columns.first?.count ?? 0
    let mark: WriteMark = WriteMark(writer: present.writer ^ key, round: present.number, ordinal: rowCount)
    return WriteRound(writing: mark, of: present)
  }

  /// Whether a table has the last batch from an earlier run. It would find that out only after converting the rows.
  func isStored(_ write: WriteRound, in target: EmbeddedValue) throws -> Bool {
    guard write.history != .none || !exchange(&isChecked, with: true), var mark = write.given?.mark,
      let position = try target.cell.rowTarget?.positioned?.position(of: mark.writer)
    else { return false }
    write.journal?.check(position)
    mark.ordinal = min(mark.ordinal, firstOrdinal ?? .max)
    return write.history != .none && position.covers(mark)
  }
}
