/// Identifies one change of a stored table by a pipeline, so that the table can skip it when a replay makes it again.
package struct WriteMark: Sendable {
  package var writer: UInt64
  /// Ascends with the changes of a writer.
  package var round: Int
  /// Ascends with the changes of that table in the round; `Int.max` for the last one.
  package var ordinal: Int
  /// Identifies an append by its rows instead. A function that looks for its own rows makes fewer appends in a replay.
  package var checksum: UInt32?

  package init(writer: UInt64, round: Int, ordinal: Int, checksum: UInt32? = nil) {
    self.writer = writer
    self.round = round
    self.ordinal = ordinal
    self.checksum = checksum
  }
}
