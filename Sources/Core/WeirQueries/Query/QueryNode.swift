import WeirHost
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// `select` and `exec`, run by a plan that is made for the columns of its source and kept while they stay the same.
package final class QueryNode: Node {
  package let statement: SelectStatement
  /// The tables after `from`.
  package let source: QuerySource?
  let scope: Scope
  /// The tables of `with`, in their order.
  let commonTables: [CommonTableNode]
  /// The queries behind `union`, `except` and `intersect`, in the order of the text.
  let others: [Node]
  package let plans: QueryPlans
  /// Whether the query has a join, a subquery as its table, or a subquery in its conditions.
  let needsPlanner: Bool
  /// Whether it has a subquery, of which the planner may make a join.
  let filtersBySubquery: Bool
  /// Whether it may open more than one table.
  private let isCompound: Bool
  /// The plans of the same items, grouped by `ownerColumn`: for the aggregate of a decorrelated subquery.
  private(set) lazy var plansByOwner = plans.changed { statement in
    let key = SelectItem(expression: Expression(.quotedColumn(QueryNode.ownerColumn), span: span), span: span)
    statement.conditions = []
    statement.grouping = [GroupingClause(kind: .group, keys: [key], span: span)]
  }
  /// `QueryResult.comparedColumns` of the latest result, for the set operation that has evaluated this query.
  private var comparedColumns: Range<Int>?
  private var reader = ResultReader.script
  /// No script can name a column like this.
  static let ownerColumn = "\u{0}owner"
  /// The first table of a query that may ask for rows by key, or be computed as scalars; empty for any other query.
  private let keyedTable: ChildList<Node>
  /// What may stand before the columns of that table.
  private let keyedName: String?
  private let looksUpKeys: Bool
  /// Whether a run on one row may still give a `SingleRowQuery`.
  private var mayTakeScalars: Bool
  private var singleRow: SingleRowQuery?
  private var hasSeenSingleRow = false
  private lazy var textKey: UInt64 = WriteMark.key(TreePrinter().text(statement))

  /// - Parameters:
  ///   - words: all words of the statement.
  ///   - outer: for a correlated subquery the row of the query around it.
  init(
    _ statement: SelectStatement, source: QuerySource?, scope: Scope, words: NameCollector,
    commonTables: [CommonTableNode],
    others: [Node], outer: OuterRow?
  ) {
    self.statement = statement
    self.source = source
    self.scope = scope
    self.commonTables = commonTables
    self.others = others
    plans = QueryPlans(statement, scope, names: words.names, outer: outer)
    plans.namesResults = true
    needsPlanner = source.map { QueryNode.needsPlanner(statement, $0, words) } ?? false
    isCompound = needsPlanner || words.hasSubquery || !commonTables.isEmpty || !others.isEmpty
    filtersBySubquery = words.hasSubquery
    looksUpKeys = !isCompound && Shortcut.keyLookups.isOn && KeyLookup.canPlan(statement)
    let first: QuerySource? = QueryNode.firstVariable(of: source)
    mayTakeScalars =
      first != nil && !words.hasSubquery && outer == nil && Shortcut.singleRows.isOn
      && SingleRowQuery.canPlan(statement)
    if case .table(let table, let name)? = looksUpKeys ? source : mayTakeScalars ? first : nil {
      keyedTable = ChildList([table])
      keyedName = name
    } else {
      keyedTable = ChildList([])
      keyedName = nil
    }
    super.init(span: statement.span)
    if !others.isEmpty { read(as: .rows) }
  }

  /// The table, or the left one of two, if a second evaluation of the source changes nothing.
  private static func firstVariable(of source: QuerySource?) -> QuerySource? {
    switch source {
    case .table(let node, _): node is LocalNode || node is GlobalNode || node is LateNameNode ? source : nil
    case .join(let join):
      if case .table = join.left, case .table = join.right, firstVariable(of: join.right) != nil {
        firstVariable(of: join.left)
      } else {
        nil
      }
    case nil: nil
    }
  }

  private static func needsPlanner(_ statement: SelectStatement, _ source: QuerySource, _ words: NameCollector) -> Bool
  {
    guard case .table(let table, _) = source else { return true }
    if table is QueryNode || table is CommonTableNode { return true }
    // `map`, `partition` and `sample` are about the partitions of one table.
    guard words.hasSubquery, !statement.isMap,
      !statement.conditions.flatMap(\.conjuncts).contains(where: PartitionCondition.isChoice)
    else { return false }
    var collector = NameCollector()
    for condition in statement.conditions { collector.visit(condition) }
    return collector.hasSubquery
  }

  /// Whether it gives a table, and can be opened before it runs.
  var isPlainTable: Bool { !statement.isExec && commonTables.isEmpty && !statement.hasHint("HINT_EXPLAIN") }

  func allowSpilledResult() { if !statement.isExec, others.isEmpty { reader = .writer } }

  /// Whether its conditions can join it with the query around.
  var canBeJoined: Bool {
    commonTables.isEmpty && others.isEmpty && !statement.conditions.isEmpty && !statement.hasHint("HINT_EXPLAIN")
  }

  /// Does a part of the work of one run, in which uncorrelated subqueries are answered once.
  /// - Parameter tables: the tables of `with` around the query; nil for the present ones.
  package func running<Value: ~Copyable>(
    seeing tables: [String: Node]? = nil, _ body: () throws -> Value
  ) throws -> Value {
    // Parts of a query may run on other threads than the statement.
    try NestingLimit.checkStack("the recursion is too deep")
    let around = scope.commonTables
    defer { scope.commonTables = around }
    if let tables { scope.commonTables = tables }
    do { return try plans.subqueryResults.inRun(body) } catch { throw placed(error) }
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    guard frame.recordsReads else { return try answer(frame) }
    return try frame.recordingQuery({ [self] in textKey &+ plans.digestOfVariables(frame) }) { try answer(frame) }
  }

  private func answer(_ frame: Frame) throws -> Cell {
    var needsVersion = false
    if keyedTable.count == 1, looksUpKeys || singleRow != nil,
      let table = try frame.table(forLookup: keyedTable, needsVersion: &needsVersion)
    {
      guard !needsVersion else { return try run(frame, from: table) }
      if looksUpKeys,
        let rows = try plans.recentAnswer(in: table, frame) ?? plans.lookUp(in: table, name: keyedName, frame)
      {
        return rows
      }
      return try scalarValue(of: table, frame) ?? run(frame, from: table)
    }
    guard statement.hasHint("HINT_EXPLAIN") else { return try value(frame) }
    return .string(try frame.session.profiled(hints: statement.hints) { _ = try value(frame) })
  }

  private func scalarValue(of source: borrowing Cell, _ frame: Frame) throws -> Cell? {
    guard let singleRow, let table = source.table else { return nil }
    do { return try frame.running(at: span) { try singleRow.value(of: table, frame) } } catch { throw placed(error) }
  }

  /// Plans the next runs on one row, from the second such run on.
  private func noteSingleRow(
    _ result: QueryResult, _ query: @autoclosure () -> QueryExecution, of rows: SourceRows,
    joined: (SingleRowQuery.Lookup, SourceRows)? = nil
  ) throws {
    guard exchange(&hasSeenSingleRow, with: true) || ExecutionMode.current == .eager, case let query = query(),
      singleRow?.plan !== query.plan
    else { return }
    singleRow = plans.operators == nil ? try SingleRowQuery(query, result, of: rows, joined: joined) : nil
    mayTakeScalars = singleRow != nil
  }

  /// The result of a `select`.
  package func rows(_ frame: Frame) throws -> TableSnapshot { try QuerySource.rows(of: try eval(frame), at: span) }

  private func value(_ frame: Frame) throws -> Cell {
    guard frame.session.profile != nil else { return try run(frame, from: .missing) }
    return try frame.session.step(statement.isExec ? "exec" : "select") {
      let value = try run(frame, from: .missing)
      frame.session.profile?.add(rows: value.table?.snapshot.rowCount ?? value.vector?.count ?? 1)
      return value
    }
  }

  /// - Parameter table: what stands behind `from`, when that is known already.
  private func run(_ frame: Frame, from table: borrowing Cell) throws -> Cell {
    try frame.running(at: span) {
      guard isCompound, frame.statement == nil else { return try runClauses(frame, from: table) }
      var value = Cell.missing
      try frame.session.widenedColumns.rereading {
        value = try frame.inStatement(rereads: true) { try runClauses(frame, from: table) }
      }
      return value
    }
  }

  private func runClauses(_ frame: Frame, from table: borrowing Cell) throws -> Cell {
    try running {
      if commonTables.isEmpty { return try runOwnClauses(frame, from: table) }
      return try CommonTableNode.filling(commonTables, scope, frame) { try runOwnClauses(frame, from: table) }
    }
  }

  private func runOwnClauses(_ frame: Frame, from table: borrowing Cell) throws -> Cell {
    var (result, plan) = try result(frame, from: table)
    if statement.isDistinct, !frame.session.legacy.hasDistinctScalars { result.isScalar = false }
    try frame.session.checkCancellation()
    if plans.operators != nil, !plans.keepsInstants, result.spilled == nil { result.removeInstants() }
    result.names = plan.uniqueNames(result.names)
    if let rows = result.spilled { return Cell(object: SpilledResult(names: result.names, rows), kind: .resource) }
    if !others.isEmpty { try combine(&result, frame) }
    comparedColumns = result.comparedColumns
    return value(of: result)
  }

  /// - Precondition: the names of the columns differ.
  func value(of result: QueryResult) -> Cell {
    guard plans.use == .values, statement.hasOneItemOfGroups else {
      return QueryNode.value(result, result.names, isExec: statement.isExec)
    }
    let item: QueryResult = statement.onlyItem(of: result)
    return .table(item.table(item.names))
  }

  private func result(_ frame: Frame, from table: borrowing Cell) throws -> (QueryResult, QueryPlan) {
    if frame.statement?.rereads == true { return try resultAtOnce(frame, from: table) }
    return try frame.session.widenedColumns.rereading { try resultAtOnce(frame, from: table) }
  }

  private func resultAtOnce(_ frame: Frame, from table: borrowing Cell) throws -> (QueryResult, QueryPlan) {
    if needsPlanner, let source {
      let query = try OpenQuery(self, source, frame)
      // The instants are removed in memory.
      let addsColumns = !query.source.layout.instants.isEmpty && (statement.isDistinct || !statement.grouping.isEmpty)
      let result = try query.result(for: addsColumns ? .script : reader)
      if mayTakeScalars, let (rows, joined) = query.source.singleRowJoin {
        try noteSingleRow(result, query.shape, of: rows, joined: joined)
      }
      return (result, query.shape.plan)
    }
    switch try source?.open(plans, frame, from: table) ?? .rows(.none) {
    case .segments(let segments, let plan):
      if plans.outer?.isActive == true { return (try QueryExecution(plan, segments.rows(), frame).run(), plan) }
      let segments = TableTransaction.isRunning ? try segments.notingReads(plan, frame) : segments
      return (try SegmentExecution.result(plan, segments, frame, for: reader), plan)
    case .tracked(let table, let snapshot, let name):
      var rows = SourceRows(snapshot, of: table, name: name)
      let query = QueryExecution(try plans.plan(for: rows, frame.session), rows, frame)
      try query.filterSource()
      table.trackingTransaction?.noteRead(query.rows.parts[0], of: snapshot, in: table)
      rows.parts = query.rows.parts
      rows.rowCount = query.rows.rowCount
      rows.keyed = nil
      return (try QueryExecution.result(query.plan.ofFilteredRows, rows, frame, for: reader), query.plan)
    case .rows(let rows):
      let plan = try plans.plan(for: rows, frame.session)
      if plans.outer?.isActive == true { return (try QueryExecution(plan, rows, frame).run(), plan) }
      let result = try QueryExecution.result(plan, rows, frame, for: reader)
      if mayTakeScalars, rows.rowCount == 1 { try noteSingleRow(result, QueryExecution(plan, rows, frame), of: rows) }
      return (result, plan)
    }
  }

  /// - Parameter names: of the columns, each different from the others.
  static func value(_ result: QueryResult, _ names: [String], isExec: Bool) -> Cell {
    if let value = result.otherForm { return value.cell.copy() }
    return isExec ? execValue(result, names) : .table(result.table(names))
  }

  /// One column as a vector, or as a scalar when nothing but scalars were computed; several columns as a table.
  private static func execValue(_ result: QueryResult, _ names: [String]) -> Cell {
    guard result.columns.count == 1 else { return .table(result.table(names)) }
    if result.isScalar, result.columns[0].count == 1 { return result.columns[0].cell(at: 0) }
    return .vector(result.columns[0])
  }

  /// Applies `union` and its like to the own rows and those of the other queries.
  /// - Parameter branch: gives the rows of a query after `union`, given the columns so far; nil when it has to be
  ///   evaluated.
  /// - Precondition: the names of the columns differ.
  func combine(
    _ result: inout QueryResult, _ frame: Frame, branch: (Node, [Vector]) throws -> TableSnapshot? = { _, _ in nil }
  ) throws {
    result.isScalar = false
    result.otherForm = nil
    for (operation, query) in zip(statement.setOperations, others) {
      let known: TableSnapshot? =
        try operation.kind == .union && result.comparedColumns == nil ? branch(query, result.columns) : nil
      let rows: TableSnapshot = try known ?? QuerySource.rows(of: try query.eval(frame), at: query.span)
      var other: QueryResult = QueryResult(names: rows.names, columns: rows.columns)
      if known == nil { other.comparedColumns = (query as? QueryNode)?.comparedColumns }
      if plans.use == .values, other.columns.count != result.columns.count {
        result = statement.onlyItem(of: result)
        other = operation.query.onlyItem(of: other)
      }
      try operation.apply(to: &result, other, frame)
    }
  }
}

/// A table of `with`, or a subquery with names for its columns. Its query runs once.
package final class CommonTableNode: Node {
  let name: String
  package let query: Node
  /// How often it was lowered as a table.
  var uses = 0
  /// Whether its query runs where it is read, as a subquery after `from` does: for a table that is read in one place.
  var isInline = false
  /// The tables of `with` that an inline query sees; nil for those of the place where it is read.
  private(set) var visibleTables: [String: Node]?
  private let columns: [String]
  private var table: TableSnapshot?
  /// The unfinished runs of its statement. A recursive function has several, each with its own rows.
  private var runCount: Int = 0
  /// The time-series rows of the running statement, where they wait for the conditions of their readers.
  private(set) var unread: (any UnreadRows)?
  /// The tables of `with` up to this one, as they are written; empty for a subquery.
  var definitions: [CommonTable] = []
  /// The first query on time-series tables from which its rows come; nil for none.
  var seriesOrigin: SelectStatement?

  /// Whether it has several readers, and a second run of its query could give other rows.
  var mustRunOnce: Bool = false

  /// Its query, if that reads only time-series tables and names the columns.
  var seriesQuery: SelectStatement? {
    guard columns.isEmpty, !mustRunOnce, seriesOrigin != nil, let node = query as? TimeSeriesQueryNode else {
      return nil
    }
    return node.readsOrdinaryTables || node.query.isExec ? nil : node.query
  }

  init(_ name: String, _ query: Node, columns: [String], span: SourceSpan) {
    self.name = name
    self.query = query
    self.columns = columns
    super.init(span: span)
  }

  /// Gives the tables their rows, adds them to the scope, and runs the query that reads them.
  static func filling(
    _ tables: [CommonTableNode], _ scope: Scope, _ frame: Frame, _ body: () throws -> Cell
  ) throws -> Cell {
    // A snapshot keeps files on disk, so it ends with its statement.
    let earlier: [(unread: (any UnreadRows)?, rows: TableSnapshot?)] = tables.map { ($0.unread, $0.table) }
    for table in tables { table.runCount += 1 }
    defer {
      for (table, before) in zip(tables, earlier) {
        table.runCount -= 1
        table.unread = before.unread
        if table.runCount > 0 { table.table = before.rows }
      }
    }
    for table in tables {
      try table.fill(frame, seeing: scope.commonTables)
      scope.commonTables[table.name] = table
    }
    return try body()
  }

  private func fill(_ frame: Frame, seeing tables: [String: Node]) throws {
    unread = mustRunOnce ? nil : try (query as? TimeSeriesQueryNode)?.unreadRows(frame, naming: names)
    if isInline { visibleTables = tables } else { table = unread == nil ? try rows(frame) : nil }
  }

  /// The names of the columns, given those of the query.
  package func names(for own: [String]) throws -> [String] {
    guard !columns.isEmpty else { return own }
    if own.contains(where: InstantColumn.isName) {
      let shown = own.indices.filter { !InstantColumn.isName(own[$0]) }
      var renamed = own
      for (index, name) in zip(shown, try names(for: shown.map { own[$0] })) { renamed[index] = name }
      for (column, instants) in InstantColumn.pairs(among: own) {
        renamed[instants] = InstantColumn.name(for: renamed[column])
      }
      return renamed
    }
    guard columns.count == own.count else {
      throw ScriptError(.shape, "\(columns.count) names for the \(own.count) columns of `\(name)`", at: span)
    }
    let repeated = zip(columns, ColumnNames.unique(columns)).first { $0 != $1 }
    if let repeated { throw ScriptError(.name, "`\(name)` has two columns called `\(repeated.0)`", at: span) }
    return columns
  }

  private func rows(_ frame: Frame) throws -> TableSnapshot {
    let value: Cell
    if let visibleTables, let select = query as? QueryNode {
      value = try select.running(seeing: visibleTables) { try select.eval(frame) }
    } else {
      value = try query.eval(frame)
    }
    let snapshot = try QuerySource.rows(of: value, at: query.span)
    return columns.isEmpty ? snapshot : try TableSnapshot(names: names(for: snapshot.names), columns: snapshot.columns)
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let value = try withInstants(frame)
    guard let rows = value.table?.snapshot, rows.names.contains(where: InstantColumn.isName) else { return value }
    var shown = QueryResult(names: rows.names, columns: rows.columns)
    shown.removeInstants()
    return .table(shown.table(shown.names))
  }

  /// The table as the source of a query, which hides each `InstantColumn`.
  func withInstants(_ frame: Frame) throws -> Cell {
    if let rows = try unread?.readableRows() { return .table(Table(rows)) }
    if isInline { return .table(Table(try rows(frame))) }
    guard let table else { throw ScriptError(.name, "the table `\(name)` is not there yet", at: span) }
    return .table(Table(table))
  }
}

/// `*` as an argument: a value for every row, none of them null, for `count(*)`.
final class EveryRowNode: Node {
  /// Any column: it says how many rows there are.
  let column: Node

  init(_ column: Node, span: SourceSpan) {
    self.column = column
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let rows = try column.eval(frame)
    do { return .vector(try Vector.repeating(.bool(true), count: rows.vector?.count ?? 1)) } catch {
      throw placed(error)
    }
  }
}

/// An argument of `f(x) filter (where c)`: of a value for each row those whose condition holds.
final class FilteredRowsNode: Node {
  let value: Node
  let condition: Node

  init(_ value: Node, where condition: Node, span: SourceSpan) {
    self.value = value
    self.condition = condition
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try value.eval(frame)
    guard let rows = value.vector else { return value }
    let chosen = try condition.eval(frame)
    do {
      guard case .positions(let positions) = try SelectionVector(chosen, count: rows.count) else { return value }
      return .vector(try rows.gather(positions))
    } catch { throw placed(error) }
  }
}

extension Scope {
  /// The table of `with` called `name` around this scope.
  func commonTable(_ name: String) -> CommonTableNode? { commonTableNode(name) as? CommonTableNode }
}
