import WeirRuntime
import WeirSyntax
import WeirTables

/// A subquery in an expression that reads a large table. Its steps come first, and each worker gets its result in a
/// variable.
struct LiftedSubquery {
  let result: DistributedPlan.Planned
  /// Whether the variable has the one value of the result, and not its table.
  let isValue: Bool
  private let variable: String
  let span: SourceSpan
  /// The variables of the script that it names.
  private let names: [String]

  /// Replaces the subqueries of the conditions by queries on variables. In the items and `having`, it replaces
  /// aggregates over all rows by variables.
  static func lift(
    from statement: inout SelectStatement, _ tables: DistributedQuery.Tables, _ owner: DistributedPlan, _ frame: Frame
  ) throws -> [LiftedSubquery] {
    let wasLifting = owner.isLifting
    owner.isLifting = true
    defer { owner.isLifting = wasLifting }
    var found: [LiftedSubquery] = []
    func lifted(_ query: SelectStatement, isValue: Bool) throws -> Expression? {
      var words = NameCollector()
      words.visit(query)
      guard words.operandNames.contains(where: { tables[$0] != nil }) else { return nil }
      let planned = try DistributedQuery.plan(query, tables, owner, isInner: true, frame)
      guard !isValue || planned.step.shape.isScalar && planned.names.count == 1 else {
        throw ScriptError.undistributable("this subquery is no aggregate over all rows", at: query.span)
      }
      var own = NameCollector()
      own.visit(query.source)
      let names = words.names.subtracting(own.operandNames).sorted()
      let subquery = LiftedSubquery(
        result: DistributedPlan.Planned(step: try planned.step.gathered(frame), names: planned.names), isValue: isValue,
        variable: owner.newVariable(), span: query.span,
        names: names.filter { tables[$0] == nil && frame.session.globals.value($0) != nil })
      try subquery.assign(subquery.result.step.shape, frame)
      found.append(subquery)
      return Expression(.name(Name(subquery.variable)), span: query.span)
    }
    func reader(_ query: SelectStatement) throws -> SelectStatement {
      guard let table = try lifted(query, isValue: false) else { return query }
      var reader = SelectStatement(span: query.span)
      reader.isExec = query.isExec
      var item = Expression(.star, span: query.span)
      // One item gives no keys of groups. `exec` gives a scalar for an aggregate over all rows.
      if query.hasOneItemOfGroups || query.isExec && query.items.count == 1 && !query.items[0].expression.isStar,
        let result = found.last?.result, let name = result.names.last
      {
        item = Expression(.quotedColumn(name), span: query.span)
        if result.step.shape.isScalar {
          item = Expression(.call(Expression(.name(Name(builtin: "first"))), [Argument(value: item)]), span: query.span)
        }
      }
      reader.items = [SelectItem(expression: item, span: query.span)]
      reader.source = TableSource(.table(table), span: query.span)
      return reader
    }
    let readers = TreeRewriter { part in
      switch part.kind {
      case .select(let query): Expression(.select(try reader(query)), span: part.span)
      case .exists(let query): Expression(.exists(try reader(query)), span: part.span)
      case .quantified(let all, let query): Expression(.quantified(all, try reader(query)), span: part.span)
      default: nil
      }
    }
    let values = TreeRewriter { part in
      switch part.kind {
      case .select(let query): try lifted(query, isValue: true) ?? part
      // These take lists, or have keys, which are computed in another step.
      case .infix, .exists, .quantified, .over: part
      default: nil
      }
    }
    statement.conditions = try statement.conditions.map(readers.rewrite)
    statement.having = try statement.having.map(values.rewrite)
    for (index, item) in statement.items.enumerated() {
      statement.items[index].expression = try values.rewrite(item.expression)
      if case .select = item.expression.kind, item.aliases.isEmpty {
        statement.items[index].aliases = [Identifier("_column", span: item.span)]
      }
    }
    return found
  }

  func assign(_ rows: PartitionTable, _ frame: Frame) throws {
    guard !isValue || rows.rowCount == 1 else {
      throw ScriptError.undistributable("this subquery gives \(rows.rowCount) rows", at: span)
    }
    frame.session.globals.set(
      variable, isValue ? rows.columns[0].cell(at: 0) : .table(try Table(names: result.names, columns: rows.columns)))
  }

  /// Refuses a variable that one process would take for a column or table of the query around.
  func checkIndependence(of columns: QueryColumns) throws {
    for name in names where columns.index(of: name) != nil || columns.qualifiers.columns(of: name) != nil {
      throw ScriptError.undistributable("`\(name)` may belong to the query around", at: span)
    }
  }
}
