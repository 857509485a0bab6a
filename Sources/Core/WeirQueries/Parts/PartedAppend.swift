import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// Appends rows that come in parts to a table on disk, in one commit. They spill by partition first, so that a
/// partition gets few segments whatever their order.
///
///     let append = try PartedAppend(to: table, session)
///     for part in parts { try append.add(part) }
///     let count = try append.commit()
package final class PartedAppend {
  private let staged: StagedAppend
  private let rows: SpilledRows
  /// The block of each group of `staged`.
  private var blocks: [(chunk: Int, blocks: Range<Int>)] = []

  /// More memory would not make an append faster.
  private static let bytesMax = 256 << 20

  package init(to table: DatabaseTable, _ session: SessionContext) throws {
    staged = try StagedAppend(to: table)
    var budget = PartBudget(session, bytesMax: Self.bytesMax)
    budget.folder = staged.folder
    rows = SpilledRows(budget)
  }

  /// The bytes of a part for an input of so many bytes; nil when it is small enough for one append.
  package static func partBytes(of bytes: Int, _ session: SessionContext) -> Int? {
    let budget = PartBudget(session, bytesMax: bytesMax)
    return bytes > budget.bytes / 2 ? max(budget.bytes / 8, 1 << 12) : nil
  }

  package func add(_ columns: [Vector]) throws {
    try rows.add(try staged.converted(columns))
    if !rows.fits { try flush() }
  }

  private func flush() throws {
    guard rows.heldCount > 0 else { return }
    let columns = try rows.takeHeld()
    let grouping = try staged.group(columns, rows.budget.threads)
    blocks += (0..<grouping.groupCount).map { (rows.chunks.count, $0..<$0 + 1) }
    try rows.write(columns, by: grouping, way: "by partition")
  }

  /// - Returns: the number of added rows.
  package func commit() throws -> Int {
    try flush()
    // A chunk is as large as the budget allows.
    let rowsMax = rows.chunks.map { $0.rowCount(0..<$0.blockCount) }.max() ?? 0
    return try WorkProgress.counting(to: rows.rowCount) {
      try staged.commit(mergedRowsMax: rowsMax) { groups, take in
        var waiting = groups.map { blocks[$0] }[...]
        while !waiting.isEmpty {
          var count = 0
          var bytes = 0
          let fitting = waiting.prefix { chunk, blocks in
            count += rows.chunks[chunk].rowCount(blocks)
            bytes += rows.chunks[chunk].byteCount(blocks)
            return rows.budget.holds(rows: count, bytes: bytes)
          }
          let pieces = Array(waiting.prefix(max(fitting.count, 1)))
          waiting.removeFirst(pieces.count)
          let columns = try rows.read(pieces)
          try take(columns)
          WorkProgress.add(columns[0].count)
        }
      }
    }
  }
}
