import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// The checks between the steps of a stream graph and one table that they write.
///
///     let fresh: [Vector] = try gate.admit(columns)
///     try gate.write(fresh) { try table.append(fresh) }
///
/// A keyed stream table knows only the keys in its memory. After a crash, the gate has those of all rows since the
/// checkpoint, and drops their repeats until the replay has ended.
package final class OutputGate: @unchecked Sendable {
  // Unchecked: the constants do not change, and a table is safe for concurrent readers.
  package let name: String
  package let target: EmbeddedValue
  /// Nil unless the graph has checkpoints, and the table is a keyed stream table.
  package let keyedTable: Table?
  let deadLetters: DeadLetters?
  private let shape: TableSnapshot
  /// The indices of the key columns, and then of the time columns of a `latestKeyedStreamTable`.
  private let places: [Int]
  private let keyCount: Int
  /// These columns of the rows that a replay may write again.
  private let recalled: Mutex<Table?> = Mutex(nil)
  private let isRecalling: Atomic<Bool> = Atomic(false)
  private let rowCount: Atomic<Int> = Atomic(0)
  private let requestCheckpoint: (@Sendable () -> Void)?

  /// So many rows cause a checkpoint, which bounds the keys that a restart has to hold.
  private static let rowsPerCheckpoint: Int = 1 << 22

  /// - Parameter requestCheckpoint: nil for a graph without checkpoints.
  /// - Returns: nil if there is nothing to check.
  package init?(
    of target: EmbeddedValue, named name: String, _ deadLetters: DeadLetters?,
    requestCheckpoint: (@Sendable () -> Void)?
  ) throws {
    let table: Table? = target.cell.table
    let key: TableKey? = requestCheckpoint != nil && table?.kind.isStream == true ? table?.key : nil
    guard key != nil || deadLetters != nil, let shape = try target.cell.rowTarget?.columnShape() else { return nil }
    self.name = name
    self.target = target
    self.deadLetters = deadLetters
    self.shape = shape.naming(try shape.columns.map { try $0.emptyLike(capacity: 0) })
    self.requestCheckpoint = requestCheckpoint
    keyedTable = key == nil ? nil : table
    keyCount = key?.columns.count ?? 0
    places = try (key.map { $0.columns + $0.timeColumns } ?? []).map { try Table.require($0, in: shape) }
  }

  // MARK: Replay

  /// Adds the keys of the rows at some offsets to those that it drops.
  /// - Returns: false if retention has removed some of these rows.
  package func recall(_ offsets: Range<Int>, in session: SessionContext) throws -> Bool {
    guard let keyedTable else { return true }
    let names: [String] = places.indices.map { "c\($0)" }
    let columns: [Vector] = try places.map { try shape.columns[$0].emptyLike(capacity: 0) }
    let empty: Table = Table(
      try TableSnapshot(names: names, columns: columns), kind: .keyed, key: TableKey(Array(names.prefix(keyCount))))
    let known: Table = recalled.withLock { present in
      present = present ?? empty
      return present ?? empty
    }
    let isComplete: Bool = try keyedTable.readRetainedRows(at: offsets, in: session) { _, rows in
      try known.append(places.map { rows[$0] })
    }
    isRecalling.store(true, ordering: .releasing)
    return isComplete
  }

  package func endReplay() {
    isRecalling.store(false, ordering: .releasing)
    _ = recalled.withLock { $0.take() }
  }

  // MARK: Rows

  /// Whether a row may go to the table as scalars, without `admit` and `reject`.
  func admitsScalars() -> Bool {
    guard deadLetters == nil, !isRecalling.load(ordering: .acquiring) else { return false }
    count(1)
    return true
  }

  /// Returns the rows that are no repeats of a replay.
  func admit(_ columns: [Vector]) throws -> [Vector] {
    guard keyedTable != nil, let total = columns.first?.count else { return columns }
    var fresh: [Int]?
    if isRecalling.load(ordering: .acquiring), places.allSatisfy({ $0 < columns.count }) {
      // The table reports the values that its columns do not take.
      do { try recalled.withLock { if let known = $0 { fresh = try freshRows(columns, known) } } } catch let error
        as KernelError where error.kind == .type
      {}
    }
    count(fresh?.count ?? total)
    guard let fresh, fresh.count < total else { return columns }
    return try columns.map { try $0.gather(fresh) }
  }

  private func freshRows(_ columns: [Vector], _ known: Table) throws -> [Int] {
    let own: [Vector] = try places.map { try StreamEngine.converted(columns[$0], like: shape.columns[$0]) }
    let found: FixedVector = try known.rowNumbers(ofKeys: Array(own.prefix(keyCount)), for: name)
    let stored: [Vector] = known.snapshot.columns
    return (0..<found.count).filter { row in
      let match: Int = Int(found.pointer(Int32.self)[row])
      guard match >= 0 else { return true }
      for index in keyCount..<own.count {
        let (time, latest) = (own[index].cell(at: row).rawInteger, stored[index].cell(at: match).rawInteger)
        if time != latest { return time > latest }
      }
      return false
    }
  }

  private func count(_ added: Int) {
    guard rowCount.add(added, ordering: .relaxed).newValue >= Self.rowsPerCheckpoint else { return }
    rowCount.store(0, ordering: .relaxed)
    requestCheckpoint?()
  }

  /// Writes rows that come from no engine.
  package func append(_ columns: [Vector]) throws {
    let fresh: [Vector] = try admit(columns)
    try write(fresh) { _ = try target.cell.rowTarget?.append(fresh) }
  }

  /// Calls `append`, which appends admitted rows, and records the rows that the table does not take.
  func write(_ columns: [Vector], _ append: () throws -> Void) throws {
    var misfits: Misfits?
    do {
      try PipelineOutputs.write(columns, to: target) {
        // An engine has dead letters of its own.
        guard deadLetters != nil, target.cell.fedEngine == nil else { return try append() }
        let own: Misfits = Misfits()
        try own.collecting(append)
        misfits = own
      }
    } catch {
      try reject(columns, error)
      throw error
    }
    for group in misfits?.groups ?? [] { try reject(group.columns, group.error) }
    try misfits?.passOn()
  }

  package func makeDurable() throws { try (target.cell.table?.sink as? TablePersistence)?.makeDurable() }

  /// The entries for rows that the table has not taken; nil without a table for them.
  func entries(for columns: [Vector], reason: String) throws -> [Vector]? {
    try deadLetters?.entries(for: shape.naming(columns), of: name, .failed, reason: reason)
  }

  /// Records the rows of an append that has failed.
  private func reject(_ columns: [Vector], _ error: any Error) throws {
    guard FailureClass(of: error).needsDeadLetters,
      let entries = try entries(for: columns, reason: ScriptError(error, at: .none).text)
    else { return }
    try deadLetters?.write(entries)
  }
}

extension Table {
  /// Reads the rows of a stream table at some offsets, also those that have left its memory.
  /// - Parameter body: gets the offset of its first row, and the columns.
  /// - Returns: false if the first of these rows are gone.
  func readRetainedRows(
    at offsets: Range<Int>, in session: SessionContext, _ body: (Int, [Vector]) throws -> Void
  ) throws -> Bool {
    let memory: TableSnapshot = snapshot
    let network: (any PublishingNetwork)? = session.site.network as? any PublishingNetwork
    let replica: ReplicaFiles? = try network?.describeReplica(self, at: session.site)?.files
    let firstRetained: Int = min(replica?.offsets.lowerBound ?? firstOffsetOnDisk ?? .max, memory.firstOffset)
    var next: Int = max(offsets.lowerBound, firstRetained)
    let diskEnd: Int = min(memory.firstOffset, offsets.upperBound)
    while next < diskEnd {
      let wanted: Int = min(1 << 16, diskEnd - next)
      guard let rows = try replica?.rows(from: next, rowsMax: wanted) ?? rowsOnDisk(from: next, rowsMax: wanted),
        let count = rows.first?.count, count > 0
      else { break }
      try body(next, rows)
      next += count
    }
    let skipped: Int = max(0, next - memory.firstOffset)
    let count: Int = min(memory.rowCount, offsets.upperBound - memory.firstOffset) - skipped
    if count > 0 { try body(memory.firstOffset + skipped, memory.columns.map { $0.slice(skipped, count) }) }
    return offsets.lowerBound >= firstRetained && next >= diskEnd
  }
}
