import WeirRuntime
import WeirSyntax
import WeirTables

/// A query with `roll` and `context by`: a row for each window of a group instead of each row.
///
/// A column gives its last value in the window. Aggregates and functions of scripts see the rows of the window, moving
/// functions as many steps or as much time as their `window` says. What else an item computes, it computes of these.
final class RollExecution {
  private let query: QueryExecution
  private let clause: GroupingClause
  private let roll: RollCall
  /// The rows of the query, group after group.
  private var rows: [Int] = []
  private var keys: [Vector] = []
  private var windows: [RollWindow] = []
  /// For each window the one whose values it shows; -1 for nulls.
  private var shown: [Int] = []
  /// Computed values by their keys, one for each window.
  private var parts: [ExpressionKey: Int] = [:]
  private var columns: [Vector] = []

  init(_ query: QueryExecution, _ clause: GroupingClause, _ roll: RollCall) {
    (self.query, self.clause, self.roll) = (query, clause, roll)
  }

  func run() throws -> QueryResult {
    let items = try query.items()
    let groups = try sortRows()
    let arguments = IntervalArguments(roll.call, query)
    guard let values = try arguments.value("X")?.vector, values.count == query.rows.rowCount else {
      throw ScriptError(.arguments, "`roll` needs a column", at: roll.call.span)
    }
    let sorted = try values.gather(rows)
    let steps = try RollWindows(roll, query, sorted, groups)
    windows = groups.flatMap { steps.windows(in: $0) }.filter { steps.fill != "none" || !$0.rows.isEmpty }
    shown = try shownWindows(steps.fill)
    columns = [try periods(steps, sorted, arguments)]
    for (key, values) in zip(query.keys(of: clause), keys) {
      // The same for all windows of a group, also for those without rows.
      parts[key.value.key(query.binder)] = columns.count
      columns.append(try values.gather(windows.map { rows[$0.group.lowerBound] }))
    }
    return try rest(of: query.statement, items, steps)
  }

  /// Sorts the rows by group, inside a group by `csort`.
  /// - Returns: the places of each group's rows.
  private func sortRows() throws -> [Range<Int>] {
    keys = try query.keys(of: clause).map { try query.keyColumn($0.value) }
    let inside = try clause.sort.map { item in
      SortKey(
        try query.keyColumn(PlannedExpression(item.expression)), descending: item.isDescending,
        nullsFirst: item.nulls.map { $0 == .first })
    }
    guard query.rows.rowCount > 0 else { return [] }
    let threads = query.session.host.threads
    let grouping = try RowGrouping.make(keys: keys, threads: threads)
    rows = try SortKernel.order(keys: keys.map { SortKey($0) } + inside, threads: threads)
    let ids = grouping.ids.pointer(Int32.self)
    let starts = rows.indices.filter { $0 == 0 || ids[rows[$0]] != ids[rows[$0 - 1]] }
    return zip(starts, starts.dropFirst() + [rows.count]).map { $0..<$1 }
  }

  private func shownWindows(_ fill: String) throws -> [Int] {
    let starts = windows.indices.filter { $0 == 0 || windows[$0].group != windows[$0 - 1].group }
    let groups = zip(starts, starts.dropFirst() + [windows.count]).map { $0..<$1 }
    let filler = try GapFiller(count: windows.count, series: groups) { windows[$0].rows.isEmpty }
    return fill == "prev" ? filler.rows(from: .previous) : filler.rows { _, _ in -1 }
  }

  /// The column of `roll` itself: the ends of windows in time, names of listed windows, else the last value.
  private func periods(_ steps: RollWindows, _ sorted: Vector, _ arguments: IntervalArguments) throws -> Vector {
    switch steps.stepType {
    case .window:
      if let names = try arguments.value("label")?.vector { return try names.gather(windows.map { $0.listed ?? -1 }) }
      fallthrough
    case .time:
      let ends = try Vector.empty(sorted.type, capacity: windows.count)
      for window in windows { try ends.append(.integer(window.end, sorted.type)) }
      return ends
    default: return try sorted.gather(shown.map { $0 < 0 ? -1 : windows[$0].rows.upperBound - 1 })
    }
  }

  // MARK: Values

  /// The clauses that are left, over the values of the windows.
  private func rest(
    of statement: SelectStatement, _ items: [PlannedItem], _ steps: RollWindows
  ) throws -> QueryResult {
    let rewriter = TreeRewriter(replace: { try self.part($0, steps) })
    var rest = SelectStatement(span: statement.span)
    rest.isExec = statement.isExec
    rest.isDistinct = statement.isDistinct
    (rest.top, rest.limit) = (statement.top, statement.limit)
    rest.items = try items.enumerated().map { place, item in
      let span = item.value.span
      return SelectItem(
        expression: place == 0 ? reference(0, span) : try rewriter.rewrite(item.value.expression),
        aliases: item.names.map { Identifier($0, span: span) }, span: span)
    }
    let names = Set(items.flatMap(\.names))
    rest.order = try statement.order.map { item in
      var item = item
      if !names.contains(item.expression.plainName ?? "") { item.expression = try rewriter.rewrite(item.expression) }
      return item
    }
    rest.having = try statement.having.map { try rewriter.rewrite($0) }
    rest.grouping = [
      GroupingClause(
        kind: .context,
        keys: try query.keys(of: clause).map {
          SelectItem(expression: try rewriter.rewrite($0.value.expression), span: $0.value.span)
        }, sort: [], span: clause.span)
    ]
    let source = SourceRows(
      names: columns.indices.map { RollExecution.name($0) }, columns: columns.map { SourceColumn(vector: $0, part: 0) },
      parts: [nil], rowCount: windows.count)
    return try QueryExecution(rest, source, query.frame, query.plan.scope).run()
  }

  private static func name(_ column: Int) -> String { "#\(column)" }

  private func reference(_ column: Int, _ span: SourceSpan) -> Expression {
    Expression(.quotedColumn(RollExecution.name(column)), span: span)
  }

  /// The column with the values of a part of an item; nil for an expression that is computed from its parts.
  private func part(_ expression: Expression, _ steps: RollWindows) throws -> Expression? {
    let key = query.binder.key(of: expression)
    if let known = parts[key] { return reference(known, expression.span) }
    guard let values = try values(expression, steps) else { return nil }
    if Shortcut.sharedExpressions.isOn, ExpressionProperties(expression, query.binder).stability != .volatile {
      parts[key] = columns.count
    }
    columns.append(values)
    return reference(columns.count - 1, expression.span)
  }

  private func values(_ expression: Expression, _ steps: RollWindows) throws -> Vector? {
    if let column = query.binder.column(expression) {
      return try query.rows.column(column).gather(
        shown.map { $0 < 0 ? -1 : rows[windows[$0].rows.upperBound - 1] })
    }
    guard let (callee, arguments) = expression.calledByName, let function = query.binder.lowerer.function(named: callee)
    else { return nil }
    if let moving = try MovingCall(callee, arguments, function, expression.span, query) {
      return try evaluate(moving.expression, over: { steps.rows(of: $0, length: moving.length) })
    }
    guard function.isAggregate || function.runsScript else { return nil }
    return try evaluate(expression, over: \.rows)
  }

  /// The last value of an expression over some rows for each window.
  private func evaluate(_ expression: Expression, over range: (RollWindow) -> Range<Int>) throws -> Vector {
    var chosen: [Int] = []
    var offsets = [0]
    var numbers = [Int](repeating: -1, count: windows.count)
    for (place, window) in windows.enumerated() where shown[place] == place {
      chosen += rows[range(window)]
      numbers[place] = offsets.count - 1
      offsets.append(chosen.count)
    }
    let groups = QueryGroups(query, try RowGrouping.single(rowCount: 0), rows: chosen, offsets: offsets)
    let values = AnyVector(capacity: offsets.count - 1)
    let planned = PlannedExpression(expression)
    query.noteGroups("group by group: \(PlannedExpression.text([planned])), because each window has its own rows")
    try groups.forEachGroup(try planned.bound(query)) { _, value in
      if let vector = value.vector {
        values.push(vector.count > 0 ? vector.cell(at: vector.count - 1) : .void)
      } else {
        values.push(value.copy())
      }
    }
    guard values.count > 0 else { return try Vector.nulls(.double, count: windows.count) }
    return try Vector.assembled(scalars: values).gather(shown.map { $0 < 0 ? -1 : numbers[$0] })
  }
}

/// A call of a function such as `mavg(X, window)`, which `roll` gives as many rows as the window has.
private struct MovingCall {
  /// The call with a window of all rows that it gets.
  let expression: Expression
  let length: RollLength

  /// Nil for another function.
  init?(
    _ name: String, _ arguments: [Argument], _ function: Function, _ span: SourceSpan, _ query: QueryExecution
  ) throws {
    let parameters = function.parameters
    guard name.hasPrefix("m") || name.hasPrefix("tm"), !function.runsScript,
      let window = parameters.index(of: "window"),
      let place = arguments.firstIndex(where: { $0.keyword?.text == "window" })
        ?? (window < arguments.count && arguments[window].keyword == nil ? window : nil),
      let value = arguments[place].value
    else { return nil }
    length = try RollLength(try query.value(of: PlannedExpression(value)), at: value.span)
    guard parameters.list.first?.name != "T" else {
      // A window in time ends at the last row, and reaches beyond the first.
      expression = Expression(.call(Expression(.name(Name(name)), span: span), arguments), span: span)
      return
    }
    var changed = arguments
    let column = Expression(.quotedColumn(query.source.names.first ?? ""), span: span)
    let size = Expression(.name(Name(builtin: "size", isFunction: true)), span: span)
    changed[place].value = Expression(.call(size, [Argument(value: column)]), span: span)
    if let least = parameters.index(of: "minPeriods"), least >= arguments.count {
      let one = Expression.integer(1, at: span)
      changed.append(Argument(keyword: Identifier("minPeriods", span: span), value: one))
    }
    expression = Expression(.call(Expression(.name(Name(name)), span: span), changed), span: span)
  }
}

extension Expression {
  /// The name and the arguments of a call; nil for any other expression.
  fileprivate var calledByName: (name: String, arguments: [Argument])? {
    switch kind {
    case .call(let callee, let arguments): callee.plainName.map { ($0, arguments) }
    case .methodCall(let target, let method, let arguments):
      method.modulePath.isEmpty ? (method.text, [Argument(value: target)] + arguments) : nil
    case .prefix(let function, let operand): function.plainName.map { ($0, [Argument(value: operand)]) }
    default: nil
    }
  }
}
