import Synchronization
import WeirHost

/// The kinds of tables. The raw value is the name in machine-readable output.
package enum TableKind: String, Sendable {
  case regular = "table"
  case keyed = "keyedTable"
  case indexed = "indexedTable"
  case latestKeyed = "latestKeyedTable"
  case latestIndexed = "latestIndexedTable"
  case stream = "streamTable"
  case keyedStream = "keyedStreamTable"
  case latestKeyedStream = "latestKeyedStreamTable"
  case multiVersion = "mvccTable"
  case cached = "cachedTable"

  /// Whether a row with an existing key overwrites the old row.
  package var overwrites: Bool { self == .keyed || self == .indexed || self == .latestKeyed || self == .latestIndexed }
  /// Whether rows are only appended.
  package var isStream: Bool { self == .stream || self == .keyedStream || self == .latestKeyedStream }
  /// Whether rows can be found by the first key columns alone.
  package var isIndexed: Bool { self == .indexed || self == .latestIndexed }
}

/// A table in memory: the current `TableSnapshot` and the lock of its writers.
///
/// Readers take a snapshot and never wait for writers; a writer makes the next snapshot and publishes it. While a
/// transaction has the lock, the current snapshot is its private version, and other tasks read the `CommittedVersion`.
package final class Table: HeapObject, Sendable {
  /// The maximum number of rows.
  package static let rowsMax = Int(Int32.max)

  package let kind: TableKind
  /// Made by the first who needs it: most tables are results that nobody changes.
  let writerLock = MadeOnce<TableLock>()
  let rowDictionaries = MadeOnce<RowDictionaries>()
  /// Columns into which no null is written; those of the rows that were there at first may have some.
  private let withoutNulls: Set<String>
  var hasColumnsWithoutNulls: Bool { !withoutNulls.isEmpty }
  let participants: TableParticipants
  /// Changes that the observers have not seen yet. Accessed by the thread that holds the lock.
  private nonisolated(unsafe) var news: [RowChanges] = []
  /// Rows that the observers read themselves, and have not been told of yet. Accessed by the thread that holds the
  /// lock.
  private(set) nonisolated(unsafe) var addedRows: AddedRows?
  /// Nil unless rows were announced since the last purge. Accessed by the thread that holds the lock.
  private nonisolated(unsafe) var epoch: PurgeEpoch?
  /// Read and written behind the gate.
  private nonisolated(unsafe) var present: TableSnapshot
  /// Identifies the columns and the index of `present` among those of all tables.
  private nonisolated(unsafe) var stamp: UInt64
  /// Removed rows of `present`, in the order of their removal.
  private nonisolated(unsafe) var gaps: [Int] = []
  /// Nil unless a transaction has the lock. Read and written behind the gate.
  private nonisolated(unsafe) var committed: CommittedVersion?
  /// The savepoints of the transaction that has the lock, the outermost first. The gate guards them.
  private nonisolated(unsafe) var savepoints: [Savepoint] = []
  private let gate = ReaderGate()
  private let sharing = Atomic(false)
  private let hasSeveralUsers = Atomic(false)
  private let readOnly = Atomic(false)
  private let feeding = Atomic(false)
  /// A hash of the names that last passed `accepts`; 0 after a change of the table's names.
  private let acceptedNames = Atomic<UInt64>(0)
  /// The names of the columns in small letters, from the first `addColumnInPlace` until another change of the names.
  /// Accessed by the thread that holds the lock.
  nonisolated(unsafe) var lowercasedNames: Set<String>?
  /// The shared names, or the source of a feed, whose rights apply to the table.
  let securedNames = Mutex<[SecuredObject]>([])

  package init(
    _ snapshot: consuming TableSnapshot, kind: TableKind = .regular, key: TableKey? = nil,
    withoutNulls: Set<String> = [], sink: (any ChangeSink)? = nil, preparation: (any ReadPreparation)? = nil
  ) {
    self.kind = kind
    self.withoutNulls = withoutNulls
    participants = TableParticipants(sink: sink, preparation: preparation)
    snapshot.key = key
    snapshot.version = kind == .multiVersion ? SnapshotVersion(first: sink?.version ?? 0) : nil
    present = snapshot
    stamp = Table.newStamp()
  }

  /// Held while a writer changes the table.
  package var lock: TableLock { writerLock.value { TableLock() } }

  /// Calls `body` with `lock`, without counting a reference.
  @inline(__always)
  func usingLock(_ body: (TableLock) throws -> Void) rethrows {
    try (writerLock.unretained ?? .passUnretained(lock))._withUnsafeGuaranteedRef(body)
  }

  private static let lastStamp = Atomic<UInt64>(0)
  static func newStamp() -> UInt64 { lastStamp.wrappingAdd(1, ordering: .relaxed).newValue }

  package convenience init(names: [String], columns: [Vector]) throws {
    self.init(try TableSnapshot(names: names, columns: columns))
  }

  /// The rows that the calling task sees. Its transaction notes them all as read.
  ///
  /// These are the rows of `select *`, so a stream table with a `RetainingSink` loads those that are only on disk.
  /// `RetainedRowScope` reports a failure of that load.
  package var snapshot: TableSnapshot {
    participants.retainsRows ? RetainedRowScope.rows(of: self, upTo: memorySnapshot) : memorySnapshot
  }

  /// `snapshot` without the rows that are only on disk, for writers and for callers that look at columns or offsets.
  package var memorySnapshot: TableSnapshot {
    let snapshot = unnotedSnapshot
    trackingTransaction?.noteRead(nil, of: snapshot, in: self)
    return snapshot
  }

  /// `memorySnapshot` for a caller that reads no rows, or notes those that it reads.
  package var unnotedSnapshot: TableSnapshot {
    while true {
      if let whole = wholeSnapshot { return whole }
      gate.write { makeWhole() }
    }
  }

  /// The version that the calling task reads in the place of `present`; nil for none.
  /// - Precondition: the gate is held.
  @inline(__always)
  private var replacement: Savepoint? { committed?.isRead == true ? committed?.savepoint : nil }

  /// Whether all tasks read `present` as it is, and the calling one need not note its reads.
  /// - Precondition: the gate is held.
  @inline(__always)
  private var isMemoryPlainToRead: Bool { gaps.isEmpty && committed == nil && trackingTransaction == nil }

  /// Whether `present` is plain to read, and has all rows.
  /// - Precondition: the gate is held.
  @inline(__always)
  private var isPlainToRead: Bool { isMemoryPlainToRead && (present.firstOffset == 0 || !participants.retainsRows) }

  /// The columns of `snapshot`, without a copy of the snapshot.
  package var columns: [Vector] { gate.read { isPlainToRead ? present.columns : nil } ?? snapshot.columns }

  /// Calls `body` with the present rows, without a copy of the snapshot; nil when `snapshot` has to give them.
  @inline(__always)
  package func readInPlace<Result>(_ body: (borrowing TableSnapshot) -> Result?) -> Result? {
    gate.read { isPlainToRead ? body(present) : nil }
  }

  /// `readInPlace` for the rows of `memorySnapshot`.
  @inline(__always)
  func readMemoryInPlace<Result>(_ body: (borrowing TableSnapshot) -> Result?) -> Result? {
    gate.read { isMemoryPlainToRead ? body(present) : nil }
  }

  /// Nil until `makeWhole` has run.
  private var wholeSnapshot: TableSnapshot? { gate.read { wholeWhileLooking } }

  private var wholeWhileLooking: TableSnapshot? {
    if let replacement { replacement.whole } else { gaps.isEmpty ? present : nil }
  }

  /// Makes a snapshot of the version that the calling task reads.
  /// - Precondition: the gate is held for writing.
  private func makeWhole() {
    if let replacement { _ = settled(replacement) } else { closeGaps() }
  }

  /// The `unnotedSnapshot`s of several tables at one instant.
  /// - Precondition: the tables are distinct, and the caller is inside `StatementVersions.betweenCommits`, so that no
  ///   other task holds several gates.
  static func snapshots(of tables: [Table]) -> [TableSnapshot] {
    var holds: [ReaderGate.Hold] = []
    defer { for (table, hold) in zip(tables, holds) { table.gate.release(hold) } }
    return tables.map { table in
      var hold = table.gate.hold(forWriting: false)
      if table.wholeWhileLooking == nil {
        table.gate.release(hold)
        hold = table.gate.hold(forWriting: true)
        table.makeWhole()
      }
      holds.append(hold)
      return table.snapshotWhileLooking
    }
  }

  /// The columns with only these rows; nil when there are fewer, or `snapshot` has to give them. Does not copy the
  /// snapshot.
  func part(_ rows: Range<Int>) -> TableSnapshot? {
    gate.read {
      guard isPlainToRead, rows.upperBound <= present.rowCount else { return nil }
      return TableSnapshot(
        differentNames: present.names, columns: present.columns.map { $0.slice(rows.lowerBound, rows.count) })
    }
  }

  /// The rows that a stream table has announced, with the columns that it had then.
  package func rows(_ added: AddedRows) -> (names: [String], columns: [Vector]) {
    func part(_ all: borrowing TableSnapshot) -> ([String], [Vector]) {
      let (first, count) = (added.offsets.lowerBound - all.firstOffset, added.offsets.count)
      let names = all.names.count == added.columnCount ? all.names : Array(all.names.prefix(added.columnCount))
      return (names, all.columns.prefix(added.columnCount).map { $0.slice(first, count) })
    }
    return readMemoryInPlace { added.epoch?.last.map(part) ?? part($0) } ?? part(snapshot(with: added))
  }

  /// A snapshot that has these rows, although the table may have purged them.
  private func snapshot(with added: AddedRows) -> TableSnapshot {
    let latest = memorySnapshot
    return gate.read { added.epoch?.last } ?? latest
  }

  /// Writes the values of the first of these rows.
  package func read(_ added: AddedRows, into values: UnsafeMutablePointer<Cell>) {
    func read(_ all: borrowing TableSnapshot) -> Bool {
      let row = added.offsets.lowerBound - all.firstOffset
      all.columns.withUnsafeBufferPointer { columns in
        for index in 0..<added.columnCount {
          Unmanaged.passUnretained(columns[index])._withUnsafeGuaranteedRef { values[index] = $0.cell(at: row) }
        }
      }
      return true
    }
    _ = readMemoryInPlace { added.epoch?.last.map(read) ?? read($0) } ?? read(snapshot(with: added))
  }

  /// Takes these rows of another table in the place of its own, if they fit into the memory that it has.
  /// - Returns: false when they do not, or the columns differ. This table is of no use then.
  /// - Precondition: nobody else has this table, and it is a plain one.
  func takePart(_ rows: Range<Int>, of source: Table) -> Bool {
    source.gate.read {
      guard source.isPlainToRead, rows.upperBound <= source.present.rowCount, !present.hasRareTraits,
        present.names == source.present.names,
        present.columns.withUnsafeMutableBufferPointer({ own in
          source.present.columns.withUnsafeBufferPointer { FixedVector.take(rows, of: $0, into: own) }
        })
      else { return false }
      present.rowCount = rows.count
      stamp = Table.newStamp()
      return true
    }
  }

  /// Names and types of the columns. Does not close gaps, so that the time does not depend on the size of the table.
  func shape() throws -> TableSnapshot {
    if let whole = wholeSnapshot { return whole }
    return try look { _ in
      var shape = snapshotWhileLooking
      try shape.removeAllRows()
      return shape
    }
  }

  /// The number of rows of `snapshot`. It reads none of them.
  package var rowCount: Int {
    if participants.retainsRows { return rowCount(upTo: unnotedSnapshot) }
    return gate.read { replacement?.rowCount ?? present.rowCount - gaps.count }
  }

  /// The offset of the next row of a stream table.
  package var endOffset: Int { gate.read { replacement?.endOffset ?? present.firstOffset + present.rowCount } }
  package var key: TableKey? { gate.read { if let replacement { replacement.header.key } else { present.key } } }
  package var columnNames: [String] { gate.read { replacement?.header.names ?? present.names } }
  /// The current version of an MVCC table; nil for other kinds.
  package var version: SnapshotVersion? { unnotedSnapshot.version }

  /// Whether the column names of a batch pass a test against those of the table. Every append asks this, so the names
  /// that passed last need no lock. False during a transaction.
  package func accepts(_ names: [String], where test: (_ own: [String]) -> Bool) -> Bool {
    let hash = Table.hash(names)
    if acceptedNames.load(ordering: .relaxed) == hash { return true }
    return gate.read {
      guard committed == nil, test(present.names) else { return false }
      acceptedNames.store(hash, ordering: .relaxed)
      return true
    }
  }

  /// Appends the rows of a table whose names have passed `accepts` last.
  /// - Returns: as `append`; nil, with nothing done, for any other table.
  package func appendAccepted(_ other: Table) throws -> Int? {
    let accepted = acceptedNames.load(ordering: .relaxed)
    guard let columns = other.readInPlace({ Table.hash($0.names) == accepted ? $0.columns : nil }) else { return nil }
    return try append(columns, on: nil)
  }

  @inline(__always)
  private static func hash(_ names: [String]) -> UInt64 {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for index in names.indices { hash = (hash ^ hash >> 29 ^ KeyHash.hash(names[index])) &* 0x100_0000_01b3 }
    return hash
  }

  /// Whether the table is shared between sessions: then writers wait for each other.
  package var isShared: Bool {
    get { sharing.load(ordering: .relaxed) }
    set {
      // Few threads read a stream table at once, and each append locks all lanes.
      if newValue, !kind.isStream { gate.allowWidening() }
      sharing.store(newValue, ordering: .relaxed)
    }
  }

  /// Makes writers wait for each other, as for a shared table, because another session has the table, too.
  package func allowConcurrentUse() {
    if !kind.isStream { gate.allowWidening() }
    hasSeveralUsers.store(true, ordering: .relaxed)
  }

  /// Makes this the stream table that tells subscribers of the commits of another kind of table. No transaction can
  /// take those back, so its rows are part of none.
  package func becomeFeed() {
    allowConcurrentUse()
    feeding.store(true, ordering: .relaxed)
  }

  private var isFeed: Bool { feeding.load(ordering: .relaxed) }

  /// Whether all changes are refused.
  package var isReadOnly: Bool {
    get { readOnly.load(ordering: .relaxed) }
    set { readOnly.store(newValue, ordering: .relaxed) }
  }

  /// Makes and publishes the next snapshot, and writes it to disk for a durable table. When `change` throws or the
  /// write fails, the table stays unchanged.
  /// - Throws: what `TableRules.check`, `TableLock.hold` and `change` throw, and `.io`.
  package func update<Result>(
    _ operation: TableOperation, _ change: (inout TableSnapshot) throws -> Result
  ) throws -> Result {
    try TableRules.check(operation, self)
    return try holdForChange {
      if operation.changesRows { try requireUnchanged(nil) }
      return try publishChange(operation, change)
    }
  }

  /// Makes and publishes the next snapshot.
  /// - Parameters:
  ///   - removedRows: the rows that `change` removes, when it does nothing else.
  ///   - isDropped: whether `change` left the snapshot unchanged, because the change is made in another way.
  /// - Precondition: the lock is held for the change.
  func publishChange<Result>(
    _ operation: TableOperation, removing removedRows: [Int]? = nil, _ change: (inout TableSnapshot) throws -> Result,
    unless isDropped: () -> Bool = { false }
  ) throws -> Result {
    let present = memorySnapshot
    var next = present
    var isDone = false
    defer { if !isDone { giveUp(next, after: present) } }
    let result = try change(&next)
    // After an interruption the rows may be incomplete.
    try Interruption.check()
    guard !isDropped() else {
      isDone = true
      return result
    }
    try requireNullsAllowed(from: present, to: next)
    if participants.watchChanges {
      var step = TableStep(table: self, operation: operation, old: present, next: next, removedRows: removedRows)
      guard try sink?.admit(&step) != false else { return result }
      if sink == nil { publish(next, try RowChanges(step)) } else { try Table.publish([step]) }
    } else {
      publish(next)
    }
    isDone = true
    return result
  }

  /// Called for a change that was not published. The index may have got its rows, because it is shared with the present
  /// snapshot, or was made for this change: it is built anew at its next use.
  func giveUp(_ next: TableSnapshot, after present: TableSnapshot) {
    if next.key != nil, next.rowCount > present.rowCount { write { $0.index = nil } }
  }

  /// Takes the lock for changes of several tables that are published together, and gives it back with `endChanges`.
  func begin(_ operation: TableOperation) throws -> TableSnapshot {
    try TableRules.check(operation, self)
    try takeForChange()
    return memorySnapshot
  }

  /// Runs `body` as the only writer, in a transaction as a part of it.
  @inline(__always)
  func holdForChange<Result>(_ body: () throws -> Result) throws -> Result {
    try takeForChange()
    defer { endChange() }
    return try body()
  }

  /// Runs `body`, which reads the table and then changes it, while other writers wait.
  /// - Throws: as `update`.
  package func excludingWriters(for operation: TableOperation, _ body: () throws -> Void) throws {
    guard admitsOtherUpdates else { return try body() }
    try TableRules.check(operation, self)
    try takeForChange()
    let isInTransaction = lock.isKeptByHolder
    lock.keep()
    lock.release()
    defer {
      if !isInTransaction {
        lock.endKeeping()
        endChange()
      }
    }
    try body()
  }

  private func takeForChange() throws {
    try sink?.willChange()
    if let transaction = TableTransaction.ofThisTask, !isFeed { return try transaction.take(self) }
    try usingLock { try $0.take(waits: waitsForWriters) }
  }

  /// - Parameter change: for the observers.
  func publish(_ next: TableSnapshot, _ change: RowChanges? = nil) {
    if let ending = epoch, next.firstOffset != present.firstOffset {
      gate.write { ending.last = present }
      epoch = nil
    }
    next.checkInvariants()
    let version = next.version?.next()
    write { present in
      if next.names != present.names { forgetNames() }
      for savepoint in savepoints where !next.extends(present) { savepoint.setAnchor(present, gaps: gaps) }
      present = next
      present.version = version
    }
    note(change)
  }

  private func forgetNames() {
    acceptedNames.store(0, ordering: .relaxed)
    lowercasedNames = nil
  }

  /// Adds a column to a wide table without a new snapshot, which would copy the lists of all columns.
  /// - Parameter add: appends the column, or changes nothing and throws.
  /// - Returns: false, with nothing done, if the table has such a column, is narrow, or has a key or participants.
  func addColumnInPlace(_ name: String, _ add: (inout TableSnapshot) throws -> Void) throws -> Bool {
    guard isPlain, TableTransaction.ofThisTask == nil,
      readInPlace({ !$0.hasRareTraits && Shortcut.largeKernels.pays($0.names.count, from: 64) }) == true
    else { return false }
    return try holdForChange {
      if lowercasedNames == nil { lowercasedNames = Set(columnNames.map { $0.lowercased() }) }
      let small: String = name.lowercased()
      guard lowercasedNames?.contains(small) == false, !participants.watchChanges else { return false }
      try TableRules.check(.addColumnByUpdate, self)
      try write(add)
      acceptedNames.store(0, ordering: .relaxed)
      lowercasedNames?.insert(small)
      return true
    }
  }

  /// Keeps a change for the observers until the lock is free.
  private func note(_ change: RowChanges?) { if let change, !change.isNothing { news.append(change) } }

  var newsCount: Int { news.count }

  func takeNews() -> [RowChanges] {
    defer { news = [] }
    return news
  }

  func takeAddedRows() -> AddedRows? {
    guard let rows = addedRows else { return nil }
    addedRows = nil
    return rows
  }

  /// Appends or overwrites rows in place, and notes those that the observers and the sink of a stream table will read.
  /// - Parameter append: gives the number of rows, or nil when it did nothing.
  /// - Precondition: the lock is held, and `append` leaves a whole snapshot also when it throws.
  @inline(__always)
  func growInPlace(_ append: (inout TableSnapshot) throws -> Int?) throws -> Int? {
    try write { present in
      let end = present.firstOffset + present.rowCount
      guard let count = try append(&present) else { return nil }
      if participants.watchChanges, count > 0 {
        if present.hasRareTraits, epoch == nil, present.dropsRows { epoch = PurgeEpoch() }
        addedRows = AddedRows(offsets: end..<end + count, columnCount: present.columns.count, epoch: epoch)
      }
      return count
    }
  }

  /// - Throws: `.value` when a change writes a null into a column that does not allow it. Nulls from the creation of
  ///   the table may stay.
  func requireNullsAllowed(from old: TableSnapshot, to next: TableSnapshot) throws {
    guard next.rowCount >= old.rowCount else { return }
    for name in withoutNulls.sorted() {
      guard let place = next.columnIndex(name), place < old.columns.count, next.columns[place] !== old.columns[place]
      else { continue }
      let (before, after) = (old.columns[place], next.columns[place])
      // Appended rows leave the others unchanged.
      let first = next.rowCount > old.rowCount ? old.rowCount : 0
      guard
        (first..<next.rowCount).contains(where: {
          after.isNull(at: $0) && !($0 < before.count && before.isNull(at: $0))
        })
      else { continue }
      throw KernelError.value("The column \(name) does not allow NULL values.")
    }
  }

  /// Writers of a table that is not shared are to be one session's, except where the kind is made for several.
  package var waitsForWriters: Bool { isShared || kind == .multiVersion || hasSeveralUsers.load(ordering: .relaxed) }

  /// The snapshot that a query reads.
  /// - Throws: as `requireReadable` and `allRows`.
  package func snapshotForQuery() throws -> TableSnapshot {
    try requireReadable()
    return try allRows(upTo: memorySnapshot)
  }

  /// - Throws: `.value` while another thread writes to a regular table that is not shared, and `<NoPrivilege>`.
  package func requireReadable() throws {
    if kind == .regular, !waitsForWriters, writerLock.present?.isHeldByAnother == true { throw TableLock.conflict }
    try requireRightToRead()
  }

  /// Changes the present snapshot where it lies, so that buffers that no reader holds are written in place. Readers
  /// wait.
  /// - Precondition: the lock is held, and `change` leaves a whole snapshot also when it throws. In a transaction, it
  ///   calls `saveForUndo` before it overwrites rows.
  func changeInPlace<Result>(_ change: (inout TableSnapshot) throws -> Result) throws -> Result { try write(change) }

  /// Gives columns another representation of the same values, which needs no lock of the writers.
  func replaceColumnsInPlace(_ change: (inout Vector) -> Void) {
    write { present in for place in present.columns.indices { change(&present.columns[place]) } }
  }

  /// - Parameter announced: the same change for the observers.
  func changeInPlace<Result>(
    announcing announced: RowChanges?, _ change: (inout TableSnapshot) throws -> Result
  ) throws -> Result {
    let result = try write(change)
    note(announced)
    return result
  }

  /// Gives the savepoints the values that are about to be overwritten in place.
  /// - Precondition: called from inside of `changeInPlace` or `growInPlace`, with their snapshot.
  func saveForUndo(_ rows: @autoclosure () -> [Int], of places: @autoclosure () -> [Int], in snapshot: TableSnapshot)
    throws
  {
    for savepoint in savepoints {
      try StopFlag.watching(nil) { try savepoint.save(rows(), of: places(), in: snapshot, gaps: gaps) }
    }
  }

  /// Overwrites values without the writers' lock, while no task holds it and nobody watches changes. A writer that
  /// takes the lock meanwhile waits at the gate for its snapshot.
  /// - Parameter change: leaves columns and index where they are; gives false when it did nothing.
  @inline(__always)
  func overwriteWhileIdle(_ change: (inout TableSnapshot) -> Bool) -> Bool {
    gate.write {
      guard writerLock.unretained?._withUnsafeGuaranteedRef({ $0.isFree }) != false else { return false }
      // Sinks and observers are attached under the lock.
      atomicMemoryFence(ordering: .acquiring)
      return !participants.watchChanges && change(&present)
    }
  }

  /// Removes rows without moving the others.
  /// - Parameters:
  ///   - announced: the same change for the observers.
  ///   - choose: different rows.
  /// - Returns: false, with nothing done, when the columns are of a kind that has no gaps.
  /// - Precondition: the lock is held for the change.
  func leaveGaps(announcing announced: RowChanges? = nil, _ choose: (TableSnapshot) throws -> [Int]) throws -> Bool {
    let isDone = try gate.write {
      let rows = try choose(present)
      guard !rows.isEmpty else { return true }
      // Columns may be copied also when this ends with an error.
      stamp = Table.newStamp()
      guard try present.becomeSoleHolder() else { return false }
      try present.forget(rows)
      gaps += rows
      present.version = present.version?.next()
      if gaps.count > present.rowCount / 2 { closeGaps() }
      return true
    }
    if isDone { note(announced) }
    return isDone
  }

  /// - Precondition: the gate is held for writing.
  private func closeGaps() {
    guard !gaps.isEmpty else { return }
    // This allocates only where a transaction has logged or shared the rows.
    Unfailing.run {
      for savepoint in savepoints { try savepoint.saveGaps(gaps, in: present) }
      try present.close(gaps)
    }
    present.checkInvariants()
    gaps = []
    stamp = Table.newStamp()
  }

  @inline(__always)
  private func write<Result>(_ change: (inout TableSnapshot) throws -> Result) rethrows -> Result {
    try gate.write {
      stamp = Table.newStamp()
      defer { present.checkInvariants() }
      return try change(&present)
    }
  }

  /// Calls `body` while the present snapshot cannot change, for a look-up of a few rows. `body` must be short, and must
  /// not use this table except for `snapshotWhileLooking`.
  /// - Parameter body: gets a stamp that changes when columns or index are replaced or moved. No two tables share one.
  @inline(__always)
  func look<Result: ~Copyable>(_ body: (_ stamp: UInt64) throws -> Result) rethrows -> Result {
    try gate.read { try body(replacement?.stamp ?? stamp) }
  }

  /// With the rows of gaps, which no look-up by key finds. While `isUndoneWhileLooking`, only its shape is right.
  /// - Precondition: called from inside of `look`.
  var snapshotWhileLooking: TableSnapshot { replacement.flatMap { $0.whole ?? $0.anchor?.snapshot } ?? present }

  /// Whether the calling task reads a savepoint that is no snapshot yet.
  /// - Precondition: called from inside of `look`.
  var isUndoneWhileLooking: Bool { replacement.map { $0.whole == nil } ?? false }

  /// As `Savepoint.row`, of the savepoint that the calling task reads.
  /// - Precondition: called from inside of `look`.
  func committedRow(withKey values: UnsafePointer<Cell>, count: Int) throws -> TableSnapshot? {
    try replacement?.row(withKey: values, count: count, in: present, gapCount: gaps.count)
  }

  /// Gives the present snapshot the index of its rows, unless there is another one by now.
  func remember(_ index: RowIndexes, for snapshot: TableSnapshot) {
    func lacksIndex(_ own: TableSnapshot) -> Bool {
      own.index == nil && own.rowCount == snapshot.rowCount && own.columns.elementsEqual(snapshot.columns, by: ===)
    }
    write { present in
      if gaps.isEmpty, lacksIndex(present) { present.index = index }
      if committed?.savepoint.whole.map(lacksIndex) == true { committed?.savepoint.whole?.index = index }
    }
  }

  /// Gives the indexes of the present snapshot one over the first key columns, unless rows were added since.
  func remember(_ index: RowIndex, prefix count: Int, _ indexes: RowIndexes, for snapshot: TableSnapshot) {
    write { present in
      guard present.index === indexes, present.rowCount == snapshot.rowCount else { return }
      indexes.remember(index, prefix: count)
    }
  }

  /// Whether each change goes to the disk. May be asked without the lock.
  package var isOnDisk: Bool { sink?.isDurable ?? false }

  /// Replaces the rows of a cached table.
  package func refill(_ rows: TableSnapshot) throws {
    // A statement that changes the table may read it, too.
    let isMine = lock.isHeldByThisTask
    if !isMine { try lock.take(waits: true) }
    defer { if !isMine { endChange() } }
    var rows = rows
    rows.index = nil
    try Table.publish([TableStep(table: self, operation: .update, old: snapshot, next: rows)])
  }

  /// Begins to keep the present state, until `end(_:)` or `endTransaction`.
  /// - Precondition: a transaction holds the lock.
  func beginSavepoint() -> Savepoint {
    gate.write {
      let logs: Bool =
        !kind.isStream && Shortcut.largeKernels.pays(present.rowCount, from: 8192) && Unfailing.isPossible
      if !logs { closeGaps() }
      let savepoint: Savepoint = Savepoint(of: present, gapCount: gaps.count)
      if !logs { savepoint.settle(as: present) }
      savepoints.append(savepoint)
      return savepoint
    }
  }

  func end(_ savepoint: Savepoint) { gate.write { savepoints.removeAll { $0 === savepoint } } }

  /// The table at a savepoint. The first call copies the columns that the transaction has changed in place.
  package func snapshot(at savepoint: Savepoint) -> TableSnapshot { gate.write { settled(savepoint) } }

  /// - Precondition: the gate is held for writing.
  private func settled(_ savepoint: Savepoint) -> TableSnapshot {
    if let whole = savepoint.whole { return whole }
    var earlier: TableSnapshot = present
    savepoint.restore(&earlier, gaps: gaps, isWritten: false)
    earlier.checkInvariants()
    savepoint.settle(as: earlier)
    return earlier
  }

  /// Lets other tasks go on reading a savepoint until the transaction commits.
  /// - Precondition: the transaction holds the lock, and has not changed the table yet.
  func beginPrivateVersion(after savepoint: Savepoint, of transaction: TableTransaction) {
    gate.write { committed = CommittedVersion(savepoint, until: transaction) }
  }

  /// - Precondition: the transaction has committed, or rolled back.
  func endTransaction() {
    withExtendedLifetime(gate.write { (committed.take(), exchange(&savepoints, with: [])) }) {}
  }

  /// Goes back to a savepoint, as if there had been no version since. If the index has changed meanwhile, it is made
  /// anew when a look-up needs it.
  /// - Parameter newsCount: how many changes the observers were to be told of then.
  /// - Precondition: this thread holds the lock.
  func unwind(to earlier: Savepoint, newsCount: Int) {
    news.removeSubrange(newsCount...)
    write { present in
      forgetNames()
      for savepoint in savepoints where savepoint !== earlier { savepoint.setAnchor(present, gaps: gaps) }
      earlier.restore(&present, gaps: gaps, isWritten: true)
      earlier.settle(as: present)
      gaps = []
    }
  }

  package func copiedForAssignment() -> Cell {
    .table(isOneObject ? self : copy(of: snapshot) { $0.sharingHeader() })
  }

  /// Whether several sessions write to the table, or subscribe to it: then an assignment gives it another name.
  var isOneObject: Bool { kind.isStream || kind == .multiVersion || isShared }

  /// A table of its own with rows of this one. Both share their memory until one of them changes.
  func copy(of rows: TableSnapshot, _ copyOfColumn: (Vector) throws -> Vector) rethrows -> Table {
    Table(try rows.copied(copyOfColumn), kind: kind, key: rows.key, preparation: participants.preparation)
  }

  /// A table in memory with the same rows, kind and constraints. Nothing refreshes it, and it purges no rows.
  /// - Throws: as `snapshotForQuery`.
  func independentCopy(upTo memory: TableSnapshot, _ copyOfColumn: (Vector) throws -> Vector) throws -> Table {
    try requireReadable()
    var rows: TableSnapshot = try allRows(upTo: memory).copied(copyOfColumn)
    rows.firstOffset = 0
    rows.cachePurge = nil
    return Table(rows, kind: kind == .cached ? .regular : kind, key: rows.key, withoutNulls: withoutNulls)
  }

  /// A table in memory of the same kind and with the same constraints.
  package func alike(with rows: TableSnapshot) -> Table {
    Table(rows, kind: kind, key: key, withoutNulls: withoutNulls)
  }
}
