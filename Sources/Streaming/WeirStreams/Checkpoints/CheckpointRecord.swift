import WeirLog

/// The members and offsets of a checkpoint. Each snapshot of the checkpoint begins with it.
struct CheckpointRecord {
  struct Member {
    let name: String
    /// Absolute in memory. A file has it relative to its own directory, so that a data directory can be moved.
    var directory: String
  }

  struct Offset {
    var topic: String
    /// The offset of the last row that the states include.
    let handled: Int
    /// The `TopicOffset.version` at the time of the commit, and `handled` without `persistOffset`.
    var stored: Int
  }

  /// Greater than that of any earlier checkpoint of a member; 0 for a snapshot of release 0.6.0 or earlier.
  var generation = 0
  /// The snapshot of the first member is the commit record.
  var members: [Member] = []
  var offsets: [Offset] = []

  func hasMember(_ name: String) -> Bool { members.contains { $0.name == name } }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt64(generation))
    encoder.add(UInt64(members.count))
    for member in members {
      encoder.add(member.name)
      encoder.add(member.directory)
    }
    encoder.add(UInt64(offsets.count))
    for offset in offsets {
      encoder.add(offset.topic)
      encoder.add(Int64(offset.handled))
      encoder.add(Int64(offset.stored))
    }
  }
}

extension CheckpointRecord {
  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    generation = try decoder.count()
    for _ in 0..<(try decoder.count()) {
      members.append(Member(name: try decoder.text(), directory: try decoder.text()))
    }
    for _ in 0..<(try decoder.count()) {
      let topic: String = try decoder.text()
      let handled: Int64 = try decoder.number()
      offsets.append(Offset(topic: topic, handled: Int(handled), stored: Int(try decoder.number(Int64.self))))
    }
  }
}
