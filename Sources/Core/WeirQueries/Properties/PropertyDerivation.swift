import WeirRuntime
import WeirSyntax
import WeirTables

/// Derives `ExpressionProperties` in one pass over an expression of a query. A `CodeSurvey` reads the script functions
/// and lambdas that it calls.
final class PropertyDerivation {
  /// The dependence of a value on the rows.
  enum Form {
    /// One value for all rows. It is a scalar if it has no operand, or if a run finds that the operand is one.
    case fixed(operand: Expression? = nil)
    /// A value of subqueries, which may differ from row to row.
    case subquery
    case rows

    var isFixed: Bool { if case .fixed = self { true } else { false } }
    var isRows: Bool { if case .rows = self { true } else { false } }
    var operand: Expression? { if case .fixed(let operand) = self { operand } else { nil } }
  }

  let binder: QueryBinder
  private let resultNames: Set<String>
  var found = ExpressionProperties()
  /// Whether the function that takes the present argument may call it.
  var passesFunctions = false
  private var isInSubquery = false

  init(_ binder: QueryBinder, resultNames: Set<String>) {
    self.binder = binder
    self.resultNames = resultNames
  }

  func properties(of expression: Expression) -> ExpressionProperties {
    if let operand = form(expression).operand { found.operands.append(operand) }
    return found
  }

  @inline(never)
  func form(_ expression: Expression) -> Form {
    guard !NestingLimit.isNearStackEnd else {
      note(.volatile, expression)
      return whole(expression, [.rows], after: found.blocker)
    }
    let form = !isInSubquery && isColumn(expression) ? .rows : derived(expression)
    if form.isRows { found.readsColumns = true }
    if case .constant = expression.kind { return form }
    return form.isFixed && !expression.isEmbeddedScalar ? .fixed(operand: expression) : form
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
    case .constant: return .fixed()
    case .embedded:
      if passesFunctions, let function = expression.embeddedFunction { noteUse(of: function, expression) }
      return .fixed()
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
    case .quantifiedComparison(let test) where test.list.isSubquery:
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
    guard let call = PlainCall(branch), binder.elementTest(call) != nil, call.arguments[1].isLiteral
    else { return form(branch) }
    return form(call.arguments[0])
  }

  // MARK: Recording

  func note(_ cost: ExpressionProperties.Cost) { found.cost = max(found.cost, cost) }

  func note(_ stability: Stability, _ call: Expression) {
    found.stability = max(found.stability, stability)
    if stability == .volatile, !isInSubquery { found.volatileCall = found.volatileCall ?? call }
  }

  /// The form of an operation that takes all its operands as a whole.
  /// - Parameter before: the blocker that was known before the operands were read.
  func whole(_ expression: Expression, _ forms: [Form], after before: Expression?) -> Form {
    if forms.allSatisfy(\.isFixed) { return .fixed() }
    // A subquery that names no column of the query has one value, but its operand would run it again.
    if !forms.contains(where: \.isRows), bound(expression)?.columns.isEmpty == true {
      found.anchor = found.anchor ?? expression
      return .subquery
    }
    found.blocker = before ?? expression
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
    if isFixed { return .fixed() }
    found.operands += forms.compactMap(\.operand)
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

  /// Records a call that may count from the least value of its input.
  func noteAnchor(_ expression: Expression, _ declaration: Builtin, _ arguments: [(Expression, Form)]) {
    guard declaration.mayBeAnchored(argumentCount: arguments.count), !isInSubquery else { return }
    let nodes = arguments.map { argument, form in form.isFixed ? fixedNode(argument) : nil }
    found.anchoredCalls.append(AnchoredCall(expression: expression, declaration: declaration, arguments: nodes))
  }

  /// Nil for an expression that cannot be evaluated before the query runs.
  func fixedNode(_ expression: Expression) -> Node? {
    ExpressionProperties(expression, binder).isFixed ? bound(expression)?.node : nil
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
    // The query of such a table runs where it is read.
    if isInSubquery, (binder.scope.commonTables[name.text] as? CommonTableNode)?.isInline == true {
      note(.volatile, expression)
    }
    let function = function(named: name)
    if function != nil { found.isElementwise = false }
    // Indexing calls a function too: `f[1]`, `at(f, 1)`.
    if let function, passesFunctions || function is ScriptFunction { noteUse(of: function, expression) }
    found.variables.append(name.text)
    if passesFunctions { found.callees.append(name.text) }
    return .fixed()
  }

  private func form(of target: Expression, at indices: [Expression], _ expression: Expression) -> Form {
    let before = found.blocker
    let container = form(target)
    let keys = indices.map(form(_:))
    // `bids[0]` of lists is an element of each row's list.
    if binder.column(target).map(binder.columns.lists.contains) == true {
      return rowwise(expression, [container], wholes: Array(zip(indices, keys)), after: before)
    }
    guard let operand = container.operand, keys.count == 1, keys[0].isRows else {
      return whole(expression, [container] + keys, after: before)
    }
    let isInteger = binder.columns.type(at: binder.column(indices[0]))?.category == .integral
    found.lookups.append((operand, isInteger || indices[0].isCalculation))
    return .rows
  }

  private func form(ofSubquery expression: Expression) -> Form {
    let outer = isInSubquery
    isInSubquery = true
    noteEffects { for part in expression.children { _ = form(part) } }
    isInSubquery = outer
    note(.costly)
    found.hasSubquery = true
    return outer ? .fixed() : .subquery
  }

  /// A lambda sees the rows that it names as a whole.
  private func form(ofLambda definition: FunctionDefinition, _ expression: Expression) -> Form {
    if case .block = definition.body { found.scriptUse = .functions }
    noteEffects(ofLambda: expression)
    note(.costly)
    let readsRows = !isInSubquery && bound(expression)?.columns.isEmpty == false
    return readsRows ? whole(expression, [.rows], after: found.blocker) : .fixed()
  }
}

extension Expression {
  /// Whether an operator may give a scalar when its first operand is one.
  var isChoice: Bool {
    switch kind {
    case .conditional, .caseWhen: true
    default: false
    }
  }

  /// Whether it is arithmetic, which gives no truth values that would select from a vector.
  var isCalculation: Bool {
    guard case .binary(let operation, _, _) = kind else { return false }
    return [.add, .subtract, .divide, .modulo].contains(operation)
  }

  /// The operands that an operator takes row by row, and those that it takes as a whole; nil for other expressions.
  var rowOperands: (rows: [Expression], wholes: [Expression])? {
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
