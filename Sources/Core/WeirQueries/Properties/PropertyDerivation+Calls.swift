import WeirRuntime
import WeirSyntax
import WeirTables

// Calls of built-in functions and script functions.
extension PropertyDerivation {
  func function(named name: Name) -> Function? {
    if name.binding == .builtin { return binder.lowerer.languageFunction(name.text) }
    guard name.isQualified else { return binder.lowerer.function(named: name.text) }
    return (bound(Expression(.name(name)))?.node as? ConstantNode)?.value.function
  }

  /// The function that a call names; nil when only a run tells it.
  private func function(calledAs callee: Expression) -> Function? {
    guard case .name(let name) = callee.kind else { return callee.embeddedFunction }
    guard let function = function(named: name) else { return nil }
    // A variable hides a function only while it holds one.
    if binder.lowerer.isVariable(name.text, binder.scope) { found.callees.append(name.text) }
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
      return form(calling: script, arguments, forms, expression, after: before)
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
    if case .infix(_, _, let list) = expression.kind, case .select = list.kind,
      ["in", "notIn"].contains(declaration.name)
    {
      return rowwise(expression, forms, after: before)
    }
    let wholes = forms.indices.filter { !rows.contains($0) }.map { (arguments[$0], forms[$0]) }
    let combine = declaration.isChoice ? choice : rowwise
    let form = combine(expression, Array(forms[rows]), wholes, before)
    if !form.isFixed { noteAnchor(expression, declaration, Array(zip(arguments, forms))) }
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
    noteScript(function)
    if let declaration = (function as? BuiltinFunction)?.declaration {
      if declaration.callsArguments { found.callsArguments = true }
      return note(function.changesArguments ? .volatile : declaration.stability, expression)
    }
    guard function is ScriptFunction else { return note(.volatile, expression) }
    let survey = CodeSurvey(in: binder.lowerer.session)
    survey.call(function, with: function.parameters.list.map { _ in .unknown })
    noteEffects(in: survey, expression)
  }

  private func noteScript(_ function: Function) {
    // A function of the host program is not in the catalog. It may look at all the rows that it gets.
    if let declaration = (function as? BuiltinFunction)?.declaration,
      !declaration.takesWholeColumns || binder.lowerer.session.catalog.function(function.name) === function
    {
      return
    }
    found.scriptUse = max(found.scriptUse, function.isAggregate ? .aggregates : .functions)
  }

  // MARK: Script functions

  private func noteEffects(in survey: CodeSurvey, _ expression: Expression) {
    if !survey.isImmutable || survey.called.contains(.unseen) { note(.volatile, expression) }
  }

  func noteEffects(ofLambda lambda: Expression) {
    let survey = CodeSurvey(in: binder.lowerer.session)
    var walker = SurveyWalker(survey, code: nil)
    walker.resolve = { name in
      let function = self.function(named: name)
      function.map(self.noteScript)
      return function
    }
    _ = walker.traits(of: lambda)
    noteEffects(in: survey, lambda)
  }

  private func form(
    calling script: ScriptFunction, _ arguments: [Expression], _ forms: [Form], _ expression: Expression,
    after before: Expression?
  ) -> Form {
    noteScript(script)
    let survey = CodeSurvey(in: binder.lowerer.session)
    let given = forms.enumerated().map { index, form -> CodeSurvey.Traits in
      form.isRows ? .rows : .argument(index)
    }
    let result = survey.call(script, with: given)
    func operands(_ traits: CodeSurvey.Traits) -> [Expression] {
      zip(forms, given).compactMap { traits.contains($1) ? $0.operand : nil }
    }
    noteEffects(in: survey, expression)
    for operand in operands(survey.called) {
      noteEffects {
        passesFunctions = true
        _ = form(operand)
      }
      found.callsArguments = true
    }
    let isFixed = forms.allSatisfy(\.isFixed)
    if survey.isCostly || isFixed { note(.costly) }
    if isFixed { return .fixed() }
    let positional = result.union(survey.matched)
    guard !survey.takesWholes, result.contains(.batch), !positional.contains(.shaped) else {
      return whole(expression, [.rows], after: before)
    }
    found.operands += operands(positional)
    for lookup in survey.lookups { found.lookups += operands(lookup.container).map { ($0, lookup.takesVector) } }
    for anchor in survey.anchors {
      let nodes = anchor.arguments.enumerated().map { index, traits -> Node? in
        let literal = index < anchor.literals.count ? anchor.literals[index] : nil
        let argument = traits.isArgument ? given.firstIndex(of: traits).map { arguments[$0] } : nil
        return (literal ?? argument).flatMap(fixedNode)
      }
      found.anchoredCalls.append(
        AnchoredCall(expression: expression, declaration: anchor.declaration, arguments: nodes))
    }
    if !result.isColumn { found.mayBeScalar = true }
    return .rows
  }
}

extension Builtin {
  /// Whether a row-wise call may give a scalar when its first argument is one, as `iif` does.
  var isChoice: Bool { !isElementwise && operation == nil }

  /// The work of a call whose arguments read no column.
  var cost: ExpressionProperties.Cost {
    isElementwise ? .plain : goesRowByRow || merge?.pick != nil || stability == .stable ? .cheap : .costly
  }
}
