import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Makes the steps of one `select`. Its `SplitPlan` says which rows stay together, and `QueryExecution` computes each
/// partition.
final class DistributedQuery {
  typealias Planned = DistributedPlan.Planned
  typealias Tables = [String: DistributedPlan.Large]

  let node: QueryNode
  let tables: Tables
  unowned let owner: DistributedPlan
  let subqueries: [LiftedSubquery]

  private init(_ node: QueryNode, _ tables: Tables, _ subqueries: [LiftedSubquery], _ owner: DistributedPlan) {
    self.node = node
    self.tables = tables
    self.subqueries = subqueries
    self.owner = owner
  }

  /// - Parameter isInner: whether another query reads the result.
  static func plan(
    _ written: SelectStatement, _ around: Tables, _ owner: DistributedPlan, isInner: Bool = false, _ frame: Frame
  ) throws -> Planned {
    try NestingLimit.checkStack("the subqueries are nested too deeply")
    var (statement, tables) = (written, around)
    for table in written.commonTables {
      let planned = try plan(table.query, tables, owner, isInner: true, frame)
      let renamed = table.columns.map(\.text)
      guard frame.session.globals.value(table.name.text) == nil, [0, planned.names.count].contains(renamed.count) else {
        throw ScriptError(.name, "this table needs a name of its own, and one for each column", at: table.name.span)
      }
      tables[table.name.text] = .query(Planned(step: planned.step, names: renamed.isEmpty ? planned.names : renamed))
    }
    statement.commonTables = []
    statement.setOperations = []
    var result: Planned
    let use: ResultUse = isInner || !written.setOperations.isEmpty ? .rows : .script
    do { result = try plan(single: statement, as: use, tables, owner, isInner, frame) } catch {
      // A subquery that cannot run by itself is correlated. One worker reports any other error of the query too.
      guard ScriptError(error, at: written.span).kind != .interrupted, !owner.isLifting,
        let subquery = GatheredQuery.subquery(of: statement, reading: tables)
      else { throw error }
      result = try GatheredQuery(owner, frame).plan(statement, tables, for: subquery, isInner: isInner)
    }
    for operation in written.setOperations {
      let other = try plan(operation.query, tables, owner, isInner: true, frame)
      guard !result.names.isEmpty else {
        throw ScriptError.undistributable("`\(operation.kind)` follows `pivot by`", at: operation.query.span)
      }
      result =
        try operation.kind == .union
        ? union(result, operation, other, frame) : GatheredQuery(owner, frame).plan(result, operation, other)
    }
    return result
  }

  private static func plan(
    single written: SelectStatement, as use: ResultUse, _ tables: Tables, _ owner: DistributedPlan, _ isInner: Bool,
    _ frame: Frame
  ) throws -> Planned {
    var statement = written
    let subqueries = try LiftedSubquery.lift(from: &statement, tables, owner, frame)
    let lowerer = Lowerer(session: frame.session)
    let lowered = lowerer.lowerSelect(statement, Scope(enclosing: nil, isTopLevel: true), outer: nil, at: written.span)
    if let error = lowerer.errors.first { throw error }
    guard let node = lowered.read(as: use) as? QueryNode, !statement.isMap, !statement.hasHint("HINT_EXPLAIN") else {
      throw ScriptError.undistributable("this is no plain query of the script language", at: written.span)
    }
    let query = DistributedQuery(node, tables, subqueries, owner)
    return try query.running([], frame) { try query.plan(written.conditions, isInner, frame) }
  }

  /// Runs `body` as one run of the query, with the results of its subqueries.
  func running<Value>(_ results: ArraySlice<PartitionTable>, _ frame: Frame, _ body: () throws -> Value) throws -> Value
  {
    for (subquery, rows) in zip(subqueries, results) { try subquery.assign(rows, frame) }
    return try node.running(body)
  }

  /// A step that evaluates expressions of the query.
  private func computing(
    _ text: String, _ input: DistributedStep, isOrdered: Bool? = nil, _ frame: Frame,
    _ body: @escaping DistributedStep.Body
  ) throws -> DistributedStep {
    let results = input.isWhole || subqueries.contains(where: \.isValue) ? subqueries.map(\.result.step) : []
    return try DistributedStep(.map, text, [input] + results, isOrdered: isOrdered, frame) { [self] run in
      try running(run.inputs.dropFirst(), run.frame) { try body(run) }
    }
  }

  private static func union(
    _ own: Planned, _ operation: SetOperation, _ other: Planned, _ frame: Frame
  ) throws -> Planned {
    let names: [String] = own.names
    func typed(_ rows: PartitionTable) throws -> PartitionTable {
      var rows: PartitionTable = rows
      for (index, later) in zip(rows.columns.indices, other.step.shape.columns)
      where own.step.shape.columns[index].type == .void {
        rows.columns[index] = try rows.columns[index].typed(like: later)
      }
      return rows
    }
    let shape: PartitionTable = try typed(own.step.shape)
    let converted = try DistributedStep(.map, "convert the columns", [other.step.ordered(frame)], frame) { run in
      let all = try Table(names: names, columns: shape.columns.map { try $0.emptyLike(capacity: 0) })
      do { try all.append(run.inputs[0].columns) } catch { throw ScriptError(error, at: operation.query.span) }
      return PartitionTable(columns: all.snapshot.columns)
    }
    // The first query gives the types. That of a script's function is a guess until there are rows.
    let checked = try DistributedStep(.map, "", [own.step.ordered(frame)], frame) { run in
      for (column, planned) in zip(run.inputs[0].columns, own.step.shape.columns)
      where !column.isEmpty && column.type != planned.type && [.double, .any, .void].contains(planned.type) {
        throw ScriptError(.type, changedTypes, at: operation.query.span)
      }
      return try typed(run.inputs[0])
    }
    let both = try DistributedStep(.append, "union all", [checked, converted], frame) { $0.inputs[0] }
    return Planned(
      step: operation.isAll ? both : try both.distinct(keyCount: 0, frame), names: names,
      comparedColumns: own.comparedColumns == other.comparedColumns ? own.comparedColumns : nil)
  }

  private static let changedTypes = "the partitions have other types than the plan; convert their columns"

  // MARK: Clauses

  /// The clauses after the conditions, over the rows that these leave.
  private struct Clauses {
    let plan: QueryPlan
    let choice: ColumnChoice

    func query(_ rows: PartitionTable, _ frame: Frame) -> QueryExecution {
      QueryExecution(plan, choice.rows(rows.columns), frame)
    }
  }

  /// - Parameter conditions: as they are written, with their subqueries.
  private func plan(_ conditions: [Expression], _ isInner: Bool, _ frame: Frame) throws -> Planned {
    let statement = node.statement
    guard let written = node.source else {
      throw ScriptError.undistributable("this query has no table", at: statement.span)
    }
    let source = try DistributedSource(self, written, frame)
    let shape = source.shape
    for subquery in subqueries { try subquery.checkIndependence(of: shape.binder.columns) }
    let hasOpenType = shape.properties.hasOpenType
    if hasOpenType { owner.knowsColumns = false }
    let isPivot = shape.plan.grouping?.kind == .pivot
    if isPivot {
      owner.knowsColumns = false
      guard !isInner else { throw ScriptError.undistributable("a subquery has `pivot by`", at: statement.span) }
    }
    let clauses = Clauses(plan: try shape.plan(conditionsFrom: source.movedCount, items: nil), choice: source.choice)
    var rest = clauses.plan.statement
    rest.source = nil
    let text = TreePrinter.metacode.text(rest)
    let compared: Range<Int>? = try shape.comparedColumns()
    func whole(_ input: DistributedStep, _ text: String) throws -> Planned {
      let step = try computing(text, input, frame) { try PartitionTable(clauses.query($0.inputs[0], $0.frame).run()) }
      return Planned(step: step, names: isPivot ? [] : step.shape.names ?? [], comparedColumns: compared)
    }
    if source.step.isWhole { return try whole(source.step, text) }
    if isPivot, source.obstacle == nil, let planned = try pivot(shape, conditions, frame) { return planned }
    let query = clauses.query(source.step.shape, frame)
    var split = try SplitPlan(clauses.query(try source.step.shape.keeping([-1]), frame), for: .workers)
    // One shuffle by the keys costs less than restoring the order before the merge. A pivot has no merge step here.
    if case .combine(let merging) = split.step,
      try isPivot || !merging.keys.isEmpty && !source.step.isOrdered && NeededOrder(query) == .rows
    {
      try split.dropCombine()
    }
    var obstacle = source.obstacle
    // The plan is made before the values of subqueries are known, and these may choose between a scalar and a column.
    if let subquery = subqueries.first(where: \.isValue), shape.properties.mayBeScalar {
      obstacle = obstacle ?? SplitObstacle("a subquery may choose a scalar", at: subquery.span)
    }
    let planText = obstacle.map { "gather: " + $0.text } ?? split.text(hasFilter: source.movedCount > 0)
    let label = "\(text)  [\(planText)]"
    if let obstacle = obstacle ?? split.obstacle {
      return try whole(try source.step.gathered(for: obstacle, limit: owner.gatherLimit, frame), label)
    }
    let names = ColumnNames.unique(try PartedQuery.names(shape) ?? [])
    var step = source.step
    if case .exchange(let keys) = split.step {
      // The groups of `context by` have the order of their keys.
      let byKeys = query.limitsGroups && !ContextExecution.keepsSourceOrder(statement, statement.grouping[0])
      step = try step.dealt(by: PlannedExpression.text(keys), isNumbered: !byKeys, frame) { rows, frame in
        try keys.map(clauses.query(rows, frame).keyColumn)
      }
    }
    if case .combine(let merging) = split.step {
      step = try merged(merging, step, clauses, label, frame)
    } else {
      let isOrdered = step.isOrdered && statement.order.isEmpty
      step = try computing(label, step, isOrdered: isOrdered, frame) { run in
        let query = clauses.query(run.inputs[0], run.frame)
        return try Self.traced(query, run, isOrdered: isOrdered, query.run)
      }
    }
    guard !step.isWhole else { return Planned(step: step, names: names, comparedColumns: compared) }
    // A function may give each group another type.
    if isInner, try hasOpenType || step.shape.columns.contains(where: GuessedColumn.isOne) {
      step = try step.withCommonTypes(frame)
      owner.guessesTypes = true
    }
    if statement.isDistinct { step = try step.distinct(keyCount: statement.order.count, comparing: compared, frame) }
    return Planned(step: try limited(step, clauses, frame), names: names, comparedColumns: compared)
  }

  /// The result of a partition, with the keys of its order among all.
  private static func traced(
    _ query: QueryExecution, _ run: DistributedStep.Run, isOrdered: Bool = false, _ compute: () throws -> QueryResult
  ) throws -> PartitionTable {
    query.partOrder = PartOrder(tracesRows: !isOrdered)
    var rows = PartitionTable(columns: try compute().columns)
    guard !isOrdered, let order = query.partOrder else { return rows }
    // A group of `context by` lies in one partition, and is in its order there.
    let origin =
      try query.limitsGroups && !order.groupKeys.isEmpty
      ? rows.keys(partition: 0) : run.inputs[0].keys(partition: run.partition).gathered(order.rows)
    rows.order = order.keys + order.groupKeys.map { SortKey($0) } + origin
    guard !order.keys.isEmpty else { return rows }
    let count = try query.limitsGroups || query.statement.isDistinct ? .max : query.rowRange(veryMany).upperBound
    return try rows.keeping(SortKernel.firstRows(count, keys: order.keys, threads: query.session.host.threads))
  }

  private static let veryMany = 1 << 40

  /// `top` and `limit`: each partition keeps the rows that may be shown.
  private func limited(_ step: DistributedStep, _ clauses: Clauses, _ frame: Frame) throws -> DistributedStep {
    let layout = clauses.choice.layout
    let query = QueryExecution(clauses.plan, layout, frame)
    let range = try query.rowRange(Self.veryMany)
    guard !query.limitsGroups, range.count < Self.veryMany else { return step }
    func limit(_ all: DistributedStep) throws -> DistributedStep {
      try DistributedStep(.map, "limit", [all], frame) { run in
        let shown = try QueryExecution(clauses.plan, layout, run.frame).rowRange(run.inputs[0].rowCount)
        return try run.inputs[0].keeping(Array(shown))
      }
    }
    guard range.count < Self.veryMany / 2 else {
      let obstacle = SplitObstacle("an offset without a limit needs all rows at once", at: query.statement.span)
      return try limit(try step.gathered(for: obstacle, limit: owner.gatherLimit, frame))
    }
    let isLast = range.lowerBound > Self.veryMany / 2
    let text = isLast ? "keep the last \(range.count) rows" : "keep the first \(range.upperBound) rows"
    let few = try DistributedStep(.map, text, [step], frame) { run in
      let all = 0..<run.inputs[0].rowCount
      return try run.inputs[0].keeping(Array(isLast ? all.suffix(range.count) : all.prefix(range.upperBound)))
    }
    return try limit(try few.gathered(frame))
  }

  /// Aggregates in two steps.
  private func merged(
    _ merging: MergePlan, _ source: DistributedStep, _ clauses: Clauses, _ text: String, _ frame: Frame
  ) throws -> DistributedStep {
    let keys = merging.keys
    let needsOrder = try NeededOrder(clauses.query(source.shape, frame)) == .rows
    let changed = ScriptError(.type, Self.changedTypes, at: node.statement.span)
    let input = needsOrder ? try source.ordered(frame) : source
    let partial = try computing("aggregate each partition", input, frame) { run in
      let rows = run.inputs[0]
      let partial = PartialAggregates(merging)
      let query = clauses.query(rows, run.frame)
      guard try partial.add(query) else { throw changed }
      var firstRows = Array(0..<min(rows.rowCount, 1))
      if !keys.isEmpty, !rows.order.isEmpty {
        firstRows = try RowGrouping.make(keys: keys.map(query.keyColumn), threads: query.session.host.threads).firstRows
      }
      return PartitionTable(columns: try partial.columns(), order: try rows.order.gathered(firstRows))
    }
    let moved =
      try keys.isEmpty
      ? partial.gathered(frame)
      : partial.dealt(.dealGroups, by: PlannedExpression.text(keys), frame) { rows, _ in
        Array(rows.columns.prefix(keys.count))
      }
    return try computing("merge: " + text, moved, frame) { run in
      let (rows, query) = (run.inputs[0], clauses.query(source.shape, run.frame))
      func compute() throws -> QueryResult {
        guard rows.rowCount > 0 else { return try query.run() }
        guard let groups = try merging.merged(rows.columns, rowCount: rows.rowCount, run.frame) else { throw changed }
        return try query.run(merged: groups)
      }
      return try keys.isEmpty ? PartitionTable(compute()) : Self.traced(query, run, compute)
    }
  }

  /// `pivot by` as a `group by` of all its keys, whose cells one worker arranges. Nil for a pivot that needs its rows.
  private func pivot(_ shape: QueryExecution, _ conditions: [Expression], _ frame: Frame) throws -> Planned? {
    let statement = node.statement
    guard statement.grouping.count == 1, statement.having == nil, !subqueries.contains(where: \.isValue) else {
      return nil
    }
    var (cells, outer) = (SelectStatement(span: statement.span), statement)
    func column(_ value: Expression, as name: String) -> SelectItem {
      let own = Identifier("cell \(cells.items.count)", span: value.span)
      cells.items.append(SelectItem(expression: value, aliases: [own], span: value.span))
      let result = Expression(.quotedColumn(own.text), span: value.span)
      return SelectItem(expression: result, aliases: [Identifier(name, span: value.span)], span: value.span)
    }
    let keys = shape.keys(of: statement.grouping[0])
    outer.grouping[0].keys = keys.map { column($0.value.expression, as: $0.name) }
    cells.grouping = [GroupingClause(kind: .group, keys: cells.items, span: statement.grouping[0].span)]
    outer.items = []
    for item in try shape.items() {
      var value = item.value.expression
      if PlainCall(value).flatMap({ shape.binder.lowerer.function(named: $0.name) })?.isAggregate != true {
        guard try item.value.isColumnOfEachRow(shape) else { return nil }
        let last = Expression(.name(Name(builtin: "last")), span: value.span)
        value = Expression(.call(last, [Argument(value: value)]), span: value.span)
      }
      outer.items.append(column(value, as: item.names[0]))
    }
    cells.source = statement.source
    cells.conditions = conditions
    let planned = try Self.plan(cells, tables, owner, isInner: true, frame)
    let name = owner.newVariable()
    outer.source = TableSource(.table(Expression(.name(Name(name)))), span: statement.span)
    outer.conditions = []
    let all = Planned(step: try planned.step.gathered(frame), names: planned.names)
    return try Self.plan(outer, [name: .query(all)], owner, frame)
  }
}
