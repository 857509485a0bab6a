import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesSite {
  /// Binds a query over one table, and describes it for a translator. Windows other than intervals and sessions are
  /// left out.
  package func plan(
    of query: SelectStatement, over table: QualifiedName, _ variables: CapturedVariables, in session: SessionContext
  ) throws -> AggregationPlan {
    let alias = query.source?.alias?.seriesText
    let source = try lock.withLock { try streamSource(table, alias: alias, at: table.span, in: session) }
    let context = lock.withLock { QueryContext(self, session, variables, source.precision) }
    let binding = try QueryBinding(query, source, context)
    let columns = source.columns.map { SeriesColumn(name: $0.name, type: $0.type) }
    let empty = try columns.map { try Vector.empty($0.type.element(source.precision)) }
    var plan = AggregationPlan(shape: try TableSnapshot(names: columns.map(\.name), columns: empty)) {
      try binding.meaning(of: $0, isOfGroup: $1)
    } members: { list in
      guard list.listed.allSatisfy(\.isFoldable) else { return nil }
      let members = try list.listed.flatMap { try binding.binder.members($0) }
      return members.allSatisfy(\.isConstant) ? try members.map(binding.literal) : nil
    }
    let written = (query.partition + query.grouping.flatMap(\.keys) + query.items).map(\.expression)
    plan.keys = binding.keys.compactMap { key in written.first(where: key.isRepeated) }
    plan.items = query.items.map { (context.name(of: $0), $0.expression) }
    (plan.conditions, plan.window) = (query.conditions, try binding.describedWindow())
    var series = AggregationPlan.Series(zone: context.clock.zone, tagColumns: source.valueCount..<columns.count) {
      try columns[$1].fitting($0, context.clock)
    }
    if case .table(let table) = source.kind { series.tableName = table.name }
    series.keyColumns = [columns.count - 1] + (source.hasSecondKey ? [1] : [])
    plan.series = series
    plan.run = { try binding.result(over: $0, columns) }
    return plan
  }

  /// The identities of the streams that exist, oldest first.
  package var streamIdentities: [AnyObject] { lock.withLock { streams } }

  /// The database and name of the super table of a child table; nil for any other name.
  package func superTable(of child: QualifiedName, in session: SessionContext) -> QualifiedName? {
    lock.withLock {
      guard case .table(let table)? = try? tableOrFamily(child, in: session), let family = table.family else {
        return nil
      }
      let parts = [family.database.name, family.name].map { Identifier($0, span: child.span, isQuoted: true) }
      return QualifiedName(parts: parts)
    }
  }
}

extension QueryBinding {
  /// The result of the query for other rows than those of its table.
  fileprivate func result(over rows: TableSnapshot, _ columns: [SeriesColumn]) throws -> [Vector] {
    let values: [Vector] = try columns.indices.map { try columns[$0].values(of: rows.columns[$0], source.precision) }
    let other = SeriesSource(source.columns, values, count: rows.rowCount, source.precision)
    var (own, query) = (context, statement)
    own.moment = StreamMoment(rows: { other })
    query.source = TableSource(.table(Expression(.name(Name("%%trows")))), span: query.span)
    let run = QueryRun(context: own)
    let result: SeriesResult = try own.caller?.whileLearning { try run.run(query) } ?? run.run(query)
    return try result.table(own.clock).snapshot.columns
  }

  fileprivate func describedWindow() throws -> AggregationPlan.Window? {
    var bare = statement
    (bare.items, bare.fill, bare.having) = ([], nil, nil)
    switch try QueryBinding(bare, source, context).windowed().program.rule {
    case .interval(let rule) where rule.length.isCalendar: return .calendar
    case .interval(let rule): return .interval(size: rule.length.ticks, step: rule.step.ticks, offset: rule.offset)
    case .session(let gap): return .session(gap: gap)
    default: return nil
    }
  }

  fileprivate func meaning(of expression: Expression, isOfGroup: Bool) throws -> AggregationPlan.Meaning {
    if isOfGroup, let key = keys.firstIndex(where: { $0.isNamed(by: expression) }) { return .key(key) }
    switch expression.kind {
    case .call(let function, let arguments): return .call(function.seriesLabel, arguments.operands)
    case .infix(let left, let function, let right): return .call(function.seriesLabel, [left, right])
    case .name(let name) where isOfGroup && statement.window != nil:
      guard let word = WindowWord(name.text) else { break }
      return word == .start ? .windowStart : word == .end ? .windowEnd : .windowDuration
    default: break
    }
    // A node that does not bind over rows names values of groups, which the caller finds among its operands.
    guard expression.isFoldable, let bound = try? binder.bind(expression) else { return .operation }
    return try bound.column.map { .column($0) } ?? (bound.isConstant ? .constant(literal(bound)) : .operation)
  }

  fileprivate func literal(_ constant: VectorExpression) throws -> AggregationPlan.Literal {
    let value: AggregationPlan.Literal.Value =
      switch try constant.scalar(now: context.now) {
      case .integer(let number): .integer(number)
      case .real(let number): .real(number)
      case .text(let text): .text(text)
      case .null, .decimal: .null
      }
    return AggregationPlan.Literal(value, constant.type.element(source.precision))
  }
}

extension Expression {
  /// Whether it calls no function, and does not read the clock.
  fileprivate var isFoldable: Bool {
    calledFunctions.isEmpty && !contains { ["now", "today"].contains($0.seriesName?.seriesText) }
  }
}

extension DataType {
  /// The type of stored values; BLOB for JSON, binary strings and geometries.
  fileprivate func element(_ precision: TimePrecision) -> ElementType {
    [.json, .varbinary, .geometry].contains(kind) ? .blob : storage(precision).element
  }
}
