import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirTables

/// Takes the queued messages of a Kafka job or an MQTT subscription to their target, on a thread of its own.
///
///     let writer = MessageWriter(parser, target, queue, store, log, options, in: session)
///     writer.work(for: broker)  // Returns when the queue has ended.
///
/// A message ends as rows, or in the `FeedStore` as a bad one. Only then is it acknowledged. After any other failure,
/// the writer waits and tries again.
final class MessageWriter: @unchecked Sendable {
  // Unchecked: only the writing thread uses the variables that no mutex guards.
  struct Options {
    /// The number of messages that the parser waits for, and gets at most; 0 for all that have come.
    var batchSize: Int = 0
    var throttleSeconds: Double = 0
    /// Whether the broker sends messages again, so that an acknowledgement has to wait for the disk.
    var isDurable: Bool = true
    /// Whether it ends when nothing else holds its table in memory.
    var needsReachableTable: Bool = false
  }

  /// A call of `resendBadMessages`.
  final class Resending: Sendable {
    let done: Latch = Latch()
    let counts: Mutex<(taken: Int, failed: Int)> = Mutex((0, 0))
  }

  /// Thrown when the writer has to end before its queue does.
  private struct Stop: Error {}

  let session: SessionContext
  let target: FeedTarget
  let store: FeedStore
  let log: MessageLog
  let options: Options
  let resendings: Mutex<[Resending]> = Mutex([])
  let stopping: Latch = Latch()
  /// Nil for a function that takes the topic and the text of each message.
  private let parser: ParserRunner?
  private let queue: MessageQueue
  private let sends: PendingSends = PendingSends()
  /// The latch that the `RetryScheduler` opens.
  private let nextAttempt: Mutex<Latch?> = Mutex(nil)
  /// A function or an engine may have taken a part of the rows when it meets a shortage, so it waits there.
  private let shortageWait: ShortageWait
  private var broker: (any MessageBroker)?
  private var batch: MessageBatch = MessageBatch()
  /// The number of the batch's first message; nil where offsets number the messages.
  private var firstNumber: Int64?
  /// Messages that wait for the rest of a batch of an earlier run.
  private var carried: MessageBatch = MessageBatch()
  private var search: BadMessageSearch
  /// For each source, the last message that waits for the disk.
  private var unsettled: [(source: MessageSource, index: Int)] = []
  /// The messages of the batch that still take room in the queue, and those of them that are written.
  private var room: (held: Int, written: Int) = (0, 0)
  private var settleTime: Deadline = .never
  private var sliceStart: Int64 = 0
  private var hasSavedSample: Bool = false

  init(
    _ parser: ParserRunner?, _ target: FeedTarget, _ queue: MessageQueue, _ store: FeedStore, _ log: MessageLog,
    _ options: Options, in session: SessionContext
  ) {
    self.parser = parser
    self.target = target
    self.queue = queue
    self.store = store
    self.log = log
    self.options = options
    self.session = session
    let showWait: @Sendable (Shortage?) -> Void = { shortage in log.update { $0.obstacle = shortage?.rawValue } }
    shortageWait = RetryScheduler.of(session.site).makeShortageWait(
      for: ControlCharacters.escaped(log.subject), session.cancellation, didChange: showWait)
    search = BadMessageSearch(halves: target.isAtomic)
    parser?.sample = store.sample
  }

  /// Makes the thread leave the rest of the queue.
  func stop() { stopping.open() }

  func work(for broker: any MessageBroker) {
    self.broker = broker
    PendingSends.current.value = options.isDurable ? sends : nil
    let throttle: Int = Int(options.throttleSeconds * 1000)
    var due: Deadline = Deadline(milliseconds: options.batchSize > 1 ? throttle : 0)
    while queue.take(
      into: &batch, atLeast: due.isOver ? 1 : options.batchSize, until: due.isOver ? Deadline(milliseconds: 100) : due)
    {
      do {
        try requireTarget()
        if batch.count > 0 {
          try writeBatch(from: broker)
          if options.batchSize > 1 { due = Deadline(milliseconds: throttle) }
        }
        while let request = resendings.withLock({ $0.popLast() }) { try resend(for: request) }
      } catch {
        if !(error is Stop), !stopping.isOpen { broker.end(because: ScriptError(error, at: .none).text) }
        stop()
        // Rows that cannot be made durable keep their messages from being acknowledged.
        try? settle()
        let count: Int = queue.discard()
        if !options.isDurable { log.reportUnhandled(count, because: log.counts.ending ?? "it has ended") }
      }
    }
    stop()
    saveSample()
    PendingSends.current.value = nil
    sends.senders.withLock { $0 = [:] }
    self.broker = nil
  }

  private func requireTarget() throws {
    guard !stopping.isOpen else { throw Stop() }
    let isUnreachable: Bool = options.needsReachableTable && target.isUnreachable
    if let lost = target.lost ?? (isUnreachable ? "the table of its handler" : nil) {
      throw KernelError(.name, "\(lost) is gone")
    }
  }

  // MARK: Batches

  private func writeBatch(from broker: any MessageBroker) throws {
    room = (batch.count, 0)
    sliceStart = session.host.clock.monotonicNanoseconds()
    if carried.count > 0 {
      room.written = -carried.count
      carried.add(contentsOf: batch)
      batch = exchange(&carried, with: MessageBatch())
    }
    var groups: [(source: Int32, indices: [Int])] = []
    var start: Int = 0
    while start < batch.count {
      let source: Int32 = batch.position(start).source
      var end: Int = start + 1
      while end < batch.count, batch.position(end).source == source { end += 1 }
      let place: Int = groups.firstIndex { $0.source == source } ?? groups.count
      if place == groups.count { groups.append((source, [])) }
      groups[place].indices += start..<end
      start = end
    }
    for (index, indices) in groups {
      let source: MessageSource = broker.source(index)
      firstNumber = source.isLog ? nil : source.progress.next.load(ordering: .relaxed)
      try write(indices[...], from: source)
    }
    try settle()
    // The carried messages must leave room for the rest of their batch.
    freeRoom(room.held)
    if !hasSavedSample { saveSample() }
    // After a failure, the next batch tries again.
    try? store.saveNamedColumns(of: target)
  }

  private func number(_ index: Int) -> Int64 { firstNumber.map { $0 + Int64(index) } ?? batch.position(index).offset }

  /// Writes consecutive messages of a source.
  /// - Returns: the number of bad ones.
  @discardableResult
  private func write(_ indices: ArraySlice<Int>, from source: MessageSource) throws -> Int {
    var (rest, badCount): (ArraySlice<Int>, Int) = (indices, 0)
    while let first = rest.first {
      try requireTarget()
      let next: Int64 = source.progress.next.load(ordering: .acquiring)
      var done: ArraySlice<Int> = rest.prefix { number($0) < next }
      if done.isEmpty {
        var some: ArraySlice<Int> = rest.prefix(min(options.batchSize > 0 ? options.batchSize : .max, search.size))
        if let end = try endOfRecordedBatch(at: number(first), of: source) {
          some = rest.prefix { number($0) < end }
          guard some.count < rest.count || number(rest[rest.endIndex - 1]) == end - 1 else {
            for index in rest { carried.add(index, of: batch) }
            break
          }
        } else if source === store.source, !target.isAtomic {
          some = rest.prefix(1)
        }
        let (count, bad): (Int, Int) = try writeFirst(of: some, from: source)
        done = rest.prefix(count)
        badCount += bad
      }
      guard let last = done.last else { continue }
      rest = rest.dropFirst(done.count)
      if unsettled.isEmpty { settleTime = Deadline(milliseconds: ParserRunner.sliceMilliseconds) }
      if unsettled.last?.source === source { unsettled.removeLast() }
      unsettled.append((source, last))
      room.written += done.count
      if !options.isDurable { freeRoom(room.written) }
      if settleTime.isOver { try settle() }
    }
    return badCount
  }

  /// A function or an engine has to get the batches of an earlier run again, and a function the answers of its reads.
  private func endOfRecordedBatch(at first: Int64, of source: MessageSource) throws -> Int64? {
    guard !target.isAtomic, parser?.takesBatches == true || target.function != nil, let name = source.journalName
    else { return nil }
    var end: Int?
    try retrying {
      try source.progress.turn.withLock {
        let progress: MessageSource.Progress = source.progress
        progress.journal =
          try progress.journal
          ?? BatchJournal(
            name, writer: source.writer, runsScript: target.function != nil, isByMessage: parser?.takesBatches != true,
            in: session)
        end = progress.journal?.endOfBatch(at: Int(first))
      }
    }
    return end.map { Int64($0) }
  }

  /// Parses and appends the first messages.
  /// - Returns: their number, which is 0 if they have to be tried again, and that of the bad ones.
  private func writeFirst(of some: ArraySlice<Int>, from source: MessageSource) throws -> (Int, Int) {
    // A bad message that comes again is in the store already, and may have been sent again from there.
    let kept: [Int64: UInt32] = store.checksums(from: source)
    let hasKept: Bool = kept.keys.max() ?? -1 >= number(some[some.startIndex])
    let fresh: ArraySlice<Int> = hasKept ? some.filter { !isKept($0, in: kept) }[...] : some
    var parsed: ParsedMessages = ParsedMessages()
    parsed.count = min(1, fresh.count)
    if let parser, !fresh.isEmpty {
      try retrying { parsed = try parser.parse(fresh, of: batch, newest: newestMessage) }
    }
    let unit: ArraySlice<Int> =
      parsed.count == fresh.count ? some : some.prefix { $0 < fresh[fresh.startIndex + parsed.count] }
    var isDone: Bool = false
    var isRepeated: Bool = false
    try retrying {
      try source.progress.turn.withLock {
        isDone = try append(parsed, of: unit, from: source, isRepeated: exchange(&isRepeated, with: true))
      }
    }
    guard isDone else { return (0, 0) }
    let badCount: Int = unit.count - parsed.count + parsed.bad.count
    log.update { counts in
      if unit.count > badCount {
        counts.processed += unit.count - badCount
        counts.rows += parser == nil ? 1 : parsed.rows?.rowCount ?? 0
        counts.failedEarlier = counts.failed + (parsed.bad.last?.index == unit.last ? 0 : badCount)
      }
      counts.failed += badCount
    }
    if let reason = parsed.bad.last?.reason { log.reportBadMessage(reason) }
    return (unit.count, badCount)
  }

  private func isKept(_ index: Int, in checksums: [Int64: UInt32]) -> Bool {
    checksums[number(index)].map { $0 == batch.checksum(index) } ?? false
  }

  private func newestMessage() -> MessageBatch {
    queue.needsNewer.store(true, ordering: .relaxed)
    var newest: MessageBatch = queue.newestMessage()
    if newest.count == 0 { newest.add(batch.count - 1, of: batch) }
    return newest
  }

  // MARK: Appends

  /// Keeps the bad messages, and appends the rows of the others as one change of their source.
  /// - Returns: false if another job has written the first message, or if the target has refused some of the rows.
  /// - Precondition: the task has the turn of the source.
  private func append(
    _ parsed: ParsedMessages, of unit: ArraySlice<Int>, from source: MessageSource, isRepeated: Bool
  ) throws -> Bool {
    let numbers: Range<Int64> = number(unit[unit.startIndex])..<number(unit[unit.endIndex - 1]) + 1
    // A Raft group makes this check itself, when it applies the entry.
    if source.isLog, target.isStored, !target.isReplicated, let stored = try target.nextOffset(of: source.writer) {
      source.progress.next.max(stored, ordering: .releasing)
    }
    guard source.progress.next.load(ordering: .acquiring) <= numbers.lowerBound else { return false }
    try keep(parsed.bad, from: source)
    if parsed.rows != nil || parser == nil && parsed.count > 0 {
      // The position in a table must not outlast a bad message that it passes.
      if !target.isInMemory { try store.sync() }
      let only: Int? =
        parsed.count - parsed.bad.count > 1
        ? nil : unit.last { !isKept($0, in: store.checksums(from: source)) }
      // A table that refuses some rows of many messages gets them in smaller parts, so that whole messages are bad.
      let misfits: Misfits? = target.isAtomic && (only == nil || parsed.rows?.rowCount == 1) ? nil : Misfits()
      do {
        try session.enterFromOutside {
          try inRound(of: numbers, from: source, isRepeated: isRepeated) {
            func write() throws {
              try target.isAtomic ? deliver(parsed, only) : shortageWait.covering { try deliver(parsed, only) }
            }
            if let misfits { try misfits.collecting(write) } else { try write() }
          }
        }
        search.pass(unit.count)
      } catch {
        let error: ScriptError = ScriptError(error, at: .none)
        if target.isPassing(error) { throw Obstacle(reason: error) }
        if target.isBroken(by: error) || session.cancellation.isRequested { throw error }
        try requireTarget()
        search.fail(only == nil ? unit.count : 1)
        guard let only else { return false }
        parsed.rows = nil
        parsed.bad.append((only, error.text))
        if parser == nil { parsed.count = 0 }
        try keep(parsed.bad, from: source)
        if parser == nil { parsed.count = 1 }
      }
      if let groups = misfits?.groups, !groups.isEmpty {
        try keep(groups, of: parsed, only ?? unit[unit.endIndex - 1], from: source, isOnly: only != nil)
      }
    }
    source.progress.next.store(numbers.upperBound, ordering: .releasing)
    return true
  }

  private func deliver(_ parsed: ParsedMessages, _ only: Int?) throws {
    if let rows = parsed.rows { return try target.append(rows, inUTC: parsed.utcColumns) }
    guard let function = target.function, let only else { return }
    let text: String = try batch.withPayload(only) { ForeignBytes.text($0) }
    _ = try session.placingWrites(of: function) {
      try FunctionCall.apply(function, session, .string(batch.topic(only)), .string(text))
    }
  }

  /// Runs a write in a round, so that tables skip the changes that they have from an earlier attempt or run.
  private func inRound(
    of numbers: Range<Int64>, from source: MessageSource, isRepeated: Bool, _ write: () throws -> Void
  ) throws {
    let end: Int = Int(numbers.upperBound)
    var round: WriteRound?
    if let journal = source.progress.journal {
      let isPassing: (any Error) -> Bool = { [target] in target.isPassing(ScriptError($0, at: .none)) }
      return try journal.run(Int(numbers.lowerBound)..<end, in: session, isPassing: isPassing, write)
    } else if target.isAtomic {
      let isMarked: Bool = target.isReplicated || source.isLog && target.isStored
      if isMarked { round = WriteRound(writing: WriteMark(writer: source.writer, round: end, ordinal: .max)) }
    } else if parser?.takesBatches != true || source === store.source {
      round = WriteRound(
        end, of: source.writer, in: nil, runsScript: target.function != nil,
        history: source.isLog || isRepeated ? .begun : .none)
    }
    try WriteRound.acting(in: round, write)
  }

  private func keep(_ bad: [(index: Int, reason: String)], from source: MessageSource) throws {
    if !bad.isEmpty { try store.keep(bad.map { ($0.index, number($0.index), $0.reason) }, of: batch, from: source) }
  }

  /// Records the rows that a write has left out, under one of its messages. If that has other rows, it cannot be sent
  /// again.
  private func keep(
    _ groups: [Misfits.Group], of parsed: ParsedMessages, _ index: Int, from source: MessageSource, isOnly: Bool
  ) throws {
    var rows: [String] = []
    for group in groups where !isOnly && !group.columns.isEmpty {
      let table = try TableSnapshot(names: group.columns.indices.map { "c\($0)" }, columns: group.columns)
      for row in 0..<table.rowCount { rows.append(RowJSON.object(row, of: table)) }
    }
    let isWhole: Bool = isOnly && groups.reduce(0) { $0 + $1.count } >= parsed.rows?.rowCount ?? .max
    var message: MessageBatch = MessageBatch()
    message.add(
      index, of: batch, as: isWhole ? nil : .partlyStored,
      text: isOnly ? nil : ForeignBytes.bytes(of: rows.joined(separator: "\n")))
    parsed.bad.append((index, groups[0].error.text))
    try retrying { try store.keep([(0, number(index), groups[0].error.text)], of: message, from: source) }
  }

  // MARK: Acknowledgements

  /// Waits for the disk, and then acknowledges the written messages.
  private func settle() throws {
    guard !unsettled.isEmpty else { return }
    try retrying {
      try session.enterFromOutside {
        try store.sync()
        guard options.isDurable || unsettled[0].source === store.source else { return }
        for (source, _) in unsettled {
          try source.progress.turn.withLock { try source.progress.journal?.settle() }
        }
        try target.makeDurable()
        try sends.wait()
      }
    }
    for (source, index) in exchange(&unsettled, with: []) {
      store.forgetNumbers(through: number(index), from: source)
      if source !== store.source { broker?.acknowledge(index, of: batch) }
    }
    freeRoom(room.written)
  }

  private func freeRoom(_ wanted: Int) {
    let count: Int = min(wanted, room.held)
    guard count > 0 else { return }
    room = (room.held - count, room.written - count)
    var nanoseconds: Int64?
    if queue.followsHandler {
      let now: Int64 = session.host.clock.monotonicNanoseconds()
      nanoseconds = (now - exchange(&sliceStart, with: now)) / Int64(count)
    }
    if !queue.complete(count, nanoseconds: nanoseconds) { stop() }
  }

  /// Lets the next run tell a broken parser from bad messages. Without the sample it only keeps more of them as bad.
  private func saveSample() {
    guard let parser, parser.isSampleOwn, !target.isInMemory, options.isDurable else { return }
    hasSavedSample = (try? store.save(sample: parser.sample)) != nil
  }

  /// Sends the bad messages that the store has now to the parser again.
  private func resend(for request: Resending) throws {
    let end: Int64 = store.endNumber
    room = (0, 0)
    var first: Int64 = 0
    while true {
      try retrying { (first, batch) = try store.nextMessages(before: end) }
      guard batch.count > 0 else { return request.done.open() }
      firstNumber = first
      let failed: Int = try write(Array(0..<batch.count)[...], from: store.source)
      try settle()
      try retrying { try store.removeMessages(before: first + Int64(batch.count)) }
      request.counts.withLock { [count = batch.count] in $0 = ($0.taken + count - failed, $0.failed + failed) }
    }
  }

  // MARK: Waiting

  /// Runs `body` until it meets no `Obstacle` and no passing error. The `RetryScheduler` says when to try again.
  @inline(never)
  private func retrying(_ body: () throws -> Void) throws {
    var part: RetryScheduler.Part?
    defer {
      if let part {
        RetryScheduler.of(session.site).cancel(part)
        log.update { $0.obstacle = nil }
      }
    }
    while true {
      do {
        try body()
        if let part { RetryScheduler.of(session.site).noteSuccess(of: part) }
        return
      } catch  where !(error is Stop) {
        let reason: ScriptError = (error as? Obstacle)?.reason ?? ScriptError(error, at: .none)
        guard
          error is Obstacle || reason.kind == .io || reason.kind == .memory
            || FailureClass(of: reason) == .stop(.storage)
        else { throw error }
        try requireTarget()
        part = awaitRetry(after: reason)
      }
    }
  }

  private func awaitRetry(after error: ScriptError) -> RetryScheduler.Part {
    let part: RetryScheduler.Part = RetryScheduler.Part(.table, log.subject, of: self)
    let (due, isExpected): (Latch, Bool) = (Latch(), error.cause == .writeConflict)
    if !isExpected { log.note(error: error.text) }
    log.update { $0.obstacle = error.text }
    nextAttempt.withLock { $0 = due }
    RetryScheduler.of(session.site).noteFailure(
      of: part, ControlCharacters.escaped("the rows of \(part.name) are not written: \(error.text)"),
      isExpected: isExpected, shortage: .of(error)
    ) { self.nextAttempt.withLock { $0 }?.open() }
    while !due.wait(until: Deadline(milliseconds: Latch.stepMilliseconds)), !stopping.isOpen {}
    return part
  }
}
