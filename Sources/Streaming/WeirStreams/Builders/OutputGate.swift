import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// The way from the steps of a stream graph to one table that they write. It marks their batches, and gives the rows
/// that the table refuses to the dead letters.
///
///     let fresh: [Vector] = try gate.admit(columns)
///     try gate.write(fresh) { try table.append(fresh) }
package final class OutputGate: @unchecked Sendable {
  // Unchecked: only rounds use the marks and the former results, and a table is safe for concurrent readers.
  package let name: String
  package let target: EmbeddedValue
  let deadLetters: DeadLetters?
  /// Nil for a table in memory, and for an engine.
  let marks: ResultMarks?
  var formerResults: FormerResults?
  private let shape: TableSnapshot
  private let isEngine: Bool

  /// - Returns: nil for a value that takes no rows.
  package init?(of target: EmbeddedValue, named name: String, _ deadLetters: DeadLetters?) throws {
    guard let shape = try target.cell.rowTarget?.columnShape() else { return nil }
    self.name = name
    self.target = target
    self.deadLetters = deadLetters
    self.shape = shape.naming(try shape.columns.map { try $0.emptyLike(capacity: 0) })
    isEngine = target.cell.fedEngine != nil
    let isStored: Bool = target.cell.rowTarget?.positioned != nil || target.cell.table?.isInRaftGroup == true
    marks = isStored ? ResultMarks(1) : nil
  }

  /// Returns the rows that the table does not have from an earlier format.
  func admit(_ columns: [Vector]) throws -> [Vector] { try formerResults?.newRows(columns) ?? columns }

  /// Writes rows that come from no engine.
  package func append(_ columns: [Vector]) throws {
    let fresh: [Vector] = try admit(columns)
    try write(fresh) { _ = try target.cell.rowTarget?.append(fresh) }
  }

  /// Calls `append`, which appends admitted rows, and records the rows that the table does not take.
  func write(_ columns: [Vector], _ append: () throws -> Void) throws {
    var misfits: Misfits?
    do {
      try PipelineOutputs.write(columns, to: target, marks: marks) {
        // An engine has dead letters of its own.
        guard deadLetters != nil, !isEngine else { return try append() }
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
    let memory: TableSnapshot = memorySnapshot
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
