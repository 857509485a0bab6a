import WeirRuntime
import WeirSyntax
import WeirTables

// Rows go into a table by the position of their columns. A column that has the name of another column of the target is
// most likely in the wrong position.
extension SessionContext {
  /// Refuses two columns that have each other's names, and all names in another order. Any other column that goes into
  /// a column of another name, although the target has one of its own name, gets a note.
  /// - Parameter isListed: the text lists both the columns and their targets, so any order gets only the note.
  package func checkColumnOrder(
    _ names: [String], into targetNames: [String], at span: SourceSpan, isListed: Bool = false,
    hint: String = "put the columns in the order of the target, or name them after their targets with `as`"
  ) throws {
    guard let (name, target) = Self.misplacedColumn(of: names, in: targetNames) else { return }
    let text = "the column `\(name)` goes into `\(target)`, because columns are matched by position"
    guard Self.swappedColumn(of: names, in: targetNames) != nil, !isListed, !Loss.isTolerated else {
      return try warn(.columnOrder, at: span, text, hint: hint)
    }
    throw ScriptError(KernelError(refusing: .columnOrder, text, spelling: hint), at: span)
  }

  /// A misplaced column and its target, if two columns have each other's names, or all names come in another order.
  package static func swappedColumn(of names: [String], in targets: [String]) -> (String, String)? {
    guard let misplaced = misplacedColumn(of: names, in: targets) else { return nil }
    let pairs: [[String]] = zip(names, targets).map { [$0.lowercased(), $1.lowercased()] }
    let moves: Set<[String]> = Set(pairs.filter { $0[0] != $0[1] })
    if let index = pairs.firstIndex(where: { !isGenerated($0[0]) && moves.contains([$0[1], $0[0]]) }) {
      return (names[index], targets[index])
    }
    return Set(pairs.map { $0[0] }) == Set(pairs.map { $0[1] }) ? misplaced : nil
  }

  /// The first column that has the name of another column of the target, and the one that it goes into.
  package static func misplacedColumn(of names: [String], in targetNames: [String]) -> (String, String)? {
    guard names.count == targetNames.count, names != targetNames else { return nil }
    // Each append comes here, so a Bloom filter clears unrelated names without an allocation.
    var (given, wanted): (UInt64, UInt64) = (0, 0)
    for index in names.indices where names[index] != targetNames[index] {
      given |= filterBit(of: names[index])
      wanted |= filterBit(of: targetNames[index])
    }
    guard given & wanted != 0 else { return nil }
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
    let isListed = operation.query.items.contains { item in
      switch item.expression.kind {
      case .star, .starOf: false
      default: true
      }
    }
    try checkColumnOrder(
      names, into: first, at: operation.query.span, isListed: isListed,
      hint: "select the columns in the order of the first query")
  }

  /// One bit, which is the same for all cases of a name.
  private static func filterBit(of name: String) -> UInt64 {
    1 &<< name.utf8.reduce(0) { $1 < 128 ? $0 &* 31 &+ UInt64($1 | 32) : $0 }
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
    guard self[index].heapKind == .table || self[index].heapKind == .resource, let names = self[index].namesOfRows
    else { return }
    func isInOrder(_ own: [String]) -> Bool {
      SessionContext.misplacedColumn(of: names, in: Array(own.prefix(names.count))) == nil
    }
    guard target.table?.accepts(names, where: isInOrder) != true, let rows = target.rowTarget else { return }
    try session.checkColumnOrder(names, into: rows, at: span)
  }
}
