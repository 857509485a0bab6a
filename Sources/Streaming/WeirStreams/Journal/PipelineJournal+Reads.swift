import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage

/// The answers of a pipeline's reads of stored tables. Only those of its own targets enter the journal, and the first
/// write makes a table a target. Until then its answers wait in memory.
struct JournalReads {
  fileprivate var targets: Set<ObjectIdentifier> = []
  /// The bytes of all answers so far from each other table. Beyond a limit, it is taken for a table of reference data.
  fileprivate var costs: [ObjectIdentifier: Int] = [:]
  fileprivate var waiting: [(tables: [ObjectIdentifier], entry: JournalEntry)] = []
  /// The bytes of the answers that have entered the journal since the last wait for it.
  fileprivate var unsyncedBytes: Int = 0

  fileprivate func mayBeTarget(_ table: ObjectIdentifier) -> Bool {
    targets.contains(table) || costs[table, default: 0] < RecordedRead.bytesMax
  }

  /// Drops the answers that a checkpoint has passed.
  mutating func pass(_ reach: Int) { waiting.removeFirst(waiting.prefix { $0.entry.reach <= reach }.count) }
}

extension PipelineJournal {
  package func recordsReads(of tables: [ObjectIdentifier]) -> Bool {
    state.withLock { tables.contains(where: $0.reads.mayBeTarget) }
  }

  package func add(read bytes: [UInt8], of tables: [ObjectIdentifier], as key: UInt64, to round: Int) throws {
    let entry: JournalEntry = JournalEntry(kind: .note, round: round, key: key, bytes: bytes)
    let isLarge: Bool? = state.withLock { own in
      guard tables.contains(where: own.reads.targets.contains) else {
        for table in tables { own.reads.costs[table, default: 0] += bytes.count + MemoryLayout<JournalEntry>.size }
        own.reads.waiting.append((tables, entry))
        own.reads.waiting[own.reads.waiting.count - 1].entry.reach = own.reach
        return nil
      }
      own.reads.unsyncedBytes += bytes.count
      guard own.reads.unsyncedBytes > RecordedRead.bytesMax else { return false }
      own.reads.unsyncedBytes = 0
      return true
    }
    guard let isLarge else { return hasWaitingReads.store(true, ordering: .relaxed) }
    add(note: bytes, as: key, to: round)
    guard isLarge else { return }
    // The wait bounds the memory of the entries, and the checkpoint their files.
    wantsCheckpoint.store(true, ordering: .relaxed)
    try sync(through: lastEntry)
  }

  package func willChange(_ table: AnyObject) throws {
    guard hasWaitingReads.load(ordering: .relaxed) else { return }
    let key: ObjectIdentifier = ObjectIdentifier(table)
    let entries: [JournalEntry] = state.withLock { own in
      guard own.reads.costs.removeValue(forKey: key) != nil else { return [] }
      own.reads.targets.insert(key)
      defer { own.reads.waiting.removeAll { $0.tables.contains(key) } }
      return own.reads.waiting.filter { $0.tables.contains(key) }.map(\.entry)
    }
    guard !entries.isEmpty else { return }
    for entry in entries { add(note: entry.bytes, as: entry.key, to: entry.round) }
    try sync(through: lastEntry)
  }

  package func hasWritten(toStream sink: AnyObject) -> Bool {
    guard let table = sink as? TablePersistence else { return false }
    return state.withLock { own in
      own.queued.contains { $0 === table } || own.unsynced.contains { $0.table == ObjectIdentifier(table.files) }
    }
  }
}
