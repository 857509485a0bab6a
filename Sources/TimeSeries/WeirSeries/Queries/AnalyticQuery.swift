import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A query with `f(x) over (…)` among its items or in `order by`. It runs in two steps:
///
/// 1. The same query without these calls gives the rows, groups or windows, and the *operands*: the largest parts of
///    the expressions that read the source and have no `over`.
/// 2. The expressions are bound to that result, where each call is a further column (`AnalyticCall`).
///
/// Without groups, the functions and vectors of the script belong to the second step too. There a function that turns
/// out to be an aggregate gives its value to each row, whereas it would reduce the first step to one row.
final class AnalyticQuery {
  private let statement: SelectStatement
  private let source: SeriesSource
  private let run: QueryRun
  private var context: QueryContext { run.context }
  private let names: SeriesNames
  private var operands: [(key: ExpressionKey, expression: Expression)] = []

  init(_ statement: SelectStatement, _ source: SeriesSource, _ run: QueryRun) {
    self.statement = statement
    self.source = source
    self.run = run
    names = SeriesNames(source, run.context)
  }

  /// The rows before `distinct`, `order by` and limits.
  func result() throws -> SeriesResult {
    let hidden = OrderClause(statement, source, context).expressions
    let keys = statement.partition.map { statement.meaning(of: $0, source).expression }
    for expression in statement.items.map(\.expression).filter(isOfSecondStep) + hidden { try collect(expression) }
    for key in keys { add(key) }
    let (rows, known) = try innerResult()
    let scope = AnalyticScope(rows.batch(now: context.now), known, of: source, context)
    var result = rows
    let binder = context.binder(scope)
    scope.partitionKeys = try keys.map { try binder.bindKeepingKind($0).values(scope.batch) }
    result.columns.removeLast(result.hiddenCount)
    result.values.removeLast(result.hiddenCount)
    result.hiddenCount = hidden.count
    for (number, item) in statement.items.enumerated() where isOfSecondStep(item.expression) {
      guard let index = result.columns.index(of: Self.name(ofItem: number)) else { continue }
      let bound = try binder.bindKeepingKind(item.expression)
      result.columns[index] = SeriesColumn(name: context.name(of: item), type: bound.type)
      result.values[index] = try bound.values(scope.batch)
      result.untypedColumns.remove(index)
    }
    for (column, values) in zip(result.columns, result.values) { scope.items[column.name] = (values, column.type) }
    for expression in hidden {
      let bound = try binder.bindKeepingKind(expression)
      result.columns.append(SeriesColumn(name: "", type: bound.type))
      result.values.append(try bound.values(scope.batch))
    }
    if statement.partitionLimit == nil, statement.limit != nil {
      result.partitions =
        try keys.isEmpty
        ? [Int](repeating: 0, count: result.count) : RowGrouping.make(seriesKeys: scope.partitionKeys).groups
    }
    return result
  }

  private static func name(ofItem number: Int) -> String { TimeSeriesRows.computedPrefix + "item \(number)" }

  /// The result of the first step, and the column of each operand. Each item keeps its position, which
  /// `group by 1` refers to. The operands that are no items are hidden columns.
  private func innerResult() throws -> (SeriesResult, [ExpressionKey: VectorExpression]) {
    var inner = statement
    inner.order = []
    inner.limit = nil
    inner.top = nil
    inner.isDistinct = false
    for (number, item) in statement.items.enumerated() where isOfSecondStep(item.expression) {
      let name = Identifier(Self.name(ofItem: number), span: item.span, isQuoted: true)
      inner.items[number] = SelectItem(expression: Expression(.constant(.null)), aliases: [name], span: item.span)
    }
    // `fill(value, …)` has one value for an aggregate that is both an item and an operand.
    let hasWildcard = statement.items.contains(where: \.expression.isWildcard)
    let items = hasWildcard ? [] : statement.items.map { names.key(of: $0.expression) }
    let added = operands.filter { !items.contains($0.key) }
    inner.items += added.map { _, operand in
      let name = Identifier(TimeSeriesRows.computedPrefix + "operand", span: operand.span, isQuoted: true)
      return SelectItem(expression: operand, aliases: [name], span: operand.span)
    }
    var result = try run.unorderedRows(inner, of: source)
    result.hiddenCount = added.count
    var known: [ExpressionKey: VectorExpression] = [:]
    for operand in operands {
      guard let index = items.firstIndex(of: operand.key) else { continue }
      known[operand.key] = .column(index, result.columns[index].type)
    }
    for (index, operand) in zip(result.columns.indices.suffix(added.count), added) {
      known[operand.key] = .column(index, result.columns[index].type)
    }
    return (result, known)
  }

  // MARK: Operands

  private func isOfSecondStep(_ expression: Expression) -> Bool {
    if expression.hasOver { return true }
    guard statement.grouping.isEmpty, statement.window == nil, statement.partition.isEmpty, statement.range.isEmpty
    else { return false }
    var isFound = false
    expression.forEachPart { part in
      if part.isQuery { return false }
      if case .binary = part.kind, let test = QuantifiedComparison(part) {
        isFound = isFound || self.isOfSecondStep(test.operands[0])
        return false
      }
      if case .name(let name) = part.kind, self.context.variables[name.text]?.cell.vector != nil, !self.isColumn(part) {
        isFound = true
      }
      isFound = isFound || part.isScript
      return !isFound
    }
    return isFound
  }

  private func add(_ operand: Expression) {
    let key = names.key(of: operand)
    if !operands.contains(where: { $0.key == key }) { operands.append((key, operand)) }
  }

  private func collect(_ expression: Expression) throws {
    try expression.forEachPart { try !take($0) }
  }

  /// - Returns: false where the operands are among the parts of the expression.
  private func take(_ part: Expression) throws -> Bool {
    switch part.kind {
    case .over(let call, let clause):
      for operand in AnalyticCall.operands(of: call, clause) where operand.distinctOperand == nil {
        try collect(operand)
      }
      return true
    case .select, .exists, .quantified:
      // A subquery may name columns of this query after their table.
      part.forEachPart { inner in
        if case .member = inner.kind, self.isColumn(inner) { self.add(inner) }
        return true
      }
      return true
    case .tuple, .vector, .pair, .named, .partial, .template, .star: return false
    case .lambda(let function) where function.jsonMember == nil: return false
    default:
      guard !isOfSecondStep(part) else { return false }
      guard
        try part.contains({ self.isColumn($0) }) || part.callsVolatile
          || context.namesAggregate(part)
      else { return false }
      add(part)
      return true
    }
  }

  /// Whether an expression names a column of the source, a key of `partition by`, or a word such as `_wstart`.
  private func isColumn(_ part: Expression) -> Bool {
    guard let name = part.tableName else { return false }
    let (word, table) = (name.last, name.qualifiers.first?.text)
    if table == nil {
      if PseudoColumns.contains(word.text), context.variables[word.text] == nil { return true }
      if statement.partition.contains(where: { $0.aliases.first?.seriesText == word.seriesText }) { return true }
    }
    // The first step reports a name that several tables have.
    do { return try RowScope(source, hasWindow: false).column(word, of: table) != nil } catch { return true }
  }
}

/// The names of the second step of an `AnalyticQuery`. A call with `over` is computed when it is bound.
final class AnalyticScope: ExpressionScope {
  /// The result of the first step, followed by the values of the calls.
  private(set) var batch: RowBatch
  /// The values of the query's own `partition by`. No window reaches beyond such a partition.
  var partitionKeys: [Vector] = []
  /// The finished items by their names, for the expressions of `order by`.
  var items: [String: (values: Vector, type: DataType)] = [:]
  let columnNames: [String]
  /// The operands and calls.
  private var known: [ExpressionKey: VectorExpression]
  private let names: SeriesNames
  private let context: QueryContext

  init(
    _ batch: RowBatch, _ operands: [ExpressionKey: VectorExpression], of source: SeriesSource, _ context: QueryContext
  ) {
    self.batch = batch
    known = operands
    columnNames = source.columns.map(\.name)
    names = SeriesNames(source, context)
    self.context = context
  }

  func whole(_ expression: Expression) throws -> VectorExpression? {
    let key = names.key(of: expression)
    if let column = known[key] { return column }
    guard case .over(let call, let clause) = expression.kind else { return nil }
    let (values, type) = try AnalyticCall(call, clause, at: expression.span, self, context).values()
    return add(values, type, as: key)
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if let table { return known[names.key(of: Expression(.member(Expression(.name(Name(table))), .name(name))))] }
    let key = names.key(of: Expression(name.isQuoted ? .quotedColumn(name.text) : .name(Name(name.text))))
    return known[key] ?? items[name.seriesText].map { add($0.values, $0.type, as: key) }
  }

  func column(ofVariable values: Vector) throws -> VectorExpression? {
    guard values.count == batch.count, !values.storage.isNested,
      let type = DataType(values.type, scale: values.scale, context.clock.precision)
    else { return nil }
    batch.columns.append(try context.clock.received(values, type))
    return .column(batch.columns.count - 1, type)
  }

  private func add(_ values: Vector, _ type: DataType, as key: ExpressionKey) -> VectorExpression {
    let column = VectorExpression.column(batch.columns.count, type)
    batch.columns.append(values)
    known[key] = column
    return column
  }
}

extension SelectStatement {
  /// Whether an item or a key of `order by` has a call with `over`.
  var hasOver: Bool { items.contains(where: \.expression.hasOver) || order.contains(where: \.expression.hasOver) }

  /// Whether it uses `over` as only ordinary queries do: beside an aggregate of all rows, which each row gets, beside a
  /// function such as `mavg`, which would leave rows out in this dialect, or with a distance that only scripts have.
  func hasOrdinaryOver(isAggregate: (String) -> Bool) -> Bool {
    guard hasOver else { return false }
    var pending: [Expression] = computedExpressions
    var called: [String] = []
    while let expression = pending.popLast() {
      var found: [Expression] = []
      expression.forEachPart { (part: Expression) -> Bool in
        if part.isQuery { return false }
        if case .binary = part.kind, let test = QuantifiedComparison(part), !test.mayBeFunction {
          pending += test.operands + [test.list]
          return false
        }
        found.append(part)
        if case .over = part.kind { return false }
        return true
      }
      for part in found {
        switch part.kind {
        case .over(let call, let clause):
          if let frame = clause.frame, frame.unit == .range, frame.start.isOrdinary || frame.end.isOrdinary {
            return true
          }
          pending += AnalyticCall.operands(of: call, clause)
        case .call(let function, _):
          if let name = function.seriesName { called.append(name.text) }
        default: break
        }
      }
    }
    guard grouping.isEmpty else { return false }
    for name in called {
      let own = name.lowercased()
      if AggregateFunction.names.contains(own) { return true }
      if !QueryClauses.isKnown(own) || SequenceFunction.names.contains(own), isAggregate(name) { return true }
    }
    return false
  }
}

extension WindowFrame.Bound {
  /// Whether its distance is computed, or is in months (`M`), business days (`B`) or the days of a trading calendar.
  fileprivate var isOrdinary: Bool {
    switch self {
    case .unboundedPreceding, .currentRow, .unboundedFollowing: return false
    case .preceding(let distance), .following(let distance):
      switch distance.kind {
      case .constant(.duration(let length)): return length.unit == "M" || length.unit == "B" || length.unit.count == 4
      case .constant, .name: return false
      default: return true
      }
    }
  }
}

extension Expression {
  /// Whether it has a call with `over`, outside of subqueries.
  var hasOver: Bool {
    guard !isOwn else { return false }
    var isFound = false
    forEachPart { part in
      if case .over = part.kind { isFound = true }
      return !isFound && !part.isQuery
    }
    return isFound
  }
}
