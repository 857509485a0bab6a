import WeirRuntime
import WeirSyntax
import WeirTables

/// Derives `ExpressionProperties` in one pass over an expression, and over the bodies of the functions that it calls.
final class PropertyDerivation {
  /// The dependence of a value on the rows.
  enum Form {
    /// One value for all rows. It is a scalar if the `origins` at these indices are; nil when that is unknown.
    case fixed(Set<Int>?)
    /// A value of subqueries, which may differ from row to row.
    case subquery
    case rows
    /// A local variable that has rows after one branch, and an unknown value after another.
    case mixed

    var isFixed: Bool { if case .fixed = self { true } else { false } }
    var isRows: Bool { if case .rows = self { true } else { false } }
  }

  /// The function whose body is being read.
  struct Body {
    /// The functions that its names meant when it was defined; nil for a lambda of the query.
    let functions: [String: Function]?
    var locals: [String: Form]
    /// The part of the query that leads to it.
    let call: Expression
    /// The expressions of the query that unchanged parameters stand for.
    var arguments: [String: Expression] = [:]
    /// The form of the values that it has returned so far.
    var result: Form?
    /// Whether it has only assignments, `return`, `throw`, and branches whose conditions read no rows.
    var isPlain = true
  }

  let binder: QueryBinder
  private let resultNames: Set<String>
  /// The parts of the query that read no column.
  private var origins: [Expression] = []
  var found = ExpressionProperties()
  var body: Body?
  /// The script functions whose bodies are being read.
  var active: [FunctionCode] = []
  /// Whether the function that takes the present argument may call it.
  var passesFunctions = false
  private var isInSubquery = false
  /// Limits the work on functions that call each other many times.
  private var stepsLeft = 10_000

  init(_ binder: QueryBinder, resultNames: Set<String>) {
    self.binder = binder
    self.resultNames = resultNames
  }

  func properties(of expression: Expression) -> ExpressionProperties {
    let form = form(expression)
    if case .fixed(let operands) = form { found.operands += expressions(operands ?? []) }
    return found
  }

  private func expressions(_ indices: Set<Int>) -> [Expression] { indices.sorted().map { origins[$0] } }

  @inline(never)
  func form(_ expression: Expression) -> Form {
    if body != nil { stepsLeft -= 1 }
    guard body == nil || stepsLeft > 0, !NestingLimit.isNearStackEnd else {
      note(.volatile, expression)
      return whole(expression, [.rows], after: found.blocker)
    }
    guard body == nil else { return derived(expression) }
    let form = !isInSubquery && isColumn(expression) ? .rows : derived(expression)
    if form.isRows { found.readsColumns = true }
    if case .constant = expression.kind { return form }
    guard form.isFixed, !expression.isEmbeddedScalar else { return form }
    origins.append(expression)
    return .fixed([origins.count - 1])
  }

  private func isColumn(_ expression: Expression) -> Bool {
    if binder.column(expression) != nil { return true }
    switch expression.kind {
    case .name(let name) where resultNames.contains(name.text.lowercased()): return true
    case .quotedColumn(let name) where resultNames.contains(name.lowercased()): return true
    case .name, .quotedColumn, .member: return binder.columns.joinsOuter && bound(expression)?.node is ColumnNode
    default: return false
    }
  }

  /// Nil for an expression with an error, which the query reports when it binds it.
  func bound(_ expression: Expression) -> BoundExpression? { try? binder.bind(expression) }

  private func derived(_ expression: Expression) -> Form {
    if case .binary(.and, let left, let right) = expression.kind, let range = left.outsideRange(to: right) {
      return form(range)
    }
    if let call = WrittenCall(expression) { return form(of: call, expression) }
    noteKind(of: expression)
    let before = found.blocker
    switch expression.kind {
    case .constant: return .fixed([])
    case .embedded:
      if passesFunctions, let function = expression.embeddedFunction { noteUse(of: function, expression) }
      return .fixed(expression.isEmbeddedScalar ? [] : nil)
    case .name(let name): return form(ofName: name, expression)
    case .quotedColumn(let name): return form(ofName: Name(name), expression)
    case .star: return .rows
    case .select, .exists, .quantified: return form(ofSubquery: expression)
    case .lambda(let definition): return form(ofLambda: definition, expression)
    case .partial(let callee, _), .template(let callee, _): noteCallee(callee, expression)
    case .methodPartial(_, let method, _): noteCallee(Expression(.name(method)), expression)
    case .computedMethodCall, .inlineTable: note(.volatile, expression)
    case .over, .filtered: return whole(expression, expression.children.map(form(_:)) + [.rows], after: before)
    case .caseWhen(let cases): return choice(expression, cases.expressions.map(form(ofBranch:)), after: before)
    case .conditional(let condition, let then, let otherwise):
      return choice(expression, [condition, then, otherwise].map(form(_:)), after: before)
    case .quantifiedComparison(let test) where test.list.isSubquery && body == nil:
      return rowwise(expression, expression.children.map(form(_:)), after: before)
    case .index(let target, let indices): return form(of: target, at: indices.compactMap(\.self), expression)
    default: break
    }
    guard let operands = expression.rowOperands else {
      return whole(expression, expression.children.map(form(_:)), after: before)
    }
    let forms = operands.rows.map(form(_:))
    return rowwise(expression, forms, wholes: operands.wholes.map { ($0, form($0)) }, after: before)
  }

  /// Records what the kind of an expression tells without its operands.
  private func noteKind(of expression: Expression) {
    switch expression.kind {
    case .constant, .name, .quotedColumn, .star, .unary: break
    case .binary(let operation, _, _):
      if !operation.isElementwise { found.isElementwise = false }
      if operation.level == .or { note(.cheap) }
    case .isNull, .between, .comparisons, .caseWhen: note(.cheap)
    case .constants, .pair, .vector, .tuple, .index: found.isElementwise = false
    default:
      if !expression.isEmbeddedScalar { found.isElementwise = false }
      // A member may be a column of the query around, which has a value only while one of its rows is evaluated.
      if case .member = expression.kind, binder.columns.outer != nil { note(.costly) } else { note(.cheap) }
    }
  }

  /// A test against a constant, such as `name like "a%"`, counts as elementwise in `case`.
  private func form(ofBranch branch: Expression) -> Form {
    guard body == nil, let call = PlainCall(branch), binder.elementTest(call) != nil, call.arguments[1].isLiteral
    else { return form(branch) }
    return form(call.arguments[0])
  }

  // MARK: Recording

  func note(_ cost: ExpressionProperties.Cost) { found.cost = max(found.cost, cost) }

  func note(_ stability: Stability, _ call: Expression) {
    // Only the calls that a query makes itself share one reading of the clock.
    let own = stability == .stable && body != nil ? .volatile : stability
    found.stability = max(found.stability, own)
    if own == .volatile, !isInSubquery { found.volatileCall = found.volatileCall ?? body?.call ?? call }
  }

  /// The form of an operation that takes all its operands as a whole.
  /// - Parameter before: the blocker that was known before the operands were read.
  func whole(_ expression: Expression, _ forms: [Form], after before: Expression?) -> Form {
    if forms.allSatisfy(\.isFixed) { return .fixed(nil) }
    // A subquery that names no column of the query has one value, but its operand would run it again.
    if !forms.contains(where: \.isRows), bound(expression)?.columns.isEmpty == true {
      found.anchor = found.anchor ?? expression
      return .subquery
    }
    found.blocker = before ?? body?.call ?? expression
    return .rows
  }

  /// The form of an operation that takes some operands row by row, and others as a whole.
  func rowwise(
    _ expression: Expression, _ forms: [Form], wholes: [(Expression, Form)] = [], after before: Expression?
  ) -> Form {
    var isFixed = forms.allSatisfy(\.isFixed)
    for (part, own) in wholes where !own.isFixed {
      if whole(part, [own], after: before).isRows { return whole(expression, [.rows], after: before) }
      isFixed = false
    }
    var operands: Set<Int>? = []
    for case .fixed(let own) in forms { operands = own.flatMap { own in operands?.union(own) } }
    if isFixed { return .fixed(operands) }
    guard let operands else { return whole(expression, [.rows], after: before) }
    found.operands += expressions(operands)
    return forms.contains(where: \.isRows) ? .rows : .subquery
  }

  /// As `rowwise`, for an operation whose result may be a scalar when its first operand is one.
  func choice(
    _ expression: Expression, _ forms: [Form], wholes: [(Expression, Form)] = [], after before: Expression?
  ) -> Form {
    let form = rowwise(expression, forms, wholes: wholes, after: before)
    if form.isRows, forms.first?.isRows == false { found.mayBeScalar = true }
    return form
  }

  /// The form of a value that comes from one of two branches, whose condition reads no rows.
  func either(_ one: Form, _ other: Form) -> Form {
    switch (one, other) {
    case (.fixed(let own), .fixed(let others)): return .fixed(others.flatMap { own?.union($0) })
    case (.rows, .rows): return .rows
    case (.rows, .fixed(let operands?)), (.fixed(let operands?), .rows):
      found.operands += expressions(operands)
      found.mayBeScalar = true
      return .rows
    default: return .mixed
    }
  }

  /// The expression of the query that has the value of a part; nil when a function computes it.
  func source(of part: Expression) -> Expression? {
    guard let body else { return part }
    if case .constant = part.kind { return part }
    return part.plainName.flatMap { body.arguments[$0] }
  }

  /// Records a call that may count from the least value of its input.
  func noteAnchor(_ expression: Expression, _ declaration: Builtin, _ arguments: [(Expression, Form)]) {
    guard declaration.mayBeAnchored(argumentCount: arguments.count), !isInSubquery else { return }
    let nodes = arguments.map { argument, form -> Node? in
      guard form.isFixed, let part = source(of: argument), ExpressionProperties(part, binder).isFixed else {
        return nil
      }
      return bound(part)?.node
    }
    found.anchoredCalls.append(
      AnchoredCall(expression: body?.call ?? expression, declaration: declaration, arguments: nodes))
  }

  /// Runs `derive` for the effects of code whose values do not matter here.
  func noteEffects(of derive: () -> Void) {
    let outer = (found: found, passesFunctions: passesFunctions)
    passesFunctions = false
    derive()
    let inner = found
    found = outer.found
    passesFunctions = outer.passesFunctions
    found.stability = inner.stability
    found.volatileCall = inner.volatileCall
    found.callees = inner.callees
    found.scriptUse = inner.scriptUse
  }

  // MARK: Names and containers

  private func form(ofName name: Name, _ expression: Expression) -> Form {
    if let local = body?.locals[name.text], !name.isFunction {
      if case .mixed = local {
        if passesFunctions { note(.volatile, expression) }
        return whole(expression, [.rows], after: found.blocker)
      }
      guard passesFunctions, case .fixed(let origins) = local else { return local }
      let names = origins.map(expressions)?.compactMap(\.plainName)
      if let names, names.count == origins?.count { found.callees += names } else { note(.volatile, expression) }
      // The argument may also have been the name of a function.
      if names?.contains(where: { binder.lowerer.function(named: $0) != nil }) == true { note(.volatile, expression) }
      return local
    }
    // The query of such a table runs where it is read.
    if isInSubquery, (binder.scope.commonTables[name.text] as? CommonTableNode)?.isInline == true {
      note(.volatile, expression)
    }
    let function = function(named: name)
    if function != nil { found.isElementwise = false }
    // Indexing calls a function too: `f[1]`, `at(f, 1)`.
    if let function, passesFunctions || function is ScriptFunction { noteUse(of: function, expression) }
    guard body != nil else {
      found.variables.append(name.text)
      if passesFunctions { found.callees.append(name.text) }
      return .fixed(nil)
    }
    if function == nil, ReservedConstants.value(name.text) != nil { return .fixed([]) }
    if passesFunctions, function == nil { note(.volatile, expression) }
    return .fixed(nil)
  }

  private func form(of target: Expression, at indices: [Expression], _ expression: Expression) -> Form {
    let before = found.blocker
    let container = form(target)
    let keys = indices.map(form(_:))
    let column = { (part: Expression) in self.body == nil ? self.binder.column(part) : nil }
    // `bids[0]` of lists is an element of each row's list.
    if column(target).map(binder.columns.lists.contains) == true {
      return rowwise(expression, [container], wholes: Array(zip(indices, keys)), after: before)
    }
    guard case .fixed(let origins?) = container, origins.count == 1, keys.count == 1, keys[0].isRows else {
      return whole(expression, [container] + keys, after: before)
    }
    var isInteger = binder.columns.type(at: column(indices[0]))?.category == .integral
    if case .binary(let operation, _, _) = indices[0].kind {
      isInteger = [.add, .subtract, .divide, .modulo].contains(operation)
    }
    found.lookups.append((expressions(origins)[0], isInteger))
    return .rows
  }

  private func form(ofSubquery expression: Expression) -> Form {
    let outer = isInSubquery
    isInSubquery = body == nil || outer
    noteEffects { for part in expression.children { _ = form(part) } }
    isInSubquery = outer
    note(.costly)
    guard body == nil else { return form(ofClosed: expression) }
    found.hasSubquery = true
    return outer ? .fixed(nil) : .subquery
  }

  /// The form of a lambda, or of a query in a function. It sees the rows that it names as a whole.
  func form(ofClosed expression: Expression, hiding names: [String] = []) -> Form {
    var words = NameCollector()
    words.visit(expression)
    let named = words.operandNames.union(words.names).subtracting(names)
    let readsRows =
      body.map { body in named.contains { body.locals[$0]?.isFixed == false } }
      ?? (!isInSubquery && bound(expression)?.columns.isEmpty == false)
    return readsRows ? whole(expression, [.rows], after: found.blocker) : .fixed(nil)
  }
}

extension Expression {
  /// The operands that an operator takes row by row, and those that it takes as a whole; nil for other expressions.
  package var rowOperands: (rows: [Expression], wholes: [Expression])? {
    switch kind {
    case .unary(_, let operand), .isNull(let operand, _), .cast(let operand, _): ([operand], [])
    case .between(let operand, let low, let high): ([operand, low, high], [])
    case .binary(.cast, let operand, let type): ([operand], [type])
    case .binary(let operation, let left, let right): operation.isElementwise ? ([left, right], []) : nil
    case .comparisons(let first, let links): ([first] + links.map(\.operand), [])
    case .quantifiedComparison(let test): (test.operands, [test.list])
    case .conditional(let condition, let then, let otherwise): ([condition, then, otherwise], [])
    case .caseWhen(let cases): (cases.expressions, [])
    default: nil
    }
  }
}
