import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The statements that Weir runs and DolphinDB's server refuses. Each rule cites the vendor's page of an error code.
struct DolphinDBRules: ServerRules {
  func check(_ text: CheckedText, _ lowerer: Lowerer) throws {
    let rules = TextRules(lowerer: lowerer)
    switch text {
    case .unit(let statements): try rules.checkDeclarations(statements)
    case .function(let definition): try rules.check(definition)
    case .innerFunction(let name):
      throw refusal("S06003", "a function inside another one has no name: write `\(name.text) = def (…)`", name.span)
    case .query(let query): try rules.check(query)
    case .expression(let expression): try rules.check(expression)
    case .sessionVariable(let name):
      throw refusal(
        "session-variable",
        "a lambda cannot read `\(name.text)`, a variable of the session: make it a parameter, and bind it with `{…}`",
        name.span)
    }
  }

  func check(_ value: borrowing Cell, _ use: ValueUse) throws {
    switch use.statement.kind {
    case .forIn(_, let source, _) where source.span == use.span:
      if value.set != nil { throw refusal("S05001", "`for` does not take a set: use its `keys`") }
    case .alterTable(let alter):
      guard let table = value.databaseTable else { return }
      for change in alter.changes {
        switch change {
        case .dropColumns(let names): try table.checkChange(ofColumns: names.map(\.text))
        case .renameColumn(let old, _): try table.checkChange(ofColumns: [old.text])
        default: continue
        }
      }
    case .insert(let insert):
      guard let table = value.databaseTable, let target = insert.targets.first, target.table.span == use.span else {
        return
      }
      try table.checkLiterals(of: target)
    default: try QueriedTable.check(value, use)
    }
  }

  func argumentCheck(of function: String) -> ArgumentCheck? { ArgumentRules.check(of: function) }
}

func refusal(_ rule: String, _ text: String, _ span: SourceSpan = .none) -> ScriptError {
  .serverRefusal(rule, text, at: span)
}

extension DatabaseTable {
  /// Checks columns that are renamed, replaced or dropped.
  func checkChange(ofColumns names: [String]) throws {
    guard database.engine == "OLAP" else {
      throw refusal("S01064", "only the engine OLAP renames, replaces and drops columns")
    }
    let partitioning = definition.partitionColumns.map { $0.lowercased() }
    if let name = names.first(where: { partitioning.contains($0.lowercased()) }) {
      throw refusal("S01065", "the partitioning column `\(name)` cannot be changed")
    }
  }

  /// The columns whose strings a server limits, each with the check of one string.
  func stringChecks() throws -> [(column: Int, check: (String) throws -> Void)] {
    let columns = try columnShape().columns
    var checks: [(column: Int, check: (String) throws -> Void)] = []
    for column in try valuePartitionColumns() { checks.append((column, Self.checkPartitionName)) }
    for column in columns.indices where columns[column].type == .symbol { checks.append((column, Self.checkSymbol)) }
    return checks
  }

  /// - Source: DolphinDB documentation, data types.
  private static func checkSymbol(_ text: String) throws {
    guard text.utf8.count > 255 else { return }
    throw refusal("symbol-length", "a stored SYMBOL has at most 255 bytes, and this one has \(text.utf8.count)")
  }

  /// The indices of the string columns whose values name partitions.
  private func valuePartitionColumns() throws -> [Int] {
    let (shape, definition) = (try columnShape(), definition)
    return zip(database.levels, zip(definition.partitionColumns, definition.partitionFunctions)).compactMap {
      guard $0.scheme.kind == .value, $0.scheme.type.isLiteral, $1.1 == nil else { return nil }
      return shape.columnIndex($1.0)
    }
  }

  private static func checkPartitionName(_ text: String) throws {
    guard text.utf8.contains(where: { $0 <= 32 || $0 == 127 }) else { return }
    throw refusal("S01018", "a string that names a VALUE partition has no blanks and control characters")
  }

  fileprivate func checkLiterals(of target: InsertStatement.Target) throws {
    guard case .values(let rows) = target.rows else { return }
    let shape = try columnShape()
    for (column, check) in try stringChecks() {
      let named = target.columns.firstIndex { shape.columnIndex($0.text) == column }
      guard let index = target.columns.isEmpty ? column : named else { continue }
      for row in rows where index < row.count {
        if case .constant(.string(let literal))? = row[index]?.kind { try check(literal.text) }
      }
    }
  }
}
