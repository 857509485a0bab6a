import WeirHost
import WeirTables

/// The topics, keys and payloads of some messages, in one buffer.
struct MessageBatch {
  /// The place of a message in a log of Kafka.
  struct Position {
    /// The index of its topic and partition in the reader.
    var source: Int32
    var partition: Int32
    var offset: Int64
    /// Milliseconds since 1970 in UTC; negative for none.
    var time: Int64
  }

  /// The offsets of a message in `bytes`.
  private struct Entry {
    var topic: Int
    var key: Int
    var payload: Int
    var end: Int
    let position: Position?
    /// Whether the message is too large, so that only its start is kept.
    let isTruncated: Bool
  }

  private var bytes: [UInt8] = []
  private var entries: [Entry] = []

  private static let payloadBytesMax = 16 << 20
  private static let excerptBytes = 4096
  /// A backlog of this many Kafka messages gets room for a full queue at once.
  private static let largeCount = 4096
  private static let reservedCount = 1 << 18
  private static let tooLarge = KernelError.value("the message is larger than \(payloadBytesMax >> 20) MiB")

  var count: Int { entries.count }
  var byteCount: Int { bytes.count }

  mutating func add(
    topic: TextBytes, key: TextBytes = TextBytes(start: nil, count: 0), payload: TextBytes, at position: Position? = nil
  ) {
    let isTruncated = payload.count > Self.payloadBytesMax
    let start = bytes.count
    bytes.append(contentsOf: topic)
    bytes.append(contentsOf: key)
    bytes.append(contentsOf: isTruncated ? TextBytes(rebasing: payload.prefix(Self.excerptBytes)) : payload)
    entries.append(
      Entry(
        topic: start, key: start + topic.count, payload: start + topic.count + key.count, end: bytes.count,
        position: position, isTruncated: isTruncated))
  }

  mutating func add(contentsOf other: MessageBatch) {
    // Each doubling would touch new pages, which costs more than the rest of a message's way through the queue.
    if entries.count >= Self.largeCount, entries[0].position != nil {
      entries.reserveCapacity(Self.reservedCount)
      bytes.reserveCapacity(Self.payloadBytesMax)
    }
    for var entry in other.entries {
      entry.topic += bytes.count
      entry.key += bytes.count
      entry.payload += bytes.count
      entry.end += bytes.count
      entries.append(entry)
    }
    bytes += other.bytes
  }

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: bytes.count < 4 << 20)
    entries.removeAll(keepingCapacity: true)
  }

  func topic(_ index: Int) -> String { ForeignBytes.text(Array(bytes[entries[index].topic..<entries[index].key])) }
  func key(_ index: Int) -> String { ForeignBytes.text(Array(bytes[entries[index].key..<entries[index].payload])) }
  func position(_ index: Int) -> Position? { entries[index].position }

  /// The start of a payload, for the list of bad messages.
  func excerpt(_ index: Int) -> String {
    ForeignBytes.text(Array(bytes[entries[index].payload..<entries[index].end].prefix(Self.excerptBytes)))
  }

  /// - Throws: `.value` for a message that is too large.
  func withPayload<Value>(_ index: Int, _ body: (TextBytes) throws -> Value) throws -> Value {
    let entry = entries[index]
    guard !entry.isTruncated else { throw Self.tooLarge }
    return try bytes.withUnsafeBufferPointer { try body(TextBytes(rebasing: $0[entry.payload..<entry.end])) }
  }

  /// Some messages as the columns `payload`, `key`, `topic` and `timestamp`.
  /// - Throws: `.value` for a message that is too large.
  func table(of indices: [Int]) throws -> Table {
    guard !indices.contains(where: { entries[$0].isTruncated }) else { throw Self.tooLarge }
    var columns: [Vector] = []
    for field in 0..<3 {
      let column: Vector = try bytes.withUnsafeBufferPointer { bytes in
        try StringVector.written(count: indices.count, escapes: true) { row, text in
          let entry: Entry = entries[indices[row]]
          let range: Range<Int> =
            field == 0 ? entry.payload..<entry.end : field == 1 ? entry.key..<entry.payload : entry.topic..<entry.key
          if !range.isEmpty { text.append(contentsOf: TextBytes(rebasing: bytes[range])) }
        }
      }
      columns.append(column)
    }
    let times: FixedVector = try FixedVector(.timestamp, count: indices.count)
    for row in indices.indices {
      let time: Int64 = entries[indices[row]].position?.time ?? -1
      times.pointer(Int64.self)[row] = time < 0 ? .null : time
    }
    return try Table(names: ["payload", "key", "topic", "timestamp"], columns: columns + [times])
  }
}
