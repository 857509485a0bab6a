import Synchronization
import WeirHost
import WeirLog
import WeirTables

extension TableOperation {
  var isDelete: Bool { if case .delete = self { true } else { false } }
}

/// The journal of a pipeline, as its rounds need it. Its entries are numbered from 1.
package protocol RoundJournal: AnyObject, Sendable {
  /// The number of the last entry that a replay would need.
  var lastEntry: Int { get }
  /// Whether another node has taken over the pipeline. Its writes then have no effect.
  var isFenced: Bool { get }
  /// Identifies the step of the pipeline that the calling task runs.
  var stepKey: UInt64 { get }
  func add(note: [UInt8], as key: UInt64, to round: Int)
  /// Returns when the entries up to a number, and the source rows that they name, are durable.
  func sync(through entry: Int) throws
  /// Has a table synced before the journal says that its rounds so far have finished.
  func noteUnsynced(_ table: AnyObject, sync: @escaping @Sendable () throws -> Void)
  /// Records that it writes to a table of a database.
  func noteTarget(_ target: StoredTarget)
  /// Reports a table that has a round which the journal has never known.
  func check(_ position: WritePosition)
  /// Whether the pipeline writes to one of the tables, or may yet do so.
  func recordsReads(of tables: [ObjectIdentifier]) -> Bool
  /// Adds the answer of a read as a note, at the latest when the pipeline writes to one of the tables.
  func add(read: [UInt8], of tables: [ObjectIdentifier], as key: UInt64, to round: Int) throws
  /// Whether the answer of a read has ever waited for the first write to its table.
  var hasWaitingReads: Bool { get }
  /// Adds the answers that have waited for a write to this table. Returns whether there were some.
  func addTarget(_ table: AnyObject) -> Bool
  /// Whether this run has added rows to the stream table with that sink.
  func hasWritten(toStream sink: AnyObject) -> Bool
}

/// One unit of a pipeline's work, which a replay can repeat: it marks the changes of stored tables, and notes the
/// values that cannot be computed again.
///
///     // In a table, before it commits:
///     let mark: WriteMark? = try WriteRound.ofTask?.mark(for: self, adding: rows)
///     if let mark, WriteRound.ofTask?.repeats(mark, in: positions) == true { return }
package final class WriteRound: @unchecked Sendable {
  // Unchecked: the mutex guards what changes, apart from the atomics.
  /// How far an earlier run has come in this round.
  package enum History: Sendable { case none, begun, finished }

  /// When a table makes a change durable.
  package enum Durability { case atCommit, afterQueue }

  private struct Changes {
    /// The number of changes with rows.
    var count: Int = 0
    var place: [UInt32] = []
    var editCounts: SIMD2<UInt32> = .zero
    /// The number of changes with each checksum.
    var occurrences: [UInt32: UInt32] = [:]
  }

  private struct State {
    var changes: [ObjectIdentifier: Changes] = [:]
    var noteCounts: [UInt64: Int] = [:]
    var callCounts: [UInt64: UInt32] = [:]
    var callKeys: Set<UInt32> = []
  }

  package static let current: TaskLocal<WriteRound> = TaskLocal<WriteRound>(isInherited: true)
  /// A function that waits by reading the clock would fill the journal.
  private static let notesMax: Int = 1 << 16
  /// So would one that waits by reading a table.
  private static let readsMax: Int = 1 << 20

  package let writer: UInt64
  package let number: Int
  package let history: History
  package let journal: (any RoundJournal)?
  /// Set for a single write that has got its mark from the pipeline, and may take place after its round.
  package let given: (mark: WriteMark, entry: Int)?
  /// Whether it makes no more changes, and whether it has made all of them.
  package let isOver: Atomic<Bool> = Atomic(false)
  package let isComplete: Atomic<Bool> = Atomic(false)
  /// Whether it has marked a change of a function or a handler.
  package let hasChanges: Atomic<Bool> = Atomic(false)
  /// Whether a script makes the changes, and so may look at the tables first.
  private let runsScript: Bool
  private let notes: [UInt64: [UInt8]]
  private let readCount: Atomic<Int> = Atomic(0)
  private let state: Mutex<State> = Mutex(State())

  /// - Parameter notes: those of the earlier run.
  package init(
    _ number: Int, of writer: UInt64, in journal: (any RoundJournal)?, runsScript: Bool = true,
    history: History = .none, notes: [UInt64: [UInt8]] = [:]
  ) {
    self.number = number
    self.writer = writer
    self.journal = journal
    self.runsScript = runsScript
    self.history = history
    self.notes = notes
    given = nil
  }

  /// Makes the scope of one write.
  /// - Parameter round: the round that has computed its rows; nil if the source of the rows needs no journal.
  package init(writing mark: WriteMark, of round: WriteRound? = nil) {
    number = mark.round
    writer = mark.writer
    journal = round?.journal
    runsScript = false
    history = round?.history ?? .none
    notes = [:]
    given = (mark, journal?.lastEntry ?? 0)
  }

  /// A round whose changes every table skips.
  package static func muted() -> WriteRound { WriteRound(0, of: 0, in: nil, runsScript: false, history: .finished) }

  package var isMuted: Bool { number == 0 && given == nil }

  package var stepKey: UInt64 { journal?.stepKey ?? 0 }

  package static var ofTask: WriteRound? { current.value }

  /// Runs `body` in a round, or outside of all.
  @inline(__always)
  package static func acting<Value>(in round: WriteRound?, _ body: () throws -> Value) rethrows -> Value {
    let outer: WriteRound? = current.value
    guard outer !== round else { return try body() }
    current.value = round
    defer { current.value = outer }
    return try body()
  }

  // MARK: Changes

  /// The entry of the journal that has to be durable before the next change.
  package var neededEntry: Int { given?.entry ?? journal?.lastEntry ?? 0 }

  /// Waits until a change may reach the disk. A table calls it before it takes its lock.
  /// - Throws: `.io`, `.interrupted`
  package func awaitJournal() throws { try journal?.sync(through: neededEntry) }

  /// Makes a table a target of the pipeline, so that the answers of its reads precede the change on disk.
  package func willChange(_ table: AnyObject) throws {
    guard let journal, given == nil || journal.hasWaitingReads else { return }
    // A given mark names an earlier entry.
    if journal.addTarget(table), given != nil { try journal.sync(through: journal.lastEntry) }
  }

  /// Returns the mark of the next change of a table. Unless the change is queued, it waits for the journal.
  /// - Parameters:
  ///   - rows: those of an append, or the keys of an upsert; nil for any other change.
  ///   - isCounted: false to ask for the mark of a change that may not take place.
  package func mark(
    for table: AnyObject, adding rows: @autoclosure () -> [Vector]?, deletes: Bool = false, isCounted: Bool = true,
    _ durability: Durability = .atCommit
  ) throws -> WriteMark {
    try willChange(table)
    if durability == .atCommit { try awaitJournal() }
    if let given { return given.mark }
    hasChanges.store(true, ordering: .relaxed)
    // Such a table has all changes of a finished round, so their order identifies them.
    let isOrdered: Bool = !runsScript || history == .finished && durability == .atCommit
    let columns: [Vector]? = runsScript ? rows() : []
    let sum: UInt32 = isOrdered ? 0 : Self.checksum(of: columns ?? [])
    let key: ObjectIdentifier = ObjectIdentifier(table)
    var mark: WriteMark = WriteMark(writer: writer, round: number, ordinal: 0)
    if let statement = ScriptPlace.current.value, statement.isStatement, statement.round === self {
      mark.place = statement.nextPart()
      mark.isPlaced = true
    }
    state.withLock { own in
      var changes: Changes = (isCounted ? own.changes.removeValue(forKey: key) : own.changes[key]) ?? Changes()
      defer { if isCounted { own.changes[key] = changes } }
      if columns == nil { changes.editCounts[deletes ? 1 : 0] += 1 } else { changes.count += 1 }
      mark.ordinal = changes.count
      if mark.isPlaced { changes.place = mark.place } else { mark.place = changes.place }
      guard !isOrdered else { return }
      mark.editCounts = changes.editCounts
      guard columns != nil else { return mark.identity = .edit }
      // Rows that follow a further delete are new, because that delete may have removed the stored ones.
      let salted: UInt32 = sum &+ changes.editCounts[1] &* 0x85EB_CA6B
      changes.occurrences[salted, default: 0] += 1
      mark.identity = .rows(salted &+ changes.occurrences[salted, default: 0] &* 0x9E37_79B9)
    }
    return mark
  }

  /// Returns the first number of a `ScriptPlace`, which no other call of the round has.
  func unusedCallKey(from key: UInt64) -> UInt32 {
    state.withLock { own in
      own.callCounts[key, default: 0] += 1
      var short: UInt32 = UInt32(truncatingIfNeeded: key ^ key >> 32) &+ own.callCounts[key, default: 0] &* 0x9E37_79B9
      while !own.callKeys.insert(short).inserted { short &+= 1 }
      return short
    }
  }

  /// Whether a table has a change from an earlier run. No position keeps a new round out.
  package func repeats(_ mark: WriteMark, in positions: WritePositions) -> Bool {
    if journal?.isFenced == true { return true }
    guard let position = positions[mark.writer] else { return isMuted }
    journal?.check(position)
    guard history != .none, position.covers(mark) else { return false }
    if given == nil { ChangeCounts.noteSkipped(position.counts) }
    return true
  }

  package static func checksum(of columns: [Vector]) -> UInt32 {
    var sum: UInt32 = 0
    for column in columns {
      if let fixed = column as? FixedVector {
        sum = Checksum.of(
          UnsafeRawBufferPointer(start: fixed.raw, count: fixed.count * fixed.storage.width), start: sum)
        continue
      }
      for row in 0..<column.count {
        var text: String = column.text(at: row)
        sum = text.withUTF8 { Checksum.of(UnsafeRawBufferPointer($0), start: sum &+ 1) }
      }
    }
    return sum
  }

  // MARK: Notes

  /// The subjects of notes. Their numbers are stored.
  package enum Topic: UInt64 {
    case now = 1
    case engineTime, inputOrder, timer, purge, failure, merge, rowCount
  }

  /// Returns the key of the next note that the running step makes on a topic; nil if it is not recorded.
  package func nextKey(_ topic: Topic) -> UInt64? {
    guard given == nil, let journal else { return nil }
    let base: UInt64 = journal.stepKey &+ topic.rawValue << 56
    let count: Int = countNote(base)
    return count <= Self.notesMax || topic == .rowCount ? base &+ UInt64(count) : nil
  }

  /// Returns the key of the next read of the running step with this hash. The keys that follow it are unused.
  package func nextKey(ofRead hash: UInt64) -> UInt64? {
    guard given == nil, let journal, readCount.add(1, ordering: .relaxed).newValue <= Self.readsMax else { return nil }
    let base: UInt64 = journal.stepKey &+ hash &* 0x9E37_79B9_7F4A_7C15
    return base &+ UInt64(countNote(base)) &* 0xD6E8_FEB8_6659_FD93
  }

  private func countNote(_ base: UInt64) -> Int {
    state.withLock { own in
      own.noteCounts[base, default: 0] += 1
      return own.noteCounts[base] ?? 0
    }
  }

  /// Returns the offset at which a stream table has ended for a read of the earlier run, or notes the present one.
  package func end(ofStream store: AnyObject, at present: Int, as key: UInt64) throws -> Int {
    // After a write of this run, the table has no later rows of the earlier run, and its offsets may be others.
    if let end = numbers(key)?.first, journal?.hasWritten(toStream: store) != true { return Int(end) }
    guard let journal, case let tables = [ObjectIdentifier(store)], journal.recordsReads(of: tables) else {
      return present
    }
    try journal.add(read: Self.bytes(of: [Int64(present)]), of: tables, as: key, to: number)
    return present
  }

  package func note(_ key: UInt64) -> [UInt8]? { notes[key] }

  package func add(note: [UInt8], as key: UInt64) { journal?.add(note: note, as: key, to: number) }

  /// Returns the numbers that the earlier run has noted at this point of the task's round, or computes and notes them.
  @inline(never)
  package static func noting(_ topic: Topic, _ compute: () throws -> [Int64]) rethrows -> [Int64] {
    guard let round = current.value, let key = round.nextKey(topic) else { return try compute() }
    if let known = round.numbers(key) { return known }
    let numbers: [Int64] = try compute()
    round.add(note: bytes(of: numbers), as: key)
    return numbers
  }

  private func numbers(_ key: UInt64) -> [Int64]? {
    notes[key]?.withUnsafeBytes { bytes in
      (0..<bytes.count / 8).map { Int64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8 * $0, as: Int64.self)) }
    }
  }

  private static func bytes(of numbers: [Int64]) -> [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    for number in numbers { encoder.add(number) }
    return encoder.bytes
  }

  package static func noting(_ topic: Topic, number: Int64) -> Int64 {
    current.value == nil ? number : noting(topic) { [number] }.first ?? number
  }

  package static func noting(_ topic: Topic, decision: Bool) -> Bool { noting(topic, number: decision ? 1 : 0) != 0 }
}
