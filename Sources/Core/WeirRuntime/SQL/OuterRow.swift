import WeirSyntax
import WeirTables

/// The row of an outer query that a subquery is being run for.
///
/// Whether a name without a table is a column of the outer query is known only when the subquery has opened its own
/// tables. So a subquery first runs without an outer row, and runs again with the columns that it has missed.
package final class OuterRow {
  package let columns: QueryColumns
  /// The columns that expressions of the subquery have named so far.
  package var named: Set<Int> = []
  /// The index of the row. Nil for a row of nulls, which shows what type a subquery gives where there are no rows.
  package var row: Int? {
    get { state.row }
    set { state.row = newValue }
  }

  private struct State {
    var cells: UnsafeMutablePointer<Cell>?
    var row: Int? = 0
    /// The columns that have the value of one row.
    var available: [Int] = []
    var hasMissed = false
  }

  private var state = State()

  package init(_ columns: QueryColumns) { self.columns = columns }

  /// Whether a subquery is being run for a row of this query, or of one around it.
  package var isActive: Bool { !state.available.isEmpty || columns.outer?.isActive == true }

  /// Runs `body` with some columns of the query that `frame` is evaluating.
  /// - Returns: nil when `body` has asked for another column. `named` has that column then.
  package func attempt<Value>(with available: [Int], _ frame: Frame, _ body: () throws -> Value) throws -> Value? {
    guard let profile = frame.session.profile else { return try run(with: available, frame, body) }
    return try profile.trying { try run(with: available, frame, body) }
  }

  private func run<Value>(with available: [Int], _ frame: Frame, _ body: () throws -> Value) throws -> Value? {
    let before = state
    defer { state = before }
    state = State(cells: frame.columns, available: available)
    do {
      let value = try body()
      return state.hasMissed ? nil : value
    } catch {
      guard state.hasMissed else { throw error }
      try frame.session.checkCancellation()
      return nil
    }
  }

  /// - Throws: the error that makes `attempt` give nil, unless the column is available.
  package func require(_ column: Int, at span: SourceSpan) throws {
    guard !state.available.contains(column) else { return }
    named.insert(column)
    state.hasMissed = true
    throw ScriptError(.name, "this column needs a row of the outer query", at: span, cause: .missingOuterRow)
  }

  fileprivate func value(_ column: Int, at span: SourceSpan) throws -> Cell {
    try require(column, at: span)
    guard let vector = state.cells?[column].vector else {
      throw ScriptError(.name, "the outer query's column is not in scope", at: span)
    }
    return state.row.map { vector.cell(at: $0) } ?? .null(vector.rowType, scale: vector.scale)
  }
}

/// A column of the outer query inside a subquery: its value in the present row.
final class OuterColumnNode: Node {
  private let outer: OuterRow
  private let index: Int

  init(_ outer: OuterRow, index: Int, span: SourceSpan) {
    self.outer = outer
    self.index = index
    outer.named.insert(index)
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell { try outer.value(index, at: span) }
}

extension Lowerer {
  /// The columns of the query around a subquery that it names: `t.price` where `t` is no table of its own.
  package func outerColumns(of statement: SelectStatement, _ collector: NameCollector, _ columns: QueryColumns) -> [Int]
  {
    let found = collector.members.compactMap { table, column -> Int? in
      let isOwn = statement.source?.hasTable(named: table, unlessIn: columns.qualifiers) ?? false
      return isOwn ? nil : columns.qualifiers.index(of: column, in: table)
    }
    return Set(found).sorted()
  }
}
