import WeirRuntime
import WeirSyntax
import WeirTables

extension Lowerer {
  /// The expressions that belong to queries.
  package func lowerQueryExpression(_ expression: Expression, _ scope: Scope) -> Node {
    let span = expression.span
    switch expression.kind {
    case .select(let statement):
      guard scope.columns != nil else { return lowerSelect(statement, scope, outer: rowAround, at: span) }
      let subquery = lowerSubquery(statement, isValue: statement.form != .list, scope, at: span)
      return SubqueryValueNode(subquery, as: statement.form)
    case .quantifiedComparison(let test): return lowerQuantified(test, scope, at: span)
    case .exists(let statement): return ExistsNode(lowerSubquery(statement.askingForRows, scope, at: span))
    case .inlineTable:
      var query = SelectStatement(span: span)
      query.items = [SelectItem(expression: Expression(.star, span: span), span: span)]
      query.source = TableSource(.table(expression), span: span)
      return lowerTimeSeries(query, scope, at: span) ?? notYet("this source", at: span)
    case .metacode(let content): return lowerMetacode(content, scope, at: span)
    case .macroColumn(let name, _): return failed(.syntax, "`_$\(name)` is allowed only in metacode", at: span)
    case .star: return lowerStar(scope, at: span)
    case .isNull(let operand, let isNegated): return lowerIsNull(operand, isNegated, scope, at: span)
    case .between(let operand, let low, let high):
      let value = lower(operand, scope)
      let first = lowerBinary(.greaterOrEqual, value, lower(low, scope), at: span)
      let second = lowerBinary(.lessOrEqual, value, lower(high, scope), at: span)
      return KernelOperatorNode(.and, left: first, right: second, span: span)
    case .caseWhen(let cases): return lowerCase(cases, scope, at: span)
    case .cast(let operand, let type): return lowerCast(operand, type, scope, at: span)
    case .filtered(let call, let condition): return lowerFiltered(call, condition, scope, at: span)
    case .over(let function, let clause): return lowerOver(function, clause, scope, at: span)
    case .quantified(let quantifier, let statement): return lowerQuantifiedCall(quantifier, statement, scope, at: span)
    case .starOf, .columnRange:
      return failed(
        .syntax, "this gives several columns, but only one value is allowed here", at: span)
    default: return notYet("this expression", at: span)
    }
  }

  private func lowerStar(_ scope: Scope, at span: SourceSpan) -> Node {
    guard let columns = scope.columns, let first = columns.names.first else {
      return failed(.syntax, "`*` stands for the rows of a query, and there is none here", at: span)
    }
    return EveryRowNode(column(0, first, columns, at: span), span: span)
  }

  private func lowerIsNull(_ operand: Expression, _ isNegated: Bool, _ scope: Scope, at span: SourceSpan) -> Node {
    guard let function = languageFunction(isNegated ? "isValid" : "isNull") else {
      return notYet("`is null`", at: span)
    }
    return CallNode(function, [lower(operand, scope)], names: nil, span: span)
  }

  /// `cast(x as INT)`
  private func lowerCast(_ operand: Expression, _ name: TypeName, _ scope: Scope, at span: SourceSpan) -> Node {
    guard let type = elementType(name), let function = languageFunction("cast") else {
      return ConstantNode(.void, span: span)
    }
    let designator = TypeDesignator.constant(type.type, scale: type.scale, isArray: name.isArray)
    return CallNode(
      function, [lower(operand, scope), ConstantNode(.int(designator), span: name.span)], names: nil, span: span)
  }

  private func lowerCase(_ cases: CaseExpression, _ scope: Scope, at span: SourceSpan) -> Node {
    guard let choice = languageFunction("iif") else { return notYet("`case`", at: span) }
    var shared: CaseNode.Subject?
    if let subject = cases.subject, !isRepeatable(subject), cases.branches.allSatisfy({ isPlainValue($0.condition) }) {
      shared = (operand(lower(subject, scope)), session.configured(.equal))
    } else if cases.subject != nil {
      do { try checkSubjects(in: Expression(.caseWhen(cases)), copies: 1) } catch {
        return failed(ScriptError(error, at: span))
      }
    }
    let branches = cases.branches.map { branch -> (condition: Node, value: Node) in
      if shared != nil { return (operand(lower(branch.condition, scope)), lower(branch.value, scope)) }
      let condition =
        cases.subject.map { Expression(.binary(.equal, $0, branch.condition), span: branch.condition.span) }
        ?? branch.condition
      return (lower(condition, scope), lower(branch.value, scope))
    }
    let otherwise: Node? = cases.otherwise.map { lower($0, scope) }
    let node = CaseNode(branches, of: shared, otherwise: otherwise, choice: choice, span: span)
    return GuardedCaseNode.isNeeded(for: cases, in: session) ? GuardedCaseNode(node) : node
  }

  /// Whether `=` takes an expression by its value, unlike `any(…)`, `all(…)` and the name of a type.
  private func isPlainValue(_ expression: Expression) -> Bool {
    if case .name(let name) = expression.kind { return ElementType(named: name.text) == nil }
    return QuantifiedComparison(Expression(.star), .equal, expression) == nil
  }

  /// Rejects a nest of `case x when` that would grow exponentially, because each branch gets a copy of `x`.
  @inline(never)
  private func checkSubjects(in expression: Expression, copies: Int) throws {
    guard copies <= 1_000_000 else {
      throw KernelError(
        .depth, "nested `case` expressions repeat an operand more than 1,000,000 times",
        hint: "compute the inner `case` in a variable or a subquery")
    }
    try expression.forEachPart { part in
      try NestingLimit.checkStack()
      guard case .caseWhen(var cases) = part.kind, let subject = cases.subject.take() else { return true }
      try checkSubjects(in: subject, copies: copies * cases.branches.count)
      if copies > 1 { try checkSubjects(in: Expression(.caseWhen(cases)), copies: copies) }
      return false
    }
  }

  /// `x < any(…)` that `ConditionRewrite` has not seen: of a subquery anywhere, and of a written list among columns.
  package func lowerQuantified(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node? {
    guard let test = QuantifiedComparison(left, operation, right), !test.mayBeFunction,
      scope.columns != nil || test.list.isSubquery
    else { return nil }
    return lowerQuantified(test, scope, at: span)
  }

  private func lowerQuantified(_ written: QuantifiedComparison, _ scope: Scope, at span: SourceSpan) -> Node {
    guard let kernel = OperatorFunctions.kernel(written.comparison).map(session.configured) else {
      return notYet("this comparison", at: span)
    }
    let operands: [Node] = written.operands.map { lower($0, scope) }
    let operand: Node = operands.count == 1 ? operands[0] : TupleNode(operands, span: span)
    let query: SelectStatement? = if case .select(let query) = written.list.kind { query } else { nil }
    let test = ListTest(
      comparison: kernel, quantifier: written.quantifier, width: operands.count,
      hasAddedKeys: query?.groupedItemCount == operands.count)
    guard let query else {
      let name: String = test.width == 1 ? "\(written.quantifier)" : written.quantifier == .any ? "in" : "notIn"
      let function: Function? = written.mayBeFunction ? languageFunction(name) : nil
      return QuantifiedNode(test, operand: operand, list: lower(written.list, scope), function: function, span: span)
    }
    let list = lowerSubquery(query, scope, at: written.list.span)
    return SubqueryTestNode(operand, list, isRow: test.width > 1, span: span) { try test.apply($1, $2) }
  }

  /// `any(exec …)` that is not compared with anything: the function of that name.
  private func lowerQuantifiedCall(
    _ quantifier: Quantifier, _ statement: SelectStatement, _ scope: Scope, at span: SourceSpan
  ) -> Node {
    guard let function = languageFunction(quantifier == .any ? "any" : "all") else {
      return notYet("`any` and `all` of a query", at: span)
    }
    let values = SubqueryValueNode(lowerSubquery(statement, isValue: true, scope, at: span))
    return CallNode(function, [values], names: nil, span: span)
  }

  /// `x in (select …)`, `x not in (select …)`; nil for any other expression.
  package func lowerMembership(
    _ left: Expression, _ callee: Expression, _ right: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node? {
    guard case .select(let statement) = right.kind, let name = callee.plainName, ["in", "notIn"].contains(name),
      let function = languageFunction(name)
    else { return nil }
    let values = lower(left, scope)
    let list = lowerSubquery(statement, scope, at: right.span)
    guard scope.columns != nil else {
      let query: Node = list.query.read(as: .values)
      let members: Node = statement.hasOneItemOfGroups ? SubqueryValueNode(list, as: .list) : query
      return CallNode(function, [values, members], names: nil, span: span)
    }
    return SubqueryTestNode(values, list, membership: name == "in", span: span) { frame, values, list in
      try FunctionCall.apply(function, frame.session, values, list)
    }
  }

  // MARK: Windows and filters

  /// `f(x) filter (where c)`
  private func lowerFiltered(
    _ call: Expression, _ condition: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node {
    guard let plain = PlainCall(call), let function = function(of: call, named: plain.name),
      function.isAggregate || !(function is BuiltinFunction)
    else { return failed(.syntax, "`filter` must follow a call of an aggregate function", at: span) }
    let rows = lower(condition, scope)
    let arguments = plain.arguments.map { lowerRows(of: $0, where: rows, scope) }
    return CallNode(function, arguments, names: nil, span: span)
  }

  /// `distinct x` has no value for each row, but `x` has.
  private func lowerRows(of argument: Expression, where rows: Node, _ scope: Scope) -> Node {
    if let values = argument.distinctOperand, let distinct = languageFunction("distinct") {
      return CallNode(distinct, [lowerRows(of: values, where: rows, scope)], names: nil, span: argument.span)
    }
    return FilteredRowsNode(lower(argument, scope), where: rows, span: argument.span)
  }

  private func lowerOver(_ written: Expression, _ clause: OverClause, _ scope: Scope, at span: SourceSpan) -> Node {
    if let base = clause.base { return failed(NamedWindows.unknown(base)) }
    var (call, condition) = (written, Expression?.none)
    if case .filtered(let inner, let rows) = written.kind { (call, condition) = (inner, rows) }
    guard let plain = PlainCall(call) else {
      return failed(.syntax, "`over` must follow a call of a function", at: span)
    }
    let function: Function? = function(of: call, named: plain.name)
    if condition != nil, (function as? BuiltinFunction)?.declaration.skipsNulls != true {
      return failed(.unsupported, "`\(plain.name)` over a window takes no `filter`", at: span)
    }
    if let distinct = plain.arguments.first(where: { $0.distinctOperand != nil }) {
      return failed(
        .unsupported, "a function over a window takes no `distinct`", at: distinct.span,
        hint: "`nunique(x) over (…)` counts different values")
    }
    guard let columns = scope.columns, let first = columns.names.first else {
      return failed(.syntax, "`over` needs the rows of a query", at: span)
    }
    let frameClause = clause.frame.map {
      OverNode.FrameClause(unit: $0.unit, start: lowerBound($0.start, scope), end: lowerBound($0.end, scope))
    }
    return OverNode(
      plain.name, function,
      plain.arguments.map { lower(condition.map($0.nullUnless) ?? $0, scope) },
      partition: clause.partition.map { lower($0, scope) },
      order: clause.order.map { (lower($0.expression, scope), $0) }, frameClause: frameClause,
      anyColumn: column(0, first, columns, at: span), span: span)
  }

  private func lowerBound(_ bound: WindowFrame.Bound, _ scope: Scope) -> OverNode.Bound {
    switch bound {
    case .unboundedPreceding, .unboundedFollowing: .unbounded
    case .currentRow: .currentRow
    case .preceding(let count): .preceding(lower(count, scope))
    case .following(let count): .following(lower(count, scope))
    }
  }

  // MARK: Queries

  /// A query inside an expression.
  private func lowerSubquery(
    _ statement: SelectStatement, isValue: Bool = false, _ scope: Scope, at span: SourceSpan
  ) -> Subquery {
    guard let columns = scope.columns else {
      return Subquery(lowerSelect(statement, scope, outer: rowAround, at: span), isValue: isValue, span: span)
    }
    var collector = NameCollector()
    collector.visit(statement)
    let qualified = outerColumns(of: statement, collector, columns)
    // Which of its words are columns of its own tables is known when it runs.
    let words = columns.subqueryResults == nil ? [] : collector.names.filter { variable($0, scope, at: span) == nil }
    let hidden = collector.operandNames.filter { columns.index(of: $0) != nil && isVariable($0, scope) }
    if !hidden.isEmpty { scope.hiddenColumns[span] = hidden }
    let candidates = qualified + words.compactMap { columns.index(of: $0) }
    let outer = candidates.isEmpty ? nil : OuterRow(columns)
    let query = lowerSelect(statement, scope, outer: outer ?? columns.outer, at: span)
    if !statement.isExec { query.read(as: .rows) }
    let subquery = Subquery(
      query, isValue: isValue, outer: outer, qualified: qualified, results: columns.subqueryResults,
      key: span == .none ? nil : ExpressionKey(written: Expression(.select(statement))), span: span)
    columns.usedBySubqueries.formUnion(candidates)
    columns.subqueries.append(subquery)
    return subquery
  }

  /// Whether a subquery names a column of a query around it with its table.
  private func isCorrelated(_ statement: SelectStatement, _ collector: NameCollector, _ outer: OuterRow?) -> Bool {
    guard let columns = outer?.columns else { return false }
    return !outerColumns(of: statement, collector, columns).isEmpty || isCorrelated(statement, collector, columns.outer)
  }

  package func lowerSelect(_ written: SelectStatement, _ scope: Scope, outer: OuterRow?, at span: SourceSpan) -> Node {
    var collector = NameCollector()
    collector.visit(written)
    if !isCorrelated(written, collector, outer), written.source?.renamesColumns != true {
      if let node = lowerWindowsOfCommonTables(written, scope, at: span) { return node }
      if let node = lowerTimeSeries(written, scope, at: span) { return node }
      if let node = lowerDivided(written, scope, at: span) { return node }
    }
    if isPortable, recorder == nil { refuseOwnForms(of: written) }
    guard !written.readsTags else {
      return failed(.unsupported, "`select tags` reads a super table of a time-series database", at: span)
    }
    var statement: SelectStatement
    do {
      let spelling = withoutReading(scope) { FunctionSpelling(collector.names, self, scope) }
      statement = try spelling?.rewriter.rewrite(written) ?? written
      statement = try NamedWindows.resolved(statement)
      if collector.hasColumnRange || statement.operatesOnTuples {
        statement = try columnLists.rewriter.rewrite(statement)
      }
      statement = try countingConstants(in: statement, collector).markingOverflow()
      statement = try guardingFilters(in: statement)
      if collector.hasWindowFunction, let split = try GroupedWindows.split(statement, self, scope) {
        return lowerSelect(split, scope, outer: outer, at: span)
      }
    } catch { return failed(ScriptError(error, at: span)) }
    if hasTimeSeriesClause(statement) {
      if let table = statement.source.flatMap({ unknownTable(in: $0, scope) }), let series = session.timeSeries {
        // The text may run with another data directory than that of its check.
        if recorder != nil { return lowerInDialect(written, series, scope, at: span) }
        if let missing = lowerMissingDatabase(table, scope) as? MissingDatabaseNode {
          return failed(ScriptError(missing: .database, "Database not exist: \(missing.database)", at: missing.span))
        }
      }
      return failed(
        .unsupported, "only time-series tables have the clauses of this query", at: span,
        hint: intervalHint(statement.window))
    }
    if let error = topError(statement) { return failed(.syntax, error, at: statement.top?.count.span ?? span) }
    let (columns, tables, around) = (scope.columns, scope.commonTables, rowAround)
    // Tables are no columns of the query around.
    (scope.columns, rowAround) = (nil, outer)
    defer { (scope.columns, scope.commonTables, rowAround) = (columns, tables, around) }
    let checked = checkedStatement
    if isPortable { checkedStatement = Statement(.expression(Expression(.select(statement))), span: span) }
    defer { checkedStatement = checked }
    let commonTables = lowerCommonTables(of: statement, scope)
    withoutReading(scope) { capture(collector, scope, at: span) }
    var source = statement.source.map { lowerSource($0, scope) }
    if outer == nil { source = source.map { namingFiles($0, of: statement, collector, scope) } }
    let others = statement.setOperations.map { lowerSelect($0.query, scope, outer: outer, at: $0.query.span) }
    statement.inline(commonTables)
    let query = QueryNode(
      statement, source: source, scope: scope, words: collector, commonTables: commonTables, others: others,
      outer: outer)
    chooseOperators(of: query)
    return query
  }

  /// Puts the operand of `sum(a * b) filter (where c)` into a branch of `c`, so that a rejected row may overflow.
  private func guardingFilters(in query: SelectStatement) throws -> SelectStatement {
    guard query.hasPart(where: { $0.withoutFilter.condition != nil }) else { return query }
    return try TreeRewriter(replace: { part in
      // The condition is evaluated twice.
      guard case .filtered(let call, let condition) = part.kind, !condition.hasPart(where: self.mayBeVolatile) else {
        return nil
      }
      var isFirst = true
      let guarded = try call.replacingOperands { operand in
        let mayFail = exchange(&isFirst, with: false) && operand.hasPart { $0.overflow == .fails }
        return mayFail && operand.distinctOperand == nil ? operand.nullUnless(condition) : operand
      }
      return Expression(.filtered(guarded, where: condition), span: part.span)
    }).rewrite(query)
  }

  private func mayBeVolatile(_ part: Expression) -> Bool {
    guard let call = WrittenCall(part) else { return false }
    return (call.callee.plainName.flatMap(function(named:)) as? BuiltinFunction)?.declaration.stability != .immutable
  }

  /// See `TreeRewriter.countingConstants`. The other queries of the statement may read time-series tables.
  private func countingConstants(in written: SelectStatement, _ words: NameCollector) throws -> SelectStatement {
    guard written.source != nil, mayCountConstants(words) else { return written }
    let rewriter: TreeRewriter = .countingConstants
    var query: SelectStatement = written
    query.items = try rewriter.rewrite(written.items)
    query.conditions = try written.conditions.map { try rewriter.rewrite($0) }
    query.having = try written.having.map { try rewriter.rewrite($0) }
    for (index, key) in written.order.enumerated() {
      query.order[index].expression = try rewriter.rewrite(key.expression)
    }
    return query
  }

  private func mayCountConstants(_ words: NameCollector) -> Bool {
    ["count", "sum"].contains { words.names.contains($0) }
      && ["count", "sum"].allSatisfy { function(named: $0) is BuiltinFunction }
  }

  private var columnLists: ColumnLists { ColumnLists(function: { self.function(named: $0) }) }

  /// Captures all variables that a closure's queries may need. Which names are columns is known only when the query
  /// runs.
  private func capture(_ collector: NameCollector, _ scope: Scope, at span: SourceSpan) {
    for name in ExactForm.withVariables(of: collector.allNames) { _ = variable(name, scope, at: span) }
  }

  private func hasTimeSeriesClause(_ statement: SelectStatement) -> Bool {
    statement.window != nil || !statement.partition.isEmpty || !statement.range.isEmpty || statement.every != nil
      || statement.fill != nil
  }

  /// The first table of the form `t` or `d.t` whose first word has no meaning yet.
  private func unknownTable(in source: TableSource, _ scope: Scope) -> Expression? {
    switch source.kind {
    case .table(let table):
      if case .select(let query) = table.kind { return query.source.flatMap { unknownTable(in: $0, scope) } }
      let word: String? = if case .member(let base, _) = table.kind { base.plainName } else { table.plainName }
      return word.map { hidesTable($0, scope) } == false ? table : nil
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return unknownTable(in: left, scope) ?? unknownTable(in: right, scope)
    }
  }

  /// How `interval(2m)` behind the source is written for other tables.
  private func intervalHint(_ window: WindowClause?) -> String? {
    guard case .interval(let length, offset: nil, sliding: nil) = window else { return nil }
    let text = session.text(of: length.span)
    return "write `group by interval(time, \(NumberLiteralParser.duration(meantBy: text) ?? text), \"none\")`"
  }

  /// `top` takes whole numbers only as literals and parameters.
  private func topError(_ statement: SelectStatement) -> String? {
    guard let top = statement.top else { return nil }
    func isCount(_ count: Expression) -> Bool { count.integerLiteral != nil || count.parameterName != nil }
    if case .pair(let first?, let last?) = top.count.kind, isCount(first), isCount(last) {
      guard statement.grouping.contains(where: { $0.kind == .context }) else { return nil }
      return "When top clause uses together with context clause in SQL query, can't specify a range in top clause"
    }
    return isCount(top.count) ? nil : "integer constant expected after keyword top"
  }

  // MARK: Changes

  /// `insert`, `update`, `delete`.
  package func lowerTableChange(_ written: Statement, _ scope: Scope) -> Action {
    let span = written.span
    var collector = NameCollector()
    collector.visit(written)
    var statement: Statement
    do {
      statement = try FunctionSpelling(collector.names, self, scope)?.rewriter.rewrite(written) ?? written
      if collector.hasColumnRange { statement = try columnLists.rewriter.rewrite(statement) }
      switch statement.kind {
      case .update, .delete:
        if mayCountConstants(collector) { statement = try TreeRewriter.countingConstants.rewrite(statement) }
      default: break
      }
      statement = try statement.markingOverflow()
    } catch { return failedAction(ScriptError(error, at: span)) }
    capture(collector, scope, at: span)
    switch statement.kind {
    case .insert(let insert): return lowerInsert(insert, scope, collector, at: span)
    case .update(let update):
      hintAtDays(in: update.conditions)
      return lowerUpdate(update, scope, collector, at: span)
    case .delete(let delete):
      hintAtDays(in: delete.conditions)
      return lowerDelete(delete, scope, collector, at: span)
    default: return failedAction(.unsupported, "this statement cannot be run yet", at: span)
    }
  }

  /// Shows in an analysis what `ChangeGuard` refuses when the statement runs.
  private func hintAtDays(in conditions: [Expression]) {
    guard recorder != nil else { return }
    for count in ClockOffset.counts(in: conditions) {
      if let number = count.integerLiteral, let mistake = ClockOffset.mistake(number, at: count.span) { hint(mistake) }
    }
  }

  private func lowerUpdate(
    _ update: UpdateStatement, _ scope: Scope, _ words: NameCollector, at span: SourceSpan
  ) -> Action {
    UpdateTableAction(
      update, table: lowerChangedTable(update.table, scope), qualifier: update.alias?.text ?? tableName(update.table),
      source: update.source.map { lowerSource($0, scope) },
      scope: scope, words: words, span: span)
  }

  private func lowerDelete(
    _ delete: DeleteStatement, _ scope: Scope, _ words: NameCollector, at span: SourceSpan
  ) -> Action {
    DeleteAction(
      delete, table: lowerChangedTable(delete.table, scope), qualifier: delete.alias?.text ?? tableName(delete.table),
      source: delete.source.map { lowerSource($0, scope) },
      scope: scope, words: words, span: span)
  }

  private func lowerInsert(
    _ insert: InsertStatement, _ scope: Scope, _ words: NameCollector, at span: SourceSpan
  ) -> Action {
    guard insert.targets.count == 1, insert.targets[0].subtable == nil else {
      return failedAction(.unsupported, "an insert into tables of a time-series database cannot be run yet", at: span)
    }
    let target = insert.targets[0]
    let table = lowerChangedTable(target.table, scope)
    let columns = target.columns.map(\.text)
    switch target.rows {
    case .query(let query):
      return InsertAction(
        table: table, columns: columns, values: [],
        query: lowerSelect(query, scope, outer: nil, at: query.span).read(as: .rows), span: span)
    case .table(let rows):
      return InsertAction(table: table, columns: columns, values: [], query: lowerTable(rows, scope), span: span)
    case .values(let groups):
      let nodes = groups.map { $0.map { $0.map { lower($0, scope) } } }
      let hasParameters = groups.contains { $0.contains { $0?.parameterName != nil } }
      let parameters: [[ColumnParameter?]] = hasParameters ? groups.map { $0.map { ColumnParameter($0, scope) } } : []
      let action = InsertAction(
        table: table, columns: columns, values: nodes, parameters: parameters, query: nil, span: span)
      action.isCompound = words.subqueries.count > 1
      let names = (groups.first ?? []).map { value -> String in
        guard let value, !LiteralLifting.wasLiteral(value) else { return "" }
        return if case .member(_, let member) = value.kind { member.columnName ?? "" } else { value.plainName ?? "" }
      }
      if names.count > 1, names.contains(where: { !$0.isEmpty }), span != .none { action.valueNames = names }
      return action
    case .file(let name):
      return failedAction(
        .unsupported, "`file` belongs to tables of time-series databases", at: name.span,
        hint: "write `append!(t, loadText(file))`")
    }
  }
}

extension Expression {
  /// `x` of `distinct x`
  package var distinctOperand: Expression? {
    guard let call = PlainCall(self), call.name.lowercased() == "distinct" else { return nil }
    return call.arguments.count == 1 ? call.arguments[0] : nil
  }

  /// `case when condition then x end`
  fileprivate func nullUnless(_ condition: Expression) -> Expression {
    let branch = CaseExpression.Branch(condition: condition, value: self)
    return Expression(.caseWhen(CaseExpression(subject: nil, branches: [branch], otherwise: nil)), span: span)
  }
}

extension SelectStatement {
  /// Sets `isInline` for those of its tables that it reads in one place.
  func inline(_ tables: [CommonTableNode]) {
    for table in tables where table.uses == 1 { table.isInline = mentions(of: table.name) == 1 }
  }

  /// How often a name occurs, not counting where it stands before a column; nil when that cannot be told.
  func mentions(of name: String) -> Int? {
    var count: Int? = 0
    forEachPart { part in
      switch part.kind {
      case .name(let word) where word.text == name: count = count.map { $0 + 1 }
      case .member(let table, let member) where table.plainName == name && member.columnName != nil: return false
      case .lambda: count = nil
      default: break
      }
      return true
    }
    return count
  }

  /// The query for `exists`, with `*` in place of constants, so that it can become a semi join.
  fileprivate var askingForRows: SelectStatement {
    let givesConstants = items.allSatisfy { item in
      if case .constant = item.expression.kind { true } else { false }
    }
    guard source != nil, givesConstants, grouping.isEmpty, having == nil, setOperations.isEmpty else { return self }
    var query = self
    query.items = [SelectItem(expression: Expression(.star, span: span), span: span)]
    return query
  }
}
