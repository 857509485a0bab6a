import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

/// The result of a query that does not fit into memory. Only a function with `Builtin.takingParts` and `insert` get
/// one, in place of a table, from a query that is written as their argument. A host program can ask for one too.
///
///     try call[0].spilledResult?.forEachPart { columns in … }
package final class SpilledResult: HeapObject {
  package let names: [String]
  /// As `TableSnapshot.isTimeSeries`.
  package let isTimeSeries: Bool
  private let rows: SpilledRows

  /// - Precondition: all rows are written, so that they can be read several times.
  package init(names: [String], _ rows: SpilledRows, isTimeSeries: Bool = false) {
    precondition(rows.isSpilled && rows.heldCount == 0, "rows in memory are a table")
    self.names = names
    self.rows = rows
    self.isTimeSeries = isTimeSeries
  }

  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  /// At least 1.
  package var partCount: Int { rows.chunks.count }

  /// All parts have the same types.
  package func part(_ index: Int) throws -> [Vector] { try rows.read([rows.blocks(of: index)]) }

  package func forEachPart(_ take: ([Vector]) throws -> Void) throws {
    try WorkProgress.counting(to: partCount) {
      for index in 0..<partCount {
        try take(try part(index))
        WorkProgress.add(1)
      }
    }
  }

  /// Appends the rows to a table in one commit. Only a table on disk takes them part by part.
  /// - Parameter prepare: makes the columns that are appended.
  /// - Returns: the number of added rows.
  package func append(to target: any RowTarget, _ prepare: ([Vector]) throws -> [Vector] = { $0 }) throws -> Int {
    guard let table = target as? DatabaseTable else { return try target.append(try prepare(try rows.all())) }
    let append = try PartedAppend(to: table, rows.budget.session)
    try forEachPart { try append.add(try prepare($0)) }
    return try append.commit()
  }

  /// The rows for a reader outside of the session.
  package func detached() throws -> SpilledTable { SpilledTable(shape: try rows.noRows(), blocks: try rows.source()) }

  /// All rows in memory.
  package func table() throws -> Table { try Table(names: names, columns: try rows.all()) }
}

protocol SpillingNode {
  /// Lets the query give a `SpilledResult` in place of a table that does not fit.
  func allowSpilledResult()
}

extension QueryNode: SpillingNode {}

extension Cell {
  package var spilledResult: SpilledResult? { heapKind == .resource ? object as? SpilledResult : nil }
}
