import WeirRuntime
import WeirTables

/// The result of a query that does not fit into memory. Only a function with `Builtin.takingParts` and `insert` get
/// one, in place of a table, from a query that is written as their argument. A host program can ask for one too.
package final class SpilledResult: HeapObject, TableParts {
  package let names: [String]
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

  package var partCount: Int { rows.chunks.count }
  package func part(_ index: Int) throws -> [Vector] { try rows.read([rows.blocks(of: index)]) }

  /// The rows for a reader outside of the session.
  package func detached() throws -> SpilledTable { SpilledTable(shape: try rows.noRows(), blocks: try rows.source()) }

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
