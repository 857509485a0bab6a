import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// One partition as a job reads it under one writer. The lock of the `KafkaReader` guards its variables.
final class JobPartition {
  let key: TopicPartition
  let source: MessageSource
  var state: PartitionRecord
  /// The last state that the store has got.
  var saved: PartitionRecord?
  var isAssigned: Bool = true
  /// The offset of the next message for the queue. It passes the markers of transactions.
  var next: Int64
  /// The offset after the last message in the queue.
  var queued: Int64
  /// The offsets before it are no loss if the broker has deleted them.
  var passed: Int64 = 0
  /// A message that has to come again unchanged.
  var expected: PartitionRecord.Fingerprint?
  /// The offset at which the job begins if the log is another one; nil makes it end.
  var fallback: Int64?
  /// Whether the broker lacks the offset that the library has asked for.
  var isOutOfRange: Bool = false
  /// The end of the log at the last query.
  var high: Int64 = 0

  init(_ key: TopicPartition, _ source: MessageSource, _ state: PartitionRecord) {
    self.key = key
    self.source = source
    self.state = state
    next = state.durable
    queued = state.durable
  }

  /// The offset from which the library has to fetch.
  var fetched: PartitionOffset { PartitionOffset(key: key, offset: min(next, expected?.offset ?? .max)) }

  /// The offset and the metadata of a commit.
  var commit: PartitionOffset {
    PartitionOffset(key: key, offset: state.durable >= queued ? next : state.durable, metadata: state.metadata)
  }
}

/// Decides where a job begins in the partitions that it gets. Only the polling thread uses it.
///
/// | the group has | the job begins |
/// |---|---|
/// | a commit of a job | at the table's position for that writer, or else at the commit |
/// | another commit, or a script has chosen an offset | there as a new writer, but after the `positionColumns` |
/// | no commit | where the table or the store says that it has stopped, or else by `auto.offset.reset` |
final class PartitionStarts {
  /// Whether the job commits at all.
  let commits: Bool
  let store: FeedStore
  /// Whether the store keeps the states. A table in memory has no rows that a later run could miss or repeat.
  let savesStates: Bool
  /// The topics that the job has read or missed. A partition of them without a commit is newer than the job.
  var watchedTopics: Set<String> = []
  /// It stands for the topics that a pattern will match.
  static let anyTopic: String = "^"
  /// The partitions whose log has turned out to be another one, and that have not begun again.
  var rebuilt: Set<TopicPartition> = []
  private let consumer: KafkaConsumer
  private let target: FeedTarget
  private let columns: PositionColumns?
  private let session: SessionContext
  private let settings: KafkaSettings

  init(
    _ consumer: KafkaConsumer, _ target: FeedTarget, _ store: FeedStore, commits: Bool, for author: SessionContext
  ) {
    self.consumer = consumer
    self.target = target
    self.store = store
    self.commits = commits
    session = consumer.client.context.events.session
    settings = consumer.client.settings
    savesStates = !target.isInMemory
    columns = PositionColumns(of: target, for: author)
  }

  func name(of key: TopicPartition) -> String { "\(settings.group)\n\(key.topic)\n\(key.partition)" }

  private func watermarks(of key: TopicPartition) throws -> (low: Int64, high: Int64) {
    try consumer.watermarks(of: key, milliseconds: KafkaClient.queryMilliseconds)
  }

  /// Returns the partitions when their writers and first offsets would be found again after a kill.
  /// - Parameters:
  ///   - entries: with the offsets that a script has chosen, or `invalid`.
  ///   - earlier: returns the state in which the job has last had a partition, with the offset of its next message.
  func begin(
    _ entries: [PartitionOffset], earlier: (TopicPartition) -> (state: PartitionRecord, next: Int64)?
  ) throws -> [JobPartition] {
    let asked: [TopicPartition] = entries.filter { commits || !$0.isChosen }.map(\.key)
    let firsts: [TopicPartition] = asked.map { TopicPartition(topic: $0.topic, partition: 0) }
    let known: [TopicPartition: PartitionOffset] = try consumer.commits(
      of: Set(asked + firsts).map { PartitionOffset(key: $0) }, milliseconds: KafkaClient.queryMilliseconds)
    var partitions: [JobPartition] = []
    let isMember: Bool = !entries.isEmpty && consumer.isMember
    var needed: [PartitionOffset] = []
    var chosen: [PartitionOffset] = []
    for entry in entries {
      // A script may give the old partitions of a topic to several jobs, one after the other.
      let first: TopicPartition = TopicPartition(topic: entry.key.topic, partition: 0)
      let isNew: Bool =
        watchedTopics.contains(first.topic) || watchedTopics.contains(Self.anyTopic)
        || known[first]?.offset ?? -1 >= 0 && (isMember || entries.contains { $0.key == first })
      let commit: PartitionOffset? = entry.isChosen || known[entry.key]?.offset ?? -1 < 0 ? nil : known[entry.key]
      let partition: JobPartition = try begin(entry, after: commit, earlier(entry.key), isNew: isNew && commits)
      partitions.append(partition)
      guard commit?.metadata != partition.state.metadata else { continue }
      if entry.isChosen, !rebuilt.contains(entry.key) {
        chosen.append(partition.commit)
      } else {
        needed.append(partition.commit)
      }
      guard commits, !isNew, settings.firstOffset == PartitionOffset.end, isMember else { continue }
      // Other members would take their partitions of this topic for new ones.
      for number in 0..<(try consumer.partitionCount(of: entry.key.topic)) {
        let key: TopicPartition = TopicPartition(topic: entry.key.topic, partition: number)
        guard !(entries + needed).contains(where: { $0.key == key }),
          try consumer.commits(of: [PartitionOffset(key: key)], milliseconds: KafkaClient.queryMilliseconds)[key]?
            .offset ?? -1 < 0
        else { continue }
        needed.append(PartitionOffset(key: key, offset: try watermarks(of: key).high))
      }
    }
    let again: [JobPartition] = partitions.filter { rebuilt.contains($0.key) }
    if savesStates, !again.isEmpty { try store.save(again.map { (name(of: $0.key), $0.state) }) }
    if commits, !needed.isEmpty { try consumer.commit(needed) }
    if commits, !chosen.isEmpty {
      // A group with members refuses this commit. The script chooses the offset again in its next run.
      do { try consumer.commit(chosen) } catch {
        consumer.client.context.events.add(
          .warning, "commit", "offsets are not committed: \(KernelError(converting: error).text)")
      }
    }
    rebuilt.subtract(entries.map(\.key))
    for entry in entries { watchedTopics.insert(entry.key.topic) }
    if consumer.client.context.hasPattern.load(ordering: .relaxed) { watchedTopics.insert(Self.anyTopic) }
    return partitions
  }

  private func begin(
    _ entry: PartitionOffset, after commit: PartitionOffset?, _ earlier: (state: PartitionRecord, next: Int64)?,
    isNew: Bool
  ) throws -> JobPartition {
    let key: TopicPartition = entry.key
    let saved: PartitionRecord? =
      rebuilt.contains(key) ? nil : earlier?.state ?? store.state(ofPartition: name(of: key))
    var state: PartitionRecord = PartitionRecord(
      writer: session.host.entropy.nextSeed(for: "kafka"), durable: 0,
      isRebuilt: rebuilt.contains(key) || saved?.isRebuilt == true)
    func stored(by writer: UInt64?) throws -> Int64? { try writer.flatMap(target.nextOffset) }
    func inColumns() throws -> Int64? {
      guard columns != nil else { return nil }
      return state.isRebuilt ? try stored(by: saved?.writer) : try columns?.nextOffset(of: key)
    }
    var fallback: Int64?
    /// Whether the first offset follows from what was read before, whatever the writer.
    var isContinued: Bool = false
    if let commit, let own = PartitionRecord.writer(inMetadata: commit.metadata) {
      state.writer = own
      state.durable = try stored(by: own) ?? max(commit.offset, target.storesPositions ? 0 : try inColumns() ?? 0)
    } else if var offset = entry.isChosen ? entry.offset : commit?.offset {
      if offset < 0, case let marks = try watermarks(of: key) {
        offset = offset == PartitionOffset.end ? marks.high : marks.low
      }
      state.durable = max(offset, try inColumns() ?? 0)
      isContinued = state.durable > offset
      fallback = isContinued ? offset : nil
    } else {
      // Without commits, only `positionColumns` let a job go on where one of another name has stopped.
      let owner: String = columns == nil ? "\(session.user)\n\(store.name)\n" : ""
      let writer: UInt64? = saved?.writer ?? (commits ? nil : WriteMark.key(owner + name(of: key)))
      let (marks, first): ((low: Int64, high: Int64), Int64) = (try watermarks(of: key), settings.firstOffset)
      // With `latest`, the job would skip the messages that have come since its commit was lost.
      let resumed: Int64? = commits && first == PartitionOffset.end ? saved?.durable : nil
      let offset: Int64? =
        try stored(by: writer) ?? earlier?.state.durable ?? (marks.low < marks.high ? inColumns() : nil) ?? resumed
      guard offset != nil || isNew || first != PartitionOffset.invalid else {
        throw KernelError.value("the group has no offset for \(key), and auto.offset.reset is error")
      }
      if let writer, offset != nil || !commits { state.writer = writer }
      state.durable = offset ?? (first == PartitionOffset.end && !isNew ? marks.high : marks.low)
      fallback = saved?.last == nil ? nil : PartitionOffset.beginning
    }
    let isSameWriter: Bool = saved?.writer == state.writer
    if isSameWriter || isContinued { state.last = saved?.last }
    let partition: JobPartition = JobPartition(key, source(of: key, state), state)
    partition.expected = state.last
    partition.fallback = fallback
    partition.passed = isSameWriter ? saved?.durable ?? 0 : 0
    if isSameWriter, let earlier, earlier.next > state.durable {
      partition.next = earlier.next
      partition.queued = earlier.next
    }
    return partition
  }

  private func source(of key: TopicPartition, _ state: PartitionRecord) -> MessageSource {
    let place: String = "\(session.user)\n\(settings.brokers[0])\n"
    // With `positionColumns`, a table gets each message once, whatever the group.
    let writer: String = columns == nil || state.isRebuilt ? String(state.writer) : ""
    let progress: MessageSource.Progress = KafkaBoard.of(session).progress(
      "\(place)\(target.identity)\n\(key)\n\(writer)")
    let hasJournal: Bool = commits && !session.site.settings.isReadOnly
    return MessageSource(
      writer: state.writer, isLog: true, journalName: hasJournal ? place + name(of: key) : nil, progress: progress)
  }
}
