import WeirSyntax
import WeirTables

extension Lowerer {
  func lowerCall(_ expression: Expression, _ scope: Scope) -> Node {
    let span = expression.span
    if let join = queries.lowerJoinedTable(expression, scope) { return join }
    switch expression.kind {
    case .infix(let left, let function, let right):
      if let error = missingComma(left, function, scope, at: span) { return failed(error) }
      if let test = queries.lowerMembership(left, function, right, scope, at: span) { return test }
      return besideText(left, right, scope) {
        call(function, [Argument(value: left), Argument(value: right)], scope, at: span)
      }
    case .prefix(let function, let operand):
      return guardingMinus(call(function, [Argument(value: operand)], scope, at: span), of: function, scope)
    case .call(let callee, let arguments) where expression.seriesCall != nil:
      let operands = arguments.map { ArgumentNode(keyword: nil, node: $0.value.map { lowerOperand($0, scope) }) }
      return DynamicCallNode(lower(callee, scope), operands, fallback: nil, span: span)
    case .call(let callee, let arguments): return call(callee, arguments, scope, at: span)
    case .methodCall(let target, let method, let arguments):
      return methodCall(target, method, arguments, scope, at: span)
    case .computedMethodCall(let target, let method, let arguments):
      return call(method, [Argument(value: target)] + arguments, scope, at: span)
    case .partial(let function, let arguments):
      return PartialNode(lowerFunction(function, scope), fixedNodes(arguments, scope), span: span)
    case .methodPartial(let target, let method, let arguments) where mayBeMethod(method, scope, at: span):
      return MethodPartialNode(
        lower(target, scope), method.text, fixedNodes(arguments, scope),
        function: plainFunction(method, scope, at: span), span: span)
    case .methodPartial(let target, let method, let arguments):
      let function = Expression(.name(method), span: span)
      return PartialNode(
        lowerFunction(function, scope), fixedNodes([Argument(value: target)] + arguments, scope), span: span)
    default: return notYet("this call", at: span)
    }
  }

  /// The error of `select a sum(b)`: the function takes one operand, and here stands between two.
  private func missingComma(
    _ left: Expression, _ callee: Expression, _ scope: Scope, at span: SourceSpan
  ) -> ScriptError? {
    guard scope.columns != nil, let name = callee.plainName, let function = function(named: name) as? BuiltinFunction,
      function.parameters.most == 1, variable(name, scope, at: callee.span) == nil
    else { return nil }
    return ScriptError(
      .syntax, "`\(name)` takes one argument, but is written between two", at: callee.span,
      hint: "a comma is missing before `\(name)`")
  }

  /// The function part of a call: a name is a function before it is a column, unless a variable of that name holds one.
  private func lowerFunction(_ callee: Expression, _ scope: Scope) -> Node {
    guard case .name(let name) = callee.kind, !name.isQualified, ownMethod(name.text, scope, at: callee.span) == nil,
      let function = functionNode(name.text, scope, at: callee.span)
    else { return lower(callee, scope) }
    let variable = variable(name.text, scope, at: callee.span)
    return variable.map { FunctionArgumentNode($0, function, span: callee.span) } ?? function
  }

  func argumentNodes(_ arguments: [Argument], _ scope: Scope) -> [ArgumentNode] {
    arguments.enumerated().map { argumentNode($1, at: $0, scope) }
  }

  func argumentNode(_ argument: Argument, at index: Int, _ scope: Scope) -> ArgumentNode {
    let node = argument.value.map { index > 0 ? lowerOption($0, scope) : lower($0, scope) }
    if let element = node as? ElementNode { element.isReadOnly = isReadOnly(element.target.node, scope) }
    return ArgumentNode(keyword: argument.keyword?.text, node: node)
  }

  private func isReadOnly(_ variable: Node, _ scope: Scope) -> Bool {
    guard let local = variable as? LocalNode else { return (variable as? GlobalNode)?.isConstant == true }
    return local.isConstant || scope.readOnly.contains(local.name)
  }

  /// The arguments of a partial application, where `DFLT` is no hole but fixes the default.
  private func fixedNodes(_ arguments: [Argument], _ scope: Scope) -> [ArgumentNode] {
    zip(argumentNodes(arguments, scope), arguments).map { node, argument in
      guard case .defaultValue? = argument.value?.kind else { return node }
      return ArgumentNode(keyword: node.keyword, node: ConstantNode(.useDefault, span: argument.value?.span ?? .none))
    }
  }

  /// Prepares a time-series query for the options of `saveText`.
  /// - Returns: `sqlValues=true` for `select … >> 'file'` under `portable`, whose file TDengine must be able to load.
  private func exportOptions(_ arguments: [Argument], _ position: Int, _ node: Node) -> [ArgumentNode] {
    guard case .select(let query)? = arguments[position].value?.kind else { return [] }
    let isForServer = query.isExported && isPortable
    let hasOption = arguments.count > 7 || arguments.contains { ["isoTimes", "sqlValues"].contains($0.keyword?.text) }
    guard isForServer || hasOption, queries.useISOTimes(in: node), isForServer else { return [] }
    return [ArgumentNode(keyword: "sqlValues", node: ConstantNode(.bool(true), span: query.span))]
  }

  /// The same for a known function: a name that is given for its parameter `func` means a function also where a
  /// variable or column is called so.
  private func argumentNodes(_ arguments: [Argument], of function: Function, _ scope: Scope) -> [ArgumentNode] {
    if (function as? BuiltinFunction)?.declaration.explainsQueries == true {
      return argumentNodes(arguments.map(explained), scope)
    }
    var nodes =
      (function as? ScriptFunction).map { argumentNodes(arguments, forTablesOf: $0, scope) }
      ?? argumentNodes(arguments, scope)
    if let index = (function as? BuiltinFunction)?.declaration.partedArgument {
      let name = function.parameters.list[index].name
      for (position, argument) in nodes.enumerated() where argument.keyword.map({ $0 == name }) ?? (position == index) {
        guard let node = argument.node else { continue }
        queries.allowSpilledResult(of: node, isExported: function.name == "saveText")
        if function.name == "saveText" { nodes += exportOptions(arguments, position, node) }
      }
    }
    guard function.parameters.list.first?.name == "func" else { return nodes }
    for (index, argument) in arguments.enumerated() where argument.keyword.map({ $0.text == "func" }) ?? (index == 0) {
      guard case .name(let name)? = argument.value?.kind, name.modulePath.isEmpty, let node = nodes[index].node,
        !(node is ConstantNode),
        let known = functionNode(name.text, scope, at: node.span)
      else { continue }
      nodes[index] = ArgumentNode(
        keyword: argument.keyword?.text, node: FunctionArgumentNode(node, known, span: node.span))
    }
    return nodes
  }

  /// Adds `HINT_EXPLAIN` to a query; other arguments stay unchanged.
  private func explained(_ argument: Argument) -> Argument {
    guard let value = argument.value, case .select(var query) = value.kind else { return argument }
    query.hints += ["HINT_EXPLAIN", QueryProfile.textHint]
    return Argument(
      keyword: argument.keyword, value: Expression(.select(query), span: value.span), aliases: argument.aliases)
  }

  func call(_ callee: Expression, _ arguments: [Argument], _ scope: Scope, at span: SourceSpan) -> Node {
    if let call = groupbyCall(callee, arguments, scope, at: span) { return call }
    guard case .name(let name) = callee.kind else {
      return DynamicCallNode(lower(callee, scope), argumentNodes(arguments, scope), fallback: nil, span: span)
    }
    let isRowCount: Bool = name.text == "count" && arguments.first?.value?.isStar == true
    if name.binding == .builtin || isRowCount, hidesBuiltin(name.text), let builtin = languageFunction(name.text) {
      return staticCall(builtin, arguments, scope, at: span)
    }
    let known =
      name.isQualified ? qualifiedFunction(name, at: callee.span) : functionNode(name.text, scope, at: callee.span)
    if !name.isFunction, !name.isQualified, let variable = variable(name.text, scope, at: callee.span) {
      let fallback = (known as? ConstantNode)?.value.function
      if known == nil { checkCapture(of: name.text, scope, at: callee.span) }
      return DynamicCallNode(variable, argumentNodes(arguments, scope), fallback: fallback, span: span)
    }
    if !name.isFunction, !name.isQualified, let own = ownCall(name.text, arguments, scope, at: span) { return own }
    guard let known else {
      if allowsLateNames || sharedNames.contains(name.text) {
        return DynamicCallNode(lower(callee, scope), argumentNodes(arguments, scope), fallback: nil, span: span)
      }
      if let column = columnOrVariable(name.text, scope, at: callee.span) {
        return DynamicCallNode(column, argumentNodes(arguments, scope), fallback: nil, span: span)
      }
      if let function = session.catalog.unbuilt.function(name.text) {
        return staticCall(function, arguments, scope, at: span)
      }
      for argument in arguments { _ = argument.value.map { lower($0, scope) } }
      return unknownFunction(name.text, scope, at: callee.span, isCalled: true)
    }
    guard let function = (known as? ConstantNode)?.value.function else {
      return DynamicCallNode(known, argumentNodes(arguments, scope), fallback: nil, span: span)
    }
    let call = staticCall(function, arguments, scope, at: span)
    guard let run = scope.columns?.subqueryResults, let declaration = (function as? BuiltinFunction)?.declaration,
      declaration.stability == .stable, declaration.outsideInput == .clock
    else { return call }
    return StableCallNode(call, run)
  }

  /// `f:G(x, y)` as `groupby(f, x, y)`, which names its columns after the arguments; nil for another call.
  private func groupbyCall(
    _ callee: Expression, _ arguments: [Argument], _ scope: Scope, at span: SourceSpan
  ) -> Node? {
    guard case .template(let base, let template) = callee.kind, template.kind == .groupby, arguments.count == 2,
      let groupby = hidesBuiltin("groupby") ? languageFunction("groupby") : function(named: "groupby")
    else { return nil }
    // Of several templates the first splits the arguments.
    if case .template = base.kind { return nil }
    return staticCall(groupby, [Argument(value: base)] + arguments, scope, at: span)
  }

  /// Later statements of the unit may use the names under which a call shares objects. A function that is not built
  /// may share under any text: its call reports the error, and unknown names must not hide it.
  private func noteSharedNames(_ function: Function, _ arguments: [Node?]) {
    if function is UnbuiltFunction {
      sharedNames.formUnion(arguments.compactMap { ($0 as? ConstantNode)?.value.stringValue })
    }
    if let builtin = function as? BuiltinFunction { noteSchemas(builtin, arguments) }
    guard let parameter = (function as? BuiltinFunction)?.declaration.sharesUnder,
      let index = function.parameters.index(of: parameter), index < arguments.count,
      let name = (arguments[index] as? ConstantNode)?.value.stringValue
    else { return }
    sharedNames.insert(name)
  }

  func staticCall(_ function: Function, _ arguments: [Argument], _ scope: Scope, at span: SourceSpan) -> Node {
    let function: Function = isPortable ? function : function.form(for: arguments.map(\.keyword?.text))
    // The variables of a function have no names when it runs.
    if function.name == "undef", function is BuiltinFunction, !scope.isTopLevel, arguments.count == 1,
      let name = arguments[0].constantText,
      let slot = scope.slot(of: name)
    {
      return ForgetLocalNode(LocalNode(slot: slot, name: name, span: span), span: span)
    }
    if scope.columns != nil, function.name != "count",
      let star = arguments.lazy.compactMap(\.value).first(where: \.isStar)
    {
      return failed(
        .syntax, "only `count` accepts `*` as an argument", at: star.span,
        hint: "replace `*` with the name of a column, and repeat the call for each column")
    }
    var bound: [Node?]
    do {
      let known = errors.count
      let nodes = argumentNodes(arguments, of: function, scope)
      if errors.count > known { explainMetrics(arguments, of: function, errorsFrom: known) }
      bound =
        function is ScriptFunction
        ? try ArgumentBinding.bindScript(nodes, to: function.parameters, name: function.name)
        : try ArgumentBinding.bind(nodes, to: function.parameters, name: function.name)
    } catch {
      // A wrong keyword is an error of the call, which `try` can catch and which must not hide the rest of the unit.
      var failure = ScriptError(error, at: span)
      let column = arguments.first { $0.keyword.map { scope.columns?.index(of: $0.text) != nil } ?? false }?.keyword
      if let column {
        failure.hint = "to compare the column, write `\(column.text) == …`"
      } else if let name = columnName(arguments, of: function) {
        failure.hint = "write `\(function.name)(… as \(name))`"
      }
      return FailingNode(failure)
    }
    noteSharedNames(function, bound)
    for (index, parameter) in function.parameters.list.enumerated() where parameter.isMutable && index < bound.count {
      guard let local = bound[index] as? LocalNode, scope.readOnly.contains(local.name) else { continue }
      let hint =
        scope.isCaptured(local.name)
        ? Lowerer.captureHint(local.name) : "declare the parameter `mutable \(local.name)`, or change a copy"
      bound[index] = ReadOnlyArgumentNode(local, function: function.name, hint: hint)
    }
    checkReturns(in: bound, of: function)
    if let script = function as? ScriptFunction {
      let call = ScriptCallNode(script, bound, span: span)
      if scope.columns != nil { checkReturn(call, use: ReturnEvidence.strong) }
      return call
    }
    if let builtin = function as? BuiltinFunction, bound.count == 1, let argument = bound[0],
      let call = UnaryCallNode(builtin, argument, span: span)
    {
      return call
    }
    if scope.columns != nil, let call = HabitCallNode(function, bound, span: span) { return call }
    let names = argumentNames(function, arguments)
    let callee = checking(function)
    if let names, let call = ColumnNamingCallNode(callee, bound, names: names, span: span) { return call }
    return CallNode(callee, bound, names: names, ownsArguments: true, span: span)
  }

  /// `a` of `table(a=x)`; nil for functions that make no columns of their arguments, and for a misspelt parameter.
  private func columnName(_ arguments: [Argument], of function: Function) -> String? {
    let parameters = function.parameters
    guard parameters.most == nil, (function as? BuiltinFunction)?.declaration.wantsArgumentNames == true else {
      return nil
    }
    let name = arguments.compactMap(\.keyword?.text).first { parameters.index(of: $0) == nil }
    return name.flatMap { Suggestion.nearest(to: $0, among: parameters.list.map(\.name)) == nil ? $0 : nil }
  }

  /// Metrics of engines are metacode: columns without the signs around them are unknown names.
  private func explainMetrics(_ arguments: [Argument], of function: Function, errorsFrom first: Int) {
    let parameters = function.parameters.list
    for (index, argument) in arguments.enumerated() {
      guard let value = argument.value, let name = argument.keyword?.text ?? parameters.dropFirst(index).first?.name,
        name.hasPrefix("metrics"), function.name != "panel"
      else { continue }
      let text = session.text(of: value.span)
      explain(errorsFrom: first, within: value.span, "write `<\(text.hasPrefix("[") ? text : "[\(text)]")>`")
    }
  }

  private func argumentNames(_ function: Function, _ arguments: [Argument]) -> ArgumentNames? {
    guard (function as? BuiltinFunction)?.declaration.wantsArgumentNames == true else { return nil }
    var names: [String?] = []
    var elements: [[String]?] = []
    var aliased: Set<Int> = []
    for argument in arguments {
      let place = argument.keyword.flatMap { function.parameters.index(of: $0.text) } ?? names.count
      while names.count <= place {
        names.append(nil)
        elements.append(nil)
      }
      names[place] = argumentName(argument)
      elements[place] = function.name == "plot" ? legendNames(argument) : elementNames(argument)
      if !argument.aliases.isEmpty { aliased.insert(place) }
    }
    return ArgumentNames(names, elements: elements, aliased: aliased)
  }

  private func elementNames(_ argument: Argument) -> [String]? {
    switch argument.value?.kind {
    case .tuple(let elements), .vector(let elements):
      let names = elements.compactMap { element -> String? in
        switch element?.kind {
        case .name(let name): return name.text
        case .named(_, let name): return name.text
        default: return nil
        }
      }
      return names.count == elements.count ? names : nil
    default: return nil
    }
  }

  private func argumentName(_ argument: Argument) -> String? {
    if let alias = argument.aliases.first { return alias.text }
    switch argument.value?.kind {
    case .name(let name): return ScriptParameters.columnName(of: name.text)
    case .member(_, .name(let name)): return name.text
    // What changes its first argument gives that argument back.
    case .methodCall(let target, let method, _) where method.text.hasSuffix("!"):
      guard case .name(let name) = target.kind else { return nil }
      return name.text
    default: return nil
    }
  }

  /// `x.f(a)` is `f(x, a)`; where there is no function `f`, a member of `x` is called.
  private func methodCall(
    _ target: Expression, _ method: Name, _ arguments: [Argument], _ scope: Scope, at span: SourceSpan
  ) -> Node {
    if case .name(let library) = target.kind, Self.foreignLibraries.contains(library.text),
      !sharedNames.contains(library.text), session.shared.value(library.text) == nil,
      columnOrVariable(library.text, scope, at: target.span) == nil
    {
      let hint =
        functionNode(method.text, scope, at: span) == nil ? session.hint(for: method.text, among: functionNames) : nil
      return failed(
        .unknownName(
          library.text, at: target.span, hint: hint ?? "call the function without a prefix: `\(method.text)(…)`"))
    }
    if mayBeMethod(method, scope, at: span) {
      let function = plainFunction(method, scope, at: span)
      let hint = function == nil ? methodHint(method.text) : nil
      let node: MethodCallNode = MethodCallNode(
        lower(target, scope), method.text, argumentNodes(arguments, scope), function: function, hint: hint, span: span)
      node.argumentNames = ArgumentNames([nil] + arguments.map(argumentName), elements: [], aliased: [])
      return node
    }
    if let receiver = (function(named: method.text) as? BuiltinFunction)?.declaration.receiver, !method.isQualified {
      let last = Argument(keyword: Identifier(receiver, span: target.span), value: target)
      return call(Expression(.name(method), span: span), arguments + [last], scope, at: span)
    }
    return call(Expression(.name(method), span: span), [Argument(value: target)] + arguments, scope, at: span)
  }

  private static let foreignLibraries = ["np", "numpy", "pd", "pandas", "math", "Math"]

  /// Whether `x.m` may ask for a method of an instance: some class has one of that name, or nothing else has.
  private func mayBeMethod(_ method: Name, _ scope: Scope, at span: SourceSpan) -> Bool {
    if method.isQualified { return false }
    if scope.columns == nil, session.catalog.graphs?.isMethod(method.text) == true { return true }
    return methodNames.contains(method.text) || plainFunction(method, scope, at: span) == nil
  }

  private func plainFunction(_ name: Name, _ scope: Scope, at span: SourceSpan) -> Node? {
    variable(name.text, scope, at: span) ?? functionNode(name.text, scope, at: span)
  }

  private func methodHint(_ name: String) -> String? {
    guard takeHint() else { return nil }
    return session.catalog.foreignHint(".\(name)") ?? session.hint(for: name, among: functionNames)
  }
}

extension Argument {
  /// The text of an argument that is a constant string.
  var constantText: String? {
    guard case .constant(.string(let text))? = value?.kind else { return nil }
    return text.text
  }
}
