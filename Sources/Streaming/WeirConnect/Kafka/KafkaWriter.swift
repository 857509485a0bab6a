import Synchronization
import WeirAnalytics
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStreams
import WeirTables

/// The writing half of a job. It parses the queued messages, appends their rows, and hands the offsets of durable rows
/// back to the reader.
final class KafkaWriter: @unchecked Sendable {
  // Unchecked: only the writing thread uses the variables.
  struct Options {
    let isTable: Bool
    /// The number of messages that the parser waits for, and gets at most; 0 for all that have come.
    let batchSize: Int
    let throttleSeconds: Double
  }

  /// The rows of consecutive messages.
  private struct Parsed {
    let indices: [Int]
    let rows: TableSnapshot
  }

  /// Thrown when the job has to end before its queue does.
  private struct Stop: Error {}

  let session: SessionContext
  let target: KafkaTarget
  let options: Options
  private let parser: Function
  /// The parser, if it is one of `mqtt::`, which takes many messages at once.
  private var builtIn: MessageParser?
  private let reader: KafkaReader
  private let log: MessageLog
  private let name: String
  private let stopping: Latch = Latch()
  /// The latch that the `RetryScheduler` opens.
  private let nextAttempt: Mutex<Latch?> = Mutex(nil)
  private var batch: MessageBatch = MessageBatch()
  /// The messages that are written or rejected, and whose offsets wait for the disk.
  private var unsettled: (count: Int, offsets: [Int32: Int64]) = (0, [:])
  private var settleTime: Deadline = .never

  /// The time for which messages gather for one append or one sync, while more of them wait.
  private static let sliceMilliseconds: Int = 200

  /// - Parameter parser: a function of `session`.
  init(
    _ name: String, _ parser: Function, _ target: KafkaTarget, _ options: Options, _ reader: KafkaReader,
    _ log: MessageLog, in session: SessionContext
  ) {
    self.name = name
    self.parser = parser
    self.target = target
    self.options = options
    self.reader = reader
    self.log = log
    self.session = session
    builtIn = (parser as? ObjectFunction)?.object as? MessageParser
    if target.instants != nil, let shape = target.parsedShape { builtIn?.keepExactValues(for: shape) }
  }

  /// Makes the thread leave the rest of the queue to the next reader of the partitions.
  func stop() { stopping.open() }

  func work() {
    let throttle: Int = Int(options.throttleSeconds * 1000)
    var due: Deadline = Deadline(milliseconds: options.batchSize > 1 ? throttle : 0)
    while reader.queue.take(
      into: &batch, atLeast: due.isOver ? 1 : options.batchSize, until: due.isOver ? Deadline(milliseconds: 500) : due)
    {
      do {
        if let lost = target.dependencies.lost { throw end(because: "\(lost) is gone") }
        guard batch.count > 0 else { continue }
        for indices in chunks() { try write(indices) }
        try settle()
        if options.batchSize > 1 { due = Deadline(milliseconds: throttle) }
      } catch {
        stop()
        // Rows that cannot be made durable keep their offsets back, and their messages come again.
        try? settle()
        _ = reader.queue.discard()
      }
    }
  }

  private func end(because reason: String) -> Stop {
    reader.end(because: reason)
    return Stop()
  }

  /// The indices of the messages for each append. With positions, each chunk has one partition.
  private func chunks() -> [[Int]] {
    var groups: [[Int]] = [Array(0..<batch.count)]
    if target.storesPositions {
      groups = []
      for index in 0..<batch.count {
        let source: Int = Int(batch.position(index)?.source ?? 0)
        while groups.count <= source { groups.append([]) }
        groups[source].append(index)
      }
    }
    let size: Int = options.batchSize > 0 ? options.batchSize : .max
    return groups.flatMap { group in
      stride(from: 0, to: group.count, by: size).map { Array(group[$0...].prefix(size)) }
    }
  }

  private func write(_ indices: [Int]) throws {
    if indices.count > 1, options.isTable || builtIn != nil && target.isAtomic,
      case .success(let parsed) = try parse(indices), case .success(true) = try append(parsed)
    {
      complete(indices, rowCount: parsed.rows.rowCount)
      return try settle(ifDue: true)
    }
    // A parser may read the table, so only costly appends are joined.
    var waiting: [(index: Int, outcome: Result<Parsed, ScriptError>)] = []
    var deadline: Deadline = Deadline(milliseconds: Self.sliceMilliseconds)
    for index in indices {
      waiting.append((index, try parse([index])))
      guard !target.isStored || deadline.isOver || index == indices.last else { continue }
      try write(singles: exchange(&waiting, with: []))
      try settle(ifDue: true)
      deadline = Deadline(milliseconds: Self.sliceMilliseconds)
    }
  }

  /// Appends messages that were parsed one by one, and records those that are bad.
  private func write(singles: [(index: Int, outcome: Result<Parsed, ScriptError>)]) throws {
    var isWritten: Bool = false
    if singles.count > 1, let joined = Self.joined(singles.compactMap { try? $0.outcome.get() }) {
      if case .success(true) = try append(joined) { isWritten = true }
    }
    for (index, parsed) in singles {
      var outcome: Result<Int?, ScriptError> = parsed.map { $0.rows.rowCount }
      if !isWritten, case .success(let parsed) = parsed {
        outcome = try append(parsed).map { $0 ? parsed.rows.rowCount : nil }
      }
      switch outcome {
      case .success(let rowCount): complete([index], rowCount: rowCount)
      case .failure(let error):
        log.reportBadMessage(index, of: batch, error)
        complete([index], rowCount: nil)
      }
    }
  }

  /// - Returns: nil if the parts differ in their types, or memory is short. They are then appended one by one.
  private static func joined(_ parts: [Parsed]) -> Parsed? {
    let tables: [TableSnapshot] = parts.map(\.rows).filter { $0.rowCount > 0 }
    guard let first = tables.first else { return nil }
    let isAlike: Bool = tables.allSatisfy {
      $0.columns.elementsEqual(first.columns) { $0.rowType == $1.rowType && $0.type == $1.type && $0.scale == $1.scale }
    }
    guard isAlike else { return nil }
    let columns: [Vector]? = try? first.columns.indices.map { index in
      let column: Vector = try first.columns[index].emptyLike(capacity: tables.count)
      for table in tables { try column.append(contentsOf: table.columns[index]) }
      return column
    }
    guard let columns, let rows = try? TableSnapshot(names: first.names, columns: columns) else { return nil }
    return Parsed(indices: parts.flatMap(\.indices), rows: rows)
  }

  // MARK: Steps

  /// - Returns: a failure if the messages are at fault.
  private func parse(_ indices: [Int]) throws -> Result<Parsed, ScriptError> {
    guard !stopping.isOpen else { throw Stop() }
    var wasFull: Bool = false
    // A batch that lacks memory is parsed again message by message. Memory may be freed just after a failed attempt.
    func isPassing(_ error: ScriptError) -> Bool {
      let isFull: Bool = indices.count == 1 && error.isFromFullMemory
      defer { wasFull = isFull }
      return isFull || wasFull && error.kind == .memory || FailureClass(of: error) == .stop(.storage)
    }
    return try attempt(isPassing: isPassing) {
      var offsets: [Int64] = []
      var rows: TableSnapshot =
        try builtIn.map { try parse(indices, with: $0, offsets: &offsets) } ?? call(with: indices)
      if target.positions != nil, let span = span(of: indices), rows.rowCount > 0 {
        let column: FixedVector = try FixedVector(.long, count: rows.rowCount)
        for row in 0..<rows.rowCount {
          column.pointer(Int64.self)[row] = offsets.isEmpty ? span.offsets.upperBound : offsets[row]
        }
        let columns: [Vector] = try target.adding(span.key, column, to: rows.columns)
        rows = try TableSnapshot(names: columns.indices.map { "c\($0)" }, columns: columns)
      }
      try target.check(rows)
      return Parsed(indices: indices, rows: rows)
    }
  }

  private func parse(_ indices: [Int], with parser: MessageParser, offsets: inout [Int64]) throws -> TableSnapshot {
    let times = RecordTimes(zone: target.instants?.zone ?? session.seriesZone, givesUTC: target.instants != nil)
    var records: RecordColumns = try RecordColumns(parser.fields, times: times)
    for index in indices {
      try batch.withPayload(index) { try parser.add($0, to: &records) }
      while offsets.count < records.rowCount { offsets.append(batch.position(index)?.offset ?? 0) }
    }
    return try TableSnapshot(names: parser.fields.map(\.name), columns: try records.take())
  }

  /// Calls the parser of a script with a table of messages, or with the parts of one message.
  private func call(with indices: [Int]) throws -> TableSnapshot {
    let (arguments, index): (ArgumentList, Int) = (ArgumentList(capacity: 4), indices[0])
    if options.isTable {
      arguments.push(.table(try batch.table(of: indices)))
    } else {
      // The optional parameters of a built-in function mean other things.
      let count: Int = parser.runsScript ? parser.parameters.list.count : parser.parameters.required
      let time: Int64 = batch.position(index)?.time ?? -1
      arguments.push(.string(try batch.withPayload(index) { ForeignBytes.text($0) }))
      if count > 1 { arguments.push(.string(batch.key(index))) }
      if count > 2 { arguments.push(.string(batch.topic(index))) }
      if count > 3 { arguments.push(time < 0 ? .null(.timestamp) : .integer(time, .timestamp)) }
    }
    guard let table = try session.call(parser, arguments.base, count: arguments.count).table else {
      throw KernelError.type("the parser must give a table")
    }
    return table.snapshot
  }

  /// The partition and the offsets of some messages; nil unless tables store them. A function that gets batches would
  /// get other ones after a crash.
  private func span(of indices: [Int]) -> (key: TopicPartition, offsets: ClosedRange<Int64>)? {
    guard target.storesPositions || target.isFunction && !options.isTable, let first = batch.position(indices[0]),
      let last = batch.position(indices[indices.count - 1])
    else { return nil }
    let key: TopicPartition = TopicPartition(topic: batch.topic(indices[0]), partition: first.partition)
    return (key, min(first.offset, last.offset)...last.offset)
  }

  /// - Returns: whether the messages were new to the table, or a failure if their rows are at fault.
  private func append(_ parsed: Parsed) throws -> Result<Bool, ScriptError> {
    var misfits: Misfits = Misfits()
    let writer: PartitionWriter? = batch.position(parsed.indices[0]).flatMap { reader.writer(of: $0.source) }
    func append() throws -> Bool {
      try target.append(parsed.rows, span(of: parsed.indices), by: writer, inUTC: builtIn != nil)
    }
    let outcome: Result<Bool, ScriptError> = try attempt(isPassing: target.isPassing) {
      misfits = Misfits()
      // After a failure, a table gets the messages one by one, which finds the bad ones.
      return try parsed.indices.count > 1 && target.isAtomic ? append() : misfits.collecting(append)
    }
    guard case .failure(let failure) = outcome else {
      guard let (count, error) = misfits.take() else { return outcome }
      log.reportBadMessage(parsed.indices[0], of: batch, error)
      log.update { $0.failed += min(count, parsed.indices.count) - 1 }
      return outcome
    }
    if let lost = target.dependencies.lost { throw end(because: "\(lost) is gone") }
    if target.isBroken(by: failure) { throw end(because: failure.text) }
    return outcome
  }

  /// - Parameter rowCount: nil for messages that were bad, or that the table had already.
  private func complete(_ indices: [Int], rowCount: Int?) {
    if let rowCount {
      log.update { counts in
        counts.received += indices.count
        counts.rows += rowCount
        counts.failedEarlier = counts.failed
      }
    }
    if unsettled.count == 0 { settleTime = Deadline(milliseconds: Self.sliceMilliseconds) }
    unsettled.count += indices.count
    for (place, index) in indices.enumerated() {
      guard let position = batch.position(index) else { continue }
      let isLastOfRun: Bool =
        place + 1 == indices.count || batch.position(indices[place + 1])?.source != position.source
      if isLastOfRun { unsettled.offsets[position.source] = position.offset + 1 }
    }
  }

  /// Waits for the disk, and then frees the offsets and the room of the completed messages.
  private func settle(ifDue: Bool = false) throws {
    guard unsettled.count > 0, !ifDue || settleTime.isOver else { return }
    if case .failure(let failure) = try attempt(isPassing: target.isPassing, target.makeDurable) {
      throw end(because: failure.text)
    }
    reader.store(unsettled.offsets)
    _ = reader.queue.complete(unsettled.count)
    unsettled = (0, [:])
  }

  /// Runs `body` in the session. After a passing failure, the `RetryScheduler` says when to try again.
  /// - Returns: the value, or an error that is not passing.
  @inline(never)
  private func attempt<Value>(
    isPassing: (ScriptError) -> Bool, _ body: () throws -> Value
  ) throws -> Result<Value, ScriptError> {
    var part: RetryScheduler.Part?
    defer { if let part { RetryScheduler.of(session.site).cancel(part) } }
    while true {
      do {
        let value: Value = try session.enterFromOutside(body)
        if let part { RetryScheduler.of(session.site).noteSuccess(of: part) }
        return .success(value)
      } catch {
        let error: ScriptError = ScriptError(error, at: .none)
        // The time limit of a policy also interrupts, and that is the fault of the messages.
        if error.kind == .interrupted, stopping.isOpen { throw Stop() }
        guard isPassing(error) else { return .failure(error) }
        guard !stopping.isOpen else { throw Stop() }
        if let lost = target.dependencies.lost { throw end(because: "\(lost) is gone") }
        part = awaitRetry(after: error)
      }
    }
  }

  private func awaitRetry(after error: ScriptError) -> RetryScheduler.Part {
    let part: RetryScheduler.Part = RetryScheduler.Part(.table, "the Kafka job \(name)", of: self)
    let (due, isExpected): (Latch, Bool) = (Latch(), error.cause == .writeConflict)
    if !isExpected { log.note(error: error.text) }
    nextAttempt.withLock { $0 = due }
    RetryScheduler.of(session.site).noteFailure(
      of: part, "the rows of \(part.name) are not written: \(error.text)", isExpected: isExpected
    ) { self.nextAttempt.withLock { $0 }?.open() }
    while !due.wait(until: Deadline(milliseconds: KafkaClient.stepMilliseconds)), !stopping.isOpen {}
    return part
  }
}
