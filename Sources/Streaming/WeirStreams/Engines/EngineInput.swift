import WeirRuntime
import WeirTables

/// One input of a join engine, as a table that takes rows.
final class EngineInput: HeapObject, RowTarget, TextRepresentable, @unchecked Sendable {
  // Unchecked: nothing changes.
  let engine: StreamEngine
  let index: Int
  /// The columns that it takes, if the engine gets only the first of them.
  private let widerShape: TableSnapshot?
  private let ignoredCount: Int

  init(_ engine: StreamEngine, _ index: Int, taking widerShape: TableSnapshot? = nil) {
    self.engine = engine
    self.index = index
    self.widerShape = widerShape
    ignoredCount = widerShape.map { $0.columns.count - engine.shape(ofInput: index).columns.count } ?? 0
  }

  var displayText: String { "<\(index == 0 ? "left" : "right") stream of \(engine.name)>" }
  var kind: TableKind { .regular }

  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() throws -> TableSnapshot { widerShape ?? engine.shape(ofInput: index) }

  func append(_ columns: [Vector]) throws -> Int {
    try engine.append(ownColumns(of: columns), input: index)
  }

  func ownColumns(of columns: [Vector]) -> [Vector] {
    ignoredCount > 0 ? Array(columns.prefix(engine.shape(ofInput: index).columns.count)) : columns
  }

  func appendRow(_ values: UnsafePointer<Cell>, count: Int) throws -> Int? {
    try engine.appendRow(values, count: count - ignoredCount, input: index)
  }
}

extension EngineInput: NamedObject {
  func counterpart(in session: SessionContext) throws -> Cell {
    Cell(object: EngineInput(try engine.namesake(in: session), index), kind: .resource)
  }
}
