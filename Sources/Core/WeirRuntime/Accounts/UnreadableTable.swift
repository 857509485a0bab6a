import WeirHost
import WeirTables

/// The value of a shared name for a user who may not read its table. It has no rows to give, and passes appended rows
/// on to the table if the user may insert.
final class UnreadableTable: HeapObject, RowTarget, ReadableRows, @unchecked Sendable {
  // Unchecked: nothing changes, and a shared table guards itself.
  fileprivate let original: EmbeddedValue
  private let target: any RowTarget
  private let object: SecuredObject
  let refusal: any Error

  init(_ value: borrowing Cell, _ target: any RowTarget, as object: SecuredObject, refusal: any Error) {
    original = EmbeddedValue(value.copy())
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

extension SessionContext {
  /// Gives variables that hold a shared table the value that its name has for the user, after rights have changed.
  func checkHeldTables() {
    guard checkedShareCount != leases.changeCount else { return }
    checkedShareCount = leases.changeCount
    for slot in globals.names.indices {
      let isHidden: Bool = globals.cells[slot].unreadableTable != nil
      let value: Cell = globals.cells[slot].unreadableTable?.original.cell.copy() ?? globals.cells[slot].copy()
      guard let table = value.tablesInMemory.first, let object = table.securedObjects.first,
        let target = value.rowTarget
      else { continue }
      do {
        try table.requireRightToRead()
        if isHidden { globals.cells[slot] = value.copy() }
      } catch {
        globals.cells[slot] = Cell(object: UnreadableTable(value, target, as: object, refusal: error), kind: .resource)
      }
    }
  }
}

extension Function {
  /// Passes the gate for the shared tables among the arguments, except for one that only gets rows.
  @inline(never)
  func requireReadableTables(in call: borrowing Call) throws {
    for index in 0..<call.count where call[index].heapKind == .table {
      if index > 0 || name != "append!" && name != "tableInsert" { try call[index].table?.requireRightToRead() }
    }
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
