import WeirRuntime
import WeirSyntax

/// Finds where a function without `@state` applies an aggregate, or a function of earlier rows, to a stream's rows.
///
/// An engine calls such a function once per batch, so its result would depend on the borders of batches. A variable
/// holds rows when its value comes from an argument that does. `sum(w)` of a local constant is no finding, and neither
/// is `max(a, b)`, which compares two values of one row.
final class StatelessCheck {
  enum Finding {
    /// A function defined with `defg`.
    case aggregate(Function)
    case severalRows(caller: String, builtin: String)
  }

  /// The body that is being checked.
  private struct Body {
    let function: ScriptFunction
    var variables: Set<String>
    /// The variables that may hold rows.
    var rowNames: Set<String>
    /// Whether all names count as rows: in a lambda, and in a query on a table that holds rows.
    var hasOnlyRows = false

    func holdsRows(_ expression: Expression?) -> Bool {
      let names = StatelessCheck.names { $0.visit(expression) }
      return hasOnlyRows ? !names.isEmpty : !names.isDisjoint(with: rowNames)
    }
  }

  private let function: (String) -> Function?
  /// Each function is checked once for each set of parameters that hold rows; this also ends recursion.
  private var checked: [ObjectIdentifier: Set<Set<String>>] = [:]
  private var waiting: [(function: ScriptFunction, rowNames: Set<String>)] = []
  private var finding: Finding?

  /// - Parameter function: finds a function by its name.
  init(function: @escaping (String) -> Function?) { self.function = function }

  /// The first finding in a function or in those that it calls; nil without one.
  /// - Parameter rowArguments: whether each argument holds rows, in the order of the parameters.
  func finding(in function: ScriptFunction, rowArguments: [Bool]) throws -> Finding? {
    if function.isAggregate { return .aggregate(function) }
    schedule(function, rowNames: Set(zip(function.definition.parameters, rowArguments).filter(\.1).map(\.0.name.text)))
    while finding == nil, let next = waiting.popLast() { try check(next.function, rowNames: next.rowNames) }
    return finding
  }

  /// A function that gets no rows is checked too, because it may return a function that does.
  private func schedule(_ function: ScriptFunction, rowNames: Set<String>) {
    guard checked[ObjectIdentifier(function), default: []].insert(rowNames).inserted else { return }
    if function.isAggregate, !rowNames.isEmpty { finding = finding ?? .aggregate(function) }
    waiting.append((function, rowNames))
  }

  private func check(_ function: ScriptFunction, rowNames: Set<String>) throws {
    var body = Body(function: function, variables: Set(function.code.slots.keys), rowNames: rowNames)
    let statements = StatelessCheck.simpleStatements(of: function.definition.body)
    spreadRows(statements, &body)
    for statement in statements { try check(statement, body) }
  }

  /// A function inside of another may get rows for all its parameters.
  private func check(inner definition: FunctionDefinition, _ outer: Body) throws {
    var body = outer
    let parameters = definition.parameters.map(\.name.text)
    let statements = StatelessCheck.simpleStatements(of: definition.body)
    body.variables.formUnion(parameters)
    body.rowNames.formUnion(parameters)
    for statement in statements {
      guard case .assignment(let assignment) = statement.kind else { continue }
      body.variables.formUnion(assignment.targets.compactMap(\.plainName))
    }
    spreadRows(statements, &body)
    for statement in statements { try check(statement, body) }
  }

  private static func names(_ visit: (inout NameCollector) -> Void) -> Set<String> {
    var collector = NameCollector()
    visit(&collector)
    return collector.names
  }

  // MARK: Statements

  private static func simpleStatements(of body: FunctionBody) -> [Statement] {
    switch body {
    case .expression(let value): [Statement(.returnValues([value]), span: value.span)]
    case .block(let statements): statements.flatMap(simpleStatements(in:))
    case .none: []
    }
  }

  /// A statement as a list without blocks. A condition becomes a `return`, and the head of a loop an assignment.
  private static func simpleStatements(in statement: Statement) -> [Statement] {
    func reading(_ value: Expression) -> Statement { Statement(.returnValues([value]), span: value.span) }
    func assigning(_ names: [Identifier], _ value: Expression) -> Statement {
      let targets = names.map { Expression(.name(Name($0.text)), span: $0.span) }
      return Statement(.assignment(Assignment(targets: targets, operation: nil, value: value)), span: value.span)
    }
    func flat(_ statements: [Statement]) -> [Statement] { statements.flatMap(simpleStatements(in:)) }
    switch statement.kind {
    case .block(let body), .transaction(let body, _), .timer(_, let body): return flat(body)
    case .ifElse(let branches, let otherwise):
      return branches.flatMap { [reading($0.condition)] + flat($0.body) } + flat(otherwise ?? [])
    case .forIn(let names, let values, let body): return [assigning(names, values)] + flat(body)
    case .doWhile(let body, let condition): return flat(body) + [reading(condition)]
    case .tryCatch(let body, _, let handler): return flat(body + handler)
    case .constant(let name, let value), .alias(let name, let value): return [assigning([name], value)]
    case .throwValue(let value): return [reading(value)]
    default: return [statement]
    }
  }

  /// Adds the variables that get rows, in any order of the statements.
  private func spreadRows(_ statements: [Statement], _ body: inout Body) {
    let variables = body.variables
    let flows = statements.map { statement in
      (read: StatelessCheck.names { $0.visit(statement) }, written: changedNames(statement).intersection(variables))
    }
    var count = 0
    while count < body.rowNames.count {
      count = body.rowNames.count
      for flow in flows where !flow.read.isDisjoint(with: body.rowNames) { body.rowNames.formUnion(flow.written) }
    }
  }

  /// The names whose values a statement may change.
  private func changedNames(_ statement: Statement) -> Set<String> {
    let all = StatelessCheck.names { $0.visit(statement) }
    // `v.append!(x)` changes an argument wherever it stands.
    if all.contains(where: { $0.hasSuffix("!") }) { return all }
    switch statement.kind {
    case .assignment(let assignment):
      return StatelessCheck.names { collector in for target in assignment.targets { collector.visit(target) } }
    case .returnValues: return []
    default: return all
    }
  }

  private func check(_ statement: Statement, _ body: Body) throws {
    switch statement.kind {
    case .assignment(let assignment): try check(assignment.targets + [assignment.value], body)
    case .returnValues(let values): try check(values, body)
    case .expression(let value): try check([value], body)
    case .function(let definition): try check(inner: definition, body)
    default:
      let names = StatelessCheck.names { $0.visit(statement) }
      if !names.isDisjoint(with: body.rowNames) { for name in names.sorted() { checkMention(name, body) } }
    }
  }

  // MARK: Expressions

  private func check(_ expressions: [Expression], _ body: Body) throws {
    for expression in expressions { try expression.forEachPart { try !checkWhole($0, body) } }
  }

  /// - Returns: false when the parts of the expression are still to be checked.
  private func checkWhole(_ expression: Expression, _ body: Body) throws -> Bool {
    switch expression.kind {
    case .name(let name): checkMention(name.text, body)
    case .call(let callee, let arguments): try checkCall(callee, arguments, body)
    case .methodCall(let target, let method, let arguments):
      try checkCall(Expression(.name(method)), [Argument(value: target)] + arguments, body)
    case .methodPartial(_, let method, _):
      checkMention(method.text, body)
      return false
    case .prefix(let callee, let operand): try checkCall(callee, [Argument(value: operand)], body)
    case .infix(let left, let callee, let right):
      try checkCall(callee, [Argument(value: left), Argument(value: right)], body)
    case .lambda(let definition):
      guard case .expression(let value) = definition.body else {
        try check(inner: definition, body)
        break
      }
      var inner = body
      inner.hasOnlyRows = true
      try check([value], inner)
    case .select(let query), .exists(let query), .quantified(_, let query):
      var inner = body
      inner.hasOnlyRows =
        body.hasOnlyRows || !StatelessCheck.names { $0.visit(query.source) }.isDisjoint(with: body.rowNames)
      try check(query.children, inner)
    default: return false
    }
    return true
  }

  private func checkCall(_ callee: Expression, _ arguments: [Argument], _ body: Body) throws {
    let hasRows = arguments.map { body.holdsRows($0.value) }
    try check(arguments.compactMap(\.value), body)
    guard case .name(let name) = callee.kind else { return try check([callee], body) }
    guard !body.variables.contains(name.text), let called = function(name.text) else { return }
    if let script = called as? ScriptFunction {
      let parameters = script.definition.parameters.map(\.name.text)
      let rowNames = arguments.indices.filter { hasRows[$0] }.compactMap { index in
        arguments[index].keyword?.text ?? parameters.dropFirst(index).first
      }
      schedule(script, rowNames: Set(rowNames))
    } else if let builtin = called as? BuiltinFunction, hasRows.contains(true) {
      let givenCount = arguments.compactMap(\.value).count
      if givenCount < builtin.declaration.rowwiseFrom ?? .max { checkUse(of: builtin, as: name.text, body) }
    }
  }

  /// A function that is named without a call, as in `each(sum, x)`, may get rows for all its parameters.
  private func checkMention(_ name: String, _ body: Body) {
    guard !body.variables.contains(name), let named = function(name) else { return }
    if let script = named as? ScriptFunction {
      schedule(script, rowNames: Set(script.definition.parameters.map(\.name.text)))
    } else if let builtin = named as? BuiltinFunction {
      checkUse(of: builtin, as: name, body)
    }
  }

  private func checkUse(of builtin: BuiltinFunction, as name: String, _ body: Body) {
    guard finding == nil, builtin.declaration.running != nil || builtin.isAggregate else { return }
    finding = .severalRows(caller: body.function.name, builtin: name)
  }
}
