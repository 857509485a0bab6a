import WeirRuntime
import WeirSyntax
import WeirTables

extension QueryBinding {
  /// The query as one over windows; a query without a window clause has one window for each partition.
  /// - Parameter hidden: expressions to be computed beside the items, such as those of `order by`.
  func windowed(hidden: [Expression] = []) throws -> WindowedQuery {
    let scope = WindowScope(binder, names, keys: keys, hasWindow: statement.window != nil)
    let rule = try statement.window.map { try self.rule($0, scope) } ?? .whole
    let isBare = statement.window != nil && !statement.computedExpressions.contains(where: binder.hasAggregate)
    if statement.fill != nil || isBare { scope.fixedTags = fixedTags }
    scope.constantColumns = Set(tagsOfOneTable).union(keys.compactMap(\.expression.column))
    let (bound, bareColumns) = try windowItems(scope, hidden)
    let items = givingValuesToTags(bound)
    guard statement.window == nil || scope.hasAggregates || !readsRows(items, scope) else {
      throw KernelError(.value, "a query with a window clause must select an aggregate, such as `avg(v)`", rule: .windowAggregate)
    }
    let constants = constants(among: bareColumns, scope)
    let pool = TextPool()
    if source.hasSecondKey { pool.secondKeyForm = source.columns[1].type.form }
    let inputs = scope.inputs.expressions
    var program = PartitionProgram(
      rule: rule, inputs: inputs.map(\.type.form), aggregates: scope.aggregates, pool: pool)
    program.layout = scope.inputs.layout
    program.minimum = try minimum(statement.trueFor?.window)
    if let streak = statement.trueFor?.start ?? statement.trueFor?.end {
      guard case .event = rule else {
        throw ScriptError(
          .value, "`start(…)` and `end(…)` are allowed only with `event_window`", at: (streak.length ?? streak.count)?.span ?? .none
        )
      }
    }
    guard let time = source.timeColumn ?? (statement.window == nil ? 0 : nil) else {
      throw KernelError.value("windows need a column of timestamps")
    }
    // The rows of a stream that calls script code may wait, and have to bring along the tags of their time.
    let mayWait = context.caller?.isLasting == true && context.caller?.isUsed == true
    let keysAreTags = self.keysFollowFromChild && !mayWait
    let keysFollowFromChild = rule.isInterval && keysAreTags
    let encoder = RowEncoder(
      keys: keys.map(\.expression), keysFollowFromChild: keysFollowFromChild, inputs: inputs, timeColumn: time,
      secondColumn: source.hasSecondKey ? 1 : nil, pool: pool, keysAreTags: keysAreTags)
    var query = WindowedQuery(
      source: source, used: keysFollowFromChild ? rows.used : used, keyColumns: keyColumns, filter: filter, keys: keys,
      program: program, encoder: encoder,
      values: scope.values, items: items,
      fill: try fill(items.prefix(statement.items.count), isInterval: rule.isInterval))
    query.calls = scope.calls
    query.constants = constants
    return query
  }

  /// Whether an item other than a state is one of single rows.
  private func readsRows(_ items: [WindowItem], _ scope: WindowScope) -> Bool {
    zip(items, statement.items).contains { $0.isFilled && scope.stateKey($1.expression) == nil }
  }

  private func minimum(_ limit: TrueForClause.Limit?) throws -> WindowMinimum? {
    guard let limit else { return nil }
    return WindowMinimum(
      length: try limit.length.map { try context.length($0) }, rowCount: try context.count(limit.count, "a count"),
      isEither: limit.isEither)
  }

  // MARK: Tags

  /// The tags and `tbname`, if each partition has the rows of one table.
  private var tagsOfOneTable: Range<Int> {
    switch source.kind {
    case .rows: return 0..<0
    case .family: guard keys.contains(where: { $0.column == SeriesSource.tableName }) else { return 0..<0 }
    case .table: break
    }
    return source.valueCount..<source.columns.count
  }

  private var fixedTags: Set<String> {
    context.owner.legacy.lacksFixedTags ? [] : Set(source.columns[tagsOfOneTable].map(\.name))
  }

  /// Tags are filled like other items if `fill(value, …)` has a value for each of them too.
  private func givingValuesToTags(_ items: [WindowItem]) -> [WindowItem] {
    guard let fill = statement.fill else { return items }
    let count = max(fill.values.count, fill.surround.count - 1)
    guard count == items.prefix(statement.items.count).count(where: { $0.isFilled || $0.readsTag }) else {
      return items
    }
    return items.map { WindowItem(name: $0.name, expression: $0.expression, isFilled: $0.isFilled || $0.readsTag) }
  }

  // MARK: States and events

  private func stateRule(
    _ states: [Expression], _ extend: Expression?, _ zeroth: [Expression], _ scope: WindowScope
  ) throws -> StateRule {
    guard let number = extend.map(\.wholeNumber) ?? 0, let side = StateRule.Extension(rawValue: number) else {
      throw ScriptError(.value, "`extend` takes 0, 1 or 2", at: extend?.span ?? .none)
    }
    let bound = try states.map { try binder.bind($0) }
    for state in bound where state.type.form.isFractional || state.type.form == .time {
      throw KernelError.type("`state_window` needs an integer, BOOL or string, not \(state.type.name)")
    }
    let (clock, legacy) = (context.clock, context.owner.legacy)
    func key(_ value: VectorExpression) -> VectorExpression {
      bound.count > 1 ? value.converted(to: .text, clock) : value
    }
    let state =
      bound.count == 1
      ? bound[0]
      : .scalars(bound.map(key), .text) { legacy.skipsNullStates && $0.contains(.null) ? .null : StateRule.joined($0) }
    let leftOut = try zip(bound, zeroth).map { state, value -> Scalar? in
      if value.seriesName?.text.lowercased() == "no_zeroth" { return nil }
      return try key(context.constants.bind(value).converted(to: state.type, clock)).scalar(now: context.now)
    }
    let showsAll = leftOut.allSatisfy { $0 == nil } || (legacy.writesZerothState && context.caller?.isLasting == true)
    scope.stateKeys = states.map(names.clause)
    return StateRule(
      input: scope.inputs.add(state), keyCount: states.count, side: side,
      zeroth: showsAll ? [] : leftOut, countsNullRows: !legacy.skipsNullStates || side != .none)
  }

  /// With several start conditions a window begins when one of them holds, and also ends when none does.
  private func eventRule(_ start: Expression, _ end: Expression, _ scope: WindowScope) throws -> EventRule {
    func either(_ left: Expression, _ right: Expression) -> Expression {
      Expression(.binary(.or, left, right), span: right.span)
    }
    func conditions(_ start: Expression) -> [Expression] {
      guard case .tuple = start.kind else { return [start] }
      return start.listed.flatMap(conditions)
    }
    var (start, end) = (start, end)
    let starts = conditions(start)
    if starts.count > 1 {
      start = starts.dropFirst().reduce(starts[0], either)
      let none = either(Expression(.unary(.not, start), span: start.span), Expression(.isNull(start, isNegated: false)))
      end = either(none, end)
    }
    return EventRule(
      start: try scope.condition(start), end: try scope.condition(end),
      startStreak: try minimum(statement.trueFor?.start),
      endStreak: try minimum(statement.trueFor?.end))
  }

  // MARK: Items and rules

  private func windowItems(_ scope: WindowScope, _ hidden: [Expression]) throws -> ([WindowItem], [BareColumns]) {
    var found: [BareColumns] = []
    let binder = context.binder(scope)
    func bind(_ expression: Expression, _ name: String) throws -> WindowItem {
      (scope.readsRows, scope.readsTag) = (false, false)
      found.append(BareColumns())
      scope.bareColumns = found.last
      var bound = try binder.bindKeepingKind(expression)
      if context.caller?.isLasting == true { bound = bound.storable(context.clock) }
      return WindowItem(name: name, expression: bound, isFilled: scope.readsRows, readsTag: scope.readsTag)
    }
    var items: [WindowItem] = []
    for item in statement.items {
      guard !item.expression.isStar else {
        throw ScriptError(.value, "`*` cannot be selected with windows or aggregates: list aggregates such as `avg(v)` or `last(*)`", at: item.span)
      }
      items.append(try bind(item.expression, context.name(of: item)))
    }
    if let having = statement.having {
      scope.aliases = statement.aliases
      defer { scope.aliases = [:] }
      items.append(try bind(having, ""))
    }
    items += try hidden.map { try bind($0, "") }
    // An order by any row of each group loses nothing.
    return (items, found.dropLast(hidden.count))
  }

  private func intervalLength(_ written: Expression) throws -> TickSpan {
    let length = try TickSpan(written, context.clock.precision)
    return windowRules.alignsWholeDaysLocally ? length.inWholeDays(context.clock.precision) : length
  }

  /// `interval(1m, auto)`: windows begin with the lower bound of the time.
  private func offset(_ length: Expression, _ offset: Expression?, _ sliding: Expression?) throws -> TickSpan? {
    guard let offset else { return nil }
    let precision = context.clock.precision
    guard offset.seriesName?.text.lowercased() == "auto" else { return try TickSpan(offset, precision) }
    guard bounds.hasLow else { return nil }
    let plain = try IntervalRule(
      length: intervalLength(length), offset: nil, step: sliding.map { try TickSpan($0, precision) }, context.clock)
    return TickSpan(ticks: bounds.low - plain.start(before: bounds.low))
  }

  private func rule(_ clause: WindowClause, _ scope: WindowScope) throws -> WindowRule {
    let precision = context.clock.precision
    switch clause {
    case .interval(let length, let offset, let sliding):
      if !windowRules.alignsWholeDaysLocally {
        try context.warnOfWholeDays(in: clause, isBounded: bounds.hasLow, to: context.caller?.statementSession)
      }
      let (whole, shift) = (try intervalLength(length), try self.offset(length, offset, sliding))
      do {
        let step = try sliding.map { try TickSpan($0, precision) }
        return .interval(
          try IntervalRule(
            length: whole, offset: shift, step: step, allowsGaps: context.findsEvents, context.clock,
            legacy: context.owner.legacy))
      } catch { throw ScriptError(error, at: (sliding ?? offset ?? length).span) }
    case .session(let column, let tolerance):
      let span = try TickSpan(tolerance, precision)
      guard try isTime(column) else { throw KernelError.value("the first argument of `session` must be the timestamp column") }
      guard !span.isCalendar, span.ticks > 0 else {
        throw KernelError.value("the tolerance of `session` is a length of time without months and years")
      }
      return .session(tolerance: span.ticks)
    case .state(let states, let extend, let zeroth): return .state(try stateRule(states, extend, zeroth, scope))
    case .event(let start, let end): return .event(try eventRule(start, end, scope))
    case .external: throw KernelError.unsupported("`external_window` belongs to queries, not to streams")
    case .count(let size, let step, _):
      let rows = try context.count(size, "the size of `count_window`") ?? 0
      let sliding = try context.count(step, "the step of `count_window`") ?? rows
      guard rows >= (context.findsEvents ? 1 : 2), rows <= Int(Int32.max), sliding >= 1, sliding <= rows else {
        throw KernelError.value("`count_window` needs a size of at least 2 rows, and a step from 1 to that size")
      }
      return .count(size: rows, step: sliding)
    }
  }

  /// Whether an expression names the timestamps by which rows are ordered.
  private func isTime(_ column: Expression) throws -> Bool {
    guard let time = source.timeColumn, let name = column.tableName else { return false }
    if name.qualifiers.isEmpty { return [source.columns[time].name, "_rowts", "_c0"].contains(name.last.seriesText) }
    return try binder.bind(column).column.map { $0 == time || source.equalTimeColumns.contains($0) } ?? false
  }

  private func fill(_ items: ArraySlice<WindowItem>, isInterval: Bool) throws -> GapFill? {
    guard let clause = statement.fill else { return nil }
    guard isInterval else { throw KernelError.value("`fill` needs an `interval` clause") }
    guard clause.mode != .none else { return nil }
    var fill = try gapFill(for: items.count(where: \.isFilled))
    fill.interpolatesTimes = !windowRules.interpolatesTimesAsNull
    return fill
  }

  /// The clause `fill`, with its values.
  /// - Parameter count: of the items that get a value.
  func gapFill(for count: Int) throws -> GapFill {
    guard let clause = statement.fill else { return GapFill(mode: .none, values: []) }
    func constant(_ value: Expression) throws -> Scalar { try context.constants.bind(value).scalar(now: context.now) }
    let needsValues = clause.mode == .value || clause.mode == .forcedValue
    guard needsValues != clause.values.isEmpty else {
      throw KernelError.value("`fill(value, …)` takes values, other modes take none")
    }
    guard !needsValues || clause.values.count == count else {
      throw KernelError.arguments("`fill` has \(clause.values.count) value(s) for \(count) item(s) that need one")
    }
    guard let reach = clause.surround.first else {
      return GapFill(mode: clause.mode, values: try clause.values.map(constant))
    }
    guard [.previous, .next, .near].contains(clause.mode) else {
      throw ScriptError(.value, "`surround` needs `fill(prev)`, `fill(next)` or `fill(near)`", at: reach.span)
    }
    let values = clause.surround.dropFirst()
    guard values.isEmpty || values.count == count else {
      throw ScriptError(
        .arguments, "`surround` has \(values.count) value(s) for \(count) item(s) that need one", at: reach.span)
    }
    return GapFill(mode: clause.mode, values: try values.map(constant), reach: try context.length(reach))
  }
}
