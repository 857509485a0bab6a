/// Identifies one change of a stored table by a pipeline, so that the table can skip it when a replay makes it again.
package struct WriteMark: Sendable {
  /// The way in which a table tells the change from the others of its round, unless its place decides. A script may
  /// look at the table first, and then makes fewer changes in a replay, or other ones.
  package enum Identity: Sendable, Equatable {
    /// By `ordinal`.
    case order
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
  /// The path of its `ScriptPlace` if it `isPlaced`. Otherwise it is that of the last attempt to change the table,
  /// which may have found no rows; empty for none.
  package var place: [UInt32] = []
  package var isPlaced: Bool = false
  /// The numbers of the round's updates and deletes of the table so far, also of those that have found no rows.
  package var editCounts: SIMD2<UInt32> = .zero
  /// The numbers of rows that the change reports to the script. A Raft group does not store them.
  package var counts: SIMD2<Int> = .zero

  package init(writer: UInt64, round: Int, ordinal: Int) {
    self.writer = writer
    self.round = round
    self.ordinal = ordinal
  }
}
