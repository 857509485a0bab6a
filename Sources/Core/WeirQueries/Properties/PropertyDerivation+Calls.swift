import WeirRuntime
import WeirSyntax
import WeirTables

// Calls of built-in functions and script functions.
extension PropertyDerivation {
  func function(named name: Name) -> Function? {
    if name.binding == .builtin { return binder.lowerer.languageFunction(name.text) }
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
    if let script = function as? ScriptFunction, let arguments = call.positional, !script.isAggregate,
      forms.allSatisfy({ $0.isFixed || $0.isRows })
    {
      return form(calling: script, forms, arguments.map(source(of:)), expression, after: before)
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
    let combine = declaration.isElementwise || declaration.operation != nil ? rowwise : choice
    let form = combine(expression, Array(forms[rows]), wholes, before)
    // Such a function may make a list of a scalar: `split`.
    if form.isFixed { return declaration.rowArguments == nil ? form : .fixed(nil) }
    noteAnchor(expression, declaration, Array(zip(arguments, forms)))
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
      // A function of the host program is not in the catalog. It may look at all the rows that it gets.
      if declaration.takesWholeColumns, binder.lowerer.session.catalog.function(function.name) !== function {
        noteScript(function)
      }
      return note(function.changesArguments ? .volatile : declaration.stability, expression)
    }
    noteScript(function)
    guard let script = function as? ScriptFunction else { return note(.volatile, expression) }
    noteEffects { _ = result(of: script, script.parameters.list.map { _ in .fixed(nil) }, [], expression) }
  }

  private func noteScript(_ function: Function) {
    guard body?.functions == nil else { return }
    found.scriptUse = max(found.scriptUse, function.isAggregate ? .aggregates : .functions)
  }

  // MARK: Script functions

  private func form(
    calling script: ScriptFunction, _ forms: [Form], _ arguments: [Expression?], _ expression: Expression,
    after before: Expression?
  ) -> Form {
    noteScript(script)
    let result = result(of: script, forms, arguments, expression)
    guard forms.allSatisfy(\.isFixed) else {
      return result?.isRows == true ? .rows : whole(expression, [.rows], after: before)
    }
    // It gets no rows to look at, also if its body is too long to be read.
    found.blocker = before
    note(.costly)
    return result?.isFixed == true ? result ?? .fixed(nil) : .fixed(nil)
  }

  /// The form of the result; nil unless the body `isPlain` and can be read.
  /// - Parameter arguments: as `source(of:)` gives them.
  private func result(
    of script: ScriptFunction, _ forms: [Form], _ arguments: [Expression?], _ expression: Expression
  ) -> Form? {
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
    var inner = Body(functions: code.functions, locals: locals, call: body?.call ?? expression)
    for (parameter, argument) in zip(code.definition.parameters, arguments) {
      inner.arguments[parameter.name.text] = argument
    }
    active.append(code)
    defer { active.removeLast() }
    return result(of: code.definition, inner)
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
    case .block(let statements) where definition.ambiguity == nil:
      if read(statements) { noteResult(.fixed([])) }
      return body?.isPlain == true ? body?.result : nil
    default:
      note(.volatile, inner.call)
      return nil
    }
  }

  private func noteResult(_ form: Form) {
    let result = body?.result.map { either($0, form) } ?? form
    body?.result = result
  }

  /// Follows the forms of the local variables through statements.
  /// - Returns: whether the function may go on after them.
  @inline(never)
  private func read(_ statements: [Statement]) -> Bool {
    func skip(_ values: [Expression], _ blocks: [Statement]...) {
      body?.isPlain = false
      for value in values { _ = form(value) }
      for block in blocks { _ = read(block) }
    }
    for statement in statements {
      let unknown = { self.note(.volatile, Expression(.constant(.null), span: statement.span)) }
      if statement.ambiguity != nil { unknown() }
      switch statement.kind {
      case .returnValues(let values) where values.count == 1:
        noteResult(form(values[0]))
        return false
      case .throwValue(let value):
        _ = form(value)
        return false
      case .assignment(let assignment):
        let names = assignment.targets.compactMap(\.plainName)
        // An element may belong to a dictionary or table that others have too.
        if names.count < assignment.targets.count { unknown() }
        for name in names { body?.arguments[name] = nil }
        guard names.count == 1, assignment.targets.count == 1 else {
          for name in names { body?.locals[name] = .fixed(nil) }
          skip([assignment.value])
          continue
        }
        let changed = assignment.operation.map { Expression(.binary($0, assignment.targets[0], assignment.value)) }
        let form = form(changed ?? assignment.value)
        body?.locals[names[0]] = form
      case .block(let inner): if !read(inner) { return false }
      case .ifElse(let branches, let otherwise):
        for branch in branches where !form(branch.condition).isFixed { body?.isPlain = false }
        if !read(oneOf: branches.map(\.body) + [otherwise ?? []]) { return false }
      case .returnValues(let values): skip(values)
      case .expression(let value): skip([value])
      case .forIn(_, let value, let inner), .doWhile(let inner, let value): skip([value], inner)
      case .tryCatch(let inner, _, let handler): skip([], inner, handler)
      case .breakLoop, .continueLoop: skip([])
      default:
        unknown()
        skip([])
      }
    }
    return true
  }

  private func read(oneOf branches: [[Statement]]) -> Bool {
    let before = body?.locals ?? [:]
    var after: [String: Form]?
    for branch in branches {
      body?.locals = before
      guard read(branch), let own = body?.locals else { continue }
      after = after?.merging(own, uniquingKeysWith: either) ?? own
    }
    body?.locals = after ?? before
    return after != nil
  }
}

extension Builtin {
  /// The work of a call whose arguments read no column.
  fileprivate var cost: ExpressionProperties.Cost {
    isElementwise ? .plain : goesRowByRow || merge?.pick != nil || stability == .stable ? .cheap : .costly
  }
}
