import WeirRuntime
import WeirSeries
import WeirSyntax

/// The uses of variables and tables in one statement, in the order in which they run. Calls of the script's functions
/// are followed. Code in strings is not seen.
struct FlinkNameUses {
  enum Kind: Equatable {
    /// The value is read.
    case read
    /// The value is read inside a query or metacode, unless a column has the name.
    case readOrColumn
    /// The table that a stream or the statement's own query reads.
    case source
    /// An argument of a function that takes only the columns of a table.
    case shape
    /// The variable gets a new value.
    case assignment
    /// The variable or table gets further values or rows.
    case write
    /// Rows are updated, deleted or reordered.
    case change
    /// A table of a query. The span is that of the query.
    case query(isGrouping: Bool)
  }

  struct Use {
    let kind: Kind
    let name: QualifiedName
    let span: SourceSpan
  }

  private(set) var all: [Use] = []
  /// The number of uses up to the end of the last stream, engine or top-level query.
  private(set) var definitionEnd = 0
  private(set) var dropsStreams = false
  private let session: SessionContext
  /// The local variables of a function, each with the outer name that it stands for, if any. Nil at the top level.
  private var locals: [String: QualifiedName?]?
  /// The names that the present clause takes from its query: aliases of items, and tables with a `.` after them.
  private var queryNames: Set<String> = []
  private var isInQuery = false
  private var followedCalls: Set<[String]> = []

  private static let shapeFunctions: Set<String> = [
    "schema", "columnNames", "cols", "columns", "typestr", "type", "form", "share", "undef", "subscribeTable",
    "unsubscribeTable", "setStreamTableFilterColumn", "streamEngineParser", "addColumn", "setColumnComment", "rename!",
    "reorderColumns!", "dropColumns!",
  ]
  private static let appendingFunctions: Set<String> = ["append!", "push!", "tableInsert"]
  private static let changingFunctions: Set<String> = ["sqlDelete", "sqlUpdate", "truncate", "dropPartition"]

  init(_ statement: Statement, in session: SessionContext) {
    self.session = session
    if case .function(let definition) = statement.kind {
      // A definition runs nothing, but its queries become no jobs either.
      follow(definition, arguments: [])
      all.removeAll { if case .query = $0.kind { false } else { true } }
    } else if case .select(let query)? = statement.definedValue?.value.kind {
      visit(query, isDefinition: true)
      definitionEnd = all.count
      if case .assignment(let assignment) = statement.kind { assignment.targets.forEach { assign($0) } }
    } else {
      visit(statement)
    }
  }

  private mutating func add(_ kind: Kind, _ name: QualifiedName?, at span: SourceSpan? = nil) {
    guard let name, let outer = resolved(name) else { return }
    all.append(Use(kind: kind, name: outer, span: span ?? name.span))
  }

  /// Nil for a local variable that stands for no outer name.
  private func resolved(_ name: QualifiedName) -> QualifiedName? {
    guard name.parts.count == 1, let local = locals?[name.last.text] else { return name }
    return local
  }

  // MARK: Statements

  private mutating func visit(_ statements: [Statement]) { statements.forEach { visit($0) } }

  private mutating func visit(_ statement: Statement) {
    switch statement.kind {
    case .expression(let value), .throwValue(let value), .assertion(_, let value): visit(value)
    case .returnValues(let values): visit(values)
    case .assignment(let assignment):
      visit((assignment.operation == nil ? [] : assignment.targets) + [assignment.value])
      for target in assignment.targets { assign(target, assignment.targets.count == 1 ? assignment.value : nil) }
    case .constant(let name, let value), .alias(let name, let value):
      visit(value)
      assign(Expression(.name(Name(name.text)), span: name.span), value)
    case .share(let share):
      if let table = share.value.reference { add(.shape, table) } else { visit(share.value) }
      add(.assignment, share.name.map { QualifiedName(parts: [$0]) })
    case .block(let body), .transaction(let body, _), .timer(_, let body): visit(body)
    case .ifElse(let branches, let otherwise):
      for branch in branches {
        visit(branch.condition)
        visit(branch.body)
      }
      visit(otherwise ?? [])
    case .forIn(let names, let source, let body):
      visit(source)
      for name in names { assign(Expression(.name(Name(name.text)), span: name.span)) }
      visit(body)
    case .doWhile(let body, let condition):
      visit(body)
      visit(condition)
    case .tryCatch(let body, _, let handler): visit(body + handler)
    default: visitTableStatement(statement)
    }
  }

  private mutating func visitTableStatement(_ statement: Statement) {
    switch statement.kind {
    case .insert(let insert):
      for target in insert.targets {
        switch target.rows {
        case .values(let groups): visit(groups.joined().compactMap(\.self))
        case .query(let query): visit(query)
        case .table(let rows), .file(let rows): visit(rows)
        }
        add(.write, target.table.sourceName)
      }
    case .update(let update):
      change(update.table, update.source, update.conditions + update.settings.map(\.value), at: statement.span)
    case .delete(let delete): change(delete.table, delete.source, delete.conditions, at: statement.span)
    case .alterTable(let alter):
      for case .setTags in alter.changes { add(.change, alter.table, at: statement.span) }
    case .drop(let drop):
      if drop.kind == .stream { dropsStreams = true }
      for name in drop.names where drop.kind == .table {
        add(.change, SeriesSite.of(session).superTable(of: name, in: session), at: statement.span)
      }
    case .createStream(let create):
      add(.source, create.event?.table)
      if let query = create.query { visit(query, isDefinition: true, isStream: true) }
      definitionEnd = all.count
      add(.write, create.target)
    case .createNamed(let create):
      if let query = create.query { visit(query) }
      add(.write, create.name)
    default: break
    }
  }

  private mutating func change(_ table: Expression, _ source: TableSource?, _ values: [Expression], at span: SourceSpan)
  {
    let tables = ([TableSource(.table(table), span: table.span)] + (source?.leaves ?? [])).compactMap(\.tableName)
    for name in tables { add(.read, name) }
    withinQuery(naming: []) { $0.visit(values) }
    let aliased = source?.leaves.first { $0.alias != nil && $0.alias?.text == table.word?.text }
    let target = aliased?.tableName ?? table.sourceName
    add(.write, target)
    add(.change, target, at: span)
  }

  /// - Parameter value: nil if the target gets only a part of it.
  private mutating func assign(_ target: Expression, _ value: Expression? = nil) {
    switch target.kind {
    case .name(let name) where locals != nil:
      let outer = value?.reference.flatMap(resolved)
      locals?.updateValue(outer, forKey: name.text)
    case .name: add(.assignment, target.reference)
    case .index(let base, let indices):
      visit(indices.compactMap(\.self))
      changePart(of: base, at: target.span)
    case .member(let base, _): changePart(of: base, at: target.span)
    default: break
    }
  }

  private mutating func changePart(of base: Expression, at span: SourceSpan) {
    guard let name = base.reference else { return assign(base) }
    add(.write, name)
    add(.change, name, at: span)
  }

  // MARK: Queries

  private mutating func withinQuery(naming names: [String], _ body: (inout FlinkNameUses) -> Void) {
    let outer = (isInQuery, queryNames)
    isInQuery = true
    queryNames.formUnion(names)
    body(&self)
    (isInQuery, queryNames) = outer
  }

  private mutating func visit(_ query: SelectStatement, isDefinition: Bool = false, isStream: Bool = false) {
    for inner in query.commonTables.map(\.query) + query.setOperations.map(\.query) { visit(inner) }
    let leaves = query.source?.leaves ?? []
    for leaf in leaves {
      if let table = leaf.tableName {
        add(isDefinition ? .source : .read, table)
        if !isStream { add(.query(isGrouping: query.isJobForFlink), table, at: query.span) }
      } else if case .table(let rows) = leaf.kind {
        visit(rows)
      }
    }
    // A function of a table, as in `from clean(t)`, is no leaf.
    if case .table(let rows)? = query.source?.kind, case .call = rows.kind, rows.sourceName == nil { visit(rows) }
    let keys = query.partition + query.grouping.flatMap(\.keys)
    let tables = leaves.compactMap { $0.alias?.text ?? $0.tableName?.last.text }
    withinQuery(naming: tables.map { $0 + "." }) { uses in
      uses.visit((query.items + keys).map(\.expression) + query.conditions + query.range)
      uses.visit([query.top?.count, query.limit?.count, query.limit?.offset].compactMap(\.self))
      if case .interval(let length, let offset, let sliding)? = query.window {
        uses.visit([length, offset, sliding].compactMap(\.self))
      } else if case .session(_, let gap)? = query.window {
        uses.visit(gap)
      }
      uses.withinQuery(naming: (query.items + keys).flatMap(\.aliases).map(\.text)) {
        $0.visit(query.order.map(\.expression) + [query.having].compactMap(\.self))
      }
    }
  }

  // MARK: Expressions

  private mutating func visit(_ expressions: [Expression]) { expressions.forEach { visit($0) } }

  private mutating func visit(_ expression: Expression) {
    switch expression.kind {
    case .name(let name):
      guard !queryNames.contains(name.text) else { return }
      add(isInQuery ? .readOrColumn : .read, expression.reference)
      if let definition = function(name) { follow(definition, arguments: []) }
    case .member(let base, let member):
      if case .expression(let index) = member { visit(index) }
      if base.word.map({ queryNames.contains($0.text + ".") }) != true { visit(base) }
    case .call, .partial, .methodCall, .methodPartial, .prefix, .infix:
      if let table = expression.reference { return add(.read, table) }
      if let call = expression.callParts { visit(call: call.callee, call.arguments, at: expression.span) }
    case .lambda(let definition): follow(definition, arguments: [], isClosure: true)
    case .select(let query), .exists(let query), .quantified(_, let query): visit(query)
    case .metacode(.statement(let statement)): visit(statement)
    case .metacode(.expression(let code)): withinQuery(naming: []) { $0.visit(code) }
    case .metacode(.item(let item)): withinQuery(naming: []) { $0.visit(item.expression) }
    case .metacode(.list(let items)): withinQuery(naming: []) { $0.visit(items.map(\.expression)) }
    default: visit(expression.children)
    }
  }

  private func function(_ name: Name) -> FunctionDefinition? {
    let function = session.globals.value(name.text)?.function ?? session.function(named: name.text)
    return name.modulePath.isEmpty ? (function as? ScriptFunction)?.definition : nil
  }

  private mutating func visit(call callee: Expression, _ arguments: [Argument], at span: SourceSpan) {
    let values = arguments.compactMap(\.value)
    guard case .name(let name) = callee.kind else { return visit([callee] + values) }
    if session.globals.value(name.text)?.function != nil { add(.read, callee.reference) }
    if let definition = function(name) {
      visit(values.filter { $0.reference == nil })
      return follow(definition, arguments: arguments)
    }
    let word = name.text
    if Self.shapeFunctions.contains(word) || word.hasPrefix("create") || word.hasPrefix("enableTable") {
      for value in values { if let table = value.reference { add(.shape, table) } else { visit(value) } }
      if word.hasSuffix("Engine") || word == "streamEngineParser" { definitionEnd = all.count }
    } else if Self.appendingFunctions.contains(word), let table = values.first?.reference {
      visit(Array(values.dropFirst()))
      add(.write, table)
    } else if word.hasSuffix("!"), let target = values.first {
      visit(values)
      changePart(of: target, at: span)
    } else {
      visit(values)
      guard Self.changingFunctions.contains(word) else { return }
      for value in values { add(.change, value.reference ?? value.tableNameInString, at: span) }
    }
  }

  /// Visits the body of a function, in which parameters stand for the variables and tables that are passed.
  private mutating func follow(_ definition: FunctionDefinition, arguments: [Argument], isClosure: Bool = false) {
    var own = isClosure ? locals ?? [:] : [:]
    for (index, parameter) in definition.parameters.enumerated() {
      let positional = arguments.indices.contains(index) && arguments[index].keyword == nil ? arguments[index] : nil
      let argument = positional ?? arguments.first { $0.keyword?.text == parameter.name.text }
      own.updateValue(argument?.value?.reference.flatMap(resolved), forKey: parameter.name.text)
    }
    let passed = definition.parameters.map { (own[$0.name.text] ?? nil)?.last.text ?? "" }
    guard followedCalls.insert(["\(definition.span.file):\(definition.span.start)"] + passed).inserted else { return }
    let outer = (locals, isInQuery, queryNames)
    (locals, isInQuery, queryNames) = (own, false, [])
    switch definition.body {
    case .expression(let value): visit(value)
    case .block(let body): visit(body)
    case .none: break
    }
    (locals, isInQuery, queryNames) = outer
  }
}

extension Statement {
  /// The value of an expression, assignment or `share`, and the name that gets all of it.
  var definedValue: (value: Expression, name: String?)? {
    switch kind {
    case .expression(let value): (value, nil)
    case .assignment(let assignment): (assignment.value, assignment.targets[0].word?.text)
    case .share(let share): (share.value, share.name?.text)
    default: nil
    }
  }
}

extension Expression {
  /// The variable or table that the expression gives as a whole: `t`, `loadTable(db, "t")`, `objByName("t")`.
  var reference: QualifiedName? {
    if case .name(let name) = kind { return QualifiedName(parts: [Identifier(name.text, span: span)]) }
    guard let call = callParts, let function = call.callee.word?.text else { return nil }
    let positions = ["loadTable": 1, "objByName": 0, "seriesTable": 0]
    return positions[function].flatMap { call.arguments.dropFirst($0).first?.value?.tableNameInString }
  }

  /// The table that the expression names after `from` or `into`.
  fileprivate var sourceName: QualifiedName? { TableSource(.table(self), span: span).tableName ?? reference }

  fileprivate var tableNameInString: QualifiedName? {
    guard case .constant(.string(let literal)) = kind, !literal.text.isEmpty else { return nil }
    let parts = literal.text.split(separator: ".", omittingEmptySubsequences: false)
    return QualifiedName(parts: parts.map { Identifier(String($0), span: span, isQuoted: true) })
  }

  /// The function and the arguments of any form of call.
  fileprivate var callParts: (callee: Expression, arguments: [Argument])? {
    switch kind {
    case .call(let callee, let arguments), .partial(let callee, let arguments): (callee, arguments)
    case .methodCall(let first, let method, let arguments), .methodPartial(let first, let method, let arguments):
      (Expression(.name(method), span: span), [Argument(value: first)] + arguments)
    case .prefix(let callee, let operand): (callee, [Argument(value: operand)])
    case .infix(let left, let callee, let right): (callee, [Argument(value: left), Argument(value: right)])
    default: nil
    }
  }
}
