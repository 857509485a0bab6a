import WeirRuntime
import WeirTables

/// One input of a join engine, as a table that takes rows.
final class EngineInput: HeapObject, RowTarget, TextRepresentable, @unchecked Sendable {
  // Unchecked: nothing changes.
  let engine: StreamEngine
  let index: Int

  init(_ engine: StreamEngine, _ index: Int) { (self.engine, self.index) = (engine, index) }

  var displayText: String { "<\(index == 0 ? "left" : "right") stream of \(engine.name)>" }
  var kind: TableKind { .regular }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() throws -> TableSnapshot { engine.shape(ofInput: index) }
  func append(_ columns: [Vector]) throws -> Int { try engine.append(columns, input: index) }

  func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    try engine.appendRow(values, count: count, input: index)
  }
}

extension EngineInput: NamedObject {
  func counterpart(in session: SessionContext) throws -> Cell {
    Cell(object: EngineInput(try engine.namesake(in: session), index), kind: .resource)
  }
}
