import WeirSyntax

/// Collects all names in an expression or query. A closure uses it to find the variables that it has to capture for its
/// queries.
package struct NameCollector {
  package private(set) var names: Set<String> = []
  /// The names that stand alone as operands, so that they may be columns.
  package private(set) var operandNames: Set<String> = []
  /// The names within functions with statements.
  private var namesInBodies: Set<String> = []
  /// All names that may be variables, also those within functions with statements.
  package var allNames: Set<String> { names.union(namesInBodies) }
  /// Names with a `.` between them: `t.price`.
  package private(set) var members: [(table: String, column: String)] = []
  /// An `over` occurs.
  package private(set) var hasWindowFunction = false
  /// A range of columns occurs: `price1...price5`.
  package private(set) var hasColumnRange = false

  /// The queries that occur in an expression, or as a table, the outer ones first.
  package private(set) var subqueries: [SelectStatement] = []
  package var hasSubquery: Bool { !subqueries.isEmpty }
  /// A function with statements occurs, whose names are not collected.
  package private(set) var hasFunctionBody = false
  /// A name with a module occurs.
  package private(set) var hasQualifiedName = false
  /// A function is embedded as a value.
  private(set) var hasEmbeddedFunction = false
  /// A function with a higher-order suffix occurs, such as `f:E`.
  private(set) var hasTemplate = false
  /// The names that stand in the place of a function.
  package private(set) var calledNames: Set<String> = []
  /// The functions of calls such as `abs -x`.
  package private(set) var calledWithMinus: [Expression] = []

  package init() {}

  @inline(never)
  package mutating func visit(_ expression: Expression?) {
    guard let expression else { return }
    switch expression.kind {
    case .name(let name):
      note(name)
      operandNames.insert(name.text)
    case .quotedColumn(let name):
      names.insert(name)
      operandNames.insert(name)
    case .vector(let elements), .tuple(let elements): elements.forEach { visit($0) }
    case .dictionary(let entries):
      for entry in entries {
        visit(entry.key)
        visit(entry.value)
      }
    case .named(let operand, _), .unary(_, let operand), .isNull(let operand, _), .cast(let operand, _),
      .arrayType(let operand), .starOf(let operand):
      visit(operand)
    case .binary(_, let left, let right): visitAll([left, right])
    case .comparisons(let first, let links): visitAll([first] + links.map(\.operand))
    case .pair(let first, let second):
      visit(first)
      visit(second)
    case .conditional(let condition, let then, let otherwise): visitAll([condition, then, otherwise])
    case .infix(let left, let function, let right):
      visit(callee: function)
      visitAll([left, right])
    case .prefix(let function, let operand):
      if case .name(let name) = function.kind, name.isCalledWithMinus { calledWithMinus.append(function) }
      visit(callee: function)
      visit(operand)
    case .call(let target, let arguments), .partial(let target, let arguments):
      visit(callee: target)
      visitArguments(arguments)
    case .methodCall(let target, let method, let arguments), .methodPartial(let target, let method, let arguments):
      visit(callee: Expression(.name(method)))
      visit(target)
      visitArguments(arguments)
    case .computedMethodCall(let target, let method, let arguments):
      visitAll([target, method])
      visitArguments(arguments)
    case .member(let target, let member):
      if case .name(let table) = target.kind, let column = member.columnName {
        note(table)
        members.append((table.text, column))
      } else {
        visit(target)
      }
      if case .expression(let index) = member { visit(index) }
    case .index(let target, let indices):
      visit(target)
      indices.forEach { visit($0) }
    case .template(let function, _):
      hasTemplate = true
      visit(function)
    case .lambda(let definition): visit(definition)
    case .between(let operand, let low, let high): visitAll([operand, low, high])
    case .over(let function, let clause):
      hasWindowFunction = true
      visit(function)
      visit(clause)
    case .filtered(let function, let condition): visitAll([function, condition])
    case .caseWhen(let cases):
      visit(cases.subject)
      visitAll(cases.branches.flatMap { [$0.condition, $0.value] })
      visit(cases.otherwise)
    case .metacode(let content): visit(content)
    case .select(let query), .exists(let query), .quantified(_, let query):
      subqueries.append(query)
      visit(query)
    case .inlineTable(let table): visitAll(table.values)
    case .columnRange: hasColumnRange = true
    case .embedded(let object):
      if expression.embeddedFunction != nil { hasEmbeddedFunction = true }
      // It stands for the column of that name, if there is one.
      if let name = (object as? EmbeddedValue)?.variable { visit(Expression(.quotedColumn(name))) }
    case .constant, .constants, .macroColumn, .defaultValue, .operatorFunction, .star: return
    }
  }

  @inline(never)
  private mutating func visit(callee: Expression) {
    guard case .name(let name) = callee.kind else { return visit(callee) }
    calledNames.insert(name.text)
    note(name)
    if name.isCalledWithMinus { operandNames.insert(name.text) }
  }

  private mutating func note(_ name: Name) {
    names.insert(name.text)
    if name.isQualified { hasQualifiedName = true }
  }

  @inline(never)
  private mutating func visit(_ clause: OverClause) {
    visitAll(clause.partition + clause.order.map(\.expression))
    for bound in clause.frame.map({ [$0.start, $0.end] }) ?? [] {
      switch bound {
      case .preceding(let distance), .following(let distance): visit(distance)
      case .unboundedPreceding, .currentRow, .unboundedFollowing: continue
      }
    }
  }

  private mutating func visitAll(_ expressions: [Expression]) { expressions.forEach { visit($0) } }

  private mutating func visitArguments(_ arguments: [Argument]) { arguments.forEach { visit($0.value) } }

  @inline(never)
  private mutating func visit(_ definition: FunctionDefinition) {
    if case .expression(let body) = definition.body { return visit(body) }
    hasFunctionBody = true
    guard case .block(let statements) = definition.body else { return }
    var inner = NameCollector()
    inner.visitAll(statements)
    calledWithMinus += inner.calledWithMinus
    operandNames.formUnion(inner.operandNames)
    namesInBodies.formUnion(inner.allNames.subtracting(definition.parameters.map(\.name.text)))
  }

  @inline(never)
  package mutating func visit(_ query: SelectStatement) {
    query.commonTables.forEach { visit($0.query) }
    visit(query.top?.count)
    visitAll(query.items.map(\.expression) + query.conditions)
    if query.items.contains(where: { $0.aliasRange != nil }) { hasColumnRange = true }
    for item in query.items + query.grouping.flatMap(\.keys) where item.isBareAlias {
      names.formUnion(item.aliases.map(\.text))
    }
    visit(query.source)
    for clause in query.grouping { visitAll(clause.keys.map(\.expression) + clause.sort.map(\.expression)) }
    visit(query.having)
    visitTimeSeriesClauses(of: query)
    query.namedWindows.forEach { visit($0.clause) }
    visitAll(query.order.map(\.expression))
    visit(query.limit?.count)
    visit(query.limit?.offset)
    query.setOperations.forEach { visit($0.query) }
  }

  /// Visits a query, or an `insert`, `update` or `delete`.
  @inline(never)
  package mutating func visit(_ statement: Statement) {
    switch statement.kind {
    case .expression(let expression): visit(expression)
    case .update(let update):
      visit(update.table)
      visitAll(update.conditions + update.settings.map(\.value) + (update.grouping?.keys.map(\.expression) ?? []))
      visit(update.having)
      visit(update.source)
    case .delete(let delete):
      visit(delete.table)
      visitAll(delete.conditions + (delete.grouping?.keys.map(\.expression) ?? []))
      visit(delete.having)
      visit(delete.source)
    case .insert(let insert):
      for target in insert.targets {
        visit(target.table)
        visitAll(target.subtable?.tagValues ?? [])
        switch target.rows {
        case .query(let query): visit(query)
        case .table(let table): visit(table)
        case .values(let groups): groups.joined().forEach { visit($0) }
        case .file: break
        }
      }
    case .createSubtables(let children): visitAll(children.flatMap(\.clause.tagValues))
    case .alterTable(let alter):
      for case .setTags(let settings) in alter.changes { visitAll(settings.map(\.value)) }
      visitAll(alter.furtherTags.flatMap(\.settings).map(\.value))
    case .createStream(let create): visitClauses(of: create)
    case .recalculateStream(let again): visitEach([again.start, again.end])
    case .show(let show): visit(show.pattern)
    case .createNamed(let create): if let query = create.query { visit(query) }
    default: visitControl(statement)
    }
  }

  private mutating func visitControl(_ statement: Statement) {
    switch statement.kind {
    case .assignment(let assignment): visitAll(assignment.targets + [assignment.value])
    case .constant(_, let value), .throwValue(let value): visit(value)
    case .returnValues(let values): visitAll(values)
    case .block(let body), .transaction(let body, _): visitAll(body)
    case .ifElse(let branches, let otherwise):
      for branch in branches {
        visit(branch.condition)
        visitAll(branch.body)
      }
      visitAll(otherwise ?? [])
    case .forIn(_, let source, let body), .doWhile(let body, let source):
      visit(source)
      visitAll(body)
    case .tryCatch(let body, _, let handler): visitAll(body + handler)
    default: return
    }
  }

  private mutating func visitAll(_ statements: [Statement]) { statements.forEach { visit($0) } }

  @inline(never)
  package mutating func visit(_ source: TableSource?) {
    switch source?.kind {
    case nil: return
    case .table(let expression): visit(expression)
    case .join(_, let left, let right, let on, _):
      visit(left)
      visit(right)
      visit(on)
      visitAll(source?.reach.offsets ?? [])
      visit(source?.reach.limit)
    case .product(let left, let right):
      visit(left)
      visit(right)
    }
  }
}

// The clauses of time-series statements.
extension NameCollector {
  fileprivate mutating func visitEach(_ expressions: [Expression?]) {
    for expression in expressions { visit(expression) }
  }

  fileprivate mutating func visitTimeSeriesClauses(of query: SelectStatement) {
    for key in query.partition { visit(key.expression) }
    for end in query.range { visit(end) }
    visit(query.every)
    if let window = query.window { visitWindow(window, query.trueFor) }
    if let fill = query.fill { visitAll(fill.values + fill.surround) }
    if let limit = query.partitionLimit { visitEach([limit.count, limit.offset]) }
  }

  private mutating func visitWindow(_ window: WindowClause, _ trueFor: TrueForClause?) {
    visitAll(window.expressions)
    switch window {
    case .interval(let length, let offset, let sliding): visitEach([length, offset, sliding])
    case .session(_, let tolerance): visit(tolerance)
    case .state(_, let extend, let zeroth):
      visit(extend)
      visitAll(zeroth)
    case .count(let size, let sliding, _): visitEach([size, sliding])
    case .external(let query, _): visit(query)
    case .event: break
    }
    guard let trueFor else { return }
    for limit in [trueFor.window, trueFor.start, trueFor.end] { visitEach([limit?.length, limit?.count]) }
  }

  fileprivate mutating func visitClauses(of create: CreateStreamStatement) {
    if let query = create.query { visit(query) }
    visit(create.subtable)
    for tag in create.tags ?? [] { visit(tag.value) }
    for option in create.options {
      switch option.kind {
      case .trigger(.maxDelay(let value)), .watermark(let value), .ignoreExpired(let value), .ignoreUpdate(let value),
        .fillHistory(let value), .deleteMark(let value):
        visit(value)
      case .trigger: continue
      }
    }
    guard let event = create.event else { return }
    for kind in [event.kind] + event.layers.map(\.kind) {
      switch kind {
      case .period(let length, let offset), .sliding(let length, let offset): visitEach([length, offset])
      case .window(let window, let trueFor): visitWindow(window, trueFor)
      }
    }
    visitAll(event.partition + event.options.flatMap(\.arguments))
    if let notice = event.notice { visitAll(notice.addresses) }
    visit(event.notice?.condition)
  }
}
