import Synchronization
import WeirHost
import WeirRuntime
import WeirStorage

/// The answers of a pipeline's reads of stored tables. Only those of its own targets enter the journal, and the first
/// write makes a table a target. Until then its answers wait in memory.
struct JournalReads {
  /// The memory of an answer besides its bytes.
  fileprivate static let entryBytes: Int = 256

  fileprivate(set) var targets: Set<ObjectIdentifier> = []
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

  package var hasWaitingReads: Bool { hasHeldReads.load(ordering: .relaxed) }

  package func add(read bytes: [UInt8], of tables: [ObjectIdentifier], as key: UInt64, to round: Int) throws {
    let cost: Int = bytes.count + JournalReads.entryBytes
    // The offset of a stream table needs no erasure.
    let kind: JournalEntry.Kind = bytes.count > 8 ? .answer : .note
    var entry: JournalEntry = JournalEntry(kind: kind, round: round, key: key, bytes: bytes)
    let isLarge: Bool? = state.withLock { own in
      guard tables.contains(where: own.reads.targets.contains) else {
        for table in tables { own.reads.costs[table, default: 0] += cost }
        entry.reach = own.reach
        own.reads.waiting.append((tables, entry))
        hasHeldReads.store(true, ordering: .relaxed)
        return nil
      }
      own.reads.unsyncedBytes += cost
      guard own.reads.unsyncedBytes > RecordedRead.bytesMax else { return false }
      own.reads.unsyncedBytes = 0
      return true
    }
    guard let isLarge else { return }
    add(entry, isStart: false)
    guard isLarge else { return }
    // The wait bounds the memory of the entries, and the checkpoint their files.
    wantsCheckpoint.store(true, ordering: .relaxed)
    try sync(through: lastEntry)
  }

  package func addTarget(_ table: AnyObject) -> Bool {
    let key: ObjectIdentifier = ObjectIdentifier(table)
    // Another thread may write as soon as it finds the target, so the answers enter under the same lock.
    return state.withLock { own in
      guard own.reads.targets.insert(key).inserted else { return false }
      let entries: [JournalEntry] = own.reads.waiting.filter { $0.tables.contains(key) }.map(\.entry)
      own.reads.waiting.removeAll { $0.tables.contains(key) }
      for entry in entries { append(entry, to: &own) }
      return !entries.isEmpty
    }
  }

  package func hasWritten(toStream sink: AnyObject) -> Bool {
    guard let table = sink as? TablePersistence else { return false }
    return state.withLock { own in
      own.queued.contains { $0 === table } || own.unsynced.contains { $0.table == ObjectIdentifier(table.files) }
    }
  }
}
