import WeirHost
import WeirRuntime
import WeirTables

/// Lets the engines and subscriptions of a builder keep the columns that they were built for, when a table gains one.
///
///     try BuiltColumns(of: "bars_0", count: 3).during { try subscribe() }
///
/// A subscription passes on only its first columns. An engine writes nulls to the further columns of its output.
package final class BuiltColumns: Sendable {
  private static let current: TaskLocal<BuiltColumns> = TaskLocal<BuiltColumns>()

  private let action: String?
  private let count: Int

  private let endOffset: Int

  /// - Parameter action: the subscription that gets `count` columns, of the rows before `endOffset`.
  package init(of action: String? = nil, count: Int = .max, endOffset: Int = .max) {
    self.endOffset = endOffset
    self.action = action
    self.count = count
  }

  package func during(_ body: () throws -> Void) throws { try Self.current.withValue(self, body) }

  static var areKept: Bool { current.value != nil }

  static func endOffset(of action: String) -> Int {
    current.value.flatMap { $0.action == action ? $0.endOffset : nil } ?? .max
  }

  static func count(of action: String) -> Int { current.value.flatMap { $0.action == action ? $0.count : nil } ?? .max }
}

extension RowTarget {
  /// Appends rows that have failed for lack of the last columns, with nulls in these.
  /// - Throws: `error` if it has another reason.
  @discardableResult
  func appendWithNulls(_ columns: [Vector], after error: any Error) throws -> Int {
    guard ScriptError(error, at: .none).kind == .shape, let rowCount = columns.first?.count else { throw error }
    let missing: [Vector] = try columnShape().columns.dropFirst(columns.count).map { try $0.nulls(rowCount) }
    guard !missing.isEmpty else { throw error }
    return try append(columns + missing)
  }
}

extension StreamHub {
  /// Returns a receiver of rows with this shape, which passes the first columns to an engine or a side of a join.
  package static func receiver(of shape: TableSnapshot, for narrower: EmbeddedValue) -> EmbeddedValue {
    guard let engine = narrower.cell.fedEngine else { preconditionFailure("only an engine ignores columns") }
    let side: Int = (narrower.cell.object as? EngineInput)?.index ?? 0
    return EmbeddedValue(EngineInput(engine, side, taking: shape).copiedForAssignment())
  }

  /// The columns in the files of a persisted stream table, without rows; nil if it has no files.
  package static func storedColumns(of table: String, in session: SessionContext) throws -> TableSnapshot? {
    try PersistenceBoard.of(session).storedSchema(of: table)?.shape()
  }
}
