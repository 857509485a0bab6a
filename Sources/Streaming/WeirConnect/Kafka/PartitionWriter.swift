import WeirStorage
import WeirTables

/// The writer under which tables store how far a job has come in one partition. A message is a round, and its offset is
/// the position. Each commit has the writer as its metadata, so anybody else's commit is a seek and gives a new writer.
struct PartitionWriter: Equatable {
  private static let prefix: String = "weirpos1 "

  let id: UInt64

  var metadata: String { Self.prefix + String(id) }

  init(id: UInt64) { self.id = id }

  /// The writer of a job that never commits, or cannot read its commit.
  init(of key: TopicPartition, in group: String) { id = WriteMark.key("\(group)\n\(key.topic)\n\(key.partition)") }

  /// Nil for the commit of anybody else.
  init?(metadata: String) {
    guard metadata.hasPrefix(Self.prefix), let id = UInt64(metadata.dropFirst(Self.prefix.count)) else { return nil }
    self.id = id
  }

  /// The offset after the last message that a table has; nil for none.
  func nextOffset(in table: any PositionedTable) throws -> Int64? { try table.position(of: id).map { Int64($0.round) } }

  /// The scope of one append with the messages up to an offset.
  func write(through offset: Int64) -> WriteRound {
    WriteRound(writing: WriteMark(writer: id, round: Int(offset) + 1, ordinal: .max))
  }

  /// The round of a function's call with one message, which an earlier run may have begun.
  func round(of offset: Int64) -> WriteRound { WriteRound(Int(offset) + 1, of: id, in: nil, history: .begun) }
}
