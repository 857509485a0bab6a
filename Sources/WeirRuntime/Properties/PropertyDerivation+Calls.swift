import WeirSyntax
import WeirTables

/// A call, however it is written: `f(x)`, `x.f()`, `f x`, `x f y`.
struct WrittenCall {
  let callee: Expression
  let arguments: [Argument]

  init?(_ expression: Expression) {
    switch expression.kind {
    case .call(let function, let given): (callee, arguments) = (function, given)
    case .methodCall(let target, let method, let given):
      callee = Expression(.name(method), span: expression.span)
      arguments = [Argument(value: target)] + given
    case .prefix(let function, let operand): (callee, arguments) = (function, [Argument(value: operand)])
    case .infix(let left, let function, let right):
      callee = function
      arguments = [Argument(value: left), Argument(value: right)]
    default: return nil
    }
  }

  /// The arguments; nil when one has a keyword or is left out.
  var positional: [Expression]? {
    let values = arguments.compactMap { $0.keyword == nil ? $0.value : nil }
    return values.count == arguments.count ? values : nil
  }
}

// Calls of built-in functions and script functions.
extension PropertyDerivation {
  func function(named name: Name) -> Function? {
    if let functions = body?.functions { return name.isQualified ? nil : functions[name.text] }
    guard name.isQualified else { return binder.lowerer.function(named: name.text) }
    return (bound(Expression(.name(name)))?.node as? ConstantNode)?.value.function
  }

  /// The function that a call names; nil when only a run tells it.
  private func function(calledAs callee: Expression) -> Function? {
    guard case .name(let name) = callee.kind else { return callee.embeddedFunction }
    guard body?.locals[name.text] == nil, let function = function(named: name) else { return nil }
    // A variable hides a function only while it holds one.
    if body == nil, binder.lowerer.isVariable(name.text, binder.scope) { found.callees.append(name.text) }
    return function
  }

  func form(of call: WrittenCall, _ expression: Expression) -> Form {
    let before = found.blocker
    var function = function(calledAs: call.callee)
    if case .methodCall(let target, let method, _) = expression.kind,
      binder.lowerer.methodNames.contains(method.text), binder.column(target) == nil
    {
      function = nil
    }
    let declaration = (function as? BuiltinFunction)?.declaration
    let passed = passesFunctions
    passesFunctions = passed && declaration != nil || declaration?.callsArguments == true
    let forms = call.arguments.compactMap(\.value).map(form(_:))
    passesFunctions = false
    defer { passesFunctions = passed }
    if call.positional == nil || declaration?.isElementwise != true || call.callee.embeddedFunction != nil {
      found.isElementwise = false
    }
    if let script = function as? ScriptFunction, call.positional != nil, !script.isAggregate,
      forms.allSatisfy({ $0.isFixed || $0.isRows })
    {
      return form(calling: script, forms, expression, after: before)
    }
    if let function {
      noteUse(of: function, expression)
    } else if call.callee.plainName.flatMap(QueryFunction.init) == nil {
      noteCallee(call.callee, expression, isKnown: false)
    }
    if forms.allSatisfy(\.isFixed) { note(declaration?.cost ?? .costly) }
    guard let declaration, let arguments = call.positional, let rows = declaration.rowArguments(of: arguments.count)
    else { return whole(expression, forms, after: before) }
    // `x in (select …)` compares each row with the list of a subquery.
    if case .infix(_, _, let list) = expression.kind, case .select = list.kind, body == nil,
      ["in", "notIn"].contains(declaration.name)
    {
      return rowwise(expression, forms, after: before)
    }
    let wholes = forms.indices.filter { !rows.contains($0) }.map { (arguments[$0], forms[$0]) }
    let form = rowwise(expression, Array(forms[rows]), wholes: wholes, after: before)
    // Such a function may make a list of a scalar: `split`.
    if form.isFixed { return declaration.rowArguments == nil ? form : .fixed(nil) }
    if declaration.isAnchored(arguments) { found.anchor = found.anchor ?? body?.call ?? expression }
    return form
  }

  /// Records the effects of the function that an expression gives.
  /// - Parameter isKnown: false when the name may mean something else than the function of that name.
  func noteCallee(_ callee: Expression, _ expression: Expression, isKnown: Bool = true) {
    switch callee.kind {
    case .lambda, .partial, .methodPartial, .template:
      found.callsArguments = true
      let passed = passesFunctions
      passesFunctions = true
      if form(callee).isRows { found.readsColumns = true }
      passesFunctions = passed
    default:
      guard isKnown, let function = function(calledAs: callee) else { return note(.volatile, expression) }
      noteUse(of: function, expression)
      // The fixed arguments of such a function may be functions too.
      if (function as? BuiltinFunction)?.declaration.callsArguments == true { note(.volatile, expression) }
    }
  }

  /// Records the effects of a function whose arguments do not matter, or are unknown.
  func noteUse(of function: Function, _ expression: Expression) {
    if let declaration = (function as? BuiltinFunction)?.declaration {
      if declaration.callsArguments { found.callsArguments = true }
      return note(function.changesArguments ? .volatile : declaration.stability, expression)
    }
    noteScript(function)
    guard let script = function as? ScriptFunction else { return note(.volatile, expression) }
    noteEffects { _ = result(of: script, script.parameters.list.map { _ in .fixed(nil) }, expression) }
  }

  private func noteScript(_ function: Function) {
    guard body?.functions == nil else { return }
    found.scriptUse = max(found.scriptUse, function.isAggregate ? .aggregates : .functions)
  }

  // MARK: Script functions

  private func form(
    calling script: ScriptFunction, _ forms: [Form], _ expression: Expression, after before: Expression?
  ) -> Form {
    noteScript(script)
    let result = result(of: script, forms, expression)
    guard forms.allSatisfy(\.isFixed) else {
      return result?.isRows == true ? .rows : whole(expression, [.rows], after: before)
    }
    // It gets no rows to look at, also if its body is too long to be read.
    found.blocker = before
    note(.costly)
    return result?.isFixed == true ? result ?? .fixed(nil) : .fixed(nil)
  }

  /// The form of the result; nil for a body with branches or loops, and for one that cannot be read.
  private func result(of script: ScriptFunction, _ forms: [Form], _ expression: Expression) -> Form? {
    let code = script.code
    guard !script.changesArguments, code.body != nil, !active.contains(where: { $0 === code }) else {
      note(.volatile, expression)
      return nil
    }
    var locals: [String: Form] = [:]
    for name in code.slots.keys { locals[name] = .fixed(nil) }
    for (index, parameter) in code.definition.parameters.enumerated() {
      let isScalar = index < code.defaults.count && code.defaults[index]?.value.isScalar == true
      locals[parameter.name.text] = index < forms.count ? forms[index] : .fixed(isScalar ? [] : nil)
    }
    active.append(code)
    defer { active.removeLast() }
    return result(of: code.definition, Body(functions: code.functions, locals: locals, call: body?.call ?? expression))
  }

  func form(ofLambda definition: FunctionDefinition, _ expression: Expression) -> Form {
    let names = definition.parameters.map(\.name.text)
    var locals = body?.locals ?? [:]
    for name in names { locals[name] = .fixed(nil) }
    if case .block = definition.body, body == nil { found.scriptUse = .functions }
    let inner = Body(functions: body?.functions, locals: locals, call: body?.call ?? expression)
    noteEffects { _ = result(of: definition, inner) }
    note(.costly)
    return form(ofClosed: expression, hiding: names)
  }

  private func result(of definition: FunctionDefinition, _ inner: Body) -> Form? {
    let outer = body
    body = inner
    defer { body = outer }
    // The tree of an ambiguous text may not be the one that runs.
    switch definition.body {
    case .expression(let value) where definition.ambiguity == nil: return form(value)
    case .block(let statements) where definition.ambiguity == nil: return result(of: statements)
    default:
      note(.volatile, inner.call)
      return nil
    }
  }

  /// The form that assignments and a final `return` give; nil for other statements.
  @inline(never)
  private func result(of statements: [Statement]) -> Form? {
    var isStraight = true
    func read(_ values: [Expression], _ blocks: [Statement]...) {
      isStraight = false
      for value in values { _ = form(value) }
      for block in blocks { _ = result(of: block) }
    }
    for (index, statement) in statements.enumerated() {
      let unknown = { self.note(.volatile, Expression(.constant(.null), span: statement.span)) }
      if statement.ambiguity != nil { unknown() }
      switch statement.kind {
      case .returnValues(let values) where values.count == 1 && index == statements.count - 1:
        let form = form(values[0])
        return isStraight ? form : nil
      case .assignment(let assignment):
        let names = assignment.targets.compactMap(\.plainName)
        // An element may belong to a dictionary or table that others have too.
        if names.count < assignment.targets.count { unknown() }
        guard names.count == 1, let target = assignment.targets.first else {
          for name in names { body?.locals[name] = .fixed(nil) }
          read([assignment.value])
          continue
        }
        let changed = assignment.operation.map { Expression(.binary($0, target, assignment.value)) }
        let form = form(changed ?? assignment.value)
        body?.locals[names[0]] = form
      case .returnValues(let values): read(values)
      case .expression(let value), .throwValue(let value): read([value])
      case .block(let inner): read([], inner)
      case .ifElse(let branches, let otherwise):
        for branch in branches { read([branch.condition], branch.body) }
        read([], otherwise ?? [])
      case .forIn(_, let value, let inner), .doWhile(let inner, let value): read([value], inner)
      case .tryCatch(let inner, _, let handler): read([], inner, handler)
      case .breakLoop, .continueLoop: read([])
      default:
        unknown()
        read([])
      }
    }
    return nil
  }
}

extension Builtin {
  /// The work of a call whose arguments read no column.
  fileprivate var cost: ExpressionProperties.Cost {
    isElementwise ? .plain : goesRowByRow || merge?.pick != nil || stability == .stable ? .cheap : .costly
  }
}
