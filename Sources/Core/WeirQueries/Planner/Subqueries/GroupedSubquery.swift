import WeirRuntime
import WeirSyntax
import WeirTables

/// The answers of a correlated aggregate for all its keys. Its table need not fit into memory, because a `group by`
/// computes them:
///
///     select avg(price) from trades where sym = quotes.sym    // runs once, as
///     select avg(price) from trades group by sym
final class GroupedSubquery {
  /// The column of the outer query that each key is compared with.
  private var outerColumns: [Int] = []
  private var keys: [Vector] = []
  private let values: Vector
  /// The result for no rows.
  private let empty: EmbeddedValue

  /// Nil for a subquery of another form, and for one that fails.
  static func of(_ query: Node, _ outer: OuterRow, _ frame: Frame) throws -> GroupedSubquery? {
    guard frame.session.plansQueries, let node = query as? QueryNode, node.canBeJoined, node.isOneValue,
      !node.statement.isMap
    else { return nil }
    // This query is no step of the query around.
    let attempt = frame.session.attempt.take()
    defer { frame.session.attempt = attempt }
    return try outer.withoutRow(frame) { try node.running { try GroupedSubquery(node, outer, frame) } } ?? nil
  }

  private init?(_ node: QueryNode, _ outer: OuterRow, _ frame: Frame) throws {
    guard let source = node.source else { return nil }
    let query = try OpenQuery(node, source, frame)
    let (shape, first) = (query.shape, query.source.layout.columns.count)
    guard try shape.properties.isRepeatable(shape), try AggregateUse.of(shape)?.areOperandsRowwise(frame) == true,
      try MergePlan.of(shape)?.hasConstants != true,
      case let split = try SplitConditions(shape.plan.termsJoiningOuter, frame),
      split.movedCount == node.statement.conditions.count, !split.hasFailed
    else { return nil }
    var statement = node.statement
    statement.conditions = []
    var clause = GroupingClause(kind: .group, keys: [], span: node.span)
    for predicate in split.predicates {
      guard let term = predicate.term else { return nil }
      if predicate.reads(only: 0..<first) {
        statement.conditions.append(term.expression)
        continue
      }
      guard let (left, right) = term.sides,
        case let (own, other) = left.bound.columns.allSatisfy({ $0 < first }) ? (left, right) : (right, left),
        own.bound.columns.allSatisfy({ $0 < first }), let column = other.bound.node as? ColumnNode,
        column.index >= first
      else { return nil }
      outerColumns.append(column.index - first)
      let name = Identifier("key \(clause.keys.count)", span: node.span)
      clause.keys.append(SelectItem(expression: own.expression, aliases: [name], span: node.span))
    }
    guard !clause.keys.isEmpty else { return nil }
    statement.grouping = [clause]
    statement.isExec = false
    statement.isDistinct = false
    var words = NameCollector()
    words.visit(statement)
    let grouped = QueryNode(
      statement, source: source, scope: node.scope, words: words, commonTables: [], others: [], outer: outer)
    grouped.plans.operators = node.plans.operators
    let columns = try grouped.rows(frame).columns
    guard columns.count == clause.keys.count + 1,
      !columns.contains(where: \.storage.isNested),
      let none = try query.execution(over: query.source.layout, conditionsFrom: split.movedCount).run().columns.first,
      none.count == 1
    else { return nil }
    keys = columns.dropLast()
    // A query by itself counts the rows of a table on disk as LONG. The layout of a subquery says less: it has the
    // types of the first query of a union, which a later one may widen.
    let found = columns[keys.count]
    let isTable: Bool = if case .subquery = query.source.kind { false } else { true }
    values = try isTable && found.type == .long && none.type == .int ? found.cast(to: .int) : found
    let isWidened: Bool = none.isNull(at: 0) && values.type != .void
    empty = EmbeddedValue(try (isWidened ? values.gather([-1]) : none).cell(at: 0))
  }

  /// The answer for each group of a run; nil when equal keys are not those that `=` finds.
  func values(for run: CorrelatedRun) throws -> Vector? {
    var both: [Vector] = []
    for (key, index) in zip(keys, outerColumns) {
      try run.outer.require(index, at: run.span)
      guard let column = run.columns[index], !column.storage.isNested, !column.type.isFloating,
        column.type == key.type && column.scale == key.scale || column.type.isLiteral && key.type.isLiteral,
        JoinKeys.agreeWithEquality(key, column),
        !key.hasNull || run.frame.session.configured(.equal) == .equal
      else { return nil }
      both.append(try JoinKeys.stacked(key, try column.gather(run.groups.firstRows)))
    }
    let grouping = try RowGrouping.make(keys: both, threads: run.groups.threads)
    let positions = try (values.count..<grouping.rowCount).mapRows {
      min(grouping.firstRows[Int(grouping.ids.pointer(Int32.self)[$0])], values.count)
    }
    return try (positions.contains(values.count) ? CorrelatedRun.appending(empty.cell, to: values) : values)
      .gather(positions)
  }
}

extension QueryNode {
  private static let oneValueClauses: ClauseSet = [.surrounding, .conditions, .distinct, .having, .order, .map]

  /// Whether it has one item, and neither groups nor a limit.
  var isOneValue: Bool {
    statement.items.count == 1 && statement.hasOnly(Self.oneValueClauses)
  }
}
