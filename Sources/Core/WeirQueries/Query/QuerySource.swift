import WeirRuntime
import WeirSyntax
import WeirTables

/// The lowered source of a query: a table or a join.
package indirect enum QuerySource {
  /// - Parameter name: the alias, or the name of the variable: what may stand before a column's name.
  case table(Node, name: String?)
  case join(JoinSource)

  /// The opened source of a query.
  enum Opened {
    case rows(SourceRows)
    /// A table of which a transaction has to know the rows that the query selects.
    case tracked(Table, TableSnapshot, name: String?)
    /// Partitions, with the plan of the query for their columns.
    case segments(SegmentSource, QueryPlan)
  }

  /// All rows, in the order in which the joins are written.
  /// - Parameter first: the rows that an `update` or `delete` has locked. They stand for the first table, so that the
  ///   first part of the result has their numbers.
  func rows(_ frame: Frame, first: SourceRows? = nil) throws -> SourceRows {
    let source = try OpenSource.open(self, first: first, frame)
    if let rows = try source.probedRows(frame) { return rows }
    do {
      let plan = try LogicalPlan(source, frame).rewritten(where: [], reading: nil, frame)
      return try PlanExecution(frame).rows(plan).sourceRows(source.layout, in: .rows, frame)
    } catch { throw ScriptError(error, at: source.span) }
  }

  /// Opens the one table of a query that needs no planner.
  /// - Parameters:
  ///   - plans: of the query; its conditions can exclude partitions.
  ///   - table: the evaluated table, when it is known already.
  func open(_ plans: QueryPlans, _ frame: Frame, from table: borrowing Cell) throws -> Opened {
    guard case .table(let node, let name) = self else { preconditionFailure("a join needs the planner") }
    guard let profile = frame.session.profile else { return try QuerySource.open(node, name, plans, frame, table) }
    return try profile.run(QuerySource.stepName(name)) {
      let opened = try QuerySource.open(node, name, plans, frame, table)
      switch opened {
      case .rows(let rows): profile.add(rows: rows.rowCount)
      case .tracked(_, let snapshot, _): profile.add(rows: snapshot.rowCount)
      case .segments(let segments, _): segments.describe(in: profile)
      }
      return opened
    }
  }

  static func stepName(_ table: String?) -> String { "from \(table ?? "a table")" }

  private static func open(
    _ node: Node, _ name: String?, _ plans: QueryPlans, _ frame: Frame, _ table: borrowing Cell
  ) throws -> Opened {
    var value = table.isMissing ? try frame.table(node) : table.copy()
    do {
      if let files = try TextAsTable.table(of: value, name: name, for: plans, frame) { value = files }
      guard let view = try frame.partitions(of: value) else {
        plans.forgetDayMatches()
        if let table = value.table, table.trackingTransaction != nil, plans.outer?.isActive != true {
          try table.prepare(for: frame.session)
          return .tracked(table, try frame.unnotedSnapshot(of: table), name: name)
        }
        if let table = try frame.unreadRows(of: value) {
          let shape = SourceRows(table.shape, name: name)
          let query = QueryExecution(try plans.plan(for: shape, frame.session), shape, frame)
          return .rows(try table.rows(for: query, name: name))
        }
        return .rows(try rows(value, name, at: node.span, frame))
      }
      let shape = SourceRows(view.shape, name: name)
      try plans.findDayMatches(view.dayColumns, of: shape, frame)
      let plan = try plans.plan(for: shape, frame.session, isPartitioned: true)
      return .segments(try SegmentSource(view, name: name, QueryExecution(plan, shape, frame)), plan)
    } catch { throw ScriptError(error, at: node.span) }
  }

  static func rows(
    _ value: borrowing Cell, _ name: String?, at span: SourceSpan, _ frame: Frame
  ) throws -> SourceRows {
    if let rows = try frame.readableRows(of: value) { return SourceRows(rows, name: name) }
    guard let table = value.table else { throw noTable(value, at: span) }
    try table.prepare(for: frame.session)
    let snapshot: TableSnapshot = try frame.snapshot(of: table)
    var rows: SourceRows = SourceRows(snapshot, of: table, name: name)
    rows.addAliases(of: snapshot)
    return rows
  }

  /// The table whose rows come first in a join.
  private var first: Node {
    switch self {
    case .table(let node, _): node
    case .join(let join): join.left.first
    }
  }

  /// - Throws: `.value` when the rows of the source are not those of `table` first: what is found could not be told to
  ///   belong to its rows.
  func requireFirst(_ table: borrowing Cell, of statement: String, _ frame: Frame) throws {
    let value = try frame.table(first)
    let isSame =
      table.table.map { $0 === value.table } ?? (value.segmentedTable.map { $0 === table.segmentedTable } ?? false)
    guard isSame else {
      throw ScriptError(
        .value, "the first table of the join must be the one that `\(statement)` changes", at: first.span,
        hint: "join the tables: `from ej(t, u, `column)`, where `t` is the one that changes")
    }
  }

  /// - Throws: `.unsupported` for a join by which no rows are deleted.
  func requireEqualOrLeftJoin() throws {
    guard case .join(let join) = self else { return }
    guard join.method == .equal || join.method == .left else {
      throw ScriptError(.unsupported, "`delete` finds rows by ej and lj only", at: join.span)
    }
    try join.left.requireEqualOrLeftJoin()
  }

  /// - Throws: `.type` for what is no table.
  package static func snapshot(_ value: borrowing Cell, at span: SourceSpan) throws -> TableSnapshot {
    do {
      if let table = value.table { return try table.snapshotForQuery() }
      if let rows = try value.readableRows() { return rows }
      if let segmented = value.segmentedTable {
        return try SegmentSource(try segmented.partitions(), name: nil).rows().table().snapshot
      }
    } catch { throw ScriptError(error, at: span) }
    throw noTable(value, at: span)
  }

  /// What a query gives, as a table: `exec` gives a vector or a scalar.
  static func rows(of value: borrowing Cell, at span: SourceSpan) throws -> TableSnapshot {
    if value.table != nil { return try snapshot(value, at: span) }
    return try TableSnapshot(names: ["value"], columns: [value.vector ?? Vector.repeating(value, count: 1)])
  }

  private static func noTable(_ value: borrowing Cell, at span: SourceSpan) -> ScriptError {
    ScriptError(
      .type, "a query needs a table, got \(ValueDescription.short(value))", at: span, hint: TextAsTable.hint(value))
  }
}

/// A join after `from`, or a call of a join's function.
package final class JoinSource {
  /// How rows of the two sides are told to belong together.
  enum Condition {
    case none
    /// The parts of a condition that `and` joins.
    case on([JoinFilter])
    /// Columns that both sides have; nil for all of these.
    case using([String]?)
    /// The arguments of a join's function: names of columns as they are evaluated, filters as they are written.
    case columns(left: Node?, right: Node?, leftFilter: JoinFilter?, rightFilter: JoinFilter?)
  }

  /// The additional arguments of a window join.
  package struct Window {
    let range: Node
    let aggregates: Aggregates
    package let columns: Node
    package let rightColumns: Node?
    /// The scope of the function that the aggregates stand in.
    let scope: Scope
  }

  enum Aggregates {
    case items([SelectItem])
    /// Metacode, or a tuple of it, in a variable.
    case value(Node)
  }

  package let method: JoinMethod
  package let left: QuerySource
  package let right: QuerySource
  let condition: Condition
  package let window: Window?
  package let alias: String?
  package let span: SourceSpan

  init(
    _ method: JoinMethod, _ left: QuerySource, _ right: QuerySource, _ condition: Condition, window: Window? = nil,
    alias: String? = nil, span: SourceSpan
  ) {
    self.method = method
    self.left = left
    self.right = right
    self.condition = condition
    self.window = window
    self.alias = alias
    self.span = span
  }

  /// Whether the keys are shown once, with the values of the side that has them.
  var mergesKeys: Bool {
    guard case .using = condition else { return false }
    return method == .right || method == .full
  }

  /// Whether the same columns are matched in every run on the same tables.
  var hasFixedKeys: Bool {
    guard case .columns(let names, let rightNames, _, _) = condition else { return true }
    return [names, rightNames].allSatisfy { $0 == nil || $0 is ConstantNode }
  }

  /// Whether the window of a left row begins at the left row before it, as `0:0` does.
  package func readsEarlierLeftRows(_ frame: Frame) throws -> Bool {
    guard let ends = try window?.range.eval(frame).pair?.elements, ends.type != .duration else { return false }
    return try ends.cell(at: 0).asInt64() == 0 && ends.cell(at: 1).asInt64() == 0
  }

  /// The columns of the join, from sides without rows.
  package func layout(
    _ left: SourceRows, _ right: SourceRows, _ terms: JoinTerms, _ frame: Frame
  ) throws -> SourceRows {
    guard window == nil, !mergesKeys else { return try joined(left, right, terms, frame).withoutRows }
    var result = TableJoin(method: method, left: left, right: right, keys: terms.keys, session: frame.session)
      .rows(of: .none)
    if let alias { result.qualify(alias) }
    return result
  }

  /// The rows of both sides that belong together.
  func joined(_ left: SourceRows, _ right: SourceRows, _ terms: JoinTerms, _ frame: Frame) throws -> SourceRows {
    var join = TableJoin(
      method: method == .equal && terms.isEmpty ? .cross : method, left: left, right: right, keys: terms.keys,
      session: frame.session)
    var result: SourceRows
    if let window {
      result = try WindowJoinExecution(window, join, frame, window.scope).rows(at: span)
    } else {
      try join.checkKeys(at: span)
      join.leftMask = try JoinSource.mask(terms.left, of: left, frame)
      join.rightMask = try JoinSource.mask(terms.right, of: right, frame)
      for key in terms.computedKeys {
        if let first = try key.left.column(of: left, frame), let second = try key.right.column(of: right, frame) {
          join.computedKeys.append((first, second))
        } else {
          join.pairConditions.append(key.whole)
        }
      }
      join.pairConditions += terms.pairs
      result = try join.explainedRows(frame)
      if mergesKeys { try result.mergeKeys(join.keys.map { ($0.left, $0.right + left.columns.count) }) }
    }
    if let alias { result.qualify(alias) }
    return result
  }

  private static func mask(_ filters: [JoinFilter], of side: SourceRows, _ frame: Frame) throws -> [Bool]? {
    try filters.reduce(nil) { (before: [Bool]?, filter) in
      let mask = try filter.mask(of: side, frame)
      return before.map { zip($0, mask).map { $0 && $1 } } ?? mask
    }
  }
}
