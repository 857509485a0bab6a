import WeirRuntime
import WeirSyntax
import WeirTables

// The source of a query: tables, joins, and calls of join functions.
extension Lowerer {
  @inline(never)
  func lowerSource(_ source: TableSource, _ scope: Scope) -> QuerySource {
    switch source.kind {
    case .table(let expression):
      let known = errors.count
      if let join = lowerJoinCall(expression, alias: source.alias?.text, scope) { return .join(join) }
      if errors.count > known { return .table(ConstantNode(.void, span: expression.span), name: nil) }
      let name = source.alias?.text ?? tableName(expression)
      guard !source.columnNames.isEmpty else {
        return .table(takingUnreadRows(expression, scope) { lowerTable(expression, scope) }, name: name)
      }
      let table = lowerTable(expression, scope)
      let renamed = CommonTableNode(name ?? "", table, columns: source.columnNames.map(\.text), span: source.span)
      renamed.isInline = true
      return .table(renamed, name: name)
    case .join(let kind, let left, let right, let on, let names):
      let condition: JoinSource.Condition =
        on.map { .on($0.conjuncts.map { JoinFilter($0, scope, in: source, outer: rowAround) }) }
        ?? (source.isNatural ? .using(nil) : names.isEmpty ? .none : .using(names.map(\.text)))
      let known = on == nil && names.isEmpty && !source.isNatural && kind == .inner ? .cross : JoinMethod(kind)
      if known == nil {
        report(
          ScriptError(
            .unsupported, "this join is one of time-series tables", at: source.span, hint: Lowerer.substitute(for: kind)
          ))
      }
      let method = known ?? .cross
      if case .none = condition, method != .cross {
        report(ScriptError(.syntax, "this join needs `on`", at: source.span))
      }
      return .join(
        JoinSource(
          method, lowerSource(left, scope), lowerSource(right, scope), condition, alias: source.alias?.text,
          span: source.span))
    case .product(let left, let right):
      return .join(
        JoinSource(
          .cross, lowerSource(left, scope), lowerSource(right, scope), .none, alias: source.alias?.text,
          span: source.span))
    }
  }

  /// What to write instead of a join that only time-series tables have.
  private static func substitute(for kind: JoinKind) -> String {
    switch kind {
    case .leftAnti, .rightAnti: "write `where sym not in (exec sym from u)`"
    case .rightSemi: "write `where sym in (exec sym from u)`"
    default: "`aj` and `wj` join by nearness in time"
    }
  }

  /// Lowers an expression that has to be a table: an unknown name is looked up when the statement runs.
  func lowerTable(_ expression: Expression, _ scope: Scope) -> Node {
    let outer = allowsLateNames
    allowsLateNames = true
    defer { allowsLateNames = outer }
    if case .embedded(let filled as FilledTable) = expression.kind { return filled.node }
    if let table = lowerTimeSeriesTable(expression, scope) { return table }
    if case .name(let name) = expression.kind {
      if let table = scope.commonTable(name.text) {
        table.uses += 1
        return table
      }
      if variable(name.text, scope, at: expression.span) == nil {
        return checking(LateNameNode(name: name.text, span: expression.span), expression, scope)
      }
    }
    let table = lowerSchemaTable(expression, scope) ?? lowerMissingDatabase(expression, scope)
    return checking(table ?? lower(expression, scope).read(as: .rows), expression, scope)
  }

  /// The table that a statement changes, which must be no constant.
  package func lowerChangedTable(_ expression: Expression, _ scope: Scope) -> Node {
    if case .name(let name) = expression.kind { checkChangeable(name.text, scope, at: expression.span) }
    return lowerTable(expression, scope)
  }

  /// What may stand before the columns of a table.
  package func tableName(_ expression: Expression) -> String? {
    // Stored code has a variable for each table that had no name.
    if let name = expression.plainName { return CodeObject.namesValue(name) ? nil : name }
    if let table = timeSeriesTableName(expression) { return table }
    guard case .call(let callee, let arguments) = expression.kind, let callee = callee.plainName,
      let builtin = function(named: callee) as? BuiltinFunction,
      builtin.declaration.findsTableByName, arguments.count == 1,
      case .constant(.string(let name))? = arguments[0].value?.kind
    else { return nil }
    return name.text
  }

  // MARK: Joins as functions

  /// Lowers a call of a join function, whose tables, filters and aggregates are not evaluated first; nil for other
  /// expressions.
  func lowerJoinCall(_ expression: Expression, alias: String?, _ scope: Scope) -> JoinSource? {
    let name: String
    var arguments: [Argument]
    switch expression.kind {
    case .call(let callee, let list):
      guard case .name(let word) = callee.kind, word.modulePath.isEmpty else { return nil }
      (name, arguments) = (word.text, list)
    case .methodCall(let target, let method, let list):
      guard method.modulePath.isEmpty else { return nil }
      (name, arguments) = (method.text, [Argument(value: target)] + list)
    default: return nil
    }
    guard let method = JoinMethod(rawValue: name), function(named: name) is BuiltinFunction,
      variable(name, scope, at: expression.span) == nil
    else { return nil }
    guard let bound = joinArguments(method, arguments, at: expression.span) else { return nil }
    return joinSource(method, bound, alias, scope, at: expression.span)
  }

  /// The arguments by parameter; nil after an error.
  private func joinArguments(_ method: JoinMethod, _ arguments: [Argument], at span: SourceSpan) -> [String: Argument]?
  {
    var bound: [String: Argument] = [:]
    for (index, argument) in arguments.enumerated() {
      guard let name = argument.keyword?.text ?? (index < method.parameters.count ? method.parameters[index] : nil),
        method.parameters.contains(name)
      else {
        report(
          ScriptError(
            .arguments, "\(method.rawValue) has no parameter `\(argument.keyword?.text ?? "#\(index + 1)")`", at: span,
            hint: ParameterHints.hint(forKeyword: argument.keyword?.text, among: method.parameters)))
        return nil
      }
      if argument.value != nil { bound[name] = argument }
    }
    let required =
      method == .cross
      ? ["leftTable", "rightTable"]
      : method.hasWindow
        ? ["leftTable", "rightTable", "window", "aggs", "matchingCols"] : ["leftTable", "rightTable", "matchingCols"]
    for name in required where bound[name] == nil {
      report(ScriptError(.arguments, "\(method.rawValue) needs the argument `\(name)`", at: span))
      return nil
    }
    return bound
  }

  private func joinSource(
    _ method: JoinMethod, _ arguments: [String: Argument], _ alias: String?, _ scope: Scope, at span: SourceSpan
  ) -> JoinSource {
    let left = joinSide(arguments["leftTable"], scope)
    let right = joinSide(arguments["rightTable"], scope)
    let columns = arguments["matchingCols"]?.value.map { lower($0, scope) }
    let rightColumns = arguments["rightMatchingCols"]?.value.map { lower($0, scope) }
    for name in ["leftFilter", "rightFilter"] {
      guard let filter = arguments[name]?.value else { continue }
      var collector = NameCollector()
      collector.visit(filter)
      for word in collector.names.sorted() { _ = variable(word, scope, at: span) }
    }
    guard method.hasWindow, let range = arguments["window"]?.value, let aggregates = arguments["aggs"]?.value,
      let columns
    else {
      let condition = JoinSource.Condition.columns(
        left: columns, right: rightColumns,
        leftFilter: arguments["leftFilter"]?.value.map { JoinFilter($0, scope) },
        rightFilter: arguments["rightFilter"]?.value.map { JoinFilter($0, scope) })
      return JoinSource(method, left, right, condition, alias: alias, span: span)
    }
    let window = JoinSource.Window(
      range: lower(range, scope), aggregates: windowAggregates(aggregates, scope), columns: columns,
      rightColumns: rightColumns, scope: scope)
    return JoinSource(method, left, right, .none, window: window, alias: alias, span: span)
  }

  @inline(never)
  private func joinSide(_ argument: Argument?, _ scope: Scope) -> QuerySource {
    guard let argument, let expression = argument.value else {
      return .table(ConstantNode(.void, span: .none), name: nil)
    }
    if argument.aliases.isEmpty, let aliased = aliasedTable(expression, scope) { return lowerSource(aliased, scope) }
    return lowerSource(TableSource(.table(expression), alias: argument.aliases.first, span: expression.span), scope)
  }

  /// Reads `trades t`, which the parser takes for a call, as a table with an alias. It stays a call if `t` has a value.
  private func aliasedTable(_ expression: Expression, _ scope: Scope) -> TableSource? {
    guard case .prefix(let table, let operand) = expression.kind, let name = table.plainName,
      let alias = operand.plainName, variable(alias, scope, at: operand.span) == nil,
      session.shared.value(alias) == nil,
      function(named: name) == nil || variable(name, scope, at: table.span) != nil
    else { return nil }
    return TableSource(.table(table), alias: Identifier(alias, span: operand.span), span: expression.span)
  }

  private func windowAggregates(_ expression: Expression, _ scope: Scope) -> JoinSource.Aggregates {
    guard case .metacode(let metacode) = expression.kind, let items = MetacodeItems.items(metacode) else {
      return .value(lower(expression, scope))
    }
    var collector = NameCollector()
    for item in items { collector.visit(item.expression) }
    for word in collector.allNames.sorted() { _ = variable(word, scope, at: expression.span) }
    return .items(items)
  }
}
