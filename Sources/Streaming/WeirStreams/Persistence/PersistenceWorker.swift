import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Rows of one table that a worker is to write.
final class WriteQueue: Sendable {
  private let worker: PersistenceWorker
  fileprivate let files: StreamFiles
  let name: String
  /// The reason why rows were lost when it was closed.
  fileprivate let loss: Mutex<KernelError?> = Mutex(nil)

  fileprivate init(_ worker: PersistenceWorker, _ files: StreamFiles, _ name: String) {
    (self.worker, self.files, self.name) = (worker, files, name)
  }

  fileprivate var part: RetryScheduler.Part { RetryScheduler.Part(.table, name, of: self) }

  /// The worker's number.
  var workerNumber: Int { worker.number }

  /// Adds rows, which are written later.
  /// - Parameter offset: the rows before it have been written when this returns.
  /// - Throws: `.io` while the disk refuses the rows that came before, `.interrupted`. Then these are not added.
  func add(_ rows: QueuedBlock, keeping offset: Int) throws {
    try ShortageWait.repeating { try worker.add(rows, keeping: offset, to: self) }
  }

  /// As `add`, for rows that `append` appends to a table in place. The table keeps them until they are written.
  func add(to table: Table, by append: () throws -> AddedRows?) throws {
    // The append has waited for memory itself. If it fails, it is too large, and no repetition would help.
    var failure: (any Error)?
    try ShortageWait.repeating {
      try worker.add(to: self, table) {
        do { return try append() } catch { failure = error }
        return nil
      }
    }
    if let failure { throw failure }
  }

  /// Waits until everything is written.
  /// - Throws: `.io` when the disk refuses it, `.interrupted`.
  func drain() throws { try ShortageWait.repeating { try worker.drain(self) } }

  /// Returns when the rows before an offset that wait now are written, however many follow them.
  /// - Throws: `.io` when the disk refuses them, `.interrupted`.
  func writeRows(before offset: Int = .max) throws {
    try ShortageWait.repeating { try worker.writeRows(before: offset, of: self) }
  }

  /// The offset after the last row that waits; 0 for none.
  var queuedEnd: Int { worker.queuedEnd(of: self) }

  /// The offset of the first row that waits; `Int.max` for none. The thread of the journals hears of the next write.
  /// - Parameter journal: the one whose results do not count.
  /// - Throws: the reason why the disk refuses these rows.
  func writtenEnd(besides journal: PipelineJournal?, _ listener: JournalWriter, _ isHurried: Bool) throws -> Int {
    try worker.writtenEnd(of: self, besides: journal, listener, isHurried)
  }

  /// Called after each attempt to write a journal for which results may be waiting.
  func noteJournal(_ journal: PipelineJournal, failure: KernelError?) {
    worker.noteJournal(journal, of: self, failure: failure)
  }

  /// Waits until everything is written, or refused, and takes no more.
  /// - Returns: why rows were lost; nil where none was.
  func close() -> KernelError? { worker.close(self) }
}

/// A thread that writes the rows of some stream tables to disk, so that who appends them need not wait.
final class PersistenceWorker: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.

  /// What the worker knows of a queue.
  private struct Entry {
    let queue: WriteQueue
    var blocks = BlockQueue<QueuedBlock>()
    /// By the first offsets of the blocks.
    var origins = PendingOrigins()
    /// Why the first blocks could not be written. They are tried again for the scheduler, and for a task that waits.
    var failure: KernelError?
    /// Whether the scheduler has asked for an attempt.
    var isDue = false
    /// Whether the thread, or a task that waits for them, is writing the first blocks.
    var isWriting = false
    /// The number of these blocks.
    var writtenCount = 0
    /// Whether the last write has failed.
    var isRefused = false
    /// Whether a task waits for results that are held.
    var isUrged = false
    /// Whether `failure` is that of their journal.
    var hasJournalFailed = false
    var listener: JournalWriter?

    /// Whether the first blocks may be taken for a write.
    var isReady: Bool {
      !isWriting && (failure == nil || isDue) && blocks.waiting.first?.isHeld(isUrged: isUrged) == false
    }

    func hasRows(before offset: Int) -> Bool { blocks.waiting.first.map { $0.offsets.lowerBound < offset } ?? false }
  }

  /// The first blocks of a queue, with the positions that they bring.
  private typealias Write = (blocks: [QueuedBlock], positions: WritePositions)

  struct Status {
    let number: Int
    let queueDepth: Int
    let tables: [String]
  }

  let number: Int
  private let host: Host
  private let queueRowsMax: Int
  private let retries: RetryScheduler
  private let monitor = Monitor()
  /// The one whose last turn is the longest ago comes first.
  private var entries: [Entry] = []
  private var isStarted = false
  /// Whether the thread lets rows gather. New rows do not wake it then, but a task that waits for them does.
  private var isLingering = false
  /// Whether a task has waited since the thread took its last rows.
  private var isAwaited = false

  init(number: Int, on host: Host, queueRowsMax: Int, retries: RetryScheduler) {
    (self.number, self.host, self.queueRowsMax, self.retries) = (number, host, queueRowsMax, retries)
  }

  var status: Status {
    monitor.withLock {
      let depth = entries.reduce(0) { $0 + $1.blocks.rowCount }
      return Status(number: number, queueDepth: depth, tables: entries.map(\.queue.name).sorted())
    }
  }

  // MARK: Called by threads that append rows

  /// - Throws: `.io` when the system refuses the thread.
  func open(_ files: StreamFiles, _ name: String) throws -> WriteQueue {
    let queue = WriteQueue(self, files, name)
    let isNeeded = monitor.withLock {
      entries.append(Entry(queue: queue))
      defer { isStarted = true }
      return !isStarted
    }
    guard isNeeded else { return queue }
    do {
      _ = try host.threads.start(name: "weir persist", stackBytes: PersistenceWorker.stackBytes) { [self] in work() }
      return queue
    } catch {
      monitor.withLock {
        isStarted = false
        entries.removeAll { $0.queue === queue }
      }
      throw KernelError(.io, "no thread can be started that writes rows: \(error)")
    }
  }

  private static let stackBytes = 1 << 20

  fileprivate func add(_ rows: QueuedBlock, keeping offset: Int, to queue: WriteQueue) throws {
    try monitor.withLock {
      try wait(for: queue) { !$0.hasRows(before: offset) && $0.blocks.rowCount < queueRowsMax }
      if let place = place(of: queue) {
        entries[place].blocks.append(rows)
        // No statement waits for the sync that a result needs.
        if rows.journal == nil { entries[place].origins.add(RowOrigin.current, at: rows.offsets.lowerBound) }
      }
      // The journal wakes the thread, unless it has the entry already.
      if !isLingering, !rows.isHeld(isUrged: true) { monitor.wakeAll() }
    }
  }

  fileprivate func add(to queue: WriteQueue, _ table: Table, by append: () throws -> AddedRows?) throws {
    try monitor.withLock {
      if place(of: queue).map({ entries[$0].failure == nil && entries[$0].blocks.rowCount < queueRowsMax }) != true {
        try wait(for: queue) { $0.blocks.rowCount < queueRowsMax }
      }
      guard let place = place(of: queue), var rows = try append().map(WaitingRows.init) else { return }
      rows.isMerged = true
      // A block that is being written must not grow, and one write has a limited size.
      let joins =
        entries[place].blocks.count > (entries[place].isWriting ? entries[place].writtenCount : 0)
        && rows.offsets.lowerBound % Self.rowsTogether >= rows.rowCount
      let wasEmpty = entries[place].blocks.isEmpty
      entries[place].blocks.append(QueuedBlock(rows: rows, table: table), joins: joins)
      entries[place].origins.add(RowOrigin.current, at: rows.offsets.lowerBound)
      if !isLingering, wasEmpty { monitor.wakeAll() }
    }
  }

  fileprivate func drain(_ queue: WriteQueue) throws {
    try monitor.withLock { try wait(for: queue) { $0.blocks.isEmpty } }
  }

  /// Returns when the rows that wait now in any queue are written.
  func writeQueuedRows() throws { for queue in monitor.withLock({ entries.map(\.queue) }) { try queue.writeRows() } }

  /// The calling task writes the rows itself unless the thread is at it, because a write is quicker than a wake-up.
  fileprivate func writeRows(before offset: Int, of queue: WriteQueue) throws {
    var end: Int = offset
    func takeBlocks() -> Write? {
      guard let place = place(of: queue) else { return nil }
      end = min(end, entries[place].blocks.waiting.last?.offsets.upperBound ?? 0)
      guard entries[place].isReady, entries[place].hasRows(before: end) else { return nil }
      return beginWrite(at: place)
    }
    while let blocks = monitor.withLock(takeBlocks) {
      StopFlag.watching(nil) { write(blocks, to: queue) }
      try Interruption.check()
    }
    try monitor.withLock {
      guard let place = place(of: queue), entries[place].hasRows(before: end) else { return }
      try wait(for: queue) { !$0.hasRows(before: end) }
    }
  }

  /// Waits until the rows of the calling session are written, or refused, or the time is over.
  func settle(until deadline: Deadline) throws {
    guard let owner = RowOrigin.current else { return }
    try monitor.withLock {
      while entries.contains(where: { $0.failure == nil && $0.origins.positions(of: owner) != nil }), !deadline.isOver {
        for place in entries.indices where entries[place].origins.positions(of: owner) != nil { urge(place) }
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "the disk", until: deadline)
        }
      }
    }
  }

  /// - Precondition: called under the monitor.
  /// - Throws: `.io` when the rows before cannot be written. Rows that were refused earlier are tried again first.
  private func wait(for queue: WriteQueue, until isOver: (Entry) -> Bool) throws {
    var retried: Range<Int>?
    if let place = place(of: queue), entries[place].failure != nil {
      (retried, entries[place].failure) = (entries[place].blocks.waiting.first?.offsets, nil)
      monitor.wakeAll()
    }
    while let place = place(of: queue) {
      if let failure = entries[place].failure { throw failure }
      let isRetrying = retried != nil && entries[place].blocks.waiting.first?.offsets == retried
      if !isRetrying, isOver(entries[place]) { return }
      urge(place)
      if let failure = entries[place].failure { throw failure }
      try Interruption.explaining { () throws(WaitFailure) in try monitor.waitInterruptibly(for: "the disk") }
    }
    throw KernelError.value("the table \(queue.name) is not persisted any more")
  }

  private func endLingering() {
    isAwaited = true
    if isLingering { monitor.wakeAll() }
  }

  /// Has the first rows of a queue written at once.
  private func urge(_ place: Int, wakesJournal: Bool = true) {
    endLingering()
    guard let first = entries[place].blocks.waiting.first, let journal = first.journal else { return }
    if !exchange(&entries[place].isUrged, with: true) { monitor.wakeAll() }
    guard wakesJournal, first.isHeld(isUrged: true), entries[place].failure == nil else { return }
    journal.wantedEntry.max(first.entry, ordering: .sequentiallyConsistent)
    entries[place].failure = journal.writer.wake(journal, isHurried: true)
    entries[place].hasJournalFailed = entries[place].failure != nil
  }

  // MARK: Called by the thread of the journals

  fileprivate func queuedEnd(of queue: WriteQueue) -> Int {
    monitor.withLock { place(of: queue).flatMap { entries[$0].blocks.waiting.last?.offsets.upperBound } ?? 0 }
  }

  fileprivate func writtenEnd(
    of queue: WriteQueue, besides journal: PipelineJournal?, _ listener: JournalWriter, _ isHurried: Bool
  ) throws -> Int {
    try monitor.withLock {
      if let loss = queue.loss.withLock({ $0 }) { throw loss }
      guard let place = place(of: queue),
        let first = entries[place].blocks.waiting.first(where: { journal == nil || $0.journal !== journal })
      else { return .max }
      if let failure = entries[place].failure, !entries[place].hasJournalFailed || journal == nil { throw failure }
      entries[place].listener = listener
      if isHurried { urge(place, wakesJournal: false) }
      return first.offsets.lowerBound
    }
  }

  fileprivate func noteJournal(_ journal: PipelineJournal, of queue: WriteQueue, failure: KernelError?) {
    monitor.withLock {
      guard let place = place(of: queue), let first = entries[place].blocks.waiting.first, first.journal === journal
      else { return }
      let isRefused: Bool = failure != nil && first.isHeld(isUrged: true)
      if isRefused || entries[place].hasJournalFailed { entries[place].failure = isRefused ? failure : nil }
      entries[place].hasJournalFailed = isRefused
      // A waiting task would hurry the journal again at once.
      if isRefused || entries[place].isReady { monitor.wakeAll() }
    }
  }

  // MARK: Queues

  private func place(of queue: WriteQueue) -> Int? { entries.firstIndex { $0.queue === queue } }

  fileprivate func close(_ queue: WriteQueue) -> KernelError? {
    defer { retries.cancel(queue.part) }
    return monitor.withLock {
      // What was refused before gets one more chance.
      if let place = place(of: queue) { entries[place].failure = nil }
      isAwaited = true
      monitor.wakeAll()
      while let place = place(of: queue), !entries[place].blocks.isEmpty,
        entries[place].failure == nil || entries[place].isWriting || retries.outlastsOutages.load(ordering: .relaxed)
      {
        let hasFailed: Bool = entries[place].failure != nil
        urge(place)
        if hasFailed || entries[place].failure == nil { monitor.wait() }
      }
      defer { monitor.wakeAll() }
      guard let entry = place(of: queue).map({ entries.remove(at: $0) }) else { return nil }
      queue.loss.withLock { $0 = entry.failure }
      entry.listener?.noteNews()
      return entry.failure
    }
  }

  // MARK: The thread

  private func work() {
    var lingers = false
    while let (queue, blocks) = nextBlocks(lingers: lingers) {
      lingers = !host.isSimulated && blocks.blocks.reduce(0) { $0 + $1.rowCount } < PersistenceWorker.fewRows
      write(blocks, to: queue)
    }
  }

  private func write(_ rows: Write, to queue: WriteQueue) {
    var failure: KernelError?
    do {
      try queue.files.makeRoom()
      try queue.files.append(try MessageBlock.joined(rows.blocks.map(\.block)), with: rows.positions)
    } catch { failure = KernelError(converting: error) }
    end(queue, rows.blocks, failure)
  }

  /// After a write of fewer rows, the next ones gather for a millisecond: a write for each would dominate.
  private static let fewRows = 1024

  /// Waits for rows.
  /// - Returns: nil when there is no table any more, which ends the thread.
  private func nextBlocks(lingers: Bool) -> (WriteQueue, Write)? {
    monitor.withLock {
      if lingers, !isAwaited, entries.allSatisfy({ $0.blocks.rowCount < PersistenceWorker.fewRows }) {
        isLingering = true
        monitor.wait(milliseconds: 1)
        isLingering = false
      }
      while !entries.isEmpty {
        if let place = entries.firstIndex(where: \.isReady) {
          entries.append(entries.remove(at: place))
          isAwaited = false
          return (entries[entries.count - 1].queue, beginWrite(at: entries.count - 1))
        }
        monitor.wait()
      }
      isStarted = false
      return nil
    }
  }

  /// Takes the first blocks of a queue, as many as are written at once.
  private func beginWrite(at place: Int) -> Write {
    entries[place].isWriting = true
    let isUrged: Bool = exchange(&entries[place].isUrged, with: false)
    let waiting: ArraySlice<QueuedBlock> = entries[place].blocks.waiting
    var (together, rowCount) = ([QueuedBlock](), 0)
    for block in waiting {
      if let first = together.first,
        rowCount >= Self.rowsTogether || !first.rows.hasColumns(of: block.rows) || block.isHeld(isUrged: isUrged)
      {
        break
      }
      together.append(block)
      rowCount += block.rowCount
    }
    entries[place].writtenCount = together.count
    let later: ArraySlice<QueuedBlock> = waiting.dropFirst(together.count)
    return (together, QueuedBlock.positions(after: waiting.prefix(together.count), before: later))
  }

  private static let rowsTogether = 1 << 16

  private func end(_ queue: WriteQueue, _ blocks: [QueuedBlock], _ failure: KernelError?) {
    if let failure {
      let report = "the rows of \(queue.name) from \(blocks[0].offsets.lowerBound) on are not written: \(failure.text)"
      retries.noteFailure(of: queue.part, report, shortage: .of(failure)) { [self] in retry(queue) }
    }
    let wasRefused: Bool = monitor.withLock {
      guard let place = place(of: queue) else { return false }
      if failure == nil { _ = entries[place].blocks.take(blocks.count) }
      entries[place].origins.remove(before: entries[place].blocks.waiting.first?.offsets.lowerBound ?? .max)
      entries[place].failure = failure
      entries[place].hasJournalFailed = false
      entries[place].listener.take()?.noteNews()
      entries[place].isWriting = false
      // Otherwise a slow write would be repeated without a pause.
      entries[place].isDue = false
      monitor.wakeAll()
      return exchange(&entries[place].isRefused, with: failure != nil)
    }
    if wasRefused, failure == nil { retries.noteSuccess(of: queue.part) }
  }

  private func retry(_ queue: WriteQueue) {
    let isOpen: Bool = monitor.withLock {
      guard let place = place(of: queue) else { return false }
      entries[place].isDue = true
      monitor.wakeAll()
      return true
    }
    if !isOpen { retries.cancel(queue.part) }
  }
}
