import WeirQueries
import WeirRuntime
import WeirSyntax

/// The batch query that gives the final result of a stream of either form: the time of the window, the items, and the
/// keys of the partitions.
struct FlinkStreamQuery {
  private(set) var query: SelectStatement
  /// The operands that the query of a trigger compares with the bounds of its window. Each must be the time column.
  private(set) var boundedColumns: [Expression] = []
  private let refusals: FlinkRefusals

  init(_ create: CreateStreamStatement, _ refusals: FlinkRefusals) throws {
    (query, self.refusals) = (create.query ?? SelectStatement(span: create.span), refusals)
    if let event = create.event { try merge(event, at: create.name.span) } else { moveTimeToFront(create) }
    let names = create.columns.map(\.name)
    if create.event != nil, names.count == query.items.count {
      for index in names.indices { query.items[index].aliases = [names[index]] }
    }
    query.items += query.partition.filter { !isSelected($0) }
  }

  private mutating func moveTimeToFront(_ create: CreateStreamStatement) {
    let isStart = { (item: SelectItem) in ["_wstart", "_wstartts"].contains(item.expression.word?.text.lowercased()) }
    if query.window != nil, !query.items.contains(where: isStart) {
      query.items.insert(SelectItem(expression: Self.name("_wstart", at: create.name.span)), at: 0)
    }
    // Only the names of the result change, so a key that names an item by its alias is resolved first.
    query.partition = query.partition.map { key in
      if let position = key.expression.position, let items = create.query?.items, items.indices.contains(position - 1) {
        return items[position - 1]
      }
      return query.items.first { $0.aliases.first?.text == key.expression.word?.text && !$0.aliases.isEmpty } ?? key
    }
    if create.columns.count == query.items.count {
      for index in query.items.indices { query.items[index].aliases = [create.columns[index].name] }
    }
    if let time = query.items.firstIndex(where: isStart) { query.items.insert(query.items.remove(at: time), at: 0) }
  }

  private func isSelected(_ key: SelectItem) -> Bool {
    let names = [Self.text(key.expression)] + key.aliases.map { $0.text.lowercased() }
    return query.items.contains { names.contains(Self.text($0.expression)) }
  }

  // MARK: A trigger of its own

  /// Moves the window, partitions and filter of a trigger into the query.
  private mutating func merge(_ event: StreamEvent, at span: SourceSpan) throws {
    if query.items.isEmpty { return refusals.add("a stream that only notifies", at: span) }
    if query.window != nil || !query.partition.isEmpty || !query.grouping.isEmpty || !query.order.isEmpty {
      refusals.add("a query with windows, groups or an order of its own after a trigger", at: query.span)
    }
    if let outer = event.layers.first { refusals.add("a trigger with nested windows", at: outer.span) }
    let conditions = try ownConditions(event)
    let rewriter = TreeRewriter { Self.placeholder($0, event.partition) }
    for index in query.items.indices {
      let item = query.items[index]
      if item.aliases.isEmpty, let name = item.expression.word, !name.text.hasPrefix("%%") {
        query.items[index].aliases = [name]
      }
      if !conditions.isEmpty, Self.text(item.expression).contains("_twrownum") {
        refusals.add("`_twrownum` beside a `where`", at: item.span)
      }
      query.items[index].expression = try rewriter.rewrite(item.expression)
    }
    query.conditions = try conditions.map(rewriter.rewrite) + Self.preFilters(event)
    query.partition = event.partition.map { SelectItem(expression: $0, span: $0.span) }
    query.window = window(of: event, at: span)
    if case .session = query.window, let condition = conditions.first {
      refusals.add("a `where` within the sessions of a trigger", at: condition.span, hint: "write it as `pre_filter`")
    }
    for option in event.options {
      let name = option.name.text.lowercased()
      let opens = name == "event_type" && option.arguments.contains { Self.text($0).contains("window_open") }
      if opens || ["calc_notify_only", "force_output"].contains(name) {
        refusals.add("`\(opens ? "window_open" : name)`", at: option.name.span)
      }
    }
  }

  /// A refused trigger gives a window in its place, so that the items are still checked.
  private func window(of event: StreamEvent, at span: SourceSpan) -> WindowClause {
    switch event.kind {
    case .period(let length, _): refusals.add("the trigger `period`, which follows the clock,", at: length.span)
    case .sliding(let length, _): refusals.add("the trigger `sliding` without `interval`", at: length.span)
    case .window(let window, let trueFor):
      if trueFor != nil { refusals.add("`true_for`", at: span) }
      switch window {
      case .interval(let length, let offset, let sliding):
        return .interval(length: length, offset: offset, sliding: sliding)
      case .session: return window
      case .state(let states, _, _): refusals.add("`state_window`", at: states.first?.span ?? span)
      case .event(let start, _): refusals.add("`event_window`", at: start.span)
      case .count(let size, _, _): refusals.add("`count_window`", at: size.span)
      case .external: refusals.add("`external_window`", at: span)
      }
    }
    let second = Expression(.constant(.duration(DurationLiteral(count: 1, unit: "s"))))
    return .interval(length: second, offset: nil, sliding: nil)
  }

  /// The conditions of the query, without those that only select the rows of the window and partition.
  private mutating func ownConditions(_ event: StreamEvent) throws -> [Expression] {
    var conditions = query.conditions.flatMap(Self.conjuncts)
    guard let source = query.source else { return conditions }
    let name = source.tableName?.parts.map { $0.text.lowercased() } ?? []
    let trigger = event.table?.parts.map { $0.text.lowercased() } ?? []
    let isSession = if case .window(.session, _) = event.kind { true } else { false }
    var bounds: Set<Int> = []
    conditions.removeAll { condition in
      guard let (column, sides) = Self.bound(condition, includesEnd: isSession) else { return false }
      boundedColumns.append(column)
      bounds.formUnion(sides)
      return true
    }
    let keyed = event.partition.indices.filter { index in
      let count = conditions.count
      conditions.removeAll { Self.selects($0, key: event.partition[index], event.partition) }
      return conditions.count < count
    }
    let isTrigger = name.last == trigger.last && (name.count != trigger.count || name == trigger)
    let hasPartition = name == ["%%tbname"] || isTrigger && keyed.count == event.partition.count
    if name != ["%%trows"], !hasPartition || bounds.count < 2 || !Self.preFilters(event).isEmpty {
      refusals.add(
        source.tableName == nil ? "a join or subquery" : "a query over other rows than those of its window",
        at: source.span, hint: "read `%%trows`")
    }
    return conditions
  }

  /// The operand of `ts >= _twstart` (side 0) or `ts < _twend` (side 1); nil for any other condition.
  private static func bound(_ condition: Expression, includesEnd: Bool) -> (column: Expression, sides: [Int])? {
    switch condition.kind {
    case .binary(.greaterOrEqual, let column, let bound) where text(bound) == "_twstart": (column, [0])
    case .binary(let sign, let column, let bound)
    where sign == (includesEnd ? .lessOrEqual : .less) && text(bound) == "_twend":
      (column, [1])
    case .between(let column, let low, let high) where includesEnd && [low, high].map(text) == ["_twstart", "_twend"]:
      (column, [0, 1])
    default: nil
    }
  }

  /// Whether a condition is `street = %%1` for this key.
  private static func selects(_ condition: Expression, key: Expression, _ keys: [Expression]) -> Bool {
    guard case .binary(.equal, let left, let right) = condition.kind else { return false }
    func spelling(_ expression: Expression) -> String { expression.word?.text.lowercased() ?? text(expression) }
    return [left, right].allSatisfy { spelling(placeholder($0, keys) ?? $0) == spelling(key) }
      && text(left) != text(right)
  }

  /// The expression that a placeholder such as `_twstart` or `%%1` is in a query over windows; nil for others.
  private static func placeholder(_ expression: Expression, _ keys: [Expression]) -> Expression? {
    guard case .name(let written) = expression.kind else { return nil }
    let (word, span) = (written.text.lowercased(), expression.span)
    switch word {
    case "_twstart", "_twend", "_twduration": return name("_" + word.dropFirst(2), at: span)
    case "_twrownum":
      return Expression(.call(name("count", at: span), [Argument(value: Expression(.star))]), span: span)
    case "%%tbname": return name("tbname", at: span)
    default:
      guard word.hasPrefix("%%"), let number = Int(word.dropFirst(2)), keys.indices.contains(number - 1) else {
        return nil
      }
      return keys[number - 1]
    }
  }

  private static func preFilters(_ event: StreamEvent) -> [Expression] {
    event.options.filter { $0.name.text.lowercased() == "pre_filter" }.flatMap(\.arguments)
  }

  private static func conjuncts(_ condition: Expression) -> [Expression] {
    guard case .binary(.and, let left, let right) = condition.kind else { return [condition] }
    return conjuncts(left) + conjuncts(right)
  }

  private static func name(_ text: String, at span: SourceSpan) -> Expression {
    Expression(.name(Name(text)), span: span)
  }

  private static func text(_ expression: Expression) -> String {
    (expression.word?.text ?? expression.metacodeText).lowercased()
  }
}

extension TableSource {
  /// The name in `t`, `db.t` or `loadTable(db, "t")`; nil for any other source.
  var tableName: QualifiedName? {
    guard case .table(let expression) = kind else { return nil }
    if let word = expression.word { return QualifiedName(parts: [word]) }
    switch expression.kind {
    case .member(let base, let member):
      guard let database = base.word, let name = member.columnName else { return nil }
      if case .name(let table) = member { return QualifiedName(parts: [database, table]) }
      return QualifiedName(parts: [database, Identifier(name, span: span, isQuoted: true)])
    case .call(let function, let arguments) where function.word?.text == "loadTable" && arguments.count == 2:
      guard case .constant(.string(let name))? = arguments[1].value?.kind else { return nil }
      return QualifiedName(parts: [Identifier(name.text, span: span, isQuoted: true)])
    default: return nil
    }
  }
}
