/// Identifies one change of a stored table by a pipeline, so that the table can skip it when a replay makes it again.
package struct WriteMark: Sendable {
  /// The way in which a table tells the change from the others of its round. A script may look at the table first, and
  /// then makes fewer changes in a replay, or other ones.
  package enum Identity: Sendable, Equatable {
    /// By `ordinal`, or by `place` if it has one.
    case order
    /// By `place` alone.
    case place
    /// By the checksum of the rows of an append, or of the keys of an upsert.
    case rows(UInt32)
    /// By `editCounts`.
    case edit
  }

  package var writer: UInt64
  /// Ascends with the changes of a writer.
  package var round: Int
  /// Ascends with the changes of that table in the round; `Int.max` for the last one.
  package var ordinal: Int
  package var identity: Identity = .order
  /// The path of the last `ScriptPlace` at which the round has tried to change the table; empty for none.
  package var place: [UInt32] = []
  /// The numbers of its updates and its deletes of the table without a place, also of those that have found no rows.
  package var editCounts: SIMD2<UInt32> = .zero

  package init(writer: UInt64, round: Int, ordinal: Int) {
    self.writer = writer
    self.round = round
    self.ordinal = ordinal
  }
}
