import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The polling half of a job. It moves messages from the library into the queue, follows rebalances, and commits.
///
/// The library hands over all its fetched messages in one poll, through a callback, in order with the rebalances. Its
/// `rd_kafka_consume_batch_queue` would lose messages at a rebalance before version 2.1.
final class KafkaReader: @unchecked Sendable {
  // Unchecked: the mutex guards `sources`, and only the polling thread uses the other variables.

  /// A partition that the job has or once had. Offsets are negative while they are not known.
  private struct Source {
    let key: TopicPartition
    var isAssigned: Bool = false
    /// The offset at which the current assignment has begun.
    var start: Int64 = PartitionOffset.invalid
    /// The offset after the last message that was received.
    var next: Int64 = PartitionOffset.invalid
    /// The offset after the last message whose rows would survive a kill.
    var durable: Int64 = PartitionOffset.invalid
    /// The end of the log at the last query.
    var high: Int64 = PartitionOffset.invalid
    var writer: PartitionWriter?
  }

  /// The partition of the last message. Its `next` is written back when the partition changes, and after each poll.
  private struct Run {
    var topic: KafkaLibrary.Handle = nil
    var partition: Int32 = -1
    var source: Int = -1
    var name: TextBytes = TextBytes(start: nil, count: 0)
    var next: Int64 = 0
  }

  let queue: MessageQueue
  let consumer: KafkaConsumer
  let isPaused: Atomic<Bool> = Atomic(false)
  private let client: KafkaClient
  private let library: KafkaLibrary
  private let log: MessageLog
  private let positions: StoredPositions?
  /// Returns the offset after the last message that the job's table has from a writer.
  private let nextOffset: (PartitionWriter) throws -> Int64?
  /// The offsets after the rows that were durable when the job began.
  private let initialOffsets: [TopicPartition: Int64]
  private let commitsBatches: Bool
  private let sources: Mutex<[Source]> = Mutex([])
  private let isStopping: Atomic<Bool> = Atomic(false)
  private let hasNewOffsets: Atomic<Bool> = Atomic(false)
  private var batch: MessageBatch = MessageBatch()
  private var run: Run = Run()
  private var room: (count: Int, bytes: Int) = (0, 0)
  private var hasRebalanced: Bool = false

  /// A poll of this many messages stays in the processor's cache.
  private static let pollCountMax: Int = 2048
  /// A pause discards the fetched messages, so the queue has to be full for this long. A broker allows longer.
  private static let stallMilliseconds: Int = 1000
  private static let queryMilliseconds: Int32 = 2000

  /// - Parameter commitsBatches: whether it commits after each batch, besides what the library does by itself.
  init(
    _ consumer: KafkaConsumer, _ queue: MessageQueue, _ log: MessageLog, _ target: KafkaTarget, commitsBatches: Bool
  ) {
    nextOffset = target.nextOffset
    self.consumer = consumer
    self.queue = queue
    self.log = log
    positions = target.positions
    self.commitsBatches = commitsBatches
    client = consumer.client
    library = client.library
    initialOffsets = positions?.nextOffsets ?? [:]
  }

  private var assigned: [Source] { sources.withLock { $0.filter(\.isAssigned) } }
  var partitionCount: Int { assigned.count }

  /// The number of offsets between the table and the end of the assigned partitions.
  var lag: Int {
    assigned.reduce(queue.count) { sum, source in
      let cached: (low: Int64, high: Int64)? = try? consumer.watermarks(of: source.key, milliseconds: nil)
      let next: Int64 = max(source.next, cached?.low ?? 0, 0)
      return sum + Int(max(0, max(source.high, cached?.high ?? 0) - next))
    }
  }

  /// Asks for the ends of the partitions, which the library does not learn while it fetches nothing.
  func measureLag() {
    guard queue.count > 0 else { return }
    for source in assigned {
      // An outage leaves the last figure, and the library reports it.
      guard let marks = try? consumer.watermarks(of: source.key, milliseconds: Self.queryMilliseconds) else { return }
      update(source.key) { $0.high = marks.high }
    }
  }

  func stop() { isStopping.store(true, ordering: .relaxed) }

  /// Ends the job for a reason that no retry removes.
  func end(because reason: String) {
    log.update { $0.ending = $0.ending ?? reason }
    log.note(error: reason)
    log.notifyOnce(.ended, "has ended: \(reason)")
    stop()
  }

  /// Stores offsets for the next commit. The writer calls it when their rows would survive a kill.
  /// - Parameter offsets: for the indices of sources, the offset after the last message.
  func store(_ offsets: [Int32: Int64]) {
    sources.withLock { sources in for (index, offset) in offsets { sources[Int(index)].durable = offset } }
    hasNewOffsets.store(true, ordering: .relaxed)
    // The library would commit them without their metadata, so the job makes its automatic commits instead.
    if !client.commitsByItself { storeInLibrary() }
  }

  private var durableOffsets: [PartitionOffset] {
    assigned.filter { $0.durable >= max(0, $0.start) }
      .map { PartitionOffset(key: $0.key, offset: $0.durable, metadata: $0.writer?.metadata ?? "") }
  }

  /// Lets a script commit the offsets. The library refuses them during a rebalance, and gets them again afterwards.
  private func storeInLibrary() { library.withList(durableOffsets) { library.storeOffsets(client.handle, $0) } }

  /// - Parameter source: that of a message's position.
  func writer(of source: Int32) -> PartitionWriter? { sources.withLock { $0[Int(source)].writer } }

  @discardableResult
  private func update(_ key: TopicPartition, _ change: (inout Source) -> Void) -> Int {
    sources.withLock { sources in
      let index: Int = sources.firstIndex { $0.key == key } ?? sources.count
      if index == sources.count { sources.append(Source(key: key)) }
      change(&sources[index])
      return index
    }
  }

  // MARK: The polling thread

  /// Polls until `stop`, waits for the writer, and leaves the consumer at the first message that has no rows.
  func work() {
    client.context.reader = self
    client.context.hasResetOffset.store(false, ordering: .relaxed)
    let known: [TopicPartition: Int64] = client.context.nextOffsets.withLock { $0 }
    reassign(consumer.assignment.map { PartitionOffset(key: $0.key, offset: known[$0.key] ?? PartitionOffset.invalid) })
    let automaticPause: Int? = client.commitsByItself ? client.settings.commitMilliseconds : nil
    let pause: Int? = commitsBatches ? KafkaClient.stepMilliseconds : automaticPause
    var commitTime: Deadline = Deadline(milliseconds: commitsBatches ? 0 : pause ?? 0)
    var repeatTime: Deadline = Deadline(milliseconds: 0)
    while !isStopping.load(ordering: .relaxed) {
      if let entries = consumer.takeAssigned() { reassign(entries) }
      awaitRoom()
      _ = library.poll(client.handle, hasRoom ? Int32(KafkaClient.stepMilliseconds) : 0)
      deliver()
      if exchange(&hasRebalanced, with: false) { resumeAfterRebalance() }
      if client.context.hasResetOffset.exchange(false, ordering: .sequentiallyConsistent) { returnToMissingOffsets() }
      // The repetition makes up for a failed commit.
      guard let pause, commitTime.isOver, hasNewOffsets.exchange(false, ordering: .relaxed) || repeatTime.isOver
      else { continue }
      let entries: [PartitionOffset] = durableOffsets
      if !entries.isEmpty { library.withList(entries) { library.commit(client.handle, $0, 1) } }
      (commitTime, repeatTime) = (Deadline(milliseconds: pause), Deadline(milliseconds: 3000))
    }
    queue.close()
    _ = queue.awaitEnd(until: .never)
    setPaused(false)
    commit()
    let rest: [PartitionOffset] = assigned.map { PartitionOffset(key: $0.key, offset: max($0.start, $0.durable)) }
    if !rest.isEmpty {
      replaceAssignment(rest)
      // An assignment clears the stored offsets, which a script may still commit.
      storeInLibrary()
    }
    client.context.reader = nil
  }

  private var hasRoom: Bool { room.count > 0 && room.bytes > 0 }

  /// Waits for the writer. If that takes long, it pauses the partitions, so that the polls go on without messages.
  private func awaitRoom() {
    let deadline = Deadline(milliseconds: isPaused.load(ordering: .relaxed) ? 0 : Self.stallMilliseconds)
    repeat {
      room = queue.awaitRoom(milliseconds: KafkaClient.stepMilliseconds)
    } while !hasRoom && !deadline.isOver && !isStopping.load(ordering: .relaxed)
    setPaused(!hasRoom)
    room.count = min(room.count, Self.pollCountMax)
  }

  private func setPaused(_ pauses: Bool) {
    guard isPaused.exchange(pauses, ordering: .relaxed) != pauses else { return }
    // The library would skip the discarded messages of a partition from which it has handed over none.
    if !pauses { seekNextOffsets() }
    library.withList(assigned.map { PartitionOffset(key: $0.key) }) {
      (pauses ? library.pause : library.resume)(client.handle, $0)
    }
  }

  /// The library refuses the seek for a partition that has not begun to fetch, and so has skipped nothing.
  private func seekNextOffsets() {
    let entries: [PartitionOffset] = assigned.filter { $0.next != PartitionOffset.invalid }
      .map { PartitionOffset(key: $0.key, offset: $0.next) }
    if !entries.isEmpty { library.withList(entries) { library.code(consuming: library.seek(client.handle, $0, -1)) } }
  }

  /// Takes one message of a poll. It allocates nothing, except when the batch grows.
  func receive(_ raw: UnsafeRawPointer) {
    let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
    if message.topic != run.topic || message.partition != run.partition { beginRun(with: message) }
    guard message.offset == run.next || acceptsJump(to: message.offset) else { return }
    run.next = message.offset + 1
    let position = MessageBatch.Position(
      source: Int32(truncatingIfNeeded: run.source), partition: message.partition, offset: message.offset,
      time: library.time(raw, nil))
    batch.add(topic: run.name, key: message.key, payload: message.payload, at: position)
    if batch.count >= room.count || batch.byteCount >= room.bytes { library.yield(client.handle) }
  }

  private func beginRun(with message: KafkaLibrary.Message) {
    endRun()
    let name: String = library.name(ofTopic: message.topic)
    var next: Int64 = 0
    let source: Int = update(TopicPartition(topic: name, partition: message.partition)) { next = $0.next }
    let start: UnsafePointer<UInt8>? = UnsafeRawPointer(library.topicName(message.topic))?.assumingMemoryBound(
      to: UInt8.self)
    run = Run(
      topic: message.topic, partition: message.partition, source: source,
      name: TextBytes(start: start, count: name.utf8.count), next: next)
  }

  private func endRun() {
    let ended: Run = exchange(&run, with: Run())
    if ended.source >= 0 { sources.withLock { $0[ended.source].next = ended.next } }
  }

  /// Whether to take a message that does not follow the last one. Compaction and transactions leave such holes.
  private func acceptsJump(to offset: Int64) -> Bool {
    guard run.next >= 0 else {
      sources.withLock { $0[run.source].start = offset }
      return true
    }
    guard offset > run.next, !client.context.hasResetOffset.load(ordering: .sequentiallyConsistent) else {
      return false
    }
    let key: TopicPartition = sources.withLock { $0[run.source].key }
    if let low = try? consumer.watermarks(of: key, milliseconds: nil).low, low > run.next, low == offset {
      reportGap(in: key, run.next..<low)
    }
    return true
  }

  private func deliver() {
    endRun()
    guard batch.count > 0 else { return }
    // A queue that is closed leaves its messages to the next reader of the partitions.
    _ = queue.add(&batch)
  }

  func note(error text: String, isFatal: Bool) {
    let text: String = client.settings.masked(text)
    if isFatal { end(because: text) } else { log.note(error: text) }
  }

  // MARK: Missing offsets

  /// Undoes `auto.offset.reset`, which by default would also skip the messages that the broker still has.
  private func returnToMissingOffsets() {
    for source in assigned where source.next >= 0 {
      guard let marks = persist({ try consumer.watermarks(of: source.key, milliseconds: Self.queryMilliseconds) })
      else { return }
      if source.next > marks.high {
        return end(
          because: "there is a gap in \(source.key): the job needs the offset \(source.next), but the broker's log "
            + "ends at \(marks.high); the topic may have been created again")
      }
      guard source.next < marks.low else { continue }
      reportGap(in: source.key, source.next..<marks.low)
      update(source.key) { $0.next = marks.low }
    }
    seekNextOffsets()
  }

  private func reportGap(in key: TopicPartition, _ gap: Range<Int64>) {
    let text: String =
      "a gap in \(key): the broker no longer has the offsets \(gap.lowerBound) to \(gap.upperBound - 1)"
    log.update { $0.dropped += gap.count }
    log.note(error: text)
    client.context.events.add(.error, "gap in \(key)", text)
  }

  /// Repeats a question to the brokers until they answer.
  /// - Returns: nil when the job stops first.
  private func persist<Answer>(_ question: () throws -> Answer) -> Answer? {
    while !isStopping.load(ordering: .relaxed) {
      do { return try question() } catch {
        log.note(error: "the offsets are not known: \(ScriptError(error, at: .none).text)")
        client.context.events.session.host.clock.sleep(nanoseconds: 200_000_000)
      }
    }
    return nil
  }

  // MARK: Assignments

  /// Chooses the offsets for new partitions.
  /// - Parameter entries: with the offsets that a script has chosen, or `invalid`.
  func adopt(_ entries: [PartitionOffset]) -> [PartitionOffset] {
    deliver()
    setPaused(false)
    hasRebalanced = true
    // The writer reads the table again, and skips the messages that it has beyond the known offsets.
    positions?.invalidate()
    let committed: [TopicPartition: PartitionOffset]? = persist {
      try consumer.commits(of: entries.filter { !$0.isChosen }, milliseconds: Self.queryMilliseconds)
    }
    let stored: [TopicPartition: Int64] = positions?.nextOffsets ?? [:]
    return entries.map { entry in
      let (key, isChosen): (TopicPartition, Bool) = (entry.key, entry.isChosen)
      var source: Source = Source(key: key)
      if !isChosen { update(key) { source = $0 } }
      var commit: PartitionOffset? = committed?[key]
      if !isChosen, committed != nil, commit?.offset ?? -1 < 0 { commit = commitStart(of: key, at: stored[key]) }
      let (writer, first): (PartitionWriter, Int64) = resume(entry, after: commit)
      source.writer = writer
      source.start = max(first, stored[key] ?? .min)
      source.durable = max(source.durable, initialOffsets[key] ?? PartitionOffset.invalid)
      if !isChosen, source.start < 0 {
        source.start = committed == nil || source.next >= 0 ? PartitionOffset.invalid : client.settings.firstOffset
      }
      // The end is fixed and committed, because after a kill it would lie behind the messages that have come since.
      if source.start == PartitionOffset.end,
        let marks = persist({ try consumer.watermarks(of: key, milliseconds: Self.queryMilliseconds) })
      {
        source.start = marks.high
        source.durable = marks.high
      }
      source.next = source.next >= 0 ? max(source.next, source.start) : source.start
      source.isAssigned = true
      // The writer may have gone on in the meantime.
      update(key) {
        if !isChosen { source.durable = max(source.durable, $0.durable) }
        $0 = source
      }
      return PartitionOffset(key: key, offset: source.next)
    }
  }

  /// Gives a partition without a commit a new writer. Its broker or topic may be new, so a table's position for the
  /// same names would skip messages.
  /// - Returns: nil for a job that never commits, or that has no first offset.
  private func commitStart(of key: TopicPartition, at stored: Int64?) -> PartitionOffset? {
    let first: Int64 = client.settings.firstOffset
    guard commitsBatches || client.commitsByItself, first != PartitionOffset.invalid,
      let marks = persist({ try consumer.watermarks(of: key, milliseconds: Self.queryMilliseconds) })
    else { return nil }
    let start: Int64 = stored ?? (first == PartitionOffset.end ? marks.high : marks.low)
    return PartitionOffset(key: key, offset: start, metadata: newWriter(of: key, at: start).metadata)
  }

  /// Returns the writer of a partition, and the offset at which it goes on; a negative one if there is none.
  private func resume(_ entry: PartitionOffset, after commit: PartitionOffset?) -> (PartitionWriter, Int64) {
    let offset: Int64 = entry.isChosen ? entry.offset : commit?.offset ?? .min
    let own: PartitionWriter? =
      offset < 0
      ? PartitionWriter(of: entry.key, in: client.settings.group) : PartitionWriter(metadata: commit?.metadata ?? "")
    if let own, !entry.isChosen { return (own, persist { try nextOffset(own) }.flatMap(\.self) ?? offset) }
    return (newWriter(of: entry.key, at: offset), offset)
  }

  private func newWriter(of key: TopicPartition, at offset: Int64) -> PartitionWriter {
    var random: SeededRandom = client.context.events.session.host.entropy.makeRandom(for: "kafka")
    let new: PartitionWriter = PartitionWriter(id: random.next())
    if offset >= 0, commitsBatches || client.commitsByItself {
      // A later commit makes up for a failure.
      try? consumer.commit([PartitionOffset(key: key, offset: offset, metadata: new.metadata)])
    }
    return new
  }

  /// Lets the writer catch up and commits, so that the next owner of the partitions repeats nothing. A writer that
  /// takes longer goes on afterwards, and `StoredPositions` keeps the two from writing the same message.
  func revoke(_ entries: [PartitionOffset]) {
    deliver()
    queue.flush(until: Deadline(milliseconds: Self.stallMilliseconds))
    commit()
    setPaused(false)
    hasRebalanced = true
    for entry in entries { update(entry.key) { $0.isAssigned = false } }
  }

  private func resumeAfterRebalance() {
    // The library has paused the partitions that stay, which discards their messages.
    if library.isCooperative(client.handle) { seekNextOffsets() }
    commit()
  }

  private func reassign(_ entries: [PartitionOffset]) {
    let former: [PartitionOffset] = assigned.map { PartitionOffset(key: $0.key) }
    guard !former.isEmpty || !entries.isEmpty else { return }
    if !former.isEmpty { revoke(former) }
    replaceAssignment(adopt(entries))
    hasRebalanced = false
    commit()
  }

  private func replaceAssignment(_ entries: [PartitionOffset]) {
    do { try consumer.replaceAssignment(entries) } catch {
      end(because: "its partitions cannot be assigned: \(ScriptError(error, at: .none).text)")
    }
  }

  /// Commits the durable offsets, and waits for the broker.
  private func commit() {
    store([:])
    let entries: [PartitionOffset] = durableOffsets
    guard commitsBatches || client.commitsByItself, !entries.isEmpty else { return }
    do { try consumer.commit(entries) } catch {
      let text: String = "its offsets are not committed: \(ScriptError(error, at: .none).text)"
      // A later commit makes up for it, unless this is the last one.
      if isStopping.load(ordering: .relaxed) { log.notify("has ended, and \(text)") }
    }
  }
}
