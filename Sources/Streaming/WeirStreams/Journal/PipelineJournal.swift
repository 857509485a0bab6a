import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The rounds of a stream graph or a subscription since its checkpoint.
///
///     let round: WriteRound = journal.begin(rows: 40..<42, of: source) { [] }
///     try WriteRound.acting(in: round) { try handle(rows) }
///     journal.end(round, isComplete: true)
///
/// Entries wait in memory until a result needs them. The `JournalWriter` then syncs the source rows that they name,
/// writes and syncs the entries, and lets the results go to their tables.
package final class PipelineJournal: RoundJournal, @unchecked Sendable {
  // Unchecked: the mutex guards `state`, `writing` guards the variables of the writer's thread, and one round at a time
  // uses the others.
  struct State {
    var pending: [JournalEntry] = []
    var entryCount: Int = 0
    /// Whether the writer's thread has entries that are not durable yet.
    var hasTakenEntries: Bool = false
    /// The `JournalEntry.reach` of the last round that has begun, and the one that a checkpoint has passed.
    var reach: Int = -1
    var passed: Int = -1
    var sources: [UInt64: TablePersistence] = [:]
    /// The tables that have got results: those with a queue, and the syncs of the others.
    var queued: [TablePersistence] = []
    var unsynced: [(table: ObjectIdentifier, sync: @Sendable () throws -> Void)] = []
    var databaseTables: Set<StoredTarget> = []
    /// Each keeps the offsets from its round on back, until the results so far are durable.
    var receipts: [(number: Int, receipt: SubscriptionProgress.Receipt)] = []
    var receiptCount: Int = 0
    /// Whether the last receipt also stands for the rounds that end now.
    var isHolding: Bool = false
    var reads: JournalReads = JournalReads()
    /// The least reach of the answers that the writer's thread has taken, and not yet erased.
    var firstAnswer: Int = .max
    var failure: KernelError?
    var failureCount: Int = 0

    var hasPassedAnswers: Bool { firstAnswer <= passed }
  }

  /// So many entries are written although no result needs them.
  private static let pendingMax: Int = 1 << 16
  private static let plannedMax: Int = 4096

  let name: String
  /// Whether its checkpoint is the offset of a subscription, and not the number of a round.
  let isOfSubscription: Bool
  let writer: JournalWriter
  /// Nil for the disk of the site.
  let groupDisk: GroupDisk?
  let state: Mutex<State> = Mutex(State())
  let syncedEntry: Atomic<Int> = Atomic(0)
  let wantedEntry: Atomic<Int> = Atomic(0)
  /// Whether the writer's thread will look at it.
  let isActive: Atomic<Bool> = Atomic(false)
  /// Whether the later rounds of a subscription get no marks.
  let isDisabled: Atomic<Bool> = Atomic(false)
  let hasLongFiles: Atomic<Bool> = Atomic(false)
  let hasHeldReads: Atomic<Bool> = Atomic(false)
  /// Set when the answers of reads have made the files long.
  let wantsCheckpoint: Atomic<Bool> = Atomic(false)
  private let neededEntry: Atomic<Int> = Atomic(0)
  private let hasWaited: Atomic<Bool> = Atomic(false)
  private let hasUnsyncedResults: Atomic<Bool> = Atomic(false)
  let hasReportedPosition: Atomic<Bool> = Atomic(false)

  // The variables of the writer's thread.
  let writing: RecursiveLock = RecursiveLock()
  let files: JournalFiles
  var taken: [JournalEntry] = []
  /// The receipts up to a number, and the rows that have to be written for them.
  var goal: (number: Int, ends: [(table: TablePersistence, offset: Int)])?
  var isClosed: Bool = false
  /// Whether the files belong to another writer.
  var isOutdated: Bool = false
  /// The end of the pause after the last erasure of answers.
  var nextErasure: Deadline?
  /// Syncs the stored offset of a subscription.
  var syncCheckpoint: (@Sendable () throws -> Void)?

  // The variables of the rounds.
  private(set) var id: UInt64
  /// The rounds of earlier runs that have yet to be repeated.
  var recorded: ArraySlice<RecordedRound>
  private var planned: ArraySlice<Range<Int>> = []
  private var nextRound: Int
  /// No run that it knows has had a round in this range.
  private let unknownRounds: Range<Int>

  /// Opens the journal in a directory.
  /// - Parameter checkpoint: the last round of a graph's checkpoint; nil for a subscription.
  /// - Throws: `.io`
  package init(
    of name: String, in directory: String, on disk: GroupDisk? = nil, after checkpoint: Int?, _ hub: StreamHub
  ) throws {
    groupDisk = disk
    self.name = name
    isOfSubscription = checkpoint == nil
    writer = hub.journals
    try hub.journals.journal(in: directory)?.close()
    files = JournalFiles(directory, on: hub.host.using(disk))
    let (known, rounds) = try files.read { $0.reach(isOfSubscription: checkpoint == nil) }
    id = known ?? hub.journals.makeID()
    recorded = rounds.drop { $0.start.round <= checkpoint ?? -1 }
    let first: Int = max(rounds.last?.start.round ?? 0, checkpoint ?? 0) + 1
    // The numbers follow the clock, so that they also pass the positions in tables that are newer than a restored
    // journal.
    nextRound = max(first, Int(hub.host.clock.wallNanoseconds()))
    // The files of a subscription may have lost all their rounds to its stored offset.
    unknownRounds = (checkpoint == nil && rounds.isEmpty ? nextRound : first)..<nextRound
    state.withLock {
      $0.reach = checkpoint ?? -1
      $0.passed = checkpoint ?? -1
      if files.hadAnswers { $0.firstAnswer = -1 }
    }
    hub.journals.add(self)
  }

  package var isFenced: Bool { groupDisk?.isFenced == true }

  package var hasRecordedRounds: Bool { !recorded.isEmpty }

  /// Whether it has a recorded round that only the same engines can repeat.
  package var hasRecordedTurns: Bool { recorded.contains { $0.turns != nil } }

  /// The last round of a graph that has begun.
  package var reach: Int { state.withLock { $0.reach } }

  /// Whether a round has begun since the last checkpoint.
  package var isAheadOfCheckpoint: Bool { state.withLock { $0.reach > $0.passed } }

  /// Makes the journal wait for the rows of a table, unless the table is durable by itself.
  func add(_ source: Table, as key: UInt64) {
    if let persistence = source.sink as? TablePersistence { state.withLock { $0.sources[key] = persistence } }
  }

  /// Forgets the earlier runs, and becomes a new writer. Called before the first round.
  func startAfresh() {
    recorded = []
    id = writer.makeID()
    isOutdated = true
  }

  // MARK: Rounds

  /// - Parameter upcoming: returns the offsets of the batches that wait. They enter the journal together if the last
  ///   round has waited for it.
  /// - Parameter turns: for a round that passes its messages one by one, in turns with those of a second source.
  func begin(
    rows offsets: Range<Int>, of source: UInt64, runsScript: Bool, turns: JournalEntry? = nil,
    upcoming: (Int) -> [Range<Int>]
  )
    -> WriteRound
  {
    let number: Int = nextRound
    nextRound += 1
    func entry(_ offsets: Range<Int>, _ round: Int) -> JournalEntry {
      var start: JournalEntry = JournalEntry(kind: .rows, round: round, key: source, offsets: offsets)
      start.reach = start.reach(isOfSubscription: isOfSubscription)
      return start
    }
    let own: JournalEntry = entry(offsets, number)
    if planned.popFirst() == offsets, turns == nil {
      state.withLock { $0.reach = own.reach }
    } else {
      planned = hasWaited.exchange(false, ordering: .relaxed) ? upcoming(Self.plannedMax)[...] : []
      add(own, isStart: true, followedBy: turns)
      for (index, later) in planned.enumerated() { add(entry(later, number + 1 + index), isStart: false) }
    }
    return WriteRound(number, of: id, in: self, runsScript: runsScript)
  }

  /// Begins a round whose marks do not depend on the journal, so that only its notes have to precede its results.
  func begin(_ offsets: Range<Int>, of source: UInt64, as number: Int) {
    state.withLock { own in
      own.reach = offsets.upperBound - 1
      own.pending.append(JournalEntry(kind: .rows, round: number, key: source, offsets: offsets, reach: own.reach))
      own.entryCount += 1
    }
  }

  func begin(call step: UInt64, with bytes: [UInt8]) -> WriteRound {
    planned = []
    nextRound += 1
    add(JournalEntry(kind: .call, round: nextRound - 1, key: step, bytes: bytes, reach: nextRound - 1), isStart: true)
    return WriteRound(nextRound - 1, of: id, in: self)
  }

  /// Begins a round of an earlier run again.
  func begin(repeating round: RecordedRound, runsScript: Bool) -> WriteRound {
    let start: JournalEntry = round.start
    state.withLock { $0.reach = start.reach(isOfSubscription: isOfSubscription) }
    return WriteRound(
      start.round, of: id, in: self, runsScript: runsScript, history: start.isFinished ? .finished : .begun,
      notes: round.notes)
  }

  /// - Parameter isComplete: whether a replay would make no further change.
  func end(_ round: WriteRound, isComplete: Bool) {
    round.isComplete.store(isComplete, ordering: .releasing)
    round.isOver.store(true, ordering: .releasing)
    let (count, isLong): (Int, Bool) = state.withLock { own in
      if isComplete, round.history != .finished {
        let last: Int = own.pending.count - 1
        if last >= 0, own.pending[last].round == round.number, own.pending[last].kind == .rows {
          own.pending[last].isFinished = true
        } else {
          own.pending.append(JournalEntry(kind: .end, round: round.number, reach: own.reach))
          own.entryCount += 1
        }
      }
      return (own.entryCount, own.pending.count >= Self.pendingMax)
    }
    // A round with stored results must not stay unfinished, because a replay would let its steps fail on its rows.
    let hasResults: Bool = round.history == .none && wantedEntry.load(ordering: .relaxed) >= lastEntry
    if isLong || hasResults || round.hasChanges.load(ordering: .relaxed) { want(count) }
  }

  func add(_ entry: JournalEntry, isStart: Bool, followedBy turns: JournalEntry? = nil) {
    state.withLock { own in
      if isStart { own.reach = entry.reach }
      append(entry, to: &own)
      guard let turns else { return }
      append(
        JournalEntry(kind: .turns, round: entry.round, key: turns.key, offsets: turns.offsets, bytes: turns.bytes),
        to: &own)
    }
  }

  /// Adds an entry while the caller holds `state`.
  func append(_ entry: JournalEntry, to own: inout State) {
    own.pending.append(entry)
    if !entry.kind.beginsRound { own.pending[own.pending.count - 1].reach = own.reach }
    own.entryCount += 1
    neededEntry.store(own.entryCount, ordering: .releasing)
  }

  /// Records that a checkpoint is stored.
  /// - Parameter reach: its last round, or the offset of a subscription.
  func pass(_ reach: Int) {
    let hasPassedAnswers: Bool = state.withLock { own in
      own.passed = max(own.passed, reach)
      own.reads.pass(reach)
      if !own.hasTakenEntries, !isWanted {
        let count: Int = own.pending.prefix { $0.reach <= reach }.count
        own.pending.removeFirst(count)
        syncedEntry.add(count, ordering: .releasing)
      }
      return own.hasPassedAnswers
    }
    if hasPassedAnswers || hasLongFiles.load(ordering: .relaxed) { activate() }
  }

  // MARK: Results

  package var lastEntry: Int { neededEntry.load(ordering: .acquiring) }

  package var stepKey: UInt64 { PipelineNode.current.value?.key ?? 0 }

  var isWanted: Bool { wantedEntry.load(ordering: .sequentiallyConsistent) > syncedEntry.load(ordering: .acquiring) }

  package func add(note: [UInt8], as key: UInt64, to round: Int) {
    add(JournalEntry(kind: .note, round: round, key: key, bytes: note), isStart: false)
  }

  /// Has the entries up to a number written soon.
  func want(_ entry: Int) {
    wantedEntry.max(entry, ordering: .sequentiallyConsistent)
    activate()
  }

  /// A task that has to wait gets the error of a thread that cannot be started.
  func activate() {
    if !isActive.load(ordering: .sequentiallyConsistent) || writer.isSimulated {
      _ = writer.wake(self, isHurried: false)
    }
  }

  package func sync(through entry: Int) throws {
    guard syncedEntry.load(ordering: .acquiring) < entry || isFenced else { return }
    if PipelineNode.current.value?.lane == nil { hasWaited.store(true, ordering: .relaxed) }
    wantedEntry.max(entry, ordering: .sequentiallyConsistent)
    try ShortageWait.repeating {
      let known: Int = state.withLock { $0.failureCount }
      try writer.wait(for: self) {
        if isFenced { throw GroupDisk.fenceError }
        if syncedEntry.load(ordering: .acquiring) >= entry { return true }
        if let failure = state.withLock({ $0.failureCount > known ? $0.failure : nil }) { throw failure }
        return false
      }
    }
  }

  package func noteUnsynced(_ table: AnyObject, sync: @escaping @Sendable () throws -> Void) {
    let key: ObjectIdentifier = ObjectIdentifier(table)
    state.withLock { own in if !own.unsynced.contains(where: { $0.table == key }) { own.unsynced.append((key, sync)) } }
    hasUnsyncedResults.store(true, ordering: .relaxed)
  }

  package func noteTarget(_ target: StoredTarget) { state.withLock { _ = $0.databaseTables.insert(target) } }

  /// Whether its rounds have read or written a table.
  func uses(_ target: StoredTarget) -> Bool {
    state.withLock { own in
      own.databaseTables.contains(where: target.includes) || own.unsynced.contains { $0.table == target.owner }
        || (own.queued + own.sources.values).contains { $0.target == target }
    }
  }

  /// Called before the queue of a table gets results.
  func noteQueued(in table: TablePersistence) {
    state.withLock { own in if !own.queued.contains(where: { $0 === table }) { own.queued.append(table) } }
    hasUnsyncedResults.store(true, ordering: .relaxed)
  }

  package func check(_ position: WritePosition) {
    guard unknownRounds.contains(position.round), !hasReportedPosition.exchange(true, ordering: .relaxed) else {
      return
    }
    writer.notify("weir: a table has later results of \(name) than its journal knows, so these may come again")
  }

  /// Keeps the offset of the round that has just ended back, if its results are not durable yet.
  func hold(_ receipt: SubscriptionProgress.Receipt) {
    guard hasUnsyncedResults.exchange(false, ordering: .relaxed) else { return }
    state.withLock { own in
      guard !exchange(&own.isHolding, with: true) else { return }
      own.receiptCount += 1
      own.receipts.append((own.receiptCount, receipt.retained()))
    }
    activate()
  }
}
