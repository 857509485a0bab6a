import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// The polling half of a job. It moves messages from the library into the queue, follows rebalances, and commits.
///
/// The library never resets an offset by itself. It reports one that the broker lacks, and the reader assigns the
/// partitions again, because an offset query that is under way would undo a seek.
final class KafkaReader: MessageBroker, @unchecked Sendable {
  // Unchecked: the lock guards `partitions` and their variables, and only the polling thread uses the others.

  /// The partition of the last message. Its `next` is written back when the partition changes, and after each poll.
  private struct Run {
    var topic: KafkaLibrary.Handle = nil
    var partition: Int32 = -1
    /// The index in `partitions`; -1 for a partition that the job does not read now.
    var index: Int = -1
    var name: TextBytes = TextBytes(start: nil, count: 0)
    var next: Int64 = .max
    /// The offset of the message that has to be compared.
    var expected: Int64 = .max
    var firstCount: Int = 0
  }

  let queue: MessageQueue
  let consumer: KafkaConsumer
  let isPaused: Atomic<Bool> = Atomic(false)
  private let client: KafkaClient
  private let library: KafkaLibrary
  private let health: KafkaHealth
  private let log: MessageLog
  private let starts: PartitionStarts
  private let commitsBatches: Bool
  private let needsHeaders: Bool
  private let lock: RecursiveLock = RecursiveLock()
  /// The position of a message has the index of its partition, so none is removed while the job runs.
  private var partitions: [JobPartition] = []
  /// The partitions that the job has got, and whose first offsets are not known yet.
  private var pending: [PartitionOffset] = []
  private let isStopping: Atomic<Bool> = Atomic(false)
  private let hasNewOffsets: Atomic<Bool> = Atomic(false)
  private var batch: MessageBatch = MessageBatch()
  private var headers: ByteEncoder = ByteEncoder()
  private var run: Run = Run()
  private var room: (count: Int, bytes: Int) = (0, 0)
  private var needsSeek: Bool = false
  private var needsAssignment: Bool = false

  /// A poll of this many messages stays in the processor's cache.
  private static let pollCountMax: Int = 2048
  /// A pause discards the fetched messages, so the queue has to be full for this long. A broker allows longer.
  private static let stallMilliseconds: Int = 1000

  /// - Parameter commitsBatches: whether it commits after each batch, besides what the library does by itself.
  init(
    _ consumer: KafkaConsumer, _ queue: MessageQueue, _ log: MessageLog, _ starts: PartitionStarts,
    commitsBatches: Bool,
    needsHeaders: Bool
  ) {
    self.consumer = consumer
    self.queue = queue
    self.log = log
    self.starts = starts
    self.commitsBatches = commitsBatches
    self.needsHeaders = needsHeaders
    client = consumer.client
    library = client.library
    health = client.context.health
  }

  /// Calls `body` under the lock for each partition that the job reads, and collects its results.
  @inline(never) @discardableResult
  private func assigned(_ body: (JobPartition) -> PartitionOffset?) -> [PartitionOffset] {
    lock.withLock { partitions.compactMap { $0.isAssigned ? body($0) : nil } }
  }

  private var nextOffsets: [PartitionOffset] { assigned { PartitionOffset(key: $0.key, offset: $0.next) } }
  private func partition(_ key: TopicPartition) -> JobPartition? { lock.withLock { partitions.last { $0.key == key } } }
  var partitionCount: Int { nextOffsets.count }

  /// The number of offsets between the table and the end of the assigned partitions.
  var lag: Int {
    var sum: Int = queue.count
    assigned { partition in
      let cached: (low: Int64, high: Int64)? = try? consumer.watermarks(of: partition.key, milliseconds: nil)
      sum += Int(max(0, max(partition.high, cached?.high ?? 0) - max(partition.next, cached?.low ?? 0)))
      return nil
    }
    return sum
  }

  /// Does the work that waits for the brokers or the disk, on the client's thread.
  func doChores() {
    saveStates()
    let entries: [PartitionOffset] = nextOffsets
    health.check(consumer, entries)
    if let failure = health.failure { log.note(error: failure) }
    // An outage leaves the last figures, and the status shows it.
    guard health.failure == nil else { return }
    // The library does not learn the ends of the partitions while it fetches nothing.
    for entry in entries where queue.count > 0 {
      guard let marks = try? consumer.watermarks(of: entry.key, milliseconds: KafkaClient.queryMilliseconds) else {
        return
      }
      lock.withLock { partition(entry.key)?.high = marks.high }
    }
    let journaled: [PartitionOffset] = assigned {
      $0.source.journalName != nil && $0.source.progress.committed.load(ordering: .relaxed) < $0.state.durable
        ? $0.commit : nil
    }
    let commits = try? consumer.commits(of: journaled, milliseconds: KafkaClient.queryMilliseconds)
    assigned { partition in
      guard let commit = commits?[partition.key], commit.metadata == partition.state.metadata else { return nil }
      partition.source.progress.didCommit(commit.offset)
      return nil
    }
  }

  /// After a failure, the next call tries again. An older state only delays the check of the log.
  private func saveStates() {
    guard starts.savesStates else { return }
    var changed: [(partition: JobPartition, state: PartitionRecord)] = []
    assigned { partition in
      var state: PartitionRecord = partition.state
      state.durable = partition.commit.offset
      if state != partition.saved, state.last != nil { changed.append((partition, state)) }
      return nil
    }
    guard !changed.isEmpty,
      (try? starts.store.save(changed.map { (starts.name(of: $0.partition.key), $0.state) })) != nil
    else { return }
    lock.withLock { for (partition, state) in changed { partition.saved = state } }
  }

  func stop() { isStopping.store(true, ordering: .relaxed) }

  // MARK: Called by the writer

  func end(because reason: String) {
    log.reportEnd(because: reason)
    stop()
  }

  func source(_ index: Int32) -> MessageSource { lock.withLock { partitions[Int(index)].source } }

  func acknowledge(_ index: Int, of batch: MessageBatch) {
    let last: PartitionRecord.Fingerprint = PartitionRecord.Fingerprint(index, of: batch)
    lock.withLock {
      let partition: JobPartition = partitions[Int(batch.position(index).source)]
      partition.state.durable = max(partition.state.durable, last.offset + 1)
      partition.state.last = last
    }
    hasNewOffsets.store(true, ordering: .relaxed)
    offerOffsets()
  }

  /// The offset in a log that may be another one must not look as if the job had checked it.
  private var durableOffsets: [PartitionOffset] { assigned { $0.expected?.offset ?? .max < $0.next ? nil : $0.commit } }

  /// Lets a script commit the offsets. The library would commit its stored ones without their metadata.
  private func offerOffsets() {
    let entries: [PartitionOffset] = durableOffsets
    client.context.jobOffsets.withLock { $0 = entries }
  }

  // MARK: The polling thread

  /// Polls until `stop`, waits for the writer, and leaves the consumer at the first message that has no rows.
  func work() {
    client.context.reader = self
    let known: [TopicPartition: Int64] = client.context.nextOffsets.withLock { $0 }
    reassign(consumer.assignment.map { PartitionOffset(key: $0.key, offset: known[$0.key] ?? PartitionOffset.invalid) })
    let automaticPause: Int? = client.commitsByItself ? client.settings.commitMilliseconds : nil
    let pause: Int? = commitsBatches ? KafkaClient.stepMilliseconds : automaticPause
    var commitTime: Deadline = Deadline(milliseconds: commitsBatches ? 0 : pause ?? 0)
    var repeatTime: Deadline = Deadline(milliseconds: 0)
    var repairTime: Deadline = Deadline(milliseconds: 0)
    while !isStopping.load(ordering: .relaxed) {
      if let entries = consumer.takeAssigned() { reassign(entries) }
      if needsAssignment, repairTime.isOver {
        repair()
        repairTime = Deadline(milliseconds: 2 * KafkaClient.stepMilliseconds)
      }
      if health.wasCutOff.exchange(false, ordering: .relaxed) { expectLastMessages() }
      if exchange(&needsSeek, with: false) { seek() }
      awaitRoom()
      poll()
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
    saveStates()
    commit()
    let rest: [PartitionOffset] = assigned { PartitionOffset(key: $0.key, offset: $0.commit.offset) } + pending
    if !rest.isEmpty { replaceAssignment(rest) }
    client.context.reader = nil
    // A script may keep the job, and that must not keep the progress of its partitions.
    _ = lock.withLock { exchange(&partitions, with: []) }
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
    if !pauses { seek() }
    library.withList(consumer.assignment) { (pauses ? library.pause : library.resume)(client.handle, $0) }
  }

  /// The library refuses the seek for a partition that has not begun to fetch, and so has skipped nothing.
  private func seek() {
    let entries: [PartitionOffset] = assigned { $0.fetched }
    if !entries.isEmpty { library.withList(entries) { library.code(consuming: library.seek(client.handle, $0, -1)) } }
  }

  // MARK: Messages

  /// Takes the messages that the library has, as far as the queue has room.
  private func poll() {
    var milliseconds: Int32 = hasRoom ? Int32(KafkaClient.stepMilliseconds) : 0
    for _ in 0..<Self.pollCountMax {
      guard let raw = library.nextMessage(client.handle, exchange(&milliseconds, with: 0)) else { break }
      receive(raw)
      library.destroyMessage(raw)
      if batch.count >= room.count || batch.byteCount >= room.bytes { break }
    }
    deliver()
  }

  /// It allocates nothing, except when the batch grows.
  private func receive(_ raw: UnsafeRawPointer) {
    let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
    guard message.error == 0 else { return receiveEvent(raw) }
    if message.topic != run.topic || message.partition != run.partition { beginRun(with: message) }
    if message.offset >= run.expected { compare(raw) }
    guard message.offset >= run.next else { return }
    run.next = message.offset + 1
    let position = MessageBatch.Position(
      source: Int32(truncatingIfNeeded: run.index), partition: message.partition, offset: message.offset,
      time: library.time(raw, nil))
    let content: MessageBatch.Content = message.isTombstone ? .tombstone : .whole
    guard needsHeaders else {
      return batch.add(topic: run.name, key: message.key, payload: message.payload, at: position, as: content)
    }
    library.encodeHeaders(of: raw, into: &headers)
    headers.bytes.withUnsafeBufferPointer {
      batch.add(topic: run.name, key: message.key, payload: message.payload, headers: $0, at: position, as: content)
    }
  }

  @inline(never)
  private func beginRun(with message: KafkaLibrary.Message) {
    endRun()
    let key: TopicPartition = TopicPartition(topic: library.name(ofTopic: message.topic), partition: message.partition)
    run = Run(topic: message.topic, partition: message.partition, firstCount: batch.count)
    let start: UnsafeRawPointer? = UnsafeRawPointer(library.topicName(message.topic))
    run.name = TextBytes(start: start?.assumingMemoryBound(to: UInt8.self), count: key.topic.utf8.count)
    health.set(.log(key), nil)
    lock.withLock {
      guard let index = partitions.lastIndex(where: { $0.key == key && $0.isAssigned }) else { return }
      run.index = index
      run.next = partitions[index].next
      run.expected = partitions[index].expected?.offset ?? .max
    }
  }

  private func endRun() {
    let ended: Run = exchange(&run, with: Run())
    guard ended.index >= 0, batch.count > ended.firstCount else { return }
    let isFirst: Bool = lock.withLock {
      let partition: JobPartition = partitions[ended.index]
      partition.next = batch.position(batch.count - 1).offset + 1
      partition.queued = partition.next
      guard partition.expected == nil else { return false }
      partition.fallback = nil
      guard partition.state.last == nil else { return false }
      partition.state.last = PartitionRecord.Fingerprint(ended.firstCount, of: batch)
      return true
    }
    // A later run has to recognise the log as soon as a table has rows of it.
    if isFirst { saveStates() }
  }

  private func deliver() {
    endRun()
    // A queue that is closed leaves its messages to the next reader of the partitions.
    if batch.count > 0 { _ = queue.add(&batch) }
  }

  /// Takes an error, or the end of a partition.
  @inline(never)
  private func receiveEvent(_ raw: UnsafeRawPointer) {
    endRun()
    let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
    let topic: String = message.topic == nil ? "" : library.name(ofTopic: message.topic)
    let key: TopicPartition = TopicPartition(topic: topic, partition: message.partition)
    let own: JobPartition? = partition(key).flatMap { $0.isAssigned ? $0 : nil }
    switch message.error {
    case KafkaLibrary.Code.endOfPartition:
      health.set(.log(key), nil)
      guard let own else { return }
      if let problem = lock.withLock({ reach(end: message.offset, of: own) }) { leaveOtherLog(own, problem) }
    case KafkaLibrary.Code.offsetReset:
      lock.withLock { own?.isOutOfRange = true }
      needsAssignment = true
    default:
      let text: String = client.settings.masked(library.text(ofMessage: raw))
      client.context.events.add(.error, library.text(of: message.error), text)
      guard message.error != KafkaLibrary.Code.fatal else { return end(because: text) }
      log.note(error: text)
      let isOfTopic: Bool = KafkaLibrary.Code.ofMissingTopics.contains(message.error)
      if isOfTopic {
        starts.watchedTopics.insert(topic.hasPrefix("^") ? PartitionStarts.anyTopic : topic)
        expectLastMessages()
      }
      // No question tells whether a pattern matches a topic.
      let subject: KafkaHealth.Subject =
        topic.isEmpty || topic.hasPrefix("^")
        ? .group : .log(own == nil || isOfTopic ? TopicPartition(topic: topic, partition: -1) : key)
      health.set(subject, text)
    }
  }

  // MARK: Gaps, and topics that were created again

  /// Compares a message with the one that the job has read at its offset. Compaction may have removed that one.
  @inline(never)
  private func compare(_ raw: UnsafeRawPointer) {
    let message: KafkaLibrary.Message = raw.load(as: KafkaLibrary.Message.self)
    var found: MessageBatch = MessageBatch()
    found.add(
      topic: run.name, key: message.key, payload: message.payload,
      at: MessageBatch.Position(time: library.time(raw, nil)))
    let partition: JobPartition = lock.withLock { partitions[run.index] }
    let expected: PartitionRecord.Fingerprint? = lock.withLock { partition.expected.take() }
    run.expected = .max
    guard message.offset == expected?.offset, found.checksum(0) != expected?.checksum else {
      needsSeek = needsSeek || run.next - message.offset > Self.pollCountMax
      return
    }
    run.next = .max
    leaveOtherLog(partition, "the message at the offset \(message.offset) is not the one that the job has read")
  }

  /// Passes the markers of transactions at the end of a log.
  /// - Returns: the problem of a log that is shorter than it was.
  private func reach(end: Int64, of partition: JobPartition) -> String? {
    if case let needed = max(partition.next, (partition.expected?.offset ?? -1) + 1), needed > end {
      // An open transaction hides the messages after it, so this end may not be that of the log.
      let high: Int64 = max(end, (try? consumer.watermarks(of: partition.key, milliseconds: nil).high) ?? end)
      return needed > high ? "the job needs the offset \(needed), but the broker's log ends at \(high)" : nil
    }
    partition.expected = nil
    partition.next = end
    hasNewOffsets.store(true, ordering: .relaxed)
    return nil
  }

  /// Reads the last message of each partition again.
  private func expectLastMessages() {
    let entries: [PartitionOffset] = assigned { partition in
      guard partition.expected == nil, let last = partition.state.last else { return nil }
      partition.expected = last
      return partition.fetched
    }
    needsSeek = needsSeek || !entries.isEmpty
  }

  /// Begins a partition again if nothing says that its log is the old one. Otherwise the broker may only have lost the
  /// end of the log, and the job ends.
  private func leaveOtherLog(_ partition: JobPartition, _ problem: String) {
    let key: TopicPartition = partition.key
    lock.withLock { partition.isAssigned = false }
    guard let offset = partition.fallback else {
      pending.append(PartitionOffset(key: key))
      return end(
        because: "there is a gap in \(key): \(problem); the topic may have been created again; to read it from its "
          + "start, run kafka::commit(consumer, \"\(key.topic)\", \(key.partition), 0) and create the job again")
    }
    let start: String = offset > 0 ? "the offset \(offset)" : "its start"
    report("\(key) was created again, because \(problem); the job reads it from \(start)", about: key)
    starts.rebuilt.insert(key)
    pending.append(PartitionOffset(key: key, offset: offset))
    needsAssignment = true
  }

  private func report(_ text: String, about key: TopicPartition) {
    log.note(error: text)
    client.context.events.add(.error, "gap in \(key)", text)
  }

  /// Goes on with the oldest message of a partition whose next ones the broker has deleted.
  private func passGap(in partition: JobPartition) throws {
    let (low, high): (Int64, Int64) = try consumer.watermarks(
      of: partition.key, milliseconds: KafkaClient.queryMilliseconds)
    let needed: Int64 = max(partition.next, (partition.expected?.offset ?? -1) + 1)
    let first: Int64 = max(partition.next, partition.passed)
    lock.withLock {
      partition.isOutOfRange = false
      guard needed <= high else { return }
      if partition.expected?.offset ?? .max < low { partition.expected = nil }
      if partition.state.last?.offset ?? .max < low { partition.state.last = nil }
      partition.next = max(partition.next, low)
    }
    guard needed <= high else {
      return leaveOtherLog(partition, "the job needs the offset \(needed), but the broker's log ends at \(high)")
    }
    guard first < low else { return }
    log.update { $0.dropped += Int(low - first) }
    report(
      "a gap in \(partition.key): the broker no longer has the offsets \(first) to \(low - 1)", about: partition.key)
  }

  // MARK: Assignments

  /// Finds the offsets of the partitions that have none. After a failure, the status shows why, and the job goes on
  /// polling, so that it stays in its group.
  private func findOffsets() {
    do {
      for partition in lock.withLock({ partitions.filter { $0.isAssigned && $0.isOutOfRange } }) {
        try passGap(in: partition)
      }
      guard !isStopping.load(ordering: .relaxed) else { return }
      let begun: [JobPartition] = try starts.begin(pending) { key in
        lock.withLock { partition(key).map { ($0.state, $0.next) } }
      }
      lock.withLock { for new in begun { install(new) } }
      pending = []
      needsAssignment = false
      health.set(.start, nil)
      health.set(.group, nil)
    } catch {
      let text: String = "the offsets are not known: \(ScriptError(error, at: .none).text)"
      needsAssignment = true
      log.note(error: text)
      health.set(.start, text)
    }
  }

  /// A partition that comes back keeps its index, under which the writer acknowledges the queued messages.
  private func install(_ new: JobPartition) {
    guard let index = partitions.lastIndex(where: { $0.key == new.key }),
      partitions[index].state.writer == new.state.writer
    else { return partitions.append(new) }
    let old: JobPartition = exchange(&partitions[index], with: new)
    new.state.durable = max(new.state.durable, old.state.durable)
    new.queued = min(new.queued, max(old.queued, new.state.durable))
  }

  /// The entries for the library. It fetches nothing old for a partition whose offset is not known.
  private var fetchedOffsets: [PartitionOffset] {
    assigned { $0.fetched } + pending.map { PartitionOffset(key: $0.key, offset: PartitionOffset.end) }
  }

  private func repair() {
    setPaused(false)
    findOffsets()
    if !needsAssignment, case let entries = fetchedOffsets, !entries.isEmpty { replaceAssignment(entries) }
  }

  /// Chooses the offsets for new partitions.
  /// - Parameter entries: with the offsets that a script has chosen, or `invalid`.
  func adopt(_ entries: [PartitionOffset]) -> [PartitionOffset] {
    deliver()
    setPaused(false)
    // The library has paused the partitions that stay, which discards their messages.
    needsSeek = partitionCount > 0
    let isRepairing: Bool = needsAssignment
    pending += entries
    findOffsets()
    needsAssignment = needsAssignment || isRepairing
    return fetchedOffsets.filter { own in entries.contains { $0.key == own.key } }
  }

  /// Lets the writer catch up and commits, so that the next owner of the partitions repeats nothing. A writer that
  /// takes longer goes on afterwards, in turn with the next owner in this process.
  func revoke(_ entries: [PartitionOffset]) {
    deliver()
    queue.flush(until: Deadline(milliseconds: Self.stallMilliseconds))
    saveStates()
    commit()
    setPaused(false)
    needsSeek = true
    pending.removeAll { own in entries.contains { $0.key == own.key } }
    lock.withLock { for entry in entries { partition(entry.key)?.isAssigned = false } }
  }

  private func reassign(_ entries: [PartitionOffset]) {
    let former: [PartitionOffset] = fetchedOffsets
    guard !former.isEmpty || !entries.isEmpty else { return }
    if !former.isEmpty { revoke(former) }
    starts.watchedTopics = []
    replaceAssignment(adopt(entries))
    needsSeek = false
  }

  private func replaceAssignment(_ entries: [PartitionOffset]) {
    do { try consumer.replaceAssignment(entries) } catch {
      end(because: "its partitions cannot be assigned: \(ScriptError(error, at: .none).text)")
    }
  }

  /// Commits the durable offsets, and waits for the broker.
  private func commit() {
    offerOffsets()
    let entries: [PartitionOffset] = durableOffsets
    guard starts.commits, !entries.isEmpty else { return }
    do {
      try consumer.commit(entries)
      for entry in entries {
        let progress: MessageSource.Progress? = partition(entry.key)?.source.progress
        progress?.didCommit(entry.offset)
        try progress?.journal?.eraseAnswers()
      }
    } catch {
      let text: String = "its offsets are not committed: \(ScriptError(error, at: .none).text)"
      // A later commit makes up for it, unless this is the last one.
      if isStopping.load(ordering: .relaxed) { log.notify("has ended, and \(text)") }
    }
  }
}
