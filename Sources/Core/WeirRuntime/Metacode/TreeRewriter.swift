import WeirSyntax

/// Copies a syntax tree with some of its parts replaced.
package struct TreeRewriter {
  /// The replacement of an expression, which is not looked into again; nil to go on with its parts.
  let replace: (Expression) throws -> Expression?
  /// Replaces an item of a list by several; nil to rewrite items like other expressions.
  var expand: ((SelectItem, TreeRewriter) throws -> [SelectItem])?

  package init(
    replace: @escaping (Expression) throws -> Expression?,
    expand: ((SelectItem, TreeRewriter) throws -> [SelectItem])? = nil
  ) {
    self.replace = replace
    self.expand = expand
  }

  package func rewrite(_ metacode: Metacode) throws -> Metacode {
    switch metacode {
    case .expression(let expression): return .expression(try rewrite(expression))
    case .item(let item):
      let items = try rewrite([item])
      return items.count == 1 ? .item(items[0]) : .list(items)
    case .list(let items): return .list(try rewrite(items))
    case .statement(let statement): return .statement(try rewrite(statement))
    }
  }

  @inline(never)
  package func rewrite(_ expression: Expression) throws -> Expression {
    if let replacement = try replace(expression) { return replacement }
    return Expression(try parts(expression.kind), span: expression.span)
  }

  private func rewrite(_ expressions: [Expression]) throws -> [Expression] { try expressions.map { try rewrite($0) } }
  private func rewrite(_ expressions: [Expression?]) throws -> [Expression?] { try expressions.map { try rewrite($0) } }
  private func rewrite(_ expression: Expression?) throws -> Expression? { try expression.map { try rewrite($0) } }

  private func rewrite(_ arguments: [Argument]) throws -> [Argument] {
    try arguments.map { Argument(keyword: $0.keyword, value: try rewrite($0.value), aliases: $0.aliases) }
  }

  private func parts(_ kind: Expression.Kind) throws -> Expression.Kind {
    switch kind {
    case .vector(let elements): return .vector(try rewrite(elements))
    case .named(let element, let name): return .named(try rewrite(element), name)
    case .tuple(let elements): return .tuple(try rewrite(elements))
    case .dictionary(let entries):
      return .dictionary(try entries.map { DictionaryEntry(key: try rewrite($0.key), value: try rewrite($0.value)) })
    case .unary(let operation, let operand): return .unary(operation, try rewrite(operand))
    case .binary(let operation, let left, let right): return .binary(operation, try rewrite(left), try rewrite(right))
    case .comparisons(let first, let links):
      return .comparisons(try rewrite(first), try links.map { ComparisonLink($0.comparison, try rewrite($0.operand)) })
    case .pair(let first, let second): return .pair(try rewrite(first), try rewrite(second))
    case .conditional(let condition, let then, let otherwise):
      return .conditional(try rewrite(condition), then: try rewrite(then), otherwise: try rewrite(otherwise))
    case .infix(let left, let function, let right):
      return .infix(try rewrite(left), function: try rewrite(function), try rewrite(right))
    case .prefix(let function, let operand): return .prefix(function: try rewrite(function), try rewrite(operand))
    default: return try callParts(kind)
    }
  }

  private func callParts(_ kind: Expression.Kind) throws -> Expression.Kind {
    switch kind {
    case .call(let function, let arguments): return .call(try rewrite(function), try rewrite(arguments))
    case .partial(let function, let arguments): return .partial(try rewrite(function), try rewrite(arguments))
    case .methodCall(let target, let method, let arguments):
      return .methodCall(try rewrite(target), method: method, try rewrite(arguments))
    case .methodPartial(let target, let method, let arguments):
      return .methodPartial(try rewrite(target), method: method, try rewrite(arguments))
    case .computedMethodCall(let target, let method, let arguments):
      return .computedMethodCall(try rewrite(target), method: try rewrite(method), try rewrite(arguments))
    case .member(let target, .expression(let index)):
      return .member(try rewrite(target), .expression(try rewrite(index)))
    case .member(let target, let member): return .member(try rewrite(target), member)
    case .index(let target, let indices): return .index(try rewrite(target), try rewrite(indices))
    case .template(let function, let template): return .template(try rewrite(function), template)
    case .cast(let operand, let type): return .cast(try rewrite(operand), type)
    case .lambda(var definition):
      if case .expression(let body) = definition.body { definition.body = .expression(try rewrite(body)) }
      return .lambda(definition)
    default: return try queryParts(kind)
    }
  }

  private func queryParts(_ kind: Expression.Kind) throws -> Expression.Kind {
    switch kind {
    case .select(let query): return .select(try rewrite(query))
    case .exists(let query): return .exists(try rewrite(query))
    case .quantified(let quantifier, let query): return .quantified(quantifier, try rewrite(query))
    case .metacode(let metacode): return .metacode(try rewrite(metacode))
    case .isNull(let operand, let isNegated): return .isNull(try rewrite(operand), isNegated: isNegated)
    case .between(let operand, let low, let high):
      return .between(try rewrite(operand), low: try rewrite(low), high: try rewrite(high))
    case .filtered(let function, let condition):
      return .filtered(try rewrite(function), where: try rewrite(condition))
    case .over(let function, let clause): return .over(try rewrite(function), try rewrite(clause))
    case .caseWhen(var cases):
      cases.subject = try rewrite(cases.subject)
      cases.branches = try cases.branches.map {
        CaseExpression.Branch(condition: try rewrite($0.condition), value: try rewrite($0.value))
      }
      cases.otherwise = try rewrite(cases.otherwise)
      return .caseWhen(cases)
    default: return kind
    }
  }

  // MARK: Queries

  package func rewrite(_ items: [SelectItem]) throws -> [SelectItem] {
    try items.flatMap { item in
      if let expand { return try expand(item, self) }
      var rewritten = item
      rewritten.expression = try rewrite(item.expression)
      return [rewritten]
    }
  }

  private func rewrite(_ items: [OrderItem]) throws -> [OrderItem] {
    try items.map { item in
      var rewritten = item
      rewritten.expression = try rewrite(item.expression)
      return rewritten
    }
  }

  private func rewrite(_ clause: GroupingClause) throws -> GroupingClause {
    var rewritten = clause
    rewritten.keys = try rewrite(clause.keys)
    guard clause.sets.isEmpty || rewritten.keys.count == clause.keys.count else {
      throw ScriptError(
        .unsupported, "`rollup`, `cube` and `grouping sets` do not go with lists of columns", at: clause.span,
        hint: "write each column")
    }
    rewritten.sort = try rewrite(clause.sort)
    return rewritten
  }

  private func rewrite(_ clause: OverClause) throws -> OverClause {
    var rewritten = clause
    rewritten.partition = try rewrite(clause.partition)
    rewritten.order = try rewrite(clause.order)
    rewritten.frame = try clause.frame.map {
      WindowFrame(unit: $0.unit, start: try rewrite($0.start), end: try rewrite($0.end))
    }
    return rewritten
  }

  private func rewrite(_ bound: WindowFrame.Bound) throws -> WindowFrame.Bound {
    switch bound {
    case .preceding(let distance): .preceding(try rewrite(distance))
    case .following(let distance): .following(try rewrite(distance))
    case .unboundedPreceding, .currentRow, .unboundedFollowing: bound
    }
  }

  private func rewrite(_ clause: LimitClause) throws -> LimitClause {
    LimitClause(count: try rewrite(clause.count), offset: try rewrite(clause.offset))
  }

  @inline(never)
  package func rewrite(_ query: SelectStatement) throws -> SelectStatement {
    var rewritten = query
    rewritten.commonTables = try query.commonTables.map {
      CommonTable(name: $0.name, columns: $0.columns, query: try rewrite($0.query))
    }
    rewritten.top = try query.top.map { TopClause(count: try rewrite($0.count)) }
    rewritten.items = try rewrite(query.items)
    rewritten.source = try query.source.map { try rewrite($0) }
    rewritten.conditions = try rewrite(query.conditions)
    rewritten.grouping = try query.grouping.map { try rewrite($0) }
    rewritten.having = try rewrite(query.having)
    rewritten.namedWindows = try query.namedWindows.map {
      var window = $0
      window.clause = try rewrite($0.clause)
      return window
    }
    rewritten.order = try rewrite(query.order)
    rewritten.limit = try query.limit.map { try rewrite($0) }
    try rewriteTimeSeriesClauses(&rewritten)
    rewritten.setOperations = try query.setOperations.map {
      SetOperation($0.kind, isAll: $0.isAll, query: try rewrite($0.query))
    }
    return rewritten
  }

  private func rewriteTimeSeriesClauses(_ query: inout SelectStatement) throws {
    query.partition = try rewrite(query.partition)
    query.range = try rewrite(query.range)
    query.every = try rewrite(query.every)
    query.partitionLimit = try query.partitionLimit.map { try rewrite($0) }
    if var fill = query.fill {
      fill.values = try rewrite(fill.values)
      fill.surround = try rewrite(fill.surround)
      query.fill = fill
    }
    if var trueFor = query.trueFor {
      for limit in [\TrueForClause.window, \.start, \.end] {
        guard var own = trueFor[keyPath: limit] else { continue }
        own.length = try rewrite(own.length)
        own.count = try rewrite(own.count)
        trueFor[keyPath: limit] = own
      }
      query.trueFor = trueFor
    }
    query.window = try query.window.map { try rewrite($0) }
  }

  private func rewrite(_ window: WindowClause) throws -> WindowClause {
    switch window {
    case .interval(let length, let offset, let sliding):
      .interval(length: try rewrite(length), offset: try rewrite(offset), sliding: try rewrite(sliding))
    case .session(let column, let tolerance): .session(try rewrite(column), tolerance: try rewrite(tolerance))
    case .state(let states, let extend, let zeroth):
      .state(try rewrite(states), extend: try rewrite(extend), zeroth: try rewrite(zeroth))
    case .event(let start, let end): .event(start: try rewrite(start), end: try rewrite(end))
    case .count(let count, let sliding, let columns):
      .count(try rewrite(count), sliding: try rewrite(sliding), columns: try rewrite(columns))
    case .external(let windows, let name): .external(try rewrite(windows), name: name)
    }
  }

  private func rewrite(_ source: TableSource) throws -> TableSource {
    var rewritten = source
    switch source.kind {
    case .table(let table): rewritten.kind = .table(try rewrite(table))
    case .product(let left, let right): rewritten.kind = .product(try rewrite(left), try rewrite(right))
    case .join(let kind, let left, let right, let condition, let columns):
      rewritten.kind = .join(kind, try rewrite(left), try rewrite(right), on: try rewrite(condition), using: columns)
    }
    return rewritten
  }

  package func rewrite(_ statement: Statement) throws -> Statement {
    switch statement.kind {
    case .expression(let expression): return Statement(.expression(try rewrite(expression)), span: statement.span)
    case .update(var update):
      update.table = try rewrite(update.table)
      update.settings = try update.settings.map {
        UpdateStatement.Setting(column: try rewrite($0.column), value: try rewrite($0.value))
      }
      update.source = try update.source.map { try rewrite($0) }
      update.conditions = try rewrite(update.conditions)
      update.grouping = try update.grouping.map { try rewrite($0) }
      update.having = try rewrite(update.having)
      return Statement(.update(update), span: statement.span)
    case .delete(var delete):
      delete.table = try rewrite(delete.table)
      delete.source = try delete.source.map { try rewrite($0) }
      delete.conditions = try rewrite(delete.conditions)
      return Statement(.delete(delete), span: statement.span)
    case .insert(var insert):
      for index in insert.targets.indices { insert.targets[index].rows = try rewrite(insert.targets[index].rows) }
      return Statement(.insert(insert), span: statement.span)
    default: return statement
    }
  }

  private func rewrite(_ rows: InsertStatement.Rows) throws -> InsertStatement.Rows {
    switch rows {
    case .values(let groups): .values(try groups.map { try rewrite($0) })
    case .query(let query): .query(try rewrite(query))
    case .table(let table): .table(try rewrite(table))
    case .file: rows
    }
  }
}
