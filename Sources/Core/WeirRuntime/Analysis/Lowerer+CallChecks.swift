import WeirSyntax
import WeirTables

// Finds calls that fail when they run.
extension Lowerer {
  func checkCall(in expression: Expression, _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder) {
    if let form = expression.ownForm(isScript: late?.isScriptQuery != false) {
      recorder.ownForms[expression.span] = form
    }
    if late?.isScriptQuery != false { checkLimits(of: .expression(expression)) }
    switch expression.kind {
    case .over(let call, _): recorder.analyticCalls.insert(call.span)
    case .call(let callee, let arguments):
      guard case .name(let name) = callee.kind else { return }
      check(name, arguments, at: expression.span, scope, late, recorder)
    case .methodCall(let target, let method, let arguments) where !methodNames.contains(method.text):
      check(method, [Argument(value: target)] + arguments, at: expression.span, scope, late, recorder)
    default: return
    }
  }

  private func check(
    _ name: Name, _ arguments: [Argument], at span: SourceSpan, _ scope: Scope, _ late: LateBinding?,
    _ recorder: SymbolRecorder
  ) {
    // Metacode and queries of time-series tables may mean other functions, and so may a variable.
    guard late?.isScriptQuery != false, !recorder.analyticCalls.contains(span), JoinMethod(rawValue: name.text) == nil,
      recorder.variable(name.text, scope) == nil, late?.columns.named(name.text) == nil,
      let named = resolve(name, scope, isCalled: true, recorder)?.function,
      case let function = isPortable ? named : named.form(for: arguments.map(\.keyword?.text)),
      function is BuiltinFunction || function is ScriptFunction, function.parameters.implicit == 0
    else { return }
    let nodes = arguments.map { argument in
      ArgumentNode(keyword: argument.keyword?.text, node: argument.value.map { ConstantNode(.void, span: $0.span) })
    }
    let parameters = function.parameters
    do {
      let bound = try ArgumentBinding.bind(nodes, to: parameters, name: function.name)
      try session.checkArgumentCount(function, bound.count)
      for (span, form) in function.ownArguments(among: arguments) { recorder.ownForms[span] = form }
      // `f(1,)` gives a function of a script the value Nothing.
      guard function is BuiltinFunction || arguments.allSatisfy({ $0.value != nil }) else { return }
      for (parameter, node) in zip(parameters.list, bound)
      where node == nil && !parameter.isOptional && !parameter.isVariadic {
        throw KernelError.arguments("The function \(function.name) needs `\(parameter.name)`, which is missing")
      }
    } catch {
      recorder.wrongCalls[span] = ScriptError(error, at: span)
    }
  }
}
