import WeirLog

/// The messages in a log or the documents of a shard, and their bytes.
struct SearchLogSize: Sendable {
  var messages = 0
  var bytes = 0

  /// A small log is not worth the syncs of a snapshot.
  private static let slack = SearchLogSize(messages: 1024, bytes: 256 << 10)

  /// Whether a log of this size takes half as long again to replay as a snapshot of `live` would.
  func exceeds(_ live: SearchLogSize) -> Bool {
    messages > live.messages + max(live.messages / 2, Self.slack.messages)
      || bytes > live.bytes + max(live.bytes / 2, Self.slack.bytes)
  }
}

/// The first record of a log that begins with a snapshot. The next `documentCount` messages add the rows of a shard.
///
/// The record is a count of no messages, the mark `weirsnp1`, and the two numbers.
struct SearchLogSnapshot: Sendable {
  /// The messages that the partition had got when the snapshot was made.
  let coveredCount: Int
  let documentCount: Int

  private static let mark: FormatMark = "weirsnp1"

  var record: [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(UInt32(0))
    encoder.add(Self.mark.bytes)
    encoder.add(UInt64(coveredCount))
    encoder.add(UInt64(documentCount))
    return encoder.bytes
  }
}

extension SearchLogSnapshot {
  /// Nil for a record of messages.
  init?(_ record: UnsafeRawBufferPointer, at place: FilePlace) throws {
    var decoder = ByteDecoder(record, at: place)
    guard try decoder.number(UInt32.self) == 0 else { return nil }
    guard try Self.mark.matches(try decoder.run(Self.mark.bytes.count), in: place.path) else {
      throw place.damaged("a record has no messages")
    }
    self.init(coveredCount: try decoder.count(), documentCount: try decoder.count())
  }
}
