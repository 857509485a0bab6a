import WeirSyntax
import WeirTables

// Finds calls that fail when they run, and the arguments and forms of SQL that DolphinDB does not have.
extension Lowerer {
  /// The parameters that Weir adds to DolphinDB's functions.
  private static let ownParameters = [
    "loadText": ["encoding"], "saveText": ["spreadsheet"], "subscribeTable": ["changes"],
  ]

  func checkCall(in expression: Expression, _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder) {
    switch expression.kind {
    case .over(let call, _): recorder.analyticCalls.insert(call.span)
    case .filtered: recorder.ownForms[expression.span] = "`filter (where …)`"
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
      let function = resolve(name, scope, isCalled: true, recorder)?.function,
      function is BuiltinFunction || function is ScriptFunction, function.parameters.implicit == 0
    else { return }
    let nodes = arguments.map { argument in
      ArgumentNode(keyword: argument.keyword?.text, node: argument.value.map { ConstantNode(.void, span: $0.span) })
    }
    let parameters = function.parameters
    do {
      let bound = try ArgumentBinding.bind(nodes, to: parameters, name: function.name)
      try session.checkArgumentCount(function, bound.count)
      for own in Self.ownParameters[function.name] ?? [] where function is BuiltinFunction {
        guard let index = parameters.index(of: own), index < bound.count, let node = bound[index] else { continue }
        recorder.ownForms[node.span] = "the argument `\(own)` of `\(function.name)`"
      }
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

  /// - Source: DolphinDB's tutorial on standard SQL, which lists what it lacks.
  func noteOwnForms(of query: SelectStatement, _ recorder: SymbolRecorder) {
    for clause in query.grouping where !clause.sets.isEmpty {
      recorder.ownForms[clause.span] = "`rollup`, `cube` and `grouping sets`"
    }
    for operation in query.setOperations where operation.kind != .union {
      recorder.ownForms[operation.query.span] = "`\(operation.kind.rawValue)`"
    }
    var sources = query.source.map { [$0] } ?? []
    while let source = sources.popLast() {
      switch source.kind {
      case .table(let table):
        if case .constant(.string) = table.kind { recorder.ownForms[table.span] = "files after `from`" }
      case .join(_, let left, let right, _, let names):
        if source.isNatural { recorder.ownForms[source.span] = "`natural join`" }
        if let first = names.first { recorder.ownForms[first.span] = "`join … using`" }
        sources += [left, right]
      case .product(let left, let right): sources += [left, right]
      }
    }
  }
}
