import WeirRuntime
import WeirSyntax
import WeirTables

// Rows go into a table by the position of their columns. A column that has the name of another column of the target is
// most likely in the wrong position.
extension SessionContext {
  /// Warns of the first column that goes into a column of another name, although the target has one of its own name.
  package func checkColumnOrder(
    _ names: [String], into targetNames: [String], at span: SourceSpan,
    hint: String = "put the columns in the order of the target, with `select` or `reorderColumns!`"
  ) throws {
    guard let (name, target) = Self.misplacedColumn(of: names, in: targetNames) else { return }
    try warn(
      .columnOrder,
      at: span, "the column `\(name)` goes into `\(target)`, because columns are matched by position", hint: hint)
  }

  /// The first such column, and the one that it goes into.
  package static func misplacedColumn(of names: [String], in targetNames: [String]) -> (String, String)? {
    guard names.count == targetNames.count, names != targetNames else { return nil }
    // A value may fill its own column and another one, as in `values (price, price)`.
    let known = Set(zip(names, targetNames).filter { $0.lowercased() != $1.lowercased() }.map { $1.lowercased() })
    for (name, target) in zip(names, targetNames) {
      let lowered = name.lowercased()
      guard lowered != target.lowercased(), known.contains(lowered), !Self.isGenerated(lowered) else { continue }
      return (name, target)
    }
    return nil
  }

  package func checkColumnOrder(_ names: [String], into target: any RowTarget, at span: SourceSpan) throws {
    let all = try (target as? Table)?.columnNames ?? target.columnShape().names
    // Rows for a stream table may lack its last columns.
    try checkColumnOrder(names, into: target.kind.isStream ? Array(all.prefix(names.count)) : all, at: span)
  }

  /// Checks the columns of the query after `union`, `except` or `intersect`.
  package func checkColumnOrder(_ names: [String], of operation: SetOperation, into first: [String]) throws {
    guard operation.query.span != .none else { return }
    try checkColumnOrder(
      names, into: first, at: operation.query.span, hint: "select the columns in the order of the first query")
  }

  /// Whether a name only numbers its column, as `col0` and `c1` do.
  private static func isGenerated(_ name: String) -> Bool {
    let stem = name.prefix { !$0.isNumber }
    return stem.count < name.count && (stem == "col" || stem == "c")
  }
}

extension Cell {
  /// The column names of a table or a spilled result; nil for other values.
  var namesOfRows: [String]? { table?.columnNames ?? spilledResult?.names }
}

extension Call {
  /// Checks an argument whose rows go into `target`, unless it is no table.
  package func checkColumnOrder(of index: Int, into target: borrowing Cell) throws {
    guard self[index].heapKind == .table || self[index].heapKind == .resource,
      state.isCheckDue(at: span, for: target.bits), let names = self[index].namesOfRows, let rows = target.rowTarget
    else { return }
    try session.checkColumnOrder(names, into: rows, at: span)
  }
}
