import WeirHost
import WeirTables

/// The value of a shared name for a user who may not read its table. It has no rows to give, and passes appended rows
/// on to the table if the user may insert.
final class UnreadableTable: HeapObject, RowTarget, ReadableRows, @unchecked Sendable {
  // Unchecked: nothing changes, and a shared table guards itself.
  private let target: any RowTarget
  private let object: SecuredObject
  let refusal: any Error

  init(_ target: any RowTarget, as object: SecuredObject, refusal: any Error) {
    self.target = target
    self.object = object
    self.refusal = refusal
  }

  var kind: TableKind { target.kind }
  var takesRows: Bool { get throws { try AccessGate.permits(.insert, to: object) } }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func readableRows() throws -> TableSnapshot? { throw refusal }
  func acceptsRows(of count: Int, _ shape: TableSnapshot) -> Bool { target.acceptsRows(of: count, shape) }

  func columnShape() throws -> TableSnapshot {
    var shape = try target.columnShape()
    try shape.removeAllRows()
    return shape
  }

  func append(_ columns: [Vector]) throws -> Int {
    try AccessGate.require(.insert, to: object)
    return try target.append(columns)
  }
}

extension Cell {
  /// The tables in memory that hold the rows of this value.
  package var tablesInMemory: [Table] { table.map { [$0] } ?? partitionedTable?.parts ?? [] }

  var unreadableTable: UnreadableTable? { heapKind == .resource ? object as? UnreadableTable : nil }

  /// - Throws: `<NoPrivilege>` for a shared table that the user may neither read nor append to.
  func requireUsable() throws {
    guard let table = unreadableTable, try !table.takesRows else { return }
    throw table.refusal
  }
}
