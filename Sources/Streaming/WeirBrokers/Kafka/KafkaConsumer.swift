import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The value of `kafka::consumer`. Scripts poll it, or one job does. After its last reference, it leaves its group.
final class KafkaConsumer: SessionlessObject, TextRepresentable {
  private struct Users {
    var pollCount: Int = 0
    var hasJob: Bool = false
    /// The partitions that a script has assigned, and that the job has not taken yet.
    var assigned: [PartitionOffset]?
  }

  let client: KafkaClient
  private let users: Mutex<Users> = Mutex(Users())

  init(_ client: KafkaClient) { self.client = client }
  deinit { client.close() }

  var displayText: String { "<kafka consumer \(client.settings.brokers[0])>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  private var library: KafkaLibrary { client.library }

  // MARK: Jobs

  /// - Throws: `.value` while a job or a poll uses the consumer.
  func beginJob() throws {
    try users.withLock { users in
      guard !users.hasJob, users.pollCount == 0 else { throw KernelError.value("a job or a poll uses the consumer") }
      users.hasJob = true
    }
  }

  func endJob() { users.withLock { $0 = Users() } }
  func takeAssigned() -> [PartitionOffset]? { users.withLock { $0.assigned.take() } }

  // MARK: Partitions

  var assignment: [PartitionOffset] {
    var list: KafkaLibrary.Handle = nil
    // Only a closed consumer fails, and that has no partitions.
    guard library.assignment(client.handle, &list) == 0 else { return [] }
    defer { library.destroyList(list) }
    return library.entries(of: list)
  }

  /// The function `kafka::assign`. A job does it between two of its polls.
  func assign(_ entries: [PartitionOffset]) throws {
    guard Set(entries.map(\.key)).count == entries.count else { throw KernelError.value("a partition occurs twice") }
    let hasJob: Bool = users.withLock { users in
      if users.hasJob { users.assigned = entries }
      return users.hasJob
    }
    client.context.health.forgetTopics()
    client.context.jobOffsets.withLock { $0 = [] }
    if !hasJob { try replaceAssignment(entries) }
  }

  /// Ends both a subscription and an assignment, as the vendor's page says of `unsubscribe` and of `unassign`.
  func leave() throws -> Cell {
    try assign([])
    client.context.noteSubscription(to: [])
    try library.check(library.unsubscribe(client.handle))
    // The revocation waits for a poll, and would otherwise clear the next assignment.
    if !users.withLock({ $0.hasJob }) { _ = try poll(count: .max, milliseconds: 0, as: .plain) }
    return .missing
  }

  func replaceAssignment(_ entries: [PartitionOffset]) throws {
    if entries.isEmpty || library.isCooperative(client.handle) {
      try library.check(library.giveUp(assignment, for: client.handle))
    }
    if !entries.isEmpty {
      try library.check(library.take(client.context.withEnds(entries, for: client.handle), for: client.handle))
    }
    client.context.nextOffsets.withLock { $0 = Dictionary(entries.map { ($0.key, $0.offset) }) { $1 } }
  }

  /// Commits offsets, and waits for the broker.
  /// - Parameter entries: nil for those that polls or a job have stored.
  func commit(_ entries: [PartitionOffset]?) throws {
    if entries == nil, case let ofJob = client.context.jobOffsets.withLock({ $0 }), !ofJob.isEmpty { try commit(ofJob) }
    let code: Int32 =
      entries.map { library.withList($0) { library.commit(client.handle, $0, 0) }.code }
      ?? library.commit(client.handle, nil, 0)
    if code != KafkaLibrary.Code.noOffset { try client.check(code) }
  }

  func committed(_ entries: [PartitionOffset], milliseconds: Int32) throws -> [TopicPartition: Int64] {
    try commits(of: entries, milliseconds: milliseconds).mapValues(\.offset)
  }

  func commits(of entries: [PartitionOffset], milliseconds: Int32) throws -> [TopicPartition: PartitionOffset] {
    guard !entries.isEmpty else { return [:] }
    let (code, answer) = library.withList(entries.map { PartitionOffset(key: $0.key) }) {
      library.committed(client.handle, $0, milliseconds)
    }
    try client.check(code)
    return Dictionary(answer.map { ($0.key, $0) }) { $1 }
  }

  /// The first offset that the broker has, and the one after its last message.
  /// - Parameter milliseconds: the limit for asking the broker; nil takes the answer of the last fetch, if any.
  func watermarks(of key: TopicPartition, milliseconds: Int32?) throws -> (low: Int64, high: Int64) {
    var (low, high): (Int64, Int64) = (PartitionOffset.invalid, PartitionOffset.invalid)
    if let milliseconds {
      // In version 2.0.2, `query_watermark_offsets` ignores its limit while the leader is down.
      func resolve(_ offset: Int64) throws -> Int64 {
        let (code, answer) = library.withList([PartitionOffset(key: key, offset: offset)]) {
          library.offsetsForTimes(client.handle, $0, milliseconds)
        }
        try client.check(code)
        return answer[0].offset
      }
      (low, high) = (try resolve(PartitionOffset.beginning), try resolve(PartitionOffset.end))
      if low < 0 { low = high }
    } else {
      _ = library.cachedWatermarks(client.handle, key.topic, key.partition, &low, &high)
    }
    return (low, high)
  }

  /// Asks the brokers about a topic.
  /// - Parameter topic: nil only asks whether a broker answers.
  func partitionCount(of topic: String?) throws -> Int32 { try KafkaMetadata.partitionCount(of: topic, by: client) }

  var memberID: String {
    guard let text = library.memberID(client.handle) else { return "" }
    defer { library.free(client.handle, text) }
    return String(cString: text)
  }

  var isMember: Bool { !memberID.isEmpty }

  // MARK: Polls

  /// Follows `auto.offset.reset` for a partition whose offset is missing. The library has stopped fetching it.
  private func reset(_ key: TopicPartition) throws {
    let (known, limit) = (client.context.nextOffsets.withLock { $0 }, KafkaClient.queryMilliseconds)
    var offset: Int64 = known[key] ?? PartitionOffset.invalid
    // The report may be older than the assignment. Without an answer, the library tries the offset again.
    if offset <= PartitionOffset.stored,
      let commit = try? committed([PartitionOffset(key: key)], milliseconds: limit)[key]
    {
      offset = commit < 0 ? client.settings.firstOffset : commit
    }
    if offset >= 0, let marks = try? watermarks(of: key, milliseconds: limit), offset < marks.low || offset > marks.high
    {
      offset = client.settings.firstOffset
    }
    try replaceAssignment(
      assignment.map {
        PartitionOffset(key: $0.key, offset: $0.key == key ? offset : known[$0.key] ?? PartitionOffset.invalid)
      })
  }

  /// Returns up to `count` pairs of an error and a message, and stores their offsets.
  /// - Parameter milliseconds: the longest wait for each message.
  func poll(count: Int, milliseconds: Int, as format: KafkaFormat?) throws -> AnyVector {
    try users.withLock { users in
      guard !users.hasJob else { throw KernelError.value("a job reads from the consumer; cancel it first") }
      users.pollCount += 1
    }
    defer { users.withLock { $0.pollCount -= 1 } }
    let pairs: AnyVector = AnyVector(capacity: min(count, 1024))
    var nextOffsets: [TopicPartition: Int64] = [:]
    var deadline: Deadline = Deadline(milliseconds: milliseconds)
    while pairs.count < count {
      try Interruption.check()
      if pairs.count == 0 { client.takeErrors() }
      guard let raw = library.nextMessage(client.handle, Int32(min(milliseconds, KafkaClient.stepMilliseconds / 2)))
      else { if deadline.isOver { break } else { continue } }
      defer { library.destroyMessage(raw) }
      let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
      guard message.error != KafkaLibrary.Code.endOfPartition else { continue }
      let isReset: Bool =
        message.error == KafkaLibrary.Code.offsetReset && client.settings.firstOffset != PartitionOffset.invalid
      guard message.error == 0 || isReset else {
        pairs.push(Self.pair(client.settings.masked(library.text(ofMessage: raw)), .void))
        continue
      }
      let key: TopicPartition = TopicPartition(
        topic: library.name(ofTopic: message.topic), partition: message.partition)
      if isReset {
        client.context.nextOffsets.withLock { $0.merge(nextOffsets) { $1 } }
        try reset(key)
        continue
      }
      deadline = Deadline(milliseconds: milliseconds)
      nextOffsets[key] = message.offset + 1
      do {
        let (fields, time): (AnyVector, Int64) = (AnyVector(capacity: 5), library.time(raw, nil))
        fields.push(.string(key.topic))
        fields.push(.string(ForeignBytes.text(message.key)))
        fields.push(try KafkaFormat.value(of: message.payload, as: format))
        fields.push(.int(key.partition))
        fields.push(time < 0 ? .null(.timestamp) : .integer(time, .timestamp))
        pairs.push(Self.pair("", .vector(fields)))
      } catch {
        try Interruption.check()
        pairs.push(Self.pair("Parse message failed, \(ScriptError(error, at: .none).text)", .void))
      }
    }
    client.context.nextOffsets.withLock { $0.merge(nextOffsets) { $1 } }
    client.context.forgetJobOffsets(of: Array(nextOffsets.keys))
    // The library refuses the offset of a partition that has gone to another consumer, which reads the message again.
    library.withList(nextOffsets.map { PartitionOffset(key: $0.key, offset: $0.value) }) {
      library.storeOffsets(client.handle, $0)
    }
    return pairs
  }

  static func pair(_ error: String, _ message: consuming Cell) -> Cell {
    let pair: AnyVector = AnyVector(capacity: 2)
    pair.push(.string(error))
    pair.push(message)
    return .vector(pair)
  }
}
