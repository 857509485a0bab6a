import WeirQueries
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// The rules that depend on the columns and the kind of one table of a query, an `update` or a `delete`.
struct QueriedTable {
  /// For a change, a query with its conditions.
  private let query: SelectStatement
  private let shape: TableSnapshot
  private let trial: QueryExecution
  private let rules: TextRules
  /// In small letters; empty for a table that is not partitioned.
  private let partitionColumns: [String]

  static func check(_ value: borrowing Cell, _ use: ValueUse) throws {
    guard value.isAnyTable, let target = value.rowTarget, let query = query(of: use) else { return }
    let tables = query.source?.tables(TextRules(lowerer: Lowerer(session: use.session))) ?? []
    guard let index = tables.firstIndex(where: { $0.span == use.span }) else { return }
    let shape = try target.columnShape()
    guard let trial = try use.trial(of: query.items, over: shape, alias: tables[index].name) else { return }
    // A data source is one partition of a table.
    let isWhole = value.databaseTable != nil || value.partitionedTable != nil
    let levels = try isWhole ? value.segmentedTable?.partitionLevels() ?? [] : []
    let table = QueriedTable(
      query: query, shape: shape, trial: trial, rules: TextRules(lowerer: trial.binder.lowerer),
      partitionColumns: levels.map { $0.column.lowercased() })
    try table.checkTypes()
    if tables.count == 1 { try table.checkNames() }
    try table.checkAsis(isStored: value.databaseTable != nil)
    guard !levels.isEmpty else { return }
    if index > 0, tables[index].depth > 1 {
      throw refusal("S02006", "a nested join function takes no partitioned table: write `join … on`", use.span)
    }
    guard case .expression = use.statement.kind else { return try table.checkChange(use) }
    try table.checkPartitioned()
  }

  private static func query(of use: ValueUse) -> SelectStatement? {
    var query = SelectStatement(span: use.statement.span)
    let table: Expression
    switch use.statement.kind {
    case .expression(let expression):
      guard case .select(let select) = expression.kind else { return nil }
      return select
    case .update(let update): (table, query.conditions) = (update.table, update.conditions)
    case .delete(let delete): (table, query.conditions) = (delete.table, delete.conditions)
    default: return nil
    }
    query.source = TableSource(.table(table), span: table.span)
    return query
  }

  private func column(_ expression: Expression) -> Int? { trial.binder.columns.index(of: expression) }

  /// The calls in some expressions that read a column of this table.
  private func calls(in expressions: [Expression]) throws -> [KnownCall] {
    try rules.calls(in: expressions).filter { call in
      try rules.parts(of: call.arguments).contains { column($0) != nil || $0.isStar }
    }
  }

  // MARK: All tables

  private func checkTypes() throws {
    // Bitwise operators give CHAR for truth values.
    func isNotLogical(_ condition: Expression) throws -> Bool {
      guard let type = try trial.trialType(of: condition), type != .char else { return false }
      return [.integral, .floating, .decimal, .temporal, .literal].contains(type.category)
    }
    for condition in query.conditions where try isNotLogical(condition) {
      throw refusal("S02035", "a condition is of type BOOL: compare the value", condition.span)
    }
    guard query.clause(.group) != nil else { return }
    let aliases = query.items.flatMap(\.aliases).map { $0.text.lowercased() }
    if let having = query.having, !aliases.contains(having.word?.lowercased() ?? ""), try isNotLogical(having) {
      throw refusal("S02021", "the condition of `having` is of type BOOL: compare the value", having.span)
    }
    for call in query.items.compactMap({ rules.call($0.expression) }) where call.isList {
      guard let values = call.arguments.first, try trial.trialType(of: values)?.isLiteral == true else { continue }
      throw TextRules.stringArrays(call.span)
    }
  }

  /// Finds duplicates among the columns of `*`, and the default names of simple calls.
  private func checkNames() throws {
    guard !query.items.isEmpty, query.clause(.pivot) == nil,
      let items = try trial.frame.tolerating({ try trial.items() })
    else { return }
    let aliases = query.items.flatMap(\.aliases).map(\.text)
    var seen: Set<String> = []
    for item in items {
      let expression = item.value.expression
      let arguments = rules.call(expression)?.arguments ?? [expression]
      let isKnown = expression.isWindow || arguments.count == 1 && column(arguments[0]) != nil
      for name in item.names where !name.isEmpty && (isKnown || aliases.contains(name)) {
        if !seen.insert(name.lowercased()).inserted { throw TextRules.duplicateColumn(name, expression.span) }
      }
    }
  }

  private func checkAsis(isStored: Bool) throws {
    guard let key = query.clause(.pivot)?.keys.last,
      let call = try calls(in: query.items.map(\.expression)).first(where: { $0.name == "asis" })
    else { return }
    guard isStored else { throw refusal("S02015", "`asis` needs a `dfs://` table", call.span) }
    guard !isPartitionColumn(key.expression) else { return }
    throw refusal("S02052", "with `asis`, the last key of `pivot by` is a partitioning column", key.span)
  }

  // MARK: Partitioned tables

  private func isPartitionColumn(_ expression: Expression) -> Bool {
    column(expression).map { partitionColumns.contains(shape.names[$0].lowercased()) } ?? false
  }

  private func checkConditions() throws {
    if let call = try calls(in: query.conditions).first(where: { $0.isAggregate || $0.isOrderSensitive }) {
      throw refusal(
        "S02025", "`where` on a partitioned table takes no `\(call.name)`, which needs other rows", call.span)
    }
  }

  private func checkLists() throws {
    for call in try rules.calls(in: query.expressions) where ["in", "notIn"].contains(call.name) {
      guard call.arguments.count == 2, let list = column(call.arguments[1]), !shape.columns[list].storage.isNested
      else { continue }
      throw refusal("S02037", "`in` takes no column of a partitioned table: write a subquery", call.arguments[1].span)
    }
  }

  /// The vendor's page on `delete` allows any function with `map`, or within one partition.
  private func checkChange(_ use: ValueUse) throws {
    try checkLists()
    let isMap = use.session.text(of: query.span).lowercased().hasSuffix("map")
    let mayChoosePartition = try query.conditions.flatMap(\.conjuncts).contains { condition in
      try calls(in: [condition]).allSatisfy(\.isRowwise)
        && rules.parts(of: [condition]).contains(where: isPartitionColumn)
    }
    if !isMap, !mayChoosePartition { try checkConditions() }
  }

  private func checkPartitioned() throws {
    try checkLists()
    for part in try rules.parts(of: query.conditions) {
      if case .exists = part.kind {
        throw refusal("S02042", "a query on a partitioned table has no `exists`", part.span)
      }
    }
    if let call = try calls(in: query.expressions).first(where: { $0.name == "kendall" }) {
      throw refusal("S02057", "a query on a partitioned table has no `kendall`", call.span)
    }
    guard !query.isMap else { return }
    try checkConditions()
    if query.clause(.group) != nil {
      var offset = query.limit?.offset
      if case .pair(let first, _)? = query.top?.count.kind { offset = first }
      if let offset, offset.integerLiteral != 0 {
        throw refusal("S02056", "`top` and `limit` have no offset after `group by` on a partitioned table", offset.span)
      }
    }
    guard query.grouping.isEmpty else { return }
    for call in try calls(in: query.order.map(\.expression))
    where call.isOrderSensitive || call.function is ScriptFunction {
      throw refusal("S02038", "a partitioned table is not ordered by `\(call.name)`", call.span)
    }
  }
}
