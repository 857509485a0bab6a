import WeirHost
import WeirLog
import WeirTables

/// The topics, keys, payloads and headers of some messages, in one buffer.
struct MessageBatch {
  /// The place of a message in a log of Kafka. A message of MQTT has none.
  struct Position {
    /// The index of its `MessageSource`.
    var source: Int32 = 0
    var partition: Int32 = -1
    var offset: Int64 = -1
    /// Milliseconds since 1970 in UTC; negative for none.
    var time: Int64 = -1
  }

  enum Content: UInt8 {
    case whole
    /// Kafka's message without a value, which deletes its key.
    case tombstone
    /// Only the start of a message that is too large.
    case truncated
    /// A bad message of which a table has some rows.
    case partlyStored
  }

  /// The offsets of a message in `bytes`.
  private struct Entry {
    var topic: Int
    var key: Int
    var payload: Int
    var headers: Int
    var end: Int
    let position: Position
    let content: Content
  }

  private var bytes: [UInt8] = []
  private var entries: [Entry] = []

  private static let payloadBytesMax = 16 << 20
  private static let excerptBytes = 4096
  /// A backlog of this many Kafka messages gets room for a full queue at once.
  private static let largeCount = 4096
  private static let reservedCount = 1 << 18

  var count: Int { entries.count }
  var byteCount: Int { bytes.count }

  /// - Parameter headers: names and values in turn, each after its length.
  mutating func add(
    topic: TextBytes, key: TextBytes = TextBytes(start: nil, count: 0), payload: TextBytes,
    headers: TextBytes = TextBytes(start: nil, count: 0), at position: Position = Position(),
    as content: Content = .whole
  ) {
    let isTruncated: Bool = payload.count > Self.payloadBytesMax
    let start: Int = bytes.count
    bytes.append(contentsOf: topic)
    if !key.isEmpty { bytes.append(contentsOf: key) }
    bytes.append(contentsOf: isTruncated ? TextBytes(rebasing: payload.prefix(Self.excerptBytes)) : payload)
    if !headers.isEmpty { bytes.append(contentsOf: headers) }
    entries.append(
      Entry(
        topic: start, key: start + topic.count, payload: start + topic.count + key.count,
        headers: bytes.count - headers.count, end: bytes.count, position: position,
        content: isTruncated ? .truncated : content))
  }

  /// Adds one message of another batch, or its position with another text.
  @inline(never)
  mutating func add(_ index: Int, of other: MessageBatch, as content: Content? = nil, text: [UInt8]? = nil) {
    let entry: Entry = other.entries[index]
    other.bytes.withUnsafeBufferPointer { all in
      (text ?? []).withUnsafeBufferPointer { own in
        add(
          topic: TextBytes(rebasing: all[entry.topic..<entry.key]),
          key: TextBytes(rebasing: all[entry.key..<entry.payload]),
          payload: text == nil ? TextBytes(rebasing: all[entry.payload..<entry.headers]) : own,
          headers: TextBytes(rebasing: all[entry.headers..<entry.end]), at: entry.position, as: content ?? entry.content
        )
      }
    }
  }

  mutating func add(contentsOf other: MessageBatch) {
    // Each doubling would touch new pages, which costs more than the rest of a message's way through the queue.
    if entries.count >= Self.largeCount, entries[0].position.partition >= 0 {
      entries.reserveCapacity(Self.reservedCount)
      bytes.reserveCapacity(Self.payloadBytesMax)
    }
    for var entry in other.entries {
      entry.topic += bytes.count
      entry.key += bytes.count
      entry.payload += bytes.count
      entry.headers += bytes.count
      entry.end += bytes.count
      entries.append(entry)
    }
    bytes += other.bytes
  }

  mutating func removeAll() {
    bytes.removeAll(keepingCapacity: bytes.count < 4 << 20)
    entries.removeAll(keepingCapacity: true)
  }

  // MARK: One message

  @inline(never)
  private func text(_ range: Range<Int>) -> String { ForeignBytes.text(Array(bytes[range])) }

  func topic(_ index: Int) -> String { text(entries[index].topic..<entries[index].key) }
  func key(_ index: Int) -> String { text(entries[index].key..<entries[index].payload) }
  func position(_ index: Int) -> Position { entries[index].position }
  func content(_ index: Int) -> Content { entries[index].content }

  /// The start of a payload, for the list of bad messages.
  func excerpt(_ index: Int) -> String {
    text((entries[index].payload..<entries[index].headers).prefix(Self.excerptBytes))
  }

  /// The checksum of the key, the payload and the timestamp.
  func checksum(_ index: Int) -> UInt32 {
    let entry: Entry = entries[index]
    return bytes[entry.key..<entry.headers].withUnsafeBytes {
      Checksum.of($0, start: UInt32(truncatingIfNeeded: entry.position.time))
    }
  }

  /// - Throws: `.value` for a message that no parser may get.
  private func requireWhole(_ entry: Entry) throws {
    guard entry.content == .truncated || entry.content == .partlyStored else { return }
    throw KernelError.value(
      entry.content == .truncated
        ? "the message is larger than \(Self.payloadBytesMax >> 20) MiB" : "some rows of the message are stored already"
    )
  }

  /// - Throws: `.value` for a message that no parser may get.
  func withPayload<Value>(_ index: Int, _ body: (TextBytes) throws -> Value) throws -> Value {
    let entry: Entry = entries[index]
    try requireWhole(entry)
    return try bytes.withUnsafeBufferPointer { try body(TextBytes(rebasing: $0[entry.payload..<entry.headers])) }
  }

  /// The timestamp as a wall-clock time; null for none.
  func time(_ index: Int, in zone: TimeZone) -> Int64 {
    let time: Int64 = entries[index].position.time
    guard (0..<1 << 60).contains(time) else { return .null }
    return time + zone.importedOffset(at: time, unitsPerSecond: 1000) * 1000
  }

  /// The headers as a dictionary of strings. Of several with one name, it has the last.
  func headers(_ index: Int) throws -> Cell {
    let all: DictionaryObject = try DictionaryObject(keyType: .string, valueType: .string)
    try bytes[entries[index].headers..<entries[index].end].withUnsafeBytes { bytes in
      var decoder: ByteDecoder = ByteDecoder(bytes, at: FilePlace("the headers of a message"))
      while !decoder.isAtEnd {
        let name: String = ForeignBytes.text(try decoder.textBytes())
        try all.set(.string(name), .string(ForeignBytes.text(try decoder.textBytes())))
      }
    }
    return .dictionary(all)
  }

  /// Some messages as the columns `payload`, `key`, `topic` and `timestamp`.
  /// - Parameter hasDetails: adds `partition`, `offset`, `headers` and `isTombstone`.
  /// - Throws: `.value` for a message that no parser may get.
  func table(of indices: [Int], in zone: TimeZone, hasDetails: Bool) throws -> Table {
    let (times, isUTC): (FixedVector, Bool) = (try FixedVector(.timestamp, count: indices.count), zone.isUTC)
    for row in indices.indices {
      let entry: Entry = entries[indices[row]]
      try requireWhole(entry)
      times.pointer(Int64.self)[row] =
        isUTC && entry.position.time >= 0 ? entry.position.time : time(indices[row], in: zone)
    }
    var columns: [Vector] = []
    for field in 0..<3 {
      let column: Vector = try bytes.withUnsafeBufferPointer { bytes in
        try StringVector.written(count: indices.count, escapes: true) { row, text in
          let entry: Entry = entries[indices[row]]
          let range: Range<Int> =
            field == 0
            ? entry.payload..<entry.headers : field == 1 ? entry.key..<entry.payload : entry.topic..<entry.key
          if !range.isEmpty { text.append(contentsOf: TextBytes(rebasing: bytes[range])) }
        }
      }
      columns.append(column)
    }
    var names: [String] = ["payload", "key", "topic", "timestamp"]
    columns.append(times)
    if hasDetails {
      names += ["partition", "offset", "headers", "isTombstone"]
      let details: [Vector] = [
        try Vector.empty(.int), try Vector.empty(.long), AnyVector(capacity: indices.count), try Vector.empty(.bool),
      ]
      for index in indices { for field in 0..<4 { try details[field].append(try detail(field, of: index)) } }
      columns += details
    }
    return try Table(names: names, columns: columns)
  }

  /// The partition, the offset, the headers, or whether the message is a tombstone.
  func detail(_ field: Int, of index: Int) throws -> Cell {
    switch field {
    case 0: .int(entries[index].position.partition)
    case 1: .long(entries[index].position.offset)
    case 2: try headers(index)
    default: .bool(entries[index].content == .tombstone)
    }
  }

  // MARK: Stored form

  func encode(_ index: Int, into encoder: inout ByteEncoder) {
    let entry: Entry = entries[index]
    let ends: [Int] = [entry.topic, entry.key, entry.payload, entry.headers, entry.end]
    for field in 0..<4 { bytes[ends[field]..<ends[field + 1]].withUnsafeBytes { encoder.add(counted: $0) } }
    encoder.add(entry.position.partition)
    encoder.add(entry.position.offset)
    encoder.add(entry.position.time)
    encoder.add(entry.content.rawValue)
  }

  /// - Throws: `.io`
  mutating func add(from decoder: inout ByteDecoder) throws {
    let fields: [TextBytes] = try (0..<4).map { _ in try decoder.textBytes() }
    let position = Position(partition: try decoder.number(), offset: try decoder.number(), time: try decoder.number())
    guard let content = Content(rawValue: try decoder.number()) else {
      throw decoder.next.newer("an unknown kind of message")
    }
    add(topic: fields[0], key: fields[1], payload: fields[2], headers: fields[3], at: position, as: content)
  }
}

extension ByteEncoder {
  /// Adds bytes after their length.
  mutating func add(counted run: UnsafeRawBufferPointer) {
    add(UInt32(run.count))
    add(run)
  }
}

extension ByteDecoder {
  fileprivate mutating func textBytes() throws -> TextBytes {
    try run(Int(try number(UInt32.self))).assumingMemoryBound(to: UInt8.self)
  }
}
